// Application events: each is signed by its origin and delivered once at every member that is reachable during its TTL.
// The signature proves only that the origin sent the event. For events that need several signers see quorum_events.h.
//
// An event is valid by its signature and its time alone. It does not depend on the origin's present claim, so it
// survives the origin's restart, leave or death. This class signs and verifies events. Its neighbours hold them
// (event_store.h), find missing ones (event_gaps.h, event_repair.h), order them (event_sequencer.h), record their
// delivery (deliveries.h) and report their loss (missed_events.h). Holding and delivering are separate: a restarted
// node holds an event again for others without delivering it again.
//
// Checks, cheapest first: layout, the origin's credential, the store, time, the payload's digest, room and rate limits,
// then the signature. Nothing changes before the signature is verified, so only the origin can use up its limits.
// The result `refused` is for events that no honest member passes on. `known` is for all others that are not taken.
//
// Time: a member takes an event if its clock is within [at - kSkew, at + ttl + kSkew]; also see kStepGrace.
//
// Rate limits for each origin. A deferred event is not recorded anywhere, so gap repair or a sync brings it again.
// * All events: budgets::event_backlog. Its burst covers what an honest origin can send in the longest TTL, so a member
//   that returns takes the whole backlog at once.
// * Fresh events, sent within the last kSkew: budgets::events. The origin's own node allows less (budgets::own_events).
//   An origin that itself brings fresh events above this limit floods. This node then stops passing on its events,
//   holds only the newest EventGaps::kDoubted, and grants it no backlog.
// * Relaying: budgets::events again, for fresh and old events together. Beyond it an event is delivered and held, but
//   not passed on.
//
// A trusted origin has higher limits, and any other also has a share of bytes (event_rates.h).
//
// Events travel along the broadcast tree (services/broadcast).
#pragma once

#include "membership/parts/service.h"
#include "membership/spread/zones.h"
#include "membership/state/self_claim.h"
#include "membership/table/snapshot.h"
#include "services/broadcast/broadcast.h"
#include "services/events/absence_check.h"
#include "services/events/counters.h"
#include "services/events/event_handover.h"
#include "services/events/event_rates.h"
#include "services/events/event_repair.h"
#include "services/events/event_sequencer.h"

namespace quorumor {

class Events final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::chrono::milliseconds kSkew = EventStore::kSkew;
  static constexpr std::uint64_t kReissueAfter = 256;  // own records, until the own core is re-issued
  static constexpr std::size_t kDirectMost = 128;      // members that an asker tells itself (queries.h)
  static constexpr Duration kWarnAgain = 10s;          // between two signature checks of events from the future
  static constexpr Duration kStepGrace = 30s;          // for events in flight when the wall clock is set back
  static constexpr Rate kLossNotices{1, 10s, 4};       // liars can cause any number of losses

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsGeneration, ReadsSelf,
                                ReadsRing, UsesTable, ReadsFloors, ReadsVerdicts, UsesCounters, UsesNextEvent,
                                ReadsJoined, ReadsRejoins, ReadsLeaving, ReadsSilent, ReadsLive, UsesSnapshot,
                                UsesOutputs, UsesEffects, UsesOldKey, UsesQuotas, UsesPolicy, ReadsServices>;

  explicit Events(const ServiceHost& host);

  // The error that prevents a broadcast now; nullopt if there is none.
  std::optional<BroadcastError> check(std::string_view name, std::size_t payload, std::chrono::milliseconds ttl,
                                      EventPolicy policy = EventPolicy::origin_signed,
                                      std::string_view zone = {}) const;
  // Signs and queues the event, and delivers it to this node's application too; re-issues the own core every
  // kReissueAfter. Requires: `check` returns nullopt.
  void broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                 EventPolicy policy = EventPolicy::origin_signed);
  // The same without a copy of a large payload. With `zone`, only the members of that zone deliver the event.
  // Returns the manifest, if the payload travels under one.
  std::optional<Manifest> broadcast_payload(std::string_view name, const Payload& payload,
                                            std::chrono::milliseconds ttl, EventPolicy policy,
                                            std::string_view zone = {});

  // The outbox signs an event, and sends it once it is on disk. It checks the rates itself.
  struct Signed {
    EventHeader header{};
    ByteVector record{}, payload{};
    std::optional<Manifest> manifest{};  // if `sign_payload` has published the payload

    Rumor rumor() const noexcept { return {RumorKind::event, record, payload}; }
  };
  bool can_sign(EventPolicy policy) const;
  // These are empty if payload_memory has no room. `events`: how many the payload holds.
  std::optional<Manifest> publish(const Payload& payload, std::chrono::milliseconds ttl, std::size_t events = 1);
  std::optional<Signed> sign_payload(std::string_view name, const Payload& payload, std::chrono::milliseconds ttl,
                                     EventPolicy policy, std::string_view zone);
  Signed sign(std::string_view name, Bytes payload, bool is_large, std::chrono::milliseconds ttl, EventPolicy policy);
  void send(const Signed& event);
  // Gets each event of this node when it is signed, except queries. The outbox sets it (outbox.h).
  std::function<void(const Rumor& event)> on_signed;

  IntakeResult on_rumor(RumorOffer& offer) override;
  void on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) override;
  void on_member(const Member& member) override { cursors.on_member(member); }
  void on_credential(Member& member, bool /*is_restored*/) override { absence_.on_listed(member); }
  void on_restart(const Member& member) override;
  void on_term(const Succession& succession) override;
  void on_erase(const Member& member) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_awaited_frame(const Member& sender, const Message& message) override;
  void fill_ack(Message& ack) const override { ack.event_summary = store.summary(); }
  bool needs_all_members() const noexcept override;  // while this node holds an event of its own
  void on_ring() override { quorum.on_ring(); }
  void on_effect(const Effect& effect) override;
  bool delays_leave(LeaveStep step) const noexcept override {
    return step == LeaveStep::claim && handover_.unconfirmed() > 0;
  }
  void hand_over(Heirs heirs) override { handover_.hand_over(heirs); }
  void on_leave_step(LeaveStep step) override;
  void on_timer() override;
  void on_call_end() override;
  std::optional<Instant> next_deadline() const override;

  // An event of the origin's current generation. The record is empty if the event is not held. Views are valid until
  // the next non-const call.
  Rumor find(const NodeId& origin, Sequence sequence) const;

  // Delivers a held question of an earlier generation, once its origin has said that it still waits (queries.h).
  void deliver_question(const EventKey& key);

  // Call once at the start, after the snapshot's members are restored.
  void restore(const Snapshot& snapshot);
  bool may_owe_notice_of(const Member& member) const { return absence_.may_owe_notice_of(member); }
  // What the former processes have sent. Requires: `restore` has run.
  const FormerEvents& former_events() const noexcept { return former_events_; }
  // Holds an event of an earlier process again. Returns nullptr if it has ended or is invalid.
  const EventStore::Held* restore_own(const EventSnapshot::Own& own);
  // Everything that a restart needs, or only what has changed since note_written.
  EventSnapshot save(bool all) const;
  void note_written();
  bool is_unwritten() const noexcept { return deliveries.is_unwritten(); }

  EventGate gate;
  EventStore store;
  EventRates rates;
  Deliveries deliveries;
  Inbox inbox;
  EventGaps gaps;
  LargeEvents large;
  QuorumEvents quorum;
  CosignedEvents cosigned;
  MissedEvents missed;
  EventCursors cursors;
  EventSequencer order;

 private:
  using Signer = Shared<HeldCredential>;

  bool is_excess(const HeldCredential& signer, const Member* origin) const;
  void withdraw(const NodeId& origin);
  void on_payload(const EventKey& key);
  void on_payload_lost(const EventKey& key);
  void report_undeliverable(const EventKey& key);
  bool gather(Delivery& delivery);
  void keep_payload(const EventKey& key);
  void resume_own();
  void release(Delivery delivery);
  IntakeResult admit_forgotten(const EventHeader& event, RumorOffer& offer);
  IntakeResult judge(const EventHeader& event, const Signer& signer, const Member* origin, const Rumor& rumor,
                     bool is_by_origin);
  IntakeResult meet_again(const EventHeader& event, const Signer& signer, const Rumor& held, const Rumor& rumor);
  bool in_time(const EventHeader& event) const noexcept;
  bool is_fresh(const EventHeader& event) const noexcept { return event.at + kSkew >= s_.wall_now(); }
  bool is_delivered(const EventHeader& event) const noexcept;
  bool is_within_limits(const EventHeader& event, const Member* origin, bool is_by_origin);
  void meet_future(const EventHeader& event, const Member& origin, const Rumor& rumor, bool is_by_origin);
  void apply(const EventHeader& event, const Signer& signer, Member* origin, const RumorOffer& offer);
  void pass_on(const EventHeader& event, const Member& origin, const Rumor& rumor, const NodeId* from);
  void deliver(const EventHeader& event, Member* origin);
  void continue_after(EventPosition last);
  void restore_windows(const std::vector<SnapshotWindow>& windows);

  Needs s_;
  Channel budget_;
  EventCounters counters_;
  SelfClaim& self_;
  Broadcast& tree_;
  Payloads& payloads_;
  const Zones& zones_;
  EventRepair repair_{s_, store};
  EventRepair far_repair_{s_, store};  // for acks from other zones, so that liars in this zone cannot pause it
  EventHandover handover_;
  AbsenceCheck absence_;
  Gcra loss_notices_;
  bool has_restored_own_ = false;      // until resume_own
  Sequence core_names_;                // the next event, as the own core states it
  std::uint64_t sent_since_core_ = 0;  // records
  EventPosition own_restored_;         // the last event of the former processes
  FormerEvents former_events_;
  Instant warn_at_;
  WallTime highest_reading_;  // of the wall clock; counts until `reading_expires_at_`
  Instant reading_expires_at_;
};

}  // namespace quorumor
