#include "agent/pool_node.h"

#include "agent/agent.h"
#include "agent/enrolment/waiting_routes.h"
#include "agent/reload.h"
#include "agent/rights_text.h"
#include "agent/runtime_settings.h"
#include "agent/system_database.h"
#include "base/duration_text.h"
#include "node/api/admin_socket.h"
#include "node/io/address_problem.h"
#include "node/io/runtime/boot.h"
#include "quorumor/version.h"
#include "services/access/access.h"
#include "services/admission/operations.h"
#include "services/events/inbox_commands.h"
#include "services/events/operations.h"
#include "services/federation/operations.h"
#include "services/keys/protection/protection_watch.h"
#include "services/state/operations.h"
#include "services/succession/terms.h"

#include <boost/asio/post.hpp>

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace quorumor {
namespace {

constexpr Duration kLeaveSlack = 2s;  // beyond the core's own deadline: then the node ends anyway

LogLevel log_level_of(const AgentSettings& settings) {
  return parse_log_level(settings.log_level).value_or(LogLevel::info);
}

bool is_about_rights(Event::Kind kind) {
  using enum Event::Kind;
  constexpr Event::Kind kKinds[] = {member_evicted,
                                    revoked,
                                    renewed,
                                    authority_endorsed,
                                    epoch_began,
                                    epoch_retired,
                                    kRefusedNotice,
                                    kSignersNotice,
                                    kAdmissionNotice,
                                    kAdmissionAlarm,
                                    kParametersChangedNotice,
                                    kTermNotice,
                                    kPoolTermNotice};
  return std::ranges::count(kKinds, kind) > 0;
}

// The core names this node in place of a keymaster that it does not list, so that name needs the keyring's proof.
bool is_signer_unlisted(const ReportHeader& notice, const NodeCore& core) {
  const auto is_own = [&core](const Keyring::Entry& entry) {
    return entry.announcement.announcement.signer == core.id();
  };
  if (notice.id != core.id()) return false;
  const Keyring::Entry* const newest = core.ring().newest_with_key();
  if (notice.kind == Event::Kind::epoch_began) return newest != nullptr && !is_own(*newest);
  return std::ranges::none_of(core.ring().entries(), is_own);
}

}  // namespace

bool is_caused_by_authority(const Failure& failure) {
  return failure.code == ErrorCode::revoked || failure.code == ErrorCode::unsupported ||
         failure.message.starts_with(kInvitationExpired);
}

PoolNode::PoolNode(boost::asio::io_context& loop, const Clock& clock, AgentSettings settings, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      settings_(std::move(settings)),
      hooks_(std::move(hooks)),
      log_(stderr, parse_log_format(settings_.log), log_level_of(settings_), settings_.pool),
      limit_timer_(loop),
      leave_timer_(loop),
      rights_timer_(loop) {}

void PoolNode::note(LogLevel level, std::string_view key, const std::string& text, std::string_view member) {
  log_.write(clock_.now(), level, key, text, member);
  remember(level, key, text, member);
  arm_limit_timer();
}

void PoolNode::remember(LogLevel level, std::string_view key, const std::string& text, std::string_view member,
                        std::string_view summary) {
  recent_.add(Clock::wall_now(), level, key, text, member, summary);
  if (admin_) admin_->on_lines();
  if (waiting_server_) waiting_server_->announce();
}

void PoolNode::arm_limit_timer() {
  const auto due = log_.next_due();
  if (!due || is_limit_armed_) return;
  is_limit_armed_ = true;
  limit_timer_.expires_at(clock_.to_steady(*due));
  limit_timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    is_limit_armed_ = false;
    log_.tell_suppressed(clock_.now());
    arm_limit_timer();
  });
}

Fallible<void> PoolNode::open(bool bootstrap, const std::string& release) {
  BOOST_OUTCOME_TRYV(open_serf());  // before a cluster is started
  if (!settings_.read_only_dir.empty()) {
    const auto ask = [this](const AdminRequest& request) { return answer(request); };
    BOOST_OUTCOME_TRY(read_only_, ReadOnlySocket::open(loop_, settings_.read_only_dir, settings_.dir, ask));
  }
  if (!settings_.asn_database.empty()) {
    BOOST_OUTCOME_TRY(system_of_, open_system_database(settings_.asn_database));
  }
  release_ = release;
  bootstrap_ = bootstrap;
  const EnrolmentOptions invited = enrolment_options(settings_, bootstrap);
  if (needs_admission(invited)) {
    BOOST_OUTCOME_TRYV(reserve_for_applicant(invited));
  }
  if (const Obstacle obstacle = obstacle_finder()()) {
    BOOST_OUTCOME_TRYV(wait_if_unavailable(fail(ErrorCode::unavailable, *obstacle)));
  } else {
    BOOST_OUTCOME_TRYV(wait_if_unavailable(enrolment_ ? apply_for_admission() : start(options_to_start())));
  }
  if (has_started()) return success();
  BOOST_OUTCOME_TRYV(Handlers::check_stored(reservation_->directory()));
  return open_waiting_socket();
}

// The start itself can also fail in this way, because a link may come and go while its router boots.
Fallible<void> PoolNode::wait_if_unavailable(const Fallible<void>& result) {
  if (result || result.error().code != ErrorCode::unavailable || runtime_) return result;
  if (!reservation_) {
    BOOST_OUTCOME_TRYV(reserve_for_member());
  }
  note(LogLevel::warning, "start", "waiting to start: " + result.error().message);
  start_wait_ = std::make_unique<StartWait>(loop_, result.error().message, obstacle_finder(),
                                            [this](const Obstacle& next) { on_obstacle(next); });
  return success();
}

Fallible<void> PoolNode::open_serf() {
  if (settings_.serf_rpc.empty()) return success();
  BOOST_OUTCOME_TRY(serf_, serf::RpcPort::make(loop_, settings_.serf_rpc_auth_file));
  const auto open_port = [this](const std::string& address) { return serf_->listen(address); };
  const auto warn = [this](const std::string& line) { note(LogLevel::warning, "start", line); };
  return serf_opener_.open(loop_, {"--serf-rpc", settings_.serf_rpc, open_port, warn, [this] { note_serf(); }});
}

void PoolNode::note_serf() {
  if (serf_->is_serving()) note(LogLevel::info, "start", "serves Serf's RPC at " + serf_->address());
}

// The result holds copies, because it runs on another thread.
std::function<Obstacle()> PoolNode::obstacle_finder() const {
  RuntimeOptions options = runtime_options(settings_, bootstrap_);
  options.join.insert(options.join.end(), introducers_.begin(), introducers_.end());
  return [options] {
    if (Obstacle found = find_network_obstacle(options)) return found;
    return find_disk_obstacle(options.directory);
  };
}

// A mistake in the directory ends the start now, and not when the network comes.
Fallible<void> PoolNode::reserve_for_member() {
  const RuntimeOptions options = options_to_start();
  BOOST_OUTCOME_TRY(HeldDirectory held, hold_directory(options));
  BOOST_OUTCOME_TRY(const Boot booted, boot_dry_run(held.directory, options, Clock::wall_now()));
  cluster_ = booted.core.cluster;
  label_ = booted.label;
  member_name_ = booted.core.credential.credential.name;
  reservation_.emplace(std::move(held));
  introducers_ = booted.introducers;
  return success();
}

void PoolNode::on_obstacle(const Obstacle& obstacle) {
  if (obstacle) {
    note(LogLevel::warning, "start", "waiting to start: " + *obstacle);
    return hooks_.on_waiting();
  }
  start_wait_.reset();
  end_wait("start", enrolment_ ? apply_for_admission() : start_admitted(std::nullopt));
}

RuntimeOptions PoolNode::options_to_start() const {
  RuntimeOptions out = runtime_options(settings_, bootstrap_);
  out.release = release_;
  out.system_of = system_of_;
  out.service_options.push_back(InboxOptions{.awaits_take = true});
  return out;
}

Fallible<void> PoolNode::reserve_for_applicant(const EnrolmentOptions& invited) {
  Enrolment::Hooks hooks;
  hooks.note = [this](LogLevel level, const std::string& line) {
    note(level, "invitation", line);
    hooks_.on_waiting();
  };
  hooks.is_other_pool = hooks_.is_other_pool;
  hooks.on_over = [this](const Fallible<std::optional<Bundle>>& result) { on_enrolment_over(result); };
  BOOST_OUTCOME_TRY(enrolment_, Enrolment::make(loop_, invited, settings_.join, std::move(hooks)));
  member_name_ = enrolment_->name();
  BOOST_OUTCOME_TRY(reservation_,
                    Reservation::make_without_ports(options_to_start(), enrolment_->cluster(), member_name_));
  return success();
}

Fallible<void> PoolNode::apply_for_admission() {
  BOOST_OUTCOME_TRYV(reservation_->take_ports(loop_, options_to_start()));
  BOOST_OUTCOME_TRY(const PublicKey identity, reservation_->directory().public_key());
  enrolment_->begin(identity, [this] { return reservation_->bound(); });
  return success();
}

Fallible<void> PoolNode::open_waiting_socket() {
  BOOST_OUTCOME_TRY(const auto socket, admin_socket_path(settings_.dir));
  BOOST_OUTCOME_TRY(waiting_server_,
                    AdminServer::start(loop_, socket, [this](const AdminRequest& request) { return answer(request); }));
  return success();
}

AdminAnswer PoolNode::answer(const AdminRequest& request) {
  if (admin_) return admin_->answer(request);
  if (!is_waiting()) {
    return admin_error(503, fail(ErrorCode::closed, std::string(api::kNotAdmitted) + ", and its agent is stopping"));
  }
  api::WaitingStatus status;
  status.cluster = to_hex(cluster());
  status.label = label();
  status.name = member_name_;
  if (start_wait_) status.waiting_for = start_wait_->obstacle();
  if (enrolment_) {
    status.admission = api::Application{enrolment_->invitation(), settings_.invitation, to_text(enrolment_->expires()),
                                        start_wait_ ? start_wait_->obstacle() : enrolment_->reason()};
    status.seeds = enrolment_->addresses();
  }
  status.listening = reservation_->listening();
  status.version = kVersionText;
  status.pid = ::getpid();
  status.uptime_ms = api::to_ms(clock_.now().time_since_epoch());
  return answer_while_waiting(request, {std::move(status), recent_, [this] { begin_leave(""); }});
}

void PoolNode::on_enrolment_over(const Fallible<std::optional<Bundle>>& result) {
  if (!result) {  // the invitation is closed, used up or expired
    end_with("invitation", result.error());
    return hooks_.on_waiting();
  }
  const Fallible<void> started = start_admitted(result.value());
  enrolment_.reset();
  end_wait("invitation", started);
}

void PoolNode::end_wait(std::string_view log_key, const Fallible<void>& result) {
  if (const auto outcome = wait_if_unavailable(result); !outcome) {
    ends_agent_ = !has_started() && !is_caused_by_authority(outcome.error());
    end_with(log_key, outcome.error());
  }
  hooks_.on_waiting();
}

void PoolNode::end_with(std::string_view log_key, const Failure& failure) {
  log_.write_last(LogLevel::error, log_key, failure.message);
  const int code = exit_code_of(failure);
  enrolment_.reset();
  end(code);
}

void PoolNode::give_up(const Failure& failure) { end_with("start", failure); }

Fallible<void> PoolNode::start_admitted(const std::optional<Bundle>& bundle) {
  if (bundle) {
    BOOST_OUTCOME_TRYV(reservation_->directory().install_bundle(*bundle));
    const Credential& own = bundle->credential.credential;
    log_.write_last(LogLevel::info, "invitation",
                    "admitted to '" + bundle->label + "' as '" + own.name + "', until " + to_text(own.not_after));
  }
  RuntimeOptions options = options_to_start();
  options.held = std::move(*reservation_).hand_over();
  reservation_.reset();
  BOOST_OUTCOME_TRYV(start(options));
  return resume();
}

Fallible<void> PoolNode::start(const RuntimeOptions& options) {
  const auto on_change = [this](const Report& event, WallTime at) { on_event(event, at); };
  const auto on_note = [this](const std::string& line) { note(LogLevel::warning, "note", line); };
  const auto on_problem = [this](const std::string& line) { on_error(line); };
  BOOST_OUTCOME_TRY(runtime_, Runtime::start(loop_, options, on_change, on_note, on_problem));
  cluster_ = runtime_->cluster();
  label_ = runtime_->label();
  rights_.emplace(runtime_->core());
  addresses_.emplace(
      loop_, [this](const AddressLog::Visit& visit) { runtime_->core().for_each_member(visit); },
      std::bind_front(&PoolNode::note_address, this));
  const auto on_report = [this](const HandlerReport& report) { on_handler(report); };
  const auto on_answer = [this](const Delivery& query, AnswerStatus status, Bytes payload) {
    if (serf_) return serf_->on_handler_answer(query, status, payload);
    runtime_->begin_if_open(SendAnswer{query, status, make_payload(payload)});
  };
  handlers_ =
      std::make_unique<Handlers>(loop_, *runtime_, settings_.dir, settings_.handlers, on_report, on_answer, name());
  RuntimeAdmin::Program program{.leave = [this] { begin_leave("asked to leave by the admin API"); },
                                .renewed = [this] { on_renewed(); },
                                .handlers = [this] { return handlers_->counters(); },
                                .log = &recent_,
                                .is_leaving = [this] { return is_leaving_; },
                                .pool = name(),
                                .reword = hooks_.reword,
                                .health_checks = [this] { return own_checks(); },
                                .triggers = [this] { return triggers_of(settings_.handlers); }};
  if (waiting_server_) {
    admin_ = RuntimeAdmin::take_over(std::move(waiting_server_), *runtime_, settings_.dir, settings_.join,
                                     std::move(program));
  } else {
    BOOST_OUTCOME_TRY(admin_, RuntimeAdmin::start(loop_, *runtime_, settings_.dir, settings_.join, std::move(program)));
  }

  std::string where;
  for (const Endpoint& e : runtime_->listening()) where += (where.empty() ? "" : ", ") + e.to_string();
  note(LogLevel::info, "start",
       "quorumor " + std::string(kVersionText) + ": member " + runtime_->credential().name + " of the cluster '" +
           runtime_->label() + "' listens on " + where);
  if (serf_) {
    const auto warn = [this](const std::string& line) { note(LogLevel::warning, "serf_rpc", line); };
    serf_->serve({*admin_, settings_.handlers, settings_.config.gossip_interval, warn});
    note_serf();
  }
  return success();
}

Fallible<void> PoolNode::resume() {
  if (!has_started()) return success();
  const auto has_stream = [this](const Delivery& event) { return serf_ && serf_->wants(event); };
  BOOST_OUTCOME_TRYV(handlers_->resume(
      {settings_.quorum_events, settings_.refused_events}, [this] { plan_rights_check(); }, has_stream));
  note_rights();
  const bool was_said = check_validity(runtime_->credential(), runtime_->wall_now()) != Validity::valid;
  if (!was_said) warn_of_expiry();  // else by the core, which doubts the clock
  start_checks();
  return success();
}

void PoolNode::start_checks() {
  std::error_code error;
  const std::filesystem::path directory = std::filesystem::absolute(settings_.dir, error);
  std::vector<std::string> environment{"QUORUMOR_DIR=" + (error ? settings_.dir : directory.string())};
  checks_ = std::make_unique<HealthChecks>(
      loop_, std::move(environment), [this](const CheckStatus& status) { on_check(status); },
      [this](const std::string& line) { note(LogLevel::warning, "health_check", line); });
  if (settings_.health_checks.empty()) return;
  checks_->replace(settings_.health_checks);
  publish_checks();
}

void PoolNode::on_check(const CheckStatus& status) {
  const LogLevel level = status.is_passing ? LogLevel::info : LogLevel::warning;
  const std::string summary = "health check " + status.name + " is " + check_word(status.is_passing);
  const std::string text = summary + ": " + status.reason;
  log_.write(clock_.now(), level, "health_check", text);
  remember(level, "health_check", text, {}, summary);
  arm_limit_timer();
  publish_checks();
}

void PoolNode::publish_checks() {
  SetChecks operation;
  for (const CheckStatus& status : checks_->statuses()) operation.results.emplace(status.name, status.is_passing);
  if (const auto done = runtime_->begin(std::move(operation)); !done) {
    note(LogLevel::error, "health_check", "health checks are not published: " + done.error().message);
  }
}

std::vector<api::OwnCheck> PoolNode::own_checks() const {
  if (!checks_) return {};
  return api::list_of(checks_->statuses(), [](const CheckStatus& status) {
    return api::OwnCheck{status.name, check_word(status.is_passing), status.reason};
  });
}

void PoolNode::on_error(const std::string& line) {
  const bool is_too_old = runtime_ && !check_supported("this cluster", runtime_->core().verdicts().features());
  if (!is_too_old) return note(LogLevel::error, "error", line);
  log_.write_last(LogLevel::error, "error", line);
  end(kExitFailed);
}

void PoolNode::on_handler(const HandlerReport& report) {
  using End = HandlerReport::End;
  const LogLevel level = report.end == End::done ? LogLevel::info : LogLevel::warning;
  const bool has_output = !report.output.empty();
  const std::string text = "handler " + report.text + (has_output ? ": " : "") + report.output + report.facts;
  // The last reports say which events were dropped, so the log's rate limit must not hide them.
  if (is_finishing_) return log_.write_last(level, "handler", text);
  if (report.log_key.empty() || report.source.empty()) {
    log_.write_limited_by(report.log_key.empty() ? "handler" : report.log_key, clock_.now(), level, "handler", text);
  } else {
    log_.write_from(report.source, report.log_key, clock_.now(), level, "handler", text);
  }
  remember(level, "handler", text, {}, has_output ? "handler " + report.text + report.facts : "");
  arm_limit_timer();
}

void PoolNode::reload(const AgentSettings& now) {
  if (admin_) settings_.join = admin_->seeds();
  Reload news = compare_settings(settings_, now);
  settings_.log_level = now.log_level;
  settings_.allow = now.allow;
  if (news.has_new_rules && runtime_) runtime_->call(SetAllowRules{settings_.allow});
  const bool have_moved = !std::ranges::equal(settings_.handlers, now.handlers, {}, &Handler::origin, &Handler::origin);
  settings_.handlers = now.handlers;
  if ((news.has_new_rules || news.has_new_handlers || have_moved) && handlers_) handlers_->reload(settings_.handlers);
  settings_.health_checks = now.health_checks;
  if (news.has_new_checks && checks_) {
    checks_->replace(settings_.health_checks);
    publish_checks();
  }
  const Tags tags_before = settings_.tags;
  if (news.has_new_tags) {
    const Fallible<void> changed = runtime_ ? runtime_->configure_tags(now.tags) : check_tags(now.tags);
    news.has_new_tags = changed.has_value();
    if (changed) {
      settings_.tags = now.tags;
    } else {
      note(LogLevel::error, "reload", "the tags stay as they were: " + changed.error().message);
    }
  }
  log_.set_least(LogLevel::info);  // said whatever the old level and the new one are
  note(LogLevel::info, "reload", to_sentence(news, now));
  if (runtime_) {
    for (const std::string& line : overridden_tag_lines(settings_.tags, runtime_->tags(), tags_before)) {
      note(LogLevel::warning, "reload", line);
    }
  }
  log_.set_least(log_level_of(settings_));
  if (admin_ && !news.join.empty()) return admin_->join(news.join);
  for (const std::string& address : news.join) {
    if (settings_.join.size() < kSeedsMax) settings_.join.push_back(address);
  }
}

void PoolNode::begin_leave(const char* why) {
  if (is_leaving_ || code_) return;
  is_leaving_ = true;
  const char* const wait_ends = start_wait_ ? "stops waiting to start" : "stops waiting for admission";
  note(LogLevel::info, "leaving", has_started() ? why : wait_ends);
  hooks_.on_ending();
  if (!has_started()) {
    start_wait_.reset();
    enrolment_.reset();
    end(kExitLeft);
    return hooks_.on_waiting();
  }
  handlers_->expect_stop();
  if (runtime_->core().asks_for_term()) return end(kExitLeft);  // no member would hear its leave
  leave_timer_.expires_after(settings_.config.leave_linger + kLeaveSlack);
  leave_timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    note(LogLevel::warning, "leaving",
         "the leave did not finish in time; the agent stops anyway, and other members will see a failure");
    end(kExitLeft);
  });
  runtime_->leave();
}

// Often called from inside the runtime, which must not be closed there: so the end is posted.
void PoolNode::end(int code) {
  if (code_) return;
  code_ = code;
  leave_timer_.cancel();
  hooks_.on_ending();
  boost::asio::post(loop_, [this] { finish(); });
}

// In this order: a client that follows the events and sees their end may start the next agent at once.
void PoolNode::finish() {
  hooks_.on_closing();
  serf_opener_.cancel();
  read_only_.reset();
  if (!has_started()) {
    serf_.reset();
    if (waiting_server_) waiting_server_->stop_accepting();
    reservation_.reset();
    return waiting_server_ ? waiting_server_->finish(hooks_.on_closed) : hooks_.on_closed();
  }
  if (serf_) std::exchange(serf_, nullptr)->close();
  admin_->stop_accepting();
  close_runtime();
  admin_->finish([this] {
    handlers_->flush();
    hooks_.on_closed();
  });
}

void PoolNode::close() {
  serf_opener_.cancel();
  read_only_.reset();
  serf_.reset();
  admin_.reset();
  waiting_server_.reset();
  if (!handlers_) return;
  close_runtime();
  handlers_->flush();
}

void PoolNode::finish_handlers() {
  is_finishing_ = true;
  if (handlers_) handlers_->finish();
}

void PoolNode::close_runtime() {
  note_rights();
  rights_.reset();
  if (addresses_) addresses_->look();
  addresses_.reset();
  rights_timer_.cancel();
  if (checks_) checks_->replace({}, "the agent ends");
  checks_.reset();
  const Fallible<std::size_t> kept = handlers_->suspend();
  if (!kept) {
    log_.write_last(LogLevel::error, "handler", "handler queue: " + kept.error().message);
  } else if (kept.value() > 0) {
    log_.write_last(LogLevel::info, "handler",
                    "handler queue: " + std::to_string(kept.value()) + " runs are stored for the next start");
  }
  runtime_->close();
}

// True for a user event that an [[allow]] rule has accepted.
bool PoolNode::is_guarded_event(const Delivery& data) const {
  return data.kind == Delivery::Kind::user_event && settings_.allow.find(AllowKind::user, data.topic).has_value();
}

void PoolNode::note_report(const Report& event, Sentence sentence) {
  const char* const key = event_name(event->kind);
  if (!event.is_delivery() && !is_about_rights(event->kind))
    return note(sentence.level, key, sentence.text, event->name);
  std::string member = event->name;
  if (event.is_delivery()) {
    sentence.text += use_facts(event.delivery(), Hashing::up_to_1_mib);
  } else if (event->kind == Event::Kind::epoch_began || event->kind == Event::Kind::epoch_retired) {
    if (is_signer_unlisted(event.notice(), runtime_->core())) member.clear();
    sentence.text +=
        "; signed by " + (member.empty() ? "an unlisted keymaster" : member + " (" + to_hex(event->id) + ")");
  }
  const std::string source = event.is_delivery() ? source_of(event.delivery()) : member;
  const bool is_guarded = event.is_delivery() && is_guarded_event(event.delivery());
  log_.write_from(source.empty() ? "the cluster" : source, key, clock_.now(), sentence.level, key, sentence.text,
                  member, is_guarded ? Log::kGuardedBurst : RateLimiter::kLogLines.burst);
  remember(sentence.level, key, sentence.text, member);
  arm_limit_timer();
}

void PoolNode::note_rights() {
  if (!rights_) return;
  for (const RightsLine& line : rights_->take_news()) {
    log_.write_unlimited(line.level, line.key, line.text, line.member);
    remember(line.level, line.key, line.text, line.member);
  }
}

// The lines after a start share one rate limit, because a large cluster has thousands.
void PoolNode::note_address(std::string_view member, const std::string& line, bool is_initial) {
  if (is_initial) return note(LogLevel::info, "address", line, member);
  log_.write_from(member, "address", clock_.now(), LogLevel::info, "address", line, member);
  remember(LogLevel::info, "address", line, member);
  arm_limit_timer();
}

void PoolNode::plan_rights_check() {
  if (!rights_ || std::exchange(is_rights_check_due_, true)) return;
  rights_timer_.expires_after(rights_->pause());
  rights_timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    is_rights_check_due_ = false;
    note_rights();
  });
}

void PoolNode::on_event(const Report& event, WallTime at) {
  if (event->kind == kCallNotice) return handlers_->on_event(event);
  if (!event.is_delivery() || !event.delivery().is_repeat) note_report(event, admin_->on_event(event, at));
  if (event->kind == Event::Kind::joined || event->kind == Event::Kind::renewed) plan_rights_check();
  if (addresses_ && !event.is_delivery()) addresses_->on_notice(event.notice());
  if (read_only_) read_only_->announce();
  if (serf_ && handlers_->may_run(event)) serf_->on_event(event);
  handlers_->on_event(event);
  if (event->kind == Event::Kind::clone_alarm) end(kExitCloned);
  if (event->kind == Event::Kind::revoked) end(kExitRevoked);
  if (event->kind == Event::Kind::left) end(kExitLeft);
}

void PoolNode::warn_of_expiry() {
  if (!has_started()) return;
  const Credential credential = runtime_->credential();
  const WallTime now = runtime_->wall_now();
  if (!expiry_watch_.look(credential.not_after, now)) return;
  note(LogLevel::warning, "credential",
       "this node's credential " + expiry_phrase(credential.not_after, now) +
           "; ask your authority to renew it: " + renewal_advice({settings_.dir, credential.name}));
}

void PoolNode::on_renewed() {
  plan_rights_check();
  const Credential c = runtime_->credential();
  note(LogLevel::info, "credential",
       "renewed: serial " + std::to_string(c.serial.value) + ", valid until " + to_text_ms(c.not_after));
  warn_of_expiry();
}

}  // namespace quorumor
