// The ring's bytes (layout: keyring.h). Apart from what a ring does, because it is the one place where the parts that a
// disk gives back are checked against each other.
#include "base/magics.h"
#include "crypto/keys/keyring.h"

#include "crypto/primitives/container.h"

#include <algorithm>
#include <array>
#include <tuple>

namespace quorumor {
namespace {

constexpr std::string_view kRingDomain = "quorumor ring";

}  // namespace

struct KeyringCodec {
  static void write_entry(Writer& w, const Keyring::Entry& entry) noexcept {
    w.bytes16(entry.announcement.content);
    w.raw(entry.announcement.signature);
    w.bytes16(entry.signer);
    w.u8(entry.has_key() ? 1 : 0);
    if (entry.has_key()) w.raw(entry.key.key.bytes());
  }

  static bool read_announcement(Reader& r, AnnouncementKind kind, SignedAnnouncement& out, ByteVector& signer) {
    out.content = to_vector(r.bytes16());
    out.signature = r.array<64>();
    signer = to_vector(r.bytes16());
    if (r.failed() || signer.size() > kSignerBytesMax) return false;
    auto announcement = decode_announcement(out.content);
    if (!announcement || announcement.value().kind != kind) return false;
    out.announcement = std::move(announcement).value();
    return true;
  }

  // Ensures: an entry whose parts agree with each other.
  static std::optional<Keyring::Entry> read_entry(Reader& r, const ClusterId& cluster) {
    Keyring::Entry out;
    if (!read_announcement(r, AnnouncementKind::begin, out.announcement, out.signer)) return std::nullopt;
    const std::uint8_t has_key = r.u8();
    if (r.failed() || has_key > 1) return std::nullopt;
    if (out.epoch() == Epoch{1} && out.announcement.announcement.predecessor != Digest{}) return std::nullopt;
    const Announcement& a = out.announcement.announcement;
    out.seed = observer_seed(cluster, a.signer, a.link);
    if (has_key == 0) return out;
    const Bytes key = r.raw(32);
    if (key.size() != 32) return std::nullopt;
    out.key.key = Secret<32>::copy_of(key.first<32>());
    if (out.key.commitment(cluster) != out.commitment()) return std::nullopt;
    out.secrets = EpochSecrets::derive(out.key, cluster);
    return out;
  }

  static bool read_live(Reader& r, Keyring& out, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      auto entry = read_entry(r, out.cluster_);
      if (!entry || entry->epoch() <= out.floor_) return false;
      if (!out.entries_.empty() && !out.entries_.back().stands_before(*entry)) return false;
      entry->arrived = ++out.arrivals_;
      out.entries_.push_back(std::move(*entry));
    }
    const std::size_t with_key = out.count_with_key();
    return with_key <= kLiveEpochsMax && count - with_key <= kKeylessMax;
  }

  static bool read_retired(Reader& r, Keyring& out, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      auto entry = read_entry(r, out.cluster_);
      if (!entry || !entry->has_key()) return false;
      if (!out.retired_.empty() && !out.retired_.back().stands_before(*entry)) return false;
      out.retired_.push_back(std::move(*entry));
    }
    return true;
  }

  static bool read_rest(Reader& r, Keyring& out) {
    const std::size_t count = r.u8();
    if (r.failed() || count > kRememberedLinksMax) return false;
    for (std::size_t i = 0; i < count; ++i) {
      const Bytes content = r.bytes16();
      auto decoded = decode_announcement(content);
      if (r.failed() || !decoded || decoded.value().kind != AnnouncementKind::begin) return false;
      out.links_.push_back({announcement_digest(content), to_vector(content), std::move(decoded).value()});
    }
    const std::uint8_t has_retirement = r.u8();
    if (r.failed() || has_retirement > 1) return false;
    if (has_retirement == 0) return true;
    out.retirement_.emplace();
    return read_announcement(r, AnnouncementKind::retire, out.retirement_->announcement, out.retirement_->signer);
  }

  // In an order that does not depend on which revocations this node has heard of.
  static void write_entries(Writer& w, const std::vector<Keyring::Entry>& entries) {
    boost::container::static_vector<const Keyring::Entry*, kLiveEpochsMax + kKeylessMax> sorted;
    for (const Keyring::Entry& entry : entries) sorted.push_back(&entry);
    std::sort(sorted.begin(), sorted.end(), [](const Keyring::Entry* a, const Keyring::Entry* b) {
      const Digest one = a->announcement.digest(), other = b->announcement.digest();
      return std::forward_as_tuple(a->epoch(), a->commitment(), one) <
             std::forward_as_tuple(b->epoch(), b->commitment(), other);
    });
    for (const Keyring::Entry* entry : sorted) write_entry(w, *entry);
  }

  static void write(Writer& w, const Keyring& ring) {
    w.raw(ring.cluster_);
    w.u64(ring.floor_.value);
    w.u8(static_cast<std::uint8_t>(ring.entries_.size()));
    w.u8(static_cast<std::uint8_t>(ring.retired_.size()));
    write_entries(w, ring.entries_);
    write_entries(w, ring.retired_);
    w.u8(static_cast<std::uint8_t>(ring.links_.size()));
    for (const Keyring::Link& link : ring.links_) w.bytes16(link.content);
    w.u8(ring.retirement_ ? 1 : 0);
    if (ring.retirement_) {
      w.bytes16(ring.retirement_->announcement.content);
      w.raw(ring.retirement_->announcement.signature);
      w.bytes16(ring.retirement_->signer);
    }
  }
};

ByteVector Keyring::serialize() const {
  ByteVector out(kRingBytesMax);  // at once: growing would leave copies of keys behind
  ContainerWriter w(out, kRingMagic);
  KeyringCodec::write(w, *this);
  out.resize(w.close(kRingDomain));
  return out;
}

Result<Keyring, RingError> Keyring::deserialize(const ClusterId& cluster, Bytes bytes) {
  if (bytes.size() > kRingBytesMax) return RingError::damaged;
  ContainerReader r(bytes, kRingDomain);
  if (r.magic() != kRingMagic) return RingError::damaged;
  const bool is_ours = r.array<32>() == cluster;
  Keyring out(cluster);
  out.floor_ = Epoch{r.u64()};
  const std::size_t live = r.u8();
  const std::size_t retired = r.u8();
  if (r.failed() || live > kLiveEpochsMax + kKeylessMax || retired > kRetiredEpochsMax) return RingError::damaged;
  if (!is_ours) return RingError::wrong_cluster;

  const bool sound = KeyringCodec::read_live(r, out, live) && KeyringCodec::read_retired(r, out, retired) &&
                     KeyringCodec::read_rest(r, out);
  if (!sound || !r.finish()) return RingError::damaged;
  return out;
}

}  // namespace quorumor
