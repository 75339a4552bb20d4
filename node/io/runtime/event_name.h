// The names of events, the same in the admin API, in logs, on the command line and in the embedding library.
#pragma once

#include "base/failure.h"
#include "membership/parts/output.h"

#include <optional>
#include <string_view>

namespace quorumor {

// "alive", "join_refused", "leave_done", ...
const char* event_name(Event::Kind kind) noexcept;
// A member's state: "alive", "suspect", ...; "unconfirmed" if it is Alive only by its claim, which may be older than
// its death. Snapshots and syncs bring such claims; `met` is true if this process has heard from the member itself.
const char* state_name(MemberState state, bool met) noexcept;
inline constexpr const char* kUnconfirmed = "unconfirmed";
// The event's reason for programs: the refusal's name if there is one, else the core's phrase.
std::string event_reason(const Event& event);

// Nodes also send events to each other, under names that begin with this prefix, which applications cannot use. Such an
// event is reported under its own kind, so `user_event` is always an application's event.
inline constexpr std::string_view kOwnNames = "quorumor.";
inline constexpr std::string_view kClonedName = "quorumor.cloned";
bool is_own_name(std::string_view name) noexcept;
Fallible<void> check_application_name(std::string_view name);  // a usage failure if the name is reserved for nodes
// The event as reported to operators and programs; empty if only a newer release understands it.
std::optional<Event> as_told(const Event& event);

}  // namespace quorumor
