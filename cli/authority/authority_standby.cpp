// `quorumor authority endorse`: a standby authority, made while the first key still exists and kept somewhere else, so
// that the loss of that key is not the loss of the cluster.
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/path_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/weak_passphrase.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

namespace json = boost::json;

struct StandbyOptions {
  std::string authority, out, out_key, passphrase_file, out_passphrase_file;
  bool json = false;
};

Fallible<int> tell(const StandbyOptions& o, const AuthorityDirectory& standby, bool refreshed) {
  BOOST_OUTCOME_TRY(const auto ledger, standby.ledger());
  const std::size_t members = ledger.entries().size();
  json::object out;
  describe(out, standby);
  out["dir"] = o.out;
  BOOST_OUTCOME_TRY(const std::string key, describe_key(out, standby));
  out["members"] = members;
  out["refreshed"] = refreshed;
  const std::string dir = shell_word(o.out);
  const std::string what = refreshed ? "Refreshed the standby in " + o.out + ": its ledger has "
                                     : "Made a standby of the authority '" + standby.label() + "' in " + o.out +
                                           ", its key " + key + ". Its ledger has ";
  return print_answer(o.json,
                      what + std::to_string(members) + " members.\nPublic key " + to_hex(standby.public_key()) +
                          "\nKeep it offline, in another place than the first: anyone who has it controls the cluster, "
                          "and only a root can end that.\n"
                          "After admissions, bring its ledger up to date:\n"
                          "  quorumor authority endorse --authority " +
                          shell_word(o.authority) + authority_passphrase_option() + " --out " + dir +
                          "\nIf the first key is lost, use it in its place:\n  quorumor authority admit --authority " +
                          dir +
                          (o.out_passphrase_file.empty() ? ""
                                                         : " --passphrase-file " + shell_word(o.out_passphrase_file)) +
                          " --name NAME --request TOKEN --out FILE\n",
                      out);
}

Fallible<int> refresh(const StandbyOptions& o, const AuthorityDirectory& authority, const Passphrase& sealing) {
  BOOST_OUTCOME_TRY(const auto standby, AuthorityDirectory::open(o.out));
  if (sealing || !o.out_key.empty()) {
    BOOST_OUTCOME_TRYV(check_kept_authority(standby, o.out_key, sealing));
  }
  BOOST_OUTCOME_TRYV(standby.refresh(authority, wall_now()));
  BOOST_OUTCOME_TRY(const auto refreshed, AuthorityDirectory::open(o.out));
  return tell(o, refreshed, true);
}

Fallible<int> endorse(const StandbyOptions& o) {
  if (o.passphrase_file == "-" && o.out_passphrase_file == "-") {
    return misuse("only one of --passphrase-file and --out-passphrase-file can be '-', standard input");
  }
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRY(const auto sealing, read_passphrase({o.out_passphrase_file, {}}));
  if (holds_authority(o.out)) return refresh(o, authority, sealing);
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  if (o.out_key.empty()) warn_if_weak(sealing);
  SystemRng rng;
  auto tried = authority.endorse(o.out, key, sealing, wall_now(), rng, o.out_key);
  if (!tried && holds_authority(o.out)) return refresh(o, authority, sealing);
  BOOST_OUTCOME_TRY(const auto standby, std::move(tried));
  if (!standby.key_warning().empty()) warn(standby.key_warning());
  return tell(o, standby, false);
}

}  // namespace

void add_authority_standby(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("endorse", "Make or refresh a standby authority, in case this one is lost");
  const auto o = std::make_shared<StandbyOptions>();
  add_authority_path(c, o->authority);
  add_path(c, "--out", o->out, "Directory to make; or a standby of this authority, to refresh its ledger")->required();
  add_key_passphrase(c, o->passphrase_file);
  add_key_uri(c, "--out-key", o->out_key, "the standby's key");
  add_path(
      c, "--out-passphrase-file", o->out_passphrase_file,
      "Seal the standby's key with the passphrase in this file; with --out-key, the token's PIN ('-': standard input)");
  c->footer(
      "Example:\n  quorumor authority endorse --authority ~/authority --out /media/safe/standby "
      "--out-passphrase-file pass.txt");
  run_with(c, o, chosen, endorse);
}

}  // namespace quorumor
