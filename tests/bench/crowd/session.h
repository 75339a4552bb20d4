// A player's side of one stream that the agent has dialled: a join, a sync or a probe (docs/protocol/gossip.md). A
// connection for channels is accepted, and its frames are ignored.
#pragma once

#include "bench/crowd/crowd.h"
#include "services/sync/reconciliation.h"

#include <optional>
#include <vector>

namespace quorumor::crowd {

class Session {
 public:
  Session(Crowd& crowd, Player& player, const ByteArray<32>& exporter)
      : crowd_(crowd), player_(player), exporter_(exporter) {}

  // False if the stream must close.
  bool on_data(Bytes data);
  // The next bytes to send; empty during the agent's turn.
  ByteVector next_chunk();
  bool is_lasting() const noexcept { return is_lasting_; }

 private:
  bool on_frame(Bytes frame);
  bool on_hello(Bytes frame);
  void append_ring();
  void append_rumors();
  void end_turn();

  Crowd& crowd_;
  Player& player_;
  ByteArray<32> exporter_;
  StreamReader reader_{limits::kStreamMessage};
  ByteVector out_;
  std::optional<Reconciliation> differences_;  // empty in a join
  std::vector<std::uint64_t> members_;         // prefixes of the ids that are still to be told
  std::size_t accused_told_ = 0;               // of Crowd::vanished
  bool is_open_ = false, is_lasting_ = false, is_telling_ = false;
  bool asks_ = false;             // this turn needs an answer
  bool agent_describes_ = false;  // in its present turn
  bool is_agent_told_ = false;
};

}  // namespace quorumor::crowd
