#include "membership/spread/rumor_queue.h"

#include "base/assert.h"
#include "wire/verdict_kinds.h"

#include <algorithm>
#include <limits>

namespace quorumor {

namespace {

constexpr std::size_t kLongestKind = std::numeric_limits<std::size_t>::max();
constexpr std::uint64_t kNewest = std::numeric_limits<std::uint64_t>::max();
// Cores that wait for a credential which does not fit are passed over, so many in one turn; then the turn is over, so
// that a `take` stays short however many there are. Nothing is lost: the credentials come first in a wider datagram.
constexpr std::size_t kWaitingPassedMax = 16;

constexpr bool is_said_by_subject(RumorKind kind) noexcept {
  const VerdictKind* const verdict = find_verdict(kind);
  return kind != RumorKind::accusation && (verdict == nullptr || !verdict->domain);
}

static_assert(2 * limits::kPlain <= RumorQueue::kCreditMax, "a rumor must be affordable beside the greatest reserve");

}  // namespace

RumorQueue::Class RumorQueue::class_of(RumorKind kind, Purpose purpose) noexcept {
  switch (kind) {
    case RumorKind::announcement: return Class::orders;
    case RumorKind::accusation: return Class::accusations;
    case RumorKind::core: return purpose == Purpose::refutation ? Class::accusations : Class::claims;
    case RumorKind::credential:
    case RumorKind::body: return Class::claims;
    default: return urgency(kind, purpose) > 0 ? Class::orders : Class::services;
  }
}

// What only one party can say, and says once, gives way last. Next what decides states, the defense before the charge;
// claims and credentials can be asked for again (Want), bodies are asked for most. The other rumors of services give
// way first, so that a service cannot starve the membership.
std::size_t RumorQueue::urgency(RumorKind kind, Purpose purpose) noexcept {
  switch (kind) {
    case RumorKind::body: return 1;
    case RumorKind::credential: return 2;
    case RumorKind::core: return purpose == Purpose::refutation ? 5 : 3;
    case RumorKind::accusation: return 4;
    case RumorKind::announcement: return 6;
    default: break;
  }
  const VerdictKind* const verdict = find_verdict(kind);
  return verdict != nullptr ? verdict->urgency : 0;
}

// Any order will do that keeps the rumors about one subject together. By words: byte by byte shows in profiles.
bool RumorQueue::KeyLess::operator()(const Key& a, const Key& b) const noexcept {
  const auto words = [](const ByteArray<16>& bytes) {
    return std::pair(load_le<std::uint64_t>(bytes.data()), load_le<std::uint64_t>(bytes.data() + 8));
  };
  if (const auto left = words(a.about), right = words(b.about); left != right) return left < right;
  return a.kind != b.kind ? a.kind < b.kind : words(a.tag) < words(b.tag);
}

bool RumorQueue::ToldBefore::operator()(const Rank& a, const Rank& b) const noexcept {
  if (a.transmits != b.transmits) return a.transmits < b.transmits;
  if (a.excess != b.excess) return b.excess;
  if (a.size != b.size) return a.size > b.size;
  return a.age > b.age;
}

// The room is taken once, so that `take` never allocates.
RumorQueue::RumorQueue() { spent_.reserve(limits::kRumors); }

RumorQueue::ClassOrder& RumorQueue::class_order(const Item& item) noexcept {
  return by_class_[static_cast<std::size_t>(class_of(item.key.kind, item.purpose))];
}
RumorQueue::UrgencyOrder& RumorQueue::urgency_order(const Item& item) noexcept {
  return by_urgency_[urgency(item.key.kind, item.purpose)];
}

void RumorQueue::put_in_order(Item& item) {
  class_order(item).insert(item);
  urgency_order(item).insert(item);
}

void RumorQueue::take_out_of_order(Item& item) {
  ClassOrder& in_class = class_order(item);
  UrgencyOrder& in_urgency = urgency_order(item);
  in_class.erase(in_class.iterator_to(item));
  in_urgency.erase(in_urgency.iterator_to(item));
}

// Takes an item out of every index. Whoever drops the node frees its bytes.
RumorQueue::Items::node_type RumorQueue::unlink(Items::iterator at) {
  Item& item = at->second;
  take_out_of_order(item);
  bytes_ -= item.rank.size;
  if (item.purpose == Purpose::excess) excess_bytes_ -= item.rank.size;
  if (item.purpose == Purpose::news) news_bytes_ -= item.rank.size;
  return items_.extract(at);
}

// Of the fullest class beside the orders, the least urgent rumor that would be told last: so each class keeps a quarter
// of the places. Why: on a bad network accusations fill the queue, and nobody would be told of a newcomer any more.
// Inside its own class a rumor displaces nothing that is more urgent; an order is displaced only by another, if nothing
// else is left.
bool RumorQueue::make_room(std::size_t incoming) {
  if (items_.size() < kQueuedMax) return true;
  struct Levels {
    std::size_t least, most;  // urgencies of a class, in the order of Class
  };
  constexpr std::array<Levels, kClasses> kLevels{{{6, 8}, {4, 5}, {1, 3}, {0, 0}}};
  std::size_t fullest = 1;
  for (std::size_t c = 2; c < kClasses; ++c) fullest = by_class_[c].size() > by_class_[fullest].size() ? c : fullest;
  if (by_class_[fullest].empty()) return drop_least(incoming);
  const auto [least, most] = kLevels[fullest];
  return drop_least(incoming <= most && incoming >= least ? incoming : most, least);
}

// Of the least urgent kind the one that would be told last; nothing that is more urgent than `most_urgent`.
bool RumorQueue::drop_least(std::size_t most_urgent, std::size_t least_urgent) {
  for (std::size_t level = least_urgent; level <= most_urgent; ++level) {
    if (by_urgency_[level].empty()) continue;
    unlink(items_.find(by_urgency_[level].rbegin()->key));
    return true;
  }
  return false;
}

void RumorQueue::push(const Key& key, const Rumor& rumor, Purpose purpose, Instant until) {
  QUORUMOR_ASSERT(key.kind == rumor.kind);
  QUORUMOR_ASSERT(until == kEndless || key.kind == RumorKind::accusation);
  QUORUMOR_ASSERT(purpose != Purpose::refutation || key.kind == RumorKind::core);
  QUORUMOR_ASSERT(purpose != Purpose::again || key.kind == RumorKind::core || key.kind == RumorKind::accusation);
  spent_.clear();
  if (const auto held = items_.find(key); held != items_.end()) {
    unlink(held);
  } else if (!make_room(urgency(key.kind, purpose))) {
    return;
  }
  Item& item = items_.try_emplace(key).first->second;
  const unsigned begins_at = purpose == Purpose::again ? limit_ / 2 : 0;
  item.rank = {.transmits = begins_at,
               .size = rumor_size(rumor),
               .age = next_age_++,
               .excess = purpose == Purpose::excess};
  item.key = key;
  item.purpose = purpose;
  item.until = until;
  next_end_ = std::min(next_end_, until);
  item.record = to_vector(rumor.record);
  item.payload = to_vector(rumor.payload);
  put_in_order(item);
  bytes_ += item.rank.size;
  if (purpose == Purpose::excess) excess_bytes_ += item.rank.size;
  if (purpose == Purpose::news) news_bytes_ += item.rank.size;
}

void RumorQueue::hear(const Key& key, Bytes record) noexcept {
  const auto held = items_.find(key);
  if (held == items_.end()) return;
  Item& item = held->second;
  if (item.purpose != Purpose::refutation && item.heard < limit_ && equal(item.record, record)) ++item.heard;
}

void RumorQueue::erase(const Key& key) {
  spent_.clear();
  if (const auto held = items_.find(key); held != items_.end()) unlink(held);
}

void RumorQueue::erase_about(const NodeId& about) {
  spent_.clear();
  const Key least{.kind = RumorKind{0}, .about = about, .tag = {}};
  for (auto at = items_.lower_bound(least); at != items_.end() && at->first.about == about;) unlink(at++);
}

void RumorQueue::erase_about(const NodeId& about, RumorKind kind) {
  spent_.clear();
  const Key least{.kind = kind, .about = about, .tag = {}};
  for (auto at = items_.lower_bound(least); at != items_.end() && at->first.about == about && at->first.kind == kind;) {
    unlink(at++);
  }
}

void RumorQueue::forget_ended(Instant now) {
  if (now < next_end_) return;
  spent_.clear();
  next_end_ = kEndless;
  const UrgencyOrder& accusations = by_urgency_[urgency(RumorKind::accusation)];
  for (auto at = accusations.begin(); at != accusations.end();) {
    const Item& item = *at++;
    if (item.until <= now) {
      unlink(items_.find(item.key));
    } else {
      next_end_ = std::min(next_end_, item.until);
    }
  }
}

void RumorQueue::keep_at_most(std::size_t most) {
  spent_.clear();
  while (items_.size() > most) drop_least(kUrgencies - 1);
}

// If the cluster has shrunk, and the limit with it. While the limit does not fall, nothing reaches it unnoticed.
void RumorQueue::forget_told_enough(unsigned limit) {
  if (limit < limit_ || limit == 0) {
    for (ClassOrder& order : by_class_) {
      for (auto at = order.lower_bound(Rank{limit, kLongestKind, kNewest}, ToldBefore{}); at != order.end();) {
        unlink(items_.find((at++)->key));
      }
    }
  }
  limit_ = limit;
}

// Moves the item behind all that were told as often.
void RumorQueue::count_transmit(Item& item, unsigned limit) {
  const unsigned times = item.heard > 0 ? 2 : 1;
  if (item.rank.transmits + times >= limit) {
    spent_.push_back(unlink(items_.find(item.key)));
    return;
  }
  take_out_of_order(item);
  item.rank.transmits += times;
  item.heard -= times - 1;
  put_in_order(item);
}

struct RumorQueue::Taking {
  using Out = boost::container::static_vector<Rumor, limits::kRumors>;

  Taking(Out& list, std::size_t bytes, const NodeId& to) : out(list), first(list.size()), budget(bytes), receiver(to) {}
  std::size_t overhead() const noexcept { return out.empty() ? kRumorListOverhead : 0; }
  std::size_t room() const noexcept { return budget - std::min(budget, used + overhead()); }
  // As if nothing were in it yet: the same in every class's turn.
  std::size_t whole() const noexcept { return budget - std::min(budget, first == 0 ? kRumorListOverhead : 0); }
  bool full() const noexcept { return out.size() == out.capacity() || room() == 0; }

  Out& out;
  const std::size_t first;  // where what is appended begins
  const std::size_t budget;
  const NodeId& receiver;
  std::size_t used = 0;
  boost::container::static_vector<Item*, limits::kRumors> taken;
};

// The credential that must be told first, if this is a core and there is one.
RumorQueue::Item* RumorQueue::awaited(const Item& item) noexcept {
  if (item.key.kind != RumorKind::core || item.purpose == Purpose::refutation) return nullptr;
  if (by_urgency_[urgency(RumorKind::credential)].empty()) return nullptr;
  const auto held = items_.find(Key{.kind = RumorKind::credential, .about = item.key.about, .tag = {}});
  if (held == items_.end() || held->second.taken_in == takes_) return nullptr;
  return held->second.rank.transmits <= item.rank.transmits ? &held->second : nullptr;
}

void RumorQueue::hand_out(Taking& taking, Item& item) {
  taking.used += taking.overhead() + item.rank.size;
  item.taken_in = takes_;
  taking.taken.push_back(&item);
  // Few: by insertion, so that equals keep the order of telling. Only endorsements go by age: a newer one may be signed
  // with the key that an older one endorses.
  const RumorKind kind = item.key.kind;
  const auto is_older_than = [&](const Rumor& other) {
    const auto held = std::find_if(taking.taken.begin(), taking.taken.end(),
                                   [&](const Item* i) { return i->record.data() == other.record.data(); });
    return held != taking.taken.end() && item.rank.age < (*held)->rank.age;
  };
  const auto goes_before = [&](const Rumor& other) {
    if (kind == RumorKind::endorsement && other.kind == kind) return is_older_than(other);
    return place_in_datagram(other.kind) > place_in_datagram(kind);
  };
  auto at = taking.out.end();
  const auto begin = taking.out.begin() + static_cast<std::ptrdiff_t>(taking.first);
  while (at != begin && goes_before(*std::prev(at))) --at;
  taking.out.insert(at, Rumor{.kind = kind, .record = item.record, .payload = item.payload});
}

// One class's turn. With `credit` it takes what it is owed, strictly in order: what it cannot pay for yet, or what
// another class left no room for, it saves for. Without, it takes what is left over, whatever fits.
void RumorQueue::tell(Taking& taking, std::size_t of, std::size_t* credit) {
  ClassOrder& order = by_class_[of];
  const std::size_t whole = taking.whole();  // what this budget could hold at most
  std::size_t waiting = 0;
  std::size_t reserve = 0;  // stays unspent, for a longer one that this budget cannot hold
  for (auto at = order.begin(); at != order.end() && !taking.full();) {
    Item* item = &*at;
    const std::size_t most = credit == nullptr ? taking.room() : whole;
    if (item->rank.size > most) {
      // Longest first: whatever fits among those told as often lies together, behind the rest.
      reserve = std::max(reserve, item->rank.size);
      at = order.lower_bound(Rank{item->rank.transmits, most, kNewest, item->rank.excess}, ToldBefore{});
      continue;
    }
    // A member knows what it said itself; what others say of it, it must hear, in order to refute or to stop.
    const bool its_own = item->key.about == taking.receiver && is_said_by_subject(item->key.kind);
    if (its_own || item->taken_in == takes_) {
      ++at;
      continue;
    }
    if (Item* const before = awaited(*item)) {
      if (before->rank.size > most) {
        if (++waiting > kWaitingPassedMax) return;
        reserve = std::max(reserve, before->rank.size);
        ++at;
        continue;
      }
      item = before;  // and then, in the next round, the core itself
    }
    if (credit != nullptr) {
      if (item->rank.size + reserve > *credit || item->rank.size > taking.room()) return;
      *credit -= item->rank.size;
    }
    hand_out(taking, *item);
  }
}

std::size_t RumorQueue::take(std::size_t budget, unsigned limit, const NodeId& receiver,
                             boost::container::static_vector<Rumor, limits::kRumors>& out) {
  spent_.clear();
  ++takes_;
  forget_told_enough(limit);

  std::array<std::size_t, kClasses> turns{};
  for (std::size_t c = 0; c < kClasses; ++c) {
    credit_[c] = by_class_[c].empty() ? 0 : std::min(credit_[c] + budget / kClasses, kCreditMax);
    // Who is owed most goes first; of equals the more urgent.
    std::size_t at = c;
    for (; at > 0 && credit_[turns[at - 1]] < credit_[c]; --at) turns[at] = turns[at - 1];
    turns[at] = c;
  }
  Taking taking(out, budget, receiver);
  for (const std::size_t c : turns) tell(taking, c, &credit_[c]);
  for (std::size_t c = 0; c < kClasses; ++c) tell(taking, c, nullptr);
  for (Item* const item : taking.taken) count_transmit(*item, limit);
  return taking.used;
}

}  // namespace quorumor
