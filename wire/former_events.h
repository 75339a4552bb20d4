// The last event of each earlier generation of a member that has sent events. A member's body states this list.
//
// Event numbers continue across a restart. But a member uses some of them again if it has lost its disk, was restored
// from a backup, or has crashed while its disk failed. The list shows where each generation really began, so that no
// reader takes the new numbers for the old ones.
//
// Layout: {generation u64 | sequence u64} ..., oldest first. Only the last kGenerationsMax are kept.
#pragma once

#include "base/bytes.h"
#include "base/strong.h"

#include <boost/container/static_vector.hpp>
#include <optional>
#include <span>

namespace quorumor {

class FormerEvents {
 public:
  struct Last {
    Generation generation;
    Sequence sequence;
  };
  static constexpr std::size_t kGenerationsMax = 4;

  static bool is_valid(Bytes encoded) noexcept;
  FormerEvents() = default;
  explicit FormerEvents(Bytes encoded) noexcept;  // requires: is_valid(encoded)
  ByteVector encode() const;

  // The member's numbers continue after `last`. Entries with higher numbers go, because those numbers are used again.
  void continue_after(Last last);
  std::span<const Last> lasts() const noexcept { return {lasts_.data(), lasts_.size()}; }
  bool has(Generation generation) const noexcept;
  // The last event up to and including this generation: zero if there is none, and empty if the list is too short.
  std::optional<Last> last_through(Generation generation) const noexcept;

 private:
  boost::container::static_vector<Last, kGenerationsMax> lasts_;
};

}  // namespace quorumor
