// One word for each refusal of a stream, the same in events, in the admin API and in `quorumor decode`.
#pragma once

#include "wire/stream.h"

namespace quorumor {

constexpr const char* refusal_name(Refusal refusal) noexcept {
  switch (refusal) {
    case Refusal::could_not_open: return "could_not_open";
    case Refusal::expired: return "expired";
    case Refusal::revoked: return "revoked";
    case Refusal::unknown_version: return "unknown_version";
    case Refusal::busy: return "busy";
    case Refusal::bad_proof: return "bad_proof";
    case Refusal::not_yet_valid: return "not_yet_valid";
    case Refusal::no_ring: return "no_ring";
    case Refusal::unknown_authority: return "unknown_authority";
    case Refusal::malformed: return "malformed";
  }
  return "unknown";
}

}  // namespace quorumor
