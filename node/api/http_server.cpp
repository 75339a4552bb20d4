#include "node/api/http_server.h"

#include "base/utf8.h"
#include "node/api/json/answers.h"
#include "node/io/asio_endpoint.h"
#include "node/io/listener.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
// Boost 1.74 uses std::aligned_storage, which C++23 deprecates. clang warns of that even in a system header.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#pragma GCC diagnostic pop

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;

// After an error the rest of the request is read and dropped, so that the client gets to read the answer instead of
// a broken pipe; but not for ever.
constexpr std::chrono::milliseconds kDrainTime{1000};
constexpr std::chrono::milliseconds kFinishTime{1000};
constexpr std::size_t kRawRead = 64 * 1024;  // bytes of a raw body in one read

std::string_view view_of(boost::beast::string_view text) noexcept { return {text.data(), text.size()}; }

std::string header_text(const http::fields& fields, unsigned status) {
  constexpr unsigned kVersion = 11;
  return boost::beast::buffers_to_string(http::fields::writer(fields, kVersion, status).get());
}

std::string answer_header(const AdminAnswer& answer, std::span<const HttpField> common, bool keep_alive) {
  http::fields fields;
  fields.set(http::field::content_type, answer.content_type);
  fields.set(http::field::content_length, std::to_string(answer.raw ? answer.raw->size() : answer.body.size() + 1));
  if (!answer.allow.empty()) fields.set(http::field::allow, answer.allow);
  if (answer.status == 401) fields.set(http::field::www_authenticate, "Bearer");
  for (const auto& [name, value] : common) fields.set(name, value);
  if (!keep_alive) fields.set(http::field::connection, "close");
  return header_text(fields, answer.status);
}

std::string stream_header(std::string_view content_type) {
  http::fields fields;
  fields.set(http::field::content_type, content_type);
  fields.set(http::field::transfer_encoding, "chunked");
  fields.set(http::field::cache_control, "no-store");
  return header_text(fields, 200);
}

AdminAnswer lane_is_full(HttpLane lane, std::size_t limit) {
  const std::string count = std::to_string(limit);
  if (lane == HttpLane::follower)
    return admin_error(503, count + " commands already follow or query this agent; stop one of them");
  if (lane == HttpLane::disk)
    return admin_error(503, "nothing was changed, because " + count + " other changes wait for the disk; try again");
  return admin_error(503, "the message or call was not sent, because " + count +
                              " others wait for a member; send fewer at once");
}

}  // namespace

// State that sessions share with their server. It outlives both, whichever is destroyed first.
struct HttpServer::Shared {
  Shared(asio::io_context& loop, HttpOptions its_options, HttpHandler its_handler)
      : options(std::move(its_options)), handler(std::move(its_handler)), finish_timer(loop) {}

  void each_session(void (Session::*call)());
  std::size_t count(HttpLane lane) const;
  bool close_idle_one();
  void displace_one();
  void check_finished();

  HttpOptions options;
  HttpHandler handler;
  std::shared_ptr<Listener<asio::ip::tcp>> listener;
  std::vector<std::shared_ptr<Session>> sessions;  // oldest first; at most HttpLimits::sockets_max
  asio::steady_timer finish_timer;
  std::function<void()> on_finished;
};

// One connection.
class HttpServer::Session : public std::enable_shared_from_this<Session> {
 public:
  Session(Socket socket, asio::ip::address from, std::shared_ptr<Shared> shared, bool refused);
  void begin();
  void on_ring_grown();  // sends a follower the new events
  void finish();         // closes after the answer in progress
  void close();          // closes now
  const asio::ip::address& from() const noexcept { return from_; }
  bool is_refused() const noexcept { return refused_; }
  HttpLane lane() const noexcept { return lane_; }
  bool is_idle() const;  // it has had an answer, and no further request has begun

 private:
  using Request = http::request_parser<http::string_body>;
  using Error = boost::beast::error_code;

  void arm(std::chrono::milliseconds time);
  void read_request();
  void on_header(Error error, std::size_t size);
  bool enter(HttpLane lane);
  void read_body();
  void on_request(Error error);
  bool keeps_alive() const;
  void defer(bool ends_by_itself);
  void watch_for_hang_up();
  void respond_deferred(const AdminAnswer& answer);
  void refuse(Error error);
  void respond(const AdminAnswer& answer, bool keep_alive);
  void on_responded(bool keep_alive);
  void drain();

  void follow(const AdminAnswer& answer);
  void watch();
  void pump();
  void pump_ring();
  void pump_queue();
  void write_out();
  void on_written(Error error);
  void append_chunk(std::string_view text);

  Socket socket_;
  asio::ip::address from_;
  std::shared_ptr<Shared> shared_;
  const HttpOptions& options_;
  const HttpLimits& limits_;
  asio::steady_timer deadline_;
  bool refused_;
  bool closed_ = false;
  bool finishing_ = false;
  bool deferred_ = false;  // the request waits for its answer
  bool has_answered_ = false, is_draining_ = false;
  HttpLane lane_ = HttpLane::brief;
  bool watches_for_hang_up_ = false;

  boost::beast::flat_buffer buffer_;  // bounded by the header limit, or by the size of one read of a raw body
  std::optional<Request> parser_;
  bool is_raw_ = false;   // the request's body is a payload
  bool is_head_ = false;  // the request's method is HEAD
  std::string out_;       // the bytes being written
  Payload raw_out_;       // written after out_
  std::size_t drained_ = 0;

  bool following_ = false;
  bool writing_ = false;
  bool last_ = false;                 // the final chunk is in out_
  bool overtaken_ = false;            // the follower lost lines while a write was blocked
  const LineRing* lines_ = nullptr;   // what a follower reads
  std::uint64_t next_ = 0;            // its next line
  std::shared_ptr<LineQueue> queue_;  // instead of lines_
  std::array<char, 512> scratch_{};
};

HttpServer::Session::Session(Socket socket, asio::ip::address from, std::shared_ptr<Shared> shared, bool refused)
    : socket_(std::move(socket)),
      from_(std::move(from)),
      shared_(std::move(shared)),
      options_(shared_->options),
      limits_(options_.limits),
      deadline_(socket_.get_executor()),
      refused_(refused),
      buffer_(limits_.header + 1024) {}

void HttpServer::Session::begin() { read_request(); }

// One timer a session; whatever is under way when it fires is over.
void HttpServer::Session::arm(std::chrono::milliseconds time) {
  deadline_.expires_after(time);
  deadline_.async_wait([self = shared_from_this()](Error error) {
    if (!error && self->deadline_.expiry() <= asio::steady_timer::clock_type::now()) self->close();
  });
}

void HttpServer::Session::close() {
  if (closed_) return;
  closed_ = true;
  Error ignored;
  socket_.close(ignored);
  deadline_.cancel();
  const auto self = shared_from_this();  // the list may hold the last reference
  std::erase(shared_->sessions, self);
  shared_->check_finished();
}

// --- one request -----------------------------------------------------------------------------------------------------

void HttpServer::Session::read_request() {
  parser_.emplace();
  is_head_ = false;
  parser_->header_limit(static_cast<std::uint32_t>(limits_.header));
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());  // until the header has named the route
  arm(limits_.idle);
  http::async_read_header(socket_, buffer_, *parser_,
                          [self = shared_from_this()](Error error, std::size_t size) { self->on_header(error, size); });
}

void HttpServer::Session::on_header(Error error, std::size_t size) {
  if (closed_) return;
  if (limits_.answer) arm(*limits_.answer);
  if (error) return refuse(error);
  is_head_ = parser_->get().method() == http::verb::head;
  if (size > limits_.header) return refuse(http::error::header_limit);  // Beast limits each part of it separately
  if (refused_) return respond(*options_.when_full, false);
  if (!options_.reads_body) return on_request({});
  const std::string_view method = view_of(parser_->get().method_string()), target = view_of(parser_->get().target());
  if (options_.lane_of != nullptr && !enter(options_.lane_of(method, target))) return;
  is_raw_ = options_.is_raw != nullptr && options_.is_raw(method, target);
  const std::size_t most = is_raw_ ? limits_.raw_body : limits_.body;
  const std::uint64_t length = parser_->content_length().value_or(0);
  if (length > most) return refuse(http::error::body_limit);
  parser_->body_limit(most);  // for a chunked body
  if (is_raw_ && (length > kRawRead || parser_->chunked())) {
    buffer_.max_size(kRawRead);
    buffer_.reserve(kRawRead);
  }
  if (parser_->get()[http::field::expect] != "100-continue") return read_body();
  out_ = header_text({}, 100);
  asio::async_write(socket_, asio::buffer(out_), [self = shared_from_this()](Error failed, std::size_t) {
    if (failed) return self->close();
    self->read_body();
  });
}

// False if the lane is full. The client has been told then.
bool HttpServer::Session::enter(HttpLane lane) {
  if (lane == HttpLane::brief || parser_->get()["Priority"] == "u=0") return true;
  const std::size_t limit = lane == HttpLane::follower  ? limits_.followers
                            : lane == HttpLane::message ? limits_.messages
                                                        : limits_.writes;
  if (shared_->count(lane) >= limit) {
    respond(lane_is_full(lane, limit), false);
    return false;
  }
  lane_ = lane;
  return true;
}

bool HttpServer::Session::is_idle() const {
  Error ignored;
  return is_draining_ || (has_answered_ && !parser_->got_some() && socket_.available(ignored) == 0);
}

void HttpServer::Session::read_body() {
  if (closed_) return;
  http::async_read(socket_, buffer_, *parser_,
                   [self = shared_from_this()](Error error, std::size_t) { self->on_request(error); });
}

void HttpServer::Session::on_request(Error error) {
  if (closed_) return;
  if (error) return refuse(error);
  auto& request = parser_->get();
  writing_ = true;  // so to speak: an end that the request itself brings about must not cut its answer
  const auto later = [weak = weak_from_this()](const AdminAnswer& deferred) {
    if (const auto self = weak.lock()) self->respond_deferred(deferred);
  };
  ServedRequest parsed{{view_of(request.method_string()), view_of(request.target()), request.body(), later}};
  if (request.count(http::field::host) == 1) parsed.host = view_of(request[http::field::host]);
  parsed.authorization = view_of(request[http::field::authorization]);
  parsed.has_unread_body = !parser_->is_done();
  if (is_raw_) {
    if (parser_->chunked()) request.body().shrink_to_fit();  // the node may hold it for long
    parsed.raw = make_payload(std::move(request.body()));
    parsed.body = *parsed.raw;
  }
  const AdminAnswer answer = shared_->handler(parsed);
  if (closed_) return;
  if (answer.is_deferred) return defer(answer.ends_by_itself);
  if (!answer.follow && !answer.queue) return respond(answer, keeps_alive());
  if (request.version() < 11) return respond(admin_error(400, "events are streamed in HTTP/1.1 only"), false);
  // A complete list is served even if the followers' lane is full, and then has a deadline as other answers do.
  const bool is_brief =
      answer.queue && answer.queue->is_over() && shared_->count(HttpLane::follower) >= limits_.followers;
  if (lane_ == HttpLane::brief && !is_brief && !enter(HttpLane::follower)) return;
  follow(answer);
  if (lane_ == HttpLane::brief && is_brief) arm(limits_.idle);
}

bool HttpServer::Session::keeps_alive() const {
  return options_.keeps_alive && parser_->is_done() && parser_->get().keep_alive() && !finishing_;
}

void HttpServer::Session::defer(bool ends_by_itself) {
  deferred_ = true;
  if (limits_.answer) return;
  if (ends_by_itself) {
    deadline_.expires_at(asio::steady_timer::time_point::max());
    return watch_for_hang_up();
  }
  deadline_.expires_after(limits_.disk);
  deadline_.async_wait([self = shared_from_this()](Error error) {
    if (error || self->closed_ || self->deadline_.expiry() > asio::steady_timer::clock_type::now()) return;
    self->deferred_ = false;
    const char* const text = "the disk has not finished the write, which goes on in the background; check the disk";
    self->respond(admin_error(503, fail(ErrorCode::disk, text)), false);
  });
}

// The wait may be long, so a client that hangs up must free its connection. A client that has only closed its sending
// side (`nc -N`) still wants the answer. A read cannot tell the two apart, but only the first ends a wait for errors.
void HttpServer::Session::watch_for_hang_up() {
  if (std::exchange(watches_for_hang_up_, true)) return;  // since an earlier request
  socket_.async_wait(Socket::wait_error, [self = shared_from_this()](Error) {
    self->watches_for_hang_up_ = false;
    if (self->deferred_) self->close();
  });
}

void HttpServer::Session::respond_deferred(const AdminAnswer& answer) {
  if (!closed_ && std::exchange(deferred_, false)) respond(answer, keeps_alive());
}

void HttpServer::Session::refuse(Error error) {
  if (error == http::error::body_limit) {
    const std::size_t kib = (is_raw_ ? limits_.raw_body : limits_.body) / 1024;
    const std::string most = kib < 1024 ? std::to_string(kib) + " KiB" : std::to_string(kib / 1024) + " MiB";
    return respond(admin_error(413, "the body is larger than " + most), false);
  }
  const bool is_http_error = error.category() == make_error_code(http::error::bad_method).category();
  // The client is gone, or went without asking anything.
  if (!is_http_error || error == http::error::end_of_stream || error == http::error::partial_message) return close();
  const bool is_too_large = error == http::error::header_limit || error == http::error::buffer_overflow;
  const std::optional<AdminAnswer>& own = is_too_large ? options_.when_header_too_large : options_.when_malformed;
  respond(own ? *own : admin_error(400, "not an HTTP/1.1 request: " + error.message()), false);
}

void HttpServer::Session::respond(const AdminAnswer& answer, bool keep_alive) {
  out_ = answer_header(answer, options_.headers, keep_alive);
  if (!is_head_ && !answer.raw) out_.append(answer.body).append("\n");
  repair_utf8(out_);
  raw_out_ = is_head_ ? nullptr : answer.raw;
  writing_ = true;
  if (!limits_.answer) arm(limits_.idle);
  const Bytes raw = bytes_of(raw_out_);
  const std::array<asio::const_buffer, 2> parts{asio::buffer(out_), asio::buffer(raw.data(), raw.size())};
  asio::async_write(socket_, parts, [self = shared_from_this(), keep_alive](Error error, std::size_t) {
    if (error) return self->close();
    self->on_responded(keep_alive);
  });
}

void HttpServer::Session::on_responded(bool keep_alive) {
  if (closed_) return;
  writing_ = false;
  std::string().swap(out_);  // a members list of ten thousand must not stay with an idle connection
  raw_out_.reset();
  const bool has_waited = std::exchange(lane_, HttpLane::brief) != HttpLane::brief;
  has_answered_ = true;
  if (finishing_ || (has_waited && shared_->count(HttpLane::brief) > limits_.connections)) return close();
  if (keep_alive) return read_request();
  Error ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
  is_draining_ = true;
  arm(kDrainTime);
  drain();
}

void HttpServer::Session::drain() {
  socket_.async_read_some(asio::buffer(scratch_), [self = shared_from_this()](Error error, std::size_t n) {
    self->drained_ += n;
    if (error || self->drained_ > self->limits_.drain) return self->close();
    self->drain();
  });
}

// --- following events ------------------------------------------------------------------------------------------------

void HttpServer::Session::follow(const AdminAnswer& answer) {
  following_ = true;
  lines_ = answer.lines;
  next_ = answer.follow.value_or(0);
  queue_ = answer.queue;
  deadline_.cancel();  // an open stream may be silent for as long as nothing happens
  out_ =
      stream_header(answer.content_type == AdminAnswer{}.content_type ? "application/x-ndjson" : answer.content_type);
  watch();
  write_out();
}

// The client's end is seen by reading; what it might send meanwhile is nothing that we know.
void HttpServer::Session::watch() {
  socket_.async_read_some(asio::buffer(scratch_), [self = shared_from_this()](Error error, std::size_t) {
    if (self->closed_) return;
    if (error) return self->close();
    self->watch();
  });
}

void HttpServer::Session::append_chunk(std::string_view text) {
  out_ += boost::beast::buffers_to_string(http::make_chunk(asio::buffer(text)));
}

void HttpServer::Session::on_ring_grown() {
  if (!following_ || closed_ || last_) return;
  if (!writing_) return pump();
  // What is being written is stuck and this reader has lost lines: it has this long to take the last line.
  const bool has_lost = queue_ ? queue_->has_overflowed() : next_ < lines_->oldest();
  if (has_lost && !std::exchange(overtaken_, true)) arm(limits_.idle);
}

void HttpServer::Session::pump() {
  queue_ ? pump_queue() : pump_ring();
  if (last_) out_ += boost::beast::buffers_to_string(http::make_chunk_last());
  if (!out_.empty()) write_out();
}

void HttpServer::Session::pump_queue() {
  if (!queue_->is_empty()) append_chunk(queue_->take(limits_.batch));
  last_ = (finishing_ || queue_->is_over()) && queue_->is_empty();
}

void HttpServer::Session::pump_ring() {
  const LineRing& lines = *lines_;
  if (next_ < lines.oldest()) {
    const std::string newest = std::to_string(lines.oldest() - 1);
    append_chunk(error_json("this reader was too slow: events " + std::to_string(next_) + " to " + newest +
                            " are lost to it; go on with ?since=" + newest) +
                 '\n');
    last_ = true;
  } else {
    while (next_ <= lines.newest() && out_.size() < limits_.batch) append_chunk(lines.line(next_++) + '\n');
    last_ = finishing_ && next_ > lines.newest();
  }
}

void HttpServer::Session::write_out() {
  writing_ = true;
  asio::async_write(socket_, asio::buffer(out_),
                    [self = shared_from_this()](Error error, std::size_t) { self->on_written(error); });
}

void HttpServer::Session::on_written(Error error) {
  if (closed_) return;
  if (error || last_) return close();
  writing_ = false;
  out_.clear();
  pump();
}

void HttpServer::Session::finish() {
  finishing_ = true;
  if (closed_ || writing_) return;
  if (following_) return pump();
  close();
}

// --- all connections -------------------------------------------------------------------------------------------------

void HttpServer::Shared::each_session(void (Session::*call)()) {
  const auto copy = sessions;  // a call may end its session
  for (const auto& session : copy) ((*session).*call)();
}

std::size_t HttpServer::Shared::count(HttpLane lane) const {
  const auto is_in_lane = [lane](const auto& session) { return !session->is_refused() && session->lane() == lane; };
  return static_cast<std::size_t>(std::ranges::count_if(sessions, is_in_lane));
}

// HTTP lets a server close a connection between two requests.
bool HttpServer::Shared::close_idle_one() {
  const auto is_idle = [](const auto& session) { return !session->is_refused() && session->is_idle(); };
  const auto idle = std::ranges::find_if(sessions, is_idle);
  if (idle == sessions.end()) return false;
  (*idle)->close();
  return true;
}

void HttpServer::Shared::displace_one() {
  std::map<asio::ip::address, std::size_t> held;
  for (const auto& session : sessions) ++held[session->from()];
  const auto holds_fewer = [&held](const auto& a, const auto& b) { return held[a->from()] < held[b->from()]; };
  (*std::max_element(sessions.begin(), sessions.end(), holds_fewer))->close();
}

void HttpServer::Shared::check_finished() {
  if (!sessions.empty() || !on_finished) return;
  finish_timer.cancel();
  asio::post(finish_timer.get_executor(), std::exchange(on_finished, nullptr));
}

HttpServer::HttpServer(asio::io_context& loop, HttpOptions options, HttpHandler handler)
    : shared_(std::make_shared<Shared>(loop, std::move(options), std::move(handler))) {}

HttpServer::~HttpServer() {
  shared_->listener.reset();
  shared_->on_finished = nullptr;
  try {
    shared_->each_session(&Session::close);
  } catch (...) {  // a timer that cannot be cancelled ends with its loop
  }
}

std::string HttpServer::accept_from(asio::ip::tcp::acceptor listening) {
  shared_->listener = Listener<asio::ip::tcp>::start(std::move(listening), [this](asio::ip::tcp::socket socket) {
    boost::system::error_code gone;
    const asio::ip::address from = socket.remote_endpoint(gone).address();
    if (!gone) serve(std::move(socket), from);
  });
  return from_asio(shared_->listener->local_endpoint()).to_string();
}

void HttpServer::serve(Socket socket, const asio::ip::address& from) {
  auto& sessions = shared_->sessions;
  const HttpOptions& options = shared_->options;
  const auto is_refused = [](const auto& session) { return session->is_refused(); };
  const auto refused = static_cast<std::size_t>(std::count_if(sessions.begin(), sessions.end(), is_refused));
  const bool is_full = shared_->count(HttpLane::brief) >= options.limits.connections;
  const bool refuses = is_full && options.when_full && !shared_->close_idle_one();
  if (refuses && refused >= options.limits.refused) return;  // closes the socket
  if (is_full && !options.when_full) shared_->displace_one();
  sessions.push_back(std::make_shared<Session>(std::move(socket), from, shared_, refuses));
  sessions.back()->begin();
}

void HttpServer::set_handler(HttpHandler handler) { shared_->handler = std::move(handler); }
void HttpServer::announce() { shared_->each_session(&Session::on_ring_grown); }
std::size_t HttpServer::connections() const { return shared_->sessions.size(); }

void HttpServer::finish(std::function<void()> done) {
  shared_->on_finished = std::move(done);
  shared_->finish_timer.expires_after(kFinishTime);
  shared_->finish_timer.async_wait([shared = shared_](boost::system::error_code cancelled) {
    if (!cancelled) shared->each_session(&Session::close);
  });
  shared_->each_session(&Session::finish);
  shared_->check_finished();
}

}  // namespace quorumor
