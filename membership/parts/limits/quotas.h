// Rate limits for the work that each member causes. defense/quota/member_quotas.h has the rules.
//
// A `Channel` here is the index of one budget (budgets.h), and is unrelated to stream channels. A *flooder* is a member
// that has recently exceeded a budget. A *check* is the verification of one signature.
#pragma once

#include "membership/parts/limits/budgets.h"
#include "membership/table/member_table.h"

namespace quorumor {

class Quotas {
 public:
  // Searches by name, so a service calls it once, in its constructor. Requires: the budget is declared.
  virtual Channel channel_of(const Budget& budget) const noexcept = 0;
  // True if the member may use so much now. Changes nothing.
  virtual bool allows(Instant now, const Member& member, Channel channel, std::uint32_t units = 1) const = 0;
  // Charges the member if it may use so much now, and counts a refusal otherwise.
  virtual bool take(Instant now, const Member& member, Channel channel, std::uint32_t units = 1) = 0;
  // `allows`, with a refusal counted. `is_proven`: the request came in an authenticated frame of the member. Otherwise
  // the refusal does not mark the member as a flooder, because anybody can write its name into an unverified record.
  virtual bool admits(Instant now, const Member& member, Channel channel, std::uint32_t units, bool is_proven) = 0;
  // True if the member has used most of this budget, which an honest member never does.
  virtual bool is_nearly_used(Instant now, const Member& member, Channel channel) const = 0;
  // True if one of the member's own requests was refused lately.
  virtual bool floods(Instant now, const Member& member) const = 0;
  // The same without refused pings. Liars can make an honest observer exceed that budget with hints.
  virtual bool floods_by_choice(Instant now, const Member& member) const = 0;
  // True while members together are refused more often than honest members would be.
  virtual bool is_flooded(Instant now) const = 0;
  // True while any peer may have any record verified.
  virtual bool has_spare_checks(Instant now) const = 0;
  // True if the budget covers all signature checks of one more record from `peer`.
  // An urgent record is an order of the authority, or a claim of a member that is accused or not live. It may use the
  // last quarter of the budget that all peers share, and the peer's own budget cannot refuse it.
  virtual bool may_verify(Instant now, const Member& peer, bool is_urgent) = 0;
  virtual void note_verified(Instant now, const Member& peer, std::uint32_t checks) = 0;
  // The present figures of the cluster by which budgets are scaled (budgets.h).
  virtual Crowd crowd() const noexcept = 0;
  // True in experiments without rate limits.
  virtual bool is_lifted() const noexcept = 0;

 protected:
  ~Quotas() = default;
};

}  // namespace quorumor
