#include "services/views/agreement/agreement.h"

#include "base/assert.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace quorumor::agreement {
namespace {

// These waits are in units of the timeout T (agreement.h).
// Voters enter a round up to T and two message delays apart, so they wait 2 T for the proposal.
// A voter may lock T after the precommit timer of another has started, and shares its quorum T later. The next
// proposer must have that quorum, or liars could hide a new lock from it in every round.
constexpr int kProposeWait = 2;
constexpr int kPrecommitWait = 3;
constexpr unsigned kRepeatDoublingsMax = 3;

std::pair<Round, Phase> step_of(const Vote& vote) { return {vote.round, vote.phase}; }

bool is_due(const std::optional<Instant>& timer, Instant now) { return timer && *timer <= now; }

template <class T>
bool is_of_round(const std::optional<T>& item, Round round) {
  return item && item->round == round;
}

}  // namespace

Agreement::Agreement(const Settings& settings, const Durable& stored)
    : settings_(settings), state_(stored), stored_(stored), votes_(settings.voters) {
  QUORUMOR_ASSERT(settings.self < settings.voters);
  QUORUMOR_ASSERT(settings.liars < settings.quorum && settings.quorum <= settings.voters);
  QUORUMOR_ASSERT(settings.timeout > 0s && settings.timeout_growth > 0s && settings.timeout_max > 0s);
  if (stored.proposal) on_proposal(*stored.proposal);
  for (std::optional<Vote>* own : {&state_.prevote, &state_.precommit}) {
    if (!*own) continue;
    (*own)->voter = settings.self;
    record_vote(**own);
  }
}

// A proposal or a prevote for a value has arrived. It is late if this voter has already voted nil in the step that the
// message could have changed, or has left that round. `own` is this voter's latest vote in such a step.
void Agreement::note_if_late(Round round, const std::optional<Vote>& own) {
  if (!own || own->round < round || (own->round == round && own->value) || last_late_round_ >= round) return;
  last_late_round_ = round;
  ++late_rounds_;
}

Intake Agreement::on_proposal(const Proposal& proposal) {
  if (proposal.round > last_proposal_round_ && proposal.round <= state_.round + 1) {
    last_proposal_round_ = proposal.round;
    note_if_late(proposal.round, state_.prevote);
  }
  if (decision_ || proposal.round < state_.round || proposal.round - state_.round > 1) return Intake::kIgnored;
  if (proposal.valid_round && *proposal.valid_round >= proposal.round) return Intake::kIgnored;
  for (const Proposal& held : proposals_) {
    if (held.round == proposal.round) return held.value == proposal.value ? Intake::kIgnored : Intake::kContradiction;
  }
  proposals_.push_back(proposal);
  return Intake::kHeld;
}

Intake Agreement::on_vote(const Vote& vote) {
  if (decision_ || vote.voter >= settings_.voters || vote.round > kLastRound) return Intake::kIgnored;
  const Vote* first = find(vote.voter, vote.round, vote.phase);
  if (first != nullptr && first->value != vote.value) return Intake::kContradiction;
  if (vote.voter == settings_.self) return Intake::kIgnored;

  // A voter that prevotes in an old round gets this voter's precommit, to catch up. Precommits get no answer, so two
  // voters cannot answer each other for ever.
  const bool is_behind = vote.phase == Phase::kPrevote && vote.round < state_.round;
  if (is_behind && std::find(behind_.begin(), behind_.end(), vote.voter) == behind_.end()) {
    behind_.push_back(vote.voter);
  }
  if (first != nullptr) return Intake::kIgnored;
  record_vote(vote);
  if (!holds(vote)) return Intake::kIgnored;  // its round is not among those that are kept
  if (vote.phase == Phase::kPrevote && vote.value) note_if_late(vote.round, state_.precommit);
  return Intake::kHeld;
}

Intake Agreement::on_prevote_quorum(const Backed& backed) {
  if (decision_ || backed.round > kLastRound) return Intake::kIgnored;
  if (state_.valid && state_.valid->round >= backed.round) return Intake::kIgnored;
  state_.valid = backed;
  return Intake::kHeld;
}

Actions Agreement::advance(Instant now, Host& host) {
  Actions actions;
  while (!decision_ && apply_next_rule(now, host, actions)) {
  }
  if (decision_) {
    timers_ = {};
    if (!std::exchange(has_reported_decision_, true)) actions.decision = decision_;
  } else if (is_active(host)) {
    repeat(now, actions);
  } else {
    timers_ = {};
    repeat_backoff_.reset();
    busy_rounds_ = 0;
    if (state_.precommit) actions.behind = behind_;
  }
  behind_.clear();
  if (state_ != stored_) actions.store = stored_ = state_;
  return actions;
}

std::optional<Instant> Agreement::next_timeout() const {
  std::optional<Instant> next;
  const auto consider = [&](const std::optional<Instant>& timer) {
    if (timer && (!next || *timer < *next)) next = timer;
  };
  if (!is_of_round(state_.prevote, state_.round)) consider(timers_.propose);
  if (!is_of_round(state_.precommit, state_.round)) consider(timers_.prevote);
  if (state_.round < kLastRound) consider(timers_.precommit);
  consider(timers_.repeat);
  return next;
}

bool Agreement::holds(const Vote& vote) const {
  if (vote.voter >= settings_.voters) return false;
  const Vote* held = find(vote.voter, vote.round, vote.phase);
  return held != nullptr && held->value == vote.value;
}

bool Agreement::needs(const Digest& value) const {
  const auto names = [&](const std::optional<Backed>& backed) { return backed && backed->value == value; };
  return names(state_.locked) || names(state_.valid) || names(decision_) ||
         std::any_of(proposals_.begin(), proposals_.end(), [&](const Proposal& held) { return held.value == value; });
}

// Applies the first rule that changes something. Returns false if there is none.
bool Agreement::apply_next_rule(Instant now, Host& host, Actions& actions) {
  const Round ahead = std::max(round_of_honest_voter(), state_.valid ? state_.valid->round : 0);
  if (ahead > state_.round) {
    enter_round(ahead, actions);
    return true;
  }
  if (!is_of_round(state_.valid, state_.round)) {
    const std::optional<Digest> value = value_with_prevote_quorum();
    if (value && host.judge(*value) != Judgement::kUnusable) state_.valid = Backed{state_.round, *value};
  }
  if (!is_active(host)) return false;
  start_timers(now);
  return try_propose(host, actions) || try_prevote(now, host, actions) || try_precommit(now, actions) ||
         try_next_round(now, actions);
}

bool Agreement::try_propose(Host& host, Actions& actions) {
  const Round round = state_.round;
  if (is_of_round(state_.proposal, round) || is_of_round(state_.prevote, round) || is_of_round(state_.valid, round))
    return false;
  if (host.proposer(round) != settings_.self) return false;
  if (state_.valid) {
    state_.proposal = Proposal{round, state_.valid->value, state_.valid->round};
  } else if (const std::optional<Digest> candidate = host.candidate()) {
    state_.proposal = Proposal{round, *candidate, std::nullopt};
  } else {
    return false;
  }
  actions.proposal = state_.proposal;
  on_proposal(*state_.proposal);
  return true;
}

bool Agreement::try_prevote(Instant now, Host& host, Actions& actions) {
  const Round round = state_.round;
  if (is_of_round(state_.prevote, round)) return false;
  std::optional<Digest> value;
  for (const Proposal& proposal : proposals_) {
    if (proposal.round == round && is_acceptable(proposal, host)) value = proposal.value;
  }
  if (is_of_round(state_.valid, round)) value = state_.valid->value;
  // Before a timeout, only a failed proposer is a reason to prevote nil.
  if (!value && !is_due(timers_.propose, now) && !is_due(timers_.prevote, now)) {
    const Voter proposer = host.proposer(round);
    if (proposer == settings_.self || !host.is_failed(proposer)) return false;
  }
  cast(round, Phase::kPrevote, value, actions);
  return true;
}

bool Agreement::try_precommit(Instant now, Actions& actions) {
  const Round round = state_.round;
  if (!is_of_round(state_.prevote, round) || is_of_round(state_.precommit, round)) return false;
  if (is_of_round(state_.valid, round)) {
    state_.locked = state_.valid;
    cast(round, Phase::kPrecommit, state_.valid->value, actions);
    return true;
  }
  if (!is_due(timers_.prevote, now) && !has_quorum(round, Phase::kPrevote, std::nullopt)) return false;
  cast(round, Phase::kPrecommit, std::nullopt, actions);
  return true;
}

bool Agreement::try_next_round(Instant now, Actions& actions) {
  const Round round = state_.round;
  if (round >= kLastRound) return false;
  // After a quorum of nil prevotes nobody can have locked in this round, so there is nothing to wait for.
  const bool is_void =
      count_reached(Phase::kPrecommit) >= settings_.quorum && has_quorum(round, Phase::kPrevote, std::nullopt);
  if (!is_void && !is_due(timers_.precommit, now)) return false;
  enter_round(round + 1, actions);
  return true;
}

// Lines 22 to 33 of the paper. This voter's valid value has a quorum that is at least as recent as its lock.
bool Agreement::is_acceptable(const Proposal& proposal, Host& host) const {
  const Judgement judgement = host.judge(proposal.value);
  if (judgement == Judgement::kUnusable) return false;
  if (state_.valid && state_.valid->value == proposal.value) return true;
  const std::optional<Backed>& lock = state_.locked;
  const bool is_released = lock && proposal.valid_round && *proposal.valid_round >= lock->round;
  if (lock && lock->value != proposal.value && !is_released) return false;
  return proposal.valid_round || judgement == Judgement::kGood;
}

// False if this voter is idle. More than f prevotes include an honest one, so liars alone cannot start a round.
bool Agreement::is_active(const Host& host) const {
  const std::uint32_t prevoted = count_reached(Phase::kPrevote);
  return state_.valid || prevoted > settings_.liars || host.has_change() || (prevoted > 0 && host.has_paused_change());
}

void Agreement::start_timers(Instant now) {
  const std::uint32_t precommitted = count_reached(Phase::kPrecommit);
  if (!timers_.propose) timers_.propose = now + kProposeWait * timeout();
  if (!timers_.prevote && (count_reached(Phase::kPrevote) >= settings_.quorum || precommitted > settings_.liars)) {
    timers_.prevote = now + timeout();
  }
  if (!timers_.precommit && precommitted >= settings_.quorum) timers_.precommit = now + kPrecommitWait * timeout();
}

// Sends this voter's latest messages again if it has had nothing new to send for a while, because they may be lost.
void Agreement::repeat(Instant now, Actions& actions) {
  // Longer rounds must allow more repetitions, or heavy loss would spoil every round.
  const Duration first_pause = std::max(std::min(timeout(), 4 * settings_.timeout), settings_.repeat_pause_min);
  const auto pauses = Backoff::doubling(first_pause, kRepeatDoublingsMax);
  if (actions.proposal || !actions.votes.empty()) {
    repeat_backoff_.reset();
  } else if (is_due(timers_.repeat, now)) {
    if (is_of_round(state_.proposal, state_.round)) actions.proposal = state_.proposal;
    if (state_.prevote) actions.votes.push_back(*state_.prevote);
    if (state_.precommit) actions.votes.push_back(*state_.precommit);
    actions.share = state_.valid;
    repeat_backoff_.grow(pauses);
  } else if (timers_.repeat) {
    return;
  }
  timers_.repeat = now + repeat_backoff_.pause(pauses);
}

// A voter always has a precommit for the round before its own. That one vote lets voters that are behind catch up.
void Agreement::enter_round(Round round, Actions& actions) {
  state_.round = round;
  ++busy_rounds_;
  if (!is_of_round(state_.precommit, round - 1)) cast(round - 1, Phase::kPrecommit, std::nullopt, actions);
  timers_ = {};
  repeat_backoff_.reset();
  actions.proposal.reset();
  std::erase_if(proposals_, [&](const Proposal& held) { return held.round < round; });
  for (std::vector<Vote>& votes : votes_) prune(votes);
}

void Agreement::cast(Round round, Phase phase, const std::optional<Digest>& value, Actions& actions) {
  const Vote vote{settings_.self, round, phase, value};
  (phase == Phase::kPrevote ? state_.prevote : state_.precommit) = vote;
  actions.votes.push_back(vote);
  record_vote(vote);
}

// Counts the vote, and decides if it completes a quorum of precommits.
void Agreement::record_vote(const Vote& vote) {
  std::vector<Vote>& votes = votes_[vote.voter];
  const auto is_later = [&](const Vote& held) { return step_of(held) > step_of(vote); };
  votes.insert(std::find_if(votes.begin(), votes.end(), is_later), vote);
  prune(votes);
  if (vote.phase == Phase::kPrecommit && vote.value && has_quorum(vote.round, vote.phase, vote.value)) {
    decision_ = Backed{vote.round, *vote.value};
  }
}

// Keeps one voter's votes of the previous, current and next round, and of its highest round, which shows where it is.
void Agreement::prune(std::vector<Vote>& votes) const {
  if (votes.empty()) return;
  const Round highest = votes.back().round;
  std::erase_if(votes, [&](const Vote& vote) {
    return vote.round != highest && (vote.round + 1 < state_.round || vote.round > state_.round + 1);
  });
}

const Vote* Agreement::find(Voter voter, Round round, Phase phase) const {
  for (const Vote& vote : votes_[voter]) {
    if (vote.round == round && vote.phase == phase) return &vote;
  }
  return nullptr;
}

bool Agreement::has_quorum(Round round, Phase phase, const std::optional<Digest>& value) const {
  std::uint32_t count = 0;
  for (Voter voter = 0; voter < settings_.voters; ++voter) {
    if (holds(Vote{voter, round, phase, value})) ++count;
  }
  return count >= settings_.quorum;
}

// A quorum is a majority, so the Boyer-Moore majority vote finds the only value that can have one.
std::optional<Digest> Agreement::value_with_prevote_quorum() const {
  std::optional<Digest> leading;
  std::uint32_t lead = 0;
  for (Voter voter = 0; voter < settings_.voters; ++voter) {
    const Vote* vote = find(voter, state_.round, Phase::kPrevote);
    if (vote == nullptr) continue;
    if (lead == 0) leading = vote->value;
    lead = vote->value == leading ? lead + 1 : lead - 1;
  }
  return has_quorum(state_.round, Phase::kPrevote, leading) ? leading : std::nullopt;
}

// How many voters have voted in this phase of the current round, or in any later step.
std::uint32_t Agreement::count_reached(Phase phase) const {
  const std::pair step{state_.round, phase};
  const auto has_reached = [&](const std::vector<Vote>& votes) {
    return !votes.empty() && step_of(votes.back()) >= step;
  };
  return static_cast<std::uint32_t>(std::count_if(votes_.begin(), votes_.end(), has_reached));
}

// The highest round that more than f voters have reached, or the current round if that is higher.
Round Agreement::round_of_honest_voter() const {
  std::vector<Round> ahead;
  for (const std::vector<Vote>& votes : votes_) {
    if (!votes.empty() && votes.back().round > state_.round) ahead.push_back(votes.back().round);
  }
  if (ahead.size() <= settings_.liars) return state_.round;
  std::ranges::nth_element(ahead, ahead.begin() + static_cast<std::ptrdiff_t>(settings_.liars), std::greater<>{});
  return ahead[settings_.liars];
}

Duration Agreement::timeout() const {
  // The first minimum prevents an overflow.
  const auto rounds = std::min<Duration::rep>(Duration::rep{busy_rounds_} + late_rounds_,
                                              settings_.timeout_max / settings_.timeout_growth + 1);
  return std::min(settings_.timeout + rounds * settings_.timeout_growth, settings_.timeout_max);
}

}  // namespace quorumor::agreement
