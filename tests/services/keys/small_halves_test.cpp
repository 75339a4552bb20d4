// Two halves of two members each that were bootstrapped apart become one cluster by themselves; a chain that liars have
// made moves nobody who has company.
#include "services/keys/keymaster/commands.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Members 0 to `first` - 1 at one epoch, the others, up to `all`, at another. They have not met.
struct TwoParts {
  sim::World world;
  std::size_t first, all;

  TwoParts(std::uint64_t seed, std::size_t first_part, std::size_t second_part, int first_epoch, int second_epoch)
      : world(seed), first(first_part), all(first_part + second_part) {
    ClusterParameters parameters;
    parameters.min_interval_s = 1;
    world.set_parameters(parameters);
    for (std::size_t i = 0; i < all; ++i) {
      const std::size_t founder = i < first ? 0 : first;
      auto s = spec("n" + std::to_string(i), i == founder ? std::vector<std::size_t>{} : std::vector{founder});
      s.roles = {std::string(kKeymasterRole)};
      world.add(s);
    }
    world.start(0, true);
    world.start(first, true);
    world.run_for(100ms);
    for (std::size_t i = 1; i < all; ++i) {
      if (i != first) world.start(i);
    }
    world.run_for(5s);
    for (int epoch = 1; epoch < std::max(first_epoch, second_epoch); ++epoch) {
      if (epoch < first_epoch) rotate(0);
      if (epoch < second_epoch) rotate(first);
      world.run_for(3s);
    }
    REQUIRE(this->epoch(0) == static_cast<unsigned>(first_epoch));
    REQUIRE(this->epoch(all - 1) == static_cast<unsigned>(second_epoch));
  }
  void rotate(std::size_t by) {
    world.act(by, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
  }
  std::uint64_t epoch(std::size_t i) const { return world.peek(i).stats().epoch.value; }
  std::uint64_t chain(std::size_t i) const { return world.peek(i).read(ReadKeys{}).chain; }
  bool is_one() const {
    for (std::size_t i = 1; i < all; ++i) {
      if (chain(i) != chain(0)) return false;
    }
    return true;
  }
};

}  // namespace

TEST_CASE("small halves: two and two become one cluster, on the side of the greater chain, whoever dials") {
  for (const std::size_t dials : {0U, 3U}) {
    for (const int epoch : {1, 5}) {
      CAPTURE(dials);
      CAPTURE(epoch);
      TwoParts parts(71 + dials, 2, 2, epoch, 6);
      const std::uint64_t greater = parts.chain(2);
      parts.world.join(dials, {parts.world.endpoint(3 - dials)});
      CHECK(parts.world.run_until([&] { return parts.is_one(); }, 120s));
      CHECK(parts.chain(0) == greater);
      CHECK(parts.world.count(Event::Kind::member_dead) == 0);
      parts.world.run_for(60s);
      CHECK(parts.world.all_alive());
      parts.rotate(0);  // of those that gave way, one goes on from there
      parts.world.run_for(10s);
      for (std::size_t i = 0; i < 4; ++i) CHECK(parts.epoch(i) == 7);
    }
  }
}

TEST_CASE("small halves: where both are at one number, all choose the same") {
  for (const std::uint64_t seed : {81U, 85U, 86U, 88U, 93U, 94U}) {
    CAPTURE(seed);
    TwoParts parts(seed, 2, 2, 6, 6);
    parts.world.join(0, {parts.world.endpoint(2)});
    CHECK(parts.world.run_until([&] { return parts.is_one(); }, 30s));
    parts.world.run_for(30s);
    CHECK(parts.is_one());
    CHECK(parts.world.all_alive());
  }
}

TEST_CASE("small halves: nobody goes before its companion has seen the other chain too") {
  TwoParts parts(82, 2, 2, 1, 6);
  parts.world.set_reachable(
      [](std::size_t from, std::size_t to) { return std::min(from, to) != 1 || std::max(from, to) < 2; });
  parts.world.join(0, {parts.world.endpoint(2)});
  parts.world.run_for(10min);
  CHECK(parts.world.peek(0).read(ReadKeys{}).foreign.size() == 1);
  CHECK(parts.epoch(0) == 1);
  CHECK(parts.epoch(1) == 1);
  parts.world.set_reachable({});
  CHECK(parts.world.run_until([&] { return parts.is_one(); }, 10min));
  CHECK(parts.epoch(1) == 6);
}

TEST_CASE("small halves: a lone keymaster with a greater chain of its own moves neither two nor three") {
  for (const std::size_t many : {2U, 3U}) {
    CAPTURE(many);
    TwoParts parts(83, many, 1, 1, 6);
    parts.world.join(0, {parts.world.endpoint(many)});
    parts.world.run_for(10min);
    for (std::size_t i = 0; i < many; ++i) CHECK(parts.epoch(i) == 1);
  }
}

TEST_CASE("small halves: two of four members that turn to a chain of their own take nobody along") {
  TwoParts parts(84, 4, 1, 1, 6);
  const ByteVector made_up = CoreAccess::impl(parts.world.peek(4)).state.ring.serialize();
  parts.world.crash(4);
  for (const std::size_t liar : {2U, 3U}) {
    parts.world.act(liar, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(parts.world.now());
      impl.state.ring.give_way_to(std::move(Keyring::deserialize(parts.world.cluster(), made_up).value()));
      return impl.end();
    });
  }
  parts.world.run_for(10min);
  CHECK(parts.epoch(3) == 6);
  CHECK(parts.world.peek(0).read(ReadKeys{}).foreign.size() == 1);
  CHECK(parts.epoch(0) == 1);
  CHECK(parts.epoch(1) == 1);
}

TEST_CASE("small halves: one of two that alone reaches three others does not leave its companion behind") {
  TwoParts parts(86, 2, 3, 1, 6);
  parts.world.set_reachable(
      [](std::size_t from, std::size_t to) { return std::min(from, to) != 1 || std::max(from, to) < 2; });
  parts.world.join(0, {parts.world.endpoint(2)});
  parts.world.run_for(8min);
  CHECK(parts.epoch(0) == 1);
  CHECK(parts.epoch(1) == 1);
  parts.world.set_reachable({});
  CHECK(parts.world.run_until([&] { return parts.is_one(); }, 10min));
  CHECK(parts.epoch(1) == 6);
  CHECK(parts.world.run_until([&] { return parts.world.all_alive(); }, 1min));
}

TEST_CASE("small halves: a companion that denies what it sees holds nobody back for good") {
  TwoParts parts(87, 2, 3, 1, 6);
  parts.world.join(0, {parts.world.endpoint(2)});
  CHECK(parts.world.run_until(
      [&] {
        CoreAccess::impl(parts.world.core(1)).state.foreign = {};
        return parts.epoch(0) == 6;
      },
      25min));
}
