// How the open operations of an AsioNode reach their completion handlers. A part of quorumor/asio.h.
//
// As with Asio's own I/O objects, a handler is invoked exactly once, or destroyed by the destructor of the execution
// context. The handler may own the node, as a coroutine does.
#pragma once

#include "quorumor/asio_error.h"
#include "quorumor/node.h"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_allocator.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/bind_allocator.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/version.hpp>

#include <map>
#include <mutex>
#include <typeinfo>

#if BOOST_VERSION >= 108700
#include <boost/asio/config.hpp>
#endif
#if !defined(BOOST_ASIO_HAS_THREADS)
#error "quorumor/asio.h needs Asio's locks, because a node posts from its own thread; remove BOOST_ASIO_DISABLE_THREADS"
#endif

namespace quorumor::asio_detail {

template <class T>
struct Signature {
  using Type = void(boost::system::error_code, T);
};
template <>
struct Signature<void> {
  using Type = void(boost::system::error_code);
};

// True for the executor of asio::use_future. A post to it would start Asio's system threads, which a simulation does
// not control.
template <class Executor>
inline constexpr bool kSetsFuture = false;
template <class... Arguments>
inline constexpr bool kSetsFuture<boost::asio::detail::promise_executor<Arguments...>> = true;

// False for the executor of asio::any_completion_handler, which can only dispatch.
template <class Executor>
inline constexpr bool kTakesPosts =
    !boost::asio::execution::is_executor<Executor>::value ||
    boost::asio::can_require<const Executor&, boost::asio::execution::blocking_t::never_t>::value;

// Posts to the executor on which a strand runs, or to `executor` itself if it is no strand.
template <class Executor, class Work>
void post_beside_strand(const Executor& executor, Work work) {
  if constexpr (requires { executor.get_inner_executor(); }) {
    boost::asio::post(executor.get_inner_executor(), std::move(work));
  } else {
#if !defined(BOOST_ASIO_NO_TYPEID)
    if constexpr (std::is_same_v<Executor, boost::asio::any_io_executor>) {
      using OnContext = boost::asio::strand<boost::asio::io_context::executor_type>;
      using OnAny = boost::asio::strand<boost::asio::any_io_executor>;
      const std::type_info& type = executor.target_type();
      if (type == typeid(OnContext)) return post_beside_strand(*executor.template target<OnContext>(), std::move(work));
      if (type == typeid(OnAny)) return post_beside_strand(*executor.template target<OnAny>(), std::move(work));
    }
#endif
    boost::asio::post(executor, std::move(work));
  }
}

class AnyOpenHandler {
 public:
  virtual ~AnyOpenHandler() = default;
  virtual void fail(const Error& error, CallInfo::Status status) = 0;  // only a call has a `status`
};

// Holds a completion handler. Its methods never invoke the handler before they return.
template <class T, class Handler, class Executor>
class OpenHandler final : public AnyOpenHandler {
 public:
  OpenHandler(Handler handler, const Executor& executor, std::string* reason)
      : executor_(executor),
        work_(boost::asio::get_associated_executor(handler, executor)),
        handler_(std::move(handler)),
        reason_(reason) {}

  // The handler goes straight to its own executor. If it passed through the node's, it could run inside the node's
  // strand, and hold up the callbacks and all other handlers.
  void complete(Expected<T> result) {
    if constexpr (kSetsFuture<HandlerExecutor>) {
      dispatch_from_context(std::move(result));
    } else {
      post(std::move(result));
    }
  }
  // These two avoid the node's executor if they can, because it may no longer run.
  void post(Expected<T> result) {
    if constexpr (kTakesPosts<HandlerExecutor>) {
      boost::asio::post(work_.get_executor(), bind(std::move(result)));
    } else {
      dispatch_from_context(std::move(result));
    }
  }
  void fail(const Error& error, [[maybe_unused]] CallInfo::Status status) override {
    if constexpr (std::is_same_v<T, CallInfo>) {
      CallInfo result{status, std::make_shared<const std::string>(), error.code(), error.what()};
      post(std::move(result));
    } else {
      post(error);
    }
  }

 private:
  using HandlerExecutor = boost::asio::associated_executor_t<Handler, Executor>;

  void dispatch_from_context(Expected<T> result) {
    post_beside_strand(executor_, boost::asio::bind_executor(work_.get_executor(), bind(std::move(result))));
  }

  auto bind(Expected<T> result) {
    const auto allocator = boost::asio::get_associated_allocator(handler_);
    auto run = [handler = std::move(handler_), held = std::move(result), reason = reason_]() mutable {
      invoke(handler, std::move(held), reason);
    };
    return boost::asio::bind_allocator(allocator, std::move(run));
  }

  static void invoke(Handler& handler, Expected<T> result, std::string* reason) {
    boost::asio::get_associated_cancellation_slot(handler).clear();
    boost::system::error_code code;
    if (!result) code = code_with_message(result.error());
    if (code == ErrorCode::cancelled) code = boost::asio::error::operation_aborted;
    if (reason != nullptr) *reason = result ? "" : result.error().what();
    if constexpr (std::is_void_v<T>) {
      std::move(handler)(code);
    } else {
      std::move(handler)(code, code ? T{} : std::move(result).value());
    }
  }

  Executor executor_;
  boost::asio::executor_work_guard<HandlerExecutor> work_;
  Handler handler_;
  std::string* reason_;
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

// The part of a node that its executor and its context refer to. They may outlive the node. Thread-safe.
class Dispatcher : public std::enable_shared_from_this<Dispatcher> {
 public:
  template <class Executor>
  explicit Dispatcher(const Executor& executor)
      : post_([executor](Work work) { boost::asio::post(executor, std::move(work)); }),
        work_(std::make_shared<boost::asio::executor_work_guard<Executor>>(executor)) {}

  void start(Node& node) {
    node_ = &node;
    auto dispatch = node.dispatcher();
    {
      const std::lock_guard lock{mutex_};
      dispatch_ = std::move(dispatch);
    }
    schedule();
  }
  // Calls a non-blocking method of the node. Throws Error after `forget_node`.
  template <class Begin, class Done>
  Cancellation begin(const Begin& method, Done done) {
    const std::lock_guard lock{node_mutex_};
    if (node_ == nullptr) throw Error(ErrorCode::closed, "this node has been destroyed");
    return method(*node_, std::move(done));
  }
  void forget_node() {
    const std::lock_guard lock{node_mutex_};
    node_ = nullptr;
  }
  void schedule() {
    const std::lock_guard lock{mutex_};
    if (!post_ || !dispatch_) return;
    post_([self = shared_from_this()] {
      if (!self->dispatch_()) self->end_work();
    });
  }
  void end_work() {
    const std::lock_guard lock{mutex_};
    work_.reset();
  }

  // Returns the number for `take`.
  std::uint64_t add(std::unique_ptr<AnyOpenHandler> handler) {
    const std::lock_guard lock{mutex_};
    ++last_number_;
    if (post_) handlers_.emplace_hint(handlers_.end(), last_number_, std::move(handler));
    return last_number_;
  }
  // Null if the handler was taken before, or the context has destroyed it.
  std::unique_ptr<AnyOpenHandler> take(std::uint64_t number) {
    const std::lock_guard lock{mutex_};
    auto entry = handlers_.extract(number);
    return entry ? std::move(entry.mapped()) : nullptr;
  }
  // The context is being destroyed. Nothing uses it afterwards.
  void shut_down() {
    Handlers destroyed;  // outlives the lock, because a handler may destroy the node
    const std::lock_guard lock{mutex_};
    destroyed.swap(handlers_);
    post_ = nullptr;
    work_.reset();
  }

 private:
  using Work = std::function<void()>;
  using Handlers = std::map<std::uint64_t, std::unique_ptr<AnyOpenHandler>>;

  std::mutex node_mutex_;  // guards `node_`
  Node* node_ = nullptr;
  std::mutex mutex_;  // guards the members below; `dispatch_` is set once, before any use
  std::function<void(Work)> post_;
  std::shared_ptr<void> work_;
  std::function<bool()> dispatch_;
  Handlers handlers_;  // the node limits its open operations
  std::uint64_t last_number_ = 0;
};

// What the node holds of an operation. If the node drops it without a result, the operation ends with `closed`.
class Operation {
 public:
  Operation(std::shared_ptr<Dispatcher> dispatcher, std::unique_ptr<AnyOpenHandler> handler)
      : dispatcher_(std::move(dispatcher)), number_(dispatcher_->add(std::move(handler))) {}
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;
  // NOLINTNEXTLINE(bugprone-exception-escape): without memory, the handler could only be lost
  ~Operation() {
    if (const auto open = take<AnyOpenHandler>())
      open->fail(Error(ErrorCode::closed, "this node has been destroyed"), CallInfo::Status::may_have_run);
  }

  template <class Open>
  std::unique_ptr<Open> take() {
    return std::unique_ptr<Open>(static_cast<Open*>(dispatcher_->take(number_).release()));
  }

 private:
  std::shared_ptr<Dispatcher> dispatcher_;
  std::uint64_t number_;
};

// Tells the nodes of an execution context when it is destroyed.
class NodeService final : public boost::asio::execution_context::service {
 public:
  using key_type = NodeService;  // NOLINT(readability-identifier-naming): Asio looks for this name
  static inline boost::asio::execution_context::id id;

  explicit NodeService(boost::asio::execution_context& owner) : service(owner) {}

  // An executor of the program's own may have no context.
  template <class Executor>
  static void watch(const Executor& executor, const std::shared_ptr<Dispatcher>& dispatcher) {
    if constexpr (requires { add(boost::asio::query(executor, boost::asio::execution::context), dispatcher); }) {
      add(boost::asio::query(executor, boost::asio::execution::context), dispatcher);
    } else if constexpr (requires { add(executor.context(), dispatcher); }) {
      add(executor.context(), dispatcher);
    }
  }
  static void add(boost::asio::execution_context& owner, const std::shared_ptr<Dispatcher>& dispatcher) {
    if (!has_locks(owner)) {
      throw UsageError(ErrorCode::invalid,
                       "a node posts from its own thread, so its context needs locks; remove "
                       "BOOST_ASIO_CONCURRENCY_HINT_UNSAFE, or use the concurrency hint 1");
    }
    auto& self = boost::asio::use_service<NodeService>(owner);
    const std::lock_guard lock{self.mutex_};
    std::erase_if(self.dispatchers_, [](const auto& other) { return other.expired(); });
    self.dispatchers_.push_back(dispatcher);
  }

 private:
  static bool has_locks(boost::asio::execution_context& owner) {
#if BOOST_VERSION >= 108700
    return boost::asio::config(owner).get("scheduler", "locking", true);
#else
    using Scheduler = boost::asio::detail::io_context_impl;
    if (!boost::asio::has_service<Scheduler>(owner)) return true;
    const int hint = boost::asio::use_service<Scheduler>(owner).concurrency_hint();
    return BOOST_ASIO_CONCURRENCY_HINT_IS_LOCKING(SCHEDULER, static_cast<unsigned>(hint));
#endif
  }

  void shutdown() override {
    for (const auto& weak : std::exchange(dispatchers_, {})) {
      if (const auto dispatcher = weak.lock()) dispatcher->shut_down();
    }
  }

  std::mutex mutex_;
  std::vector<std::weak_ptr<Dispatcher>> dispatchers_;
};

// Begins an operation for a handler. Tokens such as asio::cancel_after ask it for the executor.
template <class T, bool kIsClose, class Executor>
struct Initiation {
  using executor_type = Executor;  // NOLINT(readability-identifier-naming): Asio looks for this name
  Executor get_executor() const noexcept { return executor; }

  template <class Handler, class Begin>
  void operator()(Handler handler, const Begin& method) const {
    std::shared_ptr<CancellationLink> link;
    if (auto slot = boost::asio::get_associated_cancellation_slot(handler); slot.is_connected()) {
      link = std::make_shared<CancellationLink>();
      slot.assign([link](boost::asio::cancellation_type type) { link->request(type); });
    }
    using Open = OpenHandler<T, Handler, Executor>;
    const auto operation =
        std::make_shared<Operation>(dispatcher, std::make_unique<Open>(std::move(handler), executor, reason));
    try {
      Cancellation begun = dispatcher->begin(method, [operation](Expected<T> result) {
        if (const auto open = operation->template take<Open>()) open->complete(std::move(result));
      });
      if (link) link->connect(std::move(begun));
    } catch (const Error& error) {
      const auto open = operation->template take<Open>();
      if (!open) return;
      if constexpr (kIsClose) return open->post({});  // the node has ended before
      open->fail(error, CallInfo::Status::not_sent);
    }
  }

  Executor executor;
  std::shared_ptr<Dispatcher> dispatcher;
  std::string* reason = nullptr;
};

}  // namespace quorumor::asio_detail
