// Recognizes a file that was given to the wrong command, so that the error can say what it is and where it belongs.
// Only the file's first bytes count. A file of the wanted kind must still pass its decoder.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

#include <cstdint>
#include <optional>
#include <string>

namespace quorumor {

enum class FileKind : std::uint8_t {
  bundle,
  order,
  renewals,
  root_order,
  succession,
  era_order,
  node_export,
  certificate,
  view_chain,
  invitation,
  request,
  backup,
  private_key
};

// Empty unless `content`, in binary or as text, is of a known kind other than `wanted`, or of a later format. `name` is
// for the message.
std::optional<Failure> wrong_kind(const std::string& name, Bytes content, FileKind wanted);
// The same before a reader would refuse the file for its size or mode. Empty for a pipe, which can be read only once.
std::optional<Failure> wrong_kind_at(const std::string& place, FileKind wanted);

}  // namespace quorumor
