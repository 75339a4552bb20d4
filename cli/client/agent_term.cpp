#include "cli/client/agent_term.h"

#include "pki/succession/root_order.h"
#include "services/succession/operations.h"

namespace quorumor {

Fallible<void> check_agent_term(const std::string& dir, const api::Received<api::Status>& status, const Term& of_signer,
                                const std::string& signer) {
  Term of_agent{.authority = of_signer.authority};  // an agent without the section is in term 1
  const boost::json::value* const section = status.source.if_contains(api::kTermSection);
  if (section != nullptr && section->is_object()) {
    const auto stated = api::from_json<api::TermStatus>(*section);
    of_agent.number = static_cast<std::uint32_t>(stated.number);
    of_agent.authority = array_from_hex<sizeof(PublicKey)>(stated.authority).value_or(PublicKey{});
  }
  return check_same_term(of_signer, signer, of_agent, dir);
}

}  // namespace quorumor
