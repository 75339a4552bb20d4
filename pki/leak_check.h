// Compares what a node holds with the authority's log: a pure function. A record that carries this authority's
// signature, and that this authority has never signed, is the one sign that its key has leaked.
//
// * The check covers credentials, the invitations behind invited members, standbys and revocations.
// * It needs a complete log. A standby, a restored authority and one whose log has a gap can only say that they cannot
//   tell. The same holds for what a known standby has signed.
// * With a shared secret, every member has the key, so nothing is reported.
// * A possible leak stays reported until this authority revokes the member. A renewal does not end the report.
//   Meanwhile the member gets a new credential, or a share of an invitation, only if the operator names it.
//
// A thief still goes unnoticed if the node does not hold the thief's records, or hides them from its export.
#pragma once

#include "pki/authority_formats.h"
#include "pki/authority_log.h"
#include "pki/invitations/learning.h"

#include <set>
#include <string>
#include <vector>

namespace quorumor {

struct LeakReport {
  // Both have "NAME (ID)" for a credential. The first also has other records, such as "the standby KEY".
  std::vector<std::string> possible_leak{}, cannot_tell{};
  std::string why_unknown{};    // completes "cannot tell, because ..."
  std::set<NodeId> suspects{};  // the members in `possible_leak`
};

class LeakCheck {
 public:
  // Sets the doubts of the learnt lines that have none. Requires: the other arguments outlive this object.
  LeakCheck(const AuthorityDescription& authority, const Ledger& ledger, const Ledger& own, AuthorityHistory history);

  // Adds a line for each signed record of the node that the log lacks, and returns those lines.
  AuthorityLines add_news(const NodeEvidence& node, WallTime now);
  LeakReport report(WallTime now) const;
  const AuthorityHistory& history() const noexcept { return history_; }

 private:
  struct Origin {
    std::string by;
    std::string doubt;  // may be empty
  };

  std::string find_gap() const;
  std::string doubt_of_own_key() const;
  Origin origin_of(const PublicKey& signer) const;
  void add(AuthorityLine line, const Origin& origin, WallTime now);
  void add_standbys(const Authorities& signers, WallTime now);
  void add_credential(const Authorities& signers, const ByteVector& record, WallTime now);
  std::string add_invitation(const Authorities& signers, const ByteVector& record, WallTime now);
  void add_revocation(const Authorities& signers, const ByteVector& record, WallTime now);
  bool is_accounted_for(const Credential& credential) const;
  std::vector<const AuthorityLine*> lines_about(const std::string& subject) const;

  const AuthorityDescription& authority_;
  const Ledger& ledger_;
  const Ledger& own_;
  AuthorityHistory history_;
  std::multimap<std::string, std::size_t> by_subject_;  // a member's id, an invitation's id or a standby's key
  std::size_t first_new_ = 0;
  std::string gap_;  // why the log may lack a signature of this key; empty if it is complete
};

// The learnt lines about the closures that have turned one ledger into the other.
AuthorityLines learnt_closure_lines(const Ledger& before, const Ledger& after, const NodeEvidence& node,
                                    const Authorities& signers, WallTime now);

}  // namespace quorumor
