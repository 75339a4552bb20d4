// TLS 1.3 as PROTOCOL section 7 requires: no tickets, no resumption, no early data, no compression, ALPN "quorumor/1",
// and an ephemeral self-signed certificate without identity (generated at every start). The core authenticates the peer
// inside the tunnel, over the exporter.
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
// RFC 8446 section 7.5 over kExporterLabel, no context. False if the session has none or ALPN did not agree.
bool export_session(SSL* ssl, ByteArray<32>& out) noexcept;

}  // namespace quorumor
