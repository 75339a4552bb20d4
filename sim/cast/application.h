// The data that a run's applications send, and how watchers read member state.
//
// A large event or a direct message has a name with a serial number and its size, and its bytes follow from that name.
// So each delivery can be checked alone, and no two payloads or chunks are equal.
#pragma once

#include "services/state/state_change.h"
#include "sim/cast/watcher.h"

#include <optional>
#include <string>
#include <string_view>

namespace quorumor::sim {

struct TestData {
  std::uint64_t serial = 0;
  std::size_t size = 0;

  static std::optional<TestData> parse(std::string_view name);  // empty for all other names
  std::string name() const;                                     // "data-7-1048576"
  std::string bytes() const;
};

// A query whose name says how large its answers are.
struct TestQuery {
  std::uint64_t serial = 0;
  std::size_t answer_size = 0;

  static std::optional<TestQuery> parse(std::string_view name);  // empty for all other names
  std::string name() const;                                      // "query-data-7-900"
  // With an odd serial all members give the same answer, so that their payloads have one root.
  std::string answer_of(World::Index member) const;
};
inline constexpr Duration kAnswerDelayMax = std::chrono::milliseconds(500);  // of a simulated handler

// True if the member's credential names this zone, or if `zone` is empty.
bool is_in_zone(const World& world, World::Index member, std::string_view zone);

// True if the event has a name of TestData, and other bytes than that name implies.
bool is_corrupt(const Delivery& event);

// A member's state at one node. All fields are zero if the node holds no key of it. Guarded keys do not count.
struct HeldState {
  Generation generation{};
  std::uint64_t version = 0;
  Digest content{};  // of all keys and values

  bool is_empty() const noexcept { return content == Digest{}; }
};
// Requires: `reader` runs.
HeldState held_state(const World& world, World::Index reader, World::Index owner);
HeldState held_state(const StateView& view);
// False if the reader has forgotten or evicted the owner, or has given its name to another member. Requires: `reader`
// runs.
bool shows_state_of(const World& world, World::Index reader, World::Index owner);
// Two joined, honest members that show different states of `owner`, if there are any. While an honest owner runs, it is
// one of them.
std::optional<std::pair<World::Index, World::Index>> find_split_state(const Stage& stage, World::Index owner);

}  // namespace quorumor::sim
