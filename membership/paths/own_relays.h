// The relays of a node that members cannot reach directly. It draws kWanted of them from different networks with its
// secret generator, keeps their mappings open, and tests them end to end.
//
//  * A test asks another member, the helper, to respond through the relay. The response has the size of a ping.
//  * A relay is replaced only when kTries helpers in a row get nothing through it, and a substitute has accepted. So a
//    node that is cut off keeps its relays.
//  * An accusation adds a temporary relay and removes none. Otherwise a lying observer could force new draws until
//    liars hold all places. The temporary relay also defeats liars that pass tests and drop everything else.
//  * A node that lacks relays, or is accused, also sends holds to members that call themselves hidden. Liars may have
//    misled them (exposure.h).
//  * A running node is probed about once a period. After 1.5 periods without a probe through a relay, it renews
//    all mappings. That finds a new address of its router, which nothing else announces.
//
// Bound: kEntriesMax relays and candidates.
#pragma once

#include "membership/detect/return_path.h"
#include "membership/parts/sampler.h"
#include "membership/paths/exposure.h"

namespace quorumor {

class OwnRelays {
 public:
  static constexpr std::size_t kWanted = 3;
  static constexpr std::size_t kEntriesMax = 8;
  static constexpr unsigned kTries = 4;
  static constexpr Duration kKeepalive = 20s;  // many routers forget a mapping after 30 s
  static constexpr Duration kShunned = 10s;    // a candidate that has refused or failed
  static constexpr Duration kAppealInterval = 3s;
  static constexpr Duration kTemporary = 10min;
  static constexpr Duration kTemporaryMin = 3s;  // until another accusation replaces it

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                UsesSampler, ReadsAblation, UsesCounters, UsesLinks, ReadsServices>;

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
  // Renews and tests all relays now.
  void refresh();
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;

 private:
  enum class Step : std::uint8_t { idle, holding, testing };
  struct Entry {
    NodeId id{};
    Instant due;
    std::optional<Instant> temporary_since{};
    Step step = Step::holding;
    unsigned tries = 0;
    bool is_granted = false, has_failed = false;
    std::optional<Endpoint> observed{};
    Instant test_at{};  // the earliest time for the next test
  };
  bool is_needed() const noexcept { return found_.is_hidden() || found_.lacks_udp; }
  Duration silence() const noexcept { return s_.config.probe_interval * 3 / 2; }
  Entry* find(const NodeId& id) noexcept;
  bool may_serve(const Member& member) const noexcept;
  void draw(std::size_t count, bool is_temporary);
  void appeal();
  void review();
  void proceed(Entry& entry, const Member& relay);
  void test(Entry& entry, const Member& relay);
  void rest(Entry& entry, bool has_failed);
  void drop_failed();

  Needs s_;
  Sender& sender_;
  const Exposure::Findings& found_;
  ReturnPath tokens_{s_.links.secret("quorumor relays")};
  boost::container::static_vector<Entry, kEntriesMax> entries_;
  PerMember<Instant> shunned_until_{s_.table};
  std::optional<Endpoint> observed_;
  Instant review_at_, appeal_at_;
  Instant moved_at_;   // the earliest time at which a relay's word causes a renewal of all
  Instant silent_at_;  // when the mappings are renewed, unless a probe comes first
};

}  // namespace quorumor
