#include "membership/state/way_back.h"

#include "membership/spread/rumor_queue.h"
#include "membership/table/precedence.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_doubt(MemberState state) noexcept {
  return state == MemberState::suspect || state == MemberState::unreachable || state == MemberState::dead;
}

bool is_of_old(const Belief& belief, const Coordinate& at) noexcept {
  if (belief.generation != at.generation) return belief.generation < at.generation;
  return belief.incarnation < at.incarnation;
}

}  // namespace

WayBack::Answer WayBack::on_belief(const Member& peer, const Belief& belief, bool acks, Duration longest) {
  const Coordinate& own = s_.self->core->core.at;
  if (is_of_old(belief, own)) return Answer::core;
  const bool current = belief.generation == own.generation && belief.incarnation == own.incarnation;
  if (!current || !is_doubt(belief.state)) return Answer::nothing;
  if (!s_.self->evidence().witnesses().empty()) {
    self_.refute(longest, &peer);
    return is_of_old(belief, s_.self->core->core.at) ? Answer::core : Answer::nothing;
  }
  if (s_.self->core->core.leaving || s_.silent || !s_.joined) return Answer::core;
  const auto is_noted = [&] {
    return at_ == own &&
           std::any_of(doubters_.begin(), doubters_.end(), [&](const Doubter& d) { return d.peer == peer.id(); });
  };
  const bool was_noted = is_noted();
  if (!repeats(peer.id(), acks)) return !was_noted && is_noted() ? Answer::ask : Answer::core;
  if (s_.now >= next_move_) move(peer, belief.state);
  return Answer::core;
}

// The first time that it says so at this coordinate it is noted.
bool WayBack::repeats(const NodeId& peer, bool acks) {
  const Coordinate& own = s_.self->core->core.at;
  if (at_ != own) doubters_.clear();
  at_ = own;
  const auto found = std::find_if(doubters_.begin(), doubters_.end(), [&](const Doubter& d) { return d.peer == peer; });
  if (found != doubters_.end()) return s_.now >= found->since + (acks ? Duration{1ns} : kRound);
  const auto oldest = std::min_element(doubters_.begin(), doubters_.end(),
                                       [](const Doubter& a, const Doubter& b) { return a.since < b.since; });
  if (doubters_.size() == doubters_.capacity() && s_.now >= oldest->since + kPatience) doubters_.erase(oldest);
  if (doubters_.size() == doubters_.capacity()) return true;
  doubters_.push_back({peer, s_.now});
  return false;
}

void WayBack::move(const Member& peer, MemberState believed) {
  if (moved_at_ && s_.now >= *moved_at_ + kQuiet) pause_ = kPauseLeast;
  moved_at_ = s_.now;
  next_move_ = s_.now + pause_;
  pause_ = std::min<Duration>(pause_ * 2, kPauseMost);
  doubters_.clear();
  ++s_.counters.refutations;
  self_.advance(RumorQueue::Purpose::refutation);
  s_.event(Event::Kind::refuted, *s_.self,
           "believed " + std::string(to_string(believed)) + " by " + std::string(peer.credential->credential.name) +
               " or one of its peers, without an accusation; this is harmless just after a restart");
}

}  // namespace quorumor
