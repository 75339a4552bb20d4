#include "services/state/state_image.h"

#include "base/magics.h"
#include "base/utf8.h"
#include "crypto/primitives/container.h"

#include <algorithm>
#include <map>

namespace quorumor {
namespace {

constexpr std::uint32_t kTombstoneSize = 0xffff'ffff;
constexpr std::string_view kStateFileDomain = "quorumor state file";

std::shared_ptr<const StateEntry> make_entry(std::string_view key, std::uint64_t version, Payload value) {
  ByteArray<8 + 1 + 1> fixed{};
  Writer writer(fixed);
  writer.u64(version);
  writer.u8(value ? 1 : 0);
  writer.u8(static_cast<std::uint8_t>(key.size()));
  const Digest digest = hash("quorumor state entry", {fixed, as_bytes(key), bytes_of(value)});
  return std::make_shared<const StateEntry>(StateEntry{std::string(key), version, std::move(value), digest});
}

bool is_same_value(const Payload& a, const Payload& b) noexcept { return a == b || (a && b && *a == *b); }

void write_state_entry(Writer& writer, const StateEntry& entry) {
  writer.u64(entry.version);
  writer.bytes8(as_bytes(entry.key));
  writer.u32(entry.value ? static_cast<std::uint32_t>(entry.value->size()) : kTombstoneSize);
  writer.raw(bytes_of(entry.value));
}

}  // namespace

bool is_state_key(std::string_view key) noexcept {
  return !key.empty() && key.size() <= kStateKeyMax && key.find_first_of(" \t\n") == std::string_view::npos &&
         is_printable_utf8(key);
}

Digest StateImage::root() const {
  ByteVector hash_input(8 + (entries_.size() + (checks_ ? 1 : 0)) * sizeof(Digest));
  Writer writer(hash_input);
  writer.u64(floor_);
  if (checks_) writer.raw(checks_->digest);
  for (const auto& entry : entries_) writer.raw(entry->digest);
  return hash("quorumor state root", {hash_input});
}

Payload StateImage::find(std::string_view key) const {
  const auto is_before = [key](const auto& entry) { return entry->key < key; };
  const auto found = std::partition_point(entries_.begin(), entries_.end(), is_before);
  return found != entries_.end() && (*found)->key == key ? (*found)->value : nullptr;
}

StateImage StateImage::with_checks(Payload checks) const {
  StateImage image = *this;
  image.checks_ = checks ? make_entry(/*key=*/{}, /*version=*/0, std::move(checks)) : nullptr;
  return image;
}

// Of two entries with one key, set_union takes that of the first range.
StateImage::Entries StateImage::merged(const Entries& newer) const {
  Entries all;
  all.reserve(entries_.size() + newer.size());
  std::set_union(newer.begin(), newer.end(), entries_.begin(), entries_.end(), std::back_inserter(all),
                 [](const auto& a, const auto& b) { return a->key < b->key; });
  return all;
}

// Builds an image from sorted entries, without the tombstones up to version `floor`.
StateImage StateImage::make(Entries entries, std::uint64_t floor) {
  std::erase_if(entries, [floor](const auto& entry) { return !entry->value && entry->version <= floor; });
  StateImage image;
  image.floor_ = image.last_ = floor;
  for (const auto& entry : entries) {
    image.last_ = std::max(image.last_, entry->version);
    if (!entry->value) continue;
    ++image.keys_;
    image.size_ += entry->key.size() + entry->value->size();
  }
  image.entries_ = std::move(entries);
  return image;
}

StateImage StateImage::changed(std::span<const StateChange> changes, std::uint64_t version) const {
  std::map<std::string_view, Payload> wanted;
  for (const StateChange& change : changes) wanted[change.key] = change.value;
  Entries newer;
  for (const auto& [key, value] : wanted) {
    if (!is_same_value(find(key), value)) newer.push_back(make_entry(key, ++version, value));
  }
  Entries all = merged(newer);
  // The floor rises until only the newest kStateTombstonesMax tombstones are above it.
  std::vector<std::uint64_t> deleted_at;
  for (const auto& entry : all) {
    if (!entry->value) deleted_at.push_back(entry->version);
  }
  std::ranges::sort(deleted_at, std::greater{});
  return make(std::move(all), deleted_at.size() > kStateTombstonesMax ? deleted_at[kStateTombstonesMax] : floor_);
}

std::vector<StateChange> StateImage::changes_to(const StateImage& next) const {
  std::vector<StateChange> changes;
  auto old_entry = entries_.begin();
  auto new_entry = next.entries_.begin();
  while (old_entry != entries_.end() || new_entry != next.entries_.end()) {
    // Both lists are sorted. The next key is only in this image (order < 0), only in `next` (> 0), or in both (0).
    const int order = old_entry == entries_.end()        ? 1
                      : new_entry == next.entries_.end() ? -1
                                                         : (*old_entry)->key.compare((*new_entry)->key);
    const Payload none;
    const Payload& before = order <= 0 ? (*old_entry)->value : none;
    const Payload& after = order >= 0 ? (*new_entry)->value : none;
    if (!is_same_value(before, after)) changes.push_back({(order <= 0 ? *old_entry : *new_entry)->key, after});
    if (order <= 0) ++old_entry;
    if (order >= 0) ++new_entry;
  }
  return changes;
}

// The lowest start that selects the same entries as `after`. So if one key changes again and again, a member that has
// missed some changes can still use the next delta.
std::uint64_t StateImage::start_of(std::uint64_t after) const noexcept {
  if (after < floor_ || after > last_) return 0;
  std::uint64_t start = floor_;
  for (const auto& entry : entries_) {
    if (entry->version <= after) start = std::max(start, entry->version);
  }
  return start;
}

std::size_t StateImage::delta_size(std::uint64_t after) const noexcept {
  const std::uint64_t start = start_of(after);
  std::size_t size = kStateDeltaOverhead + (checks_ ? kStateEntryOverhead + checks_->value->size() : 0);
  for (const auto& entry : entries_) {
    if (entry->version > start) size += kStateEntryOverhead + entry->key.size() + bytes_of(entry->value).size();
  }
  return size;
}

ByteVector StateImage::delta(std::uint64_t after) const {
  const std::uint64_t start = start_of(after);
  ByteVector out(delta_size(after));
  Writer writer(out);
  writer.u64(start);
  writer.u64(floor_);
  if (checks_) write_state_entry(writer, *checks_);
  for (const auto& entry : entries_) {
    if (entry->version > start) write_state_entry(writer, *entry);
  }
  return out;
}

std::optional<StateImage> StateImage::patched(Bytes delta) const {
  Reader reader(delta);
  const std::uint64_t start = reader.u64();
  const std::uint64_t floor = reader.u64();
  if (reader.failed() || start > last_ || delta.size() > state_delta_max(kStateSizeMax)) return std::nullopt;
  Entries newer;
  std::shared_ptr<const StateEntry> checks;
  while (reader.left() > 0) {
    const std::uint64_t version = reader.u64();
    const std::string_view key = as_text(reader.bytes8());
    const std::uint32_t size = reader.u32();
    const Bytes value = reader.raw(size == kTombstoneSize ? 0 : size);
    // Only the first entry may be the results of the health checks, which have the empty key and no version.
    const bool is_first = newer.empty() && !checks;
    if (is_first && key.empty() && version == 0 && size <= kCheckResultsSizeMax && !reader.failed()) {
      checks = make_entry(/*key=*/{}, /*version=*/0, make_payload(value));
      continue;
    }
    const bool is_in_order = newer.empty() || newer.back()->key < key;
    if (reader.failed() || version <= start || !is_state_key(key) || !is_in_order) return std::nullopt;
    if (newer.size() == kStateKeysMax + kStateTombstonesMax) return std::nullopt;
    newer.push_back(make_entry(key, version, size == kTombstoneSize ? nullptr : make_payload(value)));
  }
  StateImage image = make(start == 0 ? std::move(newer) : merged(newer), floor);
  image.checks_ = std::move(checks);
  const std::size_t tombstones = image.entries_.size() - image.keys_;
  if (image.keys_ > kStateKeysMax || tombstones > kStateTombstonesMax || image.size_ > kStateSizeMax) {
    return std::nullopt;
  }
  return image;
}

std::optional<std::uint64_t> state_delta_start(Bytes delta) noexcept {
  if (delta.size() < kStateDeltaOverhead) return std::nullopt;
  return load_le<std::uint64_t>(delta.data());
}

ByteVector encode_state_file(const ClusterId& cluster, const StateImage& image) {
  const ByteVector all = image.delta(/*after=*/0);
  ByteVector out(kContainerOverhead + cluster.size() + all.size());
  ContainerWriter writer(out, kStateMagic);
  writer.raw(cluster);
  writer.raw(all);
  writer.close(kStateFileDomain);
  return out;
}

std::optional<StateImage> decode_state_file(const ClusterId& cluster, Bytes file) {
  ContainerReader reader(file, kStateFileDomain);
  if (reader.magic() != kStateMagic || !equal(reader.raw(cluster.size()), cluster)) return std::nullopt;
  return StateImage{}.patched(reader.raw(reader.left()));
}

}  // namespace quorumor
