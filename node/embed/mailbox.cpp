#include "node/embed/mailbox.h"

#include "node/embed/queued_data.h"
#include "node/embed/told.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

namespace quorumor {
namespace {

// The memory that a callback's argument holds, where that can be much.
template <class Small>
std::size_t held_bytes(const Small& /*argument*/) {
  return 0;
}

std::size_t held_bytes(const Payload& payload) { return payload->size(); }
std::size_t held_bytes(const ViewInfo& view) { return view.members.size() * sizeof(ViewMemberInfo); }

std::size_t held_bytes(const StateUpdate& update) {
  std::size_t out = 0;
  for (const auto& change : update.changes) {
    out += sizeof change + change.first.size() + (change.second ? change.second->size() : 0);
  }
  return out;
}

template <class Other>
bool is_member_call(const Other& /*argument*/) {
  return false;
}

bool is_member_call(const UserEvent& event) { return event.is_call; }

// The notice `missed` has its own lane: unlike the news of other notices, a program cannot read it again.
template <class Other>
bool is_missed_notice(const Other& /*argument*/) {
  return false;
}

bool is_missed_notice(const Notice& notice) { return notice.type == NoticeKind::missed; }

// A callback's argument, without what a review has removed from its source.
template <class Other>
const Other& as_reviewed(const Other& argument, const Delivery& /*source*/) {
  return argument;  // NOLINT(bugprone-return-const-ref-from-parameter): it is used within the same expression
}

StateUpdate as_reviewed(const StateUpdate& /*update*/, const Delivery& source) { return to_state_update(source); }

UserEvent as_reviewed(const UserEvent& event, const Delivery& source) {
  UserEvent out = to_header(source);
  out.payload = event.payload;
  return out;
}

}  // namespace

Mailbox::Mailbox(Callbacks program, std::function<void()> on_taken)
    : program_(std::move(program)),
      on_taken_(std::move(on_taken)),
      descriptor_(program_.on_ready ? -1 : ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!program_.on_ready && descriptor_ < 0) throw std::system_error(errno, std::generic_category(), "eventfd");
  if (program_.on_question || !program_.on_query) return;
  // The node's thread cannot wait for the result of on_query.
  program_.on_question = [this](const UserEvent& query, const Reply& reply) {
    auto answer = program_.on_query(query);
    answer ? reply.answer(std::move(*answer)) : reply.decline();
  };
}

Mailbox::~Mailbox() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

template <class... Arguments>
std::function<void(Arguments...)> Mailbox::queueing(Lane lane, const std::function<void(Arguments...)>& callback) {
  if (!callback) return {};
  return [this, lane, &callback](const Arguments&... arguments) {
    auto run = [&callback, ... held = arguments](const QueuedData* source) {
      if (source == nullptr || !source->is_reviewed) return callback(held...);
      callback(as_reviewed(held, source->event)...);
    };
    Lane chosen = lane;
    if ((is_member_call(arguments) || ...)) chosen = Lane::member_call;
    if ((is_missed_notice(arguments) || ...)) chosen = Lane::missed;
    push({chosen, (held_bytes(arguments) + ...), std::move(run)});
  };
}

Callbacks Mailbox::queueing() {
  Callbacks out;
  out.on_notice = queueing(Lane::notice, program_.on_notice);
  out.on_event = queueing(Lane::event, program_.on_event);
  out.on_payload = queueing(Lane::event, program_.on_payload);
  out.on_message = queueing(Lane::message, program_.on_message);
  out.on_state = queueing(Lane::state, program_.on_state);
  out.on_question = queueing(Lane::query, program_.on_question);
  out.on_call = queueing(Lane::member_call, program_.on_call);
  out.on_view = queueing(Lane::view, program_.on_view);
  out.on_log = queueing(Lane::log, program_.on_log);
  return out;
}

void Mailbox::push_result(std::function<void()> done) {
  push({Lane::result, /*bytes=*/0, [run = std::move(done)](const QueuedData* /*source*/) { run(); }});
}

// Requires: `mutex_` is held.
bool Mailbox::has_room(Lane lane, std::size_t bytes) const {
  const Load& load = loads_[static_cast<std::size_t>(lane)];
  return load.calls < kCallsMax && load.bytes + bytes <= kBytesMax;
}

std::vector<std::shared_ptr<QueuedData>> Mailbox::review(const Services& services) {
  Queue::Entries dropped;  // outlives the lock, because a dropped query answers its asker
  std::unique_lock lock{mutex_};
  dropped = calls_.extract_if([&](const Call& call) { return call.source && !call.source->review(services); });
  std::vector<std::shared_ptr<QueuedData>> sources;
  for (const auto& entry : dropped) {
    entry.item.source->is_dropped = true;
    sources.push_back(entry.item.source);
    unload(entry.item);
  }
  update_descriptor();
  lock.unlock();
  if (!dropped.empty()) wake();  // a dropped call may have held back a query
  return sources;
}

// Requires: `mutex_` is held, and the result outlives the lock, because a skipped call answers its caller.
Mailbox::Queue::Entries Mailbox::skip_calls(FunctionRef<bool(const QueuedData&)> is_skipped) {
  auto skipped = calls_.extract_requests_if([&](const Call& call) { return is_skipped(*call.source); });
  for (const auto& entry : skipped) {
    entry.item.source->is_skipped = true;
    unload(entry.item);
  }
  return skipped;
}

void Mailbox::drop_withdrawn() {
  Queue::Entries skipped;
  const std::lock_guard lock{mutex_};
  skipped = skip_calls([](const QueuedData& request) { return request.is_withdrawn(); });
  update_descriptor();
}

std::vector<std::uint64_t> Mailbox::collect_taken() {
  const std::lock_guard lock{mutex_};
  return std::exchange(taken_, {});
}

void Mailbox::drop_untaken() {
  std::unique_lock lock{mutex_};
  if (std::exchange(drops_untaken_, true)) return;
  const Queue::Entries dropped = calls_.extract_if([](const Call& call) { return inbox_number_of(call) != 0; });
  for (const auto& entry : dropped) unload(entry.item);
  update_descriptor();
  lock.unlock();
  if (!dropped.empty()) wake();
}

void Mailbox::wake() {
  std::unique_lock lock{mutex_};
  if (calls_.can_pop(may_start)) announce(std::move(lock));
}

// Requires: the call is a request.
bool Mailbox::may_start(const Call& call) { return !call.source->must_wait(); }

// Requires: `mutex_` is held.
void Mailbox::unload(const Call& call) {
  if (call.lane == Lane::gap) return;
  Load& load = loads_[static_cast<std::size_t>(call.lane)];
  --load.calls;
  load.bytes -= call.bytes;
}

void Mailbox::push(Call call) {
  std::unique_lock lock{mutex_};
  if (is_discarded_) return;
  if (call.lane != Lane::result) call.source = std::exchange(source_, nullptr);
  if (drops_untaken_ && inbox_number_of(call) != 0) return;
  Load& load = loads_[static_cast<std::size_t>(call.lane)];
  const bool must_keep = call.lane == Lane::result || call.lane == Lane::event || call.lane == Lane::message ||
                         call.lane == Lane::member_call;
  if (must_keep || has_room(call.lane, call.bytes)) {
    ++load.calls;
    load.bytes += call.bytes;
    const NodeId sender = call.source ? call.source->event.id : NodeId{};
    if (call.source && is_request(call.source->event.kind)) {
      calls_.push_request(sender, std::move(call));
    } else if (call.source && call.lane == Lane::message) {
      calls_.push_message(sender, std::move(call));
    } else {
      calls_.push_ordered(std::move(call));
    }
  } else {
    if (calls_.ordered().empty() || calls_.ordered().back().item.lane != Lane::gap) calls_.push_ordered({});
    ++calls_.ordered().back().item.dropped;
  }
  if (calls_.can_pop(may_start)) announce(std::move(lock));
}

// The take happens under the same lock, so that a node that ends either records an item or drops it.
std::optional<Mailbox::Call> Mailbox::pop(std::uint64_t* untaken) {
  std::unique_lock lock{mutex_};
  std::optional<Call> out = calls_.pop(may_start);
  if (out) unload(*out);
  update_descriptor();
  const std::uint64_t number = out ? inbox_number_of(*out) : 0;
  if (untaken != nullptr) {
    *untaken = number;
  } else {
    note_taken(number, std::move(lock));
  }
  return out;
}

std::uint64_t Mailbox::inbox_number_of(const Call& call) noexcept {
  return call.source ? call.source->event.inbox_number : 0;
}

void Mailbox::take(std::uint64_t number) { note_taken(number, std::unique_lock{mutex_}); }

void Mailbox::note_taken(std::uint64_t number, std::unique_lock<std::mutex> lock) {
  if (number == 0 || drops_untaken_) return;
  taken_.push_back(number);
  if (taken_.size() > 1 || !on_taken_) return;
  lock.unlock();
  on_taken_();
}

// The connections have closed, so no caller waits any more.
void Mailbox::end() {
  Queue::Entries skipped;
  std::unique_lock lock{mutex_};
  has_ended_ = true;
  skipped = skip_calls([](const QueuedData& request) { return request.served != nullptr; });
  announce(std::move(lock));
}

void Mailbox::discard() {
  Queue::Entries dropped;  // outlives the lock, because it holds the program's functions
  {
    const std::lock_guard lock{mutex_};
    has_ended_ = is_discarded_ = true;
    dropped = calls_.extract_all();
  }
  if (!dispatching_.is_mine() && dispatching_.take(WaitStake::end)) dispatching_.release();
}

bool Mailbox::dispatch(std::size_t most, std::uint64_t* untaken) {
  const bool is_nested = dispatching_.is_mine();
  if (!is_nested && !dispatching_.take(WaitStake::nothing)) return true;
  const auto release = [](Turn* turn) { turn->release(); };
  const std::unique_ptr<Turn, decltype(release)> until_return(is_nested ? nullptr : &dispatching_, release);
  try {
    run_calls(most, untaken);
  } catch (...) {
    end_dispatch(/*has_thrown=*/true);
    throw;
  }
  return end_dispatch(/*has_thrown=*/false);
}

void Mailbox::run_calls(std::size_t most, std::uint64_t* untaken) {
  for (; most > 0; --most) {
    const std::optional<Call> call = pop(untaken);
    if (!call) break;
    if (call->source && call->source->is_withdrawn()) {
      call->source->is_skipped = true;
      continue;
    }
    call->lane == Lane::gap ? tell_gap(call->dropped) : call->run(call->source.get());
  }
}

// Returns the result of `dispatch`. An exception hides that result, so the program is asked to dispatch again.
bool Mailbox::end_dispatch(bool has_thrown) {
  std::unique_lock lock{mutex_};
  const bool goes_on = !has_ended_ || !calls_.empty();
  is_announced_ = false;
  if (has_thrown || calls_.can_pop(may_start)) announce(std::move(lock));
  return goes_on;
}

// Tells the program to call `dispatch`.
void Mailbox::announce(std::unique_lock<std::mutex> lock) {
  update_descriptor();
  if (!program_.on_ready || is_discarded_ || is_muted_ || std::exchange(is_announced_, true)) return;
  lock.unlock();
  program_.on_ready();
}

void Mailbox::tell_gap(std::uint64_t dropped) const {
  if (program_.on_overflow) return program_.on_overflow(dropped);
  if (!program_.on_notice) return;
  Notice notice;
  notice.at = std::chrono::system_clock::now();
  notice.kind = "error";
  notice.type = NoticeKind::error;
  notice.reason = std::to_string(dropped) + " callbacks were dropped from a full queue; call Node::dispatch more often";
  program_.on_notice(notice);
}

// Requires: `mutex_` is held. The counter is only ever 0 or 1, so neither call can fail.
void Mailbox::update_descriptor() {
  const bool is_due = has_ended_ || calls_.can_pop(may_start);
  if (descriptor_ < 0 || std::exchange(is_readable_, is_due) == is_due) return;
  eventfd_t count = 0;
  static_cast<void>(is_due ? ::eventfd_write(descriptor_, 1) : ::eventfd_read(descriptor_, &count));
}

}  // namespace quorumor
