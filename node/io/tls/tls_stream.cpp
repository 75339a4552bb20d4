#include "node/io/tls/tls_stream.h"

#include "crypto/primitives/secret.h"
#include "node/io/asio_endpoint.h"
#include "node/io/close_on_exec.h"
#include "node/io/tls/small_segments.h"
#include "node/io/tls/tls.h"
#include "node/io/udp/own_addresses.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

#include <netinet/tcp.h>
#include <algorithm>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {
constexpr std::size_t kTlsRecordOverhead = 22;  // header, content type and tag
}  // namespace

TlsStream::TlsStream(StreamOwner& owner, StreamId id, tcp::socket socket, asio::ssl::context& context,
                     const StreamTimes& times)
    : owner_(&owner),
      id_(id),
      stream_(std::move(socket), context),
      deadline_(stream_.get_executor()),
      pacing_timer_(stream_.get_executor()),
      times_(times) {}

void TlsStream::connect(const Endpoint& to, bool has_small_segments, std::span<const Endpoint> bound) {
  peer_ = to;
  arm(times_.handshake);
  const tcp::endpoint there = to_asio<tcp>(to);
  Error failed;
  socket().open(there.protocol(), failed);
  if (!failed) close_on_exec(socket());
  if (!failed) failed = bind_source(socket().native_handle(), bound, to);
  if (failed) {
    return asio::post(stream_.get_executor(), [self = shared_from_this(), failed] {
      if (self->state_ == State::opening) self->fail_opening(false, failed.message());
    });
  }
  const int size = SmallSegments::size_for(to);
  if (has_small_segments) ::setsockopt(socket().native_handle(), IPPROTO_TCP, TCP_MAXSEG, &size, sizeof size);
  socket().async_connect(there, [self = shared_from_this()](const Error& error) {
    if (self->state_ != State::opening) return;
    self->refused_ = error == asio::error::connection_refused;
    if (error) return self->fail_opening(false, error.message());
    self->heard_at_ = asio::steady_timer::clock_type::now();
    self->handshake(asio::ssl::stream_base::client);
  });
}

void TlsStream::accept(const Endpoint& from) {
  peer_ = from;
  arm(times_.handshake);
  handshake(asio::ssl::stream_base::server);
}

void TlsStream::handshake(asio::ssl::stream_base::handshake_type side) {
  Error ignored;  // a delay of small writes is all that this could cost
  socket().set_option(tcp::no_delay{true}, ignored);
  stream_.async_handshake(side, [self = shared_from_this()](const Error& error) { self->on_handshake(error); });
}

void TlsStream::on_handshake(const Error& error) {
  if (state_ != State::opening) return;
  StreamEvent event;
  event.kind = StreamEvent::Kind::connected;
  event.peer = peer_;
  if (error == asio::ssl::error::stream_truncated) return fail_opening(true, "the peer closed the connection");
  if (error) return fail_opening(true, error.message(), alert_of(error));
  if (!export_session(stream_.native_handle(), event.exporter)) {
    return fail_opening(true, std::string("the peer does not offer the protocol ") + kAlpn);
  }
  event.is_hybrid = is_hybrid_session(stream_.native_handle());
  state_ = State::open;
  arm(times_.lifetime);
  read_buffer_.resize(kFirstReadSize);
  send(std::exchange(early_, {}));
  owner_->on_event(id_, event);
  decrypt(0);  // the handshake may have read ahead
  read();
}

void TlsStream::fail_opening(bool is_tls, std::string message, int alert) {
  if ((id_ & kInboundStream) == 0) owner_->on_dial_failure(peer_, {is_tls, std::move(message), alert});
  finish();
}

std::optional<Endpoint> TlsStream::local() {
  Error error;
  const tcp::endpoint at = socket().local_endpoint(error);
  return error ? std::nullopt : std::optional(from_asio(at));
}

void TlsStream::read() {
  if (state_ != State::open || reading_) return;
  reading_ = true;
  socket().async_read_some(asio::buffer(read_buffer_),
                           [self = shared_from_this()](const Error& error, std::size_t size) {
                             self->on_read(error, size);
                           });
}

void TlsStream::on_read(const Error& error, std::size_t size) {
  reading_ = false;
  if (state_ == State::shutting_down) return shut_down();
  if (state_ == State::closing) return;  // on_written goes on
  if (state_ != State::open) return;
  if (error == asio::error::timed_out || error == asio::error::connection_reset) report_stall();
  if (error) return finish();
  if (heard_at_) heard_at_ = asio::steady_timer::clock_type::now();
  decrypt(size);
  if (state_ != State::open) return;
  if (size == read_buffer_.size()) read_buffer_.resize(std::min(4 * size, lasting_ ? kLastingReadSize : kReadSize));
  read();
}

// Gives TLS the first `size` bytes of the read buffer, and reports each complete record.
void TlsStream::decrypt(std::size_t size) {
  stream_.next_layer().unread = asio::buffer(read_buffer_, size);
  ByteArray<kReadSize> plain;
  while (state_ == State::open) {
    Error error;
    StreamEvent event;
    event.kind = StreamEvent::Kind::data;
    event.data = Bytes(plain).first(stream_.read_some(asio::buffer(plain), error));
    if (error == asio::error::would_block) return;
    if (error) {
      write();  // TLS's alert
      return finish();
    }
    ++records_;
    owner_->on_event(id_, event);
    wipe(MutableBytes(plain).first(event.data.size()));  // it may hold epoch keys
  }
}

void TlsStream::send(Bytes bytes) {
  if (state_ != State::opening && state_ != State::open) return;
  Error error;
  if (early_.size() + unsent().size() + bytes.size() > kQueueMax) {
    error = asio::error::no_buffer_space;
  } else if (state_ == State::opening) {
    early_.insert(early_.end(), bytes.begin(), bytes.end());
  } else {
    update_keys_if_due();
    records_ += bytes.size() / kReadSize + 1;
    if (unsent().empty()) unsent().reserve(bytes.size() + (bytes.size() / kReadSize + 1) * kTlsRecordOverhead);
    asio::write(stream_, asio::buffer(bytes.data(), bytes.size()), error);
  }
  if (!error) return write();
  // Not from here: the core is in the middle of a call.
  asio::post(stream_.get_executor(), [self = shared_from_this()] { self->finish(); });
}

// The request also makes the peer replace its key. A side that only receives still sends credits, and so comes here.
void TlsStream::update_keys_if_due() {
  if (records_ < times_.records_per_key || SSL_key_update(stream_.native_handle(), SSL_KEY_UPDATE_REQUESTED) != 1)
    return;
  records_ = 0;
  owner_->on_key_update();
}

void TlsStream::pace() {
  is_pacing_ = true;
  pacing_timer_.expires_after(DelayPacing::kInterval);
  pacing_timer_.async_wait([weak = weak_from_this()](const Error& error) {
    const auto self = weak.lock();
    if (!self || error || self->state_ == State::dead) return;
    const int handle = self->socket().native_handle();
    const auto tcp_now = sample_tcp(handle);
    self->is_pacing_ = false;
    if (!tcp_now) return;
    const Instant now{asio::steady_timer::clock_type::now().time_since_epoch()};
    const std::uint64_t rate = self->delivery_rate_.on_sample(now, *tcp_now);
    if (const auto limit = self->pacing_.on_sample(*tcp_now, rate)) limit_tcp_rate(handle, *limit);
    if (tcp_now->in_flight + tcp_now->unsent > 0 || self->pacing_.has_limit()) self->pace();
  });
}

// A lasting stream is silent while it is idle, so it counts only if TCP itself has given up.
void TlsStream::report_stall() {
  if (owner_ != nullptr && heard_at_ && asio::steady_timer::clock_type::now() >= *heard_at_ + SmallSegments::kStallTime)
    owner_->on_stall(peer_, lasting_);
}

void TlsStream::make_lasting(bool is_idle) {
  if (state_ != State::open || std::exchange(lasting_, true)) return;
  deadline_.expires_at(asio::steady_timer::time_point::max());
  const auto set = [this](int level, int option, int value) {  // a failure costs only latency
    ::setsockopt(socket().native_handle(), level, option, &value, sizeof value);
  };
  constexpr auto kSeconds = static_cast<int>(kUnacknowledgedMost / std::chrono::seconds{1});
  constexpr int kIdleSeconds = 200;  // cloud gateways forget a connection after four minutes
  set(IPPROTO_TCP, TCP_NOTSENT_LOWAT, kReadSize);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, kSeconds * 1000);
  set(IPPROTO_TCP, TCP_KEEPIDLE, is_idle ? kIdleSeconds : kSeconds / 2);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
}

void TlsStream::write() {
  if ((state_ != State::open && state_ != State::closing) || !writing_.empty() || unsent().empty()) return;
  writing_.swap(unsent());
  if (!is_pacing_ && writing_.size() >= DelayPacing::kQueueBytesMin) pace();
  asio::async_write(socket(), asio::buffer(writing_),
                    [self = shared_from_this()](const Error& error, std::size_t) { self->on_written(error); });
}

void TlsStream::on_written(const Error& error) {
  writing_.clear();
  if (state_ != State::open && state_ != State::closing) return;
  if (error) {
    if (error == asio::error::timed_out) report_stall();
    // The peer may have said why before it closed: the read that is pending hears that first, then the end.
    unsent().clear();
    if (state_ == State::open && reading_) return;
    return finish();
  }
  if (!unsent().empty()) return write();
  if (state_ == State::closing) return shut_down();
  StreamEvent event;
  event.kind = StreamEvent::Kind::drained;
  owner_->on_event(id_, event);
  if (!writing_.empty()) return;
  writing_ = ByteVector();  // an idle stream holds no memory for what it once sent
  unsent().shrink_to_fit();
}

void TlsStream::close(Farewell farewell) {
  if (!lasting_) report_stall();
  if (state_ == State::opening) return release();
  if (state_ != State::open) return;
  state_ = State::closing;
  farewell_ = farewell;
  arm(times_.linger);
  if (writing_.empty()) shut_down();
}

void TlsStream::shut_down() {
  if (farewell_ == Farewell::none) return release();
  state_ = State::shutting_down;
  if (reading_) {
    Error ignored;
    socket().cancel(ignored);  // on_read comes back here: TLS has one reader at a time
    return;
  }
  stream_.async_shutdown([self = shared_from_this()](const Error&) {
    if (self->state_ != State::shutting_down) return;
    Error ignored;
    self->socket().shutdown(tcp::socket::shutdown_send, ignored);
    self->discard();
  });
}

void TlsStream::discard() {
  socket().async_read_some(asio::buffer(read_buffer_), [self = shared_from_this()](const Error& error, std::size_t) {
    if (self->state_ != State::shutting_down) return;
    if (error) return self->release();
    self->discard();
  });
}

void TlsStream::arm(Duration from_now) {
  deadline_.expires_after(from_now);
  deadline_.async_wait([weak = weak_from_this()](const Error& error) {
    const auto self = weak.lock();
    if (self && !error) self->on_deadline();
  });
}

void TlsStream::on_deadline() {
  // It may have been armed anew while this call was already on its way.
  if (deadline_.expiry() > asio::steady_timer::clock_type::now()) return;
  if (state_ == State::opening || state_ == State::open) report_stall();
  if (state_ == State::opening) {
    Error unconnected;
    socket().remote_endpoint(unconnected);
    return fail_opening(!unconnected, "timed out");
  }
  finish();
}

void TlsStream::finish() {
  // An incoming stream that never came up is nothing that the core knows of.
  const bool dialling = state_ == State::opening && (id_ & kInboundStream) == 0;
  const bool tell = dialling || state_ == State::open;
  StreamOwner* const owner = owner_;
  release();
  if (!tell || owner == nullptr) return;
  StreamEvent event;
  event.kind = StreamEvent::Kind::closed;
  event.refused = refused_;
  owner->on_event(id_, event);
}

void TlsStream::abandon() {
  owner_ = nullptr;
  release();
}

void TlsStream::release() {
  if (state_ == State::dead) return;
  state_ = State::dead;
  Error ignored;
  socket().close(ignored);
  deadline_.cancel();
  pacing_timer_.cancel();
  if (owner_ != nullptr) owner_->on_gone(id_);
  owner_ = nullptr;
}

}  // namespace quorumor
