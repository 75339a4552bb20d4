// The actions that send an application's data: events, direct messages and changes of member state.
#include "sim/cast/application.h"
#include "sim/run/run_parts.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

std::span<const Output> outputs_or_none(const auto& result) {
  return result ? result.value() : std::span<const Output>();
}

}  // namespace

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
      world_.broadcast(i, "sim", std::string(action.size, 'x'), ttl);
    } else {
      const TestData data{++data_serial_, action.size};
      world_.act(i, [&](NodeCore& core) {
        return outputs_or_none(core.broadcast_payload(world_.now(), data.name(), make_payload(data.bytes()), ttl));
      });
    }
    if (action.agrees) world_.broadcast(i, "agree", "", 60s, true);
  }
}

void Run::on_message_sent(const Action& action) {
  Picks anybody;
  anybody.kind = Picks::Kind::number;
  anybody.count = 1;
  const Picks& peers = action.peers.kind == Picks::Kind::none ? anybody : action.peers;
  for (const Index from : pick_senders(action)) {
    for (const Index to : pick(peers, world_, cast_, Eligible::running, rng_)) {
      const TestData data{++data_serial_, action.size};
      DirectMessage message{data.serial, to_hex(world_.id(to)), data.name(), make_payload(data.bytes())};
      if (action.lasts) {
        message.timeout =
            std::min<std::chrono::milliseconds>(std::chrono::ceil<std::chrono::milliseconds>(*action.lasts), 1h);
      }
      note("message", from);
      world_.act(from, [&](NodeCore& core) {
        const auto sent = core.send(world_.now(), message);
        if (sent) audience_.tell_message({from, to, message.ticket, message.timeout});
        return outputs_or_none(sent);
      });
    }
  }
}

void Run::on_state_changed(const Action& action) {
  for (const Index i : pick_senders(action)) {
    StateChange change{"k" + std::to_string(rng_.below(std::max<std::size_t>(action.count, 1)))};
    if (!action.deletes) change.value = make_payload(TestData{++data_serial_, action.size}.bytes());
    note("state", i);
    world_.act(i,
               [&](NodeCore& core) { return outputs_or_none(core.change_state(world_.now(), std::span(&change, 1))); });
  }
}

}  // namespace quorumor::sim
