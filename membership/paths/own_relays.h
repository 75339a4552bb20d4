// The client side of NAT relays, for a node that is hidden or has no UDP. The node draws kRelaysWanted relays from
// different networks with its secret generator. It sends each one regular *holds* (requests to relay), which also keep
// its router's mappings open, and tests each one end to end. network.h defines the other terms.
//
//  * A test asks another member, the helper, to respond through the relay. The response has the size of a ping.
//  * A relay is replaced only when kTriesMax helpers in a row get nothing through it, and a substitute has accepted. So
//    a node that is cut off keeps its relays.
//  * An accusation adds a temporary relay and removes none. Otherwise a lying observer could force new draws until
//    liars hold all places. The temporary relay also defeats liars that pass tests and drop everything else.
//    For kTemporaryTrust, it stays while probes come through it.
//  * A relay with the role `relay` is *designated*. Designated relays come first in every draw, and replace the others.
//    A node with two working ones takes no other relay, or a false accusation would bring in a liar. It then changes
//    its relays at a limited rate, because each change is a claim that all members must get.
//  * The node keeps a mapping open to each reserve relay (membership/parts/routing/reserve_relays.h). If probes come
//  only
//    through one of those, it becomes the temporary relay.
//  * A node that lacks relays, or is accused, also sends holds to members that call themselves hidden. Lying witnesses
//    may have misled such a member, and this *appeal* shows it that it is reachable (exposure.h).
//  * A running node is probed about once a period. After 1.5 periods without a probe through a relay, it renews
//    all mappings. That finds a new address of its router, which nothing else announces.
//
// Bound: kEntriesMax relays and candidates.
#pragma once

#include "base/gcra.h"
#include "membership/detect/return_path.h"
#include "membership/parts/peers/sampler.h"
#include "membership/paths/exposure.h"

namespace quorumor {

inline constexpr std::string_view kRelayRole = "relay";

class OwnRelays {
 public:
  static constexpr std::size_t kRelaysWanted = 3;
  static constexpr std::size_t kEntriesMax = 8;
  static constexpr unsigned kTriesMax = 4;
  static constexpr Duration kKeepaliveInterval = 20s;  // many routers forget a mapping after 30 s
  static constexpr Duration kRetryDelay = 10s;         // before a member that has refused or failed is asked again
  static constexpr Duration kAppealInterval = 3s;
  static constexpr Duration kTemporaryLifetime = 10min;
  // Before this age, another accusation does not replace a temporary relay.
  static constexpr Duration kTemporaryLifetimeMin = 3s;
  static constexpr Duration kTemporaryTrust = 30s;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                UsesSampler, UsesPolicy, ReadsAblation, UsesCounters, UsesLinks, ReadsServices>;

  OwnRelays(const Needs& needs, Sender& sender, const Exposure::Findings& found)
      : s_(needs), sender_(sender), found_(found) {}

  // The relays to name in this node's claim.
  boost::container::static_vector<NodeId, Reach::kRelaysMax> granted() const;
  // This node's public address, as a relay last saw it.
  const std::optional<Endpoint>& observed() const noexcept { return observed_; }

  void on_held(const Member& relay, const path::Held& held);
  void on_response(const Member& helper, const Endpoint& from, Sequence token);
  void on_probed_through(const NodeId& relay);
  // The member has a new body. If it is a relay, it may have a new address.
  void on_changed(const NodeId& member);
  void on_accused();
  // This node has a new local address.
  void on_moved();
  // Renews all relays now, and tests those whose `test_at` has come.
  void refresh();
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  // Each relay cycles through these steps: waiting for the next keepalive, for the answer to a hold, and for a helper's
  // response.
  enum class Step : std::uint8_t { idle, holding, testing };
  // A relay, or a candidate that has not granted a hold yet.
  struct Entry {
    NodeId id{};
    Instant due;                               // of the next hold or test
    std::optional<Instant> temporary_since{};  // set if an accusation has added this relay
    Step step = Step::holding;
    unsigned tries = 0;  // holds or tests sent in this step
    bool is_granted = false, has_failed = false, is_designated = false;
    std::optional<Endpoint> observed{};  // this node's address as this relay sees it
    Instant test_at{};                   // the earliest time for the next test
    std::optional<Instant> probed_at{};  // when a probe last came through this relay
  };
  bool is_needed() const noexcept { return found_.is_hidden() || found_.lacks_udp; }
  Duration silence_timeout() const noexcept { return s_.config.probe_interval * 3 / 2; }
  Entry* find(const NodeId& id) noexcept;
  bool may_serve(const Member& member) const noexcept;
  // Adds up to `count` candidates, and prefers designated ones, and then those with UDP.
  void draw_candidates(std::size_t count, bool is_temporary, bool is_designated_only);
  bool is_candidate(const Member& member);
  bool is_designated(const NodeId& id) const;
  std::size_t count_designated() const;  // lasting relays and candidates that have not failed
  bool has_enough_designated() const;
  bool carries_probes(const Entry& entry) const noexcept;
  // Takes `chosen` as the temporary relay, or draws one, unless the present one must stay.
  void replace_temporary(const Member* chosen);
  void keep_reserve_open();
  void appeal();
  // Drops the relays that are no longer needed or suitable, and draws candidates for missing and failed ones.
  void review();
  // Sends the entry's next hold or test, or marks it as failed after kTriesMax of them.
  void send_next_try(Entry& entry, const Member& relay);
  void test(Entry& entry, const Member& relay);
  void become_idle(Entry& entry, bool has_failed);
  void drop_surplus();

  Needs s_;
  Sender& sender_;
  const Exposure::Findings& found_;
  ReturnPath tokens_{s_.links.secret("quorumor relays")};
  boost::container::static_vector<Entry, kEntriesMax> entries_;
  PerMember<Instant> retry_at_{s_.table};
  PerMember<Instant> keepalive_at_{s_.table};  // the next one for each reserve relay
  bool are_keepalives_due_ = false;            // for all, because this node may have a new address
  std::optional<Endpoint> observed_;
  Instant review_at_, appeal_at_, retest_at_;
  Gcra designated_grants_;
  Instant survey_at_;  // the next look for designated and reserve relays
  // A relay that reports a new public address causes a refresh, but not before this time, because it may lie.
  Instant address_refresh_at_;
  Instant refresh_at_;  // when the mappings are renewed, unless a probe comes first
};

}  // namespace quorumor
