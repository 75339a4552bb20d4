#include "crypto/keys/announcement.h"

#include <functional>

#include "crypto/helpers.h"

namespace quorumor {
namespace {

using test::array_at;

constexpr std::size_t kEpochAt = 2 + 16 + 8 + 8;
constexpr std::size_t kSignedAt = kEpochAt + 8;
constexpr std::size_t kSuiteAt = kAnnouncementHead + 32 + 32;
constexpr std::size_t kDefenseAt = kSuiteAt + 1;
constexpr std::size_t kBetaAt = kDefenseAt + 1;
constexpr std::size_t kEpsilonAt = kBetaAt + 4;
constexpr std::size_t kIntervalAt = kEpsilonAt + 1;
constexpr std::size_t kFloorAt = kIntervalAt + 4;
constexpr std::size_t kCountAt = kFloorAt + 4 + 4;  // after the census

EpochKey key_at(const test::Vectors& v, const char* name) { return {Secret<32>::copy_of(array_at<32>(v, name))}; }

Announcement sample() {
  Announcement a;
  a.signer[3] = std::byte{3};
  a.signer_serial = Serial{5};
  a.generation = Generation{7};
  a.epoch = Epoch{9};
  a.predecessor = test::test_digest("predecessor");
  a.commitment = test::test_digest("commitment");
  a.link = test::test_digest("link");
  a.signed_at = wall_from_millis(1'700'000'000'123);
  a.census = 250;
  a.revocations = {test::test_digest("r1"), test::test_digest("r2")};
  return a;
}

TEST_CASE("golden vectors: a first epoch, a second, a retirement; content, signature, digest") {
  const test::Vectors v("crypto/announcement.txt");
  const auto cluster = array_at<32>(v, "cluster");
  const auto keymaster = SigningKey::from_seed(array_at<32>(v, "keymaster_seed"));
  const auto check = [&](const std::string& name, const Announcement& a) {
    CAPTURE(name);
    const auto made = sign_announcement(keymaster, cluster, a);
    CHECK(to_hex(made.content) == to_hex(v.at(name + "_content")));
    CHECK(to_hex(made.signature) == to_hex(v.at(name + "_signature")));
    CHECK(to_hex(made.digest()) == to_hex(v.at(name + "_digest")));
    const auto read = verify_announcement(keymaster.public_key(), cluster, made.content, made.signature);
    REQUIRE(read);
    CHECK(read.value().announcement == a);
    return made.digest();
  };
  Announcement a;
  a.signer = array_at<16>(v, "signer");
  a.link = array_at<32>(test::Vectors("crypto/draw.txt"), "link_2");
  a.signer_serial = Serial{5};
  a.generation = Generation{0x018b'cfe5'6800'0001};
  a.epoch = Epoch{1};
  a.commitment = key_at(v, "epoch_key_1").commitment(cluster);
  a.parameters.interval_floor_s = 1;
  a.signed_at = wall_from_millis(1'700'000'000'123);
  a.census = 1;
  const Commitment first_commitment = a.commitment;
  a.predecessor = check("first", a);

  a.epoch = Epoch{2};
  a.commitment = key_at(v, "epoch_key_2").commitment(cluster);
  a.parameters = {Suite::aes256_gcm, false, 333'333, 18, 30, 1};
  a.signed_at = wall_from_millis(1'700'000'060'123);
  a.census = 1000;
  const auto decoded = decode_announcement(v.at("second_content"));
  REQUIRE(decoded);
  REQUIRE(decoded.value().revocations.size() == kAnnouncedRevocationsMax);
  a.revocations = decoded.value().revocations;
  a.predecessor = check("second", a);
  CHECK(v.at("second_content").size() == kAnnouncementContentMax - sizeof a.parameters.features);

  a.kind = AnnouncementKind::retire;
  a.epoch = Epoch{1};
  a.commitment = first_commitment;
  a.signed_at = wall_from_millis(1'700'000'070'000);
  a.revocations.clear();
  check("retire", a);
}

TEST_CASE("the minimum interval at most doubles or halves, and the floor stays") {
  const auto follows = [](std::uint32_t from, std::uint32_t to, std::uint32_t floor = 1, std::uint32_t next_floor = 1) {
    ClusterParameters before, next;
    before.min_interval_s = from;
    next.min_interval_s = to;
    before.interval_floor_s = floor;
    next.interval_floor_s = next_floor;
    return may_follow(before, next);
  };
  CHECK(follows(60, 60));
  CHECK(follows(60, 120));
  CHECK_FALSE(follows(60, 121));
  CHECK(follows(60, 30));
  CHECK_FALSE(follows(60, 29));
  CHECK(follows(1, 2));
  CHECK(follows(86'400, 43'200));
  CHECK_FALSE(follows(60, 60, 1, 2));
  CHECK_FALSE(follows(60, 60, 2, 1));
}

TEST_CASE("values at their limits pass, and one beyond is refused") {
  using E = AnnouncementError;
  const auto check = [](std::optional<E> expected, const std::function<void(ByteVector&)>& patch) {
    ByteVector content = encode_announcement(sample());
    patch(content);
    const auto result = decode_announcement(content);
    CHECK(result.has_value() == !expected.has_value());
    if (expected && !result) CHECK(result.error() == *expected);
    if (result) CHECK(encode_announcement(result.value()) == content);
  };
  const auto byte = [](std::size_t at, unsigned value) {
    return [=](ByteVector& c) { c[at] = static_cast<std::byte>(value); };
  };
  const auto u32 = [](std::size_t at, std::uint32_t value) {
    return [=](ByteVector& c) { store_le<std::uint32_t>(c.data() + at, value); };
  };
  const auto u64 = [](std::size_t at, std::uint64_t value) {
    return [=](ByteVector& c) { store_le<std::uint64_t>(c.data() + at, value); };
  };
  check({}, [](ByteVector&) {});
  check(E::malformed, byte(0, 0));
  check(E::malformed, byte(0, 2));
  check(E::bad_value, byte(1, 0));
  check({}, byte(1, 2));
  check(E::bad_value, byte(1, 3));
  check(E::bad_value, u64(kEpochAt, 0));
  check({}, u64(kEpochAt, ~std::uint64_t{0}));
  check(E::bad_value, byte(kSuiteAt, 0));
  check({}, byte(kSuiteAt, 2));
  check(E::bad_value, byte(kSuiteAt, 3));
  check({}, byte(kDefenseAt, 0));
  check({}, byte(kDefenseAt, 2));  // with an attacker on the path
  check(E::bad_value, byte(kDefenseAt, 3));
  check(E::bad_value, [&](ByteVector& c) {
    byte(kDefenseAt, 2)(c);
    u32(kBetaAt, 200'001)(c);
  });
  check({}, u32(kBetaAt, 0));
  check({}, u32(kBetaAt, 333'333));
  check(E::bad_value, u32(kBetaAt, 333'334));
  check(E::bad_value, byte(kEpsilonAt, 0));
  check(E::bad_value, byte(kEpsilonAt, 1));
  check({}, byte(kEpsilonAt, 2));
  check({}, byte(kEpsilonAt, 18));
  check(E::bad_value, byte(kEpsilonAt, 19));
  check({}, u32(kIntervalAt, 86'400));
  check(E::bad_value, u32(kIntervalAt, 86'401));
  check(E::bad_value, u32(kIntervalAt, ~std::uint32_t{0}));
  check({}, u32(kIntervalAt, 60));
  check(E::bad_value, u32(kIntervalAt, 59));  // below the floor
  check({}, u32(kFloorAt, 1));
  check(E::bad_value, u32(kFloorAt, 0));
  check(E::bad_value, u32(kFloorAt, 61));
  check({}, u64(kSignedAt, 0));
  check(E::bad_value, u64(kSignedAt, ~std::uint64_t{0}));
  check({}, u64(kSignedAt, 7'258'118'400'000));
  check(E::bad_value, u64(kSignedAt, 7'258'118'400'001));
  check(E::malformed, byte(kCountAt, 1));
  check(E::malformed, byte(kCountAt, 3));
  check(E::malformed, [](ByteVector& c) { c.push_back(std::byte{0}); });
  check(E::malformed, [](ByteVector& c) {  // well-formed, but too many
    c[kCountAt] = std::byte{kAnnouncedRevocationsMax + 1};
    c.resize(kCountAt + 1 + 32 * (kAnnouncedRevocationsMax + 1));
  });
}

TEST_CASE("every truncation is refused") {
  const ByteVector content = encode_announcement(sample());
  for (std::size_t size = 0; size < content.size(); ++size) {
    CAPTURE(size);
    CHECK(decode_announcement(Bytes(content).first(size)).error() == AnnouncementError::malformed);
  }
}

TEST_CASE("whatever decodes encodes to the same bytes") {
  auto rng = test::test_rng("announcement fuzz");
  const ByteVector content = encode_announcement(sample());
  int decoded = 0;
  for (int i = 0; i < 20000; ++i) {
    const ByteVector bytes = i % 5 == 0 ? test::random_bytes(rng, 700) : test::mutated(content, rng);
    const auto result = decode_announcement(bytes);
    if (!result) continue;
    ++decoded;
    CHECK(encode_announcement(result.value()) == bytes);
  }
  CHECK(decoded > 1000);
}

TEST_CASE("an announcement verifies for its signer and cluster only, to the bit") {
  const auto keymaster = test::test_key("keymaster");
  const auto cluster = test::test_digest("cluster");
  const auto made = sign_announcement(keymaster, cluster, sample());
  const auto& key = keymaster.public_key();
  REQUIRE(verify_announcement(key, cluster, made.content, made.signature));
  CHECK(verify_announcement(key, test::test_digest("x"), made.content, made.signature).error() ==
        AnnouncementError::bad_signature);
  CHECK(verify_announcement(test::test_key("x").public_key(), cluster, made.content, made.signature).error() ==
        AnnouncementError::bad_signature);
  for (std::size_t bit = 0; bit < made.content.size() * 8; ++bit) {
    CHECK_FALSE(verify_announcement(key, cluster, test::with_bit_flipped(made.content, bit), made.signature));
  }
}

TEST_CASE("the signature covers the statement, which says who signed what number, and is as short for 16 revocations") {
  Announcement a = sample();
  a.revocations.resize(kAnnouncedRevocationsMax);
  const auto key = test::test_key("keymaster");
  const auto made = sign_announcement(key, test::test_digest("cluster"), a);
  const auto statement = statement_of(made.content);
  CHECK(verify(key.public_key(), SignDomain::announcement, test::test_digest("cluster"), statement, made.signature));
  const auto head = decode_statement(statement);
  REQUIRE(head);
  CHECK(head.value() == a);
  for (std::size_t size = 0; size < statement.size(); ++size) {
    CHECK_FALSE(decode_statement(Bytes(statement).first(size)));
  }
  ByteVector longer = to_vector(statement);
  longer.push_back(std::byte{0});
  CHECK_FALSE(decode_statement(longer));
  longer.pop_back();
  store_le<std::uint64_t>(longer.data() + kEpochAt, 0);
  CHECK(decode_statement(longer).error() == AnnouncementError::bad_value);
}

TEST_CASE("two announcements have one number if signer, generation, kind and epoch are the same") {
  const std::pair<bool, void (*)(Announcement&)> cases[] = {
      {true, [](Announcement&) {}},
      {true, [](Announcement& a) { a.predecessor = {}; }},
      {true, [](Announcement& a) { a.signer_serial = Serial{6}; }},
      {true, [](Announcement& a) { a.signed_at += std::chrono::seconds{1}; }},
      {false, [](Announcement& a) { a.signer[0] = std::byte{1}; }},
      {false, [](Announcement& a) { a.generation = Generation{8}; }},
      {false, [](Announcement& a) { a.kind = AnnouncementKind::retire; }},
      {false, [](Announcement& a) { a.epoch = Epoch{10}; }},
  };
  for (const auto& [shared, change] : cases) {
    Announcement other = sample();
    change(other);
    CHECK(share_number(sample(), other) == shared);
  }
}

TEST_CASE("encoding what is out of range is a programmer's error") {
  CHECK(test::aborts([] { encode_announcement(Announcement{}); }));  // epoch 0
  CHECK(test::aborts([] {
    Announcement a = sample();
    a.revocations.resize(kAnnouncedRevocationsMax + 1);
    encode_announcement(a);
  }));
}

}  // namespace
}  // namespace quorumor
