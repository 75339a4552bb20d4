// The results of health checks: their encoding, their place in a state, and what members show of them.
#include "state_lab.h"

#include "node/core/services.h"

using namespace quorumor;
using test::StateLab;
using test::Values;

namespace {

const CheckResults kWebPassing{{"web", true}}, kWebFailing{{"web", false}};

struct CheckLab : StateLab {
  using StateLab::StateLab;

  std::optional<Failure> publish(Index i, const CheckResults& results) {
    return sim::bring(world, i, [&](NodeCore& core) { return core.call(world.now(), SetChecks{results}); });
  }
  CheckResults shown(Index reader, Index owner) const { return world.peek(reader).read(ReadChecks{world.id(owner)}); }
  std::vector<CheckResults> notices(Index reader, Index owner) const {
    std::vector<CheckResults> out;
    for (const sim::Recorded& r : world.events()) {
      if (r.node != reader || r.event.kind != kChecksNotice || r.event.id != world.id(owner)) continue;
      out.push_back(r.delivery.details<CheckResults>());
    }
    return out;
  }
  // All running members show these results, and have reported them last.
  bool all_show(Index owner, const CheckResults& results, Duration limit = 3s) {
    return within(limit, [&] {
      for (Index i = 0; i < world.size(); ++i) {
        if (!world.is_running(i)) continue;
        const auto reported = notices(i, owner);
        const bool is_reported = (i == owner && results.empty()) || (!reported.empty() && reported.back() == results);
        if (shown(i, owner) != results || !is_reported) return false;
      }
      return true;
    });
  }
};

CheckResults largest_results() {
  CheckResults results;
  while (results.size() < kChecksMax) results[std::string(kCheckNameMax, static_cast<char>('a' + results.size()))];
  return results;
}

}  // namespace

TEST_CASE("results have one encoding, and all else is refused") {
  using namespace std::string_literals;
  CHECK(*encode_check_results({{"web", true}, {"db", false}}) == "\2db\0\3web\1"s);
  CHECK(encode_check_results({}) == nullptr);
  const Payload largest = encode_check_results(largest_results());
  CHECK(decode_check_results(bytes_of(largest)) == largest_results());
  CHECK(StateImage{}.with_checks(largest).delta_size(0) <= kStateInlineMax);
  for (const std::string& wrong : {"\3web"s, "\3web\2"s, "\0\1"s, "\3w\nb\1"s, "\3WEB\1"s, "\1x\1\1x\1"s, "\1y\1\1x\1"s,
                                   "\41" + std::string(33, 'a') + "\1", *largest + "\1z\1"}) {
    CAPTURE(wrong);
    CHECK_FALSE(decode_check_results(as_bytes(wrong)).has_value());
  }
}

TEST_CASE("results are under the root and in every delta, and are no key") {
  const StateImage plain = test::image_of({{"a", "1"}});
  const StateImage with = plain.with_checks(encode_check_results(kWebPassing));
  CHECK(with.root() != plain.root());
  CHECK(with.root() != plain.with_checks(encode_check_results(kWebFailing)).root());
  CHECK(with.size() == plain.size());
  CHECK(with.keys() == 1);
  CHECK(plain.changes_to(with).empty());
  CHECK(plain.patched(with.delta(plain.last())).value_or(StateImage{}).root() == with.root());
  CHECK(with.patched(plain.delta(plain.last())).value_or(StateImage{}).root() == plain.root());
  CHECK_FALSE(plain.patched(plain.with_checks(make_payload(std::string(kCheckResultsSizeMax + 1, 'x'))).delta(0)));
}

TEST_CASE("results reach all members and a late joiner, without a disk and without a notice of state") {
  CheckLab lab(3);
  lab.world.set_disk_fault(1, sim::Disk::Fault::fail);
  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  CHECK(lab.all_show(1, kWebPassing));
  lab.add();
  CHECK(lab.all_show(1, kWebPassing, 10s));
  CHECK(lab.all_see(1, {}));
  CHECK(lab.world.count(kStateNotice) == 0);
  CHECK(lab.publish(1, {{"Web", true}}).has_value());
  CHECK(lab.attempt(1, {test::set_to("", "\3web\1")}).has_value());
  REQUIRE_FALSE(lab.publish(1, {}));
  CHECK(lab.all_show(1, {}));
}

TEST_CASE("no result outlives its process, and the keys do") {
  CheckLab lab(3);
  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  SUBCASE("without keys") {}
  SUBCASE("with keys") { lab.set(1, "a", "1"); }
  REQUIRE(lab.all_show(1, kWebPassing));
  REQUIRE(lab.reaches_all(1, 3s));
  const Values values = lab.seen(1, 1);
  lab.world.restart(1);
  const auto has_restarted = [&] {
    return lab.parts(0).table.find(lab.world.id(1))->core->core.at.generation == lab.parts(1).generation;
  };
  REQUIRE(lab.world.run_until(has_restarted, 5s));
  CHECK(lab.shown(0, 1) != kWebPassing);
  CHECK(lab.notices(0, 1).back() != kWebPassing);
  CHECK(lab.all_show(1, {}, 15s));

  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  REQUIRE(lab.all_show(1, kWebPassing));
  CHECK(lab.all_see(1, values));
  lab.world.crash(1);
  CHECK(lab.all_show(1, kWebFailing, 30s));
  CHECK(lab.total("state_mismatches") == 0);
}

TEST_CASE("a flapping check is paced, delays no key, and its last result arrives") {
  CheckLab lab(3);
  constexpr int kSeconds = 20;
  for (int i = 0; i < kSeconds * 100; ++i) {
    REQUIRE_FALSE(lab.publish(1, i % 2 == 0 ? kWebFailing : kWebPassing));
    lab.world.run_for(10ms);
  }
  CHECK(lab.count(1, "state_heads_signed") <= 1 + 8 + kSeconds);
  for (int i = 0; i < 10; ++i) {
    const std::uint64_t before = lab.count(1, "state_heads_signed");
    lab.set(1, "a", std::to_string(i));
    lab.world.run_for(20ms);
    CHECK(lab.count(1, "state_heads_signed") > before);
  }
  REQUIRE_FALSE(lab.publish(1, {{"last", true}}));
  CHECK(lab.all_show(1, {{"last", true}}));
}

TEST_CASE("the results under a name are those of its holder") {
  CheckLab lab(3);
  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  REQUIRE(lab.all_show(1, kWebPassing));
  CheckResults of_heir;
  SUBCASE("the heir has no checks") {}
  SUBCASE("the heir has another check") { of_heir = {{"db", true}}; }
  sim::NodeSpec spec = test::spec("n1", {0});
  spec.not_before = std::chrono::floor<std::chrono::seconds>(lab.world.wall_of(0));
  const auto heir = lab.world.add(spec);
  lab.world.start(heir);
  REQUIRE_FALSE(lab.publish(heir, of_heir));
  lab.world.run_for(10s);
  REQUIRE(static_cast<bool>(lab.parts(0).table.find(lab.world.id(1))->superseded));
  CheckResults last;
  for (const sim::Recorded& r : lab.world.events()) {
    if (r.node == 0 && r.event.kind == kChecksNotice && r.event.name == "n1") last = r.delivery.details<CheckResults>();
  }
  CHECK(last == of_heir);
}

TEST_CASE("a passing check is reported only after its member is met") {
  CheckLab lab(3);
  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  REQUIRE(lab.all_show(1, kWebPassing));
  lab.world.set_pause(1, true);
  const auto late = lab.add();
  REQUIRE(lab.within(3s, [&] { return lab.shown(late, 1) == kWebPassing; }));
  REQUIRE_FALSE(static_cast<bool>(lab.parts(late).table.find(lab.world.id(1))->met));
  CHECK(lab.notices(late, 1).empty());
  lab.world.set_pause(1, false);
  CHECK(lab.all_show(1, kWebPassing, 10s));
}

TEST_CASE("accusations alone fail no check") {
  CheckLab lab(2);
  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  REQUIRE(lab.all_show(1, kWebPassing));
  Member& member = *lab.parts(0).table.find(lab.world.id(1));
  member.state = MemberState::unreachable;
  CHECK(lab.shown(0, 1) == kWebPassing);
  member.state = MemberState::alive;
}

TEST_CASE("a result that changed during a partition arrives soon after it") {
  CheckLab lab(4);
  REQUIRE_FALSE(lab.publish(1, kWebPassing));
  REQUIRE(lab.all_show(1, kWebPassing));
  lab.world.set_reachable([](auto from, auto to) { return (from == 1) == (to == 1); });
  REQUIRE(lab.within(30s, [&] { return lab.shown(0, 1) == kWebFailing; }));
  const CheckResults changed{{"web", false}, {"db", true}};
  REQUIRE_FALSE(lab.publish(1, changed));
  lab.world.run_for(30s);
  lab.world.set_reachable([](auto /*from*/, auto /*to*/) { return true; });
  REQUIRE(lab.within(60s, [&] { return lab.shown(0, 1) != kWebFailing; }));
  CHECK(lab.within(3s, [&] { return lab.shown(0, 1) == changed; }));
}

TEST_CASE("malformed results count as none, and hide no key") {
  CheckLab lab(2);
  const StateImage image = test::image_of({{"a", "1"}}).with_checks(make_payload(std::string("\5a\nb;c\1")));
  REQUIRE(lab.offer(1, 0, lab.sign(1, 1, image, 1), image.delta(0)) == IntakeResult::accepted);
  CHECK(lab.shown(0, 1).empty());
  CHECK(lab.seen(0, 1) == Values{{"a", "1"}});
}

TEST_CASE("members with only results leave together without waiting for each other") {
  CheckLab lab(3);
  for (StateLab::Index i = 0; i < 3; ++i) REQUIRE_FALSE(lab.publish(i, kWebPassing));
  for (StateLab::Index i = 0; i < 3; ++i) lab.world.leave(i);
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Event::Kind::left) == 3; }, 30s));
  CHECK(lab.world.count(Event::Kind::undeliverable) == 0);
}
