// The operations that send events, queries and answers.
//
// Some requests declare further data members after QUORUMOR_FIELDS. These hold the parsed fields. `validate` fills them
// in from the text, and `of` builds a whole request from them.
#pragma once

#include "services/events/selection.h"
#include "services/operations/described.h"
#include "services/operations/interface.h"

#include <chrono>

namespace quorumor {
namespace api {

// `status` is "received", "working", "answered" or "failed". `pool` is there if the member is in another pool.
QUORUMOR_JSON_OBJECT(QueryAnswer, (Text, member), (Text, status), (Text, payload), (Text, payload_encoding),
                     (bool, truncated), (Omittable<Text>, pool));
// The last line of a query: how many members were asked and have answered, and the names of the others.
QUORUMOR_JSON_OBJECT(QueryEnd, (optional<Count>, asked), (Count, answered), (Texts, no_answer));

// `repeated`: an equal event already had its signers within its TTL, so this one is not delivered.
QUORUMOR_JSON_OBJECT(SignerCount, (Count, found), (Count, needed), (bool, repeated));
// A large payload has `root` instead of `payload`.
QUORUMOR_JSON_OBJECT(WaitingEvent, (Text, name), (Text, zone), (Texts, signers), (Count, needed), (Text, expires),
                     (Count, size), (Omittable<Text>, payload), (Omittable<Text>, payload_encoding),
                     (Omittable<Text>, root));

// The answer to an event. `refused_by` and `signers` follow this node's own rules. Only a large payload has `size` and
// `root`. Only an event that waits in the outbox has `delay_ms`, an estimate.
QUORUMOR_JSON_OBJECT(EventSent, (bool, accepted), (Omittable<Count>, size), (Omittable<Text>, root),
                     (Omittable<Text>, refused_by), (Omittable<SignerCount>, signers), (Omittable<bool>, untrusted),
                     (Omittable<Count>, delay_ms));

}  // namespace api

// A zone's name as typed: without surrounding blanks, and in lower case.
Fallible<std::string> parse_zone(std::string_view text);

inline constexpr std::chrono::milliseconds kEventTtlDefault{60'000};

// Sends an event to every member's application, through the outbox, unless its name is reserved or needs a quorum.
// The result comes when the event is on disk (outbox.h). The code `invalid` means that no node could send it.
struct SendUserEvent {
  QUORUMOR_FIELDS(SendUserEvent, (api::Text, name), (api::Omittable<std::chrono::milliseconds>, ttl_ms), (bool, quorum),
                  (api::Omittable<api::Text>, zone), (Payload, payload));
  using Result = api::EventSent;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/event/raw",
      .has_query = true,
      .text =
          "Sends the body, up to 16 MiB, as the payload of the event `?name=NAME`. Also takes `ttl_ms`, `quorum` and "
          "`zone`.",
      .status = 202,
      .not_found_status = 409,
      .wait = OperationInfo::Wait::disk,
      .if_closed = "this node is about to end",
      .if_ended = "this node has ended before the event was on disk, so the event may be lost"};

  Fallible<void> validate();
  Fallible<void> check(const Services& services) const;
  Fallible<void> begin(const Services& services, Ticket ticket) const;
  std::string if_dropped() const { return "event " + name + " was not sent"; }
  void serve(const RouteContext& context, const Respond& respond) const;
};

// The same with the payload in a JSON body.
struct SendJsonEvent {
  QUORUMOR_FIELDS(SendJsonEvent, (api::Omittable<api::Text>, name), (api::Omittable<api::Text>, payload),
                  (api::Omittable<api::Text>, payload_encoding), (api::Omittable<api::Integer>, ttl_ms),
                  (api::Omittable<bool>, quorum), (api::Omittable<api::Text>, zone));
  SendUserEvent event{};
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/event",
      .text =
          R"(Sends an event. Body: `{"name": "deploy", "payload": "v2", "payload_encoding": "text", "ttl_ms": 60000, )"
          R"("quorum": false}`. Only `name` is required. The encoding is `text` or `base64`. For a payload of more )"
          R"(than 512 bytes, the answer has its `size` and `root`. With `zone`, only the members of that zone get )"
          R"(the event. If this node's own rules refuse the event, the answer has `refused_by`. If they need several )"
          R"(signers, it has `signers`, with `found`, `needed` and `repeated`. If no rule covers the event, and )"
          R"(this node is not trusted, it has `untrusted`. If the event waits in the outbox, it has the estimate )"
          R"(`delay_ms`. The answer comes when the event is on this node's disk.)",
      .status = 202,
      .not_found_status = 409,
      .wait = OperationInfo::Wait::disk};

  Fallible<void> validate();
  void serve(const RouteContext& context, const Respond& respond) const { event.serve(context, respond); }
};

struct ListWaitingEvents {
  static constexpr std::size_t kListedMax = 1024;
  QUORUMOR_FIELDS(ListWaitingEvents, (api::Omittable<api::Text>, name));
  QUORUMOR_JSON_OBJECT(Result, (std::vector<api::WaitingEvent>, events), (api::Count, omitted));
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/signers",
      .text =
          "Lists the events that wait at this node for the `signers` of an `[[allow]]` rule, with their payloads. "
          "Takes `name`. Beyond the oldest 1,024, events are only counted in `omitted`."};

  Result read(const Services& services) const;
};

// Has one result for each answer, and a last one for the query's end. Fails as SendUserEvent does.
struct SendQuery {
  QUORUMOR_FIELDS(SendQuery, (api::Omittable<api::Text>, name), (api::Omittable<api::Text>, payload),
                  (api::Omittable<api::Text>, payload_encoding), (api::Omittable<api::Integer>, timeout_ms),
                  (api::Omittable<api::Texts>, nodes), (api::Omittable<api::TextsMap>, tags),
                  (api::Omittable<bool>, acks), (api::Omittable<bool>, large_answers),
                  (api::Omittable<api::Text>, zone));
  Question question{};
  using Result = QueryNews;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/query",
      .text =
          R"(Sends a query. Body: `{"name": "load", "payload": "", "payload_encoding": "text", "timeout_ms": 10000, )"
          R"("nodes": ["n2"], "tags": {"role": ["web"]}, "acks": true, "large_answers": false}`. Only `name` is )"
          R"(required. Streams one line per answer (`member`, `status`, `payload`, `truncated`), then a summary )"
          R"((`asked`, `answered`, `no_answer`). Without `large_answers`, an answer is cut to 900 bytes. With it, )"
          R"(an answer may have 16 MiB, and all large answers together 64 MiB. With `zone`, only the members of that )"
          R"(zone are asked. An answer from another pool has `pool`.)",
      .not_found_status = 409,
      .if_ended = "this node was closed before the query had ended"};

  static SendQuery of(const Question& question);
  Fallible<void> validate();
  Fallible<void> begin(const Services& services, Ticket ticket) const;
  Fallible<RouteAnswer> serve(const RouteContext& context) const;
};

// Answers a query, as AnswerQuery does. The application must answer every query that it gets.
struct SendAnswer {
  Delivery query;
  AnswerStatus status = AnswerStatus::received;
  Payload payload{};
  using Result = NoResult;

  Fallible<Result> run(const Services& services) const;
};

// Adds the line for an answer to a query, or ends the queue with the query's summary.
void add_answer(LineQueue& lines, const QueryNews& news);

const ServiceInterface& events_interface();

}  // namespace quorumor
