// Finds out how this node is connected. It checks after joining, after a change of address, when it is in doubt, and
// regularly while it has a restriction. A check challenges up to kWitnesses members in different networks, in rounds of
// one probe timeout.
//
//   translated   two witnesses, or most of them, see an address that this node does not claim. Witnesses in the
//                network of a claimed address (neighbors) count only if most of them also fail to reach it.
//   filtered     members that this node has not sent to lately respond through a relay, but not at its claimed address.
//                Tested after an accusation or an indirect probe. Without UDP: nobody has dialled this node by then.
//   narrow       a witness responds to short challenges, but not to one of full size.
//   no UDP       no witness responds by UDP, but one does in a stream.
//
// Lying witnesses could make all honest relays hide, and be the only ones left. So evidence outranks them: a node that
// two members from other networks have asked to be their relay is not translated. Liars can also deny a translation.
// Then the node is accused, and the test for a filter finds it.
#pragma once

#include "base/backoff.h"
#include "membership/detect/return_path.h"
#include "membership/parts/sampler.h"
#include "membership/paths/routes.h"
#include "membership/spread/sender.h"

namespace quorumor {

class Exposure {
 public:
  static constexpr std::size_t kWitnesses = 3;
  static constexpr unsigned kRounds = 10;
  static constexpr unsigned kEnough = 4;        // responses on one path that convict the silent other path
  static constexpr std::size_t kTestSize = 64;  // of a padded challenge; the response at a claimed address is shorter
  static constexpr Duration kMappingLife = 30s;
  static constexpr Duration kDoubtInterval = 30s;  // between checks because of doubts, and while UDP is missing
  static constexpr Duration kRecheck = 5min;

  struct Findings {
    bool is_translated = false, is_filtered = false, is_narrow = false, lacks_udp = false;
    std::optional<Endpoint> observed;  // if translated

    bool is_hidden() const noexcept { return is_translated || is_filtered; }
  };

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsAblation, UsesSampler, UsesLinks, ReadsServices>;

  Exposure(const Needs& needs, Sender& sender, Routes& routes) : s_(needs), sender_(sender), routes_(routes) {}

  const Findings& found() const noexcept { return found_; }
  // Checks again at once.
  void on_moved();
  // A member has answered by TLS alone.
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
    unsigned by_udp = 0, by_stream = 0;  // responses
    bool has_passed_full_size = false;
    std::optional<bool> sees_other{};  // than a claimed address; empty: it has not said, or abstains
    Endpoint observed{};
    bool is_neighbor = false;
    bool is_tested = false;  // a neighbor that sees another address is asked to respond at the claimed one too
    unsigned at_source = 0;  // responses to those challenges
    bool has_reached = false;
  };
  struct Knock {
    NodeId id{};
    bool is_stale = false;  // this node has not sent to it for kMappingLife
    unsigned carried = 0;   // responses
    bool has_arrived = false;
  };
  bool is_reached() const noexcept { return reached_by_.size() == reached_by_.capacity(); }
  void end_check();
  void draw_witnesses();
  void draw_knocks();
  void ask(const Witness& witness);
  void challenge(const Member& member, const Endpoint& path, std::size_t size);
  void knock(const Knock& knock);
  void note_observed(Witness& witness, const Endpoint& from, const path::Response& response);
  void test_neighbor(const Member& member, const Witness& witness);
  void on_tested(const Member& member, Witness& witness, const path::Response& response);
  void judge_neighbors();
  void judge_address();
  void judge_transport(bool is_final);
  void judge_filter();
  void judge_alone();
  bool is_complete() const noexcept;

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  ReturnPath tokens_{s_.links.secret("quorumor exposure")};
  Findings found_;
  boost::container::static_vector<Witness, kWitnesses> witnesses_;
  boost::container::static_vector<Knock, kWitnesses> knocks_;
  unsigned round_ = 0;  // 0: no check runs
  bool wants_knocks_ = false;
  bool is_hidden_by_neighbors_ = false;  // no other witness has seen the translation
  std::optional<Instant> due_ = Instant{};
  boost::container::static_vector<NodeId, 2> reached_by_;  // at the present address
  bool was_dialled_ = false;                               // at the present address
  Instant indirect_at_;                                    // the earliest time for a check because of an indirect probe
  Backoff indirect_backoff_;
  Instant doubt_at_;  // the earliest time for a check because of a doubt
};

}  // namespace quorumor
