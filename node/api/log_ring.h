// Lines that several readers follow, and no reader can make grow: a ring, with a number for each line. A reader that
// falls behind the oldest line is disconnected (admin_server.h).
#pragma once

#include "base/assert.h"
#include "base/time.h"
#include "services/operations/notice.h"

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace quorumor {

const char* to_string(LogLevel level) noexcept;

// Where a run's numbers begin. At fewer than 10,000 lines a second none comes again in a later run, so a reader that
// continues after the last line that it has seen misses none.
inline std::uint64_t numbers_from(WallTime start) noexcept {
  return 10 * static_cast<std::uint64_t>(unix_millis(start));
}

class LineRing {
 public:
  static constexpr std::size_t kCapacity = 1024;
  static constexpr Duration kBurstTime = 10s;

  // `before`: the number before the first line's. `burst`: the ring holds up to so many lines instead of `capacity`
  // while they are younger than kBurstTime, so that a reader of a fast stream may pause.
  explicit LineRing(std::size_t capacity = kCapacity, std::uint64_t before = 0, std::size_t burst = 0)
      : capacity_(capacity), burst_(burst), newest_(before) {}

  std::uint64_t newest() const noexcept { return newest_; }  // the number before the first line's: none yet
  // The oldest line that is held; newest() + 1 if none is.
  std::uint64_t oldest() const noexcept { return newest_ + 1 - lines_.size(); }
  // Requires: oldest() <= sequence <= newest().
  const std::string& line(std::uint64_t sequence) const {
    QUORUMOR_ASSERT(sequence >= oldest() && sequence <= newest_);
    return lines_[static_cast<std::size_t>(sequence - oldest())].text;
  }
  // Where a reader that has seen everything up to `since` continues. A `since` that this ring does not hold is from an
  // earlier run of the agent, or older than all that is held: then everything is new to the reader.
  std::uint64_t next_after(std::uint64_t since) const noexcept {
    return since > newest_ || since < oldest() ? oldest() : since + 1;
  }

 protected:
  ~LineRing() = default;
  // Returns the line's number: newest() + 1 before the call.
  std::uint64_t put(WallTime at, std::string line) {
    lines_.push_back({at, std::move(line)});
    while (lines_.size() > capacity_ && (lines_.size() > burst_ || at - lines_.front().at > kBurstTime)) {
      lines_.pop_front();
    }
    return ++newest_;
  }

 private:
  struct Line {
    WallTime at;
    std::string text;
  };

  std::size_t capacity_, burst_;
  std::uint64_t newest_;
  std::deque<Line> lines_;
};

// What an agent says, at every level, for `quorumor monitor`:
//   {"seq": "N", "time": ..., "level": "info", "event": "start", "message": ..., "member": NAME or null}
class LogRing final : public LineRing {
 public:
  using LineRing::LineRing;
  // Requires: if `message` has a program's output, `summary` is the same without it. Debug bundles rely on that.
  void add(WallTime at, LogLevel level, std::string_view key, std::string_view message, std::string_view member,
           std::string_view summary = {});
};

}  // namespace quorumor
