#include "services/admission/open_invitations.h"

#include "wire/admission_records.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace quorumor {
namespace {

constexpr auto kListedAfterExpiry = 24h;
constexpr auto kInvitationWarningMax = 7 * 24h;  // before the expiry

struct KnownGrant {
  Grant grant;
  std::uint16_t next = 0;  // one above the highest number that is known to be used
  WallTime first_used = WallTime::max();
};
using KnownGrants = std::map<std::pair<PublicKey, std::uint16_t>, KnownGrant>;  // by invitation and first number

// Collects the grants from all admissions that this node holds. Skips invitations that are closed, or had expired at
// `valid_at`.
KnownGrants find_known_grants(const OpenInvitationNeeds& node, WallTime valid_at) {
  KnownGrants grants;
  const auto learn = [&](Bytes credential) {
    const auto admission = decode_admission_record(credential);
    if (!admission) return;
    const Grant grant = grant_of(credential);
    // The closure of a whole invitation covers every number, so the highest possible one serves as the test.
    const bool is_closed = !node.verdicts.closure_over(grant.invitation, kInvitationUsesMax - 1).record.empty();
    if (is_closed || grant.expires < valid_at) return;
    KnownGrant& known = grants.try_emplace({grant.invitation, grant.first}, KnownGrant{grant}).first->second;
    known.next = std::max(known.next, static_cast<std::uint16_t>(admission->admitted.number + 1));
    known.first_used = std::min(known.first_used, admission->credential.not_before);
  };
  for (const Member* const member : node.table.all()) learn(member->credential->record);
  for (const Floor& floor : node.floors.all()) learn(node.floors.credential_of(floor.id));
  for (std::size_t i = 0; i < node.verdicts.size(); ++i) {
    if (node.verdicts.at(i).kind == kLatestAdmissionRumor) learn(node.verdicts.at(i).record);
  }
  return grants;
}

std::size_t count_unclosed(const Verdicts& verdicts, const PublicKey& invitation, std::size_t first, std::size_t end) {
  std::size_t count = 0;
  for (std::size_t number = first; number < end; ++number) {
    if (verdicts.closure_over(invitation, static_cast<std::uint16_t>(number)).record.empty()) ++count;
  }
  return count;
}

}  // namespace

std::vector<InvitationStock> find_invitation_stocks(const OpenInvitationNeeds& node) {
  std::vector<InvitationStock> out;
  for (const auto& [key, known] : find_known_grants(node, node.wall_now() - kListedAfterExpiry)) {
    const Grant& grant = known.grant;
    if (out.empty() || out.back().grant.invitation != grant.invitation) out.push_back({grant});
    InvitationStock& stock = out.back();
    // Shares have no gaps. So the numbers between the previous known share and this one belong to keymasters that have
    // admitted nobody.
    stock.uses_left += count_unclosed(node.verdicts, grant.invitation, stock.uses, grant.first);
    if (node.verdicts.repeat_under(grant).empty()) {
      stock.uses_left += count_unclosed(node.verdicts, grant.invitation, known.next, grant.end);
    }
    stock.uses = grant.end;
    stock.is_nearly_used_up = stock.uses_left * 5 <= stock.uses;
    const auto left = grant.expires - node.wall_now();
    if (left <= kInvitationWarningMax && left <= (grant.expires - known.first_used) / 5) stock.is_expiring = true;
  }
  const auto first_lasting = std::stable_partition(out.begin(), out.end(), std::mem_fn(&InvitationStock::is_ending));
  const auto is_replaced = [&](const InvitationStock& one) {
    return std::any_of(first_lasting, out.end(), [&one](const InvitationStock& other) {
      return other.grant.pattern == one.grant.pattern && other.grant.zone == one.grant.zone;
    });
  };
  out.erase(std::remove_if(out.begin(), first_lasting, is_replaced), first_lasting);
  return out;
}

std::vector<OpenInvitation> find_open_invitations(const OpenInvitationNeeds& node) {
  std::vector<OpenInvitation> out;
  for (const auto& [key, known] : find_known_grants(node, node.wall_now())) {
    const Grant& grant = known.grant;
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
