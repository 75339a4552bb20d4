#include "services/operations/notice.h"

namespace quorumor {

const Principal& sender_of(const Event& event) noexcept {
  static const Principal nobody;
  return event.senders.empty() ? nobody : event.senders.front();
}

void add_sender(const Event& event, const HandlerInput& out) {
  out.environment.push_back("QUORUMOR_FROM=" + event.name);
  out.environment.push_back("QUORUMOR_FROM_ID=" + to_hex(event.id));
  std::string roles;
  for (const std::string& role : sender_of(event).roles) roles += (roles.empty() ? "" : ",") + role;
  out.environment.push_back("QUORUMOR_FROM_ROLES=" + roles);
  out.environment.push_back("QUORUMOR_FROM_ZONE=" + sender_of(event).zone);
  out.environment.push_back("QUORUMOR_PAYLOAD_SIZE=" + std::to_string(event.data().size()));
  out.input = as_text(event.payload);
}

std::string member_text(const Event& event) { return "member " + (event.name.empty() ? to_hex(event.id) : event.name); }

}  // namespace quorumor
