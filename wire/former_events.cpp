#include "wire/former_events.h"

#include "base/codec.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kFormerEventSize = 16;

}  // namespace

bool FormerEvents::is_valid(Bytes encoded) noexcept {
  return encoded.size() % kFormerEventSize == 0 && encoded.size() <= kGenerationsMax * kFormerEventSize;
}

// NOLINTNEXTLINE(bugprone-exception-escape): valid bytes have no more entries than the list has room for
FormerEvents::FormerEvents(Bytes encoded) noexcept : lasts_(encoded.size() / kFormerEventSize) {
  Reader in(encoded);
  for (Last& last : lasts_) last = {Generation{in.u64()}, Sequence{in.u64()}};
}

ByteVector FormerEvents::encode() const {
  ByteVector encoded(lasts_.size() * kFormerEventSize);
  Writer out(encoded);
  for (const Last& last : lasts_) {
    out.u64(last.generation.value);
    out.u64(last.sequence.value);
  }
  return encoded;
}

void FormerEvents::continue_after(Last last) {
  while (!lasts_.empty() && (lasts_.back().sequence > last.sequence || lasts_.back().generation >= last.generation)) {
    lasts_.pop_back();
  }
  if (last.sequence == (lasts_.empty() ? Sequence{} : lasts_.back().sequence)) return;  // the generation sent nothing
  if (lasts_.size() == kGenerationsMax) lasts_.erase(lasts_.begin());
  lasts_.push_back(last);
}

bool FormerEvents::has(Generation generation) const noexcept {
  return std::ranges::count(lasts_, generation, &Last::generation) > 0;
}

std::optional<FormerEvents::Last> FormerEvents::last_through(Generation generation) const noexcept {
  std::optional<Last> out;
  if (lasts_.size() < kGenerationsMax) out.emplace();
  for (const Last& last : lasts_) {
    if (last.generation <= generation) out = last;
  }
  return out;
}

}  // namespace quorumor
