// Converts what the core and the driver report into the embedding library's types, which use only the standard library.
#pragma once

#include "node/core/core.h"
#include "node/io/driver_counters.h"
#include "quorumor/node.h"
#include "services/coordinates/operations.h"
#include "services/events/selection.h"
#include "services/state/state_change.h"

namespace quorumor {

Notice to_notice(const Event& event, WallTime at);
UserEvent to_header(const Delivery& event);  // without the payload
UserEvent to_user_event(const Delivery& event);
Payload to_payload(const Delivery& event);  // never null; shares a large payload
StateUpdate to_state_update(const Delivery& event);
PublishedState to_published(const StateView& view);
std::vector<StateChange> to_changes(const StateChanges& changes);
Duration to_wait(std::chrono::milliseconds timeout);  // 0 to 1 h: `milliseconds::max()` would overflow
Question to_question(const std::string& name, const std::string& payload, const QueryOptions& options);
void add_news(const QueryNews& news, Answers& to);  // a member's last answer, or who is missing in the end
std::vector<MemberInfo> members_of(const NodeCore& core);
KeysInfo keys_of(const NodeCore& core);
TermInfo term_of(const NodeCore& core);
std::optional<RoundTripInfo> to_round_trip(const std::optional<RoundTripFigure>& figure);
std::vector<NearMember> nearest_to(const NodeCore& core, const NodeId& from);
// Counters and gauges by name.
std::map<std::string, std::uint64_t> to_map(const Stats& stats, const DriverCounters& driver, std::size_t streams,
                                            std::uint64_t callback_failures);

}  // namespace quorumor
