// The leases that a program holds, by scope, so that any thread can test one without waiting for the node's thread.
//
// A *holder* is the name under which the program asks the core for a scope's lease.
// A release ends the scope's holder, and the next request takes a new name. So the late answer to a request from before
// the release gives no lease, and a late release cannot end a newer one.
//
// Bound: one entry for each scope that has a lease or an open request, and the ended ones since the last request.
// Thread-safe. All times are on the host's boot clock (Host::boot_time).
#pragma once

#include "base/time.h"
#include "quorumor/node.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace quorumor {

class HeldLeases {
 public:
  struct Holder {
    std::string name{};
    Duration until{};  // guarded by the mutex
    bool is_released = false;
  };

  // The holder for a request. Keep the pointer until the request has ended.
  std::shared_ptr<Holder> holder_for(const AmongOptions& among, Duration now);
  // False if the holder was released meanwhile.
  bool extend(Holder& holder, Duration until);
  Duration until(const AmongOptions& among) const;  // 0 without a lease
  // The name of the holder that has ended, if the scope had one.
  std::optional<std::string> release(const AmongOptions& among);

 private:
  using Scope = std::pair<std::string, std::string>;  // role and zone

  mutable std::mutex mutex_;
  std::map<Scope, std::shared_ptr<Holder>> holders_;
  std::uint64_t holders_made_ = 0;
};

}  // namespace quorumor
