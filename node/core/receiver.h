// Receives a datagram in one function: parse -> open -> decode -> authorize -> apply. Each step is cheaper than the
// next, and nothing is applied before all of them have passed. A datagram that fails is counted and dropped.
#pragma once

#include "defense/quota/member_quotas.h"
#include "defense/quota/source_shares.h"
#include "membership/detect/own_leave.h"
#include "membership/detect/relayer.h"
#include "membership/detect/watch.h"
#include "membership/paths/network.h"
#include "membership/table/per_member.h"

namespace quorumor {

class Receiver {
 public:
  static constexpr unsigned kAnswersMost = 4;  // datagrams in answer to one Want
  static constexpr unsigned kDepthMax = 2;     // a carried datagram, in a frame that came in parts
  // Signature checks of introductions, by the network that they come from: whoever has an epoch's key can forge them,
  // and nobody is proven to have sent one. What is refused arrives by gossip or a sync.
  static constexpr SourceShares::Rates kIntroductions{{200, 1s, 400}, {100, 1s, 200}};
  static constexpr std::uint32_t kIntroductionMost =
      MemberQuotas::kChecksOfOne + 1;  // the credential's, and the core's

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesPublicRng, ReadsRing, UsesLinks, UsesTable, UsesContacts,
                                ReadsAddresses, ReadsVerdicts, UsesQuotas, UsesPolicy, UsesCounters, ReadsConfig,
                                ReadsSilent, UsesServices>;

  Receiver(const Needs& needs, Sender& sender, FrameIntake& frames, Probes& probes, OwnLeave& leave, Relayer& relayer,
           Watch& watch, Network& network)
      : s_(needs),
        sender_(sender),
        frames_(frames),
        probes_(probes),
        leave_(leave),
        relayer_(relayer),
        watch_(watch),
        network_(network) {
    network.set_receiver([this](const Endpoint& from, Bytes datagram) {
      const Sender::Metering metering(sender_, from, datagram.size());
      on_datagram(from, datagram);
    });
  }

  // False: nothing in the datagram was authenticated, and only counters have changed.
  // Requires: the caller holds a Sender::Metering for the datagram.
  bool on_datagram(const Endpoint& from, Bytes datagram);

 private:
  // When each rate-limited answer was last sent to a member. Each answer has its own limit. Why: anybody on the path
  // can replay an introduction, so replays must not use up the limit of another answer, nor, from addresses that the
  // member does not claim, the limit for addresses that it claims.
  struct Told {
    std::optional<Instant> introduction_at_claimed;  // its introduction was answered with ours
    std::optional<Instant> introduction_elsewhere;
    std::optional<Instant> revocation;
    std::optional<Instant> ping_over_budget;
    Gcra challenges;
  };
  struct Introduced {
    Member* member = nullptr;  // nullptr: not an introduction by an entitled member
    bool reply = false;
    bool changed = false;  // the introduction contained something new
    EntryName under;
  };
  bool receive(const Endpoint& from, Bytes datagram, unsigned depth, const Member* newest_of);
  bool on_path_frame(const FrameIntake::Opened& frame, const Endpoint& from, unsigned depth);
  Introduced accept_introduction(const Endpoint& from, const EpochTag4& tag, Bytes& datagram);
  void take_introduction(const Introduction& introduction, const NodeId& of, Introduced& out);
  bool holds(const Introduction& introduction, const NodeId& of) const noexcept;
  void answer_introduction(Member& member, const Endpoint& from, const EntryName& under);
  void on_evicted_frame(Member& member, const Endpoint& from);
  bool may_ping(const Member& member);
  void apply(const FrameIntake::Opened& frame, const Endpoint& from, const Message& message);
  void act(Member& member, const Endpoint& from, const EntryName& under, const Message& message,
           const Sender::Options& options);
  void ask_for_body(Member& member, const Endpoint& from);
  void ask_for_relay(Member& member, const Endpoint& from);
  void challenge(Member& member, const Endpoint& from);
  void on_want(Member& member, const Endpoint& from, const Message& message);
  bool answer_want(Member& member, const Endpoint& from, const Message& message);
  void on_ack(Member& member, const Endpoint& from, Epoch epoch, const Message& message, Sender::Options options);
  void drop(DropReason reason) noexcept { ++s_.counters.dropped[static_cast<std::size_t>(reason)]; }

  Needs s_;
  Sender& sender_;
  FrameIntake& frames_;
  Probes& probes_;
  OwnLeave& leave_;
  Relayer& relayer_;
  Watch& watch_;
  Network& network_;
  PerMember<Told> told_{s_.table};
  std::vector<NodeId> observers_;  // scratch
  SourceShares introductions_{s_.links.secret("quorumor introductions"), kIntroductions, 256};
  Message message_;
  alignas(8) std::array<std::byte, limits::kDatagram> plain_{};
};

}  // namespace quorumor
