#include "agent/serf/message_pack.h"

#define MP_SOURCE 1
#include <msgpuck.h>

#include <array>

namespace quorumor::serf {
namespace {

using Value = boost::json::value;
using Step = Result<std::optional<Value>, UnpackError>;

Step finished(Value value) { return std::optional<Value>(std::move(value)); }
Step unfinished() { return std::optional<Value>(); }

// A token is a whole number, flag or nil, or the length of a string, array or map.
constexpr std::size_t kTokenMax = 9;

bool is_whole_token(const std::string& bytes) {
  const char *const begin = bytes.data(), *const end = begin + bytes.size();
  switch (mp_typeof(*begin)) {
    case MP_UINT: return mp_check_uint(begin, end) <= 0;
    case MP_INT: return mp_check_int(begin, end) <= 0;
    case MP_FLOAT: return mp_check_float(begin, end) <= 0;
    case MP_DOUBLE: return mp_check_double(begin, end) <= 0;
    case MP_STR: return mp_check_strl(begin, end) <= 0;
    // MsgPuck asserts that a byte follows the first.
    case MP_BIN: return bytes.size() > 1 && mp_check_binl(begin, end) <= 0;
    case MP_ARRAY: return mp_check_array(begin, end) <= 0;
    case MP_MAP: return mp_check_map(begin, end) <= 0;
    default: return true;
  }
}

template <class... Argument>
Packed pack_token(char* (*encode)(char*, Argument...), std::type_identity_t<Argument>... argument) {
  std::array<char, kTokenMax> buffer{};
  return {std::string(buffer.data(), encode(buffer.data(), argument...))};
}

Packed with_content(Packed length, std::string_view content) {
  length.bytes += content;
  return length;
}

std::uint32_t length_of(const auto& container) { return static_cast<std::uint32_t>(container.size()); }

}  // namespace

struct Unpacker::State {
  struct Container {
    Value value{};
    std::size_t missing = 0;
    std::optional<std::string> key{};  // of a map's entry whose value comes next
  };

  // Consumes a byte of a token, or a piece of a string. Returns a value if that completes one.
  Step read(std::string_view& input, const UnpackLimits& limits) {
    const std::string_view piece = input.substr(0, std::max<std::size_t>(text_missing, 1));
    input.remove_prefix(piece.size());
    bytes += piece.size();
    if (bytes > limits.bytes) return UnpackError::too_long;
    if (text_missing == 0) {
      token += piece;
      return is_whole_token(token) ? decode(std::exchange(token, {}).data(), limits) : unfinished();
    }
    text.append(piece.begin(), piece.end());
    text_missing -= piece.size();
    return text_missing > 0 ? unfinished() : finished(std::exchange(text, {}));
  }

  Step decode(const char* at, const UnpackLimits& limits) {
    switch (mp_typeof(*at)) {
      case MP_NIL: return finished(nullptr);
      case MP_BOOL: return finished(mp_decode_bool(&at));
      case MP_UINT: return finished(mp_decode_uint(&at));
      case MP_INT: return finished(mp_decode_int(&at));
      case MP_FLOAT: return finished(mp_decode_float(&at));
      case MP_DOUBLE: return finished(mp_decode_double(&at));
      case MP_ARRAY: return begin(boost::json::array(), mp_decode_array(&at), limits);
      case MP_MAP: return begin(boost::json::object(), mp_decode_map(&at), limits);
      case MP_STR:
      case MP_BIN:
        text_missing = mp_decode_strbinl(&at);
        if (text_missing > limits.bytes - bytes) return UnpackError::too_long;
        return text_missing > 0 ? unfinished() : finished("");
      default: return UnpackError::malformed;
    }
  }

  Step begin(Value empty, std::size_t size, const UnpackLimits& limits) {
    if (open.size() == limits.depth) return UnpackError::too_deep;
    if (size > limits.items - items) return UnpackError::too_many_items;
    items += size;
    if (size == 0) return finished(std::move(empty));
    open.push_back({std::move(empty), size});
    return unfinished();
  }

  // Puts a value into the innermost container. Returns the outermost value if that completes it.
  Step place(Value value) {
    while (!open.empty()) {
      Container& inner = open.back();
      if (inner.value.is_array()) {
        inner.value.get_array().push_back(std::move(value));
      } else if (inner.key) {
        inner.value.get_object()[*std::exchange(inner.key, std::nullopt)] = std::move(value);
      } else {
        if (!value.is_string()) return UnpackError::malformed;
        inner.key.emplace(value.get_string().data(), value.get_string().size());
        return unfinished();
      }
      if (--inner.missing > 0) return unfinished();
      value = std::move(inner.value);
      open.pop_back();
    }
    bytes = items = 0;
    return finished(std::move(value));
  }

  std::string token{};  // its bytes so far
  std::vector<Container> open{};
  boost::json::string text{};
  std::size_t text_missing = 0;
  std::size_t bytes = 0, items = 0;  // of the outermost value so far
};

Unpacker::Unpacker() : state_(std::make_unique<State>()) {}
Unpacker::~Unpacker() = default;

Step Unpacker::next(std::string_view& input, const UnpackLimits& limits) {
  while (!input.empty()) {
    Step step = state_->read(input, limits);
    if (step && step.value()) step = state_->place(std::move(*step.value()));
    if (!step || step.value()) return step;
  }
  return unfinished();
}

Packed pack_nil() { return pack_token(mp_encode_nil); }
Packed pack_flag(bool value) { return pack_token(mp_encode_bool, value); }
Packed pack_number(std::uint64_t value) { return pack_token(mp_encode_uint, value); }
Packed pack_real(double value) { return pack_token(mp_encode_double, value); }
Packed pack_text(std::string_view text) { return with_content(pack_token(mp_encode_strl, length_of(text)), text); }
Packed pack_bytes(std::string_view bytes) { return with_content(pack_token(mp_encode_binl, length_of(bytes)), bytes); }

Packed pack_array(const std::vector<Packed>& items) {
  Packed out = pack_token(mp_encode_array, length_of(items));
  for (const Packed& item : items) out.bytes += item.bytes;
  return out;
}

Packed pack_map(const PackedFields& fields) {
  Packed out = pack_token(mp_encode_map, length_of(fields));
  for (const auto& [key, value] : fields) out.bytes.append(pack_text(key).bytes).append(value.bytes);
  return out;
}

}  // namespace quorumor::serf
