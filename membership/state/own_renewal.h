// Puts a newer credential of this node in force while the node runs: the same id and key, a higher serial. The
// credential comes from an operator (NodeCore::renew), or from any member that has it: bundles are not secret, and
// otherwise this node would be the only one to use an old credential that all others may soon refuse.
//
// A credential from a member is written to disk first. Why: a node that announced it and then restarted under the old
// serial would issue claims that are older than its own. If the write fails, the node uses the credential from memory,
// and the driver repeats the write. Otherwise a broken disk would keep a removed role, or let the node expire. After a
// restart such a node gets the credential again, like one that was restored from a backup.
#pragma once

#include "membership/parts/results/authority_errors.h"
#include "membership/parts/results/intake_result.h"
#include "membership/state/self_claim.h"

namespace quorumor {

class OwnRenewal {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsAuthorities, ReadsIdentity, ReadsSelf, ReadsVerdicts, UsesCounters,
                                ReadsSilent, UsesOutputs, UsesEffects>;

  OwnRenewal(const Needs& needs, SelfClaim& self) : s_(needs), self_(self) {}

  // Takes a credential that a member has passed on, with a valid layout: cheapest checks first, the signature last.
  // `accepted`: it is being written to disk.
  IntakeResult adopt(const Credential& peek, const Rumor& rumor);
  // The result of that write. Does nothing if nothing is pending.
  void on_written(bool on_disk);
  // Renewal by the operator, who has the credential on disk; succeeds also if a member was faster. The claim under the
  // new serial is greater than any under the old one, so others take both at once; session key and generation stay, so
  // no running exchange is lost.
  std::optional<RenewError> by_order(const SignedCredential& offered);

 private:
  struct Pending {
    Credential credential;
    ByteVector record;
  };
  std::optional<RenewError> check(const SignedCredential& offered) const;
  void put_in_force(const Credential& credential, ByteVector record);

  Needs s_;
  SelfClaim& self_;
  std::optional<Pending> pending_;
  bool has_adopted_ = false;  // the credential in force is one that a member passed on
};

}  // namespace quorumor
