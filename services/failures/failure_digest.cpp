#include "services/failures/failure_digest.h"

#include "membership/state/transitions.h"

#include <algorithm>

namespace quorumor {

constexpr ServiceDeclaration FailureDigest::kDeclaration{.name = "failures", .make = make_service<FailureDigest>};

FailureDigest::Note FailureDigest::note_of(std::uint64_t sum) noexcept {
  ByteArray<8> whole;
  store_le(whole.data(), sum);
  Note note;
  std::copy_n(whole.begin(), note.size(), note.begin());
  return note;
}

void FailureDigest::refresh() noexcept {
  if (s_.now < refresh_at_) return;
  refresh_at_ = s_.now + s_.config.probe_interval;
  failed_sum_ = condemned_sum_ = 0;
  // The unsettled members are those that the detector still has work for, so they include all accused ones.
  for (const Member* const member : s_.table.unsettled()) {
    const bool is_doubted = member->state != MemberState::alive && member->state != MemberState::unknown;
    if (!is_doubted || member->omitted || member->evidence().witnesses().empty()) continue;
    // A `Doubt` is the detector's record about an accused member.
    const Doubt* const doubt = transitions_.doubt(*member);
    if (member->is_failed()) {
      failed_sum_ += id_prefix(member->id());
    } else if (doubt != nullptr && doubt->condemned_at) {
      condemned_sum_ += id_prefix(member->id());
    }
  }
}

void FailureDigest::fill_notes(const Member& /*to*/, MessageKind kind, Notes& notes) {
  if (kind != MessageKind::ack) return;
  refresh();
  if (failed_sum_ != 0) notes.add(kFailuresNote, note_of(failed_sum_));
}

// An ack without the note does not count down: its sender may have missed the same gossip.
void FailureDigest::on_awaited_frame(const Member& sender, const Message& message) {
  const Bytes theirs = message.kind == MessageKind::ack ? message.notes.find(kFailuresNote) : Bytes{};
  if (theirs.empty()) return;
  refresh();
  if (equal(theirs, note_of(failed_sum_)) || equal(theirs, note_of(failed_sum_ + condemned_sum_))) {
    if (mismatches_ > 0) --mismatches_;
    return;
  }
  mismatches_ = std::min(mismatches_ + 1, kMismatchesForSync);
  if (mismatches_ < kMismatchesForSync || s_.now < sync_at_) return;
  mismatches_ = 0;
  sync_at_ = s_.now + kSyncPausePeriods * s_.config.probe_interval;
  s_.effects.post(SyncWished{sender.id()});
}

}  // namespace quorumor
