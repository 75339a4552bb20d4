#include "membership/paths/own_relays.h"

#include "membership/load/waits.h"
#include "membership/parts/routing/reserve_relays.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr Duration kRelaySurveyInterval = 5s;
// A node is probed about once a period, so a silence of this many periods is rare.
constexpr int kUnprobedPeriods = 4;
constexpr std::ptrdiff_t kDesignatedEnough = 2;
// The burst covers a node's start and a rolling restart of its relays.
constexpr Rate kDesignatedGrants{1, 10min, 2 * OwnRelays::kRelaysWanted};

}  // namespace

boost::container::static_vector<NodeId, Reach::kRelaysMax> OwnRelays::granted() const {
  boost::container::static_vector<NodeId, Reach::kRelaysMax> out;
  for (const Entry& entry : entries_) {
    if (!entry.is_granted || out.size() == out.capacity()) continue;
    // Senders prefer the first relay, and after an accusation the temporary one is the least suspect.
    out.insert(entry.temporary_since ? out.begin() : out.end(), entry.id);
  }
  return out;
}

OwnRelays::Entry* OwnRelays::find(const NodeId& id) noexcept {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& e) { return e.id == id; });
  return found != entries_.end() ? &*found : nullptr;
}

// A node that can be dialled gains nothing from a relay without UDP.
bool OwnRelays::may_serve(const Member& member) const noexcept {
  const Reach& reach = reach_of(member);
  return &member != s_.self && member.is_live() && !reach.is_hidden && reach.relays.empty() &&
         (!reach.lacks_udp || found_.is_hidden());
}

bool OwnRelays::is_candidate(const Member& member) {
  return may_serve(member) && member.state == MemberState::alive && s_.now >= retry_at_[member] &&
         find(member.id()) == nullptr &&
         (found_.lacks_udp ? endpoint_of(s_, member).has_value() : has_direct_path(s_, member));
}

bool OwnRelays::is_designated(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  return member != nullptr && !s_.without.relay_tests && member->credential->credential.has_role &&
         !member->credential->credential.admitted_itself && member->credential->whole().has_role(kRelayRole);
}

std::size_t OwnRelays::count_designated() const {
  return static_cast<std::size_t>(std::ranges::count_if(entries_, [](const Entry& entry) {
    return !entry.has_failed && !entry.temporary_since && entry.is_designated;
  }));
}

bool OwnRelays::has_enough_designated() const {
  const auto works = [](const Entry& entry) {
    return entry.is_granted && !entry.has_failed && !entry.temporary_since && entry.is_designated;
  };
  return std::ranges::count_if(entries_, works) >= kDesignatedEnough;
}

void OwnRelays::draw_candidates(std::size_t count, bool is_temporary, bool is_designated_only) {
  enum class Choice : std::uint8_t { designated, with_udp, without_udp };
  for (const Choice choice : {Choice::designated, Choice::with_udp, Choice::without_udp}) {
    count = std::min(count, entries_.capacity() - entries_.size());
    if (count == 0 || (is_designated_only && choice != Choice::designated)) return;
    const auto fits = [&](const Member& m) {
      return is_candidate(m) && reach_of(m).lacks_udp == (choice == Choice::without_udp) &&
             (choice != Choice::designated || is_designated(m.id()));
    };
    if (std::ranges::none_of(s_.table.all(), [&](const Member* m) { return fits(*m); })) continue;
    for (const Member* const m : s_.sampler.draw_spread(s_.table.all(), count, fits)) {
      entries_.push_back({m->id(), s_.now, is_temporary ? std::optional(s_.now) : std::nullopt});
      entries_.back().is_designated = is_designated(m->id());
      --count;
    }
  }
}

// Sends a single hold to a random hidden member, and expects no answer. Members in this node's own network are skipped,
// because they do not count its hold as evidence.
void OwnRelays::appeal() {
  if (s_.now < appeal_at_ || found_.lacks_udp || s_.without.relay_tests) return;
  appeal_at_ = s_.now + kAppealInterval;
  const auto fits = [this](const Member& m) {
    const auto address = endpoint_of(s_, m);
    return &m != s_.self && m.is_live() && reach_of(m).is_hidden && address && !is_neighbor(s_, *address);
  };
  if (const Member* const m = s_.sampler.draw_one(s_.table.all(), fits))
    sender_.send(*m, path::Hold{}, *endpoint_of(s_, *m));
}

// The keepalive is a response without a token. It gets no answer, and is never sent through a relay.
void OwnRelays::keep_reserve_open() {
  const bool are_all_due = std::exchange(are_keepalives_due_, false);
  for (const Member* const relay : reserve_relays_of(s_, *s_.self)) {
    if (!are_all_due && s_.now < keepalive_at_[*relay]) continue;
    if (sender_.send(*relay, path::Response{}, Endpoint(*s_.contacts[*relay].proven)))
      keepalive_at_.own(*relay) = s_.now + kKeepaliveInterval;
  }
}

void OwnRelays::review() {
  review_at_ = s_.now + s_.config.probe_interval;
  const bool is_designated_only = has_enough_designated();
  const auto is_over = [&](const Entry& entry) {
    const Member* const member = s_.table.find(entry.id);
    const bool has_expired = entry.temporary_since && s_.now >= *entry.temporary_since + kTemporaryLifetime;
    return !is_needed() || member == nullptr || !may_serve(*member) || has_expired ||
           (is_designated_only && !entry.is_designated);
  };
  entries_.erase(std::remove_if(entries_.begin(), entries_.end(), is_over), entries_.end());
  if (is_needed() && s_.now >= survey_at_) {
    survey_at_ = s_.now + kRelaySurveyInterval;
    keep_reserve_open();
    for (Entry& entry : entries_) entry.is_designated = is_designated(entry.id);
    const std::size_t missing = kRelaysWanted - std::min(kRelaysWanted, count_designated());
    if (designated_grants_.allows(s_.now, kDesignatedGrants))
      draw_candidates(missing, /*is_temporary=*/false, /*is_designated_only=*/true);
  }
  const auto is_healthy = [](const Entry& entry) { return !entry.has_failed && !entry.temporary_since; };
  const auto healthy = static_cast<std::size_t>(std::count_if(entries_.begin(), entries_.end(), is_healthy));
  if (!is_needed() || healthy >= kRelaysWanted || is_designated_only) return;
  const std::size_t before = entries_.size();
  draw_candidates(kRelaysWanted - healthy, /*is_temporary=*/false, /*is_designated_only=*/false);
  if (entries_.size() == before) appeal();
}

void OwnRelays::refresh() {
  refresh_at_ = s_.now + silence_timeout();
  for (Entry& entry : entries_) {
    if (entry.step == Step::idle) entry.due = s_.now;
  }
}

bool OwnRelays::carries_probes(const Entry& entry) const noexcept {
  return entry.probed_at && s_.now < *entry.probed_at + kUnprobedPeriods * s_.config.probe_interval;
}

void OwnRelays::on_probed_through(const NodeId& relay) {
  if (Entry* const entry = find(relay)) {
    entry->probed_at = s_.now;
    refresh_at_ = s_.now + silence_timeout();
    return;
  }
  if (std::ranges::any_of(entries_, [this](const Entry& entry) { return carries_probes(entry); })) return;
  const Member* const member = s_.table.find(relay);
  if (std::ranges::count(reserve_relays_of(s_, *s_.self), member) != 0 && is_candidate(*member))
    replace_temporary(member);
}

void OwnRelays::on_changed(const NodeId& member) {
  Entry* const entry = find(member);
  if (entry == nullptr) return;
  review_at_ = s_.now;
  if (!entry->is_granted || entry->step == Step::testing) return;
  entry->step = Step::idle;
  entry->due = s_.now;
}

void OwnRelays::replace_temporary(const Member* chosen) {
  if (!is_needed() || s_.without.relay_tests) return;
  const auto is_temporary = [](const Entry& entry) { return entry.temporary_since.has_value(); };
  const auto old = std::find_if(entries_.begin(), entries_.end(), is_temporary);
  if (old != entries_.end()) {
    const Duration age_min = carries_probes(*old) ? kTemporaryTrust : kTemporaryLifetimeMin;
    if (s_.now < *old->temporary_since + age_min) return;
  }
  const std::size_t before = entries_.size();
  const bool is_designated_only = has_enough_designated();
  if (is_designated_only && !designated_grants_.allows(s_.now, kDesignatedGrants, 1 + kRelaysWanted)) return;
  if (chosen == nullptr || is_designated_only) {
    draw_candidates(1, /*is_temporary=*/true, is_designated_only);
  } else if (entries_.size() < entries_.capacity()) {
    entries_.push_back({chosen->id(), s_.now, s_.now});
  }
  const bool had_temporary = old < entries_.begin() + static_cast<std::ptrdiff_t>(before);
  const bool has_drawn_another = entries_.size() > before;
  if (had_temporary && has_drawn_another) entries_.erase(old);
}

void OwnRelays::on_accused() {
  if (!is_needed() || s_.without.relay_tests || s_.now < retest_at_) return;
  retest_at_ = s_.now + kTemporaryLifetimeMin;
  appeal();
  replace_temporary(nullptr);
  for (Entry& entry : entries_) entry.test_at = s_.now;
  // If no probe arrives, the router may have a new address, which the reserve relays must learn too.
  const bool is_probed = std::ranges::any_of(entries_, [this](const Entry& entry) { return carries_probes(entry); });
  is_probed ? refresh() : on_moved();
}

void OwnRelays::on_moved() {
  are_keepalives_due_ = true;
  review_at_ = survey_at_ = s_.now;
  refresh();
}

void OwnRelays::become_idle(Entry& entry, bool has_failed) {
  if (has_failed && !entry.has_failed) review_at_ = s_.now;
  entry.has_failed = has_failed && !s_.without.relay_tests;
  entry.step = Step::idle;
  entry.due = s_.now + (has_failed ? kRetryDelay : kKeepaliveInterval);
}

// Drops relays until only kRelaysWanted lasting ones are left, failed ones first. So a failed relay stays until its
// substitute has accepted.
void OwnRelays::drop_surplus() {
  const auto is_lasting = [](const Entry& entry) { return entry.is_granted && !entry.temporary_since; };
  while (static_cast<std::size_t>(std::count_if(entries_.begin(), entries_.end(), is_lasting)) > kRelaysWanted) {
    auto worst =
        std::find_if(entries_.begin(), entries_.end(), [&](const Entry& e) { return is_lasting(e) && e.has_failed; });
    if (worst == entries_.end()) {  // none has failed, so the newest goes, and a designated one last
      const bool spares_designated =
          std::ranges::any_of(entries_, [&](const Entry& e) { return is_lasting(e) && !e.is_designated; });
      const auto may_go = [&](const Entry& e) { return is_lasting(e) && !(spares_designated && e.is_designated); };
      worst = std::prev(std::find_if(entries_.rbegin(), entries_.rend(), may_go).base());
    } else if (const Member* const member = s_.table.find(worst->id)) {
      retry_at_.own(*member) = s_.now + kRetryDelay;
      ++s_.counters.relays_replaced;
    }
    entries_.erase(worst);
  }
}

void OwnRelays::on_held(const Member& relay, const path::Held& held) {
  Entry* const entry = find(relay.id());
  if (entry == nullptr || entry->step != Step::holding) return;
  if (!held.is_granted) {
    retry_at_.own(relay) = s_.now + kRetryDelay;
    entries_.erase(entries_.begin() + (entry - entries_.data()));
    return;
  }
  if (held.observed) observed_ = held.observed;
  const auto before = std::exchange(entry->observed, held.observed);
  if (before && before != held.observed &&
      s_.now >= address_refresh_at_) {  // the other relays still have the old address
    address_refresh_at_ = s_.now + silence_timeout();
    are_keepalives_due_ = true;
    refresh();
  }
  if (!entry->is_granted && entry->is_designated) designated_grants_.take(s_.now, kDesignatedGrants);
  entry->is_granted = true;
  if (s_.without.relay_tests || (s_.now < entry->test_at && !entry->has_failed)) {
    become_idle(*entry, /*has_failed=*/false);
  } else {
    entry->step = Step::testing;
    entry->tries = 0;
    entry->due = s_.now;
  }
  drop_surplus();
}

void OwnRelays::test(Entry& entry, const Member& relay) {
  const auto fits = [&](const Member& m) { return is_peer(s_, m) && m.state == MemberState::alive && &m != &relay; };
  const Member* const helper = s_.sampler.draw_one(s_.table.all(), fits);
  const auto path = helper != nullptr ? path_to(s_, *helper) : std::nullopt;
  if (!path) return become_idle(entry, /*has_failed=*/false);
  const path::Challenge challenge{tokens_.next(helper->id(), by_relay(relay.id())), path::Challenge::Route::relay,
                                  relay.id(), message_size(sender_.blank(MessageKind::ping))};
  sender_.send(*helper, challenge, *path);
}

void OwnRelays::on_response(const Member& helper, const Endpoint& from, Sequence token) {
  Entry* const entry = is_relayed(from) ? find(member_of(from)) : nullptr;
  if (entry == nullptr || entry->step != Step::testing || !tokens_.proves(helper.id(), from, token)) return;
  // The next regular keepalive tests the relay again, but a refresh soon after this test does not.
  entry->test_at = s_.now + kKeepaliveInterval / 2;
  become_idle(*entry, /*has_failed=*/false);
}

void OwnRelays::send_next_try(Entry& entry, const Member& relay) {
  if (entry.step == Step::idle) {
    entry.step = Step::holding;
    entry.tries = 0;
  }
  if (entry.tries++ == kTriesMax) return become_idle(entry, /*has_failed=*/true);
  const Duration usual = s_.config.probe_timeout;
  // The last try decides on failure, so it waits longer under overload.
  entry.due = s_.now + (entry.tries == kTriesMax ? s_.services.get<Waits>().for_peer(usual) : usual);
  if (entry.step == Step::testing) return test(entry, relay);
  const bool has_udp = !found_.lacks_udp && !reach_of(relay).lacks_udp;
  if (const auto path = has_udp ? endpoint_of(s_, relay) : by_stream(relay.id()))
    sender_.send(relay, path::Hold{}, *path);
}

void OwnRelays::on_timer() {
  if (!next_deadline()) return;
  if (s_.now >= review_at_) review();
  if (s_.now >= refresh_at_) refresh();
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const Member* const relay = s_.table.find(entry->id);
    if (relay != nullptr && s_.now >= entry->due) send_next_try(*entry, *relay);
    const bool has_refused = !entry->is_granted && entry->step == Step::idle;
    if (relay != nullptr && has_refused) retry_at_.own(*relay) = s_.now + kRetryDelay;
    entry = relay == nullptr || has_refused ? entries_.erase(entry) : std::next(entry);
  }
}

std::optional<Instant> OwnRelays::next_deadline() const noexcept {
  if (!is_needed() && entries_.empty()) return std::nullopt;
  Instant next = std::min(review_at_, refresh_at_);
  for (const Entry& entry : entries_) next = std::min(next, entry.due);
  return next;
}

}  // namespace quorumor
