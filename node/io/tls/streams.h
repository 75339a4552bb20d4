// Manages all TLS streams of a node: accepts, dials, and enforces the caps (stream_admission.h) and the rate limit
// (handshake_budget.h).
//
// Contract with the core: events of one stream id arrive in order; after `closed` the core makes no more requests for
// the id, and after the core's `close` it gets no more events for the id. A dial that fails, or for which there is no
// room, ends in `closed`. No event is delivered from within carry_out.
// If file descriptors run out, accepting pauses for a second.
#pragma once

#include "base/failure.h"
#include "defense/quota/stream_admission.h"
#include "node/io/clock.h"
#include "node/io/driver_counters.h"
#include "node/io/listener.h"
#include "node/io/tls/handshake_budget.h"
#include "node/io/tls/small_segments.h"
#include "node/io/tls/tls_stream.h"

#include <map>
#include <unordered_map>
#include <vector>

namespace quorumor {

struct StreamsOptions {
  std::size_t streams_max = 64;
  std::size_t further_streams_max = 0;  // the core uses these only for frames and calls
  bool loopback_cluster = false;
  StreamTimes times;
  // Dials leave from the addresses that accept streams (bind_source). An owner that only dials names its own here.
  std::vector<Endpoint> bound{};
  // Called when a peer refuses a dial because this node lacks hybrid TLS.
  std::function<void(const std::string& reason)> on_hybrid_refusal{};
};

class Streams final : public std::enable_shared_from_this<Streams>, private StreamOwner {
 public:
  using Deliver = std::function<void(StreamId id, const StreamEvent& event)>;
  using IsKnown = std::function<bool(const Endpoint& address)>;  // true for a member's address; ports are ignored

  static Fallible<std::shared_ptr<Streams>> make(boost::asio::io_context& loop, const StreamsOptions& options,
                                                 DriverCounters& counters, Deliver deliver, IsKnown is_known);
  // Requires: `listening` is open and listens.
  void accept_from(boost::asio::ip::tcp::acceptor listening);
  void stop_accepting(const Endpoint& at);
  // From now on, a handshake succeeds only with the hybrid key exchange. The core closes the streams that exist.
  void require_hybrid(bool is_required = true);
  void carry_out(const StreamRequest& request);
  // Ends the streams whose local address `is_lost`. Delivers `closed` for each before it returns.
  void end_if(const std::function<bool(const Endpoint& local, const Endpoint& peer)>& is_lost);
  // Why the last dial of this address failed; nullptr if it did not, or if that is no longer known.
  const DialFailure* dial_failure(const Endpoint& to) const;
  // Further dials of this host use small segments.
  void on_stall(const Endpoint& dialled, bool is_lasting) override;
  // Closes everything at once; no event is delivered afterwards.
  void close();

  std::size_t open() const noexcept { return admission_.open(); }

  struct Private;  // make_shared needs a public constructor; only `make` can name this
  Streams(Private&& made, boost::asio::io_context& loop, const StreamsOptions& options, DriverCounters& counters,
          Deliver deliver, IsKnown is_known);
  ~Streams();

 private:
  struct Entry {
    std::shared_ptr<TlsStream> stream;
    bool stranger = false;  // inbound, and the peer has not authenticated
  };

  void on_event(StreamId id, const StreamEvent& event) override;
  void on_gone(StreamId id) override;
  void on_dial_failure(const Endpoint& to, DialFailure failure) override;
  void on_key_update() override { ++counters_.tls_key_updates; }
  void take(boost::asio::ip::tcp::socket socket);
  void dial(const StreamRequest& request);
  void refuse_dial(StreamId id);

  boost::asio::io_context& loop_;
  StreamTimes times_;
  std::vector<Endpoint> bound_;
  StreamAdmission admission_;
  HandshakeBudget budget_;
  Clock clock_;
  DriverCounters& counters_;
  Deliver deliver_;
  IsKnown is_known_;
  std::function<void(const std::string& reason)> on_hybrid_refusal_;
  std::unique_ptr<Private> tls_;
  std::vector<std::shared_ptr<Listener<boost::asio::ip::tcp>>> listeners_;
  std::unordered_map<StreamId, Entry> streams_;    // bounded by admission_
  std::vector<StreamId> undialled_;                // dials whose `closed` event is still to be delivered
  std::map<Endpoint, DialFailure> dial_failures_;  // at most kDialFailuresMost
  SmallSegments small_segments_;
  StreamId last_inbound_ = kInboundStream;
  bool requires_hybrid_ = false;
  bool closed_ = false;
};

}  // namespace quorumor
