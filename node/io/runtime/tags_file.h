// The file NODEDIR/tags, in which a node keeps the changes that commands have made to its tags. The file is text, with
// a line for each change: "set KEY VALUE" or "delete KEY".
#pragma once

#include "node/io/runtime/own_tags.h"

namespace quorumor {

// Requires: each key and each value passes `check_tag`.
std::string encode_tag_changes(const TagChanges& changes);
// Empty if the text is damaged. Of several lines with one key, the last line counts.
std::optional<TagChanges> decode_tag_changes(std::string_view text);

}  // namespace quorumor
