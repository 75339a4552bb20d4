// `quorumor authority admit`: a new node, a newer credential for a known one, or a known name for a new key.
#include "base/text.h"
#include "cli/authority/authority_commands.h"
#include "cli/authority/revoked_members.h"
#include "cli/client/closures.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/path_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/value_options.h"
#include "cli/node/own_request.h"
#include "membership/parts/peers/census.h"
#include "node/io/store/host_port.h"
#include "node/io/store/state_directory.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"
#include "services/keys/keymaster/operations.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr int kDaysDefault = 365;

struct AdmitOptions {
  CarriedOut out;
  std::string authority, passphrase_file, dir, name, renew, replace, from, zone, request;
  std::optional<WallTime> not_after;
  std::vector<std::string> roles, introducers;
  std::uint32_t members = 0;
  int days = kDaysDefault;
  bool json = false;
  // What is given differs from what is empty, and from the default.
  bool has_zone = false, has_roles = false, has_days = false;
  bool no_roles = false;
  bool pardon = false;
  bool force = false;
  Closing closing;
};

// What was issued; the order only if a name went to another key.
struct Issue {
  Bundle bundle;
  std::optional<AuthorityRecord> order;
  std::vector<std::string> invitations{};  // ids of those in which the replaced key had an open share
  std::vector<std::string> namesakes{};    // ids that the order revokes too
  WallTime narrowed_until{};               // see Ledger::narrowed_until
  std::string closed{};                    // lines about the order's closures
  json::array kept{};                      // see KeptAdmissions
};

Fallible<WallTime> expiry(const AdmitOptions& o, WallTime now) {
  if (o.not_after && o.has_days) return misuse("--days and --not-after exclude each other; give one of them");
  if (o.not_after) return *o.not_after;
  BOOST_OUTCOME_TRYV(check_days(o.days));
  return wall_from_seconds(unix_seconds(now)) + std::chrono::hours{24} * o.days;
}

// What the node will check as its own --join, as far as that is possible without looking a name up.
Fallible<void> check_introducers(const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses) {
    BOOST_OUTCOME_TRYV(parse_seed(address, "--introduce"));
  }
  if (addresses.empty() || fits_introducers({addresses, 0, 0})) return success();
  return misuse("--introduce takes at most " + std::to_string(kIntroducersMax) +
                " addresses, about 1,000 characters in all");
}

// A mistyped --out must not destroy an identity or somebody's thesis: only an older bundle is replaced, and never a
// node's own, which is private and is checked when it is installed.
Fallible<void> check_bundle_place(const std::string& path) {
  if (path == kStandardStream) return success();
  BOOST_OUTCOME_TRYV(check_names_file(path));
  const auto folder = folder_of(path);
  if (holds_identity(folder)) {
    return fail("--out " + path + " is in a node's directory; give --dir " + shell_word(folder) +
                " to install the credential there");
  }
  if (!may_exist(path)) return success();
  const auto bytes = read_carried(path, kBundleMax);
  if (bytes && decode_bundle(bytes.value())) return success();
  return fail(path + " exists and is not a bundle; give --out another name");
}

Fallible<void> check_renew_usage(const AdmitOptions& o) {
  if (!o.replace.empty()) return misuse("--replace goes with --name NAME and the new machine's --request or --dir");
  if (!o.request.empty()) return misuse("--renew takes the node's key from the ledger; leave --request out");
  if (o.dir.empty() == o.out.place.empty()) {
    return misuse("--renew needs either --out FILE for the bundle or --dir NODEDIR (a node on this machine)");
  }
  return success();
}

Fallible<void> check_admit_usage(const AdmitOptions& o) {
  if (o.no_roles && o.has_roles) return misuse("--role and --no-roles exclude each other; give one of them");
  if (o.name.empty() == o.renew.empty()) return misuse("give either --name NAME, or --renew NAME for a known node");
  if (!o.from.empty() && o.replace.empty()) return misuse("--from goes with --replace FILE");
  if (o.closing.keeps_invitation && o.replace.empty()) return misuse("--keep-invitation goes with --replace FILE");
  if (o.closing.voids_unknown && o.from.empty())
    return misuse("--void-unknown goes with --replace FILE and --from EXPORT");
  if (!o.renew.empty()) return check_renew_usage(o);
  if (o.pardon) return misuse("--pardon goes with --renew NAME");
  if (o.dir.empty() == o.request.empty()) {
    return misuse("give either --dir NODEDIR (a node on this machine) or --request TOKEN --out FILE");
  }
  if (!o.request.empty() && o.out.place.empty()) return misuse("--request needs --out FILE for the bundle");
  if (o.request.empty() && !o.out.place.empty())
    return misuse("--out goes with --request; --dir installs the bundle itself");
  if (!o.replace.empty() && o.replace == o.out.place)
    return misuse("--replace and --out name the same file; give two different files");
  return success();
}

// What is legal but hardly meant: a credential that nobody accepts, or a role that means nothing.
Fallible<void> check_meant(const AdmitOptions& o, const Admission& admission, WallTime now) {
  if (o.force) return success();
  LedgerEntry asked;
  asked.not_after = admission.not_after;
  asked.roles = admission.roles.value_or(asked.roles);
  const auto doubts = admission_warnings(asked, now);
  if (doubts.empty()) return success();
  return misuse("nothing is issued (add --force to issue it anyway): " + doubts.front());
}

Fallible<Finish> hand_over_bundle(const AdmitOptions& o, const std::optional<StateDirectory>& node,
                                  const Bundle& bundle) {
  if (!node) return stage_carried(o.out, "BUNDLE", encode_bundle(bundle));
  return Finish([&node, &bundle] { return node->install_bundle(bundle); });
}

// The order's place is prepared, so it is last: a directory can still refuse the bundle, and then no order may be left.
Fallible<Finish> hand_over_both(const AdmitOptions& o, const std::optional<StateDirectory>& node,
                                const Reissued& both) {
  std::vector<AuthorityRecord> orders = both.namesakes;
  orders.push_back(both.order);
  BOOST_OUTCOME_TRY(const auto order, stage_orders({o.replace, o.out.text}, orders));
  BOOST_OUTCOME_TRY(const auto bundle, hand_over_bundle(o, node, both.bundle));
  return Finish([order, bundle]() -> Fallible<void> {
    BOOST_OUTCOME_TRYV(bundle());
    return order();
  });
}

// Returns the invitations in which the present holder of the name has an open share.
Fallible<std::vector<std::string>> check_replaced(const AdmitOptions& o, const AuthorityDirectory& authority,
                                                  std::span<const Credential> members) {
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  for (const Credential& one : members) {
    if (ledger.find_newest(one.id) != nullptr || ledger.is_revoked(one)) continue;
    warn(to_hex(one.id) +
         " has this name too, and stays valid until the closure of its invitation is published; apply that order, or "
         "revoke this id");
  }
  const LedgerEntry* const old = ledger.find_name(o.name);
  std::vector<std::string> out;
  if (old == nullptr) return out;
  const auto is_open_share = [old](const auto& range) { return range.keymaster == old->identity && !range.is_closed; };
  for (const LedgerInvitation& invitation : ledger.invitations()) {
    if (std::ranges::any_of(invitation.ranges, is_open_share)) out.push_back(invitation.id());
  }
  if (o.from.empty()) warn_of_heir(ledger, o.name);
  return out;
}

Fallible<Issue> issue(const AdmitOptions& o, const AuthorityDirectory& authority, const Admission& admission,
                      const std::optional<StateDirectory>& node, WallTime now) {
  BOOST_OUTCOME_TRY(const auto key, key_of(authority, o.passphrase_file));
  SystemRng rng;
  if (o.replace.empty()) {
    const auto hand_over = [&](const Bundle& bundle) { return hand_over_bundle(o, node, bundle); };
    BOOST_OUTCOME_TRY(auto bundle, authority.admit(admission, key, now, rng, hand_over));
    BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
    const WallTime narrowed_until = ledger.narrowed_until(bundle.credential.credential);
    return Issue{std::move(bundle), std::nullopt, {}, {}, narrowed_until};
  }
  const auto hand_over = [&](const Reissued& both) { return hand_over_both(o, node, both); };
  MembersToRevoke found;
  if (!o.from.empty()) {
    BOOST_OUTCOME_TRY(found, learn_before_revoking(authority, o.name, o.from, o.closing));
  }
  BOOST_OUTCOME_TRY(auto invitations, check_replaced(o, authority, found.members));
  Closing closing = o.closing;
  closing.is_informed = !o.from.empty();
  BOOST_OUTCOME_TRY(const auto before, authority.ledger());
  BOOST_OUTCOME_TRY(auto both, authority.reissue(admission, key, now, rng, hand_over, closing));
  Issue out{std::move(both.bundle), std::move(both.order), std::move(invitations)};
  std::vector<Credential> revoked = before.namesakes(o.name);
  for (const Credential& namesake : revoked) out.namesakes.push_back(to_hex(namesake.id));
  if (const LedgerEntry* const old = before.find_id(out.order->id())) revoked.push_back(*old);
  BOOST_OUTCOME_TRY(const auto after, authority.ledger());
  warn_of_what_remains(after, revoked);
  std::vector<AuthorityRecord> orders = std::move(both.namesakes);
  orders.push_back(*out.order);
  for (const AuthorityRecord& order : orders) out.closed += closures_text(order);
  BOOST_OUTCOME_TRY(auto kept, report_kept(authority, orders, found.running));
  out.closed += kept.text;
  out.kept = std::move(kept.all);
  return out;
}

Fallible<std::string> request_text(const std::string& given) {
  constexpr std::size_t kPastedMax = 64 * 1024;
  if (given != kStandardStream) return given;
  BOOST_OUTCOME_TRY(const auto text, read_input(given, kPastedMax, Privacy::open));
  return std::string(as_text(text.view()));
}

Fallible<Issue> admit_node(const AdmitOptions& o, WallTime now) {
  BOOST_OUTCOME_TRYV(check_admit_usage(o));
  Admission admission;
  admission.name = o.renew.empty() ? o.name : o.renew;
  admission.pardon = o.pardon;
  if (o.has_zone) admission.zone = o.zone;
  if (o.has_roles || o.no_roles) admission.roles = o.roles;
  BOOST_OUTCOME_TRY(admission.not_after, expiry(o, now));
  BOOST_OUTCOME_TRYV(check_meant(o, admission, now));
  BOOST_OUTCOME_TRYV(check_introducers(o.introducers));
  admission.told = {o.introducers, o.members, o.members != 0 ? static_cast<std::uint32_t>(unix_seconds(now)) : 0};

  std::optional<StateDirectory> node;
  if (!o.dir.empty()) {
    BOOST_OUTCOME_TRY(auto opened, StateDirectory::open(o.dir));
    BOOST_OUTCOME_TRY(admission.key, opened.public_key());
    BOOST_OUTCOME_TRY(const bool is_sealed, opened.is_sealed());
    BOOST_OUTCOME_TRY(const auto request, own_request(opened, is_sealed));
    if (request) admission.draw_tip = request->request.tip;
    node = std::move(opened);
  } else {
    BOOST_OUTCOME_TRYV(check_bundle_place(o.out.place));
  }
  if (!o.replace.empty()) {
    BOOST_OUTCOME_TRYV(check_order_place(o.replace));
  }
  if (!o.request.empty()) {
    BOOST_OUTCOME_TRY(const std::string token, request_text(o.request));
    BOOST_OUTCOME_TRYV(take_request(token, admission));
  }
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  if (!o.renew.empty()) {
    BOOST_OUTCOME_TRYV(authority.take_known_key(admission, node.has_value()));
    warn_of_leak(authority);
  }
  return issue(o, authority, admission, node, now);
}

std::string next_steps(const AdmitOptions& o, const Issue& issued) {
  const std::string command = o.renew.empty() ? "node install" : "apply";
  std::string out = !o.dir.empty() ? "Installed in " + o.dir + "; a running agent takes it at its next start.\n"
                                   : "Wrote " + (o.out.is_standard() ? "the bundle" : o.out.place) +
                                         "; bring it to the node and run:\n  quorumor " + command + " --dir NODEDIR " +
                                         file_word(o.out.place) + "\n";
  if (issued.order) {
    out = "Revoked the former " + o.name + " (" + to_hex(issued.order->id()) +
          (issued.namesakes.empty() ? "" : " and " + comma_list(issued.namesakes)) + "). Wrote " + o.replace +
          " (no secret); pass it to any other running node:\n"
          "  quorumor apply " +
          file_word(o.replace) + " --dir NODEDIR\n" + issued.closed + out +
          "Start the new node, then rotate on a keymaster:\n  quorumor keys rotate --dir KEYMASTERDIR\n";
  }
  if (issued.narrowed_until > wall_now()) {
    out +=
        "An earlier credential with other roles or another zone is valid until " + to_text(issued.narrowed_until) +
        ", so this one lasts at least as long.\nThe member can ignore a bundle. To end those rights without its help, "
        "apply a renewal on any node:\n  quorumor authority renew " +
        to_hex(issued.bundle.credential.credential.id) + " --authority " + shell_word(o.authority) +
        authority_passphrase_option() +
        " --out renewals\n  quorumor apply renewals --dir NODEDIR\n"
        "With --remove-role ROLE, those two commands remove a role without a bundle.\n";
  }
  if (!issued.invitations.empty()) {
    out += "The new node cannot admit with the former keymaster's invitations (" + comma_list(issued.invitations) +
           "). If you need more uses, write a new one:\n  quorumor authority invite --authority " +
           shell_word(o.authority) + authority_passphrase_option() + " --introduce HOST:PORT --out FILE\n";
  }
  return out;
}

Fallible<int> admit(const AdmitOptions& o) {
  const WallTime now = wall_now();
  BOOST_OUTCOME_TRY(const auto admitted, admit_node(o, now));
  const Bundle& bundle = admitted.bundle;
  const Credential& c = bundle.credential.credential;
  auto warnings = admission_warnings(c, now);
  if (c.has_role(kKeymasterRole) && !c.draws) warnings.push_back(keymaster_without_draws(c.name));
  for (const std::string& warning : warnings) warn(warning);

  json::object out;
  out["label"] = bundle.label;
  out["cluster"] = to_hex(bundle.cluster());
  out["id"] = to_hex(c.id);
  out["name"] = c.name;
  out["zone"] = c.zone;
  out["roles"] = to_array(c.roles);
  out["serial"] = std::to_string(c.serial.value);
  out["not_before"] = to_text(c.not_before);
  out["not_after"] = to_text(c.not_after);
  const bool installed = !o.dir.empty();
  out[installed ? "installed" : "bundle"] = installed ? o.dir : o.out.place;
  if (admitted.order)
    out["replaced"] = {{"id", to_hex(admitted.order->id())},
                       {"namesakes", to_array(admitted.namesakes)},
                       {"order", o.replace},
                       {"invitations", to_array(admitted.invitations)}};
  if (admitted.order) out["kept"] = admitted.kept;
  out["warnings"] = to_array(warnings);

  std::string text = "Admitted '" + c.name + "' to " + bundle.label + " as " + to_hex(c.id) + "\n  serial " +
                     std::to_string(c.serial.value) + ", valid until " + to_text(c.not_after) + "\n";
  for (const std::string& role : c.roles) text += "  role " + role + "\n";
  for (const std::string& address : o.introducers) text += "  introducer " + address + "\n";
  if (o.members != 0) text += "  about " + std::to_string(o.members) + " members live\n";
  if (o.members != 0 && o.introducers.empty() && !o.renew.empty()) {
    text += "  no introducers any more, if it had some: --introduce names them again\n";
  }
  return print_answer_beside(o.replace == kStandardStream ? CarriedOut{o.replace} : o.out, o.json,
                             text + next_steps(o, admitted), out);
}

}  // namespace

void add_authority_admission(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("admit", "Admit a node, renew its credential, or give its name to a new machine");
  const auto o = std::make_shared<AdmitOptions>();
  add_authority_path(c, o->authority);
  c->add_option("--name", o->name, "The node's name, unique in the cluster")->transform(typed_member);
  c->add_option("--renew", o->renew, "Renew this name's (or id's) credential: same id and key, a higher serial")
      ->transform(typed_member);
  c->add_flag("--pardon", o->pardon, "With --renew: renew the credential although the node was revoked");
  add_path(c, "--replace", o->replace,
           "With --name: move the name to a new machine, and write the old machine's revocation to this file");
  add_from(c, o->from, "from which --replace learns the invited members");
  add_closing(c, o->closing);
  const auto sets = [](bool& flag) { return [&flag](const std::string&) { flag = true; }; };
  c->add_option("--zone", o->zone, "Failure zone ('' for none; default: unchanged)")->each(sets(o->has_zone));
  c->add_option("--role", o->roles, "A role such as keymaster; may repeat (default: unchanged)")
      ->allow_extra_args(false)
      ->each(sets(o->has_roles));
  c->add_option(
       "--introduce", o->introducers,
       "HOST:PORT of a member to join through, in place of --join; may repeat (three in different networks are best)")
      ->allow_extra_args(false);
  c->add_option("--members", o->members, "Approximate current cluster size; lets the node detect an eclipse attack")
      ->check(whole_number())
      ->check(CLI::Range(1U, Census::kMost).description(""));
  c->add_flag("--no-roles", o->no_roles, "Remove all roles");
  c->add_option("--days", o->days, "Valid for this many days from now (365)")->each(sets(o->has_days));
  add_time(c, "--not-after", o->not_after,
           "Valid until: 2026-12-31 (the end of that day, UTC), 2026-12-31T23:59:59Z, or seconds since 1970");
  c->add_flag("--force", o->force, "Issue the credential even if it has expired or a role looks mistyped");
  add_path(c, "--dir", o->dir, "The node's directory on this machine, to install the credential in");
  c->add_option("--request", o->request, "The token that `quorumor node init` printed elsewhere ('-': standard input)");
  add_carried_out(c, o->out, "With --request or --renew: where to write the bundle for the node");
  add_key_passphrase(c, o->passphrase_file);
  c->footer(
      "Examples:\n"
      "  quorumor authority admit --authority ~/authority --name n1 --role keymaster --dir "
      "/var/lib/quorumor\n"
      "  quorumor authority admit --authority ~/authority --name n2 --zone b --request qreq2-... --out "
      "n2.bundle\n"
      "  quorumor authority admit --authority ~/authority --renew n2 --days 365 --out n2.bundle\n"
      "  quorumor authority admit --authority ~/authority --name n2 --replace old-n2.revoked --from cluster.export "
      "--request qreq2-... --out "
      "n2.bundle");
  run_with(c, o, chosen, admit);
}

}  // namespace quorumor
