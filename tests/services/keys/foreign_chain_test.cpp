// Two halves that were bootstrapped apart under one authority: they find out, say so, and an operator ends it.
#include "services/joining/commands.h"
#include "services/keys/keymaster/commands.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kMany = 4;  // 0 to 3, at epoch 1
constexpr std::size_t kLone = 4;  // and one at epoch 6
constexpr std::size_t kAll = 5;

// Then the lone one is told of 0. Its chain is the greater, but three must show that; and it takes no lesser one.
struct Halves {
  sim::World world;

  explicit Halves(std::uint64_t seed) : world(seed) {
    ClusterParameters parameters;
    parameters.min_interval_s = 1;
    world.set_parameters(parameters);
    for (std::size_t i = 0; i < kAll; ++i) {
      const bool begins = i == 0 || i == kLone;
      auto s = spec("n" + std::to_string(i), begins ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
      s.roles = {std::string(kKeymasterRole)};
      world.add(s);
    }
    world.start(0, true);
    world.start(kLone, true);
    world.run_for(100ms);
    for (const std::size_t i : {1U, 2U, 3U}) world.start(i);
    world.run_for(10s);
    for (int i = 0; i < 5; ++i) rotate(kLone);
    REQUIRE(epoch(1) == 1);
    REQUIRE(epoch(kLone) == 6);
  }
  void rotate(std::size_t by) {
    world.act(by, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
    world.run_for(3s);
  }
  void meet() {
    world.join(kLone, {world.endpoint(0)});
    world.run_for(150s);
  }
  std::uint64_t epoch(std::size_t i) const { return world.peek(i).stats().epoch.value; }
  std::uint64_t chain(std::size_t i) const { return world.peek(i).read(ReadKeys{}).chain; }
  std::optional<KeysError> adopt(std::size_t i, std::uint64_t name) {
    std::optional<KeysError> error;
    world.act(i, [&](NodeCore& core) {
      const auto adopted = core.call(world.now(), AdoptChain{name});
      if (adopted) return adopted.value();
      error = adopted.error();
      return std::span<const Output>{};
    });
    return error;
  }
  void check_one_cluster() {
    for (std::size_t i = 0; i < kAll; ++i) {
      CHECK(chain(i) == chain(0));
      CHECK(world.peek(i).stats().foreign_chains == 0);
      CHECK(world.peek(i).read(ReadKeys{}).foreign.empty());
    }
    const auto before = world.peek(0).stats().counters.messages_in[static_cast<std::size_t>(MessageKind::ack)];
    world.run_for(60s);
    CHECK(world.all_alive());
    const Counters& c = world.peek(0).stats().counters;
    CHECK(c.messages_in[static_cast<std::size_t>(MessageKind::ack)] > before + 50);
    CHECK(!world.broadcast(1, "both", ""));
    world.run_for(10s);
    std::size_t told = 0;
    for (const auto& r : world.events()) {
      told += r.event.kind == Event::Kind::user_event && r.delivery.topic == "both" ? 1 : 0;
    }
    CHECK(told == kAll);
  }
};

}  // namespace

TEST_CASE("foreign chain: both halves say so, once, with a name that the other half calls its own") {
  Halves halves(91);
  halves.meet();
  for (std::size_t i = 0; i < kAll; ++i) {
    CAPTURE(i);
    const std::size_t other = i == kLone ? 0 : kLone;
    const KeysView keys = halves.world.peek(i).read(ReadKeys{});
    REQUIRE(keys.foreign.size() == 1);
    CHECK(keys.foreign[0].name == halves.chain(other));
    CHECK(keys.foreign[0].epoch == Epoch{halves.epoch(other)});
    CHECK(!keys.foreign[0].shown_by.empty());
    CHECK(halves.world.peek(i).stats().foreign_chains == 1);
    CHECK(halves.epoch(i) == (i == kLone ? 6 : 1));  // nobody has given way
  }
  halves.world.run_for(600s);
  CHECK(halves.world.count(Event::Kind::foreign_chain) == kAll);
}

TEST_CASE("foreign chain: an operator's word at each of one half makes one cluster, whichever chain is kept") {
  for (const bool keep_greater : {true, false}) {
    CAPTURE(keep_greater);
    Halves halves(92);
    halves.meet();
    const std::size_t kept = keep_greater ? kLone : 0, lost = keep_greater ? 0 : kLone;
    const std::uint64_t name = halves.chain(kept);
    for (std::size_t i = 0; i < kAll; ++i) {
      const bool gives_way = keep_greater ? i < kMany : i == kLone;
      if (!gives_way) continue;
      CHECK(!halves.adopt(i, name));
      CHECK(halves.world.run_until([&] { return halves.chain(i) == name; }, 30s));
      if (halves.chain(kMany - 1) == name) break;  // three show it by now: the last takes it by itself
    }
    halves.world.run_for(200s);
    CHECK(halves.world.count(Event::Kind::chain_adopted) >= (keep_greater ? 3 : 1));
    halves.check_one_cluster();
    CHECK(halves.chain(0) == name);
    CHECK(halves.world.count(Event::Kind::member_dead) == 0);
    halves.rotate(lost);  // and the keys go on from there
    halves.world.run_for(20s);
    for (std::size_t i = 0; i < kAll; ++i) CHECK(halves.epoch(i) == (keep_greater ? 7 : 2));
  }
}

TEST_CASE("foreign chain: it is kept by a name of before, too, if it has rotated a few times since") {
  Halves halves(93);
  halves.meet();
  const std::uint64_t name = halves.chain(0);
  halves.rotate(0);
  halves.rotate(1);
  REQUIRE(halves.epoch(2) == 3);
  CHECK(!halves.adopt(kLone, name));
  halves.world.run_for(200s);
  halves.check_one_cluster();
  CHECK(halves.epoch(kLone) == 3);
}

TEST_CASE("foreign chain: it survives a restart, for it is on disk") {
  Halves halves(94);
  halves.meet();
  const std::uint64_t name = halves.chain(0);
  CHECK(!halves.adopt(kLone, name));
  REQUIRE(halves.world.run_until([&] { return halves.chain(kLone) == name; }, 30s));
  halves.world.run_for(1s);
  halves.world.crash(kLone);
  halves.world.start(kLone);
  halves.world.run_for(200s);
  CHECK(halves.chain(kLone) == name);
  halves.check_one_cluster();
}

TEST_CASE("foreign chain: only a chain that was shown can be adopted, and only one that is not our own") {
  Halves halves(95);
  CHECK(halves.adopt(0, halves.chain(kLone)) == KeysError::unknown_chain);
  halves.meet();
  CHECK(halves.adopt(0, halves.chain(0)) == KeysError::own_chain);
  CHECK(halves.adopt(0, halves.chain(kLone) + 1) == KeysError::unknown_chain);
  CHECK(halves.adopt(0, 0) == KeysError::unknown_chain);
  halves.world.run_for(60s);
  CHECK(halves.epoch(0) == 1);
}

TEST_CASE("foreign chain: where three hold the greater chain the others take it by themselves, and nobody is warned") {
  sim::World world(96);
  ClusterParameters parameters;
  parameters.min_interval_s = 1;
  world.set_parameters(parameters);
  for (std::size_t i = 0; i < 6; ++i) {
    const bool begins = i == 0 || i == 2;
    auto s =
        spec("n" + std::to_string(i), begins ? std::vector<std::size_t>{} : std::vector<std::size_t>{i < 2 ? 0U : 2U});
    s.roles = {std::string(kKeymasterRole)};
    world.add(s);
  }
  world.start(0, true);
  world.start(2, true);
  world.run_for(100ms);
  for (const std::size_t i : {1U, 3U, 4U, 5U}) world.start(i);
  world.run_for(5s);
  for (int i = 0; i < 5; ++i) {
    world.act(2, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
    world.run_for(3s);
  }
  world.join(0, {world.endpoint(2)});
  world.run_for(200s);
  for (std::size_t i = 0; i < 6; ++i) {
    CHECK(world.peek(i).stats().epoch == Epoch{6});
    CHECK(world.peek(i).read(ReadKeys{}).foreign.empty());
  }
  CHECK(world.count(Event::Kind::foreign_chain) == 0);
  CHECK(world.all_alive());
}

TEST_CASE("foreign chains: a bounded number, of a bounded number of members, for a bounded time") {
  ForeignChains chains;
  const auto digest = [](unsigned n) { return hash("test", {as_bytes(std::to_string(n))}); };
  const auto giver = [](unsigned n) {
    NodeId id{};
    store_le(id.data(), std::uint64_t{n} + 1);
    return id;
  };
  Instant now{1000s};
  const Keyring own{ClusterId{}};
  for (unsigned chain = 0; chain < 100; ++chain) {
    for (unsigned g = 0; g < 20; ++g) chains.note({digest(chain)}, Epoch{1}, {}, giver(g), now += 1ms);
  }
  CHECK(chains.all().size() == ForeignChains::kChainsMax);
  for (const auto& c : chains.all()) CHECK(c.shown_by.size() == ForeignChains::kShownMax);
  CHECK(chains.next_untold(now) == nullptr);
  now += ForeignChains::kGrace;
  std::size_t told = 0;
  while (chains.next_untold(now) != nullptr) ++told;
  CHECK(told == ForeignChains::kChainsMax);
  CHECK(chains.adopt(ForeignChains::name_of(digest(3)), now) == nullptr);
  CHECK(chains.adopt(ForeignChains::name_of(digest(99)), now) != nullptr);
  CHECK(chains.wants({digest(99)}, now));
  CHECK(!chains.wants({digest(98)}, now));
  CHECK(!chains.wants({digest(99)}, now + ForeignChains::kWishPatience));
  // A rotation is the same chain, under its next name.
  chains.note({digest(200), digest(99)}, Epoch{2}, {}, giver(1), now);
  CHECK(chains.all().size() == ForeignChains::kChainsMax);
  CHECK(chains.next_untold(now + 1h) == nullptr);
  chains.settle(own, now + ForeignChains::kPatience);
  CHECK(chains.empty());
}
