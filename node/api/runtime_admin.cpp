#include "node/api/runtime_admin.h"

#include "node/api/admin_socket.h"
#include "node/api/json/answers.h"
#include "node/core/services.h"
#include "node/io/address_problem.h"
#include "node/io/tls/hybrid.h"
#include "quorumor/version.h"
#include "services/clocks/clock_watch.h"
#include "services/keys/keymaster/operations.h"
#include "services/keys/keymaster/rotation_watch.h"
#include "services/renewal/commands.h"

#include <unistd.h>

#include <algorithm>

namespace quorumor {

RuntimeAdmin::RuntimeAdmin(Runtime& runtime, const std::string& directory, std::vector<std::string> join,
                           Program program)
    : runtime_(runtime), directory_(directory), join_(std::move(join)), program_(std::move(program)) {}

Fallible<std::unique_ptr<RuntimeAdmin>> RuntimeAdmin::start(boost::asio::io_context& loop, Runtime& runtime,
                                                            const std::string& directory, std::vector<std::string> join,
                                                            Program program) {
  BOOST_OUTCOME_TRY(const auto socket, admin_socket_path(directory));
  BOOST_OUTCOME_TRY(auto server, AdminServer::start(loop, socket, {}));
  return take_over(std::move(server), runtime, directory, std::move(join), std::move(program));
}

std::unique_ptr<RuntimeAdmin> RuntimeAdmin::take_over(std::unique_ptr<AdminServer> server, Runtime& runtime,
                                                      const std::string& directory, std::vector<std::string> join,
                                                      Program program) {
  std::unique_ptr<RuntimeAdmin> out{new RuntimeAdmin(runtime, directory, std::move(join), std::move(program))};
  server->set_handler([admin = out.get()](const AdminRequest& request) { return admin->answer(request); });
  out->server_ = std::move(server);
  return out;
}

Sentence RuntimeAdmin::on_event(const Report& event, WallTime at) {
  using Kind = Event::Kind;
  // Calls are private, and so frequent that they would push all notices out of the ring.
  if (event->kind == kCallNotice) return {LogLevel::debug, {}};
  events_.add(at, event);
  for (const Watch& one : watches_) {
    if (const auto lines = one.lines.lock()) one.watcher(event, runtime_.core().services(), *lines);
  }
  const Credential own = runtime_.credential();
  Sentence out = describe(event, {directory_, own.name, own.has_role(kSharedSecretRole), FrontEnd::agent, own.id});
  // After a succession this is routine, and a new credential would be the wrong advice. `status` keeps that advice.
  if (event->kind == Kind::join_refused && event.notice().refusal == Refusal::unknown_authority &&
      runtime_.core().authorities().trusted_root()) {
    out = {LogLevel::info, "refused by " + event.notice().endpoint.to_string() +
                               ": it knows no authority that signed this node's credential; it may be in another term"};
  }
  if (std::string own_words = program_.reword && !event.is_delivery() ? program_.reword(event.notice()) : "";
      !own_words.empty()) {
    out.text = std::move(own_words);
  }
  const bool is_about_seed =
      event->kind == Kind::join_refused || event->kind == Kind::seed_refused || event->kind == Kind::join_failed;
  if (is_about_seed && !seed_news_.is_news(event.notice(), at, out.text)) out.level = LogLevel::debug;
  server_->announce();
  return out;
}

void RuntimeAdmin::join(std::vector<std::string> endpoints) {
  for (const std::string& one : endpoints) {
    const bool is_known = std::find(join_.begin(), join_.end(), one) != join_.end();
    if (join_.size() < kSeedsMax && !is_known) join_.push_back(one);
    seed_news_.forget(one, runtime_.named_seeds());
  }
  runtime_.join(std::move(endpoints));
}

AdminAnswer RuntimeAdmin::answer(const AdminRequest& request) {
  const auto action = parse_admin_request(request);
  AdminAnswer out = action ? action.value()(*this) : action.error();
  if (!program_.pool.empty() && out.content_type == kMetricsContentType)
    out.body = label_metrics(out.body, program_.pool);
  return out;
}

void RuntimeAdmin::watch(const std::shared_ptr<LineQueue>& lines, RouteContext::Watcher watcher) {
  std::erase_if(watches_, [](const Watch& one) { return one.lines.expired(); });
  watches_.push_back({lines, std::move(watcher)});
}

std::vector<Gauge> RuntimeAdmin::gauges() const {
  std::vector<Gauge> out;
  for (const ServiceInterface* offered : declared_interfaces()) {
    if (offered->gauges != nullptr)
      std::ranges::copy(offered->gauges(runtime_.core().services()), std::back_inserter(out));
  }
  return out;
}

Fallible<void> RuntimeAdmin::check_services_ready() const {
  for (const ServiceInterface* offered : declared_interfaces()) {
    if (offered->check_ready == nullptr) continue;
    BOOST_OUTCOME_TRYV(offered->check_ready(runtime_.core().services()));
  }
  return success();
}

StatusView RuntimeAdmin::view() const {
  const NodeCore& core = runtime_.core();
  const Credential credential = runtime_.credential();
  StatusView out;
  out.cluster = runtime_.cluster();
  out.label = runtime_.label();
  out.id = core.id();
  out.name = credential.name;
  out.zone = credential.zone;
  out.tags = runtime_.tags();
  out.has_shared_secret = credential.has_role(kSharedSecretRole);
  out.rotation_problem = rotation_problem(credential);
  if (!out.rotation_problem) out.rotation_problem = core.services().get<RotationWatch>().problem();
  out.stats = core.stats();
  out.driver = runtime_.counters();
  out.recent_datagrams =
      runtime_.recent_datagrams().recent_part_of({out.stats.counters.datagrams_in, out.driver.datagrams_lost});
  out.disk = runtime_.disk_trouble();
  out.open_streams = runtime_.open_streams();
  out.listening = runtime_.listening();
  out.advertised = runtime_.advertised();
  out.version = kVersionText;
  out.pid = static_cast<int>(getpid());
  out.uptime = runtime_.now().time_since_epoch();
  out.now = runtime_.wall_now();
  out.not_after = credential.not_after;
  out.earliest_expiry = runtime_.core().read(ReadEarliestExpiry{});
  out.standbys = core.authorities().endorsed();
  out.has_hybrid_tls = has_hybrid_tls();
  out.openssl = openssl_release();
  for (const Keyring::Entry& entry : core.ring().entries()) {
    out.classical_keys += entry.has_key() && !entry.is_post_quantum() ? 1 : 0;
  }
  out.retirement_pending = core.ring().retirement().has_value();
  if (const Keyring::Entry* newest = core.ring().newest_with_key()) {
    out.beta_ppm = newest->announcement.announcement.parameters.beta_ppm;
  }
  out.secret_memory = secret_memory();
  if (const auto problem = core.services().get<ClockWatch>().problem()) out.clock = ClockWarning{*problem, out.now};
  for (const ServiceInterface* offered : declared_interfaces()) {
    for (const StatusSection& section : offered->status) {
      const boost::json::value value = section.json(core.services());
      if (!value.is_null()) out.sections[section.key] = value;
    }
  }
  if (program_.handlers) out.handlers = program_.handlers();
  if (program_.health_checks) out.health_checks = program_.health_checks();
  std::vector<std::string> seeds = join_;
  for (const std::string& address : runtime_.introducers()) {
    if (std::find(seeds.begin(), seeds.end(), address) == seeds.end()) seeds.push_back(address);
  }
  out.seeds = seed_news_.status(seeds, runtime_.named_seeds(), living_members(core));
  return out;
}

}  // namespace quorumor
