#include "services/revocation/eviction.h"

#include "defense/proof/equivocation.h"
#include "wire/closure.h"

namespace quorumor {
namespace {

// The beginning of the reason of an eviction by a proof.
constexpr const char* kProven = "proven to have signed";
// The reason of an eviction by a closure. A closure lists the admissions that stay, and voids the others in its range.
constexpr const char* kVoided = "revoked by the authority: its invitation was closed without it";

}  // namespace

std::string eviction_reason(const Rumor& record) {
  if (record.record.empty()) return "banned: a former term has evicted its key";
  if (record.kind == RumorKind::proof) {
    const auto proof = decode_proof(record.content());
    // `misdeed` gives a phrase such as "two claims at one coordinate".
    return std::string(kProven) + " " + misdeed(proof ? proof.value() : Proof{});
  }
  if (record.kind == kClosureRumor) return kVoided;
  const auto decoded = decode_revocation(record.content());
  const std::string given = decoded ? decoded.value().reason : std::string();
  return given.empty() ? "revoked by the authority" : "revoked by the authority: " + given;
}

std::string way_back_of_revoked(const std::string& name, const NodeId& id, std::string_view reason) {
  if (reason.find(kProven) != std::string_view::npos) {
    return "this key is banned permanently; make a new identity (quorumor node init --dir NEWDIR), and have "
           "the authority admit it with --name " +
           name + " --replace FILE";
  }
  if (reason.find(kVoided) != std::string_view::npos) return "start it with a new invitation and an empty directory";
  // The authority writes this reason when it gives the name to another machine (pki/member_names.cpp).
  if (reason.find("replaced by ") != std::string_view::npos) {
    return "another machine now has its name; to use this machine again, make a new identity (quorumor node init "
           "--dir NEWDIR), and have the authority admit it under another name";
  }
  return "to let it rejoin, run `quorumor authority admit --renew " + to_hex(id) +
         " --pardon --out FILE --authority DIR` at the authority, then `quorumor node install --dir NODEDIR FILE` here";
}

std::optional<std::string> own_eviction(const Authorities& authorities, const VerdictRecord& held,
                                        const Credential& own) {
  const Rumor rumor{held.kind, held.record, {}};
  if (held.kind == RumorKind::revocation) {
    const auto revocation = decode_revocation(rumor.content());
    if (!revocation || revocation.value().id != own.id || revocation.value().serial < own.serial) return std::nullopt;
    if (!authorities.verify(SignDomain::revocation, rumor.content(), rumor.signature())) return std::nullopt;
    const std::string& reason = revocation.value().reason;
    return "the authority has revoked the credential of this node, '" + own.name + "'" +
           (reason.empty() ? "" : " (" + reason + ")") + "; " + way_back_of_revoked(own.name, own.id, reason);
  }
  // Only the credential of an invited node has `admitted`: its invitation, and its number there.
  if (held.kind == kClosureRumor && own.admitted) {
    const auto closure = decode_closure(rumor.content());
    if (!closure || !closure.value().voids(*own.admitted)) return std::nullopt;
    if (!authorities.verify(SignDomain::closure, rumor.content(), rumor.signature())) return std::nullopt;
    return "this node, '" + own.name + "', is " + kVoided + "; " + way_back_of_revoked(own.name, own.id, kVoided);
  }
  if (held.kind != RumorKind::proof) return std::nullopt;
  const auto proof = decode_proof(rumor.content());
  const auto conviction = proof ? conviction_of(proof.value()) : std::nullopt;
  const bool is_own = conviction && conviction->id == own.id && conviction->key == own.identity;
  if (!is_own || !verify_proof(authorities, proof.value())) return std::nullopt;
  return "the identity key of this node, '" + own.name + "', is " + kProven + " " + misdeed(proof.value()) + "; " +
         way_back_of_revoked(own.name, own.id, kProven);
}

}  // namespace quorumor
