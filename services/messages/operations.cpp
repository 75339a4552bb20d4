#include "services/messages/operations.h"

#include "services/events/event_text.h"
#include "services/events/inbox_commands.h"
#include "services/messages/messages.h"
#include "services/operations/route_of.h"
#include "wire/event_names.h"

namespace quorumor {
namespace {

std::vector<Gauge> untaken_gauges(const Services& services) {
  return {{"deliveries_untaken", "Events and messages that wait until the program or the handlers' queue takes them.",
           CountUntaken{}.read(services)}};
}

Fallible<void> check_trigger_name(std::string_view name) {
  if (is_event_name(name)) return success();
  return misuse(std::string("a user event's name has ") + kEventNameRule);
}

NoticeType message_notice() {
  const auto sentence = [](const Report& event) {
    return "message " + event.topic() + " from " + member_text(event.delivery()) + payload_summary(event.delivery());
  };
  const auto has_name = [](const Report& event, std::string_view name) {
    return name.empty() || name == event.topic();
  };
  const auto fill_input = [](const Report& event, const HandlerInput& out) {
    add_sender(event, out);
    out.environment.push_back("QUORUMOR_MESSAGE=" + event.topic());
  };
  return {.kind = kMessageNotice,
          .name = "message",
          .text = "A message to this node arrived.",
          .level = LogLevel::info,
          .sentence = sentence,
          .json = [](const Report& event) { return api::to_json(user_event_of(event.delivery(), "message")); },
          // A handler selects these by `on = "message"` or `on = "message:NAME"`.
          .triggers = {{"message", has_name, "NAME", check_trigger_name}},
          .backlog = Backlog::stored,
          .fill_input = fill_input};
}

}  // namespace

Fallible<void> DirectMessage::validate() {
  BOOST_OUTCOME_TRYV(read_member_name("member", member));
  if (!is_event_name(name)) return misuse(std::string("name must be ") + kEventNameRule);
  return success();
}

Fallible<void> DirectMessage::prepare(const RouteContext& context) const {
  BOOST_OUTCOME_TRYV(context.find_member(member));
  return success();
}

Fallible<void> DirectMessage::begin(const Services& services, Ticket ticket) const {
  return services.get<Messages>().send(*this, ticket);
}

const ServiceInterface& messages_interface() {
  static const ServiceInterface offered{.routes = {route_of<DirectMessage>()},
                                        .notices = {message_notice()},
                                        .gauges = untaken_gauges};
  return offered;
}

}  // namespace quorumor
