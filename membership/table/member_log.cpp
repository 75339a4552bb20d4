#include "membership/table/member_log.h"

#include "base/codec.h"
#include "base/magics.h"

#include <boost/unordered/unordered_flat_set.hpp>

#include <algorithm>
#include <optional>

namespace quorumor {
namespace {

bool begins_with(Bytes bytes, std::string_view magic) noexcept {
  return bytes.size() >= magic.size() && equal(bytes.first(magic.size()), as_bytes(magic));
}

ByteVector encode_piece(std::string_view magic, const ClusterId& cluster, const Snapshot& snapshot) {
  const ByteVector content = encode_snapshot(cluster, snapshot);
  ByteVector out(kPieceHead + content.size());
  Writer w(out);
  w.raw(as_bytes(magic));
  w.u32(static_cast<std::uint32_t>(content.size()));
  w.raw(content);
  return out;
}

// The content of the piece that these bytes begin with; they end behind it then.
std::optional<Bytes> take_piece(Bytes& from, std::string_view magic) noexcept {
  if (!begins_with(from, magic)) return std::nullopt;
  Reader r(from);
  r.raw(magic.size());
  const Bytes content = r.raw(r.u32());
  if (r.failed()) return std::nullopt;
  from = from.last(r.left());
  return content;
}

// A credential's id lies behind its version.
NodeId id_of(const SnapshotRecord& record) noexcept {
  Reader r(record.credential);
  r.u8();
  return r.array<16>();
}

// From the newest piece back: what a later one has told of is passed over.
Snapshot merge(std::vector<Snapshot>& pieces) {
  Snapshot out;
  out.live_peak = pieces.back().live_peak;
  out.heard_peak = pieces.back().heard_peak;
  out.absences = pieces.back().absences;
  out.anchors = pieces.back().anchors;
  boost::unordered_flat_set<NodeId, IdHash> told;
  for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) {
    std::vector<NodeId> here;
    for (auto m = piece->members.rbegin(); m != piece->members.rend(); ++m) {
      here.push_back(id_of(*m));
      if (!told.contains(here.back())) out.members.push_back(std::move(*m));
    }
    for (const Floor& floor : piece->floors) {
      here.push_back(floor.id);
      if (!told.contains(floor.id)) out.floors.push_back(floor);
    }
    for (const SnapshotWindow& window : piece->windows) {
      if (!told.contains(window.origin)) out.windows.push_back(window);
    }
    told.insert(here.begin(), here.end());
  }
  std::vector<EventSnapshot> events;
  for (Snapshot& piece : pieces) {
    if (piece.events) events.push_back(std::move(*piece.events));
  }
  if (!events.empty()) out.events = merge_events(std::move(events));
  std::reverse(out.members.begin(), out.members.end());  // in the order in which they were written
  return out;
}

}  // namespace

ByteVector encode_members(const ClusterId& cluster, const Snapshot& whole) {
  return encode_piece(kMemberLogMagic, cluster, whole);
}
ByteVector encode_member_change(const ClusterId& cluster, const Snapshot& change) {
  return encode_piece(kMemberChangeMagic, cluster, change);
}
bool is_member_change(Bytes bytes) noexcept { return begins_with(bytes, kMemberChangeMagic); }

Result<MemberLog, SnapshotError> decode_members(const ClusterId& cluster, Bytes file) {
  Bytes left = file;
  const auto first = take_piece(left, kMemberLogMagic);
  if (!first) return SnapshotError::damaged;
  std::vector<Snapshot> pieces;
  BOOST_OUTCOME_TRY(auto whole, decode_snapshot(cluster, *first));
  pieces.push_back(std::move(whole));
  MemberLog out;
  while (!left.empty()) {
    out.lost = left.size();
    const auto content = take_piece(left, kMemberChangeMagic);
    auto change = content ? decode_snapshot(cluster, *content) : SnapshotError::damaged;
    if (!change) break;
    pieces.push_back(std::move(change).value());
    out.lost = 0;
  }
  out.snapshot = merge(pieces);
  // Each piece is within its bounds, but all together may be beyond them. The newest stay.
  const auto limit = [](auto& list, std::size_t most) {
    if (list.size() > most) list.erase(list.begin(), list.end() - static_cast<std::ptrdiff_t>(most));
  };
  limit(out.snapshot.members, kSnapshotMembersMax);
  limit(out.snapshot.floors, Floors::kMost);
  limit(out.snapshot.windows, kSnapshotWindowsMax);
  return out;
}

}  // namespace quorumor
