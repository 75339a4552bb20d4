#include "services/views/chain/view_change.h"

#include "base/assert.h"
#include "defense/quorum/committee.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

constexpr std::uint8_t kChangeVersion = 1;
constexpr std::size_t kRemovalBytes = 16 + 1;

// The item with this id in a list that is ascending by id; nullptr if there is none.
template <class Item>
const Item* find_item(const std::vector<Item>& items, const NodeId& id) noexcept {
  const auto found = std::ranges::lower_bound(items, id, {}, &Item::id);
  return found != items.end() && found->id == id ? &*found : nullptr;
}

// True if the change does something, and each of its items can be applied to `before`.
bool is_applicable_change(const AgreedView& before, const ViewChange& change) {
  if (change.added.empty() && change.removed.empty() && change.seed == before.seed) return false;
  if (before.number.count == std::numeric_limits<std::uint32_t>::max()) return false;
  for (const ViewMember& added : change.added) {
    const ViewMember* const listed = before.find(added.id);
    // Adding a listed member updates its entry. That must change something, and must keep the key.
    if (listed != nullptr && (listed->identity != added.identity || listed->is_same(added))) return false;
  }
  return std::ranges::all_of(change.removed, [&](const ViewRemoval& removal) {
    if (find_item(change.added, removal.id) != nullptr) return false;
    if (removal.reason == RemovalReason::retired && before.voting != Voting::named) return false;
    if (before.find(removal.id) != nullptr) return true;
    return ends_vote(removal.reason, before.voting) && before.find_retained(removal.id) != nullptr;
  });
}

// Where everybody votes, only signed departures lower the number of liars, and only as many voters are retained as
// that number needs.
void set_liars_and_trim_retained(const AgreedView& before, const ViewChange& change, AgreedView& next) {
  const auto departures =
      static_cast<std::size_t>(std::ranges::count_if(change.removed, is_signed_departure, &ViewRemoval::reason));
  next.liars =
      std::max(tolerated_liars(next.members.size(), next.beta_ppm), before.liars - std::min(before.liars, departures));
  // This never lengthens the list: each departure takes away one candidate and lowers the need by three.
  const std::size_t needed = 3 * next.liars + 1;
  next.retained.resize(needed - std::min(needed, next.members.size()));
}

}  // namespace

const char* to_string(RemovalReason reason) noexcept {
  switch (reason) {
    case RemovalReason::silent: return "silent";
    case RemovalReason::unstable: return "unstable";
    case RemovalReason::left: return "left";
    case RemovalReason::evicted: return "evicted";
    case RemovalReason::retired: return "retired";
  }
  return "unknown";
}

ByteVector encode_view_change(const ViewChange& change) {
  QUORUMOR_ASSERT(change.added.size() <= kViewChangeItemsMax && change.removed.size() <= kViewChangeItemsMax);
  std::size_t size = 1 + 32 + 2 + 2 + change.removed.size() * kRemovalBytes;
  for (const ViewMember& member : change.added) size += view_member_size(member);
  ByteVector encoded(size);
  Writer out(encoded);
  out.u8(kChangeVersion);
  out.raw(change.seed);
  out.u16(static_cast<std::uint16_t>(change.added.size()));
  for (const ViewMember& member : change.added) write_view_member(out, member);
  out.u16(static_cast<std::uint16_t>(change.removed.size()));
  for (const ViewRemoval& removal : change.removed) {
    out.raw(removal.id);
    out.u8(static_cast<std::uint8_t>(removal.reason));
  }
  QUORUMOR_ASSERT(out.finish().size() == size);
  return encoded;
}

std::optional<ViewChange> decode_view_change(Bytes encoded) {
  Reader in(encoded);
  if (in.u8() != kChangeVersion) return std::nullopt;
  ViewChange change{.seed = in.array<32>()};
  const std::size_t added = in.u16();
  if (added > kViewChangeItemsMax) return std::nullopt;
  for (std::size_t i = 0; i < added; ++i) {
    auto member = read_view_member(in);
    if (!member || (i > 0 && change.added.back().id >= member->id)) return std::nullopt;
    change.added.push_back(std::move(*member));
  }
  const std::size_t removed = in.u16();
  if (removed > kViewChangeItemsMax) return std::nullopt;
  for (std::size_t i = 0; i < removed; ++i) {
    const ViewRemoval removal{in.array<16>(), RemovalReason{in.u8()}};
    if (removal.reason < RemovalReason::silent || removal.reason > RemovalReason::retired) return std::nullopt;
    if (i > 0 && change.removed.back().id >= removal.id) return std::nullopt;
    change.removed.push_back(removal);
  }
  if (!in.finish()) return std::nullopt;
  return change;
}

Digest change_value(const AgreedView& before, Bytes encoded_change) noexcept {
  return hash("quorumor view change", {before.digest, encoded_change});
}

ViewPtr apply_change(const AgreedView& before, const ViewChange& change) {
  if (!is_applicable_change(before, change)) return nullptr;
  AgreedView next{.number = before.number.next(),
                  .previous = before.digest,
                  .seed = change.seed,
                  .beta_ppm = before.beta_ppm,
                  .next_rank = before.next_rank,
                  .voting = before.voting,
                  .lease = before.lease};
  next.members.reserve(before.members.size() + change.added.size());
  for (const ViewMember& member : before.members) {
    if (const ViewRemoval* const removal = find_item(change.removed, member.id)) {
      const bool keeps_vote = member.may_vote(next.voting) && !ends_vote(removal->reason, next.voting);
      if (keeps_vote) next.retained.push_back({member.id, member.identity});
    } else if (find_item(change.added, member.id) == nullptr) {
      next.members.push_back(member);
    }
  }
  const auto kept = static_cast<std::ptrdiff_t>(next.members.size());
  for (const ViewMember& added : change.added) {
    const ViewMember* const listed = before.find(added.id);
    next.members.emplace_back(added).rank = listed != nullptr ? listed->rank : next.next_rank++;
  }
  if (next.members.empty() || next.members.size() > kViewMembersMax) return nullptr;
  std::ranges::inplace_merge(next.members, next.members.begin() + kept, {}, &ViewMember::id);
  for (const ViewVoter& voter : before.retained) {
    if (find_item(change.removed, voter.id) == nullptr && next.find(voter.id) == nullptr)
      next.retained.push_back(voter);
  }

  if (next.voting == Voting::named) {
    next.liars = tolerated_liars(next.candidates(), next.beta_ppm);
    const bool is_possible = next.candidates() > 0 && next.members.size() + next.retained.size() <= kViewMembersMax;
    return is_possible ? seal_view(std::move(next)) : nullptr;
  }
  set_liars_and_trim_retained(before, change, next);
  return seal_view(std::move(next));
}

}  // namespace quorumor
