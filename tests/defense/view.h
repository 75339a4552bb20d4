// What the tests of this room share: rings with chosen parameters, and the numbered members of the policy's model.
#pragma once

#include "crypto/keys/keyring_fixture.h"
#include "model/policy_model.h"

namespace quorumor::test {

inline SignedAnnouncement announce_with(std::uint64_t epoch, const std::string& key, const Digest& predecessor,
                                        std::uint32_t beta_ppm, std::uint8_t exponent) {
  static const SigningKey keymaster = test_key("keymaster");
  Announcement a;
  a.epoch = Epoch{epoch};
  a.predecessor = predecessor;
  a.commitment = key_named(key).commitment(kCluster);
  a.link = test_digest("link " + key);
  a.parameters.beta_ppm = beta_ppm;
  a.parameters.epsilon_exponent = exponent;
  a.signed_at = wall_from_seconds(static_cast<std::int64_t>(60 * epoch));
  return sign_announcement(keymaster, kCluster, a);
}

// Epochs 1 to `last` with these parameters and their keys.
inline Keyring ring_with(std::uint64_t last, std::uint32_t beta_ppm = 100'000, std::uint8_t exponent = 4) {
  Keyring ring(kCluster);
  auto announcement = announce_with(1, "1", Digest{}, beta_ppm, exponent);
  ring.bootstrap(announcement, key_named("1"));
  for (std::uint64_t e = 2; e <= last; ++e) {
    announcement = announce_with(e, std::to_string(e), announcement.digest(), beta_ppm, exponent);
    REQUIRE(ring.offer(announcement));
    REQUIRE(ring.set_key(Epoch{e}, key_named(std::to_string(e))));
  }
  return ring;
}

}  // namespace quorumor::test
