#include "cli/agent/dev_cluster.h"
#include "cli/client/asking.h"
#include "cli/cluster/members_view.h"
#include "cli/common/answer.h"
#include "cli/common/commands.h"
#include "cli/common/path_option.h"
#include "cli/common/run_with.h"
#include "cli/dashboard/server.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <map>
#include <memory>

namespace quorumor {
namespace {

constexpr std::chrono::milliseconds kTick{400};
constexpr std::chrono::milliseconds kFirstTick{50};
constexpr int kFirstTries = 200;  // 10 s for the first agent to listen

struct DevOptions {
  int nodes = 3;
  int sites = 0;
  std::string dir, config;
  std::string preset = "local";
  bool views = false;
  bool dashboard = false;
};

// Ctrl-C, SIGTERM or a closed terminal, waited for instead of handled: no code runs in a handler.
class Interrupt {
 public:
  Interrupt() {
    sigemptyset(&set_);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&set_, signal);
    sigprocmask(SIG_BLOCK, &set_, &before_);
  }
  ~Interrupt() { sigprocmask(SIG_SETMASK, &before_, nullptr); }
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;

  // True if one came within `time`.
  bool wait(std::chrono::milliseconds time) const {
    const timespec timeout{static_cast<time_t>(time.count() / 1000),
                           static_cast<long>(std::chrono::nanoseconds(time % 1000).count())};
    return sigtimedwait(&set_, nullptr, &timeout) > 0;
  }

 private:
  sigset_t set_{};
  sigset_t before_{};
};

// A directory of our own under /tmp, gone with us; or the user's, which stays.
class Home {
 public:
  static Fallible<std::unique_ptr<Home>> make(const std::string& given) {
    if (!given.empty()) {
      std::error_code error;
      auto path = std::filesystem::absolute(given, error);
      if (error) return fail(given + ": " + error.message());
      return std::unique_ptr<Home>(new Home(std::move(path), false));
    }
    char name[] = "/tmp/quorumor-dev-XXXXXX";
    if (mkdtemp(name) == nullptr) return fail(std::string("cannot make a directory in /tmp: ") + std::strerror(errno));
    return std::unique_ptr<Home>(new Home(name, true));
  }
  ~Home() {
    std::error_code ignored;
    if (temporary_) std::filesystem::remove_all(path_, ignored);
  }
  Home(const Home&) = delete;
  Home& operator=(const Home&) = delete;
  const std::filesystem::path& path() const noexcept { return path_; }
  bool is_temporary() const noexcept { return temporary_; }

 private:
  Home(std::filesystem::path path, bool temporary) : path_(std::move(path)), temporary_(temporary) {}
  std::filesystem::path path_;
  bool temporary_;
};

void say(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fflush(stdout);
}

std::string last_line(const std::filesystem::path& log) {
  const auto bytes = read_file(log, 16 * 1024 * 1024, Privacy::open);
  if (!bytes || !bytes.value()) return "";
  std::string text(as_text(*bytes.value()));
  while (!text.empty() && text.back() == '\n') text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

// True if any ended.
bool tell_ended(DevCluster& cluster) {
  const auto ended = cluster.reap();
  for (const DevCluster::Ended& e : ended) {
    say(e.name + " ended (" + e.how + "); " + e.log.string() + ": " + last_line(e.log) + "\n");
  }
  return !ended.empty();
}

std::string first_listening(const std::filesystem::path& node) {
  const auto status = ask_status(node);
  return status && !status.value().listening.empty() ? status.value().listening.front() : "";
}

// Nothing: interrupted.
Fallible<std::optional<std::string>> wait_for_first(DevCluster& cluster, const DevCluster::Node& node,
                                                    const Interrupt& interrupt) {
  for (int i = 0; i < kFirstTries; ++i) {
    if (interrupt.wait(kFirstTick)) return std::optional<std::string>();
    const std::string address = first_listening(node.directory);
    if (!address.empty()) return std::optional<std::string>(address);
    if (tell_ended(cluster)) break;
  }
  return fail("the first agent does not run; see " + (node.directory / "agent.log").string());
}

// What of the table counts as a change: names and states, not ages.
std::string shape_of(const api::Members& members) {
  std::string out;
  for (const api::Member& member : members) out += member.name + " " + member.state + " ";
  return out;
}

void tell_commands(const DevCluster& cluster) {
  const auto& nodes = cluster.nodes();
  const std::string dir = shell_word(nodes.front().directory);
  std::string out = "\nAll " + std::to_string(nodes.size()) +
                    " are alive. In another terminal:\n  quorumor members --dir " + dir +
                    "\n  quorumor status  --dir " + dir + "\n  quorumor events  --dir " + dir + "\n";
  const DevCluster::Node& last = nodes.back();
  if (nodes.size() > 1) {
    out += "  kill -9 " + std::to_string(last.pid) + "        (" + last.name + "; see the others notice)\n" +
           "  quorumor why " + last.name + "  --dir " + dir + "\n  quorumor leave   --dir " +
           shell_word(last.directory) + "\n";
  }
  say(out +
      "Ctrl-C stops them all.\n"
      "\n");
}

void tell_site_commands(const DevCluster& cluster) {
  const auto& nodes = cluster.nodes();
  const std::string first = shell_word(nodes.front().directory), last = shell_word(nodes.back().directory);
  say("\nAll " + std::to_string(nodes.size()) + " are alive. Each agent's file is beside its directory. " +
      "In another terminal:\n  quorumor sites   --dir " + last + "\n  quorumor members --dir " + first +
      " --pool wan\n  quorumor events  --dir " + last + "\n  quorumor event deploy v2 --dir " + first + "\n  kill -9 " +
      std::to_string(nodes.front().pid) + "        (the gateway " + nodes.front().name +
      ")\nCtrl-C stops them all.\n\n");
}

struct WatchedPool {
  std::size_t size = 0;
  std::filesystem::path viewer;  // the directory of its first running agent
};

// By name, which is empty without sites.
std::map<std::string, WatchedPool> pools_of(const DevCluster& cluster) {
  std::map<std::string, WatchedPool> out;
  for (const DevCluster::Node& node : cluster.nodes()) {
    const auto add = [&node](WatchedPool& pool, const std::filesystem::path& directory) {
      ++pool.size;
      if (pool.viewer.empty() && node.pid > 0) pool.viewer = directory;
    };
    add(out[node.site], node.directory);
    if (!node.wan_directory.empty()) add(out[kDevWan], node.wan_directory);
  }
  return out;
}

// Prints the pool's table unless it has the shape `shown`. Returns true if all its members are alive.
bool show_pool(const std::string& name, const WatchedPool& pool, std::string& shown) {
  if (pool.viewer.empty()) return false;
  const auto members = ask_members(pool.viewer);
  if (!members) return false;  // it is just ending: the next round sees that
  const std::string shape = shape_of(members.value());
  if (std::exchange(shown, shape) != shape) {
    say((name.empty() ? "" : "Pool " + name + "\n") + members_text(members.value()) + "\n");
  }
  MemberFilter is_alive;
  is_alive.state = "alive";
  return filter_members(members.value(), is_alive).size() == pool.size;
}

// Prints each pool's table whenever it changes, until interrupted or until all agents have ended. The dashboard, if
// there is one, shows the first agent that still runs.
Fallible<int> watch(DevCluster& cluster, const Interrupt& interrupt, dashboard::Server* page) {
  std::map<std::string, std::string> shown;
  bool told = false;
  while (!interrupt.wait(kTick)) {
    tell_ended(cluster);
    const auto& nodes = cluster.nodes();
    const auto first = std::find_if(nodes.begin(), nodes.end(), [](const auto& node) { return node.pid > 0; });
    if (first == nodes.end()) return report(fail("all agents have ended"));
    if (page != nullptr) {
      BOOST_OUTCOME_TRYV(page->show(first->directory));
    }
    bool all_alive = true;
    for (const auto& [name, pool] : pools_of(cluster)) all_alive = show_pool(name, pool, shown[name]) && all_alive;
    if (!all_alive || std::exchange(told, true)) continue;
    nodes.front().site.empty() ? tell_commands(cluster) : tell_site_commands(cluster);
    if (page != nullptr) say("Open " + page->url() + " in a browser.\n\n");
  }
  return 0;
}

// The first agent of each pool bootstraps it, and is the seed of the others. False: interrupted.
Fallible<bool> start_agents(DevCluster& cluster, const DevOptions& o, const Interrupt& interrupt) {
  DevCluster::Launch launch{o.preset, o.config, o.views};
  for (std::size_t i = 0; i < cluster.nodes().size(); ++i) {
    const DevCluster::Node& node = cluster.nodes()[i];
    if (i > 0 && node.site != cluster.nodes()[i - 1].site) launch.seed.clear();
    BOOST_OUTCOME_TRYV(cluster.start(i, launch));
    if (!launch.seed.empty()) continue;
    BOOST_OUTCOME_TRY(const auto seed, wait_for_first(cluster, node, interrupt));
    if (!seed) return false;
    launch.seed = *seed;
    if (i > 0 || node.wan_directory.empty()) continue;
    launch.wan_seed = first_listening(node.wan_directory);
    if (launch.wan_seed.empty())
      return fail("the first gateway has ended; see " + (node.directory / "agent.log").string());
  }
  return true;
}

Fallible<int> dev(const DevOptions& o) {
  const int agents = o.nodes * std::max(o.sites, 1);
  if (agents > kDevNodesMax) {
    return misuse("--sites times --nodes is " + std::to_string(agents) + " agents; at most 50 run on one machine");
  }
  const Interrupt interrupt;
  BOOST_OUTCOME_TRY(const auto home, Home::make(o.dir));
  BOOST_OUTCOME_TRY(auto cluster, o.sites == 0 ? DevCluster::prepare(home->path(), o.nodes)
                                               : DevCluster::prepare_sites(home->path(), o.sites, o.nodes));
  say("Starting " + std::to_string(agents) + (agents == 1 ? " agent" : " agents") + " in " + home->path().string() +
      (home->is_temporary() ? " (removed at the end)\n" : " (kept)\n"));
  BOOST_OUTCOME_TRY(const bool has_started, start_agents(cluster, o, interrupt));
  if (!has_started) return 0;
  std::unique_ptr<dashboard::Server> page;
  if (o.dashboard) {
    BOOST_OUTCOME_TRY(page, dashboard::Server::start({}, cluster.nodes().front().directory));
    say("Dashboard: " + page->url() + "\n");
  }
  Fallible<int> code = watch(cluster, interrupt, page.get());
  say("Ending the agents.\n");
  cluster.stop();
  return code;
}

}  // namespace

void add_dev_command(CLI::App& app, Chosen& chosen) {
  auto* c = app.add_subcommand("dev", "Run a test cluster on this machine until Ctrl-C");
  auto o = std::make_shared<DevOptions>();
  c->add_option("--nodes", o->nodes, "Number of agents, 1 to 50; with --sites, in each site")
      ->capture_default_str()
      ->check(CLI::Range(1, kDevNodesMax));
  c->add_option("--sites", o->sites,
                "Run this many sites, 1 to 8: a pool for each, and a WAN pool of two gateways a site")
      ->check(CLI::Range(1, kDevSitesMax));
  add_path(c, "--dir", o->dir, "Directory for the cluster's files (default: a temporary one)");
  add_path(c, "--config", o->config, "A configuration file for every agent, such as one with handlers")
      ->check(CLI::ExistingFile)
      ->excludes("--sites");
  c->add_option("--preset", o->preset, "Timing: lan, wan or local")
      ->capture_default_str()
      ->check(CLI::IsMember({"lan", "wan", "local"}));
  c->add_flag("--views", o->views, "Start the cluster with agreed views");
  c->add_flag("--dashboard", o->dashboard, "Also serve a web page about the cluster, and print its address");
  run_with(c, o, chosen, dev);
}

}  // namespace quorumor
