#include "services/admission/open_invitations.h"

#include "wire/admission_records.h"

#include <map>
#include <utility>

namespace quorumor {

std::vector<OpenInvitation> find_open_invitations(const OpenInvitationNeeds& node) {
  std::map<std::pair<PublicKey, std::uint16_t>, Grant> grants;
  const auto learn = [&](Bytes credential) {
    if (!decode_admission_record(credential)) return;
    const Grant grant = grant_of(credential);
    // The closure of a whole invitation covers every number.
    const bool is_closed = !node.verdicts.closure_over(grant.invitation, kInvitationUsesMax - 1).record.empty();
    if (!is_closed && grant.expires >= node.wall_now()) grants.try_emplace({grant.invitation, grant.first}, grant);
  };
  for (const Member* const member : node.table.all()) learn(member->credential->record);
  for (const Floor& floor : node.floors.all()) learn(node.floors.credential_of(floor.id));
  for (std::size_t i = 0; i < node.verdicts.size(); ++i) {
    if (node.verdicts.at(i).kind == kLatestAdmissionRumor) learn(node.verdicts.at(i).record);
  }
  std::vector<OpenInvitation> out;
  for (const auto& [key, grant] : grants) {
    if (out.empty() || out.back().grant.invitation != grant.invitation) out.push_back({grant});
    for (std::uint16_t number = grant.first; number < grant.end; ++number) {
      const NodeId id = invited_id(grant.invitation, number);
      const Member* const member = node.table.find(id);
      if (member != nullptr) out.back().members.push_back(id);
      if (member != nullptr ? member->state == MemberState::evicted : node.verdicts.is_evicted(id, kInvitedSerial)) {
        out.back().evicted.push_back(id);
      }
    }
  }
  return out;
}

}  // namespace quorumor
