// Builds this side's part of a session, one chunk at a time (docs/protocol/gossip.md, "Syncs"). The order is
// revocations, ring, members, differences, accusations, events. So the peer knows the revoked members before it gets
// the ring's keys, and each accuser before its accusations. README.md defines the terms.
#pragma once

#include "base/gcra.h"
#include "membership/intake/intake.h"
#include "membership/parts/needs.h"
#include "services/events/event_store.h"
#include "services/sync/reconciliation.h"

#include <set>

namespace quorumor {

// What a session has found out about the differences between its two sides.
struct Comparison {
  // By this value two sides compare their live events. The key is the session's, so nobody can sign two events that
  // have the same digest.
  std::uint64_t event_digest(Bytes record) const { return siphash(tree_key, record); }
  // Accusations are compared in the same list as events. The first digest says "I hold this accusation of the subject",
  // and the second "I hold a death quorum against its present claim".
  std::uint64_t accusation_digest(const Member& subject, const Witness& witness) const;
  std::uint64_t quorum_digest(const Member& subject) const;

  std::optional<Reconciliation> differences;  // set once either side describes its tree
  DigestTree::Key tree_key{};                 // set together with `differences`
  std::vector<std::uint64_t> peer_events;     // the digests of the peer's live events and accusations
  bool is_peer_told = false;                  // the peer has told all that this side lacks, as far as it knows
};

class OwnPart {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsRing, UsesTable, ReadsContacts, ReadsFloors, ReadsVerdicts,
                                ReadsForeign, ReadsProvisional, ReadsSoftware, ReadsQuotas>;

  // `events_sent` limits the rate at which syncs send events to each peer. Requires: the references outlive this
  // object.
  OwnPart(const Needs& needs, const Intake& intake, const EventStore& store, PerMember<Gcra>& events_sent,
          Comparison& comparison, const NodeId& peer)
      : s_(needs), intake_(intake), store_(store), events_sent_(events_sent), comparison_(comparison), peer_(peer) {}

  // Appends what precedes the first chunk. `tells_all`: the peer knows no member but itself. `is_hybrid`: the stream
  // may carry the keys of post-quantum epochs.
  void begin(bool tells_all, bool is_hybrid, ByteVector& out);
  // Appends the next chunk. If it is the last of this turn, returns the message that it ends with: `done` or `over`.
  std::optional<StreamKind> append_chunk(ByteVector& out);
  // The next turn tells the members that have become alive since then.
  void add_newcomers(Instant since);
  std::size_t members_told() const noexcept { return members_told_; }  // other than the two sides

 private:
  bool add_verdicts(StreamMessage& chunk, std::size_t& size);
  void add_members(StreamMessage& chunk, std::size_t& size);
  // True if the member has changed since the comparison. The peer has then just told it, or gossip will.
  bool is_retold(const Member& member) const;
  bool describe(ByteVector& out, std::size_t& size);
  void list_accusations(std::vector<std::uint64_t>& digests) const;
  bool peer_holds(std::uint64_t digest) const;
  // Collects the accusations and events that end this part.
  void sum_up();
  void add_accusations(StreamMessage& chunk, std::size_t& size);
  void add_events(StreamMessage& chunk, std::size_t size);
  StreamKind end_turn(ByteVector& out);

  Needs s_;
  const Intake& intake_;
  const EventStore& store_;
  PerMember<Gcra>& events_sent_;
  Comparison& comparison_;
  NodeId peer_;
  std::size_t verdicts_told_ = 0, members_told_ = 0;
  bool is_ring_told_ = false;
  bool is_hybrid_ = false;
  // The members that are still to be sent, as prefixes of their ids. The next one is at the back.
  std::vector<std::uint64_t> renewed_;  // those with an unused renewal, which the hash tree does not show
  std::vector<std::uint64_t> members_;
  bool describes_ = false;  // this turn describes branches: the peer may still turn out to lack members
  bool asks_ = false;       // this turn needs an answer
  std::optional<std::vector<std::uint64_t>> unlisted_;  // digests of events and accusations, still to be sent
  bool is_summed_up_ = false;                           // accusations and events are being told, or have been
  std::vector<NodeId> accused_;                         // the subjects whose accusations are still to be sent
  std::set<std::uint64_t> accusations_told_;            // by digest of the record; no more than the table holds
  std::vector<EventKey> events_;                        // still to be sent; the next one is at the back
  std::set<NodeId> origins_;                            // whose events have been sent, after a credential if necessary
};

// Appends the answer to a probe: this side's belief of the client, so that a client that is wrong about itself hears
// so, and its epoch. A server without a ring shows that instead: it needs a sync, and has nothing else of use.
void append_probe_answer(const OwnPart::Needs& state, const NodeId& client, ByteVector& out);

}  // namespace quorumor
