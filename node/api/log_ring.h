// Lines that several readers follow, and no reader can make grow: a ring, with a number for each line. A reader that
// falls behind the oldest line is disconnected (admin_server.h).
#pragma once

#include "base/assert.h"
#include "base/time.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

enum class LogLevel { debug, info, warning, error };
const char* to_string(LogLevel level) noexcept;

// Where a run's numbers begin. None comes again in a later run, so a reader that goes on behind the last line that it
// has seen misses none.
inline std::uint64_t numbers_from(WallTime start) noexcept { return static_cast<std::uint64_t>(unix_millis(start)); }

class LineRing {
 public:
  static constexpr std::size_t kCapacity = 1024;

  // `before`: the number before the first line's.
  explicit LineRing(std::size_t capacity = kCapacity, std::uint64_t before = 0)
      : capacity_(capacity), before_(before), newest_(before) {}

  std::uint64_t newest() const noexcept { return newest_; }  // the number before the first line's: none yet
  // The oldest line that is held; newest() + 1 if none is.
  std::uint64_t oldest() const noexcept { return newest_ + 1 - lines_.size(); }
  // Requires: oldest() <= sequence <= newest().
  const std::string& line(std::uint64_t sequence) const {
    QUORUMOR_ASSERT(sequence >= oldest() && sequence <= newest_ && sequence > before_);
    return lines_[place_of(sequence)];
  }
  // Where a reader that has seen everything up to `since` continues. A `since` that this ring does not hold is from an
  // earlier run of the agent, or older than all that is held: then everything is new to the reader.
  std::uint64_t next_after(std::uint64_t since) const noexcept {
    return since > newest_ || since < oldest() ? oldest() : since + 1;
  }
  bool is_over() const noexcept { return is_over_; }  // there will be no further line

 protected:
  ~LineRing() = default;
  // Returns the line's number: newest() + 1 before the call.
  std::uint64_t put(std::string line) {
    ++newest_;
    if (lines_.size() < capacity_) {
      lines_.push_back(std::move(line));
    } else {
      lines_[place_of(newest_)] = std::move(line);
    }
    return newest_;
  }
  void end() noexcept { is_over_ = true; }

 private:
  std::size_t place_of(std::uint64_t sequence) const noexcept {
    return static_cast<std::size_t>((sequence - before_ - 1) % capacity_);
  }

  std::size_t capacity_;
  std::uint64_t before_, newest_;
  bool is_over_ = false;
  std::vector<std::string> lines_;  // grows to capacity_
};

// What an agent says, at every level, for `quorumor monitor`:
//   {"seq": "N", "time": ..., "level": "info", "event": "start", "message": ..., "member": NAME or null}
class LogRing final : public LineRing {
 public:
  using LineRing::LineRing;
  void add(WallTime at, LogLevel level, std::string_view key, std::string_view message, std::string_view member);
};

}  // namespace quorumor
