#include "node/io/store/old_formats/first_snapshot.h"

#include "base/magics.h"
#include "crypto/primitives/container.h"

namespace quorumor {
namespace {

bool read_first_members(Reader& r, std::vector<SnapshotRecord>& out) {
  const std::size_t count = r.u32();
  if (count > kSnapshotMembersMax) return false;
  for (std::size_t i = 0; i < count && !r.failed(); ++i) {
    SnapshotRecord& record = out.emplace_back();
    record.credential = to_vector(r.bytes16());
    record.core = to_vector(r.bytes16());
    record.body = to_vector(r.bytes16());
    if (record.credential.size() + record.core.size() + record.body.size() > kSnapshotRecordMax) return false;
  }
  return !r.failed();
}

// A window records which events of one sender (the origin) this node has delivered. `seen` has one bit for each of the
// 1,024 sequence numbers up to `newest`. Events before `from` were not accepted.
bool read_first_windows(Reader& r, std::vector<SnapshotWindow>& out) {
  const std::size_t count = r.u32();
  if (count > kSnapshotWindowsMax) return false;
  for (std::size_t i = 0; i < count && !r.failed(); ++i) {
    SnapshotWindow& saved = out.emplace_back();
    saved.origin = r.array<16>();
    saved.generation.value = r.u64();
    saved.window.from.value = r.u64();
    saved.window.newest.value = r.u64();
    static_assert(EventWindow::kWords == 16, "QSNAP2 stores 16 words");
    for (std::uint64_t& word : saved.window.seen) word = r.u64();
  }
  return !r.failed();
}

}  // namespace

bool is_first_snapshot(Bytes bytes) noexcept { return as_text(bytes).starts_with(kFirstSnapshotMagic); }

Result<Snapshot, SnapshotError> decode_first_snapshot(const ClusterId& cluster, Bytes bytes) {
  // The reader checks the final hash, for which the text is the domain separator.
  ContainerReader r(bytes, "quorumor snapshot");
  if (r.left() < sizeof(ClusterId)) return SnapshotError::damaged;
  if (r.magic() != kFirstSnapshotMagic) return SnapshotError::other_layout;
  if (r.array<32>() != cluster) return SnapshotError::wrong_cluster;
  Snapshot out;
  out.live_peak = r.u32();  // the recent peak number of live members, which sizes the death quorum
  const bool is_whole = read_first_members(r, out.members) && read_first_windows(r, out.windows) && r.finish();
  if (!is_whole) return SnapshotError::damaged;
  return out;
}

Result<MemberLog, SnapshotError> decode_stored_members(const ClusterId& cluster, Bytes bytes) {
  if (!is_first_snapshot(bytes)) return decode_members(cluster, bytes);
  auto snapshot = decode_first_snapshot(cluster, bytes);
  if (!snapshot) return snapshot.error();
  return MemberLog{std::move(snapshot).value()};
}

}  // namespace quorumor
