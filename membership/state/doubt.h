// What a reader keeps about a member that is not Alive at this reader: when the suspicion began, how the reader's
// window runs, what the reader's last probe found. Local, never sent to other members; `why` shows it. It is kept from
// Suspect on until the member has a newer core, so that a death can still be explained. Times are the reader's
// monotonic clock.
#pragma once

#include "base/time.h"

#include <cstdint>
#include <optional>

namespace quorumor {

// The reader's own last probe of a suspect (docs/protocol/detection.md). It must fail before any death.
enum class LastProbe : std::uint8_t {
  none,  // not due yet, or not needed yet: too few accusers
  due,   // asked for; waits for a free place among the probes
  running,
  answered,  // the subject lives, whatever others sign
  failed
};

struct Doubt {
  static constexpr unsigned kDeferralsMost = 2;

  Instant since;                  // the window starts here: with this reader's Suspect
  Instant until;                  // and ends here
  Instant probe_at;               // when the probe may begin; at a random moment of the window's last period
  std::uint32_t probe_share = 0;  // the random moment, in 1/65536 of that time; drawn once, secret
  LastProbe probe = LastProbe::none;
  std::optional<Instant> probe_ended;
  std::optional<Instant> condemned_at;  // when the k-th accusation came
  std::optional<Instant> deferred_at;
  unsigned expected = 0;               // Lifeguard's K, as it was when the doubt began
  unsigned deferrals = 0;              // a frame after the k-th accusation defers the death, at most twice
  bool unheard = false;                // based on this reader's own failed probes alone: one frame ends it
  bool has_forgotten_accuser = false;  // that accusation is dropped, but only a newer core ends the doubt
};

}  // namespace quorumor
