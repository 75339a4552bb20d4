// Images, deltas and the formats of member state.
#include "services/state/state_change.h"
#include "state_lab.h"

using namespace quorumor;
using test::image_of;
using test::set_to;

TEST_CASE("state keys are printable text without spaces") {
  for (const char* key : {"a", "svc/web:80", "größe"}) CHECK(is_state_key(key));
  for (const char* key : {"", "a b", "a\tb", "a\n", "\x1b[0m", "\xff"}) CHECK_FALSE(is_state_key(key));
  CHECK(is_state_key(std::string(255, 'k')));
  CHECK_FALSE(is_state_key(std::string(256, 'k')));
}

TEST_CASE("a delta leads from every earlier image to the newest, also after tombstones were dropped") {
  Drbg rng(ByteArray<32>{}, "test");
  std::vector<StateImage> history{StateImage{}};
  test::Values model;
  for (int step = 0; step < 60; ++step) {
    std::vector<StateChange> changes;
    for (int i = 0; i < 12; ++i) {
      const std::string key = std::to_string(rng.below(400));
      const std::string value(rng.below(3), 'v');
      changes.push_back(set_to(key, value));
      model[key] = value;
    }
    for (int i = 0; i < 8 && !model.empty(); ++i) {
      const auto gone = std::next(model.begin(), static_cast<std::ptrdiff_t>(rng.below(model.size())));
      changes.push_back({gone->first});
      model.erase(gone);
    }
    history.push_back(history.back().changed(changes, history.back().last()));
  }
  const StateImage& newest = history.back();
  CHECK(newest.changes_to(image_of(model)).empty());
  CHECK(newest.entries().size() == newest.keys() + kStateTombstonesMax);
  CHECK(state_delta_start(newest.delta(history[1].last())) == 0U);
  CHECK(state_delta_start(newest.delta(history[58].last())) > 0U);
  for (const StateImage& old : history) {
    const auto patched = old.patched(newest.delta(old.last()));
    REQUIRE(patched);
    CHECK(patched->root() == newest.root());
  }
  CHECK_FALSE(history[1].patched(newest.delta(history[58].last())));
}

TEST_CASE("a delta serves a holder that has missed only changes of the same key") {
  const StateImage first = image_of({{"address", "a"}, {"load", "1"}});
  const std::vector<StateChange> two{set_to("load", "2")}, three{set_to("load", "3")};
  const StateImage second = first.changed(two, first.last()), third = second.changed(three, second.last());
  const auto patched = first.patched(third.delta(second.last()));
  REQUIRE(patched);
  CHECK(patched->root() == third.root());
  CHECK(third.delta_size(second.last()) == kStateDeltaOverhead + kStateEntryOverhead + 5);
}

TEST_CASE("the root tells an empty value from a deleted key, and a key's end from its value") {
  const StateImage one = image_of({{"a", "x"}});
  const std::vector<StateChange> emptied{set_to("a", "")}, deleted{{"a"}};
  CHECK(one.changed(emptied, 1).root() != one.changed(deleted, 1).root());
  CHECK(image_of({{"ab", "c"}}).root() != image_of({{"a", "bc"}}).root());
}

TEST_CASE("a delta with too many keys, or cut short, is refused") {
  test::Values many;
  for (std::size_t i = 0; i <= kStateKeysMax; ++i) many[std::to_string(i)] = "";
  CHECK_FALSE(StateImage{}.patched(image_of(many).delta(0)));
  const ByteVector delta = image_of({{"key", "value"}}).delta(0);
  for (std::size_t size = 0; size < delta.size(); ++size) {
    CHECK(StateImage{}.patched(Bytes(delta).first(size)).has_value() == (size == kStateDeltaOverhead));
  }
}

TEST_CASE("a state file with any wrong byte, or of another cluster, stops the start") {
  const ClusterId cluster{std::byte{1}};
  const StateImage image = image_of({{"a", "1"}, {"b", ""}});
  ByteVector file = encode_state_file(cluster, image);
  REQUIRE(OwnState::kFile.is_sound(cluster, file));
  CHECK(decode_state_file(cluster, file)->root() == image.root());
  CHECK_FALSE(OwnState::kFile.is_sound(ClusterId{}, file));
  for (std::byte& byte : file) {
    byte ^= std::byte{1};
    CHECK_FALSE(OwnState::kFile.is_sound(cluster, file));
    byte ^= std::byte{1};
  }
}

TEST_CASE("an inline delta fits a relayed datagram, and a summary an unproven address") {
  const ByteVector record(StateHead::kRecordSize), delta(kStateInlineMax), tree_header(16);
  Message message;
  message.kind = kStateMessage;
  message.payload = tree_header;
  const std::size_t rumor = kRumorListOverhead + rumor_size({kStateRumor, record, delta});
  CHECK(limits::kShortOverhead + message_size(message) + rumor <= path::kCarriedMax);
  const auto summary = encode_state_summary({.departed = 1});
  message.payload = summary.bytes();
  CHECK(limits::kShortOverhead + message_size(message) <= limits::kUnprovenPing);
}
