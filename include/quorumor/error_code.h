// The kinds of errors, for programs that must react to one. The HTTP API and all libraries use the same codes.
#pragma once

namespace quorumor {

// Names and numbers never change. Later releases may add codes, and may give a `failed` error a more specific one.
enum class ErrorCode {
  failed = 1,        // No other code applies.
  invalid = 2,       // An argument or an option can never work, so a retry is useless.
  not_found = 3,     // The member, key or other named thing does not exist, or its name is ambiguous.
  not_joined = 4,    // This node has not joined a cluster yet.
  closed = 5,        // This node is leaving or has ended.
  revoked = 6,       // This node cannot start, because its credential is revoked.
  refused = 7,       // A rule or a missing role forbids the request.
  unsupported = 8,   // The request needs a feature that is off, or that a node lacks.
  busy = 9,          // A rate limit or a queue is exhausted. Try again later.
  unavailable = 10,  // The member, quorum or view that the request needs is not available.
  timed_out = 11,    // The wait has ended without a result. The request may have taken effect.
  interrupted = 12,  // A restart or a new term has ended the request. It may have taken effect.
  disk = 13,         // A write has failed or is stalled. The message says whether the change is in force.
  cancelled = 14,    // The caller has cancelled the wait.
};

// The enumerator's name, such as "not_joined".
constexpr const char* to_string(ErrorCode code) noexcept {
  switch (code) {
    case ErrorCode::failed: break;
    case ErrorCode::invalid: return "invalid";
    case ErrorCode::not_found: return "not_found";
    case ErrorCode::not_joined: return "not_joined";
    case ErrorCode::closed: return "closed";
    case ErrorCode::revoked: return "revoked";
    case ErrorCode::refused: return "refused";
    case ErrorCode::unsupported: return "unsupported";
    case ErrorCode::busy: return "busy";
    case ErrorCode::unavailable: return "unavailable";
    case ErrorCode::timed_out: return "timed_out";
    case ErrorCode::interrupted: return "interrupted";
    case ErrorCode::disk: return "disk";
    case ErrorCode::cancelled: return "cancelled";
  }
  return "failed";
}

}  // namespace quorumor
