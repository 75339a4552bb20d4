// Events at higher rates, and with large payloads.
#include "services/broadcast/tree_lab.h"
#include "services/payloads/payloads.h"
#include "services/revocation/commands.h"

using namespace quorumor;
using quorumor::test::TreeLab;

namespace {

std::optional<VerdictError> switch_on(sim::World& world, Features features) {
  const ByteVector content = encode_feature_order({features, world.wall_of(0)});
  const ByteVector order = join_record(content, world.authority().sign(SignDomain::features, world.cluster(), content));
  return sim::bring(world, 0, [&](NodeCore& core) {
    return core.call(world.now(), PublishOrder{RumorKind::features, order});
  });
}

std::string large_text(std::size_t size) {
  std::string text;
  for (std::size_t i = 0; text.size() < size; ++i) text += std::to_string(i);
  text.resize(size);
  return text;
}

std::size_t count_with(const sim::World& world, const std::string& payload) {
  return static_cast<std::size_t>(std::ranges::count_if(world.events(), [&](const auto& r) {
    return r.event.kind == Event::Kind::user_event && as_text(r.delivery.data()) == payload;
  }));
}

}  // namespace

TEST_CASE("event rate: an order raises it, and nobody is refused or suspected") {
  TreeLab lab(5);
  while (!lab.world.broadcast(0, "e", "")) ++lab.sent;
  CHECK(lab.sent == 50);
  REQUIRE_FALSE(switch_on(lab.world, kEventRate1000));
  lab.world.run_for(10s);
  const std::string payload(limits::kEventPayload, 'x');  // one frame for each
  for (std::size_t i = 0; i < 2500; ++i, ++lab.sent) {
    REQUIRE_FALSE(lab.world.broadcast(i % 5, "e", payload));
    lab.world.run_for(1ms);
  }
  lab.world.run_for(2s);
  CHECK(lab.delivered() == 5 * lab.sent);
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
  for (TreeLab::Index node = 0; node < 5; ++node) {
    for (const std::uint64_t refused : lab.impl(node).state.quotas.refused()) CHECK(refused == 0);
  }
}

TEST_CASE("large event: each member gets it once and in order, a late joiner too") {
  TreeLab lab(8);
  const std::string text = large_text(100'000);
  CHECK(lab.world.broadcast(0, "e", std::string(limits::kLargePayload + 1, 'x')) == BroadcastError::too_large);
  REQUIRE_FALSE(lab.world.broadcast(1, "e", text));
  lab.send(1, 3s);
  CHECK(count_with(lab.world, text) == 8);
  std::vector<std::size_t> sizes;
  for (const auto& r : lab.world.events()) {
    if (r.node == 4 && r.event.kind == Event::Kind::user_event) sizes.push_back(r.delivery.data().size());
  }
  CHECK(sizes == std::vector<std::size_t>{text.size(), 1});

  lab.world.crash(1);
  lab.world.start(lab.world.add(test::spec("late", {0})));
  lab.world.run_for(15s);
  CHECK(count_with(lab.world, text) == 9);
}

TEST_CASE("large event: a quorum signs the payload, and a copy of its manifest is no signature") {
  TreeLab lab(5);
  lab.world.run_for(40s);
  const std::string text = large_text(40'000);
  REQUIRE_FALSE(lab.world.broadcast(0, "q", text, 60s, true));
  const auto manifest = encode_manifest(lab.world.peek(0).services().get<Payloads>().views().at(0).manifest);
  REQUIRE_FALSE(lab.world.broadcast(1, "q", as_text(manifest), 60s, true));
  lab.world.run_for(5s);
  CHECK(lab.delivered() == 0);
  for (TreeLab::Index node = 2; node < 5; ++node) REQUIRE_FALSE(lab.world.broadcast(node, "q", text, 60s, true));
  lab.world.run_for(5s);
  CHECK(count_with(lab.world, text) == 5);
  CHECK(lab.delivered() == 5);
}

TEST_CASE("flood: a flooder's events are not passed on, unless only its pings were refused, which liars can cause") {
  TreeLab lab(30);
  lab.shape();
  bool floods_with_hints = false;
  SUBCASE("pings") {}
  SUBCASE("pings and hints") { floods_with_hints = true; }
  for (TreeLab::Index node = 1; node < lab.world.size(); ++node) {
    NodeParts& state = lab.impl(node).state;
    const Member& origin = *state.table.find(lab.world.id(0));
    for (int i = 0; i < 100; ++i) state.quotas.take(lab.world.now(), origin, Channel::pings);
    for (int i = 0; i < 100 && floods_with_hints; ++i) state.quotas.take(lab.world.now(), origin, Channel::hints);
    REQUIRE(state.quotas.floods(lab.world.now(), origin));
    REQUIRE(state.quotas.is_flooded(lab.world.now()));
  }
  lab.send(0, 500ms);
  CHECK((lab.delivered() < lab.world.size()) == floods_with_hints);
}
