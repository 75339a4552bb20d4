#include "node/io/tls/streams.h"

#include "base/assert.h"
#include "node/io/asio_endpoint.h"
#include "node/io/tls/hybrid.h"
#include "node/io/tls/tls.h"
#include "pki/files/system_rng.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

namespace quorumor {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {
constexpr std::chrono::seconds kAcceptPause{1};
constexpr std::size_t kDialFailuresMost = 64;

ByteArray<16> new_secret() {
  ByteArray<16> out;
  system_random(out);
  return out;
}

// Leaves no state behind in the kernel: a flood would fill its tables with connections that wait for their end.
void reset(tcp::socket& socket) {
  error_code ignored;
  socket.set_option(asio::socket_base::linger{true, 0}, ignored);
  socket.close(ignored);
}
}  // namespace

struct Streams::Private {
  TlsContexts contexts;
};

Fallible<std::shared_ptr<Streams>> Streams::make(asio::io_context& loop, const StreamsOptions& options,
                                                 DriverCounters& counters, Deliver deliver, IsKnown is_known) {
  BOOST_OUTCOME_TRY(TlsContexts contexts, make_tls_contexts());
  return std::make_shared<Streams>(Private{std::move(contexts)}, loop, options, counters, std::move(deliver),
                                   std::move(is_known));
}

Streams::Streams(Private&& made, asio::io_context& loop, const StreamsOptions& options, DriverCounters& counters,
                 Deliver deliver, IsKnown is_known)
    : loop_(loop),
      times_(options.times),
      bound_(options.bound),
      admission_(
          StreamCaps::from(options.streams_max, options.loopback_cluster).with_further(options.further_streams_max)),
      budget_(new_secret()),
      counters_(counters),
      deliver_(std::move(deliver)),
      is_known_(std::move(is_known)),
      on_hybrid_refusal_(options.on_hybrid_refusal),
      tls_(std::make_unique<Private>(std::move(made))) {}

Streams::~Streams() { close(); }

void Streams::accept_from(tcp::acceptor listening) {
  if (closed_) return;
  const auto on_accepted = [self = weak_from_this()](tcp::socket socket) {
    if (const auto streams = self.lock()) streams->take(std::move(socket));
  };
  const AcceptFailures failures{kAcceptPause, [this] { ++counters_.accept_failures; }};
  listeners_.push_back(Listener<tcp>::start(std::move(listening), on_accepted, failures));
  bound_.push_back(from_asio(listeners_.back()->local_endpoint()));
}

void Streams::stop_accepting(const Endpoint& at) {
  std::erase_if(listeners_, [&at](const auto& listener) { return from_asio(listener->local_endpoint()) == at; });
  std::erase(bound_, at);
}

void Streams::require_hybrid(bool is_required) {
  if (std::exchange(requires_hybrid_, is_required) != is_required)
    quorumor::require_hybrid(tls_->contexts, is_required);
}

void Streams::take(tcp::socket socket) {
  error_code error;
  const tcp::endpoint remote = socket.remote_endpoint(error);
  if (error) return;  // gone already
  const Endpoint peer = from_asio(remote);
  if (!budget_.spend(clock_.now(), peer, is_known_)) {
    ++counters_.streams_over_rate;
    return reset(socket);
  }
  const StreamId id = last_inbound_ + 1;
  const auto answer = admission_.admit_inbound(clock_.now(), id, peer, is_known_);
  if (!answer.admitted) {
    ++counters_.streams_refused;
    return reset(socket);
  }
  if (answer.displaced) {
    ++counters_.streams_displaced;
    const auto stream = streams_.at(*answer.displaced).stream;
    stream->finish();
  }
  ++counters_.streams_accepted;
  last_inbound_ = id;
  auto stream = std::make_shared<TlsStream>(static_cast<StreamOwner&>(*this), id, std::move(socket),
                                            tls_->contexts.server, times_);
  streams_.emplace(id, Entry{stream, true});
  stream->accept(peer);
}

void Streams::refuse_dial(StreamId id) {
  ++counters_.streams_undialled;
  undialled_.push_back(id);
  asio::post(loop_, [self = weak_from_this(), id] {
    const auto streams = self.lock();
    // Not if the core closed it meanwhile.
    if (!streams || streams->closed_ || std::erase(streams->undialled_, id) == 0) return;
    StreamEvent event;
    event.kind = StreamEvent::Kind::closed;
    streams->deliver_(id, event);
  });
}

void Streams::dial(const StreamRequest& request) {
  dial_failures_.erase(request.to);
  if (!admission_.admit_outbound(request.id)) return refuse_dial(request.id);
  auto stream = std::make_shared<TlsStream>(static_cast<StreamOwner&>(*this), request.id, tcp::socket{loop_},
                                            tls_->contexts.client, times_);
  const bool added = streams_.emplace(request.id, Entry{stream, false}).second;
  QUORUMOR_ASSERT(added);  // the core never gives an id twice
  stream->connect(request.to, small_segments_.are_needed(clock_.now(), request.to), bound_);
}

void Streams::carry_out(const StreamRequest& request) {
  if (closed_) return;
  if (request.action == StreamRequest::Action::dial) return dial(request);
  const auto found = streams_.find(request.id);
  if (found == streams_.end()) {  // it ended while the request was on its way, or was never dialled
    if (request.action == StreamRequest::Action::close) std::erase(undialled_, request.id);
    return;
  }
  Entry& entry = found->second;
  const std::shared_ptr<TlsStream> stream = entry.stream;
  if (request.action == StreamRequest::Action::close) {
    return stream->close(entry.stranger ? TlsStream::Farewell::none : TlsStream::Farewell::full);
  }
  if (request.authenticated && entry.stranger) {
    entry.stranger = false;
    admission_.proven(request.id);
  }
  if (request.lasting) stream->make_lasting(request.idle);
  stream->send(request.bytes);
}

void Streams::end_if(const std::function<bool(const Endpoint& local, const Endpoint& peer)>& is_lost) {
  std::vector<std::shared_ptr<TlsStream>> lost;
  for (const auto& [id, entry] : streams_) {
    const auto local = entry.stream->local();
    if (local && is_lost(*local, entry.stream->peer())) lost.push_back(entry.stream);
  }
  for (const auto& stream : lost) stream->finish();
}

const DialFailure* Streams::dial_failure(const Endpoint& to) const {
  const auto found = dial_failures_.find(to);
  return found != dial_failures_.end() ? &found->second : nullptr;
}

void Streams::on_dial_failure(const Endpoint& to, DialFailure failure) {
  const bool lacks_here = failure.alert == SSL_AD_INSUFFICIENT_SECURITY && !has_hybrid_tls();
  const bool lacks_there = failure.alert == SSL_AD_HANDSHAKE_FAILURE && requires_hybrid_;
  failure.needs_hybrid = lacks_here || lacks_there;
  if (lacks_here) failure.message = "its cluster has the feature post-quantum, but " + missing_hybrid_text();
  if (lacks_there) {
    failure.message = std::string("this cluster has the feature post-quantum, but the peer does not offer ") +
                      kHybridGroup + "; run that node with OpenSSL 3.5 or later";
  }
  if (dial_failures_.size() == kDialFailuresMost) dial_failures_.erase(dial_failures_.begin());
  dial_failures_[to] = failure;
  if (lacks_here && on_hybrid_refusal_) on_hybrid_refusal_(failure.message);
}

void Streams::on_stall(const Endpoint& dialled, bool is_lasting) {
  ++counters_.streams_stalled;
  small_segments_.on_stall(clock_.now(), dialled, is_lasting);
}

void Streams::on_event(StreamId id, const StreamEvent& event) {
  if (!closed_) deliver_(id, event);
}

void Streams::on_gone(StreamId id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  admission_.release(id);
  streams_.erase(found);
}

void Streams::close() {
  if (closed_) return;
  closed_ = true;
  listeners_.clear();
  for (const auto& [id, entry] : streams_) entry.stream->abandon();
  streams_.clear();
}

}  // namespace quorumor
