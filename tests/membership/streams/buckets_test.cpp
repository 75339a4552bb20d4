#include "membership/streams/buckets.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <vector>

using namespace quorumor;

namespace {

using LowBuckets = Buckets<4, BucketBits::low, std::uint16_t>;
using HighBuckets = Buckets<4, BucketBits::high, ByteArray<2>>;

NodeId id_from_bytes(int first, int second = 0) {
  return {static_cast<std::byte>(first), static_cast<std::byte>(second)};
}

}  // namespace

TEST_CASE("buckets: the low or the high bits of an id's first byte choose its bucket") {
  CHECK(LowBuckets::of(id_from_bytes(0b1000'0001, 255)) == 1);
  CHECK(HighBuckets::of(id_from_bytes(0b1000'0001, 255)) == 2);
  CHECK(HighBuckets::of(id_from_bytes(63)) == 0);
  CHECK(HighBuckets::of(id_from_bytes(64)) == 1);
  CHECK(HighBuckets::of(id_from_bytes(255)) == 3);
}

TEST_CASE("buckets: a differing bucket is wanted unless the peer's is empty") {
  const auto low = LowBuckets::compare({7, 7, 7, 0}, {7, 8, 0, 9});
  CHECK(low.differing.to_ulong() == 0b1110);
  CHECK(low.wanted.to_ulong() == 0b1010);

  const ByteArray<2> empty{}, filled{std::byte{0}, std::byte{1}};
  const auto high = HighBuckets::compare({empty, empty, filled, filled}, {empty, filled, empty, filled});
  CHECK(high.differing.to_ulong() == 0b0110);
  CHECK(high.wanted.to_ulong() == 0b0010);
}

TEST_CASE_TEMPLATE("buckets: for_each visits the same entries as a filter, in order", Scheme, LowBuckets, HighBuckets) {
  std::map<NodeId, int> entries;
  for (int first = 0; first < 256; first += 3) {
    for (const int second : {0, 255}) entries[id_from_bytes(first, second)] = 256 * first + second;
  }
  for (unsigned bits = 0; bits < 16; ++bits) {
    const typename Scheme::Set buckets{bits};
    std::vector<int> expected, visited;
    for (const auto& [id, entry] : entries) {
      if (buckets[Scheme::of(id)]) expected.push_back(entry);
    }
    Scheme::for_each(entries, buckets, [&](const NodeId& /*id*/, int entry) { visited.push_back(entry); });
    CHECK(visited == expected);
  }
}

TEST_CASE("buckets: fitting skips the buckets that exceed the limit, except the first") {
  std::map<NodeId, int> entries;  // buckets 0 to 3 have 1 to 4 entries
  for (int bucket = 0; bucket < 4; ++bucket) {
    for (int i = 0; i <= bucket; ++i) entries[id_from_bytes(bucket, i)] = 0;
  }
  struct Row {
    unsigned buckets;
    std::size_t first, entries_max;
    unsigned chosen;
  };
  constexpr Row kRows[] = {{0b1111, 0, 10, 0b1111}, {0b1111, 0, 9, 0b0111}, {0b1111, 2, 4, 0b0101},
                           {0b1111, 3, 1, 0b1000},  {0b0110, 3, 4, 0b0010}, {0b0000, 1, 10, 0b0000}};
  for (const Row& row : kRows) {
    CHECK(LowBuckets::fitting(entries, row.buckets, row.first, row.entries_max).to_ulong() == row.chosen);
  }
}
