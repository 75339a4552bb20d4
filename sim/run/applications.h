// The applications on a run's members. They send what the scenario's data actions name, answer queries, and run the
// scenario's workload. The watchers are told of everything that a core accepts.
//
// The workload draws from a generator of its own, so it changes no other draw of the run. It lasts until the healing,
// and prefers the moment before a leave, when data is easiest to lose. Every kind of data draws from the same sizes:
// mostly small ones, the sizes at which the product changes its path, and a few of several chunks.
#pragma once

#include "sim/cast/application.h"
#include "sim/cast/audience.h"
#include "sim/run/draws.h"
#include "sim/run/far_pool.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor::sim {

class Applications final : public Watcher {
 public:
  using Index = World::Index;

  // `far_pool` may be null.
  Applications(const Stage& stage, Audience& audience, std::uint64_t seed, FarPool* far_pool = nullptr);

  // Each of these requires that the sender runs, and does nothing if its core refuses.
  void send_event(Index from, const TestData& data, std::chrono::milliseconds ttl, const std::string& zone = {});
  void send_event(Index from, const std::string& name, const std::string& payload, std::chrono::milliseconds ttl,
                  const std::string& zone = {});
  void send_message(Index from, Index to, std::size_t size, std::optional<Duration> timeout);
  void change_state(Index owner, std::string key, std::optional<std::size_t> size);  // no size: deletes the key
  TestData new_data(std::size_t size) { return {++serial_, size}; }

  void edit_options(Index machine, CoreOptions& options) const;  // for a start
  void before_leave(Index member);
  void on_phase(const Stage& stage, Phase phase) override;
  void on_event(const Stage& stage, const Recorded& r) override;

 private:
  void ask(Index from, std::size_t answer_size, std::chrono::milliseconds timeout, const std::string& zone);
  void set_tags(Index member, std::size_t size);

  // workload.cpp
  void plan_step();
  void step(Index member);
  void draw_events(Index member);
  void draw_messages(Index member);
  void draw_state_changes(Index member);
  std::size_t draw_size();
  std::size_t draw_burst(std::size_t most);
  std::string draw_zone();
  std::optional<Index> draw_member();

  const Stage& stage_;
  World& world_;
  Audience& audience_;
  FarPool* far_pool_;
  Draws draw_;
  bool is_working_ = false;
  std::size_t steps_ = 0, bytes_drawn_ = 0;
  std::uint64_t serial_ = 0;  // of the last TestData or TestQuery
  std::optional<TestData> last_event_;
  std::set<Index> askers_;
  std::map<Index, ByteVector> tags_;  // an agent keeps them on disk
};

}  // namespace quorumor::sim
