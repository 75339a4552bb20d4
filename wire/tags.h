// Tags: what a node says about itself to applications, as key=value. They travel in the metadata of the node's signed
// body, so no other node can change them, and cost members nothing beside its bytes.
//
//   metadata   u8 1 (tags) | for each tag, by ascending key: u8 length, key | u16 length, value
//
// Why keys and values are restricted: they go into tables, lines and environment variables as they are.
#pragma once

#include "base/bytes.h"
#include "wire/limits.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

using Tags = std::map<std::string, std::string>;

// 1 to 64 letters, digits, '_', '-', '.' or ':'.
bool is_tag_key(std::string_view text) noexcept;
// Printable UTF-8 of one line without tabs; may be empty.
bool is_tag_value(std::string_view text) noexcept;

// At most limits::kMetadata bytes, none for no tags; empty if the tags do not fit. Requires: valid keys and values.
std::optional<ByteVector> encode_tags(const Tags& tags);
// None if the metadata is something else, or not what encode_tags writes.
Tags decode_tags(Bytes metadata);

}  // namespace quorumor
