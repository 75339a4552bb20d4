// The kinds of verdicts: records that every member holds, stores in its file `verdicts`, and spreads before all news.
// Checking, storing, gossip, publishing and `quorumor decode` read this table. A new kind needs a row here, a place in
// membership/table/verdicts.h, and its consequences in the service that owns it.
#pragma once

#include "wire/admission_records.h"
#include "wire/closure.h"

#include <algorithm>

namespace quorumor {

struct VerdictKind {
  const char* name;
  RumorKind kind;
  std::optional<SignDomain> domain = {};  // of the authority's signature; empty: the record is checked in another way
  std::uint8_t urgency = 8;               // in a full gossip queue (RumorQueue::urgency); 0 gives way first
  const char* noun = nullptr;             // only for an order, which an operator publishes
};

inline constexpr VerdictKind kVerdictKinds[] = {
    {"revocation", RumorKind::revocation, SignDomain::revocation, 8, "a revocation"},
    {"force-leave", RumorKind::force_leave, SignDomain::force_leave, 7, "a forced leave"},
    {"feature-order", RumorKind::features, SignDomain::features, 8, "a feature order"},
    {"closure", kClosureRumor, SignDomain::closure, 8, "the closure of an invitation"},
    {"endorsement", RumorKind::endorsement, SignDomain::endorsement},
    {"proof", RumorKind::proof},
    {"repeat", kRepeatRumor},
    {"latest-admission", kLatestAdmissionRumor, {}, 0},
    {"term", kTermRumor, {}, 0},
};

// nullptr if the kind is no verdict.
constexpr const VerdictKind* find_verdict(RumorKind kind) noexcept {
  const auto* const found = std::ranges::find(kVerdictKinds, kind, &VerdictKind::kind);
  return found != std::end(kVerdictKinds) ? found : nullptr;
}

}  // namespace quorumor
