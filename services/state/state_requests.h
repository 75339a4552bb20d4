// This node's open requests for states, and the reassembly of their answers from the messages of the stream channel
// (state_wire.h). Nothing is read from a member that was not asked. state_server.h is the other end.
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
  static constexpr Duration kIdleTimeout = 30s;  // for the next message of an answer

  enum class Sent : std::uint8_t { yes, busy, failed };
  // What one message of an answer has completed: nothing yet, one state, or the whole answer. Only a `state` has the
  // other fields.
  struct Step {
    enum class Kind : std::uint8_t { nothing, state, end } kind = Kind::nothing;
    StateHead head{};  // decoded from `record`; its signature is not verified yet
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
  struct OpenRequest {
    Instant expires_at{};  // from then on, a new request may replace this one
    std::optional<NodeId> last_owner{};
    Step state{};                   // the state that is being reassembled
    std::size_t missing_bytes = 0;  // how much of its delta is still to come
  };

  bool begin_state(OpenRequest& open, const StateMessage& message) const;

  Needs<ReadsClock, ReadsConfig, UsesServices> s_;
  std::map<NodeId, OpenRequest> open_;
};

}  // namespace quorumor
