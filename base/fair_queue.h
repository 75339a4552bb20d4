// The queue in front of an application's handler or callback. It is a round robin among callers, so that one caller
// with many requests delays another by one request at most.
//
// A *request* is a call or a query. Events and notices are *ordered*. A message is ordered while the queue is short, so
// that a program that keeps up sees the order of arrival. Otherwise it is a request.
//
//  * The requests of one caller keep their order. So do all ordered items.
//  * A request never passes an ordered item. A program thus sees a new view or state before a later request.
//  * An ordered item lets at most one earlier request go first.
//  * A request that may not start yet holds back only the later requests of its caller.
//
// The owner limits the size. `pop` is logarithmic in the number of callers, plus one step for each caller that must
// wait. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <utility>

namespace quorumor {

template <class Caller, class Item>
class FairQueue {
 public:
  struct Entry {
    Item item;
    std::uint64_t arrival = 0;
  };
  using Entries = std::list<Entry>;
  static constexpr std::size_t kOrderedBeforeMessageMax = 16;

  typename Entries::iterator push_ordered(Item item) {
    return ordered_.insert(ordered_.end(), Entry{std::move(item), ++arrivals_});
  }
  void push_request(const Caller& caller, Item item) {
    requests_[caller].push_back(Entry{std::move(item), ++arrivals_});
    ++request_count_;
  }
  void push_message(const Caller& sender, Item item) {
    if (has_requests_of(sender) || ordered_.size() >= kOrderedBeforeMessageMax)
      return push_request(sender, std::move(item));
    push_ordered(std::move(item));
  }

  // `may_start` is asked about requests only. Empty if no item can start.
  template <class MayStart>
  std::optional<Item> pop(const MayStart& may_start) {
    const auto next = is_turn_of_ordered_ && !ordered_.empty() ? requests_.end() : next_caller(*this, may_start);
    if (next == requests_.end()) {
      is_turn_of_ordered_ = false;
      return ordered_.empty() ? std::nullopt : std::optional(take_front(ordered_));
    }
    is_turn_of_ordered_ = !ordered_.empty();
    last_caller_ = next->first;
    std::optional<Item> out = take_front(next->second);
    --request_count_;
    if (next->second.empty()) requests_.erase(next);
    return out;
  }
  template <class MayStart>
  bool can_pop(const MayStart& may_start) const {
    return !ordered_.empty() || next_caller(*this, may_start) != requests_.end();
  }

  // Removes the items for which `is_chosen` is true, and returns them in the order of their arrival. `is_chosen` may
  // change an item. Iterators to other ordered items stay valid.
  template <class IsChosen>
  Entries extract_if(const IsChosen& is_chosen) {
    Entries out = extract_requests_if(is_chosen);
    move_if(ordered_, out, is_chosen);
    out.sort(is_earlier);
    return out;
  }
  // The same for requests alone, grouped by caller.
  template <class IsChosen>
  Entries extract_requests_if(const IsChosen& is_chosen) {
    Entries out;
    for (auto& [caller, entries] : requests_) move_if(entries, out, is_chosen);
    std::erase_if(requests_, [](const auto& of_caller) { return of_caller.second.empty(); });
    request_count_ -= out.size();
    return out;
  }
  Entries extract_all() {
    return extract_if([](const Item& /*item*/) { return true; });
  }

  // The owner may change and erase these entries.
  Entries& ordered() noexcept { return ordered_; }
  const Entries& ordered() const noexcept { return ordered_; }
  bool has_requests_of(const Caller& caller) const { return requests_.contains(caller); }
  template <class IsCounted>
  std::size_t count_requests_of(const Caller& caller, const IsCounted& is_counted) const {
    const auto found = requests_.find(caller);
    if (found == requests_.end()) return 0;
    return static_cast<std::size_t>(std::ranges::count_if(found->second, is_counted, &Entry::item));
  }
  std::size_t size() const noexcept { return ordered_.size() + request_count_; }
  bool empty() const noexcept { return size() == 0; }

 private:
  // The first caller after `last_caller_` whose oldest request can start. None if ordered items must go before that
  // request: passing over it would let each of them admit one more request of a busy caller.
  template <class Self, class MayStart>
  static auto next_caller(Self& self, const MayStart& may_start) {
    auto at = self.requests_.upper_bound(self.last_caller_);
    for (std::size_t left = self.requests_.size(); left > 0; --left, ++at) {
      if (at == self.requests_.end()) at = self.requests_.begin();
      const Entry& oldest = at->second.front();
      if (!may_start(oldest.item)) continue;
      const bool is_behind_ordered = !self.ordered_.empty() && self.ordered_.front().arrival < oldest.arrival;
      return is_behind_ordered ? self.requests_.end() : at;
    }
    return self.requests_.end();
  }
  static bool is_earlier(const Entry& a, const Entry& b) noexcept { return a.arrival < b.arrival; }
  static Item take_front(Entries& entries) {
    Item out = std::move(entries.front().item);
    entries.pop_front();
    return out;
  }
  template <class IsChosen>
  static void move_if(Entries& from, Entries& to, const IsChosen& is_chosen) {
    for (auto next = from.begin(); next != from.end();) {
      const auto entry = next++;
      if (is_chosen(entry->item)) to.splice(to.end(), from, entry);
    }
  }

  Entries ordered_;
  std::map<Caller, Entries> requests_;  // no list is empty
  std::size_t request_count_ = 0;
  std::uint64_t arrivals_ = 0;
  Caller last_caller_{};
  bool is_turn_of_ordered_ = false;
};

}  // namespace quorumor
