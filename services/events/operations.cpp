#include "services/events/operations.h"

#include "base/duration_text.h"
#include "base/names.h"
#include "base/typed_text.h"
#include "membership/parts/results/stats.h"
#include "services/clocks/clock_watch.h"
#include "services/events/commands.h"
#include "services/events/outbox.h"
#include "services/operations/route_of.h"
#include "services/payloads/payloads.h"
#include "wire/event_names.h"

#include <algorithm>
#include <memory>
#include <set>

namespace quorumor {
namespace {

// Bytes of answers that may wait for the asker: sixteen of the largest.
constexpr std::size_t kAnswersBacklog = 16 * limits::kLargePayload;

// Reads the name and returns the payload, which events and queries have in common.
template <class Body>
Fallible<ByteVector> read_message(const Body& body, std::string& name) {
  name = body.name.value_or("");
  if (name.empty()) return misuse(std::string("\"name\" is missing: the event's name, ") + kEventNameRule);
  return decode_field("payload", body.payload.value_or(""), body.payload_encoding);
}

bool is_ttl(std::chrono::milliseconds time) { return time >= kEventTtlMin && time <= kEventTtlMax; }

// Otherwise the event would pass for sent, and no member would take it.
Fallible<void> check_own_clock(const Services& services, std::chrono::milliseconds ttl) {
  const auto reason = services.get<ClockWatch>().why_refused(ttl);
  if (!reason) return success();
  return fail(ErrorCode::unavailable, "the other members would refuse this, because " + *reason);
}

// A mistyped zone would otherwise pass for a delivered event.
Fallible<void> check_zone_exists(const RouteContext& context, const std::string& zone) {
  if (zone.empty()) return success();
  std::set<std::string_view> zones;
  context.for_each_member([&zones](const MemberView& member) { zones.insert(member.zone); });
  if (zones.contains(zone)) return success();
  std::string known;
  for (const std::string_view each : zones) known += (known.empty() ? "" : ", ") + std::string(each);
  return not_found(
      "no member is in the zone '" + zone + "'; " +
      (known.empty() ? "no credential names a zone, see `quorumor authority admit --help`" : "use one of " + known));
}

UnsentEvent to_unsent(const SendUserEvent& event) {
  return {event.name, event.zone.value_or(""), event.payload, event.ttl_ms.value_or(kEventTtlDefault),
          event.quorum ? EventPolicy::corroborated : EventPolicy::origin_signed};
}

Fallible<void> check_rules_and_clock(const Services& services, const UnsentEvent& event) {
  BOOST_OUTCOME_TRYV(check_own_event(services.get<Events>().gate.rules, event.name, event.policy));
  return check_own_clock(services, event.ttl);
}

// Names the rule of this node that refuses its own event.
std::optional<std::string> own_event_refusal(const EventGate& gate, std::string_view name) {
  if (gate.rules.rule_of(name) == EventRules::Rule::refused) return "setting events.refused";
  const auto rule = gate.access.refusing_own(AllowKind::user, name);
  return rule ? std::optional(allow_rule_name(*rule)) : std::nullopt;
}

// `before` lists the events that waited for signers just before this one was sent. If an equal event waited then and
// no longer does, this one has completed the count. If none waited then or waits now, this one is a repetition.
api::SignerCount count_signers(const Services& services, const SendUserEvent& sent,
                               const std::vector<CosignedEvents::Waiting>& before) {
  const auto is_sent = [&](const CosignedEvents::Waiting& one) {
    const Delivery& event = one.event;
    if (event.topic != sent.name || event.zone != sent.zone.value_or("")) return false;
    if (event.manifest.size == 0) return equal(event.payload, bytes_of(sent.payload));
    const Payload large = services.get<Payloads>().find(event.manifest.root);
    return large && equal(bytes_of(large), bytes_of(sent.payload));
  };
  const CosignedEvents& cosigned = services.get<Events>().cosigned;
  const std::size_t needed = cosigned.signers_needed(sent.name);
  const auto after = cosigned.waiting();
  if (const auto own = std::ranges::find_if(after, is_sent); own != after.end())
    return {own->signers.size(), needed, /*repeated=*/false};
  return {needed, needed, std::ranges::none_of(before, is_sent)};
}

api::WaitingEvent waiting_event_json(const CosignedEvents::Waiting& waiting) {
  const Delivery& event = waiting.event;
  api::WaitingEvent out{event.topic, event.zone, api::Texts(waiting.signers.begin(), waiting.signers.end()),
                        waiting.needed, to_text(waiting.ends)};
  if (event.manifest.size > 0) {
    out.size = event.manifest.size;
    out.root = to_hex(event.manifest.root);
    return out;
  }
  const auto [text, encoding] = encode_payload(event.payload);
  out.size = event.payload.size();
  out.payload = text;
  out.payload_encoding = encoding;
  return out;
}

// The answer to an event has two parts, which come in either order: the result of the write, and what this node's
// rules say about the event.
class EventAnswer {
 public:
  explicit EventAnswer(Respond respond) : respond_(std::move(respond)) {}

  void on_written(const OperationNews& news) {
    written_ = news;
    respond_if_complete();
  }
  void on_judged(api::EventSent remarks) {
    remarks_ = std::move(remarks);
    respond_if_complete();
  }

 private:
  void respond_if_complete() {
    if (!written_ || !remarks_) return;
    const auto sent = written_->as<api::EventSent>();
    if (!sent) return respond_(sent.error());
    remarks_->size = sent.value().size;
    remarks_->root = sent.value().root;
    remarks_->delay_ms = sent.value().delay_ms;
    respond_(answer_of(*remarks_));
  }

  Respond respond_;
  std::optional<OperationNews> written_;
  std::optional<api::EventSent> remarks_;
};

const char* status_word(AnswerStatus status) noexcept {
  switch (status) {
    case AnswerStatus::received: return "received";
    case AnswerStatus::working: return "working";
    case AnswerStatus::answered: return "answered";
    case AnswerStatus::failed: return "failed";
  }
  return "?";
}

void write_query_line(const OperationNews& news, LineQueue& lines) {
  if (const auto* const result = std::any_cast<QueryNews>(&news.result)) add_answer(lines, *result);
}

}  // namespace

Fallible<std::string> parse_zone(std::string_view text) {
  std::string zone = word_from(text);
  if (is_valid_name(zone)) return zone;
  return misuse(
      "a zone's name is 1 to 64 characters of a-z, 0-9, '.', '_' and '-'; `quorumor members --detailed` shows each "
      "member's");
}

// --- events ---

Fallible<void> SendUserEvent::validate() {
  if (!is_event_name(name)) return misuse(std::string("name must be ") + kEventNameRule);
  if (!zone) return success();
  BOOST_OUTCOME_TRY(*zone, parse_zone(*zone));
  return success();
}

Fallible<void> SendUserEvent::check(const Services& services) const {
  const UnsentEvent event = to_unsent(*this);
  BOOST_OUTCOME_TRYV(check_rules_and_clock(services, event));
  return services.get<Outbox>().check(event);
}

Fallible<void> SendUserEvent::begin(const Services& services, Ticket ticket) const {
  UnsentEvent event = to_unsent(*this);
  BOOST_OUTCOME_TRYV(check_rules_and_clock(services, event));
  return services.get<Outbox>().add(std::move(event), ticket);
}

void SendUserEvent::serve(const RouteContext& context, const Respond& respond) const {
  if (const auto known = check_zone_exists(context, zone.value_or("")); !known) return respond(known.error());
  const Events& events = context.services().get<Events>();
  const auto refusal = own_event_refusal(events.gate, name);
  const bool needs_signers = !refusal && !quorum && events.cosigned.signers_needed(name) > 1;
  const auto waited = needs_signers ? events.cosigned.waiting() : std::vector<CosignedEvents::Waiting>();
  const auto answer = std::make_shared<EventAnswer>(respond);
  const auto begun = context.begin(*this, [answer](const OperationNews& news) { answer->on_written(news); });
  if (!begun) return respond(begun.error());
  api::EventSent remarks{/*accepted=*/true};
  if (refusal) remarks.refused_by = *refusal;
  if (events.gate.access.is_own_untrusted(AllowKind::user, name)) remarks.untrusted = true;
  const bool is_sent = context.services().get<Outbox>().size() == 0;
  if (needs_signers && is_sent) remarks.signers = count_signers(context.services(), *this, waited);
  answer->on_judged(std::move(remarks));
}

Fallible<void> SendJsonEvent::validate() {
  BOOST_OUTCOME_TRY(const ByteVector bytes, read_message(*this, event.name));
  event.payload = make_payload(Bytes(bytes));
  event.ttl_ms = std::chrono::milliseconds(ttl_ms.value_or(kEventTtlDefault.count()));
  if (!is_ttl(*event.ttl_ms)) return misuse(std::string("\"ttl_ms\" ") + kMillisecondsRule);
  event.quorum = quorum.value_or(false);
  if (!zone) return success();
  BOOST_OUTCOME_TRY(event.zone.emplace(), parse_zone(*zone));
  return success();
}

ListWaitingEvents::Result ListWaitingEvents::read(const Services& services) const {
  Result out;
  for (const CosignedEvents::Waiting& waiting : services.get<Events>().cosigned.waiting()) {
    if (name && lower_case(*name) != lower_case(waiting.event.topic)) continue;
    if (out.events.size() < kListedMax) {
      out.events.push_back(waiting_event_json(waiting));
    } else {
      ++out.omitted;
    }
  }
  return out;
}

// --- queries ---

SendQuery SendQuery::of(const Question& question) {
  const auto [text, encoding] = encode_payload(question.payload);
  SendQuery out{question.name,         text, encoding, question.timeout.count(), question.of.names, question.of.tags,
                question.of.wants_acks};
  if (question.wants_large_answers) out.large_answers = true;
  if (!question.of.zone.empty()) out.zone = question.of.zone;
  out.question = question;
  return out;
}

Fallible<void> SendQuery::validate() {
  question.of = {nodes.value_or(api::Texts{}), tags.value_or(api::TextsMap{}), acks.value_or(true)};
  for (std::string& member : question.of.names) member = member_name_from(member);
  if (timeout_ms) question.timeout = std::chrono::milliseconds(*timeout_ms);
  if (!is_ttl(question.timeout)) return misuse(std::string("\"timeout_ms\" ") + kMillisecondsRule);
  BOOST_OUTCOME_TRY(question.payload, read_message(*this, question.name));
  question.wants_large_answers = large_answers.value_or(false);
  if (!zone) return success();
  BOOST_OUTCOME_TRY(question.of.zone, parse_zone(*zone));
  return success();
}

Fallible<void> SendQuery::begin(const Services& services, Ticket ticket) const {
  BOOST_OUTCOME_TRYV(check_own_event(services.get<Events>().gate.rules, question.name, EventPolicy::question));
  BOOST_OUTCOME_TRYV(check_own_clock(services, question.timeout));
  Question asked = question;
  asked.ticket = ticket;
  const auto error = AskQuery{asked}.apply(services);
  if (!error) return success();
  if (*error == BroadcastError::too_fast || *error == BroadcastError::store_full)
    return services.get<Outbox>().refusal_of_query(*error);
  if (*error != BroadcastError::too_large) return to_failure(*error);
  return misuse("the payload, the names and the tags' values of a query have " + std::to_string(limits::kEventPayload) +
                " bytes together at most");
}

Fallible<RouteAnswer> SendQuery::serve(const RouteContext& context) const {
  BOOST_OUTCOME_TRYV(check_zone_exists(context, question.of.zone));
  const auto lines = std::make_shared<LineQueue>(kAnswersBacklog);
  BOOST_OUTCOME_TRYV(context.stream(*this, lines, write_query_line));
  return RouteAnswer{.lines = lines};
}

Fallible<NoResult> SendAnswer::run(const Services& services) const {
  AnswerQuery{query, status, bytes_of(payload)}.apply(services);
  return NoResult{};
}

void add_answer(LineQueue& lines, const QueryNews& news) {
  if (news.is_over) {
    lines.add(api::json_text(api::QueryEnd{news.asked, news.asked - news.missing.size(), news.missing}));
    return lines.end();
  }
  const char* const encoding = payload_encoding(news.data());
  // The payload stays empty here, because the queue encodes it into that field piece by piece.
  api::QueryAnswer answer{news.member, status_word(news.status), "", encoding, news.is_truncated};
  if (!news.pool.empty()) answer.pool = news.pool;
  lines.add(api::json_text(answer), "payload", news.large ? news.large : make_payload(news.data()), encoding);
}

const ServiceInterface& events_interface() {
  static const ServiceInterface offered{.routes = {route_of<SendJsonEvent>(), route_of<SendUserEvent>(),
                                                   route_of<ListWaitingEvents>(), route_of<SendQuery>()},
                                        .notices = {missed_notice_type()}};
  return offered;
}

}  // namespace quorumor
