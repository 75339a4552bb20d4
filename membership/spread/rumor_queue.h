// The rumors that are still to be sent, and how often each was sent. A newer rumor with the same key (rumor_key.h)
// replaces the older one, and its count begins at zero. Each is sent at most `limit` times and then dropped.
//
// Classes, most urgent first: orders (proofs, endorsements, revocations, force-leaves, announcements); accusations, and
// the cores that refute them; claims (credential, core, body); the other rumors of services. Each class with queued
// rumors is owed a quarter of every budget; what a class does not need goes to the others, most urgent first. So a
// flood in one class cannot starve another.
//
// If a class cannot spend its share because its next rumor is longer, it keeps the share as credit (deficit round
// robin: Shreedhar and Varghese 1995), at most kCreditMax. The class with the most credit goes first, with the whole
// budget available. So a 1,000-byte body is sent in every fourth full datagram, however many short accusations there
// are. What a class gets beyond its share is not charged.
//
// Inside a class: the least transmitted first, of them news before excess, then the longer, then the newer. A rumor
// longer than the whole budget is skipped, and the class reserves the credit that it will cost, so that budgets of
// changing size starve nothing either. A core is not sent before its credential, because a receiver cannot take it
// without: while the credential is queued and was sent no more often, the core goes only into a datagram that has the
// credential. A refutation does not wait: members that suspect its subject have the credential.
//
// Bound: kQueuedMax rumors. When full, the class that holds most gives one up: of its least urgent kind the one that
// would be sent last. So each class keeps a quarter of the places. A new rumor of that class which is less urgent than
// all of it is itself dropped. Orders are never dropped while anything else is left, so that a flood of rumors cannot
// displace the proof against its origin.
//
// Rumors without a receiver do not accumulate either. An accusation leaves when its time is over (`until`, by
// forget_ended), and a node without peers keeps the few rumors that it would drop last (keep_at_most): a new peer gets
// the rest by a sync, which is bounded and current.
//
// Cost, n rumors held: push, erase O(log n); erase_about O(log n) for each; take O((taken + limit) log n + s), s being
// the rumors about the receiver that it skips. `take` never allocates and never frees what it returns.
#pragma once

#include "base/time.h"
#include "membership/spread/rumor_key.h"

#include <boost/intrusive/set.hpp>

#include <array>
#include <cstdint>
#include <map>
#include <vector>

namespace quorumor {

class RumorQueue {
 public:
  using Key = RumorKey;

  static constexpr std::size_t kQueuedMax = 8192;
  static constexpr Instant kEndless = Instant::max();
  static constexpr std::size_t kCreditMax = 2 * limits::kDatagram;  // bytes: two of the longest rumors

  enum class Class : std::uint8_t { orders, accusations, claims, services };  // most urgent first
  static constexpr std::size_t kClasses = 4;

  // A core that refutes a suspicion, of this node or another, is in the same class as the accusations. `excess` is
  // what a flooder says (purpose.h): it hurries nobody (gossiper.h). `again`: a claim that only raises the incarnation
  // of a member which this node holds for Alive. Such a claim begins as if half of its transmissions were over, so it
  // goes out half as often, and after the first half of what is new. Why: on a bad network members refute so often that
  // such claims would fill their whole class. A node in triage (triage.h) also forwards accusations with this purpose.
  enum class Purpose : std::uint8_t { news, refutation, excess, again };

  RumorQueue();
  RumorQueue(const RumorQueue&) = delete;
  RumorQueue& operator=(const RumorQueue&) = delete;

  // Copies the rumor's bytes. Requires: key.kind == rumor.kind; only a core has purpose refutation; only a core or an
  // accusation has purpose again; only an accusation has `until`; the rumor is not a view into this queue.
  void push(const Key& key, const Rumor& rumor, Purpose purpose = Purpose::news, Instant until = kEndless);
  // Another member has sent this very rumor: the next transmission of it counts twice, so that each member sends less
  // of what others spread as well (Demers et al. 1987, feedback). At least half of all transmissions are this node's
  // own, whatever others send. A refutation is always sent in full: whoever misses it may hold a member for dead. For
  // claims and accusations, because digests and questions bring what gossip misses of them.
  void hear(const Key& key, Bytes record) noexcept;
  void erase(const Key& key);
  void erase_about(const NodeId& about);
  void erase_about(const NodeId& about, RumorKind kind);  // accusations of a subject that has a newer core
  // Drops rumors that ended before `now`. Cost: O(accusations), but only when something may have ended.
  void forget_ended(Instant now);
  // Drops the least urgent rumors until no more than `most` are left.
  void keep_at_most(std::size_t most);

  // Appends to `out` the rumors that fit into `budget` bytes (rumor_size, and kRumorListOverhead for the first) and its
  // capacity; counts each as transmitted once. They are in the order in which kinds depend on one another. Drops rumors
  // that were sent `limit` times or more. Skips the receiver's own statements, but not accusations of it or an
  // authority's records about it. The views stay valid until the next non-const call. Returns the bytes used.
  std::size_t take(std::size_t budget, unsigned limit, const NodeId& receiver,
                   boost::container::static_vector<Rumor, limits::kRumors>& out);

  bool empty() const noexcept { return items_.empty(); }
  std::size_t size() const noexcept { return items_.size(); }
  std::size_t bytes() const noexcept { return bytes_; }                          // sum of rumor_size
  std::size_t hurried_bytes() const noexcept { return bytes_ - excess_bytes_; }  // without Purpose::excess
  std::size_t news_bytes() const noexcept { return news_bytes_; }                // only Purpose::news
  std::uint64_t pushes() const noexcept { return next_age_; }  // grows with each push that was not dropped
  bool has(Class of) const noexcept { return !by_class_[static_cast<std::size_t>(of)].empty(); }

  static Class class_of(RumorKind kind, Purpose purpose = Purpose::news) noexcept;
  // Rumors with the least urgency are dropped first. Revocations, endorsements and proofs are the greatest, and equal.
  static constexpr std::size_t kUrgencies = 9;
  static std::size_t urgency(RumorKind kind, Purpose purpose = Purpose::news) noexcept;

 private:
  // Place in the sending order. `size` is rumor_size, in which the budget is counted.
  struct Rank {
    unsigned transmits = 0;
    std::size_t size = 0;
    std::uint64_t age = 0;  // grows: newer is greater; unique
    bool excess = false;
  };
  using Hook = boost::intrusive::set_member_hook<>;  // no nodes of its own: counting a transmission allocates nothing
  struct Item {
    Hook in_class, in_urgency;
    Rank rank;
    Key key;
    Purpose purpose = Purpose::news;
    Instant until = kEndless;
    unsigned heard = 0;          // transmissions by others that are not counted yet
    std::uint64_t taken_in = 0;  // the last `take` that returned it
    ByteVector record;
    ByteVector payload;
  };
  struct KeyLess {  // by subject first, so that all about one subject are adjacent
    bool operator()(const Key& a, const Key& b) const noexcept;
  };
  struct ToldBefore {
    bool operator()(const Rank& a, const Rank& b) const noexcept;
    bool operator()(const Item& a, const Item& b) const noexcept { return (*this)(a.rank, b.rank); }
    bool operator()(const Item& a, const Rank& b) const noexcept { return (*this)(a.rank, b); }
    bool operator()(const Rank& a, const Item& b) const noexcept { return (*this)(a, b.rank); }
  };
  using Items = std::map<Key, Item, KeyLess>;
  template <Hook Item::*hook>
  using OrderBy = boost::intrusive::set<Item, boost::intrusive::member_hook<Item, Hook, hook>,
                                        boost::intrusive::compare<ToldBefore>>;
  using ClassOrder = OrderBy<&Item::in_class>;
  using UrgencyOrder = OrderBy<&Item::in_urgency>;
  struct Taking;  // the state of one `take`

  ClassOrder& class_order(const Item& item) noexcept;
  UrgencyOrder& urgency_order(const Item& item) noexcept;
  void put_in_order(Item& item);
  void take_out_of_order(Item& item);
  Items::node_type unlink(Items::iterator at);
  bool make_room(std::size_t incoming);
  bool drop_least(std::size_t most_urgent, std::size_t least_urgent = 0);
  void forget_told_enough(unsigned limit);
  void count_transmit(Item& item, unsigned limit);
  Item* awaited(const Item& item) noexcept;
  void hand_out(Taking& taking, Item& item);
  void tell(Taking& taking, std::size_t of, std::size_t* credit);

  Items items_;                                      // owns; nodes never move
  std::array<ClassOrder, kClasses> by_class_;        // all items
  std::array<UrgencyOrder, kUrgencies> by_urgency_;  // all items again
  std::array<std::size_t, kClasses> credit_{};       // bytes that each class is owed
  std::vector<Items::node_type> spent_;              // sent for the last time by the last `take`; kept for its views
  std::size_t bytes_ = 0;
  std::size_t excess_bytes_ = 0, news_bytes_ = 0;
  Instant next_end_ = kEndless;  // nothing held ends before this
  unsigned limit_ = 0;           // of the last `take`: nothing held was sent as often
  std::uint64_t next_age_ = 1;
  std::uint64_t takes_ = 0;
};

}  // namespace quorumor
