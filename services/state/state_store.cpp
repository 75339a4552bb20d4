#include "services/state/state_store.h"

#include "membership/state/signed_by.h"
#include "services/state/state_change.h"

#include <algorithm>

namespace quorumor {
namespace {

bool has_same_generation_and_version(const StateRank& a, const StateRank& b) noexcept {
  return a.generation == b.generation && a.version == b.version;
}

}  // namespace

const StateStore::Held* StateStore::find(const NodeId& owner) const noexcept {
  const auto found = held_.find(owner);
  return found != held_.end() ? &found->second : nullptr;
}

StateRank StateStore::rank(const NodeId& owner) const noexcept {
  const Held* const held = find(owner);
  return held != nullptr ? held->rank : StateRank{};
}

StateHolding StateStore::holding(const NodeId& owner) const noexcept {
  const Held* const held = find(owner);
  return held != nullptr ? StateHolding{owner, held->rank, held->image.last()} : StateHolding{owner};
}

bool StateStore::is_compared(const NodeId& owner) const noexcept {
  const Member* const member = s_.table.find(owner);
  if (member == nullptr || !member->omitted) return member != nullptr;
  // A member's last change may be on its way when the member goes.
  constexpr std::chrono::minutes kLastChangeFor{5};
  const Held* const held = find(owner);
  const WallTime now = s_.wall_now();
  return held != nullptr && held->head.at > now - kLastChangeFor && held->head.at < now + kLastChangeFor;
}

IntakeResult StateStore::screen(const StateHead& head, const StateRank& rank, WantItem& missing) {
  const auto orphan = [&](RumorKind kind) {
    missing = {kind, head.owner, /*coordinate=*/0};  // these kinds of want use no coordinate
    return IntakeResult::orphaned;
  };
  // The forwarder may not know of the eviction yet.
  if (s_.verdicts.is_evicted(head.owner, head.serial)) return IntakeResult::known;
  const Member* const owner = s_.table.find(head.owner);
  if (owner == nullptr || owner->newest_serial() < head.serial) return orphan(RumorKind::credential);
  // `credential_of` gives the unused renewal if that has this serial, and otherwise the credential in force.
  const PublicKey& key = owner->credential_of(head.serial).credential.identity;
  if (owner->state == MemberState::evicted || s_.verdicts.is_evicted(head.owner, key, head.serial)) {
    return IntakeResult::known;
  }
  if (key != owner->credential->credential.identity) return IntakeResult::known;  // that key is not in force yet
  if (!owner->core || owner->core->core.at.generation < head.generation) {
    return owner == s_.self ? IntakeResult::known : orphan(RumorKind::core);
  }
  drop_if_invalid(*owner);
  const StateRank held = this->rank(head.owner);
  // A second head for the same version is verified even if it ranks lower, so that the conflict is counted. Only an
  // experiment switches that off (membership/parts/settings/ablation.h).
  const bool is_rival = has_same_generation_and_version(rank, held);
  if (rank == held || (is_rival ? s_.without.state_tie_break : rank < held)) return IntakeResult::known;
  return IntakeResult::accepted;
}

IntakeResult StateStore::verify(const StateHead& head, Bytes record, SignedHead& out) {
  const HeldCredential& signer = s_.table.find(head.owner)->credential_of(head.serial);
  const IntakeResult checked = check_signer(s_, signer, head.serial, SignDomain::state, {kStateRumor, record, {}});
  if (checked != IntakeResult::accepted) return checked;
  out = {head, rank_of(head), to_vector(record), signer.credential.identity};
  const StateRank held = rank(head.owner);
  if (has_same_generation_and_version(out.rank, held)) ++s_.counters.conflicts;
  return out.rank > held ? IntakeResult::accepted : IntakeResult::known;
}

StateStore::Applied StateStore::apply(const SignedHead& offered, Bytes delta, std::size_t& changed_bytes) {
  static const StateImage kEmptyImage;
  const Held* const held = find(offered.head.owner);
  const StateImage& before = held != nullptr ? held->image : kEmptyImage;
  Held next{offered};
  next.is_too_large = offered.head.size > state_max(s_.config);
  if (next.is_too_large) {
    ++counters_["state_too_large"];
  } else {
    const auto start = state_delta_start(delta);
    if (!start || *start > before.last()) return Applied::lacks_delta;
    auto image = before.patched(delta);
    if (!image || image->size() != offered.head.size || image->root() != offered.head.root) {
      ++counters_["state_mismatches"];
      return Applied::mismatch;
    }
    next.image = std::move(*image);
    next.start = *start;
    ++counters_["state_heads_applied"];
  }
  std::vector<StateChange> changes = before.changes_to(next.image);
  for (const StateChange& change : changes) changed_bytes += change.key.size() + bytes_of(change.value).size();
  put(std::move(next));
  report(*s_.table.find(offered.head.owner), offered.head.version, std::move(changes));
  return Applied::yes;
}

void StateStore::put_own(SignedHead head, StateImage image, std::uint64_t start) {
  put({std::move(head), std::move(image), /*is_too_large=*/false, start});
}

void StateStore::put(Held held) {
  const NodeId owner = held.head.owner;
  held_.insert_or_assign(owner, std::move(held));
  changed_at_[StateBuckets::of(owner)] = s_.now;
}

const StateStore::Held* StateStore::mark_spread(const NodeId& owner) {
  const auto found = held_.find(owner);
  if (found == held_.end() || found->second.is_too_large || found->second.is_spread) return nullptr;
  found->second.is_spread = true;
  return &found->second;
}

bool StateStore::is_valid(const Member& owner, const SignedHead& head) const noexcept {
  return owner.state != MemberState::evicted && owner.credential->credential.identity == head.signer &&
         !s_.verdicts.is_evicted(owner.id(), head.signer, head.head.serial) && owner.core &&
         head.head.generation <= owner.core->core.at.generation;
}

void StateStore::drop_if_invalid(const Member& owner) {
  const Held* const held = find(owner.id());
  if (held != nullptr && &owner != s_.self && !is_valid(owner, *held)) drop(owner);
}

void StateStore::drop(const Member& owner) {
  const auto gone = held_.extract(owner.id());
  if (!gone) return;
  changed_at_[StateBuckets::of(owner.id())] = s_.now;
  report(owner, gone.mapped().head.version, gone.mapped().image.changes_to({}));
  clearances_.erase(owner.id());
}

void StateStore::report(const Member& owner, std::uint64_t version, std::vector<StateChange> changes) {
  if (!owner.superseded) report_under_name(owner, version, std::move(changes));
}

void StateStore::report_name(const Member& owner, std::uint64_t version, const StateImage& image) {
  report_under_name(owner, version, owner.superseded ? image.changes_to({}) : StateImage{}.changes_to(image));
}

// Under a shared secret a name can have two holders. A key that the other one has must not vanish from the name. So its
// deletion is reported under the owner's id, and the other's value is reported again.
void StateStore::report_under_name(const Member& owner, std::uint64_t version, std::vector<StateChange> changes) {
  const std::string name(owner.credential->credential.name);
  for (const Member* const other : s_.table.namesakes(owner)) {
    const Held* const held = other != &owner && !other->superseded ? find(other->id()) : nullptr;
    if (held == nullptr) continue;
    std::vector<StateChange> namesake_values, deleted, rest;
    const std::vector<StateChange> values = StateImage{}.changes_to(held->image);
    for (StateChange& change : changes) {
      const auto value = std::ranges::lower_bound(values, change.key, {}, &StateChange::key);
      const bool namesake_has_key = !change.value && value != values.end() && value->key == change.key;
      if (namesake_has_key) namesake_values.push_back(*value);
      (namesake_has_key ? deleted : rest).push_back(std::move(change));
    }
    changes = std::move(rest);
    report_allowed(owner, to_hex(owner.id()), version, std::move(deleted));
    report_allowed(*other, name, held->head.version, std::move(namesake_values));
  }
  report_allowed(owner, name, version, std::move(changes));
}

// Reports the changes that the [[allow]] rules let through, and tells the access service of the refused values.
void StateStore::report_allowed(const Member& owner, std::string name, std::uint64_t version,
                                std::vector<StateChange> changes) {
  if (changes.empty()) return;
  auto known = clearances_.find(owner.id());
  if (known == clearances_.end()) known = clearances_.emplace(owner.id(), access_.clearance_of(owner)).first;
  std::erase_if(changes, [&](const StateChange& change) {
    const auto rule = known->second.refusing(AllowKind::state, change.key);
    if (rule && change.value) access_.note_refusal(owner.id(), name, {AllowKind::state, change.key}, *rule);
    return rule.has_value();
  });
  push_notice(owner, std::move(name), version, std::move(changes));
}

void StateStore::review_access(const Member& owner, std::uint64_t version, const StateImage& image) {
  const auto known = clearances_.find(owner.id());
  if (known == clearances_.end()) return;
  const Clearance before = std::exchange(known->second, access_.clearance_of(owner));
  if (before == known->second || owner.superseded) return;
  std::vector<StateChange> changes;
  for (StateChange& change : StateImage{}.changes_to(image)) {
    const bool is_refused = known->second.refusing(AllowKind::state, change.key).has_value();
    if (is_refused == before.refusing(AllowKind::state, change.key).has_value()) continue;
    if (is_refused) change.value = nullptr;
    changes.push_back(std::move(change));
  }
  push_notice(owner, std::string(owner.credential->credential.name), version, std::move(changes));
}

void StateStore::push_notice(const Member& owner, std::string name, std::uint64_t version,
                             std::vector<StateChange> changes) const {
  if (changes.empty()) return;
  Delivery event;
  event.senders.push_back(access_.principal_of(owner));
  event.kind = kStateNotice;
  event.id = owner.id();
  event.name = std::move(name);
  if (owner.core) event.generation = owner.core->core.at.generation;
  event.sequence = Sequence{version};
  for (const StateChange& change : changes) {
    // This only reports the refusal. The agent keeps the value from its handlers (agent/handlers/state_filter.h).
    if (change.value && access_.has_handlers())
      access_.admits_to_handlers(AllowKind::state, state_key_event(event, change));
  }
  event.detail = std::move(changes);
  s_.out.push(std::move(event));
}

}  // namespace quorumor
