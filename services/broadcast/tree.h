// Plumtree (Leitão, Pereira, Rodrigues 2007) among liars. broadcast.h defines the terms.
//
// * A new rumor is pushed at once on all eager links. New links are eager, so the first rumor floods.
// * A duplicate makes its link lazy at both ends (prune), if prune_choice.h has chosen the rumor.
// * A link that brings a duplicate has another source. So pushes to it wait briefly, and share datagrams. Otherwise a
//   burst that comes before the first prune would cost one datagram for each rumor and link.
// * Every one to two gossip intervals, the next link in turn gets the ids of the rumors that it is not known to have.
//   Eager links take part, so a lost push is noticed too.
// * An announced rumor that has not come after three round trips is requested from that link, which becomes eager
//   (graft). So a silent or slow parent is replaced. Other links wait for the result, unless that link is doubted.
// * Nothing but a knock goes to an address that is not validated. Pushes wait for the validation.
// * Each zone has its own tree, and an origin pushes to the other zones itself (crossings.h). With zones, pings carry
//   ids too. So any two honest members can repair, even if liars hold all of a node's links. A graft across zones
//   leaves the link lazy.
//
// What a neighbour can cost: kOffersMax ids in memory; one graft in kGraftPause; three copies of each rumor (one push
// and two grafts). Frames to it are paced well below its budget, so probes always have room.
//
// An attacker can still: delay a rumor by an exchange of ids and a few graft timeouts at each hop.
#pragma once

#include "membership/spread/sender.h"
#include "services/broadcast/crossings.h"
#include "services/broadcast/prune_choice.h"

namespace quorumor {

class Tree final : public Broadcast {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"tree_pushes", "Copies of rumors that this node sent along the broadcast tree."},
      {"tree_duplicates", "Copies of rumors that arrived along the tree when this node already had them."},
      {"tree_ids", "Ids of rumors that this node announced to its neighbours."},
      {"tree_grafts", "Requests for announced rumors that the tree had not brought."},
      {"tree_prunes", "Requests to a neighbour to send only ids."},
  };
  static constexpr std::size_t kOffersMax = 1024;           // of one link
  static constexpr unsigned kTries = 3;                     // grafts for one offer
  static constexpr Duration kGraftPause = 100ms;            // between grafts on one link
  static constexpr Rate kGrafts{20, 1s, 60};                // that a member may send
  static constexpr unsigned kKnocksMax = 4;                 // until another member is drawn
  static constexpr std::chrono::milliseconds kFresh{5000};  // only rumors that were signed this close to now may prune
  static constexpr std::size_t kPingIdsMax = 12;            // ids in one ping
  static constexpr std::size_t kPingsPerId = 12;            // pings that leave a zone with one id, on average
  static constexpr Duration kPingIdAgeMax = RecentRumors::kKept / 2;  // a receiver must still remember what it has

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesTable, ReadsContacts,
                                UsesQuotas, ReadsAblation, ReadsSilent, UsesOutputs>;

  explicit Tree(const ServiceHost& host);

  void spread(const Rumor& rumor, const Source& source) override;
  void withdraw(const NodeId& origin, RumorKind kind) override { recent_.withdraw(origin, kind); }
  boost::container::static_vector<Member*, kChosenMax> chosen() override;

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_member(const Member& member) override;
  void on_restart(const Member& member) override;
  void on_erase(const Member& member) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void fill_notes(const Member& to, MessageKind kind, Notes& notes) override;
  void on_round_trip(const Member& member, Duration round_trip) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;
  void on_call_end() override;

  const std::vector<Neighbour>& links() const noexcept { return neighbours_.all(); }
  const Crossings& crossings() const noexcept { return crossings_; }
  const RecentRumors& recent() const noexcept { return recent_; }

 private:
  void on_push(Member& sender, const Message& message);
  void on_ids(Member& sender, const TreeMessage& message);
  void on_graft(Member& sender, const TreeMessage& message);
  void prune(Member& member);
  void prune_if_decided();
  void graft(Neighbour& link);
  bool is_requested(RumorId id) const;

  void push(Neighbour& link, FunctionRef<bool()> has_more);
  bool seek_next_push(Neighbour& link);
  bool seek_next_push(Crossings::Crossing& crossing);
  Neighbour* link_of(Member& sender);
  Duration ping_id_period(const Member& to) const;
  void announce();
  bool announce(Neighbour& link);
  std::size_t reserve_datagram(Neighbour& link);
  bool send(Member& to, const TreeMessage& message, const std::optional<Endpoint>& at = std::nullopt);
  Duration graft_timeout() const noexcept;
  Duration graft_timeout(const Member& member) const;

  Needs s_;
  Channel graft_budget_;
  OwnCounters<kCounters> counters_;
  Sender& sender_;
  const Zones& zones_;
  RecentRumors recent_;
  Neighbours neighbours_;
  Crossings crossings_;
  PruneChoice prune_choice_;
  PerMember<Gcra> unlinked_grafts_{s_.table};  // paces grafts to members without a link
  RecentRumors::Position call_begin_ = 0;      // later rumors have arrived in the present call
  Duration round_trip_{};                      // smoothed, over the members of this zone
  std::size_t announce_turn_ = 0;              // the index of the link that last had its turn to get ids
  bool has_duplicates_ = false;                // since the last decision of `prune_choice_`
  std::optional<Instant> announce_at_, push_at_;
};

}  // namespace quorumor
