// The operations and the notices of invitations. A notice's kind is a fixed number; those here are 36 to 38.
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

namespace quorumor {

// A keymaster has admitted two nodes under one number. The reason names them.
inline constexpr Event::Kind kAdmissionAlarm{kFirstNoticeKind + 4};
// This node has admitted or refused the holder of an invitation.
inline constexpr Event::Kind kAdmissionNotice{37}, kAdmissionRefusedNotice{38};

// The credentials that keymasters have signed, as text (account.h).
struct ListAdmissions {
  QUORUMOR_JSON_OBJECT(Result, (api::Text, answer));
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/services/admission/admissions",
      .text = "Returns in `answer` the credentials that keymasters have signed, for `authority close --from`. No body.",
      .command = "admissions",
      .help = "Print the credentials that keymasters have signed, for `authority close --from`"};

  Fallible<Result> run(const Services& services) const;
};

const ServiceInterface& admission_interface();

}  // namespace quorumor
