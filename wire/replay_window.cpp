#include "wire/replay_window.h"

#include "base/assert.h"
#include "crypto/primitives/counter.h"

#include <algorithm>

namespace quorumor {

namespace {

constexpr std::uint64_t bit_of(std::uint64_t counter) { return std::uint64_t{1} << (counter % 64); }

}  // namespace

bool ReplayWindow::would_accept(std::uint64_t counter) const noexcept {
  // The floor is never negative, so this refuses 0 as well.
  if (counter <= floor_ || counter > kCounterEnd) return false;
  if (counter > highest_) return true;
  const std::uint64_t below = highest_ - counter;
  if (below == 0 || below >= limits::kReplayWindow) return false;  // above the floor, the highest one was accepted
  if (few_[0] != kInBitmap) return std::find(few_.begin(), few_.end(), below) == few_.end();
  return bits_ != nullptr && ((*bits_)[static_cast<std::size_t>(counter / 64 % kWords)] & bit_of(counter)) == 0;
}

void ReplayWindow::accept(std::uint64_t counter) {
  QUORUMOR_ASSERT(would_accept(counter));
  if (few_[0] != kInBitmap) {
    if (list(counter)) return;
    spread();
  }
  if (counter > highest_) slide(counter);
  (*bits_)[static_cast<std::size_t>(counter / 64 % kWords)] |= bit_of(counter);
}

bool ReplayWindow::list(std::uint64_t counter) noexcept {
  if (counter < highest_) {
    const auto room = std::find(few_.begin(), few_.end(), 0);
    if (room == few_.end()) return false;
    *room = static_cast<std::uint16_t>(highest_ - counter);
    return true;
  }
  const std::uint64_t step = counter - highest_;
  Few moved{};
  std::size_t count = 0;
  for (const std::uint16_t below : few_) {
    if (below != 0 && below + step < limits::kReplayWindow) moved[count++] = static_cast<std::uint16_t>(below + step);
  }
  if (highest_ > floor_ && step < limits::kReplayWindow) {  // the highest one was accepted, and is still inside
    if (count == moved.size()) return false;
    moved[count] = static_cast<std::uint16_t>(step);
  }
  few_ = moved;
  highest_ = counter;
  return true;
}

void ReplayWindow::slide(std::uint64_t counter) noexcept {
  // The words that the window slides onto still hold bits of counters one bitmap ago. A replay of none of those could
  // pass, but a new counter would look seen, so they are cleared; after a jump, all are.
  const std::uint64_t from = highest_ / 64;
  const std::uint64_t to = counter / 64;
  if (to - from >= kWords) {
    bits_->fill(0);
  } else {
    for (std::uint64_t word = from + 1; word <= to; ++word) (*bits_)[static_cast<std::size_t>(word % kWords)] = 0;
  }
  highest_ = counter;
}

void ReplayWindow::spread() {
  bits_ = std::make_unique<Bitmap>();
  const auto set = [&](std::uint64_t counter) {
    (*bits_)[static_cast<std::size_t>(counter / 64 % kWords)] |= bit_of(counter);
  };
  set(highest_);
  for (const std::uint16_t below : few_) {
    if (below != 0) set(highest_ - below);
  }
  few_.fill(kInBitmap);
}

}  // namespace quorumor
