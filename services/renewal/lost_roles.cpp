#include "services/renewal/lost_roles.h"

#include "base/text.h"
#include "crypto/identity/record.h"
#include "services/keys/keymaster/commands.h"
#include "services/operations/described.h"
#include "services/operations/fields.h"
#include "services/operations/interface.h"
#include "services/operations/route_of.h"
#include "services/renewal/operations.h"
#include "services/renewal/renewals.h"
#include "services/views/view_roles.h"
#include "services/views/views.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace api {

// A member that has lost `roles`.
// `active`: it is live, or has signed an epoch since its renewal.
// `awaits_view`: this node's view gives the member a role that the next view should remove.
QUORUMOR_JSON_OBJECT(DemotedMember, (Text, name), (Text, id), (Texts, roles), (bool, active), (bool, awaits_view));
// The section of GET /v1/status: the first members, active ones first, and how many `more`.
QUORUMOR_JSON_OBJECT(LostRoles, (vector<DemotedMember>, members), (Count, more));

}  // namespace api

namespace {

constexpr std::size_t kDemotedListedMax = 8;

bool ends_only_by_revocation(const std::string& role) { return role == kKeymasterRole || role == kVoterRole; }

// True if the agreed view still lists a lost role that a later view can remove. A named voter's role does not count,
// because only a revocation ends it.
bool awaits_narrower_view(const Services& services, const Member& member, const api::Texts& lost) {
  const ViewPtr& view = services.get<Views>().view();
  const ViewMember* const entry = view ? view->find(member.id()) : nullptr;
  return entry != nullptr && std::ranges::any_of(lost, [&](const std::string& role) {
           // `is_named_vote`: the role is `voter`, and this view's voters are named by that role instead of being
           // drawn.
           return !is_named_vote(role, view->voting) && std::ranges::count(entry->roles, role) > 0;
         });
}

// True if the member has signed an epoch after its renewal was issued. Such a keymaster is a danger even if it has
// left, because members still accept its epochs. Requires: this node holds a renewal of the member.
bool has_rotated_since_renewal(const Services& services, const Member& member) {
  const Bytes record = member.renewal() != nullptr
                           ? Bytes(member.renewal()->record)
                           : services.get<Renewals>().find_newer(member.id(), member.credential->credential.serial);
  const HeldCredential renewal(decode_credential(content_of(record)).value(), to_vector(record));
  return std::ranges::any_of(ReadKeys::read(services).epochs, [&](const EpochView& epoch) {
    return epoch.signer == member.id() && epoch.signed_at > wall_from_seconds(renewal.credential.issued);
  });
}

boost::json::value lost_roles_section(const Services& services) {
  api::LostRoles out{};
  services.get<Renewals>().for_each_outdated([&](const Member& member) {
    if (!member.credential->credential.has_role || member.state == MemberState::evicted || is_revoked(member)) return;
    const Principal rights = services.get<Access>().principal_of(member);
    const Credential used = member.credential->whole();
    api::Texts lost = used.roles;
    std::erase_if(lost, [&rights](const std::string& role) { return std::ranges::count(rights.roles, role) > 0; });
    const bool is_active = (member.is_live() && !member.is_failed()) || (std::ranges::count(lost, kKeymasterRole) > 0 &&
                                                                         has_rotated_since_renewal(services, member));
    const bool is_reported = is_active ? !lost.empty() : std::ranges::any_of(lost, ends_only_by_revocation);
    if (!is_reported) return;
    out.members.push_back({used.name, to_hex(used.id), lost, is_active, awaits_narrower_view(services, member, lost)});
  });
  if (out.members.empty()) return nullptr;
  std::ranges::sort(out.members, [](const api::DemotedMember& a, const api::DemotedMember& b) {
    // Active members come first.
    return std::tie(b.active, a.name, a.id) < std::tie(a.active, b.name, b.id);
  });
  const std::size_t listed = std::min(out.members.size(), kDemotedListedMax);
  out.more = out.members.size() - listed;
  out.members.resize(listed);
  return api::to_json(out);
}

// "admin (keymaster, ops), web-2 (ops), and 3 more"
std::string lost_roles_line(const boost::json::value& section) {
  const auto lost = api::from_json<api::LostRoles>(section);
  api::Texts parts;
  for (const api::DemotedMember& member : lost.members) {
    parts.push_back(member.name + " (" + comma_list(member.roles) + ")");
  }
  if (lost.more > 0) parts.push_back("and " + std::to_string(lost.more) + " more");
  return comma_list(parts);
}

// The suggested command names the id, because the name would also revoke the member's namesakes. EXPORT stands for the
// file that `quorumor export` writes.
CheckResult check_lost_roles(const boost::json::value& section) {
  const auto lost = api::from_json<api::LostRoles>(section);
  if (lost.members.empty()) return {"roles", /*is_well=*/true, "no member uses a role that it has lost"};
  const api::DemotedMember& first = lost.members.front();
  const std::string cure = "revoke " + first.name + " and close its grants with `quorumor authority revoke " +
                           first.id + " --reason demoted --from EXPORT --authority DIR --out FILE`, and apply FILE";
  if (!first.active) {
    return CheckResult::warning("roles", "absent members have not taken the renewals that remove their roles: " +
                                             lost_roles_line(section) + "; start them, or " + cure);
  }
  std::string text =
      "members still use roles that a renewal has removed: " + lost_roles_line(section) + "; if this lasts, " + cure;
  if (std::ranges::any_of(lost.members, &api::DemotedMember::awaits_view)) {
    text += "; the agreed view lists such a role until a quorum removes it";
  }
  return {"roles", /*is_well=*/false, text};
}

}  // namespace

Payload GetHeldRenewals::read(const Services& services) {
  const Renewals& renewals = services.get<Renewals>();
  return make_payload(Bytes(renewals.store().all().empty() ? ByteVector() : renewals.encode_store()));
}

const ServiceInterface& lost_roles_interface() {
  static const ServiceInterface offered{.routes = {route_of<GetHeldRenewals>()},
                                        .status = {{"lost_roles", lost_roles_section, "lost roles", lost_roles_line,
                                                    check_lost_roles}}};
  return offered;
}

}  // namespace quorumor
