#include "services/calls/outgoing_calls.h"

#include "membership/parts/names.h"
#include "membership/streams/channels.h"
#include "services/events/commands.h"

namespace quorumor {
namespace {

CallNews news_of_call_answer(const std::string& member, CallEnding ending, Payload payload) {
  if (has_payload(ending) && !payload) payload = make_payload(std::string());
  switch (ending) {
    case CallEnding::answered: break;
    case CallEnding::failed: return {ending, payload, ErrorCode::failed, "the handler of " + member + " has failed"};
    case CallEnding::refused:
      return {ending, nullptr, ErrorCode::refused,
              member + " refuses this call; this node needs the role ops, or an [[allow]] rule there that admits it"};
    case CallEnding::no_handler:
      return {ending, nullptr, ErrorCode::not_found, member + " has no handler for calls of this name and size"};
    case CallEnding::not_sent:
      return {ending, nullptr, ErrorCode::busy, member + " is busy or leaving, and has not run the call; try again"};
    case CallEnding::may_have_run:
      return {ending, nullptr, ErrorCode::busy,
              member + " has run the call, but could not keep the answer; ask for fewer large answers at once"};
  }
  return {ending, std::move(payload)};
}

}  // namespace

OutgoingCalls::OutgoingCalls(const ServiceHost& host, std::size_t memory_max, StrayMessages& strays)
    : s_(host), counters_(host.own_counters), strays_(strays), memory_max_(memory_max) {}

// --- requests ---

// Also fails if this node cannot make the call now.
Fallible<const Member*> OutgoingCalls::find_callee(const CallMember& call) const {
  if (s_.leaving || s_.silent) return to_failure(BroadcastError::ending);
  if (!s_.joined) return to_failure(BroadcastError::not_joined);
  const Member* const found = find_by_name_or_id(s_, call.member);
  if (found == nullptr) return not_found("there is no member '" + call.member + "'; see `quorumor members`");
  if (shares_name(s_, *found) && call.member != to_hex(found->id())) {
    return not_found("several members are named '" + call.member +
                     "'; give the id of one, from `quorumor members --detailed`");
  }
  if (leavers_.contains(found->id())) {
    return fail(ErrorCode::busy, reported_name(*found) + " is leaving; call another member");
  }
  BOOST_OUTCOME_TRYV(check_room(found->id(), bytes_of(call.payload).size()));
  return found;
}

Fallible<void> OutgoingCalls::check_room(const NodeId& to, std::size_t size) const {
  const auto busy = [](const std::string& why) {
    return fail(ErrorCode::busy, why + "; wait until some calls have ended");
  };
  if (open_.size() >= kOpenCallsMax) return busy(std::to_string(kOpenCallsMax) + " calls of this node are open");
  if (needs_pieces(size) && requests_.used + size > memory_max_) return busy("unsent requests fill payload_memory");
  const auto found = callees_.find(to);
  if (found == callees_.end()) return success();
  const Callee& callee = found->second;
  if (callee.open >= kCallsToMemberMax)
    return busy(std::to_string(callee.open) + " calls to " + callee.name + " are open");
  if (needs_pieces(size) && callee.requests.used + size > memory_max_ / 2) {
    return busy("unsent requests to " + callee.name + " use half of payload_memory");
  }
  return success();
}

bool OutgoingCalls::has_nested_call_to(const NodeId& member) const {
  const auto found = callees_.find(member);
  return found != callees_.end() && found->second.nested > 0;
}

std::optional<CallId> OutgoingCalls::begin(const CallMember& call, Ticket ticket, bool may_be_nested) {
  ++counters_["calls_made"];
  const auto found = find_callee(call);
  if (!found) {
    report(ticket, {CallEnding::not_sent, nullptr, found.error().code, found.error().message});
    return std::nullopt;
  }
  const Member& to = *found.value();
  const CallId id = ++last_id_;
  const Instant deadline = s_.now + call.timeout();
  const std::size_t size = bytes_of(call.payload).size();
  open_.emplace_hint(open_.end(), id,
                     Open{ticket, call.handle, to.id(), deadline, deadline - call.timeout() / 5, may_be_nested,
                          static_cast<std::uint32_t>(size)});
  if (call.owner) {
    if (owners_.empty()) check_owners_at_ = s_.now + kCallOwnerCheck;
    owners_.emplace(id, *call.owner);
  }
  deadlines_.emplace_hint(deadlines_.end(), deadline, id);
  nested_ += may_be_nested ? 1 : 0;
  Callee& callee = callees_[to.id()];
  if (callee.name.empty()) callee.name = reported_name(to);
  callee.requests.parent = &requests_;
  ++callee.open;
  callee.nested += may_be_nested ? 1 : 0;
  if (&to == s_.self) return id;
  CallWriter& writer = needs_pieces(size) ? callee.large : callee.small;
  writer.add(
      id,
      {.id = id, .deadline = deadline, .name = call.name, .payload = call.payload, .charge = {callee.requests, size}},
      s_.now);
  write(to.id());
  return std::nullopt;
}

void OutgoingCalls::write(const NodeId& to) {
  const auto found = callees_.find(to);
  if (found == callees_.end()) return;
  Callee& callee = found->second;
  if (callee.small.is_idle() && callee.large.is_idle()) return;
  Channels& channels = s_.services.channels();
  const Member* const member = s_.table.find(to);
  switch (member != nullptr ? channels.connect_for_calls(*member, kRequestChannel) : CallRoute::unreachable) {
    case CallRoute::ready:
      callee.small.write(channels, *member, s_.now);
      return callee.large.write(channels, *member, s_.now);
    case CallRoute::pending: return;
    case CallRoute::unreachable:
      return give_up_on(to, ErrorCode::unavailable,
                        "it is not running, or has no usable address; see `quorumor why NAME`");
  }
}

// --- answers ---

bool OutgoingCalls::is_open(const NodeId& to, CallId id) const {
  const auto found = open_.find(id);
  return found != open_.end() && found->second.to == to;
}

// An answer does not say why a call has not run, and the member may see the deadline pass before this node does.
void OutgoingCalls::on_answer(const NodeId& from, CallId id, CallEnding ending, Payload payload) {
  if (!is_open(from, id)) return;
  const auto call = open_.find(id);
  const std::string& name = callees_.at(from).name;
  if (ending == CallEnding::not_sent && s_.now >= call->second.earliest_deadline && !leavers_.contains(from)) {
    return finish(call, {ending, nullptr, ErrorCode::timed_out, name + " has not begun the call within its timeout"});
  }
  finish(call, news_of_call_answer(name, ending, std::move(payload)));
}

// An answer to a call that has ended is dropped, and so are its pieces.
std::optional<Reading> OutgoingCalls::on_message(const Member& from, const CallMessage& message) {
  if (message.type == CallMessage::Type::answer_piece) {
    const auto callee = callees_.find(from.id());
    if (callee == callees_.end() || !callee->second.arriving) return strays_.on_message(from.id(), s_.now);
    s_.services.channels().allow_growth(from.id(), kLargeAnswerChannel, memory_max_ / 2);
    return on_piece(from.id(), callee->second, message.data);
  }
  if (!is_open(from.id(), message.id)) {
    if (strays_.on_message(from.id(), s_.now) == Reading::paused) return Reading::paused;
  } else if (!needs_pieces(message.size)) {
    on_answer(from.id(), message.id, message.ending, make_payload(message.data));
  } else {
    Callee& callee = callees_.at(from.id());
    if (callee.arriving) return std::nullopt;
    if (!memory_queue_.has_turn(s_.now, from.id(), answers_.used + message.size <= memory_max_ / 2))
      return Reading::paused;
    callee.arriving.emplace(ArrivingAnswer{message.id, message.ending, {message, answers_, s_.now}});
  }
  if (needs_pieces(message.size)) memory_queue_.leave(from.id());
  return Reading::taken;
}

// Requires: an answer of this callee is arriving.
std::optional<Reading> OutgoingCalls::on_piece(const NodeId& from, Callee& callee, Bytes piece) {
  ArrivingAnswer& answer = *callee.arriving;
  switch (answer.payload.add(piece, s_.now)) {
    case ArrivingPayload::State::incomplete: break;
    case ArrivingPayload::State::complete: on_answer(from, answer.id, answer.ending, answer.payload.take()); break;
    case ArrivingPayload::State::abandoned: callee.arriving.reset(); break;
    case ArrivingPayload::State::malformed: return std::nullopt;
  }
  return Reading::taken;
}

void OutgoingCalls::resume_waiting() {
  if (const auto member = memory_queue_.next_to_wake(memory_max_ / 2 - answers_.used))
    resume_call_channels(s_.services.channels(), *member);
}

// --- members that leave ---

Reading OutgoingCalls::on_leaving(const NodeId& member) {
  if (!leavers_.try_emplace(member, false).second) return strays_.on_message(member, s_.now);
  for (auto next = open_.begin(); next != open_.end();) {
    const auto call = next++;
    if (call->second.to == member && callees_.at(member).is_unsent(call->first))
      give_up(call, ErrorCode::busy, "it is leaving; call another member");
  }
  return Reading::taken;
}

void OutgoingCalls::confirm_drained() {
  for (auto& [member, is_confirmed] : leavers_) {
    const auto callee = callees_.find(member);
    if (is_confirmed || (callee != callees_.end() && callee->second.open > 0)) continue;
    is_confirmed = true;
    send_call_signal(s_.services.channels(), s_.table.find(member), {CallMessage::Type::drained});
  }
}

// --- endings ---

void OutgoingCalls::report(Ticket ticket, CallNews news) {
  if (news.ending != CallEnding::answered) ++counters_["calls_unanswered"];
  if (ticket != kNoTicket) s_.out.push(OperationNews{ticket, std::move(news)});
}

void OutgoingCalls::finish(OpenMap::iterator call, CallNews news) {
  const CallId id = call->first;
  Callee& callee = callees_.at(call->second.to);
  --callee.open;
  for (CallWriter* const writer : {&callee.small, &callee.large}) {
    writer->remove(id);
    // This resets the member's estimate of how long requests have waited, so that an error in it cannot last.
    if (callee.open == 0) writer->forget_last_request();
  }
  if (callee.arriving && callee.arriving->id == id) callee.arriving.reset();
  callee.nested -= call->second.may_be_nested ? 1 : 0;
  nested_ -= call->second.may_be_nested ? 1 : 0;
  owners_.erase(id);
  deadlines_.erase({call->second.deadline, id});
  report(call->second.ticket, std::move(news));
  open_.erase(call);
}

void OutgoingCalls::give_up(OpenMap::iterator call, ErrorCode code, std::string_view why) {
  const Callee& callee = callees_.at(call->second.to);
  const bool is_unsent = callee.is_unsent(call->first);
  if (!is_unsent) strays_.expect_late_answer(call->second.to);
  if (!is_unsent && (code == ErrorCode::cancelled || code == ErrorCode::timed_out))
    tell_cancelled(call->first, call->second);
  finish(call, {is_unsent ? CallEnding::not_sent : CallEnding::may_have_run, nullptr, code,
                "the call to " + callee.name + (is_unsent ? " was not sent: " : " may have run: ") + std::string(why)});
}

void OutgoingCalls::tell_cancelled(CallId id, const Open& call) {
  if (call.to == s_.id()) return cancelled_own_calls_.push_back(id);
  send_call_signal(s_.services.channels(), s_.table.find(call.to), {CallMessage::Type::cancel, id, call.size});
}

void OutgoingCalls::give_up_on(const NodeId& member, ErrorCode code, std::string_view why) {
  for (auto next = open_.begin(); next != open_.end();) {
    const auto call = next++;
    if (call->second.to == member) give_up(call, code, why);
  }
}

void OutgoingCalls::cancel(std::uint64_t handle) {
  const auto call = std::ranges::find(open_, handle, [](const auto& entry) { return entry.second.handle; });
  if (handle != 0 && call != open_.end()) give_up(call, ErrorCode::cancelled, "it was cancelled");
}

void OutgoingCalls::end_all() {
  while (!open_.empty()) give_up(open_.begin(), ErrorCode::closed, "this node is ending");
}

void OutgoingCalls::on_closed(const NodeId& member) {
  memory_queue_.leave(member);
  leavers_.erase(member);
  const auto found = callees_.find(member);
  if (found == callees_.end()) return;
  Callee& callee = found->second;
  callee.small.rewind();
  callee.large.rewind();
  callee.arriving.reset();
  const Member* const listed = s_.table.find(member);
  const bool has_failed = listed == nullptr || listed->is_failed();
  for (auto next = open_.begin(); next != open_.end();) {
    const auto call = next++;
    if (call->second.to != member) continue;
    if (!callee.is_unsent(call->first)) {
      give_up(call, ErrorCode::interrupted, "the connection closed before the answer came");
    } else if (has_failed) {
      give_up(call, ErrorCode::unavailable, "it has failed; see `quorumor why NAME`");
    }
  }
}

// --- timers ---

std::optional<Instant> OutgoingCalls::next_deadline() const {
  if (deadlines_.empty()) return std::nullopt;
  const Instant first = deadlines_.begin()->first;
  return owners_.empty() ? first : std::min(first, check_owners_at_);
}

void OutgoingCalls::cancel_ownerless() {
  check_owners_at_ = s_.now + kCallOwnerCheck;
  for (auto next = owners_.begin(); next != owners_.end();) {
    const auto owner = next++;
    if (owner->second.expired()) give_up(open_.find(owner->first), ErrorCode::cancelled, "its client has gone");
  }
}

void OutgoingCalls::expire() {
  cancel_ownerless();
  while (!deadlines_.empty() && deadlines_.begin()->first <= s_.now) {
    const auto call = open_.find(deadlines_.begin()->second);
    const NodeId& to = call->second.to;
    const bool lacks_connection =
        callees_.at(to).is_unsent(call->first) && !s_.services.channels().is_kept_for_calls(to);
    give_up(call, ErrorCode::timed_out,
            lacks_connection ? "no connection opened before its timeout; see `quorumor why NAME`"
                             : "its timeout has ended");
  }
}

void OutgoingCalls::displace_lagging_answer() {
  std::vector<CallMemoryQueue::Share::Place> lagging;
  for (const auto& [id, callee] : callees_) {
    const auto since = callee.arriving ? callee.arriving->payload.lags_since(s_.now) : std::nullopt;
    if (since) lagging.push_back({.holder = id, .since = *since});
  }
  if (const auto displaced = memory_queue_.displace(s_.now, lagging, kCallSweepInterval)) {
    give_up(open_.find(callees_.at(*displaced).arriving->id), ErrorCode::interrupted,
            "its answer arrived too slowly while other answers waited for payload_memory");
  }
}

void OutgoingCalls::sweep(std::set<NodeId>& stalled) {
  displace_lagging_answer();
  std::erase_if(callees_, [](const auto& entry) { return entry.second.open == 0 && entry.second.large.is_idle(); });
  for (const auto& [id, callee] : callees_) {
    write(id);
    if (callee.open > 0) s_.services.channels().keep_for_calls(id);
    if (callee.arriving && s_.now >= callee.arriving->payload.moved_at() + kCallStallMax) stalled.insert(id);
  }
}

}  // namespace quorumor
