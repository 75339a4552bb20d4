#include "membership/state/own_renewal.h"

#include "membership/state/renewal_file.h"
#include "membership/state/signed_by.h"

namespace quorumor {

// Why it would not be put in force; nothing if it would.
std::optional<RenewError> OwnRenewal::check(const SignedCredential& offered) const {
  if (s_.silent) return RenewError::ending;
  const auto verified = verify_credential(s_.authorities, offered.content, offered.signature);
  if (!verified) {
    return verified.error() == CredentialError::bad_signature ? RenewError::wrong_signature : RenewError::malformed;
  }
  const Credential& c = verified.value().credential;
  if (c.id != s_.id()) return RenewError::other_node;
  if (c.identity != s_.identity.public_key()) return RenewError::other_key;
  if (c.serial <= s_.self->credential->credential.serial) return RenewError::not_newer;
  const Validity validity = check_validity(c, s_.wall_now());
  if (validity != Validity::valid) return validity == Validity::expired ? RenewError::expired : RenewError::not_yet;
  if (s_.verdicts.is_evicted(c.id, c.identity, c.serial)) return RenewError::revoked;
  return std::nullopt;
}

void OwnRenewal::put_in_force(const Credential& credential, ByteVector record) {
  s_.self->credential = HeldCredential(credential, std::move(record));
  s_.effects.post(RecordHeld{RumorKind::credential, s_.id()});
  self_.renewed();
}

std::optional<RenewError> OwnRenewal::by_order(const SignedCredential& offered) {
  ByteVector record = join_record(offered.content, offered.signature);
  if (const auto error = check(offered)) {
    const bool done = has_adopted_ && *error == RenewError::not_newer && equal(s_.self->credential->record, record);
    return done ? std::nullopt : error;
  }
  // A repeated write of an adopted credential may be under way, and overwrite the operator's. This one follows it.
  if (has_adopted_)
    s_.out.push(Persist{Persist::What::credential, false, encode_renewal(record, s_.authorities.chain())});
  put_in_force(decode_credential(offered.content).value(), std::move(record));
  return std::nullopt;
}

IntakeResult OwnRenewal::adopt(const Credential& peek, const Rumor& rumor) {
  // One that is not valid yet is met again: others hold it beside the one in force.
  if (pending_ || s_.silent || peek.serial <= s_.self->credential->credential.serial ||
      peek.identity != s_.identity.public_key() || s_.verdicts.is_evicted(peek.id, peek.identity, peek.serial) ||
      check_validity(peek, s_.wall_now()) != Validity::valid) {
    return IntakeResult::known;
  }
  // Every holder of a shared secret can sign, and without that role this node would take such a member's root.
  if (s_.self->credential->credential.admitted_itself && !peek.has_role(kSharedSecretRole)) return IntakeResult::known;
  const auto verified = verify_credential(s_.authorities, peek, rumor.content(), rumor.signature());
  if (const auto check = note_check(s_.counters, verified.has_value()); check != IntakeResult::accepted) return check;
  const auto what = Persist::What::credential;
  s_.out.push(Persist{what, true, encode_renewal(rumor.record, s_.authorities.chain())});
  pending_ = Pending{peek, to_vector(rumor.record)};
  return IntakeResult::accepted;
}

void OwnRenewal::on_written(bool on_disk) {
  if (!pending_) return;
  Pending done = std::move(*pending_);
  pending_.reset();
  const Credential& c = done.credential;
  // An operator may have brought another, or the authority revoked this one, if the driver did not wait for its disk.
  if (c.serial <= s_.self->credential->credential.serial || s_.verdicts.is_evicted(c.id, c.identity, c.serial)) {
    return;
  }
  has_adopted_ = true;
  std::string reason = "serial " + std::to_string(c.serial.value);
  if (!on_disk) {
    s_.out.push(Persist{Persist::What::credential, false, encode_renewal(done.record, s_.authorities.chain())});
    reason += ", only in memory until it can be written";
  }
  s_.event(Event::Kind::renewed, *s_.self, reason);
  put_in_force(c, std::move(done.record));
}

}  // namespace quorumor
