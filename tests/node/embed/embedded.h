// Two embedded nodes on this machine, and what they have said.
#pragma once

#include "quorumor/node.h"

#include "node/io/helpers.h"

#include <condition_variable>
#include <mutex>
#include <thread>

namespace quorumor::test {

// Notices as they come, and a way to wait for one.
class NoticeLog {
 public:
  void add(const Notice& notice) {
    const std::lock_guard lock{mutex_};
    notices_.push_back(notice);
    changed_.notify_all();
  }
  bool wait_for(const std::string& kind, const std::string& member = {}) {
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, kPatience, [&] {
      for (const Notice& n : notices_) {
        if (n.kind == kind && (member.empty() || n.member == member)) return true;
      }
      return false;
    });
  }
  std::size_t size() {
    const std::lock_guard lock{mutex_};
    return notices_.size();
  }
  std::vector<Notice> of(const std::string& kind) {
    const std::lock_guard lock{mutex_};
    std::vector<Notice> out;
    std::copy_if(notices_.begin(), notices_.end(), std::back_inserter(out),
                 [&](const Notice& n) { return n.kind == kind; });
    return out;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Notice> notices_;
};

// Probes are fast, but a node that stalls for a second is not declared dead.
inline void use_test_timing(NodeOptions& options) {
  options.preset = NodeOptions::Preset::local;
  options.settings["suspicion_mult"] = "15";
}

struct Embedded {
  TemporaryFolder folder;
  NoticeLog log_a;
  NoticeLog log_b;

  std::unique_ptr<Node> start_first(Callbacks callbacks, bool admin_socket = false) {
    NodeOptions options;
    options.directory = make_node(folder, "n1", 1, {"keymaster"}).string();
    options.bind = {"127.0.0.1:0"};
    options.bootstrap = true;
    use_test_timing(options);
    options.admin_socket = admin_socket;
    return Node::start(options, std::move(callbacks));
  }
  std::unique_ptr<Node> start_second(const Node& first, Callbacks callbacks) {
    NodeOptions options;
    options.directory = make_node(folder, "n2", 2).string();
    options.bind = {"127.0.0.1:0"};
    options.join = first.endpoints();
    use_test_timing(options);
    return Node::start(options, std::move(callbacks));
  }
  // Of the first node, in the zone "renewed".
  void install_newer_credential() const {
    const StateDirectory directory = StateDirectory::open(folder.path() / "n1").value();
    Bundle bundle = directory.bundle().value().value();
    Credential next = bundle.credential.credential;
    next.serial = Serial{2};
    next.zone = "renewed";
    bundle.credential = issue_credential(test_authority(), bundle.cluster(), std::move(next));
    REQUIRE(directory.install_bundle(bundle).has_value());
  }
  static Callbacks into(NoticeLog& log) {
    return Callbacks{[&log](const Notice& n) { log.add(n); }};
  }
};

// What no notice tells of: asks again until it is so.
inline bool holds_soon(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= end) return false;
    std::this_thread::yield();
  }
  return true;
}

}  // namespace quorumor::test
