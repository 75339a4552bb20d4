#include "node/io/runtime/driver.h"

#include "node/io/store/first_release.h"
#include "services/events/commands.h"
#include "services/events/events.h"
#include "services/keys/keymaster/commands.h"
#include "wire/event_names.h"

#include <memory>
#include <string>
#include <utility>

namespace quorumor {
namespace {

Failure to_failure(BroadcastError error, std::string_view name, std::size_t payload) {
  if (error == BroadcastError::bad_name && is_event_name(name)) {
    return fail("'" + std::string(name) + "': a name with capitals or ':' needs protocol-2; rename it, or " +
                kEnableProtocol2);
  }
  Failure out = quorumor::to_failure(error);
  if (error == BroadcastError::too_large || error == BroadcastError::needs_protocol_2) {
    out.message += "; this one has " + std::to_string(payload);
  }
  return out;
}

}  // namespace

void Driver::leave() {
  if (in_sink_) return post([this] { leave(); });
  call([](NodeCore& core, Instant now) { return core.leave(now); });
}

Fallible<void> Driver::broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                                 EventPolicy policy) {
  if (payload.size() > limits::kLargePayload) return to_failure(BroadcastError::too_large, name, payload.size());
  return broadcast_payload(name, make_payload(payload), ttl, policy);
}

Fallible<void> Driver::broadcast_payload(std::string_view name, const Payload& payload, std::chrono::milliseconds ttl,
                                         EventPolicy policy, std::string_view zone) {
  const std::size_t size = bytes_of(payload).size();
  BOOST_OUTCOME_TRYV(check_own_event(core().services().get<Events>().gate.rules, name, policy));
  const BroadcastEvent event{name, payload, ttl, policy, zone};
  auto error = closed_ ? BroadcastError::ending : event.check(core().services());
  if (!error && in_sink_) {
    post([this, name = std::string(name), payload, ttl, policy, zone = std::string(zone)] {
      const auto sent = broadcast_payload(name, payload, ttl, policy, zone);
      if (!sent) note("event " + name + " was not sent: " + sent.error().message);
    });
  } else if (!error) {
    error = attempt(event);
  }
  if (error) return to_failure(*error, name, size);
  return success();
}

void Driver::answer(const Delivery& query, AnswerStatus status, Bytes payload) {
  if (in_sink_) return post([this, query, status, bytes = to_vector(payload)] { answer(query, status, bytes); });
  call(AnswerQuery{query, status, payload});
}

Fallible<void> Driver::begin(AnyOperation operation, Sink sink) {
  if (closed_) return fail(ErrorCode::closed, "this node has ended");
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
    note("a request from a callback has failed: " + started.error().message);
  });
  return success();
}

Fallible<void> Driver::start(const AnyOperation& operation, Ticket ticket) {
  const auto error = attempt(operation, ticket);
  if (error) return *error;
  return success();
}

void Driver::tell_caller(const OperationNews& news) {
  const auto found = pending_.find(news.ticket);
  if (found == pending_.end()) return;
  const Pending pending = found->second;  // its sink may close this node
  if (news.is_last) pending_.erase(found);
  std::string about_disk;
  if (news.failure && news.blames_disk) about_disk = news.failure->message + ": " + disk_error_;
  if (!news.failure && write_failure_ && !pending.info.without_disk.empty()) {
    about_disk = std::string(pending.info.without_disk) + ": " + write_failure_->message;
  }
  run_as_sink([&] {
    if (about_disk.empty()) return pending.sink(news);
    pending.sink({.ticket = news.ticket, .failure = fail(about_disk)});
  });
}

void Driver::run_as_sink(FunctionRef<void()> work) {
  const auto restore = [before = in_sink_](bool* flag) { *flag = before; };
  const std::unique_ptr<bool, decltype(restore)> until_return(&in_sink_, restore);
  in_sink_ = true;
  work();
}

Fallible<void> Driver::ask(Question question, QuerySink sink) {
  BOOST_OUTCOME_TRYV(check_own_event(core().services().get<Events>().gate.rules, question.name, EventPolicy::question));
  if (closed_) return fail(ErrorCode::closed, "this node has ended");
  question.ticket = next_ticket_++;
  pending_[question.ticket].sink = [sink = std::move(sink)](const OperationNews& news) {
    if (const auto* const of_query = std::any_cast<QueryNews>(&news.result)) sink(*of_query);
  };
  const auto error = attempt(AskQuery{question});
  if (!error) return success();
  pending_.erase(question.ticket);
  if (*error != BroadcastError::too_large) return to_failure(*error, question.name, question.payload.size());
  return misuse("the payload, the names and the tags' values of a query have " + std::to_string(limits::kEventPayload) +
                " bytes together at most");
}

Fallible<void> Driver::check_keymaster_role() const {
  if (core().read(ReadKeysError{}) != KeysError::not_keymaster) return success();
  const Credential own = core().credential();
  std::string kept;  // --role replaces all roles
  for (const std::string& role : own.roles) kept += " --role " + role;
  return fail(
      "this node's credential does not have the role keymaster; ask a node that has it, or renew this one with"
      " `quorumor authority admit --renew " +
      own.name + " --role keymaster --authority DIR --out FILE" + kept + "`");
}

Fallible<Epoch> Driver::rotate(const RotateOptions& options) {
  BOOST_OUTCOME_TRYV(check_keymaster_role());
  if (const auto problem = rotation_problem(core().credential())) return fail(*problem);
  call(WriteAgain{});
  if (write_failure_) return fail("no epoch has begun: " + write_failure_->message);
  BOOST_OUTCOME_TRYV(command("no epoch has begun", Rotate{options}));
  return core().stats().epoch;
}

Fallible<void> Driver::retire(Epoch through) {
  BOOST_OUTCOME_TRYV(check_keymaster_role());
  call(WriteAgain{});
  if (write_failure_) return fail("no epoch retires: " + write_failure_->message);
  return command("no epoch retires", Retire{through});
}

void Driver::mark_closed() {
  closed_ = true;
  for (const auto& [ticket, pending] : std::exchange(pending_, {})) {
    pending.sink({.ticket = ticket, .failure = fail(std::string(pending.info.if_ended))});
  }
}

}  // namespace quorumor
