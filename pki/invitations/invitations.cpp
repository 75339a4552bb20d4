#include "pki/invitations/invitations.h"

#include "base/text.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace quorumor {
namespace {

Fallible<std::vector<PublicKey>> granted_keymasters(const Ledger& ledger, const std::vector<std::string>& names,
                                                    const std::set<NodeId>& suspects, WallTime now) {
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
    const bool is_meant = names.empty() ? !suspects.contains(entry.id) : std::ranges::count(names, entry.name) > 0;
    if (is_meant && can_admit(entry)) out.push_back(entry.identity);
  }
  if (out.empty() && std::ranges::any_of(ledger.entries(), can_admit)) {
    return fail(
        "every keymaster is marked as a possible leak; see `quorumor authority log`, and name yours with --keymaster");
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

// Requires: the numbers are unknown.
void void_numbers(Ledger& ledger, const std::vector<UnknownAdmission>& numbers, WallTime now) {
  for (const UnknownAdmission& one : numbers) {
    ledger.invitations()[one.invitation].admitted[one.number] = {{}, wall_from_seconds(unix_seconds(now))};
  }
}

// Closes the numbers from `first` to before `end` of one invitation.
std::vector<Closure> close_numbers(Ledger& ledger, std::size_t index, std::uint16_t first, std::uint16_t end,
                                   bool voids_unknown, WallTime now) {
  std::vector<UnknownAdmission> unknown = unknown_admissions(ledger, now);
  std::erase_if(unknown, [&](const UnknownAdmission& one) {
    return one.invitation != index || one.number < first || one.number >= end;
  });
  LedgerInvitation& invitation = ledger.invitations()[index];
  std::set<std::uint16_t> spared;
  if (voids_unknown) {
    void_numbers(ledger, unknown, now);
  } else {
    for (const UnknownAdmission& one : unknown) {
      // Under a closed share, the ledger learns only the numbers that it lists.
      const WallTime latest = invitation.admitted.lower_bound(one.number)->second.at;
      invitation.admitted[one.number] = LedgerInvitation::Use::unknown(latest);
      spared.insert(one.number);
    }
  }
  return invitation.close(first, end, spared, now);
}

}  // namespace

std::vector<UnknownAdmission> unknown_admissions(const Ledger& ledger, WallTime now) {
  std::set<NodeId> known;  // a ledger from a backup may have only the renewal or the revocation
  for (const LedgerEntry& entry : ledger.entries()) known.insert(entry.id);
  for (const Revocation& revocation : ledger.revocations()) known.insert(revocation.id);
  std::vector<UnknownAdmission> out;
  for (std::size_t index = 0; index < ledger.invitations().size(); ++index) {
    const LedgerInvitation& invitation = ledger.invitations()[index];
    for (const LedgerInvitation::Range& range : invitation.ranges) {
      for (std::uint16_t number = range.first; number < invitation.next_number(range); ++number) {
        const auto& [next, use] = *invitation.admitted.lower_bound(number);  // not older than this number
        if (next == number && !use.is_unknown()) continue;
        const bool has_expired = use.at + invitation.lifetime + kClockTolerance < now;
        if (has_expired || known.contains(invited_id(invitation.key, number))) continue;
        out.push_back({index, range.keymaster, number});
      }
    }
  }
  return out;
}

std::string some_of(std::vector<std::string> words, std::size_t shown) {
  const std::size_t more = words.size() - std::min(words.size(), shown);
  words.resize(words.size() - more);
  return comma_list(words) + (more == 0 ? "" : " and " + std::to_string(more) + " more");
}

std::string keymaster_name(const Ledger& ledger, const PublicKey& keymaster) {
  const LedgerEntry* const entry = ledger.find_key(keymaster);
  return entry != nullptr ? entry->name : "the key " + to_hex(Bytes(keymaster).first(6));
}

std::string describe_unknown(const Ledger& ledger, const std::vector<UnknownAdmission>& unknown) {
  std::vector<std::string> ids;
  std::set<PublicKey> keys;
  for (const UnknownAdmission& one : unknown) {
    ids.push_back(to_hex(invited_id(ledger.invitations()[one.invitation].key, one.number)));
    keys.insert(one.keymaster);
  }
  std::vector<std::string> keymasters;
  keymasters.reserve(keys.size());
  for (const PublicKey& key : keys) keymasters.push_back(keymaster_name(ledger, key));
  return std::to_string(ids.size()) + (ids.size() == 1 ? " member" : " members") + " that " + comma_list(keymasters) +
         " admitted and the authority does not know (" + some_of(ids) + ")";
}

Fallible<LedgerInvitation> plan_invitation(const Ledger& ledger, const InvitationRequest& request, const PublicKey& key,
                                           const std::set<NodeId>& suspects, WallTime now) {
  BOOST_OUTCOME_TRYV(check_invitation_request(request));
  if (ledger.invitations().size() >= kLedgerInvitationsMax) {
    return fail("the ledger holds " + std::to_string(kLedgerInvitationsMax) +
                " invitations, which is its limit; admit nodes with `authority admit`, or begin a new term; see "
                "`quorumor root --help`");
  }
  BOOST_OUTCOME_TRY(const auto keymasters, granted_keymasters(ledger, request.keymasters, suspects, now));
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

std::optional<InvitedAs> find_unexpired_invitation(const Ledger& ledger, const NodeId& member, WallTime now) {
  for (std::size_t index = 0; index < ledger.invitations().size(); ++index) {
    const LedgerInvitation& invitation = ledger.invitations()[index];
    if (invitation.expires + kClockTolerance < now) continue;
    for (const LedgerInvitation::Range& range : invitation.ranges) {
      for (std::uint16_t number = range.first; number < range.end; ++number) {
        if (invited_id(invitation.key, number) == member) return InvitedAs{index, number};
      }
    }
  }
  return std::nullopt;
}

Fallible<std::vector<Closure>> close_invitation(Ledger& ledger, const std::string& id, const Voiding& voiding,
                                                WallTime now) {
  BOOST_OUTCOME_TRY(const std::size_t index, find_invitation(ledger, id));
  LedgerInvitation& invitation = ledger.invitations()[index];
  std::vector<std::string> unmet = voiding.members;
  std::vector<UnknownAdmission> asked, unasked;
  for (const UnknownAdmission& one : unknown_admissions(ledger, now)) {
    if (one.invitation != index) continue;
    const bool is_named = std::erase(unmet, to_hex(invited_id(invitation.key, one.number))) > 0;
    (is_named || voiding.all || voiding.unknown ? asked : unasked).push_back(one);
  }
  if (!unasked.empty()) {
    return fail("the order would evict " + describe_unknown(ledger, unasked) +
                "; give --from an export of that keymaster or of an older member, or add --void-unknown");
  }
  void_numbers(ledger, asked, now);
  for (auto& [number, use] : invitation.admitted) {
    const NodeId member = invited_id(invitation.key, number);
    const Credential* const entry = ledger.find_newest(member);
    if (entry != nullptr && entry->serial != kInvitedSerial) continue;
    const auto names_it = [&](const std::string& word) {
      return word == to_hex(member) || (entry != nullptr && word == entry->name);
    };
    if (!voiding.all && std::ranges::none_of(voiding.members, names_it)) continue;
    std::erase_if(unmet, names_it);
    ledger.forget(member);
    use.digest = {};
  }
  if (!unmet.empty()) {
    return fail("--except '" + unmet.front() +
                "' was not admitted by this invitation, or is already left out; if it was renewed, use " +
                "`quorumor authority revoke NAME --reason TEXT` for it");
  }
  // All numbers, because a ledger from a backup may not know every grant.
  return invitation.close(0, kInvitationUsesMax, {}, now);
}

std::vector<Closure> close_invitation_of(Ledger& ledger, const InvitedAs& member, bool voids_unknown, WallTime now) {
  // The member's number shows that all lower numbers of its share are used.
  LedgerInvitation& invitation = ledger.invitations()[member.invitation];
  const WallTime latest = std::min(wall_from_seconds(unix_seconds(now)), invitation.expires);
  invitation.admitted.try_emplace(member.number, LedgerInvitation::Use::unknown(latest));
  return close_numbers(ledger, member.invitation, 0, kInvitationUsesMax, voids_unknown, now);
}

std::vector<Closure> close_grants(Ledger& ledger, const PublicKey& keymaster, bool voids_unknown, WallTime now) {
  std::vector<Closure> out;
  for (std::size_t index = 0; index < ledger.invitations().size(); ++index) {
    for (const LedgerInvitation::Range& range : ledger.invitations()[index].ranges) {
      if (range.keymaster != keymaster) continue;
      std::ranges::move(close_numbers(ledger, index, range.first, range.end, voids_unknown, now),
                        std::back_inserter(out));
    }
  }
  return out;
}

}  // namespace quorumor
