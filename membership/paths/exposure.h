// NAT and firewall discovery, similar to STUN: finds out how other members can reach this node. A *check* runs after
// joining, after a change of address, after signs of lost traffic, and regularly while the node has a restriction. It
// challenges up to kWitnessesMax members in different networks (the *witnesses*), in rounds of one probe timeout. Each
// response states the source address that the witness saw. A check has four possible findings:
//
//   translated   two witnesses, or most of them, see an address that this node does not claim. Witnesses in the
//                network of a claimed address (neighbors) count only if most of them also fail to reach it.
//   filtered     members that this node has not sent to lately respond through a relay, but not at its claimed address.
//                Tested after an accusation or an indirect probe. Without UDP: nobody has dialled this node by then.
//   narrow       a witness responds to short challenges, but not to one of full size.
//   no UDP       no witness responds by UDP, but one does in a stream. On a full link that can take longer than the
//                check, so a late response in a stream resumes a check that had no result. UDP is then tried again,
//                because TCP also delivers late after an outage. A witness without UDP counts only as a last resort.
//
// Lying witnesses could make all honest relays hide, and be the only ones left. So evidence outranks them: a node that
// two members from other networks have asked to be their relay is not translated. Liars can also deny a translation.
// Then the node is accused, and the test for a filter finds it.
#pragma once

#include "base/backoff.h"
#include "membership/detect/return_path.h"
#include "membership/parts/peers/sampler.h"
#include "membership/paths/routes.h"
#include "membership/spread/sender.h"

namespace quorumor {

class Exposure {
 public:
  static constexpr std::size_t kWitnessesMax = 3;
  static constexpr unsigned kRoundsMax = 10;
  static constexpr unsigned kUdpOnlyRounds = 2;  // before a stream is tried too
  // A path counts as blocked if it stays silent while this many responses arrive on another path.
  static constexpr unsigned kConclusiveResponses = 4;
  // The padded size of a challenge that tests a neighbor. The neighbor responds twice: with this size at the source
  // address, and without padding at the claimed address. So the size tells which response has arrived.
  static constexpr std::size_t kNeighborTestSize = 64;
  static constexpr Duration kMappingLifetime = 30s;   // how long a router is assumed to remember an idle mapping
  static constexpr Duration kDoubtInterval = 30s;     // between checks because of doubts, and while UDP is missing
  static constexpr Duration kRecheckInterval = 5min;  // between checks while this node is hidden or narrow
  // For so long after a move, a hold may have gone to the former address. Its sender may lack the new claim, or it may
  // have waited in the socket.
  static constexpr Duration kFormerAddressLifetime = 30s;

  struct Findings {
    bool is_translated = false, is_filtered = false, is_narrow = false, lacks_udp = false;
    std::optional<Endpoint> observed;  // this node's public address, if it is translated

    bool is_hidden() const noexcept { return is_translated || is_filtered; }
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsAblation, UsesSampler, UsesLinks, ReadsServices>;

  Exposure(const Needs& needs, Sender& sender, Routes& routes) : s_(needs), sender_(sender), routes_(routes) {}

  const Findings& found() const noexcept { return found_; }
  // This node's addresses have changed, so a new check starts at once.
  void on_moved();
  // Datagrams may be getting lost: for example, a member has answered only by TLS. Schedules a check with filter tests.
  void on_doubt();
  void on_accused();
  // A member's direct ping has failed. Lossy links do that all the time, so the interval of such checks doubles.
  void on_probed_indirectly();
  // The member has sent a hold, which goes to a claimed address.
  void on_asked_to_relay(const Member& member, const Endpoint& from);
  // A TCP connection has come in.
  void on_dialled() noexcept;
  void on_response(const Member& member, const Endpoint& from, const path::Response& response);
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_; }

 private:
  struct Witness {
    NodeId id{};
    Endpoint address;
    bool is_narrow = false;              // by its own claim
    unsigned by_udp = 0, by_stream = 0;  // the numbers of its responses
    bool has_passed_full_size = false;   // it has answered a challenge as long as the longest datagram
    // The witness's vote: true if it sees an address that this node does not claim. Empty if it has not responded, or
    // abstains.
    std::optional<bool> sees_unclaimed{};
    Endpoint observed{};
    bool is_neighbor = false;
    // A neighbor that sees an unclaimed address is tested: it is asked to respond at the claimed address too.
    bool is_tested = false;
    unsigned test_responses = 0;  // responses to those tests that came to the source address
    bool has_reached_claimed = false;
  };
  // One test for a filter. The member is challenged through a relay, and responds both through that relay and at this
  // node's claimed address. A filter drops the second response.
  struct FilterTest {
    NodeId id{};
    bool is_stale = false;   // this node has not sent to it for kMappingLifetime
    unsigned responses = 0;  // on either path
    bool has_arrived_directly = false;
  };
  // True if two members from other networks have reached this node at a claimed address.
  bool is_proven_reachable() const noexcept { return reached_by_.size() == reached_by_.capacity(); }
  void end_check();
  void draw_witnesses();
  void choose_filter_tests();
  void challenge_witness(const Witness& witness);
  void challenge(const Member& member, const Endpoint& path, std::size_t size);
  void send_filter_test(const FilterTest& test);
  void note_observed(Witness& witness, const Endpoint& from, const path::Response& response);
  void test_neighbor(const Member& member, const Witness& witness);
  void on_neighbor_test_response(const Member& member, Witness& witness, const path::Response& response);
  // Each of these updates the votes or `found_` from the responses so far. `is_final` is true in a check's last round.
  void judge_neighbors();
  void judge_translation_early();
  void judge_transport(bool is_final);
  void judge_translation(bool is_final);
  void judge_filter();
  void judge_alone();
  // True if further rounds would add nothing.
  bool is_complete() const noexcept;
  // Ends the check after its last round, and schedules the next one if there is a reason for it.
  void conclude_check();

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  ReturnPath tokens_{s_.links.secret("quorumor exposure")};
  Findings found_;
  boost::container::static_vector<Witness, kWitnessesMax> witnesses_;
  boost::container::static_vector<FilterTest, kWitnessesMax> filter_tests_;
  unsigned round_ = 0;                   // 0: no check runs
  bool wants_filter_tests_ = false;      // in the next check
  bool is_hidden_by_neighbors_ = false;  // no other witness has seen the translation
  std::optional<Instant> due_ = Instant{};
  boost::container::static_vector<NodeId, 2> reached_by_;  // members that have sent a hold to the present address
  bool was_dialled_ = false;                               // a TCP connection has come in at the present address
  Instant indirect_at_;                                    // the earliest time for a check because of an indirect probe
  Backoff indirect_backoff_;
  Instant holds_count_at_;
  Instant doubt_at_;  // the earliest time for a check because of a doubt
};

}  // namespace quorumor
