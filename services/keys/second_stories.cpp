// Finds two announcements of one signer under one number (epochs.h), wherever they meet.
#include "services/keys/epochs.h"

#include <algorithm>

namespace quorumor {

ByteVector Epochs::contradicted_by(const Announcement& a, const Digest& digest) const {
  if (s_.ring.has_verified(digest)) return {};
  if (const SignedAnnouncement* const held = s_.ring.contradicted_by(a, digest)) return held->record();
  for (const Held& h : held_) {
    if (h.signer != a.signer) continue;
    const auto waiting = decode_announcement(content_of(h.record));
    if (waiting && share_number(waiting.value(), a)) return h.record;  // no digest waits twice
  }
  return {};
}

// What is held has been verified.
IntakeResult Epochs::meet_second(const Rumor& rumor, const Announcement& a, ByteVector first) {
  const Member* const signer = s_.table.find(a.signer);
  if (signer == nullptr || is_signer_out(s_.verdicts, a)) return refuse(AnnouncementRefusal::forked);
  const auto check = check_signature(signer->credential_of(a.signer_serial), a, rumor);
  if (check != IntakeResult::accepted) return check;
  s_.effects.post(TwoStories{RumorKind::announcement, a.signer, std::move(first), to_vector(rumor.record)});
  return refuse(AnnouncementRefusal::forked);
}

// Two processes of one keymaster have begun this number. An honest one does so after its directory was restored from a
// backup, and a liar may say that it was: nobody can tell them apart, so an operator is told.
void Epochs::tell_of_restored(const SignedAnnouncement& one) {
  const Announcement& a = one.announcement;
  if (a.epoch <= told_restored_) return;
  const auto& entries = s_.ring.entries();
  const bool is_repeated = std::any_of(entries.begin(), entries.end(), [&](const Keyring::Entry& other) {
    const Announcement& b = other.announcement.announcement;
    return a.epoch == b.epoch && a.signer == b.signer && a.generation != b.generation;
  });
  const Member* const signer = s_.table.find(a.signer);
  if (!is_repeated || signer == nullptr) return;
  told_restored_ = a.epoch;
  s_.event(Event::Kind::member_cloned, *signer,
           "two of its processes have begun epoch " + std::to_string(a.epoch.value) +
               ": its directory was restored from a backup, or it lies");
}

// Both may have come into the ring: from a disk, or by a stream from members that had met only one of them each.
void Epochs::find_contradictions() {
  for (const auto* const list : {&s_.ring.entries(), &s_.ring.retired()}) {
    for (const Keyring::Entry& entry : *list) {
      const SignedAnnouncement& one = entry.announcement;
      if (!entry.is_evicted) tell_of_restored(one);
      const SignedAnnouncement* const other = s_.ring.contradicted_by(one.announcement, one.digest());
      if (other == nullptr || entry.is_evicted) continue;
      s_.effects.post(TwoStories{RumorKind::announcement, one.announcement.signer, one.record(), other->record()});
    }
  }
}

}  // namespace quorumor
