// Frames of members that have no link yet: only what authenticates makes one.
#include <doctest/doctest.h>

#include "wire/frames/fixture.h"

namespace quorumor {
namespace {

using test::kForged;
using test::Node;
using test::Pair;

// A node that knows others, and makes links to those that speak.
struct Onlooker {
  explicit Onlooker(const Keyring& of) : ring(of) {}
  std::optional<DropReason> drop(Bytes frame) {
    const auto envelope = node.links.read(ring, parse_head(frame).value(), frame);
    REQUIRE(envelope);
    ByteArray<limits::kDatagram> buffer;
    for (const Node* n : known) {
      if (id_prefix(n->id) != envelope.value().header.sender_prefix) continue;
      const Links::Peer from{node.links.find(n->id), n->id, n->links.session_key()};
      const auto opened = node.links.open(envelope.value(), from, frame, buffer);
      if (opened) CHECK(opened.value().link == node.links.find(n->id));
      return opened ? std::nullopt : std::optional(opened.error());
    }
    return DropReason::unknown_sender;
  }
  ByteVector forge(const NodeId& sender, std::uint64_t counter = 7) {
    ByteVector out(200);
    const ByteVector plain(out.size() - limits::kShortOverhead, std::byte{1});
    const auto& entry = test::entry_of(ring, 1);
    seal_short(out, plain, {id_prefix(sender), counter}, node.id, entry.announcement.announcement.parameters.suite,
               entry.secrets, test::test_digest("a guess"));
    return out;
  }
  Node node{"reader"};
  const Keyring& ring;
  std::vector<const Node*> known;
};

TEST_CASE("links: a forged frame that names a member without a link makes none") {
  Pair p;
  Onlooker r(p.ring);
  r.known = {&p.a};
  for (int i = 0; i < 5; ++i) CHECK(r.drop(r.forge(p.a.id)) == kForged);
  CHECK(r.drop(r.forge(test::node_id("nobody"))) == std::optional(DropReason::unknown_sender));
  CHECK(r.node.links.size() == 0);
  CHECK(r.node.links.active() == 0);
}

TEST_CASE("links: the first frame that authenticates makes the link, and is not taken twice") {
  Pair p;
  Onlooker r(p.ring);
  r.known = {&p.a};
  p.a.meet(r.node);
  const ByteVector first = p.a.seal_for(r.node, p.entry()), second = p.a.seal_for(r.node, p.entry());
  CHECK(r.drop(r.forge(p.a.id)) == kForged);
  CHECK_FALSE(r.drop(second));
  CHECK(r.node.links.size() == 1);
  CHECK_FALSE(r.drop(first));  // overtaken
  CHECK(r.drop(second) == std::optional(DropReason::replayed));
}

TEST_CASE("links: who was removed and has no link again is not replayed") {
  Pair p;
  Onlooker r(p.ring);
  r.known = {&p.a};
  p.a.meet(r.node);
  const ByteVector frame = p.a.seal_for(r.node, p.entry());
  REQUIRE_FALSE(r.drop(frame));
  r.node.links.remove(r.node.links.find(p.a.id));
  REQUIRE(r.node.links.size() == 0);
  CHECK(r.drop(frame) == std::optional(DropReason::replayed));
  CHECK_FALSE(r.drop(p.a.seal_for(r.node, p.entry())));
}

TEST_CASE("strangers: secrets are kept for a while, by key, and no more than so many") {
  const SessionKey own = test::session_of("own"), one = test::session_of("one"), two = test::session_of("two");
  Strangers strangers;
  const Secret<32>* first = strangers.secret_with(own, 1, one.public_key());
  REQUIRE(first != nullptr);
  CHECK(equal(first->bytes(), own.shared_with(one.public_key())->bytes()));
  CHECK(equal(strangers.secret_with(own, 1, two.public_key())->bytes(), own.shared_with(two.public_key())->bytes()));
  CHECK(strangers.size() == 1);
  CHECK_FALSE(strangers.take(1, one.public_key()));  // of another key
  CHECK(strangers.take(1, two.public_key()));
  CHECK_FALSE(strangers.take(1, two.public_key()));
  CHECK(strangers.secret_with(own, 2, SessionPublicKey{}) == nullptr);  // of small order
  for (std::uint64_t i = 10; i < 10 + 2 * Strangers::kMost; ++i) strangers.secret_with(own, i, SessionPublicKey{});
  CHECK(strangers.size() == Strangers::kMost);
}

}  // namespace
}  // namespace quorumor
