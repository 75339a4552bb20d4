#include "membership/table/snapshot.h"

#include "base/assert.h"
#include "base/magics.h"
#include "crypto/primitives/container.h"
#include "wire/records.h"

namespace quorumor {
namespace {

constexpr std::string_view kSnapshotDomain = "quorumor snapshot";
constexpr std::size_t kHeaderBytes = 32 + 4 + 4 + 1 + 4;

std::size_t content_bytes(const SnapshotRecord& record) noexcept {
  return record.credential.size() + record.core.size() + record.body.size();
}

void write_window(Writer& w, const SnapshotWindow& window) noexcept {
  w.raw(window.origin);
  w.u64(window.generation.value);
  w.u64(window.window.from.value);
  w.u64(window.window.newest.value);
  for (const std::uint64_t word : window.window.seen) w.u64(word);
}

void write_floor(Writer& w, const Floor& floor) noexcept {
  w.raw(floor.id);
  w.u64(floor.at.serial.value);
  w.u64(floor.at.generation.value);
  w.u64(floor.at.incarnation.value);
  w.i64(unix_millis(floor.until));
}

Floor read_floor(Reader& r) noexcept {
  Floor out;
  out.id = r.array<16>();
  out.at.serial.value = r.u64();
  out.at.generation.value = r.u64();
  out.at.incarnation.value = r.u64();
  out.until = wall_from_millis(r.i64());
  return out;
}

bool is_valid_time(WallTime at) noexcept { return at >= WallTime{} && at <= kRecordTimeMax; }

bool read_gone(Reader& r, std::optional<SnapshotRecord::Gone>& out) {
  const std::uint8_t state = r.u8();
  const WallTime since = wall_from_millis(r.i64());
  if (state == 0) return since == WallTime{};
  if (state < static_cast<std::uint8_t>(MemberState::unreachable)) return false;
  if (state > static_cast<std::uint8_t>(MemberState::evicted) || !is_valid_time(since)) return false;
  out = SnapshotRecord::Gone{static_cast<MemberState>(state), since};
  return true;
}

void write_absences(Writer& w, const StoredAbsences& absences) noexcept {
  w.u8(static_cast<std::uint8_t>(absences.size()));
  for (const StoredAbsence& group : absences) {
    w.u16(group.members);
    w.u16(group.seconds_left);
    w.u8(static_cast<std::uint8_t>(group.kind));
  }
}

bool read_absences(Reader& r, StoredAbsences& out) {
  const std::size_t count = r.u8();
  if (count == 0 || count > kStoredAbsencesMax) return false;
  out.resize(count);
  for (StoredAbsence& group : out) {
    group.members = r.u16();
    group.seconds_left = r.u16();
    group.kind = static_cast<StoredAbsence::Kind>(r.u8());
    if (group.kind > StoredAbsence::Kind::released) return false;
  }
  return true;
}

SnapshotWindow read_window(Reader& r) noexcept {
  SnapshotWindow out;
  out.origin = r.array<16>();
  out.generation.value = r.u64();
  out.window.from.value = r.u64();
  out.window.newest.value = r.u64();
  for (std::uint64_t& word : out.window.seen) word = r.u64();
  return out;
}

}  // namespace

ByteVector encode_snapshot(const ClusterId& cluster, const Snapshot& snapshot) {
  QUORUMOR_ASSERT(snapshot.members.size() <= kSnapshotMembersMax);
  QUORUMOR_ASSERT(snapshot.floors.size() <= Floors::kMost);
  QUORUMOR_ASSERT(snapshot.windows.size() <= kSnapshotWindowsMax);
  std::size_t size = kHeaderBytes + snapshot.anchors.size() * sizeof(NodeId) + 2 * sizeof(std::uint32_t) +
                     snapshot.floors.size() * kSnapshotFloor + snapshot.windows.size() * kSnapshotWindow;
  for (const SnapshotRecord& record : snapshot.members) {
    QUORUMOR_ASSERT(content_bytes(record) <= kSnapshotRecordMax);
    size += content_bytes(record) + 3 * sizeof(std::uint16_t) + sizeof(std::uint8_t) + sizeof(std::uint64_t);
  }
  const ByteVector events = snapshot.events ? encode_event_snapshot(*snapshot.events) : ByteVector{};
  size += events.size();
  QUORUMOR_ASSERT(snapshot.absences.size() <= kStoredAbsencesMax);
  const bool has_absences = !snapshot.absences.empty();
  if (has_absences) size += 1 + (2 * sizeof(std::uint16_t) + 1) * snapshot.absences.size();

  ByteVector out(size + kContainerOverhead);
  ContainerWriter w(out, has_absences ? kSnapshotMagicWithAbsences : kSnapshotMagic);
  w.raw(cluster);
  w.u32(snapshot.live_peak);
  w.u32(snapshot.heard_peak);
  if (has_absences) write_absences(w, snapshot.absences);
  w.u8(static_cast<std::uint8_t>(snapshot.anchors.size()));
  for (const NodeId& id : snapshot.anchors) w.raw(id);
  w.u32(static_cast<std::uint32_t>(snapshot.members.size()));
  for (const SnapshotRecord& record : snapshot.members) {
    w.bytes16(record.credential);
    w.bytes16(record.core);
    w.bytes16(record.body);
    w.u8(record.gone ? static_cast<std::uint8_t>(record.gone->state) : 0);
    w.i64(record.gone ? unix_millis(record.gone->since) : 0);
  }
  w.u32(static_cast<std::uint32_t>(snapshot.floors.size()));
  for (const Floor& floor : snapshot.floors) write_floor(w, floor);
  w.u32(static_cast<std::uint32_t>(snapshot.windows.size()));
  for (const SnapshotWindow& window : snapshot.windows) write_window(w, window);
  w.raw(events);
  out.resize(w.close(kSnapshotDomain));
  return out;
}

Result<Snapshot, SnapshotError> decode_snapshot(const ClusterId& cluster, Bytes bytes) {
  ContainerReader r(bytes, kSnapshotDomain);
  if (r.left() < kHeaderBytes) return SnapshotError::damaged;
  const bool has_absences = r.magic() == kSnapshotMagicWithAbsences;
  if (!has_absences && r.magic() != kSnapshotMagic) return SnapshotError::other_layout;
  if (r.array<32>() != cluster) return SnapshotError::wrong_cluster;

  Snapshot out;
  out.live_peak = r.u32();
  out.heard_peak = r.u32();
  if (has_absences && !read_absences(r, out.absences)) return SnapshotError::damaged;
  const std::size_t anchors = r.u8();
  if (anchors > kAnchorsMax) return SnapshotError::damaged;
  for (std::size_t i = 0; i < anchors; ++i) out.anchors.push_back(r.array<16>());
  const std::size_t count = r.u32();
  if (count > kSnapshotMembersMax) return SnapshotError::damaged;
  for (std::size_t i = 0; i < count && !r.failed(); ++i) {
    SnapshotRecord record;
    record.credential = to_vector(r.bytes16());
    record.core = to_vector(r.bytes16());
    record.body = to_vector(r.bytes16());
    if (content_bytes(record) > kSnapshotRecordMax || !read_gone(r, record.gone)) return SnapshotError::damaged;
    out.members.push_back(std::move(record));
  }
  const std::size_t floors = r.u32();
  if (floors > Floors::kMost) return SnapshotError::damaged;
  for (std::size_t i = 0; i < floors && !r.failed(); ++i) {
    out.floors.push_back(read_floor(r));
    if (!is_valid_time(out.floors.back().until)) return SnapshotError::damaged;
  }
  const std::size_t windows = r.u32();
  if (windows > kSnapshotWindowsMax) return SnapshotError::damaged;
  for (std::size_t i = 0; i < windows && !r.failed(); ++i) out.windows.push_back(read_window(r));
  if (!r.failed() && r.left() > 0) {
    out.events = decode_event_snapshot(r.raw(r.left()));
    if (!out.events) return SnapshotError::damaged;
  }
  if (!r.finish()) return SnapshotError::damaged;
  return out;
}

}  // namespace quorumor
