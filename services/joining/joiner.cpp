#include "services/joining/joiner.h"

#include "membership/load/triage.h"
#include "membership/load/waits.h"
#include "membership/parts/peers/sampler.h"
#include "membership/spread/zones.h"
#include "membership/table/suspicion.h"
#include "services/keys/foreign_chains.h"
#include "services/keys/grafts.h"
#include "services/keys/keys.h"
#include "services/sync/witnesses.h"

#include <algorithm>

namespace quorumor {
namespace {

// When this node wrote its list, before its start.
bool was_gone(const Member& member) noexcept {
  return member.state == MemberState::dead || member.state == MemberState::left;
}

// A node that continues alone dials once per rejoin_interval. The sooner it finds the others that way, the less it
// gains by waiting for them.
Duration wait_before_alone(const Config& config) noexcept {
  return std::clamp<Duration>(4 * config.rejoin_interval, 1min, 2min);
}

// True if this node has just started, and its syncs have left out most members although they were running. The partners
// of those syncs came from the seed's list, so they may all be its accomplices.
bool were_most_hidden(const Joiner::Needs& node, Instant last_sync) {
  constexpr Duration kNewFor = 5s;
  if (node.now > node.self->state_since + kNewFor || !node.policy->probes_itself()) return false;
  const auto hidden = std::ranges::count_if(node.table.all(), [&](const Member* m) {
    return m->state == MemberState::alive && m->state_since > last_sync && m->core &&
           began_at(m->core->core.at.generation) + 2 * kNewFor < node.wall_now();
  });
  return 2 * static_cast<std::size_t>(hidden) > node.live;
}

}  // namespace

std::vector<Joiner::Seed>::iterator Joiner::find_seed(const Endpoint& endpoint) {
  return std::find_if(seeds_.begin(), seeds_.end(), [&](const Seed& s) { return s.endpoint == endpoint; });
}

bool Joiner::may_be_seed(const Endpoint& endpoint) const {
  const bool own = std::find(s_.advertise.begin(), s_.advertise.end(), endpoint) != s_.advertise.end();
  return !own && (is_stream(endpoint) || !endpoint.is_unusable());
}

// At the limit a remembered seed makes room for one that is given now, else the one that was given last.
bool Joiner::make_room(bool remembered) {
  const auto named = std::count_if(seeds_.begin(), seeds_.end(), is_by_name);
  if (seeds_.size() - static_cast<std::size_t>(named) < kSeedsMax) return true;
  if (remembered) return false;
  const auto past =
      std::find_if(seeds_.begin(), seeds_.end(), [](const Seed& s) { return s.source == Source::remembered; });
  const auto last = std::find_if_not(seeds_.rbegin(), seeds_.rend(), is_by_name);
  seeds_.erase(past != seeds_.end() ? past : std::prev(last.base()));
  return true;
}

void Joiner::add_seeds(std::span<const Endpoint> endpoints, bool remembered) {
  for (const Endpoint& e : endpoints) {
    if (!may_be_seed(e)) continue;
    auto known = find_seed(e);
    if (known != seeds_.end() && !remembered && is_by_name(*known)) {  // now it stays, whatever names do
      seeds_.erase(known);
      known = seeds_.end();
    }
    if (known != seeds_.end()) {
      known->reached.reset();
      if (!remembered) known->source = Source::given;
      known->next_try = s_.now;
    } else if (make_room(remembered)) {
      seeds_.push_back({e, remembered ? Source::remembered : Source::given, s_.now, kFirstBackoff});
    }
  }
}

// A member that is lost or only remembered may answer at any of its addresses. Requires: it has one.
Endpoint Joiner::any_endpoint_of(const Member& member) {
  const Endpoints all = endpoints_of(s_, member);
  if (all.size() < 2 || has_relays(member)) return *dial_address_of(s_, member);
  return all[static_cast<std::size_t>(s_.secret_rng.below(all.size()))];
}

template <class Fits>
void Joiner::remember_some(const Fits& fits) {
  const auto held =
      std::count_if(seeds_.begin(), seeds_.end(), [](const Seed& s) { return s.source == Source::remembered; });
  if (held >= static_cast<std::ptrdiff_t>(kRemembered)) return;
  const std::size_t missing = kRemembered - static_cast<std::size_t>(held);
  const auto members = s_.sampler.draw_spread(s_.table.all(), missing, [&](const Member& m) {
    const auto endpoint = dial_address_of(s_, m);
    return &m != s_.self && !is_revoked(m) && endpoint && find_seed(*endpoint) == seeds_.end() && fits(m);
  });
  for (const Member* const member : members) {
    const Endpoint endpoint = any_endpoint_of(*member);
    add_seeds(std::span(&endpoint, 1), true);
  }
  if (!members.empty()) redraw_at_ = s_.now + kRedraw;
}

void Joiner::remember_members() {
  if (redraws_ == 0)
    remember_some([this](const Member& m) { return anchors_.has(m) && !was_gone(m) && !has_relays(m); });
  remember_some([](const Member& m) { return !was_gone(m) && !has_relays(m); });
  remember_some([](const Member& m) { return !was_gone(m); });
  remember_some([](const Member& m) { return m.state != MemberState::left; });
  remember_some([](const Member&) { return true; });
}

bool Joiner::was_given_seeds() const noexcept {
  return std::any_of(seeds_.begin(), seeds_.end(), [](const Seed& s) { return s.source != Source::remembered; });
}

bool Joiner::may_find_others() const {
  const auto may_run = [this](const Member* m) {
    return m != s_.self && !was_gone(*m) && !is_revoked(*m) && endpoint_of(s_, *m);
  };
  return was_given_seeds() || std::any_of(s_.table.all().begin(), s_.table.all().end(), may_run);
}

void Joiner::set_named_seeds(std::span<const Endpoint> endpoints, std::span<const Endpoint> news) {
  for (Seed& seed : seeds_) {
    if (is_by_name(seed)) seed.source = Source::former_name;
  }
  for (const Endpoint& e : endpoints.first(std::min(endpoints.size(), kSeedsMax))) {
    if (!may_be_seed(e)) continue;
    const auto known = find_seed(e);
    if (known == seeds_.end()) {
      seeds_.push_back({e, Source::name, s_.now, kFirstBackoff});
      continue;
    }
    if (known->source != Source::given) known->source = Source::name;
    if (std::find(news.begin(), news.end(), e) != news.end()) known->next_try = s_.now;
  }
  auto named = static_cast<std::size_t>(std::count_if(seeds_.begin(), seeds_.end(), is_by_name));
  std::erase_if(seeds_, [&](const Seed& s) {
    const bool goes = named > kSeedsMax && s.source == Source::former_name;
    named -= goes ? 1 : 0;
    return goes;
  });
}

bool Joiner::is_member(const Endpoint& endpoint) const {
  for (const auto& m : s_.table.all()) {
    if (m->is_live() && s_.contacts[*m].proven && dial_address_of(s_, *m) == endpoint) return true;
  }
  return false;
}

// From half of it to all: those that a busy seed turned away together do not come back together.
Duration Joiner::spread(Duration wait) {
  const auto half = static_cast<std::uint64_t>(wait.count() / 2);
  return wait - Duration{static_cast<std::int64_t>(s_.secret_rng.below(half + 1))};
}

void Joiner::dial_as_renewed() {
  renewed_at_.reset();
  if (s_.joined && !expired_at_) return;
  if (expired_at_) sessions_.begin(*expired_at_, SyncCause::seed);
  expired_at_.reset();
  for (Seed& seed : seeds_) {
    seed.backoff = kFirstBackoff;
    seed.next_try = std::min(seed.next_try, s_.now + spread(kFirstBackoff));
  }
}

void Joiner::on_timer() {
  if (s_.leaving || s_.silent) return;
  if (renewed_at_ && s_.now >= *renewed_at_) dial_as_renewed();
  if (!s_.joined && redraw_at_ != Instant{} && s_.now >= redraw_at_) {
    std::erase_if(seeds_, [](const Seed& s) { return s.source == Source::remembered && s.backoff > kFirstBackoff; });
    redraw_at_ = s_.now + kRedraw;
    ++redraws_;
    remember_members();
    const bool is_patient = redraws_ * kRedraw < wait_before_alone(s_.config) || was_given_seeds();
    if (!is_patient && s_.ring.newest_with_key() != nullptr) set_joined("alone: no member that it remembers answers");
  }
  for (Seed& seed : seeds_) {
    if (s_.now < seed.next_try) continue;
    const bool is_past = seed.source == Source::remembered && knows_enough(s_) && !s_.synced_with.empty();
    if (s_.joined && (is_past || is_member(seed.endpoint))) {
      seed.next_try = s_.now + s_.config.rejoin_interval;
      continue;
    }
    seed.next_try = s_.now + spread(std::max(seed.backoff, s_.joined ? s_.config.rejoin_interval : Duration{}));
    // What waits for an answer is no new try, and no reason to wait longer for the next.
    if (sessions_.begin(seed.endpoint, SyncCause::seed)) seed.backoff = std::min<Duration>(seed.backoff * 2, 10s);
  }
  watch_census();
  const auto at = sync_at();
  if (at && (s_.now >= *at || (last_sync_ && were_most_hidden(s_, *last_sync_)))) sync_with_somebody();
  if (s_.joined && s_.now >= seek_lost_at_) seek_the_lost();
  if (s_.joined && s_.now >= seek_at_) seek_witness();
  if (s_.joined && !s_.foreign.empty() && s_.now >= seek_foreign_at_) seek_foreign();
}

// A newcomer pings the members that it was told of one after the other: a large cluster takes its time.
Instant Joiner::tells_few_at() const {
  const auto to_hear = static_cast<std::int64_t>(may_judge(s_) ? 0 : s_.census.needed());
  return *few_since_ + kFewPatience + Duration{1s} * to_hear / s_.config.proving_pings;
}

void Joiner::watch_census() {
  if (!s_.joined || (knows_enough(s_) && may_judge(s_))) {
    few_since_.reset();
    few_told_ = false;
    return;
  }
  if (!few_since_) few_since_ = s_.now;
  if (few_told_ || s_.now < tells_few_at()) return;
  few_told_ = true;
  s_.census.end_patience();
  s_.event(Event::Kind::eclipsed, *s_.self,
           "knows " + std::to_string(s_.census.live()) + " live members of about " +
               std::to_string(s_.census.stated()) + (may_judge(s_) ? "" : ", and declares nobody dead"));
}

// Any member that can be reached at all, whatever its state: those of another chain cannot be heard until it is ours.
void Joiner::seek_witness() {
  const auto pause = s_.grafts.pause(s_.now);
  if (!pause) return;
  seek_at_ = s_.now + *pause;
  s_.grafts.note_try();
  const Witnesses& witnesses = s_.services.get<Witnesses>();
  const Member* whom = s_.sampler.draw_one(s_.table.all(), [&](const Member& m) {
    const bool is_out = m.state == MemberState::left || m.state == MemberState::evicted;
    return &m != s_.self && !is_out && witnesses.can_dial(m);
  });
  if (whom != nullptr) sessions_.begin(*dial_address_of(s_, *whom), SyncCause::epochs);
}

void Joiner::seek_foreign() {
  const bool wishing = s_.foreign.is_wishing(s_.now);
  seek_foreign_at_ = s_.now + (wishing ? Duration{1s} : s_.config.rejoin_interval);
  const Witnesses& witnesses = s_.services.get<Witnesses>();
  // A firewall may leave only these members to a node that is cut off, and they bring the testimonies of the others.
  if (const auto pause = s_.grafts.pause(s_.now); pause && witnesses.recent_senders().is_empty())
    seek_foreign_at_ = std::min(seek_foreign_at_, s_.now + 4 * *pause);
  s_.foreign.settle(s_.ring, s_.now);
  if (const ForeignChains::Chain* news = s_.foreign.next_untold(s_.now)) {
    const Member* giver = s_.table.find(news->shown_by.back());
    s_.event(Event::Kind::foreign_chain, giver != nullptr ? *giver : *s_.self, "chain " + chain_text(news->name()));
  }
  const Member* whom = s_.sampler.draw_one(s_.table.all(), [&](const Member& m) {
    return s_.foreign.is_shown_by(m.id(), wishing, s_.now) && witnesses.can_dial(m);
  });
  if (whom != nullptr) sessions_.begin(*dial_address_of(s_, *whom), SyncCause::epochs);
}

// Prefers members that the last rounds have not tried. Free draws could miss the only one that answers for minutes.
// A fixed order would be worse: all members of a partition would try the other side at once, and then none for long.
template <class Fits>
void Joiner::dial_lost(const std::vector<Member*>& members, std::size_t count, Duration pause, const Fits& fits) {
  for (const Duration rest : {kRoundsRemembered * pause + pause / 2, Duration::zero()}) {
    const auto has_rested = [&](const Member& m) {
      return (!sought_at_[m] || *sought_at_[m] + rest < s_.now) && fits(m);
    };
    if (count == 0) return;
    for (const Member* const m : s_.sampler.draw(members, count, has_rested)) {
      --count;
      sought_at_.own(*m) = s_.now;
      sessions_.begin(any_endpoint_of(*m), SyncCause::lost);
    }
  }
}

// Each of the lost is dialled about as often as one member's turn comes, whatever the size of the cluster: everybody
// tries with the chance that lost and living leave it. Who is alone always tries.
void Joiner::seek_the_lost() {
  const Duration pause = std::min(s_.config.rejoin_interval, s_.config.reap_after / 2);  // before they are forgotten
  const auto interval = static_cast<std::uint64_t>(pause.count());
  const bool first = seek_lost_at_ == Instant{};  // its id says when its turns are: members do not dial in step
  seek_lost_at_ = s_.now + Duration{static_cast<std::int64_t>(first ? id_prefix(s_.id()) % interval : interval)};
  if (first) return;
  const Witnesses& witnesses = s_.services.get<Witnesses>();
  // Among many devices, a hidden node that is cut off would take long to probe one of the few members that it can dial.
  if (s_.reach.is_hidden && witnesses.recent_senders().is_empty()) {
    // Hidden members have their own draw. They rarely answer, and there are many without relays after an outage.
    for (const bool is_hidden : {false, true}) {
      const auto fits = [&](const Member& m) {
        const bool is_out = m.state == MemberState::left || m.state == MemberState::evicted;
        return &m != s_.self && !is_out && reach_of(m).is_hidden == is_hidden && witnesses.can_dial(m);
      };
      dial_lost(s_.table.all(), is_hidden ? 1 : kLostDialled, pause, fits);
    }
    return;
  }
  const auto is_lost = [&](const Member& m) {
    return (m.state == MemberState::dead || m.state == MemberState::unreachable) && witnesses.can_dial(m);
  };
  const auto& open = s_.table.unsettled();
  const auto lost = std::count_if(open.begin(), open.end(), [&](const Member* m) { return is_lost(*m); });
  std::size_t dials = 0;
  const std::size_t dials_max = s_.services.get<Triage>().is_on() ? 1 : kLostDialled;
  for (std::size_t i = 0; i < dials_max; ++i) {
    dials += s_.secret_rng.below(s_.live) < static_cast<std::uint64_t>(lost) ? 1 : 0;
  }
  dial_lost(open, dials, pause, is_lost);
}

void Joiner::sync_with(const NodeId& peer) { dial_if_idle(s_.table.find(peer), 1s); }
void Joiner::bring_ring(const NodeId& peer) { dial_if_idle(s_.table.find(peer), s_.config.sync_interval); }

void Joiner::dial_if_idle(Member* member, Duration pause) {
  const auto is_too_soon = [&](const Member& m) { return synced_at_[m] && s_.now - *synced_at_[m] < pause; };
  if (member == nullptr || !s_.joined || is_too_soon(*member)) return;
  const auto endpoint = dial_address_of(s_, *member);
  if (!endpoint) return;
  synced_at_.own(*member) = s_.now;
  sessions_.begin(*endpoint, SyncCause::records);
}

void Joiner::on_other_keys(const NodeId& peer) {
  const Member* member = s_.table.find(peer);
  const auto& last = member != nullptr ? synced_at_[*member] : std::nullopt;
  if (!last || s_.now - *last >= s_.config.rejoin_interval) sync_with(peer);
}

bool Joiner::needs_syncs() const noexcept {
  return s_.synced_with.size() < std::min(kSyncsToDeclare, s_.live + s_.unanswering - 1);
}

std::optional<Instant> Joiner::sync_at() const {
  if (!s_.joined) return std::nullopt;
  const Waits& waits = s_.services.get<Waits>();
  if (needs_syncs()) return last_sync_ ? *last_sync_ + waits.between_first_syncs() : s_.now;
  const auto differs_since = frames_.differs_since();
  if (!differs_since) return std::nullopt;
  const Duration usual = s_.config.sync_patience * sync_scale(s_.live), most = usual * kFloodPatience;
  const Instant since = last_sync_ ? std::max(*differs_since, *last_sync_) : *differs_since;
  const bool is_flooded = s_.quotas.is_flooded(s_.now) || frames_.has_restless_member();
  return since + (is_flooded || s_.services.get<Triage>().is_on() ? most : std::min(waits.before_sync(usual), most));
}

// With a member that chance picks, not with whoever showed the difference, and with each at most once an interval.
void Joiner::sync_with_somebody() {
  last_sync_ = s_.now;
  const SyncCause cause = needs_syncs() ? SyncCause::joined : SyncCause::digests;
  const Overload& overload = s_.services.get<Overload>();
  const Triage& triage = s_.services.get<Triage>();
  const auto fits = [&](const Member& m) {
    const bool recently = synced_at_[m] && s_.now - *synced_at_[m] < s_.config.sync_interval;
    return is_peer(s_, m) && !triage.avoids(m) && !recently && dial_address_of(s_, m);
  };
  Member* const whom = cause == SyncCause::joined ? s_.sampler.draw_one(s_.table.all(), fits)
                                                  : s_.services.get<Zones>().draw_sync_partner(fits);
  if (whom == nullptr) return;
  synced_at_.own(*whom) = s_.now;
  const bool has_begun = sessions_.begin(*dial_address_of(s_, *whom), cause).has_value();
  // The next sync waits for the end of this one (on_sync_ended), so their rate follows the available CPU. A newcomer
  // that has CPU to spare does not wait: it holds its events until it has synced, and a liar can stall a sync.
  const bool waits = overload.is_on() || (overload.is_crowded() && cause != SyncCause::joined);
  if (has_begun && waits) last_sync_ = s_.now + s_.config.stream_deadline;
}

std::optional<Instant> Joiner::next_deadline() const {
  std::optional<Instant> next;
  if (s_.leaving || s_.silent) return next;
  next = renewed_at_;
  for (const Seed& seed : seeds_) {
    if (!next || seed.next_try < *next) next = seed.next_try;
  }
  if (!s_.joined && redraw_at_ != Instant{} && (!next || redraw_at_ < *next)) next = redraw_at_;
  if (s_.joined && s_.grafts.pause(s_.now) && (!next || seek_at_ < *next)) next = seek_at_;
  if (s_.joined && (!next || seek_lost_at_ < *next)) next = seek_lost_at_;
  if (s_.joined && !s_.foreign.empty() && (!next || seek_foreign_at_ < *next)) next = seek_foreign_at_;
  if (few_since_ && !few_told_ && (!next || tells_few_at() < *next)) next = tells_few_at();
  const auto at = sync_at();
  if (at && (!next || *at < *next)) next = at;
  return next;
}

std::vector<Endpoint> Joiner::given_seeds() const {
  std::vector<Endpoint> out;
  for (const Seed& seed : seeds_) {
    if (seed.source != Source::remembered) out.push_back(seed.endpoint);
  }
  return out;
}

void Joiner::for_each_reached_seed(const std::function<void(const Endpoint&, const NodeId&)>& visit) const {
  for (const Seed& seed : seeds_) {
    if (seed.reached) visit(seed.endpoint, *seed.reached);
  }
}

void Joiner::on_sync_ended(const StreamEnded& ended, bool /*was_joined*/) {
  if (ended.refusal == Refusal::expired && !ended.by_us) expired_at_ = ended.endpoint;
  if (const auto seed = find_seed(ended.endpoint); seed != seeds_.end() && !ended.inbound) {
    seed->reached = ended.succeeded ? std::optional(ended.peer) : std::nullopt;
  }
  if (ended.purpose == Sessions::Purpose::sync && !ended.inbound && last_sync_ > s_.now) last_sync_ = s_.now;
  if (ended.succeeded && !ended.inbound) frames_.on_synced(s_.now + s_.config.sync_interval);
  if (ended.succeeded) {
    // A ring of one's own from before is not enough: whoever has just been wiped knows no cluster to be joined.
    const bool has_ring = s_.ring.newest_with_key() != nullptr;
    if (has_ring && ended.peer_has_ring) set_joined("synced with " + ended.endpoint.to_string());
    probe_cycle_.prove_all();
    if (has_ring || ended.inbound) return;
  }
  if (ended.purpose == Sessions::Purpose::join) tell_failure(ended);
}

void Joiner::tell_failure(const StreamEnded& ended) {
  const auto seed = find_seed(ended.endpoint);
  // An address of the past: nobody needs to hear of it, unless this node finds nobody at all.
  const bool remembered = seed == seeds_.end() || seed->source == Source::remembered;
  const bool is_patient = s_.joined || redraws_ < kRedrawsUntold;
  if (remembered && !ended.refusal && is_patient) return;
  const auto refusal = ended.succeeded ? Refusal::no_ring : ended.refusal;  // in vain: it has no ring either
  Event e;
  e.kind = !refusal ? Event::Kind::join_failed : ended.by_us ? Event::Kind::seed_refused : Event::Kind::join_refused;
  e.endpoint = ended.endpoint;
  e.name = ended.name;
  e.refusal = refusal.value_or(Refusal::malformed);
  e.reason = !refusal ? "no answer, or not a quorumor agent" : !ended.clocks.empty() ? ended.clocks : "refused";
  s_.out.push(std::move(e));
}

void Joiner::set_joined(const std::string& reason) {
  if (s_.joined) return;
  s_.joined = true;
  probe_cycle_.begin_meeting();
  if (!s_.rejoins) s_.event(Event::Kind::joined, *s_.self, reason);
  if (s_.services.get<Overload>().is_crowded()) last_sync_ = s_.now;
}

}  // namespace quorumor
