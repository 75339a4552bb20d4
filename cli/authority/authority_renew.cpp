// `quorumor authority renew`: newer credentials for many members, in one file that any node takes.
#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/path_option.h"
#include "cli/common/value_options.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"
#include "wire/renewals.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

struct RenewOptions {
  std::string authority, from, passphrase_file;
  CarriedOut out;
  std::vector<std::string> members, removed_roles;
  int days = 365;
  bool all = false, skip_expired = false, skip_gone = false, json = false;
};

std::string some_names(const std::vector<std::string>& names) { return some_of(names, 5); }

// The renewed members whose credential a keymaster had signed.
std::vector<std::string> first_renewals(const Ledger& before, std::vector<std::string> renewed) {
  std::sort(renewed.begin(), renewed.end());
  std::vector<std::string> out;
  for (const LedgerEntry& entry : before.entries()) {
    if (entry.serial == kInvitedSerial && std::binary_search(renewed.begin(), renewed.end(), entry.name)) {
      out.push_back(entry.name);
    }
  }
  return out;
}

// The ledger's members that the node does not list as running. `forgotten`: those that it does not list at all.
struct AbsentMembers {
  std::set<std::string> names;
  std::set<NodeId> forgotten;
};

AbsentMembers absent_members(const Ledger& ledger, const NodeEvidence& node) {
  using Listing = NodeEvidence::Presence::Listing;
  AbsentMembers out;
  if (!node.has_member_list) return out;
  for (const LedgerEntry& entry : ledger.entries()) {
    const auto seen = node.presence.find(entry.id);
    const Listing listing = seen != node.presence.end() ? seen->second.listing : Listing::forgotten;
    if (listing == Listing::running || entry.identity == node.own_key) continue;
    out.names.insert(entry.name);
    if (listing == Listing::forgotten) out.forgotten.insert(entry.id);
  }
  return out;
}

// Only a list of members that get no renewal must be complete.
std::string renewal_text(const RenewOptions& o, const RenewalResult& done, const std::vector<std::string>& invited,
                         const std::vector<std::string>& gone, const std::vector<std::string>& displaced) {
  std::string out;
  const auto add = [&out](const char* title, const std::string& names) {
    if (!names.empty()) out += title + names + "\n";
  };
  add("Removed roles: ", comma_list(o.removed_roles));
  add("Valid for longer, to outlast a credential with other roles or another zone: ", some_names(done.extended));
  add("Admitted by invitation, and new to the authority: ", some_names(invited));
  add("Skipped as revoked: ", some_names(done.revoked));
  add("Skipped as banned: ", comma_list(done.banned));
  add("Skipped as expired: ", o.skip_expired ? comma_list(done.expired) : "");
  add("Had expired, and may now return: ", o.skip_expired ? "" : some_names(done.expired));
  add("Skipped as replaced: ", comma_list(displaced));
  add("Skipped as gone: ", comma_list(done.skipped));
  add("Not running, but renewed: ", comma_list(gone));
  if (!done.banned.empty()) out += "Revoke each banned member, or give its id to renew it anyway.\n";
  if (!gone.empty() && o.all && !o.skip_gone) out += "Revoke those that are retired.\n";
  return out + "The renewals are not secret. Copy them to any one node and run:\n  quorumor apply " +
         file_word(o.out.place) + " --dir NODEDIR\n";
}

// A grant names its keymaster by key, so it outlasts the role.
Fallible<void> warn_of_remaining_grants(const AuthorityDirectory& authority) {
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  for (const LedgerInvitation& invitation : ledger.invitations()) {
    for (const auto& share : invitation.ranges) {
      const LedgerEntry* const holder = share.is_closed ? nullptr : ledger.find_key(share.keymaster);
      if (holder == nullptr || holder->has_role(kKeymasterRole) || !ledger.owns_grants(*holder)) continue;
      warn(holder->name +
           " is no longer a keymaster, but its key can still admit members; run `quorumor authority close " +
           invitation.id() + " --from EXPORT --authority DIR --out FILE`, and apply FILE");
    }
  }
  return success();
}

void warn_of_suspects(const RenewalResult& done) {
  if (done.suspects.empty()) return;
  warn("these members get no renewal, because of the possible leak: " + comma_list(done.suspects) +
       "; renew those that are yours by name, and revoke the others");
}

Fallible<void> check_renewal_options(const RenewOptions& o) {
  if (o.all != o.members.empty()) return misuse("give either --all or the names of members");
  if (o.all && !o.removed_roles.empty()) return misuse("--remove-role goes with the names of members, not with --all");
  if (o.skip_expired && !o.all) return misuse("--skip-expired goes with --all");
  if (o.skip_gone && (!o.all || o.from.empty())) return misuse("--skip-gone goes with --all and --from EXPORT");
  BOOST_OUTCOME_TRYV(check_days(o.days));
  return check_output_place(o.out.place, kRenewalsMagic, kRenewalsBytesMax, "a file of renewals");
}

Fallible<int> renew_credentials(const RenewOptions& o) {
  BOOST_OUTCOME_TRYV(check_renewal_options(o));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  std::vector<std::string> members = o.members, displaced, unknown, excluded;
  NodeEvidence node;
  LeakReport leak = o.from.empty() ? warn_of_leak(authority) : LeakReport{};
  if (!o.from.empty()) {
    BOOST_OUTCOME_TRY(node, read_evidence(authority.cluster(), o.from));
    if (o.skip_gone && !node.has_member_list) {
      return fail(input_name(o.from) + " has no list of members, which --skip-gone needs; export from a running node");
    }
    leak = warn_of_leak(authority, &node);
    BOOST_OUTCOME_TRY(auto learned, learn_from(authority, o.from, node, {false, !o.all, members, {}, true}));
    for (std::string& word : members) {
      if (const auto chosen = learned.choices.find(word); chosen != learned.choices.end())
        word = to_hex(chosen->second);
    }
    if (o.all) excluded = warn_of_excluded(learned, o.from);
    displaced = std::move(learned.displaced);
  }
  if (o.all) {
    BOOST_OUTCOME_TRY(unknown, warn_of_unknown(authority));
  }
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const WallTime now = wall_now();
  const WallTime not_after = wall_from_seconds(unix_seconds(now)) + std::chrono::hours{24} * o.days;
  SystemRng rng;
  const auto hand_over = [&o](const RenewalResult& result) { return stage_carried(o.out, "RENEWALS", result.file); };
  const AbsentMembers absent = absent_members(ledger, node);
  RenewalRequest request{members,        not_after,
                         o.skip_expired, o.skip_gone ? absent.forgotten : std::set<NodeId>{},
                         node.banned,    o.removed_roles};
  if (node.exported_at) request.known_until = node.known_until;
  BOOST_OUTCOME_TRY(const auto done, authority.renew(request, key, now, rng, hand_over));
  warn_of_suspects(done);
  // The order that closes an invitation may never have been published.
  const auto is_open = [](const LedgerInvitation& one) { return one.used() < one.uses(); };
  if (o.all && o.from.empty() && std::any_of(ledger.invitations().begin(), ledger.invitations().end(), is_open)) {
    warn(
        "invitations may have admitted members that this authority does not know; add --from EXPORT to renew them "
        "too");
  }
  BOOST_OUTCOME_TRYV(warn_of_remaining_grants(authority));
  std::vector<std::string> gone = done.renewed;
  std::erase_if(gone, [&absent](const std::string& name) { return !absent.names.contains(name); });
  const std::vector<std::string> invited = first_renewals(ledger, done.renewed);
  boost::json::object out;
  describe(out, authority);
  out["file"] = o.out.place;
  out["not_after"] = to_text(not_after);
  out["renewed"] = to_array(done.renewed);
  out["invited"] = to_array(invited);
  out["revoked"] = to_array(done.revoked);
  out["expired"] = to_array(done.expired);
  out["superseded"] = to_array(displaced);
  out["unknown"] = to_array(unknown);
  out["excluded"] = to_array(excluded);
  out["skipped"] = to_array(done.skipped);
  out["banned"] = to_array(done.banned);
  out["skipped_as_leak"] = to_array(done.suspects);
  out["extended"] = to_array(done.extended);
  out["not_running"] = to_array(gone);
  add_leak_report(out, leak);
  const std::string text = "Renewed until " + to_text(not_after) + ": " + some_names(done.renewed) + "\n" +
                           renewal_text(o, done, invited, gone, o.all ? displaced : std::vector<std::string>{});
  return print_answer_beside(o.out, o.json, text, out);
}

}  // namespace

Fallible<void> check_output_place(const std::string& path, std::string_view magic, std::size_t limit,
                                  const char* noun) {
  if (path == kStandardStream) return success();
  BOOST_OUTCOME_TRYV(check_names_file(path));
  if (holds_identity(folder_of(path))) return fail("--out " + path + " is in a node's directory; write it elsewhere");
  if (!may_exist(path)) return success();
  const auto bytes = read_carried(path, limit);
  if (bytes && (bytes.value().empty() || as_text(bytes.value()).starts_with(magic))) return success();
  return fail(path + " exists and is not " + noun + "; give --out another name");
}

void add_authority_renewal(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("renew", "Renew the credentials of all or some members into one file");
  const auto o = std::make_shared<RenewOptions>();
  c->add_option("NAME", o->members, "Renew only these members (names or ids)");
  c->add_flag("--all", o->all, "Renew every member that is neither revoked nor marked as a possible leak");
  c->add_flag("--skip-expired", o->skip_expired, "With --all: leave out members whose credential has expired");
  c->add_flag("--skip-gone", o->skip_gone,
              "With --all: leave out members that --from does not list. A node forgets a member one day after it left, "
              "and three days after a crash");
  c->add_option("--remove-role", o->removed_roles,
                "Take this role from the named members, without their help; may repeat")
      ->allow_extra_args(false);
  add_authority_path(c, o->authority);
  add_from(c, o->from, "to learn the members from");
  c->add_option("--days", o->days, "Valid for this many days from now (365)");
  add_carried_out(c, o->out, "Where to write the renewals")->required();
  add_key_passphrase(c, o->passphrase_file);
  c->footer(
      "Example:\n"
      "  quorumor authority renew --authority ~/authority --all --from cluster.export --out renewals\n"
      "  quorumor apply renewals --dir /var/lib/quorumor");
  run_with(c, o, chosen, renew_credentials);
}

}  // namespace quorumor
