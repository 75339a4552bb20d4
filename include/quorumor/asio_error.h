// ErrorCode as a boost::system::error_code. A part of quorumor/asio.h.
#pragma once

#include "quorumor/error.h"

#include <boost/assert/source_location.hpp>
#include <boost/system/error_code.hpp>

#include <map>
#include <mutex>

template <>
struct boost::system::is_error_code_enum<quorumor::ErrorCode> : std::true_type {};

namespace quorumor {
namespace asio_detail {

class Category final : public boost::system::error_category {  // NOLINT(*-virtual-class-destructor)
 public:
  // The identifier makes the copies in different shared libraries compare equal.
  constexpr Category() noexcept : boost::system::error_category(0x71756f72756d6f72) {}
  const char* name() const noexcept override { return "quorumor"; }
  using boost::system::error_category::message;
  std::string message(int code) const override { return to_string(static_cast<ErrorCode>(code)); }
};

}  // namespace asio_detail

inline boost::system::error_code make_error_code(ErrorCode code) noexcept {
  static const asio_detail::Category kCategory;
  return {static_cast<int>(code), kCategory};
}

namespace asio_detail {

// The error's code, with its message in the code's source location, which boost::system::system_error::what() prints.
// A code is copied freely and owns nothing, so a message must last as long as the process. Beyond kMessagesMax
// different ones, a code has none.
inline boost::system::error_code code_with_message(const Error& error) {
  constexpr std::size_t kMessagesMax = 4096, kMessageSizeMax = 512;
  struct Messages {
    std::mutex mutex;
    std::map<std::string, boost::source_location> locations;
  };
  static auto* const messages = new Messages;  // a global node may fail after the destructors of statics
  const boost::system::error_code plain = error.code();
  const std::string text = '"' + std::string(error.what()).substr(0, kMessageSizeMax) + "\", quorumor/asio_error.h";
  const std::lock_guard lock{messages->mutex};
  if (messages->locations.size() >= kMessagesMax && !messages->locations.contains(text)) return plain;
  const auto [entry, is_new] = messages->locations.try_emplace(text);
  if (is_new) entry->second = boost::source_location(entry->first.c_str(), __LINE__, "");
  return {plain.value(), plain.category(), &entry->second};
}

}  // namespace asio_detail
}  // namespace quorumor
