// The file that must not forgive: it comes back whole or not at all, and never as another cluster's.
#include "services/revocation/verdict_file.h"

#include "helpers.h"
#include "node/io/store/verdict_store.h"
#include "pki/files/file.h"

#include <sys/stat.h>

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

ClusterId verdict_cluster(unsigned char n) {
  ClusterId out{};
  out[3] = std::byte{n};
  return out;
}

Verdicts make_verdicts(unsigned count) {
  Verdicts out;
  for (unsigned n = 1; n <= count; ++n) {
    const auto i = static_cast<unsigned char>(n);
    Revocation r;
    r.id.fill(std::byte{i});
    r.serial = Serial{i};
    r.reason = std::string(i % limits::kRevocationReason, 'x');
    ByteVector record = encode_revocation(r);
    const Digest digest = revocation_digest(record);
    record.resize(record.size() + limits::kSignature, std::byte{i});
    out.add(r, digest, std::move(record));
    ForceLeave f;
    f.id = r.id;
    f.generation = Generation{i};
    record = encode_force_leave(f);
    record.resize(record.size() + limits::kSignature, std::byte{i});
    out.add(f, std::move(record));
  }
  return out;
}

}  // namespace

TEST_CASE("verdicts come back as they were") {
  for (const unsigned count : {0U, 1U, 200U}) {
    CAPTURE(count);
    const Verdicts before = make_verdicts(count);
    const auto after = decode_verdicts(verdict_cluster(1), encode_verdicts(verdict_cluster(1), before));
    REQUIRE(after.has_value());
    REQUIRE(after.value().size() == before.size());
    for (std::size_t i = 0; i < before.size(); ++i) {
      CHECK(after.value()[i].kind == before.at(i).kind);
      CHECK(equal(after.value()[i].record, before.at(i).record));
    }
    CHECK(encode_verdicts(verdict_cluster(1), before).size() <= kVerdictBytesMax);
  }
}

TEST_CASE("any cut, any flipped bit and anything appended is damage") {
  const ByteVector bytes = encode_verdicts(verdict_cluster(1), make_verdicts(2));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CHECK(decode_verdicts(verdict_cluster(1), Bytes(bytes).first(size)).error() == VerdictFileError::damaged);
  }
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    ByteVector flipped = bytes;
    flipped[i] ^= std::byte{4};
    CHECK(decode_verdicts(verdict_cluster(1), flipped).error() == VerdictFileError::damaged);
  }
  ByteVector longer = bytes;
  longer.push_back(std::byte{});
  CHECK(decode_verdicts(verdict_cluster(1), longer).error() == VerdictFileError::damaged);
}

TEST_CASE("another cluster's is told apart from damage, and odd content is damage in spite of its checksum") {
  const ByteVector bytes = encode_verdicts(verdict_cluster(1), make_verdicts(1));
  CHECK(decode_verdicts(verdict_cluster(2), bytes).error() == VerdictFileError::wrong_cluster);
  const auto with = [&](std::size_t at, std::byte value) {
    ByteVector content(bytes.begin(), bytes.end() - 32);
    content[at] = value;
    const Digest checksum = hash("quorumor verdicts", {content});
    content.insert(content.end(), checksum.begin(), checksum.end());
    return decode_verdicts(verdict_cluster(1), content).error();
  };
  constexpr std::size_t kCount = 6 + 32, kKind = kCount + 4, kSize = kKind + 1;
  CHECK(with(kKind, std::byte{2}) == VerdictFileError::damaged);       // a core
  CHECK(with(kSize, std::byte{3}) == VerdictFileError::damaged);       // too short to be one
  CHECK(with(kCount, std::byte{9}) == VerdictFileError::damaged);      // more than there are
  CHECK(with(kCount + 3, std::byte{1}) == VerdictFileError::damaged);  // more than there may be
  CHECK(with(0, std::byte{'X'}) == VerdictFileError::damaged);
}

TEST_CASE("a growing list of verdicts survives a write that ends anywhere, and no cut or changed bit") {
  const ClusterId cluster = verdict_cluster(1);
  const ByteVector few = encode_verdicts(cluster, make_verdicts(1)), more = encode_verdicts(cluster, make_verdicts(2));
  ByteVector file = to_growing_verdicts(few);
  const VerdictGrowth growth = plan_verdict_growth(file, more).value();
  REQUIRE(growth.offset == file.size());
  for (const std::byte next : growth.records) {
    file.push_back(next);
    CHECK(to_plain_verdicts(file) == few);
    CHECK(plan_verdict_growth(file, more).value().offset == growth.offset);
  }
  std::ranges::copy(growth.header, file.begin());
  CHECK(std::ranges::is_permutation(decode_verdicts(cluster, file).value(), decode_verdicts(cluster, more).value()));
  for (std::size_t at = 0; at < file.size(); ++at) {
    CHECK_FALSE(decode_verdicts(cluster, Bytes(file).first(at)));
    ByteVector flipped = file;
    flipped[at] ^= std::byte{1};
    CHECK_FALSE(decode_verdicts(cluster, flipped));
  }
  CHECK_FALSE(plan_verdict_growth(file, few));
  CHECK_FALSE(plan_verdict_growth(few, more));
  CHECK_FALSE(plan_verdict_growth(file, encode_verdicts(verdict_cluster(2), make_verdicts(3))));
  CHECK_FALSE(plan_verdict_growth(file, encode_verdicts(cluster, make_verdicts(3), std::vector(1, ByteVector(120)))));
}

TEST_CASE("a long list of verdicts grows in place, and is replaced if its file is not the expected one") {
  const TemporaryFolder directory;
  const std::filesystem::path file = directory.path() / "verdicts";
  const ClusterId cluster = verdict_cluster(1);
  const auto inode_after_storing = [&](unsigned count) {
    const ByteVector wanted = encode_verdicts(cluster, make_verdicts(count));
    REQUIRE(store_verdicts(file, wanted));
    const ByteVector stored = *read_file(file, kVerdictBytesMax, Privacy::secret).value();
    CHECK(std::ranges::is_permutation(decode_verdicts(cluster, stored).value(),
                                      decode_verdicts(cluster, wanted).value()));
    struct stat status {};
    REQUIRE(::stat(file.c_str(), &status) == 0);
    return status.st_ino;
  };
  const ByteVector of_earlier_release = encode_verdicts(cluster, make_verdicts(100));
  REQUIRE(of_earlier_release.size() >= kGrowingVerdictsBytesMin);
  REQUIRE(write_file_atomically(file, of_earlier_release, Privacy::secret));
  const auto inode = inode_after_storing(101);
  CHECK(inode_after_storing(102) == inode);
  CHECK(inode_after_storing(150) == inode);
  CHECK(inode_after_storing(120) != inode);
  std::filesystem::resize_file(file, 1000);
  inode_after_storing(121);
  std::filesystem::remove(file);
  inode_after_storing(122);
}
