// Compares two encoded messages in every field of the schema, by Cap'n Proto's reflection and without our decoders.
//
// A decoder that reads the wrong field does so every time, so decoding twice gives equal results. But if that result is
// encoded again, it differs from the input. The bytes cannot be compared, because a sender may lay them out as it
// likes.
#pragma once

#include "base/bytes.h"

#include <cstdint>

namespace quorumor::fuzz {

enum class SchemaRoot : std::uint8_t { message, introduction, stream_message };

// Requires: both are aligned, and the decoder has accepted them without skipping anything.
bool has_same_fields(SchemaRoot root, Bytes input, Bytes encoded);

}  // namespace quorumor::fuzz
