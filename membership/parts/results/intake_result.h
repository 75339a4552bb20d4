// The result of taking in a rumor. Separate from intake.h, so that machines that handle one kind of rumor can return it
// too.
#pragma once

#include <cstdint>

namespace quorumor {

enum class IntakeResult : std::uint8_t {
  accepted,  // new, verified, applied, queued for other members
  known,     // would change nothing
  orphaned,  // depends on a missing record, which `missing` names
  refused,   // malformed, not entitled, over a limit, or signed by what may be a key that was replaced since
  forged     // the signature is bad: no honest member passes such a rumor on, since each verifies rumors first
};

}  // namespace quorumor
