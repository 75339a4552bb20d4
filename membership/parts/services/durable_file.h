// The state of a service's file: changed, being written, or on disk. It also decides when the next write is due.
//
// The service calls `mark_changed`, and `write` when the file `is_due`. If it passes on Service::on_written, a failed
// write is due again after kRetry. The driver also repeats a failed queued write, but does not report that attempt.
#pragma once

#include "membership/parts/needs.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace quorumor {

struct WriteRules {
  // The service waits for the result of each write, and newer content waits for the running write. Otherwise the driver
  // gets all content when it is due, so a node that stops stores it; `is_on_disk` has no meaning then.
  bool is_awaited = true;
  Duration delay{};  // from the first change to its write
  Duration pause{};  // between two writes
};

class DurableFile {
 public:
  static constexpr Duration kRetry = 1s;

  DurableFile(const Needs<ReadsClock, UsesOutputs>& needs, Persist::What slot, const WriteRules& rules = {})
      : s_(needs), slot_(slot), rules_(rules) {}

  void mark_changed() noexcept {
    if (!std::exchange(is_changed_, true)) due_at_ = std::max(due_at_, s_.now + rules_.delay);
  }
  bool is_changed() const noexcept { return is_changed_; }
  bool is_on_disk() const noexcept { return !is_changed_ && !is_writing_; }
  bool is_failing() const noexcept { return is_failing_; }

  // The time of the next write, which may have passed. Empty if there is no change, or an awaited write is running.
  std::optional<Instant> due_at() const noexcept {
    return is_changed_ && !is_writing_ ? std::optional(due_at_) : std::nullopt;
  }
  bool is_due() const noexcept { return due_at() && s_.now >= due_at_; }
  // As `due_at`, but empty once that time has come: for a service that may postpone a due write.
  std::optional<Instant> next_deadline() const noexcept { return is_due() ? std::nullopt : due_at(); }

  // May be called before the file is due. With `before_sending`, the driver writes the file before it sends the outputs
  // that follow (membership/parts/results/output.h).
  void write(ByteVector content, bool before_sending = false) {
    is_changed_ = false;
    is_writing_ = rules_.is_awaited;
    due_at_ = s_.now + rules_.pause;
    s_.out.push(Persist{slot_, before_sending, std::move(content)});
  }
  void on_written(bool on_disk) noexcept {
    is_writing_ = false;
    is_failing_ = !on_disk;
    if (on_disk) return;
    is_changed_ = true;
    due_at_ = s_.now + kRetry;
  }

 private:
  Needs<ReadsClock, UsesOutputs> s_;
  Persist::What slot_;
  WriteRules rules_;
  bool is_changed_ = false, is_writing_ = false, is_failing_ = false;
  Instant due_at_;
};

}  // namespace quorumor
