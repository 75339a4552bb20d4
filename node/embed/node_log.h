// Turns what an embedded node reports into the lines of Callbacks::on_log. It uses the agent's sentences, levels and
// rate limit, so that other members can neither forge a line nor fill the program's disk. Not thread-safe.
#pragma once

#include "base/rate_limiter.h"
#include "node/api/seed_news.h"
#include "quorumor/node.h"

namespace quorumor {

class NodeLog {
 public:
  using Sink = std::function<void(const LogEntry&)>;

  NodeLog(std::string directory, LogEntry::Level least, Sink sink)
      : directory_(std::move(directory)), least_(least), sink_(std::move(sink)) {}

  void on_event(const Report& event, WallTime at, const Credential& own, Instant now);
  // Also reports how many lines were left out in the windows of the rate limit that have ended.
  void write(LogEntry entry, Instant now);

 private:
  std::string directory_;
  LogEntry::Level least_;
  Sink sink_;
  SeedNews seeds_;
  RateLimiter limiter_{RateLimiter::kLogLines};
};

}  // namespace quorumor
