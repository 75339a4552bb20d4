// The operations of calls, their result, and their delivery at the receiver (docs/protocol/data.md).
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

#include <chrono>
#include <memory>

namespace quorumor {

// The receiver gets a call at most once, as a Delivery of the kind kCallNotice. It has the fields of a query:
//  * `sequence` is this node's own number for the call, which AnswerCall needs
//  * `sent_at` is the time of the delivery by this node's clock, and `ttl` is how long the caller still waits
//  * a request of more than limits::kEventPayload bytes is in `large`, without a manifest

// The values are those of the wire.
enum class CallEnding : std::uint8_t {
  answered,
  failed,       // the member's handler has failed
  refused,      // a rule of the member forbids the call
  no_handler,   // the member has no handler for this name and size
  not_sent,     // the call has not run and will not run, so it is safe to repeat
  may_have_run  // the connection closed, the timeout ended or the caller cancelled after the request was sent
};
const char* to_string(CallEnding ending) noexcept;  // the enumerator's name

struct CallNews {
  CallEnding ending = CallEnding::not_sent;
  Payload payload{};                   // never null after `answered` and `failed`, and otherwise null
  ErrorCode code = ErrorCode::failed;  // why there is no answer; meaningless after `answered`
  std::string reason{};                // the same as one line; empty after `answered`
};

namespace api {
// `outcome` is a CallEnding. `code` and `reason` are there unless it is "answered".
QUORUMOR_JSON_OBJECT(CallAnswer, (Text, outcome), (Text, payload), (Text, payload_encoding), (Omittable<Text>, code),
                     (Omittable<Text>, reason));
// The same for a payload of `size` bytes that follows the line.
QUORUMOR_JSON_OBJECT(RawCallAnswer, (Text, outcome), (Integer, size), (Omittable<Text>, code),
                     (Omittable<Text>, reason));
}  // namespace api

// Asks one member, and has exactly one result. `begin` fails only with the code `invalid`. Every other problem, such as
// an unknown member, is a result.
//
//  * `member`: its name, or its id in hex
//  * `name`: as a query's name
//  * `payload`: at most limits::kLargePayload bytes; null counts as empty
//  * `timeout_ms`: 1 ms to 1 h, for the whole call
struct CallMember {
  QUORUMOR_FIELDS(CallMember, (api::Text, member), (api::Text, name), (Payload, payload),
                  (api::Omittable<std::chrono::milliseconds>, timeout_ms));
  std::uint64_t handle = 0;  // the application's unique number for CancelCall; 0 if it never cancels
  // If set, the call is cancelled within kCallOwnerCheck after this object is destroyed.
  std::optional<std::weak_ptr<const void>> owner{};
  using Result = CallNews;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/call",
      .has_query = true,
      .text =
          "Calls one member with the body, up to 16 MiB: `?member=NAME&name=NAME`, and perhaps `timeout_ms`. Answers "
          "with one JSON line that has `outcome`, `payload` and `payload_encoding`. The outcome is `answered`, "
          "`failed`, `refused`, `no_handler`, `not_sent` or `may_have_run`. All but the first come with a `code` and "
          "a `reason`. Answers 503 without calling if 12 calls and messages are waiting.",
      .wait = OperationInfo::Wait::members,
      .if_ended = "this node was closed before the call had ended; the call may have run"};

  std::chrono::milliseconds timeout() const { return timeout_ms.value_or(10s); }
  Fallible<void> validate();
  Fallible<void> check(const Services& services) const;
  Fallible<void> begin(const Services& services, Ticket ticket) const;
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

// Encoding a large answer in JSON, and decoding it, costs ten times as much as the rest of the call.
struct CallMemberRaw : CallMember {
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/call/raw",
      .has_query = true,
      .text =
          "The same as `/v1/call`, but faster for a large answer. The JSON line has its `size` in place of `payload` "
          "and `payload_encoding`, and its bytes follow that line.",
      .content_type = "application/octet-stream",
      .wait = OperationInfo::Wait::members};

  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

// Ends the open call with this handle, if there is one. Its result is `not_sent` or `may_have_run`, with the code
// `cancelled`. The member then does not start its handler, but does not stop one that has begun.
struct CancelCall {
  std::uint64_t handle = 0;
  using Result = NoResult;

  Fallible<Result> run(const Services& services) const;
};

// Says that the handler of a delivered call has ended, which frees the caller's slot. The application must do this once
// for every delivery, even after the deadline. An answer above limits::kLargePayload becomes `failed`.
struct AnswerCall {
  Sequence call{};                             // Delivery::sequence
  CallEnding ending = CallEnding::no_handler;  // `not_sent` if the call was dropped before its handler began
  Payload payload{};                           // for `answered` and `failed`; null counts as empty
  bool keeps_slot = false;  // other handlers still run; a second AnswerCall frees the slot, and sends nothing
  using Result = NoResult;

  Fallible<Result> run(const Services& services) const;
};

const ServiceInterface& calls_interface();

}  // namespace quorumor
