#include "services/operations/notice.h"

namespace quorumor {

const Principal& sender_of(const Delivery& event) noexcept {
  static const Principal nobody;
  return event.senders.empty() ? nobody : event.senders.front();
}

void add_sender(const Report& report, const HandlerInput& out) {
  const Delivery& event = report.delivery();
  out.environment.push_back("QUORUMOR_FROM=" + event.name);
  out.environment.push_back("QUORUMOR_FROM_ID=" + to_hex(event.id));
  std::string roles;
  for (const std::string& role : sender_of(event).roles) roles += (roles.empty() ? "" : ",") + role;
  out.environment.push_back("QUORUMOR_FROM_ROLES=" + roles);
  out.environment.push_back("QUORUMOR_FROM_ZONE=" + sender_of(event).zone);
  out.environment.push_back("QUORUMOR_PAYLOAD_SIZE=" + std::to_string(event.data().size()));
  out.input = as_text(event.payload);
}

std::string reason_of(const Report& report) {
  if (!report.is_delivery()) return report.notice().reason;
  const auto* const results = std::get_if<CheckResults>(&report.delivery().detail);
  if (results == nullptr) return {};
  std::string out;
  for (const auto& [check, is_passing] : *results) {
    out.append(out.empty() ? "" : ", ").append(check).append(" ").append(check_word(is_passing));
  }
  return out.empty() ? "none" : out;
}

std::string member_text(const ReportHeader& event) {
  return "member " + (event.name.empty() ? to_hex(event.id) : event.name);
}

}  // namespace quorumor
