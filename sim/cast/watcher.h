// Watchers observe a run: checkers and measures. The runner tells every watcher the same, in the same order. A watcher
// must not change the world, so that a run is the same with and without it.
#pragma once

#include "services/events/selection.h"
#include "sim/cast/cast.h"
#include "sim/scenario/scenario.h"
#include "sim/world/world.h"

#include <string>

namespace quorumor::sim {

// What a watcher may look at. Outlives all watchers of a run.
struct Stage {
  const Scenario& scenario;
  World& world;  // read only: `peek`, not `core`
  const Cast& cast;
  Instant began;  // measuring starts: the warm-up is over
};

enum class Phase : std::uint8_t {
  warm_up,   // forming; watchers see events already
  measured,  // the scenario's own time
  healed,    // faults are undone and liars silent (or honest): liveness is due
  over
};

// A direct message that a core has taken.
struct SentMessage {
  World::Index from = 0, to = 0;
  std::uint64_t ticket = 0;  // unique in the run
  Duration timeout{};
};

// As an event's sender or reader: the ordinary member of the far pool (run/far_pool.h).
inline constexpr World::Index kFarPool = World::kNobody;
// The name that a gateway has in the far pool.
inline std::string far_name_of(World::Index gateway) { return "gateway-" + std::to_string(gateway); }

// An event that a core has taken.
struct SentEvent {
  World::Index from = 0;
  Generation generation;
  Sequence sequence;
  std::chrono::milliseconds ttl{};
  std::size_t size = 0;
  std::string zone{};  // empty: for all members
  std::string name{};  // only if a rule guards it (guards.h)
};

// A query that a core has taken.
struct SentQuery {
  World::Index from = 0;
  std::uint64_t ticket = 0;  // unique in the run
  Duration timeout{};
  std::size_t answer_size = 0;
  std::string zone{};  // empty: for all members
};

class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void on_phase(const Stage&, Phase) {}
  virtual void on_event(const Stage&, const Recorded&) {}                            // what a node tells its operator
  virtual void on_datagram(const Stage&, World::Index /*from*/, const Transmit&) {}  // sent, perhaps lost later
  virtual void on_stream_request(const Stage&, World::Index /*from*/) {}
  virtual void on_stream_sent(const Stage&, World::Index /*from*/, World::Index /*to*/, Bytes) {
  }                                                                         // either may be kNobody
  virtual void on_stream_data(const Stage&, World::Index /*to*/, Bytes) {}  // before the core has it
  virtual void on_message(const Stage&, const SentMessage&) {}              // before any output of that call
  virtual void on_message_end(const Stage&, const OperationNews&) {}
  virtual void on_broadcast(const Stage&, const SentEvent&) {}    // before any output of that call
  virtual void on_query(const Stage&, const SentQuery&) {}        // likewise
  virtual void on_answer(const Stage&, const QueryNews&) {}       // or the query's end
  virtual void on_far_delivery(const Stage&, const Delivery&) {}  // of an event of this pool
  // After each call into a core, before any output of that call.
  virtual void on_call(const Stage&, World::Index) {}
  // Before and after each datagram that a running core is handed. Datagrams sent between the two calls answer it.
  // `from`: World::kNobody where no machine has the source's address.
  virtual void on_delivery(const Stage&, World::Index /*from*/, World::Index /*to*/, Bytes) {}
  virtual void on_delivered(const Stage&, World::Index /*from*/, World::Index /*to*/, Bytes) {}
  // What the runner has just done ("crash", "pause", "start", "rumor" ...), and to which node; called after the cast is
  // updated.
  virtual void on_action(const Stage&, const std::string& /*what*/, World::Index /*node*/) {}
  virtual void on_second(const Stage&) {}  // once a virtual second
};

}  // namespace quorumor::sim
