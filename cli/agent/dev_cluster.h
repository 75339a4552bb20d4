// A complete cluster on this machine, for experiments: an authority, and agents as child processes on loopback. The
// agents always end with the parent process, however it ends.
#pragma once

#include "pki/authority_directory.h"

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr int kDevNodesMax = 50, kDevSitesMax = 8;
inline constexpr int kDevGateways = 2;  // in each site
inline constexpr const char* kDevWan = "wan";

class DevCluster {
 public:
  struct Node {
    std::string name;  // n1, n2, ...
    std::filesystem::path directory;
    pid_t pid = -1;
    std::string site{};                     // dc1, dc2, ...; empty without sites
    std::filesystem::path wan_directory{};  // empty unless it is a gateway
  };
  struct Ended {
    std::string name;
    std::string how;  // "exit code 1", "signal 9"
    std::filesystem::path log;
  };

  // Creates the authority and `nodes` node directories under `directory`, or uses those from an earlier run; issues
  // every credential anew.
  static Fallible<DevCluster> prepare(const std::filesystem::path& directory, int nodes);
  // The same with `nodes` in each site, an authority for each site, and one for the pool of the sites' gateways.
  static Fallible<DevCluster> prepare_sites(const std::filesystem::path& directory, int sites, int nodes);
  DevCluster(DevCluster&& other) noexcept = default;
  ~DevCluster();  // kills agents that are still running

  const std::vector<Node>& nodes() const noexcept { return nodes_; }
  struct Launch {
    std::string preset{}, config{};
    bool views = false;
    std::string seed{}, wan_seed{};  // empty: the node bootstraps that pool
  };
  // Starts this same program as `agent`, on free loopback ports. With sites, it first writes the agent's file.
  Fallible<void> start(std::size_t node, const Launch& launch);
  // Agents that have ended on their own since the last call.
  std::vector<Ended> reap();
  // Asks the agents to leave, shortly afterwards tells them to end, and shortly after that kills them.
  void stop();

 private:
  explicit DevCluster(std::vector<Node> nodes) : nodes_(std::move(nodes)) {}
  void signal_all(int signal) const;
  bool wait_all(std::chrono::milliseconds patience);

  Fallible<std::vector<std::string>> site_words(const Node& node, const Launch& launch) const;

  std::vector<Node> nodes_;
  std::string accepted_;  // an [[accept]] table for each pool
};

}  // namespace quorumor
