// What the core asks its driver to do: values, never callbacks. Spans point into an arena that the core owns, and stay
// valid until the next call into the core. The driver carries out outputs in order.
//
// A Persist with `before_sending` holds data that must not be lost once other members know it. Outputs places it before
// all other outputs of its call. The driver writes it at once and reports the result (NodeCore::on_written) before it
// makes any other call. If the write fails, nothing more of that call is sent: its datagrams are dropped, and the
// streams that it dials or sends on are closed.
#pragma once

#include "base/assert.h"
#include "base/endpoint.h"
#include "base/failure.h"
#include "base/payload.h"
#include "base/time.h"
#include "membership/parts/results/report.h"
#include "wire/message.h"
#include "wire/stream.h"

#include <any>
#include <string>
#include <variant>
#include <vector>

namespace quorumor {

struct Transmit {
  Endpoint to;
  Bytes datagram;
};

// Streams are TLS 1.3 connections: the driver handles TLS, the core authenticates peers. The driver assigns inbound
// ids, which have the top bit set; the core assigns outbound ids.
using StreamId = std::uint64_t;
inline constexpr StreamId kInboundStream = StreamId{1} << 63;

// The driver closes a lasting stream when the peer's TCP acknowledges neither bytes nor keepalives for this long.
// Nothing else tells of a connection whose address is lost, and TCP by itself would try for a quarter of an hour.
inline constexpr Duration kUnacknowledgedMost = std::chrono::seconds{10};

struct StreamRequest {
  enum class Action : std::uint8_t { dial, send, close } action = Action::dial;
  StreamId id = 0;
  Endpoint to;  // dial
  Bytes bytes;  // send; afterwards the driver reports `drained` once TLS has taken all bytes
  // send: the peer has authenticated. Until then an inbound stream counts as a stranger's, and ends at once when the
  // core closes it.
  bool authenticated = false;
  bool lasting = false;  // send: the driver no longer limits the stream's lifetime
  bool idle = false;     // send, with `lasting`: nothing waits on this stream, so keepalives may be minutes apart
};

struct StreamEvent {
  enum class Kind : std::uint8_t {
    connected,  // TLS is up
    data,
    drained,  // the last bytes have been sent: more may follow
    closed    // by the peer, an error, or a deadline; the id is invalid from now on
  } kind = Kind::closed;
  Endpoint peer;             // connected
  ByteArray<32> exporter{};  // connected: tls-exporter as in RFC 9266, under our own label (driver/tls.h)
  Bytes data;                // data
  bool refused = false;      // closed: the peer's kernel refused the dial, because nothing listens there
  bool is_hybrid = false;    // connected: the key exchange resists a quantum computer
};

// Why an event was not sent. Nothing has changed then.
enum class BroadcastError : std::uint8_t {
  bad_name,   // not an event name (wire/event_names.h)
  too_large,  // more than limits::kLargePayload, or for a query limits::kEventPayload
  bad_ttl,    // not within kEventTtlMin and kEventTtlMax
  no_ring,    // this node has no key to send with
  not_joined,
  ending,         // leaving, or silenced by a clone alarm
  no_quorum,      // too few members are alive for an event that needs a quorum
  too_many,       // queries of this node are under way
  too_fast,       // above the rate allowed for one origin: others would drop the event (events.h)
  store_full,     // this node has as many live events as the others hold for it (event_store.h)
  payloads_full,  // this node's live payloads use their share of payload_memory
  bad_zone        // not a zone's name
};
const char* to_string(BroadcastError error) noexcept;  // one phrase for a person

struct Persist {
  // The slot of a file. The files of services get the following numbers (ServiceHost::own_slot).
  enum class What : std::uint8_t { generation, ring, members, verdicts, credential } what = What::members;
  bool before_sending = false;
  ByteVector bytes;  // generation: 8 bytes little-endian; ring: a secret (Keyring::serialize); members: snapshot.h;
                     // verdicts: verdict_file.h; credential: renewal_file.h
};

// The caller's name for an operation that it has begun (services/operations/operation.h).
using Ticket = std::uint64_t;
inline constexpr Ticket kNoTicket = 0;  // nobody waits for the result

// The result of an operation, or one of several.
struct OperationNews {
  Ticket ticket = kNoTicket;
  std::any result{};  // the operation's Result; empty after a failure
  std::optional<Failure> failure{};
  bool is_last = true;
  bool blames_disk = false;  // a write has failed, and the driver adds the reason to the failure

  // Requires: Value is the operation's Result.
  template <class Value>
  Fallible<Value> as() const {
    if (failure) return *failure;
    return std::any_cast<Value>(result);
  }
};

using Output = std::variant<Transmit, StreamRequest, Report, Persist, OperationNews>;

// The notice or the delivery that the output carries; nullptr if it carries something else.
inline const Event* notice_in(const Output& output) noexcept {
  const auto* const report = std::get_if<Report>(&output);
  return report != nullptr && !report->is_delivery() ? &report->notice() : nullptr;
}
inline const Delivery* delivery_in(const Output& output) noexcept {
  const auto* const report = std::get_if<Report>(&output);
  return report != nullptr && report->is_delivery() ? &report->delivery() : nullptr;
}

// The result that the output carries, if it has this type.
template <class Value>
const Value* result_in(const Output& output) noexcept {
  const auto* const news = std::get_if<OperationNews>(&output);
  return news != nullptr ? std::any_cast<Value>(&news->result) : nullptr;
}

}  // namespace quorumor
