#include "cli/client/http_response.h"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <functional>
#include <limits>

namespace quorumor {

namespace http = boost::beast::http;

struct HttpResponseReader::Parser : http::response_parser<http::string_body> {
  std::function<void(std::uint64_t, boost::beast::string_view, boost::beast::error_code&)> check_chunk =
      [](std::uint64_t size, auto, auto& error) {
        if (size > kLengthMax) error = http::error::body_limit;
      };
};

HttpResponseReader::HttpResponseReader() : parser_(new Parser, [](Parser* p) { std::default_delete<Parser>()(p); }) {
  parser_->header_limit(kHeaderMax);
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());  // Beast would limit the sum of all chunks
  parser_->on_chunk_header(parser_->check_chunk);
}

std::string& HttpResponseReader::body() noexcept { return parser_->get().body(); }

// Parses the header, or one piece of the body. False if it needs more bytes.
bool HttpResponseReader::parse_some() {
  // Beast 1.74 asserts that the last chunk is at least five bytes long when it resumes in the middle of it.
  if (pending_.empty() || (parser_->chunked() && pending_.starts_with("0\r\n") && pending_.size() < 5)) return false;
  boost::beast::error_code error;
  pending_.erase(0, parser_->put(boost::asio::buffer(pending_), error));
  if (error == http::error::need_more && pending_.size() <= kHeaderMax) return false;
  if (!error && status_ == 0) {
    status_ = static_cast<int>(parser_->get().result_int());
    const bool has_end = parser_->chunked() || parser_->content_length().value_or(kLengthMax + 1) <= kLengthMax;
    if (parser_->get().version() != 11 || status_ < 200 || !has_end) error = http::error::bad_status;
  }
  state_ = error ? Status::bad : parser_->is_done() ? Status::done : Status::need_more;
  return true;
}

HttpResponseReader::Status HttpResponseReader::feed(std::string_view bytes) {
  if (state_ == Status::need_more) pending_.append(bytes);
  while (state_ == Status::need_more && parse_some()) {
  }
  return state_;
}

}  // namespace quorumor
