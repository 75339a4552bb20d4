// Members with two addresses each, of which the first stops working for one member. A machine of the simulated world
// has one address, so a tap carries the datagrams for the second addresses.
#include "node/core/impl.h"
#include "support/labs/support.h"

#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kMembers = 8, kCut = 7;

Endpoint second_of(std::size_t i) { return Endpoint::v4(172, 16, static_cast<std::uint8_t>(i), 1, 7947); }

struct TwoNetworks {
  sim::World world;
  std::size_t by_second = 0;  // datagrams

  explicit TwoNetworks(std::uint64_t seed = 41) : world(seed) {
    for (std::size_t i = 0; i < kMembers; ++i) {
      sim::NodeSpec s = spec("n" + std::to_string(i), std::vector<std::size_t>(i == 0 ? 0 : 1, 0));
      if (i == 0) s.roles = {std::string(kKeymasterRole)};
      s.advertise = {Endpoint::v4(10, 0, static_cast<std::uint8_t>(i), 1, 7947), second_of(i)};
      world.start(world.add(s), i == 0);
      REQUIRE(world.endpoint(i) == s.advertise.front());
    }
    world.set_tap([this](std::size_t from, const Transmit& t) {
      for (std::size_t i = 0; i < kMembers; ++i) {
        if (t.to != second_of(i)) continue;
        ++by_second;
        world.inject(i, second_of(from), t.datagram);
      }
    });
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
    world.run_for(30s);
  }
  // Tells of each dial of `node` from now on.
  void watch_dials(std::size_t node, std::function<void(const Endpoint&)> tell) {
    world.add_meddler(node, [tell = std::move(tell)](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        const auto* request = std::get_if<StreamRequest>(&output);
        if (request != nullptr && request->action == StreamRequest::Action::dial) tell(request->to);
      }
      return outputs;
    });
  }
  void cut_first() {
    world.set_reachable([](std::size_t a, std::size_t b) { return a != kCut && b != kCut; });
  }
};

}  // namespace

TEST_CASE("addresses: a member whose first address fails is found at its second, and nobody suspects it") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    TwoNetworks lab(seed);
    CHECK(lab.by_second == 0);
    lab.world.clear_events();
    lab.cut_first();
    lab.world.run_for(2min);
    CHECK(lab.world.all_alive());
    CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
    for (std::size_t i = 0; i < kCut; ++i) {
      const NodeParts& s = CoreAccess::impl(lab.world.peek(i)).state;
      CHECK(s.contacts[*s.table.find(lab.world.id(kCut))].proven == second_of(kCut));
    }
    lab.world.crash(kCut);
    CHECK(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, kCut); }, 60s));
  }
}

TEST_CASE("addresses: remembered members and lost members are dialled at their second addresses too") {
  TwoNetworks lab;
  std::array<std::size_t, kMembers> dials{};
  for (std::size_t i = 0; i < kMembers; ++i) {
    lab.watch_dials(i, [&dials, i](const Endpoint& to) { dials[i] += to.address[0] == second_of(0).address[0]; });
  }
  lab.cut_first();
  lab.world.crash(kCut);
  lab.world.run_for(5min);
  CHECK(std::any_of(dials.begin(), dials.end(), [](std::size_t n) { return n > 0; }));
  lab.world.start(kCut);
  lab.world.run_for(1s);
  CHECK(dials[kCut] > 0);
}

TEST_CASE("addresses: the roll call dials every address of a member that a restarted node does not hear") {
  TwoNetworks lab;
  lab.world.run_for(30s);  // a list is on disk
  lab.world.crash(1);
  for (std::size_t i = 5; i < kMembers; ++i) lab.world.crash(i);
  std::set<Endpoint> dialled;
  lab.watch_dials(1, [&dialled](const Endpoint& to) { dialled.insert(to); });
  lab.world.start(1);
  lab.world.run_for(RollCall::kPause - 1ms);
  dialled.clear();
  lab.world.run_for(100ms);
  for (std::size_t i = 5; i < kMembers; ++i) {
    CAPTURE(i);
    CHECK(dialled.contains(second_of(i)));
  }
}
