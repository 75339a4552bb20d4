// The record of one simulated run: a log for people, and digests that show where two runs of a seed begin to differ.
// Memory: with Options::twice, 16 bytes for each step that sends or logs something.
#pragma once

#include "base/bytes.h"
#include "base/time.h"
#include "quorumor/simulation.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor::sim {

class Journal {
 public:
  explicit Journal(const simulation::Options& options) : prints_(options.log), compares_(options.twice) {}

  bool is_on() const noexcept { return prints_ || compares_; }
  void write(Duration at, const std::string& who, const std::string& line);
  void mix(Bytes bytes);
  void checkpoint(Duration at, std::uint64_t world_hash);
  std::optional<Duration> first_difference(const Journal& other) const;

  static std::string time_text(Duration at);  // "12.345 s"

 private:
  struct Checkpoint {
    Duration at{};
    std::uint64_t digest = 0;
    friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
  };

  bool prints_, compares_;
  std::uint64_t digest_ = 0xcbf29ce484222325ULL;  // FNV-1a
  std::vector<Checkpoint> checkpoints_;
};

}  // namespace quorumor::sim
