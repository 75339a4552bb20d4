// Distinct u64 types for epochs, incarnations, generations, serials and sequences. They can be compared and hashed, but
// not added: an attacker chooses many of them, so overflow must be handled explicitly (see `next`).
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>

namespace quorumor {

template <class Tag>
struct Strong {
  std::uint64_t value = 0;

  friend constexpr auto operator<=>(const Strong&, const Strong&) = default;

  // The successor; nullopt at the end of the range.
  constexpr std::optional<Strong> next() const noexcept {
    if (value == std::numeric_limits<std::uint64_t>::max()) return std::nullopt;
    return Strong{value + 1};
  }
};

using Epoch = Strong<struct EpochTag>;              // numbers cluster keys; the first is 1, 0 means none
using Serial = Strong<struct SerialTag>;            // of a credential; the highest wins
using Generation = Strong<struct GenerationTag>;    // of a boot; see docs/protocol/identity.md
using Incarnation = Strong<struct IncarnationTag>;  // of a claim within a generation
using Sequence = Strong<struct SequenceTag>;        // of an event or a probe within a generation

}  // namespace quorumor

template <class Tag>
struct std::hash<quorumor::Strong<Tag>> {
  std::size_t operator()(const quorumor::Strong<Tag>& id) const noexcept {
    return std::hash<std::uint64_t>{}(id.value);
  }
};
