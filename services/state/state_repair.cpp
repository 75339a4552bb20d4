#include "services/state/state_repair.h"

#include "membership/spread/sender.h"

#include <algorithm>

namespace quorumor {

// --- summaries ---

StateSummary StateRepair::summary(std::uint64_t salt) const {
  StateSummary out{salt};
  for (const auto& [owner, held] : store_.all()) {
    if (store_.is_compared(owner)) out.add(owner, held.rank);
  }
  return out;
}

void StateRepair::send_summary(const NodeId& to) {
  Member* const member = store_.all().empty() ? nullptr : s_.table.find(to);
  if (member == nullptr || member == s_.self || s_.leaving) return;
  StateSummary own = summary(s_.public_rng.next_u64());
  own.departed = departed_.digest();
  const EncodedStateSummary payload = encode_state_summary(own);
  Message& message = sender_.blank(kStateMessage);
  message.payload = payload.bytes();
  sender_.send(*member, message, Sender::bare());
}

void StateRepair::on_returned(const Member& member) {
  if (!store_.all().empty()) peers_.own(member).awaits_summary = true;
}

void StateRepair::on_frame(Member& sender) {
  if (!peers_[sender].awaits_summary || !catch_up_limit_.take(s_.now, kCatchUpRate)) return;
  peers_.own(sender).awaits_summary = false;
  send_summary(sender.id());
}

void StateRepair::on_probe_acked(const Member& member) {
  if (!store_.all().empty() && ++acked_probes_ % kProbesPerSummary == 0) send_summary(member.id());
}

MessageResult StateRepair::on_summary(const Member& sender, Bytes payload) {
  const auto theirs = decode_state_summary(payload);
  if (!theirs) return MessageResult::unexpected;
  if (!peers_.own(sender).summary_limit.take(s_.now, kSummaryRate)) return MessageResult::taken;
  const StateSummary own = summary(theirs->salt);
  departed_.on_digest(sender, theirs->departed);
  const std::size_t own_bucket = StateBuckets::of(s_.id());
  if (theirs->hashes[own_bucket] == own.hashes[own_bucket] && store_.is_compared(s_.id())) {
    handover_.on_held(sender, store_.rank(s_.id()));
  }
  const StateBuckets::Set wanted = StateBuckets::compare(own.hashes, theirs->hashes).wanted;
  if (wanted.none()) {
    candidates_.erase(sender.id());
    backoff_.shrink();  // undoes one doubling of the pause
    return MessageResult::taken;
  }
  if (candidates_.empty()) request_at_ = s_.now + kRequestDelay;
  candidates_.insert_or_assign(sender.id(), Candidate{wanted, s_.now});
  return MessageResult::taken;
}

// --- reconciliation ---

// The candidate's buckets without those that have just changed here, which a rumor on its way probably explains. After
// a long time without a request all buckets count, so that one that changes all the time is repaired too.
StateBuckets::Set StateRepair::buckets_to_request(const Candidate& candidate) const noexcept {
  if (!asked_at_ || s_.now >= *asked_at_ + kPauseMax) return candidate.buckets;
  StateBuckets::Set buckets = candidate.buckets;
  for (std::size_t i = 0; i < StateBuckets::kCount; ++i) {
    const auto changed_at = store_.changed_at(i);
    if (changed_at && *changed_at + kRecentChange > candidate.heard_at) buckets[i] = false;
  }
  return buckets;
}

// In a large cluster one request cannot list the heads of all buckets. It then takes the buckets that fit, from a
// random one on.
bool StateRepair::ask(const Member& peer, StateBuckets::Set buckets) {
  const auto first = static_cast<std::size_t>(s_.secret_rng.below(StateBuckets::kCount));
  const StateBuckets::Set chosen = StateBuckets::fitting(store_.all(), buckets, first, StateRequest::kHoldingsMax);
  std::vector<StateHolding> holdings;
  StateBuckets::for_each(store_.all(), chosen, [&](const NodeId& owner, const StateStore::Held& /*held*/) {
    if (holdings.size() < StateRequest::kHoldingsMax) holdings.push_back(store_.holding(owner));
  });
  return requests_.send(peer, chosen, std::move(holdings)) == StateRequests::Sent::yes;
}

void StateRepair::on_applied_from(const NodeId& peer) {
  if (partner_ == peer) has_brought_news_ = true;
}

void StateRepair::on_answer_end(const NodeId& peer) {
  if (partner_ == peer) end_reconciliation();
}

bool StateRepair::may_find_own_head() const noexcept {
  if (has_reconciled_ || store_.find(s_.id()) != nullptr) return false;
  const auto has_own_bucket = [this](const auto& entry) { return entry.second.buckets[StateBuckets::of(s_.id())]; };
  return partner_ || std::ranges::any_of(candidates_, has_own_bucket);
}

void StateRepair::end_reconciliation() {
  has_reconciled_ = true;
  partner_.reset();
  paused_until_ = has_brought_news_ ? s_.now : s_.now + backoff_.next({kPauseMin, kPauseMax});
  if (has_brought_news_) backoff_.reset();
}

std::optional<Instant> StateRepair::next_deadline() const noexcept {
  if (partner_) return paused_until_;
  if (candidates_.empty() || !s_.joined) return std::nullopt;
  return std::max(paused_until_, request_at_);
}

void StateRepair::on_timer() {
  const auto due = next_deadline();
  if (!due || s_.now < *due) return;
  if (partner_) return end_reconciliation();
  std::erase_if(candidates_, [this](const auto& entry) { return buckets_to_request(entry.second).none(); });
  if (candidates_.empty()) return;
  const auto index = static_cast<std::ptrdiff_t>(s_.secret_rng.below(candidates_.size()));
  const auto drawn = candidates_.extract(std::next(candidates_.begin(), index));
  if (!ask(*s_.table.find(drawn.key()), buckets_to_request(drawn.mapped()))) {
    paused_until_ = s_.now + kRequestDelay;
    return;
  }
  ++counters_["state_reconciliations"];
  partner_ = drawn.key();
  has_brought_news_ = false;
  asked_at_ = s_.now;
  paused_until_ = s_.now + kAnswerTimeout;
}

}  // namespace quorumor
