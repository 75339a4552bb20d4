// What is remembered of the members across a restart, and which part of it to write.
#include "membership/table/floor_record.h"
#include "node/core/impl.h"

#include <algorithm>

namespace quorumor {
namespace {

// Not cryptographic: a member that finds a collision only has its own older record remembered.
struct Hash {
  std::uint64_t value = 0x9e3779b97f4a7c15;
  void add(std::uint64_t word) noexcept {
    value = (value ^ word) * 0xff51afd7ed558ccd;
    value ^= value >> 32;
  }
  void add(Bytes bytes) noexcept {
    add(bytes.size());
    for (; bytes.size() >= 8; bytes = bytes.subspan(8)) add(load_le<std::uint64_t>(bytes.data()));
    for (const std::byte b : bytes) add(std::to_integer<std::uint64_t>(b));
  }
  // A signed record ends with its signature, which differs whenever the content does.
  void add_signed(Bytes record) noexcept { add(record.last(std::min<std::size_t>(record.size(), 8))); }
};

// Adds the records that are kept with the snapshot's floors, as far as the members leave room: those that expire
// last. They go first, because a reader of too many records drops the first ones (member_log.cpp).
void remember_kept_credentials(const Floors& floors, Snapshot& in) {
  std::vector<Floor> chosen = in.floors;
  std::erase_if(chosen, [&](const Floor& floor) { return floors.credential_of(floor.id).empty(); });
  std::sort(chosen.begin(), chosen.end(),
            [](const Floor& a, const Floor& b) { return a.until != b.until ? a.until < b.until : a.id < b.id; });
  const std::size_t room = kSnapshotMembersMax - in.members.size();
  std::vector<SnapshotRecord> records;
  for (const Floor& floor : std::span(chosen).last(std::min(room, chosen.size()))) {
    records.push_back(floor_record(floors.credential_of(floor.id), floors.core_of(floor.id)));
  }
  in.members.insert(in.members.begin(), std::make_move_iterator(records.begin()),
                    std::make_move_iterator(records.end()));
}

}  // namespace

// The next process would not ask what a gone member has sent, so the member counts as present until that is settled.
std::optional<SnapshotRecord::Gone> NodeCore::Impl::stored_as_gone(const Member& member) const {
  const auto gone = reaper.gone(member);
  return gone && !events.may_owe_notice_of(member) ? gone : std::nullopt;
}

void NodeCore::Impl::remember(const Member& member, Snapshot& in) const {
  in.members.push_back({member.credential->record, member.core ? to_vector(member.core->record) : ByteVector{},
                        member.body ? member.body->record : ByteVector{}, stored_as_gone(member)});
}

// What waits to be in force is taken again behind what is (membership/table/renewal.h). It is no part of a claim: where
// a snapshot has no room for it, its owner or the next sync brings it.
void NodeCore::Impl::remember_renewal(const Member& member, Snapshot& in) const {
  if (member.renewal() == nullptr || in.members.size() >= kSnapshotMembersMax) return;
  in.members.push_back({member.renewal()->record, {}, {}, {}});
}

std::uint64_t NodeCore::Impl::hash_of(const Member& member) const {
  Hash out;
  out.add_signed(member.credential->record);
  if (member.renewal() != nullptr) out.add_signed(member.renewal()->record);
  if (member.core) out.add_signed(member.core->record);
  if (member.body) out.add(member.body->record);
  if (const auto gone = stored_as_gone(member)) {
    out.add(static_cast<std::uint64_t>(gone->state));
    out.add(static_cast<std::uint64_t>(unix_millis(gone->since)));
  }
  return out.value;
}

// What each piece says anew.
Snapshot NodeCore::Impl::snapshot_head() const {
  Snapshot out;
  out.live_peak = static_cast<std::uint32_t>(std::min<std::size_t>(state.basis(), kLinksMax));
  out.heard_peak = static_cast<std::uint32_t>(state.census.most_heard());
  out.absences = transitions.standing().stored_absences();
  out.anchors = anchors.ids();
  return out;
}

Snapshot NodeCore::Impl::snapshot() const {
  Snapshot out = snapshot_head();
  out.members.reserve(state.table.size());
  out.floors = state.floors.all();
  out.events = events.save(true);
  for (const auto& m : state.table.all()) remember(*m, out);
  for (const auto& m : state.table.all()) remember_renewal(*m, out);
  remember_kept_credentials(state.floors, out);
  return out;
}

// Empty if the disk has everything.
ByteVector NodeCore::Impl::next_members() {
  Snapshot change = snapshot_head();
  const bool is_new_head = std::exchange(writer.head, change) != change;
  change.floors = std::exchange(writer.floors, {});
  change.events = events.save(false);
  const bool is_first = writer.whole_bytes == 0;
  for (const auto& m : state.table.all()) {
    const std::uint64_t now = hash_of(*m);
    std::uint64_t& written = writer.hashes.own(*m);
    if (std::exchange(written, now) == now || is_first) continue;
    remember(*m, change);
    remember_renewal(*m, change);
    // A member without a claim may still have a floor, which its new record would replace on disk.
    if (const Floor* const floor = state.floors.find(m->id())) change.floors.push_back(*floor);
  }
  const bool is_news = !change.members.empty() || !change.floors.empty() || !change.events->empty() || is_new_head;
  if (!is_first && !is_news) return {};
  const bool is_small = change.members.size() <= kSnapshotMembersMax / 2 && change.floors.size() <= Floors::kMost;
  if (!is_first && is_small) {
    remember_kept_credentials(state.floors, change);
    ByteVector piece = encode_member_change(state.cluster, change);
    writer.change_bytes += piece.size();
    if (writer.change_bytes <= std::max(writer.whole_bytes, kChangesLeast)) return piece;
  }
  ByteVector whole = encode_members(state.cluster, snapshot());
  writer.whole_bytes = whole.size();
  writer.change_bytes = 0;
  return whole;
}

}  // namespace quorumor
