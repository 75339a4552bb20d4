#include "membership/table/verdicts.h"

#include "base/assert.h"
#include "wire/admission_records.h"

#include <algorithm>
#include <tuple>

namespace quorumor {

namespace {

Digest leaf(RumorKind kind, const Digest& digest) noexcept {
  const std::byte tag{static_cast<unsigned char>(kind)};
  return hash("quorumor verdict leaf", {Bytes{&tag, 1}, digest});
}

NodeId half_of(const Digest& digest) noexcept {
  NodeId out{};
  std::copy_n(digest.begin(), out.size(), out.begin());
  return out;
}

Digest force_leave_leaf(Bytes record) noexcept {
  return leaf(RumorKind::force_leave, hash("quorumor force-leave", {record.first(kForceLeaveContent)}));
}

// By key: two members may hold different proofs against one.
Digest conviction_leaf(const Conviction& c) noexcept {
  return leaf(RumorKind::proof, hash("quorumor conviction", {c.id, c.key}));
}

// Not by generation: a liar that proves ever new copies of itself, other ones to each member, would make digests differ
// for ever. That a member was copied again spreads by gossip alone.
Digest copy_leaf(const Copied& c) noexcept { return leaf(RumorKind::proof, hash("quorumor copied", {c.id})); }

Digest features_leaf(Features features) noexcept {
  ByteArray<sizeof(Features)> bits;
  store_le(bits.data(), features);
  return leaf(RumorKind::features, hash("quorumor features", {bits}));
}

// The place of a grant in a list of latest admissions.
template <class List>
auto place_of_grant(List& latest, const PublicKey& invitation, const PublicKey& keymaster) noexcept {
  return std::partition_point(latest.begin(), latest.end(), [&](const auto& held) {
    return std::tie(held.of.invitation, held.of.keymaster) < std::tie(invitation, keymaster);
  });
}

bool is_under(const Admitted& admitted, const PublicKey& invitation, const PublicKey& keymaster) noexcept {
  return admitted.invitation == invitation && admitted.keymaster == keymaster;
}

}  // namespace

Verdicts::Fit Verdicts::judge(const Revocation& revocation, const Digest& digest) const noexcept {
  if (revocation.serial == Serial{} || by_digest_.contains(half_of(digest))) return Fit::known;
  return revocations_.size() >= kRevocationsMax ? Fit::full : Fit::news;
}

Verdicts::Fit Verdicts::judge(const ForceLeave& f) const noexcept {
  if (f.generation <= force_left_through(f.id)) return Fit::known;
  if (force_leaves_.size() < kForceLeavesMax || left_.contains(f.id)) return Fit::news;
  const HeldForceLeave& oldest = force_leaves_[oldest_force_leave()];
  return std::tie(f.at, f.id) > std::tie(oldest.at, oldest.id) ? Fit::news : Fit::full;
}

Verdicts::Fit Verdicts::judge(const Conviction& c) const noexcept {
  const auto held = convicted_.find(c.id);
  if (held == convicted_.end()) return convictions_.size() >= kConvictionsMax ? Fit::full : Fit::news;
  const Conviction& known = convictions_[held->second].of;
  // A ban has no proof (services/succession/bans.h). It gives way to one, which counts in the sums of other members.
  if (known.key == c.key && convictions_[held->second].proof.empty()) return Fit::news;
  if (known.key != c.key && convictions_[held->second].through == Serial{}) return Fit::news;  // it has evicted nobody

  return known.key == c.key || c.serial <= known.serial ? Fit::known : Fit::news;
}

Verdicts::Fit Verdicts::judge(const Copied& c) const noexcept {
  if (c.generation <= copied_through(c.id)) return Fit::known;
  return copies_.size() >= kCopiesMax && !copied_.contains(c.id) ? Fit::full : Fit::news;
}

template <class Predicate>
std::optional<std::size_t> Verdicts::find_closure(const PublicKey& invitation,
                                                  const Predicate& predicate) const noexcept {
  for (auto [at, end] = closed_.equal_range(invitation); at != end; ++at) {
    if (predicate(closures_[at->second].of)) return at->second;
  }
  return std::nullopt;
}

Verdicts::Fit Verdicts::judge(const Closure& closure) const noexcept {
  if (find_closure(closure.invitation, [&](const Closure& held) { return held == closure; })) return Fit::known;
  return closures_.size() >= kClosuresMax ? Fit::full : Fit::news;
}

void Verdicts::add(Closure closure, ByteVector record) {
  QUORUMOR_ASSERT(judge(closure) == Fit::news);
  sum_.add(leaf(kClosureRumor, hash("quorumor closure", {content_of(record)})));
  closed_.emplace(closure.invitation, closures_.size());
  std::erase_if(latest_, [&](const HeldAdmission& held) { return closure.covers(held.of.invitation, held.of.number); });
  closures_.push_back({std::move(closure), std::move(record)});
}

Verdicts::Fit Verdicts::judge_repeat(const NodeId& id) const noexcept {
  if (repeated_.contains(id)) return Fit::known;
  return repeats_.size() >= kRepeatsMax ? Fit::full : Fit::news;
}

// The sum covers the id, because two members may hold different repeats of one.
void Verdicts::add_repeat(const NodeId& id, const Admitted& admitted, ByteVector record) {
  QUORUMOR_ASSERT(judge_repeat(id) == Fit::news);
  sum_.add(leaf(kRepeatRumor, hash("quorumor repeat", {id})));
  repeated_.emplace(id, repeats_.size());
  repeats_.push_back({admitted, {}, std::move(record)});
}

Bytes Verdicts::repeat_of(const NodeId& id) const noexcept {
  const auto found = repeated_.find(id);
  return found == repeated_.end() ? Bytes() : Bytes(repeats_[found->second].record);
}

Bytes Verdicts::repeat_under(const Grant& grant) const noexcept {
  const auto found = std::find_if(repeats_.begin(), repeats_.end(), [&](const HeldAdmission& held) {
    return is_under(held.of, grant.invitation, grant.keymaster);
  });
  return found == repeats_.end() ? Bytes() : Bytes(found->record);
}

Verdicts::Fit Verdicts::judge_latest(const Admitted& admitted) const noexcept {
  if (!closure_over(admitted.invitation, admitted.number).record.empty()) return Fit::known;
  const auto held = place_of_grant(latest_, admitted.invitation, admitted.keymaster);
  if (held != latest_.end() && is_under(held->of, admitted.invitation, admitted.keymaster)) {
    return held->of.number < admitted.number ? Fit::news : Fit::known;
  }
  return latest_.size() >= kLatestAdmissionsMax ? Fit::full : Fit::news;
}

void Verdicts::add_latest(const Admitted& admitted, WallTime not_after, ByteVector credential) {
  QUORUMOR_ASSERT(judge_latest(admitted) == Fit::news);
  auto place = place_of_grant(latest_, admitted.invitation, admitted.keymaster);
  if (place == latest_.end() || !is_under(place->of, admitted.invitation, admitted.keymaster)) {
    place = latest_.insert(place, HeldAdmission{});
  }
  *place = {admitted, not_after, std::move(credential)};
}

Bytes Verdicts::latest_of(const PublicKey& invitation, const PublicKey& keymaster) const noexcept {
  const auto held = place_of_grant(latest_, invitation, keymaster);
  return held != latest_.end() && is_under(held->of, invitation, keymaster) ? Bytes(held->record) : Bytes();
}

void Verdicts::expire_latest(WallTime now) {
  std::erase_if(latest_, [now](const HeldAdmission& held) { return held.not_after < now; });
}

void Verdicts::note_admission(const NodeId& id, const Admitted& admitted) {
  const auto found = find_closure(admitted.invitation, [&](const Closure& held) { return held.voids(admitted); });
  if (found && voided_.size() < kRevocationsMax) voided_.emplace(id, *found);
}

Rumor Verdicts::closure_of(const Credential& credential) const noexcept {
  const auto& admitted = credential.admitted;
  if (!admitted) return {kClosureRumor, {}, {}};
  const auto found = find_closure(admitted->invitation, [&](const Closure& held) { return held.voids(*admitted); });
  return {kClosureRumor, found ? Bytes(closures_[*found].record) : Bytes(), {}};
}

Rumor Verdicts::closure_over(const PublicKey& invitation, std::uint16_t number) const noexcept {
  const auto found = find_closure(invitation, [&](const Closure& held) { return held.covers(invitation, number); });
  return {kClosureRumor, found ? Bytes(closures_[*found].record) : Bytes(), {}};
}

void Verdicts::add(const Revocation& revocation, const Digest& digest, ByteVector record) {
  QUORUMOR_ASSERT(judge(revocation, digest) == Fit::news);
  const std::size_t number = revocations_.size();
  record.shrink_to_fit();
  revocations_.push_back({revocation.serial, revocation.at, digest, false, std::move(record)});
  by_digest_.emplace(half_of(digest), number);
  sum_.add(leaf(RumorKind::revocation, digest));
  const auto [at, first] = greatest_.try_emplace(revocation.id, number);
  if (!first && revocations_[at->second].serial < revocation.serial) at->second = number;
}

void Verdicts::add(const ForceLeave& f, ByteVector record) {
  QUORUMOR_ASSERT(judge(f) == Fit::news);
  std::size_t number = force_leaves_.size();
  if (const auto held = left_.find(f.id); held != left_.end()) {
    number = held->second;
  } else if (number >= kForceLeavesMax) {
    number = oldest_force_leave();
    left_.erase(force_leaves_[number].id);
  } else {
    force_leaves_.emplace_back();
  }
  HeldForceLeave& slot = force_leaves_[number];
  if (!slot.record.empty()) sum_.remove(force_leave_leaf(slot.record));
  record.shrink_to_fit();
  slot = {f.id, f.generation, f.at, std::move(record)};
  left_[f.id] = number;
  sum_.add(force_leave_leaf(slot.record));
}

void Verdicts::add(const Conviction& c, ByteVector proof) {
  QUORUMOR_ASSERT(judge(c) == Fit::news);
  const auto [at, first] = convicted_.try_emplace(c.id, convictions_.size());
  if (first) convictions_.emplace_back();
  HeldConviction& slot = convictions_[at->second];
  if (!first && !slot.of.is_invited) sum_.remove(conviction_leaf(slot.of));
  proof.shrink_to_fit();
  slot = {c, c.is_invited ? Serial{} : c.serial, std::move(proof)};
  if (!c.is_invited) sum_.add(conviction_leaf(c));
}

void Verdicts::add(const Copied& c, ByteVector proof) {
  QUORUMOR_ASSERT(judge(c) == Fit::news);
  const auto [at, first] = copied_.try_emplace(c.id, copies_.size());
  if (first) copies_.emplace_back();
  HeldCopy& slot = copies_[at->second];
  if (!first && !slot.of.is_invited) sum_.remove(copy_leaf(slot.of));
  proof.shrink_to_fit();
  slot = {c, std::move(proof)};
  if (!c.is_invited) sum_.add(copy_leaf(c));
}

Verdicts::Verdicts(Features of_term) : features_(of_term) {
  if (features_ != 0) sum_.add(features_leaf(features_));
}

void Verdicts::add(const FeatureOrder& order, ByteVector record) {
  QUORUMOR_ASSERT(judge(order) == Fit::news);
  if (features_ != 0) sum_.remove(features_leaf(features_));
  features_ |= order.features;
  sum_.add(features_leaf(features_));
  feature_orders_.push_back(std::move(record));
}

void Verdicts::note_credential(const NodeId& id, const PublicKey& key, Serial serial) noexcept {
  const auto held = convicted_.find(id);
  if (held == convicted_.end()) return;
  HeldConviction& conviction = convictions_[held->second];
  if (conviction.of.key == key) conviction.through = std::max(conviction.through, serial);
}

void Verdicts::note_endorsed(const Authorities& authorities) {
  if (endorsed_) sum_.remove(*endorsed_);
  endorsed_.reset();
  if (authorities.endorsed().empty()) return;
  ByteVector keys;
  if (!authorities.full()) {
    auto sorted = authorities.endorsed();
    std::sort(sorted.begin(), sorted.end());
    for (const PublicKey& key : sorted) keys.insert(keys.end(), key.begin(), key.end());
  }
  endorsed_ = leaf(RumorKind::endorsement, hash("quorumor endorsed", {keys}));
  sum_.add(*endorsed_);
}

std::size_t Verdicts::oldest_force_leave() const noexcept {
  const auto oldest = std::min_element(force_leaves_.begin(), force_leaves_.end(), [](const auto& a, const auto& b) {
    return std::tie(a.at, a.id) < std::tie(b.at, b.id);
  });
  return static_cast<std::size_t>(oldest - force_leaves_.begin());
}

Serial Verdicts::revoked_through(const NodeId& id) const noexcept {
  const auto found = greatest_.find(id);
  return found == greatest_.end() ? Serial{} : revocations_[found->second].serial;
}

Serial Verdicts::evicted_through(const NodeId& id) const noexcept {
  const auto held = convicted_.find(id);
  const Serial revoked = std::max(revoked_through(id), voided_.contains(id) ? kInvitedSerial : Serial{});
  return held == convicted_.end() ? revoked : std::max(revoked, convictions_[held->second].through);
}

bool Verdicts::is_evicted(const NodeId& id, const PublicKey& key, Serial serial) const noexcept {
  const auto held = convicted_.find(id);
  return is_evicted(id, serial) || (held != convicted_.end() && convictions_[held->second].of.key == key);
}

Generation Verdicts::force_left_through(const NodeId& id) const noexcept {
  const auto found = left_.find(id);
  return found == left_.end() ? Generation{} : force_leaves_[found->second].generation;
}

Generation Verdicts::copied_through(const NodeId& id) const noexcept {
  const auto found = copied_.find(id);
  return found == copied_.end() ? Generation{} : copies_[found->second].of.generation;
}

Rumor Verdicts::at(std::size_t number) const noexcept {
  if (number < revocations_.size()) return {RumorKind::revocation, revocations_[number].record, {}};
  number -= revocations_.size();
  if (number < force_leaves_.size()) return {RumorKind::force_leave, force_leaves_[number].record, {}};
  number -= force_leaves_.size();
  if (number < convictions_.size()) return {RumorKind::proof, convictions_[number].proof, {}};
  number -= convictions_.size();
  if (number < copies_.size()) return {RumorKind::proof, copies_[number].proof, {}};
  number -= copies_.size();
  if (number < feature_orders_.size()) return {RumorKind::features, feature_orders_[number], {}};
  number -= feature_orders_.size();
  if (number < closures_.size()) return {kClosureRumor, closures_[number].record, {}};
  number -= closures_.size();
  if (number < repeats_.size()) return {kRepeatRumor, repeats_[number].record, {}};
  return {kLatestAdmissionRumor, latest_[number - repeats_.size()].record, {}};
}

Rumor Verdicts::revocation_of(const NodeId& id) const noexcept {
  const auto found = greatest_.find(id);
  return found == greatest_.end() ? Rumor{RumorKind::revocation, {}, {}} : at(found->second);
}

Rumor Verdicts::force_leave_of(const NodeId& id) const noexcept {
  const auto found = left_.find(id);
  return found == left_.end() ? Rumor{RumorKind::force_leave, {}, {}} : at(revocations_.size() + found->second);
}

Rumor Verdicts::proof_of(const NodeId& id) const noexcept {
  const auto found = convicted_.find(id);
  return found == convicted_.end() ? Rumor{RumorKind::proof, {}, {}}
                                   : at(revocations_.size() + force_leaves_.size() + found->second);
}

Rumor Verdicts::eviction_of(const NodeId& id) const noexcept {
  if (revoked_through(id) == evicted_through(id)) return revocation_of(id);
  if (convicted_.contains(id) && proof_of(id).record.empty()) return {RumorKind::revocation, {}, {}};  // a ban
  const auto voided = voided_.find(id);
  if (voided == voided_.end() || convicted_.contains(id)) return proof_of(id);
  return {kClosureRumor, closures_[voided->second].record, {}};
}

Rumor Verdicts::revocation_by_digest(const NodeId& first_half) const noexcept {
  const auto found = by_digest_.find(first_half);
  return found == by_digest_.end() ? Rumor{RumorKind::revocation, {}, {}} : at(found->second);
}

bool Verdicts::knows(const Digest& revocation) const noexcept {
  const auto found = by_digest_.find(half_of(revocation));
  return found != by_digest_.end() && revocations_[found->second].digest == revocation;
}

void Verdicts::note_announced(std::span<const Digest> digests) noexcept {
  for (const Digest& d : digests) {
    if (knows(d)) revocations_[by_digest_.find(half_of(d))->second].announced = true;
  }
}

std::vector<Digest> Verdicts::unannounced(std::size_t most) const {
  std::vector<const HeldRevocation*> open;
  for (const HeldRevocation& r : revocations_) {
    if (!r.announced) open.push_back(&r);
  }
  std::sort(open.begin(), open.end(), [](const HeldRevocation* a, const HeldRevocation* b) {
    return std::tie(a->at, a->digest) > std::tie(b->at, b->digest);
  });
  open.resize(std::min(open.size(), most));
  std::vector<Digest> out;
  for (const HeldRevocation* r : open) out.push_back(r->digest);
  return out;
}

}  // namespace quorumor
