#include "services/calls/operations.h"

#include "services/calls/calls.h"
#include "services/events/event_rules.h"
#include "services/operations/route_of.h"
#include "wire/event_names.h"

namespace quorumor {
namespace {

Fallible<void> check_call_name(std::string_view name) {
  if (!is_event_name(name)) return misuse(std::string("a call's name must be ") + kEventNameRule);
  return check_application_name(name);
}

NoticeType call_notice() {
  // A handler's `on` may be `call` for all calls, or `call:NAME` for those of one name.
  const auto has_name = [](const Report& call, std::string_view name) { return name.empty() || name == call.topic(); };
  return {.kind = kCallNotice,
          .name = "call",
          .text = "A member calls this node. Only handlers get it: calls are neither logged nor streamed.",
          .level = LogLevel::debug,
          .sentence =
              [](const Report& call) { return "call " + call.topic() + " from " + member_text(call.delivery()); },
          .triggers = {{"call", has_name, "NAME", check_call_name}}};
}

std::vector<Gauge> call_gauges(const Services& services) {
  const Calls& calls = services.get<Calls>();
  return {{"calls_open", "Calls of this node that wait for their result.", calls.outgoing.open()},
          {"calls_running", "Calls to this node whose handlers have not ended.", calls.incoming.running()},
          {"call_memory_bytes", "Bytes of large requests and answers that this node holds.",
           calls.outgoing.memory_used() + calls.incoming.memory_used()}};
}

void write_call_line(const OperationNews& news, LineQueue& lines) {
  if (const auto* const result = std::any_cast<CallNews>(&news.result)) {
    const Payload payload = result->payload ? result->payload : make_payload(std::string());
    api::CallAnswer answer{to_string(result->ending), "", payload_encoding(bytes_of(payload))};
    if (result->ending != CallEnding::answered) {
      answer.code = to_string(result->code);
      answer.reason = result->reason;
    }
    // The queue fills the empty field "payload" while it sends the line: as text if printable, otherwise as base64.
    lines.add(api::json_text(answer), "payload", payload, answer.payload_encoding);
  }
  lines.end();
}

void write_raw_call_answer(const OperationNews& news, LineQueue& lines) {
  if (const auto* const result = std::any_cast<CallNews>(&news.result)) {
    api::RawCallAnswer answer{to_string(result->ending), static_cast<api::Integer>(bytes_of(result->payload).size())};
    if (result->ending != CallEnding::answered) {
      answer.code = to_string(result->code);
      answer.reason = result->reason;
    }
    lines.add(api::json_text(answer));
    lines.add_bytes(result->payload);
  }
  lines.end();
}

// A LineQueue encodes a large answer in pieces, so the protocol's thread is not blocked.
Fallible<RouteAnswer> serve_call(CallMember call, const RouteContext& context, RouteContext::LineWriter write) {
  // The limit leaves room for the largest answer with the rest of its line.
  const auto lines = std::make_shared<LineQueue>(2 * limits::kLargePayload);
  call.owner = lines;  // the server drops them when the client hangs up
  BOOST_OUTCOME_TRYV(context.stream(std::move(call), lines, write));
  return RouteAnswer{.lines = lines};
}

}  // namespace

const char* to_string(CallEnding ending) noexcept {
  switch (ending) {
    case CallEnding::answered: return "answered";
    case CallEnding::failed: return "failed";
    case CallEnding::refused: return "refused";
    case CallEnding::no_handler: return "no_handler";
    case CallEnding::not_sent: return "not_sent";
    case CallEnding::may_have_run: break;
  }
  return "may_have_run";
}

Fallible<void> CallMember::validate() {
  BOOST_OUTCOME_TRYV(read_member_name("member", member));
  return check_call_name(name);
}

Fallible<void> CallMember::check(const Services& /*services*/) const {
  static_assert(limits::kLargePayload == 16U << 20 && kCallTimeoutMax == 1h, "the messages below say so");
  BOOST_OUTCOME_TRYV(check_call_name(name));
  if (const std::size_t size = bytes_of(payload).size(); size > limits::kLargePayload) {
    return misuse("the payload has " + std::to_string(size) + " bytes, and a call carries 16 MiB at most; split it");
  }
  if (timeout() < 1ms || timeout() > kCallTimeoutMax) return misuse("a call's timeout must be between 1ms and 1h");
  if (member.empty() || !std::ranges::all_of(member, [](char c) { return c > ' ' && c <= '~'; })) {
    return misuse("a call needs a member's name or id; see `quorumor members`");
  }
  return success();
}

Fallible<void> CallMember::begin(const Services& services, Ticket ticket) const {
  BOOST_OUTCOME_TRYV(check(services));
  services.get<Calls>().begin(*this, ticket);
  return success();
}

Fallible<RouteAnswer> CallMember::serve(const RouteContext& context) const {
  return serve_call(*this, context, write_call_line);
}

Fallible<RouteAnswer> CallMemberRaw::serve(const RouteContext& context) const {
  return serve_call(*this, context, write_raw_call_answer);
}

Fallible<NoResult> CancelCall::run(const Services& services) const {
  services.get<Calls>().outgoing.cancel(handle);
  return NoResult{};
}

Fallible<NoResult> AnswerCall::run(const Services& services) const {
  services.get<Calls>().incoming.answer(*this);
  return NoResult{};
}

std::shared_ptr<ServedCall> ReadServedCall::read(const Services& services) const {
  return services.get<Calls>().incoming.served(call);
}

void WatchCalls::apply(const Services& services) const { services.get<Calls>().incoming.watch(wake); }

void ExpireCalls::apply(const Services& services) const { services.get<Calls>().incoming.expire_abandoned_calls(); }

const ServiceInterface& calls_interface() {
  static const ServiceInterface offered{.routes = {route_of<CallMember>(), route_of<CallMemberRaw>()},
                                        .notices = {call_notice()},
                                        .gauges = call_gauges};
  return offered;
}

}  // namespace quorumor
