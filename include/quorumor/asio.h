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
// A completion handler is posted to its own executor, so a later callback may run before it. The node's thread posts to
// the executor, so the context must have its locks.
//
// Each operation takes the arguments of the Node method with its name, and a completion token. The signature is
// void(error_code) or void(error_code, Result). The code is an ErrorCode, except that a cancellation gives
// asio::error::operation_aborted. If `reason` is not null, it gets the error's message just before the handler runs.
// An exception that a token makes of the code has that message in what(). The token defaults to that of the executor.
// Operations support terminal and partial cancellation: the node stays usable, but the request may take effect.
//
// The node counts as work of its executor until it is closed. The destructor of the executor's context destroys the
// handlers of open operations, as it does for a socket. So a coroutine may own the node.
#pragma once

#include "quorumor/asio_operations.h"
#include "quorumor/braced_options.h"
#include "quorumor/node.h"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/dispatch.hpp>

#include <atomic>
#include <concepts>

namespace quorumor {

template <class Executor>
class BasicAsioNode {
  template <class Other>
  friend class BasicAsioNode;
  using DefaultToken = boost::asio::default_completion_token_t<Executor>;

  // `begin` calls a non-blocking method of the node. A deferred token may run it after the node is gone. This function
  // comes first, because the operations deduce their return types from it.
  template <class T, bool kIsClose = false, class Token, class Begin>
  auto initiate(Token token, std::string* reason, Begin begin) {
    asio_detail::Initiation<T, kIsClose, Executor> initiation{executor_, dispatcher_, reason};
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
  template <class Other>
  struct rebind_executor {               // NOLINT(readability-identifier-naming): Asio looks for this name
    using other = BasicAsioNode<Other>;  // NOLINT(readability-identifier-naming): and for this one
  };

  // Starts a node, and throws as Node::start does, or if the context has no locks. It sets NodeOptions::polled and
  // Callbacks::on_ready itself. A test may pass a `start` that returns a test double.
  BasicAsioNode(const Executor& executor, NodeOptions options, Callbacks callbacks = {},
                const Start& start = &Node::start)
      : executor_(executor), dispatcher_(std::make_shared<asio_detail::Dispatcher>(executor)) {
    asio_detail::NodeService::watch(executor, dispatcher_);
    options.polled = true;
    callbacks.on_ready = [weak = std::weak_ptr(dispatcher_)] {
      if (const auto dispatcher = weak.lock()) dispatcher->schedule();
    };
    owned_ = start(options, std::move(callbacks));
    node_ = owned_.get();
    dispatcher_->start(*node_);
  }
  template <std::derived_from<boost::asio::execution_context> Context>
  BasicAsioNode(Context& context, NodeOptions options, Callbacks callbacks = {}, const Start& start = &Node::start)
      : BasicAsioNode(Executor(context.get_executor()), std::move(options), std::move(callbacks), start) {}
  // Open operations and callbacks go on. The other object can only be destroyed or assigned to.
  BasicAsioNode(BasicAsioNode&& other) noexcept : executor_(other.executor_) { swap_node(other); }
  template <std::convertible_to<Executor> Other>
  BasicAsioNode(BasicAsioNode<Other>&& other) : executor_(other.executor_) {  // NOLINT(*-explicit-*): as for a socket
    swap_node(other);
  }
  BasicAsioNode& operator=(BasicAsioNode&& other) noexcept {
    BasicAsioNode moved(std::move(other));
    std::swap(executor_, moved.executor_);
    swap_node(moved);
    return *this;
  }
  BasicAsioNode(const BasicAsioNode&) = delete;
  BasicAsioNode& operator=(const BasicAsioNode&) = delete;
  // Closes the node. Open operations then complete with ErrorCode::closed.
  ~BasicAsioNode() {
    if (!dispatcher_) return;
    dispatcher_->forget_node();
    owned_.reset();
    dispatcher_->end_work();
  }

  Executor get_executor() const noexcept { return executor_; }

  // For the methods that do not wait for the network, such as `members` and `owners`. `broadcast` waits for
  // one disk flush.
  Node& node() const noexcept { return *node_; }
  Node* operator->() const noexcept { return node_; }

  // The error code is set only for an invalid argument. CallInfo describes all other failures, and a cancellation.
  template <class Token = DefaultToken>
  auto async_call(std::string member, std::string name, Payload payload, Timeout timeout,
                  Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<CallInfo>(std::forward<Token>(token), reason, &Node::begin_call, std::move(member),
                                     std::move(name), std::move(payload), timeout);
  }
  template <class Token = DefaultToken>
  auto async_call(std::string member, std::string name, std::string payload, Timeout timeout,
                  Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return async_call(std::move(member), std::move(name), std::make_shared<const std::string>(std::move(payload)),
                      timeout, std::forward<Token>(token), reason);
  }

  template <class Token = DefaultToken>
  auto async_send(std::string member, std::string name, Payload payload, Timeout timeout,
                  Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_send, std::move(member),
                                 std::move(name), std::move(payload), timeout);
  }
  template <class Token = DefaultToken>
  auto async_send(std::string member, std::string name, std::string payload, Timeout timeout,
                  Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return async_send(std::move(member), std::move(name), std::make_shared<const std::string>(std::move(payload)),
                      timeout, std::forward<Token>(token), reason);
  }

  template <class Token = DefaultToken>
  auto async_query(std::string name, std::string payload, QueryOptions options, Token&& token = DefaultToken(),
                   std::string* reason = nullptr) {
    return initiate_method<Answers>(std::forward<Token>(token), reason, &Node::begin_query, std::move(name),
                                    std::move(payload), asio_detail::take_options(options));
  }

  template <class Token = DefaultToken>
  auto async_change_state(StateChanges changes, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_change_state, std::move(changes));
  }

  template <class Token = DefaultToken, std::derived_from<AmongOptions> Among>
  auto async_ask_lease(Among among, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<LeaseInfo>(std::forward<Token>(token), reason, &Node::begin_ask_lease,
                                      asio_detail::take_options<AmongOptions>(among));
  }
  template <class Token = DefaultToken>
  auto async_ask_lease(asio_detail::BracedAmong among, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return async_ask_lease(AmongOptions{std::string(among.role), std::string(among.zone)}, std::forward<Token>(token),
                           reason);
  }

  template <class Token = DefaultToken>
  auto async_rotate_key(Timeout timeout, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<std::uint64_t>(std::forward<Token>(token), reason, &Node::begin_rotate_key, timeout);
  }

  template <class Token = DefaultToken>
  auto async_succeed(std::string order, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_succeed, std::move(order));
  }

  template <class Token = DefaultToken>
  auto async_renew(Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_renew);
  }

  template <class Token = DefaultToken>
  auto async_wait_joined(Timeout timeout, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<void>(std::forward<Token>(token), reason, &Node::begin_wait_joined, timeout);
  }

  template <class Token = DefaultToken>
  auto async_leave(Timeout timeout, Token&& token = DefaultToken(), std::string* reason = nullptr) {
    return initiate_method<bool>(std::forward<Token>(token), reason, &Node::begin_leave, timeout);
  }

  // It cannot be cancelled.
  template <class Token = DefaultToken>
  auto async_close(Token&& token = DefaultToken()) {
    return initiate<void, true>(std::forward<Token>(token), nullptr, [](Node& target, OnDone<> done) {
      target.begin_close(std::move(done));
      return Cancellation();
    });
  }

 private:
  template <class Other>
  void swap_node(BasicAsioNode<Other>& other) noexcept {
    std::swap(dispatcher_, other.dispatcher_);
    std::swap(owned_, other.owned_);
    std::swap(node_, other.node_);
  }

  Executor executor_;
  std::shared_ptr<asio_detail::Dispatcher> dispatcher_;  // null after a move
  std::unique_ptr<Node> owned_;
  Node* node_ = nullptr;  // stays set while the destructor waits for a callback on another thread
};

using AsioNode = BasicAsioNode<boost::asio::any_io_executor>;

}  // namespace quorumor
