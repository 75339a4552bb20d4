// How the protocol grows: unknown kinds are skipped, and signed records carry extension fields.
#include "wire/fields.h"

#include <doctest/doctest.h>

#include "message_samples.h"
#include "raw_segment.h"
#include "record_samples.h"
#include "spoiling.h"
#include "support/vectors.h"
#include "wire/message_unchecked.h"

namespace quorumor {
namespace {

constexpr RumorKind kNextKind{kRumorKinds + 1};

ByteVector fields_from(std::string_view hex) { return from_hex(hex).value(); }

Body extended_body() {
  Body body;
  body.id = test::filled<16>(0x10);
  body.protocol_min = 1;
  body.protocol_max = 2;
  body.endpoints = {Endpoint::v4(192, 0, 2, 7, 7947)};
  body.metadata = to_vector(as_bytes("role=web"));
  body.fields = encode_body_fields(0x80000001, "1.2.3+abc");
  append_field(body.fields, kReservedField, as_bytes("later"));
  return body;
}

TEST_CASE("golden vectors of a body with fields and of feature orders") {
  const test::Vectors vectors("wire/records.txt");
  CHECK(encode_body(extended_body()) == vectors.at("body_with_fields"));
  const Body body = decode_body(vectors.at("body_with_fields")).value();
  CHECK(body == extended_body());
  const BodyFields fields = decode_body_fields(body.fields).value();
  CHECK(fields.features == 0x80000001);
  CHECK(fields.release == "1.2.3+abc");
  CHECK(fields.skipped == 1);

  FeatureOrder order{Features{1}, wall_from_millis(1'700'000'000'123)};
  CHECK(encode_feature_order(order) == vectors.at("feature_order"));
  CHECK(decode_feature_order(vectors.at("feature_order")).value() == order);
  append_field(order.fields, 5, as_bytes("later"));
  CHECK(decode_feature_order(vectors.at("feature_order_with_field")).value() == order);
  CHECK(skipped_fields(order) == 1);
}

TEST_CASE("a service's message and rumor keep their kind and content; other kinds are not encoded") {
  const ByteVector record(limits::kSignature + 1);
  for (const unsigned kind : {63U, 64U, 127U, 128U}) {
    CAPTURE(kind);
    Message sent;
    sent.kind = static_cast<MessageKind>(kind);
    sent.newest_epoch = Epoch{1};
    sent.payload = as_bytes("nine byte");
    const bool is_service = kind == 64 || kind == 127;
    if (is_service) sent.rumors.push_back({static_cast<RumorKind>(kind), record, {}});
    test::DatagramBuffer buffer;
    const Bytes plain = encode_message(sent, buffer.bytes());
    REQUIRE(plain.size() == (is_service ? test::size_with_rumors(sent) : 0));
    Message received;
    if (is_service) CHECK((decode_message(plain, received) && test::same(sent, received)));
  }
}

TEST_CASE("extension fields of a body") {
  struct Row {
    const char* what;
    std::string_view hex;
    std::optional<std::size_t> skipped;  // empty: refused
  };
  const Row rows[] = {{"none", "", 0},
                      {"known ones", "0104000100000002010041", 0},
                      {"unknown ones", "090100ff7f0000", 2},
                      {"a critical unknown one", "830000", std::nullopt},
                      {"tag 0", "000000", std::nullopt},
                      {"one tag twice", "090000090000", std::nullopt},
                      {"descending tags", "0a0000090000", std::nullopt},
                      {"a value that is cut off", "090200ff", std::nullopt},
                      {"a tag alone", "03", std::nullopt},
                      {"short features", "010300010000", std::nullopt},
                      {"an empty release", "020000", std::nullopt},
                      {"a release with an escape character", "0201001b", std::nullopt},
                      {"a release with a space", "020300412042", std::nullopt}};
  for (const Row& row : rows) {
    CAPTURE(row.what);
    Body plain = extended_body();
    plain.fields.clear();
    ByteVector content = encode_body(plain);
    const ByteVector fields = fields_from(row.hex);
    content.insert(content.end(), fields.begin(), fields.end());
    const auto body = decode_body(content);
    REQUIRE(body.has_value() == row.skipped.has_value());
    if (!body) continue;
    CHECK(decode_body_fields(body.value().fields)->skipped == row.skipped);
    CHECK(encode_body(body.value()) == content);
  }
}

TEST_CASE("fields are bounded, and a body whose highest version is 1 has none") {
  Body body = extended_body();
  body.fields.clear();
  append_field(body.fields, 9, ByteVector(limits::kBodyFields - 3));
  CHECK(is_valid(body));
  ByteVector content = encode_body(body);
  content[18] = std::byte{1};  // protocol max
  CHECK_FALSE(decode_body(content));
  append_field(body.fields, 10, {});
  CHECK_FALSE(is_valid(body));
}

TEST_CASE("feature orders that are refused") {
  for (const std::string_view hex :
       {"02010000000000000000000000", "01000000000000000000000000", "0101000000ffffffffffffffff",
        "010100000000000000000000", "01010000000000000000000000850000"}) {
    CAPTURE(hex);
    CHECK_FALSE(decode_feature_order(fields_from(hex)));
  }
}

TEST_CASE("an announcement states the cluster's first features, and later epochs must repeat them") {
  auto rng = test::test_rng("features of announcements");
  Announcement announcement = test::random_announcement(rng);
  const ClusterParameters without = announcement.parameters;
  ByteVector content = encode_announcement(announcement);
  content.resize(content.size() + 4);
  CHECK_FALSE(decode_announcement(content));  // no features have one encoding
  content[content.size() - 4] = std::byte{1};
  announcement.parameters.features = 1;
  CHECK(encode_announcement(announcement) == content);
  CHECK(decode_announcement(content).value() == announcement);
  CHECK(may_follow(announcement.parameters, announcement.parameters));
  CHECK_FALSE(may_follow(without, announcement.parameters));
  CHECK_FALSE(may_follow(announcement.parameters, without));
  ClusterParameters marked = announcement.parameters;
  marked.features |= kPostQuantumEpoch;
  CHECK(may_follow(announcement.parameters, marked));
  CHECK_FALSE(may_follow(marked, announcement.parameters));
  CHECK_FALSE(may_follow(without, marked));
}

TEST_CASE("unknown rumors and wants are skipped, and the rest of the message stays") {
  auto rng = test::test_rng("unknown rumors");
  test::Storage storage;
  Message known = test::random_message(MessageKind::want, rng, storage);
  known.wants = {{RumorKind::core, test::filled<16>(1), 0}};
  known.rumors = {test::random_rumor(RumorKind::core, rng, storage)};
  Message later = known;
  later.wants.insert(later.wants.begin(), {kNextKind, {}, 77});
  later.rumors.insert(later.rumors.begin(), {kNextKind, as_bytes("record"), as_bytes("payload")});
  later.rumors.push_back({kReservedRumor, {}, {}});
  test::DatagramBuffer out;
  Message read;
  REQUIRE(decode_message(encode_message_unchecked(later, out.bytes()), read));
  CHECK(test::same(read, known));
  CHECK(read.skipped == 3);
  CHECK_FALSE(read.is_unknown);
}

TEST_CASE("a message of an unknown kind keeps its header and its rumors") {
  test::RawSegment raw;
  const std::size_t root = raw.add_root(7, 2);
  raw.words[root] = 9;                                           // newest epoch
  raw.words[root + 6] = std::uint64_t{kMessageKinds + 4} << 16;  // after the four newest forms
  raw.add_bytes(root + 7, as_bytes("content of a later release"));
  raw.add_small_rumors(root + 8, 2);
  Message read;
  REQUIRE(decode_message(raw.bytes(), read));
  CHECK(read.is_unknown);
  CHECK(read.kind == MessageKind::want);
  CHECK(read.wants.empty());
  CHECK(read.newest_epoch == Epoch{9});
  CHECK(read.rumors.size() == 2);

  test::DatagramBuffer out;
  Message again;
  REQUIRE(decode_message(encode_message(read, out.bytes()), again));
  CHECK(again.is_unknown);
  CHECK(test::same(again, read));
}

TEST_CASE("unknown stream frames and their unknown rumors are skipped") {
  test::RawSegment raw;
  const std::size_t root = raw.add_root(1, 1);
  raw.words[root] = kStreamKinds;
  raw.add_bytes(root + 1, as_bytes("content of a later release"));
  StreamMessage read;
  REQUIRE(decode_stream_message(raw.bytes(), read));
  CHECK(read.is_unknown);

  StreamMessage batch;
  batch.kind = StreamKind::rumors;
  batch.rumors = {{kNextKind, as_bytes("record"), {}}, {RumorKind::body, as_bytes("x"), {}}};
  ByteVector bytes;
  append_stream_message(batch, bytes);
  const auto words = test::aligned_copy(Bytes(bytes).subspan(4));
  REQUIRE(decode_stream_message(std::as_bytes(std::span(words)).first(bytes.size() - 4), read));
  CHECK_FALSE(read.is_unknown);
  CHECK(read.skipped == 1);
  REQUIRE(read.rumors.size() == 1);
  CHECK(read.rumors.front().kind == RumorKind::body);
}

TEST_CASE("names of features") {
  CHECK(feature_names(0x80000010) == std::vector<std::string>{"views", "bit-31"});
  CHECK(parse_feature("views") == kViews);
  CHECK_FALSE(parse_feature("bit-31"));
}

TEST_CASE("a retirement is a field without a value") {
  CHECK_FALSE(decode_body_fields(encode_body_fields(kViews, "1")).value().is_retired);
  CHECK(decode_body_fields(encode_body_fields(kViews, "1", {}, true)).value().is_retired);
  ByteVector fields;
  append_field(fields, 4, as_bytes("x"));
  CHECK_FALSE(decode_body_fields(fields).has_value());
}

}  // namespace
}  // namespace quorumor
