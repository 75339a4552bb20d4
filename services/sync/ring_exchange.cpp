#include "services/sync/ring_exchange.h"

#include "membership/parts/services/cluster_features.h"
#include "membership/spread/rumor_queue.h"
#include "services/keys/epoch_pace.h"
#include "services/keys/epoch_rules.h"
#include "services/keys/foreign_chains.h"
#include "services/keys/grafts.h"
#include "services/keys/holders.h"
#include "services/keys/keys.h"
#include "services/keys/provisional.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// Nothing unless the announcement is whole, its signer entitled, and its link the one that is due. What `ring` has is
// not hashed again.
std::optional<SignedAnnouncement> verified(const RingTaking& state, const Keyring& ring, const RingEntryView& entry) {
  if (!is_signed_record(entry.announcement) || !is_signed_record(entry.signer)) return std::nullopt;
  const auto signer = verify_credential(state.authorities, content_of(entry.signer), signature_of(entry.signer));
  if (!signer || !signer.value().credential.has_role(kKeymasterRole)) return std::nullopt;
  auto announcement = verify_announcement(signer.value().credential.identity, state.ring.cluster(),
                                          content_of(entry.announcement), signature_of(entry.announcement));
  if (!announcement || announcement.value().announcement.signer != signer.value().credential.id) return std::nullopt;
  const bool is_drawn = ring.has_verified(announcement.value().digest()) ||
                        shows_due_link(announcement.value().announcement, signer.value().credential.draws);
  if (!is_drawn) return std::nullopt;
  return std::move(announcement.value());
}

// Have so many shown it by now, this giver among them?
bool agree_on(const RingTaking& state, const RingView& theirs, const NodeId& giver, const Digest& what,
              std::size_t needed) {
  if (needed < Grafts::kAgreeing || !theirs.provisional) return state.grafts.agree(what, giver, needed, state.now);
  state.grafts.seek(what, state.now);  // who has it from hearsay is no witness; others may be
  return false;
}

// Revocations apply to the serial that an announcement states, and its signer chooses that number. So the credential
// beside it must be at least that new.
bool is_heeded(const RingTaking& state, const RingEntryView& entry, const Announcement& a) {
  const auto signer = decode_credential(content_of(entry.signer));
  return signer && a.signer_serial <= signer.value().serial && is_signer_heeded(state, a, signer.value().identity);
}

// True if a keymaster in good standing has extended this epoch, and the giver shows that with a valid signature.
bool has_standing_successor(const RingTaking& state, const RingView& theirs, const Digest& digest) {
  return std::any_of(theirs.entries.begin(), theirs.entries.end(), [&](const RingEntryView& entry) {
    const auto next = decode_announcement(content_of(entry.announcement));
    return next && next.value().predecessor == digest && is_heeded(state, entry, next.value()) &&
           verified(state, state.ring, entry).has_value();
  });
}

// An epoch that a revoked keymaster's key began afterwards, and no other keymaster has built on.
bool is_outlaw(const RingTaking& state, const RingView& theirs, const RingEntryView& entry, Announcement a,
               const Digest& digest) {
  if (const auto signer = decode_credential(content_of(entry.signer)))
    a.signer_serial = std::min(a.signer_serial, signer.value().serial);
  return is_signed_when_out(state.verdicts, a) && !has_standing_successor(state, theirs, digest);
}

bool is_before(const Keyring& ring, Epoch epoch) noexcept {
  const Keyring::Entry* const oldest = ring.lowest_with_key();
  return oldest != nullptr && epoch < oldest->epoch();
}

// Who gives a ring, and whether that is believed alone: by whoever joins by it, or has it from several.
struct Giver {
  const NodeId& id;
  bool is_believed = false;
};

// One entry of a giver's ring, on its way into `ring`; the key comes after it.
class Taking {
 public:
  Taking(const RingTaking& state, Keyring& ring, const RingView& theirs, const Giver& giver)
      : state_(state), ring_(ring), theirs_(theirs), giver_(giver), excuse_(excuse_of(state)) {
    for (const Bytes content : theirs.chain) chain_.push_back(content);
    for (const RingEntryView& entry : theirs.entries) chain_.push_back(content_of(entry.announcement));
  }

  // Who is not believed alone is held to the rules of gossip; what those would let wait, three that hold it let in.
  Result<void, RingError> take(const RingEntryView& entry, const SignedAnnouncement& a) {
    if (!holds_revocations(state_.verdicts, a.announcement)) return RingError::gap;  // with the next sync, it may
    const ByteVector signer = to_vector(entry.signer);
    if (ring_.newest() == nullptr) return ring_.adopt(a, signer);
    const auto place = ring_.check_offer(a.announcement, a.digest(), excuse_);
    // A held epoch has proven this one, which somebody has hidden from this node.
    if (place && is_before(ring_, a.announcement.epoch)) return ring_.offer(a, signer, excuse_);
    if (!place && (place.error() == RingError::known || place.error() == RingError::bad_parameters ||
                   place.error() == RingError::buried)) {
      return place.error();
    }
    if (!giver_.is_believed && is_outlaw(state_, theirs_, entry, a.announcement, a.digest())) return RingError::buried;
    if (must_be_shown_by_others(entry, a)) {
      if (!agree(a)) return RingError::gap;
      return place ? ring_.offer(a, signer, excuse_) : graft(a, signer);
    }
    if (place) return ring_.offer(a, signer, excuse_);
    // What is proven needs no witnesses.
    if (!giver_.is_believed && ring_.bridge(a, chain_, signer, excuse_once())) return success();
    if (is_older(a) || (!giver_.is_believed && !agree(a))) return RingError::gap;
    return graft(a, signer);
  }

 private:
  bool agree(const SignedAnnouncement& a) {
    if (leaves_company(state_, a.digest())) {
      state_.grafts.note(a.digest(), giver_.id, state_.now);
      return false;
    }
    return agree_on(state_, theirs_, giver_.id, a.digest(), needed_to_graft(state_)) ||
           gives_way_to(state_, a.digest());
  }
  // Along a chain, one link that is signed ahead of this clock and that this node never took counts as spaced: its
  // signer's clock was wrong then, and nobody can tell any more. One, since a number that could be chosen among
  // many would be a choice of observers.
  Keyring::Excuse excuse_once() const {
    return [this, is_used = false](const Announcement& before, const Announcement& next) mutable {
      if (excuse_(before, next)) return true;
      return before.signed_at > state_.wall_now() && !std::exchange(is_used, true);
    };
  }
  // An older chain than ours: its members will take ours.
  bool is_older(const SignedAnnouncement& a) const {
    const Keyring::Entry* newest = ring_.newest_with_key();
    return newest != nullptr && a.announcement.epoch < newest->epoch();
  }
  Result<void, RingError> graft(const SignedAnnouncement& a, const ByteVector& signer) {
    if (is_older(a)) return RingError::buried;
    return ring_.graft(a, signer);
  }
  bool must_be_shown_by_others(const RingEntryView& entry, const SignedAnnouncement& a) const {
    if (giver_.is_believed) return false;
    if (ahead_of_clock(state_, a.announcement) > Duration::zero()) return true;
    // A keymaster whose key was stolen was given another. An epoch from before comes from whoever this node joins by.
    if (!is_heeded(state_, entry, a.announcement) && !has_standing_successor(state_, theirs_, a.digest())) return true;
    return pace_left(state_, a.announcement, a.digest(), is_newest_shown(a.announcement)) > Duration::zero();
  }
  bool is_newest_shown(const Announcement& a) const {
    return std::ranges::none_of(theirs_.entries, [&a](const RingEntryView& entry) {
      if (entry.key.empty() || !is_signed_record(entry.announcement)) return false;
      const auto other = decode_announcement(content_of(entry.announcement));
      return other && a.epoch < other.value().epoch;
    });
  }

  const RingTaking& state_;
  Keyring& ring_;
  const RingView& theirs_;
  const Giver& giver_;
  const Keyring::Excuse excuse_;
  boost::container::static_vector<Bytes, 20> chain_;
};

// This node holds another announcement of that signer under the same number: both are verified.
void note_contradiction(const RingTaking& state, const SignedAnnouncement& theirs) {
  const Digest digest = theirs.digest();
  const SignedAnnouncement* const own = state.ring.contradicted_by(theirs.announcement, digest);
  if (own == nullptr || state.ring.has_verified(digest)) return;
  state.effects.post(TwoStories{RumorKind::announcement, theirs.announcement.signer, own->record(), theirs.record()});
}

// Epochs before the oldest key here come first, the newest of them at the front: a giver may have hidden them, and each
// is proven by the one after it.
auto in_order(const Keyring& ring, const RingView& theirs) {
  auto out = theirs.entries;
  const auto older_end = std::stable_partition(out.begin(), out.end(), [&](const RingEntryView& entry) {
    if (!is_signed_record(entry.announcement)) return false;
    const auto a = decode_announcement(content_of(entry.announcement));
    return a && is_before(ring, a.value().epoch);
  });
  std::reverse(out.begin(), older_end);
  return out;
}

bool accept_entries(const RingTaking& state, Keyring& ring, const RingView& theirs, const Giver& giver) {
  Taking taking(state, ring, theirs, giver);
  auto later = std::ssize(theirs.entries);
  for (const RingEntryView& entry : in_order(ring, theirs)) {
    --later;
    const auto announcement = verified(state, ring, entry);
    if (!announcement) return false;
    note_contradiction(state, *announcement);
    if (entry.key.size() != 32) continue;  // what nobody can give the key of waits for gossip (epochs.h)
    const Announcement& a = announcement->announcement;
    const bool is_old = is_before(ring, a.epoch);
    // A retired epoch must not use up the burst that the newest one needs.
    if (!giver.is_believed && a.epoch <= theirs.floor && later >= EpochPace::kBurst &&
        !ring.knows(announcement->digest()))
      continue;
    const auto held = taking.take(entry, *announcement);
    if (held && !giver.is_believed && !is_old) note_taken(state, *announcement);
    EpochKey key;
    key.key = Secret<32>::copy_of(std::span<const std::byte, 32>(entry.key.data(), 32));
    const auto set = ring.set_key(a.epoch, std::move(key));
    // Of a fork that is not held, this is another key than that of the branch that is.
    if (!set && set.error() == RingError::wrong_key && (held || held.error() == RingError::known)) return false;
  }
  return true;
}

// --- what this boot has on one member's word -------------------------------------------------------------------------

// An announcement and those before it, each named by the next, as far as they are known: newest first.
using Line = boost::container::static_vector<Digest, kLiveEpochsMax + kKeylessMax + kRememberedLinksMax>;

Line line_of(const Keyring& ring) {
  Line out;
  const Keyring::Entry* newest = ring.newest_with_key();
  if (newest == nullptr) return out;
  out.push_back(newest->announcement.digest());
  const Announcement* at = &newest->announcement.announcement;
  for (const Announcement* before = ring.predecessor_of(*at); before != nullptr && out.size() < out.capacity();
       before = ring.predecessor_of(*at)) {
    out.push_back(at->predecessor);
    at = before;
  }
  return out;
}

// The line of the newest epoch whose key they show.
Line line_of(const RingView& theirs) {
  struct Shown {
    Digest digest{};
    Announcement announcement;
  };
  boost::container::static_vector<Shown, 20> all;
  std::optional<Shown> newest;
  for (const Bytes content : theirs.chain) {
    if (auto a = decode_announcement(content)) all.push_back({announcement_digest(content), std::move(a.value())});
  }
  for (const RingEntryView& entry : theirs.entries) {
    const Bytes content = content_of(entry.announcement);
    auto a = decode_announcement(content);
    if (!a) continue;
    all.push_back({announcement_digest(content), std::move(a.value())});
    const bool is_newer = !newest || newest->announcement.epoch < all.back().announcement.epoch;
    if (!entry.key.empty() && is_newer) newest = all.back();
  }
  Line out;
  if (newest) out.push_back(newest->digest);
  while (newest && out.size() < out.capacity()) {
    const auto before = std::find_if(all.begin(), all.end(), [&](const Shown& shown) {
      return shown.digest == newest->announcement.predecessor &&
             shown.announcement.epoch.next() == newest->announcement.epoch;
    });
    if (before == all.end()) break;
    out.push_back(before->digest);
    newest = *before;
  }
  return out;
}

bool meet(const Line& one, const Line& other) {
  return std::find_first_of(one.begin(), one.end(), other.begin(), other.end()) != one.end();
}

bool begin_from(const RingTaking& state, const RingView& theirs, const NodeId& giver) {
  Keyring fresh(state.ring.cluster());
  if (!accept_entries(state, fresh, theirs, {giver, true})) return false;
  const Keyring::Entry* newest = fresh.newest_with_key();
  if (newest == nullptr) return true;
  fresh.presume_retired(theirs.floor);
  state.ring.start_over(std::move(fresh));
  return true;
}

// The giver's chain takes the place of this node's own, for example because an operator has named it.
bool adopt_ring(const RingTaking& state, const RingView& theirs, const NodeId& giver) {
  Keyring fresh(state.ring.cluster());
  if (!accept_entries(state, fresh, theirs, {giver, true})) return false;
  const Keyring::Entry* newest = fresh.newest_with_key();
  if (newest == nullptr) return true;
  const Member* member = state.table.find(giver);
  state.event(Event::Kind::chain_adopted, member != nullptr ? *member : *state.self,
              "chain " + chain_text(ForeignChains::name_of(newest->announcement.digest())));
  fresh.presume_retired(theirs.floor);
  state.ring.give_way_to(std::move(fresh));
  state.provisional.end();  // not on a member's word
  state.foreign.fulfilled();
  state.foreign.settle(state.ring, state.now);
  return true;
}

bool shows_outlaw(const RingTaking& state, const RingView& theirs) {
  return std::any_of(theirs.entries.begin(), theirs.entries.end(), [&](const RingEntryView& entry) {
    const Bytes content = content_of(entry.announcement);
    const auto a = decode_announcement(content);
    return a && is_outlaw(state, theirs, entry, a.value(), announcement_digest(content));
  });
}

// True if this node has just bootstrapped, no member uses its epoch, and the giver's chain lacks one of its features:
// a keymaster of an existing cluster has lost its ring and was started with --bootstrap. Two first epochs merge only if
// their features are equal, and the giver's cluster must not gain a feature from a keymaster.
bool has_bootstrapped_by_mistake(const RingTaking& state, const RingView& theirs) {
  const Announcement& own = state.ring.newest()->announcement.announcement;
  if (own.epoch != Epoch{1} || own.signer != state.id()) return false;
  if (state.provisional.is_on(Provisional::kVouchers, state.now)) return false;  // the ring is from the disk
  const auto lacks_feature = [&own](const RingEntryView& entry) {
    const auto a = decode_announcement(content_of(entry.announcement));
    return a && !has_all(a.value().parameters.features, own.parameters.features);
  };
  const auto uses_own = [&state](const Member* m) { return state.contacts[*m].used != EntryName{}; };
  return !theirs.entries.empty() && std::all_of(theirs.entries.begin(), theirs.entries.end(), lacks_feature) &&
         std::none_of(state.table.all().begin(), state.table.all().end(), uses_own) && !shows_outlaw(state, theirs);
}

// The candidate (grafts.h) for members that still hold an epoch which this node presumes retired.
Digest floor_question(const Keyring& ring) {
  ByteArray<8> number;
  store_le<std::uint64_t>(number.data(), ring.presumed_floor().value);
  return hash("quorumor presumed floor", {number});
}

// A tunnel carries no post-quantum key, so the keys in it may end at a branch that the giver has left.
bool shows_own_newest(const Keyring& ring, const RingView& theirs) {
  const Keyring::Entry* const newest = ring.newest_with_key();
  return newest != nullptr && std::ranges::any_of(theirs.entries, [newest](const RingEntryView& entry) {
           return entry.key.empty() &&
                  announcement_digest(content_of(entry.announcement)) == newest->announcement.digest();
         });
}

// Others confirm what one member's word began, or contradict it; what three contradict does not outlive that.
bool reconsider(const RingTaking& state, const RingView& theirs, const NodeId& giver) {
  const Line shown = line_of(theirs);
  if (shown.empty()) return true;
  if (!meet(shown, line_of(state.ring))) {
    if (shows_outlaw(state, theirs) || shows_own_newest(state.ring, theirs)) return true;
    if (!agree_on(state, theirs, giver, shown.front(), Grafts::kAgreeing)) return true;
    state.provisional.start_over();
    ++state.counters.chains_left;
    return begin_from(state, theirs, giver);
  }
  const Epoch presumed = state.ring.presumed_floor();
  const auto& entries = theirs.entries;
  const bool holds_presumed = std::any_of(entries.begin(), entries.end(), [&](const RingEntryView& entry) {
    const auto decoded = decode_announcement(content_of(entry.announcement));
    return decoded && theirs.floor < decoded.value().epoch && decoded.value().epoch <= presumed;
  });
  if (holds_presumed && agree_on(state, theirs, giver, floor_question(state.ring), Grafts::kAgreeing)) {
    state.ring.stop_presuming();
    return accept_entries(state, state.ring, theirs, {giver});  // some may never have been shown
  }
  if (!holds_presumed) state.provisional.vouch(giver, state.now);
  return true;
}

// --- keys that a revoked keymaster did not share ---

// The other members that could be witnesses, whether they run or not.
std::size_t listed_others(const RingTaking& state) noexcept {
  return static_cast<std::size_t>(std::ranges::count_if(state.table.all(), [&state](const Member* m) {
    return m != state.self && m->state != MemberState::left && m->state != MemberState::evicted;
  }));
}

// True if the others refuse all of this node's keys. A revoked keymaster began the newest. Even the oldest has too few
// holders to be taken, or only a minority holds it and it was begun after that revocation.
bool holds_unshared_keys(const RingTaking& state) {
  const Keyring::Entry* const newest = state.ring.newest_with_key();
  if (newest == nullptr || !newest->is_evicted) return false;
  const Keyring::Entry& oldest = *state.ring.lowest_with_key();
  const std::size_t holders = holders_of(state, oldest);
  if (holders < needed_to_graft(state)) return true;
  return 2 * holders <= listed_others(state) + 1 &&
         is_signed_when_out(state.verdicts, oldest.announcement.announcement);
}

// Two witnesses suffice if all other members hold this node's keys.
std::size_t needed_to_go_back(const RingTaking& state) {
  const bool are_two_left = listed_others(state) + 1 <= holders_of(state, *state.ring.lowest_with_key()) + 2;
  return std::min(needed_to_graft(state), state.joined && are_two_left ? std::size_t{2} : Grafts::kAgreeing);
}

// A revoked keymaster's retirement must not bar the way back.
Epoch binding_floor(const RingTaking& state) {
  const auto& retirement = state.ring.retirement();
  const bool is_void = retirement && is_signer_out(state.verdicts, retirement->announcement.announcement);
  return is_void ? Epoch{} : state.ring.retired_floor();
}

// Replaces unshared keys by the giver's newest one, if that is older and enough members hold it. The witnesses confirm
// only this key, so no other is taken.
void go_back_if_agreed(const RingTaking& state, const RingView& theirs, const NodeId& giver) {
  if (!holds_unshared_keys(state)) return;
  RingView only;
  for (const RingEntryView& entry : theirs.entries) {
    if (!entry.key.empty()) only.entries = {entry};
  }
  Keyring fresh(state.ring.cluster());
  if (!accept_entries(state, fresh, only, {giver, true}) || fresh.newest_with_key() == nullptr) return;
  const Keyring::Entry& shown = *fresh.newest_with_key();
  const Keyring::Entry* const held = state.ring.find(shown.epoch(), shown.name().commitment);
  if (held != nullptr && held->has_key()) return;
  if (shown.epoch() <= std::max(binding_floor(state), theirs.floor)) return;
  if (state.ring.newest_with_key()->epoch() <= shown.epoch()) return;
  if (!agree_on(state, theirs, giver, shown.announcement.digest(), needed_to_go_back(state))) return;

  static_cast<void>(fresh.retire_through(state.ring.retired_floor()));  // fails if that floor is void
  // The others may be taking this node's keys at this moment. Kept as retired, those could not be taken again.
  state.ring.give_way_to(std::move(fresh));
  state.provisional.start_over(state.now);
  ++state.counters.chains_left;
}

// True if this node has no use for witnesses of this epoch.
bool is_settled(const RingTaking& state, const Digest& announcement) {
  return state.ring.knows(announcement) && !holds_unshared_keys(state);
}

bool merge_ring(const RingTaking& state, const RingView& theirs, const NodeId& giver) {
  if (state.ring.newest() == nullptr) {  // nothing to hold it against
    if (!begin_from(state, theirs, giver)) return false;
    if (state.ring.newest() == nullptr) return true;
    state.provisional.start_over(state.now);
    state.provisional.vouch(giver, state.now);
    return true;
  }
  if (state.foreign.wants(links_of(theirs), state.now)) return adopt_ring(state, theirs, giver);
  const Line before = line_of(state.ring);
  if (has_bootstrapped_by_mistake(state, theirs)) {
    if (!adopt_ring(state, theirs, giver)) return false;
    if (meet(before, line_of(state.ring))) return true;  // no key was given
    state.provisional.start_over(state.now);             // on one member's word, like a joiner's ring
    state.provisional.vouch(giver, state.now);
    return true;
  }
  if (!accept_entries(state, state.ring, theirs, {giver})) return false;
  go_back_if_agreed(state, theirs, giver);
  note_foreign(state, theirs, giver);
  const Line after = line_of(state.ring);
  const bool has_left = !meet(before, after);
  // So few are known that fewer than three were enough: more may become known, and contradict them.
  if (has_left && needed_to_graft(state) < Grafts::kAgreeing) state.provisional.start_over(state.now);
  if (!state.provisional.is_on(state.table.size() - 1, state.now)) {
    state.grafts.settle(floor_question(state.ring));  // only `reconsider` counts its witnesses
    return true;
  }
  if ((has_left || !state.joined) && meet(line_of(theirs), after)) state.ring.presume_retired(theirs.floor);
  return reconsider(state, theirs, giver);
}

}  // namespace

// A node with fewer than three other members asks all of them. The dead can show nothing, but the witnesses are never
// fewer than half of the others: a node that an attacker has cut off may hold all but that attacker for dead. Before a
// node has joined, it does not know how many members there are.
std::size_t needed_to_graft(const RingTaking& state) noexcept {
  if (!state.joined) return Grafts::kAgreeing;
  std::size_t others = 0, dead = 0;
  for (const Member* m : state.table.all()) {
    if (m == state.self || m->state == MemberState::left || m->state == MemberState::evicted) continue;
    ++others;
    if (m->state == MemberState::dead) ++dead;
  }
  return std::clamp<std::size_t>(others - std::min(dead, others / 2), 1, Grafts::kAgreeing);
}

// The oldest, because later epochs follow from it, and members use its key for a node that they have not heard lately.
std::optional<Digest> lacks_witnesses(const RingTaking& state, const RingView& theirs) {
  std::optional<Digest> oldest;
  for (const RingEntryView& entry : theirs.entries) {
    const Bytes content = content_of(entry.announcement);
    const Digest link = announcement_digest(content);
    if (is_settled(state, link)) {
      oldest.reset();
    } else if (!oldest && !entry.key.empty() && state.grafts.witnesses_of(link, state.now)) {
      const auto decoded = decode_announcement(content);
      if (decoded && theirs.floor < decoded.value().epoch) oldest = link;
    }
  }
  return oldest;
}

void accept_testimony(const RingTaking& state, const Testimony& testimony, Instant asked_at) {
  const Digest& announcement = testimony.request.announcement;
  if (is_settled(state, announcement)) return;
  state.foreign.note_holder(announcement, testimony.witness);
  if (testimony.is_provisional && needed_to_graft(state) == Grafts::kAgreeing) return;  // as in agree_on
  state.grafts.note_earlier(announcement, testimony.witness, asked_at, state.now);
}

bool accept_ring(const RingTaking& state, const RingView& theirs, const NodeId& giver) {
  if (!merge_ring(state, theirs, giver)) return false;
  // With its ancestors, a newcomer can prove the chain to a member that has missed rotations. They join only a
  // confirmed chain, because a liar's branch would otherwise meet the true chain, and `reconsider` would keep it.
  state.ring.note_ancestors({theirs.chain.data(), theirs.chain.size()});
  if (state.provisional.is_vouched_for()) state.ring.remember_ancestors();
  return true;
}

}  // namespace quorumor
