#include "services/views/voter.h"

#include "services/views/view_notices.h"
#include "services/views/view_roles.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

using agreement::Backed;
using agreement::Judgement;
using agreement::Phase;

constexpr std::size_t kUnsentVotesMax = 3;  // the last round's precommit, and the two votes of this round

agreement::Settings settings_of(const AgreedView& view, std::size_t self, const Config& config) {
  const Duration timeout = view_timeout(config);
  return {.voters = static_cast<std::uint32_t>(view.voters.size()),
          .liars = static_cast<std::uint32_t>(view.tolerated),
          .quorum = static_cast<std::uint32_t>(view.quorum()),
          .self = static_cast<agreement::Voter>(self),
          .timeout = timeout,
          .timeout_growth = timeout / 5,
          .timeout_max = std::max<Duration>(4 * timeout, 10s),
          .repeat_pause_min = view_repeat_pause(config, view.voters.size())};
}

ViewMessage::Vote message_of(const agreement::Vote& vote, const Signature& signature = {}) {
  using enum ViewStatement::Kind;
  return {vote.phase == Phase::kPrevote ? prevote : precommit, vote.round, vote.value.value_or(Digest{}), signature};
}

}  // namespace

ViewVoting::ViewVoting(const Parts& parts, ViewPtr view, std::size_t self, VoteFile stored)
    : parts_(parts),
      view_(std::move(view)),
      self_(static_cast<agreement::Voter>(self)),
      proposers_(proposer_order(*view_)),
      machine_(settings_of(*view_, self, parts_.node.config), stored.state),
      signed_votes_(view_->voters.size()),
      backing_(std::move(stored.backing)) {
  if (!stored.proposed.empty()) store_content(stored.proposed);
  if (backing_) backed_ = Backed{backing_->round, store_content(backing_->change)};
  // The file has this voter's votes without their signatures, which a backing or a certificate will need.
  if (state().prevote) sign(*state().prevote);
  if (state().precommit) sign(*state().precommit);
  // The file does not have the changes behind earlier prevotes, so after such a prevote their additions stay unknown.
  if (!state().prevote) supported_additions_.emplace();
}

// --- the machine's questions ---

agreement::Voter ViewVoting::proposer(agreement::Round round) const {
  return proposers_[parts_.node.without.proposer_rotation ? 0 : round % proposers_.size()];
}

bool ViewVoting::is_failed(agreement::Voter voter) const { return !parts_.evidence.is_reachable(view_->voters[voter]); }

bool ViewVoting::has_change() const {
  if (in_touch_ && parts_.planner.is_due()) return true;
  const auto proposal = proposals_.find(state().round);
  return proposal != proposals_.end() && judgement_of(proposal->second) == Judgement::kGood;
}

// A paused voter follows others into new rounds for only one rotation of the proposers after its refused proposal, so
// that a liar cannot keep the rounds going.
bool ViewVoting::has_paused_change() const {
  return in_touch_ && parts_.planner.is_paused() && state().round <= last_refused_round_ + view_->voters.size() + 1;
}

std::optional<Digest> ViewVoting::candidate() {
  const auto change = parts_.planner.propose(failed_proposals_);
  if (!change) return std::nullopt;
  const Digest value = store_content(encode_view_change(*change));
  return contents_[value].change ? std::optional(value) : std::nullopt;
}

Judgement ViewVoting::judgement_of(const Digest& value) const {
  const auto content = contents_.find(value);
  if (content == contents_.end() || !content->second.change) return Judgement::kUnusable;
  return parts_.planner.accepts(*content->second.change, *content->second.next) ? Judgement::kGood : Judgement::kNotYet;
}

// Stores an encoded change, and returns its value. An unusable change is stored too, so that it is not fetched again.
Digest ViewVoting::store_content(Bytes bytes) {
  const Digest value = change_value(*view_, bytes);
  if (contents_.contains(value)) return value;
  auto change = decode_view_change(bytes);
  ViewPtr next = change ? apply_change(*view_, *change) : nullptr;
  if (!next) change.reset();
  contents_[value] = {to_vector(bytes), std::move(change), std::move(next)};
  return value;
}

bool ViewVoting::may_add(const NodeId& id) const {
  const auto adds = [&id](const auto& content) { return content.second.next && content.second.next->lists(id); };
  if (view_->lists(id)) return false;
  return !supported_additions_ || supported_additions_->contains(id) || std::ranges::any_of(contents_, adds);
}

void ViewVoting::note_supported(const Digest& value) {
  const auto content = contents_.find(value);
  if (!supported_additions_ || content == contents_.end() || !content->second.change) return;
  for (const ViewMember& added : content->second.change->added) supported_additions_->insert(added.id);
  if (supported_additions_->size() > kViewMembersMax) supported_additions_.reset();
}

const AgreedView* ViewVoting::precommitted() const {
  const std::optional<Backed>& locked = state().locked;
  if (!locked) return view_.get();
  const auto content = contents_.find(locked->value);
  return content != contents_.end() ? content->second.next.get() : nullptr;
}

// --- receiving ---

void ViewVoting::raise_alarm(const Member& sender, agreement::Round round) {
  if (!contradicted_.insert(sender.id()).second) return;
  ++parts_.counters["view_contradictions"];
  parts_.node.event(kViewAlarm, sender,
                    std::string(sender.credential->credential.name) + " has contradicted itself in round " +
                        std::to_string(round) + " of view " + to_string(view_->number.next()) +
                        "; unless it was restored from a backup, revoke it");
}

bool ViewVoting::on_proposal(const Member& sender, const ViewMessage::Proposal& proposal) {
  const ViewVoter& voter = view_->voters[proposer(proposal.round)];
  if (voter.id != sender.id()) return false;
  if (!statement_of(view_->number, proposal).is_signed_by(voter.identity, parts_.node.cluster, proposal.signature)) {
    return false;
  }
  // The valid round only tells where to fetch a backing. The machine gets the proposal without it.
  if (proposal.valid_round < proposal.round) on_backed(sender, {proposal.valid_round, proposal.value});
  const agreement::Intake intake = machine_.on_proposal({proposal.round, proposal.value, std::nullopt});
  if (intake == agreement::Intake::kContradiction) raise_alarm(sender, proposal.round);
  if (intake == agreement::Intake::kHeld) proposals_[proposal.round] = proposal.value;
  const Parcel parcel{Parcel::Kind::change, view_->number.next(), /*round=*/0, proposal.value};
  if (!needs(parcel)) return true;
  if (!proposal.change.empty()) return take(parcel, proposal.change);
  parts_.fetcher.offer(sender.id(), parcel);
  return true;
}

bool ViewVoting::on_vote(const Member& sender, const ViewMessage::Vote& message) {
  const auto index = view_->voter_index(sender.id());
  if (!index) return false;
  const Phase phase = message.kind == ViewStatement::Kind::prevote ? Phase::kPrevote : Phase::kPrecommit;
  const agreement::Vote vote{static_cast<agreement::Voter>(*index), message.round, phase, value_or_nil(message.value)};
  const PublicKey& key = view_->voters[*index].identity;
  if (!machine_.holds(vote) &&
      !statement_of(view_->number, message).is_signed_by(key, parts_.node.cluster, message.signature)) {
    return false;
  }
  const agreement::Intake intake = machine_.on_vote(vote);
  if (intake == agreement::Intake::kContradiction) raise_alarm(sender, vote.round);
  if (intake == agreement::Intake::kHeld) signed_votes_[*index].push_back({vote, message.signature});
  // A voter that votes for a change has it, so a proposer cannot withhold it from some.
  const Parcel parcel{Parcel::Kind::change, view_->number.next(), /*round=*/0, message.value};
  if (needs(parcel)) parts_.fetcher.offer(sender.id(), parcel);
  return true;
}

bool ViewVoting::on_backed(const Member& sender, const ViewMessage::Backed& backed) {
  if (!view_->voter_index(sender.id())) return false;
  const Parcel parcel{Parcel::Kind::backing, view_->number.next(), backed.round, backed.value};
  if (needs(parcel)) parts_.fetcher.offer(sender.id(), parcel);
  return true;
}

// --- parcels ---

bool ViewVoting::needs(const Parcel& parcel) const {
  if (parcel.number != view_->number.next()) return false;
  if (parcel.kind == Parcel::Kind::change) return machine_.needs(parcel.digest) && !contents_.contains(parcel.digest);
  return !machine_.decision() && (!state().valid || state().valid->round < parcel.round);
}

bool ViewVoting::take(const Parcel& parcel, Bytes bytes) {
  if (parcel.kind == Parcel::Kind::backing) return take_backing(parcel, bytes);
  if (change_value(*view_, bytes) != parcel.digest) return false;
  store_content(bytes);
  return true;
}

// A backing has the layout of a step, so its field `precommits` holds prevotes.
bool ViewVoting::take_backing(const Parcel& parcel, Bytes bytes) {
  auto backing = decode_view_step(bytes);
  if (!backing || backing->round != parcel.round || backing->precommits.size() != view_->quorum()) return false;
  if (change_value(*view_, backing->change) != parcel.digest) return false;
  const ViewStatement statement{ViewStatement::Kind::prevote, parcel.number, parcel.round, parcel.digest};
  const auto is_genuine = [&](const VoterSignature& prevote) {
    return prevote.voter < view_->voters.size() &&
           statement.is_signed_by(view_->voters[prevote.voter].identity, parts_.node.cluster, prevote.signature);
  };
  if (!std::ranges::all_of(backing->precommits, is_genuine)) return false;
  if (!contents_[store_content(backing->change)].change) return false;
  if (machine_.on_prevote_quorum({parcel.round, parcel.digest}) == agreement::Intake::kHeld) {
    backing_ = std::move(backing);
    backed_ = state().valid;
  }
  return true;
}

ByteVector ViewVoting::find(const Parcel& parcel) const {
  if (parcel.kind == Parcel::Kind::backing) {
    return served_ && served_->backed == Backed{parcel.round, parcel.digest} ? served_->encoded : ByteVector{};
  }
  const auto content = contents_.find(parcel.digest);
  return content != contents_.end() ? content->second.bytes : ByteVector{};
}

// --- acting ---

// Signs this voter's vote, or returns the signature that it already has.
const Signature& ViewVoting::sign(const agreement::Vote& vote) {
  std::vector<SignedVote>& own = signed_votes_[self_];
  if (const auto held = std::ranges::find(own, vote, &SignedVote::vote); held != own.end()) return held->signature;
  const Signature signature =
      statement_of(view_->number, message_of(vote)).sign(parts_.node.identity, parts_.node.cluster);
  return own.emplace_back(SignedVote{vote, signature}).signature;
}

// Builds a backing (from prevotes) or a certified step (from precommits). Its change is empty if this voter lacks it.
ViewStep ViewVoting::collect_quorum(const Backed& backed, Phase phase) const {
  ViewStep step{find({.kind = Parcel::Kind::change, .digest = backed.value}), backed.round};
  for (agreement::Voter voter = 0; voter < signed_votes_.size() && step.precommits.size() < view_->quorum(); ++voter) {
    const agreement::Vote vote{voter, backed.round, phase, backed.value};
    const auto held = std::ranges::find(signed_votes_[voter], vote, &SignedVote::vote);
    if (held != signed_votes_[voter].end())
      step.precommits.push_back({static_cast<std::uint16_t>(voter), held->signature});
  }
  return step;
}

// Queues what the machine wants sent until the state is on disk. The signatures of a new quorum are collected now,
// before `forget_unneeded` drops them.
void ViewVoting::queue_actions(agreement::Actions actions) {
  for (const agreement::Vote& vote : actions.votes) {
    parts_.counters["view_votes"] += std::ranges::count(signed_votes_[self_], vote, &SignedVote::vote) == 0 ? 1 : 0;
    sign(vote);
    if (vote.value) note_supported(*vote.value);
    std::erase(unsent_.votes, vote);
    unsent_.votes.push_back(vote);
    if (unsent_.votes.size() > kUnsentVotesMax) unsent_.votes.erase(unsent_.votes.begin());
  }
  if (actions.store) parts_.file.mark_changed();
  if (actions.proposal) {
    unsent_.proposal = actions.proposal;
    proposals_[actions.proposal->round] = actions.proposal->value;
  }
  if (actions.share) unsent_.share = actions.share;
  if (!actions.behind.empty()) unsent_.behind = std::move(actions.behind);
  if (state().valid != backed_) {
    backed_ = state().valid;
    backing_ = backed_ ? std::optional(collect_quorum(*backed_, Phase::kPrevote)) : std::nullopt;
  }
  if (actions.decision) certificate_ = collect_quorum(*actions.decision, Phase::kPrecommit);
}

// The proposals of past rounds have failed. The planner hears of this voter's own if the others refused it, which is
// not so if a value had a quorum of prevotes, or if messages came too late.
void ViewVoting::count_failed_proposals() {
  while (!proposals_.empty() && proposals_.begin()->first < state().round) {
    const auto failed = proposals_.extract(proposals_.begin());
    ++failed_proposals_;
    const auto content = contents_.find(failed.mapped());
    const bool is_refused = proposer(failed.key()) == self_ && !state().valid && !machine_.is_slow();
    if (!is_refused || content == contents_.end() || !content->second.change) continue;
    parts_.planner.on_refused(*content->second.change);
    last_refused_round_ = failed.key();
  }
  if (!is_deciding()) failed_proposals_ = 0;
}

void ViewVoting::forget_unneeded() {
  std::erase_if(contents_, [&](const auto& content) { return !machine_.needs(content.first); });
  for (std::vector<SignedVote>& votes : signed_votes_) {
    std::erase_if(votes, [&](const SignedVote& held) { return !machine_.holds(held.vote); });
  }
}

void ViewVoting::write() {
  VoteFile file{view_->number.next(), view_->digest, state(), /*proposed=*/{}, backing_};
  if (state().proposal) file.proposed = find({.kind = Parcel::Kind::change, .digest = state().proposal->value});
  parts_.file.write(encode_vote_file(parts_.node.cluster, file));
}

// Requires: the state is on disk.
void ViewVoting::send_queued() {
  if (backing_ && (!served_ || served_->backed != *backed_))
    served_ = ServedBacking{*backed_, encode_view_step(*backing_)};
  const agreement::Actions actions = std::exchange(unsent_, {});
  if (actions.proposal && contents_.contains(actions.proposal->value)) {
    const agreement::Proposal& own = *actions.proposal;
    ViewMessage::Proposal proposal{own.round, own.valid_round.value_or(ViewStatement::kNoRound), own.value};
    proposal.signature = statement_of(view_->number, proposal).sign(parts_.node.identity, parts_.node.cluster);
    if (const ByteVector& change = contents_[own.value].bytes; change.size() <= kViewInlineMax)
      proposal.change = change;
    parts_.outbox.send_to_voters(proposal);
  }
  for (const agreement::Vote& vote : actions.votes) parts_.outbox.send_to_voters(message_of(vote, sign(vote)));
  if (actions.share && served_)
    parts_.outbox.send_to_voters(ViewMessage::Backed{served_->backed.round, served_->backed.value});
  for (const agreement::Voter voter : actions.behind) {
    parts_.outbox.send(view_->voters[voter].id, message_of(*state().precommit, sign(*state().precommit)));
  }
}

// Empty until the machine has decided and this voter has the decided change, which it may still have to fetch.
std::optional<ViewVoting::Decided> ViewVoting::decided() {
  if (!certificate_) return std::nullopt;
  const Digest& value = machine_.decision()->value;
  const auto content = contents_.find(value);
  if (content == contents_.end() || !content->second.change) return std::nullopt;
  certificate_->change = content->second.bytes;
  return Decided{*certificate_, content->second.next};
}

std::optional<ViewVoting::Decided> ViewVoting::advance(bool is_view_on_disk, bool in_touch) {
  in_touch_ = in_touch;
  // Send what the last write has covered first. Once the machine moves on, it would have to wait for the next write.
  if (is_view_on_disk && parts_.file.is_on_disk()) send_queued();
  queue_actions(machine_.advance(parts_.node.now, *this));
  count_failed_proposals();
  forget_unneeded();
  if (is_view_on_disk && parts_.file.is_due()) write();
  if (!parts_.file.is_on_disk()) return std::nullopt;
  if (is_view_on_disk) send_queued();
  return decided();
}

}  // namespace quorumor
