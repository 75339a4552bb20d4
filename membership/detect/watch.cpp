#include "membership/detect/watch.h"

#include "membership/load/triage.h"

#include <algorithm>
#include <bit>

namespace quorumor {
namespace {

constexpr std::uint64_t kTriageWantPauseMin = 4;  // periods
constexpr unsigned kRollCallsPerPeriod = 32;
constexpr std::uint64_t kAccusationWantPauseMax = 16;  // periods

// NodeId{} if nobody accuses the subject.
NodeId latest_accuser_of(const Member& subject) {
  const auto& witnesses = subject.evidence().witnesses();
  return witnesses.empty() ? NodeId{} : std::ranges::max_element(witnesses, {}, &Witness::heard_at)->accuser;
}

}  // namespace

void Watch::on_last_probe_due(const NodeId& subject) {
  last_probes_.push_back(subject);
  begin_last_probes();
}

bool Watch::awaits_last_probe(const Member& member) const {
  const Doubt* const doubt = transitions_.doubt(member);
  return doubt != nullptr && doubt->probe == LastProbe::due;
}

void Watch::begin_last_probe(Member& member) {
  transitions_.on_probing(member);
  // Nobody to ask and no address to ask at: that is what a probe would find.
  if (!probes_.begin(member, ProbeKind::last)) transitions_.on_probed(member, false);
  ++s_.counters.last_probes;
}

void Watch::begin_last_probes() {
  while (!last_probes_.empty() && probes_.has_room(ProbeKind::last)) {
    Member* member = s_.table.find(last_probes_.front());
    last_probes_.pop_front();
    if (member != nullptr && awaits_last_probe(*member)) begin_last_probe(*member);
  }
}

void Watch::on_accused(const NodeId& subject) {
  Member* const member = s_.table.find(subject);
  if (member == nullptr) return;
  verify(*member);
  if (intake_.discredit().withholds(*member)) failures_.watch(*member);
}

void Watch::on_probe_wished(const NodeId& subject) {
  const Member* const member = s_.table.find(subject);
  if (member != nullptr && s_.joined && !member->is_failed() && failures_.is_unheard(*member)) failures_.watch(*member);
}

void Watch::on_claim(const NodeId& id) {
  const Member* const member = s_.table.find(id);
  if (member != nullptr && member->is_failed()) failures_.watch(*member);
}

// True if the member states a higher epoch than this node has a key for. Accusations under it do not count here.
bool Watch::is_ahead(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  const Keyring::Entry* const own = s_.ring.newest_with_key();
  return member != nullptr && own != nullptr && own->epoch() < s_.contacts[*member].stated.epoch;
}

void Watch::on_result(const ProbeResult& result) {
  if (result.answered) intake_.on_answer(result.target);  // its ack may have been overtaken
  if (result.answered && result.kind == ProbeKind::cycle && !is_ahead(result.target)) failures_.on_cycle_answered();
  follow(result);
  begin_last_probes();
}

void Watch::follow(const ProbeResult& result) {
  Member* target = s_.table.find(result.target);
  if (target == nullptr || !target->core || !s_.joined || s_.leaving || result.kind == ProbeKind::crash) return;
  if (result.kind != ProbeKind::last && transitions_.awaits(*target)) return;
  if (!result.answered && target->core->core.at != result.at) return;  // it has moved on: that silence was another's
  if (!result.over) return target->is_live() ? hint_observers(*target) : void();
  // In triage, checks and verifications share their probes.
  const bool only_checks = result.kind == ProbeKind::check && !s_.services.get<Triage>().is_on();
  if (!result.answered) {
    failures_.on_missed(*target, result, /*doubts=*/!only_checks && result.kind != ProbeKind::last);
    intake_.release_withheld(*target);
    // Its accusers may have waited for this node's own probe (Tally::needs_own_probe).
    if (s_.policy->overrides_epoch() && target->state == MemberState::alive) transitions_.reconsider(*target);
  }
  if (result.kind == ProbeKind::last) return transitions_.on_probed(*target, result.answered);
  if (result.answered || only_checks) return;
  transitions_.standing().on_failed_probe(*target);
  if (result.kind == ProbeKind::first || probes_.damps(*target)) return;
  // Who verifies for others' sake may find what the others already hold for out of reach.
  if (target->is_live() || result.kind == ProbeKind::verify) accuser_.accuse(*target);
  // A candidate that does not answer has no turn in the cycle: its observers are asked here, about one a period, which
  // is what they obey.
  if (target->lapsed && !hinted_ && result.kind == ProbeKind::verify) {
    hinted_ = true;
    hint_observers(*target);
  }
}

void Watch::hint_observers(const Member& subject) {
  if (!(subject.is_live() || subject.state == MemberState::unreachable) || !subject.core) return;
  if (transitions_.judge(subject).condemned) return;
  s_.policy->observers_of(subject.id(), observers_);
  const auto& witnesses = subject.evidence().witnesses();
  Sender::Options options;
  // Repeated hints leave room for those of a new failure.
  if (subject.state == MemberState::unreachable) options.priority = SendPriority::low;
  for (const NodeId& id : observers_) {
    const bool said =
        std::any_of(witnesses.begin(), witnesses.end(), [&](const Witness& w) { return w.accuser == id; });
    Member* observer = s_.table.find(id);
    if (said || observer == nullptr || observer->state != MemberState::alive) continue;
    if (!s_.contacts[*observer].proven || s_.services.get<Triage>().avoids(*observer)) continue;
    Message& hint = sender_.blank(MessageKind::hint);
    hint.peer = subject.id();
    hint.generation = subject.core->core.at.generation;
    hint.incarnation = subject.core->core.at.incarnation;
    if (sender_.send(*observer, hint, options)) ++s_.counters.hints_out;
  }
}

bool Watch::on_hint(Member& from, const Endpoint& from_endpoint, const Message& message) {
  if (!s_.quotas.take(s_.now, from, Channel::hints)) return false;
  ++s_.counters.hints_in;
  Member* subject = s_.table.find(message.peer);
  if (subject == s_.self || subject == &from) return true;
  Message& answer = sender_.blank(MessageKind::want);
  if (subject == nullptr || !subject->core) {
    if (!s_.policy->probes_itself() || (subject == nullptr && s_.table.full())) return true;
    // An observer that joined after the subject went silent may never have been told of it.
    for (const RumorKind kind : {RumorKind::credential, RumorKind::core, RumorKind::body, RumorKind::accusation}) {
      answer.wants.push_back({kind, message.peer, 0});
    }
  } else if (const Coordinate& at = subject->core->core.at;
             message.generation != at.generation || message.incarnation != at.incarnation) {
    if (std::tie(message.generation, message.incarnation) > std::tie(at.generation, at.incarnation)) return true;
    answer.rumors.push_back({RumorKind::core, subject->core->record, {}});  // it looks at somebody's past
  } else {
    for (const Witness& w : subject->evidence().witnesses()) {
      if (w.accuser == s_.id()) answer.rumors.push_back({RumorKind::accusation, *w.record, {}});
    }
    if (answer.rumors.empty()) {
      // As with relays, a flooder is served only if the subject is accused.
      const bool is_heeded = !s_.quotas.floods(s_.now, from) || !subject->evidence().witnesses().empty();
      if (is_heeded && intake_.may_probe_now(*subject)) verify(*subject, &from);
      if (endpoint_of(s_, *subject)) return true;
      // Without its addresses it cannot be probed: the sender of the hint knows them. A probe overwrites `answer`.
      sender_.blank(MessageKind::want).wants.push_back({RumorKind::body, subject->id(), 0});
    }
  }
  Sender::Options options;
  options.to = from_endpoint;
  options.gossip = false;
  sender_.send(from, answer, options);
  return true;
}

void Watch::verify(Member& subject, const Member* hinter) {
  if (!s_.policy->probes_itself() || !s_.joined || s_.leaving || probes_.damps(subject)) return;
  const bool is_verified = s_.services.get<Triage>().is_verified(subject) && !transitions_.awaits(subject);
  // Triage needs no hints, and cannot afford a ranking for each request.
  if (!is_verified && verifications_.is_full() && s_.services.get<Triage>().is_on()) return;
  if (subject.state == MemberState::left || subject.state == MemberState::evicted || !accuser_.owes(subject)) return;
  if (is_verified) return accuser_.accuse(subject);
  const auto is_running = [this](const NodeId& id) { return probes_.is_running(id, ProbeKind::verify); };
  const NodeId asker = hinter != nullptr ? hinter->id() : latest_accuser_of(subject);
  if (is_running(subject.id()) || !verifications_.admit(s_.now, asker, is_running) || !probes_.admit(subject)) return;
  if (!probes_.begin(subject, ProbeKind::verify)) {
    // It was not heard for a longest window, and nobody can say where it is: a probe would find no more than that.
    const bool is_lost = subject.state == MemberState::unreachable || subject.state == MemberState::dead;
    if (is_lost && !endpoint_of(s_, subject)) accuser_.accuse(subject);
    return;
  }
  verifications_.on_begun(asker, subject.id());
  ++s_.counters.verifications;
}

void Watch::on_timer() {
  begin_last_probes();
  if (!s_.joined || s_.now < period_at_) return;
  period_at_ = s_.now + s_.config.probe_interval;
  ++period_number_;
  verifications_.on_period();
  hinted_ = false;
  transitions_.standing().on_period();
  transitions_.names().on_period();
  s_.table.settle();
  s_.services.get<Triage>().on_period([this](const Member& m) {
    const Doubt* const doubt = transitions_.doubt(m);
    return doubt != nullptr && doubt->probe != LastProbe::none;
  });
  call_roll();
  sweep();
  if (!s_.leaving) failures_.on_period();
  want_accusations();
}

// A member that was gone before others had its body: nobody can probe it, nor say where it was.
bool Watch::has_no_address(const Member& member) const {
  return member.is_live() && !member.met && member.core && !member.body &&
         s_.now >= member.state_since + transitions_.window_min();
}

// Hints come from probe cycles, and a cycle that waits the patience finds only a few lost members in a minute.
// The roll call covers the members that this node may come to observe, so its cost does not grow with the cluster.
void Watch::call_roll() {
  const Triage& triage = s_.services.get<Triage>();
  if (!triage.is_on() || !s_.policy->probes_itself() || s_.leaving) return;
  const auto& all = s_.table.all();
  const auto first = static_cast<std::size_t>(s_.secret_rng.below(all.size()));
  const auto needs_call = [&](const Member& m) {
    if (!triage.needs_roll_call(m, /*is_subject=*/true) || !s_.policy->is_near(m.id(), s_.id())) return false;
    if (triage.needs_roll_call(m, /*is_subject=*/false)) return true;
    return intake_.may_probe_now(m) && accuser_.owes(m);  // last, because it ranks the member's observers
  };
  unsigned calls = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    Member& m = *all[(first + i) % all.size()];
    if (&m == s_.self || !m.is_live() || !m.met || !m.core) continue;
    if (triage.is_overdue(m)) {
      if (!m.is_failed()) failures_.watch(m);
      if (intake_.may_probe_now(m)) verify(m);
    } else if (calls < kRollCallsPerPeriod && needs_call(m) && probes_.ping(m, Sender::bare())) {
      ++calls;
      s_.contacts.own(m).unanswered_since = s_.now;
    }
  }
}

// In an order that chance begins, so that a limit does not always cut off the same members: round the table from a
// random member on, of whom only those that are not settled matter.
void Watch::sweep() {
  const auto& open = s_.table.unsettled();
  for (std::size_t i = 0; i < open.size(); ++i) {
    Member& m = *open[i];
    const bool due = m.state != MemberState::dead && (!m.lapsed || m.is_live());
    if (due && !m.evidence().witnesses().empty()) transitions_.reconsider(m);
    if (has_no_address(m)) {  // what a probe would find
      transitions_.standing().on_failed_probe(m);
      if (!s_.contacts.own_silence(m).doubted_since) failures_.count_miss(m, /*doubts=*/true);
    }
  }
  const auto& all = s_.table.all();
  const std::uint64_t from = all[static_cast<std::size_t>(s_.secret_rng.below(all.size()))]->number;
  const auto first = static_cast<std::size_t>(
      std::partition_point(open.begin(), open.end(), [&](const Member* m) { return m->number < from; }) - open.begin());
  for (std::size_t i = 0; i < open.size() && !verifications_.is_full(); ++i) {
    Member& m = *open[(first + i) % open.size()];
    const bool doubted = m.state == MemberState::suspect || (m.state == MemberState::unreachable && !m.lapsed);
    const bool unfounded = m.state == MemberState::dead && m.evidence().witnesses().empty() && !m.lapsed;
    if (doubted || unfounded) verify(m);
  }
  if (open.empty()) return;
  probe_lapsed(*open[first % open.size()]);
  ask_suspect(first);
}

// Its ping carries an accusation to refute.
void Watch::ask_suspect(std::size_t first) {
  const auto& open = s_.table.unsettled();
  for (std::size_t i = 0; i < open.size(); ++i) {
    Member& m = *open[(first + i) % open.size()];
    const Doubt* const doubt = transitions_.doubt(m);
    if (m.state != MemberState::suspect || doubt == nullptr || doubt->condemned_at) continue;
    if (s_.now < doubt->since + transitions_.window_min() || !s_.contacts[m].proven) continue;
    if (probes_.ping(m, {})) return;
  }
}

// One lapsed or failed member has its turn in a period: they may be many, and nothing about them is urgent.
void Watch::probe_lapsed(Member& member) {
  if (member.state == MemberState::unreachable && (member.lapsed || member.is_failed())) {
    transitions_.reconsider(member);
    // An observer that needs fewer accusers may have declared the death without accusing.
    if (!s_.services.get<Triage>().is_on()) hint_observers(member);
  }
  if (member.lapsed && !member.is_live()) verify(member);
}

// The pause grows with the time since the last news about the member, because a quorum may never come. Pauses are
// powers of two, so that the members share their requests.
bool Watch::is_want_due(const Member& member) const {
  Instant news_at = member.state_since;
  for (const Witness& w : member.evidence().witnesses()) news_at = std::max(news_at, w.heard_at);
  const auto quiet_periods = static_cast<std::uint64_t>((s_.now - news_at) / s_.config.probe_interval);
  const std::uint64_t pause_min = s_.services.get<Triage>().is_on() ? kTriageWantPauseMin : 1;
  return period_number_ % std::clamp(std::bit_floor(quiet_periods / 2), pause_min, kAccusationWantPauseMax) == 0;
}

void Watch::want_accusations() {
  Message* question = nullptr;
  for (const Member* m : s_.table.unsettled()) {
    if (m->state != MemberState::unreachable || m->lapsed || !is_want_due(*m) || transitions_.judge(*m).condemned)
      continue;
    if (question == nullptr) question = &sender_.blank(MessageKind::want);
    question->wants.push_back({RumorKind::accusation, m->id(), 0});
    if (question->wants.size() == question->wants.capacity()) break;
  }
  if (question != nullptr && probe_cycle_.ask_somebody(*question)) ++s_.counters.wants_for_accusations;
}

std::optional<Instant> Watch::next_deadline() const { return s_.joined ? std::optional(period_at_) : std::nullopt; }

}  // namespace quorumor
