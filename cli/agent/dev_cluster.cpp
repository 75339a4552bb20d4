#include "cli/agent/dev_cluster.h"

#include "agent/federation_settings.h"
#include "agent/variables.h"
#include "defense/quorum/committee.h"
#include "node/io/store/state_directory.h"
#include "pki/files/system_rng.h"
#include "pki/times.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>

namespace quorumor {
namespace {

constexpr const char* kLabel = "dev";
constexpr std::chrono::hours kValidity{24 * 30};
constexpr std::chrono::milliseconds kGrace{1500};
constexpr std::chrono::milliseconds kPoll{20};

Fallible<AuthorityDirectory> open_authority(const std::filesystem::path& path, const std::string& label, Rng& rng) {
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) return AuthorityDirectory::open(path);
  return AuthorityDirectory::create(path, label, std::nullopt, rng);
}

Fallible<StateDirectory> open_node(const std::filesystem::path& path, Rng& rng) {
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) return StateDirectory::open(path);
  return StateDirectory::create(path, rng);
}

Fallible<void> prepare_node(const DevCluster::Node& node, bool keymaster, const AuthorityDirectory& authority,
                            const SigningKey& key, Rng& rng) {
  BOOST_OUTCOME_TRY(const auto state, open_node(node.directory, rng));
  BOOST_OUTCOME_TRY(const auto identity, state.identity());
  Admission admission;
  admission.key = identity.public_key();
  if (keymaster) admission.draw_tip = DrawChain(identity).tip();
  admission.name = node.name;
  admission.zone = node.site;
  admission.roles.emplace();
  if (keymaster) admission.roles->emplace_back(kKeymasterRole);
  admission.roles->emplace_back(kOpsRole);
  const WallTime now = wall_now();
  admission.not_after = wall_from_seconds(unix_seconds(now) + std::chrono::seconds(kValidity).count());
  BOOST_OUTCOME_TRY(const auto bundle, authority.admit(admission, key, now, rng));
  return state.install_bundle(bundle);
}

// In the child, between fork and exec: only what is safe there. Never returns.
[[noreturn]] void become_agent(char* const* arguments, int log, pid_t parent) {
  // The terminal's Ctrl-C is for the parent, which then ends its agents in order.
  setpgid(0, 0);
  // If the parent dies, even by SIGKILL, the kernel kills its agents. It may have died before this line.
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(127);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(log, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0) {
    _exit(127);
  }
  execv("/proc/self/exe", arguments);
  _exit(127);
}

std::string describe_status(int status) {
  if (WIFSIGNALED(status)) return "signal " + std::to_string(WTERMSIG(status));
  return "exit code " + std::to_string(WEXITSTATUS(status));
}

Fallible<void> make_home(const std::filesystem::path& directory) {
  std::error_code ignored;
  if (holds_identity(directory) || std::filesystem::exists(directory / "ledger", ignored)) {
    return fail(directory.string() +
                " belongs to a node or an authority; give --dir a directory for the whole cluster");
  }
  return make_private_directory(directory);
}

// The first member is the keymaster.
Fallible<AcceptSetting> prepare_pool(const std::filesystem::path& authority_directory, const std::string& label,
                                     const std::vector<DevCluster::Node>& members) {
  SystemRng rng;
  BOOST_OUTCOME_TRY(const auto authority, open_authority(authority_directory, label, rng));
  BOOST_OUTCOME_TRY(const auto key, authority.key(std::nullopt));
  for (const DevCluster::Node& node : members) {
    BOOST_OUTCOME_TRYV(prepare_node(node, &node == &members.front(), authority, key, rng));
  }
  return AcceptSetting{label, authority.label(), authority.root(),
                       tolerated_liars(members.size(), ClusterParameters{}.beta_ppm)};
}

std::string pool_table(const std::string& name, const std::filesystem::path& directory, const std::string& seed) {
  return "\n[[pool]]\nname = " + toml_quote(name) + "\ndir = " + toml_quote(directory.string()) +
         "\nbind = \"127.0.0.1:0\"\n" + (seed.empty() ? "" : "join = " + toml_quote(seed) + "\n");
}

}  // namespace

Fallible<DevCluster> DevCluster::prepare(const std::filesystem::path& directory, int nodes) {
  BOOST_OUTCOME_TRYV(make_home(directory));
  std::vector<Node> made;
  for (int i = 1; i <= nodes; ++i) {
    const std::string name = "n" + std::to_string(i);
    made.push_back({name, directory / name});
  }
  BOOST_OUTCOME_TRYV(prepare_pool(directory / "authority", kLabel, made));
  return DevCluster(std::move(made));
}

Fallible<DevCluster> DevCluster::prepare_sites(const std::filesystem::path& directory, int sites, int nodes) {
  BOOST_OUTCOME_TRYV(make_home(directory));
  DevCluster out{std::vector<Node>{}};
  std::vector<Node> gateways;
  AgentSettings common;
  for (int number = 1; number <= sites; ++number) {
    const std::string site = "dc" + std::to_string(number);
    std::vector<Node> members;
    for (int i = 1; i <= nodes; ++i) {
      const std::string name = site + "-n" + std::to_string(i);
      members.push_back({.name = name, .directory = directory / name, .site = site});
      if (i > kDevGateways) continue;
      members.back().wan_directory = directory / (name + "-wan");
      gateways.push_back({.name = name, .directory = members.back().wan_directory, .site = site});
    }
    BOOST_OUTCOME_TRY(auto pool, prepare_pool(directory / ("authority-" + site), site, members));
    common.accepted.push_back(std::move(pool));
    out.nodes_.insert(out.nodes_.end(), members.begin(), members.end());
  }
  BOOST_OUTCOME_TRY(auto wan, prepare_pool(directory / "authority-wan", kDevWan, gateways));
  common.accepted.push_back(std::move(wan));
  // A forwarded event runs a handler only under a rule that names its pool.
  std::vector<std::string> senders;
  for (const AcceptSetting& pool : common.accepted) senders.push_back(pool.name + "/role:ops");
  out.accepted_ =
      federation_text(common) + "\n[[allow]]\non = [\"user\", \"query\"]\nfrom = " + toml_array(senders) + "\n";
  return out;
}

Fallible<std::vector<std::string>> DevCluster::site_words(const Node& node, const Launch& launch) const {
  const bool is_gateway = !node.wan_directory.empty();
  std::string text =
      "preset = " + toml_quote(launch.preset) + "\n" + pool_table(node.site, node.directory, launch.seed);
  if (is_gateway) {
    AgentSettings gateway;
    gateway.forwards = {{node.site, kDevWan, {"*"}, {"*"}}, {kDevWan, node.site, {"*"}, {"*"}}};
    text += pool_table(kDevWan, node.wan_directory, launch.wan_seed) + federation_text(gateway);
  }
  text += accepted_;
  const std::string file = node.directory.string() + ".toml";
  BOOST_OUTCOME_TRYV(write_file_atomically(file, as_bytes(text), Privacy::open));
  std::vector<std::string> out{"--config", file};
  if (launch.seed.empty()) out.insert(out.end(), {"--pool", node.site});
  if (is_gateway && launch.wan_seed.empty()) out.insert(out.end(), {"--pool", kDevWan});
  return out;
}

DevCluster::~DevCluster() {
  signal_all(SIGKILL);
  wait_all(kGrace);
}

Fallible<void> DevCluster::start(std::size_t index, const Launch& launch) {
  unset_setting_variables();  // they describe this machine's real agent: its seeds, ports and passphrase
  Node& node = nodes_[index];
  std::vector<std::string> words = {"--dir",      node.directory.string(), "--bind", "127.0.0.1:0", "--preset",
                                    launch.preset};
  if (!launch.seed.empty()) words.insert(words.end(), {"--join", launch.seed});
  if (!launch.config.empty()) words.insert(words.end(), {"--config", launch.config});
  if (!node.site.empty()) {
    BOOST_OUTCOME_TRY(words, site_words(node, launch));
  }
  words.insert(words.begin(), {"quorumor", "agent"});
  if (launch.seed.empty()) words.emplace_back("--bootstrap");
  if (launch.seed.empty() && launch.views) words.emplace_back("--views");
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);

  const auto log_path = node.directory / "agent.log";
  const int log = open(log_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (log < 0) return fail(log_path.string() + ": cannot be written: " + std::strerror(errno));
  const pid_t parent = getpid();
  const pid_t pid = fork();
  if (pid == 0) become_agent(arguments.data(), log, parent);
  close(log);
  if (pid < 0) return fail(std::string("cannot start a process: ") + std::strerror(errno));
  node.pid = pid;
  return success();
}

std::vector<DevCluster::Ended> DevCluster::reap() {
  std::vector<Ended> out;
  for (Node& node : nodes_) {
    int status = 0;
    if (node.pid < 0 || waitpid(node.pid, &status, WNOHANG) != node.pid) continue;
    node.pid = -1;
    out.push_back({node.name, describe_status(status), node.directory / "agent.log"});
  }
  return out;
}

void DevCluster::signal_all(int signal) const {
  for (const Node& node : nodes_) {
    if (node.pid > 0) kill(node.pid, signal);
  }
}

bool DevCluster::wait_all(std::chrono::milliseconds patience) {
  for (auto left = patience; left.count() > 0; left -= kPoll) {
    reap();
    bool running = false;
    for (const Node& node : nodes_) running = running || node.pid > 0;
    if (!running) return true;
    const timespec pause{0, std::chrono::nanoseconds(kPoll).count()};
    nanosleep(&pause, nullptr);
  }
  return false;
}

void DevCluster::stop() {
  for (const int signal : {SIGTERM, SIGTERM, SIGKILL}) {
    signal_all(signal);
    if (wait_all(kGrace)) return;
  }
}

}  // namespace quorumor
