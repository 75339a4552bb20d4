// CPU time. Processes on the shared host take turns, and all others compute for free.
//
// * In its turn a process handles all that has arrived, and then its timers, as the daemon does when it is late.
// * The turn's work is priced by kCosts, and keeps the host busy. Meanwhile the other processes' input waits as for a
//   paused process, and their timers run late.
// * The next turn goes to the process that has had the least (start-time fair queuing), so a busy process waits longer
//   than an idle one, as on Linux.
//
// Calls of operators, applications and liars cost nothing.
#include "node/core/impl.h"
#include "sim/world/world_parts.h"

#include <algorithm>
#include <utility>

namespace quorumor::sim {
namespace {

// docs/protocol/overload.md gives their source.
constexpr struct {
  Duration turn = 110us, datagram = 20us, signature_check = 60us, signature = 25us, key_agreement = 50us;
  Duration handshake = 1ms, stream_kib = 10us, rumor = 10us;
} kCosts;

// All that a process has done since its start, except for its turns.
Duration work_of(const NodeCore& core) {
  const NodeParts& state = CoreAccess::impl(core).state;
  const Counters& c = state.counters;
  const auto times = [](std::uint64_t count, Duration cost) { return static_cast<std::int64_t>(count) * cost; };
  return times(c.datagrams_in + c.datagrams_out, kCosts.datagram) + times(c.signature_checks, kCosts.signature_check) +
         times(c.accusations_signed + c.refutations + c.session_keys_renewed, kCosts.signature) +
         times(state.links.size(), kCosts.key_agreement) + times(c.streams_in + c.streams_out, kCosts.handshake) +
         times((c.sync_bytes_in + c.sync_bytes_out) / 1024, kCosts.stream_kib) +
         times(c.rumors_known + c.rumors_accepted, kCosts.rumor);
}

}  // namespace

void World::set_shared_host(Duration cpu_per_second, std::function<bool(Index)> has) {
  QUORUMOR_ASSERT(cpu_per_second > Duration::zero());
  host_.cpu_per_second = cpu_per_second;
  host_.has = std::move(has);
  ++host_.turns;  // the present turn ends now
  host_.is_busy = false;
  for (const auto& [served, index] : std::exchange(host_.waiting, {})) {
    Node& node = *nodes_[index];
    node.awaits_turn = false;
    if (!node.core) continue;
    let_go(index);
    note_deadline(index);
  }
}

bool World::awaits_cpu(Index index) const { return nodes_[index]->awaits_turn; }

bool World::must_await_turn(Index index) {
  if (!is_on_shared_host(index) || host_.running == index) return false;
  Node& node = *nodes_[index];
  if (std::exchange(node.awaits_turn, true)) return true;
  node.served = std::max(node.served, host_.served);
  host_.waiting.emplace(node.served, index);
  if (!host_.is_busy) plan_turn(Duration::zero());
  return true;
}

void World::plan_turn(Duration after) {
  host_.is_busy = true;
  call_at(now_ + after, [this, turn = ++host_.turns] {
    if (turn == host_.turns) take_turn();
  });
}

void World::take_turn() {
  host_.is_busy = !host_.waiting.empty();
  if (!host_.is_busy) return;
  const Index index = host_.waiting.begin()->second;
  host_.waiting.erase(host_.waiting.begin());
  Node& node = *nodes_[index];
  node.awaits_turn = false;
  if (!node.core || node.paused) return plan_turn(Duration::zero());

  const Duration before = work_of(*node.core);
  host_.running = index;
  node.held_datagrams = 0;
  for (const Slot slot : std::exchange(node.held, {})) {
    happen(slot);
    settle_falls();
  }
  if (node.core && node.core->next_deadline().value_or(Instant::max()) <= now_of(index)) fire_timer(index);
  host_.running = kNobody;

  const Duration cost = kCosts.turn + (node.core ? std::max(work_of(*node.core), before) - before : Duration::zero());
  host_.served = node.served;
  node.served += cost;
  host_.used += cost;
  plan_turn(Duration{1s} / 1us * cost / (host_.cpu_per_second / 1us));
}

}  // namespace quorumor::sim
