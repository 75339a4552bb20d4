#include "agent/handlers/lane.h"

#include "services/messages/operations.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

bool may_start_run(const Lane::Waiting& request) { return !request.must_wait(); }

// Gives the lane to `heir`, and returns a lane with the runs that the heir does not want.
std::shared_ptr<Lane> hand_over(Lane& lane, Handler heir) {
  auto rest = std::make_shared<Lane>();
  lane.topic_runs.clear();
  for (auto& entry : lane.queue.extract_all()) {
    Lane& owner = heir.wants(entry.item.event) ? lane : *rest;
    owner.add(std::move(entry.item));
  }
  std::erase_if(lane.topics_seen, [&heir](const Lane::Topic& topic) {
    Delivery deletion;
    std::tie(deletion.kind, deletion.id, deletion.topic) = topic;
    return !heir.wants(deletion);  // nothing else would ever remove it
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
  const Event::Kind kind = waiting.event->kind;
  const NodeId sender = waiting.event->id;
  if (is_request(kind)) return queue.push_request(sender, std::move(waiting));
  if (kind == kMessageNotice) return queue.push_message(sender, std::move(waiting));
  const Backlog backlog = backlog_of(kind);
  const auto is_same_kind = [kind](const Queue::Entry& one) { return one.item.event->kind == kind; };
  if (backlog == Backlog::newest_few && std::ranges::count_if(queue.ordered(), is_same_kind) >= kNewestFew) {
    queue.ordered().erase(std::ranges::find_if(queue.ordered(), is_same_kind));
  }
  if (backlog != Backlog::newest_by_topic) {
    queue.push_ordered(std::move(waiting));
    return;
  }
  const auto [run, is_new] = topic_runs.try_emplace({kind, waiting.event->id, waiting.event.topic()});
  if (is_new) {
    run->second = queue.push_ordered(std::move(waiting));
  } else if (waiting.event.large() || topics_seen.contains(run->first)) {
    run->second->item = std::move(waiting);
  } else {
    queue.ordered().erase(run->second);
    topic_runs.erase(run);
  }
}

bool Lane::can_take() const { return !is_held && queue.can_pop(may_start_run); }

std::optional<Lane::Waiting> Lane::take() {
  if (is_held) return std::nullopt;
  std::optional<Waiting> out = queue.pop(may_start_run);
  if (!out || backlog_of(out->event->kind) != Backlog::newest_by_topic) return out;
  const Topic topic{out->event->kind, out->event->id, out->event.topic()};
  topic_runs.erase(topic);
  if (out->event.large()) {
    topics_seen.insert(topic);
  } else {
    topics_seen.erase(topic);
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
      if (run.handler == id) lane.queue.push_ordered({std::move(run.event), own_environment, nullptr, number});
    }
    lane.is_held = !lane.queue.empty();
  }
  return out;
}

PendingHandlers handlers_to_store(const Lanes& lanes) {
  PendingHandlers out;
  for (const auto& lane : lanes) out[lane->id] = {lane->key, program_of(lane->handler)};
  return out;
}

std::string program_of(const Handler& handler) {
  const std::string& path = handler.command.front();
  return path.substr(path.rfind('/') + 1);
}

std::string name_of(const Handler& handler) { return "'" + program_of(handler) + "'"; }

std::string what_of(const Handler& handler, const Occasion& occasion) {
  return name_of(handler) + (handler.origin.empty() ? "" : " (" + handler.origin + ")") + " for " +
         occasion.description();
}

}  // namespace quorumor
