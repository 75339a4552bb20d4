#include "services/keys/missed_retirements.h"

#include "base/codec.h"

#include <algorithm>

namespace quorumor {

void MissedRetirements::fill_notes(Notes& notes) const {
  const Keyring::Entry* const newest = s_.ring.newest_with_key();
  if (newest == nullptr) return;
  const auto& held = s_.ring.retirement();
  const Epoch retired = std::max(s_.ring.retired_floor(), held ? held->through() : Epoch{});
  const auto is_older = [&](const Keyring::Entry& one) {
    return retired < one.epoch() && one.epoch() < newest->epoch();
  };
  if (std::ranges::none_of(s_.ring.entries(), is_older)) return;
  ByteArray<4> note;
  store_le(note.data(), static_cast<std::uint32_t>(retired.value));
  notes.add(kRetiredNote, note);
}

void MissedRetirements::on_frame(Member& from, const Message& message) {
  const Bytes note = message.notes.find(kRetiredNote);
  const auto& held = s_.ring.retirement();
  if (note.size() != 4 || !held || held->through().value <= load_le<std::uint32_t>(note.data())) return;
  if (!s_.contacts[from].proven || s_.now < answer_at_[from]) return;
  answer_at_.own(from) = s_.now + kAnswerPausePeriods * s_.config.probe_interval;
  const ByteVector record = held->announcement.record();
  // A `want` that asks for nothing only carries its rumors.
  Message& answer = sender_.blank(MessageKind::want);
  answer.rumors.push_back({RumorKind::announcement, record, {}});
  sender_.send(from, answer, Sender::bare());
}

}  // namespace quorumor
