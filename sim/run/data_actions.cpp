// The actions that send an application's data: events, direct messages and changes of member state.
#include "sim/run/run_parts.h"

#include <algorithm>

namespace quorumor::sim {

std::vector<Run::Index> Run::pick_senders(const Action& action) {
  std::vector<Index> out = pick(action.who, world_, cast_, Eligible::running, rng_);
  std::erase_if(out, [this](Index i) { return !world_.is_running(i) || cast_[i].paused; });
  return out;
}

void Run::on_event_sent(const Action& action) {
  const auto ttl =
      std::clamp(std::chrono::ceil<std::chrono::milliseconds>(action.lasts.value_or(60s)), kEventTtlMin, kEventTtlMax);
  for (const Index i : pick_senders(action)) {
    note("event", i);
    if (action.size <= limits::kEventPayload) {
      applications_.send_event(i, "sim", std::string(action.size, 'x'), ttl);
    } else {
      applications_.send_event(i, applications_.new_data(action.size), ttl);
    }
    if (action.agrees && world_.is_running(i)) world_.broadcast(i, "agree", "", 60s, true);
  }
}

void Run::on_message_sent(const Action& action) {
  Picks anybody;
  anybody.kind = Picks::Kind::number;
  anybody.count = 1;
  const Picks& peers = action.peers.kind == Picks::Kind::none ? anybody : action.peers;
  for (const Index from : pick_senders(action)) {
    for (const Index to : pick(peers, world_, cast_, Eligible::running, rng_)) {
      note("message", from);
      applications_.send_message(from, to, action.size, action.lasts);
    }
  }
}

void Run::on_state_changed(const Action& action) {
  for (const Index i : pick_senders(action)) {
    std::string key = "k" + std::to_string(rng_.below(std::max<std::size_t>(action.count, 1)));
    note("state", i);
    applications_.change_state(i, std::move(key), action.deletes ? std::nullopt : std::optional(action.size));
  }
}

}  // namespace quorumor::sim
