// Joins the cluster and keeps it connected. Decides when this node has joined.
//
// * Dials seeds until one accepts this node. Configured seeds that are not members are dialled for ever, so that two
//   halves that were started apart find each other.
// * Syncs with a random member when digests have differed for a while; while members flood this node, kFloodPatience
//   times as long. Why: flooders say more than members may take, so digests differ all the time.
// * After joining, syncs with two more members soon. Why: a node that has heard from one member only may know one
//   side only, so until then it declares no death.
// * Every rejoin_interval, dials a member that has shown a chain of epochs that does not meet this node's: operators
//   need to know whether the chain still exists, and its name. More often while an operator has named a chain to adopt.
// * While this node knows far fewer members than its cluster has (membership/parts/peers/census.h), goes on dialling
// the
//   members that it remembers from before its start, and reports that it is probably eclipsed.
// * Every rejoin_interval, dials some members held dead or unreachable. Why: members whose epochs have diverged cannot
//   open each other's datagrams, and the seeds of a member that was left behind may be gone.
#pragma once

#include "membership/detect/probe_cycle.h"
#include "membership/intake/frame_intake.h"
#include "services/joining/anchors.h"
#include "services/sync/sessions.h"

namespace quorumor {

class Joiner {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSecretRng, UsesSampler,
                                ReadsRing, UsesTable, ReadsContacts, UsesJoined, ReadsRejoins, ReadsLeaving,
                                ReadsSilent, ReadsLive, ReadsUnanswering, UsesCensus, ReadsQuotas, UsesPolicy,
                                UsesSyncs, UsesGrafts, UsesForeign, UsesOutputs, ReadsServices>;

  Joiner(const Needs& needs, Sessions& sessions, ProbeCycle& probe_cycle, FrameIntake& frames, Anchors& anchors)
      : s_(needs), sessions_(sessions), probe_cycle_(probe_cycle), frames_(frames), anchors_(anchors) {}

  static constexpr std::size_t kSeedsMax = 64;
  static constexpr Duration kFewPatience = 30s;  // until few members are reported; a join takes seconds
  static constexpr std::size_t kRemembered = 8;
  static constexpr Duration kRedraw = 10s;
  static constexpr unsigned kRedrawsUntold = 3;  // then it says that nobody answers
  static constexpr Duration kFirstBackoff = 500ms;
  static constexpr Duration kRefusalLag = 100ms;  // a fetched renewal arrives just before its refusal
  static constexpr std::size_t kLostDialled = 3;  // open members in one rejoin_interval, at most
  static constexpr int kRoundsRemembered = 3;     // for so many of those intervals, other lost members go first
  static constexpr int kFloodPatience = 8;
  // Addresses from an operator. `remembered` ones (from a snapshot) are tried only until this node has joined,
  // and knows enough of its cluster.
  void add_seeds(std::span<const Endpoint> endpoints, bool remembered);
  // Adds members of the snapshot as seeds, until there are kRemembered of them: the anchors (anchors.h), then members
  // that were not gone. Every kRedraw until this node has joined, others take the places of those that were tried in
  // vain. After one to two minutes a node without other seeds counts as joined, and goes on dialling: perhaps it is
  // all that is left. (Members that it misses after the join: roll_call.h.)
  void remember_members();
  // What all names from an operator resolve to now: at most kSeedsMax, in addition to the other seeds. `news` are tried
  // at once. Addresses that the names no longer resolve to are still tried while there is room.
  void set_named_seeds(std::span<const Endpoint> endpoints, std::span<const Endpoint> news);
  void on_timer();
  std::optional<Instant> next_deadline() const;
  const Needs& state() const noexcept { return s_; }
  // A session for a join or a sync has ended.
  void on_sync_ended(const StreamEnded& ended, bool was_joined);
  void on_effect(const StreamEnded& ended) {
    if (ended.shows_other_keys) on_other_keys(ended.peer);
    if (ended.needs_ring) bring_ring(ended.peer);
  }
  void on_effect(const SyncWished& wish) { wish.by_its_word ? bring_ring(wish.peer) : sync_with(wish.peer); }
  void on_effect(const RecordHeld& held) {
    if (held.kind == RumorKind::credential && held.id == s_.id()) on_renewed();
  }
  // This node has a newer credential. If it was refused as expired, or has not joined, it dials again without backoff.
  void on_renewed() noexcept { renewed_at_ = s_.now + kRefusalLag; }
  void set_joined(const std::string& reason);
  // Syncs with this member: it has records that gossip does not bring.
  void sync_with(const NodeId& peer);
  // A probe has found that this node does not know this member's newest epoch: a sync brings it.
  void on_other_keys(const NodeId& peer);
  // An operator has named a chain to adopt: starts asking the members that hold it, one at a time.
  void seek_chain() noexcept { seek_foreign_at_ = s_.now; }
  // A probe over TLS found this member without a ring. A wiped member cannot open a datagram, and its own seeds may be
  // wiped too, so this node dials it. At most once per sync_interval, since a liar could claim this again and again.
  void bring_ring(const NodeId& peer);
  // False if this node was given no seed, and all members that it remembers have left or were declared dead.
  bool may_find_others() const;
  bool was_given_seeds() const noexcept;
  std::vector<Endpoint> given_seeds() const;
  // Who answered at each seed's address the last time: it may claim another address, behind a load balancer.
  void for_each_reached_seed(const std::function<void(const Endpoint&, const NodeId&)>& visit) const;

 private:
  enum class Source : std::uint8_t { given, remembered, name, former_name };
  struct Seed {
    Endpoint endpoint;
    Source source = Source::given;
    Instant next_try;
    Duration backoff{};
    std::optional<NodeId> reached{};  // the last time
  };
  static bool is_by_name(const Seed& seed) noexcept { return seed.source >= Source::name; }
  std::vector<Seed>::iterator find_seed(const Endpoint& endpoint);
  bool may_be_seed(const Endpoint& endpoint) const;
  bool make_room(bool remembered);
  Endpoint any_endpoint_of(const Member& member);
  template <class Fits>
  void remember_some(const Fits& fits);
  bool is_member(const Endpoint& endpoint) const;
  void dial_if_idle(Member* member, Duration pause);
  void tell_failure(const StreamEnded& ended);
  Duration spread(Duration wait);
  void sync_with_somebody();
  bool needs_syncs() const noexcept;
  void watch_census();
  void dial_as_renewed();
  Instant tells_few_at() const;  // requires: few_since_
  void seek_foreign();
  void seek_witness();
  void seek_the_lost();
  template <class Fits>
  void dial_lost(const std::vector<Member*>& members, std::size_t count, Duration pause, const Fits& fits);
  std::optional<Instant> sync_at() const;

  Needs s_;
  Sessions& sessions_;
  ProbeCycle& probe_cycle_;
  FrameIntake& frames_;
  const Anchors& anchors_;
  PerMember<std::optional<Instant>> synced_at_{s_.table};  // when a sync with a member last began
  PerMember<std::optional<Instant>> sought_at_{s_.table};  // when a lost member was last dialed
  std::vector<Seed> seeds_;
  Instant redraw_at_;  // Instant{}: no member was drawn
  unsigned redraws_ = 0;
  std::optional<Instant> renewed_at_;
  std::optional<Endpoint> expired_at_;  // the last server that refused this node as expired
  std::optional<Instant> last_sync_;
  std::optional<Instant> few_since_;  // since when this node has known too few members
  bool few_told_ = false;             // since then
  Instant seek_lost_at_;              // Instant{}: not planned yet
  Instant seek_foreign_at_;           // when to dial the next member that may show a foreign chain
  Instant seek_at_;                   // when to dial the next possible witness of epochs that a member has shown
};

}  // namespace quorumor
