// `quorumor init`: the authority and the first node of a new cluster. Each step keeps what an earlier run has made, so
// a second run loses nothing, and completes a run that was cut off.
#include "base/typed_text.h"
#include "cli/authority/authority_commands.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"
#include "cli/common/suggestions.h"
#include "cli/node/own_request.h"
#include "node/enrolment/enrolment.h"
#include "node/io/store/host_port.h"
#include "node/io/store/state_directory.h"
#include "pki/files/carried.h"
#include "pki/files/system_rng.h"
#include "pki/files/turn.h"
#include "pki/times.h"
#include "services/admission/token/invitation_token.h"

#include <boost/json/value.hpp>

#include <filesystem>

namespace quorumor {
namespace {

struct InitOptions {
  std::string dir, authority, label, name, zone, address, key, passphrase_file, invitation;
  std::size_t uses = 10;
  bool json = false, voters = false;
};

// The node's credential, if an earlier run has installed one. It must be the one that this run would make.
Fallible<std::optional<Bundle>> earlier_bundle(const InitOptions& o) {
  if (!may_exist(std::filesystem::path(o.dir) / "identity")) return std::optional<Bundle>();
  BOOST_OUTCOME_TRY(const auto node, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(auto bundle, node.bundle());
  if (!bundle) return bundle;
  const auto authority = AuthorityDirectory::open(o.authority);
  if (!authority || authority.value().cluster() != bundle->cluster()) {
    return fail(o.dir + " is a member of the cluster '" + bundle->label + "', and " + o.authority +
                " is not its authority; give that cluster's --authority, or another --dir for a new cluster");
  }
  BOOST_OUTCOME_TRYV(check_same_term(authority.value().term(), o.authority, bundle->authorities().term(), o.dir));
  const Credential& c = bundle->credential.credential;
  if (!o.name.empty() && member_name_from(o.name) != c.name)
    return fail(o.dir + " is the member '" + c.name + "'; leave --name out");
  if (!o.zone.empty() && o.zone != c.zone) return fail(o.dir + " is in another zone; leave --zone out");
  if (!c.has_role(kKeymasterRole)) return fail(o.dir + " is not a keymaster; give the --dir of the first node");
  if (o.voters && !c.has_role(kVoterRole)) return fail(o.dir + " lacks the role voter; leave --voters out");
  return bundle;
}

Fallible<AuthorityDirectory> open_or_make_authority(const InitOptions& o, const Passphrase& passphrase, Rng& rng) {
  if (!holds_authority(o.authority)) {
    auto made = create_authority(o.authority, o.label.empty() ? "cluster" : o.label, o.key, passphrase, rng);
    if (made || !holds_authority(o.authority)) return made;
  }
  BOOST_OUTCOME_TRY(auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRYV(check_kept_authority(authority, o.key, passphrase));
  if (o.label.empty() || o.label == authority.label()) return authority;
  return fail(o.authority + " is the authority of '" + authority.label() + "'; leave --label out, or give another one");
}

// A second node with --bootstrap would split the cluster.
Fallible<Bundle> admit_first_node(const InitOptions& o, const std::string& name, const AuthorityDirectory& authority,
                                  const Passphrase& passphrase, Rng& rng) {
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  const bool has_identity = may_exist(std::filesystem::path(o.dir) / "identity");
  const Failure has_members = fail(
      o.authority +
      " has members already; add this node with `quorumor authority admit --name NAME --request TOKEN --out FILE`, " +
      "or give another --authority for a new cluster");
  if (!has_identity && !ledger.entries().empty()) return has_members;
  BOOST_OUTCOME_TRY(const auto key, authority.key(passphrase));
  BOOST_OUTCOME_TRY(const auto node, has_identity ? StateDirectory::open(o.dir) : StateDirectory::create(o.dir, rng));
  Admission admission;
  BOOST_OUTCOME_TRY(admission.key, node.public_key());
  if (!ledger.entries().empty() && ledger.entries().front().identity != admission.key) return has_members;
  BOOST_OUTCOME_TRY(const bool is_sealed, node.is_sealed());
  BOOST_OUTCOME_TRY(const auto request, own_request(node, is_sealed));
  if (request) admission.draw_tip = request->request.tip;
  const WallTime now = wall_now();
  admission.name = name;
  admission.zone = o.zone;
  admission.roles = std::vector{std::string(kKeymasterRole)};
  if (o.voters) admission.roles->emplace_back(kVoterRole);
  admission.not_after = wall_from_seconds(unix_seconds(now)) + std::chrono::hours{24 * 365};
  const auto install = [&node](const Bundle& bundle) -> Fallible<Finish> {
    return Finish([&node, &bundle] { return node.install_bundle(bundle); });
  };
  return authority.admit(admission, key, now, rng, install);
}

// The address may be a router's or a name, so the agent binds all interfaces unless it is a loopback address.
Fallible<std::string> address_flags(const InitOptions& o) {
  if (o.address.empty()) return std::string();
  BOOST_OUTCOME_TRY(const HostPort address, parse_seed(o.address, "--address"));
  const std::string text = address.to_string();
  if (text.starts_with("127.") || text.starts_with("[::1]")) return " --bind " + shell_word(text);
  const std::string any = text.starts_with("[") ? "[::]" : "0.0.0.0";
  return " --bind " + shell_word(any + text.substr(text.rfind(':'))) + " --advertise " + shell_word(text);
}

Fallible<void> invite_others(const InitOptions& o, const AuthorityDirectory& authority, const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(const auto key, authority.key(passphrase));
  InvitationRequest request;
  request.uses = o.uses;
  request.expires = wall_from_seconds(unix_seconds(wall_now())) + std::chrono::hours{24};
  request.told.addresses = {o.address};
  BOOST_OUTCOME_TRYV(write_invitation(authority, key, request, o.invitation));
  return success();
}

Fallible<void> check_kept_invitation(const std::string& file, const AuthorityDirectory& authority) {
  const auto line = read_token_line(kInvitationPrefix, file, kInvitationTokenMax, Privacy::open);
  const auto token = line ? decode_invitation(line.value().view()) : std::nullopt;
  if (token && token->cluster() == authority.cluster()) return success();
  return fail(file + " exists and is not an invitation of this cluster; give --invitation another name");
}

std::string invite_command(const InitOptions& o) {
  return "  quorumor authority invite --authority " + shell_word(o.authority) + authority_passphrase_option() +
         " --introduce " + (o.address.empty() ? "HOST:PORT" : shell_word(o.address)) + " --out " +
         (o.invitation.empty() ? "FILE" : shell_word(o.invitation)) + "\n";
}

Fallible<std::string> authority_text(const InitOptions& o, const AuthorityDirectory& authority) {
  BOOST_OUTCOME_TRY(const std::string uri, authority.key_uri());
  const std::string place = "Its authority is in the directory '" + o.authority + "'";
  if (uri.empty()) return place + ". Keep that offline and backed up: anyone who has it controls the cluster.";
  return place + ", with its key in the token '" + uri + "'.\n" + kTokenAdvice;
}

Fallible<int> init_cluster(const InitOptions& o) {
  if (!o.invitation.empty() && (o.address.empty() || o.invitation == kStandardStream)) {
    return misuse("--invitation takes a file, and needs --address HOST:PORT, at which other nodes reach this one");
  }
  if (is_within(o.authority, o.dir) || is_within(o.dir, o.authority)) {
    return misuse("--dir and --authority overlap; the authority belongs offline, so give it a directory of its own");
  }
  if (!o.zone.empty() && !is_valid_name(o.zone)) {
    return misuse("--zone '" + o.zone + "' is not a valid zone; use 1 to 64 characters of a-z, 0-9, '.', '_', '-'");
  }
  BOOST_OUTCOME_TRY(const std::string flags, address_flags(o));
  BOOST_OUTCOME_TRY(auto bundle, earlier_bundle(o));
  const std::string name = bundle           ? bundle->credential.credential.name
                           : o.name.empty() ? own_host_name()
                                            : member_name_from(o.name);
  if (!bundle && !is_valid_member_name(name)) {
    return misuse("'" + name +
                  "' is not a valid name; give --name with 1 to 253 characters of a-z, 0-9, '.', '_', '-'");
  }
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.passphrase_file, {}}));
  SystemRng rng;
  BOOST_OUTCOME_TRY(const auto authority, open_or_make_authority(o, passphrase, rng));
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.authority));
  BOOST_OUTCOME_TRY(bundle, earlier_bundle(o));  // a simultaneous run may have admitted the node
  const bool is_new = !bundle;
  if (is_new) {
    BOOST_OUTCOME_TRY(bundle, admit_first_node(o, name, authority, passphrase, rng));
  }

  const std::string agent =
      "quorumor agent --dir " + shell_word(o.dir) + flags + " --bootstrap" + (o.voters ? " --views --voters" : "");
  boost::json::object out;
  describe(out, authority);
  out["authority_dir"] = o.authority;
  out["dir"] = o.dir;
  out["name"] = bundle->credential.credential.name;
  out["id"] = to_hex(bundle->credential.credential.id);
  out["created"] = is_new;
  out["agent"] = agent;
  BOOST_OUTCOME_TRY(std::string whereabouts, authority_text(o, authority));
  if (authority.term().root.empty()) {
    whereabouts +=
        "\nThe cluster has no root yet. You need one to replace a leaked authority; see `quorumor root --help`.";
  }
  std::string text = std::string(is_new ? "Made" : "Kept") + " the cluster '" + authority.label() +
                     "'. Its first node, " + name + ", is in the directory '" + o.dir + "'.\n" + whereabouts +
                     "\nStart the node:\n  " + agent + "\n";
  if (o.invitation.empty()) {
    return print_answer(o.json, text + "Then write an invitation for other nodes:\n" + invite_command(o), out);
  }
  out["invitation"] = o.invitation;
  if (!is_new && may_exist(o.invitation)) {
    BOOST_OUTCOME_TRYV(check_kept_invitation(o.invitation, authority));
    return print_answer(o.json,
                        text + "Kept the invitation '" + o.invitation + "'. To write a new one:\n" + invite_command(o),
                        out);
  }
  BOOST_OUTCOME_TRYV(invite_others(o, authority, passphrase));
  text += "Wrote an invitation to the file '" + o.invitation + "'. It lets " + std::to_string(o.uses) +
          (o.uses == 1 ? " node" : " nodes") +
          " join in the next 24 hours.\n"
          "Keep it secret: anyone who has it can add a node. Copy it to each new node, and run there:\n"
          "  quorumor agent --dir NODEDIR --invitation " +
          shell_word(o.invitation) + "\n";
  return print_answer(o.json, text, out);
}

}  // namespace

bool is_within(const std::filesystem::path& inner, const std::filesystem::path& outer) {
  std::error_code ignored;
  const auto whole = [&](const auto& p) { return weakly_canonical(absolute(p, ignored) / ".", ignored); };
  const std::filesystem::path relative = whole(inner).lexically_relative(whole(outer));
  return !relative.empty() && *relative.begin() != "..";
}

void add_init_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("init", "Make a new cluster's authority and its first node");
  const auto o = std::make_shared<InitOptions>();
  add_node_directory(c, o->dir, "The first node's directory, to make")->required();
  add_path(c, "--authority", o->authority, "The authority's directory, to make")->required();
  c->add_option("--name", o->name, "The first node's name (default: the host name)");
  c->add_option("--zone", o->zone, "The first node's failure zone");
  c->add_flag("--voters", o->voters, "Give the first node the role voter, for views with named voters");
  c->add_option("--label", o->label, "The cluster's name, such as prod/dc1 (cluster)");
  c->add_option("--address", o->address, "HOST:PORT at which other nodes reach this one");
  add_path(c, "--invitation", o->invitation, "Also write an invitation for other nodes to this file; needs --address");
  c->add_option("--uses", o->uses, "How many nodes that invitation admits (10)")->check(CLI::Range(1, 4096));
  add_key_uri(c, "--key", o->key, "the authority's key");
  add_path(
      c, "--passphrase-file", o->passphrase_file,
      "Seal the authority's key with the passphrase in this file; with --key, the token's PIN ('-': standard input)");
  c->footer("Example:\n  quorumor init --dir /var/lib/quorumor --authority ~/authority --address 10.0.0.1:7947");
  run_with(c, o, chosen, init_cluster);
}

}  // namespace quorumor
