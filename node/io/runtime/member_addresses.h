// Tells whether an address belongs to a member. This is checked for each connection of a flood, so scanning ten
// thousand members would be too slow: it uses a sorted list, at most kStale old, which is rebuilt only on demand.
#pragma once

#include "base/endpoint.h"
#include "base/time.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace quorumor {

class MemberAddresses {
 public:
  static constexpr Duration kStale = std::chrono::seconds{1};

  // `list` (a callable that returns a vector of Endpoints) is called at most once in kStale. Ports do not matter.
  template <class List>
  bool contains(const Endpoint& address, Instant now, List&& list) {
    if (!made_ || now - *made_ >= kStale) {
      made_ = now;
      sorted_ = list();
      for (Endpoint& e : sorted_) e.port = 0;
      std::sort(sorted_.begin(), sorted_.end());
      sorted_.erase(std::unique(sorted_.begin(), sorted_.end()), sorted_.end());
    }
    Endpoint wanted = address;
    wanted.port = 0;
    return std::binary_search(sorted_.begin(), sorted_.end(), wanted);
  }

 private:
  std::vector<Endpoint> sorted_;  // at most four per member
  std::optional<Instant> made_;
};

}  // namespace quorumor
