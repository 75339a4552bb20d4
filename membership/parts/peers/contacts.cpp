#include "membership/parts/peers/contacts.h"

namespace quorumor {

const char* to_string(AnswerPath path) noexcept {
  switch (path) {
    case AnswerPath::none: return "none";
    case AnswerPath::direct: return "direct";
    case AnswerPath::relay: return "relay";
    case AnswerPath::stream: return "tls";
  }
  return "?";
}

void Contacts::on_frame(Instant now, const Member& from, const EntryName& under, bool is_newest) {
  Contact& contact = own(from);
  if (is_newest) {
    on_heard(now, from);
    contact.unanswered_since.reset();
  }
  contact.last_frame = under;
  if (contact.used.stands_before(under)) contact.used = under;
}

void Contacts::on_heard(Instant now, const Member& member) {
  own(member).last_heard = now;
  silences_.erase(member.slot);
}

void Contacts::on_claim(const Member& member, bool is_restart) {
  if (is_restart) silences_.erase(member.slot);
  const auto found = silences_.find(member.slot);
  if (found == silences_.end()) return;
  Silence& silence = found->second;
  silence.doubted_since = silence.probed_at = silence.dialled_at = std::nullopt;
}

const Silence* Contacts::silence(const Member& member) const noexcept {
  const auto found = silences_.find(member.slot);
  return found == silences_.end() ? nullptr : &found->second;
}

bool Contacts::has_missed(const Member& member) const noexcept {
  const Silence* const found = silence(member);
  return found != nullptr && found->misses > 0;
}

void Contacts::on_restart(const Member& member) {
  if (kept_.size() <= member.slot || !kept_[member.slot]) return;
  Contact& contact = own(member);
  contact.stated = contact.used = contact.last_frame = {};
  contact.answered_last_ping = false;
}

}  // namespace quorumor
