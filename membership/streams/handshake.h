// Authenticates the peer of a stream: pure functions over hellos (docs/protocol/wire.md). TLS provides secrecy and an
// exporter. The peer proves its identity inside TLS, by a signature over the exporter under a credential of our
// authority, or of a standby that it endorsed. A machine in the middle has two TLS sessions with two exporters, so it
// cannot authenticate to either side. Each side's first frame is sealed (wire/first_frame.h): only nodes that know the
// cluster's id can read it.
#pragma once

#include "membership/parts/needs.h"
#include "wire/first_frame.h"

namespace quorumor {

// This side's signed hello. `probe`: the session is only a probe.
StreamMessage make_hello(const Needs<ReadsAuthorities, ReadsCluster, ReadsIdentity, ReadsSelf, ReadsSoftware>& state,
                         bool server, const ByteArray<32>& exporter, bool probe = false);
// Cheapest first: version and features, credential signature, validity (with the stated tolerance), proof. Requires:
// the hello came in a first frame that opened under this cluster's id, and the caller has taken the endorsements in it.
// Ensures on success: a credential of one of our authorities, valid now, whose owner holds this TLS session.
Result<SignedCredential, Refusal> check_hello(const Needs<ReadsClock, ReadsAuthorities, ReadsCluster, ReadsSelf,
                                                          ReadsTable, ReadsFloors, ReadsVerdicts, ReadsRing>& state,
                                              const Hello& hello, bool from_server, const ByteArray<32>& exporter);
// Empty if a verified credential is valid now, and neither revoked nor replaced by one for another key.
std::optional<Refusal> credential_refusal(const Needs<ReadsClock, ReadsTable, ReadsFloors, ReadsVerdicts>& state,
                                          const Credential& c);

// The revocation that a server shows a client before refusing it as revoked, after the endorsements that its signature
// may need. Why: a refusal is one byte that anybody can send; the signed record proves the revocation to the client.
// Empty if there is no revocation (the credential is only superseded), or if the client does not own the credential:
// others must not learn why a member was revoked. The views point into the state.
std::optional<StreamMessage> show_revocation(const Needs<ReadsAuthorities, ReadsCluster, ReadsVerdicts>& state,
                                             const Hello& hello, const ByteArray<32>& exporter);
bool is_shown_revocation(const StreamMessage& message) noexcept;

// The credential of a peer that check_hello has refused as expired. Empty unless the peer proves its key in this
// session.
std::optional<Credential> expired_peer(const Needs<ReadsCluster>& state, const Hello& hello, bool from_server,
                                       const ByteArray<32>& exporter);
// The first frame, from either side, that gives an expired member its renewed credential instead of a hello. It has
// nothing else but the endorsements that the signature may need. The views point into the state and into `renewal`.
StreamMessage show_renewal(const Needs<ReadsAuthorities>& state, Bytes renewal);
// True if the message has that form, and its credential names `id`. Checks no signature.
bool is_shown_renewal(const StreamMessage& message, const NodeId& id);

// What the authority has signed about a server that this node refused, for messages; else empty.
struct RefusedServer {
  std::string name;
  std::string clocks;  // if time was the reason: the validity of its credential, and this machine's clock
};
RefusedServer refused_server(const Needs<ReadsClock, ReadsAuthorities>& state, const Hello& hello, Refusal reason);

}  // namespace quorumor
