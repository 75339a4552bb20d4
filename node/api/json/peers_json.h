// What each member uses of this node (membership/parts/budgets.h): the answer to GET /v1/peers.
#pragma once

#include "membership/parts/stats.h"

#include <boost/json/array.hpp>

#include <string>

namespace quorumor {

// {"peers": [{"name", "id", "used", "refused", "share", "channels": {"frames": {"used", "refused", "share"}, ...}}]}.
// `used` and `refused` count since this process knows the member; `share` is how much of a burst is used up now, 0
// to 1. The sums at the top are over all channels: frames used, the refusals of all, the greatest share. Channels that
// the member has not used are left out. Those that were refused most come first.
class PeersJson {
 public:
  void add(const PeerView& peer);
  std::string finish() &&;

 private:
  struct Row {
    std::uint64_t refused = 0;
    double share = 0;
    boost::json::value json;
  };
  std::vector<Row> rows_;
};

}  // namespace quorumor
