#include "agent/agent.h"

#include "agent/enrolment.h"
#include "agent/handlers/handlers.h"
#include "agent/harden.h"
#include "agent/init_duties.h"
#include "agent/log.h"
#include "agent/reload.h"
#include "agent/runtime_settings.h"
#include "agent/service_notify.h"
#include "agent/system_database.h"
#include "agent/variables.h"
#include "base/duration_text.h"
#include "node/api/admin_socket.h"
#include "node/api/expiry_watch.h"
#include "node/api/http_port.h"
#include "node/api/runtime_admin.h"
#include "node/io/clock.h"
#include "quorumor/version.h"

#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <malloc.h>

#include <csignal>
#include <cstdio>

namespace quorumor {
namespace {

namespace asio = boost::asio;
using Error = boost::system::error_code;

constexpr int kDone = 0;
constexpr int kFailed = 1;
// Beside streams: UDP and TCP sockets, admin connections, files being written, the resolver's, the C library's, and
// three for each handler's program.
constexpr std::size_t kDescriptorsBeside = 64 + 3 * Handler::kMost;
constexpr Duration kLeaveSlack = 2s;       // beyond the core's own deadline: then the process ends anyway
constexpr Duration kHandlerPatience = 5s;  // for the programs of the last events
constexpr std::chrono::milliseconds kHandlerLook{20};
constexpr Duration kStatusEvery = 10s;    // for the service manager
constexpr Duration kStatusRetry = 100ms;  // while its queue is full
constexpr Duration kStarted = 5s;         // by then it has joined, or waits for a seed
constexpr Duration kTrimEvery = 2s;       // if many streams have come meanwhile: each joining member brings several
constexpr std::uint64_t kManyStreams = 32;
constexpr auto kExpiryCheck = std::chrono::hours{1};

LogLevel log_level_of(const AgentSettings& settings) {
  return parse_log_level(settings.log_level).value_or(LogLevel::info);
}

class Agent {
 public:
  explicit Agent(const AgentOptions& options)
      : options_(options),
        settings_(options.settings),
        directory_(settings_.dir),
        log_(stderr, parse_log_format(settings_.log), log_level_of(settings_)),
        signals_(loop_),
        orphans_(loop_),
        limit_timer_(loop_),
        leave_timer_(loop_),
        expiry_timer_(loop_),
        trim_timer_(loop_),
        service_timer_(loop_) {}

  Fallible<void> start();
  int run();

 private:
  void on_event(const Event& event, WallTime at);
  Fallible<void> open_http();
  void on_renewed();
  void on_signal(int signal);
  void reload();
  void wait_for_signal();
  void begin_leave(const char* why);
  void end(int code);
  void finish();
  void close_runtime();
  void note(LogLevel level, std::string_view key, const std::string& text, std::string_view member = {});
  void arm_limit_timer();
  void warn_of_expiry();
  void warn_of_memory();
  void arm_expiry_timer();
  void trim_after(Duration pause);
  void on_handler(const HandlerReport& report);
  void tell_service();

  const AgentOptions& options_;
  AgentSettings settings_;  // as they are in force: a reload changes some, and others add to `join`
  std::string directory_;
  Clock clock_;
  Log log_;
  LogRing recent_{LineRing::kCapacity,
                  numbers_from(Clock::wall_now())};  // for `quorumor monitor`: what the log leaves out too
  asio::io_context loop_{1};
  asio::signal_set signals_;
  OrphanReaper orphans_;
  asio::steady_timer limit_timer_;  // tells how many lines the log left out
  asio::steady_timer leave_timer_;
  asio::steady_timer expiry_timer_;
  asio::steady_timer trim_timer_;
  ServiceNotify service_;
  asio::steady_timer service_timer_;
  ExpiryWatch expiry_watch_;
  std::optional<std::uint64_t> streams_at_trim_;
  std::uint64_t streams_before_ = 0;  // at the last look
  bool had_many_streams_ = false;     // at the last trim
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<Handlers> handlers_;
  std::unique_ptr<RuntimeAdmin> admin_;
  std::unique_ptr<HttpPort> http_;
  bool leaving_ = false;
  bool has_patience_ = true;  // with handlers, at the end; until a second signal
  bool is_finishing_ = false;
  bool limit_armed_ = false;
  bool warned_of_memory_ = false;
  std::optional<int> code_;  // set: the process is ending
};

void Agent::note(LogLevel level, std::string_view key, const std::string& text, std::string_view member) {
  log_.write(clock_.now(), level, key, text, member);
  recent_.add(Clock::wall_now(), level, key, text, member);
  if (admin_) admin_->on_lines();
  arm_limit_timer();
}

void Agent::arm_limit_timer() {
  const auto due = log_.next_due();
  if (!due || limit_armed_) return;
  limit_armed_ = true;
  limit_timer_.expires_at(clock_.to_steady(*due));
  limit_timer_.async_wait([this](Error error) {
    if (error) return;
    limit_armed_ = false;
    log_.tell_suppressed(clock_.now());
    arm_limit_timer();
  });
}

// No request is read before the loop runs, so the admin API exists by then.
Fallible<void> Agent::open_http() {
  if (settings_.http.empty()) return success();
  const auto answer = [this](const AdminRequest& request) { return admin_->answer(request); };
  BOOST_OUTCOME_TRY(http_, HttpPort::open(loop_, settings_.http, answer));
  return success();
}

Fallible<void> Agent::start() {
  ignore_stray_signals();
  Error error;
  signals_.add(SIGHUP, error);  // before all else: one that comes during the start is carried out after it
  const std::size_t for_http = settings_.http.empty() ? 0 : kHttpConnectionsMax + 2;
  BOOST_OUTCOME_TRY(harden_process(settings_.config.streams_max + kDescriptorsBeside + for_http));
  BOOST_OUTCOME_TRYV(orphans_.start());
  for (const std::string& line : misspelt_variables(process_environment())) note(LogLevel::warning, "note", line);
  RuntimeOptions options = runtime_options(settings_, options_.bootstrap);
  options.release = options_.release;
  if (options.join.empty()) options.join = seeds_from_invitation(settings_);
  if (!settings_.asn_database.empty()) {
    BOOST_OUTCOME_TRY(options.system_of, open_system_database(settings_.asn_database));
  }
  BOOST_OUTCOME_TRYV(admin_socket_path(options.directory));  // before a cluster is started
  BOOST_OUTCOME_TRYV(open_http());
  const auto on_change = [this](const Event& event, WallTime at) { on_event(event, at); };
  const auto on_note = [this](const std::string& line) { note(LogLevel::warning, "note", line); };
  const auto on_error = [this](const std::string& line) {
    const bool is_too_old = runtime_ && !has_all(kSupportedFeatures, runtime_->core().verdicts().features());
    if (!is_too_old) return note(LogLevel::error, "error", line);
    log_.write_last(LogLevel::error, "error", line);
    end(kFailed);
  };
  BOOST_OUTCOME_TRY(auto runtime, Runtime::start(loop_, options, on_change, on_note, on_error));
  runtime_ = std::move(runtime);
  handlers_ = std::make_unique<Handlers>(loop_, *runtime_, directory_, settings_.handlers,
                                         [this](const HandlerReport& report) { on_handler(report); });
  RuntimeAdmin::Program program{[this] { begin_leave("asked to leave by the admin API"); }, [this] { on_renewed(); },
                                [this] { return handlers_->counters(); }, &recent_, [this] { return leaving_; }};
  BOOST_OUTCOME_TRY(admin_, RuntimeAdmin::start(loop_, *runtime_, directory_, settings_.join, std::move(program)));

  for (const int signal : {SIGINT, SIGTERM, SIGQUIT}) {
    if (!error) signals_.add(signal, error);
  }
  if (error) return fail("cannot listen for signals: " + error.message());
  wait_for_signal();

  std::string where;
  for (const Endpoint& e : runtime_->listening()) where += (where.empty() ? "" : ", ") + e.to_string();
  note(LogLevel::info, "start",
       "quorumor " + std::string(kVersionText) + ": member " + runtime_->credential().name + " of " +
           runtime_->label() + " listens on " + where);
  if (http_) note(LogLevel::info, "start", "serves /metrics, /healthz and /readyz at http://" + http_->address());
  if (options_.bootstrap && has_all(runtime_->core().stats().features, kProtocol2)) {
    note(LogLevel::info, "note",
         "this cluster has the feature protocol-2 on, so nodes of release f2065456 cannot join");
  }
  BOOST_OUTCOME_TRYV(handlers_->resume(options.events));
  arm_expiry_timer();
  const bool was_said = check_validity(runtime_->credential(), runtime_->wall_now()) != Validity::valid;
  if (!was_said) warn_of_expiry();  // else by the core, which doubts the clock
  warn_of_memory();
  trim_after(kStarted);
  service_.ready();
  if (service_.is_wanted()) tell_service();
  return success();
}

int Agent::run() {
  loop_.run();
  http_.reset();
  admin_.reset();
  close_runtime();
  handlers_->flush();
  const Instant until = clock_.now() + kHandlerPatience;
  while (code_ != kFailed && has_patience_ && !handlers_->is_idle() && clock_.now() < until) {
    loop_.restart();
    loop_.run_for(kHandlerLook);
  }
  is_finishing_ = true;
  handlers_->finish();
  return code_.value_or(kDone);
}

// The watchdog is fed by the loop that runs the protocol: if that stands still, the agent is restarted.
void Agent::tell_service() {
  const Stats stats = runtime_->core().stats();
  const auto count = [&stats](MemberState state) { return stats.by_state[static_cast<std::size_t>(state)]; };
  const std::size_t doubted = count(MemberState::suspect) + count(MemberState::unreachable);
  service_.status((stats.joined ? "member " : "not joined yet: member ") + runtime_->credential().name + " of " +
                  runtime_->label() + "; " + std::to_string(count(MemberState::alive)) + " alive, " +
                  std::to_string(doubted) + " in doubt, " + std::to_string(count(MemberState::dead)) + " dead");
  service_.alive();
  const Duration most = service_.is_behind() ? kStatusRetry : kStatusEvery;
  service_timer_.expires_after(std::min(service_.watchdog().value_or(most), most));
  service_timer_.async_wait([this](Error error) {
    if (!error) tell_service();
  });
}

void Agent::on_handler(const HandlerReport& report) {
  using End = HandlerReport::End;
  const LogLevel level = report.end == End::done ? LogLevel::info : LogLevel::warning;
  // The last reports say which events were dropped, so the log's rate limit must not hide them.
  if (is_finishing_) return log_.write_last(level, "handler", "handler " + report.text);
  note(level, "handler", "handler " + report.text);
}

void Agent::wait_for_signal() {
  signals_.async_wait([this](Error error, int signal) {
    if (!error) on_signal(signal);
  });
}

void Agent::on_signal(int signal) {
  wait_for_signal();
  if (signal == SIGHUP) return reload();
  if (code_) {  // it has left
    log_.write_last(LogLevel::warning, "signal", "second signal: stops without waiting for the handlers");
    has_patience_ = false;
    return loop_.stop();
  }
  if (leaving_) {
    log_.write_last(LogLevel::warning, "signal", "second signal: stops without waiting for the leave");
    code_ = kFailed;
    return loop_.stop();
  }
  begin_leave(signal == SIGINT ? "interrupted: leaves the cluster; a second signal stops the agent at once"
                               : "terminated: leaves the cluster; a second signal stops the agent at once");
}

void Agent::reload() {
  if (leaving_ || code_) return;
  if (!options_.reread) {
    return note(LogLevel::info, "reload", "SIGHUP: nothing to read again, because this agent runs without --config");
  }
  const auto now = options_.reread();
  if (!now) {
    for (const std::string& problem : now.error()) note(LogLevel::error, "reload", problem);
    return note(LogLevel::error, "reload", "the configuration is wrong; the agent keeps its settings");
  }
  settings_.join = admin_->seeds();
  Reload news = compare_settings(settings_, now.value());
  settings_.log_level = now.value().log_level;
  if (news.has_new_handlers) handlers_->replace(settings_.handlers = now.value().handlers);
  if (news.has_new_tags) {
    const auto changed = runtime_->configure_tags(now.value().tags);
    news.has_new_tags = changed.has_value();
    if (changed) {
      settings_.tags = now.value().tags;
    } else {
      note(LogLevel::error, "reload", "the tags stay as they were: " + changed.error().message);
    }
  }
  log_.set_least(LogLevel::info);  // said whatever the old level and the new one are
  note(LogLevel::info, "reload", to_sentence(news, now.value()));
  log_.set_least(log_level_of(settings_));
  if (!news.join.empty()) admin_->join(news.join);
}

void Agent::begin_leave(const char* why) {
  if (leaving_ || code_) return;
  leaving_ = true;
  note(LogLevel::info, "leaving", why);
  service_.stopping();
  if (service_.is_behind()) tell_service();
  leave_timer_.expires_after(settings_.config.leave_linger + kLeaveSlack);
  leave_timer_.async_wait([this](Error error) {
    if (error) return;
    note(LogLevel::warning, "leaving",
         "the leave did not finish in time; the agent stops anyway, and other members will see a failure");
    end(kDone);
  });
  runtime_->leave();
}

// Often called from inside the runtime, which must not be closed there: so the end is posted.
void Agent::end(int code) {
  if (code_) return;
  code_ = code;
  leave_timer_.cancel();
  expiry_timer_.cancel();
  trim_timer_.cancel();
  service_timer_.cancel();
  asio::post(loop_, [this] { finish(); });
}

// In this order: whoever follows the events and sees their end may start the next agent at once.
void Agent::finish() {
  http_.reset();
  admin_->stop_accepting();
  close_runtime();
  admin_->finish([this] { loop_.stop(); });
}

void Agent::close_runtime() {
  const Fallible<std::size_t> kept = handlers_->suspend();
  if (!kept) {
    log_.write_last(LogLevel::error, "handler", "handler queue: " + kept.error().message);
  } else if (kept.value() > 0) {
    log_.write_last(LogLevel::info, "handler",
                    "handler queue: " + std::to_string(kept.value()) + " runs are stored for the next start");
  }
  runtime_->close();
}

void Agent::on_event(const Event& event, WallTime at) {
  using Kind = Event::Kind;
  const Sentence sentence = admin_->on_event(event, at);
  note(sentence.level, event_name(event.kind), sentence.text, event.name);
  handlers_->on_event(event);
  if (event.kind == Kind::clone_alarm) end(kExitCloned);
  if (event.kind == Kind::revoked) end(kExitRevoked);
  if (event.kind == Kind::left) end(kDone);
}

void Agent::warn_of_expiry() {
  const Credential credential = runtime_->credential();
  const WallTime now = runtime_->wall_now();
  if (!expiry_watch_.look(credential.not_after, now)) return;
  note(LogLevel::warning, "credential",
       "this node's credential " + expiry_phrase(credential.not_after, now) +
           "; ask your authority to renew it: " + renewal_advice({directory_, credential.name}));
}

// Once: what is not locked at the start, or later, when more peers need more keys.
void Agent::warn_of_memory() {
  if (warned_of_memory_) return;
  const std::string advice = secret_memory_advice();
  if (advice.empty()) return;
  warned_of_memory_ = true;
  note(LogLevel::warning, "memory", advice);
}

void Agent::arm_expiry_timer() {
  expiry_timer_.expires_after(kExpiryCheck);
  expiry_timer_.async_wait([this](Error error) {
    if (error) return;
    warn_of_expiry();
    warn_of_memory();
    arm_expiry_timer();
  });
}

// Returns free heap pages to the system: after the start, during a burst of joins, and once after that burst.
void Agent::trim_after(Duration pause) {
  trim_timer_.expires_after(pause);
  trim_timer_.async_wait([this](Error cancelled) {
    if (cancelled) return;
    const std::uint64_t streams = runtime_->counters().streams_accepted;
    const bool are_many = !streams_at_trim_ || streams - *streams_at_trim_ >= kManyStreams;
    const bool is_over = had_many_streams_ && streams == streams_before_;
    if (are_many || is_over) {
      malloc_trim(0);
      streams_at_trim_ = streams;
      had_many_streams_ = are_many;
    }
    streams_before_ = streams;
    trim_after(kTrimEvery);
  });
}

void Agent::on_renewed() {
  const Credential c = runtime_->credential();
  note(LogLevel::info, "credential",
       "renewed: serial " + std::to_string(c.serial.value) + ", valid until " + to_text_ms(c.not_after));
  warn_of_expiry();
}

}  // namespace

int run_agent(const AgentOptions& options) {
  const auto report_failure = [](const Failure& failure) -> int {
    std::fprintf(stderr, "quorumor: %s\n", failure.message.c_str());
    if (failure.revoked) return kExitRevoked;
    return failure.usage ? 2 : kFailed;
  };
  if (const auto enrolled = enrol(options.settings, options.bootstrap); !enrolled)
    return report_failure(enrolled.error());
  Agent agent(options);
  if (const auto started = agent.start(); !started) return report_failure(started.error());
  return agent.run();
}

}  // namespace quorumor
