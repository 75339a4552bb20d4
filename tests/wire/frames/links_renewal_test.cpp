// Links while session keys are renewed (docs/protocol/keys.md).
#include <doctest/doctest.h>

#include "wire/frames/fixture.h"

namespace quorumor {
namespace {

struct RenewingPair : test::Pair {
  static void renew(test::Node& node) {
    node.links.renew(test::session_of(node.name + " " + std::to_string(node.links.key_number() + 1)));
  }
  static void learn(test::Node& reader, const test::Node& of) {
    reader.links.renew_peer(reader.links.find(of.id), of.links.session_key(), of.links.key_number());
  }
  // The number of the sender's key in a frame that has opened.
  std::optional<KeyNumber> say(test::Node& from, test::Node& to) {
    const ByteVector frame = from.seal_for(to, entry());
    if (!test::opens(to.links, ring, frame)) return std::nullopt;
    return FrameCounter::unpack(unmask_short(frame, to.id, entry().secrets).counter).sender_key;
  }
};

TEST_CASE("links: a renewed key is used once the peer has used it") {
  RenewingPair p;
  p.renew(p.a);
  CHECK(p.say(p.a, p.b) == 0U);
  CHECK(p.say(p.b, p.a) == 0U);
  p.learn(p.b, p.a);
  CHECK(p.say(p.a, p.b) == 0U);
  const ByteVector overtaken = p.b.seal_for(p.a, p.entry());
  CHECK(p.say(p.b, p.a) == 0U);
  CHECK(p.say(p.a, p.b) == 1U);
  CHECK(test::opens(p.a.links, p.ring, overtaken));
}

TEST_CASE("links: crossing renewals lose no frame, and replay none") {
  RenewingPair p;
  std::vector<ByteVector> spent;
  for (KeyNumber round = 1; round <= 9; ++round) {
    p.a.links.switch_to_newest();
    const ByteVector delayed = p.a.seal_for(p.b, p.entry());
    p.renew(p.a);
    p.renew(p.b);
    CHECK(p.say(p.a, p.b));
    p.learn(p.a, p.b);
    CHECK(p.say(p.a, p.b));
    CHECK(p.say(p.b, p.a) == round % 4);
    p.learn(p.b, p.a);
    CHECK(test::opens(p.b.links, p.ring, delayed));
    spent.push_back(delayed);
    for (const ByteVector& frame : spent) CHECK_FALSE(test::opens(p.b.links, p.ring, frame));
    CHECK(p.b.links.own_keys() <= kOwnKeysMax);
  }
}

TEST_CASE("links: a peer that missed the claim is answered under the former key, until that is wiped") {
  RenewingPair p;
  p.renew(p.a);
  p.a.links.switch_to_newest();
  CHECK_FALSE(p.say(p.a, p.b));
  CHECK(p.say(p.b, p.a));
  CHECK(p.say(p.a, p.b) == 0U);
  p.a.links.wipe_keys_below(1);
  const Links::Secrets left = p.a.links.copy_secrets();
  CHECK(left.session_keys.size() == 1);
  CHECK(left.shared.size() == 1);  // of the new key
  CHECK(left.pairs.empty());
  CHECK_FALSE(p.say(p.b, p.a));
  p.learn(p.b, p.a);
  CHECK(p.say(p.a, p.b) == 1U);
}

TEST_CASE("links: a frame after an introduction has the newest key") {
  RenewingPair p;
  p.renew(p.a);
  ByteArray<limits::kDatagram> out;
  const Bytes frame = p.a.links.seal(p.a.links.find(p.b.id), p.entry(), {}, out, true);
  CHECK_FALSE(test::opens(p.b.links, p.ring, frame));
  p.learn(p.b, p.a);
  CHECK(test::opens(p.b.links, p.ring, frame));
}

TEST_CASE("links: a peer's restart ends its former key too") {
  RenewingPair p;
  const ByteVector held_back = p.a.seal_for(p.b, p.entry());
  p.renew(p.a);
  p.learn(p.b, p.a);
  p.b.links.put(p.a.id, test::session_of("a's second boot").public_key(), 1);
  CHECK(test::drop_of(p.b.links, p.ring, held_back) == test::kForged);
}

}  // namespace
}  // namespace quorumor
