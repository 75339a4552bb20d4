// Member state among honest members.
#include "state_lab.h"

#include "node/core/services.h"
#include "services/state/operations.h"

using namespace quorumor;
using test::set_to;
using test::StateLab;
using test::Values;

TEST_CASE("a key that is set, changed or deleted reaches all members in a datagram") {
  StateLab lab(8);
  lab.change(2, {set_to("svc/web:80", "up"), set_to("load", std::string("\0\xff", 2)), set_to("flag", "")});
  CHECK(lab.seen(2, 2).size() == 3);
  CHECK(lab.reaches_all(2, 300ms));
  lab.change(2, {{"load"}, set_to("svc/web:80", "draining")});
  const Values expected{{"flag", ""}, {"svc/web:80", "draining"}};
  CHECK(lab.within(300ms, [&] { return lab.all_see(2, expected); }));
  CHECK(lab.told(2, 2) == expected);
  CHECK(lab.told(5, 2) == expected);

  lab.change(2, {{"absent"}, set_to("flag", "")});
  lab.set(1, "svc/db", "up");
  lab.world.run_for(10s);
  CHECK(lab.count(2, "state_heads_signed") == 2);
  CHECK(lab.total("state_pulls") + lab.total("state_reconciliations") == 0);
  const auto services = lab.world.peek(7).read(ReadStates{"", "svc/"});
  REQUIRE(services.size() == 2);
  CHECK(services[0].member == "n1");
  CHECK(services[1].values.size() == 1);
  CHECK(services[1].version == 5);
  CHECK(lab.world.peek(7).read(ReadStates{"n2", ""}).size() == 1);
  CHECK(lab.world.peek(7).read(ReadStates{"n1", "flag"}).empty());
}

TEST_CASE("a wrong key or size changes nothing, and the error says what to do") {
  StateLab lab(2);
  lab.set(0, "k", std::string(65'535, 'x'));
  const auto refuses = [&](const std::vector<StateChange>& changes, const char* hint) {
    const auto error = lab.attempt(0, changes);
    return error && error->is_usage() && error->message.find(hint) != std::string::npos &&
           !ChangeState{changes}.check(lab.world.peek(0).services());
  };
  CHECK(refuses({set_to("a", "")}, "state_max is 65536"));
  CHECK(refuses({{"k"}, set_to("a b", "")}, "without spaces"));
  std::vector<StateChange> many{{"k"}};
  for (int i = 0; i < 1025; ++i) many.push_back(set_to(std::to_string(i), ""));
  CHECK(refuses(many, "at most 1024 keys"));
  CHECK(lab.seen(0, 0).size() == 1);
  many.pop_back();
  lab.change(0, many);
  CHECK(lab.reaches_all(0, 1s));
}

TEST_CASE("a change of a 60 KiB state costs about its own size") {
  StateLab lab(6);
  std::vector<StateChange> all;
  all.reserve(60);
  for (int i = 0; i < 60; ++i) all.push_back(set_to("k" + std::to_string(i), std::string(1000, 'x')));
  lab.change(0, all);
  REQUIRE(lab.reaches_all(0, 1s));
  lab.world.run_for(5s);
  std::size_t bytes = 0;
  lab.world.set_tap([&](std::size_t, const Transmit& sent) { bytes += sent.datagram.size(); });
  lab.world.set_stream_tap([&](std::size_t, const StreamEvent& event) { bytes += event.data.size(); });
  for (const std::size_t size : {100U, 4000U}) {
    bytes = 0;
    lab.set(0, "k7", std::string(size, 'y'));
    CHECK(lab.reaches_all(0, 500ms));
    CHECK(bytes / 5 > size);
    CHECK(bytes / 5 < size + 1500);
  }
}

TEST_CASE("a value of 1 MiB arrives, and a member with a lower state_max refuses it once") {
  Config large;
  large.of_services["state_max"] = 1 << 20;
  StateLab lab(3, large);
  lab.config = {};
  const auto modest = lab.add();
  lab.set(0, "k", "small");
  REQUIRE(lab.reaches_all(0, 5s));
  lab.set(0, "k", std::string((1 << 20) - 1, 'x'));
  lab.world.run_for(20s);
  CHECK(lab.seen(1, 0) == lab.seen(0, 0));
  CHECK(lab.seen(modest, 0).empty());
  CHECK(lab.told(modest, 0).empty());
  CHECK(lab.count(modest, "state_too_large") == 1);
  lab.set(0, "k", "small again");
  CHECK(lab.reaches_all(0, 3s));
}

TEST_CASE("a late joiner gets all states at once, and brings its own") {
  StateLab lab(8);
  for (std::size_t i = 0; i < 8; ++i) lab.set(i, "k", std::string(i * 500, 'x'));
  lab.world.run_for(90s);
  const auto late = lab.add();
  lab.set(late, "set", "before the join");
  CHECK(lab.within(1s, [&] { return lab.world.peek(late).read(ReadStates{"", ""}).size() == 9; }));
  CHECK(lab.reaches_all(late, 1s));
  CHECK(lab.count(late, "state_heads_applied") == 8);
  CHECK(lab.count(late, "state_reconciliations") == 1);
}

TEST_CASE("members that start together with their states converge") {
  StateLab lab(1);
  for (int i = 0; i < 15; ++i) lab.set(lab.add(), "k", "v");
  CHECK(lab.within(5s, [&] {
    for (std::size_t i = 0; i < 16; ++i) {
      if (lab.world.peek(i).read(ReadStates{"", ""}).size() != 15) return false;
    }
    return true;
  }));
}

TEST_CASE("a restarted node keeps its state, signs it again, and gets the others' states") {
  StateLab lab(5);
  lab.set(1, "big", std::string(30'000, 'x'));
  lab.set(2, "other", "1");
  lab.world.run_for(90s);
  lab.world.clear_events();
  const auto pulls = lab.total("state_pulls") - lab.count(1, "state_pulls");
  lab.world.restart(1);
  CHECK(lab.told(1, 1).contains("big"));
  CHECK(lab.reaches_all(2, 2s));
  CHECK(lab.within(2s, [&] { return lab.store(3).rank(lab.world.id(1)).generation == lab.parts(1).generation; }));
  CHECK(lab.told(3, 1).empty());
  CHECK(lab.total("state_pulls") == pulls);
  lab.set(1, "after", "restart");
  CHECK(lab.reaches_all(1, 1s));
  CHECK(lab.seen(4, 1).size() == 2);
}

TEST_CASE("a node that has lost its file replaces its old state") {
  StateLab lab(4);
  lab.set(1, "old", "1");
  lab.world.run_for(5s);
  lab.world.crash(1);
  lab.world.wipe_disk(1);
  lab.world.start(1);
  SUBCASE("by an empty one") {}
  SUBCASE("by one with the same versions and other keys") {
    lab.change(1, {set_to("a", std::string(2000, 'x')), set_to("b", "2")});
  }
  CHECK(lab.reaches_all(1, 5s));
  CHECK(lab.told(3, 1) == lab.seen(1, 1));
}

TEST_CASE("a change that cannot be written is neither shown nor sent") {
  StateLab lab(3);
  lab.world.set_keep_snapshots(false);
  lab.set(0, "k", "stored");
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  lab.set(0, "k", "lost");
  lab.world.run_for(5s);
  CHECK(lab.all_see(0, {{"k", "stored"}}));
  CHECK(lab.count(0, "state_heads_signed") == 1);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  const std::uint64_t writes = lab.world.disk(0).version();
  CHECK(lab.within(15s, [&] { return lab.world.disk(0).version() > writes; }));
  CHECK(*decode_state_file(lab.world.cluster(), lab.world.disk(0).file(slot_of(OwnState::kFile)))->find("k") ==
        "stored");
  lab.set(0, "next", "1");
  CHECK(lab.within(1s, [&] { return lab.all_see(0, {{"k", "stored"}, {"next", "1"}}); }));
  CHECK(lab.parts(1).counters.conflicts == 0);
}

TEST_CASE("a state stays while its member is listed, and goes when it is forgotten") {
  Config config;
  config.reap_left_after = 20s;
  StateLab lab(4, config);
  for (int i = 0; i <= 30; ++i) lab.set(3, "k", std::to_string(i));
  lab.world.leave(3);
  lab.world.run_for(8s);
  lab.world.crash(3);
  CHECK(lab.all_see(3, {{"k", "30"}}));
  CHECK(lab.within(40s, [&] { return lab.all_see(3, {}); }));
  CHECK(lab.told(0, 3).empty());
  CHECK(lab.store(0).all().empty());
}

TEST_CASE("both sides of a partition get each other's changes after it heals") {
  StateLab lab(6);
  lab.set(0, "gone", "1");
  REQUIRE(lab.reaches_all(0, 1s));
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a / 3 == b / 3; });
  lab.change(0, {{"gone"}, set_to("left", "1")});
  lab.set(5, "right", "1");
  lab.world.run_for(90s);
  REQUIRE(lab.seen(5, 0).contains("gone"));
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 90s));
  CHECK(lab.reaches_all(0, 6s));
  CHECK(lab.reaches_all(5, 6s));
}

TEST_CASE("changes of all members converge under 20 % loss") {
  StateLab lab(8);
  lab.world.set_loss(200'000);
  for (std::size_t i = 0; i < 80; ++i) {
    lab.set(i % 8, "k" + std::to_string(i % 3), std::string(i % 5 == 0 ? 2000 + i : i, 'x'));
    lab.world.run_for(50ms);
  }
  for (std::size_t owner = 0; owner < 8; ++owner) {
    CHECK(lab.reaches_all(owner, 15s));
    CHECK(lab.told((owner + 1) % 8, owner) == lab.seen(owner, owner));
  }
}

TEST_CASE("fast changes share heads, and the last one arrives") {
  StateLab lab(5);
  for (int i = 0; i < 400; ++i) {
    lab.set(0, "k", std::to_string(i));
    REQUIRE(lab.seen(0, 0).at("k") == std::to_string(i));
    lab.world.run_for(10ms);
  }
  CHECK(lab.reaches_all(0, 400ms));
  CHECK(lab.count(0, "state_heads_signed") <= 20 + 9 * 4 + 2);
  CHECK(lab.count(3, "state_heads_applied") == lab.count(0, "state_heads_signed"));
}

TEST_CASE("a cluster without state sends no summaries, and one with state few") {
  StateLab lab(4);
  const auto sent_in_a_minute = [&] {
    const std::uint64_t before = lab.world.datagrams();
    lab.world.run_for(60s);
    return lab.world.datagrams() - before;
  };
  lab.world.run_for(30s);
  constexpr std::uint64_t kProbes = 4 * 60 * 2;  // pings and acks
  CHECK(sent_in_a_minute() <= kProbes + 8);
  lab.set(0, "k", "v");
  lab.world.run_for(30s);
  const std::uint64_t with_state = sent_in_a_minute();
  CHECK(with_state >= kProbes + 4 * 20 - 8);
  CHECK(with_state <= kProbes + 4 * 20 + 8);
}

TEST_CASE("changes wait for a slow disk, share the next write, and fail with the write before them") {
  StateLab lab(3);
  std::vector<StateImage> writes;
  std::vector<Output> others;
  lab.world.add_meddler(0, [&](NodeCore&, std::span<const Output> outputs) {
    others.clear();
    for (const Output& output : outputs) {
      const auto* const persist = std::get_if<Persist>(&output);
      if (persist == nullptr || persist->what != slot_of(OwnState::kFile)) {
        others.push_back(output);
        continue;
      }
      CHECK_FALSE(persist->before_sending);
      writes.push_back(decode_state_file(lab.world.cluster(), persist->bytes).value());
    }
    return std::span<const Output>(others);
  });
  const auto finish = [&](bool on_disk) {
    lab.world.act(0,
                  [&](NodeCore& core) { return core.on_written(lab.world.now(), slot_of(OwnState::kFile), on_disk); });
    lab.world.run_for(1s);
  };
  for (const char* key : {"a", "b", "c"}) lab.set(0, key, "1");
  lab.world.run_for(5s);
  CHECK(writes.size() == 1);
  CHECK(lab.all_see(0, {}));
  CHECK(lab.count(0, "state_heads_signed") == 0);
  finish(true);
  CHECK(lab.all_see(0, {{"a", "1"}}));
  REQUIRE(writes.size() == 2);
  CHECK(writes[1].keys() == 3);

  lab.set(0, "d", "1");
  CHECK(lab.world.peek(0).services().get<MemberStates>().own().accepted().last() == 4);
  finish(false);
  CHECK(lab.world.peek(0).services().get<MemberStates>().own().accepted().last() == 1);
  REQUIRE(writes.size() == 3);
  CHECK(writes[2].root() == writes[0].root());
  lab.set(0, "e", "1");
  finish(false);  // of the old image, which the new change does not depend on
  finish(true);
  CHECK(writes.size() == 4);
  CHECK(lab.all_see(0, {{"a", "1"}, {"e", "1"}}));
  CHECK(lab.told(0, 0) == lab.seen(0, 0));
}

TEST_CASE("the count of keys has each member once, and no deleted key") {
  StateLab lab(3);
  lab.change(0, {set_to("a", "1"), set_to("b", "1"), set_to("c", "1")});
  lab.set(1, "a", "1");
  lab.change(0, {{"b"}});
  lab.world.run_for(1s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(lab.world.peek(i).services().get<MemberStates>().keys() == 3);
}
