// The functions through which a node reports to its program. quorumor/node.h says on which thread they run.
#pragma once

#include "quorumor/messages.h"
#include "quorumor/notices.h"
#include "quorumor/state.h"
#include "quorumor/views.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace quorumor {

// Callbacks should not throw. If one does, the node continues: an application's error must not end its member.
// on_notice receives the exception as an `error`, each text at most once in five minutes; "callback_failures" in
// stats() counts all exceptions. A callback that holds the node's thread for over 500 ms is named in a `note` once it
// returns.
struct Callbacks {
  std::function<void(const Notice&)> on_notice{};
  // Events of one member arrive in the order in which it sent them. A missing event holds back later ones for a few
  // seconds at most. If it arrives after them, its sequence shows that. The payload is a copy of up to 16 MiB.
  // An event whose callback has not started when the node ends comes again after a restart, if it still lives.
  std::function<void(const UserEvent&)> on_event{};
  // A member asks (`Node::query`, `quorumor query`). The result is the answer, limited as for a Reply. An empty
  // optional says that this node does not answer queries of this name. Any member can ask anything.
  std::function<std::optional<std::string>(const UserEvent&)> on_query{};
  // Replaces on_event, and does not copy the payload. The Payload is never null.
  std::function<void(const UserEvent&, const Payload&)> on_payload{};
  // A message to this node alone (`Node::send`, `quorumor send`), delivered once. The Payload is never null. The node
  // acknowledges a message when this callback starts, or at once if it is not set.
  std::function<void(const UserEvent&, const Payload&)> on_message{};
  // A member's state has changed, or has arrived for the first time. Versions may be skipped, but never go back. When a
  // member is forgotten or evicted, all its keys are deleted.
  std::function<void(const StateUpdate&)> on_state{};
  // Replaces on_query, for answers that take time. The asker waits for the Reply until the query's timeout.
  std::function<void(const UserEvent&, Reply)> on_question{};
  // This node holds a new agreed view. Views may be skipped, but tokens only rise. After a restart, the first call
  // waits until a quorum of the voters has confirmed that the view is the newest.
  std::function<void(const ViewInfo&)> on_view{};
  // The node's log, from NodeOptions::log_level up. Each kind is limited to 10 lines in 10 seconds.
  std::function<void(const LogEntry&)> on_log{};
  // Only with NodeOptions::polled. The queue holds 65,536 calls and 64 MiB of payloads for each callback, and this many
  // further calls were dropped at this point. Read `members`, `states` and `view` again. Dropped queries fail.
  // Events, messages and calls are never dropped here. Without this callback, on_notice gets an `error`.
  std::function<void(std::uint64_t dropped)> on_overflow{};
  // A member calls this node (Node::call), with a Payload of any size, which is never null. Without this callback,
  // on_question or on_query gets the calls of at most 512 bytes. A call counts against its caller's limits until the
  // Reply is used or destroyed. A waiting call is skipped if its caller has given up, or this node leaves.
  std::function<void(const UserEvent&, const Payload&, Reply)> on_call{};
  // Only with NodeOptions::polled, in place of Node::descriptor: callbacks are waiting. It runs on the node's thread,
  // perhaps before Node::start returns, or at the end of a `dispatch` that has left some. It must only arrange for one
  // later call of `dispatch`, and must not throw.
  std::function<void()> on_ready{};
};

}  // namespace quorumor
