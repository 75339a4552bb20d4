#include "services/calls/calls.h"

#include "membership/streams/channels.h"
#include "services/payloads/swarm.h"

namespace quorumor {
namespace {

constexpr ConfigKey kCallSettings[] = {kCallSlotsSetting, kCallRateSetting};
static_assert(kCallSweepInterval < Channels::kIdleCrowded, "the sweep keeps connections open");

std::size_t call_memory_max(const Config& config) {
  static_assert(PayloadSwarm::kSettings[0].name == "payload_memory");
  return static_cast<std::size_t>(PayloadSwarm::kSettings[0].read(config));
}

}  // namespace

// The service owns five consecutive stream channels: large and small requests, large and small answers, and signals.
constexpr ServiceDeclaration Calls::kDeclaration{.name = "calls",
                                                 .make = make_service<Calls>,
                                                 .stream_channel = kLargeRequestChannel,
                                                 .further_channels = kCallSignalChannel - kLargeRequestChannel,
                                                 .counters = kCallCounters,
                                                 .settings = kCallSettings,
                                                 .interface = calls_interface};

Calls::Calls(const ServiceHost& host)
    : outgoing(host, call_memory_max(host.config), strays),
      incoming(host, call_memory_max(host.config), outgoing, strays),
      s_(host),
      counters_(host.own_counters) {}

void Calls::begin(const CallMember& call, Ticket ticket) {
  if (const auto own = outgoing.begin(call, ticket, incoming.running() > 0)) incoming.on_own_call(*own, call);
}

std::optional<Reading> Calls::dispatch(const Member& from, const CallMessage& message) {
  using Type = CallMessage::Type;
  switch (message.type) {
    case Type::request:
    case Type::request_piece: return incoming.on_message(from, message);
    case Type::answer:
    case Type::answer_piece: return outgoing.on_message(from, message);
    case Type::leaving: return outgoing.on_leaving(from.id());
    case Type::cancel:
    case Type::drained:
    case Type::probe: break;
  }
  return incoming.on_signal(from.id(), message);
}

Reading Calls::on_channel_message(const Member& from, Bytes bytes) {
  const auto message = decode_call_message(bytes);
  const std::optional<Reading> reading = message ? dispatch(from, *message) : std::nullopt;
  if (!reading) to_close_.insert(from.id());
  return reading.value_or(Reading::paused);
}

void Calls::on_channel_room(const Member& to) {
  incoming.write(to.id());
  outgoing.write(to.id());
}

void Calls::on_channel_closed(const NodeId& member) {
  to_close_.erase(member);
  incoming.on_closed(member);
  outgoing.on_closed(member);
  strays.on_closed(member);
}

void Calls::on_timer() {
  outgoing.expire();
  strays.on_timer(s_.services.channels(), s_.now);
  if (sweep_at_ && s_.now >= *sweep_at_) {
    sweep_at_.reset();
    incoming.sweep(to_close_);
    outgoing.sweep(to_close_);
    if (!outgoing.is_unused() || !incoming.is_unused()) sweep_at_ = s_.now + kCallSweepInterval;
  }
  for (const NodeId& member : std::exchange(to_close_, {})) {
    ++counters_["call_connections_closed"];
    s_.services.channels().close(member);
  }
}

std::optional<Instant> Calls::next_deadline() const {
  if (!to_close_.empty()) return s_.now;
  std::optional<Instant> next = sweep_at_;
  keep_earlier(next, outgoing.next_deadline());
  keep_earlier(next, incoming.next_deadline());
  keep_earlier(next, strays.next_deadline());
  return next;
}

// Runs at the end of each call into the core, which is unrelated to a call to a member.
// A silent node runs no timers. Members close their channels to a node once its claim says that it leaves.
void Calls::on_call_end() {
  if (outgoing.open() > 0 && (s_.silent || s_.self->core->core.leaving)) outgoing.end_all();
  for (const CallId id : outgoing.take_cancelled_own_calls()) incoming.cancel_running(s_.id(), id);
  outgoing.confirm_drained();
  outgoing.resume_waiting();
  if (s_.leaving) incoming.drain();
  incoming.resume_waiting();
  incoming.wake_application();
  if (sweep_at_ || (outgoing.is_unused() && incoming.is_unused())) return;
  // The sweep repeats failed dials. It starts at a random time, so that callers that were refused together spread out.
  sweep_at_ = s_.now + kCallSweepInterval * static_cast<Duration::rep>(1 + s_.public_rng.below(1000)) / 1000;
}

bool Calls::delays_leave(LeaveStep step) const noexcept {
  return step == LeaveStep::claim && (outgoing.open() > 0 || incoming.delays_leave());
}

}  // namespace quorumor
