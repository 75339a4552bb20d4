// Finds *offenders*: members that keep sending this node more than its rate limits allow (docs/protocol/overload.md,
// "Offenders"). They are only reported. The operator may evict one, so no member must be able to get another named.
//
// A refusal by the rate limits does not show that. Liars can make an honest member ping too often, they can forward its
// records, and a relay can hold its frames back and release them together. So a refusal only opens an *account*:
//
//  * It counts the member's own frames, if they arrive without a relay, and in the order in which they were sealed.
//  * Each of its token buckets has a rate that no honest member reaches, whatever others ask of it. For hints, relay
//    requests and wants, that is the budget in the smallest cluster, which senders keep (membership/spread/pacer.h).
//  * Nothing is held against the member until it has answered a probe. All later frames were sealed after that probe
//    began. From then on a bucket saves tokens without limit, and only the next answer reduces them to one burst. So no
//    delay, and no pause of this node, can make the frames of a long time look like a flood.
//
// A frame that finds a bucket empty is an *excess*. A member is an offender once excesses have gone on for kExcessMin,
// and until kReportedFor after the last.
//
// An attacker can still: flood without being named, by reordering its frames or answering probes only by TLS. The rate
// limits apply all the same, and `quorumor peers` shows the refusals.
//
// Memory: one account for each member that was refused something. Only opening it allocates.
#pragma once

#include "base/gcra.h"
#include "membership/parts/service.h"

#include <array>
#include <string_view>
#include <vector>

namespace quorumor {

class Offenders final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr Duration kExcessMin = 10s;
  static constexpr Duration kExcessGapMax = 15s;  // between two excesses of one series
  static constexpr Duration kReportedFor = 5min;

  struct Offender {
    const Member* member = nullptr;
    std::string_view limit;  // the one that it has exceeded last
    Duration lasted{};       // its latest series of excesses
    Duration age{};          // since the end of that series
  };

  explicit Offenders(const ServiceHost& host) : s_(host) {}

  // Requires: the sender was refused something lately. The frame is its newest, and came without a relay.
  // `message` is nullptr if it was not decoded.
  void on_flooder_frame(const Member& sender, const Message* message);
  // Without members that have left or are evicted.
  std::vector<Offender> list() const;

  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_probe_acked(const Member& member, Epoch /*under*/) override { on_answer(member); }
  void on_effect(const Effect& effect) override;

 private:
  enum class Limit : std::uint8_t { frames, requests, hints, relays, wants };  // from `hints` on, senders pace
  static constexpr std::array<std::string_view, 5> kLimitNames{"frames", "requests", "hints", "relays", "wants"};

  struct Series {
    Instant first = Instant::min(), last = Instant::min();
    Limit limit = Limit::frames;
  };
  struct Account {
    Instant open_until = Instant::min();
    std::array<Instant, kLimitNames.size()> paid_until{};  // as in a Gcra, but it may lie far in the past
    Series current, reported;
    Gcra probes;
    bool has_answered = false;
    bool needs_probe = false;  // an excess did not count, for lack of an answer
  };

  bool has_account(const Member& member) const noexcept { return s_.now < accounts_[member].open_until; }
  Rate rate_of(Limit limit) const;
  void charge(const Member& sender, Limit limit);
  void on_answer(const Member& member);
  void on_excess(const Member& sender, Limit limit);

  Needs<ReadsClock, ReadsTable, ReadsContacts, ReadsQuotas, ReadsServices> s_;
  PerMember<Account> accounts_{s_.table};
  Instant last_reported_ = Instant::min();  // the last excess of any offender
};

}  // namespace quorumor
