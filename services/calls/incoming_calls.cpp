#include "services/calls/incoming_calls.h"

#include "base/codec.h"
#include "membership/parts/names.h"
#include "membership/streams/channels.h"
#include "services/calls/outgoing_calls.h"
#include "services/events/events.h"

namespace quorumor {
namespace {

// A caller at its rate limit is read this often, so that one timer serves many calls.
constexpr Duration kCallRateTick = 2ms;

Rate call_rate_of(const Config& config) {
  const auto per_second = static_cast<std::uint32_t>(kCallRateSetting.read(config));
  return {per_second, 1s, per_second};
}

}  // namespace

IncomingCalls::IncomingCalls(const ServiceHost& host, std::size_t memory_max, OutgoingCalls& outgoing,
                             StrayMessages& strays)
    : s_(host),
      counters_(host.own_counters),
      gate_(host.services.get<Events>().gate),
      outgoing_(outgoing),
      strays_(strays),
      slots_(static_cast<std::size_t>(kCallSlotsSetting.read(host.config))),
      memory_max_(memory_max),
      rate_(call_rate_of(host.config)) {}

IncomingCalls::Caller& IncomingCalls::caller_of(const NodeId& id) {
  Caller& caller = callers_[id];
  caller.requests.parent = &requests_;
  if (!caller.answers) caller.answers = std::make_shared<AnswerShare>(answers_, memory_max_);
  return caller;
}

bool IncomingCalls::Caller::is_busy() const noexcept {
  return running > 0 || arriving || has_waiting_request() || !small_answers.is_idle() || !large_answers.is_idle();
}

// --- limits ---

// A request may have waited unseen behind others, and that time counts against its deadline. It has arrived about one
// gap after the previous request. A quarter is added, because the caller's clock may be slower.
Instant IncomingCalls::Inbox::note_arrival(const CallMessage& request, Instant now) {
  if (arrived_at && waiting_size) return *arrived_at;
  const Duration gap = std::chrono::microseconds(request.gap_us);
  return arrived_at.emplace(arrived_at && request.gap_us != kUnknownCallGap ? std::min(now, *arrived_at + gap + gap / 4)
                                                                            : now);
}

bool IncomingCalls::Inbox::note_read(CallId id) {
  waiting_size.reset();
  last_read = id;
  const bool is_cancelled = cancelled.contains(id);
  cancelled.erase(cancelled.begin(), cancelled.upper_bound(id));
  return !is_cancelled;
}

bool IncomingCalls::has_room(const Caller& caller, std::size_t size) const noexcept {
  if (caller.small_answers.size() + caller.large_answers.size() >= slots_) return false;
  if (s_.leaving) return true;  // a refusal needs no slot and no memory
  if (caller.answers->is_full()) return false;
  const std::size_t memory = caller.memory_used();
  if (needs_pieces(size) && memory > 0 && memory + size > memory_max_ / 4) return false;
  const std::size_t used = caller.running + (caller.arriving ? 1 : 0);
  const std::size_t reserve = outgoing_.nested() > 0 ? caller.reserve : 0;
  return used == 0 || (used < slots_ + reserve && running_.size() < kRunningCallsMax);
}

std::size_t IncomingCalls::room_for_requests() const noexcept { return memory_max_ / 2 - requests_.used; }

Instant IncomingCalls::rates_allow_at(const Caller& caller) const noexcept {
  return std::max({caller.calls.ready_at(rate_), caller.refusals.ready_at(kRefusedCallRate),
                   caller.expiries.ready_at(kExpiredCallRate)});
}

// The handlers may wait for the caller itself, or each for another member that in turn waits for the caller.
bool IncomingCalls::may_wait_in_cycle(const NodeId& id, const Caller& caller) const {
  return caller.running > 0 &&
         (outgoing_.has_nested_call_to(id) || outgoing_.nested() >= std::min(caller.running, slots_));
}

void IncomingCalls::update_reserve(const NodeId& id, Caller& caller) {
  const bool has_progress = std::exchange(caller.has_progress, false);
  const bool has_probe_returned = std::exchange(caller.has_probe_returned, false);
  if (!may_wait_in_cycle(id, caller)) {
    caller.reserve = 0;
    caller.probe.reset();
  }
  if (has_progress || caller.reserve == 0) caller.reserve_step = kCallReserveStep;
  if (has_progress || caller.running < slots_ + caller.reserve || !caller.has_waiting_request() ||
      !may_wait_in_cycle(id, caller)) {
    return;
  }
  if (has_probe_returned) caller.reserve_step = std::min(caller.reserve_step * 3 / 2, kCallsToMemberMax);
  caller.reserve = std::min(caller.reserve + caller.reserve_step, kCallsToMemberMax);
  // The id stays the same, because a round trip may take longer than a sweep.
  if (!caller.probe) caller.probe = load_le<CallId>(s_.id().data()) + ++last_number_;
  signal(id, {CallMessage::Type::probe, *caller.probe});
}

// `from` holds back this node's requests. If handlers wait for those, so do the callers that this node holds back.
void IncomingCalls::on_probe(const NodeId& from, CallId probe) {
  if (!outgoing_.has_nested_call_to(from)) return;
  for (auto& [id, caller] : callers_) {
    if (caller.probe != probe) continue;
    caller.has_probe_returned = true;
    return;
  }
  if (forwarded_probes_.size() >= kCallProbesMax || !forwarded_probes_.insert(probe).second) return;
  for (const auto& [id, caller] : callers_) {
    if (caller.running >= slots_ && caller.has_waiting_request() && may_wait_in_cycle(id, caller))
      signal(id, {CallMessage::Type::probe, probe});
  }
}

// True if the request may be read now. Otherwise `resume_waiting` has it offered again.
bool IncomingCalls::take_turn(const NodeId& id, Caller& caller, std::size_t size) {
  const bool is_large = needs_pieces(size);
  if (!has_room(caller, size) || s_.now < rates_allow_at(caller)) {
    if (is_large) memory_queue_.leave(id);
    paused_.emplace(id, is_large);
    return false;
  }
  if (is_large) {
    if (!s_.leaving && !memory_queue_.has_turn(s_.now, id, size <= room_for_requests())) return false;
    memory_queue_.leave(id);
  }
  return caller.calls.take(s_.now, rate_);
}

void IncomingCalls::resume_waiting() {
  Channels& channels = s_.services.channels();
  if (const auto member = memory_queue_.next_to_wake(room_for_requests())) resume_call_channels(channels, *member);
  resume_at_.reset();
  std::erase_if(paused_, [&](const auto& entry) {
    const auto& [id, is_large] = entry;
    const auto found = callers_.find(id);
    if (found == callers_.end()) return true;
    const Caller& caller = found->second;
    const auto& size = (is_large ? caller.large_requests : caller.small_requests).waiting_size;
    if (!size) return true;
    if (!has_room(caller, *size)) return false;
    const Instant ready_at = rates_allow_at(caller) + kCallRateTick;
    if (s_.now < ready_at) {
      keep_earlier(resume_at_, ready_at);
      return false;
    }
    resume_call_channels(channels, id);
    return true;
  });
}

// --- requests ---

std::optional<Reading> IncomingCalls::on_message(const Member& from, const CallMessage& message) {
  Caller& caller = caller_of(from.id());
  if (message.type == CallMessage::Type::request_piece) {
    if (caller.arriving) s_.services.channels().allow_growth(from.id(), kLargeRequestChannel, memory_max_ / 2);
    return caller.arriving ? on_piece(caller, message.data) : strays_.on_message(from.id(), s_.now);
  }
  if (needs_pieces(message.size) && caller.arriving) return std::nullopt;
  s_.services.channels().keep_for_calls(from.id());
  if (undrained_.insert(from.id()).second && s_.leaving) signal(from.id(), {CallMessage::Type::leaving});
  Inbox& inbox = needs_pieces(message.size) ? caller.large_requests : caller.small_requests;
  // Only a request on a wrong channel can pass the waiting one. The two could then resume each other without end.
  if (inbox.waiting_size.value_or(message.size) != message.size) return std::nullopt;
  const Instant deadline = inbox.note_arrival(message, s_.now) + message.timeout;
  if (!take_turn(from.id(), caller, message.size)) {
    if (!std::exchange(inbox.waiting_size, message.size)) ++counters_["calls_delayed"];
    return Reading::paused;
  }
  on_request(from, caller, message, inbox.note_read(message.id) ? deadline : s_.now);
  return Reading::taken;
}

void IncomingCalls::on_request(const Member& from, Caller& caller, const CallMessage& message, Instant deadline) {
  const Request request{from.id(), message.id, deadline};
  Delivery delivery = delivery_from(from, message.name);
  if (!admit(caller, request, delivery)) return;
  if (needs_pieces(message.size)) {
    caller.arriving.emplace(ArrivingRequest{request, std::move(delivery), {message, caller.requests, s_.now}});
    return;
  }
  if (message.size > limits::kEventPayload) {
    delivery.large = make_payload(message.data);
  } else {
    delivery.payload = to_vector(message.data);
  }
  deliver(caller, request, std::move(delivery));
}

// Requires: a request of this caller is arriving.
std::optional<Reading> IncomingCalls::on_piece(Caller& caller, Bytes piece) {
  using State = ArrivingPayload::State;
  auto& [request, delivery, payload] = *caller.arriving;
  const State state = payload.add(piece, s_.now);
  if (state == State::malformed) return std::nullopt;
  if (state == State::complete && admit(caller, request, delivery)) {
    delivery.large = payload.take();
    deliver(caller, request, std::move(delivery));
  }
  if (state != State::incomplete) caller.arriving.reset();
  return Reading::taken;
}

// No channel can hold back this node's own calls, so they have wider limits, and fail beyond them.
void IncomingCalls::on_own_call(CallId id, const CallMember& call) {
  Caller& caller = caller_of(s_.id());
  const Request request{s_.id(), id, s_.now + call.timeout()};
  const Bytes data = bytes_of(call.payload);
  if (caller.running >= kCallsToMemberMax || (needs_pieces(data.size()) && data.size() > room_for_requests())) {
    return reply(caller, request, CallEnding::not_sent);
  }
  Delivery delivery = delivery_from(*s_.self, call.name);
  if (!admit(caller, request, delivery)) return;
  if (data.size() > limits::kEventPayload) {
    delivery.large = call.payload;
  } else {
    delivery.payload = to_vector(data);
  }
  deliver(caller, request, std::move(delivery));
}

Delivery IncomingCalls::delivery_from(const Member& from, std::string_view name) const {
  Delivery out;
  out.kind = kCallNotice;
  out.id = from.id();
  out.name = reported_name(from);
  out.generation = from.core->core.at.generation;
  out.topic = name;
  // Records the caller's rights and credential, which `admit` judges.
  set_sender(out, gate_.access.rights.signatory_of(from));
  return out;
}

// False if the call must not run. The caller is told then.
bool IncomingCalls::admit(Caller& caller, const Request& request, Delivery& delivery) {
  // `judge_senders` fails if the caller's credential is void. `rules` is the application's policy on event names, which
  // can refuse a name or demand a quorum for it. `access` applies the operator's access rules.
  if (is_own_name(delivery.topic) || !gate_.access.judge_senders(delivery) || !gate_.rules.admits(delivery) ||
      !gate_.access.admits(delivery) || !gate_.access.admits_to_handlers(AllowKind::query, delivery)) {
    ++counters_["calls_refused"];
    caller.refusals.take(s_.now, kRefusedCallRate);
    reply(caller, request, CallEnding::refused);
    return false;
  }
  if (s_.now < request.deadline && !s_.leaving) return true;
  if (!s_.leaving) ++counters_["calls_expired"];
  caller.expiries.take(s_.now, kExpiredCallRate);
  reply(caller, request, CallEnding::not_sent);
  return false;
}

void IncomingCalls::deliver(Caller& caller, const Request& request, Delivery delivery) {
  delivery.sequence = Sequence{++last_number_};
  delivery.sent_at = s_.wall_now();
  delivery.ttl = std::chrono::ceil<std::chrono::milliseconds>(request.deadline - s_.now);
  running_.emplace_hint(running_.end(), last_number_,
                        Running{request,
                                caller.connection,
                                {caller.requests, delivery.data().size()},
                                std::make_shared<ServedCall>(caller.answers)});
  caller.cancellable.emplace_hint(caller.cancellable.end(), request.id, last_number_);
  if (++caller.running <= slots_) caller.has_progress = true;
  ++counters_["calls_delivered"];
  s_.out.push(std::move(delivery));
}

// --- answers ---

void IncomingCalls::answer(const AnswerCall& given) {
  const auto found = running_.find(given.call.value);
  if (found == running_.end()) return;
  Running& call = found->second;
  if (std::exchange(call.needs_answer, false) && call.connection == callers_.at(call.request.from).connection)
    send_answer(call, given);
  call.served->take_charge();  // of an answer that is not sent
  if (!given.keeps_slot) free_slot(found);
}

void IncomingCalls::send_answer(Running& call, const AnswerCall& given) {
  Caller& caller = callers_.at(call.request.from);
  const std::size_t size = has_payload(given.ending) ? bytes_of(given.payload).size() : 0;
  if (size > limits::kLargePayload) {
    return reply(caller, call.request, CallEnding::failed,
                 make_payload(std::string("the answer has more than 16 MiB")));
  }
  if (given.ending == CallEnding::may_have_run || !call.served->count_answer(size)) {
    ++counters_["call_answers_dropped"];
    return reply(caller, call.request, CallEnding::may_have_run);
  }
  if (!has_payload(given.ending)) return reply(caller, call.request, given.ending);
  reply(caller, call.request, given.ending, given.payload, call.served->take_charge());
  keep_room_for_answer();
}

// Handlers count their answers on other threads, where nothing can give way. So the bound (AnswerShare::is_over_bound)
// keeps room for the largest answer to a caller that has none. Callers that do not read go first.
void IncomingCalls::keep_room_for_answer() {
  static constexpr Duration kUnreadMax = 3s;
  const auto weight = [this](const auto& entry) {
    const CallWriter& unsent = entry.second.large_answers;
    const Duration stall = unsent.stalled_for(s_.now);
    return std::tuple(unsent.size() > 0, stall >= kUnreadMax, entry.second.answers->used(), stall);
  };
  while (std::uint64_t{answers_->used} + limits::kLargePayload * 3 / 2 > 3 * std::uint64_t{memory_max_}) {
    auto& [id, caller] = *std::ranges::max_element(callers_, {}, weight);
    if (caller.large_answers.size() == 0) return;
    ++counters_["call_answers_dropped"];
    reply(caller, {id, caller.large_answers.remove_newest()}, CallEnding::may_have_run);
  }
}

void IncomingCalls::free_slot(RunningMap::iterator call) {
  Caller& caller = callers_.at(call->second.request.from);
  const auto entry = caller.cancellable.find(call->second.request.id);
  if (entry != caller.cancellable.end() && entry->second == call->first) caller.cancellable.erase(entry);
  running_.erase(call);
  --caller.running;
  caller.has_progress = true;
}

void IncomingCalls::reply(Caller& caller, const Request& request, CallEnding ending, Payload payload,
                          CallCharge charge) {
  if (request.from == s_.id()) return outgoing_.on_answer(request.from, request.id, ending, std::move(payload));
  CallWriter& writer = needs_pieces(bytes_of(payload).size()) ? caller.large_answers : caller.small_answers;
  writer.add(++last_number_, {request.id, request.deadline, {}, ending, std::move(payload), std::move(charge)}, s_.now);
  write(request.from);
}

void IncomingCalls::write(const NodeId& to) {
  const auto found = callers_.find(to);
  const Member* const member = s_.table.find(to);
  if (found == callers_.end() || member == nullptr) return;
  found->second.small_answers.write(s_.services.channels(), *member, s_.now);
  found->second.large_answers.write(s_.services.channels(), *member, s_.now);
}

bool IncomingCalls::owes_answers() const noexcept {
  const auto is_awaited = [this](const auto& entry) {
    return entry.second.needs_answer && s_.now < entry.second.request.deadline;
  };
  const auto has_unsent = [](const auto& entry) {
    const Caller& caller = entry.second;
    return caller.small_answers.size() + caller.large_answers.size() > 0 || caller.arriving ||
           caller.has_waiting_request();
  };
  return std::ranges::any_of(running_, is_awaited) || std::ranges::any_of(callers_, has_unsent);
}

// --- signals ---

void IncomingCalls::signal(const NodeId& to, const CallMessage& message) {
  send_call_signal(s_.services.channels(), s_.table.find(to), message);
}

// A running call can be cancelled only once. All other signals count as stray messages.
Reading IncomingCalls::on_signal(const NodeId& from, const CallMessage& message) {
  using Type = CallMessage::Type;
  if (message.type == Type::cancel && cancel_running(from, message.id)) return Reading::taken;
  if (strays_.on_message(from, s_.now) == Reading::paused) return Reading::paused;
  if (message.type == Type::cancel) on_early_cancel(from, message);
  if (message.type == Type::drained) undrained_.erase(from);
  if (message.type == Type::probe) on_probe(from, message.id);
  return Reading::taken;
}

bool IncomingCalls::cancel_running(const NodeId& from, CallId id) {
  const auto caller = callers_.find(from);
  if (caller == callers_.end()) return false;
  const auto entry = caller->second.cancellable.extract(id);
  if (!entry) return false;
  Running& call = running_.at(entry.mapped());
  call.needs_answer = false;
  abandon(call);
  return true;
}

void IncomingCalls::on_early_cancel(const NodeId& from, const CallMessage& cancel) {
  Caller& caller = caller_of(from);
  // The next sweep or the last piece ends it, so the pieces on their way are not stray.
  if (caller.arriving && caller.arriving->request.id == cancel.id) caller.arriving->request.deadline = s_.now;
  Inbox& inbox = needs_pieces(cancel.size) ? caller.large_requests : caller.small_requests;
  if (cancel.id > inbox.last_read && inbox.cancelled.size() < kEarlyCancellationsMax) inbox.cancelled.insert(cancel.id);
}

void IncomingCalls::abandon(Running& call) {
  if (call.served->is_abandoned()) return;
  call.served->abandon();
  call.request.deadline = std::min(call.request.deadline, s_.now);
  has_withdrawn_ = true;
}

// --- the application's queue ---

std::shared_ptr<ServedCall> IncomingCalls::served(Sequence call) const {
  if (const auto found = running_.find(call.value); found != running_.end()) return found->second.served;
  auto ended = std::make_shared<ServedCall>(std::make_shared<AnswerShare>(answers_, memory_max_));
  ended->abandon();
  return ended;
}

void IncomingCalls::wake_application() {
  if (!is_purge_due_ && !answers_->has_shrunk) return;
  answers_->has_shrunk = false;
  const auto change = std::exchange(is_purge_due_, false) ? WatchCalls::Change::withdrawn : WatchCalls::Change::room;
  if (wake_ && !running_.empty()) wake_(change);
}

// --- the leave ---

void IncomingCalls::drain() {
  if (!drain_until_) {
    for (auto& [number, call] : running_) call.served->withdraw();
    is_purge_due_ = true;
    for (const NodeId& caller : undrained_) {
      signal(caller, {CallMessage::Type::leaving});
      resume_call_channels(s_.services.channels(), caller);
    }
  }
  if (!drain_until_ || owes_answers()) drain_until_ = s_.now + kCallDrainWait;
}

bool IncomingCalls::delays_leave() const noexcept {
  return owes_answers() || (!undrained_.empty() && (!drain_until_ || s_.now < *drain_until_));
}

// --- connections ---

void IncomingCalls::on_closed(const NodeId& member) {
  undrained_.erase(member);
  const auto found = callers_.find(member);
  if (found == callers_.end()) return;
  Caller& caller = found->second;
  memory_queue_.leave(member);
  ++caller.connection;
  for (const auto& [id, number] : std::exchange(caller.cancellable, {})) abandon(running_.at(number));
  caller.small_requests = caller.large_requests = {};
  caller.arriving.reset();
  caller.small_answers = CallWriter(kAnswerChannel);
  caller.large_answers = CallWriter(kLargeAnswerChannel);
}

// An expired call may still be running, so its slots return no faster than a reserve grows.
void IncomingCalls::sweep_running() {
  std::map<NodeId, std::size_t> expired;
  for (auto next = running_.begin(); next != running_.end();) {
    const auto call = next++;
    const Instant deadline = call->second.request.deadline;
    // The application has had one sweep to drop the call from its queue.
    const bool was_abandoned = call->second.served->is_abandoned();
    if (s_.now >= deadline) abandon(call->second);
    const bool is_due = expires_abandoned_calls_ && was_abandoned && s_.now >= deadline + kAbandonedCallHold;
    if (is_due && ++expired[call->second.request.from] <= kCallReserveStep) free_slot(call);
  }
  if (std::exchange(has_withdrawn_, false)) is_purge_due_ = true;
}

void IncomingCalls::displace_lagging_request() {
  std::vector<CallMemoryQueue::Share::Place> lagging;
  for (const auto& [id, caller] : callers_) {
    const auto since = caller.arriving ? caller.arriving->payload.lags_since(s_.now) : std::nullopt;
    if (since) lagging.push_back({.holder = id, .since = *since});
  }
  const auto displaced = memory_queue_.displace(s_.now, lagging, kCallSweepInterval);
  if (!displaced) return;
  Caller& caller = callers_.at(*displaced);
  reply(caller, caller.arriving->request, CallEnding::not_sent);
  caller.arriving.reset();
}

void IncomingCalls::sweep(std::set<NodeId>& stalled) {
  displace_lagging_request();
  sweep_running();
  forwarded_probes_.clear();
  for (auto& [id, caller] : callers_) {
    if (caller.arriving && s_.now >= caller.arriving->payload.moved_at() + kCallStallMax) stalled.insert(id);
    if (caller.small_answers.stalled_for(s_.now) >= kCallStallMax) stalled.insert(id);
    if (caller.arriving && s_.now >= caller.arriving->request.deadline) caller.arriving.reset();
    // An honest caller may lack the memory to read a large answer, so its connection stays open.
    const bool is_unread = caller.large_answers.stalled_for(s_.now) >= kCallStallMax;
    for (const CallId call : caller.large_answers.remove_due(is_unread ? Instant::max() : s_.now)) {
      ++counters_["call_answers_dropped"];
      reply(caller, {id, call}, CallEnding::may_have_run);
    }
    update_reserve(id, caller);
    if (caller.is_busy()) s_.services.channels().keep_for_calls(id);
  }
  // A caller is forgotten only once its token buckets are full again, so it gains no extra burst.
  std::erase_if(callers_, [this](const auto& entry) {
    const Caller& caller = entry.second;
    return !caller.is_busy() && caller.calls.allows(s_.now, rate_, rate_.burst()) &&
           caller.refusals.allows(s_.now, kRefusedCallRate, kRefusedCallRate.burst()) &&
           caller.expiries.allows(s_.now, kExpiredCallRate, kExpiredCallRate.burst());
  });
}

}  // namespace quorumor
