// How a node moves to the term of a new authority (docs/protocol/authority.md).
//
// The rule is that nothing which an earlier term signed counts. So this file keeps what the order lists, and drops the
// rest: it has no list of things that a thief may have done. The exception is the bans of a planned order.
//
// The *order* (a Succession) is the root's decision to replace the authority. It *lists* the members that stay, each
// with a new credential. A *thief* holds the former authority's key; a *planned* order assumes that there is none.
// `terms.present()` is the order of this term, and `terms.next()` is one that this node holds and has not entered yet.
#include "node/core/impl.h"

#include "membership/parts/services/cluster_features.h"
#include "membership/table/floor_record.h"
#include "services/succession/bans.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

// False if the former term has evicted the member, or has made it use a serial that is not below the new one. A listed
// member then comes back with its next claim, like a newcomer.
bool may_keep_claim(const Member& member, const Succession::Listed& listed) noexcept {
  if (!member.core || member.state == MemberState::evicted) return false;
  const bool is_out = is_revoked(member) || speaks_revoked(member) || is_force_left(member);
  // `evicted_through` is the highest serial that a revocation or a proof covers.
  return !is_out && std::max(member.core->core.at.serial, member.evidence().evicted_through()) < listed.serial;
}

HeldCredential credential_of(const Succession::Listed& listed) {
  return {decode_credential(content_of(listed.record)).value(), to_vector(listed.record)};
}

// Without its floor, an old claim would bring a forgotten member back. Any claim of the new term is above these floors.
Floors floors_of_listed(const Floors& former, const Succession& succession) {
  Floors out;
  for (Floor floor : former.all()) {
    const Bytes record = former.credential_of(floor.id);
    if (record.empty()) continue;
    const auto* const listed = succession.find(floor.id, decode_credential(content_of(record)).value().identity);
    if (listed == nullptr || listed->serial == Serial{}) continue;
    floor.at.serial = std::min(floor.at.serial, Serial{listed->serial.value - 1});  // the order may undo a renewal
    out.add(floor);
    out.keep_credential(listed->record);
  }
  return out;
}

// For a member whose claim is under a renewal that the order undoes. Peers that missed the renewal hold an older claim.
void add_floor_below(Floors& floors, const Succession::Listed& listed, const Member& member) {
  if (!member.core || listed.serial == Serial{}) return;
  Coordinate at = member.core->core.at;
  at.serial = Serial{listed.serial.value - 1};
  floors.add({listed.id, at, std::min(member.credential->credential.not_after, kRecordTimeMax)});
  floors.keep_credential(listed.record);
}

}  // namespace

// True if this node cannot take part in its present term: it already holds the next order, or a verdict has stopped it.
// A thief may have signed that verdict, so a node that knows a root asks whether a later term exists.
bool NodeCore::Impl::must_ask_for_term() const {
  const Credential held = state.self->credential->whole();
  const bool lacks_feature = !has_all(state.software.features(), state.verdicts.features());
  // `verdicts.features()` are those that the cluster requires. A credential is void if a closure covers its admission.
  const bool is_stopped =
      lacks_feature || state.verdicts.is_evicted(held.id, held.identity, held.serial) || state.verdicts.is_void(held);
  return terms.next() || (is_stopped && state.authorities.trusted_root());
}

// Keeps this node out of the protocol, except that it dials members for a later term's order.
void NodeCore::Impl::ask_for_term() {
  state.silent = true;
  terms.set_waiting(true);
  connections.open_while_silent(true);
  term_courier.begin_asking();
  // The node enters the next term once its new credential is on disk.
  if (terms.next()) terms.write_credential();
}

void NodeCore::Impl::stop_asking_for_term() {
  terms.set_waiting(false);
  connections.open_while_silent(false);
  connections.drop(state.id());  // this node's own id means all connections
  state.silent = !has_all(state.software.features(), state.verdicts.features());
  term_courier.stop_asking();
  start();
}

// Gives the members that stay their new credentials, and erases all others. The loop runs over a copy of the list,
// because erasing changes it.
void NodeCore::Impl::keep_listed_members(const Succession& succession) {
  const std::string reason =
      "its credential has ended at the start of term " + std::to_string(succession.term().number);
  for (Member* const member : std::vector<Member*>(state.table.all())) {
    if (member == state.self) continue;
    const auto* const listed = succession.find(member->id(), member->credential->credential.identity);
    const bool is_banned = listed != nullptr && state.verdicts.is_evicted(listed->id, listed->serial);
    // A banned member keeps its entry, although it stays evicted.
    if (is_banned || (listed != nullptr && may_keep_claim(*member, *listed))) {
      if (member->renewal() != nullptr) member->dossier.own().renewal.reset();
      member->credential = credential_of(*listed);
      state.contacts.on_restart(*member);  // forgets which epochs the member holds
      transitions.judge_copies(*member);   // a proof that it was cloned has ended with the former term
      state.services.tell(&Service::on_credential, *member, /*is_restored=*/false);
      transitions.names().on_credential(*member);
      continue;
    }
    if (std::ranges::binary_search(succession.members(), member->id(), {}, &Succession::Listed::id)) {
      // The order lists this id, so its address is kept although the entry is erased.
      term_courier.remember(*member);
      // Another key has spoken under this id, and its events must not hide those of the owner.
      if (listed == nullptr && member->core && !member->has_former_claim()) deliveries.forget(member->id());
    }
    if (listed == nullptr && (member->is_live() || member->state == MemberState::unreachable)) {
      // Evicts it under every serial, so that applications hear of an eviction.
      member->own_evidence().learn_eviction(Serial{std::numeric_limits<std::uint64_t>::max()});
      transitions.on_verdict(*member, reason);
    }
    const bool is_gone = member->state == MemberState::dead || member->state == MemberState::left;
    if (listed != nullptr && is_gone) add_floor_below(state.floors, *listed, *member);
    if (member->state != MemberState::unknown) {
      state.event(Event::Kind::member_forgotten, *member,
                  listed != nullptr ? "until it returns in the new term" : to_string(member->state));
    }
    erase(*member);
  }
}

// The members that the former term has admitted must not keep the quorums large.
void NodeCore::Impl::count_only_listed(const Succession& succession) {
  // The basis is the cluster size n from which the death quorum is computed.
  state.persisted_basis = std::min(state.basis(), succession.members().size());
  state.census = Census();
  state.policy.reset();
  state.adapt_policy();
  // Members that have gone lately would otherwise count towards n for a while.
  transitions.standing().forget_absences();
}

void NodeCore::Impl::enter_term(const Succession& succession) {
  // The end of the syncs releases waiting events, which the new order must already judge.
  events.gate.access.rights.present_order = &terms.next();
  connections.drop(state.id());  // this node's own id means all connections
  settle();
  events.gate.access.rights.present_order = &terms.present();

  // Data that was signed in the former term is still judged by the credentials that signed it.
  events.gate.access.keep_credentials();
  state.authorities = succession.head().authorities();
  state.verdicts = Verdicts(succession.term().features);
  state.services.get<Bans>().enforce();
  state.floors = floors_of_listed(state.floors, succession);
  state.members_told = 0;  // the cluster's size as the former authority stated it
  state.rejoins = state.rejoins || state.joined;
  state.joined = false;  // until this node has the new term's key
  state.synced_with.clear();
  keep_listed_members(succession);
  state.self->credential = credential_of(*succession.find(state.id(), state.identity.public_key()));
  // The queued rumors, the epoch keys and all that this node knows about key chains belong to the former term.
  state.queue.keep_at_most(0);

  state.ring.give_way_to(Keyring(state.authorities.term_id()));
  state.grafts = {};
  state.pace = {};
  state.provisional = {};
  state.foreign = {};
  count_only_listed(succession);

  forget_silence();  // as after a pause: unanswered probes prove nothing
  state.services.tell(&Service::on_term, succession);
  each(*this, [](auto& m) {
    if constexpr (requires { m.on_term(); }) m.on_term();
  });
  state.effects.post(RecordHeld{RumorKind::credential, state.id()});

  // The stored member list has the former credentials, so it is rewritten whole, and at once.
  writer.floors.clear();
  writer.whole_bytes = 0;
  state.snapshot_dirty = true;
  snapshot_at = state.now;
  if (terms.is_waiting()) stop_asking_for_term();
}

// The chain is provisional: this node may have been cut off from members that have a first epoch already.
void NodeCore::Impl::begin_term_epoch() {
  // An epoch needs a draw link, and this node's credential may have none for the present hour.
  if (!state.draws.link(state.self->credential->whole().draws, state.wall_now())) {
    return term_courier.postpone_first_epoch();
  }
  begin_first_epoch(terms.present()->order().parameters, static_cast<std::uint32_t>(state.live));
  state.out.push(
      Persist{Persist::What::ring, /*before_sending=*/std::exchange(is_first_epoch, false), state.ring.serialize()});
  ring_written = state.ring.version();
  own.take_news();  // the write above covers the new announcement
  writes_term_epoch = true;
}

// Nothing was sent if the write has failed, so this node may sign another first epoch later.
void NodeCore::Impl::on_term_epoch_written(bool on_disk) {
  if (!on_disk) {
    state.ring.give_way_to(Keyring(state.authorities.term_id()));
    return term_courier.postpone_first_epoch();
  }
  settle();
  // Other members get time to show a competing chain.
  state.provisional.start_over(state.now);
  joiner.set_joined("began the first epoch of term " + std::to_string(state.authorities.term().number));
}

// Converts a snapshot of the former term to the present one. A node finds such a snapshot if it stopped after it had
// written its new credential, and before it had written its members.
void NodeCore::Impl::carry_over(Snapshot& snapshot) {
  if (state.authorities.term().number == 1) return;
  const auto is_former_self = [this](const SnapshotRecord& record) {
    if (is_floor_record(record) || !is_signed_record(record.credential)) return false;
    const auto credential = decode_credential(content_of(record.credential));
    return credential && credential.value().id == state.id() &&
           !verify_credential(state.authorities, content_of(record.credential), signature_of(record.credential));
  };
  if (std::ranges::none_of(snapshot.members, is_former_self)) return;
  Floors floors;
  for (const Floor& floor : snapshot.floors) floors.add(floor);
  for (const SnapshotRecord& record : snapshot.members) {
    // A floor record holds a forgotten member's credential in its `body` field.
    if (is_floor_record(record)) floors.keep_credential(record.body);
  }
  floors = terms.present() ? floors_of_listed(floors, *terms.present()) : Floors();
  snapshot.floors = floors.all();
  snapshot.absences.clear();
  if (terms.present()) count_only_listed(*terms.present());
  snapshot.live_peak = static_cast<std::uint32_t>(state.persisted_basis);
  std::vector<SnapshotRecord> kept;
  for (const Floor& floor : floors.all()) kept.push_back(floor_record(floors.credential_of(floor.id)));
  for (SnapshotRecord& record : snapshot.members) {
    if (!terms.present() || is_floor_record(record) || !is_signed_record(record.credential)) continue;
    const auto former = decode_credential(content_of(record.credential));
    const auto* const listed = former ? terms.present()->find(former.value().id, former.value().identity) : nullptr;
    if (listed != nullptr) kept.push_back({to_vector(listed->record), std::move(record.core), std::move(record.body)});
  }
  snapshot.members = std::move(kept);
}

}  // namespace quorumor
