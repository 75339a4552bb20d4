// A service can declare its own kinds of notices and deliveries (membership/parts/results/report.h). Each has a
// NoticeType, which tells the log, the event stream, handlers and the reference what they need, so none of them knows
// the service.
#pragma once

#include "base/failure.h"
#include "base/function_ref.h"
#include "membership/parts/results/output.h"

#include <string>
#include <string_view>
#include <vector>

namespace boost::json {
class value;
}

namespace quorumor {

enum class LogLevel { debug, info, warning, error };

// What a handler's program gets, in addition to the variables of every event (agent/handlers/occasion.h).
struct HandlerInput {
  std::vector<std::string>& environment;  // "NAME=VALUE"
  std::string& input;
};
const Principal& sender_of(const Delivery& event) noexcept;  // all empty if the event has none
// Sets the variables QUORUMOR_FROM, QUORUMOR_FROM_ID, QUORUMOR_FROM_ROLES, QUORUMOR_FROM_ZONE and
// QUORUMOR_PAYLOAD_SIZE, and makes the event's payload the standard input.
// Requires: the report is a delivery.
void add_sender(const Report& report, const HandlerInput& out);

// A *handler* is a program that the agent runs for reports. Its setting `on` selects them, as `word` or `word:TOPIC`.
struct NoticeTrigger {
  std::string_view word;
  bool (*matches)(const Report& notice, std::string_view topic) = nullptr;  // nullptr: every notice of its type
  std::string_view topic_form{};                                            // "NAME" for word:NAME; empty: takes none
  Fallible<void> (*check_topic)(std::string_view topic) = nullptr;          // required with `topic_form`
};

// What happens to the runs that wait for a slow handler.
enum class Backlog : std::uint8_t {
  bounded,          // new ones are dropped when the queue is full
  stored,           // none is dropped, and they survive a restart (agent/handlers/event_journal.h)
  newest_few,       // the oldest one is skipped
  newest_by_topic,  // one for each member and topic, with the newest `large`; a null `large` deletes the topic
  member            // merged with other changes of the same member; the input is a line about that member
};

struct NoticeType {
  Event::Kind kind;       // a fixed number from kFirstNoticeKind on that no other service has
  std::string_view name;  // in `quorumor events`
  std::string_view text;  // Markdown, for the reference
  LogLevel level = LogLevel::warning;
  std::string (*sentence)(const Report&) = nullptr;  // for the log; nullptr: the event's reason
  // Gives the value of one more field in the event's JSON line. The field's key is `name` above, and its value is null
  // in events of other types. nullptr: there is no such field.
  boost::json::value (*json)(const Report&) = nullptr;
  // What `quorumor events` prints for that field, in place of the member and the reason.
  std::string (*line)(const boost::json::value&) = nullptr;

  std::vector<NoticeTrigger> triggers{};  // empty: `name`, without a topic
  Backlog backlog = Backlog::bounded;
  // Calls `run` for each run of a handler that the notice causes. nullptr: one run, for the notice itself.
  void (*split)(const Report&, FunctionRef<void(const Report&)> run) = nullptr;
  void (*fill_input)(const Report&, const HandlerInput&) = nullptr;
};

// "member n2", or the id if the event has no name.
std::string member_text(const ReportHeader& event);
// The reason of a notice, or the results of health checks as a phrase. Empty for other deliveries.
std::string reason_of(const Report& report);

}  // namespace quorumor
