#include "agent/agent.h"

#include "agent/allow_settings.h"
#include "agent/federation_settings.h"
#include "agent/harden.h"
#include "agent/heap_trimmer.h"
#include "agent/init_duties.h"
#include "agent/pool_list.h"
#include "agent/pool_node.h"
#include "agent/service_notify.h"
#include "agent/variables.h"
#include "agent/wrong_pool.h"
#include "base/text.h"
#include "base/utf8.h"
#include "membership/parts/limits/frame_streams.h"
#include "node/api/admin_socket.h"
#include "node/api/http_port.h"
#include "node/api/metrics.h"
#include "node/enrolment/enrolment.h"
#include "node/io/gateway/gateway.h"

#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <csignal>
#include <cstdio>

namespace quorumor {
namespace {

namespace asio = boost::asio;
using Error = boost::system::error_code;

// Beside streams and admin connections: UDP and TCP sockets, files being written, the resolver's, the C library's, and
// three for each handler's program.
constexpr std::size_t kDescriptorsBeside = 44 + 3 * Handler::kMost;
constexpr Duration kHandlerPatience = 5s;  // for the programs of the last events
constexpr std::chrono::milliseconds kHandlerLook{20};
constexpr Duration kStatusEvery = 10s;    // for the service manager
constexpr Duration kStatusRetry = 100ms;  // while its queue is full
constexpr Duration kStarted = 5s;         // by then it has joined, or waits for a seed
constexpr Duration kTrimEvery = 2s;       // if many streams have come meanwhile: each joining member brings several
constexpr std::uint64_t kManyStreams = 32;
constexpr auto kExpiryCheck = std::chrono::hours{1};

std::vector<AgentSettings> nodes_of(const AgentSettings& settings) {
  return settings.pools.empty() ? std::vector{settings} : settings.pools;
}

bool bootstraps(const AgentOptions& options, const std::string& pool) {
  const std::vector<std::string>& named = options.bootstrap_pools;
  return options.bootstrap && (named.empty() || std::find(named.begin(), named.end(), pool) != named.end());
}

Fallible<void> in_pool(const std::string& pool, Fallible<void> result) {
  if (!result && !pool.empty()) result.error().message.insert(0, "pool " + pool + ": ");
  return result;
}

class Agent {
 public:
  explicit Agent(const AgentOptions& options)
      : options_(options),
        log_(stderr, parse_log_format(options.settings.log),
             parse_log_level(options.settings.log_level).value_or(LogLevel::info)),
        signals_(loop_),
        orphans_(loop_),
        expiry_timer_(loop_),
        trim_timer_(loop_),
        service_timer_(loop_) {}

  Fallible<void> start();
  int run();

 private:
  bool has_pools() const noexcept { return !options_.settings.pools.empty(); }
  bool is_ending() const;
  bool has_ended() const;
  void add_node(const AgentSettings& settings);
  Fallible<void> open_http();
  void close_http();
  void note_http();
  AdminAnswer answer_http(const AdminRequest& request);
  Fallible<void> open_pools();
  Fallible<void> connect_pools();
  void start_gateway();
  void on_waiting();
  void on_ending();
  void on_signal(int signal);
  void reload();
  void wait_for_signal();
  void note(LogLevel level, std::string_view key, const std::string& text);
  void warn_of_rules(const AgentSettings& settings);
  void warn_of_memory();
  void arm_expiry_timer();
  void trim_after(Duration pause);
  void tell_service();

  const AgentOptions& options_;
  Clock clock_;
  Log log_;  // for lines about no single pool
  asio::io_context loop_{1};
  asio::signal_set signals_;
  OrphanReaper orphans_;
  asio::steady_timer expiry_timer_;
  asio::steady_timer trim_timer_;
  HeapTrimmer heap_;
  ServiceNotify service_;
  asio::steady_timer service_timer_;
  std::optional<std::uint64_t> streams_at_trim_;
  std::uint64_t streams_before_ = 0;  // at the last look
  bool had_many_streams_ = false;     // at the last trim
  std::vector<std::unique_ptr<PoolNode>> nodes_;
  std::unique_ptr<Gateway> gateway_;
  std::unique_ptr<HttpPort> http_;
  PortOpener http_opener_;
  std::size_t nodes_closed_ = 0;
  bool is_interrupted_ = false;  // by a second signal
  bool has_last_pool_failed_ = false;
  bool told_stopping_ = false;
  bool warned_of_memory_ = false;
};

bool Agent::is_ending() const {
  return std::all_of(nodes_.begin(), nodes_.end(), [](const auto& node) { return node->is_ending(); });
}

bool Agent::has_ended() const {
  return std::all_of(nodes_.begin(), nodes_.end(), [](const auto& node) { return node->exit_code().has_value(); });
}

void Agent::note(LogLevel level, std::string_view key, const std::string& text) {
  if (!has_pools()) return nodes_.front()->note(level, key, text);
  log_.write(clock_.now(), level, key, text);
  for (const auto& node : nodes_) node->remember(level, key, text);
}

void Agent::add_node(const AgentSettings& settings) {
  PoolNode::Hooks hooks;
  hooks.on_ending = [this, index = nodes_.size()] {
    has_last_pool_failed_ = nodes_[index]->exit_code() == kExitFailed;
    on_ending();
  };
  hooks.on_closing = [this] {
    if (has_ended()) close_http();
  };
  hooks.on_closed = [this] {
    if (++nodes_closed_ == nodes_.size()) loop_.stop();
  };
  hooks.on_waiting = [this] { on_waiting(); };
  hooks.is_other_pool = [this, pool = settings.pool](const ClusterId& cluster) {
    return std::ranges::any_of(nodes_,
                               [&](const auto& node) { return node->name() != pool && node->cluster() == cluster; });
  };
  if (has_pools() || !settings.accepted.empty()) {
    hooks.reword = [this, index = nodes_.size()](const Event& e) { return wrong_pool_line(e, *nodes_[index], nodes_); };
  }
  nodes_.push_back(std::make_unique<PoolNode>(loop_, clock_, settings, std::move(hooks)));
}

// No request is read before the loop runs, so the admin API exists by then.
Fallible<void> Agent::open_http() {
  if (options_.settings.http.empty()) return success();
  const auto open_port = [this](const std::string& address) -> Fallible<void> {
    const auto answer = [this](const AdminRequest& request) { return answer_http(request); };
    BOOST_OUTCOME_TRY(http_, HttpPort::open(loop_, address, answer));
    return success();
  };
  const auto warn = [this](const std::string& line) { note(LogLevel::warning, "start", line); };
  return http_opener_.open(loop_, {"--http", options_.settings.http, open_port, warn, [this] { note_http(); }});
}

void Agent::close_http() {
  http_opener_.cancel();
  http_.reset();
}

void Agent::note_http() {
  if (http_) note(LogLevel::info, "start", "serves /metrics, /healthz and /readyz at http://" + http_->address());
}

// A probe fails if it fails in a pool that has not ended. The metrics name every pool, because an alert rule matches no
// series that is absent.
AdminAnswer Agent::answer_http(const AdminRequest& request) {
  const bool is_metrics = has_pools() && request.target == "/metrics";
  std::optional<AdminAnswer> out;
  std::vector<std::string> bodies;
  for (const auto& node : nodes_) {
    if (is_metrics && (node->exit_code() || !node->has_started())) {
      out =
          AdminAnswer{.body = label_metrics(absent_node_metrics(), node->name()), .content_type = kMetricsContentType};
    } else if (!node->exit_code()) {
      out = node->answer(request);
    } else {
      continue;
    }
    if (out->status != 200) return *out;
    bodies.push_back(out->body);
  }
  if (!out) return nodes_.front()->answer(request);
  if (bodies.size() > 1 && out->content_type == kMetricsContentType) out->body = merge_metrics(bodies);
  return *out;
}

// No node applies before the loop runs, so a failure of any pool spends no use of an invitation. A pool that its own
// authority keeps from starting ends alone, unless no pool would be left.
Fallible<void> Agent::open_pools() {
  std::vector<std::pair<PoolNode*, Failure>> refused;
  for (const auto& node : nodes_) {
    const auto opened = node->open(bootstraps(options_, node->name()), options_.release);
    if (opened) continue;
    if (!is_caused_by_authority(opened.error())) return in_pool(node->name(), opened);
    refused.emplace_back(node.get(), opened.error());
  }
  std::ranges::stable_sort(refused, {}, [](const auto& one) { return exit_code_of(one.second); });
  for (const auto& [node, failure] : refused) {
    if (refused.size() == nodes_.size() && node == refused.back().first) return in_pool(node->name(), failure);
    node->give_up(failure);
  }
  return success();
}

Fallible<void> Agent::connect_pools() {
  std::vector<PoolPlace> places;
  for (const auto& node : nodes_) {
    for (const auto& other : nodes_) {
      if (other == node) break;
      if (other->cluster() != node->cluster() || node->exit_code()) continue;
      return misuse("the pools '" + other->name() + "' and '" + node->name() + "' are both the cluster '" +
                    node->label() + "'; admit each directory with the authority of its own pool");
    }
    if (has_pools()) places.push_back({node->name(), node->directory()});
  }
  for (const auto& node : nodes_) {
    if (node->exit_code() && !may_exist(node->directory())) continue;
    const auto written = write_pool_list(node->directory(), places);
    if (!written) node->note(LogLevel::warning, "note", "--pool will not work here: " + written.error().message);
  }
  start_gateway();
  return success();
}

// Once no pool waits. Rules about a pool that has never started are left out.
void Agent::start_gateway() {
  if (gateway_ || std::ranges::any_of(nodes_, [](const auto& node) { return node->is_waiting(); })) return;
  std::vector<Gateway::Pool> pools;
  std::vector<ForwardRule> rules = options_.settings.forwards;
  for (const auto& node : nodes_) {
    if (node->has_started()) {
      pools.push_back({node->name(), &node->runtime()});
    } else {
      std::erase_if(rules, [&node](const ForwardRule& r) { return r.from == node->name() || r.to == node->name(); });
    }
  }
  gateway_ = std::make_unique<Gateway>(loop_, std::move(pools), rules,
                                       [this](const std::string& line) { note(LogLevel::warning, "gateway", line); });
}

// A failure of this machine ends the agent after a wait too, so that the service manager starts it again.
void Agent::on_waiting() {
  if (std::ranges::any_of(nodes_, [](const auto& node) { return node->ends_agent(); })) {
    for (const auto& node : nodes_) node->begin_leave("another pool could not start: leaves the cluster");
  }
  start_gateway();
  if (service_.is_wanted() && !has_ended()) tell_service();
}

Fallible<void> Agent::start() {
  ignore_stray_signals();
  Error error;
  signals_.add(SIGHUP, error);  // before all else: one that comes during the start is carried out after it
  std::size_t descriptors = options_.settings.http.empty() ? 0 : kHttpConnectionsMax + 2;
  std::size_t further_streams = 0;
  for (const AgentSettings& settings : nodes_of(options_.settings)) {
    further_streams += further_streams_max(settings.config.streams_max);
    descriptors += settings.config.streams_max + HttpLimits{}.sockets_max() + kDescriptorsBeside;
    if (!settings.serf_rpc.empty()) descriptors += serf::kConnectionsMax + 2;
    if (!settings.read_only_dir.empty()) descriptors += ReadOnlySocket::kDescriptorsMax;
    add_node(settings);
  }
  BOOST_OUTCOME_TRY(harden_process(descriptors, further_streams));
  BOOST_OUTCOME_TRYV(orphans_.start());
  for (const std::string& line : misspelt_variables(process_environment())) note(LogLevel::warning, "note", line);
  for (const std::string& line : missing_root_warnings(options_.settings)) note(LogLevel::warning, "gateway", line);
  warn_of_rules(options_.settings);
  for (const auto& node : nodes_) {
    BOOST_OUTCOME_TRYV(admin_socket_path(node->directory()));  // before a cluster is started
  }
  BOOST_OUTCOME_TRYV(open_http());
  BOOST_OUTCOME_TRYV(open_pools());
  BOOST_OUTCOME_TRYV(connect_pools());

  for (const int signal : {SIGINT, SIGTERM, SIGQUIT}) {
    if (!error) signals_.add(signal, error);
  }
  if (error) return fail("cannot listen for signals: " + error.message());
  wait_for_signal();

  note_http();
  for (const auto& node : nodes_) {
    BOOST_OUTCOME_TRYV(in_pool(node->name(), node->resume()));
  }
  arm_expiry_timer();
  warn_of_memory();
  trim_after(kStarted);
  service_.ready();
  if (service_.is_wanted()) tell_service();
  return success();
}

int Agent::run() {
  loop_.run();
  close_http();
  gateway_.reset();
  int code = kExitLeft;
  for (const auto& node : nodes_) {
    code = std::max(code, node->exit_code().value_or(kExitFailed));
    node->close();
  }
  // An earlier revocation in another pool must not keep the service manager from restarting the agent.
  const auto ends_agent = [](const auto& node) { return node->ends_agent() && node->exit_code() == kExitFailed; };
  if (has_last_pool_failed_ || std::ranges::any_of(nodes_, ends_agent)) code = kExitFailed;
  const auto is_idle = [](const auto& node) { return node->has_idle_handlers(); };
  const Instant until = clock_.now() + kHandlerPatience;
  while (code != kExitFailed && !is_interrupted_ && !std::all_of(nodes_.begin(), nodes_.end(), is_idle) &&
         clock_.now() < until) {
    loop_.restart();
    loop_.run_for(kHandlerLook);
  }
  for (const auto& node : nodes_) node->finish_handlers();
  return code;
}

std::string service_status(const PoolNode& node) {
  const std::string pool = node.name().empty() ? "" : "[" + node.name() + "] ";
  if (const StartWait* const wait = node.start_wait()) return pool + "waiting to start: " + one_line(wait->obstacle());
  if (const Enrolment* const waiting = node.enrolment())
    return pool + "not admitted yet: " + one_line(waiting->reason());
  if (!node.has_started() || (!pool.empty() && node.exit_code())) return pool + "ended";
  const Stats stats = node.runtime().core().stats();
  const auto count = [&stats](MemberState state) { return stats.by_state[static_cast<std::size_t>(state)]; };
  const std::size_t doubted = count(MemberState::suspect) + count(MemberState::unreachable);
  return pool + (stats.joined ? "member " : "not joined yet: member ") + node.runtime().credential().name + " of " +
         node.runtime().label() + "; " + std::to_string(count(MemberState::alive)) + " alive, " +
         std::to_string(doubted) + " in doubt, " + std::to_string(count(MemberState::dead)) + " dead";
}

// The watchdog is fed by the loop that runs the protocol: if that stands still, the agent is restarted.
void Agent::tell_service() {
  std::string status;
  for (const auto& node : nodes_) status += (status.empty() ? "" : " ") + service_status(*node);
  service_.status(status);
  service_.alive();
  const Duration most = service_.is_behind() ? kStatusRetry : kStatusEvery;
  service_timer_.expires_after(std::min(service_.watchdog().value_or(most), most));
  service_timer_.async_wait([this](Error error) {
    if (!error) tell_service();
  });
}

void Agent::wait_for_signal() {
  signals_.async_wait([this](Error error, int signal) {
    if (!error) on_signal(signal);
  });
}

void Agent::on_signal(int signal) {
  wait_for_signal();
  if (signal == SIGHUP) return reload();
  if (is_ending()) {
    log_.write_last(LogLevel::warning, "signal",
                    has_ended() ? "second signal: stops without waiting for the handlers"
                                : "second signal: stops without waiting for the leave");
    is_interrupted_ = true;
    return loop_.stop();
  }
  const char* const why = signal == SIGINT ? "interrupted: leaves the cluster; a second signal stops the agent at once"
                                           : "terminated: leaves the cluster; a second signal stops the agent at once";
  for (const auto& node : nodes_) node->begin_leave(why);
}

void Agent::on_ending() {
  if (has_ended()) {
    expiry_timer_.cancel();
    trim_timer_.cancel();
    service_timer_.cancel();
  } else if (is_ending() && !std::exchange(told_stopping_, true)) {
    service_.stopping();
    if (service_.is_behind()) tell_service();
  }
}

void Agent::reload() {
  if (is_ending()) return;
  if (!options_.reread) {
    return note(LogLevel::info, "reload", "SIGHUP: nothing to read again, because this agent runs without --config");
  }
  const auto now = options_.reread();
  if (!now) {
    for (const std::string& problem : now.error()) note(LogLevel::error, "reload", problem);
    return note(LogLevel::error, "reload", "the configuration is wrong; the agent keeps its settings");
  }
  if (!now.value().overridden.empty()) {
    log_.set_least(LogLevel::warning);
    note(LogLevel::warning, "reload",
         "not applied, because a flag or a variable overrides them: " + comma_list(now.value().overridden));
  }
  const AgentSettings& settings = now.value().settings;
  log_.set_least(parse_log_level(settings.log_level).value_or(LogLevel::info));
  warn_of_rules(settings);
  const std::vector<AgentSettings> all = nodes_of(settings);
  std::size_t kept = 0;
  for (const auto& node : nodes_) {
    const auto own =
        std::find_if(all.begin(), all.end(), [&](const AgentSettings& s) { return s.pool == node->name(); });
    if (own == all.end()) continue;
    ++kept;
    if (!node->is_ending()) node->reload(*own);
  }
  if (kept != nodes_.size() || kept != all.size()) {
    note(LogLevel::warning, "reload", "restart the agent to add, remove or rename pools");
  }
}

void Agent::warn_of_rules(const AgentSettings& settings) {
  for (const std::string& line : ineffective_rule_warnings(settings)) note(LogLevel::warning, "rules", line);
  for (const std::string& line : missing_pool_warnings(settings)) note(LogLevel::warning, "gateway", line);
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
    for (const auto& node : nodes_) {
      if (!node->exit_code()) node->warn_of_expiry();
    }
    warn_of_memory();
    arm_expiry_timer();
  });
}

// Returns free heap pages to the system: after the start, during and after a burst of joins, and when many are free.
void Agent::trim_after(Duration pause) {
  trim_timer_.expires_after(pause);
  trim_timer_.async_wait([this](Error cancelled) {
    if (cancelled) return;
    std::uint64_t streams = 0;
    for (const auto& node : nodes_) streams += node->has_started() ? node->runtime().counters().streams_accepted : 0;
    const bool are_many = !streams_at_trim_ || streams - *streams_at_trim_ >= kManyStreams;
    const bool is_over = had_many_streams_ && streams == streams_before_;
    if (are_many || is_over || heap_.is_due()) {
      heap_.trim();
      streams_at_trim_ = streams;
      had_many_streams_ = are_many;
    }
    streams_before_ = streams;
    trim_after(kTrimEvery);
  });
}

}  // namespace

int exit_code_of(const Failure& failure) noexcept {
  if (failure.code == ErrorCode::revoked) return kExitRevoked;
  return failure.is_usage() ? 2 : kExitFailed;
}

int run_agent(const AgentOptions& options) {
  Agent agent(options);
  if (const auto started = agent.start(); !started) {
    std::fprintf(stderr, "quorumor: %s\n", valid_utf8(started.error().message).c_str());
    return exit_code_of(started.error());
  }
  return agent.run();
}

}  // namespace quorumor
