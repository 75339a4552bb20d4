// A member reports `missed` when a sender's events can no longer be had, and only then.
#include "services/events/missed_events.h"

#include "sim/world/process.h"
#include "sim/world/slow_program.h"
#include "support/labs/support.h"

#include <string>
#include <vector>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct MissedLab {
  static constexpr std::size_t kSender = 1, kReader = 2;
  using Lines = std::vector<std::string>;

  sim::World world{11};
  Lines told;  // at the reader: the payloads of events, and "missed NAME" or "perhaps NAME"
  bool is_reader_cut_off = false;

  MissedLab() {
    form_cluster(world, 4);
    world.run_for(6s);
    world.set_recording(false);
    world.set_listener([this](const sim::Recorded& r) {
      if (r.node != kReader) return;
      if (r.event.kind == Event::Kind::user_event) told.emplace_back(as_text(r.delivery.data()).substr(0, 2));
      if (r.event.kind != kMissedNotice) return;
      told.push_back(r.event.reason.substr(0, r.event.reason.find(' ') + 1) + r.event.name);
    });
    world.set_reachable(
        [this](std::size_t a, std::size_t b) { return !is_reader_cut_off || (a != kReader && b != kReader); });
  }

  void send(std::string_view payload, std::chrono::milliseconds ttl = 1s, std::size_t from = kSender) {
    REQUIRE_FALSE(world.broadcast(from, "e", payload, ttl));
    world.run_for(2s);
  }
  void leave(std::size_t node) {
    world.leave(node);
    world.run_for(2s);
    world.crash(node);
  }
  void start(std::size_t node) {
    world.start(node);
    world.run_for(4s);
  }
};

}  // namespace

TEST_CASE("missed: a returning member names the sender of events that have ended") {
  MissedLab lab;
  lab.send("v1");
  lab.leave(MissedLab::kReader);
  lab.send("v2");
  MissedLab::Lines expected{"v1", "missed n1"};
  SUBCASE("they were its last") {}
  SUBCASE("a later one lives") {
    lab.send("v3", 1h);
    expected.emplace_back("v3");
  }
  SUBCASE("it has left") { lab.leave(MissedLab::kSender); }
  SUBCASE("it has restarted twice") {
    for (int i = 0; i < 2; ++i) {
      lab.world.crash(MissedLab::kSender);
      lab.start(MissedLab::kSender);
    }
  }
  SUBCASE("it has crashed") {
    lab.world.crash(MissedLab::kSender);
    expected.back() = "perhaps n1";
  }
  SUBCASE("it has lost its disk") {
    lab.world.crash(MissedLab::kSender);
    lab.world.wipe_disk(MissedLab::kSender);
    lab.start(MissedLab::kSender);
    expected.back() = "perhaps n1";
  }
  lab.world.run_for(10s);
  lab.start(MissedLab::kReader);
  lab.world.run_for(expected.back() == "perhaps n1" ? 70s : 8s);
  CHECK(lab.told == expected);

  // The loss is on disk, so it is reported once.
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kReader);
  lab.world.run_for(10s);
  CHECK(lab.told == expected);
}

TEST_CASE("missed: a sender that was restored from a backup is named if it has sent as many events again") {
  MissedLab lab;
  MissedLab::Lines expected;
  SUBCASE("the backup knows of no event") {}
  bool restarts_again = false;
  SUBCASE("the backup knows of an event") {
    SUBCASE("the sender still runs") {}
    SUBCASE("it has sent a further event, and restarted") { restarts_again = true; }
    lab.send("v0");
    expected.emplace_back("v0");
  }
  const sim::Disk backup = lab.world.disk(MissedLab::kSender);
  lab.send("v1");
  lab.leave(MissedLab::kReader);
  lab.world.crash(MissedLab::kSender);
  lab.world.restore_disk(MissedLab::kSender, backup, std::nullopt);
  lab.start(MissedLab::kSender);
  lab.send("v2");
  // A later claim does not show where the process began.
  sim::with_core(lab.world, MissedLab::kSender, [](auto& core) { core.self.advance(); });
  lab.world.run_for(10s);
  expected.insert(expected.end(), {"v1", "perhaps n1"});
  if (restarts_again) {
    lab.send("v3", 1h);
    lab.leave(MissedLab::kSender);
    lab.start(MissedLab::kSender);
    expected.emplace_back("v3");
  }
  lab.start(MissedLab::kReader);
  lab.world.run_for(70s);
  // The gap and the absence each give a notice.
  const auto notice = std::ranges::find(lab.told, "perhaps n1");
  if (notice != lab.told.end()) lab.told.erase(std::remove(notice + 1, lab.told.end(), "perhaps n1"), lab.told.end());
  CHECK(lab.told == expected);
}

TEST_CASE("missed: a returning member does not name a sender that has sent live events from many processes") {
  MissedLab lab;
  lab.send("v0");
  lab.leave(MissedLab::kReader);
  MissedLab::Lines expected{"v0"};
  for (int i = 1; i <= 6; ++i) {
    if (i % 3 == 0) {
      sim::with_core(lab.world, MissedLab::kSender, [](auto& core) { core.self.outlive(core.state.generation); });
    } else {
      lab.world.restart(MissedLab::kSender);
    }
    lab.world.run_for(4s);
    lab.send(expected.emplace_back("v" + std::to_string(i)), 1h);
  }
  lab.start(MissedLab::kReader);
  lab.world.run_for(70s);
  CHECK(lab.told == expected);
}

TEST_CASE("missed: a sender that has lost its disk is named if it has sent as many events again") {
  MissedLab lab;
  lab.send("v1");
  SUBCASE("the reader has left") { lab.leave(MissedLab::kReader); }
  SUBCASE("the reader is cut off") { lab.is_reader_cut_off = true; }
  lab.world.crash(MissedLab::kSender);
  lab.world.wipe_disk(MissedLab::kSender);
  lab.start(MissedLab::kSender);
  lab.send("v2");
  lab.world.run_for(10s);
  // The next process must still state that the numbers have started again.
  lab.leave(MissedLab::kSender);
  lab.start(MissedLab::kSender);
  lab.send("v3", 1h);
  if (!std::exchange(lab.is_reader_cut_off, false)) lab.start(MissedLab::kReader);
  lab.world.run_for(70s);
  // The gap and the absence each give a notice.
  lab.told.erase(std::unique(lab.told.begin(), lab.told.end()), lab.told.end());
  REQUIRE(lab.told.size() >= 3);
  CHECK(lab.told[1] == "perhaps n1");
  CHECK(lab.told[2] == "v3");
}

TEST_CASE("missed: a returning member names a crashed sender, also if it is soon the last survivor") {
  MissedLab lab;
  lab.send("v1");
  lab.leave(MissedLab::kReader);
  lab.send("v2");
  lab.world.crash(MissedLab::kSender);
  lab.world.run_for(10s);
  lab.start(MissedLab::kReader);
  for (const std::size_t other : {0U, 3U}) lab.world.crash(other);
  lab.world.run_for(90s);
  CHECK(lab.told == MissedLab::Lines{"v1", "perhaps n1"});
}

TEST_CASE("missed: a returning member names a crashed sender, also if it restarts before it has decided") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.send("v1");
  lab.world.crash(MissedLab::kSender);
  lab.world.run_for(10s);
  lab.start(MissedLab::kReader);
  sim::with_core(lab.world, MissedLab::kReader, [&](auto& core) {
    core.transitions.hold_gone(*core.state.table.find(lab.world.id(MissedLab::kSender)), MemberState::dead,
                               core.state.now);
    core.state.snapshot_dirty = true;
  });
  lab.leave(MissedLab::kReader);
  REQUIRE(lab.told.empty());
  for (int i = 0; i < 2; ++i) {
    lab.start(MissedLab::kReader);
    lab.world.run_for(90s);
    lab.leave(MissedLab::kReader);
    CHECK(lab.told == MissedLab::Lines{"perhaps n1"});
  }
}

TEST_CASE("missed: a restored sender that has left is named, also if its body comes late") {
  MissedLab lab;
  const sim::Disk backup = lab.world.disk(MissedLab::kSender);
  lab.send("v1");
  lab.leave(MissedLab::kReader);
  lab.world.crash(MissedLab::kSender);
  lab.world.restore_disk(MissedLab::kSender, backup, std::nullopt);
  lab.start(MissedLab::kSender);
  lab.send("v2");
  lab.leave(MissedLab::kSender);
  lab.world.run_for(10s);
  lab.world.start(MissedLab::kReader);
  const Instant until = lab.world.now() + 8s;
  lab.world.run_until(
      [&] {
        Member& sender =
            *CoreAccess::impl(lab.world.core(MissedLab::kReader)).state.table.find(lab.world.id(MissedLab::kSender));
        sender.body.reset();
        return lab.world.now() >= until;
      },
      1min);
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"v1", "perhaps n1"});
}

TEST_CASE("missed: a restored sender is named if its next event comes before its new claim") {
  MissedLab lab;
  const sim::Disk backup = lab.world.disk(MissedLab::kSender);
  lab.send("v1");
  lab.world.crash(MissedLab::kSender);
  lab.world.restore_disk(MissedLab::kSender, backup, std::nullopt);
  // The reader stays in touch with member 3, so it has no absence to report.
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a / 2 == b / 2; });
  lab.start(MissedLab::kSender);
  lab.send("v2");
  lab.send("v3", 1h);
  lab.world.run_for(20s);
  const EventStore& store = CoreAccess::impl(lab.world.core(MissedLab::kSender)).events.store;
  const Rumor event = store.origin(lab.world.id(MissedLab::kSender))->events.rbegin()->second.rumor();
  sim::with_core(lab.world, MissedLab::kReader, [&event](auto& core) { core.intake.take(event); });
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"v1", "missed n1", "v3"});
}

TEST_CASE("missed: a member that wakes without a network names nobody") {
  MissedLab lab;
  lab.send("v1");
  lab.world.set_pause(MissedLab::kReader, true);
  lab.is_reader_cut_off = true;
  lab.world.run_for(30s);
  lab.world.set_pause(MissedLab::kReader, false);
  lab.world.run_for(90s);
  lab.is_reader_cut_off = false;
  lab.world.run_for(60s);
  CHECK(lab.told == MissedLab::Lines{"v1"});
}

TEST_CASE("missed: a restarted sender is not named because its body is missing for a moment") {
  MissedLab lab;
  lab.send("v1");
  lab.world.restart(MissedLab::kSender);
  lab.world.run_for(1500ms);  // the cursor waits for kRestartWait
  sim::with_core(lab.world, MissedLab::kReader, [&](auto& core) {
    core.state.table.find(lab.world.id(MissedLab::kSender))->body.reset();
    core.events.cursors.on_synced(lab.world.id(MissedLab::kSender), core.state.now);
  });
  lab.is_reader_cut_off = true;
  lab.world.run_for(2s);
  CHECK(lab.told == MissedLab::Lines{"v1"});
}

TEST_CASE("missed: a sender that had left is not named if it has only been back with other tags") {
  MissedLab lab;
  lab.send("v1");
  lab.leave(MissedLab::kSender);
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kSender);
  sim::with_core(lab.world, MissedLab::kSender, [](auto& core) {
    core.self.set_metadata(as_bytes("other"));
    core.self.advance();
  });
  lab.world.run_for(2s);
  lab.leave(MissedLab::kSender);
  lab.world.run_for(5s);
  lab.start(MissedLab::kReader);
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"v1"});
}

TEST_CASE("missed: a sender that had left is named if it has been back") {
  MissedLab lab;
  lab.send("v1");
  lab.leave(MissedLab::kSender);
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kSender);
  lab.send("v2");
  lab.leave(MissedLab::kSender);
  lab.world.run_for(5s);
  lab.start(MissedLab::kReader);
  lab.world.run_for(15s);
  CHECK(lab.told == MissedLab::Lines{"v1", "missed n1"});
}

TEST_CASE("missed: a member that was cut off names the sender, and sorts what it still gets") {
  MissedLab lab;
  lab.is_reader_cut_off = true;
  lab.send("v1");
  for (const std::size_t i : {2U, 3U, 4U, 5U}) lab.send("v" + std::to_string(i), 1h, i % 2 == 0 ? 1 : 3);
  lab.is_reader_cut_off = false;
  lab.world.run_for(30s);
  CHECK(lab.told == MissedLab::Lines{"missed n1", "v2", "v3", "v4", "v5"});
}

TEST_CASE("missed: a member that stays alone warns of a gap, and still gets its events later") {
  MissedLab lab;
  const auto send_briefly = [&lab](std::string_view payload, bool is_heard) {
    lab.is_reader_cut_off = !is_heard;
    REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", payload, 1h));
    lab.world.run_for(50ms);
  };
  send_briefly("v1", false);
  lab.world.run_for(2s);
  send_briefly("v2", true);
  lab.is_reader_cut_off = true;
  lab.world.run_for(40s);
  CHECK(lab.told.empty());
  lab.world.run_for(60s);
  CHECK(lab.told == MissedLab::Lines{"perhaps n1"});
  lab.is_reader_cut_off = false;
  lab.world.run_for(60s);
  CHECK(lab.told == MissedLab::Lines{"perhaps n1", "v1", "v2"});
}

TEST_CASE("missed: a crash before a delayed notice loses neither the notice nor the order") {
  MissedLab lab;
  lab.send("v1");
  lab.is_reader_cut_off = true;
  REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", "v2", 1h));
  lab.world.run_for(1s);
  REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", "v3", 1h));
  lab.world.run_for(1s);
  // The reader has just reported a loss, and then gives up on v2 as if no member had it.
  const EventKey last{lab.world.id(MissedLab::kSender),
                      {sim::state_of(lab.world, MissedLab::kSender).generation, Sequence{3}}};
  Rumor v3;
  sim::with_core(lab.world, MissedLab::kSender, [&](auto& core) { v3 = core.events.find(last.origin, Sequence{3}); });
  sim::with_core(lab.world, MissedLab::kReader, [&](auto& core) {
    core.events.missed.report(last.origin, Loss::not_received);
    core.intake.take(v3, &last.origin);
  });
  sim::with_core(lab.world, MissedLab::kReader,
                 [&](auto& core) { core.events.cursors.on_synced(last.origin, core.state.now + 1s); });
  lab.world.run_for(4s);
  REQUIRE(lab.told == MissedLab::Lines{"v1", "missed n1", "v3"});
  lab.world.crash(MissedLab::kReader);
  lab.is_reader_cut_off = false;
  lab.start(MissedLab::kReader);
  lab.world.run_for(20s);
  CHECK(lab.told == MissedLab::Lines{"v1", "missed n1", "v3", "perhaps n1"});

  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kReader);
  lab.world.run_for(10s);
  CHECK(lab.told.size() == 4);
}

TEST_CASE("missed: a newcomer cannot tell when a sender that was paused at its join has sent its last events") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.send("v1");
  lab.world.restart(MissedLab::kSender);  // its new claim counts only the first event
  lab.world.run_for(10s);
  lab.send("v2");
  lab.world.run_for(20s);
  lab.world.set_pause(MissedLab::kSender, true);
  lab.start(MissedLab::kReader);
  lab.world.run_for(30s);
  // The sender's refutation comes by gossip, before any of its frames.
  lab.world.set_loss(MissedLab::kSender, MissedLab::kReader, 1'000'000);
  lab.world.set_pause(MissedLab::kSender, false);
  lab.world.run_for(2s);
  lab.world.set_loss(MissedLab::kSender, MissedLab::kReader, 0);
  lab.world.run_for(30s);
  CHECK(lab.told == MissedLab::Lines{"perhaps n1"});
}

TEST_CASE("missed: a newcomer does not report the history of a sender that has failed unaccused, and then restarts") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.send("v1", 1h);
  lab.send("v2");
  lab.world.run_for(30s);
  lab.world.crash(MissedLab::kSender);
  lab.world.start(MissedLab::kReader);
  lab.world.run_for(200ms);
  sim::with_core(lab.world, MissedLab::kReader, [&lab](auto& core) {
    Member& sender = *core.state.table.find(lab.world.id(MissedLab::kSender));
    REQUIRE(sender.state == MemberState::alive);
    core.transitions.on_failed(sender);
  });
  lab.start(MissedLab::kSender);
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"v1"});
}

TEST_CASE("missed: a restarted newcomer gets the history of a sender that had crashed, or no notice of it") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  MissedLab::Lines expected;
  SUBCASE("it has ended") { lab.send("v1"); }
  SUBCASE("it lives") {
    lab.send("v1", 1h);
    expected.emplace_back("v1");
  }
  lab.world.restart(MissedLab::kSender);  // its new claim states that it has sent an event
  lab.world.run_for(10s);
  lab.world.crash(MissedLab::kSender);
  // Only the sender's disk has the event after this.
  for (const std::size_t i : {0U, 3U}) lab.world.crash(i);
  for (const std::size_t i : {0U, 3U}) lab.start(i);
  lab.start(MissedLab::kReader);
  lab.world.run_for(60s);
  lab.leave(MissedLab::kReader);
  REQUIRE(lab.told.empty());
  lab.start(MissedLab::kSender);
  lab.start(MissedLab::kReader);
  lab.world.run_for(30s);
  CHECK(lab.told == expected);
}

TEST_CASE("missed: a history that only frames have shown is not reported after both have restarted") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.send("v1");
  lab.world.run_for(20s);
  lab.start(MissedLab::kReader);
  lab.world.run_for(20s);
  lab.world.crash(MissedLab::kSender);
  lab.world.run_for(30s);
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kSender);
  lab.start(MissedLab::kReader);
  lab.world.run_for(70s);
  CHECK(lab.told.empty());
}

TEST_CASE("missed: a restarted newcomer neither repeats nor reports a history of which it has got a part") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.send("v1", 1h);
  lab.send("v2");
  lab.world.restart(MissedLab::kSender);
  lab.world.run_for(20s);
  lab.world.crash(MissedLab::kSender);
  lab.start(MissedLab::kReader);
  lab.world.run_for(60s);
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kSender);
  for (int i = 0; i < 2; ++i) {
    lab.start(MissedLab::kReader);
    lab.leave(MissedLab::kReader);
  }
  lab.start(MissedLab::kReader);
  lab.send("v3", 60s);
  lab.world.run_for(30s);
  CHECK(lab.told == MissedLab::Lines{"v1", "v3"});
}

TEST_CASE("missed: nothing is reported while the member keeps up, whatever the sender does") {
  MissedLab lab;
  lab.send("v1", 60s);
  lab.world.crash(MissedLab::kSender);
  lab.world.run_for(70s);
  lab.start(MissedLab::kSender);
  REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", "v2", 60s));
  lab.world.run_for(20ms);
  lab.world.crash(MissedLab::kSender);  // before its disk has the number
  lab.start(MissedLab::kSender);
  lab.send("v3", 60s);
  lab.leave(MissedLab::kSender);
  lab.world.run_for(60s);
  CHECK(lab.told == MissedLab::Lines{"v1", "v2", "v3"});
}

TEST_CASE("missed: an event from a clock that was ahead never runs after the sender's next one") {
  MissedLab lab;
  lab.world.set_wall_offset_now(MissedLab::kSender, 25s);
  lab.send("v1", 60s);
  lab.world.set_wall_offset_now(MissedLab::kSender, 0s);
  lab.world.run_for(3s);
  lab.send("v2", 60s);
  lab.world.run_for(70s);
  REQUIRE(lab.told.size() == 2);  // the first is that event, or its notice
  CHECK(lab.told.back() == "v2");
}

TEST_CASE("missed: a newcomer names a sender whose first event after the join comes from the future") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.world.set_wall_offset_now(MissedLab::kSender, 10min);
  lab.world.run_for(10s);
  lab.world.set_loss(MissedLab::kSender, MissedLab::kReader, 1'000'000);
  lab.world.start(MissedLab::kReader);
  REQUIRE(lab.world.run_until([&] { return sim::state_of(lab.world, MissedLab::kReader).joined; }, 5s));
  lab.world.run_for(100ms);
  // The event arrives before any frame in which the sender states its next number.
  REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", "v1", 2s));
  sim::with_core(lab.world, MissedLab::kSender, [&](auto& core) {
    lab.world.set_loss(MissedLab::kSender, MissedLab::kReader, 0);
    Message& message = core.sender.blank(MessageKind::want);
    message.rumors.push_back(core.events.find(core.state.id(), Sequence{1}));
    Member& reader = *core.state.table.find(lab.world.id(MissedLab::kReader));
    REQUIRE(core.sender.send(reader, message, Sender::bare()));
  });
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"missed n1"});
}

TEST_CASE("missed: a newcomer names a sender that holds a live event from a clock that was ahead") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.world.set_wall_offset_now(MissedLab::kSender, 10min);
  lab.send("v1", 1h);
  lab.world.set_wall_offset_now(MissedLab::kSender, 0min);
  lab.world.restart(MissedLab::kSender);
  lab.world.run_for(10s);
  lab.start(MissedLab::kReader);
  lab.send("v2", 1h);
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"missed n1", "v2"});
}

TEST_CASE("missed: a newcomer does not report an ended event from a clock that was ahead") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.world.set_wall_offset_now(MissedLab::kSender, 10min);
  lab.send("v1", 8s);
  // The event ends while the sender is down, but its next process takes it for one of the future.
  lab.world.crash(MissedLab::kSender);
  lab.world.set_wall_offset_now(MissedLab::kSender, 0min);
  lab.world.run_for(30s);
  SUBCASE("the sender is back before the join") {
    lab.start(MissedLab::kSender);
    lab.start(MissedLab::kReader);
  }
  SUBCASE("the newcomer sees the sender fail first") {
    lab.start(MissedLab::kReader);
    lab.world.run_for(20s);
    lab.start(MissedLab::kSender);
  }
  lab.send("v2", 1h);
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"v2"});
}

TEST_CASE("missed: a restarted member reports a late event that a sender had sent before it lost its disk") {
  constexpr std::size_t kHolder = 3;
  MissedLab lab;
  lab.send("v1", 1h);
  // Only the holder gets the second event, and it is cut off until the reader has restarted.
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a % 2 == b % 2; });
  lab.send("v2", 1h);
  lab.world.crash(MissedLab::kSender);
  lab.world.wipe_disk(MissedLab::kSender);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return a != kHolder && b != kHolder; });
  lab.start(MissedLab::kSender);
  lab.send("v3", 1h);
  lab.world.run_for(10s);
  lab.world.crash(MissedLab::kReader);
  lab.start(MissedLab::kReader);
  lab.world.run_for(10s);
  REQUIRE(lab.told == MissedLab::Lines{"v1", "v3"});
  lab.world.set_reachable([](std::size_t, std::size_t) { return true; });
  lab.world.run_for(90s);
  CHECK(lab.told == MissedLab::Lines{"v1", "v3", "missed n1"});
}

TEST_CASE("missed: a newcomer that was cut off does not take for history what its next sync shows") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.world.set_loss(MissedLab::kSender, MissedLab::kReader, 1'000'000);
  lab.world.start(MissedLab::kReader);
  REQUIRE(lab.world.run_until([&] { return sim::state_of(lab.world, MissedLab::kReader).joined; }, 5s));
  lab.is_reader_cut_off = true;
  lab.send("v1");
  sim::with_core(lab.world, MissedLab::kSender, [](auto& core) { core.self.advance(); });
  lab.world.run_for(4s);
  // A sync brings the claim, and ends the absence only when it is complete.
  const ByteVector claim = to_vector(sim::state_of(lab.world, MissedLab::kSender).self->core->record);
  sim::with_core(lab.world, MissedLab::kReader, [&](auto& core) { core.intake.take({RumorKind::core, claim, {}}); });
  lab.world.set_loss(MissedLab::kSender, MissedLab::kReader, 0);
  lab.is_reader_cut_off = false;
  lab.world.run_for(70s);
  CHECK(lab.told == MissedLab::Lines{"perhaps n1"});
}

TEST_CASE("missed: events from before the join are not reported, also after a restart") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  lab.world.wipe_disk(MissedLab::kReader);
  lab.send("v1");
  lab.world.run_for(10s);
  lab.start(MissedLab::kReader);
  lab.world.run_for(4s);
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kReader);
  lab.send("v2");
  lab.world.run_for(50s);
  CHECK(lab.told == MissedLab::Lines{"v2"});
}

TEST_CASE("missed: only a sender that the rules admit is named") {
  MissedLab lab;
  lab.world.set_edit_options([](std::size_t /*node*/, CoreOptions& options) {
    const std::vector<AllowText> rules{{.on = {"user"}, .from = {"name:n3"}}};
    options.allow_rules = AllowRules::parse(rules).value();
  });
  lab.leave(MissedLab::kReader);
  for (const std::size_t sender : {1U, 3U}) lab.send("v1", 1s, sender);
  lab.world.run_for(10s);
  lab.start(MissedLab::kReader);
  lab.world.run_for(50s);
  CHECK(lab.told == MissedLab::Lines{"perhaps n3"});
}

TEST_CASE("missed: an event that ends before a slow program takes it is reported") {
  MissedLab lab;
  sim::SlowProgram program(lab.world, MissedLab::kReader, /*window=*/1);
  lab.world.set_edit_options([&](std::size_t node, CoreOptions& options) { program.edit_options(node, options); });
  lab.leave(MissedLab::kReader);
  lab.start(MissedLab::kReader);
  lab.send("v1");
  SUBCASE("it waits for room") { lab.send("v2"); }
  SUBCASE("the member stops") {
    lab.leave(MissedLab::kReader);
    lab.world.run_for(5s);
    lab.start(MissedLab::kReader);
  }
  lab.world.run_for(10s);
  CHECK(lab.told == MissedLab::Lines{"missed n1"});
}

TEST_CASE("missed: a later event waits for a slow download, and overtakes only one that has stalled") {
  MissedLab lab;
  lab.world.set_uplink(100'000);
  REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", "v1" + std::string(400'000, 'x'), 1h));
  lab.send("v2", 10s);
  MissedLab::Lines expected{"v1", "v2"};
  SUBCASE("it moves") {}
  SUBCASE("its only holder crashes") {
    lab.world.crash(MissedLab::kSender);
    expected.front() = "missed n1";
  }
  REQUIRE(lab.world.run_until([&] { return lab.told.size() == 2; }, 10min));
  CHECK(lab.told == expected);
}

TEST_CASE("missed: the slow download of one sender's backlog delays the other senders by 30 s at most") {
  MissedLab lab;
  lab.leave(MissedLab::kReader);
  REQUIRE_FALSE(lab.world.broadcast(MissedLab::kSender, "e", "v1" + std::string(1'000'000, 'x'), 1h));
  lab.world.run_for(10s);
  lab.send("v2", 1h, 3);
  lab.world.set_uplink(40'000);
  lab.start(MissedLab::kReader);
  lab.world.run_for(20s);
  REQUIRE(lab.told.empty());
  lab.world.run_for(15s);
  CHECK(lab.told == MissedLab::Lines{"v2"});
}
