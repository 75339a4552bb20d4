#include "node/io/runtime/driver.h"

#include "node/core/state_calls.h"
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
  std::string text = to_string(error);
  const bool is_about_size = error == BroadcastError::too_large || error == BroadcastError::needs_protocol_2;
  if (is_about_size) text += "; this one has " + std::to_string(payload);
  const bool usage = is_about_size || error == BroadcastError::bad_name || error == BroadcastError::bad_ttl;
  return {std::move(text), usage};
}

Fallible<void> result_of(MessageNews::Result result, const std::string& member) {
  switch (result) {
    case MessageNews::Result::delivered: return success();
    case MessageNews::Result::refused:
      return fail(member + " refuses messages of this name; see its [events] settings");
    case MessageNews::Result::timed_out:
      return fail(member + " has not acknowledged the message in time, and may or may not have it; check with " +
                  "`quorumor why " + member + " --dir NODEDIR`, or allow more time");
    case MessageNews::Result::gone: break;
  }
  return fail(member + " has stopped or restarted before it acknowledged the message, and may or may not have got it");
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
  BOOST_OUTCOME_TRYV(check_own_event(core().event_rules(), name, policy));
  auto error = closed_ ? BroadcastError::ending : core().check_broadcast(name, size, ttl, policy, zone);
  if (!error && in_sink_) {
    post([this, name = std::string(name), payload, ttl, policy, zone = std::string(zone)] {
      const auto sent = broadcast_payload(name, payload, ttl, policy, zone);
      if (!sent) note("event " + name + " was not sent: " + sent.error().message);
    });
  } else if (!error) {
    error = attempt(
        [&](NodeCore& core, Instant now) { return core.broadcast_payload(now, name, payload, ttl, policy, zone); });
  }
  if (error) return to_failure(*error, name, size);
  return success();
}

void Driver::answer(const Event& query, AnswerStatus status, Bytes payload) {
  if (in_sink_) return post([this, query, status, bytes = to_vector(payload)] { answer(query, status, bytes); });
  call([&](NodeCore& core, Instant now) { return core.answer(now, query, status, payload); });
}

void Driver::send(DirectMessage message, MessageSink sink) {
  if (closed_) return sink(fail("this node has ended"));
  message.ticket = next_ticket_++;
  messages_[message.ticket] = {message.member, std::move(sink)};
  auto start = [this, message = std::move(message)] {
    const auto error = attempt([&](NodeCore& core, Instant now) { return core.send(now, message); });
    if (!error) return;
    if (auto open = messages_.extract(message.ticket)) open.mapped().sink(*error);
  };
  if (in_sink_) return post(std::move(start));
  start();
}

void Driver::tell_sender(const MessageNews& news) {
  auto open = messages_.extract(news.ticket);
  if (open) open.mapped().sink(result_of(news.result, open.mapped().member));
}

Fallible<void> Driver::change_state(std::vector<StateChange> changes, StateSink sink) {
  if (closed_) return fail("this node has ended");
  if (in_sink_) {
    BOOST_OUTCOME_TRYV(core().check_state(changes));
    post([this, changes = std::move(changes), sink = std::move(sink)] {
      const auto changed = change_state(changes, sink);
      if (changed) return;
      if (sink) return sink(changed);
      note("a change of the state has failed: " + changed.error().message);
    });
    return success();
  }
  if (sink && changes_.size() >= kOpenChangesMax) {
    return fail("earlier changes of the state still wait for the disk; check the disk, then try again");
  }
  const auto error = attempt([&](NodeCore& core, Instant now) {
    auto outputs = core.change_state(now, changes);
    if (outputs && sink) changes_.push_back({own_state_versions(core).accepted, std::move(sink)});
    return outputs;
  });
  if (error) return *error;
  // The change may need no write, and a simulated disk has answered already.
  tell_state_sinks(fail("the disk has refused the write"));
  return success();
}

void Driver::tell_state_sinks(const Fallible<void>& written) {
  const OwnStateVersions versions = own_state_versions(core());
  std::vector<OpenChange> ended;
  for (OpenChange& change : std::exchange(changes_, {})) {
    const bool is_open = change.version > versions.stored && change.version <= versions.accepted;
    (is_open ? changes_ : ended).push_back(std::move(change));
  }
  run_as_sink([&] {
    for (const OpenChange& change : ended) {
      if (change.version <= versions.stored) {
        change.sink(success());
      } else {
        change.sink(fail("the state was not changed: " + written.error().message));
      }
    }
  });
}

void Driver::run_as_sink(FunctionRef<void()> work) {
  const auto restore = [before = in_sink_](bool* flag) { *flag = before; };
  const std::unique_ptr<bool, decltype(restore)> until_return(&in_sink_, restore);
  in_sink_ = true;
  work();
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
  for (auto& [ticket, open] : std::exchange(messages_, {})) open.sink(fail("this node has ended"));
  for (const OpenChange& change : std::exchange(changes_, {})) {
    change.sink(fail("this node has ended during the write, so the change may or may not be stored"));
  }
}

}  // namespace quorumor
