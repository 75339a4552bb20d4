#include "sim/embed/journal.h"

#include <algorithm>
#include <cstdio>

namespace quorumor::sim {

void Journal::write(Duration at, const std::string& who, const std::string& line) {
  mix(as_bytes(who));
  mix(as_bytes(line));
  if (!prints_) return;
  static_cast<void>(std::fprintf(stderr, "%10s  %-6s %s\n", time_text(at).c_str(), who.c_str(), line.c_str()));
}

void Journal::mix(Bytes bytes) {
  if (!compares_) return;
  for (const std::byte byte : bytes) digest_ = (digest_ ^ std::to_integer<std::uint64_t>(byte)) * 0x100000001b3ULL;
}

void Journal::checkpoint(Duration at, std::uint64_t world_hash) {
  const std::uint64_t digest = digest_ + world_hash;
  if (compares_ && (checkpoints_.empty() || checkpoints_.back().digest != digest)) checkpoints_.push_back({at, digest});
}

std::optional<Duration> Journal::first_difference(const Journal& other) const {
  if (checkpoints_ == other.checkpoints_) return std::nullopt;
  const auto [ours, theirs] = std::ranges::mismatch(checkpoints_, other.checkpoints_);
  return std::min(ours == checkpoints_.end() ? Duration::max() : ours->at,
                  theirs == other.checkpoints_.end() ? Duration::max() : theirs->at);
}

std::string Journal::time_text(Duration at) {
  const auto millis = at / std::chrono::milliseconds(1);
  return std::to_string(millis / 1000) + "." + std::to_string(1000 + millis % 1000).substr(1) + " s";
}

}  // namespace quorumor::sim
