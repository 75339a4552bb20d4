// Carries one attempt of an Applicant over TLS, before this node has a core. It only dials, so it works behind NAT.
#pragma once

#include "base/failure.h"
#include "base/rng.h"
#include "services/admission/applicant.h"

#include <string>

namespace quorumor {

// Blocks for some seconds at most. Dials one address of the introducer, drawn from those that its name has. Fails if no
// TLS session came about; otherwise the applicant has the result.
Fallible<void> send_application(Applicant& applicant, const std::string& introducer, Rng& rng);

}  // namespace quorumor
