#include "node/io/runtime/driver.h"

#include "wire/event_names.h"

#include <string>

namespace quorumor {
namespace {

Failure to_failure(BroadcastError error, std::string_view name, std::size_t payload) {
  if (error == BroadcastError::bad_name && is_event_name(name)) {
    return fail("'" + std::string(name) + "': a name with capitals or ':' needs protocol-2; rename it, or " +
                kEnableProtocol2);
  }
  std::string text = to_string(error);
  if (error == BroadcastError::too_large) text += "; this one has " + std::to_string(payload);
  const bool usage =
      error == BroadcastError::bad_name || error == BroadcastError::too_large || error == BroadcastError::bad_ttl;
  return {std::move(text), usage};
}

}  // namespace

void Driver::leave() {
  if (in_sink_) return post([this] { leave(); });
  call([](NodeCore& core, Instant now) { return core.leave(now); });
}

Fallible<void> Driver::broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                                 EventPolicy policy) {
  BOOST_OUTCOME_TRYV(check_own_event(core().event_rules(), name, policy));
  auto error = closed_ ? BroadcastError::ending : core().check_broadcast(name, payload.size(), ttl, policy);
  if (!error && in_sink_) {
    post([this, name = std::string(name), bytes = to_vector(payload), ttl, policy] {
      const auto sent = broadcast(name, bytes, ttl, policy);
      if (!sent) note("event " + name + " was not sent: " + sent.error().message);
    });
  } else if (!error) {
    error = attempt([&](NodeCore& core, Instant now) { return core.broadcast(now, name, payload, ttl, policy); });
  }
  if (error) return to_failure(*error, name, payload.size());
  return success();
}

void Driver::answer(const Event& query, AnswerStatus status, Bytes payload) {
  if (in_sink_) return post([this, query, status, bytes = to_vector(payload)] { answer(query, status, bytes); });
  call([&](NodeCore& core, Instant now) { return core.answer(now, query, status, payload); });
}

Fallible<void> Driver::ask(Question question, QuerySink sink) {
  BOOST_OUTCOME_TRYV(check_own_event(core().event_rules(), question.name, EventPolicy::question));
  if (closed_) return fail("this node has ended");
  question.ticket = next_ticket_++;
  queries_[question.ticket] = std::move(sink);
  const auto error = attempt([&](NodeCore& core, Instant now) { return core.ask(now, question); });
  if (!error) return success();
  queries_.erase(question.ticket);
  if (*error != BroadcastError::too_large) return to_failure(*error, question.name, question.payload.size());
  return misuse("the payload, the names and the tags' values of a query have " + std::to_string(limits::kEventPayload) +
                " bytes together at most");
}

void Driver::tell_asker(const QueryNews& news) {
  const auto found = queries_.find(news.ticket);
  if (found == queries_.end()) return;
  const QuerySink sink = found->second;  // it may close this node
  if (news.is_over) queries_.erase(found);
  sink(news);
}

void Driver::mark_closed() {
  closed_ = true;
  queries_.clear();
}

}  // namespace quorumor
