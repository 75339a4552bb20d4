#include "cli/node/node_commands.h"

#include "base/magics.h"
#include "base/text.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "cli/common/weak_passphrase.h"
#include "cli/node/own_request.h"
#include "crypto/identity/authority.h"
#include "crypto/identity/record.h"
#include "pki/files/pem_identity.h"
#include "pki/files/system_rng.h"
#include "pki/files/turn.h"
#include "pki/shared_secret.h"
#include "pki/times.h"

#include "cli/common/value_options.h"
#include "node/io/store/state_directory.h"
#include "pki/files/file_kind.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <memory>
#include <vector>

namespace quorumor {
namespace {

namespace json = boost::json;

struct NodeDirOptions {
  std::string dir, file, identity_pem, pem_passphrase_file;
  PassphraseSource passphrase;
  std::string secret_file, label = "cluster", name, zone;  // to admit itself (shared_secret.h)
  int days = 3650;
  bool pardon = false, exact_secret = false;
  bool pem = false, hex = false;
  bool json = false;
};

// Commands that run once the words in capitals are filled in.
std::string next_start(const std::string& dir, const Bundle& bundle) {
  const std::string agent = "  quorumor agent --dir " + shell_word(dir) + " --bind THIS_HOST:7947 ";
  const bool is_introduced = !bundle.told().addresses.empty();
  const std::string join = agent + (is_introduced ? "  # joins by the bundle's introducers\n" : "--join MEMBER:7947\n");
  const bool may_bootstrap = !is_introduced && bundle.credential.credential.has_role(kKeymasterRole) &&
                             bundle.authorities().term().number == 1;
  return "Next:\n" + join + (may_bootstrap ? agent + "--bootstrap   # instead, for a cluster's first node\n" : "");
}

const char* validity_of(const Credential& c, WallTime now) {
  if (c.not_after < now) return "expired";
  return check_validity(c, now) == Validity::not_yet ? "not yet valid" : "valid";
}

void describe(json::object& out, const Bundle& bundle, WallTime now) {
  const Credential& c = bundle.credential.credential;
  out["id"] = to_hex(c.id);
  out["name"] = c.name;
  out["zone"] = c.zone;
  out["roles"] = json::array(c.roles.begin(), c.roles.end());
  out["serial"] = std::to_string(c.serial.value);
  out["label"] = bundle.label;
  out["cluster"] = to_hex(bundle.cluster());
  out["authority"] = to_hex(bundle.authority);
  out["not_before"] = to_text(c.not_before);
  out["not_after"] = to_text(c.not_after);
  out["validity"] = validity_of(c, now);
  const Term term = bundle.authorities().term();
  if (term.number == 1) return;
  out["term"] = term.number;
  out["term_authority"] = to_hex(term.authority);
}

void warn_of_validity(const Credential& c, WallTime now) {
  const std::string validity = validity_of(c, now);
  if (validity == "expired")
    warn("this credential expired at " + to_text(c.not_after) + "; ask the authority to renew it");
  if (validity == "not yet valid") {
    warn("this credential is valid from " + to_text(c.not_before) + "; check the clock");
  }
}

// What the directory holds already: nothing, or an identity and perhaps a credential.
struct Present {
  std::optional<SigningKey> identity;
  std::optional<Bundle> bundle;
  std::optional<Revocation> revocation;  // of the bundle's id
};

// The agent has verified these records before it stored them.
std::optional<Revocation> newest_revocation(const std::vector<VerdictRecord>& verdicts, const NodeId& id) {
  std::optional<Revocation> out;
  for (const VerdictRecord& held : verdicts) {
    if (held.kind != RumorKind::revocation || !is_signed_record(held.record)) continue;
    const auto decoded = decode_revocation(content_of(held.record));
    if (decoded && decoded.value().id == id && (!out || out->serial < decoded.value().serial)) out = decoded.value();
  }
  return out;
}

Fallible<Present> look_into(const std::string& dir, const Passphrase& passphrase) {
  Present out;
  if (!may_exist(std::filesystem::path(dir) / "identity")) return out;
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(dir));
  BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
  BOOST_OUTCOME_TRY(out.identity, directory.identity());
  BOOST_OUTCOME_TRY(out.bundle, directory.bundle());
  if (!out.bundle) return out;
  BOOST_OUTCOME_TRY(const auto verdicts, directory.verdicts(out.bundle->cluster()));
  out.revocation = newest_revocation(verdicts, out.bundle->credential.credential.id);
  return out;
}

// Returns false if an earlier or a simultaneous run has made an identity, which stays.
Fallible<bool> create_unless_present(const std::string& dir, const SigningKey& identity, const Passphrase& passphrase,
                                     Rng& rng) {
  const auto made = StateDirectory::create(dir, identity, passphrase, rng);
  if (made) warn_if_weak(passphrase);
  if (made || holds_identity(dir)) return made.has_value();
  return made.error();
}

// A start script may still run `node init` with the secret, whose file may be gone by now.
int keep_after_succession(const NodeDirOptions& o, const Bundle& bundle) {
  json::object out;
  out["dir"] = o.dir;
  describe(out, bundle, wall_now());
  return print_answer(o.json,
                      "Kept '" + bundle.credential.credential.name + "' as it is. The cluster '" + bundle.label +
                          "' has an authority now, which renews its members; the shared secret is no longer used.\n",
                      out);
}

// `quorumor node init --shared-secret-file`: makes an identity unless the directory has one, and admits it.
Fallible<int> init_by_secret(const NodeDirOptions& o) {
  BOOST_OUTCOME_TRYV(check_days(o.days));
  if (!o.identity_pem.empty()) return misuse("--identity-pem and --shared-secret-file exclude each other");
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  BOOST_OUTCOME_TRY(Present before, look_into(o.dir, passphrase));
  if (before.bundle && before.bundle->authorities().term().number > 1) return keep_after_succession(o, *before.bundle);
  if (o.name.empty() && !before.bundle) return misuse("--shared-secret-file needs --name NAME, unique in the cluster");
  const std::string name = o.name.empty() ? before.bundle->credential.credential.name : o.name;
  const auto known = before.bundle ? std::optional(before.bundle->cluster()) : std::nullopt;
  BOOST_OUTCOME_TRY(const auto authority, authority_from_file(o.secret_file, o.label, {o.exact_secret, known}));
  SystemRng rng;
  SelfAdmission wanted{o.label, name, o.zone, o.days, o.pardon, {}};
  if (!before.identity) {
    // Nothing is made before it is known that the node can be admitted.
    const SigningKey fresh = SigningKey::generate(rng);
    BOOST_OUTCOME_TRYV(admit_self(authority, fresh, wanted, std::nullopt, wall_now(), rng));
    BOOST_OUTCOME_TRYV(create_unless_present(o.dir, fresh, passphrase, rng));
  }
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.dir));
  BOOST_OUTCOME_TRY(before, look_into(o.dir, passphrase));  // a simultaneous run may have admitted the node
  if (!before.identity) return fail(o.dir + " was removed while this command ran; run it again");
  wanted.revocation = before.revocation;
  BOOST_OUTCOME_TRY(const Bundle bundle,
                    admit_self(authority, *before.identity, wanted, before.bundle, wall_now(), rng));
  BOOST_OUTCOME_TRY(const auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRYV(directory.install_bundle(bundle));
  const Credential& c = bundle.credential.credential;
  boost::json::object out;
  out["dir"] = o.dir;
  out["label"] = bundle.label;
  out["cluster"] = to_hex(bundle.cluster());
  out["id"] = to_hex(c.id);
  out["name"] = c.name;
  out["not_after"] = to_text(c.not_after);
  return print_answer(o.json,
                      std::string(before.bundle ? "Renewed '" : "Admitted '") + c.name + "' to '" + bundle.label +
                          "' by the cluster's passphrase, until " + to_text(c.not_after) +
                          ".\nAnyone who knows the passphrase can add and revoke members. A cluster from `quorumor "
                          "init` has its own authority, which prevents that.\n" +
                          next_start(o.dir, bundle),
                      out);
}

Fallible<SigningKey> first_identity(const NodeDirOptions& o, Rng& rng) {
  if (o.identity_pem.empty() && !o.pem_passphrase_file.empty()) {
    return misuse("--pem-passphrase-file goes with --identity-pem FILE");
  }
  if (o.identity_pem.empty()) return SigningKey::generate(rng);
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.pem_passphrase_file, {}}));
  return read_pem_identity(o.identity_pem, passphrase);
}

// `node seal` may have followed the first `node init`, so a sealed identity needs no passphrase here.
Fallible<int> keep_identity(const NodeDirOptions& o, const PublicKey& given, const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.dir));
  BOOST_OUTCOME_TRY(const auto key, directory.public_key());
  if (!o.identity_pem.empty() && key != given) {
    return fail(o.dir + " already has an identity, which is not that of " + o.identity_pem +
                "; for another node, use another directory");
  }
  BOOST_OUTCOME_TRY(const bool sealed, directory.is_sealed());
  if (passphrase) {
    BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
  }
  BOOST_OUTCOME_TRY(const auto request, own_request(directory, sealed && !passphrase));
  if (!request) return fail(o.dir + " already has a sealed identity; give --passphrase-file FILE to print its request");
  const json::object out{
      {"dir", o.dir}, {"sealed", sealed}, {"key", to_hex(key)}, {"request", request->token}, {"created", false}};
  return print_answer(o.json,
                      "Kept the identity in " + o.dir + ". Its request for admission (no secret):\n\n" +
                          request->token + "\n\nFor another node, use another directory.\n",
                      out);
}

Fallible<int> init_node(const NodeDirOptions& o) {
  if (may_exist(std::filesystem::path(o.dir) / "authority")) {
    return fail(o.dir + " holds an authority, which belongs offline; give the node a directory of its own");
  }
  if (!o.secret_file.empty()) return init_by_secret(o);
  if (o.exact_secret) return misuse("--exact-secret goes with --shared-secret-file");
  if (o.pardon)
    return misuse(
        "--pardon needs --shared-secret-file; otherwise use `quorumor authority admit --renew NAME --pardon --out "
        "FILE`");
  if (!o.name.empty()) return misuse("--name goes with --shared-secret-file; otherwise the authority names the node");
  SystemRng rng;
  BOOST_OUTCOME_TRY(const auto identity, first_identity(o, rng));
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  BOOST_OUTCOME_TRY(const bool is_new, create_unless_present(o.dir, identity, passphrase, rng));
  if (!is_new) return keep_identity(o, identity.public_key(), passphrase);
  const std::string token = make_own_request(o.dir, identity);
  json::object out;
  out["dir"] = o.dir;
  out["sealed"] = passphrase.has_value();
  out["key"] = to_hex(identity.public_key());
  out["request"] = token;
  out["created"] = true;
  const std::string dir = shell_word(o.dir);
  return print_answer(o.json,
                      (o.identity_pem.empty() ? "Made an identity in "
                                              : "Took the identity of " + o.identity_pem + " into ") +
                          o.dir + (passphrase ? ", sealed with the passphrase" : "") +
                          ". Its request for admission (no secret):\n\n" + token +
                          "\n\nNext, with the authority on this machine:\n"
                          "  quorumor authority admit --authority DIR --name NAME --dir " +
                          dir +
                          "\nor on the authority's machine, and then here:\n"
                          "  quorumor authority admit --authority DIR --name NAME --request TOKEN --out FILE\n"
                          "  quorumor node install --dir " +
                          dir + " FILE\nThe node that is to start a new cluster needs --role keymaster in `admit`.\n",
                      out);
}

// The verified bundle that the authority issued for a node.
Fallible<Bundle> read_bundle(const std::string& place) {
  if (const auto mistake = wrong_kind_at(place, FileKind::bundle)) return *mistake;
  BOOST_OUTCOME_TRY(const auto bytes, read_carried(place, kBundleMax));
  const std::string file = input_name(place);
  auto bundle = decode_bundle(bytes);
  if (bundle) return std::move(bundle).value();
  if (bundle.error() == CredentialError::bad_signature) {
    return fail(file +
                " is not signed by the authority that it names: damaged or forged; ask the authority for it again");
  }
  if (const auto mistake = wrong_kind(file, bytes, FileKind::bundle)) return *mistake;
  return fail(file + " is damaged or not a bundle; give the file that `authority admit` wrote");
}

Fallible<int> install(const NodeDirOptions& o) {
  BOOST_OUTCOME_TRY(const auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const auto bundle, read_bundle(o.file));
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.dir));
  BOOST_OUTCOME_TRYV(directory.install_bundle(bundle));
  const Credential& c = bundle.credential.credential;
  const WallTime now = wall_now();
  warn_of_validity(c, now);
  json::object out;
  out["dir"] = o.dir;
  describe(out, bundle, now);
  const Term term = bundle.authorities().term();
  const std::string of_term = term.number == 1 ? "" : ", of term " + std::to_string(term.number);
  return print_answer(o.json,
                      "Installed in " + o.dir + ": '" + c.name + "' of " + bundle.label + ", valid until " +
                          to_text(c.not_after) + ". A running agent takes it at its next start.\n" + "Authority " +
                          to_hex(term.authority) + of_term + "\n" + next_start(o.dir, bundle),
                      out);
}

// What can be said of the ring without telling a key. A damaged one is a problem to report, not a reason to
// say nothing.
void describe_ring(json::object& out, std::string& text, std::vector<Failure>& problems,
                   const StateDirectory& directory, const ClusterId& cluster) {
  const auto ring = directory.ring(cluster);
  if (!ring) {
    problems.push_back(ring.error());
    out["ring"] = "unusable";
    text += "ring        unusable\n";
    return;
  }
  const auto* newest = ring.value() ? ring.value()->newest() : nullptr;
  if (newest == nullptr) {
    out["ring"] = "none";
    text += "ring        none yet: it comes with --join or --bootstrap\n";
    return;
  }
  out["ring"] = "present";
  out["epoch"] = std::to_string(newest->epoch().value);
  text += "ring        newest epoch " + std::to_string(newest->epoch().value) + "\n";
}

std::string credential_text(const Bundle& bundle, WallTime now) {
  const Credential& c = bundle.credential.credential;
  const Term term = bundle.authorities().term();
  const std::string of_term =
      term.number == 1 ? ""
                       : "\nterm        " + std::to_string(term.number) + "\nauthority   " + to_hex(term.authority);
  return "name        " + c.name + "\nid          " + to_hex(c.id) + "\nzone        " +
         (c.zone.empty() ? "none" : c.zone) + "\nroles       " + (c.roles.empty() ? "none" : comma_list(c.roles)) +
         "\nlabel       " + bundle.label + "\ncluster id  " + to_hex(bundle.cluster()) + of_term + "\nserial      " +
         std::to_string(c.serial.value) + "\nvalidity    " + validity_of(c, now) + ", " + to_text(c.not_before) +
         " to " + to_text(c.not_after) + "\n";
}

Fallible<int> show(const NodeDirOptions& o) {
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const bool sealed, directory.is_sealed());
  BOOST_OUTCOME_TRY(const auto key, directory.public_key());
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  const bool is_locked = sealed && !passphrase;
  if (!is_locked) {
    BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
  }
  BOOST_OUTCOME_TRY(const auto request, own_request(directory, is_locked));
  const auto bundle = directory.bundle();
  const WallTime now = wall_now();
  std::vector<Failure> problems;
  json::object out;
  out["dir"] = o.dir;
  out["key"] = to_hex(key);
  out["sealed"] = sealed;
  if (request) out["request"] = request->token;
  std::string text = "directory   " + o.dir + "\npublic key  " + to_hex(key) + "\nsecrets     " +
                     (sealed ? "sealed with a passphrase" : "plain files, mode 0600") + "\n";
  out["admitted"] = bundle && bundle.value();
  if (!bundle) {
    problems.push_back(bundle.error());
  } else if (!bundle.value()) {
    text += request ? "credential  none yet; give this request to the authority:\n" + request->token + "\n"
                    : "credential  none yet; with --passphrase-file this prints the request for it\n";
  } else {
    describe(out, *bundle.value(), now);
    text += credential_text(*bundle.value(), now);
    if (is_locked) text += "ring        sealed\n";
    if (!is_locked) describe_ring(out, text, problems, directory, bundle.value()->cluster());
  }
  int code = print_answer(o.json, text, out);
  for (const Failure& problem : problems) code = report(problem);
  return code;
}

int answer_sealed(const NodeDirOptions& o, bool sealed, const std::string& text) {
  json::object out;
  out["dir"] = o.dir;
  out["sealed"] = sealed;
  return print_answer(o.json, text, out);
}

// Both `seal` and `unseal` change the ring first, so an interrupted one leaves it in another form than the identity.
Fallible<int> keep_seal(const NodeDirOptions& o, bool is_sealed, const std::string& text) {
  BOOST_OUTCOME_TRY(auto bytes, read_file(std::filesystem::path(o.dir) / "ring", 2 * kRingBytesMax, Privacy::secret));
  if (!bytes) return answer_sealed(o, is_sealed, text);
  const WipedBytes ring(std::move(*bytes));
  if (as_text(ring.view()).starts_with(kSealedRingMagic) == is_sealed) return answer_sealed(o, is_sealed, text);
  return fail(std::string("`quorumor node ") + (is_sealed ? "unseal" : "seal") + " --dir " + shell_word(o.dir) +
              " --passphrase-file FILE` was interrupted; run it again with the same passphrase, and then this command");
}

Fallible<int> seal(const NodeDirOptions& o) {
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  if (!passphrase) return misuse("give --passphrase-file FILE or --passphrase-credential NAME");
  warn_if_weak(passphrase);
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.dir));
  // With another passphrase, `seal` below says how to change it.
  if (directory.unlock(passphrase)) return keep_seal(o, true, o.dir + " is sealed with this passphrase already.\n");
  BOOST_OUTCOME_TRY(const auto guard, directory.lock());
  SystemRng rng;
  BOOST_OUTCOME_TRYV(directory.seal(*passphrase, rng));
  return answer_sealed(o, true,
                       "Sealed: identity and ring in " + o.dir +
                           " open with this passphrase only, and without it the node is lost. Start its agent with its "
                           "usual options and the passphrase:\n"
                           "  quorumor agent --dir " +
                           shell_word(o.dir) + " --passphrase-file FILE\n");
}

Fallible<int> unseal(const NodeDirOptions& o) {
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  BOOST_OUTCOME_TRY(auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(o.dir));
  BOOST_OUTCOME_TRY(const bool is_sealed, directory.is_sealed());
  if (!is_sealed) return keep_seal(o, false, o.dir + " is not sealed.\n");
  BOOST_OUTCOME_TRY(const auto guard, directory.lock());
  BOOST_OUTCOME_TRYV(directory.unseal(passphrase));
  return answer_sealed(o, false, "Unsealed: identity and ring in " + o.dir + " are plain files of mode 0600 again.\n");
}

Fallible<int> public_key(const NodeDirOptions& o) {
  if (o.pem && o.hex) return misuse("--pem and --hex exclude each other; give one of them");
  BOOST_OUTCOME_TRY(const auto directory, StateDirectory::open(o.dir));
  BOOST_OUTCOME_TRY(const auto key, directory.public_key());
  json::object out;
  out["key"] = to_hex(key);
  out["pem"] = public_key_pem(key);
  return print_answer(o.json, o.pem ? public_key_pem(key) : to_hex(key) + "\n", out);
}

}  // namespace

void add_node_commands(CLI::App& app, Chosen& chosen) {
  auto* group = app.add_subcommand("node", "Manage this node's identity and credential");
  group->require_subcommand(0, 1);
  group->footer(
      "Examples:\n"
      "  quorumor node init --dir /var/lib/quorumor\n"
      "  quorumor node install --dir /var/lib/quorumor n2.bundle\n"
      "  quorumor node show --dir /var/lib/quorumor --json");

  auto* c = group->add_subcommand("init", "Make a directory and an identity; print the request for admission");
  auto o = std::make_shared<NodeDirOptions>();
  add_path(c, "--dir", o->dir, "Directory to make, mode 0700")->required();
  add_path(c, "--identity-pem", o->identity_pem, "Take this Ed25519 key (PKCS#8 PEM, mode 0600) as the identity");
  add_path(c, "--pem-passphrase-file", o->pem_passphrase_file,
           "File with the passphrase of an encrypted --identity-pem");
  add_passphrase(c, o->passphrase, "Seal the node's secrets");
  add_path(c, "--shared-secret-file", o->secret_file,
           "Admit the node with the shared secret in this file (mode 0600), without an authority");
  c->add_option("--name", o->name, "With --shared-secret-file: the node's name, unique in the cluster")
      ->transform(typed_member);
  c->add_option("--label", o->label, "With --shared-secret-file: the cluster's name, the same on all nodes (cluster)");
  c->add_option("--zone", o->zone, "With --shared-secret-file: the failure zone");
  c->add_option("--days", o->days, "With --shared-secret-file: valid for this many days (3650)");
  c->add_flag("--exact-secret", o->exact_secret,
              "With --shared-secret-file: count a byte order mark and outer blanks as part of the secret");
  c->add_flag("--pardon", o->pardon, "With --shared-secret-file: renew a node that was evicted");
  c->footer(
      "Examples:\n"
      "  quorumor node init --dir /var/lib/quorumor\n"
      "  quorumor node init --dir /var/lib/quorumor --shared-secret-file secret.txt --name n1");
  run_with(c, o, chosen, init_node);

  const auto begin = [&](const char* name, const char* help) {
    c = group->add_subcommand(name, help);
    o = std::make_shared<NodeDirOptions>();
    add_node_directory(c, o->dir, "The node's directory")->required();
  };
  begin("install", "Check the authority's bundle and install it");
  add_path(c, "FILE", o->file, "The bundle from `quorumor authority admit` ('-': standard input)")->required();
  run_with(c, o, chosen, install);

  begin("show", "Show the contents of a node's directory, without secrets");
  add_passphrase(c, o->passphrase, "Open what is sealed");
  run_with(c, o, chosen, show);

  begin("seal", "Seal identity and ring with a passphrase (the agent must be stopped)");
  add_passphrase(c, o->passphrase, "Seal");
  run_with(c, o, chosen, seal);

  begin("unseal", "Make identity and ring plain files again (the agent must be stopped)");
  add_passphrase(c, o->passphrase, "Open");
  run_with(c, o, chosen, unseal);

  begin("public-key", "Print the identity's public key, for other tools");
  c->add_flag("--pem", o->pem, "As PEM (SubjectPublicKeyInfo)");
  c->add_flag("--hex", o->hex, "As 64 hex digits (without --pem)");
  run_with(c, o, chosen, public_key);
}

}  // namespace quorumor
