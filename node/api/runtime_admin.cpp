#include "node/api/runtime_admin.h"

#include "node/api/admin_socket.h"
#include "node/api/json/answers.h"
#include "node/api/json/requests.h"
#include "node/api/metrics.h"
#include "node/io/address_problem.h"
#include "node/io/store/first_release.h"
#include "quorumor/version.h"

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
  std::unique_ptr<RuntimeAdmin> out{new RuntimeAdmin(runtime, directory, std::move(join), std::move(program))};
  BOOST_OUTCOME_TRY(out->server_, AdminServer::start(loop, socket, *out, out->events_));
  return out;
}

Sentence RuntimeAdmin::on_event(const Event& event, WallTime at) {
  using Kind = Event::Kind;
  events_.add(at, event);
  if (event.kind == Event::Kind::clock_warning) clock_ = {event.reason, at};
  const Credential own = runtime_.credential();
  Sentence out = describe(event, {directory_, own.name, own.has_role(kSharedSecretRole)});
  const bool is_about_seed =
      event.kind == Kind::join_refused || event.kind == Kind::seed_refused || event.kind == Kind::join_failed;
  if (is_about_seed && !seed_news_.is_news(event, at, out.text)) out.level = LogLevel::debug;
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

std::string RuntimeAdmin::members() {
  MembersJson out(runtime_.now());
  runtime_.core().for_each_member([&out](const MemberView& member) { out.add(member); });
  return std::move(out).finish();
}

std::string RuntimeAdmin::metrics() { return metrics_text(view()); }

std::string RuntimeAdmin::peers() {
  PeersJson out;
  runtime_.core().for_each_peer(runtime_.now(), [&out](const PeerView& peer) { out.add(peer); });
  return std::move(out).finish();
}

Fallible<Explanation> RuntimeAdmin::explain(std::string_view member) const {
  const NodeCore& core = runtime_.core();
  std::vector<NodeId> namesakes;
  core.for_each_member([&](const MemberView& m) {
    const bool is_live = m.state == MemberState::alive || m.state == MemberState::suspect;
    if (is_live && m.name == member) namesakes.push_back(m.id);
  });
  if (namesakes.size() > 1) {
    return fail(std::to_string(namesakes.size()) + " live members are called " + std::string(member) +
                "; give an id, such as " + to_hex(namesakes[0]) + " or " + to_hex(namesakes[1]));
  }
  if (auto e = core.explain(runtime_.now(), member)) return std::move(*e);
  std::vector<std::string> names;
  core.for_each_member([&names](const MemberView& m) { names.emplace_back(m.name); });
  return fail(no_such_member(member, names));
}

Fallible<std::string> RuntimeAdmin::why(std::string_view member) {
  BOOST_OUTCOME_TRY(const Explanation e, explain(member));
  return why_json(e, runtime_.wall_now());
}

Fallible<std::string> RuntimeAdmin::sync(std::string_view member) {
  BOOST_OUTCOME_TRY(const Explanation e, explain(member));
  BOOST_OUTCOME_TRY(const StreamId stream, runtime_.sync(e.id));
  return R"({"stream":")" + std::to_string(stream) + R"("})";
}

Fallible<std::string> RuntimeAdmin::audit(std::string_view member) {
  BOOST_OUTCOME_TRY(const std::string why, RuntimeAdmin::why(member));
  const NodeCore& core = runtime_.core();
  const auto explained = core.explain(runtime_.now(), member);
  return audit_json(why, core.authorities().root(), core.certify(explained->id));
}

Fallible<void> RuntimeAdmin::broadcast(const EventOrder& order) {
  const EventPolicy policy = order.needs_quorum ? EventPolicy::corroborated : EventPolicy::origin_signed;
  return runtime_.broadcast(order.name, order.payload, order.ttl, policy);
}

Fallible<std::shared_ptr<const LineRing>> RuntimeAdmin::ask(Question question) {
  const auto lines = std::make_shared<AnswerLines>();
  BOOST_OUTCOME_TRYV(runtime_.ask(std::move(question), [this, lines](const QueryNews& news) {
    lines->add(news);
    server_->announce();
  }));
  return std::shared_ptr<const LineRing>(lines);
}

std::string RuntimeAdmin::keys() { return keys_json(keys_report(runtime_.core(), runtime_.wall_now())); }

// The one refusal that an operator mends elsewhere.
std::optional<Failure> RuntimeAdmin::no_keymaster() const {
  if (runtime_.core().check_keymaster() != KeysError::not_keymaster) return std::nullopt;
  return fail(
      "this node's credential does not have the role keymaster; ask a node that has it, or renew this one with"
      " `quorumor authority admit --renew " +
      runtime_.credential().name + " --role keymaster --out FILE`");
}

Fallible<Epoch> RuntimeAdmin::rotate(const RotateOptions& options) {
  if (const auto problem = no_keymaster()) return *problem;
  if (const auto problem = rotation_problem(runtime_.credential())) return fail(*problem);
  return runtime_.rotate(options);
}

Fallible<void> RuntimeAdmin::retire(Epoch through) {
  if (const auto problem = no_keymaster()) return *problem;
  return runtime_.retire(through);
}

Fallible<std::string> RuntimeAdmin::renew() {
  BOOST_OUTCOME_TRYV(runtime_.renew());
  program_.renewed();
  return credential_text(runtime_.credential(), runtime_.wall_now());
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
  out.stats = core.stats();
  out.driver = runtime_.counters();
  out.disk = runtime_.disk_trouble();
  out.open_streams = runtime_.open_streams();
  out.listening = runtime_.listening();
  out.advertised = runtime_.advertised();
  out.version = kVersionText;
  out.pid = static_cast<int>(getpid());
  out.uptime = runtime_.now().time_since_epoch();
  out.now = runtime_.wall_now();
  out.not_after = credential.not_after;
  out.standbys = core.authorities().endorsed();
  out.retirement_pending = core.ring().retirement().has_value();
  if (const Keyring::Entry* newest = core.ring().newest_with_key()) {
    out.beta_ppm = newest->announcement.announcement.parameters.beta_ppm;
  }
  out.secret_memory = secret_memory();
  out.clock = clock_;
  if (program_.handlers) out.handlers = program_.handlers();
  std::vector<std::string> seeds = join_;
  for (const std::string& address : runtime_.introducers()) {
    if (std::find(seeds.begin(), seeds.end(), address) == seeds.end()) seeds.push_back(address);
  }
  out.seeds = seed_news_.status(seeds, runtime_.named_seeds(), living_members(core));
  return out;
}

}  // namespace quorumor
