// One node of an agent: a Runtime with its log, its handlers, its admin socket and perhaps Serf's RPC port. An agent
// has one for each [[pool]], or a single one without a name. The nodes share the loop and nothing else, and each ends
// by itself.
//
// A node with an invitation and no credential first waits for admission. Meanwhile it holds its directory, its ports
// and its admin socket, and has no runtime. Before that, any node may wait for its network (start_wait.h), without
// ports.
#pragma once

#include "agent/address_log.h"
#include "agent/handlers/handlers.h"
#include "agent/health/health_checks.h"
#include "agent/log.h"
#include "agent/read_only_socket.h"
#include "agent/rights_watch.h"
#include "agent/serf/rpc_port.h"
#include "agent/settings.h"
#include "agent/start_wait.h"
#include "node/api/expiry_watch.h"
#include "node/api/runtime_admin.h"
#include "node/enrolment/enrolment.h"
#include "node/io/runtime/reservation.h"

#include <boost/asio/steady_timer.hpp>

namespace quorumor {

// True if a start has failed by a decision of the pool's authority: a revocation, a feature that this node lacks, or
// the expiry of an invitation. Such a failure must not end the agent's other pools.
bool is_caused_by_authority(const Failure& failure);

class PoolNode {
 public:
  // All are called on the loop's thread.
  struct Hooks {
    std::function<void()> on_ending;                  // a leave has begun, or the exit code is set
    std::function<void()> on_closing;                 // the directory is about to be released
    std::function<void()> on_closed;                  // the last connection is closed
    std::function<std::string(const Event&)> reword;  // as in RuntimeAdmin::Program
    std::function<void()> on_waiting;                 // the reason of the wait may have changed, or the wait is over
    std::function<bool(const ClusterId&)> is_other_pool;
  };

  // Requires: the loop and the clock outlive this object.
  PoolNode(boost::asio::io_context& loop, const Clock& clock, AgentSettings settings, Hooks hooks);

  // Opens the admin socket, and starts the runtime unless the node has to wait. Then it does every step of a start
  // that can fail, and applies once the loop runs. The functions after `note` require that this has succeeded.
  Fallible<void> open(bool bootstrap, const std::string& release);
  // Ends this node after `open` has failed.
  void give_up(const Failure& failure);
  void note(LogLevel level, std::string_view key, const std::string& text, std::string_view member = {});
  // Adds a line for `quorumor monitor` only.
  void remember(LogLevel level, std::string_view key, const std::string& text, std::string_view member = {},
                std::string_view summary = {});
  // Runs the stored handlers, and starts the health checks. Call it once all nodes are open, before the loop runs.
  Fallible<void> resume();
  void reload(const AgentSettings& now);
  void warn_of_expiry();
  void begin_leave(const char* why);
  AdminAnswer answer(const AdminRequest& request);

  // After the loop has stopped, in this order.
  void close();
  void finish_handlers();

  const std::string& name() const noexcept { return settings_.pool; }
  const std::string& directory() const noexcept { return settings_.dir; }
  Log& log() noexcept { return log_; }
  ClusterId cluster() const noexcept { return enrolment_ ? enrolment_->cluster() : cluster_; }
  const Enrolment* enrolment() const noexcept { return enrolment_.get(); }    // null unless the node needs admission
  const StartWait* start_wait() const noexcept { return start_wait_.get(); }  // null unless there is an obstacle
  bool is_waiting() const noexcept { return enrolment_ || start_wait_; }
  const std::string& label() const noexcept { return enrolment_ ? enrolment_->label() : label_; }
  bool has_started() const noexcept { return admin_ != nullptr; }
  Runtime& runtime() const noexcept { return *runtime_; }   // requires: has_started
  bool ends_agent() const noexcept { return ends_agent_; }  // its wait has ended in a failure of this machine
  bool has_idle_handlers() const { return !handlers_ || handlers_->is_idle(); }
  bool is_ending() const noexcept { return is_leaving_ || code_; }
  std::optional<int> exit_code() const noexcept { return code_; }  // set: the node has ended

 private:
  RuntimeOptions options_to_start() const;
  std::function<Obstacle()> obstacle_finder() const;
  Fallible<void> open_serf();
  void note_serf();
  Fallible<void> reserve_for_applicant(const EnrolmentOptions& invited);
  Fallible<void> reserve_for_member();
  // Waits after a failure with the code `unavailable`, and returns any other result.
  Fallible<void> wait_if_unavailable(const Fallible<void>& result);
  Fallible<void> open_waiting_socket();
  void on_obstacle(const Obstacle& obstacle);
  Fallible<void> apply_for_admission();
  void end_wait(std::string_view log_key, const Fallible<void>& result);
  void end_with(std::string_view log_key, const Failure& failure);
  void on_enrolment_over(const Fallible<std::optional<Bundle>>& result);
  Fallible<void> start_admitted(const std::optional<Bundle>& bundle);
  Fallible<void> start(const RuntimeOptions& options);
  void on_event(const Report& event, WallTime at);
  void note_report(const Report& event, Sentence sentence);
  bool is_guarded_event(const Delivery& data) const;
  void note_rights();
  void note_address(std::string_view member, const std::string& line, bool is_initial);
  void plan_rights_check();
  void on_error(const std::string& line);
  void on_handler(const HandlerReport& report);
  void start_checks();
  void on_check(const CheckStatus& status);
  void publish_checks();
  std::vector<api::OwnCheck> own_checks() const;
  void on_renewed();
  void arm_limit_timer();
  void end(int code);
  void finish();
  void close_runtime();

  boost::asio::io_context& loop_;
  const Clock& clock_;
  AgentSettings settings_;  // as they are in force: a reload changes some, and commands add to `join`
  Hooks hooks_;
  Log log_;
  LogRing recent_{LineRing::kCapacity, numbers_from(Clock::wall_now())};  // also has what the log leaves out
  boost::asio::steady_timer limit_timer_;                                 // tells how many lines the log left out
  boost::asio::steady_timer leave_timer_;
  boost::asio::steady_timer rights_timer_;
  std::optional<RightsWatch> rights_;    // empty unless the node runs
  std::optional<AddressLog> addresses_;  // empty unless the node runs
  ExpiryWatch expiry_watch_;
  std::string release_;
  Groups::SystemOf system_of_;
  bool bootstrap_ = false;
  ClusterId cluster_{};
  std::string label_, member_name_;
  std::vector<std::string> introducers_;  // of a waiting member
  std::unique_ptr<StartWait> start_wait_;
  std::optional<Reservation> reservation_;
  std::unique_ptr<Enrolment> enrolment_;
  std::unique_ptr<AdminServer> waiting_server_;  // until admin_ takes it over
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<Handlers> handlers_;
  std::unique_ptr<HealthChecks> checks_;  // null unless the node runs
  std::unique_ptr<RuntimeAdmin> admin_;
  std::unique_ptr<serf::RpcPort> serf_;  // null: off, or closed
  PortOpener serf_opener_;
  std::optional<ReadOnlySocket> read_only_;
  bool is_leaving_ = false;
  bool is_finishing_ = false;
  bool is_limit_armed_ = false;
  bool is_rights_check_due_ = false;
  bool ends_agent_ = false;
  std::optional<int> code_;
};

}  // namespace quorumor
