#include "node/api/admin_session.h"

#include "base/utf8.h"
#include "node/api/json/answers.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>

#include <algorithm>
#include <cstdio>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;

// After an error the rest of the request is read and dropped, so that the client gets to read the answer instead of
// a broken pipe; but not for ever.
constexpr std::size_t kDrainMax = 1024 * 1024;
constexpr std::chrono::milliseconds kDrainTime{1000};
constexpr std::size_t kRawRead = 64 * 1024;  // bytes of a raw body in one read
constexpr std::string_view kLastChunk = "0\r\n\r\n";
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

const char* phrase(unsigned status) noexcept {
  switch (status) {
    case 200: return "OK";
    case 202: return "Accepted";
    case 400: return "Bad Request";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 409: return "Conflict";
    case 413: return "Content Too Large";
    case 503: return "Service Unavailable";
    default: return "Error";
  }
}

std::string_view view_of(boost::beast::string_view text) noexcept { return {text.data(), text.size()}; }

// Without the bytes of a raw answer.
std::string render(const AdminAnswer& answer, bool keep_alive) {
  const std::size_t length = answer.raw ? answer.raw->size() : answer.body.size() + 1;
  std::string out = "HTTP/1.1 " + std::to_string(answer.status) + ' ' + phrase(answer.status) +
                    "\r\nContent-Type: " + std::string(answer.content_type) +
                    "\r\nContent-Length: " + std::to_string(length) + "\r\n";
  if (!answer.allow.empty()) out.append("Allow: ").append(answer.allow).append("\r\n");
  if (!keep_alive) out += "Connection: close\r\n";
  out += "\r\n";
  if (!answer.raw) out.append(answer.body).append("\n");
  repair_utf8(out);
  return out;
}

}  // namespace

AdminSession::AdminSession(Socket socket, std::shared_ptr<AdminShared> shared, bool refused)
    : socket_(std::move(socket)),
      shared_(std::move(shared)),
      deadline_(socket_.get_executor()),
      refused_(refused),
      buffer_(shared_->limits.header + 1024) {}

void AdminSession::begin() { read_request(); }

// One timer a session; whatever is under way when it fires is over.
void AdminSession::arm(std::chrono::milliseconds time) {
  deadline_.expires_after(time);
  deadline_.async_wait([self = shared_from_this()](Error error) {
    if (!error && self->deadline_.expiry() <= asio::steady_timer::clock_type::now()) self->close();
  });
}

void AdminSession::close() {
  if (closed_) return;
  closed_ = true;
  Error ignored;
  socket_.close(ignored);
  deadline_.cancel();
  const auto self = shared_from_this();  // the set may hold the last reference
  shared_->sessions.erase(self);
  if (refused_) --shared_->refused;
  if (shared_->on_closed) shared_->on_closed();
}

// --- one request -----------------------------------------------------------------------------------------------------

void AdminSession::read_request() {
  parser_.emplace();
  parser_->header_limit(static_cast<std::uint32_t>(shared_->limits.header));
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());  // until the header has named the route
  arm(shared_->limits.idle);
  http::async_read_header(socket_, buffer_, *parser_,
                          [self = shared_from_this()](Error error, std::size_t) { self->on_header(error); });
}

void AdminSession::on_header(Error error) {
  if (closed_) return;
  if (error) return refuse(error);
  if (refused_) return respond(admin_error(503, "too many connections to the admin socket"), false);
  const std::string_view method = view_of(parser_->get().method_string()), target = view_of(parser_->get().target());
  if (sends_message(method, target)) {
    if (!has_room_for_message()) {
      const std::string text = "the message was not sent, because " + std::to_string(shared_->limits.messages) +
                               " others wait for their acknowledgement; send fewer at once";
      return respond(admin_error(503, text), false);
    }
    is_message_ = true;
  }
  is_raw_ = takes_raw_body(method, target);
  const std::size_t most = is_raw_ ? shared_->limits.raw_body : shared_->limits.body;
  const std::uint64_t length = parser_->content_length().value_or(0);
  if (length > most) return refuse(http::error::body_limit);
  parser_->body_limit(most);  // for a chunked body
  if (is_raw_ && (length > kRawRead || parser_->chunked())) {
    buffer_.max_size(kRawRead);
    buffer_.reserve(kRawRead);
  }
  if (parser_->get()[http::field::expect] != "100-continue") return read_body();
  asio::async_write(socket_, asio::buffer(kContinue), [self = shared_from_this()](Error failed, std::size_t) {
    if (failed) return self->close();
    self->read_body();
  });
}

bool AdminSession::has_room_for_message() const {
  const auto is_message = [](const auto& session) { return session->is_message_; };
  return std::cmp_less(std::count_if(shared_->sessions.begin(), shared_->sessions.end(), is_message),
                       shared_->limits.messages);
}

void AdminSession::read_body() {
  if (closed_) return;
  http::async_read(socket_, buffer_, *parser_,
                   [self = shared_from_this()](Error error, std::size_t) { self->on_request(error); });
}

void AdminSession::on_request(Error error) {
  if (closed_) return;
  if (error) return refuse(error);
  auto& request = parser_->get();
  writing_ = true;  // so to speak: an end that the request itself brings about must not cut its answer
  const auto later = [weak = weak_from_this()](const AdminAnswer& deferred) {
    if (const auto self = weak.lock()) self->respond_deferred(deferred);
  };
  AdminRequest parsed{view_of(request.method_string()), view_of(request.target()), request.body(), later};
  if (is_raw_) {
    if (parser_->chunked()) request.body().shrink_to_fit();  // the node may hold it for long
    parsed.raw = make_payload(std::move(request.body()));
    parsed.body = *parsed.raw;
  }
  const AdminAnswer answer = shared_->handler(parsed);
  if (closed_) return;
  if (answer.is_deferred) return defer(answer.ends_by_itself);
  if (!answer.follow && !answer.queue) {
    return respond(answer, request.keep_alive() && shared_->limits.keeps_alive && !finishing_);
  }
  if (request.version() < 11) return respond(admin_error(400, "events are streamed in HTTP/1.1 only"), false);
  follow(answer);
}

void AdminSession::defer(bool ends_by_itself) {
  deferred_ = true;
  if (ends_by_itself) {
    deadline_.expires_at(asio::steady_timer::time_point::max());
    return watch_for_hang_up();
  }
  deadline_.expires_after(shared_->limits.disk);
  deadline_.async_wait([self = shared_from_this()](Error error) {
    if (error || self->closed_ || self->deadline_.expiry() > asio::steady_timer::clock_type::now()) return;
    self->deferred_ = false;
    const char* const text = "the disk has not finished the write, which goes on in the background; check the disk";
    self->respond(admin_error(503, text), false);
  });
}

// The wait may be long, so a client that hangs up must free its connection. A client that has only closed its sending
// side (`nc -N`) still wants the answer. A read cannot tell the two apart, but only the first ends a wait for errors.
void AdminSession::watch_for_hang_up() {
  if (std::exchange(watches_for_hang_up_, true)) return;  // since an earlier request
  socket_.async_wait(Socket::wait_error, [self = shared_from_this()](Error) {
    self->watches_for_hang_up_ = false;
    if (self->deferred_) self->close();
  });
}

void AdminSession::respond_deferred(const AdminAnswer& answer) {
  if (!closed_ && std::exchange(deferred_, false)) respond(answer, parser_->get().keep_alive() && !finishing_);
}

void AdminSession::refuse(Error error) {
  if (error == http::error::body_limit) {
    const std::size_t kib = (is_raw_ ? shared_->limits.raw_body : shared_->limits.body) / 1024;
    const std::string most = kib < 1024 ? std::to_string(kib) + " KiB" : std::to_string(kib / 1024) + " MiB";
    return respond(admin_error(413, "the body is larger than " + most), false);
  }
  const bool is_http_error = error.category() == make_error_code(http::error::bad_method).category();
  // The client is gone, or went without asking anything.
  if (!is_http_error || error == http::error::end_of_stream || error == http::error::partial_message) return close();
  respond(admin_error(400, "not an HTTP/1.1 request: " + error.message()), false);
}

void AdminSession::respond(const AdminAnswer& answer, bool keep_alive) {
  is_message_ = false;
  out_ = render(answer, keep_alive);
  raw_out_ = answer.raw;
  writing_ = true;
  arm(shared_->limits.idle);
  const Bytes raw = bytes_of(raw_out_);
  const std::array<asio::const_buffer, 2> parts{asio::buffer(out_), asio::buffer(raw.data(), raw.size())};
  asio::async_write(socket_, parts, [self = shared_from_this(), keep_alive](Error error, std::size_t) {
    if (error) return self->close();
    self->on_responded(keep_alive);
  });
}

void AdminSession::on_responded(bool keep_alive) {
  if (closed_) return;
  writing_ = false;
  std::string().swap(out_);  // a members list of ten thousand must not stay with an idle connection
  raw_out_.reset();
  if (finishing_) return close();
  if (keep_alive) return read_request();
  Error ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
  arm(kDrainTime);
  drain();
}

void AdminSession::drain() {
  socket_.async_read_some(asio::buffer(scratch_), [self = shared_from_this()](Error error, std::size_t n) {
    self->drained_ += n;
    if (error || self->drained_ > kDrainMax) return self->close();
    self->drain();
  });
}

// --- following events ------------------------------------------------------------------------------------------------

void AdminSession::follow(const AdminAnswer& answer) {
  following_ = true;
  lines_ = answer.lines;
  next_ = answer.follow.value_or(0);
  queue_ = answer.queue;
  deadline_.cancel();  // an open stream may be silent for as long as nothing happens
  out_ =
      "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n"
      "Cache-Control: no-store\r\n\r\n";
  watch();
  write_out();
}

// The client's end is seen by reading; what it might send meanwhile is nothing that we know.
void AdminSession::watch() {
  socket_.async_read_some(asio::buffer(scratch_), [self = shared_from_this()](Error error, std::size_t) {
    if (self->closed_) return;
    if (error) return self->close();
    self->watch();
  });
}

void AdminSession::append_chunk(std::string_view text, std::string_view end) {
  char size[24];
  std::snprintf(size, sizeof size, "%zx\r\n", text.size() + end.size());
  out_.append(size).append(text).append(end).append("\r\n");
}

void AdminSession::on_ring_grown() {
  if (!following_ || closed_ || last_) return;
  if (!writing_) return pump();
  // What is being written is stuck and this reader has lost lines: it has this long to take the last line.
  const bool has_lost = queue_ ? queue_->has_overflowed() : next_ < lines_->oldest();
  if (has_lost && !std::exchange(overtaken_, true)) arm(shared_->limits.idle);
}

void AdminSession::pump() {
  queue_ ? pump_queue() : pump_ring();
  if (last_) out_ += kLastChunk;
  if (!out_.empty()) write_out();
}

void AdminSession::pump_queue() {
  if (!queue_->is_empty()) append_chunk(queue_->take(shared_->limits.batch), {});
  last_ = (finishing_ || queue_->is_over()) && queue_->is_empty();
}

void AdminSession::pump_ring() {
  const LineRing& lines = *lines_;
  if (next_ < lines.oldest()) {
    const std::string newest = std::to_string(lines.oldest() - 1);
    append_chunk(error_json("this reader was too slow: events " + std::to_string(next_) + " to " + newest +
                            " are lost to it; go on with ?since=" + newest));
    last_ = true;
  } else {
    while (next_ <= lines.newest() && out_.size() < shared_->limits.batch) append_chunk(lines.line(next_++));
    last_ = finishing_ && next_ > lines.newest();
  }
}

void AdminSession::write_out() {
  writing_ = true;
  asio::async_write(socket_, asio::buffer(out_),
                    [self = shared_from_this()](Error error, std::size_t) { self->on_written(error); });
}

void AdminSession::on_written(Error error) {
  if (closed_) return;
  if (error || last_) return close();
  writing_ = false;
  out_.clear();
  pump();
}

void AdminSession::finish() {
  finishing_ = true;
  if (closed_ || writing_) return;
  if (following_) return pump();
  close();
}

}  // namespace quorumor
