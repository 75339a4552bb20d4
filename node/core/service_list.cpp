// The services of this program. The constructor of each may use the ones before it.
#include "membership/load/triage.h"
#include "membership/load/waits.h"
#include "membership/spread/zones.h"
#include "membership/state/tag_pacer.h"
#include "node/core/services.h"
#include "services/access/access.h"
#include "services/addresses/addresses.h"
#include "services/admission/admission_verdicts.h"
#include "services/admission/admissions.h"
#include "services/admission/issued.h"
#include "services/broadcast/broadcast.h"
#include "services/calls/calls.h"
#include "services/clocks/clock_watch.h"
#include "services/coordinates/coordinates.h"
#include "services/crashes/crash_hints.h"
#include "services/crashes/crashes.h"
#include "services/events/outbox.h"
#include "services/events/queries.h"
#include "services/events/sync_progress.h"
#include "services/failures/failure_digest.h"
#include "services/failures/late_answers.h"
#include "services/federation/federation.h"
#include "services/keys/keymaster/isolation.h"
#include "services/keys/keymaster/rotation_watch.h"
#include "services/keys/protection/protection_watch.h"
#include "services/lease/leases.h"
#include "services/messages/messages.h"
#include "services/offenders/offenders.h"
#include "services/payloads/payloads.h"
#include "services/renewal/renewals.h"
#include "services/revocation/revocations.h"
#include "services/state/member_state.h"
#include "services/succession/bans.h"
#include "services/succession/root_endorsements.h"
#include "services/succession/terms.h"
#include "services/sync/witnesses.h"
#include "services/views/views.h"

namespace quorumor {

std::span<const ServiceDeclaration* const> declared_services() noexcept {
  static constexpr std::array kServices{
      &Access::kDeclaration,
      &Zones::kDeclaration,
      &Revocations::kDeclaration,
      &AdmissionVerdicts::kDeclaration,
      &Broadcast::kDeclaration,
      &Payloads::kDeclaration,
      &SyncProgress::kDeclaration,  // it must hear of a frame before Events does
      &Events::kDeclaration,
      &Queries::kDeclaration,
      &Messages::kDeclaration,
      &Renewals::kDeclaration,
      &Issued::kDeclaration,
      &Admissions::kDeclaration,
      &MemberStates::kDeclaration,
      &Coordinates::kDeclaration,
      &Crashes::kDeclaration,
      &Votes::kDeclaration,
      &Views::kDeclaration,
      &Terms::kDeclaration,
      &Federation::kDeclaration,
      &TagPacer::kDeclaration,
      &FailureDigest::kDeclaration,
      &Overload::kDeclaration,
      &Waits::kDeclaration,
      &Triage::kDeclaration,
      &LateAnswers::kDeclaration,
      &CrashHints::kDeclaration,
      &Leases::kDeclaration,
      &Addresses::kDeclaration,
      &Bans::kDeclaration,
      &Isolation::kDeclaration,
      &RotationWatch::kDeclaration,
      &ClockWatch::kDeclaration,
      &RootEndorsements::kDeclaration,
      &Calls::kDeclaration,
      &ProtectionWatch::kDeclaration,
      &Witnesses::kDeclaration,
      &Offenders::kDeclaration,
      &Outbox::kDeclaration,
  };
  return kServices;
}

}  // namespace quorumor
