// Results of the addresses to join through: which failures are new, and the last failure of each address. Why: seeds
// are tried for ever, so a log of every failure of a seed that is gone would grow without end. No failure here ends the
// agent: a refusal is unauthenticated, and may come from anybody who took over a seed's address.
#pragma once

#include "node/api/json/answers.h"
#include "node/core/core.h"
#include "node/io/dns/seed_resolver.h"

#include <map>

namespace quorumor {

struct MemberAt {
  std::string name;
  bool is_self = false;
};
using MembersAt = std::map<Endpoint, MemberAt>;

// Live members by the addresses that they have proven, or at which they answered this node as a seed. A claim is not
// enough: a liar could claim an honest seed's address, and so hide that this seed does not answer.
MembersAt living_members(const NodeCore& core);

class SeedNews {
 public:
  static constexpr std::size_t kEndpointsMax = 256;  // when full, the first entry is dropped
  // True if this address had another result the last time. Requires: join_refused, seed_refused or join_failed; `text`
  // describes the event for people.
  bool is_news(const Event& event, WallTime at, const std::string& text);
  // An operator has given this address (HOST:PORT) again: its failures so far say nothing of the dials that follow.
  void forget(const std::string& address, const std::vector<SeedResolver::View>& names);
  // The status of each address in `given` (HOST:PORT). `names`: the given addresses that are names, with what they
  // resolve to. `members`: the addresses of live members; once a seed is a member, its earlier failures no longer
  // matter. A name stands for this node only if nothing came of its other addresses.
  std::vector<SeedStatus> status(const std::vector<std::string>& given, const std::vector<SeedResolver::View>& names,
                                 const MembersAt& members) const;

 private:
  struct Last {
    Event::Kind kind;
    Refusal refusal;
    WallTime at;
    std::string text;
  };
  std::map<Endpoint, Last> last_;
};

}  // namespace quorumor
