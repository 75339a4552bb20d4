// Pairs of members without a direct path, in simulated clusters.
#include "membership/parts/routing/detour.h"

#include "site.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

void cut_pair(Site& site, Site::Index a, Site::Index b) {
  site.world.network().cut(a, b);
  site.world.network().cut(b, a);
}

bool both_use(Site& site, Site::Index a, Site::Index b, PathKind kind) {
  return site.world.run_until([&] { return site.path(a, b) == kind && site.path(b, a) == kind; }, 15s);
}

Site::Index relay_between(Site& site, Site::Index from, Site::Index to) {
  const Endpoint path = path_to(site.state(from), site.member(to, from)).value_or(Endpoint{});
  return site.world.find(member_of(path)).value_or(from);
}

}  // namespace

TEST_CASE("a pair without a direct path keeps a relay, replaces it, and returns to the direct path") {
  Site site(6);
  site.settle();
  cut_pair(site, 1, 2);
  REQUIRE(both_use(site, 1, 2, PathKind::relayed));
  CHECK(site.stays_calm(60s));
  CHECK(site.state(1).reach == Reach{});
  CHECK(site.chat(1, 2, 5) == 5);
  CHECK(site.chat(2, 1, 5) == 5);
  CHECK(site.syncs(1, 2));

  const auto lost = relay_between(site, 1, 2);
  site.world.crash(lost);
  site.world.run_for(25s);
  CHECK(both_use(site, 1, 2, PathKind::relayed));
  CHECK(relay_between(site, 1, 2) != lost);
  CHECK(site.chat(1, 2, 5) == 5);
  CHECK(site.state(1).counters.refutations + site.state(2).counters.refutations == 0);

  site.world.network().mend_all();
  CHECK(both_use(site, 1, 2, PathKind::direct));
}

TEST_CASE("a pair with traffic does not keep one detour for ever") {
  Site site(8);
  site.settle();
  cut_pair(site, 1, 2);
  REQUIRE(both_use(site, 1, 2, PathKind::relayed));
  const auto first = relay_between(site, 1, 2);
  for (int i = 0; i < 10 && relay_between(site, 1, 2) == first; ++i) {
    site.world.run_for(PathFinder::kReviewRate.time_of(1));
    CHECK(site.syncs(1, 2));
    site.world.run_for(2s);
  }
  CHECK(both_use(site, 1, 2, PathKind::relayed));
  CHECK(relay_between(site, 1, 2) != first);
}

TEST_CASE("a member that refuses to relay is no detour") {
  Site site(3);
  site.config.relay_bandwidth = 0;
  for (int i = 0; i < 3; ++i) site.add(std::nullopt);
  site.settle();
  cut_pair(site, 1, 2);
  REQUIRE(both_use(site, 1, 2, PathKind::relayed));
  CHECK(relay_between(site, 1, 2) == 0);
  CHECK(relay_between(site, 2, 1) == 0);
}

TEST_CASE("a member that reaches none of a hidden member's relays goes through a third") {
  Site site(6);
  const auto hidden = site.hide();
  site.settle();
  const auto relays = site.relays_of(hidden);
  Site::Index other = 0;
  while (std::ranges::count(relays, other) != 0) ++other;
  site.state(hidden).without.relay_tests = true;  // otherwise it may name a reserve relay, which needs no detour
  for (const auto relay : relays) cut_pair(site, other, relay);
  site.world.run_for(40s);
  CHECK(has_detour(site.state(other), site.member(hidden, other)));
  CHECK(site.chat(other, hidden, 5) == 5);
  CHECK(site.world.count(Event::Kind::member_dead) == 0);
}

TEST_CASE("a member without UDP opens a channel to one whose TCP port is closed") {
  Site site(4);
  const auto closed = site.add(std::nullopt, {.is_tcp_closed = true});
  const auto blocked = site.add(std::nullopt, {.is_udp_blocked = true});
  site.settle(30s);
  constexpr ChannelId kUnused = 249;
  sim::with_core(site.world, blocked, [&](auto& core) {
    CHECK(core.channels.send(site.member(closed, blocked), kUnused, as_bytes("hello")) == SendResult::queued);
  });
  CHECK(site.world.run_until([&] { return site.state(closed).counters.unknown_stream_frames == 1; }, 5s));
}

TEST_CASE("connections that carry frames leave room for other channels") {
  Site site(0);
  site.config.streams_max = 16;  // four accepted channels
  for (int i = 0; i < 3; ++i) site.add(std::nullopt);
  for (int i = 0; i < 7; ++i) site.add(std::nullopt, {.is_udp_blocked = true});
  site.settle(60s);
  CHECK(site.world.peek(2).stats().network.relays_for == 7);
  constexpr ChannelId kUnused = 249;
  sim::with_core(site.world, 1, [&](auto& core) {
    CHECK(core.channels.send(site.member(2, 1), kUnused, as_bytes("hello")) == SendResult::queued);
  });
  CHECK(site.world.run_until([&] { return site.state(2).counters.unknown_stream_frames == 1; }, 2s));
}
