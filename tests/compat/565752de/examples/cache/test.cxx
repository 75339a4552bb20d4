// Runs five copies of the cache through crashes, a partition and a liar: cache_test [--planted-bug]
#include "cache.h"

#include <quorumor/simulation_asio.h>

#include <iostream>
#include <set>

namespace {

using cache::Cache;
using namespace quorumor::simulation;
using namespace std::chrono_literals;

// A client that knows which values each key may have: the last acknowledged one, or that of a later, failed write.
class Client {
 public:
  explicit Client(Cluster& cluster) : cluster_(cluster) {}

  std::string pick_member() {
    Names running = cluster_.names();
    std::erase_if(running, [&](const std::string& name) { return !cluster_.is_running(name); });
    return running[cluster_.random(running.size())];
  }

  // Reads and writes random keys through random members.
  void work_for(Time duration) {
    for (const Time end = cluster_.elapsed() + duration; cluster_.elapsed() < end; cluster_.run_for(500ms)) {
      const std::string member = pick_member(), key = "key" + std::to_string(cluster_.random(20));
      auto& store = cluster_.program<Cache>(member);
      std::set<std::string>& allowed = allowed_.try_emplace(key, std::set<std::string>{""}).first->second;
      if (cluster_.random(2) == 0) {
        const std::string value = std::to_string(++last_value_);
        if (run_on(cluster_, member, store.put(key, value))) allowed.clear();
        allowed.insert(value);
      } else if (const auto value = run_on(cluster_, member, store.get(key))) {
        if (!allowed.contains(*value)) throw std::runtime_error((member + " has read a stale value of ").append(key));
        ++values_read;
      }
    }
  }

  // Once all five members are in the view, each acknowledged key must be at its owners and nowhere else.
  void check_placement() {
    const auto sees_all = [&](const std::string& name) {
      return cluster_.node(name).owners("", 5).members.size() == 5;
    };
    while (!std::ranges::all_of(cluster_.names(), sees_all)) cluster_.run_for(1s);
    cluster_.run_for(15s);
    for (const auto& [key, allowed] : allowed_) {
      if (allowed.contains("")) continue;
      for (const std::string& name : cluster_.names()) {
        const auto owners = cluster_.node(name).owners(key, Cache::kReplicas).members;
        const bool is_owner = std::ranges::any_of(owners, &quorumor::ViewMemberInfo::self);
        const auto& entries = cluster_.program<Cache>(name).entries();
        if (is_owner != entries.contains(key) || (is_owner && !allowed.contains(entries.at(key).value))) {
          throw std::runtime_error(
              (name + (is_owner ? " owns but lacks the value of " : " has not dropped ")).append(key));
        }
      }
      ++keys_checked;
    }
  }

  std::size_t keys_checked = 0, values_read = 0;

 private:
  Cluster& cluster_;
  std::map<std::string, std::set<std::string>> allowed_;
  int last_value_ = 100'000;  // later values also compare greater as text
};

void test_cache(Cluster& cluster, bool has_planted_bug) {
  for (const char* name : {"n1", "n2", "n3", "n4", "n5"}) {
    cluster.start(name, [=](Process& process) {
      return std::make_unique<Cache>(executor_of(process), quorumor::NodeOptions{}, has_planted_bug);
    });
  }
  Client client(cluster);
  client.check_placement();
  client.work_for(20s);

  for (const Crash kind : {Crash::process, Crash::machine}) {
    const std::string victim = client.pick_member();
    cluster.crash(victim, kind);
    client.work_for(std::chrono::seconds(cluster.random(20)));
    cluster.restart(victim);
    client.work_for(5s);
    client.check_placement();
  }

  cluster.lie(client.pick_member(), "false-accuser", {.rate = 1});
  cluster.partition({client.pick_member()});
  client.work_for(30s);
  cluster.heal();
  client.work_for(10s);
  client.check_placement();
  if (client.keys_checked == 0) throw std::runtime_error("no write has succeeded");
  if (client.values_read == 0) throw std::runtime_error("no read has succeeded");
}

}  // namespace

int main(int argc, char** argv) {
  const bool has_planted_bug = argc == 2 && std::string(argv[1]) == "--planted-bug";
  try {
    if (argc > 1 && !has_planted_bug) throw std::runtime_error("the only option is --planted-bug");
    Time simulated{};
    const auto test = [&](Cluster& cluster) {
      test_cache(cluster, has_planted_bug);
      simulated += cluster.elapsed();
    };
    const auto began = std::chrono::steady_clock::now();
    simulate(test, {.seeds = 5});
    std::cout << "simulated " << simulated / 1s << " s in " << (std::chrono::steady_clock::now() - began) / 1ms
              << " ms\n";
  } catch (const std::exception& error) {
    std::cerr << "cache_test: " << error.what() << '\n';
    return 1;
  }
  return 0;
}
