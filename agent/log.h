// The agent's log: one line per entry on stderr, for people (text) or a collector (JSON), rate-limited per key. Control
// characters are replaced, so that text from other nodes cannot forge a line. Not thread-safe: the agent logs from one
// thread only.
#pragma once

#include "base/gcra.h"
#include "base/rate_limiter.h"
#include "node/api/event_log.h"

#include <cstdio>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

enum class LogFormat { text, json, journal };  // journal: "<4>message", the level as sd-daemon(3) has it, and no time
LogFormat parse_log_format(std::string_view text) noexcept;  // text unless it is another

// Empty unless the text is debug, info, warning or error.
std::optional<LogLevel> parse_log_level(std::string_view text) noexcept;

class Log {
 public:
  static constexpr unsigned kGuardedBurst = 1000;  // for one sender's events that a rule guards

  // Requires: `out` outlives this. Entries below `least` are dropped and do not count towards the rate limit.
  // Unless `pool` is empty, each line names it.
  Log(std::FILE* out, LogFormat format, LogLevel least, std::string pool = {});
  ~Log();  // logs how many lines were left out since the last such report
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  void set_least(LogLevel least) noexcept { least_ = least; }
  // `key` is the kind of entry ("dead", "note"); `member` may be empty.
  void write(Instant now, LogLevel level, std::string_view key, std::string_view message, std::string_view member = {});
  // The same, but entries share a rate limit by `limit_key` instead of by `key`.
  void write_limited_by(std::string_view limit_key, Instant now, LogLevel level, std::string_view key,
                        std::string_view message, std::string_view member = {});
  // For a use or a change of a right. Each `source`, such as a member's name, may write `burst` entries in 10 s for
  // each `limit_key`. In the journal's format, all sources together stay below the rate limits of journald and rsyslog,
  // which would otherwise drop lines of any kind. A source's first entry in 10 s, and all entries with a raised
  // `burst`, have a reserved part of that total, so that a few members cannot displace them.
  void write_from(std::string_view source, std::string_view limit_key, Instant now, LogLevel level,
                  std::string_view key, std::string_view message, std::string_view member = {},
                  unsigned burst = RateLimiter::kLogLines.burst);
  // For entries that each need a signature of the authority.
  void write_unlimited(LogLevel level, std::string_view key, std::string_view message, std::string_view member);
  // For the last entry of a process, which is never left out.
  void write_last(LogLevel level, std::string_view key, std::string_view message);
  // Logs how many entries were left out, for every key whose window is over. Call it at next_due().
  void tell_suppressed(Instant now);
  std::optional<Instant> next_due() const;

 private:
  // Beyond this many open windows, further sources share the limit of their key.
  static constexpr std::size_t kSourceWindowsMax = 65'536;
  using SourceWindows = std::map<std::pair<std::string, std::string>, RateLimiter::Window>;  // by limit key and source

  struct Backend;
  bool fits_journal(Instant now, bool may_use_reserve);
  void put(LogLevel level, std::string_view key, std::string_view message, std::string_view member);

  LogFormat format_;
  LogLevel least_;
  std::string pool_;
  RateLimiter limiter_{RateLimiter::kLogLines};
  Gcra journal_lines_, reserved_journal_lines_;
  SourceWindows source_windows_;
  std::deque<SourceWindows::iterator> source_order_;  // oldest first
  std::size_t sources_suppressed_ = 0;                // windows that have left out an entry
  std::unique_ptr<Backend> backend_;
};

}  // namespace quorumor
