#include "cli/client/closures.h"

#include "base/text.h"
#include "cli/client/asking.h"
#include "services/admission/operations.h"
#include "services/revocation/operations.h"

#include <algorithm>
#include <map>
#include <set>

namespace quorumor {
namespace {

std::string name_or_id(const Credential& credential, const api::Members& members) {
  const std::string id = to_hex(credential.id);
  const auto holds_name = [&](const api::Member& m) {
    return m.name == credential.name && m.id != id && !m.superseded;
  };
  return std::ranges::any_of(members, holds_name) ? id : credential.name;
}

}  // namespace

Fallible<Account> ask_admissions(const std::string& dir) {
  BOOST_OUTCOME_TRY(const auto read, call_agent(dir, ListAdmissions{}));
  auto records = parse_account(read.answer);
  if (!records) return fail("the agent's list of admissions is not readable; use the same version of quorumor");
  return std::move(*records);
}

Fallible<std::vector<std::string>> voided_members(const std::string& dir, const AuthorityRecord& order) {
  std::vector<Closure> closures;
  if (const auto* first = std::get_if<Closure>(&order.what)) closures.push_back(*first);
  for (const ByteVector& record : order.closures) closures.push_back(decode_closure(content_of(record)).value());
  std::vector<std::string> out;
  if (closures.empty()) return out;
  BOOST_OUTCOME_TRY(const auto records, ask_admissions(dir));
  BOOST_OUTCOME_TRY(const api::Members members, ask_members(dir));
  for (const AccountLine& line : records) {
    const auto credential = decode_credential(content_of(line.record));
    if (!line.is_admission() || !credential || credential.value().id == order.id()) continue;
    const Admitted admitted = credential.value().admitted.value_or(Admitted{});
    const auto voids = [&admitted](const Closure& closure) { return closure.voids(admitted); };
    if (std::any_of(closures.begin(), closures.end(), voids)) out.push_back(name_or_id(credential.value(), members));
  }
  return out;
}

std::string closures_text(const AuthorityRecord& order) {
  std::map<PublicKey, bool> is_whole;  // by invitation
  for (const ByteVector& record : order.closures) {
    const Closure closure = decode_closure(content_of(record)).value();
    bool& whole = is_whole[closure.invitation];
    whole = whole || closure.covers(closure.invitation, kInvitationUsesMax - 1);
  }
  std::string out;
  for (const auto& [invitation, whole] : is_whole) {
    out += whole ? "The order also closes invitation "
                 : "The order also closes the revoked keymaster's share of invitation ";
    out += invitation_text(invitation) + ".\n";
  }
  return out;
}

Fallible<void> publish_closures(const std::string& dir, const AuthorityRecord& order) {
  for (const ByteVector& record : order.closures) {
    BOOST_OUTCOME_TRYV(call_agent(dir, PublishRevocation{OrderBody::of(record, order.endorsements)}));
  }
  return success();
}

Fallible<PublishedClosures> close_after_revoking(const std::string& dir, std::span<const AuthorityRecord> revocations,
                                                 bool is_forced) {
  PublishedClosures out;
  for (const AuthorityRecord& order : revocations) {
    std::map<PublicKey, std::vector<ByteVector>> by_invitation;
    for (const ByteVector& record : order.closures) {
      by_invitation[decode_closure(content_of(record)).value().invitation].push_back(record);
    }
    AuthorityRecord part = order;
    for (auto& [invitation, records] : by_invitation) {
      part.closures = std::move(records);
      BOOST_OUTCOME_TRY(const auto voided, voided_members(dir, part));
      if (!voided.empty() && !is_forced) {
        out.withheld.push_back(invitation_text(invitation));
        out.spared.insert(out.spared.end(), voided.begin(), voided.end());
        continue;
      }
      BOOST_OUTCOME_TRYV(publish_closures(dir, part));
      out.text += closures_text(part) + (voided.empty() ? "" : "Evicted: " + comma_list(voided) + ".\n");
    }
  }
  return out;
}

std::string withheld_text(const PublishedClosures& closures) {
  const auto listed = [](const std::vector<std::string>& words) {
    const std::set<std::string> distinct(words.begin(), words.end());
    return comma_list(std::vector(distinct.begin(), distinct.end()));
  };
  return "the revocation is published, but the invitation " + listed(closures.withheld) +
         " stays open, because its closure also evicts " + listed(closures.spared);
}

}  // namespace quorumor
