// The rumors that this node has passed on lately, in order of arrival. Each link of the tree reads them at its own
// position, and grafts are answered from here.
//
// A rumor stays for kKept. Beyond kRumorsMax rumors, the oldest goes. An empty list allocates nothing.
#pragma once

#include "base/time.h"
#include "services/broadcast/tree_message.h"

#include <bitset>
#include <boost/container/deque.hpp>
#include <map>

namespace quorumor {

using LinkSet = std::bitset<32>;  // by Neighbour::slot

class RecentRumors {
 public:
  static constexpr Duration kKept = 10s;
  static constexpr std::size_t kRumorsMax = 8192;

  using Position = std::uint64_t;  // counts all rumors that were ever added
  struct Entry {
    RumorId id = 0;
    NodeId origin{};
    RumorKind kind = RumorKind::event;
    ByteVector record{}, payload{};  // no record: it was withdrawn
    Instant arrived{};
    bool is_pushed = true;  // see Broadcast::Source
    bool is_own = false;    // this node takes it to the other zones (crossings.h)
    Position position = 0;
    bool prunes = false;               // a duplicate of it prunes its link (prune_choice.h)
    LinkSet holders{};                 // the neighbours that are known to have it
    LinkSet duplicates{};              // the links that brought it after the first copy
    LinkSet resent{}, resent_twice{};  // the links that have grafted it; a third graft is ignored

    Rumor rumor() const noexcept { return {kind, record, payload}; }
    bool is_due_to(std::size_t slot) const noexcept { return !record.empty() && !holders[slot]; }
  };

  // Requires: no entry has its id.
  Entry& add(Entry entry);
  Entry* find(RumorId id) noexcept;
  void withdraw(const NodeId& origin, RumorKind kind);
  void forget_link(std::size_t slot) noexcept;
  void expire(Instant now);

  bool empty() const noexcept { return ids_.empty(); }
  std::size_t size() const noexcept { return ids_.size(); }
  Position begin() const noexcept { return begin_; }
  Position end() const noexcept { return begin_ + size(); }
  const Entry& at(Position position) const noexcept { return entries_[static_cast<std::size_t>(position - begin_)]; }

 private:
  void drop_oldest();

  boost::container::deque<Entry> entries_;  // unlike std::deque, it allocates nothing while empty
  std::map<RumorId, Position> ids_;
  std::map<std::pair<NodeId, RumorKind>, Position> newest_;  // lets a repeated `withdraw` return at once
  Position begin_ = 0;
};

}  // namespace quorumor
