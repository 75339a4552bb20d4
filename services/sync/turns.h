// Defines which side of a session may send what after the hellos (docs/protocol/gossip.md), as a table in turns.cpp. A
// message that the table does not list is out of turn and ends the session, in one place (Sessions::on_frame).
//
//   a sync: client                server         a probe: client                server
//   listening  <-- part --        telling        asking     <-- answer --       answered
//   telling    -- part -->        listening      closing
//   listening  <-- part --        telling
//   ...                           closing
//
// A part is any number of rings, rumors, beliefs and trees, then `done`, which is the other side's turn; or `over`,
// once neither side has anything left to tell or to ask. The server always begins, so a client knows its own past
// before it sends its own claim.
#pragma once

#include "wire/stream.h"

#include <optional>

namespace quorumor {

enum class Turn : std::uint8_t {
  telling,    // this side sends its part, one chunk at a time
  listening,  // the peer sends its part
  asking,     // a probe's client waits for the answer
  answered,   // a probe's server has sent everything; the client closes
  closing     // everything is sent; this side's last bytes may still be in transit
};

enum class Side : std::uint8_t { client, server, probing, probed };

Turn first_turn(Side side) noexcept;
// The turn after the peer has sent this kind of message. Empty: out of turn.
std::optional<Turn> next_turn(Turn turn, StreamKind kind) noexcept;

}  // namespace quorumor
