// A new node's side of an admission (docs/protocol/identity.md). It needs no core: the driver opens one TLS stream
// for each attempt, and passes the bytes.
//
// An application names one grant, so a member that replays it to other keymasters spends no further numbers. The node
// turns to the next grant only when this one is used up or closed, or its keymaster seems to be away. Only a signed
// answer ends the attempts: anybody who knows the cluster's id can answer at an introducer's address. admissions.h
// defines the terms.
#pragma once

#include "services/admission/decision.h"
#include "services/admission/token/invitation_token.h"
#include "wire/stream.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

class Applicant {
 public:
  // Requires: `token` is verified and outlives this object; the name is valid, and fits in a credential under its
  // grants (longest_name).
  Applicant(const InvitationToken& token, const PublicKey& identity, std::string name);

  // Starts an attempt, and returns the bytes to send. Requires: !is_over().
  // `exporter` is the TLS connection's exported keying material, to which both first frames are bound.
  ByteVector on_connected(const ByteArray<32>& exporter);
  void on_data(Bytes data);
  // True once this attempt has an answer, or cannot get one.
  bool is_answered() const noexcept { return is_answered_; }
  // This attempt's answer. Empty if there was none, or if its signature was wrong.
  std::optional<Outcome> outcome() const noexcept { return outcome_; }
  // After Outcome::not_signed: the term that the answering member says it is in. Not verified.
  std::uint32_t members_term() const noexcept { return members_term_; }
  // Why the member refused this attempt's stream, if it did.
  std::optional<Refusal> refusal() const noexcept { return refusal_; }

  // True if the node is admitted, or every grant is used up or closed.
  bool is_over() const noexcept { return bundle_ || open_grants_.empty(); }
  const std::optional<Bundle>& bundle() const noexcept { return bundle_; }
  bool has_met_closure() const noexcept { return has_met_closure_; }  // at least one grant was closed, not just used up

 private:
  static constexpr unsigned kUnansweredMax = 3;  // Outcome::no_answer in a row, before the next grant is tried

  void on_decision(const Decision& decision);
  bool take_credential(Bytes record);
  // True if the record is a genuine repeat under the grant, or a genuine closure of its last number.
  bool is_closed_by(Bytes record, const Grant& grant) const;

  const InvitationToken& token_;
  PublicKey identity_;
  std::string name_;
  std::vector<ByteVector> open_grants_;  // not known to be used up or closed; the first is in use
  unsigned unanswered_ = 0;
  std::optional<Bundle> bundle_;
  bool has_met_closure_ = false;

  // The state of the present attempt.
  ByteArray<32> exporter_{};
  Digest application_digest_{};
  StreamReader reader_{limits::kStreamUnauthenticated};
  bool is_answered_ = true;
  std::optional<Outcome> outcome_;
  std::optional<Refusal> refusal_;
  std::uint32_t members_term_ = 1;
};

}  // namespace quorumor
