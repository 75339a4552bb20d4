// Fetches the states of verified heads that came without a usable delta (member_state.h defines the terms). A pull asks
// one member at a time, its *source*. A *forwarder* is a member that has sent the head to this node.
//
//  * The sources are, in this order: the forwarders, the owner, and random members. Each gets a fixed time, which
//    depends on the state's size and not on its progress. So liars can delay a state, but cannot withhold it.
//  * If a pulled delta misses the root, this node may have another history than the source. It asks for all entries.
//  * After kSourcesMax sources the pull ends. Anti-entropy starts it again if any member has the state.
//
// Bound: one pull for each member.
#pragma once

#include "services/state/state_requests.h"
#include "services/state/state_store.h"

namespace quorumor {

class StatePulls {
 public:
  static constexpr std::size_t kForwardersMax = 3;
  static constexpr unsigned kSourcesMax = 8;
  static constexpr Duration kRandomPause = 250ms;  // before a random member is asked, which may not have the state yet
  // Each such part of a state adds a probe period to a timeout.
  static constexpr std::size_t kBytesPerPeriod = 128 * 1024;

  struct Pull {
    SignedHead wanted{};                 // the owner's highest head that this node has seen
    std::optional<NodeId> rumor_from{};  // the first member that sent the head as a rumor, if any
    boost::container::static_vector<NodeId, kForwardersMax> forwarders{};
    std::size_t forwarders_asked = 0;
    bool has_asked_owner = false;
    unsigned sources_tried = 0;
    std::optional<NodeId> source{};
    std::optional<StateRank> requested_rank{};  // the wanted rank when the request went to `source`; empty until then
    bool needs_all_entries = false;             // a delta has missed the root, so the next request is for all entries
    bool keeps_source = false;                  // `source` gets another request when its answer ends
    Instant due{};                              // when the next source is chosen
  };

  StatePulls(const ServiceHost& host, const StateStore& store, StateRequests& requests)
      : s_(host), counters_(host.own_counters), store_(store), requests_(requests) {}

  const Pull* find(const NodeId& owner) const noexcept;
  // Starts a pull or updates it. Requires: the head ranks above the held one.
  void want(const SignedHead& head, const NodeId* from, bool is_rumor);
  // A delta from `source` did not lead to the signed root.
  void on_mismatch(const NodeId& owner, const NodeId& source);
  // The store has taken a head of this owner, though perhaps an older one than the pull wants.
  void on_applied(const NodeId& owner);
  void on_answer_end(const NodeId& peer);
  // Ends the pull if its head is no longer valid (StateStore::is_valid).
  void drop_if_invalid(const Member& owner);
  void drop(const NodeId& owner) { pulls_.erase(owner); }

  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_; }

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsContacts, UsesSampler>;

  void set_source(Pull& pull, const NodeId& source) const;
  void next_source(Pull& pull);
  void give_up_source(Pull& pull) const;
  void ask(const NodeId& source, std::span<Pull* const> pulls);

  Needs s_;
  StateCounters counters_;
  const StateStore& store_;
  StateRequests& requests_;
  std::map<NodeId, Pull> pulls_;
  std::optional<Instant> due_;
};

}  // namespace quorumor
