// Counts the answers from other pools to one query. The asker does not know their members, so each gateway of such a
// pool sends a roster of the members that are asked. The query waits for the roster of every gateway that it knows,
// so one lying gateway cannot end it early.
#pragma once

#include "crypto/identity/cluster.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

class ForeignAnswers {
 public:
  static constexpr std::size_t kMembersMax = 65'536;
  using Gateway = std::pair<std::string, NodeId>;  // its pool's name, and its id there

  // The query stays in this pool.
  ForeignAnswers() = default;
  // The query is forwarded. Without a known gateway, it lasts until its timeout.
  explicit ForeignAnswers(std::set<Gateway> gateways)
      : awaited_(std::move(gateways)), knows_no_gateway_(awaited_.empty()) {}

  void add_roster(const Gateway& from, const std::vector<std::string>& members) {
    awaited_.erase(from);
    pools_heard_.insert(from.first);
    for (const std::string& member : members) {
      if (asked() < kMembersMax && !answered_.contains(key(from.first, member)))
        silent_.insert(key(from.first, member));
    }
  }
  void add_answer(const std::string& pool, const std::string& member) {
    silent_.erase(key(pool, member));
    if (asked() < kMembersMax) answered_.insert(key(pool, member));
  }

  bool is_done() const noexcept { return !knows_no_gateway_ && awaited_.empty() && silent_.empty(); }
  std::size_t asked() const noexcept { return answered_.size() + silent_.size(); }
  const std::set<std::string>& silent() const noexcept { return silent_; }  // each "POOL/MEMBER"
  // The pools of which no awaited gateway has sent a roster, each as "POOL/*".
  std::set<std::string> unheard() const {
    std::set<std::string> out;
    for (const Gateway& gateway : awaited_) {
      if (!pools_heard_.contains(gateway.first)) out.insert(key(gateway.first, "*"));
    }
    return out;
  }

 private:
  static std::string key(const std::string& pool, const std::string& member) { return pool + "/" + member; }

  std::set<Gateway> awaited_;  // gateways that have sent no roster yet
  bool knows_no_gateway_ = false;
  std::set<std::string> answered_, silent_;
  std::set<std::string> pools_heard_;  // pools that have sent a roster; bounded by the accepted pools
};

}  // namespace quorumor
