// `quorumor apply` with a file of renewals, on a running or a stopped node.
#pragma once

#include "node/io/store/state_directory.h"
#include "wire/renewals.h"

#include <string>

namespace quorumor {

// `file` names the content in messages. Changes nothing unless the node's authority has signed every credential.
// Stores the others and then fails, if a member would ignore its renewal and keep an older, shorter credential.
Fallible<int> renew_members(const StateDirectory& directory, Bytes content, const std::string& file, bool as_json,
                            bool is_forced);

}  // namespace quorumor
