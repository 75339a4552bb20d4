// An application that takes its node's events and messages one at a time, with a pause before each
// (services/events/inbox.h).
//
// The world records an item when this application takes it, and not when the core offers it. A crash loses the
// offered items, as it does in a real program. Like the agent and the libraries, this application refuses an item whose
// sender has lost the right while the item waited.
#pragma once

#include "services/events/inbox_commands.h"
#include "sim/world/world.h"

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace quorumor::sim {

class SlowProgram {
 public:
  // It acts from the node's next start, and takes nothing until `set_pause`. The world must outlive this object.
  SlowProgram(World& world, World::Index node, std::size_t window = InboxOptions{}.items_of_sender_max);
  ~SlowProgram();
  SlowProgram(const SlowProgram&) = delete;
  SlowProgram& operator=(const SlowProgram&) = delete;

  // Call this from the function that World::set_edit_options gets. It ignores other nodes.
  void edit_options(World::Index node, CoreOptions& options) const;
  void set_pause(std::optional<Duration> pause);  // empty: the application stands still
  std::size_t untaken() const;

 private:
  std::span<const Output> on_outputs(std::span<const Output> outputs);
  void plan_take();
  void take();

  World& world_;
  World::Index node_;
  std::size_t window_;
  std::uint64_t meddler_;
  std::optional<Duration> pause_;
  std::deque<Delivery> offered_;
  std::uint64_t boot_ = 0;         // of the process that has offered them
  std::optional<Delivery> taken_;  // goes before the outputs of the call that takes it
  std::vector<Output> passed_;
  std::shared_ptr<char> planned_;  // a take is planned while this lives
};

}  // namespace quorumor::sim
