// An *image* is one version of a member's keys and values. A *delta* has the entries that have changed since an earlier
// version, its *start*. The *root* is the hash of an image, which the owner signs (docs/protocol/data.md).
//
// Each entry has the version that last changed it, and a deleted key stays as a tombstone. So any holder of an image
// can produce the delta for any older version, back to `floor`. The root commits to all of it. Pure; entries are shared
// between images and never change.
//
// The results of the owner's health checks are one more entry, under the empty key, which no application can use. They
// belong to a process and not to its file, so they have no version, are in every delta, and count towards no limit.
#pragma once

#include "crypto/identity/cluster.h"
#include "crypto/primitives/hash.h"
#include "membership/parts/results/output.h"
#include "services/state/check_results.h"
#include "services/state/state_change.h"

#include <memory>
#include <optional>

namespace quorumor {

// The protocol fixes these limits.
inline constexpr std::size_t kStateKeyMax = 255;                    // bytes
inline constexpr std::size_t kStateKeysMax = 1024;                  // without tombstones
inline constexpr std::size_t kStateTombstonesMax = 128;             // the oldest are dropped
inline constexpr std::size_t kStateSizeMax = std::size_t{1} << 20;  // bytes of keys and values

inline constexpr std::size_t kStateDeltaOverhead = 8 + 8;      // start, floor
inline constexpr std::size_t kStateEntryOverhead = 8 + 1 + 4;  // version, key length, value length

// The longest delta of a state with `size` bytes of keys and values.
constexpr std::size_t state_delta_max(std::size_t size) noexcept {
  return kStateDeltaOverhead + size + kStateKeysMax * kStateEntryOverhead +
         kStateTombstonesMax * (kStateEntryOverhead + kStateKeyMax) + kStateEntryOverhead + kCheckResultsSizeMax;
}
// The 128 bytes leave room for the file's magic, cluster id and checksum.
inline constexpr std::size_t kStateFileMax = state_delta_max(kStateSizeMax) + 128;

// 1 to kStateKeyMax bytes of UTF-8 without spaces and control characters.
bool is_state_key(std::string_view key) noexcept;

struct StateEntry {
  std::string key{};
  std::uint64_t version = 0;
  Payload value{};  // null: a tombstone
  Digest digest{};  // the hash of the fields above, kept so that a new root hashes no value again
};

class StateImage {
 public:
  using Entries = std::vector<std::shared_ptr<const StateEntry>>;

  const Entries& entries() const noexcept { return entries_; }  // sorted by key, with tombstones
  std::uint64_t last() const noexcept { return last_; }         // the version of the newest change
  std::size_t size() const noexcept { return size_; }           // bytes of keys and values, without tombstones
  std::size_t keys() const noexcept { return keys_; }           // without tombstones
  Digest root() const;
  Payload find(std::string_view key) const;                                       // null if the key is absent
  Payload checks() const noexcept { return checks_ ? checks_->value : nullptr; }  // as encoded; null if there are none
  // Requires: at most kCheckResultsSizeMax bytes, or null.
  StateImage with_checks(Payload checks) const;

  // Applies the owner's changes; of two for one key the later counts. Each effective change gets the next version
  // after `version`. The result may exceed the limits. Requires: valid keys; version >= last().
  StateImage changed(std::span<const StateChange> changes, std::uint64_t version) const;
  // The keys whose values differ in `next`, sorted.
  std::vector<StateChange> changes_to(const StateImage& next) const;

  // The delta for a holder of version `after`. It has all entries if `after` is 0, or if no delta can start there.
  ByteVector delta(std::uint64_t after) const;
  std::size_t delta_size(std::uint64_t after) const noexcept;
  // Empty if the delta is malformed, starts after last(), or leads to an image that exceeds the protocol's limits.
  // The caller compares the root.
  std::optional<StateImage> patched(Bytes delta) const;

 private:
  std::uint64_t start_of(std::uint64_t after) const noexcept;
  Entries merged(const Entries& newer) const;
  static StateImage make(Entries entries, std::uint64_t floor);

  Entries entries_;
  std::shared_ptr<const StateEntry> checks_;
  std::uint64_t floor_ = 0;  // tombstones up to this version are dropped
  std::uint64_t last_ = 0;
  std::size_t size_ = 0;
  std::size_t keys_ = 0;
};

// The version after which a delta starts; 0 if it has all entries. Empty if it is too short to be a delta.
std::optional<std::uint64_t> state_delta_start(Bytes delta) noexcept;

// The file `state`: "QSTAT1" | cluster id | the delta from 0 | checksum
ByteVector encode_state_file(const ClusterId& cluster, const StateImage& image);
// Empty if the file is damaged or belongs to another cluster.
std::optional<StateImage> decode_state_file(const ClusterId& cluster, Bytes file);

}  // namespace quorumor
