// Two rumors about the admissions that keymasters have signed (docs/protocol/invitations.md). Both need protocol 3, and
// consist of credentials, so every member can check them.
//
//   Latest admission   the credential with the highest number under its grant
//   Repeat             credential record bytes16 | second credential record without its grant record
//
// A repeat holds two admissions under one number and one grant, for different identity keys, in ascending order.
#pragma once

#include "crypto/identity/invitation.h"
#include "wire/records.h"

#include <array>
#include <cstddef>
#include <optional>

namespace quorumor {

inline constexpr RumorKind kLatestAdmissionRumor{75}, kRepeatRumor{76};

}  // namespace quorumor
