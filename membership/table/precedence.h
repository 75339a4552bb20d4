// The order of precedence, in pure functions that a reviewer can compare with docs/protocol/detection.md. Nothing here
// has state.
#pragma once

#include "wire/message.h"

namespace quorumor {

// How an offered core relates to the held one (both of the same id, both with valid layout).
enum class CoreOrder : std::uint8_t {
  older,      // a lesser coordinate: dropped, unverified
  duplicate,  // the same coordinate and content digest: dropped, unverified
  newer,      // a greater coordinate: worth verifying
  conflict    // the same coordinate, different content: once verified, evidence of equivocation or of a clone
};
CoreOrder compare_cores(const Coordinate& held, const Digest& held_digest, const Coordinate& offered,
                        const Digest& offered_digest) noexcept;
// Of two conflicting cores all nodes must keep the same one: that with the lesser digest.
bool conflict_prefers_offered(const Digest& held, const Digest& offered) noexcept;

// Everything that determines a member's state, at one moment, for one reader.
struct StateInputs {
  MemberState current = MemberState::unknown;
  bool evicted = false;      // by proof or revocation that binds the held credential
  bool leaving = false;      // the held core says so, or an authority-signed force-leave covers it
  bool accused = false;      // enough valid accusations at exactly the held coordinate to suspect
  bool condemned = false;    // enough, by the policy and the reader's own probe, to declare dead once the window
                             // is over; counts for nothing unless accused
  bool window_over = false;  // this reader's own suspicion window has passed
  bool seen_alive = false;   // a frame or rumor shows the held core to be current
  bool unheard = false;      // all of this reader's own probes have failed for a longest window
};
// Evicted > Left > Dead > Unreachable > Suspect > Alive > unknown. The first three latch: only a new core (which the
// caller signals by passing current = unknown and seen_alive) ends them. Suspect ends with its accusations; Unreachable
// ends when, besides, the member is seen. Without accusations an Alive member can become Unreachable, which is no
// death: if its observers are gone, nobody accuses a crashed member.
MemberState decide_state(const StateInputs& in) noexcept;

const char* to_string(MemberState state) noexcept;  // "alive", "suspect", ...

}  // namespace quorumor
