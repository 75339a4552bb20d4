// Keeps a log from filling a disk: each key may write `burst` lines per window, and further lines are only counted.
// The caller passes the time. Not thread-safe.
#pragma once

#include "base/time.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

class RateLimiter {
 public:
  struct Rule {
    unsigned burst;
    Duration length;       // of a window, which begins with its key's first line
    std::size_t keys_max;  // beyond it, the oldest window is forgotten
    bool shares_last;      // the last window, "other", is shared by all further keys
  };
  // The agent's log. Its keys are kinds of entries.
  static constexpr Rule kLogLines{10, 10s, 64, true};
  // Notes for operators, keyed by their text: a lasting problem, such as a full disk, is reported every five minutes.
  static constexpr Rule kNotes{1, 5min, 32, false};

  struct Window {
    std::string key;
    Instant ends;
    std::uint64_t written = 0;
    std::uint64_t suppressed = 0;
  };

  explicit RateLimiter(const Rule& rule) : rule_(rule) {}

  // True if a line of this key may be written.
  bool admit(std::string_view key, Instant now) {
    std::erase_if(windows_, [now](const Window& w) { return w.ends <= now && w.suppressed == 0; });
    const auto is_open = [&key, now](const Window& w) { return w.key == key && w.ends > now; };
    const bool is_crowded = rule_.shares_last && windows_.size() + 1 >= rule_.keys_max;
    if (is_crowded && std::none_of(windows_.begin(), windows_.end(), is_open)) key = "other";
    auto open = std::find_if(windows_.begin(), windows_.end(), is_open);
    if (open == windows_.end()) {
      if (windows_.size() == rule_.keys_max) windows_.erase(windows_.begin());
      open = windows_.insert(windows_.end(), Window{std::string(key), now + rule_.length});
    }
    const bool is_admitted = open->written < rule_.burst;
    ++(is_admitted ? open->written : open->suppressed);
    return is_admitted;
  }

  // Removes the windows that have ended, and returns those that suppressed lines. Call it at next_due().
  std::vector<Window> collect(Instant now) {
    std::vector<Window> out;
    for (; !windows_.empty() && windows_.front().ends <= now; windows_.erase(windows_.begin())) {
      if (windows_.front().suppressed > 0) out.push_back(std::move(windows_.front()));
    }
    return out;
  }

  // The end of the first window that has suppressed lines.
  std::optional<Instant> next_due() const {
    const auto first = std::find_if(windows_.begin(), windows_.end(), [](const Window& w) { return w.suppressed > 0; });
    return first == windows_.end() ? std::nullopt : std::optional(first->ends);
  }

 private:
  Rule rule_;
  std::vector<Window> windows_;  // oldest first
};

}  // namespace quorumor
