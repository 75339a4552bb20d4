// The functions of quorumor/quorumor.h that begin an operation without waiting, and deliver its outcome.
#include "bindings/c/arguments.h"
#include "bindings/c/handles.h"
#include "bindings/c/results.h"

namespace quorumor::c {
namespace {

// Puts an operation's value into the field for its type.
template <class Value>
quorumor_status store_value(Arena& arena, Value value, quorumor_outcome& outcome) {
  if constexpr (std::is_same_v<Value, CallInfo>) {
    outcome.call = &arena.keep(to_c(arena, arena.keep(std::move(value))));
  } else if constexpr (std::is_same_v<Value, Answers>) {
    outcome.answers = &arena.keep(to_c(arena, arena.keep(std::move(value))));
  } else if constexpr (std::is_same_v<Value, LeaseInfo>) {
    outcome.lease = &arena.keep(to_c(arena, arena.keep(std::move(value))));
  } else if constexpr (std::is_same_v<Value, std::uint64_t>) {
    outcome.epoch = value;
  } else if constexpr (std::is_same_v<Value, bool>) {
    return report_leave(value);
  } else {
    static_assert(std::is_same_v<Value, std::monostate>);
    static_cast<void>(value);
  }
  return QUORUMOR_OK;
}

// The `done` of every operation. It runs on the node's thread.
struct Finish {
  std::shared_ptr<Operations> operations;
  std::uint64_t number;
  quorumor_done done;
  void* context;

  template <class T>
  void operator()(Expected<T> result) const {
    if constexpr (std::is_same_v<T, bool>) {  // as in quorumor_leave, a close makes a leave unacknowledged
      if (!result && result.error().code() == ErrorCode::closed) result = false;
    }
    OwnedOutcome outcome(make_result([&](Arena& arena) {
      quorumor_outcome out{};
      out.operation = number;
      out.context = context;
      out.error = "";
      out.status = guarded([&] { return store_value(arena, std::move(result).value(), out); });
      if (out.status == QUORUMOR_OK) return out;
      if (out.status == QUORUMOR_FAILED && operations->is_closed()) out.status = restate(QUORUMOR_CLOSED);
      out.code = quorumor_last_error_code();
      out.error = arena.keep(std::string(quorumor_last_error())).c_str();
      return out;
    }));
    if (done == nullptr) return operations->end(number, std::move(outcome));
    operations->end(number);
    done(context, outcome.release());
  }
};

// `begin` calls one method of the node with the given Finish.
template <class Begin>
quorumor_status begin_operation(quorumor_node* handle, quorumor_done done, void* context, std::uint64_t* operation,
                                const Begin& begin) {
  if (operation != nullptr) *operation = 0;
  return with_open_node(handle, [&](Node& node) {
    const Finish finish{handle->operations, handle->operations->open(), done, context};
    if (operation != nullptr) *operation = finish.number;  // first, because `done` may free this place
    try {
      finish.operations->set_cancellation(finish.number, begin(node, finish));
    } catch (...) {
      finish.operations->end(finish.number);
      if (operation != nullptr) *operation = 0;
      throw;
    }
  });
}

}  // namespace
}  // namespace quorumor::c

using namespace quorumor::c;
using quorumor::Node;

quorumor_status quorumor_begin_call(quorumor_node* node, const char* member, const char* name, const void* payload,
                                    size_t size, uint32_t timeout_ms, quorumor_done done, void* context,
                                    uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_call(text_from(member, "member"), text_from(name, "name"), payload_from(payload, size),
                           Milliseconds(timeout_ms), finish);
  });
}

quorumor_status quorumor_begin_send(quorumor_node* node, const char* member, const char* name, const void* payload,
                                    size_t size, uint32_t timeout_ms, quorumor_done done, void* context,
                                    uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_send(text_from(member, "member"), text_from(name, "name"), payload_from(payload, size),
                           Milliseconds(timeout_ms), finish);
  });
}

quorumor_status quorumor_begin_query(quorumor_node* node, const char* name, const void* payload, size_t size,
                                     uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers,
                                     quorumor_done done, void* context, uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_query(text_from(name, "name"), bytes_from(payload, size, "payload"),
                            query_options_from(timeout_ms, filter, large_answers), finish);
  });
}

quorumor_status quorumor_begin_change_state(quorumor_node* node, const quorumor_pair* changes, size_t count,
                                            quorumor_done done, void* context, uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_change_state(changes_from(changes, count), finish);
  });
}

quorumor_status quorumor_begin_ask_lease(quorumor_node* node, const char* role, const char* zone, quorumor_done done,
                                         void* context, uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_ask_lease({optional_text(role), optional_text(zone)}, finish);
  });
}

quorumor_status quorumor_begin_rotate_key(quorumor_node* node, uint32_t timeout_ms, quorumor_done done, void* context,
                                          uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_rotate_key(Milliseconds(timeout_ms), finish);
  });
}

quorumor_status quorumor_begin_succeed(quorumor_node* node, const void* order, size_t size, quorumor_done done,
                                       void* context, uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_succeed(bytes_from(order, size, "order"), finish);
  });
}

quorumor_status quorumor_begin_renew(quorumor_node* node, quorumor_done done, void* context, uint64_t* operation) {
  return begin_operation(node, done, context, operation,
                         [&](Node& self, const Finish& finish) { return self.begin_renew(finish); });
}

quorumor_status quorumor_begin_wait_joined(quorumor_node* node, uint32_t timeout_ms, quorumor_done done, void* context,
                                           uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    return self.begin_wait_joined(Milliseconds(timeout_ms), finish);
  });
}

quorumor_status quorumor_begin_leave(quorumor_node* node, uint32_t timeout_ms, quorumor_done done, void* context,
                                     uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    try {
      return self.begin_leave(Milliseconds(timeout_ms), finish);
    } catch (const quorumor::Error& error) {
      if (error.code() != quorumor::ErrorCode::closed || done != nullptr) throw;
      // A node that has ended by itself still knows whether it has left. Only the queue can take that outcome now.
      finish(quorumor::Expected<bool>(self.leave(Milliseconds(0))));
      return quorumor::Cancellation();
    }
  });
}

quorumor_status quorumor_begin_close(quorumor_node* node, quorumor_done done, void* context, uint64_t* operation) {
  return begin_operation(node, done, context, operation, [&](Node& self, const Finish& finish) {
    node->operations->close();
    self.begin_close(finish);
    return quorumor::Cancellation();
  });
}

void quorumor_cancel(quorumor_node* node, uint64_t operation) {
  with_node(node, [&](Node& /*self*/) { node->operations->cancel(operation); });
}

quorumor_status quorumor_outcome_descriptor(quorumor_node* node, int* descriptor) {
  return with_node(node, [&](Node& /*self*/) { required(descriptor, "descriptor") = node->operations->descriptor(); });
}

quorumor_status quorumor_next_outcome(quorumor_node* node, uint64_t operation, int timeout_ms,
                                      const quorumor_outcome** outcome) {
  if (outcome != nullptr) *outcome = nullptr;
  return with_node(node, [&](Node& /*self*/) {
    return node->operations->take(operation, timeout_ms, required(outcome, "outcome"));
  });
}
