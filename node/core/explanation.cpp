#include "node/core/explanation.h"

#include "membership/detect/probes.h"
#include "membership/parts/names.h"

#include <algorithm>

namespace quorumor {
namespace {

std::string name_of(const Explained& s, const NodeId& id) {
  const Member* member = s.table.find(id);
  return member != nullptr ? std::string(member->credential->credential.name) : std::string();
}

bool is_doubted(MemberState state) noexcept {
  return state == MemberState::suspect || state == MemberState::unreachable;
}

Weight weigh(const Explained& s, const Member& subject, const Explanation::Accuser& accuser) {
  if (!s.policy->probes_itself() && accuser.id != subject.id()) return Weight::counts;  // whoever it is
  const bool ranks = std::any_of(accuser.ranks.begin(), accuser.ranks.end(),
                                 [](const Explanation::Rank& r) { return r.rank.has_value(); });
  if (ranks) return Weight::counts;
  const Member* member = s.table.find(accuser.id);
  const MemberState state = member != nullptr ? member->state : MemberState::unknown;
  switch (state) {
    case MemberState::dead:
    case MemberState::unreachable: return Weight::out_of_reach;
    case MemberState::unknown:
    case MemberState::left:
    case MemberState::evicted: return Weight::not_a_member;
    case MemberState::alive:
    case MemberState::suspect: break;
  }
  return Weight::not_an_observer;
}

void add_accusers(const Explained& s, const Member& subject, Explanation& out) {
  for (const Witness& w : subject.evidence().witnesses()) {
    Explanation::Accuser a;
    a.id = w.accuser;
    a.name = name_of(s, w.accuser);
    a.generation = w.generation;
    for (const Epoch epoch : w.epochs) a.ranks.push_back({epoch, s.policy->rank_of(subject.id(), w.accuser, epoch)});
    a.heard = out.at - w.heard_at;
    a.weight = weigh(s, subject, a);
    a.refuted = s.muting[subject].refutations(w.accuser, out.at);
    a.muted = s.muting[subject].is_muted(w.accuser, out.at);
    a.self = w.accuser == s.id();
    out.accusers.push_back(std::move(a));
  }
}

// The policy names the others; this node has its place among them.
void add_silent(const Explained& s, const Member& subject, Explanation& out) {
  std::vector<NodeId> observers;
  s.policy->observers_of(subject.id(), observers);
  const auto* newest = s.ring.newest();
  if (!observers.empty() && newest != nullptr) {
    const auto own = s.policy->rank_of(subject.id(), s.id(), newest->epoch());
    const auto place = static_cast<std::ptrdiff_t>(std::min<std::size_t>(own.value_or(0), observers.size()));
    if (own) observers.insert(observers.begin() + place, s.id());
  }
  const auto& witnesses = subject.evidence().witnesses();
  for (const NodeId& id : observers) {
    if (std::any_of(witnesses.begin(), witnesses.end(), [&](const Witness& w) { return w.accuser == id; })) continue;
    const Member* member = s.table.find(id);
    out.silent.push_back({id, name_of(s, id), member != nullptr ? member->state : MemberState::unknown, id == s.id()});
  }
}

void add_muted(const Explained& s, const Member& subject, Explanation& out) {
  std::vector<NodeId> muted;
  s.muting[subject].muted(out.at, muted);
  for (const NodeId& id : muted) {
    out.muted.push_back({id, name_of(s, id), s.muting[subject].refutations(id, out.at)});
  }
}

// A doubt outlives the suspicion that it was of, if that lapsed; and a later end than the first (an Unreachable member
// is probed again and again) is not the window's.
void add_doubt(const Transitions& transitions, const Member& subject, Explanation& out) {
  const Doubt* const doubt = transitions.doubt(subject);
  if (doubt == nullptr || (!is_doubted(subject.state) && subject.state != MemberState::dead)) return;
  const Doubt& d = *doubt;
  Explanation::Window window;
  window.began = out.at - d.since;
  window.over = subject.state != MemberState::suspect;
  window.deferrals = d.deferrals;
  Instant end = d.until;
  if (window.over) {
    for (const Transition& t : transitions.history(subject)) {
      if (t.at >= d.since && (t.state == MemberState::unreachable || t.state == MemberState::dead)) {
        end = std::min(end, t.at);
      }
    }
  }
  window.ends_in = end - out.at;
  out.window = window;
  out.probe = d.probe;
  if (d.probe_ended) out.probe_ended = out.at - *d.probe_ended;
}

// --- what is missing -----------------------------------------------------------------------------------------------

// Tenths of a second, rounded up: what is still to come is never "0.0 s".
std::string seconds_text(Duration duration) {
  const std::int64_t tenths = (std::max<std::int64_t>(duration.count(), 0) + 99'999'999) / 100'000'000;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string accusers_text(std::size_t n) { return std::to_string(n) + (n == 1 ? " accuser" : " accusers"); }

std::string more_accusers(const Tally& tally) {
  const std::size_t more = tally.needed - std::min(tally.counting, tally.needed);
  return std::to_string(more) + " more " + (more == 1 ? "accuser" : "accusers") + " (the death quorum is " +
         std::to_string(tally.needed) + ")";
}

std::string missing_probe(const Doubt& d, const Explanation& out) {
  const std::string own = "this node's own last probe";
  switch (d.probe) {
    case LastProbe::none:
      if (!out.tally.condemned) return own + ", once a death quorum accuses it";
      return d.probe_at > out.at ? own + ", in " + seconds_text(d.probe_at - out.at) : own;
    case LastProbe::due: return own + ": it waits for its turn";
    case LastProbe::running: return own + ": it is under way";
    case LastProbe::answered: return "its silence: it answered " + own;
    case LastProbe::failed: break;
  }
  return {};
}

void add_missing_of_doubted(const Explained& s, const Doubt* doubt, const Member& subject, Explanation& out) {
  if (!out.tally.quorum)
    out.missing.push_back("no death quorum: too many of its observers are out of reach themselves");
  if (!out.tally.condemned) out.missing.push_back(more_accusers(out.tally));
  if (!s.joined) {
    out.missing.push_back("this node has not joined");
  } else if (!out.may_judge) {
    out.missing.push_back("this node knows too few members of its cluster to declare anybody dead");
  } else if (!holds_all(s)) {
    out.missing.push_back("this node has no room for all members (members_max), so it declares nobody dead");
  } else if (!out.may_declare) {
    const std::size_t more = out.syncs_needed - std::min(out.synced_with, out.syncs_needed);
    out.missing.push_back("this node must sync with " + std::to_string(more) + " more " +
                          (more == 1 ? "member" : "members") + " before it declares anybody dead");
  }
  if (doubt == nullptr) return;
  const Doubt& d = *doubt;
  if (subject.state == MemberState::suspect && d.until > out.at) {
    out.missing.push_back("the suspicion timeout, which ends in " + seconds_text(d.until - out.at));
  }
  if (!out.defended) return;
  std::string probe = missing_probe(d, out);
  if (!probe.empty()) out.missing.push_back(std::move(probe));
}

std::string why_not_doubted(const Explanation& e) {
  if (!e.met && e.accusers.empty()) return "nobody accuses it, but this node has not heard from it yet";
  if (e.accusers.empty()) return "nobody accuses it";
  const std::string who = accusers_text(e.accusers.size());
  if (e.self) return "this node has " + who + ", and refutes the accusation";
  if (e.tally.suspected) return "it has " + who + ", and is about to become suspect";
  if (e.tally.counting == 0) return "it has " + who + ", but only its observers count, while they are in reach";
  return "only muted observers accuse it; a suspicion needs one that is not muted, or " + more_accusers(e.tally);
}

std::string why_left(const Explained& s, const Member& subject) {
  const Generation through = s.verdicts.force_left_through(subject.id());
  const bool by_itself = !subject.core || subject.core->core.leaving || subject.core->core.at.generation > through;
  if (!by_itself) return "the authority declared it gone (force-leave): it is back once it starts again";
  return "it has left the cluster, so it is not declared dead";
}

void add_missing(const Explained& s, const Doubt* doubt, const Member& subject, Explanation& out) {
  switch (subject.state) {
    case MemberState::unknown: out.missing.push_back("this node knows only its credential so far"); break;
    case MemberState::alive: out.missing.push_back(why_not_doubted(out)); break;
    case MemberState::suspect:
    case MemberState::unreachable: add_missing_of_doubted(s, doubt, subject, out); break;
    case MemberState::left: out.missing.push_back(why_left(s, subject)); break;
    case MemberState::evicted: out.missing.push_back("it is evicted, and a restart does not change that"); break;
    case MemberState::dead: break;
  }
}

}  // namespace

const char* to_string(Weight weight) noexcept {
  switch (weight) {
    case Weight::counts: return "counts";
    case Weight::not_an_observer: return "not_an_observer";
    case Weight::out_of_reach: return "out_of_reach";
    case Weight::not_a_member: return "not_a_member";
  }
  return "?";
}

const char* to_string(LastProbe probe) noexcept {
  switch (probe) {
    case LastProbe::none: return "none";
    case LastProbe::due: return "due";
    case LastProbe::running: return "running";
    case LastProbe::answered: return "answered";
    case LastProbe::failed: return "failed";
  }
  return "?";
}

std::optional<Explanation> explain(const Explained& s, const Transitions& transitions, const Probes& probes,
                                   std::string_view name, Instant now) {
  const Member* member = find_by_name_or_id(s, name);
  if (member == nullptr) return std::nullopt;
  Explanation out;
  out.at = std::max(now, s.now);
  out.id = member->id();
  out.name = member->credential->credential.name;
  out.self = member == s.self;
  out.has_claim = member->core.has_value();
  out.state = member->state;
  out.lapsed = member->lapsed;
  out.met = member->met;
  out.failed = member->is_failed();
  out.since = out.at - member->state_since;
  if (member->core) out.coordinate = member->core->core.at;
  for (const Transition& t : transitions.history(*member)) out.history.push_back({out.at - t.at, t.state, t.reason});
  out.defended = s.policy->probes_itself();
  out.tally = transitions.judge(*member);
  add_accusers(s, *member, out);
  add_silent(s, *member, out);
  add_muted(s, *member, out);
  add_doubt(transitions, *member, out);
  const Contact& contact = s.contacts[*member];
  if (contact.last_heard != Instant{}) out.last_heard = out.at - contact.last_heard;
  const RoundTrips& trips = probes.round_trips(*member);
  if (trips.samples() >= RoundTrips::kFew) out.round_trip = trips.mean();
  if (contact.unanswered_since) out.phi = trips.phi(out.at - *contact.unanswered_since);
  for (const auto& [other, endpoint] : probes.conflicts().of(out.id)) {
    out.shared_addresses.push_back({other, name_of(s, other), endpoint});
  }
  out.may_declare = transitions.may_declare();
  out.may_judge = may_judge(s);
  out.synced_with = s.synced_with.size();
  out.syncs_needed = transitions.syncs_to_declare();
  if (out.self) out.refutations = s.counters.refutations;
  add_missing(s, transitions.doubt(*member), *member, out);
  return out;
}

}  // namespace quorumor
