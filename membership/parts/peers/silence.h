// The record of a member that has stopped answering, and the rule that decides what this node does about it. A death
// needs a quorum, which can be missing for an hour. These verdicts need only this node's own probes.
//
// A *miss* is a probe without an answer. W is the shortest suspicion timeout. The record begins with a miss or with
// another reason for a check. It ends when the member is heard, or has a new process.
//
//  * The member is probed at most W after each miss. It has *failed* after kMisses misses that span 2 W, one of which
//    also tried a stream. If no stream is free for 6 W, the datagrams alone decide.
//  * A member is *doubted* if it has missed a probe that may lead to an accusation, and has made no newer claim. After
//    6 W of that, an Alive member becomes Unreachable. Otherwise it would stay Alive if its observers are gone too.
//  * A member that is not doubted gets only checks. Outside triage, these accuse nobody and change no state. So a node
//    that is cut off marks all others as failed, and harms nobody when it returns.
//  * A refutation ends the doubt, but not the record, because others may have forwarded it. A failed member gets one
//    check for it, at most once in 2 W.
#pragma once

#include "base/time.h"
#include "wire/message.h"

#include <cstdint>
#include <optional>

namespace quorumor {

struct Silence {
  static constexpr unsigned kMisses = 3;

  unsigned misses = 0;
  Instant first_miss_at{}, last_miss_at{};
  Instant recheck_at{};   // the earliest time for the next check of a failed member
  bool is_whole = false;  // a miss has tried a stream too, or no stream applies
  bool wants_recheck = false;
  bool was_by_stream = false;  // the member's last answer came by stream
  // These concern the member's present claim.
  std::optional<Instant> doubted_since{};
  std::optional<Instant> probed_at{}, dialled_at{};  // the last miss except of a first probe, and the last that dialled
};

struct SilenceInputs {
  MemberState state = MemberState::alive;
  bool is_failed = false;
  bool has_address = true;
  Instant now{};
  Duration window{};  // W
};

enum class SilenceStep : std::uint8_t { wait, check, verify, failed, unreachable };

SilenceStep decide_step(const Silence& silence, const SilenceInputs& in) noexcept;

}  // namespace quorumor
