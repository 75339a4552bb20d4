// Throw-away clusters for an application's tests (NodeOptions::test_cluster). The nodes are ordinary ones. Their
// authority's key exists only in this process's memory, until the cluster's last node has ended.
#pragma once

#include "quorumor/node.h"

namespace quorumor {

// A node's membership of a test cluster. Its destructor removes the node's directory.
struct TestMember;

// Returns the node's address. It must keep the TestMember for as long as the node runs.
using StartTestMember = std::function<std::string(const NodeOptions&, std::shared_ptr<TestMember>)>;

// Admits a new node, completes its options, and calls `start`. Concurrent calls take turns. Throws Error.
void start_in_test_cluster(NodeOptions options, const StartTestMember& start);

}  // namespace quorumor
