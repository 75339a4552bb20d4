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
    contact.last_heard = now;
    contact.unanswered_since.reset();
  }
  contact.last_frame = under;
  if (contact.used.stands_before(under)) contact.used = under;
}

void Contacts::on_restart(const Member& member) {
  if (kept_.size() <= member.slot || !kept_[member.slot]) return;
  Contact& contact = own(member);
  contact.stated = contact.used = contact.last_frame = {};
  contact.answered_last_ping = false;
}

}  // namespace quorumor
