// TLS 1.3 (docs/protocol/wire.md): no tickets, no resumption, no early data, no compression, ALPN "quorumor/1",
// and an ephemeral self-signed certificate without identity (generated at every start). The core authenticates the peer
// inside the tunnel, over the exporter. The key exchange is hybrid if both sides have that (hybrid.h).
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

#include <boost/asio/ssl/context.hpp>

namespace quorumor {

inline constexpr const char* kAlpn = "quorumor/1";
inline constexpr const char* kExporterLabel = "EXPORTER-quorumor-1";

struct TlsContexts {
  boost::asio::ssl::context server;
  boost::asio::ssl::context client;
};
Fallible<TlsContexts> make_tls_contexts();
// Later sessions offer only the hybrid key exchange, and a client without it gets the alert insufficient_security.
// `is_required` false: back to the preference that the contexts began with.
void require_hybrid(TlsContexts& contexts, bool is_required) noexcept;
// Requires: the handshake is done.
bool is_hybrid_session(SSL* ssl) noexcept;
// The alert with which the peer ended a handshake; 0 if the error is none.
int alert_of(const boost::system::error_code& error) noexcept;
// RFC 8446 section 7.5 over kExporterLabel, no context. False if the session has none or ALPN did not agree.
bool export_session(SSL* ssl, ByteArray<32>& out) noexcept;

}  // namespace quorumor
