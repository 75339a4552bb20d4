#include "node/embed/facade.h"

#include "base/duration_text.h"
#include "base/text.h"
#include "base/wording.h"
#include "node/api/member_lookup.h"
#include "node/embed/held_leases.h"
#include "node/embed/mailbox.h"
#include "node/embed/node_addresses.h"
#include "node/embed/told.h"
#include "node/embed/told_views.h"
#include "node/io/runtime/boot.h"
#include "pki/files/carried.h"
#include "services/coordinates/operations.h"
#include "services/events/operations.h"
#include "services/keys/keymaster/commands.h"
#include "services/keys/keymaster/operations.h"
#include "services/lease/operations.h"
#include "services/messages/operations.h"
#include "services/state/operations.h"
#include "services/succession/operations.h"
#include "services/succession/order/succession.h"

#include <any>
#include <utility>

namespace quorumor {

namespace {

Fallible<void> ending_of(const OperationNews& news) {
  if (news.failure) return *news.failure;
  return success();
}

template <class Request>
Request for_holder(const AmongOptions& among, const std::string& holder) {
  Request out;
  if (!among.role.empty()) out.role.emplace(among.role);
  if (!among.zone.empty()) out.zone.emplace(among.zone);
  out.holder = holder;
  return out;
}

}  // namespace

class Facade final : public Node {
 public:
  explicit Facade(std::shared_ptr<Host> host) : host_(std::move(host)), driver_(host_->driver()) {}
  ~Facade() override { host_->close(); }

  void join(const std::vector<std::string>& endpoints) override {
    host_->check_process();
    std::vector<Endpoint> numeric;
    std::vector<HostPort> named;
    const auto seeds = complete_seeds(endpoints);
    const Fallible<void> sorted = seeds ? sort_seeds(seeds.value(), numeric, named) : seeds.error();
    if (!sorted) require(misuse(Wording(sorted.error()) + "; nothing was joined"));
    driver_.post([&driver = driver_, all = seeds.value()] { driver.join(all); });
  }

  bool leave(std::chrono::milliseconds timeout) override {
    host_->check_process();
    if (host_->is_in_callback()) return false;  // it would wait for itself
    driver_.post([&driver = driver_] { driver.leave(); });
    host_->wait(to_wait(timeout), [this] { return host_->has_left(); });
    return host_->leave_ == Host::Leave::acknowledged;
  }

  void broadcast(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override {
    broadcast_shared(name, share(payload, "an event's"), ttl);
  }

  void propose(const std::string& name, const std::string& payload, std::chrono::milliseconds ttl) override {
    propose_shared(name, share(payload, "an event's"), ttl);
  }

  void broadcast_shared(const std::string& name, const Payload& payload, std::chrono::milliseconds ttl) override {
    submit(SendUserEvent{.name = name, .ttl_ms = ttl, .payload = payload});
  }

  void propose_shared(const std::string& name, const Payload& payload, std::chrono::milliseconds ttl) override {
    submit(SendUserEvent{.name = name, .ttl_ms = ttl, .quorum = true, .payload = payload});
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
    call(DirectMessage{member, name, share(payload, "a message's"), timeout});
  }

  void send_async(const std::string& member, const std::string& name, const Payload& payload, const SendDone& done,
                  std::chrono::milliseconds timeout) override {
    const SendDone tell = host_->mailbox_ ? host_->mailbox_->queueing(done) : done;
    // The driver may call its sink in the middle of another callback, so the result is posted.
    start_message({member, name, payload, timeout}, [&host = *host_, name, tell](const OperationNews& news) {
      if (host.driver().is_closed()) return;
      host.driver().post([&host, name, tell, result = ending_of(news)] { host.tell_sent(tell, name, result); });
    });
  }

  void change_state(const StateChanges& changes) override {
    ChangeState change{to_changes(changes)};
    if (host_->is_in_callback()) return submit(std::move(change));
    const auto outcome = std::make_shared<Awaited>();
    submit(std::move(change), sink_into(outcome));
    if (!outcome->is_known) host_->wait(kDiskWait, [&] { return outcome->is_known.load(); });
    if (!outcome->is_known) {
      throw ErrorWithCode(ErrorCode::disk,
                          "the disk has not finished the write, which goes on in the background; check the disk");
    }
    wait_for_end(*outcome);
  }

  std::optional<std::string> state(const std::string& member, const std::string& key) const override {
    if (member.empty()) return std::nullopt;  // the core would take it for all members
    std::optional<std::string> out;
    for (const StateView& view : ask([&] { return driver_.core().read(ReadStates{member, key}); })) {
      const auto found = view.values.find(key);
      if (found == view.values.end()) continue;
      if (out)
        throw ErrorWithCode(ErrorCode::not_found, "several members are called " + member + "; give the member's id");
      out = as_text(bytes_of(found->second));
    }
    return out;
  }

  std::vector<PublishedState> states(const std::string& prefix) const override {
    std::vector<PublishedState> out;
    for (const StateView& view : ask([&] { return driver_.core().read(ReadStates{{}, prefix}); })) {
      out.push_back(to_published(view));
    }
    return out;
  }

  Answers query(const std::string& name, const std::string& payload, const QueryOptions& options) override {
    refuse_in_callback("a query's answers; ask");
    // The caller's thread converts the results, so that the node's thread copies no large answer.
    Answers out;
    for (OperationNews& news : call_for_all(SendQuery::of(to_question(name, payload, options)))) {
      add_news(std::any_cast<QueryNews>(std::move(news.result)), out);
    }
    return out;
  }

  void set_tags(const std::map<std::string, std::string>& tags) override {
    require(ask([&] { return driver_.configure_tags(tags); }));
  }

  void renew() override {
    if (!host_->is_in_callback()) return require(ask([this] { return driver_.renew(); }));
    driver_.post([&host = *host_] {
      if (host.driver().is_closed()) return;
      if (const auto renewed = host.driver().renew(); !renewed) {
        host.say("error", Wording(renewed.error()).in(FrontEnd::library));
      }
    });
  }

  void close() override { host_->close(); }

  std::vector<MemberInfo> members() const override {
    return ask([this] { return members_of(driver_.core()); });
  }

  std::map<std::string, std::uint64_t> stats() const override {
    return ask([this] {
      return to_map(driver_.core().stats(), driver_.counters(), driver_.open_streams(), host_->callback_failures_);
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

  // A view never changes, so these four work on the caller's thread.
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
    host_->check_process();
    refuse_in_callback("a lease; ask");
    const Duration asked_at = host_->boot_time();
    const auto holder = leases_.holder_for(among, asked_at);
    LeaseInfo out = to_lease(call(for_holder<AskLease>(among, holder->name)), asked_at);
    if (out.held && !leases_.extend(*holder, out.until)) {
      send_release(among, holder->name);  // the first release may have overtaken the request
      return {.token = out.token, .leader = out.leader, .reason = "this program has released the lease meanwhile"};
    }
    return out;
  }

  // The clock is read last, so that a pause in this function cannot make an ended lease look valid.
  bool holds_lease(const AmongOptions& among, std::chrono::milliseconds margin) const override {
    host_->check_process();
    const Duration until = leases_.until(among);
    return until > host_->boot_time() + to_wait(margin);
  }

  void release_lease(const AmongOptions& among) override {
    host_->check_process();
    if (const auto holder = leases_.release(among)) send_release(among, *holder);
  }

  KeysInfo keys() const override {
    return ask([this] { return keys_of(driver_.core()); });
  }

  std::uint64_t rotate_key(std::chrono::milliseconds timeout) override {
    refuse_in_callback("a rotation; rotate");
    require(host_->check_rotation());
    const std::uint64_t epoch = call(RotateKeys{}).epoch.value();
    wait_for_holders(epoch, to_wait(timeout));
    retire_unless_retired(Epoch{epoch - 1});
    return epoch;
  }

  TermInfo term() const override {
    return ask([this] { return term_of(driver_.core()); });
  }

  void succeed(const std::string& order) override {
    host_->check_process();
    refuse_in_callback("a new term; give the order");
    const auto file = from_carried(as_bytes(order), kSuccessionBytesMax, "the order");
    if (!file) throw UsageError(file.error().message);
    if (!Succession::decode(file.value())) {
      throw UsageError("this is no order of the root; pass the content of the file that `quorumor root sign` wrote");
    }
    call(Succeed{make_payload(Bytes(file.value()))});
  }

  void wait_joined(std::chrono::milliseconds timeout) override {
    host_->check_process();
    refuse_in_callback("the join; wait");
    const Duration limit = to_wait(timeout), began = host_->boot_time();
    const auto has_joined = [&] {
      if (driver_.is_closed()) throw ErrorWithCode(ErrorCode::closed, "this node has ended");
      if (driver_.core().stats().joined && keys_of(driver_.core()).epoch > 0) return true;
      if (host_->boot_time() - began < limit) return false;
      throw ErrorWithCode(ErrorCode::timed_out, "not joined within " + to_text(limit) + " (" +
                                                    one_line(host_->join_problem_) + "); check NodeOptions::join");
    };
    while (!ask(has_joined)) host_->wait(kJoinedPause, [] { return false; });
  }

  int descriptor() const override { return mailbox()->descriptor(); }

  // The copy of the pointer lets a callback destroy the node.
  bool dispatch(std::size_t most) override { return mailbox()->dispatch(most); }

 private:
  // A failure needs no action: there is no lease in this scope, or it runs out by itself.
  void send_release(const AmongOptions& among, const std::string& holder) {
    const auto ignore = [](const OperationNews& /*news*/) {};
    host_->run([&] { static_cast<void>(driver_.begin(for_holder<ReleaseLease>(among, holder), ignore)); });
  }

  static constexpr Duration kDiskWait = 60s;  // as for a command (HttpLimits::disk)
  static constexpr Duration kHoldersPause = 50ms, kJoinedPause = 10ms;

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

  // The core reports no event when a member states a new epoch, so this asks repeatedly.
  void wait_for_holders(std::uint64_t epoch, Duration left) const {
    for (;; left -= kHoldersPause) {
      const KeysInfo now = keys();
      if (now.epoch >= epoch && now.holders >= now.alive) return;
      if (ask([this] { return driver_.is_closed(); }))
        throw ErrorWithCode(ErrorCode::closed, "this node was closed during the rotation");
      if (left <= 0s) {
        throw ErrorWithCode(ErrorCode::timed_out, "epoch " + std::to_string(epoch) + " has not reached " +
                                                      comma_list(now.laggards) +
                                                      " in time; it keeps spreading, and the older keys stay valid");
      }
      host_->wait(kHoldersPause, [] { return false; });
    }
  }

  // Reads and retires in one turn of the node's thread, because the node also retires epochs by itself.
  void retire_unless_retired(Epoch through) const {
    const auto outcome = std::make_shared<Awaited>();
    const bool has_begun = ask([&] {
      if (driver_.core().read(ReadKeys{}).retired_floor >= through) return false;
      require(driver_.begin(RetireKeys::of(through), sink_into(outcome)));
      return true;
    });
    if (has_begun) wait_for_end(*outcome);
  }

  // Begins an operation where the core runs, as Driver::begin does, and throws its error.
  void submit(AnyOperation operation, Driver::Sink sink = {}) const {
    require(ask([&] { return driver_.begin(std::move(operation), std::move(sink)); }));
  }

  // The same, and waits for all results of the operation. Not from a callback.
  std::vector<OperationNews> call_for_all(AnyOperation operation) const {
    const auto outcome = std::make_shared<Awaited>();
    submit(std::move(operation), sink_into(outcome));
    wait_for_end(*outcome);
    return std::move(outcome->news);
  }

  template <class Operation>
  typename Operation::Result call(Operation operation) const {
    return std::any_cast<typename Operation::Result>(call_for_all(std::move(operation)).back().result);
  }

  // The results that the caller's thread waits for. It may read `news` once `is_known` is set.
  struct Awaited {
    std::vector<OperationNews> news;  // each service limits the results of its operations
    std::atomic<bool> is_known = false;
  };
  Driver::Sink sink_into(std::shared_ptr<Awaited> awaited) const {
    return [&host = *host_, awaited = std::move(awaited)](const OperationNews& news) {
      awaited->news.push_back(news);
      if (!news.is_last) return;
      awaited->is_known = true;
      host.wake();
    };
  }
  // The driver ends every operation, at the latest when the node closes.
  void wait_for_end(const Awaited& outcome) const {
    while (!outcome.is_known) host_->wait(1h, [&] { return outcome.is_known.load(); });
    require(ending_of(outcome.news.back()));
  }

  template <class Get>
  std::invoke_result_t<Get> ask(const Get& get) const {
    std::optional<std::invoke_result_t<Get>> out;
    host_->run([&] { out.emplace(get()); });
    return std::move(*out);
  }

  // The core would take an empty zone for all zones.
  void send_to_zone(const std::string& zone, const std::string& name, const std::string& payload,
                    std::chrono::milliseconds ttl, EventPolicy policy) const {
    if (zone.empty()) throw UsageError("the zone is empty; to reach all members, send without a zone");
    submit(SendUserEvent{name, ttl, policy == EventPolicy::corroborated, zone, share(payload, "an event's")});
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

  // Throws only if the node is closed. The sink gets every other error.
  void start_message(DirectMessage message, const Driver::Sink& sink) const {
    require(ask([&]() -> Fallible<void> {
      if (driver_.is_closed()) return fail(ErrorCode::closed, "this node has ended");
      if (const auto begun = driver_.begin(std::move(message), sink); !begun) sink({.failure = begun.error()});
      return success();
    }));
  }

  // Copies on the caller's thread, and refuses a payload that is too large before that.
  static Payload share(const std::string& payload, const char* whose) {
    if (payload.size() <= limits::kLargePayload) return make_payload(payload);
    throw UsageError(std::string(whose) + " payload is at most " + std::to_string(limits::kLargePayload >> 20) +
                     " MiB; this one has " + std::to_string(payload.size()) + " bytes");
  }

  std::shared_ptr<Host> host_;
  Driver& driver_;
  HeldLeases leases_;
};

std::unique_ptr<Node> make_node(std::shared_ptr<Host> host) { return std::make_unique<Facade>(std::move(host)); }

}  // namespace quorumor
