// Writes a service's file in the background, and tells when its newest content is on disk.
//
// The driver reports each write only if there is one at a time (node/core/reported_files.h). So newer content waits for
// the running write. A failed write is repeated.
#pragma once

#include "membership/parts/needs.h"

#include <utility>

namespace quorumor {

class DurableFile {
 public:
  static constexpr Duration kRetry = 1s;

  DurableFile(const Needs<ReadsClock, UsesOutputs>& needs, Persist::What slot) : s_(needs), slot_(slot) {}

  void mark_changed() noexcept { is_changed_ = true; }
  bool is_on_disk() const noexcept { return !is_changed_ && !is_writing_; }
  bool is_failing() const noexcept { return retry_at_.has_value(); }

  // True if the caller should call `write` now.
  bool is_due() const noexcept { return is_changed_ && !is_writing_ && (!retry_at_ || s_.now >= *retry_at_); }
  // `is_urgent`: the write ends before the other outputs of this call are carried out.
  void write(ByteVector content, bool is_urgent = false) {
    is_changed_ = false;
    is_writing_ = true;
    s_.out.push(Persist{slot_, is_urgent, std::move(content)});
  }
  void on_written(bool on_disk) noexcept {
    if (!std::exchange(is_writing_, false)) return;
    is_changed_ = is_changed_ || !on_disk;
    retry_at_ = on_disk ? std::nullopt : std::optional(s_.now + kRetry);
  }
  std::optional<Instant> next_deadline() const noexcept {
    return is_changed_ && retry_at_ > s_.now ? retry_at_ : std::nullopt;
  }

 private:
  Needs<ReadsClock, UsesOutputs> s_;
  Persist::What slot_;
  bool is_changed_ = false, is_writing_ = false;
  std::optional<Instant> retry_at_;
};

}  // namespace quorumor
