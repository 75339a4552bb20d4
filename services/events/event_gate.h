// The last step of an event or a query: it decides whether this node's application gets it. An event that is held back
// here is still stored, passed on and recorded as delivered, so the decision changes nothing for other members.
//
// Rules:
// * A reserved name (event_rules.h) never reaches the application as an event or a query. kClonedName is reported as
//   Event::member_cloned. Other reserved events go to the federation service, which drops unknown ones.
// * An event for another zone is dropped, and so is one whose signature is void (services/access/rights.h).
// * Any other name must pass the node's EventRules and its [[allow]] rules. Refusals are counted.
// * The node itself answers each query that the application does not get, so that the asker does not wait for it.
// * Events and messages continue to the inbox (inbox.h). Queries go straight to the application.
#pragma once

#include "membership/parts/needs.h"
#include "services/access/access.h"
#include "services/events/event_rules.h"
#include "services/events/inbox.h"

#include <functional>
#include <utility>

namespace quorumor {

class Forwarding;

class EventGate {
 public:
  using Needs = quorumor::Needs<ReadsSelf, UsesOutputs>;

  EventGate(const Needs& needs, Access& rules_holder, Inbox& next) : access(rules_holder), inbox(next), s_(needs) {}

  // True if the application gets it, and no handler of the agent refuses its sender (Access::may_run_handlers).
  // An event with several signers, or from another pool, needs its `record`.
  bool deliver(Delivery event, DeliveryRecord record = {});
  std::uint64_t refused() const noexcept { return refused_; }

  Access& access;
  Inbox& inbox;
  // These are set before the first event arrives (node/core/own_events.h).
  EventRules rules;
  std::function<void(const Delivery& query)> answer_itself;
  std::function<void(const Delivery& query)> answer_refused;  // by an [[allow]] rule
  Forwarding* forwarding = nullptr;                           // null without the federation service

 private:
  void handle_internally(Delivery event);

  Needs s_;
  std::uint64_t refused_ = 0;
};

}  // namespace quorumor
