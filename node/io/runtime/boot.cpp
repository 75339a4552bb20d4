#include "node/io/runtime/boot.h"

#include "base/wording.h"
#include "crypto/primitives/drbg.h"
#include "node/core/services.h"
#include "node/io/address_problem.h"
#include "node/io/store/applicant_file.h"
#include "node/io/store/introducer_file.h"
#include "pki/files/system_rng.h"
#include "services/keys/keymaster/operations.h"
#include "services/keys/protection/minimum_setting.h"
#include "services/revocation/eviction.h"
#include "services/succession/terms.h"
#include "services/views/abstention.h"

#include <algorithm>

namespace quorumor {
namespace {

Fallible<ValidatedConfig> check_config(const Config& config) {
  auto checked = ValidatedConfig::validate(config);
  if (!checked) return misuse(checked.error().key + ": " + checked.error().message);
  return std::move(checked).value();
}

Fallible<Bundle> load_bundle(const StateDirectory& directory) {
  BOOST_OUTCOME_TRY(auto bundle, directory.bundle());
  if (bundle) return std::move(*bundle);
  const std::string path = shell_word(directory.path());
  return fail("no credential in " + directory.path().string() +
              "; ask your authority: quorumor authority admit --request TOKEN --name NAME --out FILE --authority DIR "
              "(`quorumor node show --dir " +
              path + "` prints the token), then quorumor node install --dir " + path + " FILE");
}

// An evicted node would only fall silent again, at every start. After a revocation a credential of a higher serial goes
// on; after a proof, only one for another key. A node that an order of the root may bring back starts, and asks for
// one.
Fallible<void> check_not_evicted(const RuntimeOptions& options, const CoreOptions& core) {
  const Authorities authorities = authorities_of(core);
  const auto pins_root = [](const std::any& option) {
    const auto* const pinned = std::any_cast<PinnedRoot>(&option);
    return pinned != nullptr && pinned->fingerprint;
  };
  if (authorities.trusted_root() || std::ranges::any_of(options.service_options, pins_root) ||
      may_exist(options.directory / Terms::kFile.name)) {
    return success();
  }
  for (const VerdictRecord& held : core.verdicts) {
    if (const auto found = own_eviction(authorities, held, core.credential.credential))
      return fail(ErrorCode::revoked, *found);
  }
  return success();
}

// True: start a new cluster.
Fallible<bool> check_bootstrap(const RuntimeOptions& options, const std::vector<std::string>& joins_by,
                               const Boot& boot, bool had_members, WallTime wall, std::vector<std::string>& notes) {
  const std::string directory = options.directory.string();
  const auto add_note = [&](const Wording& line) { notes.push_back(line.in(options.front_end)); };
  if (boot.core.ring && boot.core.ring->newest() != nullptr) {
    if (options.bootstrap) {
      add_note(node_option("bootstrap") + " has no effect: " + directory +
               " already holds a ring, so this node goes on with it");
    }
    return false;
  }
  // A later term has no bootstrap: a keymaster on its list begins the first epoch.
  const bool has_succeeded = authorities_of(boot.core).term().number > 1;
  if (has_succeeded && (!joins_by.empty() || may_exist(options.directory / Terms::kFile.name))) {
    return false;
  }
  if (has_succeeded)
    return misuse("this node has not been in its cluster yet; give " + address_option("join") + " of a member");
  if (!options.bootstrap) {
    // Members that remember this node may still find it.
    const auto is_own = [&](const std::string& text) {
      return text == options.advertise || std::count(options.bind.begin(), options.bind.end(), text) > 0;
    };
    if (!joins_by.empty() && std::all_of(joins_by.begin(), joins_by.end(), is_own)) {
      add_note(node_option("join") + " names this node alone, which cannot let itself in; give " +
               address_option("join") + " of another member, or " + node_option("bootstrap") +
               " to start a new cluster");
    }
    if (!joins_by.empty()) return false;
    return misuse("this node has not been in a cluster yet; give " + address_option("join") + " of a member, or " +
                  node_option("bootstrap") + " to start a new cluster");
  }
  if (had_members) {
    return misuse(node_option("bootstrap") + " refused: " + directory +
                  " remembers members of a cluster but has lost its ring; " + "join them again with " +
                  address_option("join") + " (if that cluster is gone for good, remove " +
                  (options.directory / "members").string() + " first)");
  }
  if (!boot.core.credential.credential.has_role(kKeymasterRole)) {
    return misuse(node_option("bootstrap") + " refused: the credential of this node lacks the role " +
                  std::string{kKeymasterRole} +
                  "; bootstrap a node that has it, or have the authority admit this one with --role " +
                  std::string{kKeymasterRole});
  }
  if (has_all(options.parameters.features, kVoters) && !boot.core.credential.credential.has_role(kVoterRole)) {
    return misuse(
        "--voters refused: the credential of this node lacks the role voter; make the node with `quorumor "
        "init --voters`, or have the authority admit it with --role keymaster --role voter");
  }
  if (const std::string why = bootstrap_below_minimum(protection_of(options.parameters), options.minimum);
      !why.empty()) {
    return misuse(node_option("bootstrap") + " refused: " + why);
  }
  if (!boot.core.credential.credential.draws) {
    return fail(node_option("bootstrap") +
                " refused: " + keymaster_without_draws(boot.core.credential.credential.name));
  }
  if (!DrawChain(boot.core.identity).link(boot.core.credential.credential.draws, wall)) {
    return fail(node_option("bootstrap") + " refused: " + to_string(KeysError::no_link));
  }
  return true;
}

Fallible<void> load_keys_and_services(const StateDirectory& directory, CoreOptions& core,
                                      std::vector<std::string>& notes) {
  for (const ServiceDeclaration* service : declared_services()) {
    if (!service->file || service->file->is_sound == nullptr) continue;
    BOOST_OUTCOME_TRY(core.files[slot_of(*service->file)], directory.service_file(core.cluster, *service->file));
  }
  BOOST_OUTCOME_TRYV(directory.migrate(core.cluster, notes));
  BOOST_OUTCOME_TRY(core.ring, directory.ring(core.cluster));
  return success();
}

Fallible<HeldDirectory> create_held_directory(const RuntimeOptions& options, const SigningKey& identity, Rng& rng) {
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(options.passphrase));
  BOOST_OUTCOME_TRY(auto made, StateDirectory::create(options.directory, identity, passphrase, rng));
  BOOST_OUTCOME_TRY(FileLock lock, made.lock());
  BOOST_OUTCOME_TRYV(made.unlock(passphrase));
  return HeldDirectory{std::move(made), std::move(lock)};
}

// The identity is written before its mark, so that a crash between the two cannot leave a copied key unmarked.
Fallible<HeldDirectory> hold_applicant_directory(const RuntimeOptions& options, std::string_view name) {
  SystemRng rng;
  const SigningKey fresh = SigningKey::generate(rng);
  const bool has_identity = may_exist(options.directory / "identity");
  BOOST_OUTCOME_TRY(HeldDirectory held,
                    has_identity ? hold_directory(options) : create_held_directory(options, fresh, rng));
  if (has_identity) {
    BOOST_OUTCOME_TRY(const PublicKey key, held.directory.public_key());
    BOOST_OUTCOME_TRY(const bool is_renamed, is_key_of_other_applicant(options.directory, key, name));
    if (!is_renamed || may_exist(options.directory / "credential")) return held;
    BOOST_OUTCOME_TRYV(held.directory.replace_identity(fresh, rng));
  }
  BOOST_OUTCOME_TRYV(mark_applicant(options.directory, fresh.public_key(), name));
  return held;
}

Fallible<void> check_room_for_credential(const std::filesystem::path& directory) {
  const std::filesystem::path trial = directory / "credential.trial";
  BOOST_OUTCOME_TRYV(write_file_atomically(trial, ByteVector(kBundleMax), Privacy::secret));
  std::error_code ignored;
  std::filesystem::remove(trial, ignored);
  return success();
}

Fallible<void> load(const StateDirectory& directory, const RuntimeOptions& options, WallTime wall, Boot& out) {
  BOOST_OUTCOME_TRY(out.core.identity, directory.identity());
  BOOST_OUTCOME_TRY(Bundle bundle, load_bundle(directory));
  out.core.cluster = bundle.cluster();
  out.core.authority = bundle.authority;
  std::vector<std::string> joins_by = options.join;
  const Introducers told = introducers_of(directory.path(), bundle);
  out.core.members_told = told.members;
  out.core.members_told_at = wall_from_seconds(told.told_at);
  out.core.endorsements = std::move(bundle.endorsements);
  out.label = std::move(bundle.label);
  out.core.credential = std::move(bundle.credential);
  BOOST_OUTCOME_TRY(out.core.verdicts, directory.verdicts(out.core.cluster));
  BOOST_OUTCOME_TRYV(check_not_evicted(options, out.core));
  BOOST_OUTCOME_TRYV(load_keys_and_services(directory, out.core, out.notes));
  std::string note;
  BOOST_OUTCOME_TRY(out.core.snapshot, directory.snapshot(out.core.cluster, note));
  // A start that joined nobody leaves a list of this node alone. A damaged list may have had others.
  const auto is_another = [&own = out.core.credential.credential.id](const SnapshotRecord& member) {
    const Rumor rumor{RumorKind::credential, member.credential, {}};
    const auto credential = decode_credential(rumor.content());
    return !credential || credential.value().id != own;
  };
  const auto& known = out.core.snapshot.members;
  const bool had_members =
      !note.empty() || !out.core.snapshot.floors.empty() || std::any_of(known.begin(), known.end(), is_another);
  if (!note.empty()) out.notes.push_back(std::move(note));
  // Also after the first join: if all that this node met then were liars, it remembers only them.
  if (joins_by.size() + told.addresses.size() <= kSeedsMax) {
    out.introducers = usable_introducers(told, out.notes);
    joins_by.insert(joins_by.end(), out.introducers.begin(), out.introducers.end());
  }
  BOOST_OUTCOME_TRYV(sort_seeds(joins_by, out.core.seeds, out.named_seeds));
  BOOST_OUTCOME_TRY(out.bootstrap, check_bootstrap(options, joins_by, out, had_members, wall, out.notes));
  return success();
}

Fallible<Boot> boot_from(const StateDirectory& directory, const ValidatedConfig& config, const RuntimeOptions& options,
                         WallTime wall) {
  BOOST_OUTCOME_TRY(OwnTags tags, OwnTags::load(options.directory, options.tags));
  Boot out{directory, std::nullopt, config, {}, {}, {}, {}, false, std::move(tags), {}};
  BOOST_OUTCOME_TRYV(load(directory, options, wall, out));
  out.core.metadata = out.tags.metadata();
  out.core.service_options = options.service_options;
  out.core.minimum = options.minimum;
  system_random(out.core.entropy);
  // A stream of its own: the generation's random bits are public, and nothing else may follow from them.
  Drbg rng{out.core.entropy, "generation"};
  BOOST_OUTCOME_TRY(out.core.generation, directory.next_generation(wall, rng));
  BOOST_OUTCOME_TRY(const bool is_copy, directory.has_copied_votes(out.core.cluster));
  out.core.service_options.emplace_back(CopiedVotes{is_copy});
  return out;
}

}  // namespace

Fallible<HeldDirectory> hold_directory(const RuntimeOptions& options) {
  if (options.held) return std::move(*options.held);
  BOOST_OUTCOME_TRY(StateDirectory directory, StateDirectory::open(options.directory));
  BOOST_OUTCOME_TRY(FileLock lock, directory.lock());
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(options.passphrase));
  BOOST_OUTCOME_TRYV(directory.unlock(passphrase));
  return HeldDirectory{std::move(directory), std::move(lock)};
}

std::vector<std::string> usable_introducers(const Introducers& told, std::vector<std::string>& notes) {
  std::vector<std::string> out;
  for (const std::string& address : told.addresses) {
    if (const auto name = parse_seed(address, "the bundle's introducer")) {
      out.push_back(name.value().to_string());
    } else {
      notes.push_back("not joining by " + name.error().message);
    }
  }
  return out;
}

Fallible<void> sort_seeds(const std::vector<std::string>& texts, std::vector<Endpoint>& numeric,
                          std::vector<HostPort>& named) {
  if (texts.size() > kSeedsMax) {
    return misuse("too many " + node_option("join") + "; at most " + std::to_string(kSeedsMax) + " are used");
  }
  for (const std::string& text : texts) {
    auto parsed = parse_seed(text, "");
    if (!parsed) return fail(parsed.error().code, node_option("join") + parsed.error().message);
    HostPort name = std::move(parsed).value();
    if (!is_numeric(name)) {
      named.push_back(std::move(name));
      continue;
    }
    BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
    numeric.push_back(found.front());
  }
  return success();
}

Fallible<Boot> boot(const RuntimeOptions& options, WallTime wall) {
  BOOST_OUTCOME_TRY(ValidatedConfig config, check_config(options.config));
  BOOST_OUTCOME_TRY(HeldDirectory held, hold_directory(options));
  BOOST_OUTCOME_TRY(Boot out, boot_from(held.directory, config, options, wall));
  out.lock = std::move(held.lock);
  unmark_applicant(options.directory);
  return out;
}

Fallible<Boot> boot_dry_run(const StateDirectory& directory, const RuntimeOptions& options, WallTime wall) {
  BOOST_OUTCOME_TRY(const ValidatedConfig config, check_config(options.config));
  return boot_from(directory.for_dry_run(), config, options, wall);
}

Fallible<HeldDirectory> boot_without_credential(const RuntimeOptions& options, const ClusterId& cluster,
                                                std::string_view name, WallTime wall) {
  BOOST_OUTCOME_TRYV(check_config(options.config));
  BOOST_OUTCOME_TRY(HeldDirectory held, hold_applicant_directory(options, name));
  BOOST_OUTCOME_TRYV(OwnTags::load(options.directory, options.tags));
  CoreOptions core;
  core.cluster = cluster;
  std::vector<std::string> notes;
  std::string note;
  BOOST_OUTCOME_TRYV(held.directory.verdicts(cluster));
  BOOST_OUTCOME_TRYV(load_keys_and_services(held.directory, core, notes));
  BOOST_OUTCOME_TRYV(held.directory.snapshot(cluster, note));
  SystemRng rng;
  BOOST_OUTCOME_TRYV(held.directory.next_generation(wall, rng));
  BOOST_OUTCOME_TRYV(check_room_for_credential(options.directory));
  return held;
}

}  // namespace quorumor
