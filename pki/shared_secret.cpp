#include "pki/shared_secret.h"

#include "pki/admission.h"
#include "pki/files/carried.h"
#include "pki/files/hidden_characters.h"
#include "pki/times.h"

namespace quorumor {

Fallible<SigningKey> authority_from_file(const std::string& secret_file, const std::string& label,
                                         const SecretReading& reading) {
  BOOST_OUTCOME_TRYV(check_label(label));
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({secret_file, {}}));
  const Bytes secret = passphrase ? passphrase->view() : Bytes{};
  auto key = authority_from_shared_secret(as_text(secret), label);
  const char* const hidden = reading.is_exact ? nullptr : hidden_characters(secret);
  if (key && hidden != nullptr && reading.known != make_cluster_id(key.value().public_key(), label)) {
    return fail("the secret in " + input_name(secret_file) + " " + hidden +
                ", which would give another cluster; save it as plain UTF-8 without that, or add --exact-secret if the "
                "other nodes use these very bytes");
  }
  if (key) return std::move(key).value();
  if (key.error() == SharedSecretError::out_of_memory) return fail("not enough memory: this takes 64 MB for a moment");
  return fail("the secret in " + secret_file +
              " is too weak: an attacker could guess it from captured traffic; `head -c 32 /dev/urandom | base64` "
              "makes a good one");
}

Fallible<Bundle> admit_self(const SigningKey& authority, const SigningKey& identity, const SelfAdmission& admission,
                            const std::optional<Bundle>& before, WallTime now, Rng& rng) {
  const ClusterId cluster = make_cluster_id(authority.public_key(), admission.label);
  Ledger ledger(cluster);
  if (before) {
    if (before->cluster() != cluster) {
      return fail("this directory belongs to the cluster '" + before->label +
                  "', which has another secret or label; a node in another cluster needs another directory");
    }
    if (before->authorities().term().number > 1) {
      return fail("this node's cluster has an authority now, and the secret admits nobody; ask that authority");
    }
    ledger.put(before->credential.credential);
    if (admission.revocation) ledger.put(*admission.revocation);
    if (!admission.pardon && ledger.is_revoked(before->credential.credential)) {
      const Revocation& r = *admission.revocation;
      return fail("'" + before->credential.credential.name + "' was evicted at " + to_text(r.at) +
                  (r.reason.empty() ? "" : " (" + r.reason + ")") + "; add --pardon to let it back in");
    }
  }
  Admission wanted;
  wanted.key = identity.public_key();
  wanted.draw_tip = DrawChain(identity).tip();
  wanted.name = admission.name;
  if (!before || !admission.zone.empty()) wanted.zone = admission.zone;
  wanted.roles = std::vector<std::string>{std::string(kKeymasterRole), std::string(kSharedSecretRole)};
  wanted.not_after = wall_from_seconds(unix_seconds(now)) + std::chrono::hours{24} * admission.days;
  wanted.pardon = admission.pardon;
  BOOST_OUTCOME_TRY(LedgerEntry entry, plan_admission(ledger, wanted, now, rng));
  if (before && !admission.pardon) {
    const Credential& old = before->credential.credential;
    const auto hours = std::chrono::floor<std::chrono::hours>(now - old.not_before).count();
    const std::uint64_t room = entry.serial.value - old.serial.value;  // at least 1
    entry.serial.value =
        old.serial.value + std::min(static_cast<std::uint64_t>(std::max<std::int64_t>(hours, 1)), room);
  }
  return Bundle{authority.public_key(),
                admission.label,
                issue_credential(authority, cluster, credential_of(entry)),
                {}};
}

}  // namespace quorumor
