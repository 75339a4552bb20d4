#include "node/io/runtime/driver.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

// An operation's optional first step, `set_up`. It gets a call of its own, so that its writes precede the operation.
struct SetUpOperation {
  const AnyOperation& operation;

  std::optional<Failure> apply(const Services& services) const {
    const Fallible<void> done = operation.set_up(services);
    return done ? std::nullopt : std::optional(done.error());
  }
};

// Several steps in one call of the core.
struct StepsCommand {
  FunctionRef<void(const Services&)> steps;

  void apply(const Services& services) const { steps(services); }
};

}  // namespace

void Driver::leave() {
  if (in_sink_) return post([this] { leave(); });
  start_all_queued();
  call([](NodeCore& core, Instant now) { return core.leave(now); });
}

Fallible<void> Driver::begin(AnyOperation operation, Sink sink) {
  if (closed_) return fail(ErrorCode::closed, std::string(operation.info().if_closed));
  if (in_sink_) {
    BOOST_OUTCOME_TRYV(operation.check(core().services()));
  }
  const Ticket ticket = sink ? next_ticket_++ : kNoTicket;
  if (sink) pending_.emplace(ticket, Pending{std::move(sink), operation.info()});
  if (!in_sink_) {
    Fallible<void> started = start(operation, ticket);
    if (!started) pending_.erase(ticket);
    return started;
  }
  post([this, operation = std::move(operation), ticket] {
    const Fallible<void> started = start(operation, ticket);
    if (started) return;
    if (ticket != kNoTicket) return tell_caller({.ticket = ticket, .failure = started.error()});
    // No caller waits for this error. `if_dropped` says what was lost, such as "event deploy was not sent".
    note(operation.if_dropped() + ": " + started.error().message);
  });
  return success();
}

void Driver::begin_soon(AnyOperation operation, Sink sink) {
  if (closed_) {
    if (sink) sink({.failure = fail(ErrorCode::closed, std::string(operation.info().if_closed))});
    return;
  }
  const Ticket ticket = sink ? next_ticket_++ : kNoTicket;
  if (sink) pending_.emplace_hint(pending_.end(), ticket, Pending{std::move(sink), operation.info()});
  if (queued_.empty()) plan_queued();
  queued_.push_back({std::move(operation), ticket});
}

void Driver::plan_queued() {
  post([this] {
    start_queued();
    if (!queued_.empty()) plan_queued();
  });
}

void Driver::start_queued() {
  if (queued_.empty()) return;
  std::vector<OperationNews> failures;
  const auto steps = [&](const Services& services) {
    for (std::size_t i = 0; i < kStartedTogetherMax && !queued_.empty(); ++i, queued_.pop_front()) {
      const auto& [operation, ticket] = queued_.front();
      if (const auto started = operation.start(services, ticket); !started)
        failures.push_back({.ticket = ticket, .failure = started.error()});
    }
  };
  call(StepsCommand{steps});
  for (const OperationNews& news : failures) tell_caller(news);
}

void Driver::start_all_queued() {
  while (!queued_.empty()) start_queued();
}

Fallible<void> Driver::start(const AnyOperation& operation, Ticket ticket) {
  start_all_queued();
  if (operation.has_set_up()) {
    if (const auto refused = attempt(SetUpOperation{operation})) return *refused;
    if (write_failure_ && !closed_) return disk_failure(operation.info().without_disk, write_failure_->message);
  }
  const auto error = attempt(operation, ticket);
  if (error) return *error;
  return success();
}

void Driver::confirm(std::vector<std::uint64_t>& list, std::uint64_t number) {
  if (number == 0 || closed_) return;
  if (confirmed_.empty()) post([this] { call(std::exchange(confirmed_, {})); });
  list.push_back(number);
}

// Inside a sink the core must not be called, so the senders of taken messages get no receipts.
void Driver::confirm_last() {
  if (!in_sink_) start_all_queued();
  if (confirmed_.empty()) return;
  TakeDeliveries last = std::exchange(confirmed_, {});
  last.is_last = true;
  in_sink_ ? last.record_events(core().services()) : call(last);
}

void Driver::tell_caller(const OperationNews& news) {
  const auto found = pending_.find(news.ticket);
  if (found == pending_.end()) return;
  const Pending pending = found->second;  // its sink may close this node
  if (news.is_last) pending_.erase(found);
  if (news.failure || pending.info.without_disk.empty()) {
    // A service knows only that its write has failed. With `blames_disk` it asks the driver to add the reason.
    const bool blames_disk = news.failure && news.blames_disk;
    return tell_after_write(pending, news, blames_disk ? Fallible<void>(fail(disk_error_)) : success());
  }
  if (write_failure_) return tell_after_write(pending, news, *write_failure_);
  if (!pending.info.awaited_file) return tell_after_write(pending, news, success());
  when_written(*pending.info.awaited_file,
               [this, pending, news](const Fallible<void>& written) { tell_after_write(pending, news, written); });
}

// A failed write turns the news into a failure with the disk's reason.
void Driver::tell_after_write(const Pending& pending, const OperationNews& news, const Fallible<void>& written) {
  run_as_sink([&] {
    if (written) return pending.sink(news);
    const std::string_view outcome = news.failure ? std::string_view(news.failure->message) : pending.info.without_disk;
    pending.sink({.ticket = news.ticket, .failure = disk_failure(outcome, written.error().message)});
  });
}

Failure Driver::disk_failure(std::string_view without_disk, const std::string& reason) {
  return fail(ErrorCode::disk, std::string(without_disk) + ": " + reason);
}

void Driver::run_as_sink(FunctionRef<void()> work) {
  const auto restore = [before = in_sink_](bool* flag) { *flag = before; };
  const std::unique_ptr<bool, decltype(restore)> until_return(&in_sink_, restore);
  in_sink_ = true;
  work();
}

void Driver::mark_closed(std::span<const OperationNews> spared) {
  closed_ = true;
  queued_.clear();
  auto ended = std::exchange(pending_, {});
  for (const OperationNews& news : spared) pending_.insert(ended.extract(news.ticket));
  for (const auto& [ticket, pending] : ended) {
    pending.sink({.ticket = ticket, .failure = fail(ErrorCode::closed, std::string(pending.info.if_ended))});
  }
}

}  // namespace quorumor
