#include "agent/handlers/lane.h"

#include "services/messages/operations.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

bool may_start_run(const Lane::Waiting& request) { return !request.must_wait(); }

bool has_arrived_before(const Lane::Waiting& a, const Lane::Waiting& b) {
  return a.arrival->serial < b.arrival->serial;
}

// Returns one lane for each handler, and leaves in `old` those that none inherits.
Lanes match_lanes(Lanes& old, const std::vector<Handler>& handlers, std::uint64_t& last_id) {
  Lanes out(handlers.size());
  const auto inherit_if = [&](const auto& is_heir) {
    for (std::size_t i = 0; i < handlers.size(); ++i) {
      if (out[i] != nullptr) continue;
      const HandlerKey key = key_of(handlers[i]);
      const auto found = std::ranges::find_if(old, [&](const auto& lane) { return is_heir(key, lane->key); });
      if (found == old.end()) continue;
      out[i] = std::move(*found);
      old.erase(found);
    }
  };
  inherit_if([](HandlerKey now, HandlerKey before) { return now == before; });
  inherit_if([](HandlerKey now, HandlerKey before) { return now.triggers == before.triggers; });
  inherit_if([](HandlerKey now, HandlerKey before) { return now.command == before.command; });
  for (auto& lane : out) {
    if (lane != nullptr) continue;
    lane = std::make_shared<Lane>();
    lane->id = ++last_id;
  }
  return out;
}

void give_lane_to(Lane& lane, Handler heir) {
  std::erase_if(lane.topics_seen, [&heir](const Lane::Topic& topic) {
    Delivery deletion;
    std::tie(deletion.kind, deletion.id, deletion.topic) = topic;
    return !heir.wants(deletion);  // nothing else would ever remove it
  });
  lane.former = lane.handler.command == heir.command ? std::optional(lane.handler) : std::nullopt;
  lane.key = key_of(heir);
  lane.handler = std::move(heir);
}

// The lanes that take a run which has lost its handler.
std::vector<Lane*> heirs_of(const Lane::Waiting& run, const Lanes& lanes) {
  std::vector<Lane*> out;
  if (run.query && (run.is_follower || !run.query->not_run)) return out;  // the call has started elsewhere
  for (const auto& lane : lanes) {
    if (lane->handler.wants(run.event) && std::ranges::count(run.arrival->lanes, lane->id) == 0)
      out.push_back(lane.get());
  }
  if (!run.query || out.empty()) return out;
  return {
      *std::ranges::max_element(out, {}, [&run](const Lane* lane) { return lane->handler.specificity(run.event); })};
}

}  // namespace

Lane::Topic topic_of(const Report& event) { return {event->kind, event->id, event.topic()}; }

bool Lane::is_new_to(const Report& event, Vocabulary vocabulary) const {
  return handler.wants(event, vocabulary) && !(former && former->wants(event, vocabulary));
}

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
  const auto [run, is_new] = topic_runs.try_emplace(topic_of(waiting.event));
  if (is_new) {
    run->second = queue.push_ordered(std::move(waiting));
  } else if (waiting.event.large() || topics_seen.contains(run->first)) {
    waiting.key_ticket = std::max(waiting.key_ticket, run->second->item.key_ticket);
    run->second->item = std::move(waiting);
  } else {
    queue.ordered().erase(run->second);
    topic_runs.erase(run);
  }
}

bool Lane::can_take() const { return !is_held && queue.can_pop(may_start_run); }

std::optional<Lane::Waiting> Lane::take(FunctionRef<bool(std::uint64_t)> is_delayed) {
  if (is_held) return std::nullopt;
  auto oldest = delayed.end();
  for (auto at = delayed.begin(); at != delayed.end(); ++at) {
    const bool is_older = oldest == delayed.end() || has_arrived_before(at->second.front(), oldest->second.front());
    if (is_older && !is_delayed(*at->second.front().number)) oldest = at;
  }
  if (oldest != delayed.end()) {
    std::optional<Waiting> resumed = std::move(oldest->second.front());
    oldest->second.pop_front();
    if (oldest->second.empty()) delayed.erase(oldest);
    return resumed;
  }
  std::optional<Waiting> out = queue.pop(may_start_run);
  for (; out && out->number; out = queue.pop(may_start_run)) {
    const EventJournal::Source source = EventJournal::source_of(out->event);
    if (!delayed.contains(source) && !is_delayed(*out->number)) break;
    delayed[source].push_back(std::move(*out));
  }
  if (!out || backlog_of(out->event->kind) != Backlog::newest_by_topic) return out;
  running_topic = topic_of(out->event);
  topic_runs.erase(*running_topic);
  if (out->event.large()) {
    topics_seen.insert(*running_topic);
  } else {
    topics_seen.erase(*running_topic);
  }
  return out;
}

void Lane::put_back(Waiting taken) {
  if (taken.number) {
    const EventJournal::Source source = EventJournal::source_of(taken.event);
    return delayed[source].push_front(std::move(taken));
  }
  running_topic.reset();
  if (!topic_runs.contains(topic_of(taken.event))) add(std::move(taken));
}

bool Lane::has_waiting(const EventJournal::Source& source) const {
  const auto is_of_source = [&source](const Queue::Entry& one) {
    return EventJournal::source_of(one.item.event) == source;
  };
  return delayed.contains(source) || std::ranges::any_of(queue.ordered(), is_of_source);
}

std::vector<Lane::Waiting> Lane::extract_if(FunctionRef<bool(Waiting&)> is_chosen) {
  std::vector<Waiting> out;
  for (auto& [source, runs] : std::exchange(delayed, {})) {
    for (Waiting& run : runs) {
      if (is_chosen(run)) {
        out.push_back(std::move(run));
      } else {
        delayed[source].push_back(std::move(run));
      }
    }
  }
  for (auto& entry : queue.extract_if(is_chosen)) out.push_back(std::move(entry.item));
  std::ranges::stable_sort(out, has_arrived_before);
  return out;
}

Inheritance inherit_lanes(Lanes& lanes, std::vector<Handler> handlers, std::uint64_t& last_id) {
  const Lanes before = lanes;
  Inheritance out;
  for (const auto& lane : before) {
    Lane& rest = *out.dropped.emplace_back(std::make_shared<Lane>());
    rest.id = lane->id;
    rest.handler = lane->handler;
  }
  Lanes gone = before;
  lanes = match_lanes(gone, handlers, last_id);
  for (std::size_t i = 0; i < handlers.size(); ++i) give_lane_to(*lanes[i], std::move(handlers[i]));

  std::map<std::uint64_t, std::vector<Lane::Waiting>> queues;  // by lane id
  std::set<std::uint64_t> moved;  // serials; a second run of such an event is not lost, unless it owes an answer
  for (std::size_t i = 0; i < before.size(); ++i) {
    Lane &lane = *before[i], &rest = *out.dropped[i];
    const bool stays = std::ranges::count(gone, before[i]) == 0;
    if (lane.member_run && !(stays && lane.handler.wants(lane.member_run->event, lane.member_run->vocabulary))) {
      rest.member_run = std::exchange(lane.member_run, std::nullopt);
    }
    lane.topic_runs.clear();
    for (Lane::Waiting& run : lane.extract_if([](Lane::Waiting& /*any*/) { return true; })) {
      if (stays && lane.handler.wants(run.event)) {
        queues[lane.id].push_back(std::move(run));
        continue;
      }
      const std::vector<Lane*> heirs = heirs_of(run, lanes);
      if (!heirs.empty()) moved.insert(run.arrival->serial);
      for (Lane* const heir : heirs) {
        heir->is_held = heir->is_held || lane.is_held;
        run.arrival->lanes.push_back(heir->id);
        queues[heir->id].push_back(run);
        if (run.number) out.moves.push_back({*run.number, heir->id, run.attempts});
      }
      if (run.query ? heirs.empty() : !moved.contains(run.arrival->serial)) {
        rest.queue.push_ordered(std::move(run));
      } else if (run.number) {
        out.moves.push_back({*run.number, lane.id, kRunDone});
      }
    }
  }
  for (const auto& lane : lanes) {
    std::ranges::stable_sort(queues[lane->id], has_arrived_before);
    for (Lane::Waiting& run : queues[lane->id]) lane->add(std::move(run));
  }
  return out;
}

Lanes stored_lanes(PendingFile&& stored, const SharedEnvironment& own_environment, std::uint64_t& last_id,
                   std::uint64_t& last_serial) {
  std::map<std::uint64_t, std::shared_ptr<Lane>> by_id;
  // A reload may have removed the handler of a running program.
  const auto lane_of = [&](std::uint64_t id) -> Lane& {
    auto& lane = by_id[id];
    if (lane != nullptr) return *lane;
    const auto known = stored.handlers.find(id);
    lane = std::make_shared<Lane>();
    lane->id = id;
    if (known != stored.handlers.end()) lane->key = known->second.key;
    lane->handler.command = {known != stored.handlers.end() ? known->second.program : "a removed handler"};
    last_id = std::max(last_id, id);
    return *lane;
  };
  for (const auto& entry : stored.handlers) lane_of(entry.first);
  for (const auto& [number, item] : stored.events) {
    const auto arrival = std::make_shared<Lane::Arrival>(Lane::Arrival{++last_serial});
    for (const auto& [id, attempts] : item.runs) {
      arrival->lanes.push_back(id);
      last_id = std::max(last_id, id);
      if (attempts == kRunDone) continue;
      Lane& lane = lane_of(id);
      lane.queue.push_ordered({item.event, own_environment, nullptr, number, /*is_follower=*/false, arrival, attempts});
      lane.is_held = true;
    }
  }
  Lanes out;
  for (auto& entry : by_id) out.push_back(std::move(entry.second));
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
