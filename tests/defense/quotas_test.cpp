#include "defense/quota/member_quotas.h"

#include "node/core/services.h"
#include "services/events/budgets.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

struct QuotasLab {
  MemberTable table;
  Duration period = 1s;
  std::size_t live = 8;
  MemberQuotas quotas{table, declared_budgets(), period, live};
  Instant now{100s};
  std::uint64_t last = 0;

  Member& add() {
    SignedCredential credential;
    store_le(credential.credential.id.data(), ++last);
    Member* const member = table.insert(std::move(credential), {std::byte{0}});
    REQUIRE(member != nullptr);
    return *member;
  }
  std::uint32_t flood(const Member& member, Channel channel) {
    std::uint32_t taken = 0;
    for (int i = 0; i < 1000; ++i) taken += quotas.take(now, member, channel) ? 1 : 0;
    return taken;
  }
};

}  // namespace

TEST_CASE("quotas: a flood uses up one channel of one member") {
  for (std::size_t flooded = 0; flooded < declared_budgets().size(); ++flooded) {
    QuotasLab lab;
    const Member& liar = lab.add();
    const Member& honest = lab.add();
    const auto channel = static_cast<Channel>(flooded);
    CAPTURE(declared_budgets()[flooded].name);
    const std::uint32_t burst = declared_budgets()[flooded].rate({1s, 8}).burst();
    CHECK(lab.flood(liar, channel) == burst);
    CHECK(lab.quotas.refused()[flooded] == 1000 - burst);
    CHECK(lab.quotas.use_of(lab.now, liar, channel).used == burst);
    CHECK(lab.quotas.use_of(lab.now, liar, channel).refused == 1000 - burst);
    CHECK(lab.quotas.use_of(lab.now, liar, channel).share == 1.0);
    for (std::size_t other = 0; other < declared_budgets().size(); ++other) {
      if (other != flooded) CHECK(lab.quotas.allows(lab.now, liar, static_cast<Channel>(other)));
      CHECK(lab.quotas.take(lab.now, honest, static_cast<Channel>(other)));
    }
  }
}

TEST_CASE("quotas: an origin that sends all that its own node allows has not used most of its budget; a flooder has") {
  QuotasLab lab;
  lab.live = 50;
  const Member& honest = lab.add();
  const Member& liar = lab.add();
  const Channel events = lab.quotas.channel_of({"events", nullptr});
  Gcra own;
  for (int i = 0; i < 3000; ++i, lab.now += 100ms) {
    lab.quotas.take(lab.now, liar, events);
    if (own.take(lab.now, budgets::own_events({1s, lab.live}))) lab.quotas.take(lab.now, honest, events);
    CHECK_FALSE(lab.quotas.is_nearly_used(lab.now, honest, events));
  }
  CHECK(lab.quotas.is_nearly_used(lab.now, liar, events));
  CHECK_FALSE(lab.quotas.is_nearly_used(lab.now, liar, Channel::claims));
}

TEST_CASE("quotas: who is refused something floods for ten seconds; a refusal now and then is no flood of this node") {
  QuotasLab lab;
  const Member& liar = lab.add();
  const Member& honest = lab.add();
  lab.quotas.take(lab.now, honest, Channel::pings);
  CHECK_FALSE(lab.quotas.is_flooded(lab.now));
  lab.flood(liar, Channel::pings);
  CHECK(lab.quotas.floods(lab.now, liar));
  CHECK_FALSE(lab.quotas.floods(lab.now, honest));
  CHECK(lab.quotas.is_flooded(lab.now));
  lab.now += 2s;
  CHECK_FALSE(lab.quotas.is_flooded(lab.now));
  CHECK(lab.quotas.floods(lab.now, liar));
  lab.now += 8s;
  CHECK_FALSE(lab.quotas.floods(lab.now, liar));
  for (int i = 0; i < 100; ++i, lab.now += 1s) {
    CHECK_FALSE(lab.quotas.admits(lab.now, liar, Channel::accusations, budgets::kAccusations.burst() + 1, true));
    CHECK_FALSE(lab.quotas.is_flooded(lab.now));
  }
}

TEST_CASE("quotas: a member that leaves the table takes its budgets along; the sum of refusals stays") {
  QuotasLab lab;
  Member& liar = lab.add();
  const NodeId id = liar.id();
  lab.flood(liar, Channel::syncs);
  lab.table.erase(id);
  const Member& next = lab.add();  // in the same slot
  CHECK(lab.quotas.use_of(lab.now, next, Channel::syncs).refused == 0);
  CHECK(lab.quotas.take(lab.now, next, Channel::syncs));
  CHECK(lab.quotas.refused()[static_cast<std::size_t>(Channel::syncs)] > 900);
}

TEST_CASE("quotas: rates follow the number of live members and the detector's period") {
  QuotasLab lab;
  const Member& asker = lab.add();
  const auto refilled_in = [&](Duration time) {
    lab.flood(asker, Channel::relays);
    lab.now += time;
    return lab.flood(asker, Channel::relays);
  };
  CHECK(refilled_in(6s) == 12);  // 8 members: 2 a second
  lab.live = 400;
  CHECK(refilled_in(24s) == 4);  // 2 in 12 s
  lab.period = 200ms;
  lab.live = 401;  // a node's period does not change while it runs, but this number does
  CHECK(refilled_in(24s) == 20);
}

TEST_CASE("quotas: signature checks are free until half of the common budget is used up") {
  QuotasLab lab;
  const Member& eager = lab.add();
  const Member& quiet = lab.add();
  std::uint32_t checks = 0;
  while (lab.quotas.may_verify(lab.now, eager, false)) {
    lab.quotas.note_verified(lab.now, eager, 1);
    REQUIRE(++checks < 10'000);
  }
  CHECK(checks == MemberQuotas::kChecks.burst() / 2 + 1);  // far above its own share: nobody needed them
  // Now each has a share of its own.
  CHECK(lab.quotas.may_verify(lab.now, quiet, false));
  for (std::uint32_t i = 0; i <= budgets::kNews.burst() - MemberQuotas::kChecksOfOne; ++i) {
    REQUIRE(lab.quotas.may_verify(lab.now, quiet, false));
    lab.quotas.note_verified(lab.now, quiet, 1);
  }
  CHECK_FALSE(lab.quotas.may_verify(lab.now, quiet, false));
}

TEST_CASE("quotas: records that take several checks each get no more checks than others") {
  QuotasLab lab;
  const Member& eager = lab.add();
  std::uint32_t checks = 0;
  for (int i = 0; i < 10'000; ++i) {
    if (!lab.quotas.may_verify(lab.now, eager, true)) continue;
    lab.quotas.note_verified(lab.now, eager, MemberQuotas::kChecksOfOne);
    checks += MemberQuotas::kChecksOfOne;
  }
  CHECK(checks <= MemberQuotas::kChecks.burst());
}

TEST_CASE("quotas: the last quarter of signature checks is for urgent records") {
  QuotasLab lab;
  std::uint32_t plain = 0, urgent = 0;
  for (int peer = 0; peer < 200; ++peer) {  // together they could use up much more
    const Member& member = lab.add();
    while (lab.quotas.may_verify(lab.now, member, false)) {
      lab.quotas.note_verified(lab.now, member, 1);
      ++plain;
    }
  }
  const Member& last = lab.add();
  CHECK(plain <= MemberQuotas::kChecks.burst() * 3 / 4 + 1);
  while (lab.quotas.may_verify(lab.now, last, true)) {
    lab.quotas.note_verified(lab.now, last, 1);
    ++urgent;
  }
  CHECK(plain + urgent >= MemberQuotas::kChecks.burst() - MemberQuotas::kChecksOfOne);
  CHECK(urgent >= MemberQuotas::kChecks.burst() / 4 - MemberQuotas::kChecksOfOne);
  lab.now += 1s;
  CHECK(lab.quotas.may_verify(lab.now, last, false));
}

TEST_CASE("quotas: a budget that refills faster after deaths keeps what is left of its burst") {
  QuotasLab lab;
  lab.live = 24;
  const Member& asker = lab.add();
  REQUIRE(lab.quotas.take(lab.now, asker, Channel::relays, 20));
  lab.live = 4;
  CHECK(lab.flood(asker, Channel::relays) == budgets::relays({}).burst() - 20);
}

TEST_CASE("quotas: a pause earns a member what it could have used meanwhile, for the backlog only") {
  const auto taken_after = [](Duration pause, Duration delay) {
    QuotasLab lab;
    lab.quotas.on_pause(lab.now, lab.now + pause);
    lab.now += pause + delay;
    return lab.flood(lab.add(), Channel::keys) - budgets::kKeys.burst();
  };
  CHECK(taken_after(20s, 0s) == 20);
  CHECK(taken_after(1h, 0s) == 60);
  CHECK(taken_after(20s, MemberQuotas::kBacklogTime) == 0);
}

TEST_CASE("quotas: pauses in a row count as one") {
  QuotasLab lab;
  const auto earned_after = [&](Duration run, Duration pause) {
    lab.now += run + pause;
    lab.quotas.on_pause(lab.now - pause, lab.now);
    return lab.flood(lab.add(), Channel::keys) - budgets::kKeys.burst();
  };
  CHECK(earned_after(1h, 5s) == 5);
  CHECK(earned_after(2s, 5s) == 12);
  CHECK(earned_after(8s, 5s) == 5);
}
