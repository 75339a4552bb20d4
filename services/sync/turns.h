// Defines which side of a stream may send what, and when (PROTOCOL section 7), as a table in turns.cpp. A message that
// the table does not list is out of turn and ends the session, in one place (Sessions::on_frame), whatever the peer.
//
//   a sync: client                server         a probe: client                server
//   greeting   -- hello -->       greeting       greeting   -- hello -->        greeting
//   listening  <-- hello, part -- telling        asking     <-- hello, answer -- answered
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
  dialling,   // the driver has not connected yet
  greeting,   // waiting for the peer's hello
  dismissed,  // a server has shown this client its revocation; waiting for the refusal
  telling,    // this side sends its part, one chunk at a time
  listening,  // the peer sends its part
  asking,     // a probe's client waits for the answer
  answered,   // a probe's server has sent everything; the client closes
  closing,    // everything is sent; this side's last bytes may still be in transit
  closed      // by the driver
};

// An inbound stream is `server` until the client's hello asks for a probe.
enum class Side : std::uint8_t { client, server, probing, probed };

enum class Step : std::uint8_t {
  hello,  // first the steps that the peer takes: the kinds of stream messages
  ring,
  rumors,
  done,
  belief,
  tree,
  over,
  connected,  // by the driver
  told,       // this side's own `done` has been handed to the driver
  ended       // or its own `over`
};
inline Step step_of(StreamKind kind) noexcept { return static_cast<Step>(kind); }
static_assert(static_cast<int>(Step::hello) == static_cast<int>(StreamKind::hello) &&
              static_cast<int>(Step::ring) == static_cast<int>(StreamKind::ring) &&
              static_cast<int>(Step::rumors) == static_cast<int>(StreamKind::rumors) &&
              static_cast<int>(Step::done) == static_cast<int>(StreamKind::done) &&
              static_cast<int>(Step::belief) == static_cast<int>(StreamKind::belief) &&
              static_cast<int>(Step::tree) == static_cast<int>(StreamKind::tree) &&
              static_cast<int>(Step::over) == static_cast<int>(StreamKind::over));

// Empty: out of turn.
std::optional<Turn> next_turn(Turn turn, Side side, Step step) noexcept;
// True if the peer has authenticated by then.
bool has_met(Turn turn) noexcept;

}  // namespace quorumor
