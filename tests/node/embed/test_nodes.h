// Nodes of a throw-away cluster, and futures for the results of their non-blocking methods.
#pragma once

#include "node/embed/embedded.h"

#include <future>

namespace quorumor::test {

inline NodeOptions in_test_cluster(const std::string& cluster, bool polled = false) {
  NodeOptions options;
  options.test_cluster = cluster;
  use_test_timing(options);
  options.polled = polled;
  return options;
}

inline std::unique_ptr<Node> start_joined(const std::string& cluster, Callbacks callbacks = {}, bool polled = false) {
  auto node = Node::start(in_test_cluster(cluster, polled), std::move(callbacks));
  node->wait_joined();
  return node;
}

// True once this many events and messages wait for the node's program.
inline bool has_untaken(const Node& node, std::uint64_t count) {
  return holds_soon([&] { return node.stats().at("deliveries_untaken") == count; });
}

// The result of one operation. A second result throws in the callback.
template <class T = void>
class LaterResult {
 public:
  OnDone<T> done() {
    return [promise = promise_](Expected<T> result) { promise->set_value(std::move(result)); };
  }
  Expected<T> get() {
    auto future = promise_->get_future();
    REQUIRE(future.wait_for(kPatience) == std::future_status::ready);
    return future.get();
  }

 private:
  std::shared_ptr<std::promise<Expected<T>>> promise_ = std::make_shared<std::promise<Expected<T>>>();
};

}  // namespace quorumor::test
