// The setting `root` of an accepted pool, across a restart with stored orders.
#include "services/federation/trusted_pools.h"
#include "support/term_cast.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("a pool's pinned root replaces a stored term that only names it") {
  const test::RootKeys stolen("stolen"), next("next");
  const SigningKey founder = test::named_key("founder");
  const SuccessionHead forged =
      test::order_of(stolen, test::first_term(founder, "far", stolen.root), {.authority = "thief", .root = next.root})
          ->head();
  const SuccessionHead genuine = test::order_of(next, test::first_term(founder, "far", next.root))->head();
  const auto start = [&](const Root& pinned, Bytes file) {
    ForeignPool far{"far", founder.public_key(), forged.cluster()};
    far.root = pinned.fingerprint();
    TrustedPools pools(Authorities({}, {}), file);
    pools.accept(std::span(&far, 1));
    return pools;
  };
  const auto follows = [](TrustedPools& pools, const SuccessionHead& head) {
    Envelope envelope;
    envelope.pool = pool_tag(head.cluster());
    attach_orders(envelope, head);
    return pools.take_orders(envelope).kind == TrustedPools::OrderNews::Kind::followed;
  };

  TrustedPools misled = start(stolen.root, {});
  REQUIRE(follows(misled, forged));
  TrustedPools restarted = start(next.root, misled.file());
  REQUIRE(restarted.find(pool_tag(forged.cluster()))->term() == 2);
  CHECK(follows(restarted, genuine));
  CHECK_FALSE(follows(restarted, forged));
}
