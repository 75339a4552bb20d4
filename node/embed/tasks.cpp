#include "node/embed/tasks.h"

#include "base/duration_text.h"
#include "base/text.h"
#include "base/wording.h"
#include "node/embed/told.h"
#include "node/embed/told_views.h"
#include "pki/files/carried.h"
#include "services/events/operations.h"
#include "services/keys/epoch_rules.h"
#include "services/keys/key_service.h"
#include "services/keys/keymaster/commands.h"
#include "services/keys/keymaster/operations.h"
#include "services/lease/operations.h"
#include "services/succession/operations.h"
#include "services/succession/order/succession.h"

#include <any>

namespace quorumor {
namespace {

template <class LeaseOperation>
LeaseOperation for_holder(const AmongOptions& among, const std::string& holder) {
  LeaseOperation out;
  if (!among.role.empty()) out.role.emplace(among.role);
  if (!among.zone.empty()) out.zone.emplace(among.zone);
  out.holder = holder;
  return out;
}

class OperationTask : public TaskOf<void> {
 public:
  explicit OperationTask(AnyOperation operation) : operation_(std::move(operation)) {}

 protected:
  void start() override {
    submit(std::move(operation_),
           [this](const OperationNews& news) { news.failure ? end_with(*news.failure) : end({}); });
  }

 private:
  AnyOperation operation_;
};

class DiskTask final : public OperationTask {
 public:
  using OperationTask::OperationTask;

 private:
  static constexpr Duration kWaitMax = 60s;  // the admin socket waits equally long for the disk

  void start() override {
    after(kWaitMax, [this] {
      end(Error(ErrorCode::disk,
                "the disk has not finished the write, which goes on in the background; check the disk"));
    });
    OperationTask::start();
  }
};

class CommandTask final : public TaskOf<void> {
 public:
  explicit CommandTask(std::function<Fallible<void>(Driver&)> command) : command_(std::move(command)) {}

 private:
  void start() override {
    const Fallible<void> done = command_(driver());
    done ? end({}) : end_with(done.error());
  }

  std::function<Fallible<void>(Driver&)> command_;
};

CallInfo::Status to_call_status(CallEnding ending) noexcept {
  switch (ending) {
    case CallEnding::answered: return CallInfo::Status::answered;
    case CallEnding::failed: return CallInfo::Status::failed;
    case CallEnding::refused: return CallInfo::Status::refused;
    case CallEnding::no_handler: return CallInfo::Status::no_handler;
    case CallEnding::not_sent: return CallInfo::Status::not_sent;
    case CallEnding::may_have_run: break;
  }
  return CallInfo::Status::may_have_run;
}

class CallTask final : public TaskOf<CallInfo> {
 public:
  explicit CallTask(CallMember call) : call_(std::move(call)) {}

 private:
  void start() override {
    has_started_ = true;
    call_.handle = number();  // names the call in a later CancelCall
    driver().begin_soon(std::move(call_),
                        [this, kept = shared_from_this()](const OperationNews& news) { on_news(news); });
  }

  void on_news(const OperationNews& news) {
    if (news.failure && news.failure->is_usage()) return end_with(*news.failure);
    if (news.failure) return end(unanswered_call(CallInfo::Status::may_have_run, to_error(*news.failure)));
    const auto& result = std::any_cast<const CallNews&>(news.result);
    Payload payload = result.payload ? result.payload : make_payload(std::string());
    end(CallInfo{to_call_status(result.ending), std::move(payload), result.code, result.reason});
  }

  // Only the service knows whether the request has left, so it reports the result of a cancellation.
  void abort(const Error& reason) override {
    if (has_started_ && !driver().is_closed()) return driver().begin_if_open(CancelCall{number()});
    end(unanswered_call(has_started_ ? CallInfo::Status::may_have_run : CallInfo::Status::not_sent, reason));
  }

  CallMember call_;
  bool has_started_ = false;
};

class QueryTask final : public TaskOf<Answers> {
 public:
  explicit QueryTask(AnyOperation query) : query_(std::move(query)) {}

 private:
  void start() override {
    submit(std::move(query_), [this](const OperationNews& news) {
      if (news.failure) return end_with(*news.failure);
      add_news(std::any_cast<const QueryNews&>(news.result), answers_);
      if (news.is_last) end(std::move(answers_));
    });
  }

  AnyOperation query_;
  Answers answers_;  // the service limits their number and size
};

class LeaseTask final : public TaskOf<LeaseInfo> {
 public:
  LeaseTask(AmongOptions among, std::shared_ptr<HeldLeases::Holder> holder, Duration asked_at)
      : among_(std::move(among)), holder_(std::move(holder)), asked_at_(asked_at) {}

 private:
  void start() override {
    submit(for_holder<AskLease>(among_, holder_->name), [this](const OperationNews& news) { on_news(news); });
  }

  void on_news(const OperationNews& news) {
    if (news.failure) return end_with(*news.failure);
    const LeaseInfo lease = to_lease(std::any_cast<const AskLease::Result&>(news.result), asked_at_);
    if (!lease.held || leases().extend(*holder_, lease.until)) return end(lease);
    send_lease_release(driver(), among_, holder_->name);  // the first release may have overtaken the request
    end(LeaseInfo{.token = lease.token,
                  .leader = lease.leader,
                  .reason = "this program has released the lease meanwhile"});
  }

  AmongOptions among_;
  std::shared_ptr<HeldLeases::Holder> holder_;
  Duration asked_at_;
};

class RotationTask final : public TaskOf<std::uint64_t> {
 public:
  explicit RotationTask(Duration limit) : limit_(limit) {}

 private:
  static constexpr Duration kPause = 50ms;

  void start() override {
    submit(RotateKeys{}, [this](const OperationNews& news) {
      if (news.failure) return end_with(*news.failure);
      epoch_ = std::any_cast<const RotateKeys::Result&>(news.result).epoch.value();
      // This runs in a sink, so the next step is deferred.
      after(0s, [this] { await_holders(now() + limit_); });
    });
  }

  // The core reports no event when a member states a new epoch, so this asks repeatedly.
  void await_holders(Duration deadline) {
    const KeysInfo keys = keys_of(driver().core());
    const bool is_result = is_newest_the_result();
    // `holders` counts the live members that hold the newest epoch, and `laggards` names the others.
    if (is_result && keys.holders >= keys.alive && keys.laggards.empty()) {
      epoch_ = keys.epoch;
      return retire(Epoch{epoch_ - 1});
    }
    if (now() < deadline) return after(kPause, [this, deadline] { await_holders(deadline); });
    const std::string epoch = "epoch " + std::to_string(keys.epoch);
    end(Error(ErrorCode::timed_out,
              is_result ? epoch + " has not reached " + comma_list(keys.laggards) +
                              " in time; it keeps spreading, and the older keys stay valid"
                        : epoch + " has displaced the new key, and a revoked member may hold it; rotate again"));
  }

  // Another keymaster's epoch can win a fork against this task's. It counts only if it names every revocation.
  bool is_newest_the_result() {
    const KeyService::Needs& node = driver().core().services().get<KeyService>().state();
    const Keyring::Entry* const newest = node.ring.newest_with_key();
    if (newest == nullptr || newest->epoch() < Epoch{epoch_}) return false;
    if (newest->epoch() == Epoch{epoch_} && newest->announcement.announcement.signer == node.id()) return true;
    return node.verdicts.unannounced(1).empty() && revocations_off_chain(node.ring, node.verdicts).empty();
  }

  // The node also retires epochs by itself.
  void retire(Epoch through) {
    if (driver().core().read(ReadKeys{}).retired_floor >= through) return end(epoch_);
    submit(RetireKeys::of(through),
           [this](const OperationNews& news) { news.failure ? end_with(*news.failure) : end(epoch_); });
  }

  Duration limit_;
  std::uint64_t epoch_ = 0;
};

class JoinedTask final : public TaskOf<void> {
 public:
  explicit JoinedTask(Duration limit) : limit_(limit) {}

 private:
  static constexpr Duration kPause = 10ms;

  void start() override { await_join(now() + limit_); }

  void await_join(Duration deadline) {
    if (driver().core().stats().joined && keys_of(driver().core()).epoch > 0) return end({});
    if (now() < deadline) return after(kPause, [this, deadline] { await_join(deadline); });
    end(Error(ErrorCode::timed_out,
              "not joined within " + to_text(limit_) + " (" + one_line(join_problem()) + "); check NodeOptions::join"));
  }

  Duration limit_;
};

class LeaveTask final : public TaskOf<bool> {
 public:
  explicit LeaveTask(Duration limit) : limit_(limit) {}

 private:
  static constexpr Duration kPause = 5ms;

  void start() override {
    driver().leave();
    await_leave(now() + limit_);
  }

  void await_leave(Duration deadline) {
    if (has_left() || now() >= deadline) return end(is_leave_acknowledged());
    after(kPause, [this, deadline] { await_leave(deadline); });
  }

  // A program may close its node as soon as it gets the notice `leave_done`.
  void abort(const Error& reason) override { has_left() ? end(is_leave_acknowledged()) : end(reason); }

  Duration limit_;
};

// The host aborts its tasks when it has closed, which is this task's success.
class CloseTask final : public TaskOf<void> {
  void start() override { close_host(); }
  void abort(const Error& /*reason*/) override { end({}); }
};

SharedTask<> misused_task(const std::string& message) {
  return command_task([message](Driver& /*driver*/) -> Fallible<void> { return misuse(message); });
}

}  // namespace

SharedTask<> operation_task(AnyOperation operation) { return std::make_shared<OperationTask>(std::move(operation)); }

SharedTask<> disk_task(AnyOperation operation) { return std::make_shared<DiskTask>(std::move(operation)); }

SharedTask<> command_task(std::function<Fallible<void>(Driver&)> command) {
  return std::make_shared<CommandTask>(std::move(command));
}

SharedTask<CallInfo> call_task(CallMember call) { return std::make_shared<CallTask>(std::move(call)); }

SharedTask<Answers> query_task(const std::string& name, const std::string& payload, const QueryOptions& options) {
  return std::make_shared<QueryTask>(SendQuery::of(to_question(name, payload, options)));
}

SharedTask<LeaseInfo> lease_task(AmongOptions among, std::shared_ptr<HeldLeases::Holder> holder, Duration asked_at) {
  return std::make_shared<LeaseTask>(std::move(among), std::move(holder), asked_at);
}

SharedTask<std::uint64_t> rotation_task(Duration limit) { return std::make_shared<RotationTask>(limit); }

SharedTask<> succession_task(const std::string& order) {
  // The order may be binary, or a block of text for copying and pasting.
  const auto file = from_carried(as_bytes(order), kSuccessionBytesMax, "the order");
  if (!file) return misused_task(file.error().message);
  if (!Succession::decode(file.value())) {
    return misused_task("this is no order of the root; pass the content of the file that `quorumor root sign` wrote");
  }
  return operation_task(Succeed{make_payload(Bytes(file.value()))});
}

SharedTask<> joined_task(Duration limit) { return std::make_shared<JoinedTask>(limit); }

SharedTask<bool> leave_task(Duration limit) { return std::make_shared<LeaveTask>(limit); }

SharedTask<> close_task() { return std::make_shared<CloseTask>(); }

CallInfo unanswered_call(CallInfo::Status status, const Error& reason) {
  return {status, make_payload(std::string()), reason.code(), reason.what()};
}

// A failure needs no action: there is no lease in this scope, or it runs out by itself.
void send_lease_release(Driver& driver, const AmongOptions& among, const std::string& holder) {
  static_cast<void>(driver.begin(for_holder<ReleaseLease>(among, holder), [](const OperationNews& /*news*/) {}));
}

}  // namespace quorumor
