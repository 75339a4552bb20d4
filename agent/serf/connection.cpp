#include "agent/serf/connection.h"

#include "agent/serf/client_user.h"
#include "base/utf8.h"
#include "node/io/asio_endpoint.h"

#include <boost/asio/post.hpp>

#include <algorithm>

namespace quorumor::serf {
namespace {

constexpr std::size_t kMessageOverhead = 192;  // bytes of memory for each message, besides its content

}  // namespace

Connection::Connection(boost::asio::ip::tcp::socket socket, const AuthKey& key, Hooks hooks)
    : socket_(std::move(socket)),
      timer_(socket_.get_executor()),
      progress_timer_(socket_.get_executor()),
      reader_(key, key.is_required() ? "" : user_problem(find_client_user(socket_))),
      hooks_(std::move(hooks)) {}

void Connection::begin() {
  boost::system::error_code error;
  peer_ = from_asio(socket_.remote_endpoint(error)).to_string();
  socket_.set_option(boost::asio::ip::tcp::no_delay(true), error);
  socket_.set_option(boost::asio::socket_base::keep_alive(true), error);
  socket_.non_blocking(true, error);
  if (error) return close();
  close_unless_admitted();
  read();
}

void Connection::close_unless_admitted() {
  timer_.expires_after(kPatience);
  timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto self = weak.lock();
    if (!error && self && !self->is_admitted()) self->close();
  });
}

void Connection::read() {
  const auto on_read = [self = shared_from_this()](boost::system::error_code error, std::size_t size) {
    if (error || self->is_closed()) return self->close();
    self->unread_ = {self->buffer_.data(), size};
    self->serve();
  };
  socket_.async_read_some(boost::asio::buffer(buffer_), on_read);
}

void Connection::serve() {
  if (is_closed()) return;
  const bool was_admitted = is_admitted();
  const std::optional<Request> request = reader_.next(unread_);
  if (!request) return read();
  seq_ = request->seq;
  has_reply_body_ = request->has_reply_body;
  if (reader_.has_failed()) {
    report("is refused: " + std::get<Decided>(request->action).error);
    if (was_admitted) close_unless_admitted();
  }
  hooks_.on_request(*this, *request);
}

void Connection::reply(const std::string& error, std::optional<Packed> body) {
  if (!body && has_reply_body_) body = pack_map({});
  has_replied_ = true;
  send(seq_, error, body ? make_payload(body->bytes) : nullptr);
}

void Connection::send_record(std::uint64_t seq, const Payload& packed) { send(seq, "", packed); }

void Connection::send(std::uint64_t seq, const std::string& error, const Payload& body) {
  if (is_closed()) return;
  if (backlog_ > kBacklogMax) {
    report("is disconnected, because it reads its streams too slowly");
    return close();
  }
  Packed header = pack_map({{"Seq", pack_number(seq)}, {"Error", pack_text(valid_utf8(std::string(error)))}});
  output_.push_back({std::move(header.bytes), body});
  backlog_ += output_.back().size() + kMessageOverhead;
  if (!is_waiting_) write();
  watch_progress();
}

void Connection::watch_progress() {
  if (is_closed() || backlog_ <= kIdleBacklogMax || std::exchange(is_watching_, true)) return;
  progress_timer_.expires_after(kPatience);
  progress_timer_.async_wait([weak = weak_from_this(), before = written_in_all_](boost::system::error_code error) {
    const auto self = weak.lock();
    if (error || !self || self->is_closed()) return;
    self->is_watching_ = false;
    self->write();  // the socket reports room only once it has much
    if (self->is_closed() || self->written_in_all_ != before) return self->watch_progress();
    self->report("is disconnected, because it does not read its streams");
    self->close();
  });
}

void Connection::write() {
  namespace asio = boost::asio;
  boost::system::error_code error;
  while (!output_.empty() && !error) {
    const Message& message = output_.front();
    const std::size_t of_header = std::min(written_, message.header.size());
    const asio::const_buffer body = message.body ? asio::buffer(*message.body) : asio::const_buffer();
    const std::array<asio::const_buffer, 2> rest{asio::buffer(message.header) + of_header,
                                                 body + (written_ - of_header)};
    const std::size_t size = socket_.write_some(rest, error);
    written_ += size;
    written_in_all_ += size;
    if (written_ < message.size()) continue;
    backlog_ -= std::exchange(written_, 0) + kMessageOverhead;
    output_.pop_front();
  }
  if (!error) return resume();
  if (error != asio::error::would_block) return close();
  if (std::exchange(is_waiting_, true)) return;
  socket_.async_wait(socket_.wait_write, [self = shared_from_this()](boost::system::error_code failed) {
    self->is_waiting_ = false;
    if (failed || self->is_closed()) return self->close();
    self->write();
  });
}

// Posted, because a reply may come from inside the runtime, and so that other work runs between two requests.
void Connection::resume() {
  if (!std::exchange(has_replied_, false)) return;
  boost::asio::post(socket_.get_executor(), [self = shared_from_this()] { self->serve(); });
}

void Connection::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
  output_.clear();
}

void Connection::report(const std::string& problem) { hooks_.on_problem("Serf RPC client " + peer_ + " " + problem); }

}  // namespace quorumor::serf
