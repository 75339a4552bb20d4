// Admits new nodes while the authority is offline (docs/protocol/identity.md). Start reading this folder here. Any
// member takes an application on a TLS stream, checks it, and forwards it to the keymaster that its grant names. That
// keymaster decides.
//
// Terms:
//  * An *invitation* is a key pair with a limited number of uses. Its *token* gives a new node the private key.
//  * A *grant*, signed by the authority, gives one keymaster its *share*: a range of the invitation's use numbers.
//  * An *application* is a new node's name, public key and one grant, signed with the invitation's key. It arrives as a
//    *petition*: a first frame that has records in place of a hello.
//  * An *admission* is the credential that the keymaster signs. Its number determines the new member's id. It always
//    has the serial kInvitedSerial. A grant's numbers run from `first` to before `end`.
//  * A *closure* is the authority's order that ends a range of numbers. A *repeat* is two admissions of one number.
//
// Files:
//  * applicant.h is the new node's side, and token/invitation_token.h has its token.
//  * admitter.h is the keymaster's side, and decision.h has its answer. It stores admission_book.h and issued.h.
//  * admission_verdicts.h applies closures, repeats and latest admissions at every member.
//  * account.h, open_invitations.h, shared_keys.h and operations.h report to the operator.
//
// A keymaster announces its latest admission under each grant. It issues numbers in order, so every member then
// knows how many there are.
//
// Each invitation has its own rate limit, which is charged after the signatures are checked. So an old token, which
// anybody may read, cannot delay the holders of another one. An attacker can still use up the limit on TLS handshakes.
#pragma once

#include "base/gcra.h"
#include "base/rate_limiter.h"
#include "membership/parts/service.h"
#include "membership/streams/connections.h"
#include "membership/table/per_member.h"
#include "services/admission/account.h"
#include "services/admission/admission_verdicts.h"
#include "services/admission/admitter.h"
#include "services/admission/issued.h"
#include "services/admission/open_invitations.h"

#include <map>
#include <string>
#include <utility>

namespace quorumor {

class Admissions final : public Service, private ConnectionUser {
 public:
  static constexpr Rate kGrantRate{30, 1s, 120};  // applications under one grant
  // Once a grant is used up, a node whose answer was lost may still need its keymaster.
  static constexpr Rate kUsedUpGrantRate{2, 1s, 16};
  static constexpr Rate kForwarderRate{100, 1s, 300};  // applications that one member forwards to this node
  // Five notices a minute for each invitation and outcome. Beyond `keys_max` such pairs, the further ones share one
  // limit.
  static constexpr RateLimiter::Rule kRefusalNotices{5, 1min, /*keys_max=*/16, /*shares_last=*/true};
  static constexpr std::size_t kTrackedGrantsMax = 256;
  static constexpr Duration kResendAfter = 500ms;
  static constexpr unsigned kSendsMax = 6;  // of one application to its keymaster

  static constexpr ServiceCounter kCounters[] = {
      {"applications_received", "Applications that holders of an invitation sent to this node."},
      {"applications_refused", "Of these applications, those that this node did not answer with a credential."},
      {"members_admitted", "Holders of an invitation that this keymaster has admitted."}};
  static const ServiceDeclaration kDeclaration;
  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, ReadsRing, UsesTable,
                                ReadsFloors, ReadsVerdicts, ReadsJoined, ReadsSilent, UsesServices, UsesOutputs>;

  explicit Admissions(const ServiceHost& host);

  Account account() const;
  std::vector<OpenInvitation> open_invitations() const { return find_open_invitations(s_); }
  std::vector<InvitationStock> invitation_stocks() const { return find_invitation_stocks(s_); }
  const Needs& state() const noexcept { return s_; }
  // True if this node has stopped sending, because it is revoked or has a clone. Its account may then be out of date.
  bool is_silent() const noexcept { return s_.silent; }

  void on_start() override;
  void on_term(const Succession& /*succession*/) override {
    admitter_.on_term();
    grants_.clear();
  }
  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override;
  void on_written(bool on_disk) override;
  void on_call_end() override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;

 private:
  // An application that was forwarded to its keymaster. The applicant's connection stays open for the decision.
  struct Waiting {
    Connection* connection = nullptr;
    ByteVector record;
    Digest digest{};
    Grant grant;
    NodeId keymaster{};
    Instant resend_at;
    unsigned sends = 0;
  };
  struct GrantUse {
    Gcra rate_limit;
    Instant last_used_at;
    ByteVector used_up;  // the keymaster's signature that the grant is used up; empty until it has said so
  };

  bool on_petition(Connection& connection, std::span<const Rumor> records) override;
  void on_closed(Connection& connection) override { waiting_.erase(connection.id); }
  // A petition's connection never opens.
  bool serves(const Hello& /*hello*/) const override { return false; }
  bool admits(const Credential& /*peer*/, const Hello& /*hello*/) override { return false; }
  void on_connected(Connection& /*connection*/) override {}
  void on_open(Connection& /*connection*/, const Hello& /*hello*/) override {}
  void on_frame(Connection& /*connection*/, Bytes /*frame*/) override {}
  void on_drained(Connection& /*connection*/) override {}
  using Service::on_frame;

  // Offers the credential as its grant's latest admission. The verdicts keep and spread only the highest number.
  void announce(Bytes credential);
  void notify(Event::Kind kind, const std::string& name, std::string sentence);
  // For the decisions that this node has made itself.
  void notify_if_refused(const Application& application, Outcome outcome);
  // Empty if the application now waits for a keymaster.
  std::optional<Decision> serve(Connection& connection, const Application& application, Bytes record);
  // Finds or adds the grant's entry. A full map drops the least recently used one.
  GrantUse& use_of(const Grant& grant);
  void forward(Waiting& waiting);
  void answer(Connection& connection, const Decision& decision);
  MessageResult on_application(Member& sender, Bytes record);
  MessageResult on_decision(const Member& sender, Bytes payload);

  Needs s_;
  OwnCounters<kCounters> counters_;
  Sender& sender_;
  Admitter admitter_;
  Issued& issued_;
  AdmissionVerdicts& verdicts_;
  RateLimiter refusals_{kRefusalNotices};
  bool announces_ = false;               // this node is a keymaster
  std::map<StreamId, Waiting> waiting_;  // at most streams_max
  std::map<std::pair<PublicKey, PublicKey>, GrantUse>
      grants_;                           // by invitation and keymaster; at most kTrackedGrantsMax
  PerMember<Gcra> forwarded_{s_.table};  // the state of kForwarderRate
};

}  // namespace quorumor
