// What the service of agreed views does with the messages and notes of other members. views.h defines the terms.
// Throughout, `held` is the number of the view that the sender says it holds.
#include "services/views/view_roles.h"
#include "services/views/views.h"

#include <algorithm>

namespace quorumor {

// Acks carry the notes only if they have bad news. To the others, an abstention has the effect of a failing disk.
void Views::fill_notes(const Member& /*to*/, MessageKind kind, Notes& notes) {
  if (!view()) return;
  ViewStateNote state{.is_disk_failing = is_unable(), .is_orphaned = log_.is_orphaned()};
  if (kind != MessageKind::ping && !state.is_disk_failing && !state.is_orphaned) return;
  std::copy_n(view()->digest.begin(), state.digest.size(), state.digest.begin());
  notes.add(NoteTag::view, encode_view_note(view()->number));
  notes.add(NoteTag::view_state, encode_view_state_note(state));
}

// Compares the start of the sender's digest with this node's own view of that number, and tells the fork watch. Returns
// true if the sender is on the other side of a fork. If this node lacks that view, the last finding stands.
bool Views::check_for_fork(const Member& sender, const ViewNumber& held, Bytes digest_start) {
  const Digest* const own = log_.digest_of(held);
  if (own == nullptr) return forks_.is_other_side(sender.id());
  if (equal(Bytes(*own).first(digest_start.size()), digest_start)) {
    forks_.on_erase(sender);
    return false;
  }
  on_other_view(sender, /*is_orphaned=*/false);
  return true;
}

void Views::on_other_view(const Member& sender, bool is_orphaned) {
  forks_.on_other_view(sender, is_orphaned);
  evidence_.on_other_side(sender);
  orphan_if_fork_lost();
  has_news_ = true;
}

void Views::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  if (message.kind != MessageKind::ping && message.kind != MessageKind::ack) return;
  const auto held = decode_view_note(message.notes.find(NoteTag::view));
  if (!held) return;
  if (const auto state = decode_view_state_note(message.notes.find(NoteTag::view_state)); state && view()) {
    if (able_.on_note(sender, state->is_disk_failing)) on_member(sender);
    if (state->is_orphaned && view()->number.era == 1 && !log_.is_orphaned())
      return on_other_view(sender, /*is_orphaned=*/true);
    check_for_fork(sender, *held, state->digest);
  }
  on_view_stated(sender, *held);
  if (message.kind != MessageKind::ping || log_.is_orphaned()) return;
  // The budget of pings bounds these notices.
  if (view() && *held < view()->number && s_.quotas.allows(s_.now, sender, Channel::pings)) {
    outbox_.send(sender.id(), ViewMessage::Notice{});
    has_news_ = true;
  }
}

// Every message and ping ends up here. The sender's view number may make it ready to enter the view, confirm this
// node's view, or show that this node must fetch the next step or an order.
void Views::on_view_stated(const Member& sender, const ViewNumber& held) {
  // A node without a view adopts an order only while a member still holds the order's view. Later, the disks of its
  // voters may have been discarded, and could sign another history.
  if (pending_order_.view && held == pending_order_.view->number && pending_order_.view->lists(s_.id()))
    adopt_order(ViewOrder(pending_order_), /*is_current=*/true);
  const ViewNumber own = view() ? view()->number : ViewNumber{};
  if (held.era == own.era && (log_.is_orphaned() || forks_.is_other_side(sender.id()))) return;
  if (view() && evidence_.on_view_stated(sender, held)) on_member(sender);
  if (confirmers_ && held > own) confirmers_->erase(sender.id());
  // "No view" confirms nothing: a former voter answers a poll like that, although its view may be newer.
  const bool confirms = confirmers_ && held != ViewNumber{} && held <= own && view()->voter_index(sender.id());
  // A restored voter may have forgotten later views. Unless the view tolerates that, a voter must hold this very view,
  // and say that it can vote in it.
  const bool is_credible = confirms && (view()->tolerated > 0 || (held == own && able_.has_answered(sender.id())));
  if (is_credible && confirmers_->insert(sender.id()).second) has_news_ = true;
  if (held <= own) return;
  if (held.era == own.era && view()) {
    fetcher_.offer(sender.id(), {Parcel::Kind::step, own.next()});
  } else if (held.era >= kOrderedEraMin) {
    fetcher_.offer(sender.id(), {Parcel::Kind::order, {held.era, /*count=*/1}});
  } else {
    return;
  }
  has_news_ = true;
}

MessageResult Views::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  const auto decoded = decode_view_message(message.payload);
  if (!decoded || decoded->kind() != message.kind) return MessageResult::unexpected;
  has_news_ = true;
  outbox_.on_belief(sender, message.belief);
  const bool is_genuine = dispatch(sender, *decoded);
  on_view_stated(sender, decoded->held);
  if (!is_genuine) {
    ++counters_["view_forgeries"];
    return MessageResult::unexpected;
  }
  // Parts are much larger than their request, so they go only to an address that has passed a challenge.
  const bool needs_proof = !s_.contacts[sender].proven && std::holds_alternative<ViewMessage::Request>(decoded->body);
  return needs_proof ? MessageResult::prove_sender : MessageResult::taken;
}

// Returns false if the message is forged. `on_ballot` and `on_part` do the same.
bool Views::dispatch(const Member& sender, const ViewMessage& message) {
  const ViewMessage::Body& body = message.body;
  if (const auto* const part = std::get_if<ViewMessage::Part>(&body)) return on_part(sender, message.held, *part);
  if (const auto* const request = std::get_if<ViewMessage::Request>(&body)) {
    on_request(sender, *request);
  } else if (const auto* const check = std::get_if<ViewMessage::Check>(&body)) {
    on_check(sender, *check);
  } else if (const auto* const reply = std::get_if<ViewMessage::Reply>(&body)) {
    on_reply(sender, message.held, *reply);
  } else if (!std::holds_alternative<ViewMessage::Notice>(body)) {
    return on_ballot(sender, message);
  }
  return true;
}

// True if this voter has precommitted a change, and enough voters are able to finish it without the asker.
bool Views::must_decide_before_answering(const Member& asker) const {
  const auto can_vote = [&](const ViewVoter& voter) { return voter.id != asker.id() && !able_.is_unable(voter.id); };
  return voter_ && voter_->state().locked &&
         static_cast<std::size_t>(std::ranges::count_if(view()->voters, can_vote)) >= view()->quorum();
}

void Views::on_check(const Member& sender, const ViewMessage::Check& check) {
  if (check.ticket == kCopyTicket && must_decide_before_answering(sender)) return;
  // A leaving member gets no reply while an undecided change may add it, so that it stays (view_leave.h).
  if (check.ticket == kLeaveTicket && voter_ && voter_->may_add(sender.id())) return;
  // The reply lets the member go, and its signed leave may have been lost. So it must not count as a new voter,
  // even if an earlier reply arrives after this check. Recording a failing disk has that effect.
  if (check.ticket == kLeaveTicket && view() && !view()->lists(sender.id()))
    able_.on_note(sender, /*is_disk_failing=*/true);
  // Only a member that its own view lists is a witness in a poll (view_poll.h).
  if (!view() || log_.is_orphaned() || (check.ticket == kPollTicket && !view()->lists(s_.id()))) {
    return outbox_.send_without_view(sender.id(), ViewMessage::Reply{check.ticket});
  }
  const bool is_restored = view()->voter_index(s_.id()) && !voter_;  // it abstains, or its votes are ahead of its view
  const bool is_able = file_.is_on_disk() && !is_unable() && !is_restored && (!s_.leaving || view()->lists(s_.id()));
  outbox_.send(sender.id(), ViewMessage::Reply{check.ticket, view()->digest, is_able});
}

void Views::on_reply(const Member& sender, const ViewNumber& held, const ViewMessage::Reply& reply) {
  poll_.on_reply(sender, held, reply);
  if (!view() || reply.ticket == kPollTicket) return;
  evidence_.on_reply(sender, reply.ticket);
  const bool is_same_side = !check_for_fork(sender, held, reply.digest);
  if (reply.ticket == kCopyTicket && is_same_side) abstention_.on_answer(sender, held);
  const bool is_current =
      is_same_side && held.era == view()->number.era && held.count + kViewsBehindMax >= view()->number.count;
  able_.on_reply(sender, is_current && reply.is_on_disk);
  leave_.on_reply(sender, held, reply);
  planner_.on_evidence();
  if (view()->voter_index(sender.id())) must_recount_voters_ = true;
}

// A proposal, a vote, or the news of a backing.
bool Views::on_ballot(const Member& sender, const ViewMessage& message) {
  if (view() && message.held < view()->number) outbox_.send(sender.id(), ViewMessage::Notice{});
  if (!voter_ || message.held != view()->number) return true;
  if (const auto* const vote = std::get_if<ViewMessage::Vote>(&message.body)) return voter_->on_vote(sender, *vote);
  if (const auto* const backed = std::get_if<ViewMessage::Backed>(&message.body))
    return voter_->on_backed(sender, *backed);
  return voter_->on_proposal(sender, std::get<ViewMessage::Proposal>(message.body));
}

void Views::on_request(const Member& sender, const ViewMessage::Request& request) {
  if (!server_.may_serve(sender)) return;
  const Parcel& parcel = request.parcel;
  switch (parcel.kind) {
    case Parcel::Kind::step: {
      const ViewStep* const step = log_.step_to(parcel.number);
      return server_.serve(sender, request, step != nullptr ? encode_view_step(*step) : ByteVector{});
    }
    case Parcel::Kind::view:
      for (const ViewPtr& held : {view(), log_.before()}) {
        if (!held || held->digest != parcel.digest || served_view_.first == parcel.digest) continue;
        served_view_ = {held->digest, encode_view(*held)};
      }
      return server_.serve(sender, request, served_view_.first == parcel.digest ? Bytes(served_view_.second) : Bytes{});
    case Parcel::Kind::order:
      return server_.serve(sender, request,
                           view() && view()->number.era == parcel.number.era ? Bytes(log_.order()) : Bytes{});
    case Parcel::Kind::change:
    case Parcel::Kind::backing: return server_.serve(sender, request, voter_ ? voter_->find(parcel) : ByteVector{});
  }
}

bool Views::on_part(const Member& sender, const ViewNumber& held, const ViewMessage::Part& part) {
  const auto fetched = fetcher_.on_part(sender.id(), part);
  if (!fetched || !needs(fetched->parcel)) return true;
  const Parcel::Kind kind = fetched->parcel.kind;
  const ParcelResult result =
      fetched->bytes.empty() ? ParcelResult::unproven : take(sender, held, fetched->parcel, fetched->bytes);
  fetcher_.report(sender.id(), result == ParcelResult::taken);
  // This node may be too far behind for steps, so it asks the members for their present view.
  if (result == ParcelResult::unproven && (kind == Parcel::Kind::step || kind == Parcel::Kind::order)) poll_.ask();
  return result != ParcelResult::forged;
}

bool Views::needs(const Parcel& parcel) const {
  switch (parcel.kind) {
    case Parcel::Kind::step: return view() && !log_.is_orphaned() && parcel.number == view()->number.next();
    case Parcel::Kind::view: return !view() || (view()->number < parcel.number && !log_.is_orphaned());
    case Parcel::Kind::order:
      return (view()                ? view()->number.era
              : pending_order_.view ? pending_order_.view->number.era
                                    : 0) < parcel.number.era;
    case Parcel::Kind::change:
    case Parcel::Kind::backing: break;
  }
  return voter_ && voter_->needs(parcel);
}

// The discarded disks of former named voters could sign another history. So more than f signers of a step must still
// have the role. If this node votes itself, it also counts live signers without the role, because this very step may be
// the one that ends their vote.
bool Views::has_known_signers(const ViewStep& step) const {
  if (view()->voting != Voting::named) return true;
  const auto has_role = [this](const VoterSignature& precommit) {
    const ViewVoter& voter = view()->voters[precommit.voter];
    const Member* const member = s_.table.find(voter.id);
    if (member == nullptr || is_revoked(*member) || member->credential->credential.identity != voter.identity) {
      return false;
    }
    return member->credential->whole().has_role(kVoterRole) || (voter_ && member->is_live());
  };
  return static_cast<std::size_t>(std::ranges::count_if(step.precommits, has_role)) > view()->tolerated;
}

Views::ParcelResult Views::take_fetched_step(const Member& sender, const ViewNumber& held, const Parcel& parcel,
                                             Bytes bytes) {
  auto step = decode_view_step(bytes);
  ViewPtr next = step ? follow_step(*view(), *step, s_.cluster) : nullptr;
  if (step && !next) on_other_view(sender, /*is_orphaned=*/false);  // the step may be valid on the other side of a fork
  if (!next) return ParcelResult::forged;
  if (!has_known_signers(*step)) return ParcelResult::unproven;
  // An only voter confirms its view without asking anybody. If it has to fetch its own decision, its disk has lost that
  // step, so the confirmation was wrong and must not carry over to the next view.
  const bool is_only_voter = view()->voters.size() == 1 && view()->voter_index(s_.id());
  const bool is_current =
      !is_only_voter && held.era == parcel.number.era && held.count <= parcel.number.count + kViewsBehindMax;
  adopt_step(std::move(*step), std::move(next), is_current);
  return ParcelResult::taken;
}

// A whole view has no certificate. It is trusted because the poll has found enough witnesses for its digest.
Views::ParcelResult Views::take_fetched_view(const Parcel& parcel, Bytes bytes) {
  const ViewPtr before = view();
  ViewPtr witnessed = view_digest(bytes) == parcel.digest ? decode_view(bytes) : nullptr;
  if (!witnessed || witnessed->number != parcel.number) return ParcelResult::forged;
  if (!is_era_of_term(parcel.number.era, s_.authorities)) return ParcelResult::forged;
  if (witnessed->voting != poll_.voting()) return ParcelResult::unproven;  // the poll asked the wrong witnesses
  // A view with few holders may be a liar's. If it listed this newcomer, the newcomer would become a witness for it.
  if (!before && poll_.had_few_holders() && witnessed->lists(s_.id())) return ParcelResult::unproven;
  log_.begin(std::move(witnessed));
  on_adopted(before, /*is_current=*/false);
  return ParcelResult::taken;
}

Views::ParcelResult Views::take_fetched_order(const ViewNumber& held, const Parcel& parcel, Bytes bytes) {
  auto order = open_view_order(bytes, s_.authorities);
  if (!order || order->view->number != parcel.number) return ParcelResult::forged;
  // A node with a view must end its era at once. Others look for the present view first.
  if (view()) {
    adopt_order(*order, held == parcel.number);
  } else {
    pending_order_ = std::move(*order);
    poll_.on_adopted();
  }
  return ParcelResult::taken;
}

// Verifies a fetched parcel and acts on it. Requires: needs(parcel).
Views::ParcelResult Views::take(const Member& sender, const ViewNumber& held, const Parcel& parcel, Bytes bytes) {
  switch (parcel.kind) {
    case Parcel::Kind::step: return take_fetched_step(sender, held, parcel, bytes);
    case Parcel::Kind::view: return take_fetched_view(parcel, bytes);
    case Parcel::Kind::order: return take_fetched_order(held, parcel, bytes);
    case Parcel::Kind::change:
    case Parcel::Kind::backing: break;
  }
  return voter_->take(parcel, bytes) ? ParcelResult::taken : ParcelResult::forged;
}

}  // namespace quorumor
