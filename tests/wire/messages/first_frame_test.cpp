#include "wire/first_frame.h"

#include "message_samples.h"

#include "support/vectors.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

struct Sample {
  ByteVector credential = ByteVector(100, std::byte{0xc5});
  ClusterId cluster{};
  ByteArray<32> exporter{};
  StreamMessage message;

  Sample() {
    cluster.fill(std::byte{0xcc});
    exporter.fill(std::byte{0xe7});
    message.kind = StreamKind::hello;
    message.hello.version_min = 1;
    message.hello.version_max = 2;
    message.hello.credential = credential;
    message.hello.proof.fill(std::byte{0x99});
  }
  ByteVector sealed(bool from_server = false) const {
    ByteVector out;
    append_first_frame(message, cluster, from_server, exporter, out);
    return out;
  }
};

Bytes frame_of(const ByteVector& out) { return Bytes(out).subspan(4); }

}  // namespace

TEST_CASE("golden vector: a client's sealed first frame") {
  const Sample s;
  const ByteVector golden = test::Vectors("wire/first_frame.txt").at("client_hello");
  CHECK(to_hex(s.sealed()) == to_hex(golden));
  std::vector<std::uint64_t> storage;
  const auto plain = open_first_frame(frame_of(golden), s.cluster, false, s.exporter, storage);
  REQUIRE(plain);
  StreamMessage back;
  REQUIRE(decode_stream_message(*plain, back));
  CHECK(test::same(back, s.message));
}

TEST_CASE("a first frame opens under its own cluster, role and TLS session only, and not if a bit of it changed") {
  const Sample s;
  const ByteVector out = s.sealed();
  std::vector<std::uint64_t> storage;
  REQUIRE(open_first_frame(frame_of(out), s.cluster, false, s.exporter, storage));
  ClusterId cluster = s.cluster;
  cluster[31] ^= std::byte{1};
  CHECK_FALSE(open_first_frame(frame_of(out), cluster, false, s.exporter, storage));
  CHECK_FALSE(open_first_frame(frame_of(out), s.cluster, true, s.exporter, storage));
  ByteArray<32> exporter = s.exporter;
  exporter[0] ^= std::byte{0x80};
  CHECK_FALSE(open_first_frame(frame_of(out), s.cluster, false, exporter, storage));
  for (std::size_t at = 4; at < out.size(); at += 97) {
    ByteVector spoilt = out;
    spoilt[at] ^= std::byte{1};
    CHECK_FALSE(open_first_frame(frame_of(spoilt), s.cluster, false, s.exporter, storage));
  }
  for (const std::size_t size : {std::size_t{0}, std::size_t{8}, kFirstFrameUnit - 8, 8 * kFirstFrameUnit}) {
    CHECK_FALSE(open_first_frame(ByteVector(size), s.cluster, false, s.exporter, storage));
  }
}

TEST_CASE("a sealed hello shows nothing: not the cluster, not the credential, not how long its names are") {
  Sample s;
  const ByteVector out = s.sealed();
  CHECK(out.size() == 4 + kFirstFrameUnit);
  const auto shows = [&](const auto& bytes) {
    return std::search(out.begin(), out.end(), bytes.begin(), bytes.end()) != out.end();
  };
  CHECK_FALSE(shows(s.cluster));
  CHECK_FALSE(shows(s.credential));
  CHECK_FALSE(shows(s.message.hello.proof));
  s.credential.resize(300, std::byte{0xc5});
  s.message.hello.credential = s.credential;
  CHECK(s.sealed().size() == out.size());
}

TEST_CASE("the longest hello and the longest shown revocation fit what a peer may send unauthenticated") {
  Sample s;
  s.credential.resize(kCredentialContentMax + limits::kSignature);
  s.message.hello.credential = s.credential;
  const ByteVector endorsement(kEndorsementRecord);
  while (s.message.hello.endorsements.size() < kEndorsedMax) s.message.hello.endorsements.push_back(endorsement);
  CHECK(s.sealed().size() <= 4 + limits::kStreamUnauthenticated);
  StreamMessage shown;
  shown.kind = StreamKind::rumors;
  for (std::size_t i = 0; i < kEndorsedMax; ++i) shown.rumors.push_back({RumorKind::endorsement, endorsement, {}});
  const ByteVector revocation(512);
  shown.rumors.push_back({RumorKind::revocation, revocation, {}});
  s.message = shown;
  CHECK(s.sealed().size() <= 4 + limits::kStreamUnauthenticated);
}
