// Reports that automatic rotation has stopped. Why: nothing else fails while a key ages, so nobody would notice.
//
// The report depends only on the key's age (Keymaster::is_overdue), so it also covers causes that nobody has foreseen.
// The notice waits for a failed attempt, which gives the reason. A keymaster that returns after a long stop and rotates
// at its first attempt therefore logs nothing.
//
// Every node also reports a newest key that a revoked keymaster has made, or that has displaced the rotation after a
// revocation, until a rotation replaces it.
#pragma once

#include "membership/parts/service.h"
#include "services/operations/described.h"
#include "services/operations/fields.h"

#include <optional>
#include <string>

namespace quorumor {

inline constexpr Event::Kind kRotationOverdueNotice{60};

namespace api {

// The section `revoked_key` of GET /v1/status. `signer` is a name, or an id if this node does not list that member.
// `missed_revocation` is true if the signer is in good standing, but made the key without a revocation.
QUORUMOR_JSON_OBJECT(RevokedKey, (U64, epoch), (Text, signer), (bool, missed_revocation));

}  // namespace api

class RotationWatch final : public Service {
 public:
  static constexpr Duration kRepeatAfter = 1h;
  static constexpr Duration kNewReasonAfter = 1min;
  static const ServiceDeclaration kDeclaration;

  explicit RotationWatch(const ServiceHost& host) : s_(host) {}

  // For the operator: that this keymaster's key is overdue, and why. Empty if it is not.
  std::optional<std::string> problem() const;
  std::optional<api::RevokedKey> revoked_key() const;
  Duration interval() const noexcept { return s_.config.rotate_interval; }

  // The detector's timer calls this at least once a period.
  void on_timer() override;

 private:
  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsRing, ReadsTable, ReadsVerdicts, ReadsServices, UsesOutputs> s_;
  std::string_view told_reason_;  // empty until the first notice about the present key
  Instant told_at_;
};

}  // namespace quorumor
