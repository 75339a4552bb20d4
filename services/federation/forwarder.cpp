#include "services/federation/forwarder.h"

#include <algorithm>
#include <limits>

namespace quorumor {

Forwarder::Forwarder(std::vector<Pool> pools, const std::vector<ForwardRule>& rules, const std::function<void()>& wake,
                     Note note)
    : note_(std::move(note)) {
  // A pool that no rule names is left alone.
  const auto side_of = [&](const std::string& name) {
    const auto index = static_cast<std::size_t>(std::ranges::find(sides_, name, &Pool::name) - sides_.begin());
    const auto pool = std::ranges::find(pools, name, &Pool::name);
    QUORUMOR_ASSERT(pool != pools.end());
    if (index == sides_.size()) sides_.push_back({*pool});
    return index;
  };
  for (const ForwardRule& rule : rules)
    rules_.push_back({side_of(rule.from), side_of(rule.to), rule.events, rule.queries});
  for (std::size_t from = 0; from < sides_.size(); ++from) {
    std::vector<std::string> names;
    for (const Rule& rule : rules_) {
      if (rule.from != from) continue;
      names.insert(names.end(), rule.events.begin(), rule.events.end());
      names.insert(names.end(), rule.queries.begin(), rule.queries.end());
    }
    sides_[from].call([&](Federation& pool) {
      sides_[from].tag = pool.tag();
      pool.begin_exports(names, wake);
    });
  }
}

void Forwarder::forward(WallTime now) {
  for (std::size_t from = 0; from < sides_.size(); ++from) {
    std::vector<Export> exports;
    bool has_loss = false;
    sides_[from].call([&](Federation& pool) {
      exports = pool.take_exports();
      has_loss = pool.take_loss();
      sides_[from].versions = pool.revocation_versions();
    });
    if (has_loss) {
      note_("events of the pool " + sides_[from].name +
            " may not have been forwarded, because this gateway lacked their payloads or the room; use longer TTLs, or "
            "raise payload_memory");
    }
    for (const Export& item : exports) route(from, item);
  }
  for (const Rule& rule : rules_) {
    if (owes_orders(rule)) send_revocations(rule.from, sides_[rule.to], now);
  }
  for (Side& to : sides_) {
    if (!to.queues.empty()) to.call([&](Federation& pool) { drain(to, pool, now); });
  }
}

void Forwarder::report_unsent() const {
  for (const Side& to : sides_) {
    std::size_t count = 0;
    for (const auto& [origin, queue] : to.queues) count += queue.items.size();
    if (count == 0) continue;
    note_("this gateway stops before it has sent " + std::to_string(count) + " events in the pool " + to.name +
          "; start it again within their TTL, unless another gateway has forwarded them");
  }
}

void Forwarder::route(std::size_t from, const Export& item) {
  if (item.kind == Export::Kind::reply) {
    const auto query = seen_.find(item.id);
    if (query == seen_.end()) return;
    for (const std::size_t source : query->second.sources) {
      if (source != from) sides_[source].call([&](Federation& pool) { pool.carry_back(item.attached); });
    }
    return;
  }
  for (const Rule& rule : rules_) {
    Side& to = sides_[rule.to];
    if (rule.from != from || to.tag == item.envelope.pool || to.tag == item.envelope.via) continue;
    std::optional<Export> copy = copy_for(rule, item);
    if (!copy) continue;
    const auto [seen, is_new] = seen_.try_emplace(copy->id);
    if (is_new) seen_order_.push_back(copy->id);
    seen->second.sources.insert(from);
    if (!seen->second.targets.insert(rule.to).second) continue;
    copy->envelope.via = sides_[from].tag;
    enqueue(to, std::move(*copy));
  }
  for (; seen_order_.size() > kRememberedMax; seen_order_.pop_front()) seen_.erase(seen_order_.front());
}

// Empty if the rule names nothing of the item. All rules between two pools make the same excerpt of a pack, so that its
// events stay in order.
std::optional<Export> Forwarder::copy_for(const Rule& rule, const Export& item) const {
  if (item.name != kPackName) {
    const auto& patterns = item.kind == Export::Kind::query ? rule.queries : rule.events;
    return matches_any_pattern(patterns, item.name) ? std::optional(item) : std::nullopt;
  }
  auto excerpt = pack_excerpt(item.envelope.payload, [&](std::string_view name) {
    return std::ranges::any_of(rules_, [&](const Rule& one) {
      return one.from == rule.from && one.to == rule.to && matches_any_pattern(one.events, name);
    });
  });
  if (!excerpt) return std::nullopt;
  Export out = item;
  out.id = hash("quorumor forwarded excerpt", {item.id, *excerpt});
  out.envelope.payload = std::move(*excerpt);
  return out;
}

void Forwarder::enqueue(Side& to, Export item) {
  Queue& queue = to.queues[item.origin];
  queue.bytes += item.bytes();
  to.bytes += item.bytes();
  queue.items.push_back(std::move(item));
  while (to.bytes > kQueuedBytesMax) {
    pop(to, std::ranges::max_element(to.queues, {}, [](const auto& entry) { return entry.second.bytes; })->first);
    to.call([](Federation& pool) { pool.note_dropped(); });
    note_("events were not forwarded to the pool " + to.name +
          ", because too many wait; forward fewer or smaller ones");
  }
}

void Forwarder::pop(Side& side, NodeId origin, std::size_t index) {
  Queue& queue = side.queues.at(origin);
  const auto item = queue.items.begin() + static_cast<std::ptrdiff_t>(index);
  queue.bytes -= item->bytes();
  side.bytes -= item->bytes();
  queue.items.erase(item);
  if (index == 0) queue.lacks_room_since.reset();
  if (queue.items.empty()) side.queues.erase(origin);
}

// Requires: the queue's first item lacks room.
bool Forwarder::may_overtake(const Side& to, Queue& queue, WallTime now) {
  const WallTime since = std::min(queue.lacks_room_since.value_or(now), now);
  queue.lacks_room_since = since;
  if (now - since < kRoomPatience) return false;
  note_("events wait for room in the pool " + to.name +
        ", and smaller ones overtake them; use shorter TTLs, or raise payload_memory");
  return true;
}

// A gateway that joins in a later term learns of its orders afterwards. Without them the pool would refuse the event.
bool Forwarder::knows_term(const Side& to, const Export& item) {
  const auto followed = to.versions.find(item.envelope.pool);
  const std::uint32_t term = followed != to.versions.end() ? followed->second.term : 1;
  return item.term <= term || std::ranges::any_of(to.revocations, [&item](const auto& entry) {
           return entry.first.second == item.envelope.pool && entry.second.version.orders >= item.term;
         });
}

// Sends queued items round robin, one for each origin. Ends when the queues are empty, or no origin has made progress
// for a whole round.
void Forwarder::drain(Side& to, Federation& pool, WallTime now) {
  // The items at the front of a queue that this call skips, because they are too large for the free payload memory.
  struct Overtaken {
    std::size_t count = 0;                                       // of the queue's first items
    std::size_t size = std::numeric_limits<std::size_t>::max();  // of the smallest that lacked room
  };
  std::map<NodeId, Overtaken> overtaken;
  const auto size_of = [](const Export& item) { return item.bytes() + item.envelope.payload.size(); };
  NodeId cursor = to.last_served;
  for (std::size_t refused = 0; refused < to.queues.size();) {
    auto next = to.queues.upper_bound(cursor);
    if (next == to.queues.end()) next = to.queues.begin();
    cursor = next->first;
    Queue& queue = next->second;
    Overtaken& skipped = overtaken[cursor];
    while (skipped.count < queue.items.size() && size_of(queue.items[skipped.count]) >= skipped.size) ++skipped.count;
    if (skipped.count == queue.items.size()) {
      ++refused;
      continue;
    }
    const Export& item = queue.items[skipped.count];
    if (item.term < term_of(item.envelope.pool)) {
      // An item of an earlier term is dropped. The origin's gateways export it again if its signer is still a member.
    } else if (now > item.ends + Events::kSkew) {
      pool.note_dropped();
      note_("events expired before this gateway could send them in the pool " + to.name +
            (knows_term(to, item)
                 ? "; check that it has joined, and its event rate and payload_memory there"
                 : ", because it could not send the root's order first; give it the order with `quorumor "
                   "apply FILE`, and check that it has joined that pool"));
    } else if (!knows_term(to, item)) {
      ++refused;
      continue;
    } else if (const auto error = pool.carry(item)) {
      ++refused;
      if (error == BroadcastError::payloads_full && may_overtake(to, queue, now)) {
        skipped.size = size_of(item);
        refused = 0;
      }
      continue;
    } else {
      to.last_served = cursor;
    }
    pop(to, cursor, skipped.count);
    refused = 0;
  }
}

void Forwarder::announce(WallTime now) {
  // Revocations go first, because they bring the orders that are needed to verify a report of a new term.
  for (const Rule& rule : rules_) send_revocations(rule.from, sides_[rule.to], now);
  for (std::size_t to = 0; to < sides_.size(); ++to) {
    const Bulletin bulletin = bulletin_for(to);
    sides_[to].call([&](Federation& pool) { pool.announce(bulletin); });
  }
}

// Collects this gateway's own reports, and those that it holds in the pools from which a rule leads to `to`. No report
// returns to the pool that it came from.
Bulletin Forwarder::bulletin_for(std::size_t to) {
  Bulletin out;
  std::set<std::size_t> sources{to};
  for (const Rule& rule : rules_) {
    if (rule.to == to) sources.insert(rule.from);
    if (rule.from == to) out.queries.insert(out.queries.end(), rule.queries.begin(), rule.queries.end());
  }
  if (out.queries.size() > Bulletin::kPatternsMax) out.queries = {"*"};
  std::map<std::pair<PoolTag, NodeId>, Envelope> reports;
  for (const std::size_t from : sources) {
    sides_[from].call([&](Federation& pool) {
      if (auto own = pool.own_report()) reports.insert_or_assign({pool.tag(), pool.id()}, std::move(*own));
      if (from == to) return;
      for (const auto& [signer, report] : pool.site_table().reports(sides_[to].tag)) {
        if (signer.first == sides_[to].tag) continue;
        const auto [added, is_new] = reports.try_emplace(signer, report->envelope);
        if (is_new) added->second.via = pool.tag();
      }
    });
  }
  for (auto& [signer, report] : reports) {
    if (out.reports.size() < Bulletin::kReportsMax) out.reports.push_back(std::move(report));
  }
  return out;
}

std::uint32_t Forwarder::term_of(PoolTag pool) const noexcept {
  std::uint32_t term = 1;
  for (const Side& side : sides_) {
    const auto known = side.versions.find(pool);
    if (known != side.versions.end()) term = std::max(term, known->second.term);
  }
  return term;
}

bool Forwarder::owes_orders(const Rule& rule) const {
  const Side& to = sides_[rule.to];
  return std::ranges::any_of(sides_[rule.from].versions, [&](const auto& entry) {
    const auto last_sent = to.revocations.find({rule.from, entry.first});
    const AuthorityVersion sent = last_sent != to.revocations.end() ? last_sent->second.version : AuthorityVersion{};
    return entry.first != to.tag && (entry.second.orders != sent.orders || entry.second.term != sent.term ||
                                     entry.second.authority != sent.authority);
  });
}

void Forwarder::send_revocations(std::size_t from, Side& to, WallTime now) {
  std::map<PoolTag, AuthorityVersion> versions;
  sides_[from].call([&](Federation& pool) { versions = pool.revocation_versions(); });
  for (const auto& entry : versions) {
    if (entry.first == to.tag) continue;
    LastSent& last_sent = to.revocations[{from, entry.first}];
    if (last_sent.version == entry.second && now >= last_sent.at && now - last_sent.at < Federation::kRevocationsEvery)
      continue;
    std::optional<Envelope> revocations;
    sides_[from].call([&](Federation& pool) { revocations = pool.revocations_of(entry.first); });
    to.call([&](Federation& pool) {
      // `send_revocations` returns an error, or nothing on success.
      if (revocations && !pool.send_revocations(*revocations)) last_sent = {entry.second, now};
    });
  }
}

}  // namespace quorumor
