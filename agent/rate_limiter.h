// Prevents a log from filling a disk: for each key, at most kBurst lines are written per kWindow, then one more line
// with the number left out. Pure: the caller passes the time. Not thread-safe.
#pragma once

#include "base/time.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

class RateLimiter {
 public:
  static constexpr unsigned kBurst = 10;
  static constexpr Duration kWindow = 10s;
  // Maximum number of keys held. Keys come from the program, not from peers. If a caller builds keys from names after
  // all, keys above this number share one window, so the map does not grow.
  static constexpr std::size_t kKeysMax = 64;

  struct Suppressed {
    std::string key;
    std::uint64_t count = 0;
  };

  // True if a line of this key may be written. A key's window begins with its first line.
  bool admit(std::string_view key, Instant now);
  // The windows that have ended and left lines out; each is returned once. Call it at next_due().
  std::vector<Suppressed> collect(Instant now);
  // When the first window that left lines out ends; empty if there is none.
  std::optional<Instant> next_due() const;

 private:
  struct Window {
    Instant ends;
    unsigned written = 0;
    std::uint64_t suppressed = 0;
  };
  Window& window(std::string_view key, Instant now);
  void forget_finished(Instant now);

  std::map<std::string, Window, std::less<>> windows_;
  std::vector<Suppressed> finished_;  // ended by a new line before collect was called; at most one per key
};

}  // namespace quorumor
