// What the service of agreed views does with the messages and notes of other members.
#include "services/views/views.h"

namespace quorumor {

void Views::fill_notes(const Member& /*to*/, MessageKind kind, Notes& notes) {
  if (view() && kind == MessageKind::ping) notes.add(NoteTag::view, encode_view_note(view()->number));
}

void Views::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  if (message.kind != MessageKind::ping) return;
  const auto held = decode_view_note(message.notes.find(NoteTag::view));
  if (!held) return;
  on_stated(sender, *held);
  // The budget of pings bounds these notices.
  if (view() && *held < view()->number && s_.quotas.allows(s_.now, sender, Channel::pings)) {
    outbox_.send(sender.id(), ViewMessage::Notice{});
    has_news_ = true;
  }
}

void Views::on_stated(const Member& sender, const ViewNumber& held) {
  if (view() && evidence_.on_stated(sender, held)) on_member(sender);
  const ViewNumber own = view() ? view()->number : ViewNumber{};
  if (confirmers_ && held > own) confirmers_->erase(sender.id());
  if (confirmers_ && held <= own && view()->voter_index(sender.id()) && confirmers_->insert(sender.id()).second) {
    has_news_ = true;
  }
  if (held <= own) return;
  if (held.era == own.era && view()) {
    fetcher_.offer(sender.id(), {Parcel::Kind::step, own.next()});
  } else if (held.era >= kOrderedEraLeast) {
    fetcher_.offer(sender.id(), {Parcel::Kind::order, {held.era, 1}});
  } else {
    return;
  }
  has_news_ = true;
}

MessageResult Views::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  const auto decoded = decode_view_message(message.payload);
  if (!decoded || decoded->kind() != message.kind) return MessageResult::unexpected;
  has_news_ = true;
  const bool is_sound = dispatch(sender, *decoded);
  on_stated(sender, decoded->held);
  if (!is_sound) {
    ++counters_["view_forgeries"];
    return MessageResult::unexpected;
  }
  // Parts need a proven address.
  const bool needs_proof = !s_.contacts[sender].proven && std::holds_alternative<ViewMessage::Request>(decoded->body);
  return needs_proof ? MessageResult::prove_sender : MessageResult::taken;
}

bool Views::dispatch(const Member& sender, const ViewMessage& message) {
  const ViewMessage::Body& body = message.body;
  if (const auto* const part = std::get_if<ViewMessage::Part>(&body)) return on_part(sender, *part);
  if (const auto* const request = std::get_if<ViewMessage::Request>(&body)) {
    on_request(sender, *request);
  } else if (const auto* const check = std::get_if<ViewMessage::Check>(&body)) {
    outbox_.send(sender.id(),
                 ViewMessage::Reply{check->ticket, view() ? view()->digest : Digest{}, file_.is_on_disk()});
  } else if (const auto* const reply = std::get_if<ViewMessage::Reply>(&body)) {
    evidence_.on_reply(sender, reply->ticket);
    poll_.on_reply(sender, message.held, *reply);
    const bool has_taken_over = was_voter_ && !voter_ && message.held >= view()->number && reply->is_on_disk;
    if (has_taken_over) relieved_by_.insert(sender.id());
  } else if (!std::holds_alternative<ViewMessage::Notice>(body)) {
    return on_ballot(sender, message);
  }
  return true;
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

bool Views::on_part(const Member& sender, const ViewMessage::Part& part) {
  const auto fetched = fetcher_.on_part(sender.id(), part);
  if (!fetched || !needs(fetched->parcel)) return true;
  const Parcel::Kind kind = fetched->parcel.kind;
  const bool is_lacking = fetched->bytes.empty();
  const bool is_taken = !is_lacking && take(fetched->parcel, fetched->bytes);
  fetcher_.report(sender.id(), is_taken);
  if (is_lacking && (kind == Parcel::Kind::step || kind == Parcel::Kind::order)) poll_.ask();
  return is_taken || is_lacking;
}

bool Views::needs(const Parcel& parcel) const {
  switch (parcel.kind) {
    case Parcel::Kind::step: return view() && parcel.number == view()->number.next();
    case Parcel::Kind::view: return !view() || view()->number < parcel.number;
    case Parcel::Kind::order: return !view() || view()->number.era < parcel.number.era;
    case Parcel::Kind::change:
    case Parcel::Kind::backing: break;
  }
  return voter_ && voter_->needs(parcel);
}

// Requires: needs(parcel).
bool Views::take(const Parcel& parcel, Bytes bytes) {
  switch (parcel.kind) {
    case Parcel::Kind::step: {
      auto step = decode_view_step(bytes);
      ViewPtr next = step ? follow_step(*view(), *step, s_.cluster) : nullptr;
      if (!next) return false;
      adopt_step(std::move(*step), std::move(next));
      return true;
    }
    case Parcel::Kind::view: {
      const ViewPtr before = view();
      ViewPtr confirmed = view_digest(bytes) == parcel.digest ? decode_view(bytes) : nullptr;
      if (!confirmed || confirmed->number != parcel.number) return false;
      log_.begin(std::move(confirmed));
      on_adopted(before);
      return true;
    }
    case Parcel::Kind::order: {
      const auto order = open_view_order(bytes, s_.authorities);
      if (!order || order->view->number != parcel.number) return false;
      adopt_order(*order);
      return true;
    }
    case Parcel::Kind::change:
    case Parcel::Kind::backing: break;
  }
  return voter_->take(parcel, bytes);
}

}  // namespace quorumor
