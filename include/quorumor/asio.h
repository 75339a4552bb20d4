// A node for programs that use Boost.Asio 1.81 or later. This file is header-only, so the library does not depend on
// the program's Boost.
//
//   quorumor::AsioNode node(executor, options, {.on_call = serve});
//   co_await node.async_wait_joined(10s, asio::use_awaitable);
//   const auto result = co_await node.async_call("n2", "get", "key", 1s, asio::use_awaitable);
//   for (const auto& member : node->members()) use(member);
//
// The protocol keeps its own thread. Callbacks run on the executor, one at a time, by the rules of
// NodeOptions::polled. A callback's exception leaves the executor's `run`. Use a strand if several threads run it.
//
// Each operation takes the arguments of the Node method with its name, and a completion token. The signature is
// void(error_code) or void(error_code, Result). The code is an ErrorCode, except that a cancellation gives
// asio::error::operation_aborted. If `reason` is not null, it gets the error's message just before the handler runs.
// Operations support terminal and partial cancellation: the node stays usable, but the request may take effect.
//
// The node counts as work of its executor until it is closed. Destroy it before the executor's context.
#pragma once

#include "quorumor/node.h"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_allocator.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/bind_allocator.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/error_code.hpp>

#include <atomic>
#include <mutex>

template <>
struct boost::system::is_error_code_enum<quorumor::ErrorCode> : std::true_type {};

namespace quorumor {
namespace asio_detail {

class Category final : public boost::system::error_category {  // NOLINT(*-virtual-class-destructor)
 public:
  // The identifier makes the copies in different shared libraries compare equal.
  constexpr Category() noexcept : boost::system::error_category(0x71756f72756d6f72) {}
  const char* name() const noexcept override { return "quorumor"; }
  using boost::system::error_category::message;
  std::string message(int code) const override { return to_string(static_cast<ErrorCode>(code)); }
};

}  // namespace asio_detail

inline boost::system::error_code make_error_code(ErrorCode code) noexcept {
  static const asio_detail::Category kCategory;
  return {static_cast<int>(code), kCategory};
}

namespace asio_detail {

template <class T>
struct Signature {
  using Type = void(boost::system::error_code, T);
};
template <>
struct Signature<void> {
  using Type = void(boost::system::error_code);
};

// Holds a completion handler, and invokes it exactly once on its associated executor.
template <class T, class Handler, class Executor>
class OpenHandler {
 public:
  OpenHandler(Handler handler, const Executor& fallback, std::string* reason)
      : work_(boost::asio::get_associated_executor(handler, fallback)), handler_(std::move(handler)), reason_(reason) {}
  OpenHandler(const OpenHandler&) = delete;
  OpenHandler& operator=(const OpenHandler&) = delete;
  // NOLINTNEXTLINE(bugprone-exception-escape): without memory, the handler could only be lost
  ~OpenHandler() {
    if (is_open_) fail(Error(ErrorCode::closed, "this node has been destroyed"), CallInfo::Status::may_have_run);
  }

  void complete(Expected<T> result) { boost::asio::dispatch(work_.get_executor(), bind(std::move(result))); }

  // These two never invoke the handler before they return.
  void post(Expected<T> result) { boost::asio::post(work_.get_executor(), bind(std::move(result))); }
  // Only a call has a `status`.
  void fail(const Error& error, [[maybe_unused]] CallInfo::Status status) {
    if constexpr (std::is_same_v<T, CallInfo>) {
      CallInfo result{status, std::make_shared<const std::string>(), error.code(), error.what()};
      post(std::move(result));
    } else {
      post(error);
    }
  }

 private:
  auto bind(Expected<T> result) {
    is_open_ = false;
    const auto allocator = boost::asio::get_associated_allocator(handler_);
    auto run = [handler = std::move(handler_), held = std::move(result), reason = reason_]() mutable {
      invoke(handler, std::move(held), reason);
    };
    return boost::asio::bind_allocator(allocator, std::move(run));
  }

  static void invoke(Handler& handler, Expected<T> result, std::string* reason) {
    boost::asio::get_associated_cancellation_slot(handler).clear();
    boost::system::error_code code;
    if (!result) code = result.error().code();
    if (code == ErrorCode::cancelled) code = boost::asio::error::operation_aborted;
    if (reason != nullptr) *reason = result ? "" : result.error().what();
    if constexpr (std::is_void_v<T>) {
      std::move(handler)(code);
    } else {
      std::move(handler)(code, code ? T{} : std::move(result).value());
    }
  }

  boost::asio::executor_work_guard<boost::asio::associated_executor_t<Handler, Executor>> work_;
  Handler handler_;
  std::string* reason_;
  bool is_open_ = true;
};

// Connects a cancellation slot to an operation. The slot must be filled before the operation begins, because another
// thread may complete the operation at once. So a signal can arrive before the Cancellation does.
class CancellationLink {
 public:
  void connect(Cancellation operation) {
    const std::lock_guard lock{mutex_};
    operation_ = std::move(operation);
    if (is_requested_) operation_.cancel();
  }
  void request(boost::asio::cancellation_type type) {
    using Type = boost::asio::cancellation_type;
    if ((type & (Type::terminal | Type::partial)) == Type::none) return;
    const std::lock_guard lock{mutex_};
    is_requested_ = true;
    operation_.cancel();
  }

 private:
  std::mutex mutex_;
  Cancellation operation_;
  bool is_requested_ = false;
};

// The part of a node that handlers on the executor refer to. They may outlive the node.
template <class Executor>
class Dispatcher : public std::enable_shared_from_this<Dispatcher<Executor>> {
 public:
  explicit Dispatcher(const Executor& executor) : executor_(executor), work_(executor) {}

  const Executor& executor() const noexcept { return executor_; }

  void start(Node& node) {
    node_ = &node;
    dispatch_ = node.dispatcher();
    has_started_ = true;
    schedule();
  }
  // Calls a non-blocking method of the node. Throws Error after `forget_node`.
  template <class Begin, class Done>
  Cancellation begin(const Begin& method, Done done) {
    const std::lock_guard lock{mutex_};
    if (node_ == nullptr) throw Error(ErrorCode::closed, "this node has been destroyed");
    return method(*node_, std::move(done));
  }
  void forget_node() {
    const std::lock_guard lock{mutex_};
    node_ = nullptr;
  }
  void schedule() {
    if (!has_started_) return;
    boost::asio::post(executor_, [self = this->shared_from_this()] {
      if (!self->dispatch_()) self->end_work();
    });
  }
  void end_work() {
    if (!has_ended_.exchange(true)) work_.reset();
  }

 private:
  Executor executor_;
  boost::asio::executor_work_guard<Executor> work_;
  std::function<bool()> dispatch_;
  std::mutex mutex_;  // guards `node_`
  Node* node_ = nullptr;
  std::atomic<bool> has_started_ = false, has_ended_ = false;
};

}  // namespace asio_detail

template <class Executor>
class BasicAsioNode {
  // `begin` calls a non-blocking method of the node. A deferred token may run it after the node is gone. This function
  // comes first, because the operations deduce their return types from it.
  template <class T, bool kIsClose = false, class Token, class Begin>
  auto initiate(Token token, std::string* reason, Begin begin) {
    auto initiation = [dispatcher = dispatcher_, reason](auto handler, const Begin& run) {
      std::shared_ptr<asio_detail::CancellationLink> link;
      if (auto slot = boost::asio::get_associated_cancellation_slot(handler); slot.is_connected()) {
        link = std::make_shared<asio_detail::CancellationLink>();
        slot.assign([link](boost::asio::cancellation_type type) { link->request(type); });
      }
      using Open = asio_detail::OpenHandler<T, decltype(handler), Executor>;
      const auto open = std::make_shared<Open>(std::move(handler), dispatcher->executor(), reason);
      try {
        Cancellation begun = dispatcher->begin(run, [open](Expected<T> result) { open->complete(std::move(result)); });
        if (link) link->connect(std::move(begun));
      } catch (const Error& error) {
        if constexpr (kIsClose) return open->post({});  // the node has ended before
        open->fail(error, CallInfo::Status::not_sent);
      }
    };
    using HandlerSignature = typename asio_detail::Signature<T>::Type;
    return boost::asio::async_initiate<Token, HandlerSignature>(std::move(initiation), token, std::move(begin));
  }

  // The same for `method` with copies of these arguments.
  template <class T, class Token, class Method, class... Arguments>
  auto initiate_method(Token&& token, std::string* reason, Method method, Arguments... arguments) {
    auto begin = [method, ... held = std::move(arguments)](Node& target, OnDone<T> done) {
      return (target.*method)(held..., std::move(done));
    };
    return initiate<T>(std::forward<Token>(token), reason, std::move(begin));
  }

 public:
  using executor_type = Executor;  // NOLINT(readability-identifier-naming): Asio looks for this name
  using Start = std::function<std::unique_ptr<Node>(const NodeOptions&, Callbacks)>;
  using Timeout = std::chrono::milliseconds;

  // Starts a node, and throws as Node::start does. It sets NodeOptions::polled and Callbacks::on_ready itself. A test
  // may pass a `start` that returns a test double.
  BasicAsioNode(const Executor& executor, NodeOptions options, Callbacks callbacks = {},
                const Start& start = &Node::start)
      : dispatcher_(std::make_shared<asio_detail::Dispatcher<Executor>>(executor)) {
    options.polled = true;
    callbacks.on_ready = [weak = std::weak_ptr(dispatcher_)] {
      if (const auto dispatcher = weak.lock()) dispatcher->schedule();
    };
    owned_ = start(options, std::move(callbacks));
    node_ = owned_.get();
    dispatcher_->start(*node_);
  }
  BasicAsioNode(const BasicAsioNode&) = delete;
  BasicAsioNode& operator=(const BasicAsioNode&) = delete;
  // Closes the node. Open operations then complete with ErrorCode::closed.
  ~BasicAsioNode() {
    dispatcher_->forget_node();
    owned_.reset();
    dispatcher_->end_work();
  }

  Executor get_executor() const noexcept { return dispatcher_->executor(); }

  // For the methods that do not wait for the network, such as `members`, `owners` and `broadcast`.
  Node& node() const noexcept { return *node_; }
  Node* operator->() const noexcept { return node_; }

  // The error code is set only for an invalid argument. CallInfo describes all other failures, and a cancellation.
  template <class Token>
  auto async_call(std::string member, std::string name, Payload payload, Timeout timeout, Token&& token,
                  std::string* reason = nullptr) {
    return initiate_method<CallInfo>(std::forward<Token>(token), reason, &Node::begin_call, std::move(member),
                                     std::move(name), std::move(payload), timeout);
  }
  template <class Token>
  auto async_call(std::string member, std::string name, std::string payload, Timeout timeout, Token&& token,
                  std::string* reason = nullptr) {
    return async_call(std::move(member), std::move(name), std::make_shared<const std::string>(std::move(payload)),
                      timeout, std::forward<Token>(token), reason);
  }

  template <class Token>
  auto async_send(std::string member, std::string name, Payload payload, Timeout timeout, Token&& token,
                  std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_send, std::move(member),
                                 std::move(name), std::move(payload), timeout);
  }
  template <class Token>
  auto async_send(std::string member, std::string name, std::string payload, Timeout timeout, Token&& token,
                  std::string* reason = nullptr) {
    return async_send(std::move(member), std::move(name), std::make_shared<const std::string>(std::move(payload)),
                      timeout, std::forward<Token>(token), reason);
  }

  template <class Token>
  auto async_query(std::string name, std::string payload, QueryOptions options, Token&& token,
                   std::string* reason = nullptr) {
    return initiate_method<Answers>(std::forward<Token>(token), reason, &Node::begin_query, std::move(name),
                                    std::move(payload), std::move(options));
  }

  template <class Token>
  auto async_change_state(StateChanges changes, Token&& token, std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_change_state, std::move(changes));
  }

  template <class Token>
  auto async_ask_lease(AmongOptions among, Token&& token, std::string* reason = nullptr) {
    return initiate_method<LeaseInfo>(std::forward<Token>(token), reason, &Node::begin_ask_lease, std::move(among));
  }

  template <class Token>
  auto async_rotate_key(Timeout timeout, Token&& token, std::string* reason = nullptr) {
    return initiate_method<std::uint64_t>(std::forward<Token>(token), reason, &Node::begin_rotate_key, timeout);
  }

  template <class Token>
  auto async_succeed(std::string order, Token&& token, std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_succeed, std::move(order));
  }

  template <class Token>
  auto async_renew(Token&& token, std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_renew);
  }

  template <class Token>
  auto async_wait_joined(Timeout timeout, Token&& token, std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_wait_joined, timeout);
  }

  template <class Token>
  auto async_leave(Timeout timeout, Token&& token, std::string* reason = nullptr) {
    return initiate_method<bool>(std::forward<Token>(token), reason, &Node::begin_leave, timeout);
  }

  // It cannot be cancelled.
  template <class Token>
  auto async_close(Token&& token) {
    return initiate<void, true>(std::forward<Token>(token), nullptr, [](Node& target, OnDone<> done) {
      target.begin_close(std::move(done));
      return Cancellation();
    });
  }

 private:
  std::shared_ptr<asio_detail::Dispatcher<Executor>> dispatcher_;
  std::unique_ptr<Node> owned_;
  Node* node_ = nullptr;  // stays set while the destructor waits for a callback on another thread
};

using AsioNode = BasicAsioNode<boost::asio::any_io_executor>;

}  // namespace quorumor
