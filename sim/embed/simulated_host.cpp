#include "sim/embed/simulated_host.h"

#include "node/io/runtime/boot.h"
#include "services/calls/operations.h"
#include "services/renewal/commands.h"
#include "sim/world/authority.h"

#include <utility>

namespace quorumor::sim {

SimulatedHost::SimulatedHost(Scheduler& scheduler, std::shared_ptr<SimulatedThread> thread, World::Index machine)
    : scheduler_(scheduler),
      world_(scheduler.world()),
      thread_(std::move(thread)),
      machine_(machine),
      endpoint_(world_.endpoint(machine)) {}

void SimulatedHost::set_callbacks(const NodeOptions& options, Callbacks callbacks) {
  if (callbacks.on_log) add_log(options.log_level, [this](const LogEntry& entry) { tell_log(entry); });
  adopt(options, std::move(callbacks));
  has_callbacks_ = true;
  for (const Report& report : std::exchange(early_reports_, {})) queue_report(report);
}

// Results are queued like reports, because no code of the program may run inside the world.
void SimulatedHost::start(bool bootstrap) {
  meddler_ = world_.add_meddler(machine_, [this](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      if (const auto* const report = std::get_if<Report>(&output)) queue_report(*report);
      if (const auto* const news = std::get_if<OperationNews>(&output))
        post([this, copy = *news] { tell_caller(copy); });
    }
    return outputs;
  });
  world_.start(machine_, bootstrap);
  connect();
}

// The task shares the host while it runs, because a callback may destroy the node.
Host::Work SimulatedHost::while_open(Work work) {
  return [this, weak = weak_from_this(), task = std::move(work)] {
    if (const auto alive = weak.lock(); alive && !closed_) task();
  };
}

void SimulatedHost::queue_report(const Report& report) {
  if (!report.is_delivery() && report.notice().is_unconfirmed) return;
  if (!has_callbacks_) return early_reports_.push_back(report);
  post([this, report] { tell_report(report); });
}

void SimulatedHost::tell_report(const Report& report) {
  if (report->kind != kCallNotice) {  // a real node does not log calls either
    for (NodeLog& one : logs_) one.on_event(report, wall_now(), world_.credential(machine_).credential, world_.now());
  }
  if (!closed_) tell(report, wall_now());
}

void SimulatedHost::log(const Notice& about_process) {
  if (closed_) return;
  const auto level = about_process.kind == "error" ? LogEntry::Level::error : LogEntry::Level::warning;
  for (NodeLog& one : logs_)
    one.write({about_process.at, level, about_process.kind, "", about_process.reason}, world_.now());
}

void SimulatedHost::wait(Latch& latch, Duration limit) {
  if (latch.is_set()) return;  // as it always is once the node is closed
  if (thread_->is_paused()) throw UsageError("this node is paused, so the wait would never end; resume it first");
  const auto alive = shared_from_this();  // a callback may destroy the node
  const auto end_wait = [](std::size_t* count) { --*count; };
  const std::unique_ptr<std::size_t, decltype(end_wait)> until_return(&waits_, end_wait);
  ++waits_;
  scheduler_.run_until([&] { return latch.is_set(); }, limit);
}

// The exception must not pass through the library, which may be in the node's destructor.
bool SimulatedHost::guard(const char* /*callback*/, const Work& work) {
  try {
    run_as_sink(work);
    return true;
  } catch (...) {
    thread_->fail_run();
    return false;
  }
}

// On a real node, a close from outside a callback waits behind the work that was posted before it, such as an answer.
void SimulatedHost::close() {
  const auto alive = shared_from_this();  // a callback may destroy the node
  if (!closed_ && !is_in_callback()) thread_->catch_up();
  if (closed_) return;
  stop_taking();
  confirm_last();
  world_.close_streams(machine_);
  stop(Ending::process);
}

void SimulatedHost::crash(Ending ending) {
  silence();
  stop(ending);
  adopt({}, {});
}

void SimulatedHost::stop(Ending ending) {
  if (closed_) return;
  const auto alive = shared_from_this();  // an operation's `done` may destroy the node
  closed_at_ = wall_now();
  world_.remove_meddler(machine_, meddler_);
  last_core_ = world_.crash_keeping_core(machine_, ending);
  mark_closed();
  finish();
}

// Without a world, the time is beyond the end of every lease.
Duration SimulatedHost::boot_time() const {
  return thread_->has_ended() ? 2 * Scheduler::kTimeMax : world_.now().time_since_epoch();
}

void SimulatedHost::perform(const Call& call) {
  world_.act(machine_, [&](NodeCore& running) { return call(running, world_.now()); });
}

void SimulatedHost::join(std::vector<std::string> endpoints) {
  std::vector<Endpoint> numeric;
  std::vector<HostPort> named;  // no name resolves here
  if (!closed_ && sort_seeds(endpoints, numeric, named)) world_.join(machine_, numeric);
}

Fallible<void> SimulatedHost::configure_tags(const Tags& configured) {
  BOOST_OUTCOME_TRYV(check_tags(configured));
  if (!closed_) world_.core(machine_).set_metadata(world_.now(), *encode_tags(configured));
  return success();
}

// As if the operator had just installed a newer credential.
Fallible<void> SimulatedHost::renew() {
  const auto error = closed_ ? RenewError::ending : sim::renew(world_, machine_);
  if (error) return to_failure(*error);
  return success();
}

}  // namespace quorumor::sim
