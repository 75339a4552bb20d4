// How the core is composed: the parts of a node, and the machines that share them. Private to this directory.
// Exceptions: the simulator's adversaries, the tests that play them, and the simulator's checkers (which only read) use
// CoreAccess, because a lying member can change its own node at will. Nothing else includes this.
#pragma once

#include "membership/spread/gossiper.h"
#include "membership/state/reaper.h"
#include "membership/state/session_renewal.h"
#include "membership/streams/channels.h"
#include "membership/streams/visits.h"
#include "node/core/member_writer.h"
#include "node/core/own_events.h"
#include "node/core/parts.h"
#include "node/core/receiver.h"
#include "services/events/queries.h"
#include "services/joining/joiner.h"
#include "services/joining/roll_call.h"
#include "services/joining/second_look.h"
#include "services/keys/key_service.h"
#include "services/keys/keymaster/keymaster.h"
#include "services/keys/retirement_probes.h"
#include "services/renewal/courier.h"
#include "services/revocation/revocations.h"
#include "services/succession/term_courier.h"

namespace quorumor {

struct NodeCore::Impl {
  Impl(CoreOptions&& options, const Config& config, Instant now, WallTime wall)
      : state(std::move(options), config, now, wall) {}

  NodeParts state;
  // The machines, in order of dependency. Add a new one to `each` too.
  SelfClaim self{state};
  OwnRenewal renewal{state, self};
  Transitions transitions{state};
  SessionRenewal session_renewal{state, self, transitions};
  Reaper reaper{state};
  Sender sender{state};
  DeclaredServices services{state, self, transitions, sender};
  Epochs epochs{state, transitions};
  LateClaims late{state, sender};
  Intake intake{state, self, renewal, transitions, late};
  KeyExchange keys{state, sender};
  KeyService key_service{state, epochs, keys, sender};
  FrameIntake frames{state, reaper, sender, intake};
  Connections connections{state, intake};
  Visits visits{state, connections};
  Channels channels{state, connections};
  Sessions sessions{state, connections, reaper, intake, frames};
  Probes probes{state, transitions, sender, sessions};
  OwnLeave leave{state, self, probes};
  HolderPoll poll{state, probes};
  RetirementProbes retirement_probes{state, epochs, probes};
  OwnAnnouncements own{state, epochs};
  Keymaster keymaster{state, self, own, poll, transitions};
  ProbeCycle probe_cycle{state, sender, probes, transitions};
  Accuser accuser{state, intake};
  Watch watch{state, sender, probes, probe_cycle, accuser, transitions, intake};
  Gossiper gossiper{state, sender};
  Relayer relayer{state, sender, frames, probes};
  Network network{state, state.reach, self, sender, connections, channels};
  Receiver receiver{state, sender, frames, probes, leave, relayer, watch, network};
  Anchors anchors{state};
  Joiner joiner{state, sessions, probe_cycle, frames, anchors};
  RollCall roll_call{state, sessions};
  RenewalCourier courier{state, intake, connections, sessions};
  SecondLook second_look{state, frames, probes};
  OwnEvents own_events{state, self, probes};
  TermCourier term_courier{state, connections, sessions, joiner};

  // Visits all the machines in turn. The core calls those of these functions that a machine has: on_timer,
  // next_deadline, on_gap, on_ring, on_term, on_erase, on_sync_ended, and on_effect for each kind of effect. Services
  // are reached through `services`.
  template <class Self, class Act>
  static void each(Self& i, const Act& act) {
    const auto visit = [&act](auto&... machine) { (act(machine), ...); };
    // A leave voids this node's accusations, so it comes before the deaths that would rest on them.
    visit(i.self, i.renewal, i.leave, i.transitions, i.session_renewal, i.reaper, i.sender, i.services, i.epochs,
          i.late, i.intake, i.keys, i.frames, i.connections, i.channels, i.sessions, i.probes, i.poll,
          i.retirement_probes, i.own, i.keymaster, i.probe_cycle, i.accuser, i.watch, i.gossiper, i.relayer, i.receiver,
          i.anchors, i.joiner, i.roll_call, i.courier, i.second_look, i.own_events, i.term_courier);
  }

  Revocations& revocations = state.services.get<Revocations>();
  Events& events = state.services.get<Events>();
  Terms& terms = state.services.get<Terms>();
  EventStore& event_store = events.store;
  Deliveries& deliveries = events.deliveries;
  EventGaps& gaps = events.gaps;
  QuorumEvents& quorum_events = events.quorum;
  EventSequencer& order = events.order;
  Queries& queries = state.services.get<Queries>();
  std::optional<Instant> due;      // when on_timer should be called next, as of the last call
  std::uint64_t ring_told = 0;     // the version that the machines were told of
  std::uint64_t ring_written = 0;  // the version on disk
  bool is_first_epoch = false;     // this call created the cluster's first epoch, which is not on disk yet
  bool writes_term_epoch = false;  // the same for a later term, until the result of the write
  Instant snapshot_at;
  MemberWriter writer{state.table};
  bool writes_snapshots = true;  // false for a simulated node without a disk: n snapshots of n * 600 bytes
  Duration overdue_for{};        // how long on_timer has been due; other calls do not end that

  void begin(Instant now);
  void start();
  void on_gap(Duration delay);
  void forget_silence();
  void begin_first_epoch(const ClusterParameters& parameters, std::uint32_t census);
  // term_change.cpp. A node that its term has stopped, or that holds an order for a later one, asks before it starts.
  bool must_ask_for_term() const;
  void ask_for_term();
  void stop_asking_for_term();
  void enter_term(const Succession& succession);
  void keep_listed_members(const Succession& succession);
  void count_only_listed(const Succession& succession);
  void begin_term_epoch();
  void on_term_epoch_written(bool on_disk);
  void carry_over(Snapshot& snapshot);
  // The only way to remove a member from the table. The machines drop what they hold about the member. The authority's
  // verdicts on its id stay, and so does the mark of its link (wire/links.h): if the member returns, captured frames do
  // not open. Requires: a member other than this node; none of its frames is being answered.
  void erase(Member& member);
  // Erases the member and keeps its newest claim as a floor. The same requirements.
  void forget(Member& member);
  std::span<const Output> end();
  void settle();
  bool tell_ring();
  void note_due();
  Instant snapshot_due() const noexcept;
  void persist();
  void on_written(Persist::What what, bool on_disk);
  Snapshot snapshot() const;  // member_writer.cpp, as the next five
  ByteVector next_members();
  Snapshot snapshot_head() const;
  std::optional<SnapshotRecord::Gone> stored_as_gone(const Member& member) const;
  std::uint64_t hash_of(const Member& member) const;
  void remember(const Member& member, Snapshot& in) const;
  void remember_renewal(const Member& member, Snapshot& in) const;
  std::optional<Instant> earliest() const;
};

struct CoreAccess {
  using Impl = NodeCore::Impl;
  static NodeCore::Impl& impl(NodeCore& core) noexcept { return *core.impl_; }
  static const NodeCore::Impl& impl(const NodeCore& core) noexcept { return *core.impl_; }
};

}  // namespace quorumor
