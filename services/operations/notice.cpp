#include "services/operations/notice.h"

namespace quorumor {

void add_sender(const Event& event, const HandlerInput& out) {
  out.environment.push_back("QUORUMOR_FROM=" + event.name);
  out.environment.push_back("QUORUMOR_FROM_ID=" + to_hex(event.id));
  out.environment.push_back("QUORUMOR_PAYLOAD_SIZE=" + std::to_string(event.data().size()));
  out.input = as_text(event.payload);
}

std::string member_text(const Event& event) { return "member " + (event.name.empty() ? to_hex(event.id) : event.name); }

}  // namespace quorumor
