// The promises of the leader's lease, in one scope. The applications say for how long they act on a lease.
//
//  * Within an era, no two honest members act at once, and the later one has the higher token.
//  * The same holds across a planned order that `apply` has accepted, unless the former term changes its voters after
//    the view of that node.
//  * The wait that a leader states is as long as the manual says (lease_waits.h), and outlasts the earlier leases of
//  its
//    era. So a short wait is found even if no two jobs happen to overlap.
//  * In any scope, no honest voter agrees to a leader of which it holds a renewal without the role.
//  * After healing, a leader that is in touch with a quorum gets the lease.
#pragma once

#include "services/lease/operations.h"
#include "sim/cast/own_frames.h"
#include "sim/cast/view_watch.h"
#include "sim/check/checker.h"
#include "sim/check/lease_waits.h"

#include <map>

namespace quorumor::sim {

class LeaseChecker final : public Checker {
 public:
  explicit LeaseChecker(GetLease scope)
      : scope_(std::move(scope)), waits_({scope_.role.value_or(""), scope_.zone.value_or("")}) {}
  std::string_view promise() const noexcept override { return "one-lease"; }

  // The leader's application is about to ask, and has just read `status` from its node.
  void on_asking(const Stage& stage, World::Index leader, const api::Lease& status);
  // The member's application acts from now until `until`, in the world's time.
  void on_held(const Stage& stage, World::Index member, std::uint64_t token, Instant until);
  void on_stopped(const Stage& stage, World::Index member);

  void on_phase(const Stage& stage, Phase phase) override;
  void on_event(const Stage& stage, const Recorded& r) override { history_.note(stage, r); }
  void on_action(const Stage& stage, const std::string& what, World::Index node) override;
  void on_delivery(const Stage& stage, World::Index /*from*/, World::Index to, Bytes) override {
    answering_ = to;
    waits_.look(stage.world, to);
  }
  void on_stream_data(const Stage& stage, World::Index to, Bytes) override { waits_.look(stage.world, to); }
  void on_delivered(const Stage&, World::Index, World::Index, Bytes) override { answering_ = World::kNobody; }
  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override;
  void on_second(const Stage& stage) override;
  bool is_waiting(const Stage&) const override { return !lacking_since_.empty(); }

 private:
  struct Held {
    std::uint64_t token = 0;
    Instant until{};
  };

  void check_role(const Stage& stage, World::Index voter, World::Index leader, const std::string& role);
  bool is_exclusive(const Stage& stage, std::uint64_t token, std::uint64_t other) const;

  GetLease scope_;
  LeaseWaits waits_;
  std::map<std::uint32_t, ViewPtr> continued_;  // by the first era of a planned term
  ViewHistory history_;
  std::map<World::Index, Held> held_;  // the latest
  std::map<World::Index, Instant> lacking_since_;
  OwnFrame frame_;
  World::Index answering_ = World::kNobody;
  bool is_healed_ = false;
};

}  // namespace quorumor::sim
