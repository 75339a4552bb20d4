// What each member has used of its budgets (budgets.h): one bucket for each channel that the member has used.
//
// Rule: a use is charged only to the member that is proven to have caused it, so nobody can use up another's budget. A
// frame is charged after its AEAD has opened, a claim or an accusation after its signature has held.
//
// Signature checks have a common budget too, kChecks. While half of it is left, any peer may cause checks: capacity
// that nobody needs is free. Below that, each peer has its own share (Channel::news), so who offers much waits first.
// The last quarter is reserved for urgent records: refutations of members that this node doubts, and the authority's
// revocations and endorsements. What is skipped for lack of budget is not lost: gossip offers it several times, and
// digests show what is missing after that.
//
// Who is refused something floods (`floods`): an honest member stays below its budgets. What a flooder says hurries
// nobody's gossip, and while this node is flooded it sends its news in fewer and fuller datagrams
// (membership/spread/gossiper.h).
//
// After a pause, a node reads at once what members have sent over many seconds. So each such use is charged at the
// earliest time of the pause at which the budget allowed it. A member gets no more than if this node had run.
//
// An attacker can still: use its own budgets without end. All that they allow together must be harmless.
//
// Memory: 16 bytes for each channel that a member has used; most members use frames, pings and claims. 16 bytes more
// for each member that was refused something. Not thread-safe.
#pragma once

#include "base/gcra.h"
#include "crypto/identity/authorities.h"
#include "membership/parts/limits/budgets.h"
#include "membership/parts/limits/quotas.h"
#include "membership/table/per_member.h"

#include <memory>
#include <vector>

namespace quorumor {

class MemberQuotas final : public Quotas {
 public:
  static constexpr Rate kChecks{1000, 1s, 2000};                   // 33 ms of CPU a second, at the default event rate
  static constexpr std::uint32_t kChecksOfOne = 1 + kEndorsedMax;  // of one record: one for each authority's key

  // Refusals that are no flood yet: an honest member is refused something once in a while after a mass restart. All are
  // forgotten after two seconds.
  static constexpr Rate kTolerated{2, 1s, 4};
  static constexpr Duration kFloodedFor = 10s;
  static constexpr Duration kPauseMax = 1min;   // of a pause, so much earns budget
  static constexpr Duration kBacklogTime = 1s;  // to read what has arrived in a pause

  // Keeps references: the detector's period, and the number of live members.
  // `budgets`: indexed by Channel.
  MemberQuotas(const MemberTable& table, std::span<const Budget> budgets, const Duration& period,
               const std::size_t& live);

  Channel channel_of(const Budget& budget) const noexcept override;
  bool allows(Instant now, const Member& member, Channel channel, std::uint32_t units = 1) const override {
    return is_lifted_ || buckets(channel)[member].spent.allows(now, rate(now, channel), units);
  }
  bool take(Instant now, const Member& member, Channel channel, std::uint32_t units = 1) override {
    Bucket& bucket = buckets(channel).own(member);
    const Rate& rate = this->rate(now, channel);
    if (!bucket.spent.take(charged_at(now, bucket.spent, rate, units), rate, units) && !is_lifted_)
      return refuse(now, member, channel);
    bucket.used += units;
    return true;
  }
  bool admits(Instant now, const Member& member, Channel channel, std::uint32_t units, bool is_proven) override {
    return allows(now, member, channel, units) || refuse(now, member, channel, is_proven);
  }

  bool is_nearly_used(Instant now, const Member& member, Channel channel) const override {
    const Rate& rate = this->rate(now, channel);
    return !is_lifted_ && !buckets(channel)[member].spent.allows(now, rate, rate.burst() * 2 / 5);
  }

  bool floods(Instant now, const Member& member) const override { return is_recent(now, refused_at_[member].any); }
  bool floods_by_choice(Instant now, const Member& member) const override {
    return is_recent(now, refused_at_[member].without_pings);
  }
  bool is_flooded(Instant now) const override { return !tolerated_.allows(now, kTolerated, kTolerated.burst() / 2); }

  bool has_spare_checks(Instant now) const override {
    return is_lifted_ || checks_.allows(now, checks_rate_, checks_rate_.burst() / 2);
  }
  bool may_verify(Instant now, const Member& peer, bool is_urgent) override {
    if (has_spare_checks(now)) return true;
    if (!checks_.allows(now, checks_rate_, is_urgent ? kChecksOfOne : checks_rate_.burst() / 4)) {
      return refuse(now, peer, Channel::news);
    }
    return is_urgent || admits(now, peer, Channel::news, kChecksOfOne, true);
  }
  void note_verified(Instant now, const Member& peer, std::uint32_t checks) override {
    if (checks == 0) return;
    checks_.take(now, checks_rate_, checks);
    Bucket& bucket = buckets(Channel::news).own(peer);
    bucket.spent.take(now, rate(now, Channel::news), checks);
    bucket.used += checks;
  }

  ChannelUse use_of(Instant now, const Member& member, Channel channel) const {
    const Bucket& bucket = buckets(channel)[member];
    return {bucket.used, bucket.refused, bucket.spent.share(now, rate(now, channel))};
  }
  Crowd crowd() const noexcept override { return {period_, live_, event_rate_}; }
  // This process has not run from `since` until `now`.
  void on_pause(Instant since, Instant now) noexcept {
    // A node that pauses for longer than it runs may not have read the last backlog.
    const bool is_behind = since < backlog_until_ + last_pause_;
    last_pause_ = std::min(now - since, kPauseMax);
    backlog_since_ = std::max(is_behind ? backlog_since_ : since, now - kPauseMax);
    backlog_until_ = now + kBacklogTime;
  }
  void set_event_rate(std::uint32_t rate);
  // In experiments, to measure what floods cost without budgets. The daemon never does this.
  void lift() noexcept { is_lifted_ = true; }
  bool is_lifted() const noexcept override { return is_lifted_; }
  // All members together, those included that have left the table.
  const std::vector<std::uint64_t>& refused() const noexcept { return refused_; }

 private:
  struct Bucket {
    Gcra spent;
    std::uint32_t used = 0, refused = 0;
  };
  struct LastRefusals {
    Instant any, without_pings;
  };
  static bool is_recent(Instant now, Instant refusal) noexcept {
    return refusal != Instant{} && now - refusal < kFloodedFor;
  }
  PerMember<Bucket>& buckets(Channel channel) noexcept { return *buckets_[static_cast<std::size_t>(channel)]; }
  const PerMember<Bucket>& buckets(Channel channel) const noexcept {
    return *buckets_[static_cast<std::size_t>(channel)];
  }
  bool refuse(Instant now, const Member& member, Channel channel, bool is_proven = true) {
    ++buckets(channel).own(member).refused;
    if (channel != Channel::news) {  // those are refused when all members together need many checks
      if (is_proven) refused_at_.own(member).any = now;
      if (is_proven && channel != Channel::pings) refused_at_.own(member).without_pings = now;
      tolerated_.take(now, kTolerated);
    }
    ++refused_[static_cast<std::size_t>(channel)];
    return false;
  }
  const Rate& rate(Instant now, Channel channel) const {
    if (live_ != rates_for_) follow_live(now);
    return rates_[static_cast<std::size_t>(channel)];
  }
  Instant charged_at(Instant now, const Gcra& spent, const Rate& rate, std::uint32_t units) const noexcept {
    if (now >= backlog_until_ || units > rate.burst()) return now;
    return std::min(now, std::max(backlog_since_, spent.ready_at(rate, units)));
  }
  void set_rates() const;
  void follow_live(Instant now) const;

  const MemberTable& table_;
  std::span<const Budget> budgets_;
  std::vector<std::unique_ptr<PerMember<Bucket>>> buckets_;
  PerMember<LastRefusals> refused_at_;
  Gcra checks_, tolerated_;
  Instant backlog_since_, backlog_until_;
  Duration last_pause_{};
  std::vector<std::uint64_t> refused_;
  bool is_lifted_ = false;
  std::uint32_t event_rate_ = kEventRateDefault;
  Rate checks_rate_ = kChecks;
  const Duration& period_;
  const std::size_t& live_;
  // Computed when the number of live members changes: a rate takes divisions.
  mutable std::size_t rates_for_ = 0;
  mutable std::vector<Rate> rates_;
};

}  // namespace quorumor
