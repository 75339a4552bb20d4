#include "agent/handlers/lane.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

std::string program_of(const Handler& handler) {
  const std::string& path = handler.command.front();
  return path.substr(path.rfind('/') + 1);
}

// Gives the lane to `heir`, and returns a lane with the runs that the heir does not want.
std::shared_ptr<Lane> hand_over(Lane& lane, Handler heir) {
  auto rest = std::make_shared<Lane>();
  lane.state_runs.clear();
  for (Lane::Waiting& waiting : std::exchange(lane.queue, {})) {
    Lane& owner = heir.wants(waiting.event) ? lane : *rest;
    owner.add(std::move(waiting));
  }
  std::erase_if(lane.keys_seen, [&heir](const Lane::StateKey& key) {
    return !heir.wants(state_key_event({}, {key.second, nullptr}));  // no deletion would ever remove it
  });
  if (lane.member_run && !heir.wants(lane.member_run->event, lane.member_run->vocabulary)) {
    rest->member_run = std::exchange(lane.member_run, std::nullopt);
  }
  lane.key = key_of(heir);
  rest->handler = std::exchange(lane.handler, std::move(heir));
  return rest;
}

}  // namespace

void Lane::add(Waiting waiting) {
  const auto is_view = [](const Waiting& one) { return one.event.kind == Event::Kind::view_changed; };
  if (is_view(waiting) && std::count_if(queue.begin(), queue.end(), is_view) >= kViewsWaiting) {
    queue.erase(std::find_if(queue.begin(), queue.end(), is_view));
  }
  if (waiting.event.kind != Event::Kind::state_changed) return queue.push_back(std::move(waiting));
  const auto [run, is_new] = state_runs.try_emplace({waiting.event.id, waiting.event.topic});
  if (is_new) {
    run->second = queue.insert(queue.end(), std::move(waiting));
  } else if (waiting.event.large || keys_seen.contains(run->first)) {
    *run->second = std::move(waiting);
  } else {
    queue.erase(run->second);
    state_runs.erase(run);
  }
}

Lane::Waiting Lane::take() {
  Waiting out = std::move(queue.front());
  queue.pop_front();
  if (out.event.kind != Event::Kind::state_changed) return out;
  const StateKey state_key{out.event.id, out.event.topic};
  state_runs.erase(state_key);
  if (out.event.large) {
    keys_seen.insert(state_key);
  } else {
    keys_seen.erase(state_key);
  }
  return out;
}

Lanes inherit_lanes(Lanes& lanes, std::vector<Handler> handlers) {
  std::uint64_t last_id = 0;
  for (const auto& lane : lanes) last_id = std::max(last_id, lane->id);
  Lanes gone = std::exchange(lanes, Lanes(handlers.size()));
  const auto inherit_if = [&](const auto& is_heir) {
    for (std::size_t i = 0; i < handlers.size(); ++i) {
      if (lanes[i] != nullptr) continue;
      const HandlerKey key = key_of(handlers[i]);
      const auto old =
          std::find_if(gone.begin(), gone.end(), [&](const auto& lane) { return is_heir(key, lane->key); });
      if (old == gone.end()) continue;
      lanes[i] = std::move(*old);
      gone.erase(old);
    }
  };
  inherit_if([](HandlerKey now, HandlerKey before) { return now == before; });
  inherit_if([](HandlerKey now, HandlerKey before) { return now.triggers == before.triggers; });
  inherit_if([](HandlerKey now, HandlerKey before) { return now.command == before.command; });
  for (std::size_t i = 0; i < handlers.size(); ++i) {
    if (lanes[i] != nullptr) {
      gone.push_back(hand_over(*lanes[i], std::move(handlers[i])));
      continue;
    }
    lanes[i] = std::make_shared<Lane>();
    lanes[i]->id = ++last_id;
    lanes[i]->key = key_of(handlers[i]);
    lanes[i]->handler = std::move(handlers[i]);
  }
  return gone;
}

Lanes stored_lanes(PendingFile&& stored, const SharedEnvironment& own_environment) {
  Lanes out;
  for (const auto& [id, handler] : stored.handlers) {
    Lane& lane = *out.emplace_back(std::make_shared<Lane>());
    lane.id = id;
    lane.key = handler.key;
    lane.handler.command = {handler.program};
    for (auto& [number, run] : stored.runs) {
      if (run.handler == id) lane.queue.push_back({std::move(run.event), own_environment, nullptr, number});
    }
  }
  return out;
}

PendingHandlers handlers_to_store(const Lanes& lanes) {
  PendingHandlers out;
  for (const auto& lane : lanes) out[lane->id] = {lane->key, program_of(lane->handler)};
  return out;
}

std::string name_of(const Handler& handler) { return "'" + program_of(handler) + "'"; }

std::string what_of(const Handler& handler, const Occasion& occasion) {
  return name_of(handler) + " for " + occasion.name();
}

}  // namespace quorumor
