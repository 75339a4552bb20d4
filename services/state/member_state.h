// Member state: keys and values that only their member writes, copied to all members (docs/protocol/data.md).
//
// Terms:
//   owner    the member that writes a state
//   image    one version of a state, with all its entries
//   head     the owner's signed statement of an image's version, size and hash (the *root*)
//   rank     the order of one owner's heads; a node keeps the highest
//   delta    the entries that have changed since some version
//   pull     a request for the delta of a known head
//   summary  short hashes of all heads that a node holds, one for each *bucket* of owners
//   report   to tell this node's applications of a change, in a notice
//
// This is the file to start with: MemberStates passes each hook to the parts named below. The data types are in
// state_image.h, state_change.h and check_results.h, the formats in state_wire.h, and the limits in state_limits.h.
// state_requests.h and state_server.h are the two ends of a request. operations.h has what applications can ask.
//
// The owner signs a head, which commits to all its entries (own_state.h). The head travels along the broadcast tree,
// with its delta if that fits. A node applies and forwards a head only after its copy matches the signed root
// (state_store.h). Without a usable delta it pulls one (state_pulls.h). Anti-entropy brings the rest (state_repair.h,
// departed_states.h). A leave waits until another member holds the newest state (state_handover.h). The
// results of health checks travel with the state (member_checks.h).
//
// The rate limit of an owner applies to rumors. It is charged after the signature check, so a forger cannot use it up.
// It does not apply to answers, because this node sets their pace. So the newest head always arrives.
//
// An attacker can still: show different states of its own to different members until they compare summaries; sign heads
// whose state it never serves, each of which causes StatePulls::kSourcesMax requests; delay a pull by its timeout.
#pragma once

#include "services/state/member_checks.h"
#include "services/state/own_state.h"
#include "services/state/state_change.h"
#include "services/state/state_mark.h"
#include "services/state/state_pulls.h"
#include "services/state/state_repair.h"
#include "services/state/state_server.h"

namespace quorumor {

class Broadcast;

class MemberStates final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit MemberStates(const ServiceHost& host);

  static constexpr std::size_t kOpenChangesMax = 1024;  // changes whose callers wait for the disk

  // See ChangeState and ReadStates in operations.h.
  Fallible<void> change(std::span<const StateChange> changes, Ticket ticket = kNoTicket);
  Fallible<void> check(std::span<const StateChange> changes) const;  // a dry run of `change`
  std::vector<StateView> views(std::string_view member, std::string_view prefix) const;
  bool is_deleted(const NodeId& owner, std::string_view key, const StateMark& mark) const;  // see ReadIsKeyDeleted
  // See SetChecks and ReadChecks.
  Fallible<void> set_checks(const CheckResults& results);
  CheckResults checks(const NodeId& member) const;
  std::size_t keys() const noexcept;  // the number of keys in all members' states
  const OwnState& own() const noexcept { return own_; }
  const StateStore& store() const noexcept { return store_; }

  IntakeResult on_rumor(RumorOffer& offer) override;
  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_member(const Member& member) override;
  void on_credential(Member& member, bool is_restored) override;
  void on_restart(const Member& member) override;
  void on_erase(const Member& member) override;
  void on_name(const Member& member) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_probe_acked(const Member& member, Epoch under) override;
  Reading on_channel_message(const Member& peer, Bytes bytes) override;
  void on_channel_room(const Member& peer) override { server_.resume(peer); }
  void on_channel_closed(const NodeId& peer) override;
  void on_start() override;
  bool delays_leave(LeaveStep step) const noexcept override {
    return step == LeaveStep::claim && (handover_.is_unconfirmed() || repair_.may_find_own_head());
  }
  void hand_over(Heirs heirs) override;
  void on_leave_step(LeaveStep step) override;
  void on_call_end() override;
  void on_effect(const Effect& effect) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;
  void on_written(bool on_disk) override;

 private:
  IntakeResult on_verified_rumor(const SignedHead& head, Bytes delta, const NodeId* from);
  void on_answered_state(const Member& peer, const StateRequests::Step& step);
  StateStore::Applied apply(const SignedHead& head, Bytes delta, std::optional<NodeId> rumor_from);
  bool spread(const NodeId& owner, const NodeId* from);
  void charge_for_size(const Member& owner, std::size_t changed_bytes);
  void publish();
  void answer_finished_changes();
  void revalidate(const Member& owner);
  void review_access(const Member& owner);
  void end_answer(const NodeId& peer, bool is_complete = false);

  Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsFloors, ReadsVerdicts, ReadsLeaving, UsesQuotas, UsesOutputs> s_;
  Channel budget_;  // the rate limit for each owner's heads
  Broadcast& broadcast_;
  const Access& access_;
  StateStore store_;
  OwnState own_;
  StateServer server_;
  StateRequests requests_;
  StatePulls pulls_;
  DepartedStates departed_;
  StateHandover handover_;
  StateRepair repair_;
  MemberChecks checks_;
  struct OpenChange {
    Ticket ticket;
    std::uint64_t version;  // of the image that has the change
  };
  std::vector<OpenChange> open_changes_;  // they wait for the disk
  Access::Version reviewed_access_{};     // the version of the access rules that the reported keys reflect
  bool has_started_ = false;              // this node's own keys have been reported
};

}  // namespace quorumor
