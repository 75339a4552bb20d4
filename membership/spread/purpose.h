// The purpose under which this node queues what another member has signed: `excess` if that member floods, or has used
// most of its budget for this (membership/parts/limits/budgets.h), so that what a flooder may say does not hurry
// everybody's gossip. A claim that ends a doubt is a refutation, whoever has signed it.
#pragma once

#include "membership/parts/needs.h"
#include "membership/spread/rumor_queue.h"

namespace quorumor {

inline RumorQueue::Purpose purpose_of(const Needs<ReadsClock, ReadsSelf, UsesQuotas>& state, const Member& origin,
                                      Channel channel) {
  const Quotas& quotas = state.quotas;
  const bool is_excess =
      &origin != state.self && (quotas.floods(state.now, origin) || quotas.is_nearly_used(state.now, origin, channel));
  return is_excess ? RumorQueue::Purpose::excess : RumorQueue::Purpose::news;
}

}  // namespace quorumor
