// `quorumor authority renew`: newer credentials for many members, in one file that any node takes.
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
  std::vector<std::string> members;
  int days = 365;
  bool all = false, skip_expired = false, json = false;
};

// A mistyped --out must not destroy another file.
Fallible<void> check_renewals_place(const std::string& path) {
  if (path == kStandardStream) return success();
  BOOST_OUTCOME_TRYV(check_names_file(path));
  if (may_exist(folder_of(path) / "identity")) {
    return fail("--out " + path + " is in a node's directory; write it elsewhere, and then run `quorumor renew FILE`");
  }
  if (!may_exist(path)) return success();
  const auto bytes = read_carried(path, kRenewalsBytesMax);
  if (bytes && (bytes.value().empty() || decode_renewals(bytes.value()))) return success();
  return fail(path + " exists and is not a file of renewals; give --out another name");
}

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

Fallible<int> renew_credentials(const RenewOptions& o) {
  if (o.all != o.members.empty()) return misuse("give either --all or the names of members");
  if (o.skip_expired && !o.all) return misuse("--skip-expired goes with --all");
  BOOST_OUTCOME_TRYV(check_days(o.days));
  BOOST_OUTCOME_TRYV(check_renewals_place(o.out.place));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  std::vector<std::string> members = o.members, displaced, unknown;
  if (!o.from.empty()) {
    BOOST_OUTCOME_TRY(auto learned, learn_from(authority, o.from, {false, !o.all, members}));
    for (std::string& word : members) {
      if (const auto chosen = learned.choices.find(word); chosen != learned.choices.end())
        word = to_hex(chosen->second);
    }
    displaced = std::move(learned.displaced);
  }
  if (o.all) {
    BOOST_OUTCOME_TRY(unknown, warn_of_unknown(authority));
  }
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const auto is_open = [](const LedgerInvitation& one) { return !one.is_closed() && one.used() < one.uses(); };
  if (o.all && o.from.empty() && std::any_of(ledger.invitations().begin(), ledger.invitations().end(), is_open)) {
    warn(
        "invitations may have admitted members that this authority does not know; add --from NODEDIR to renew them "
        "too");
  }
  const WallTime now = wall_now();
  const WallTime not_after = wall_from_seconds(unix_seconds(now)) + std::chrono::hours{24} * o.days;
  SystemRng rng;
  const auto hand_over = [&o](const RenewalResult& result) { return stage_carried(o.out, "RENEWALS", result.file); };
  BOOST_OUTCOME_TRY(const auto done, authority.renew({members, not_after, o.skip_expired}, key, now, rng, hand_over));

  boost::json::object out;
  describe(out, authority);
  out["file"] = o.out.place;
  out["not_after"] = to_text(not_after);
  out["renewed"] = to_array(done.renewed);
  const std::vector<std::string> invited = first_renewals(ledger, done.renewed);
  out["invited"] = to_array(invited);
  out["revoked"] = to_array(done.revoked);
  out["expired"] = to_array(done.expired);
  out["superseded"] = to_array(displaced);
  out["unknown"] = to_array(unknown);
  std::string text = "Renewed until " + to_text(not_after) + ": " + some_names(done.renewed) + "\n";
  if (!invited.empty()) text += "Admitted by invitation, and new to the authority: " + some_names(invited) + "\n";
  if (!done.revoked.empty()) text += "Skipped as revoked: " + some_names(done.revoked) + "\n";
  if (!done.expired.empty()) {
    text += (o.skip_expired ? "Skipped as expired: " : "Had expired, and may now return: ") + some_names(done.expired) +
            "\n";
  }
  text += "The renewals are no secret. Bring them to any one node and run:\n  quorumor renew --dir NODEDIR " +
          shell_word(o.out.place) + "\n";
  return print_answer_beside(o.out, o.json, text, out);
}

}  // namespace

void add_authority_renewal(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("renew", "Renew the credentials of all or some members into one file");
  const auto o = std::make_shared<RenewOptions>();
  c->add_option("NAME", o->members, "Renew only these members (names or ids)");
  c->add_flag("--all", o->all, "Renew every member in the ledger that is not revoked");
  c->add_flag("--skip-expired", o->skip_expired, "With --all: leave out members whose credential has expired");
  add_authority_path(c, o->authority);
  add_path(c, "--from", o->from, "First learn the members from a node's directory, or a copy of its file `members`");
  c->add_option("--days", o->days, "Valid for this many days from now (365)");
  add_carried_out(c, o->out, "Where to write the renewals")->required();
  add_key_passphrase(c, o->passphrase_file);
  c->footer(
      "Example:\n"
      "  quorumor authority renew --authority ~/authority --all --from /var/lib/quorumor --out renewals\n"
      "  quorumor renew --dir /var/lib/quorumor renewals");
  run_with(c, o, chosen, renew_credentials);
}

}  // namespace quorumor
