// Reads an agent's HTTP/1.1 response with Beast's parser: socket bytes go in, body bytes come out. Every length is
// bounded, but a chunked stream may go on without end.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace quorumor {

class HttpResponseReader {
 public:
  enum class Status { need_more, done, bad };
  static constexpr std::size_t kHeaderMax = 16 * 1024;
  static constexpr std::uint64_t kLengthMax = 256 * 1024 * 1024;  // of a body or chunk; 16,384 members take 8 MB

  HttpResponseReader();

  // After `done` or `bad`, further bytes change nothing.
  Status feed(std::string_view bytes);

  bool has_header() const noexcept { return status_ != 0 && state_ != Status::bad; }
  int status() const noexcept { return status_; }
  // The part of the body that has arrived; the caller may remove what it has used.
  std::string& body() noexcept;

 private:
  struct Parser;
  bool parse_some();

  std::unique_ptr<Parser, void (*)(Parser*)> parser_;
  Status state_ = Status::need_more;
  int status_ = 0;
  std::string pending_;  // received but not parsed; at most kHeaderMax, plus the bytes of one feed
};

}  // namespace quorumor
