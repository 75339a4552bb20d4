#include "membership/detect/probes.h"

#include "membership/load/triage.h"
#include "membership/load/waits.h"
#include "membership/parts/peers/sampler.h"
#include "membership/parts/routing/detour.h"
#include "membership/parts/routing/reserve_relays.h"
#include "membership/spread/zones.h"
#include "membership/state/local_health.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace quorumor {

namespace {

constexpr int kBorrowedPeriods = 4;  // at most 7 requests
constexpr unsigned kLastProbeRelays = 3;
constexpr unsigned kInVain = 2;  // of them: so many must have tried without an answer
// Once a last probe goes on: relays beside each ping, and tries of relays that must have been in vain.
constexpr unsigned kRelaysAgain = 2;
constexpr unsigned kInVainLater = 6;
constexpr int kGoodPaths = 14;  // of 16 answered probes, those whose first ping was enough
constexpr int kFairPaths = 12;
constexpr std::uint64_t kNewcomersProbes = 10;  // cycle probes; a node has found its own reach by then
// An accusation beside a sealed ping that may hold one too: both must fit one datagram.
constexpr std::size_t kBesideMost = 400;

// These probes use all paths from their start, and repeat their ping.
constexpr bool is_urgent(ProbeKind kind) noexcept { return kind == ProbeKind::last || kind == ProbeKind::crash; }

// Only such targets are a sample of all members, so only their late acks say something about this node's own link.
bool is_drawn_freely(const Zones& zones, const Member& target, ProbeKind kind) {
  return kind == ProbeKind::cycle && !zones.is_visiting(target);
}

// A stream for frames is TLS to the member itself, and never a tunnel.
bool has_no_third_member(const NodeId& self, const Member& target, const Endpoint& path) {
  return is_stream(path) || is_first_hand(self, target, path);
}

}  // namespace

// An ack is sealed under the pair key, so it proves that its sender holds this node's core, however it got that.
bool Probes::may_introduce(const Member& to) const noexcept {
  const Contact& contact = s_.contacts[to];
  if (contact.answered_last_ping) return false;
  if (!contact.introduced_at) return true;
  const auto path = path_to(s_, to);
  return (path && is_validated(s_, to, *path)) || s_.now - *contact.introduced_at >= 10s;
}

bool Probes::ping(Member& to, const Sender::Options& options) {
  const auto address = options.to ? options.to : path_to(s_, to);
  if (!address) return false;
  const Sequence sequence = return_path_.next(to.id(), address);
  const bool sent = sender_.send(to, sender_.blank(MessageKind::ping, sequence), options);
  if (!sent) return false;
  s_.contacts.own(to).answered_last_ping = false;
  flaps_.on_ping(to, sequence);
  return true;
}

bool Probes::damps(Member& member) {
  if (!s_.policy->probes_itself()) return false;
  const FlapDamping::Step step = flaps_.on_doubt(member, transitions_.window_min());
  if (step == FlapDamping::Step::ping) ping(member, {});
  return step != FlapDamping::Step::proceed;
}

bool Probes::is_running(const NodeId& target, ProbeKind kind) const noexcept {
  const bool is_shared = (kind == ProbeKind::verify || kind == ProbeKind::check) && s_.services.get<Triage>().is_on();
  return std::ranges::any_of(probes_, [&](const Flight& probe) {
    return probe.target == target && (probe.kind == kind || (is_shared && probe.kind != ProbeKind::crash));
  });
}

bool Probes::admit(const Member& target) {
  Triage& triage = s_.services.get<Triage>();
  return !triage.is_on() || (!is_running(target.id(), ProbeKind::verify) && triage.admit_probe(target));
}

bool Probes::begin(Member& target, ProbeKind kind) {
  if (!has_room(kind) || is_running(target.id(), kind)) return false;
  const auto address = path_to(s_, target);
  if (!address) return false;
  const Sequence sequence = return_path_.next(target.id(), address);
  Sender::Options options;
  // A far member is probed so rarely that first pings would be much of the traffic across zones. If it was heard, it
  // most likely holds this node's core, and otherwise the second ping brings that.
  const Zones& zones = s_.services.get<Zones>();
  const bool is_known = s_.contacts[target].last_heard != Instant{} && !s_.contacts[target].unanswered_since;
  options.introduce = may_introduce(target) && !(kind == ProbeKind::cycle && is_known && !zones.is_near(target));
  if (!sender_.send(target, sender_.blank(MessageKind::ping, sequence), options)) return false;
  if (kind == ProbeKind::last) try_other_keys(target, *address, sequence);
  Contact& contact = s_.contacts.own(target);
  contact.answered_last_ping = false;
  if (!contact.unanswered_since) contact.unanswered_since = s_.now;
  ping_times_.note({id_prefix(target.id()), sequence, s_.now, is_drawn_freely(zones, target, kind),
                    has_no_third_member(s_.id(), target, *address)});

  const Duration timeout = zones.probe_timeout(target);
  const Duration usual = round_trips_[target].timeout(s_.config.probe_timeout_min, timeout);
  const Waits& waits = s_.services.get<Waits>();
  const Duration fixed = waits.for_ack(target, kind, timeout, s_.health.score());
  Flight probe;
  probe.kind = kind;
  probe.target = target.id();
  probe.at = target.core ? target.core->core.at : Coordinate{};
  probe.address = *address;
  probe.sequence = sequence;
  probe.sent_at = probe.asked_at = s_.now;
  probe.second_at = s_.now + waits.for_ack(target, kind, usual, s_.health.score());
  probe.fails_at = s_.now + (is_urgent(kind) ? fixed : 2 * fixed);
  // Relays come first; a handshake is dear, and has what is left of the time.
  probe.stream_at = probe.second_at + (probe.fails_at - probe.second_at) / 3;
  probe.stream_tried = kind == ProbeKind::first;
  probe.again_at = s_.now + s_.config.probe_timeout / 2;
  probe.second_sent = is_urgent(kind);
  probe.is_early = !has_transport_;
  probes_.push_back(std::move(probe));
  if (has_detour(s_, target)) try_elsewhere(probes_.back());  // the direct path may work again
  if (!is_urgent(kind)) {
    if (s_.services.get<Triage>().is_overdue(target)) try_all_paths(target, probes_.back());
    return true;
  }
  ask_relays(target, probes_.back(), kLastProbeRelays);
  wait_for_relays(probes_.back());
  try_elsewhere(probes_.back());
  return true;
}

// The key of the first ping is a guess, and one shared key must be enough to prevent a death. A process that was never
// heard may not know this node, and could not open an earlier introduction under another key.
void Probes::try_other_keys(Member& target, const Endpoint& address, Sequence sequence) {
  Sender::Options options = Sender::bare(address);
  const Contact& contact = s_.contacts[target];
  options.introduce =
      contact.last_frame == EntryName{} && (contact.last_heard == Instant{} || is_validated(s_, target, address));
  for (const EntryName& key : sender_.other_keys_for(target)) {
    options.under = key;
    sender_.send(target, sender_.blank(MessageKind::ping, sequence), options);
  }
}

bool Probes::has_room(ProbeKind kind) const noexcept {
  if (probes_.size() >= kProbesMost || !s_.out.room()) return false;
  if (kind != ProbeKind::last) return true;
  const auto last =
      std::count_if(probes_.begin(), probes_.end(), [](const Flight& l) { return l.kind == ProbeKind::last; });
  return static_cast<std::size_t>(last) < kLastMost;
}

// An earlier ping has gone unanswered, so the ping that began this probe counts as its second.
void Probes::try_all_paths(Member& target, Flight& probe) {
  probe.second_sent = true;
  ask_relays(target, probe, s_.config.indirect_probes);
  wait_for_relays(probe);
  probe.stream_tried ? try_elsewhere(probe) : third_try(probe);
}

void Probes::third_try(Flight& probe) {
  try_elsewhere(probe);
  try_reserve_relays(probe);
  try_stream(probe);
}

// The second ping keeps the first one's sequence: any answer will do.
void Probes::second_try(Flight& probe) {
  probe.second_sent = true;
  probe.asked_at = s_.now;
  Member* target = s_.table.find(probe.target);
  if (target == nullptr) return;
  const bool is_free = is_drawn_freely(s_.services.get<Zones>(), *target, probe.kind);
  ping_times_.note(
      {id_prefix(probe.target), probe.sequence, s_.now, is_free, has_no_third_member(s_.id(), *target, probe.address)});
  Sender::Options options;
  options.to = probe.address;  // the sequence would prove that address, wherever it was learned
  options.introduce = may_introduce(*target);
  options.is_retry = true;
  sender_.send(*target, sender_.blank(MessageKind::ping, probe.sequence), options);
  ask_relays(*target, probe, s_.config.indirect_probes);
  wait_for_relays(probe);
  if (s_.contacts[*target].answers != AnswerPath::direct) try_elsewhere(probe);  // else relays would hide it for ever
}

// Bare pings, because the addresses are not proven: a liar may have named a stranger's. Only a last probe adds an
// introduction, if the member was never heard: it may not know this node, and could then not answer.
void Probes::try_elsewhere(Flight& probe) {
  Member* const target = s_.table.find(probe.target);
  if (target == nullptr || !probe.elsewhere.empty()) return;
  Paths paths = paths_to(s_, *target);
  // A punched path can outlast its lease, and be the only one that works.
  const Contact& contact = s_.contacts[*target];
  const Doubt* const doubt = probe.kind == ProbeKind::last ? transitions_.doubt(*target) : nullptr;
  const bool has_spoken = doubt != nullptr && contact.last_heard > doubt->since && has_relays(*target);
  const Endpoint& former = contact.former_address;
  if (has_spoken && former.is_ip() && paths.size() < paths.capacity() && std::ranges::count(paths, former) == 0) {
    paths.push_back(former);
  }
  for (const Endpoint& address : paths) {
    if (address == probe.address) continue;
    Sender::Options options;
    options.to = address;
    options.introduce = probe.kind == ProbeKind::last && s_.contacts[*target].last_heard == Instant{};
    probe.elsewhere.push_back(return_path_.next(probe.target, address));
    ping_times_.note({.sequence = probe.elsewhere.back(), .sent_at = s_.now});  // only for is_outrun
    sender_.send(*target, sender_.blank(MessageKind::ping, probe.elsewhere.back()), options);
  }
}

// The ping is fresh, so only the running member can answer it. Its ack proves no path.
void Probes::try_reserve_relays(Flight& probe) {
  Member* const target = s_.table.find(probe.target);
  if (target == nullptr) return;
  for (const Member* const relay : reserve_relays_of(s_, *target)) {
    if (probe.carried == Sequence{}) probe.carried = return_path_.next(probe.target, std::nullopt);
    sender_.send(*target, sender_.blank(MessageKind::ping, probe.carried), Sender::bare(by_relay(relay->id())));
  }
}

// Where few members have both IP versions, most others cannot reach a target that has the other version alone.
bool Probes::may_relay(const Member& relay, const Member& target) const noexcept {
  if (&relay == s_.self || &relay == &target || relay.state != MemberState::alive || !s_.contacts[relay].proven)
    return false;
  if (!relay.body || !target.body || has_relays(target)) return true;
  return shares_ip_version(relay.body->endpoints, target);
}

// A last probe's request has an accusation beside it, so that the relay counts it among those that may save the target
// (relay_budget.h).
void Probes::ask(Member& relay, Member& target, Flight& probe) {
  if (probe.carried == Sequence{}) probe.carried = return_path_.next(probe.target, std::nullopt);
  const Bytes ping = sender_.seal_bare(target, sender_.blank(MessageKind::ping, probe.carried), sealed_);
  if (ping.empty()) return;
  Message& request = sender_.blank(MessageKind::relay, probe.carried);
  request.peer = target.id();
  request.sealed = ping;
  if (probe.kind == ProbeKind::last) {
    const Bytes accusation = sender_.accusation_of(target, kBesideMost);
    if (!accusation.empty()) request.rumors.push_back({RumorKind::accusation, accusation, {}});
    if (limits::kShortOverhead + message_size(request) > limits::kDatagram) request.rumors.clear();
  }
  Sender::Options options;
  if (probe.kind == ProbeKind::crash) options.priority = SendPriority::probe;  // ask_relays has paced it
  const bool is_noted = sender_.send(relay, request, options) && probe.asked.size() < probe.asked.capacity();
  if (is_noted) probe.asked.push_back({relay.id(), s_.now, Word::none});
}

// Spread over networks: the path that failed may be that of a whole network.
void Probes::ask_relays(Member& target, Flight& probe, unsigned more) {
  const std::size_t count = std::min<std::size_t>(more, probe.asked.capacity() - probe.asked.size());
  const Triage& triage = s_.services.get<Triage>();
  bool has_spared = false;
  // Probes of lost members can keep every mirror empty, so a crash probe may borrow from the next periods.
  const Instant due = s_.now + (probe.kind == ProbeKind::crash ? kBorrowedPeriods : 0) * s_.config.probe_interval;
  const auto relays = s_.sampler.draw_spread(s_.table.all(), count, [&](const Member& m) {
    if (!may_relay(m, target) || (probe.kind == ProbeKind::crash && m.is_failed())) return false;
    if (std::ranges::any_of(probe.asked, [&](const Asked& a) { return a.relay == m.id(); })) return false;
    // A relay that triage avoids counts as spared, so a last probe does not end for lack of relays.
    const bool has_room = !triage.avoids_relay(m, probe.kind) && sender_.pacer().ready_at(m, MessageKind::relay) <= due;
    has_spared = has_spared || !has_room;
    return has_room;
  });
  probe.spared_relays = probe.spared_relays || (has_spared && relays.size() < count);
  for (Member* const relay : relays) ask(*relay, target, probe);
}

// The nack of a relay in a far zone comes a round trip later. Without it this node would doubt its own health.
void Probes::wait_for_relays(Flight& probe) {
  const Zones& zones = s_.services.get<Zones>();
  for (const Asked& asked : probe.asked) {
    const Member* const relay = s_.table.find(asked.relay);
    if (relay == nullptr || zones.round_trip(*relay) == Duration::zero()) continue;
    const Duration way = std::min(zones.round_trip(*relay), s_.config.probe_timeout) * 5 / 4;
    probe.fails_at = std::max(probe.fails_at, asked.at + s_.config.probe_timeout * 4 / 5 + way);
  }
}

void Probes::try_stream(Flight& probe) {
  if (probe.kind == ProbeKind::cycle) s_.effects.post(ProbeResult{probe.kind, probe.target, probe.at, false, false});
  const Member* target = s_.table.find(probe.target);
  // A tunnel would only repeat the pings.
  const bool may_dial = target != nullptr && s_.config.stream_probe && !has_relays(*target) &&
                        (probe.kind == ProbeKind::last || !s_.services.get<Triage>().has_dialled(*target));
  const auto endpoint = may_dial ? endpoint_of(s_, *target) : std::nullopt;
  const bool dialled =
      endpoint && streams_.dial_probe(*endpoint, probe.fails_at - s_.now, probe.kind == ProbeKind::last);
  probe.dialled = probe.dialled || dialled;
  probe.stream_tried = dialled || probe.kind != ProbeKind::last;  // a last probe tries again
}

bool Probes::on_ack(Member& from, Sequence sequence, bool direct, bool agrees) {
  Contact& contact = s_.contacts.own(from);
  contact.answered_last_ping = true;
  const PathKind path = direct ? kind_of_path(s_, from) : PathKind::relayed;
  contact.answers = path == PathKind::relayed  ? AnswerPath::relay
                    : path == PathKind::stream ? AnswerPath::stream
                                               : AnswerPath::direct;
  contact.unanswered_since.reset();
  has_transport_ = has_transport_ || path != PathKind::stream || s_.reach.lacks_udp;
  const Duration timeout = s_.services.get<Zones>().probe_timeout(from);
  Overload& overload = s_.services.get<Overload>();
  const bool has_no_relay = path != PathKind::relayed && path != PathKind::none;
  const auto ping = ping_times_.take(from.id(), sequence);
  if (ping && ping->is_cycle && has_no_relay) {
    const auto running = std::ranges::find(probes_, sequence, &Flight::sequence);  // it knows the first copy's time
    overload.on_cycle_ack(/*is_late=*/s_.now - (running != probes_.end() ? running->sent_at : ping->sent_at) > timeout);
  }
  if (ping && s_.now - ping->sent_at > timeout) {
    const Congestion::LateAck ack{from.id(), ping->sent_at, s_.now - ping->sent_at, ping->is_cycle, contact.was_prompt};
    if (has_no_relay) overload.on_late_ack(ack);
    if (ping->is_first_hand && contact.late_acks < Congestion::kLongPathAcks) {
      ++contact.late_acks;
      overload.on_first_hand_ack(ack);
    }
  }
  for (std::size_t i = 0; i < probes_.size(); ++i) {
    Flight& probe = probes_[i];
    if (probe.target != from.id() || !probe.asked_with(sequence)) continue;
    flaps_.on_ack(from, sequence, /*answers_probe=*/true);
    const Duration took = s_.now - probe.sent_at;
    if (took <= timeout) {
      overload.on_timely_ack(probe.sent_at);
      contact.was_prompt = true;
      contact.late_acks = 0;
    }
    // A lag or a queue would pass for the path's delay.
    const bool is_slowed = overload.is_on() || overload.congestion_patience() > Duration::zero();
    const bool is_sample = direct && (took < s_.config.probe_timeout_min || !is_slowed);
    if (is_sample && !probe.second_sent) add_round_trip(from, took);
    // A zone that is farther than the timeout would otherwise never be measured.
    if (is_sample && probe.second_sent) s_.services.get<Zones>().on_round_trip(from, took);
    if (probe.kind == ProbeKind::cycle) {
      s_.health.apply(-1);
      if (agrees) s_.effects.post(DigestConfirmed{from.id()});
      first_pings_ = static_cast<std::uint16_t>(first_pings_ << 1 | (direct && !probe.second_sent ? 1 : 0));
    }
    end(i, true);
    return true;
  }
  flaps_.on_ack(from, sequence, /*answers_probe=*/false);
  return false;
}

// A last probe asks whether the target lives, and any session of its own shows that, whoever dialled.
void Probes::on_stream_answer(const NodeId& from) {
  for (std::size_t i = probes_.size(); i-- > 0;) {
    if (probes_[i].target != from || (!probes_[i].stream_tried && !is_urgent(probes_[i].kind))) continue;
    if (probes_[i].kind == ProbeKind::cycle) first_pings_ = static_cast<std::uint16_t>(first_pings_ << 1);
    if (Member* const member = s_.table.find(from)) s_.contacts.own(*member).answers = AnswerPath::stream;
    end(i, true);
  }
}

// What comes before half of the time after which a relay gives up waiting can only mean that it has not tried.
void Probes::on_nack(const Member& relay, Sequence sequence) {
  const auto probe =
      std::find_if(probes_.begin(), probes_.end(), [&](const Flight& l) { return l.asked_with(sequence); });
  if (probe == probes_.end()) return;
  const auto asked = std::find_if(probe->asked.begin(), probe->asked.end(),
                                  [&](const Asked& a) { return a.relay == relay.id() && a.word == Word::none; });
  if (asked == probe->asked.end()) return;
  const Duration waited = s_.now - asked->at - s_.services.get<Zones>().round_trip(relay);
  const bool early = waited < s_.config.probe_timeout * 2 / 5;
  asked->word = early ? Word::declined : Word::in_vain;
  if (!early || probe->extended) return;
  const unsigned wanted = is_urgent(probe->kind) ? kLastProbeRelays : s_.config.indirect_probes;
  Member* target = s_.table.find(probe->target);
  if (target != nullptr && probe->asked.size() < 2 * std::size_t{wanted}) ask_relays(*target, *probe, 1);
}

// Lifeguard's rule: relays that say that they got no answer show that this node's own links work; those that say
// nothing put it in doubt. Without relays the missing ack itself does, unless the pace has kept this node from them.
void Probes::fail(const Flight& probe) {
  const Member* const target = s_.table.find(probe.target);
  // One relay cannot have caused this failure if the target has another. A first probe tries only one.
  const auto works = [this](const Endpoint& path) { return !s_.table.find(member_of(path))->is_failed(); };
  if (target != nullptr && probe.kind != ProbeKind::first &&
      std::ranges::count_if(indirect_paths_to(s_, *target), works) > 1) {
    ping_times_.on_failed(probe.sequence);
  }
  if (target != nullptr && std::exchange(s_.contacts.own(*target).answers, AnswerPath::none) == AnswerPath::stream)
    s_.contacts.own_silence(*target).was_by_stream = true;
  if (probe.kind != ProbeKind::cycle) return;
  ++s_.counters.probes_failed;
  if (target != nullptr) conflicts_.on_silent(*target);
  if (probe.asked.empty() && !probe.spared_relays) return s_.health.blame(probe.target);
  for (const Asked& a : probe.asked) {
    if (a.word == Word::none) s_.health.blame(a.relay);
  }
}

void Probes::end(std::size_t at, bool answered) {
  const Flight& probe = probes_[at];
  const bool relay_answered =
      std::any_of(probe.asked.begin(), probe.asked.end(), [](const Asked& a) { return a.word != Word::none; });
  // A crash probe shows nothing if this node's own pace has kept it from every relay.
  const bool is_whole = answered || probe.kind != ProbeKind::crash || !probe.spared_relays || !probe.asked.empty();
  s_.effects.post(ProbeResult{probe.kind, probe.target, probe.at, answered, is_whole, probe.dialled, relay_answered});
  probes_[at] = std::move(probes_.back());
  probes_.pop_back();
}

Instant Probes::Flight::due() const noexcept {
  if (is_urgent(kind)) return std::min(again_at, fails_at);
  return !second_sent ? second_at : !stream_tried ? stream_at : fails_at;
}

// Postpones the remaining steps, by a period at a time because the patience may shrink.
bool Probes::outwaits_overload(Flight& probe) {
  const Member* const target = s_.table.find(probe.target);
  if (target == nullptr) return false;
  const Duration patience = s_.services.get<Waits>().after_ping(*target, probe.kind, s_.services.get<Triage>().is_on());
  if (patience == Duration::zero()) return false;
  const Instant until = std::clamp(probe.asked_at + patience, s_.now, s_.now + s_.config.probe_interval);
  // A step that is taken late keeps its time. A last probe repeats its step, so it would never end that way.
  if (until == s_.now && probe.second_sent && (probe.stream_tried || is_urgent(probe.kind))) return false;
  const Duration wait = until - probe.due();
  for (Instant* const at : {&probe.second_at, &probe.stream_at, &probe.again_at, &probe.fails_at}) *at += wait;
  return until > s_.now;
}

bool Probes::is_over(Flight& probe) {
  if (s_.now >= probe.due() && outwaits_overload(probe)) return false;
  if (is_urgent(probe.kind)) return is_urgent_probe_over(probe);
  if (!probe.second_sent && s_.now >= probe.second_at) second_try(probe);
  if (!probe.stream_tried && s_.now >= probe.stream_at) third_try(probe);
  return s_.now >= probe.fails_at;
}

bool Probes::is_urgent_probe_over(Flight& probe) {
  Member* target = s_.table.find(probe.target);
  if (target == nullptr) return true;
  if (probe.kind == ProbeKind::last && s_.now >= probe.fails_at && !probe.extended && !says_enough(*target, probe)) {
    probe.extended = true;
    probe.fails_at = s_.now + std::min<Duration>(kLastPatience * s_.config.probe_timeout, s_.config.stream_deadline);
    ++s_.counters.last_probes_extended;
  }
  if (s_.now >= probe.fails_at || (probe.extended && says_enough(*target, probe))) return true;
  if (s_.now >= probe.again_at) probe_again(*target, probe);
  return false;
}

// A process that has ended says nothing after this node began to doubt it. One relay may lie, so two must have tried,
// and their nacks show that the paths to them work. The third may have ended too, or say nothing on purpose. Where
// nobody can be asked, nobody need answer. Once the probe goes on, more tries make up for paths that lose a little.
bool Probes::says_enough(const Member& target, const Flight& probe) const noexcept {
  if (std::popcount(first_pings_) < (probe.extended ? kFairPaths : kGoodPaths)) return false;
  const Doubt* const doubt = transitions_.doubt(target);
  const Instant heard = probe.extended ? last_sign_of_life(s_, target) : s_.contacts[target].last_heard;
  if (doubt != nullptr && heard > doubt->since) return false;
  std::size_t in_vain = 0;
  const Asked* first = nullptr;
  bool by_two = false;
  for (const Asked& a : probe.asked) {
    if (a.word != Word::in_vain) continue;
    ++in_vain;
    if (first == nullptr) first = &a;
    by_two = by_two || a.relay != first->relay;
  }
  if (probe.extended) return by_two && in_vain >= kInVainLater;
  return in_vain >= (probe.spared_relays ? kInVain : std::min<std::size_t>(kInVain, probe.asked.size()));
}

// These pings keep the first one's sequence, and those that relays carry have theirs: any answer will do.
void Probes::probe_again(Member& target, Flight& probe) {
  probe.again_at = s_.now + s_.config.probe_timeout / 2;
  ping_times_.note({id_prefix(probe.target), probe.sequence, s_.now, /*is_cycle=*/false,
                    has_no_third_member(s_.id(), target, probe.address)});
  Sender::Options options;
  options.to = probe.address;
  options.introduce = probe.pings % 4 == 1 && may_introduce(target);
  sender_.send(target, sender_.blank(MessageKind::ping, probe.sequence), options);
  if (++probe.pings == 2) try_reserve_relays(probe);
  if (!probe.extended) return;
  if (!probe.stream_tried) try_stream(probe);
  const auto relays = s_.sampler.draw_spread(s_.table.all(), kRelaysAgain, [&](const Member& m) {
    return may_relay(m, target) && !s_.services.get<Triage>().avoids_relay(m, probe.kind) &&
           sender_.pacer().allows(m, MessageKind::relay);
  });
  for (Member* const relay : relays) ask(*relay, target, probe);
}

// A newcomer may lack UDP and not know it yet. A TLS probe does not always show that, because the target may accept no
// TCP. So an early probe ends like a first probe unless a relay has tried in vain: it accuses nobody, and the member is
// probed again. A node with a single peer does not wait, because no other member could give it a first ack.
void Probes::on_timer() {
  repeat_interrupted();
  const auto is_inconclusive = [this](const Flight& probe) {
    const bool may_accuse = probe.kind == ProbeKind::cycle || probe.kind == ProbeKind::verify ||
                            (probe.kind == ProbeKind::check && s_.services.get<Triage>().is_on());
    return may_accuse && probe.is_early && s_.table.size() > 2 && s_.counters.probes <= kNewcomersProbes &&
           std::ranges::none_of(probe.asked, [](const Asked& a) { return a.word == Word::in_vain; });
  };
  // A verify probe asks about one claim, so a refutation answers it.
  std::erase_if(probes_, [this](const Flight& probe) {
    const bool is_due = probe.kind == ProbeKind::verify && s_.now >= probe.due();
    const Member* const target = is_due ? s_.table.find(probe.target) : nullptr;
    if (target == nullptr || !target->core) return false;
    const Coordinate& at = target->core->core.at;
    return at.generation == probe.at.generation && at != probe.at;
  });
  // Last probes end last, because the other results can change which accusers count.
  for (const bool is_last : {false, true}) {
    for (std::size_t i = 0; i < probes_.size(); ++i) {
      if ((probes_[i].kind == ProbeKind::last) != is_last || !is_over(probes_[i])) continue;
      fail(probes_[i]);
      if (is_inconclusive(probes_[i])) probes_[i].kind = ProbeKind::first;
      end(i--, false);
    }
  }
}

void Probes::on_erase(const Member& member) {
  std::erase_if(probes_, [&](const Flight& probe) { return probe.target == member.id(); });
  conflicts_.on_erase(member);
}

// A newer claim has answered the probe's question. Triage postpones verifications and checks, and later begins them
// itself.
void Probes::repeat_interrupted() {
  for (const Flight& probe : std::exchange(interrupted_, {})) {
    Member* const target = s_.table.find(probe.target);
    if (target == nullptr || !target->core || target->core->core.at != probe.at) continue;
    const bool needs_budget = probe.kind == ProbeKind::verify || probe.kind == ProbeKind::check;
    if (!needs_budget || admit(*target)) begin(*target, probe.kind);
  }
}

void Probes::on_gap() {
  for (const Flight& probe : probes_) {
    if (!is_urgent(probe.kind) && interrupted_.size() < kProbesMost) interrupted_.push_back(probe);
  }
  probes_.clear();
  ping_times_.clear();
}

std::optional<Instant> Probes::next_deadline() const {
  if (!interrupted_.empty()) return s_.now;
  std::optional<Instant> next;
  for (const Flight& probe : probes_) keep_earlier(next, probe.due());
  return next;
}

}  // namespace quorumor
