// Converts the values of quorumor/node.h into the structs of quorumor/quorumor.h.
//
// A result is one allocation: an Arena, followed by the struct that C sees. The arena keeps the C++ value alive, and
// the struct points into that value, so no payload is copied and quorumor_free serves every type.
#pragma once

#include "quorumor/node.h"
#include "quorumor/quorumor.h"

#include <sys/types.h>

#include <new>

namespace quorumor::c {

struct alignas(std::max_align_t) Arena {
  std::vector<std::shared_ptr<const void>> kept{};
  std::optional<Reply> reply{};    // of a query or a call
  std::uint64_t inbox_number = 0;  // of an event or a message from quorumor_next_unconfirmed
  pid_t process = 0;               // that may use `reply`

  template <class T>
  const T& keep(T value) {
    const auto shared = std::make_shared<const T>(std::move(value));
    kept.push_back(shared);
    return *shared;
  }
};

// `build` takes the arena and returns the struct.
template <class Build>
auto make_result(const Build& build) {
  Arena arena;
  const auto value = build(arena);
  auto* const header = new (::operator new(sizeof(Arena) + sizeof value)) Arena(std::move(arena));
  return new (static_cast<void*>(header + 1)) decltype(value)(value);
}

inline const Arena& arena_of(const void* result) { return *(static_cast<const Arena*>(result) - 1); }

// Requires: the value lives as long as the arena.
quorumor_texts to_c(Arena& arena, const std::vector<std::string>& texts);
quorumor_member to_c(Arena& arena, const MemberInfo& member);
quorumor_round_trip to_c(Arena& arena, const std::optional<RoundTripInfo>& round_trip);
quorumor_near_members to_c(Arena& arena, const std::vector<NearMember>& members);
quorumor_call_result to_c(Arena& arena, const CallInfo& call);
quorumor_members to_c(Arena& arena, const std::vector<MemberInfo>& members);
quorumor_notice to_c(Arena& arena, const Notice& notice);
quorumor_event to_c(Arena& arena, const UserEvent& event, const std::string& payload);
quorumor_answers to_c(Arena& arena, const Answers& answers);
quorumor_state to_c(Arena& arena, const StateUpdate& update);
quorumor_states to_c(Arena& arena, const std::vector<PublishedState>& states);
quorumor_view to_c(Arena& arena, const ViewInfo& view);
quorumor_quorum to_c(Arena& arena, const QuorumInfo& quorum);
quorumor_lease to_c(Arena& arena, const LeaseInfo& lease);
quorumor_keys to_c(Arena& arena, const KeysInfo& keys);
quorumor_term to_c(Arena& arena, const TermInfo& term);
quorumor_stats to_c(Arena& arena, const std::map<std::string, std::uint64_t>& stats);
quorumor_log_entry to_c(Arena& arena, const LogEntry& entry);

}  // namespace quorumor::c
