#include "membership/streams/handshake.h"

#include "base/duration_text.h"
#include "membership/parts/services/cluster_features.h"
#include "membership/parts/twins.h"

#include <algorithm>

namespace quorumor {
namespace {

// True if the credential's member is known under a higher serial, and this node has no such credential for the same
// key. If it has one, the peer receives it on this stream (membership/state/own_renewal.h).
bool is_replaced(const Needs<ReadsTable, ReadsFloors>& state, const Credential& shown) {
  const Member* const held = state.table.find(shown.id);
  if (held != nullptr && held->credential->credential.serial > shown.serial) {
    return held->credential->credential.identity != shown.identity;
  }
  if (!state.floors.supersedes(shown.id, shown.serial)) return false;
  const Bytes kept = state.floors.credential_of(shown.id);
  return kept.empty() || decode_credential(content_of(kept)).value().identity != shown.identity;
}

// The endorsements, and then the record whose signature may need them.
StreamMessage show_record(const Authorities& authorities, const Rumor& record) {
  StreamMessage out;
  out.kind = StreamKind::rumors;
  for (const ByteVector& endorsement : authorities.endorsements()) {
    out.rumors.push_back({RumorKind::endorsement, endorsement, {}});
  }
  out.rumors.push_back(record);
  return out;
}

}  // namespace

StreamMessage make_hello(const Needs<ReadsAuthorities, ReadsCluster, ReadsIdentity, ReadsSelf, ReadsSoftware>& state,
                         bool server, const ByteArray<32>& exporter, bool probe) {
  StreamMessage out;
  out.kind = StreamKind::hello;
  out.hello.features = state.software.features();
  out.hello.probe = probe;
  out.hello.credential = state.self->credential->record;
  for (const ByteVector& record : state.authorities.endorsements()) out.hello.endorsements.push_back(record);
  out.hello.proof = state.identity.sign(SignDomain::session, state.cluster, session_proof_content(server, exporter));
  return out;
}

std::optional<Refusal> credential_refusal(const Needs<ReadsClock, ReadsTable, ReadsFloors, ReadsVerdicts>& state,
                                          const Credential& c) {
  // A credential of a higher serial than what was revoked is a pardon.
  if (is_replaced(state, c) || state.verdicts.is_evicted(c.id, c.identity, c.serial) || state.verdicts.is_void(c)) {
    return Refusal::revoked;
  }
  // A keymaster that lies, or was restored from a backup, can sign a second key for an invited member's id.
  const Member* const held = c.admitted ? state.table.find(c.id) : nullptr;
  if (held != nullptr && held->credential->credential.identity != c.identity) return Refusal::bad_proof;
  if (is_disputed(state, c)) return Refusal::bad_proof;
  const Validity validity = check_validity(c, state.wall_now());
  if (validity == Validity::valid) return std::nullopt;
  return validity == Validity::expired ? Refusal::expired : Refusal::not_yet_valid;
}

Result<SignedCredential, Refusal> check_hello(const Needs<ReadsClock, ReadsAuthorities, ReadsCluster, ReadsSelf,
                                                          ReadsTable, ReadsFloors, ReadsVerdicts, ReadsRing>& state,
                                              const Hello& hello, bool from_server, const ByteArray<32>& exporter) {
  if (hello.version_min > limits::kVersion || !has_all(hello.features, cluster_features(state))) {
    return Refusal::unknown_version;
  }
  if (!is_signed_record(hello.credential)) return Refusal::malformed;
  auto credential = verify_credential(state.authorities, content_of(hello.credential), signature_of(hello.credential));
  if (!credential) {
    return credential.error() == CredentialError::bad_signature ? Refusal::unknown_authority : Refusal::malformed;
  }
  const Credential& c = credential.value().credential;
  if (const auto refusal = credential_refusal(state, c)) return *refusal;
  // Our own id: a seed list that names this very node, or a clone. Neither is the other side's fault for good.
  if (c.id == state.id()) return Refusal::busy;
  if (!verify(c.identity, SignDomain::session, state.cluster, session_proof_content(from_server, exporter),
              hello.proof)) {
    return Refusal::bad_proof;
  }
  return std::move(credential.value());
}

std::optional<StreamMessage> show_revocation(const Needs<ReadsAuthorities, ReadsCluster, ReadsVerdicts>& state,
                                             const Hello& hello, const ByteArray<32>& exporter) {
  const auto credential = decode_credential(content_of(hello.credential));
  const Rumor closure = state.verdicts.closure_of(credential.value());
  const Rumor record = closure.record.empty() ? state.verdicts.eviction_of(credential.value().id) : closure;
  if (record.record.empty()) return std::nullopt;
  if (!verify(credential.value().identity, SignDomain::session, state.cluster, session_proof_content(false, exporter),
              hello.proof)) {
    return std::nullopt;
  }
  return show_record(state.authorities, record);
}

std::optional<Credential> expired_peer(const Needs<ReadsCluster>& state, const Hello& hello, bool from_server,
                                       const ByteArray<32>& exporter) {
  Credential credential = decode_credential(content_of(hello.credential)).value();
  const auto proven = session_proof_content(from_server, exporter);
  if (!verify(credential.identity, SignDomain::session, state.cluster, proven, hello.proof)) return std::nullopt;
  return credential;
}

StreamMessage show_renewal(const Needs<ReadsAuthorities>& state, Bytes renewal) {
  return show_record(state.authorities, {RumorKind::credential, renewal, {}});
}

bool is_shown_renewal(const StreamMessage& message, const NodeId& id) {
  const auto& rumors = message.rumors;
  if (message.kind != StreamKind::rumors || rumors.empty() || rumors.size() > 1 + kEndorsedMax) return false;
  const auto is_endorsement = [](const Rumor& r) { return r.kind == RumorKind::endorsement; };
  if (rumors.back().kind != RumorKind::credential || !std::all_of(rumors.begin(), rumors.end() - 1, is_endorsement)) {
    return false;
  }
  const auto credential = decode_credential(rumors.back().content());
  return credential && credential.value().id == id;
}

RefusedServer refused_server(const Needs<ReadsClock, ReadsAuthorities>& state, const Hello& hello, Refusal reason) {
  if (!is_signed_record(hello.credential)) return {};
  const auto verified =
      verify_credential(state.authorities, content_of(hello.credential), signature_of(hello.credential));
  if (!verified) return {};
  const Credential& c = verified.value().credential;
  if (reason != Refusal::expired && reason != Refusal::not_yet_valid) return {c.name, {}};
  return {c.name, "it is valid from " + to_text(c.not_before) + " to " + to_text(c.not_after) +
                      ", and this machine's clock says " + to_text(state.wall_now())};
}

bool is_shown_revocation(const StreamMessage& message) noexcept {
  const auto& rumors = message.rumors;
  if (message.kind != StreamKind::rumors || rumors.empty() || rumors.size() > 1 + kEndorsedMax) return false;
  const RumorKind kind = rumors.back().kind;
  return (kind == RumorKind::revocation || kind == RumorKind::proof || kind == kClosureRumor) &&
         std::all_of(rumors.begin(), rumors.end() - 1, [](const Rumor& r) { return r.kind == RumorKind::endorsement; });
}

}  // namespace quorumor
