// Channels over real TLS on loopback.
#include "node/io/runtime/runtime.h"
#include "streams_lab.h"
#include "support/labs/channel_service.h"

#include <deque>

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("a lasting stream outlives the maximum lifetime") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.times.lifetime = 100ms;
  Side a{loop};
  Side b{loop, options};
  b.react = [&](StreamId id, const StreamEvent& event) {
    if (event.kind != StreamEvent::Kind::connected) return;
    b.streams->carry_out({StreamRequest::Action::send, id, {}, as_bytes("x"), true, id == kFirstInbound});
  };
  const Endpoint at = b.listen();
  a.dial(1, at);
  REQUIRE(run_until(loop, [&] { return a.seen[1].data == "x"; }));
  a.dial(2, at);
  REQUIRE(run_until(loop, [&] { return a.seen[2].closed == 1; }));  // the later stream has reached its lifetime
  CHECK(b.seen[kFirstInbound].closed == 0);
}

TEST_CASE("two nodes send bulk data and small messages to each other at once, while a third channel is stalled") {
  const TemporaryFolder folder;
  asio::io_context loop{1};
  std::deque<ChannelService> services;  // three for each node
  std::array<std::unique_ptr<Runtime>, 2> nodes;
  for (const unsigned char node : {std::uint8_t{0}, std::uint8_t{1}}) {
    RuntimeOptions options;
    options.directory = make_node(folder, "n" + std::to_string(node), node + 1, {"keymaster"});
    options.bind = {"127.0.0.1:0"};
    options.bootstrap = node == 0;
    if (node == 1) options.join = {nodes[0]->listening().at(0).to_string()};
    auto started = Runtime::start(
        loop, options, [](const Report&, WallTime) {}, [](const std::string&) {});
    REQUIRE_MESSAGE(started.has_value(), message_of(started));
    nodes[node] = std::move(started).value();
    for (ChannelId id = 201; id <= 203; ++id) services.emplace_back(const_cast<NodeCore&>(nodes[node]->core()), id);
  }
  const auto has_met = [&](std::size_t node) {
    const Stats stats = nodes[node]->core().stats();
    return stats.counters.syncs > 0 && stats.by_state[static_cast<std::size_t>(MemberState::alive)] == 2;
  };
  REQUIRE(run_until(loop, [&] { return has_met(0) && has_met(1); }));

  constexpr std::uint32_t kCount = 200;
  constexpr std::array<std::size_t, 3> kSizes{16 * 1024, 50, 16 * 1024};
  const auto peer_of = [&](std::size_t service) { return nodes[1 - service / 3]->credential().id; };
  const auto is_done = [&](std::size_t service) {
    return services[service].peers[peer_of(service)].received == kCount;
  };
  services[2].is_paused = services[5].is_paused = true;
  for (std::size_t i = 0; i < services.size(); ++i) services[i].plan(peer_of(i), kCount, kSizes[i % 3]);
  CHECK(run_until(loop, [&] { return is_done(0) && is_done(1) && is_done(3) && is_done(4); }));
  for (const std::size_t stalled : {2U, 5U}) {
    CHECK(services[stalled].peers[peer_of(stalled)].result == SendResult::full);
    services[stalled].resume(peer_of(stalled));
  }
  CHECK(run_until(loop, [&] { return is_done(2) && is_done(5); }));
  for (std::size_t i = 0; i < services.size(); ++i) CHECK(services[i].peers[peer_of(i)].closed == 0);
}
