// A new node's side of an admission (docs/protocol/invitations.md). It needs no core: the driver opens one TLS stream
// for each attempt, and passes the bytes.
//
// An application names one grant, so a member that replays it to other keymasters spends no further numbers. The node
// turns to the next grant only when its keymaster has said that it is spent, or seems to be away. Only a signed answer
// ends the attempts: anybody who knows the cluster's id can answer at an introducer's address.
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
  // Requires: `token` is verified and outlives this object; the name is valid, and at most longest_name.
  Applicant(const InvitationToken& token, const PublicKey& identity, std::string name);

  // Starts an attempt, and returns the bytes to send. Requires: !is_over().
  ByteVector on_connected(const ByteArray<32>& exporter);
  void on_data(Bytes data);
  // True once this attempt has an answer, or cannot get one.
  bool is_answered() const noexcept { return is_answered_; }
  // This attempt's answer. Empty if there was none, or if its signature was wrong.
  std::optional<Outcome> outcome() const noexcept { return outcome_; }
  // With not_signed: the member's term, by its own word.
  std::uint32_t members_term() const noexcept { return members_term_; }
  // Why the member refused this attempt's stream, if it did.
  std::optional<Refusal> refusal() const noexcept { return refusal_; }

  // True if the node is admitted, or every grant is used up or closed.
  bool is_over() const noexcept { return bundle_ || open_.empty(); }
  const std::optional<Bundle>& bundle() const noexcept { return bundle_; }
  bool has_met_closure() const noexcept { return has_met_closure_; }

 private:
  static constexpr unsigned kSilencesMost = 3;

  void on_decision(const Decision& decision);
  bool take_credential(Bytes record);
  bool is_closed_by(Bytes record, const Grant& grant) const;

  const InvitationToken& token_;
  PublicKey identity_;
  std::string name_;
  std::vector<ByteVector> open_;  // grants; the first is in use
  unsigned silences_ = 0;
  std::optional<Bundle> bundle_;
  bool has_met_closure_ = false;

  ByteArray<32> exporter_{};
  Digest digest_{};
  StreamReader reader_{limits::kStreamUnauthenticated};
  bool is_answered_ = true;
  std::optional<Outcome> outcome_;
  std::optional<Refusal> refusal_;
  std::uint32_t members_term_ = 1;
};

}  // namespace quorumor
