// Lets a simulated process (sim/embed) take over Node::start, so that a program runs in a simulation unchanged.
#pragma once

#include "quorumor/node.h"

#include <functional>
#include <memory>
#include <utility>

namespace quorumor {

// While this object exists, Node::start on its thread calls `start`, unless that is empty.
class StartOverride {
 public:
  using Start = std::function<std::unique_ptr<Node>(const NodeOptions&, Callbacks)>;

  explicit StartOverride(const Start& start) : outer_(std::exchange(innermost(), start ? &start : nullptr)) {}
  ~StartOverride() { innermost() = outer_; }
  StartOverride(const StartOverride&) = delete;
  StartOverride& operator=(const StartOverride&) = delete;

  static const Start* current() noexcept { return innermost(); }  // null: start a real node

 private:
  static const Start*& innermost() noexcept {
    thread_local const Start* start = nullptr;
    return start;
  }

  const Start* outer_;
};

}  // namespace quorumor
