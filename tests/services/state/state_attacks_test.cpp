// Member state among liars.
#include "state_lab.h"

#include <algorithm>

using namespace quorumor;
using test::image_of;
using test::set_to;
using test::StateLab;
using test::Values;

namespace {

// Changes each stream send of `liar` that contains `marker`: it damages the marker, or sends nothing.
void tamper(StateLab& lab, std::size_t liar, std::string_view marker, bool is_silent) {
  const auto kept = std::make_shared<std::pair<std::vector<Output>, std::deque<ByteVector>>>();
  lab.world.add_meddler(liar, [=](NodeCore&, std::span<const Output> outputs) {
    kept->first.clear();
    for (Output output : outputs) {
      auto* const request = std::get_if<StreamRequest>(&output);
      const auto at = request != nullptr ? as_text(request->bytes).find(marker) : std::string_view::npos;
      if (at != std::string_view::npos) {
        if (is_silent) continue;
        ByteVector& damaged = kept->second.emplace_back(to_vector(request->bytes));
        damaged[at] ^= std::byte{1};
        request->bytes = damaged;
      }
      kept->first.push_back(std::move(output));
    }
    return std::span<const Output>(kept->first);
  });
}

}  // namespace

TEST_CASE("nobody can sign another member's state, or use up its rate limit") {
  StateLab lab(3);
  const StateImage forged = image_of({{"k", "forged"}});
  for (std::uint64_t version = 1; version < 50; ++version) {
    CHECK(lab.offer(2, 1, lab.sign(2, 0, forged, version), forged.delta(0)) == IntakeResult::forged);
  }
  CHECK(lab.seen(1, 0).empty());
  const StateImage real = image_of({{"k", "real"}});
  CHECK(lab.offer(0, 1, lab.sign(0, 0, real, 1), real.delta(0)) == IntakeResult::accepted);
}

TEST_CASE("an old head rolls nothing back, also after a restart of its owner") {
  StateLab lab(3);
  lab.set(0, "k", "old");
  const StateImage old = image_of({{"k", "old"}});
  const ByteVector first = lab.store(0).find(lab.world.id(0))->record;
  const ByteVector high = lab.sign(0, 0, old, 1000);
  lab.set(0, "k", "new");
  REQUIRE(lab.reaches_all(0, 1s));
  CHECK(lab.offer(2, 1, first, old.delta(0)) == IntakeResult::known);
  lab.world.restart(0);
  lab.world.run_for(3s);
  CHECK(lab.offer(2, 1, high, old.delta(0)) == IntakeResult::known);
  CHECK(lab.all_see(0, {{"k", "new"}}));
}

TEST_CASE("a forwarder's wrong delta is not applied, and does not block the real one") {
  StateLab lab(4);
  const StateImage real = image_of({{"k", "real"}});
  const ByteVector head = lab.sign(0, 0, real, 1);
  lab.offer(2, 1, head, image_of({{"k", "fake"}}).delta(0));
  lab.world.run_for(100ms);
  CHECK(lab.all_see(0, {}));
  CHECK(lab.total("state_mismatches") == 1);
  CHECK(lab.offer(3, 1, head, real.delta(0)) == IntakeResult::accepted);
  CHECK(lab.seen(1, 0) == Values{{"k", "real"}});
}

TEST_CASE("of two states under one version, all members keep the same one") {
  StateLab lab(7);
  const StateImage a = image_of({{"a", "1"}}), b = image_of({{"b", "1"}});
  const ByteVector head_a = lab.sign(6, 6, a, 1), head_b = lab.sign(6, 6, b, 1);
  lab.world.crash(6);
  for (std::size_t i = 0; i < 6; ++i) lab.offer(6, i, i % 2 == 0 ? head_a : head_b, (i % 2 == 0 ? a : b).delta(0));
  REQUIRE(lab.seen(0, 6) != lab.seen(1, 6));
  CHECK(lab.within(3s, [&] { return lab.all_see(6, lab.seen(0, 6)); }));
  CHECK(lab.seen(0, 6).size() == 1);
  CHECK(lab.parts(0).counters.conflicts + lab.parts(1).counters.conflicts > 0);
}

TEST_CASE("a member that brings a head and then lies or is silent only delays the state") {
  for (const bool is_silent : {false, true}) {
    CAPTURE(is_silent);
    StateLab lab(4);
    lab.drop_datagrams_to(3);
    lab.set(0, "k", "genuine" + std::string(3000, 'x'));
    REQUIRE(lab.within(1s, [&] { return !lab.seen(1, 0).empty(); }));
    tamper(lab, 1, "genuine", is_silent);
    lab.offer(1, 3, lab.store(1).find(lab.world.id(0))->record, {});
    CHECK(lab.reaches_all(0, is_silent ? 1300ms : 300ms));
    CHECK(lab.count(3, "state_mismatches") == (is_silent ? 0 : 2));
    CHECK(lab.count(3, "state_pulls") == (is_silent ? 2 : 3));
  }
}

TEST_CASE("a head whose state nobody serves causes few requests, and the last state stays") {
  StateLab lab(4);
  lab.set(0, "k", "1");
  REQUIRE(lab.reaches_all(0, 1s));
  lab.offer(0, 1, lab.sign(0, 0, image_of({{"k", "withheld"}}), 99), {});
  lab.world.run_for(60s);
  CHECK(lab.count(1, "state_pulls") == StatePulls::kSourcesMax);
  CHECK(lab.all_see(0, {{"k", "1"}}));
}

TEST_CASE("a flooding owner gets its rate and no more") {
  StateLab lab(3);
  for (std::uint64_t version = 1; version <= 200; ++version) {
    const StateImage image = image_of({{"k", std::to_string(version)}});
    lab.offer(0, 1, lab.sign(0, 0, image, version), image.delta(0));
    lab.world.run_for(5ms);
  }
  CHECK(lab.count(1, "state_heads_applied") <= 32 + 10 + 1);
  CHECK(lab.count(1, "state_heads_applied") >= 32);
  lab.set(2, "k", "unaffected");
  CHECK(lab.reaches_all(2, 300ms));
}

TEST_CASE("a revoked member's state goes, and a thief's high version does not outlive the pardon") {
  StateLab lab(4);
  const StateImage stolen = image_of({{"k", "thief"}});
  const ByteVector head = lab.sign(3, 3, stolen, ~std::uint64_t{0});
  CHECK(lab.offer(3, 1, lab.sign(3, 3, stolen, 1, Generation{~std::uint64_t{0}}), stolen.delta(0)) ==
        IntakeResult::orphaned);
  lab.world.crash(3);
  lab.offer(3, 1, head, stolen.delta(0));
  REQUIRE(lab.within(1s, [&] { return lab.all_see(3, {{"k", "thief"}}); }));
  REQUIRE_FALSE(sim::revoke(lab.world, 3, 0));
  CHECK(lab.within(2s, [&] { return lab.all_see(3, {}); }));
  CHECK(lab.told(2, 3).empty());
  sim::reissue(lab.world, 3);
  lab.world.start(3);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 30s));
  CHECK(lab.offer(2, 1, head, stolen.delta(0)) == IntakeResult::known);
  lab.set(3, "k", "owner");
  CHECK(lab.reaches_all(3, 5s));
}

TEST_CASE("a renewed member keeps its state when its old serial is revoked") {
  StateLab lab(3);
  lab.set(2, "k", "v");
  REQUIRE_FALSE(sim::renew(lab.world, 2));
  lab.world.run_for(3s);
  REQUIRE_FALSE(sim::revoke(lab.world, 2, 0, "old bundle", Serial{1}));
  lab.world.run_for(3s);
  CHECK(lab.all_see(2, {{"k", "v"}}));
}

TEST_CASE("an answer that nobody asked for is not read") {
  StateLab lab(3);
  const StateImage image = image_of({{"k", "v"}});
  const ByteVector head = lab.sign(0, 0, image, 1), delta = image.delta(0);
  lab.say(2, 1, {StateMessage::Type::begin, {}, head, static_cast<std::uint32_t>(delta.size()), delta});
  lab.world.run_for(1s);
  CHECK(lab.seen(1, 0).empty());
}

TEST_CASE("a member that asks without end gets its rate of bytes") {
  StateLab lab(3);
  lab.set(0, "k", std::string(60'000, 'x'));
  REQUIRE(lab.reaches_all(0, 1s));
  lab.world.set_latency(100us, 100us);
  std::size_t bytes = 0;
  lab.world.set_stream_tap([&](std::size_t to, const StreamEvent& event) { bytes += to == 2 ? event.data.size() : 0; });
  for (int i = 0; i < 500; ++i) {
    lab.say(2, 1, {StateMessage::Type::request, {0, 65'536, {{lab.world.id(0)}}}});
    lab.world.run_for(2ms);
  }
  CHECK(bytes > std::size_t{10} << 20);
  CHECK(bytes < std::size_t{18} << 20);
}

TEST_CASE("false summaries cause ever fewer reconciliations") {
  StateLab lab(3);
  StateSummary lie;
  lie.hashes.fill(1);
  const auto payload = encode_state_summary(lie);
  for (int i = 0; i < 240; ++i) {
    lab.world.act(2, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(lab.world.now());
      Message& message = impl.sender.blank(kStateMessage);
      message.payload = payload.bytes();
      impl.sender.send(*impl.state.table.find(lab.world.id(1)), message, Sender::bare());
      return impl.end();
    });
    lab.world.run_for(250ms);
  }
  CHECK(lab.count(1, "state_reconciliations") >= 3);
  CHECK(lab.count(1, "state_reconciliations") <= 8);
}

TEST_CASE("liars that occupy the owner's accepted connections do not block its large state") {
  Config config;
  config.streams_max = 16;
  StateLab lab(8, config);
  const Values values{{"k", "genuine" + std::string(3000, 'x')}};
  const auto keep_busy = [&] {
    for (std::size_t liar = 4; liar < 8; ++liar) lab.say(liar, 0, {});
  };
  for (std::size_t liar = 4; liar < 8; ++liar) tamper(lab, liar, "genuine", false);
  keep_busy();
  lab.world.run_for(500ms);
  lab.set(0, "k", values.at("k"));
  CHECK(lab.within(20s, [&] {
    keep_busy();
    return lab.all_see(0, values);
  }));
}
