#include "membership/detect/probe_cycle.h"

#include "membership/load/triage.h"
#include "membership/load/waits.h"
#include "membership/parts/peers/sampler.h"
#include "membership/spread/zones.h"

#include <algorithm>

namespace quorumor {

// The first period begins at a random moment of it, so that a mass start does not beat in step.
void ProbeCycle::start() {
  started_ = true;
  const auto period = static_cast<std::uint64_t>(s_.config.probe_interval.count());
  period_at_ = s_.now + Duration{static_cast<std::int64_t>(s_.secret_rng.below(period))};
}

std::optional<Instant> ProbeCycle::next_deadline() const {
  if (!started_) return std::nullopt;
  return to_prove_.empty() ? period_at_ : std::min(period_at_, prove_at_);
}

void ProbeCycle::on_timer() {
  if (!started_) return;
  if (s_.now >= period_at_) begin_period();
  if (!to_prove_.empty() && s_.now >= prove_at_) prove_some();
}

void ProbeCycle::on_gap() {
  if (started_ && period_at_ < s_.now) period_at_ = s_.now;
}

// A probe that local health has stretched over several periods is waited for: one target at a time.
void ProbeCycle::begin_period() {
  const auto behind = s_.now - period_at_;
  period_at_ =
      behind > s_.config.probe_interval ? s_.now + s_.config.probe_interval : period_at_ + s_.config.probe_interval;
  // A member that the tree missed learns of this node's events from its frames alone: as long as any are live, all
  // members are contacted.
  const auto needs_all = [](const Services::Entry& entry) { return entry.service->needs_all_members(); };
  s_.sampler.on_period(std::ranges::any_of(s_.services.all(), needs_all));
  ping_a_lost_one();
  ask_for_parts();
  meet_those_heard_of();
  if (probes_.is_running(target_, ProbeKind::cycle)) return;
  Member* const target = next_target();
  if (target == nullptr) return;
  Member& member = *target;
  if (!endpoint_of(s_, member)) {  // what a probe would find
    return s_.effects.post(ProbeResult{ProbeKind::cycle, member.id(), member.core->core.at, false, true});
  }
  target_ = member.id();
  if (probes_.begin(member, ProbeKind::cycle)) ++s_.counters.probes;
}

// Members of other zones have no turn in the schedule once they are met: visits probe them (zones.h).
Member* ProbeCycle::next_target() {
  Zones& zones = s_.services.get<Zones>();
  const auto fits = [this](const Member& m) {
    return &m != s_.self && m.is_live() && s_.sampler.probes(m) && (endpoint_of(s_, m) || is_nowhere(m));
  };
  if (Member* const far = zones.next_visit([&](const Member& m) { return m.counts() && fits(m); })) return far;
  const auto has_turn = [&](Member::Slot at) {
    const Member& m = s_.table.at(at);
    return fits(m) && (!m.met || zones.has_turn(m));
  };
  const auto slot = transitions_.schedule().next(s_.secret_rng, std::cref(has_turn));  // a copy would allocate
  return slot ? &s_.table.at(*slot) : nullptr;
}

// It was not heard for a longest window, and claims only addresses that nobody else can use, such as a loopback one, or
// has never shown its addresses. Did that not count as a failed probe, its crash would never be noticed. (Whom this
// node has not met, and knows no addresses of: membership/detect/watch.cpp, unless the defense is off.)
bool ProbeCycle::is_nowhere(const Member& member) const {
  return member.core && (member.body || member.met || !s_.policy->probes_itself()) &&
         s_.now - std::max(s_.contacts[member].last_heard, member.state_since) >= 6 * transitions_.window_min();
}

// Nobody can reach a hidden node that has no relay. So it uses the other nine turns too, for the open members. It skips
// lapsed ones, whose address may be a stranger's by now. Without UDP, each ping would be a dial.
void ProbeCycle::ping_a_lost_one() {
  const bool seeks_relay = s_.secret_rng.below(10) != 0;
  const Reach& own = reach_of(*s_.self);
  if (seeks_relay && (!own.is_hidden || own.lacks_udp || !own.relays.empty())) return;
  const auto is_lost = [&](const Member& m) {
    if (seeks_relay && (reach_of(m).is_hidden || m.lapsed)) return false;
    return m.state == MemberState::dead || m.state == MemberState::unreachable;
  };
  const auto is_lost_lately = [&](const Member& m) { return is_lost(m) && !m.lapsed; };
  // However many have lapsed, every second turn is for those that were lost lately: a partition heals by these.
  const bool of_lately = s_.secret_rng.below(2) == 0;
  Member* lost = of_lately ? s_.sampler.draw_one(s_.table.unsettled(), is_lost_lately) : nullptr;
  if (lost == nullptr) lost = s_.sampler.draw_one(s_.table.unsettled(), is_lost);
  if (lost == nullptr) return;
  Sender::Options options;
  options.introduce = probes_.may_introduce(*lost);
  probes_.ping(*lost, options);
}

bool ProbeCycle::ask_somebody(Message& question) {
  const Triage& triage = s_.services.get<Triage>();
  const auto fits = [&](const Member& m) { return is_peer(s_, m) && !triage.avoids(m); };
  Member* const whom = s_.sampler.draw_one(s_.sampler.partners(1, fits), fits);
  return whom != nullptr && sender_.send(*whom, question, Sender::bare(SendPriority::bulk));
}

// * Bodies that nobody has brought.
// * The claims of members that were known here, are out of reach, and are omitted because others omit them
//   (membership/state/reaper.h): they may have left while this node was cut off, which no sync will tell it, because
//   the digests agree.
// * The first claims of newcomers of whom only the credential came: of the newest members, because some credentials
//   never get a claim.
void ProbeCycle::ask_for_parts() {
  Message& question = sender_.blank(MessageKind::want);
  const auto has_room = [&] { return question.wants.size() < question.wants.capacity(); };
  for (const Member* m : s_.table.unsettled()) {
    if (!has_room()) break;
    if (m->is_live() && m->core && !m->body) question.wants.push_back({RumorKind::body, m->id(), 0});
    const bool follows = m->omitted && m->met && s_.now < m->state_since + s_.config.rank_after;
    if (follows && m->state == MemberState::unreachable) question.wants.push_back({RumorKind::core, m->id(), 0});
  }
  const auto& all = s_.table.all();
  for (std::size_t i = 0; i < std::min(kNewest, all.size()) && has_room(); ++i) {
    const Member& m = *all[all.size() - 1 - i];
    const Duration since = s_.now - m.state_since;
    if (!m.core && since >= s_.config.probe_interval && since < kClaimPatience) {
      question.wants.push_back({RumorKind::core, m.id(), 0});
    }
  }
  if (!question.wants.empty()) ask_somebody(question);
}

// Who has not answered has lapsed: it is not asked again here.
void ProbeCycle::meet_those_heard_of() {
  if (s_.now >= meets_until_ || !s_.policy->probes_itself()) return;
  if (s_.services.get<Overload>().is_on()) begin_meeting();
  if (!to_prove_.empty()) return;
  for (const Member* const m : s_.table.all()) {
    if (m != s_.self && m->is_live() && !m->met && !m->lapsed && endpoint_of(s_, *m)) prove(m->id());
  }
}

// An indirect path is in use before anybody has answered on it.
bool ProbeCycle::needs_proof(const Member& member) const {
  const auto& proven = s_.contacts[member].proven;
  return member.is_live() && (!proven || (!proven->is_ip() && !member.met));
}

// Members without relays go first, because the others are reached through them.
void ProbeCycle::prove_all() {
  for (const bool hidden : {false, true}) {
    for (const Member* const m : s_.table.all()) {
      if (m != s_.self && has_relays(*m) == hidden && needs_proof(*m)) prove(m->id());
    }
  }
}

void ProbeCycle::prove(const NodeId& id) {
  if (to_prove_.empty()) prove_at_ = s_.now;
  if (to_prove_.size() < s_.table.size()) to_prove_.push_back(id);
}

void ProbeCycle::prove_some() {
  const Waits::Burst burst = s_.services.get<Waits>().first_pings(s_.counters.introductions_out);
  prove_at_ = s_.now + burst.pause;
  for (int i = 0; i < burst.count; ++i) prove_one(/*is_shuffled=*/burst.count > 1);
}

void ProbeCycle::prove_one(bool is_shuffled) {
  while (!to_prove_.empty()) {
    // All newcomers have the same list. In its order, they would all ping, gossip to and sync with its first members.
    if (is_shuffled) {
      std::swap(to_prove_.front(), to_prove_[static_cast<std::size_t>(s_.secret_rng.below(to_prove_.size()))]);
    }
    Member* member = s_.table.find(to_prove_.front());
    to_prove_.pop_front();
    if (member == nullptr || member == s_.self || !needs_proof(*member)) continue;
    if (!member->met && s_.policy->probes_itself()) {
      // Its turn comes when there is room: half of the probes are others'.
      if (probes_.running() >= Probes::kProbesMost / 2) return to_prove_.push_back(member->id());
      if (probes_.begin(*member, ProbeKind::first)) return;
      continue;
    }
    Sender::Options options;
    options.introduce = probes_.may_introduce(*member);
    if (probes_.ping(*member, options)) return;
  }
}

}  // namespace quorumor
