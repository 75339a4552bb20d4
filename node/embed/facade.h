// The one implementation of quorumor::Node. It checks arguments and converts types. Each waiting method begins the same
// task (task.h) as its non-blocking form, and then waits for the result.
#pragma once

#include "node/embed/host.h"

#include <memory>

namespace quorumor {

// The node shares its host, because a callback may destroy the node while the host still runs.
std::unique_ptr<Node> make_node(std::shared_ptr<Host> host);

// From now on, the `done` of each operation runs on the node's thread, even if the node is polled. The C library needs
// this for its own queue of outcomes. Requires: make_node has made the node.
void report_results_directly(Node& node);
// See ExpireCalls in services/calls/served_call.h. Requires: make_node has made the node.
void expire_ignored_calls(Node& node);
// Node::dispatch for one callback, for a language that queues items once more. An event or a message stays untaken
// until `take_item` gets the number, which is set before the callback runs. Requires: make_node has made the node.
bool dispatch_untaken(Node& node, std::uint64_t& number);
void take_item(Node& node, std::uint64_t number);

}  // namespace quorumor
