// The one queue of member events that all handlers share, so that a leave never overtakes its join. Consecutive events
// of one kind form a batch, and a handler gets its lines of a batch in one run.
//
// Overflow: a notice that finds kBatchesMost batches waiting is dropped. A roster change is never dropped. Instead the
// caller stops updating the roster while `is_backed_up`, and the next update reports the net effect. One update adds at
// most two lines for each member.
#pragma once

#include "agent/handlers/occasion.h"

#include <algorithm>
#include <deque>

namespace quorumor {

class MemberQueue {
 public:
  static constexpr std::size_t kBatchesMost = 64;
  static constexpr std::size_t kLinesMost = 1000;  // in one batch

  using Batch = std::vector<Occasion>;

  // False: dropped.
  bool add(const Occasion& occasion) {
    const bool extends = !batches_.empty() && batches_.back().size() < kLinesMost &&
                         batches_.back().front().event->kind == occasion.event->kind;
    if (!extends && occasion.vocabulary == Vocabulary::own && batches_.size() >= kBatchesMost) return false;
    if (!extends) batches_.emplace_back();
    batches_.back().push_back(occasion);
    return true;
  }
  bool is_backed_up() const {
    const auto is_change = [](const Occasion& occasion) { return occasion.vocabulary != Vocabulary::own; };
    const auto has_change = [&](const Batch& batch) { return std::any_of(batch.begin(), batch.end(), is_change); };
    return std::count_if(batches_.begin(), batches_.end(), has_change) >= std::ptrdiff_t{kBatchesMost};
  }
  bool empty() const noexcept { return batches_.empty(); }
  const std::deque<Batch>& batches() const noexcept { return batches_; }
  // Requires: not empty.
  Batch take() {
    Batch out = std::move(batches_.front());
    batches_.pop_front();
    return out;
  }

  // The handler is about to get the present members, which replace the waiting joins and updates.
  void skip_joins_for(std::uint64_t id) {
    for (Batch& batch : batches_) {
      for (Occasion& line : batch) {
        if (is_join_or_update(line)) line.not_for.push_back(id);
      }
    }
  }
  static bool is_join_or_update(const Occasion& line) {
    return line.vocabulary != Vocabulary::own && (line.name() == "member-join" || line.name() == "member-update");
  }

  // In these three, `id` is that of the handler's lane.
  static bool is_for(const Handler& handler, const Occasion& line, std::uint64_t id) {
    return handler.wants(line.event, line.vocabulary) && std::ranges::count(line.not_for, id) == 0;
  }
  static bool is_for(const Handler& handler, const Batch& batch, std::uint64_t id) {
    return std::ranges::any_of(batch, [&](const Occasion& line) { return is_for(handler, line, id); });
  }
  // One run with all lines of the batch that the handler wants; empty if it wants none.
  static std::optional<Occasion> run_for(const Handler& handler, const Batch& batch, std::uint64_t id) {
    std::optional<Occasion> out;
    for (const Occasion& line : batch) {
      if (!is_for(handler, line, id)) continue;
      if (out) {
        out->input += line.input;
      } else {
        out = line;
      }
    }
    return out;
  }

 private:
  std::deque<Batch> batches_;
};

}  // namespace quorumor
