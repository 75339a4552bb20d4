#include "services/state/departed_states.h"
#include "membership/spread/sender.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace quorumor {

bool DepartedStates::is_departed(const Member& member) const noexcept {
  return member.omitted && member.core && member.state != MemberState::evicted && &member != s_.self;
}

std::uint64_t DepartedStates::digest() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& [owner, held] : store_.all()) {
    const Member* const member = s_.table.find(owner);
    if (member != nullptr && is_departed(*member)) sum += held.rank.tag_low;
  }
  return sum;
}

void DepartedStates::on_digest(const Member& sender, std::uint64_t theirs) {
  candidates_.erase(sender.id());
  const bool sends_digest = sender.body && has_all(sender.body->features, kProtocol3);
  if (sends_digest && theirs == 0) return;
  const std::uint64_t own = digest();
  if (sends_digest && theirs == own) return;
  std::uint64_t listed = 0;
  for (const Member* const member : s_.table.all()) {
    if (is_departed(*member))
      listed += load_le<std::uint64_t>(member->id().data()) + member->core->core.at.generation.value;
  }
  ByteArray<16> digests{};
  store_le(digests.data(), own);
  store_le(digests.data() + 8, theirs);
  const std::uint64_t comparison = listed + siphash(digests, {});
  if (listed == 0 || comparison == peers_[sender].settled) return;
  if (candidates_.empty()) settled_at_ = s_.now + kSettle;
  candidates_.emplace(sender.id(), comparison);
}

void DepartedStates::on_orphan(const NodeId& owner) {
  const Member* const member = s_.table.find(owner);
  if (member == nullptr || !is_departed(*member) || missing_claims_.size() == missing_claims_.capacity()) return;
  missing_claims_.push_back({RumorKind::core, owner, 0});
}

void DepartedStates::on_answer_end(const Member& peer, bool is_complete) {
  const std::uint64_t asked = peers_[peer].asked;
  if (asked != 0 && !missing_claims_.empty()) {
    Message& question = sender_.blank(MessageKind::want);
    question.wants = std::exchange(missing_claims_, {});
    sender_.send(*s_.table.find(peer.id()), question, Sender::bare());
  }
  if (asked != 0) peers_.own(peer) = is_complete ? Peer{0, asked, peers_[peer].answered} : Peer{};
}

void DepartedStates::on_returned(const Member& member) {
  if (peers_[member].answered != 0) peers_.own(member) = {};
}

std::optional<Instant> DepartedStates::next_deadline() const noexcept {
  if (candidates_.empty() || !s_.joined) return std::nullopt;
  return std::max(settled_at_, asks_.ready_at(kAsks, 1));
}

void DepartedStates::on_timer() {
  const auto due = next_deadline();
  if (!due || s_.now < *due) return;
  settled_at_ = s_.now + kSettle;
  const auto place = static_cast<std::ptrdiff_t>(s_.secret_rng.below(candidates_.size()));
  const auto drawn = candidates_.extract(std::next(candidates_.begin(), place));
  if (!ask(*s_.table.find(drawn.key()), drawn.mapped())) return;
  asks_.take(s_.now, kAsks);
  ++counters_["state_reconciliations"];
}

// If one request cannot list all departed members, it lists a random part of them, and its answer settles nothing.
bool DepartedStates::ask(const Member& peer, std::uint64_t comparison) {
  std::vector<StateHolding> holdings;
  for (const Member* const member : s_.table.all()) {
    if (is_departed(*member)) holdings.push_back(store_.holding(member->id()));
  }
  const bool is_whole = holdings.size() <= StateRequest::kHoldingsMax;
  while (holdings.size() > StateRequest::kHoldingsMax) {
    holdings[static_cast<std::size_t>(s_.secret_rng.below(holdings.size()))] = holdings.back();
    holdings.pop_back();
  }
  std::ranges::sort(holdings, {}, &StateHolding::owner);
  if (holdings.empty() || requests_.send(peer, {}, std::move(holdings)) != StateRequests::Sent::yes) return false;
  peers_.own(peer).asked = is_whole ? comparison : 0;
  return true;
}

}  // namespace quorumor
