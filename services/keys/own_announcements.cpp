#include "services/keys/own_announcements.h"

#include <algorithm>
#include <utility>

namespace quorumor {

Keyring OwnAnnouncements::copy() const {
  ByteVector bytes = s_.ring.serialize();
  auto out = Keyring::deserialize(s_.ring.cluster(), bytes);
  wipe(bytes);
  QUORUMOR_ASSERT(out.has_value());
  out.value().judge_signers([this](const NodeId& id, Serial serial) { return s_.verdicts.is_evicted(id, serial); });
  return std::move(out.value());
}

void OwnAnnouncements::write(const Keyring& ring) { s_.out.push(Persist{Persist::What::ring, true, ring.serialize()}); }

void OwnAnnouncements::note_signed(const Announcement& a) noexcept {
  if (signed_.under != s_.generation) signed_ = {s_.generation, {}, {}};
  Epoch& greatest = a.kind == AnnouncementKind::begin ? signed_.begun : signed_.retired;
  greatest = std::max(greatest, a.epoch);
}

bool OwnAnnouncements::could_repeat() const noexcept {
  if (pending_ || signed_.under != s_.generation) return false;
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  const auto& held = s_.ring.retirement();
  const Epoch retired = std::max(s_.ring.retired_floor(), held ? held->through() : Epoch{});
  return newest == nullptr || newest->epoch() < signed_.begun || retired < signed_.retired;
}

bool OwnAnnouncements::take_news() {
  const auto before = std::exchange(in_ring_, {});
  const auto note = [this](const SignedAnnouncement& held) {
    if (held.announcement.signer == s_.id()) in_ring_.push_back(held.digest());
  };
  for (const Keyring::Entry& entry : s_.ring.entries()) {
    if (entry.has_key()) note(entry.announcement);
  }
  if (s_.ring.retirement()) note(s_.ring.retirement()->announcement);
  return std::ranges::any_of(in_ring_, [&](const Digest& digest) { return std::ranges::count(before, digest) == 0; });
}

std::optional<KeysError> OwnAnnouncements::prepare(SignedAnnouncement announcement, EpochKey key) {
  if (pending_) return KeysError::being_written;
  Keyring ring = copy();
  if (const auto error = epochs_.put_own(ring, announcement, EpochKey{key.key.clone()})) return error;
  write(ring);
  note_signed(announcement.announcement);
  pending_ = Pending{std::move(announcement), std::move(key), s_.ring.version()};
  return std::nullopt;
}

std::optional<KeysError> OwnAnnouncements::prepare_retirement(SignedAnnouncement announcement) {
  if (pending_) return KeysError::being_written;
  Keyring ring = copy();
  if (!ring.hold_retirement(announcement, s_.self->credential->record)) return KeysError::refused;
  write(ring);
  note_signed(announcement.announcement);
  pending_ = Pending{std::move(announcement), {}, s_.ring.version()};
  return std::nullopt;
}

OwnAnnouncements::Outcome OwnAnnouncements::on_written(bool on_disk) {
  if (!pending_) return Outcome::nothing;
  Pending done = std::move(*pending_);
  pending_.reset();
  if (!on_disk) {
    retry_at_ = s_.now + kRetry;
    return Outcome::nothing;
  }
  // A driver that wrote without waiting may have let another announcement in meanwhile.
  const bool is_same = s_.ring.version() == done.version;
  const bool begins = done.announcement.announcement.kind == AnnouncementKind::begin;
  const auto error = begins ? epochs_.announce(done.announcement, std::move(done.key))
                            : epochs_.announce_retirement(done.announcement);
  if (error) return Outcome::nothing;
  if (is_same) on_disk_ = s_.ring.version();
  return begins ? Outcome::began : Outcome::retired;
}

}  // namespace quorumor
