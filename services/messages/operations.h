// The operation and the notice of direct messages.
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

#include <chrono>

namespace quorumor {

// The kind of the `Delivery` by which the application gets a message, once. It has the fields of a user event, and its
// `id` is the sender, which may be this node. Services number their kinds from kFirstNoticeKind on.
inline constexpr Event::Kind kMessageNotice{kFirstNoticeKind};

// Sends a message to one member's application. The operation succeeds when the member has acknowledged the message.
// The code `invalid` means that no node could send it.
//
//  * `member`: its name, or its id in hex
//  * `name`: as an event's name
//  * `payload`: at most limits::kLargePayload bytes; null counts as empty
//  * `timeout_ms`: 1 ms to 1 h; it starts again whenever the transfer makes progress
struct DirectMessage {
  QUORUMOR_FIELDS(DirectMessage, (api::Text, member), (api::Text, name), (Payload, payload),
                  (api::Omittable<std::chrono::milliseconds>, timeout_ms));
  using Result = NoResult;
  // The limit of 12 is the HTTP server's, for requests that wait for members. messages.h has the service's own limits.
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/send",
      .has_query = true,
      .text =
          "Sends the body, up to 16 MiB, to one member: `?member=NAME&name=NAME`, and perhaps `timeout_ms`. "
          "Answers 200 when the member has acknowledged it, 409 if it has not, and 503 without sending it if 12 "
          "messages are waiting.",
      .wait = OperationInfo::Wait::members};

  std::chrono::milliseconds timeout() const { return timeout_ms.value_or(10s); }
  Fallible<void> validate();
  Fallible<void> prepare(const RouteContext& context) const;
  Fallible<void> begin(const Services& services, Ticket ticket) const;
};

const ServiceInterface& messages_interface();

}  // namespace quorumor
