// Starts and ends a node, and turns its callbacks into items.
//
// With a handler, the callbacks run on the node's thread and call it. Without one, the node is polled: quorumor_next
// runs one callback on the caller's thread, and returns the item that this callback has made.
#include "bindings/c/handles.h"
#include "bindings/c/results.h"
#include "node/embed/facade.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <system_error>

namespace quorumor::c {
namespace {

thread_local const quorumor_item* taken_item = nullptr;  // from a callback to quorumor_next on the same thread
thread_local std::uint64_t unconfirmed_number = 0;       // from quorumor_next_unconfirmed to that callback

enum class Confirmation : std::uint8_t { at_once, later };

}  // namespace

// The callbacks share this object, because a handler may destroy the handle.
struct Delivery {
  Receiver receiver{};
  std::mutex mutex{};             // held during quorumor_start, so that the handler gets a complete handle
  quorumor_node* node = nullptr;  // null once it is destroyed

  quorumor_node* handle() {
    const std::lock_guard lock{mutex};
    return node;
  }

  // `fill` sets the item's field.
  template <class Fill>
  void deliver(std::uint32_t kind, const Fill& fill) {
    quorumor_node* const target = handle();
    if (target == nullptr) return;
    const quorumor_item* const item = make_result([&](Arena& arena) {
      quorumor_item out{};
      out.kind = kind;
      fill(arena, out);
      return out;
    });
    if (receiver.handler != nullptr) return receiver.handler(receiver.handler_context, target, item);
    taken_item = item;
  }
};

namespace {

// A callback that delivers its argument in `field`.
template <class Value, class Struct>
auto delivering(const std::shared_ptr<Delivery>& to, std::uint32_t kind, const Struct* quorumor_item::*field) {
  return [to, kind, field](const Value& value) {
    to->deliver(kind,
                [&](Arena& arena, quorumor_item& item) { item.*field = &arena.keep(to_c(arena, arena.keep(value))); });
  };
}

auto delivering_payload(const std::shared_ptr<Delivery>& to, std::uint32_t kind) {
  return [to, kind](const UserEvent& event, const Payload& payload) {
    to->deliver(kind, [&](Arena& arena, quorumor_item& item) {
      item.event = &arena.keep(to_c(arena, arena.keep(event), *arena.keep(payload)));
      arena.inbox_number = std::exchange(unconfirmed_number, 0);
    });
  };
}

// Delivers a query or a call, with what quorumor_reply needs.
void deliver_request(Delivery& to, std::uint32_t kind, const UserEvent& request, const Payload& payload,
                     const Reply& reply) {
  to.deliver(kind, [&](Arena& arena, quorumor_item& item) {
    item.event = &arena.keep(to_c(arena, arena.keep(request), *arena.keep(payload)));
    arena.reply = reply;
    arena.process = ::getpid();
  });
}

Callbacks callbacks_for(const std::shared_ptr<Delivery>& to) {
  const auto wants = [kinds = to->receiver.kinds](std::uint32_t kind) { return (kinds & kind) != 0; };
  Callbacks out;
  if (wants(QUORUMOR_NOTICE)) out.on_notice = delivering<Notice>(to, QUORUMOR_NOTICE, &quorumor_item::notice);
  if (wants(QUORUMOR_EVENT)) out.on_payload = delivering_payload(to, QUORUMOR_EVENT);
  if (wants(QUORUMOR_MESSAGE)) out.on_message = delivering_payload(to, QUORUMOR_MESSAGE);
  if (wants(QUORUMOR_STATE)) out.on_state = delivering<StateUpdate>(to, QUORUMOR_STATE, &quorumor_item::state);
  if (wants(QUORUMOR_VIEW)) out.on_view = delivering<ViewInfo>(to, QUORUMOR_VIEW, &quorumor_item::view);
  if (wants(QUORUMOR_LOG)) out.on_log = delivering<LogEntry>(to, QUORUMOR_LOG, &quorumor_item::log);
  if (wants(QUORUMOR_QUERY)) {
    out.on_question = [to](const UserEvent& query, const Reply& reply) {
      deliver_request(*to, QUORUMOR_QUERY, query, std::make_shared<const std::string>(query.payload), reply);
    };
  }
  if (wants(QUORUMOR_CALL)) {
    out.on_call = [to](const UserEvent& call, const Payload& payload, const Reply& reply) {
      deliver_request(*to, QUORUMOR_CALL, call, payload, reply);
    };
  }
  if (to->receiver.logger != nullptr) {
    out.on_log = [to](const LogEntry& entry) {
      Arena arena;
      const quorumor_log_entry converted = to_c(arena, entry);
      if (to->handle() != nullptr) to->receiver.logger(to->receiver.logger_context, &converted);
    };
  }
  out.on_overflow = [to](std::uint64_t dropped) {
    to->deliver(QUORUMOR_OVERFLOW, [&](Arena& /*arena*/, quorumor_item& item) { item.dropped = dropped; });
  };
  return out;
}

int descriptor_of(const quorumor_node& handle) {
  if (handle.delivery->receiver.handler != nullptr) throw UsageError("this node passes its items to a handler");
  return handle.node->descriptor();
}

quorumor_status take_next(quorumor_node& handle, int timeout_ms, Confirmation confirmation,
                          const quorumor_item*& item) {
  using Clock = std::chrono::steady_clock;
  const auto deadline = Clock::now() + std::chrono::milliseconds(timeout_ms);
  pollfd watched{descriptor_of(handle), POLLIN, 0};
  for (;;) {
    const bool has_more = confirmation == Confirmation::later ? dispatch_untaken(*handle.node, unconfirmed_number)
                                                              : handle.node->dispatch(1);
    item = std::exchange(taken_item, nullptr);
    if (item != nullptr) return QUORUMOR_OK;
    if (!has_more) {
      handle.operations->close();  // the node may have ended by itself
      return report(QUORUMOR_CLOSED, "this node is closed");
    }
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
    const int ready = ::poll(&watched, 1, timeout_ms < 0 ? -1 : static_cast<int>(std::max<std::int64_t>(left, 0)));
    if (ready < 0 && errno != EINTR) throw std::system_error(errno, std::generic_category(), "poll");
    if (ready <= 0) return report(QUORUMOR_TIMEOUT, "no item has arrived");
  }
}

}  // namespace
}  // namespace quorumor::c

using namespace quorumor::c;

quorumor_status quorumor_start(const quorumor_options* options, quorumor_node** node) {
  return guarded([&] {
    required(node, "node") = nullptr;
    quorumor::NodeOptions chosen = required(options, "options").node;
    chosen.polled = options->receiver.handler == nullptr;
    auto handle = std::make_unique<quorumor_node>();
    handle->delivery = std::make_shared<Delivery>();
    const auto delivery = handle->delivery;
    delivery->receiver = options->receiver;
    const std::lock_guard lock{delivery->mutex};
    handle->node = quorumor::Node::start(chosen, callbacks_for(delivery));
    quorumor::report_results_directly(*handle->node);
    if (options->receiver.expires_calls) quorumor::expire_ignored_calls(*handle->node);
    *node = delivery->node = handle.release();
  });
}

void quorumor_close(quorumor_node* node) {
  if (node == nullptr || node->process != ::getpid()) return;
  node->operations->close();
  guarded([&] { node->node->close(); });
}

void quorumor_destroy(quorumor_node* node) {
  if (node == nullptr || node->process != ::getpid()) return;
  quorumor_close(node);
  {
    const std::lock_guard lock{node->delivery->mutex};
    node->delivery->node = nullptr;
  }
  delete node;
}

quorumor_status quorumor_descriptor(quorumor_node* node, int* descriptor) {
  return with_node(node, [&](quorumor::Node& /*node*/) { required(descriptor, "descriptor") = descriptor_of(*node); });
}

quorumor_status quorumor_next(quorumor_node* node, int timeout_ms, const quorumor_item** item) {
  if (item != nullptr) *item = nullptr;
  return with_node(node, [&](quorumor::Node& /*node*/) {
    return take_next(*node, timeout_ms, Confirmation::at_once, required(item, "item"));
  });
}

quorumor_status quorumor_next_unconfirmed(quorumor_node* node, int timeout_ms, const quorumor_item** item) {
  if (item != nullptr) *item = nullptr;
  return with_node(node, [&](quorumor::Node& /*node*/) {
    return take_next(*node, timeout_ms, Confirmation::later, required(item, "item"));
  });
}

quorumor_status quorumor_confirm(quorumor_node* node, const quorumor_item* item) {
  return with_node(node, [&](quorumor::Node& target) {
    if (const std::uint64_t number = arena_of(&required(item, "item")).inbox_number) take_item(target, number);
  });
}

quorumor_status quorumor_reply(const quorumor_item* query, const void* payload, size_t size, bool failed) {
  return guarded([&] {
    const Arena& arena = arena_of(&required(query, "query"));
    if (!arena.reply) return report(QUORUMOR_INVALID, "this item is not a query or a call");
    if (arena.process != ::getpid()) return report(QUORUMOR_FORKED, "this query belongs to the parent process");
    std::string bytes = bytes_from(payload, size, "payload");
    if (failed) {
      arena.reply->fail(std::move(bytes));
    } else if (payload != nullptr) {
      arena.reply->answer(std::move(bytes));
    } else {
      arena.reply->decline();
    }
    return QUORUMOR_OK;
  });
}

bool quorumor_skip_if_withdrawn(const quorumor_item* call) {
  bool is_skipped = false;
  guarded([&] {
    const Arena& arena = arena_of(&required(call, "call"));
    is_skipped = arena.reply && arena.process == ::getpid() && arena.reply->skip_if_withdrawn();
  });
  return is_skipped;
}
