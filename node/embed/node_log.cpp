#include "node/embed/node_log.h"

#include "base/text.h"
#include "base/utf8.h"
#include "node/api/event_log.h"

namespace quorumor {
namespace {

LogEntry::Level to_entry_level(LogLevel level) noexcept {
  switch (level) {
    case LogLevel::debug: return LogEntry::Level::debug;
    case LogLevel::info: return LogEntry::Level::info;
    case LogLevel::warning: return LogEntry::Level::warning;
    case LogLevel::error: break;
  }
  return LogEntry::Level::error;
}

}  // namespace

void NodeLog::on_event(const Report& event, WallTime at, const Credential& own, Instant now) {
  using Kind = Event::Kind;
  // `describe` words the event. It needs these facts about the node to give fitting advice.
  Sentence sentence =
      describe(event, {directory_, own.name, own.has_role(kSharedSecretRole), FrontEnd::library, own.id});
  const bool is_about_seed =
      event->kind == Kind::join_refused || event->kind == Kind::seed_refused || event->kind == Kind::join_failed;
  // A seed is dialled again and again, so a repeated failure is logged only for debugging.
  if (is_about_seed && !seeds_.is_news(event.notice(), at, sentence.text)) sentence.level = LogLevel::debug;
  write({std::chrono::system_clock::time_point{at.time_since_epoch()}, to_entry_level(sentence.level),
         event_name(event->kind), event->name, std::move(sentence.text)},
        now);
}

void NodeLog::write(LogEntry entry, Instant now) {
  for (const RateLimiter::Window& window : limiter_.collect(now)) {
    sink_({entry.at, std::max(least_, LogEntry::Level::warning), window.key, /*member=*/"",
           std::to_string(window.suppressed) + " more lines of the kind " + window.key + " were left out"});
  }
  if (entry.level < least_ || !limiter_.admit(entry.kind, now)) return;
  entry.message = valid_utf8(one_line(entry.message));
  sink_(entry);
}

}  // namespace quorumor
