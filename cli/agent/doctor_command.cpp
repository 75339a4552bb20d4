// `doctor`: what would keep a node from joining, before it tries. Takes the flags of `quorumor agent`, changes nothing,
// and says a line for each thing that it has looked at.
#include "base/duration_text.h"
#include "cli/agent/agent_flags.h"
#include "cli/agent/check_view.h"
#include "cli/agent/settings_report.h"
#include "cli/client/embedded_node.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"
#include "cli/common/table.h"
#include "node/io/clock.h"
#include "node/io/dns/name_lookup.h"
#include "node/io/store/host_port.h"
#include "node/io/store/state_directory.h"
#include "node/io/udp/binding.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <sys/resource.h>
#include <sys/timex.h>

#include <memory>

namespace quorumor {
namespace {

constexpr std::chrono::seconds kSeedPatience{3};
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
  if (is_held(settings.dir)) return {"directory", false, "an agent runs in it already; ask that: quorumor check"};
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
    return {"credential", false, "none; have the authority admit this node, then `quorumor node install`"};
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

CheckResult look_at_port(const AgentSettings& settings) {
  boost::asio::io_context loop;
  const auto bound = bind_all(loop, settings.bind);
  if (!bound) return {"port", false, bound.error().message};
  std::string where;
  for (const Binding& binding : bound.value()) where += (where.empty() ? "" : ", ") + binding.at.to_string();
  return {"port", true, where + " is free, for UDP and TCP"};
}

Fallible<Endpoint> first_address(const HostPort& name) {
  if (is_numeric(name)) {
    BOOST_OUTCOME_TRY(const auto found, resolve(name));
    return found.front();
  }
  boost::asio::io_context loop;
  NameLookup lookup(loop);
  NameLookup::Answer answer = fail("cannot resolve '" + name.host + "': no answer in time");
  lookup.ask(name, [&](const NameLookup::Answer& given) {
    answer = given;
    loop.stop();
  });
  loop.run();
  if (!answer) return answer.error();
  return answer.value().front();
}

// One TCP connection. UDP cannot be tried from outside a cluster: members answer nobody whom they do not know.
CheckResult look_at_seed(const std::string& text) {
  const std::string subject = "seed";
  const auto name = parse_host_port(text, "--join");
  if (!name) return {subject, false, name.error().message};
  const auto found = first_address(name.value());
  if (!found) return {subject, false, found.error().message};
  const Endpoint& at = found.value();
  namespace asio = boost::asio;
  asio::io_context loop;
  asio::ip::tcp::socket socket(loop);
  boost::system::error_code result = asio::error::timed_out;
  const std::string whole = at.to_string();
  const std::size_t colon = whole.rfind(':');
  const std::string host = whole.front() == '[' ? whole.substr(1, colon - 2) : whole.substr(0, colon);
  socket.async_connect({asio::ip::make_address(host), at.port},
                       [&](boost::system::error_code error) { result = error; });
  loop.run_for(kSeedPatience);
  if (!result) return {subject, true, text + " takes TCP connections; UDP must be open too"};
  return {subject, false,
          text + ": " + result.message() + "; check the address, that member and the firewalls between"};
}

Fallible<int> examine(const DoctorOptions& o, const AgentSettings& settings) {
  const WallTime now = Clock::wall_now();
  std::vector<CheckResult> findings;
  if (settings.dir.empty()) {
    findings.push_back({"settings", false, "--dir is not given"});
  } else {
    findings.push_back(look_at_directory(settings));
    findings.push_back(look_at_credential(settings, now));
  }
  findings.push_back(look_at_clock(now));
  findings.push_back(look_at_limits());
  findings.push_back(look_at_port(settings));
  for (const std::string& seed : settings.join) findings.push_back(look_at_seed(seed));
  const int printed = print_answer(o.json, findings_text(findings), findings_json(findings));
  return is_all_well(findings) ? printed : 1;
}

}  // namespace

void add_doctor_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("doctor", "Check that this node can start and join; exit 1 if it cannot");
  auto o = std::make_shared<DoctorOptions>();
  add_path(c, "--config", o->flags.config, "The agent's configuration file");
  add_agent_flags(c, o->flags);
  c->add_flag("--json", o->json, "Print JSON");
  c->footer("Give the flags that you will start the agent with. Nothing is changed.");
  c->callback([o, &chosen] {
    chosen = [o] {
      const auto loaded = load_agent(o->flags);
      if (!loaded) return report_all(loaded.error());
      const Fallible<int> done = examine(*o, loaded.value().settings);
      return done ? done.value() : report(done.error());
    };
  });
}

}  // namespace quorumor
