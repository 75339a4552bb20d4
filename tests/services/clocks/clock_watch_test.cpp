// A wrong clock is named on both sides without any event, and the warning ends with its cause.
#include "services/clocks/clock_watch.h"

#include "services/events/operations.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

void form_with_notes(sim::World& world, std::size_t members) { form_cluster(world, members); }

std::string clock_problem(sim::World& world, std::size_t node) {
  const ClockWatch& clocks = world.peek(node).services().get<ClockWatch>();
  return clocks.problem().value_or(clocks.problem_of_others().value_or(""));
}

bool clock_problem_has(sim::World& world, std::size_t node, const std::string& part) {
  return clock_problem(world, node).find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("clocks: both sides name a wrong clock until it is set, or its member is gone") {
  for (const bool is_ahead : {false, true}) {
    CAPTURE(is_ahead);
    sim::World world(1);
    form_with_notes(world, 4);
    world.set_wall_offset_now(3, is_ahead ? 20s : -20s);
    REQUIRE(world.run_until(
        [&] {
          return clock_problem_has(world, 0, is_ahead ? "20s ahead" : "20s behind") &&
                 clock_problem_has(world, 3, is_ahead ? "20s behind" : "20s ahead");
        },
        20s));
    world.run_for(ClockWatch::kSkewLifetime + 1min);
    CHECK(clock_problem_has(world, 3, "3 members differ"));
    CHECK(world.peek(3).services().get<ClockWatch>().problem());
    CHECK_FALSE(world.peek(0).services().get<ClockWatch>().problem());
    CHECK(world.count(Event::Kind::clock_warning) == 6);  // once for each side of each pair

    if (is_ahead) {
      world.crash(3);
    } else {
      world.set_wall_offset_now(3, 0s);
      CHECK(clock_problem(world, 3).empty());
    }
    CHECK(world.run_until([&] { return clock_problem(world, 0).empty(); }, 30s));
  }
}

TEST_CASE("clocks: a small difference is no problem") {
  sim::World world(2);
  form_with_notes(world, 3);
  world.set_wall_offset_now(2, -4s);
  world.run_for(3min);
  CHECK(world.count(Event::Kind::clock_warning) == 0);
}

TEST_CASE("clocks: a delayed or malformed answer causes no warning, and an extreme time no overflow") {
  sim::World world(3);
  form_with_notes(world, 2);
  const auto answer = [&](std::initializer_list<std::int64_t> times) {
    ByteArray<24> buffer{};
    Writer note(buffer);
    for (const std::int64_t time : times) note.i64(time);
    Message ack;
    ack.kind = MessageKind::ack;
    ack.notes.add(kClockNote, note.finish());
    NodeParts& parts = CoreAccess::impl(world.core(0)).state;
    parts.services.get<ClockWatch>().on_frame(*parts.table.find(world.id(1)), std::nullopt, ack);
    return clock_problem(world, 0);
  };
  const std::int64_t now = unix_millis(CoreAccess::impl(world.core(0)).state.wall_now());
  CHECK(answer({now - 4000, now - 8000}).empty());
  CHECK(answer({now - 60'000, now - 70'000}).empty());
  CHECK(answer({now}).empty());
  CHECK(answer({now, 0, 0}).empty());
  CHECK(answer({INT64_MIN, INT64_MAX}).empty());
  CHECK_FALSE(answer({now, INT64_MAX}).empty());
  CHECK_FALSE(answer({now, INT64_MIN}).empty());
  CHECK(answer({now, now}).empty());
}

TEST_CASE("clocks: a node does not send an event that its clock makes the others refuse") {
  sim::World world(4);
  form_with_notes(world, 4);
  const auto may_send = [&](std::size_t node, std::chrono::milliseconds ttl) {
    return SendUserEvent{.name = "deploy", .ttl_ms = ttl}.check(world.peek(node).services()).has_value();
  };
  world.set_wall_offset_now(3, -2min);
  REQUIRE(world.run_until([&] { return !may_send(3, 60s); }, 20s));
  CHECK(may_send(3, 10min));
  world.run_for(20s);
  CHECK(may_send(0, 60s));  // one member with a wrong clock, or one liar, stops no other

  world.set_wall_offset_now(3, 20s);
  CHECK(world.run_until([&] { return !may_send(3, 10min); }, 20s));
  world.set_wall_offset_now(3, 0s);
  CHECK(may_send(3, 60s));
}
