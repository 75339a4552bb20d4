// A complete cluster on this machine, for experiments: an authority, and agents as child processes on loopback. The
// agents always end with the parent process, however it ends.
#pragma once

#include "pki/authority_directory.h"

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr int kDevNodesMax = 50;

class DevCluster {
 public:
  struct Node {
    std::string name;  // n1, n2, ...
    std::filesystem::path directory;
    pid_t pid = -1;
  };
  struct Ended {
    std::string name;
    std::string how;  // "exit code 1", "signal 9"
    std::filesystem::path log;
  };

  // Creates the authority and `nodes` node directories under `directory`, or uses those from an earlier run; issues
  // every credential anew.
  static Fallible<DevCluster> prepare(const std::filesystem::path& directory, int nodes);
  DevCluster(DevCluster&& other) noexcept = default;
  ~DevCluster();  // kills agents that are still running

  const std::vector<Node>& nodes() const noexcept { return nodes_; }
  // Starts this same program as `agent` on a free loopback port; the first node bootstraps if there is no `seed`.
  Fallible<void> start(std::size_t node, const std::optional<std::string>& seed, const std::string& preset,
                       bool views = false);
  // Agents that have ended on their own since the last call.
  std::vector<Ended> reap();
  // Asks the agents to leave, shortly afterwards tells them to end, and shortly after that kills them.
  void stop();

 private:
  explicit DevCluster(std::vector<Node> nodes) : nodes_(std::move(nodes)) {}
  void signal_all(int signal) const;
  bool wait_all(std::chrono::milliseconds patience);

  std::vector<Node> nodes_;
};

}  // namespace quorumor
