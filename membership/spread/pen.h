// The pen: rumors that depend on a missing credential or core wait here, while their sender is asked for it. Without a
// pen, a claim that overtakes its credential would be lost until it is sent again, or until the next sync; with an
// unbounded one, rumors about ids that nobody has could fill the memory.
//
// Rules:
// * At most kHeldMax rumors, kHeldOfSender of one sender, kPatience each: the missing record comes in a round trip.
// * When full, the oldest rumor of the sender that then has the most is dropped, so that a flood displaces its own. If
//   several have the most: the new rumor's sender if it is one of them, else the one that has waited longest.
// * Identical records are held once, for the sender that brought them first.
// * Rumors are released in order of arrival, all at once. The caller takes them again and may put some back (another
//   record may be missing now); those are not released before the next arrival.
//
// An attacker can still: fill its own share. A rumor is taken only after its signature has been verified, later.
// Pure; 64 entries are walked, not indexed. Not thread-safe.
#pragma once

#include "base/time.h"
#include "wire/message.h"

#include <optional>
#include <vector>

namespace quorumor {

class Pen {
 public:
  static constexpr std::size_t kHeldMax = 64;
  static constexpr std::size_t kHeldOfSender = 8;
  static constexpr Duration kPatience = 5s;

  struct Waiting {
    Instant until;
    NodeId sender{};
    RumorKind missing = RumorKind::credential;
    NodeId id{};  // whose credential or core is missing
    RumorKind kind = RumorKind::core;
    ByteVector record;
    ByteVector payload;

    Rumor rumor() const noexcept { return {kind, record, payload}; }
  };

  // Copies the rumor's bytes. False if the same rumor waits already. Requires: missing is credential or core; `now`
  // never goes back.
  bool put(Instant now, const NodeId& sender, RumorKind missing, const NodeId& id, const Rumor& rumor);
  // Appends to `out`, oldest first, the rumors that waited for this record, and removes them from the pen.
  void release(RumorKind missing, const NodeId& id, std::vector<Waiting>& out);
  bool awaits(RumorKind missing, const NodeId& id) const noexcept;
  void expire(Instant now);
  std::optional<Instant> next_deadline() const noexcept;

  bool empty() const noexcept { return held_.empty(); }
  std::size_t size() const noexcept { return held_.size(); }
  // How many rumors were never released: expired, or displaced.
  std::uint64_t lost() const noexcept { return lost_; }

 private:
  std::size_t count_of(const NodeId& sender) const noexcept;
  void drop_oldest_of(const NodeId& sender);
  NodeId who_gives_way(const NodeId& newcomer) const noexcept;

  std::vector<Waiting> held_;  // in order of arrival, which is the order of expiry
  std::uint64_t lost_ = 0;
};

}  // namespace quorumor
