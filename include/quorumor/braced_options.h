// Works around a fault of g++ 12. A part of quorumor/asio.h.
//
// For an aggregate in braces inside a co_await expression, g++ 12 constructs each member elsewhere, copies its bytes
// into the aggregate, and later destroys both. `take_options` recognises such a copy by a pointer that should point
// into the object itself. It then gives the aggregate new, empty members, so that each object is destroyed once.
#pragma once

#include "quorumor/messages.h"
#include "quorumor/views.h"

#include <cstring>
#include <iterator>
#include <memory>
#include <string_view>

namespace quorumor::asio_detail {

// AmongOptions in bare braces. It has no destructor, so it is safe even if `take_options` could not recognise a copy.
struct BracedAmong {
  std::string_view role{}, zone{};
};

#if defined(__GLIBCXX__) && !defined(__clang__) && __GNUC__ < 13
// libstdc++ keeps a short string in the last 16 bytes of its object. A copy of a long string cannot be recognised.
inline bool is_bitwise_copy(const std::string& text) noexcept {
  constexpr std::size_t kBufferSize = 16;
  const char* const buffer = reinterpret_cast<const char*>(&text + 1) - kBufferSize;
  return text.size() < kBufferSize && text.data() != buffer && std::memcmp(text.data(), buffer, text.size() + 1) == 0;
}
inline bool is_bitwise_copy(const AmongOptions& among) noexcept {
  return is_bitwise_copy(among.role) || is_bitwise_copy(among.zone);
}
// The end of a map is a part of its object.
inline bool is_bitwise_copy(const QueryOptions& options) noexcept {
  return std::next(options.tags.begin(), std::ssize(options.tags)) != options.tags.end();
}
#else
template <class Options>
constexpr bool is_bitwise_copy(const Options& /*options*/) noexcept {
  return false;
}
#endif

template <class Options>
Options take_options(Options& given) {
  if (!is_bitwise_copy(given)) return std::move(given);
  Options out = given;
  std::construct_at(&given);
  return out;
}

}  // namespace quorumor::asio_detail
