#include "cli/authority/authority_commands.h"

#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"
#include "cli/common/suggestions.h"
#include "cli/common/weak_passphrase.h"
#include "cli/root/root_commands.h"
#include "pki/authority_log.h"
#include "pki/files/carried.h"
#include "pki/files/file_kind.h"
#include "pki/files/system_rng.h"
#include "pki/files/turn.h"
#include "pki/shared_secret.h"
#include "pki/token/token_uri.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <memory>

namespace quorumor {
namespace {

namespace json = boost::json;

// Of all the group's commands; each uses its own few.
struct AuthorityOptions {
  std::string authority, label, out, from, key, passphrase_file, secret_file;
  bool json = false;
};

// --- init ---

Failure other_authority(const std::filesystem::path& directory, const std::string& difference) {
  return fail(directory.string() + " already holds an authority " + difference +
              "; repeat the options that made it, or use another directory");
}

// `wanted` gets the public key, if the options determine it.
Fallible<AuthorityDirectory> make_authority(const AuthorityOptions& o, const Passphrase& passphrase,
                                            std::optional<PublicKey>& wanted) {
  SystemRng rng;
  if (!o.secret_file.empty()) {
    warn_if_weak(passphrase);
    BOOST_OUTCOME_TRY(auto key, authority_from_file(o.secret_file, o.label));
    wanted = key.public_key();
    return AuthorityDirectory::create(o.out, o.label, passphrase, rng, std::move(key));
  }
  if (o.from.empty()) return create_authority(o.out, o.label, o.key, passphrase, rng);
  BOOST_OUTCOME_TRY(const auto from, AuthorityDirectory::open(o.from));
  BOOST_OUTCOME_TRY(const std::string uri, from.key_uri());
  if (uri.empty()) warn_if_weak(passphrase);
  wanted = from.public_key();
  return AuthorityDirectory::create_from(o.out, o.label, from, passphrase, rng);
}

// The authority in --out, if the same options have made it.
Fallible<AuthorityDirectory> keep_authority(const AuthorityOptions& o, const Passphrase& passphrase,
                                            const std::optional<PublicKey>& wanted) {
  BOOST_OUTCOME_TRY(auto held, AuthorityDirectory::open(o.out));
  if (held.label() != o.label) return other_authority(o.out, "with the label '" + held.label() + "'");
  if (held.public_key() != held.root()) return other_authority(o.out, "that is a standby or a successor");
  if (wanted && *wanted != held.public_key()) return other_authority(o.out, "with another key");
  BOOST_OUTCOME_TRYV(check_kept_authority(held, o.key, passphrase));
  if (!o.from.empty()) return held;  // --from copies the key in any form
  BOOST_OUTCOME_TRY(const std::string uri, held.key_uri());
  BOOST_OUTCOME_TRY(const bool is_sealed, held.is_sealed());
  if (!uri.empty() && o.key.empty()) return other_authority(o.out, "whose key is in a token");
  if (is_sealed && !passphrase) return other_authority(o.out, "whose key is sealed");
  return held;
}

std::string next_steps(const AuthorityOptions& o) {
  const std::string dir = shell_word(o.out);
  if (!o.secret_file.empty()) {
    return "Nodes admit themselves with the passphrase. Before you revoke one, read their names from a node:\n"
           "  quorumor authority learn --authority " +
           dir + " --from EXPORT\n";
  }
  return "Next, for the first node, which starts the cluster:\n"
         "  quorumor node init --dir NODEDIR\n"
         "  quorumor authority admit --authority " +
         dir + authority_passphrase_option() +
         " --name NAME --role keymaster --dir NODEDIR\n"
         "Do the same for each other node. Give --role keymaster to only a few, such as four.\n";
}

Fallible<int> init(const AuthorityOptions& o) {
  if (!o.key.empty() && !(o.from.empty() && o.secret_file.empty())) {
    return misuse("--key excludes --from and --shared-secret-file; give one of them");
  }
  if (!o.secret_file.empty() && !o.from.empty()) {
    return misuse("--shared-secret-file and --from exclude each other; give one of them");
  }
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({o.passphrase_file, {}}));
  std::optional<PublicKey> wanted;
  auto tried = make_authority(o, passphrase, wanted);
  const bool is_new = tried.has_value();
  const bool has_read_options = wanted || (o.from.empty() && o.secret_file.empty());
  if (!is_new && !tried.error().is_usage() && has_read_options && holds_authority(o.out)) {
    tried = keep_authority(o, passphrase, wanted);
  }
  BOOST_OUTCOME_TRY(const auto made, std::move(tried));
  json::object out;
  describe(out, made);
  out["dir"] = o.out;
  out["created"] = is_new;
  BOOST_OUTCOME_TRY(const std::string key, describe_key(out, made));
  BOOST_OUTCOME_TRY(const bool sealed, made.is_sealed());
  return print_answer(o.json,
                      (is_new ? "Made the authority '" : "Kept the authority '") + o.label + "' in " + o.out +
                          ", its key " + key + (sealed ? " with the passphrase" : "") + ".\nCluster id " +
                          to_hex(made.cluster()) + "\n" +
                          (!out.contains("key_uri")
                               ? "Keep this directory offline and backed up: anyone who has it controls the cluster."
                               : kTokenAdvice) +
                          "\n" + next_steps(o),
                      out);
}

// --- backup, restore ---

// The later one may have further records, such as the one that names a root.
bool extends_description(const AuthorityDescription& later, const AuthorityDescription& earlier) {
  const std::vector<ByteVector> records = later.authorities.chain();
  const auto is_kept = [&records](const ByteVector& record) { return std::ranges::count(records, record) > 0; };
  return later.key == earlier.key && later.label == earlier.label &&
         later.has_shared_secret == earlier.has_shared_secret &&
         later.authorities.term().is_same_term(earlier.authorities.term()) &&
         std::ranges::all_of(earlier.authorities.chain(), is_kept);
}

// True if nothing is lost with `earlier`. That includes the form of the key: another seal opens with another
// passphrase.
bool extends_backup(const AuthorityBackup& later, const AuthorityBackup& earlier) {
  const auto own = [](const AuthorityBackup& b) -> const Ledger& { return b.own_ledger ? *b.own_ledger : b.ledger; };
  return extends_description(later.description, earlier.description) &&
         equal(later.key_file.view(), earlier.key_file.view()) && later.log.starts_with(earlier.log) &&
         !later.ledger.first_lacking(earlier.ledger) && !own(later).first_lacking(own(earlier));
}

// False if `file` differs from a new backup only in its time. Fails if a new backup must not replace it.
Fallible<bool> needs_new_backup(const AuthorityDirectory& authority, const std::string& file) {
  if (!may_exist(file)) return true;
  const Failure other = fail(file + " exists with other content, and a backup replaces only an earlier state of this " +
                             "authority; give --out another name");
  const auto content = read_existing_file(file, kBackupBytesMax, Privacy::secret);
  if (!content) return other;
  const auto held = decode_backup(content.value().view(), file);
  if (!held) return other;
  BOOST_OUTCOME_TRY(const auto fresh, authority.backup(held.value().time));
  if (equal(fresh.view(), content.value().view())) return false;
  BOOST_OUTCOME_TRY(const auto present, decode_backup(fresh.view(), file));
  if (!extends_backup(present, held.value())) return other;
  return true;
}

Fallible<int> back_up(const AuthorityOptions& o) {
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.authority));
  BOOST_OUTCOME_TRYV(check_may_create(o.out));
  const std::filesystem::path file(o.out);
  BOOST_OUTCOME_TRY(const auto turn, wait_for_turn(folder_of(file)));
  BOOST_OUTCOME_TRY(const bool is_new, needs_new_backup(authority, o.out));
  BOOST_OUTCOME_TRY(const bool sealed, authority.is_sealed());
  if (is_new) {
    BOOST_OUTCOME_TRY(const auto content, authority.backup());
    // An interrupted backup has left the key there.
    remove_leftovers(folder_of(file), file.filename().string());
    BOOST_OUTCOME_TRYV(write_file_atomically(file, content.view(), Privacy::secret));
  }
  json::object out;
  describe(out, authority);
  out["backup"] = o.out;
  out["created"] = is_new;
  BOOST_OUTCOME_TRYV(describe_key(out, authority));
  const bool is_in_token = out.contains("key_uri");
  const char* const advice = is_in_token ? "The key stays in its token, and this file cannot replace a lost token.\n"
                             : sealed
                                 ? "It opens with the same passphrase.\n"
                                 : "The key in it is not sealed: anyone who reads this file controls the cluster.\n";
  return print_answer(o.json,
                      (is_new ? "Wrote " : "Kept ") + o.out + (is_in_token ? ": key URI" : ": key") +
                          ", label, ledger and log of '" + authority.label() + "'.\n" + advice +
                          "Make a new backup after every change. To restore it:\n"
                          "  quorumor authority restore --from " +
                          shell_word(o.out) + " --out DIR\n",
                      out);
}

// True if the authority's log is that of the backup, followed by the line of a restore.
bool is_restored_from(const AuthorityDirectory& authority, const AuthorityBackup& backup) {
  const auto log = read_log_text(authority.path());
  if (!log || !log.value().starts_with(backup.log)) return false;
  const std::string_view rest = std::string_view(log.value()).substr(backup.log.size());
  return authority.public_key() == backup.description.key && authority.label() == backup.description.label &&
         rest.substr(0, rest.find('\n', 1)).find(R"("did":"restored")") != std::string_view::npos;
}

Fallible<int> keep_restored(const AuthorityOptions& o, Bytes content) {
  BOOST_OUTCOME_TRY(const auto backup, decode_backup(content, o.from));
  BOOST_OUTCOME_TRY(const auto authority, AuthorityDirectory::open(o.out));
  if (!is_restored_from(authority, backup)) return other_authority(o.out, "that was not restored from this backup");
  BOOST_OUTCOME_TRYV(check_kept_authority(authority, {}, std::nullopt));
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  json::object out;
  describe(out, authority);
  out["dir"] = o.out;
  out["members"] = ledger.entries().size();
  out["created"] = false;
  return print_answer(o.json,
                      "Kept the authority '" + authority.label() + "' in " + o.out + ", which was restored from " +
                          o.from + " earlier.\n",
                      out);
}

Fallible<int> restore(const AuthorityOptions& o) {
  if (const auto mistake = wrong_kind_at(o.from, FileKind::backup)) return *mistake;
  BOOST_OUTCOME_TRY(const auto content, read_existing_file(o.from, kBackupBytesMax, Privacy::secret));
  auto tried = AuthorityDirectory::restore(o.out, content.view(), o.from);
  if (!tried && holds_authority(o.out)) return keep_restored(o, content.view());
  BOOST_OUTCOME_TRY(const auto authority, std::move(tried));
  BOOST_OUTCOME_TRY(const auto ledger, authority.ledger());
  json::object out;
  describe(out, authority);
  out["dir"] = o.out;
  out["members"] = ledger.entries().size();
  out["created"] = true;
  return print_answer(o.json,
                      "Restored the authority '" + authority.label() + "' with " +
                          std::to_string(ledger.entries().size()) + " members into " + o.out + ".\n" +
                          "It lacks all changes since the backup, so it renews nobody until it has read a new export.\n"
                          "Run `quorumor export --dir NODEDIR --out EXPORT` on a keymaster. Then run here:\n"
                          "  quorumor authority learn --authority " +
                          shell_word(o.out) + " --from EXPORT\n",
                      out);
}

// --- the command line ---

void add_init(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("init", "Make an authority: the key that admits nodes to one cluster");
  const auto o = std::make_shared<AuthorityOptions>();
  c->add_option("--label", o->label, "The cluster's name, such as prod/dc1")->required();
  add_path(c, "--out", o->out, "Directory to make")->required();
  add_key_uri(c, "--key", o->key, "the key");
  add_path(c, "--passphrase-file", o->passphrase_file,
           "Seal the key with the passphrase in this file; with --key, the token's PIN ('-': standard input)");
  add_path(c, "--from", o->from, "Use the key of this authority for a cluster with another label");
  add_path(c, "--shared-secret-file", o->secret_file,
           "Derive the key from the shared secret in this file, to revoke members of such a cluster");
  c->footer("Example:\n  quorumor authority init --label prod/dc1 --out ~/authority --passphrase-file pass.txt");
  run_with(c, o, chosen, init);
}

void add_backup_and_restore(CLI::App* group, Chosen& chosen) {
  auto* c = group->add_subcommand("backup", "Write key, label, ledger and log into one file");
  auto o = std::make_shared<AuthorityOptions>();
  add_authority_path(c, o->authority);
  add_path(c, "--out", o->out, "The file to make, mode 0600")->required();
  c->footer("Example:\n  quorumor authority backup --authority ~/authority --out authority-2026-07-01.backup");
  run_with(c, o, chosen, back_up);

  c = group->add_subcommand("restore", "Make an authority's directory from a backup");
  o = std::make_shared<AuthorityOptions>();
  add_path(c, "--from", o->from, "The backup")->required();
  add_path(c, "--out", o->out, "Directory to make")->required();
  run_with(c, o, chosen, restore);
}

}  // namespace

std::string file_word(const std::string& place) { return place == kStandardStream ? "FILE" : shell_word(place); }

Fallible<SigningKey> key_of(const AuthorityDirectory& authority, const std::string& passphrase_file) {
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({passphrase_file, {}}));
  return authority.key(passphrase);
}

Fallible<AuthorityDirectory> create_authority(const std::string& path, const std::string& label,
                                              const std::string& key_uri, const Passphrase& passphrase, Rng& rng) {
  if (key_uri.empty()) warn_if_weak(passphrase);
  BOOST_OUTCOME_TRY(auto made, AuthorityDirectory::create_with(path, label, key_uri, passphrase, rng));
  if (!made.key_warning().empty()) warn(made.key_warning());
  return made;
}

bool holds_authority(const std::filesystem::path& directory) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(directory / "authority", ignored);
}

Fallible<void> check_kept_authority(const AuthorityDirectory& authority, const std::string& key_uri,
                                    const Passphrase& passphrase) {
  BOOST_OUTCOME_TRY(const std::string held_uri, authority.key_uri());
  BOOST_OUTCOME_TRY(const bool is_sealed, authority.is_sealed());
  if (!key_uri.empty()) {
    BOOST_OUTCOME_TRY(const std::string uri, check_token_uri(key_uri));
    if (uri != held_uri) return other_authority(authority.path(), "and keeps its key");
  }
  const bool is_plain = held_uri.empty() && !is_sealed;
  if (is_plain && passphrase) return other_authority(authority.path(), "whose key is not sealed");
  if (is_plain || passphrase) {
    BOOST_OUTCOME_TRYV(authority.key(passphrase));
  }
  BOOST_OUTCOME_TRYV(authority.ledger());
  return success();
}

void add_key_uri(CLI::App* command, const std::string& name, std::string& into, const std::string& key) {
  const auto is_uri = [](const std::string& text) {
    return is_token_uri(text) ? std::string() : "must be a PKCS#11 URI, such as " + std::string(kTokenUriExample);
  };
  command->add_option(name, into, "Keep " + key + " in a PKCS#11 token, at this URI; it is generated if it is missing")
      ->check(is_uri);
}

Fallible<std::string> describe_key(json::object& out, const AuthorityDirectory& authority) {
  BOOST_OUTCOME_TRY(const bool sealed, authority.is_sealed());
  BOOST_OUTCOME_TRY(const std::string uri, authority.key_uri());
  out["sealed"] = sealed;
  if (uri.empty()) return std::string(sealed ? "sealed" : "not sealed");
  out["key_uri"] = uri;
  return "in the token '" + uri + "'";
}

void add_authority_commands(CLI::App& app, Chosen& chosen) {
  auto* group =
      app.add_subcommand("authority", "Create an authority, admit and revoke nodes, make backups (needs no agent)");
  group->require_subcommand(0, 1);
  group->footer(
      "Examples:\n"
      "  quorumor authority init --label prod/dc1 --out ~/authority\n"
      "  quorumor authority admit --authority ~/authority --name n1 --role keymaster --dir "
      "/var/lib/quorumor\n"
      "  quorumor authority list --authority ~/authority\n"
      "  quorumor authority revoke n2 --reason stolen --authority ~/authority --out n2.revoked");
  add_init(group, chosen);
  add_authority_admission(group, chosen);
  add_authority_invitations(group, chosen);
  add_authority_renewal(group, chosen);
  add_authority_views(group, chosen);
  add_authority_orders(group, chosen);
  add_authority_eras(group, chosen);
  add_authority_standby(group, chosen);
  add_authority_root(group, chosen);
  add_backup_and_restore(group, chosen);
  add_authority_learn(group, chosen);
}

}  // namespace quorumor
