// This node's open requests for states, and the reassembly of their answers. Nothing is read from a member that was not
// asked.
//
// Bound: one request and one delta for each channel connection. Owners must ascend within an answer, so a request
// causes at most one signature check for each member.
#pragma once

#include "services/state/state_limits.h"
#include "services/state/state_wire.h"

#include <map>

namespace quorumor {

class StateRequests {
 public:
  static constexpr Duration kPatience = 30s;  // for the next message of an answer

  enum class Sent : std::uint8_t { yes, busy, failed };
  struct Step {
    enum class Kind : std::uint8_t { nothing, state, end } kind = Kind::nothing;
    StateHead head{};  // state: not verified
    ByteVector record{};
    ByteVector delta{};
  };

  explicit StateRequests(const ServiceHost& host) : s_(host) {}

  // `busy`: the member is still answering another request.
  Sent send(const Member& peer, StateBuckets::Set buckets, std::vector<StateHolding> holdings);
  // Takes a message of an answer. One that breaks the rules ends the request.
  Step on_answer(const NodeId& peer, const StateMessage& message);
  void close(const NodeId& peer) { open_.erase(peer); }

 private:
  struct Open {
    Instant until{};
    std::optional<NodeId> last_owner{};
    Step state{};  // its kind is `state` while a delta is incomplete
    std::size_t missing = 0;
  };

  bool begin(Open& open, const StateMessage& message) const;

  Needs<ReadsClock, ReadsConfig, UsesServices> s_;
  std::map<NodeId, Open> open_;
};

}  // namespace quorumor
