#include "pki/shared_secret.h"

#include "node/io/store/helpers.h"

namespace quorumor {
namespace {

const WallTime kNow = wall_from_seconds(1'700'000'000);

TEST_CASE("shared secret: nodes admit themselves to one cluster, and renew themselves") {
  Drbg rng = test::make_rng();
  const SigningKey authority = SigningKey::generate(rng);
  const SigningKey one = SigningKey::generate(rng), other = SigningKey::generate(rng);
  const auto first = admit_self(authority, one, {"lan", "n1", "a", 10}, std::nullopt, kNow, rng);
  const auto second = admit_self(authority, other, {"lan", "n2", "", 10}, std::nullopt, kNow, rng);
  REQUIRE(first);
  REQUIRE(second);
  CHECK(first.value().cluster() == second.value().cluster());
  REQUIRE(decode_bundle(encode_bundle(first.value())));
  const Credential& c = first.value().credential.credential;
  CHECK(c.has_role(kKeymasterRole));
  CHECK(c.has_role(kSharedSecretRole));
  CHECK(c.draws.has_value());
  CHECK(c.id != second.value().credential.credential.id);

  const auto later = kNow + std::chrono::hours{24};
  const auto renewed = admit_self(authority, one, {"lan", "n1", "", 10}, first.value(), later, rng);
  REQUIRE(renewed);
  const Credential& now = renewed.value().credential.credential;
  CHECK(now.id == c.id);
  CHECK(now.serial > c.serial);
  CHECK(now.zone == "a");
  CHECK(now.draws == c.draws);

  const auto elsewhere = admit_self(SigningKey::generate(rng), one, {"lan", "n1", "", 10}, first.value(), later, rng);
  test::check_message(test::message_of(elsewhere), {"belongs to the cluster 'lan'", "another directory"});
}

TEST_CASE("shared secret: a renewal does not undo an eviction, whether or not the node knows of it") {
  Drbg rng = test::make_rng();
  const SigningKey authority = SigningKey::generate(rng), identity = SigningKey::generate(rng);
  const Bundle first = admit_self(authority, identity, {"lan", "n1", "", 10}, std::nullopt, kNow, rng).value();
  const WallTime evicted_at = kNow + 1h, later = kNow + 48h;
  const Revocation revocation{first.credential.credential.id,
                              Serial{static_cast<std::uint64_t>(unix_seconds(evicted_at))}, evicted_at, "stolen"};
  const auto renew = [&](const Bundle& before, bool pardon, std::optional<Revocation> known) {
    return admit_self(authority, identity, {"lan", "n1", "", 10, pardon, std::move(known)}, before, later, rng);
  };
  const auto serial_of = [](const Fallible<Bundle>& bundle) { return bundle.value().credential.credential.serial; };

  test::check_message(test::message_of(renew(first, false, revocation)), {"'n1' was evicted", "stolen", "--pardon"});
  CHECK(serial_of(renew(first, false, std::nullopt)) <= revocation.serial);
  CHECK(serial_of(renew(first, true, std::nullopt)) > revocation.serial);
  const auto pardoned = renew(first, true, revocation);
  CHECK(serial_of(pardoned) > revocation.serial);
  CHECK(serial_of(renew(pardoned.value(), false, revocation)) > serial_of(pardoned));
}

TEST_CASE("shared secret: a restored backup renews above the renewals that it has missed") {
  Drbg rng = test::make_rng();
  const SigningKey authority = SigningKey::generate(rng), identity = SigningKey::generate(rng);
  const auto renew = [&](const std::optional<Bundle>& before, WallTime at) {
    return admit_self(authority, identity, {"lan", "n1", "", 10}, before, at, rng).value();
  };
  const Bundle backup = renew(std::nullopt, kNow);
  const Bundle newest = renew(renew(backup, kNow + 24h), kNow + 48h);
  CHECK(renew(backup, kNow + 50h).credential.credential.serial > newest.credential.credential.serial);
}

TEST_CASE("shared secret: a weak one is refused, and a good one gives the same key on every node") {
  const test::TemporaryFolder folder;
  const std::string file = folder / "secret";
  const test::Umask umask(0077);
  test::spill(file, "correct horse\n");
  test::check_message(test::message_of(authority_from_file(file, "lan")), {"too weak", "/dev/urandom"});
  test::spill(file, "8Q2nJx5vTq0wZr7LkFh3Bd6Yp9Sm1Gc4\n");
  test::check_message(test::message_of(authority_from_file(file, "LAN!")), {"--label 'LAN!'"});
  const auto key = authority_from_file(file, "lan");
  REQUIRE(key);
  CHECK(key.value().public_key() == authority_from_file(file, "lan").value().public_key());
  CHECK(key.value().public_key() != authority_from_file(file, "wan").value().public_key());
}

}  // namespace
}  // namespace quorumor
