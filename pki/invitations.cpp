#include "pki/invitations.h"

#include <algorithm>

namespace quorumor {
namespace {

Fallible<std::vector<PublicKey>> granted_keymasters(const Ledger& ledger, const std::vector<std::string>& names,
                                                    WallTime now) {
  const auto can_admit = [&](const LedgerEntry& entry) {
    return entry.has_role(kKeymasterRole) && !ledger.is_revoked(entry) && entry.not_after > now;
  };
  for (const std::string& name : names) {
    const LedgerEntry* const entry = ledger.find_name(name);
    if (entry == nullptr || !can_admit(*entry)) {
      return fail("--keymaster '" + name + "' is not a valid keymaster; `quorumor members` shows the roles");
    }
  }
  std::vector<PublicKey> out;
  for (const LedgerEntry& entry : ledger.entries()) {
    const bool is_named = names.empty() || std::find(names.begin(), names.end(), entry.name) != names.end();
    if (is_named && can_admit(entry)) out.push_back(entry.identity);
  }
  if (out.empty()) return fail("an invitation needs a keymaster; admit or renew a node with --role keymaster first");
  if (out.size() > kGrantsMax) {
    return misuse("an invitation names at most " + std::to_string(kGrantsMax) + " keymasters; choose with --keymaster");
  }
  return out;
}

Fallible<void> check_invitation_request(const InvitationRequest& request) {
  if (!is_valid_pattern(request.pattern)) {
    return misuse("--name takes 1 to 64 characters of a-z, 0-9, '.', '_', '-' and '*', such as 'web-*'");
  }
  if (!request.zone.empty() && !is_valid_name(request.zone)) {
    return misuse("--zone takes 1 to 64 characters of a-z, 0-9, '.', '_' and '-'");
  }
  if (request.uses < 1 || request.uses > kInvitationUsesMax) {
    return misuse("--uses takes 1 to " + std::to_string(kInvitationUsesMax));
  }
  if (request.told.addresses.empty() || !fits_introducers(request.told)) {
    return misuse("--introduce takes 1 to " + std::to_string(kIntroducersMax) + " addresses of members");
  }
  return success();
}

}  // namespace

Fallible<LedgerInvitation> plan_invitation(const Ledger& ledger, const InvitationRequest& request, const PublicKey& key,
                                           WallTime now) {
  BOOST_OUTCOME_TRYV(check_invitation_request(request));
  if (ledger.invitations().size() >= kLedgerInvitationsMax) {
    return fail("the ledger holds " + std::to_string(kLedgerInvitationsMax) +
                " invitations, which is its limit; admit nodes with `authority admit`, or move to a new cluster label");
  }
  BOOST_OUTCOME_TRY(const auto keymasters, granted_keymasters(ledger, request.keymasters, now));
  LedgerInvitation out{key, request.expires, request.lifetime, request.pattern, request.zone, {}, {}};
  const std::size_t shares = std::min(keymasters.size(), request.uses);
  for (std::size_t i = 0; i < shares; ++i) {
    const auto bound = [&](std::size_t share) { return static_cast<std::uint16_t>(request.uses * share / shares); };
    out.ranges.push_back({keymasters[i], bound(i), bound(i + 1), false});
  }
  if (!is_valid(out.grant(out.ranges.front()))) return fail("the expiry is outside 1970 to 2200; check the clock");
  return out;
}

Fallible<std::size_t> find_invitation(const Ledger& ledger, const std::string& id) {
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < ledger.invitations().size(); ++i) {
    if (!id.empty() && ledger.invitations()[i].id().starts_with(id)) found.push_back(i);
  }
  if (found.size() == 1) return found.front();
  return fail(std::string(found.empty() ? "no" : "more than one") + " invitation has the id '" + id +
              "'; `quorumor authority invitations` lists the ids");
}

Fallible<std::vector<Closure>> close_invitation(Ledger& ledger, const std::string& id, const Voiding& voiding,
                                                WallTime now) {
  BOOST_OUTCOME_TRY(const std::size_t index, find_invitation(ledger, id));
  LedgerInvitation& invitation = ledger.invitations()[index];
  std::vector<std::string> unmet = voiding.members;
  for (auto& [number, use] : invitation.admitted) {
    const NodeId member = invited_id(invitation.key, number);
    const LedgerEntry* const entry = ledger.find_id(member);
    if (entry != nullptr && entry->serial != kInvitedSerial) continue;
    const std::size_t named = std::erase_if(unmet, [&](const std::string& word) {
      return word == to_hex(member) || (entry != nullptr && word == entry->name);
    });
    if (!voiding.all && named == 0) continue;
    ledger.forget(member);
    use.digest = {};
  }
  if (!unmet.empty()) {
    return fail("--except '" + unmet.front() +
                "' was not admitted by this invitation, or is already left out; if it was renewed, use " +
                "`quorumor authority revoke` for it");
  }
  // All numbers, because a ledger from a backup may not know every grant.
  return invitation.close(0, kInvitationUsesMax, now);
}

std::vector<Closure> close_grants(Ledger& ledger, const PublicKey& keymaster, WallTime now) {
  std::vector<Closure> out;
  for (LedgerInvitation& invitation : ledger.invitations()) {
    for (const LedgerInvitation::Range& range : invitation.ranges) {
      if (range.keymaster != keymaster) continue;
      for (Closure& closure : invitation.close(range.first, range.end, now)) out.push_back(std::move(closure));
    }
  }
  return out;
}

bool learn_admission(Ledger& ledger, const Credential& credential, const Grant& grant, bool even_closed) {
  auto& all = ledger.invitations();
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.key == grant.invitation; });
  if (found != all.end()) return found->learn(grant, credential, even_closed);
  if (all.size() >= kLedgerInvitationsMax) return false;
  all.push_back({grant.invitation, grant.expires, grant.lifetime, grant.pattern, grant.zone, {}, {}});
  return all.back().learn(grant, credential, even_closed);
}

void learn_closure(Ledger& ledger, const Closure& closure) {
  for (LedgerInvitation& invitation : ledger.invitations()) {
    if (invitation.key != closure.invitation) continue;
    for (LedgerInvitation::Range& range : invitation.ranges) {
      if (closure.covers(invitation.key, static_cast<std::uint16_t>(range.end - 1))) range.is_closed = true;
    }
    for (auto& [number, use] : invitation.admitted) {
      if (use.is_void() || !closure.voids({invitation.key, {}, number, use.digest})) continue;
      const LedgerEntry* const entry = ledger.find_id(invited_id(invitation.key, number));
      if (entry != nullptr && entry->serial == kInvitedSerial) ledger.forget(NodeId(entry->id));
      use.digest = {};
    }
  }
}

}  // namespace quorumor
