#include "node/embed/facade.h"

#include "base/text.h"
#include "base/wording.h"
#include "node/api/member_lookup.h"
#include "node/embed/cancel_scope.h"
#include "node/embed/mailbox.h"
#include "node/embed/node_addresses.h"
#include "node/embed/node_settings.h"
#include "node/embed/tasks.h"
#include "node/embed/told.h"
#include "node/embed/told_views.h"
#include "node/io/runtime/boot.h"
#include "services/access/access.h"
#include "services/calls/served_call.h"
#include "services/coordinates/operations.h"
#include "services/events/operations.h"
#include "services/messages/operations.h"
#include "services/state/operations.h"

#include <utility>

namespace quorumor {

// The result of a task, for the thread that waits for it. In an anonymous namespace, g++ would warn about the lambdas
// of Facade::await that capture it.
template <class T>
struct AwaitedResult {
  Expected<T> result;
  std::atomic<bool> is_known = false;
  Latch wakes;  // also set by a CancelScope
};

// A callback may destroy the node while the method that has caused it is still running. So methods copy `host_` before
// they hand over work, and use no member afterwards.
class Facade final : public Node {
 public:
  explicit Facade(std::shared_ptr<Host> host) : host_(std::move(host)), driver_(host_->driver()) {}
  ~Facade() override {
    if (host_->is_in_forked_child()) return;  // the thread's reference to the host remains, so nothing is destroyed
    host_->drops_results_ = true;
    host_->close();
    host_->silence();
  }

  void join(const std::vector<std::string>& endpoints) override {
    host_->check_process();
    // The seeds are split into addresses and host names only to find a mistake while the caller can be told.
    std::vector<Endpoint> numeric;
    std::vector<HostPort> named;
    const auto seeds = complete_seeds(endpoints);
    const Fallible<void> sorted = seeds ? sort_seeds(seeds.value(), numeric, named) : seeds.error();
    if (!sorted) require(misuse(Wording(sorted.error()) + "; nothing was joined"));
    shared_host()->driver().post([&driver = driver_, all = seeds.value()] { driver.join(all); });
  }

  bool leave(std::chrono::milliseconds timeout) override {
    host_->check_process();
    if (host_->is_in_callback()) return false;  // it would wait for itself
    const auto host = host_;
    try {
      await(leave_task(to_wait(timeout)), to_wait(timeout));
    } catch (const Error& error) {
      if (error.code() == ErrorCode::cancelled) throw;
    }
    return host->leave_ == Host::Leave::acknowledged;
  }

  Cancellation begin_leave(std::chrono::milliseconds timeout, OnDone<bool> done) override {
    return begin(leave_task(to_wait(timeout)), std::move(done));
  }

  void broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override {
    broadcast_shared(name, share(payload, "an event's"), ttl);
  }

  void propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override {
    propose_shared(name, share(payload, "an event's"), ttl);
  }

  void broadcast_shared(const std::string& name, const Payload& payload, std::chrono::milliseconds ttl) override {
    submit_and_store(SendUserEvent{.name = name, .ttl_ms = ttl, .payload = payload});
  }

  void propose_shared(const std::string& name, const Payload& payload, std::chrono::milliseconds ttl) override {
    submit_and_store(SendUserEvent{.name = name, .ttl_ms = ttl, .quorum = true, .payload = payload});
  }

  void broadcast_to_zone(const std::string& zone, const std::string& name, const std::string& payload,
                         std::chrono::milliseconds ttl) override {
    send_to_zone(zone, name, payload, ttl, EventPolicy::origin_signed);
  }

  void propose_to_zone(const std::string& zone, const std::string& name, const std::string& payload,
                       std::chrono::milliseconds ttl) override {
    send_to_zone(zone, name, payload, ttl, EventPolicy::corroborated);
  }

  void send(const std::string& member, const std::string& name, const std::string& payload,
            std::chrono::milliseconds timeout) override {
    refuse_in_callback("an acknowledgment; use send_async, or send");
    await(operation_task(DirectMessage{member, name, share(payload, "a message's"), timeout}));
  }

  Cancellation begin_send(const std::string& member, const std::string& name, const Payload& payload,
                          std::chrono::milliseconds timeout, OnDone<> done) override {
    return begin(operation_task(DirectMessage{member, name, payload, timeout}), std::move(done));
  }

  void send_async(const std::string& member, const std::string& name, const Payload& payload, const SendDone& done,
                  std::chrono::milliseconds timeout) override {
    host_->run([] {});  // a loop of these calls must not outrun the node's thread
    const auto task = operation_task(DirectMessage{member, name, payload, timeout});
    launch<void>(task, [&host = *host_, name, done](const Expected<void>& result) {
      if (host.driver().is_closed()) return;
      const auto failure = result ? std::nullopt : std::optional<std::string>(result.error().what());
      if (done) return host.tell_result([done, failure] { done(failure); });
      if (!failure) return;
      const std::string line = "message " + name + " has failed: " + *failure;
      host.note_seldom(line, line);
    });
  }

  CallInfo call(const std::string& member, const std::string& name, const std::string& payload,
                std::chrono::milliseconds timeout) override {
    refuse_in_callback("the answer to a call; use begin_call, or call");
    try {
      return await(call_task({member, name, share(payload, "a call's"), timeout}));
    } catch (const NodeEnded& error) {
      return unanswered_call(CallInfo::Status::not_sent, error);
    }
  }

  Cancellation begin_call(const std::string& member, const std::string& name, const Payload& payload,
                          std::chrono::milliseconds timeout, OnDone<CallInfo> done) override {
    return begin(call_task({member, name, payload, timeout}), std::move(done));
  }

  void change_state(const StateChanges& changes) override { submit_and_store(ChangeState{to_changes(changes)}); }

  Cancellation begin_change_state(const StateChanges& changes, OnDone<> done) override {
    return begin(disk_task(ChangeState{to_changes(changes)}), std::move(done));
  }

  std::optional<std::string> state(const std::string& member, const std::string& key) const override {
    if (member.empty()) return std::nullopt;  // the core would take it for all members
    std::optional<std::string> out;
    for (const StateView& view : ask([&] { return driver_.core().read(ReadStates{member, key}); })) {
      const auto found = view.values.find(key);
      if (found == view.values.end()) continue;
      if (out) throw Error(ErrorCode::not_found, "several members are called " + member + "; give the member's id");
      out = as_text(bytes_of(found->second));
    }
    return out;
  }

  std::vector<PublishedState> states(const std::string& prefix) const override {
    std::vector<PublishedState> out;
    for (const StateView& view : ask([&] { return driver_.core().read(ReadStates{/*member=*/{}, prefix}); })) {
      out.push_back(to_published(view));
    }
    return out;
  }

  Answers query(const std::string& name, const std::string& payload, const QueryOptions& options) override {
    refuse_in_callback("a query's answers; ask");
    return await(query_task(name, payload, options));
  }

  Cancellation begin_query(const std::string& name, const std::string& payload, const QueryOptions& options,
                           OnDone<Answers> done) override {
    return begin(query_task(name, payload, options), std::move(done));
  }

  void set_tags(const std::map<std::string, std::string>& tags) override {
    require(ask([&] { return driver_.configure_tags(tags); }));
  }

  void set_allow(const std::vector<Allow>& rules) override {
    command([&host = *host_, parsed = to_allow_rules(rules)]() -> Fallible<void> {
      if (host.driver().is_closed()) return fail(ErrorCode::closed, "this node has ended");
      host.driver().call(SetAllowRules{parsed});
      host.review_mailbox();
      return success();
    });
  }

  void renew() override {
    command([&driver = driver_] { return driver.renew(); });
  }

  Cancellation begin_renew(OnDone<> done) override {
    return begin(command_task([](Driver& driver) { return driver.renew(); }), std::move(done));
  }

  void close() override {
    if (const auto host = host_; !host->is_in_forked_child()) host->close();
  }

  void begin_close(OnDone<> done) override { begin(close_task(), std::move(done), Limit::none); }

  std::vector<MemberInfo> members() const override {
    return ask([this] { return members_of(driver_.core()); });
  }

  std::map<std::string, std::uint64_t> stats() const override {
    return ask([this] {
      auto out = to_map(driver_.core().stats(), driver_.counters(), driver_.open_streams(), host_->callback_failures_);
      out["deliveries_untaken"] = driver_.core().read(CountUntaken{});
      return out;
    });
  }

  std::vector<std::string> endpoints() const override {
    std::vector<std::string> out;
    for (const Endpoint& e : ask([this] { return driver_.listening(); })) out.push_back(e.to_string());
    return out;
  }

  std::optional<RoundTripInfo> round_trip(const std::string& member, const std::string& other) const override {
    return ask([&] { return to_round_trip(driver_.core().read(RoundTripBetween{id_of(member), id_of(other)})); });
  }

  std::vector<NearMember> nearest(const std::string& member) const override {
    return ask([&] { return nearest_to(driver_.core(), id_of(member)); });
  }

  // An agreed view is immutable, so these four fetch a pointer to it, and compute on the caller's thread.
  // `told` is the view that applications last heard of. It is set once voters have confirmed a view to this process.
  std::optional<ViewInfo> view() const override {
    const ViewStatus status = views();
    return status.is_confirmed ? std::optional(to_view(*status.told, status.self)) : std::nullopt;
  }

  std::optional<LeaderInfo> leader(const AmongOptions& among) const override {
    const ViewStatus status = views();
    return status.is_confirmed ? to_leader(*status.told, status.self, among) : std::nullopt;
  }

  OwnersInfo owners(const std::string& key, std::size_t replicas, const AmongOptions& among) const override {
    const ViewStatus status = views();
    return status.is_confirmed ? to_owners(*status.told, status.self, key, replicas, among) : OwnersInfo{};
  }

  QuorumInfo quorum() const override { return to_quorum(views()); }

  LeaseInfo ask_lease(const AmongOptions& among) override {
    refuse_in_callback("a lease; ask");
    return await(lease_request(among));
  }

  Cancellation begin_ask_lease(const AmongOptions& among, OnDone<LeaseInfo> done) override {
    return begin(lease_request(among), std::move(done));
  }

  // The clock is read last, so that a pause in this function cannot make an ended lease look valid.
  bool holds_lease(const AmongOptions& among, std::chrono::milliseconds margin) const override {
    host_->check_process();
    const Duration until = host_->leases_.until(among);
    return until > host_->boot_time() + to_wait(margin);
  }

  void release_lease(const AmongOptions& among) override {
    host_->check_process();
    if (const auto holder = host_->leases_.release(among)) {
      shared_host()->run([&] { send_lease_release(driver_, among, *holder); });
    }
  }

  KeysInfo keys() const override {
    return ask([this] { return keys_of(driver_.core()); });
  }

  std::uint64_t rotate_key(std::chrono::milliseconds timeout) override {
    refuse_in_callback("a rotation; rotate");
    return await(rotation_task(to_wait(timeout)));
  }

  Cancellation begin_rotate_key(std::chrono::milliseconds timeout, OnDone<std::uint64_t> done) override {
    return begin(rotation_task(to_wait(timeout)), std::move(done));
  }

  TermInfo term() const override {
    return ask([this] { return term_of(driver_.core()); });
  }

  void succeed(const std::string& order) override {
    refuse_in_callback("a new term; give the order");
    await(succession_task(order));
  }

  Cancellation begin_succeed(const std::string& order, OnDone<> done) override {
    return begin(succession_task(order), std::move(done));
  }

  void wait_joined(std::chrono::milliseconds timeout) override {
    refuse_in_callback("the join; wait");
    await(joined_task(to_wait(timeout)));
  }

  Cancellation begin_wait_joined(std::chrono::milliseconds timeout, OnDone<> done) override {
    return begin(joined_task(to_wait(timeout)), std::move(done));
  }

  int descriptor() const override {
    const int out = mailbox()->descriptor();
    if (out < 0) throw UsageError("this node has no descriptor, because Callbacks::on_ready replaces it");
    return out;
  }

  // The copy of the pointer lets a callback destroy the node.
  bool dispatch(std::size_t most) override { return mailbox()->dispatch(most); }

  std::function<bool()> dispatcher(std::size_t most) override {
    return [weak = std::weak_ptr(mailbox()), most] {
      const auto held = weak.lock();
      return held && held->dispatch(most);
    };
  }

  bool dispatch_untaken(std::uint64_t& number) const { return mailbox()->dispatch(1, &number); }
  void take_item(std::uint64_t number) const { mailbox()->take(number); }

  void report_results_directly() const noexcept { host_->results_skip_mailbox_ = true; }

  void expire_ignored_calls() const {
    driver_.post([&driver = driver_] { driver.call(ExpireCalls{}); });
  }

 private:
  // Whether a task is refused while too many are open. A waiting method needs no limit: it has one task per thread.
  enum class Limit : std::uint8_t { none, open_tasks };

  std::shared_ptr<Host> shared_host() const noexcept { return host_; }

  template <class T>
  Cancellation launch(const SharedTask<T>& task, OnDone<T> report, Limit limit = Limit::none) const {
    host_->check_process();
    if (limit == Limit::open_tasks) host_->check_room_for_task();
    task->report_to(std::move(report));
    return shared_host()->begin(task);
  }

  // The non-blocking form of a method: the result goes to a callback.
  template <class T>
  Cancellation begin(const SharedTask<T>& task, OnDone<T> done, Limit limit = Limit::open_tasks) const {
    auto report = [&host = *host_, kept = std::move(done)](Expected<T> result) mutable {
      if (!kept) return;
      host.tell_result([tell = std::move(kept), told = std::move(result)]() mutable { tell(std::move(told)); });
    };
    return launch<T>(task, std::move(report), limit);
  }

  // The waiting form: the result goes straight to this thread. Not from a callback. Every task ends by itself, so only
  // a method that must return while a callback blocks the node needs a `limit`.
  template <class T>
  typename Expected<T>::Value await(const SharedTask<T>& task, std::optional<Duration> limit = {}) const {
    const auto host = host_;
    const auto awaited = std::make_shared<AwaitedResult<T>>();
    const Cancellation operation = launch<T>(task, [awaited](Expected<T> result) {
      awaited->result = std::move(result);
      awaited->is_known = true;
      awaited->wakes.set();
    });
    const std::stop_callback on_cancel(CancelScope::token(), [&] { awaited->wakes.set(); });
    // Without a limit, the length of each single wait is arbitrary.
    do {
      host->wait(awaited->wakes, limit.value_or(1h));
    } while (!limit && !awaited->wakes.is_set());
    // This thread takes an error for itself, because copies share their text by a count that ThreadSanitizer misses.
    if (awaited->is_known) return std::exchange(awaited->result, Expected<T>{}).value();
    operation.cancel();
    if (CancelScope::token().stop_requested()) throw Cancelled();
    throw Error(ErrorCode::timed_out, "the operation has not ended in time");
  }

  // Runs a command that no sink may give, and throws its failure. If a callback is running, the command follows it, and
  // a failure becomes a notice.
  void command(const std::function<Fallible<void>()>& given) const {
    shared_host()->run([&host = *host_, &given] {
      if (!host.driver().is_in_sink()) return require(given());
      host.driver().post([&host, given] {
        if (host.driver().is_closed()) return;
        if (const auto done = given(); !done) host.say("error", to_error(done.error()).what());
      });
    });
  }

  SharedTask<LeaseInfo> lease_request(const AmongOptions& among) const {
    host_->check_process();
    const Duration asked_at = host_->boot_time();
    return lease_task(among, host_->leases_.holder_for(among, asked_at), asked_at);
  }

  // `advice` names what the call waits for, and what to do instead.
  void refuse_in_callback(const std::string& advice) const {
    if (!host_->is_in_callback()) return;
    throw Error("a callback cannot wait for " + advice + " from " + host_->outside_callbacks());
  }

  std::shared_ptr<Mailbox> mailbox() const {
    host_->check_process();
    if (!host_->mailbox_) throw UsageError("this node runs its callbacks itself; set NodeOptions::polled to poll it");
    return host_->mailbox_;
  }

  // Begins an operation where the core runs, as Driver::begin does, and throws its error.
  void submit(AnyOperation operation) const {
    require(ask([&] { return driver_.begin(std::move(operation)); }));
  }

  // The same, and waits until the operation is on disk. A callback cannot wait.
  void submit_and_store(const AnyOperation& operation) const {
    if (host_->is_in_callback()) return submit(operation);
    const auto host = host_;
    try {
      await(disk_task(operation));
    } catch (const CircularWait&) {
      // The operation goes on without this caller, which can still learn whether it is invalid.
      host->run([&] { require(operation.check(host->driver().core().services())); });
    }
  }

  template <class Get>
  std::invoke_result_t<Get> ask(const Get& get) const {
    std::optional<std::invoke_result_t<Get>> out;
    shared_host()->run([&] { out.emplace(get()); });
    return std::move(*out);
  }

  // The core would take an empty zone for all zones.
  void send_to_zone(const std::string& zone, const std::string& name, const std::string& payload,
                    std::chrono::milliseconds ttl, EventPolicy policy) const {
    if (zone.empty()) throw UsageError("the zone is empty; to reach all members, send without a zone");
    submit_and_store(
        SendUserEvent{name, ttl, /*quorum=*/policy == EventPolicy::corroborated, zone, share(payload, "an event's")});
  }

  // Requires: called inside `ask`.
  NodeId id_of(const std::string& member) const {
    if (member.empty()) return driver_.core().id();
    const auto found = find_member_id(driver_.core(), member);
    if (!found) throw_failure(found.error());
    return found.value();
  }

  ViewStatus views() const {
    return ask([this] { return driver_.core().read(ReadViewStatus{}); });
  }

  // Copies on the caller's thread, and refuses a payload that is too large before that.
  static Payload share(const std::string& payload, const char* whose) {
    if (payload.size() <= limits::kLargePayload) return make_payload(payload);
    throw UsageError(std::string(whose) + " payload is at most " + std::to_string(limits::kLargePayload >> 20) +
                     " MiB; this one has " + std::to_string(payload.size()) + " bytes");
  }

  std::shared_ptr<Host> host_;
  Driver& driver_;
};

std::unique_ptr<Node> make_node(std::shared_ptr<Host> host) { return std::make_unique<Facade>(std::move(host)); }

void report_results_directly(Node& node) { dynamic_cast<Facade&>(node).report_results_directly(); }

bool dispatch_untaken(Node& node, std::uint64_t& number) {
  return dynamic_cast<Facade&>(node).dispatch_untaken(number);
}

void take_item(Node& node, std::uint64_t number) { dynamic_cast<Facade&>(node).take_item(number); }

void expire_ignored_calls(Node& node) { dynamic_cast<Facade&>(node).expire_ignored_calls(); }

}  // namespace quorumor
