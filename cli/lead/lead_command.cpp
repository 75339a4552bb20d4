#include "cli/lead/lead_command.h"

#include "agent/process/child_process.h"
#include "agent/process/process_tree.h"
#include "cli/client/asking.h"
#include "cli/cluster/scope_options.h"
#include "cli/common/table.h"
#include "cli/lead/job_lock.h"
#include "cli/lead/lease_holder.h"
#include "node/api/readings.h"
#include "node/io/blocked_signals.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <thread>

namespace quorumor {
namespace {

// A handover takes up to one pause on the old leader, and a few on the new one.
constexpr std::chrono::milliseconds kLeadPause{150};
constexpr int kExitNotLeader = 75;  // EX_TEMPFAIL of sysexits.h

struct LeadOptions : LeaseTarget {
  std::vector<std::string> command;
  bool no_wait = false;
};

std::atomic<const ChildProcess*> running_job = nullptr;
// The last signal that asked `lead` to end, or 0. SIGHUP counts only while no job runs.
volatile std::sig_atomic_t ending_signal = 0;

void forward_signal(int number) {
  const int saved = errno;
  const ChildProcess* const job = running_job;
  if (is_ending_signal(number) || (number == SIGHUP && job == nullptr)) ending_signal = number;
  if (job != nullptr) job->signal(number);
  errno = saved;
}

// From now on, a signal handler forwards signals to the running job, even during a call to the agent.
void forward_signals() {
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH}) {
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler == SIG_IGN) continue;
    action.sa_handler = forward_signal;
    action.sa_flags = SA_RESTART;
    ::sigaction(number, &action, nullptr);
  }
}

// Only the guard ends the job in time, so `lead` resumes a paused guard at once, even during a call to the agent.
void keep_guards_running() {
  struct sigaction action {};
  action.sa_handler = [](int /*number*/) {
    const int saved = errno;
    if (const ChildProcess* const job = running_job) job->resume_guard();
    errno = saved;
  };
  action.sa_flags = SA_RESTART;
  ::sigaction(SIGCHLD, &action, nullptr);
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  ::sigprocmask(SIG_UNBLOCK, &child, nullptr);  // the mask is inherited
}

int check_program(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return errno;
  if (S_ISDIR(file.st_mode)) return EISDIR;
  return ::access(path.c_str(), X_OK) == 0 ? 0 : errno;
}

struct FoundProgram {
  std::string file;
  int error = 0;  // an errno
};

// Finds a program as execvp would.
FoundProgram find_program(const std::string& name) {
  if (name.empty() || name.find('/') != std::string::npos) return {name, check_program(name)};
  const char* const path = std::getenv("PATH");
  std::istringstream folders(std::string(path != nullptr ? path : "/bin:/usr/bin") + ":");
  int error = ENOENT;
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string file = (folder.empty() ? "." : folder).append("/").append(name);
    const int found = check_program(file);
    if (found == 0) return {file};
    if (found == EACCES && ::access(file.c_str(), F_OK) == 0) error = found;
  }
  return {name, error};
}

// The command with its program's absolute path. Links stay, so a job is the same job after a new release.
std::vector<std::string> job_of(std::vector<std::string> command, const FoundProgram& program) {
  std::error_code ignored;
  command.front() = std::filesystem::absolute(program.file, ignored).lexically_normal();
  return command;
}

int report_not_started(const std::string& program, int error) {
  report(fail("cannot run '" + program + "': " + std::strerror(error) +
              (exit_code_of_start(error) == 127 ? "; give a program and its arguments as separate words" : "")));
  return exit_code_of_start(error);
}

class Lead {
 public:
  Lead(const LeadOptions& options, const FoundProgram& program)
      : dir_(options.dir),
        command_(options.command),
        job_(job_of(command_, program)),
        holder_(options),
        waits_(!options.no_wait) {}

  Fallible<int> run() {
    while (ending_signal == 0) {
      BOOST_OUTCOME_TRYV(refuse_read_only_socket());
      Descriptor job_lock;
      BOOST_OUTCOME_TRY(const LeaseStep step, ask_to_start(job_lock));
      const std::string id = step.grant ? holder_.leader_id() : "";
      if (step.grant && !id.empty()) {
        const auto code = run_command(*step.grant, id);
        holder_.release();
        if (!code) return code.error();
        if (const std::optional<int> last = code.value()) return *last;
      } else if (!waits_) {
        // Ticks that waited would run together later, perhaps after another member has run them.
        holder_.release();
        say("not running the command: " + (step.grant ? "the agent has not confirmed that it leads" : step.reason));
        return step.is_deposed || step.is_handover ? kExitNotLeader : 1;
      } else if (!step.grant) {
        if (step.is_deposed) holder_.release();
        say("waiting for the lease: " + step.reason);
      }
      job_lock = Descriptor();
      reap_children();
      std::this_thread::sleep_for(kLeadPause);
    }
    holder_.release();
    return 128 + ending_signal;
  }

 private:
  // Only a leader takes the lock, so a `lead` that waits in another scope holds up nothing.
  Fallible<LeaseStep> ask_to_start(Descriptor& job_lock) {
    if (LeaseStep step = holder_.step(false); !step.reason.empty()) return step;
    BOOST_OUTCOME_TRY(job_lock, try_lock_job(dir_, job_));
    if (job_lock.is_open()) return holder_.step(true);
    return LeaseStep{.reason = "the same command already runs on this node", .is_handover = true};
  }

  // That socket shows the lease but never grants it. The agent may start later, so this asks until it has answered.
  Fallible<void> refuse_read_only_socket() {
    if (has_admin_socket_) return success();
    auto client = AdminClient::connect(dir_);
    if (!client) return success();
    client.value().set_patience(std::chrono::seconds{1});
    const auto answer = client.value().request(request_of(api::GetCommands{}));
    has_admin_socket_ = answer.has_value();
    if (answer || answer.error().message.find("the read-only socket does not") == std::string::npos) return success();
    return misuse(dir_ + " has the read-only socket, which grants no lease; give the node's directory");
  }

  void say(const std::string& state) {
    if (state != std::exchange(said_, state)) report(fail(printable(state)));
  }

  Launch launch_for(const LeaseGrant& grant, const std::string& id) const {
    return {command_,
            {"QUORUMOR_VIEW=" + grant.view, "QUORUMOR_VIEW_TOKEN=" + std::to_string(grant.token),
             "QUORUMOR_LEADER=" + grant.leader, "QUORUMOR_LEADER_ID=" + id,
             "QUORUMOR_PREVIOUS_LEADER=" + holder_.previous_leader(), "QUORUMOR_IS_LEADER=true"},
            grant.deadlines};
  }

  // Returns when no process of the command is left: with the exit code of `lead`, or empty to wait for the lease again.
  Fallible<std::optional<int>> run_command(const LeaseGrant& grant, const std::string& id) {
    say("holding the lease (view " + grant.view + ", token " + std::to_string(grant.token) + "); starting the command");
    std::optional<BlockedSignals> blocked(std::in_place);  // until they can be forwarded
    if (ending_signal != 0) return std::optional<int>();
    BOOST_OUTCOME_TRY(const auto job, ChildProcess::start_attached(launch_for(grant, id)));
    const auto forget = [](const ChildProcess* /*job*/) { running_job = nullptr; };
    const std::unique_ptr<const ChildProcess, decltype(forget)> forwarded(running_job = job.get(), forget);
    blocked.reset();
    renewal_ = grant.renewal;
    miss_.clear();
    is_stopping_ = false;
    const ChildState& state = job->state();
    for (ChildState known; !state.has_ended; known = state) {
      if (job->update(pause()) != known) {
        explain(known, state);
      } else if (!is_stopping_) {
        keep_lease(*job);
      }
      reap_children();
    }
    if (job->is_guard_lost()) {
      for (; signal_descendants(SIGKILL); reap_children()) std::this_thread::sleep_for(std::chrono::milliseconds{20});
      return fail("the process lead-guard was killed, so the command was killed too");
    }
    if (state.start_error != 0) return std::optional(report_not_started(command_.front(), state.start_error));
    if (state.was_stopped && waits_ && ending_signal == 0) return std::optional<int>();
    say("the command ended with exit code " + std::to_string(job->exit_code()));
    return std::optional(job->exit_code());
  }

  // Until the next look at the lease. A renewal that is due has just been missed.
  std::chrono::milliseconds pause() const {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(renewal_ - boot_time());
    return left.count() > 0 ? std::min(left, kLeadPause) : kLeadPause / 2;
  }

  void keep_lease(ChildProcess& job) {
    const LeaseStep step = holder_.step(boot_time() >= renewal_);
    miss_ = step.reason;
    if (step.grant) {
      job.renew(step.grant->deadlines);
      renewal_ = step.grant->renewal;
    } else if (step.is_deposed) {
      job.stop(BootTime::max());
      is_stopping_ = true;
      say("stopping the command: " + step.reason);
    }
  }

  // Logs what the guard has done since `known`.
  void explain(const ChildState& known, const ChildState& state) {
    if (state.has_leftovers && !known.has_leftovers) {
      say("the command has ended; its other processes have got a signal to end, and `lead` waits for them");
    }
    if (state.has_expired && !std::exchange(is_stopping_, true)) {
      say("stopping the command: the lease was not renewed in time" + (miss_.empty() ? "" : ": " + miss_));
    }
    if (state.was_killed && !known.was_killed) say("sent SIGKILL: a process of the command ran until its lease ended");
    if (state.is_stuck && !known.is_stuck) {
      say("a process of the command survives SIGKILL and may outlast the lease; run `lead` as the command's user");
    }
  }

  std::string dir_;
  std::vector<std::string> command_, job_;
  LeaseHolder holder_;
  bool waits_;
  std::string said_;
  BootTime renewal_{};
  std::string miss_;  // why the last renewal failed
  bool is_stopping_ = false, has_admin_socket_ = false;
};

Fallible<int> lead(const LeadOptions& o) {
  const FoundProgram program = find_program(o.command.front());
  if (program.error != 0) return report_not_started(o.command.front(), program.error);
  // A wrong path is a mistake, but an agent that does not run yet is not.
  if (std::error_code ignored; !std::filesystem::is_directory(o.dir, ignored)) {
    BOOST_OUTCOME_TRYV(AdminClient::connect(o.dir));
  }
  if (!adopt_orphans()) {
    return fail("/proc does not list this process, so the command's children could not be stopped; mount /proc");
  }
  forward_signals();
  keep_guards_running();
  return Lead(o, program).run();
}

}  // namespace

void add_lead_command(CLI::App& app, Chosen& chosen) {
  const auto o = add_question<LeadOptions>(app, chosen, "lead",
                                           "Run a command only while this node holds the leader's lease", lead);
  CLI::App* const command = app.get_subcommand("lead")->positionals_at_end();
  add_scope_options(command, o->role, o->zone);
  command->add_flag("--no-wait", o->no_wait,
                    "Try once, as for cron; exit 75 if it is not this node's turn, or the command still runs");
  command->add_option("COMMAND", o->command, "The program and its arguments, after --")->required();
  command->footer(
      "Example: quorumor lead --dir NODEDIR --role db -- ./report --daily\n"
      "Run it on every member that may lead. The command gets the fencing token in QUORUMOR_VIEW_TOKEN.\n"
      "A node runs one copy of a program with the same arguments. Another `lead` waits until that copy has ended.\n"
      "Before the lease ends, the command and its children get SIGTERM, then SIGKILL, and `lead` waits again.\n"
      "With --no-wait it never starts the command again, and exits 1 if the agent or the voters do not answer.\n"
      "Signals are forwarded. After SIGTERM, the lease is kept until all of the command's processes have ended.\n"
      "While `lead` waits, SIGHUP ends it.\n"
      "The command keeps standard input, but has no controlling terminal and dumps no core.\n"
      "If the command ends by itself, `lead` exits with its code: 128+N after signal N, 126 or 127 if it cannot run.");
}

}  // namespace quorumor
