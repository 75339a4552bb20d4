// Programs that an agent runs when something happens: what an operator configures as [[handler]]. Serf's words for
// events are accepted beside this program's own, so that handlers written for Serf run unchanged.
#pragma once

#include "base/failure.h"
#include "membership/parts/results/output.h"
#include "node/io/driver_counters.h"
#include "services/operations/notice.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// Serf's word for the event: "member-join", "member-leave", "member-failed", "member-update", "member-reap", "user" or
// "query"; empty if Serf has no such event.
std::string_view serf_word(const Report& event) noexcept;

// The triggers that an event can match. A notice about a member matches only its word of `quorumor events`, and a
// change of the roster (member_roster.h) only Serf's word. A notice that coincides with a change matches both.
enum class Vocabulary : std::uint8_t { own, serf, both };

// How runs for this kind of event wait for a slow handler.
Backlog backlog_of(Event::Kind kind);

// What starts a handler.
struct Trigger {
  // "*" (whatever Serf has a word for), a word of Serf's, one that `quorumor events` prints, or "quorum": a user event
  // that several members have signed, so that no member causes it alone. Services declare further words
  // (NoticeType::triggers), which "*" excludes.
  std::string word;
  // After "user:", "quorum:" or "query:", the only name that matches. A service gives its own topics their meaning.
  std::string topic;

  bool matches(const Report& event, Vocabulary vocabulary = Vocabulary::both) const;
  std::string text() const { return topic.empty() ? word : word + ":" + topic; }
  bool operator==(const Trigger&) const = default;
};
// The failure is one line without the word itself.
Fallible<Trigger> parse_trigger(std::string_view text);

struct Handler {
  static constexpr std::size_t kMost = 16;  // handlers of an agent, and so programs that run at a time
  static constexpr Duration kTimeoutMin = 100ms, kTimeoutMax = 1h;

  std::vector<Trigger> on;           // at least one
  std::vector<std::string> command;  // the program, searched in PATH, and its arguments; no shell reads them
  Duration timeout = 30s;            // then the program is killed with its process group
  std::vector<std::string> pools{};  // names, or "*" for all; empty: the agent's first pool
  std::string origin{};              // such as "agent.toml:3", for the log; may be empty
  bool repeats = true;               // a run for an event or a message that a stop or a crash has interrupted

  std::uint8_t attempts_max() const noexcept { return repeats ? 3 : 1; }
  bool serves(std::string_view pool, bool is_first) const;
  bool wants(const Report& event, Vocabulary vocabulary = Vocabulary::both) const;
  // How closely its triggers name this call: from 1 for "*" over "query", "call" and "query:NAME" to 5 for "call:NAME".
  // 0 if it does not want the call.
  int specificity(const Report& call) const;
  // A handler stays the same when it moves to another line or file.
  bool operator==(const Handler& other) const {
    return on == other.on && command == other.command && timeout == other.timeout && pools == other.pools &&
           repeats == other.repeats;
  }
};

}  // namespace quorumor
