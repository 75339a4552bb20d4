// One TLS stream, from connect or accept to its end. It carries out the core's requests and reports events:
//
//  * Opening: one deadline covers TCP connect and TLS handshake. If the peer has no ALPN or exporter, the stream is
//    closed.
//  * Open: events of at most 16 KiB; one write at a time; `drained` when TCP has taken everything that was sent. A
//    maximum lifetime ends a stream whose peer stalls, independently of the core, unless the core makes it lasting.
//    Bulk data is paced by delay, and both directions get new keys before TLS's limit on records.
//  * The core closes: data sent before still goes out (the last byte of a refusal is its reason), then close_notify,
//    then TCP's half close. What the peer still sends is read and discarded: closing with unread data would reset the
//    connection, and the peer would lose that last byte. All within `linger`. No more events.
//    If the peer has not authenticated (Farewell::none), nothing more is read and nothing is waited for: sent data is
//    passed to TCP at once, and the socket is closed. So a refused stranger does not occupy a place.
//  * The peer closes, an error, a deadline: `closed`, once, as the last event. No event for an inbound stream that
//    never opened, since the core does not know it.
#pragma once

#include "membership/parts/results/output.h"
#include "node/io/tls/delay_pacing.h"
#include "node/io/tls/record_socket.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <string>

namespace quorumor {

struct StreamTimes {
  Duration handshake = 5s;
  Duration lifetime = 60s;
  Duration linger = 2s;
  std::uint64_t records_per_key = 1 << 22;  // of both directions; AES-GCM allows 2^24.5 (RFC 8446, section 5.5)
};

// Why a dial ended before TLS was up.
struct DialFailure {
  bool is_tls = false;  // TCP had connected
  std::string message;
  int alert = 0;              // of TLS, from the peer
  bool needs_hybrid = false;  // one side requires hybrid TLS, and the other lacks it; `message` says what to do
};

class StreamOwner {
 public:
  virtual void on_dial_failure(const Endpoint& to, DialFailure failure) = 0;  // called before `closed`
  virtual void on_event(StreamId id, const StreamEvent& event) = 0;
  // The stream has released all resources. Called before `closed`, if there is one.
  virtual void on_gone(StreamId id) = 0;
  // The stream has ended after a silence (small_segments.h).
  virtual void on_stall(const Endpoint& /*dialled*/, bool /*is_lasting*/) {}
  virtual void on_key_update() {}

 protected:
  ~StreamOwner() = default;
};

class TlsStream : public std::enable_shared_from_this<TlsStream> {
 public:
  static constexpr std::size_t kReadSize = 16 * 1024;
  static constexpr std::size_t kLastingReadSize = 128 * 1024;  // from TCP at once, if the stream is that busy
  static constexpr std::size_t kFirstReadSize = 1024;          // enough for an idle link, which reads only a hello
  // Between two `drained` events the core sends a few messages. A queue above this limit is a defect, and the stream is
  // closed.
  static constexpr std::size_t kQueueMax = 4 << 20;

  // Requires: `owner` outlives the stream or calls abandon.
  TlsStream(StreamOwner& owner, StreamId id, boost::asio::ip::tcp::socket socket, boost::asio::ssl::context& context,
            const StreamTimes& times);
  void connect(const Endpoint& to, bool has_small_segments = false, std::span<const Endpoint> bound = {});
  void accept(const Endpoint& from);
  void send(Bytes bytes);
  // Lifts the maximum lifetime of an open stream. Also keeps the kernel's queue of unsent bytes short, so that the core
  // decides which channel goes next. An idle stream gets only the keepalives that firewalls need.
  void make_lasting(bool is_idle = false);
  enum class Farewell : std::uint8_t { none, full };
  void close(Farewell farewell = Farewell::full);  // by the core
  void finish();                                   // ends at once, for any cause: the owner gets `closed`
  void abandon();                                  // closes at once, without further calls to the owner
  std::optional<Endpoint> local();                 // empty until TCP has chosen an address
  const Endpoint& peer() const noexcept { return peer_; }

 private:
  using Error = boost::system::error_code;
  enum class State : std::uint8_t { opening, open, closing, shutting_down, dead };

  void handshake(boost::asio::ssl::stream_base::handshake_type side);
  void on_handshake(const Error& error);
  void fail_opening(bool is_tls, std::string message, int alert = 0);
  void read();
  void on_read(const Error& error, std::size_t size);
  void decrypt(std::size_t size);
  void write();
  void on_written(const Error& error);
  void update_keys_if_due();
  void pace();
  void report_stall();
  void shut_down();
  void discard();
  void arm(Duration from_now);
  void on_deadline();
  void release();
  boost::asio::ip::tcp::socket& socket() { return stream_.next_layer(); }
  ByteVector& unsent() { return stream_.next_layer().unsent; }

  StreamOwner* owner_;
  StreamId id_;
  boost::asio::ssl::stream<RecordSocket> stream_;
  boost::asio::steady_timer deadline_, pacing_timer_;
  DeliveryRate delivery_rate_;
  DelayPacing pacing_;
  std::optional<boost::asio::steady_timer::time_point> heard_at_;  // set once a dial has connected
  std::uint64_t records_ = 0;                                      // since the keys were last replaced
  StreamTimes times_;
  State state_ = State::opening;
  bool reading_ = false;
  bool lasting_ = false;
  bool refused_ = false;
  bool is_pacing_ = false;
  Farewell farewell_ = Farewell::full;
  Endpoint peer_;
  ByteVector read_buffer_;
  ByteVector early_;  // sent before the stream was open, and not encrypted yet
  ByteVector writing_;
};

}  // namespace quorumor
