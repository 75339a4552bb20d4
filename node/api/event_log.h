// How a node reports changes: a ring of JSON lines for readers of /v1/events, and one sentence per change for a log.
#pragma once

#include "base/wording.h"
#include "node/api/json/objects.h"
#include "node/api/log_ring.h"
#include "node/io/runtime/event_name.h"

#include <string>

namespace quorumor {

// One line, without the newline.
std::string event_json(std::uint64_t sequence, WallTime at, const Report& event);

// " in pool east via gw1 for zone a", without the parts that are empty.
std::string route_text(const std::string& origin_pool, const std::string& gateway, const std::string& zone);

class EventRing final : public LineRing {
 public:
  static constexpr std::size_t kBurst = 20'000;  // kBurstTime at the highest event rate

  using LineRing::LineRing;
  // Returns the event's sequence number.
  std::uint64_t add(WallTime at, const Report& event) { return put(at, event_json(newest() + 1, at, event)); }
};

struct Sentence {
  LogLevel level = LogLevel::info;
  std::string text;
};
struct Subject {
  std::string directory;  // NODEDIR
  std::string name;       // this node's name
  bool has_shared_secret = false;
  FrontEnd front_end = FrontEnd::agent;
  NodeId id{};
};
// For people: what happened, why, and what to do about it, if anything.
Sentence describe(const Report& event, const Subject& self);
// "credential expired; ask your authority to renew it: ..."
std::string describe(Refusal refusal, const Subject& self);
inline constexpr const char* kTryingAgain = "; trying again";  // ends the texts of refusals that may pass
// Why this node refused a seed, and what to do there. `clocks` is added where time is the reason.
std::string fault_of_seed(Refusal refusal, const std::string& clocks);
// The command that renews this node's credential.
std::string renewal_advice(const Subject& self);

}  // namespace quorumor
