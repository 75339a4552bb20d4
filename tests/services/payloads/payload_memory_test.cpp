// Shares of memory, eviction, and the queue of downloads.
#include "payload_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr Instant kBegin{1h}, kLeaseEnd{2h};
constexpr NodeId kSelf{std::byte{1}}, kHonest{std::byte{2}}, kLiar{std::byte{3}};

PayloadKey key_of(std::uint32_t number, std::size_t size) {
  PayloadKey key{{static_cast<std::uint32_t>(size)}};
  store_le(key.manifest.root.data(), number);
  return key;
}

bool starts(PayloadMemory& memory, const PayloadKey& key, const NodeId& owner, Instant now = kBegin) {
  memory.want(now, key, owner, kLeaseEnd);
  memory.admit(now);
  return memory.is_resident(key);
}

}  // namespace

TEST_CASE("own payloads use half of the memory at most, and stay until their lease ends") {
  PayloadMemory memory(32 * kMiB);
  CHECK(memory.hold(kBegin, key_of(0, 16 * kMiB), kSelf, kLeaseEnd, true));
  CHECK(memory.hold(kBegin, key_of(0, 16 * kMiB), kSelf, kLeaseEnd, true));
  CHECK_FALSE(memory.hold(kBegin, key_of(1, 1), kSelf, kLeaseEnd, true));
  for (std::uint32_t i = 2; i < 10; ++i) CHECK(memory.hold(kBegin, key_of(i, 8 * kMiB), kLiar, kLeaseEnd, false));
  CHECK(memory.is_resident(key_of(0, 16 * kMiB)));
  CHECK(memory.used() == 32 * kMiB);
  memory.expire(kLeaseEnd);
  CHECK(memory.empty());
  CHECK(memory.used() == 0);
  CHECK(memory.can_pin(16 * kMiB));
}

TEST_CASE("the oldest payload of the member that uses the most is evicted") {
  PayloadMemory memory(32 * kMiB);
  memory.hold(kBegin, key_of(0, 8 * kMiB), kHonest, kLeaseEnd, false);
  for (std::uint32_t i = 1; i <= 3; ++i) memory.hold(kBegin, key_of(i, 8 * kMiB), kLiar, kLeaseEnd, false);
  CHECK(starts(memory, key_of(4, kMiB), kHonest));
  CHECK(memory.is_resident(key_of(0, 8 * kMiB)));
  CHECK_FALSE(memory.is_resident(key_of(1, 8 * kMiB)));
  CHECK(memory.is_resident(key_of(2, 8 * kMiB)));
}

TEST_CASE("a running download gives way only to a member that uses less") {
  PayloadMemory memory(32 * kMiB);
  CHECK(starts(memory, key_of(0, 16 * kMiB), kLiar));
  CHECK(starts(memory, key_of(1, 16 * kMiB), kLiar));
  CHECK(starts(memory, key_of(2, 16 * kMiB), kHonest));
  CHECK(memory.used() == 32 * kMiB);
  CHECK_FALSE(starts(memory, key_of(3, 16 * kMiB), kSelf));
  const Instant later = kBegin + PayloadMemory::kStalledAfter;
  memory.on_progress(later, key_of(2, 16 * kMiB));
  CHECK(starts(memory, key_of(3, 16 * kMiB), kSelf, later));
  CHECK(memory.is_resident(key_of(2, 16 * kMiB)));
}

TEST_CASE("endless announcements fill only the announcer's queue") {
  PayloadMemory memory(32 * kMiB);
  constexpr std::uint32_t kOwnDownloads = PayloadMemory::kDownloadsMax;
  for (std::uint32_t i = 0; i <= kOwnDownloads; ++i)
    CHECK(starts(memory, key_of(i, 1000), kHonest) == (i < kOwnDownloads));
  for (std::uint32_t i = 100; i < 5000; ++i) starts(memory, key_of(i, 1000), kLiar);
  CHECK(memory.waiting() == PayloadMemory::kWaitingMax);
  memory.on_arrival(kBegin, key_of(0, 1000));
  memory.admit(kBegin);
  CHECK(memory.is_resident(key_of(kOwnDownloads, 1000)));
}

TEST_CASE("a liar that announces another member's payload first does not delay it") {
  PayloadMemory memory(32 * kMiB);
  for (std::uint32_t i = 0; i < 20; ++i) starts(memory, key_of(i, kMiB), kLiar);
  CHECK_FALSE(memory.is_resident(key_of(19, kMiB)));
  CHECK(starts(memory, key_of(19, kMiB), kHonest));
}

TEST_CASE("stalled downloads let their member's next ones start, and are evicted only if there are too many") {
  PayloadMemory memory(128 * kMiB);
  for (std::uint32_t i = 0; i <= PayloadMemory::kIncompleteMax; ++i) starts(memory, key_of(i, kMiB), kHonest);
  Instant now = kBegin;
  while (!memory.is_resident(key_of(PayloadMemory::kIncompleteMax, kMiB))) {
    CHECK(memory.is_resident(key_of(0, kMiB)));
    REQUIRE(now < kBegin + 1min);
    memory.admit(now += PayloadMemory::kStalledAfter);
  }
  CHECK_FALSE(memory.is_resident(key_of(0, kMiB)));
  memory.admit(now + PayloadMemory::kStalledAfter);
  CHECK(memory.is_resident(key_of(0, kMiB)));
}

TEST_CASE("a payload that has arrived stays until its listeners have it, and its neighbours had time") {
  PayloadMemory memory(32 * kMiB);
  const PayloadKey arrived = key_of(0, 16 * kMiB);
  memory.hold(kBegin, key_of(1, 16 * kMiB), kSelf, kLeaseEnd, true);
  REQUIRE(starts(memory, arrived, kHonest));
  memory.on_arrival(kBegin, arrived);
  CHECK_FALSE(starts(memory, key_of(2, kMiB), kLiar));
  memory.drop(key_of(2, kMiB), kLiar);
  memory.on_told(arrived);
  CHECK_FALSE(starts(memory, key_of(3, 16 * kMiB), kHonest));
  CHECK(starts(memory, key_of(3, 16 * kMiB), kHonest, kBegin + PayloadMemory::kSharedFor));
}

TEST_CASE("a download starts once it has a source, and gives up its slot with its source") {
  PayloadMemory memory(32 * kMiB);
  constexpr std::uint32_t kSlots = PayloadMemory::kDownloadsMax;
  for (std::uint32_t i = 0; i < 100; ++i) memory.want(kBegin, key_of(i, 1000), kHonest, kLeaseEnd, false);
  memory.admit(kBegin);
  CHECK(memory.used() == 0);
  for (std::uint32_t i = 50; i <= 50 + kSlots; ++i) CHECK(memory.set_source(key_of(i, 1000), true));
  memory.admit(kBegin);
  CHECK(memory.is_resident(key_of(50, 1000)));
  CHECK_FALSE(memory.is_resident(key_of(50 + kSlots, 1000)));
  memory.set_source(key_of(50, 1000), false);
  memory.admit(kBegin);
  CHECK(memory.is_resident(key_of(50 + kSlots, 1000)));
}

TEST_CASE("a small download does not wait for large ones, nor a private one for public ones") {
  PayloadMemory memory(128 * kMiB);
  for (std::uint32_t i = 0; i < 3; ++i) CHECK(starts(memory, key_of(i, 16 * kMiB), kHonest) == (i < 2));
  CHECK(starts(memory, key_of(3, 1000), kHonest));
  CHECK(starts(memory, {key_of(4, 16 * kMiB).manifest, kHonest}, kHonest));
}

TEST_CASE("downloads that never end evict no payload of a member that uses less") {
  for (const bool withdraws_offers : {true, false}) {
    PayloadMemory memory(64 * kMiB);
    memory.hold(kBegin, key_of(0, 8 * kMiB), kHonest, kLeaseEnd, false);
    for (std::uint32_t i = 1; i <= 8; ++i) {
      PayloadKey key = key_of(i, 16 * kMiB);
      if (!withdraws_offers && i % 2 == 0) key.sender = kLiar;
      starts(memory, key, kLiar);
      if (withdraws_offers) memory.set_source(key, false);
    }
    CHECK(memory.is_resident(key_of(0, 8 * kMiB)));
  }
}
