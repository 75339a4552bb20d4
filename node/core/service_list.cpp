// The services of this program. Each may use the ones before it.
#include "membership/spread/zones.h"
#include "node/core/services.h"
#include "services/admission/admission_verdicts.h"
#include "services/admission/admissions.h"
#include "services/admission/issued.h"
#include "services/broadcast/broadcast.h"
#include "services/coordinates/coordinates.h"
#include "services/events/queries.h"
#include "services/federation/federation.h"
#include "services/messages/messages.h"
#include "services/payloads/payloads.h"
#include "services/renewal/renewals.h"
#include "services/revocation/revocations.h"
#include "services/state/member_state.h"
#include "services/views/views.h"

namespace quorumor {

std::span<const ServiceDeclaration* const> declared_services() noexcept {
  static constexpr std::array kServices{
      &Zones::kDeclaration,       &Revocations::kDeclaration, &AdmissionVerdicts::kDeclaration,
      &Broadcast::kDeclaration,   &Payloads::kDeclaration,    &Events::kDeclaration,
      &Queries::kDeclaration,     &Messages::kDeclaration,    &Renewals::kDeclaration,
      &Issued::kDeclaration,      &Admissions::kDeclaration,  &MemberStates::kDeclaration,
      &Coordinates::kDeclaration, &Votes::kDeclaration,       &Views::kDeclaration,
      &Federation::kDeclaration,
  };
  return kServices;
}

}  // namespace quorumor
