// quorumor::Node over one core of a simulated world. Where an embedded node waits, this node lets virtual time pass.
// Callbacks run between the world's events, on the caller's thread. Exceptions from callbacks are not caught: to a
// fuzzer they are findings. Not thread-safe.
#pragma once

#include "node/io/runtime/event_rules.h"
#include "quorumor/node.h"
#include "sim/world/world.h"

#include <deque>

namespace quorumor::fuzz {

class SimulatedNode final : public Node {
 public:
  // Starts that machine. Throws Error if the rules are none. Requires: the world does not run after this node has gone.
  SimulatedNode(sim::World& world, sim::World::Index index, EventRules rules);

  // `callbacks` must live for as long as the world runs.
  void set_callbacks(const Callbacks& callbacks) { callbacks_ = &callbacks; }
  // Runs the world and the callbacks for `limit`, or until `is_done` holds.
  void run_for(
      Duration limit, const std::function<bool()>& is_done = [] { return false; });
  bool is_closed() const { return world_.is_paused(index_); }

  void join(const std::vector<std::string>& endpoints) override;
  bool leave(std::chrono::milliseconds timeout) override;
  void broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override;
  void propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override;
  Answers query(const std::string& name, const std::string& payload, const QueryOptions& options) override;
  void set_tags(const std::map<std::string, std::string>& tags) override;
  void renew() override;
  void close() override;
  std::vector<MemberInfo> members() const override;
  std::map<std::string, std::uint64_t> stats() const override;
  std::vector<std::string> endpoints() const override;

 private:
  void take(const Output& output);
  void tell(const Event& event);
  void answer(const Event& query, bool is_admitted);
  void send(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl, EventPolicy policy);

  sim::World& world_;
  sim::World::Index index_;
  EventRules rules_;
  const Callbacks* callbacks_ = nullptr;
  std::deque<Event> untold_;  // emptied whenever the world has run
  bool in_callback_ = false;
  std::optional<bool> left_;  // the leave is done; true: acknowledged
  Answers answers_;           // of the query under way: one thread can have only one
  bool has_all_answers_ = false;
};

}  // namespace quorumor::fuzz
