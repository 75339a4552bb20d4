// Recognizes a file that a later release has written, by the version in its first bytes. Such a file needs an upgrade.
// The advice for a damaged file, to restore or remove it, would lose its content.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

#include <optional>
#include <string>

namespace quorumor {

// The name of the content's format, such as "QBNDL3", if this release knows only earlier versions of that format.
std::optional<std::string> later_format_name(Bytes content);
// The same as a failure that says what to do. `name` is for the message.
std::optional<Failure> later_format(const std::string& name, Bytes content);

}  // namespace quorumor
