// `quorumor node init --shared-secret-file`.
#include "pki/shared_secret.h"

#include "cli/common/answer.h"
#include "cli/common/weak_passphrase.h"
#include "cli/node/node_commands.h"
#include "crypto/identity/record.h"
#include "node/io/store/state_directory.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"

#include <boost/json/value.hpp>

namespace quorumor {
namespace {

constexpr int kDaysMost = 36'500;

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

}  // namespace

Fallible<int> init_by_secret(const NodeDirOptions& o) {
  if (o.days < 1 || o.days > kDaysMost) return misuse("--days takes 1 to " + std::to_string(kDaysMost));
  if (!o.identity_pem.empty()) return misuse("--identity-pem and --shared-secret-file exclude each other");
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase(o.passphrase));
  BOOST_OUTCOME_TRY(Present before, look_into(o.dir, passphrase));
  if (o.name.empty() && !before.bundle) return misuse("--shared-secret-file needs --name NAME, unique in the cluster");
  const std::string name = o.name.empty() ? before.bundle->credential.credential.name : o.name;
  BOOST_OUTCOME_TRY(const auto authority, authority_from_file(o.secret_file, o.label));
  SystemRng rng;
  const SigningKey identity = before.identity ? std::move(*before.identity) : SigningKey::generate(rng);
  const SelfAdmission wanted{o.label, name, o.zone, o.days, o.pardon, before.revocation};
  BOOST_OUTCOME_TRY(const Bundle bundle, admit_self(authority, identity, wanted, before.bundle, wall_now(), rng));
  // Nothing is made before it is known that the node can be admitted.
  if (!before.identity) {
    warn_if_weak(passphrase);
    BOOST_OUTCOME_TRYV(StateDirectory::create(o.dir, identity, passphrase, rng));
  }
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
                          ".\nWhoever knows the passphrase can add members and revoke them: with an authority of your "
                          "own (`quorumor authority init`), only you can.\n" +
                          next_start(o.dir, bundle),
                      out);
}

}  // namespace quorumor
