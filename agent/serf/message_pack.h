// MessagePack on the MsgPuck library. The library reads one token at a time and allocates nothing, so every length that
// a client claims is checked here before any memory is used for it.
#pragma once

#include "base/result.h"

#include <boost/json/value.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorumor::serf {

struct UnpackLimits {  // of one value
  std::size_t bytes = 0;
  std::size_t items = 0;  // elements of all arrays and maps together
  std::size_t depth = 0;  // arrays and maps inside each other
};

enum class UnpackError : std::uint8_t {
  malformed,  // not MessagePack, an extension type, or a map's key that is no string
  too_long,
  too_many_items,
  too_deep
};

// Reads values from a stream that arrives in pieces. Both str and bin become JSON strings, which may hold any bytes.
class Unpacker {
 public:
  Unpacker();
  ~Unpacker();

  // Consumes `input` up to the end of the next value. Returns no value if all input is consumed before that.
  // Requires: the same limits throughout a value, and no call after an error.
  Result<std::optional<boost::json::value>, UnpackError> next(std::string_view& input, const UnpackLimits& limits);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// One encoded value.
struct Packed {
  std::string bytes{};
};
using PackedFields = std::vector<std::pair<std::string, Packed>>;

Packed pack_nil();
Packed pack_flag(bool value);
Packed pack_number(std::uint64_t value);
Packed pack_real(double value);
Packed pack_text(std::string_view text);
Packed pack_bytes(std::string_view bytes);
Packed pack_array(const std::vector<Packed>& items);
Packed pack_map(const PackedFields& fields);

}  // namespace quorumor::serf
