#include "services/state/state_pulls.h"

#include "membership/parts/peers/sampler.h"

#include <algorithm>

namespace quorumor {

const StatePulls::Pull* StatePulls::find(const NodeId& owner) const noexcept {
  const auto found = pulls_.find(owner);
  return found != pulls_.end() ? &found->second : nullptr;
}

void StatePulls::want(const SignedHead& head, const NodeId* from, bool is_rumor) {
  const auto [found, is_new] = pulls_.try_emplace(head.head.owner);
  Pull& pull = found->second;
  if (is_new) due_ = pull.due = s_.now;
  if (pull.wanted.rank < head.rank) pull.wanted = head;
  if (from == nullptr) return;
  if (is_rumor && !pull.rumor_from) pull.rumor_from = *from;
  const bool is_listed = std::ranges::find(pull.forwarders, *from) != pull.forwarders.end();
  if (!is_listed && pull.forwarders.size() < kForwardersMax) pull.forwarders.push_back(*from);
}

void StatePulls::on_mismatch(const NodeId& owner, const NodeId& source) {
  const auto found = pulls_.find(owner);
  if (found == pulls_.end() || found->second.needs_all_entries) return;
  found->second.needs_all_entries = true;
  found->second.keeps_source = found->second.source == source;
}

void StatePulls::on_applied(const NodeId& owner) {
  const auto found = pulls_.find(owner);
  if (found == pulls_.end()) return;
  Pull& pull = found->second;
  const StateRank held = store_.rank(owner);
  if (held >= pull.wanted.rank) return drop(owner);
  pull.needs_all_entries = false;
  if (!pull.requested_rank || held < *pull.requested_rank) return;
  // The source has delivered what it was asked for, so it probably has the newer head too. The count starts anew.
  pull.keeps_source = true;
  pull.has_asked_owner = false;
  pull.sources_tried = 1;
}

void StatePulls::on_answer_end(const NodeId& peer) {
  for (auto& [owner, pull] : pulls_) {
    if (pull.source != peer) continue;
    due_ = s_.now;
    if (!pull.requested_rank) continue;  // the source was busy with another request, and can be asked now
    pull.keeps_source ? set_source(pull, peer) : give_up_source(pull);
  }
}

void StatePulls::drop_if_invalid(const Member& owner) {
  const Pull* const pull = find(owner.id());
  if (pull != nullptr && !store_.is_valid(owner, pull->wanted)) drop(owner.id());
}

void StatePulls::set_source(Pull& pull, const NodeId& source) const {
  // Each further source gets more time, in case the network is slow and the sources are not at fault.
  const auto periods = static_cast<Duration::rep>(pull.sources_tried + pull.wanted.head.size / kBytesPerPeriod);
  pull.source = source;
  pull.requested_rank.reset();
  pull.keeps_source = false;
  pull.due = s_.now + periods * s_.config.probe_interval;
}

void StatePulls::give_up_source(Pull& pull) const {
  const bool knows_another = pull.forwarders_asked < pull.forwarders.size() || !pull.has_asked_owner;
  pull.source.reset();
  pull.requested_rank.reset();
  pull.due = knows_another ? s_.now : s_.now + kRandomPause;
}

void StatePulls::next_source(Pull& pull) {
  ++pull.sources_tried;
  const NodeId owner = pull.wanted.head.owner;
  if (pull.forwarders_asked < pull.forwarders.size()) {
    const NodeId forwarder = pull.forwarders[pull.forwarders_asked++];
    if (forwarder == owner) pull.has_asked_owner = true;
    return set_source(pull, forwarder);
  }
  if (!std::exchange(pull.has_asked_owner, true)) return set_source(pull, owner);
  const Member* const drawn = s_.sampler.draw_one(s_.table.all(), [this](const Member& m) { return is_peer(s_, m); });
  drawn != nullptr ? set_source(pull, drawn->id()) : give_up_source(pull);
}

// Sends one request for all these pulls. If the source is busy, they wait for the end of its present answer.
void StatePulls::ask(const NodeId& source, std::span<Pull* const> pulls) {
  std::vector<StateHolding> holdings;
  for (const Pull* const pull : pulls) {
    holdings.push_back(store_.holding(pull->wanted.head.owner));
    if (pull->needs_all_entries) holdings.back().after = 0;
  }
  const Member* const peer = s_.table.find(source);
  const auto sent =
      peer != nullptr ? requests_.send(*peer, /*buckets=*/{}, std::move(holdings)) : StateRequests::Sent::failed;
  if (sent == StateRequests::Sent::yes) ++counters_["state_pulls"];
  for (Pull* const pull : pulls) {
    if (sent == StateRequests::Sent::yes) pull->requested_rank = pull->wanted.rank;
    if (sent == StateRequests::Sent::failed) give_up_source(*pull);
  }
}

void StatePulls::on_timer() {
  if (!due_ || s_.now < *due_) return;
  std::erase_if(pulls_,
                [this](const auto& e) { return s_.now >= e.second.due && e.second.sources_tried >= kSourcesMax; });
  std::map<NodeId, std::vector<Pull*>> by_source;
  for (auto& [owner, pull] : pulls_) {
    if (s_.now >= pull.due) next_source(pull);
    if (!pull.source || pull.requested_rank) continue;
    std::vector<Pull*>& batch = by_source[*pull.source];
    if (batch.size() < StateRequest::kHoldingsMax) batch.push_back(&pull);
  }
  for (const auto& [source, batch] : by_source) ask(source, batch);
  due_.reset();
  for (const auto& [owner, pull] : pulls_) keep_earlier(due_, pull.due);
}

}  // namespace quorumor
