// The names of events, the same in the admin API, in logs, on the command line and in the embedding library.
#pragma once

#include "membership/parts/results/output.h"

#include <string>

namespace quorumor {

// A member's state: "alive", "suspect", ...; "unconfirmed" if it is Alive only by its claim, which may be older than
// its death. Snapshots and syncs bring such claims; `met` is true if this process has heard from the member itself.
const char* state_name(MemberState state, bool met) noexcept;
inline constexpr const char* kUnconfirmed = "unconfirmed";
// The event's reason for programs: the refusal's name if there is one, else the core's phrase.
std::string event_reason(const Report& event);

}  // namespace quorumor
