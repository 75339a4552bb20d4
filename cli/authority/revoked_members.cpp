#include "cli/authority/revoked_members.h"

#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/suggestions.h"
#include "cli/common/table.h"
#include "cli/keys/order_commands.h"
#include "crypto/identity/record.h"
#include "pki/member_names.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <functional>
#include <map>

namespace quorumor {
namespace {

constexpr std::size_t kKeptRunningRowsMax = 10;
constexpr std::size_t kKeptAbsentRowsMax = 40;

// A new node trusts the grants in its invitation, and hears of the revocation only from an honest member.
void warn_of_usable_grants(const Ledger& ledger, const Credential& revoked) {
  for (const LedgerInvitation& invitation : ledger.invitations()) {
    const bool has_grant =
        std::ranges::count(invitation.ranges, revoked.identity, &LedgerInvitation::Range::keymaster) != 0;
    const bool is_spent = invitation.expires < wall_now() || invitation.used() >= invitation.uses();
    if (!has_grant || is_spent || invitation.is_closed()) continue;
    warn("a thief of " + revoked.name + " can still lure nodes that use the invitation " + invitation.id() +
         " into a false cluster; if it was stolen, give new nodes a new invitation without its address");
  }
}

// A thief of a keymaster could sign other admissions under these numbers.
void warn_of_spared_numbers(const Ledger& ledger, const Credential& revoked) {
  std::vector<UnknownAdmission> spared = unknown_admissions(ledger, wall_now());
  std::erase_if(spared, [&revoked](const UnknownAdmission& one) { return one.keymaster != revoked.identity; });
  if (spared.empty() || !ledger.owns_grants(revoked)) return;
  warn("the order does not evict " + describe_unknown(ledger, spared) +
       "; to settle them, repeat this command with --from an export of an older member, or add --void-unknown");
}

struct KeptAdmission {
  NodeId id{};
  std::string name;            // empty if the ledger lacks it
  std::optional<WallTime> at;  // empty for an unknown admission, whose number the closures leave open
};

// `closures`: all of this invitation.
void add_kept(const Ledger& ledger, const LedgerInvitation& invitation, const std::vector<Closure>& closures,
              std::vector<KeptAdmission>& out) {
  const WallTime now = wall_now();
  for (const LedgerInvitation::Range& range : invitation.ranges) {
    const auto closes_share = [&range](const Closure& one) {
      return one.end == kInvitationUsesMax || (one.first < range.end && range.first < one.end);
    };
    if (std::ranges::none_of(closures, closes_share)) continue;
    const std::uint16_t next = invitation.next_number(range);
    for (std::uint16_t number = range.first; number < next; ++number) {
      const auto& [listed, use] = *invitation.admitted.lower_bound(number);  // not older than this number
      const bool is_known = listed == number && !use.is_unknown();
      const Admitted admitted{invitation.key, {}, number, is_known ? use.digest : AdmissionDigest{}};
      if (std::ranges::any_of(closures, [&admitted](const Closure& one) { return one.voids(admitted); })) continue;
      const NodeId id = invited_id(invitation.key, number);
      const Credential* const entry = ledger.find_newest(id);
      const bool is_revoked = entry != nullptr ? ledger.is_revoked(*entry) : ledger.find_revocation(id) != nullptr;
      const WallTime not_after = entry != nullptr ? entry->not_after : use.at + invitation.lifetime;
      if (is_revoked || not_after + kClockTolerance < now) continue;
      out.push_back({id, entry != nullptr ? entry->name : "", is_known ? std::optional(use.at) : std::nullopt});
    }
  }
}

// Newest first, but unknown admissions before all others.
std::vector<KeptAdmission> find_kept(const Ledger& ledger, std::span<const AuthorityRecord> orders) {
  std::map<PublicKey, std::vector<Closure>> closures;  // by invitation
  for (const AuthorityRecord& order : orders) {
    for (const ByteVector& record : order.closures) {
      const Closure closure = decode_closure(content_of(record)).value();
      closures[closure.invitation].push_back(closure);
    }
  }
  std::vector<KeptAdmission> out;
  for (const LedgerInvitation& invitation : ledger.invitations()) {
    if (closures.contains(invitation.key)) add_kept(ledger, invitation, closures.at(invitation.key), out);
  }
  std::ranges::reverse(out);  // within one second, the higher number is newer
  std::ranges::stable_sort(out, std::greater<>(),
                           [](const KeptAdmission& one) { return one.at.value_or(WallTime::max()); });
  return out;
}

}  // namespace

std::vector<NodeId> ids_of_members(std::span<const Credential> members) {
  std::vector<NodeId> out;
  out.reserve(members.size());
  for (const Credential& member : members) out.push_back(member.id);
  return out;
}

Fallible<Finish> stage_orders(const CarriedOut& out, std::span<const AuthorityRecord> orders) {
  if (orders.size() == 1) return stage_carried(out, "ORDER", encode_record(orders.front()));
  if (orders.size() > kFileOrdersMax) {
    return fail("this name has " + std::to_string(orders.size()) + " ids, and a file holds " +
                std::to_string(kFileOrdersMax) + " orders; revoke by id, or close their invitation with --except NAME");
  }
  std::string blocks;
  for (const AuthorityRecord& order : orders) blocks += to_text_block("ORDER", encode_record(order));
  if (!out.is_standard()) return stage_file(out.place, as_bytes(blocks));
  return Finish([all = std::move(blocks)] { return write_standard_output(as_bytes(all)); });
}

std::vector<std::string> warn_of_what_remains(const Ledger& ledger, std::span<const Credential> revoked) {
  for (const Credential& member : revoked) {
    warn_of_usable_grants(ledger, member);
    warn_of_spared_numbers(ledger, member);
  }
  // They are not revoked along with it, because an applicant can name the key of any member.
  std::vector<std::string> others = others_with_same_key(ledger, revoked);
  if (!others.empty()) {
    warn("these members have the same key, and stay valid: " + comma_list(others) +
         "; if that key was stolen, revoke each of them too");
  }
  return others;
}

Fallible<std::string> report_revoked(const AuthorityDirectory& authority, std::span<const Credential> members,
                                     boost::json::object& out) {
  BOOST_OUTCOME_TRY(const Ledger ledger, authority.ledger());
  std::vector<std::string> ids;
  ids.reserve(members.size());
  for (const Credential& member : members) ids.push_back(to_hex(member.id));
  out["ids"] = to_array(ids);
  out["same_key"] = to_array(warn_of_what_remains(ledger, members));
  if (members.size() == 1) return std::string();
  return "The name " + members.back().name + " means " + std::to_string(members.size()) +
         " members: " + ids_with_admission_times(ledger, members) +
         ".\nTo revoke only one member, give its id in place of the name. To undo the revocation of one:\n"
         "  quorumor authority admit --renew ID --pardon --authority " +
         shell_word(authority.path()) + authority_passphrase_option() + " --out FILE\n";
}

Fallible<KeptAdmissions> report_kept(const AuthorityDirectory& authority, std::span<const AuthorityRecord> orders,
                                     const RunningMembers& running) {
  BOOST_OUTCOME_TRY(const Ledger ledger, authority.ledger());
  KeptAdmissions out;
  std::vector<Row> rows;
  std::size_t present = 0, absent = 0;
  for (const KeptAdmission& one : find_kept(ledger, orders)) {
    const bool runs = running && running->contains(one.id);
    boost::json::object fields{{"id", to_hex(one.id)}, {"name", nullptr}, {"admitted", nullptr}, {"running", nullptr}};
    if (!one.name.empty()) fields["name"] = one.name;
    if (one.at) fields["admitted"] = to_text(*one.at);
    if (running) fields["running"] = runs;
    out.all.emplace_back(std::move(fields));
    if (runs ? ++present > kKeptRunningRowsMax : ++absent > kKeptAbsentRowsMax) continue;
    const char* const state = runs ? "running" : "NOT RUNNING";
    rows.push_back({one.name.empty() ? "-" : one.name, to_hex(one.id), one.at ? to_text(*one.at) : "unknown",
                    running ? state : "unknown"});
  }
  if (rows.empty()) return out;
  out.text = "These invited members stay valid, newest first. Revoke any that are not yours:\n" +
             render_table({"NAME", "ID", "ADMITTED", "STATE"}, rows);
  if (rows.size() < out.all.size()) {
    const std::size_t hidden = absent - std::min(absent, kKeptAbsentRowsMax);
    out.text += "Not shown: " + std::to_string(out.all.size() - rows.size()) + " more" +
                (running ? ", of which " + std::to_string(hidden) + " are not running" : "") +
                ". To list all, repeat this command with --json.\n";
  }
  return out;
}

std::string revoked_member_text(std::span<const Credential> members, const NodeId& id) {
  const auto found = std::ranges::find(members, id, &Credential::id);
  return found == members.end() || found->name.empty() ? to_hex(id) : name_and_id(*found);
}

}  // namespace quorumor
