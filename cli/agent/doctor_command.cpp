// `doctor`: what would keep a node from joining, before it tries. Takes the flags of `quorumor agent`, changes nothing,
// and says a line for each thing that it has looked at.
#include "agent/handlers/handlers.h"
#include "agent/runtime_settings.h"
#include "base/duration_text.h"
#include "cli/agent/agent_flags.h"
#include "cli/agent/check_view.h"
#include "cli/agent/seed_visit.h"
#include "cli/agent/settings_report.h"
#include "cli/client/admin_client.h"
#include "cli/client/embedded_node.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "cli/common/table.h"
#include "node/api/admin_socket.h"
#include "node/io/clock.h"
#include "node/io/runtime/boot.h"
#include "node/io/store/introducer_file.h"
#include "node/io/store/state_directory.h"
#include "node/io/store/writability.h"
#include "node/io/tls/hybrid.h"
#include "node/io/udp/binding.h"

#include <sys/resource.h>
#include <sys/timex.h>

#include <algorithm>
#include <iterator>
#include <memory>

namespace quorumor {
namespace {

constexpr rlim_t kFilesNeeded = 256;

struct DoctorOptions {
  AgentFlags flags;
  bool json = false;
};

CheckResult look_at_directory(const AgentSettings& settings) {
  const auto directory = StateDirectory::open(settings.dir);
  if (!directory) return {"directory", false, directory.error().message};
  const auto sealed = directory.value().is_sealed();
  if (!sealed) return {"directory", false, sealed.error().message};
  if (is_held(settings.dir))
    return {"directory", false,
            "an agent runs in it already; ask that: quorumor check --dir " + shell_word(settings.dir)};
  std::error_code error;
  const auto space = std::filesystem::space(settings.dir, error);
  const std::string room = error ? "" : ", " + format_bytes(space.available) + " free";
  return {"directory", true, settings.dir + (sealed.value() ? ", sealed" : "") + room};
}

CheckResult look_at_credential(const AgentSettings& settings, WallTime now) {
  const auto directory = StateDirectory::open(settings.dir);
  if (!directory) return {"credential", false, "none without a directory"};
  const auto bundle = directory.value().bundle();
  if (!bundle) return {"credential", false, bundle.error().message};
  if (!bundle.value())
    return {"credential", false, "none; have the authority admit this node, then run `quorumor node install FILE`"};
  const Credential& own = bundle.value()->credential.credential;
  const std::string until = " until " + to_text(own.not_after);
  switch (check_validity(own, now)) {
    case Validity::valid:
      return {"credential", true, "'" + own.name + "' of " + bundle.value()->label + ", valid" + until};
    case Validity::not_yet:
      return {"credential", false,
              "valid only from " + to_text(own.not_before) + "; check this machine's clock: " + to_text(now)};
    case Validity::expired: break;
  }
  return {"credential", false, "expired at " + to_text(own.not_after) + "; check the clock, or have it renewed"};
}

CheckResult look_at_clock(WallTime now) {
  timex kernel{};
  const bool is_set = adjtimex(&kernel) != TIME_ERROR;
  return {"clock", true,
          to_text(now) + (is_set ? ", kept right by the system" : "; nothing keeps it right: run an NTP client")};
}

CheckResult look_at_limits() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return {"limits", false, "cannot read the limit of open files"};
  const bool is_enough = files.rlim_max >= kFilesNeeded;
  return {"limits", is_enough,
          std::to_string(files.rlim_max) + " open files" +
              (is_enough ? "" : "; raise it with ulimit -n (systemd: LimitNOFILE=)")};
}

// The agent's own sockets if its port is free. Otherwise any port will do for the echoes.
struct OwnSockets {
  std::vector<std::shared_ptr<UdpSocket>> udp;
  std::vector<Endpoint> bound;  // empty if the port is not free
};

// Opens free ports at the addresses of `bind`, or at the wildcards if the machine lacks those.
void open_any_ports(boost::asio::io_context& loop, std::vector<std::string> bind, OwnSockets& out) {
  for (std::string& text : bind) text = text.substr(0, text.rfind(':')) + ":0";
  std::vector<std::string> missing;
  auto bound = bind_available(loop, bind, missing);
  if (!bound) bound = bind_all(loop, {"0.0.0.0:0", "[::]:0"});
  if (!bound) return;
  for (const Binding& binding : bound.value()) out.udp.push_back(binding.udp);
}

CheckResult look_at_port(boost::asio::io_context& loop, const AgentSettings& settings, OwnSockets& out) {
  // An agent that waits for its network has not bound its port yet, and would exit if it found the port in use.
  if (is_held(settings.dir) || AdminClient::connect(settings.dir).has_value()) {
    open_any_ports(loop, settings.bind, out);
    return CheckResult::warning("port", "not tested, because it belongs to the running agent");
  }
  std::vector<std::string> missing;
  const auto bound = bind_available(loop, settings.bind, missing);
  if (!bound) {
    open_any_ports(loop, settings.bind, out);
    return {"port", false, bound.error().message};
  }
  std::string where;
  for (const Binding& binding : bound.value()) {
    where += (where.empty() ? "" : ", ") + binding.at.to_string();
    out.udp.push_back(binding.udp);
    out.bound.push_back(binding.at);
  }
  if (!missing.empty()) return CheckResult::warning("port", where + " is free, but " + missing.front() + " is missing");
  return {"port", true, where + " is free, for UDP and TCP"};
}

// The conditions that need neither a credential nor a passphrase. An invited agent makes a missing directory.
Fallible<void> check_place(const std::string& directory) {
  BOOST_OUTCOME_TRYV(admin_socket_path(directory));
  std::filesystem::path existing = directory;
  while (!may_exist(existing) && existing != folder_of(existing)) existing = folder_of(existing);
  return check_directory_writable(existing);
}

// Reads the directory with the code of the agent's start. Returns the notes that the agent would log.
Fallible<std::vector<std::string>> rehearse_start(const StateDirectory& directory, const RuntimeOptions& options) {
  if (may_exist(directory.path() / "lock") && !is_held(directory.path())) {
    BOOST_OUTCOME_TRYV(directory.for_dry_run().lock());
  }
  BOOST_OUTCOME_TRY(const Boot booted, boot_dry_run(directory, options, Clock::wall_now()));
  BOOST_OUTCOME_TRYV(Handlers::check_stored(directory));
  return booted.notes;
}

void look_at_start(const StateDirectory& directory, const RuntimeOptions& options, std::vector<CheckResult>& findings) {
  const auto notes = rehearse_start(directory, options);
  if (!notes) return findings.push_back({"start", false, notes.error().message});
  findings.push_back({"start", true, "the agent accepts the files in the directory"});
  for (const std::string& note : notes.value()) findings.push_back(CheckResult::warning("start", note));
}

CheckResult look_at_invitation(const EnrolmentOptions& invited) {
  boost::asio::io_context loop;
  const auto made = Enrolment::make(loop, invited, {}, {});
  if (!made) return {"credential", false, made.error().message};
  return {"credential", true,
          "none yet; the agent will apply to " + made.value()->label() + " as '" + made.value()->name() + "'"};
}

// Empty if the directory has no credential, which another finding reports. Also looks at the start, because a pipe
// gives the passphrase only once.
Fallible<std::optional<VisitIdentity>> load_identity(const AgentSettings& settings, bool bootstrap,
                                                     std::vector<CheckResult>& findings) {
  auto directory = StateDirectory::open(settings.dir);
  if (!directory) return std::optional<VisitIdentity>{};
  auto bundle = directory.value().bundle();
  if (!bundle || !bundle.value()) return std::optional<VisitIdentity>{};
  BOOST_OUTCOME_TRY(const auto passphrase, read_passphrase({settings.passphrase_file, settings.passphrase_credential}));
  BOOST_OUTCOME_TRYV(directory.value().unlock(passphrase));
  BOOST_OUTCOME_TRY(SigningKey key, directory.value().identity());
  look_at_start(directory.value(), runtime_options(settings, bootstrap), findings);
  return std::optional(VisitIdentity{std::move(*bundle.value()), std::move(key)});
}

// The configured seeds, or without any, the introducers in the node's bundle.
std::vector<HostPort> seeds_to_test(const AgentSettings& settings, const std::optional<VisitIdentity>& identity,
                                    std::vector<CheckResult>& findings) {
  std::vector<std::string> notes;
  const bool has_introducers = settings.join.empty() && identity;
  const auto texts =
      has_introducers ? usable_introducers(introducers_of(settings.dir, identity->bundle), notes) : settings.join;
  for (const std::string& note : notes) findings.push_back(CheckResult::warning("seed", note));
  std::vector<HostPort> out;
  for (const std::string& text : texts) {
    const auto seed = parse_seed(text, "--join");
    seed ? out.push_back(seed.value()) : findings.push_back({"seed", false, seed.error().message});
  }
  return out;
}

std::vector<Endpoint> look_at_advertised(const AgentSettings& settings, const std::vector<Endpoint>& bound,
                                         const std::vector<SeedReport>& seeds, std::vector<CheckResult>& findings) {
  if (bound.empty()) return {};
  std::vector<Endpoint> targets;  // in the agent's order: seeds by number, then seeds by name
  for (const SeedReport& seed : seeds) {
    if (const auto at = Endpoint::parse(seed.name)) targets.push_back(*at);
  }
  for (const SeedReport& seed : seeds) {
    if (seed.stage != SeedReport::Stage::unresolved && !seed.at.is_loopback()) targets.push_back(seed.at);
  }
  const auto advertise = settings.advertise.empty() ? std::nullopt : std::optional(settings.advertise);
  const auto advertised = choose_advertised(advertise, bound, targets);
  if (advertised) return advertised.value();
  findings.push_back({"address", false, advertised.error().message});
  return {};
}

void look_at_network(const AgentSettings& settings, bool bootstrap, std::vector<CheckResult>& findings) {
  std::optional<VisitIdentity> identity;
  if (auto loaded = load_identity(settings, bootstrap, findings)) {
    identity = std::move(loaded.value());
  } else if (settings.passphrase_credential.empty()) {
    findings.push_back({"identity", false, loaded.error().message});
  } else {
    // A systemd credential exists only inside the service, so the agent may well be able to read it.
    findings.push_back(CheckResult::warning("identity", loaded.error().message));
  }
  Subject self{.directory = settings.dir, .name = {}};
  if (identity) {
    self.name = identity->bundle.credential.credential.name;
    self.id = identity->bundle.credential.credential.id;
    self.has_shared_secret = identity->bundle.credential.credential.has_role(kSharedSecretRole);
  }
  boost::asio::io_context loop;
  OwnSockets sockets;
  findings.push_back(look_at_port(loop, settings, sockets));
  const std::vector<HostPort> seeds = seeds_to_test(settings, identity, findings);

  SeedVisits visits(loop, sockets.udp, std::move(identity), settings.config.stream_deadline);
  std::vector<SeedReport> reports;
  std::ranges::transform(seeds, std::back_inserter(reports), [&](const HostPort& seed) { return visits.visit(seed); });
  const std::vector<Endpoint> advertised = look_at_advertised(settings, sockets.bound, reports, findings);
  for (const SeedReport& report : reports) {
    // Hosts often share one list of seeds.
    if (seeds.size() > 1 && std::ranges::count(advertised, report.at) > 0) {
      findings.push_back({"seed", true, report.name + " is this node itself"});
      continue;
    }
    std::ranges::move(judge_seed(report, self), std::back_inserter(findings));
  }
  findings.push_back(judge_tls(reports, has_hybrid_tls(), openssl_release()));
  if (const auto nat = judge_nat(reports, advertised)) findings.push_back(*nat);
  if (settings.advertise.empty()) return;
  if (const auto doubt = judge_advertise(reports, advertised)) findings.push_back(*doubt);
}

std::vector<CheckResult> examine_node(const AgentSettings& settings, bool bootstrap) {
  const WallTime now = Clock::wall_now();
  std::vector<CheckResult> findings;
  if (settings.dir.empty()) {
    findings.push_back({"settings", false, "--dir is not given"});
  } else if (const EnrolmentOptions invited = enrolment_options(settings, bootstrap); needs_admission(invited)) {
    if (holds_identity(settings.dir)) findings.push_back(look_at_directory(settings));  // otherwise the agent makes it
    findings.push_back(look_at_invitation(invited));
  } else {
    findings.push_back(look_at_directory(settings));
    findings.push_back(look_at_credential(settings, now));
  }
  if (const auto place = check_place(settings.dir); !place && !settings.dir.empty()) {
    findings.push_back({"directory", false, place.error().message});
  }
  findings.push_back(look_at_clock(now));
  findings.push_back(look_at_limits());
  look_at_network(settings, bootstrap, findings);
  return findings;
}

Fallible<int> examine(const DoctorOptions& o) {
  const auto loaded = load_agent(o.flags);
  if (!loaded) return report_all(loaded.error());
  const AgentSettings& settings = loaded.value().settings;
  std::vector<CheckResult> findings;
  if (settings.pools.empty()) findings = examine_node(settings, o.flags.bootstrap);
  for (const AgentSettings& pool : settings.pools) {
    const bool is_chosen = o.flags.pools.empty() || std::ranges::count(o.flags.pools, pool.pool) > 0;
    for (CheckResult& finding : examine_node(pool, o.flags.bootstrap && is_chosen)) {
      finding.text.insert(0, "pool " + pool.pool + ": ");
      findings.push_back(std::move(finding));
    }
  }
  const int printed = print_answer(o.json, findings_text(findings), findings_json(findings));
  return is_all_well(findings) ? printed : 1;
}

}  // namespace

void add_doctor_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("doctor", "Check that this node can start and join; exit 1 if it cannot");
  auto o = std::make_shared<DoctorOptions>();
  add_path(c, "--config", o->flags.config, "The agent's configuration file");
  add_agent_flags(c, o->flags);
  c->footer(
      "Give the flags that you will start the agent with. Tests TCP, UDP, NAT and the MTU against each seed, with this "
      "node's credential. Nothing is changed, and the node does not join. A warning does not change the exit code.");
  run_with(c, o, chosen, examine);
}

}  // namespace quorumor
