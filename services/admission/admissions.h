// Serves the holders of invitations (docs/protocol/invitations.md). Any member takes an application on a TLS stream,
// checks it, and forwards it to the keymaster that its grant names. A keymaster decides (admitter.h).
//
// With protocol 3 a keymaster announces its latest admission under each grant. It issues numbers in order, so every
// member then knows how many there are.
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
  static constexpr Rate kOfGrant{30, 1s, 120};
  // Once a grant is used up, a node whose answer was lost may still need its keymaster.
  static constexpr Rate kOfSpentGrant{2, 1s, 16};
  static constexpr Rate kOfMember{100, 1s, 300};  // applications that one member forwards to this node
  static constexpr RateLimiter::Rule kRefusalNotices{5, 1min, 16, true};  // for each invitation and outcome
  static constexpr std::size_t kGrantsMost = 256;
  static constexpr Duration kRepeatAfter = 500ms;
  static constexpr unsigned kSendsMost = 6;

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
  bool is_silent() const noexcept { return s_.silent; }  // then its account may be out of date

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
  struct Waiting {
    Connection* connection = nullptr;
    ByteVector record;
    Digest digest{};
    Grant grant;
    NodeId keymaster{};
    Instant repeat_at;
    unsigned sends = 0;
  };
  struct GrantUse {
    Gcra used;
    Instant last;
    ByteVector used_up;  // the keymaster's signature, once it has said so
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

  void announce(Bytes credential);
  void notify(Event::Kind kind, const std::string& name, std::string sentence);
  // For the decisions that this node has made itself.
  void notify_if_refused(const Application& application, Outcome outcome);
  // Empty if the application now waits for a keymaster.
  std::optional<Decision> serve(Connection& connection, const Application& application, Bytes record);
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
  bool announces_ = false;
  std::map<StreamId, Waiting> waiting_;                         // at most streams_max
  std::map<std::pair<PublicKey, PublicKey>, GrantUse> grants_;  // by invitation and keymaster; at most kGrantsMost
  PerMember<Gcra> forwarded_{s_.table};
};

}  // namespace quorumor
