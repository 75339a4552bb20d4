#include "crypto/identity/introducers.h"

#include "crypto/bundle_checks.h"
#include "crypto/identity/authority.h"

namespace quorumor {
namespace {

const Introducers kTold = {{"10.0.0.1:7947", "seed.example:7947", "[fd00::1]:7947"}, 1000, 5};

struct Issued {
  SigningKey root = test::test_key("root");
  ClusterId cluster = make_cluster_id(root.public_key(), "lan");
  NodeId id{std::byte{1}};

  Authorities authorities() const { return {root.public_key(), cluster}; }
  Bundle bundle(ByteVector introducers) const {
    Credential credential;
    credential.id = id;
    credential.identity = test::test_key("identity").public_key();
    credential.serial = Serial{1};
    credential.not_before = wall_from_seconds(1);
    credential.not_after = wall_from_seconds(2);
    credential.name = "n";
    return {root.public_key(), "lan", issue_credential(root, cluster, credential), {}, std::move(introducers)};
  }
};

TEST_CASE("introducers: there and back, for this node, by its authority alone") {
  const Issued by;
  const ByteVector record = sign_introducers(by.root, by.cluster, by.id, kTold);
  CHECK(verify_introducers(by.authorities(), by.id, record) == kTold);
  CHECK(verify_introducers(by.authorities(), NodeId{std::byte{2}}, record).empty());
  const ByteVector forged = sign_introducers(test::test_key("stranger"), by.cluster, by.id, kTold);
  CHECK(verify_introducers(by.authorities(), by.id, forged).empty());
  for (std::size_t bit = 0; bit < 8 * record.size(); ++bit) {
    CHECK(verify_introducers(by.authorities(), by.id, test::with_bit_flipped(record, bit)).empty());
  }
  for (std::size_t size = 0; size < record.size(); ++size) {
    CHECK(verify_introducers(by.authorities(), by.id, Bytes(record).first(size)).empty());
  }
  for (const Introducers& told : {Introducers{kTold.addresses, 0, 0}, Introducers{{}, 1000, 5}}) {
    CHECK(verify_introducers(by.authorities(), by.id, sign_introducers(by.root, by.cluster, by.id, told)) == told);
  }
}

TEST_CASE("introducers: how many, and how long") {
  const auto fits = [](std::size_t count, const std::string& address) {
    return fits_introducers({std::vector<std::string>(count, address), 0, 0});
  };
  CHECK(!fits(0, ""));
  CHECK(!fits(1, ""));
  CHECK(fits(8, "a:1"));
  CHECK(!fits(9, "a:1"));
  CHECK(fits(1, std::string(255, 'a')));
  CHECK(!fits(1, std::string(256, 'a')));
  CHECK(!fits(5, std::string(255, 'a')));  // more than may be signed
}

TEST_CASE("introducers: a bundle has them or not, and none that its authority did not sign") {
  const Issued by;
  const ByteVector with = encode_bundle(by.bundle(sign_introducers(by.root, by.cluster, by.id, kTold)));
  REQUIRE(decode_bundle(with));
  CHECK(decode_bundle(with).value().told() == kTold);
  CHECK(encode_bundle(decode_bundle(with).value()) == with);
  CHECK(decode_bundle(encode_bundle(by.bundle({}))).value().told().empty());
  const ByteVector forged = sign_introducers(test::test_key("stranger"), by.cluster, by.id, kTold);
  CHECK(decode_bundle(encode_bundle(by.bundle(forged))).error() == CredentialError::bad_signature);
}

}  // namespace
}  // namespace quorumor
