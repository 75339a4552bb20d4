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

// Changes when a member departs, is forgotten, or gets a later process or credential. 0 if no member has departed.
std::uint64_t DepartedStates::hash_of_departed_members() const noexcept {
  std::uint64_t sum = 0;
  for (const Member* const member : s_.table.all()) {
    if (!is_departed(*member)) continue;
    sum += load_le<std::uint64_t>(member->id().data()) + member->core->core.at.generation.value +
           member->newest_serial().value;
  }
  return sum;
}

void DepartedStates::on_digest(const Member& sender, std::uint64_t theirs) {
  candidates_.erase(sender.id());
  if (theirs == 0) return;  // the sender holds nothing to ask for
  const std::uint64_t own = digest();
  if (theirs == own) return;
  const std::uint64_t members_hash = hash_of_departed_members();
  ByteArray<16> digests{};
  store_le(digests.data(), own);
  store_le(digests.data() + 8, theirs);
  // The digests are hashed as SipHash's key, with an empty message.
  const DifferenceHash difference = members_hash + siphash(digests, {});
  if (members_hash == 0 || difference == peers_[sender].exhausted) return;
  if (candidates_.empty()) request_at_ = std::max(request_at_, s_.now + kRequestDelay);
  candidates_.emplace(sender.id(), Candidate{theirs, difference});
}

void DepartedStates::on_missing_claim(const NodeId& owner) {
  const Member* const member = s_.table.find(owner);
  if (member == nullptr || !is_departed(*member) || missing_claims_.size() == missing_claims_.capacity()) return;
  // A want for a claim names only the member. The last field is for other kinds of record.
  missing_claims_.push_back({RumorKind::core, owner, /*coordinate=*/0});
}

void DepartedStates::on_answer_end(const Member& peer, bool is_complete) {
  const DifferenceHash asked = peers_[peer].in_request;
  if (asked == kNoDifference) return;
  request_at_ = s_.now + kRequestDelay;
  if (!missing_claims_.empty()) {
    // If the pacer holds the request back, a later comparison must find these claims again.
    is_complete = is_complete && sender_.pacer().allows(peer, MessageKind::want);
    Message& question = sender_.blank(MessageKind::want);
    question.wants = std::exchange(missing_claims_, {});
    sender_.send(*s_.table.find(peer.id()), question, Sender::bare());
  }
  peers_.own(peer) = is_complete ? Peer{.last_answered = asked, .exhausted = peers_[peer].last_answered} : Peer{};
}

void DepartedStates::on_returned(const Member& member) {
  if (peers_[member].last_answered != kNoDifference) peers_.own(member) = {};
}

std::optional<Instant> DepartedStates::next_deadline() const noexcept {
  if (candidates_.empty() || !s_.joined) return std::nullopt;
  return std::max(request_at_, request_limit_.ready_at(kRequestRate, /*units=*/1));
}

void DepartedStates::on_timer() {
  const auto due = next_deadline();
  if (!due || s_.now < *due) return;
  request_at_ = s_.now + kRequestDelay;
  // An earlier answer may have ended some of the differences.
  if (const std::uint64_t own = digest(); own != 0)
    std::erase_if(candidates_, [own](const auto& entry) { return entry.second.digest == own; });
  if (candidates_.empty()) return;
  const auto index = static_cast<std::ptrdiff_t>(s_.secret_rng.below(candidates_.size()));
  const auto drawn = candidates_.extract(std::next(candidates_.begin(), index));
  if (!ask(*s_.table.find(drawn.key()), drawn.mapped().difference)) return;
  request_at_ = s_.now + kAnswerWait;
  request_limit_.take(s_.now, kRequestRate);
  ++counters_["state_reconciliations"];
}

// Returns true if a request was sent. If one request cannot list all departed members, it lists a random part of them,
// and its answer does not count towards the two that exhaust a difference.
bool DepartedStates::ask(const Member& peer, DifferenceHash difference) {
  std::vector<StateHolding> holdings;
  for (const Member* const member : s_.table.all()) {
    if (is_departed(*member)) holdings.push_back(store_.holding(member->id()));
  }
  const bool lists_all = holdings.size() <= StateRequest::kHoldingsMax;
  while (holdings.size() > StateRequest::kHoldingsMax) {
    holdings[static_cast<std::size_t>(s_.secret_rng.below(holdings.size()))] = holdings.back();
    holdings.pop_back();
  }
  std::ranges::sort(holdings, {}, &StateHolding::owner);
  if (holdings.empty() || requests_.send(peer, /*buckets=*/{}, std::move(holdings)) != StateRequests::Sent::yes)
    return false;
  peers_.own(peer).in_request = lists_all ? difference : kNoDifference;
  return true;
}

}  // namespace quorumor
