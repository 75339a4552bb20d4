// What shows that somebody gets what is sent to an address: nothing but repeating a number that went there.
#include "membership/detect/return_path.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

const ByteArray<16> kKey{std::byte{1}};
const NodeId kMember{std::byte{2}}, kOther{std::byte{3}};
const Endpoint kAt = Endpoint::v4(192, 0, 2, 1, 7947);

}  // namespace

TEST_CASE("return path: a number proves the address that it was sent to, of the member that it was sent to") {
  ReturnPath paths(kKey);
  const Sequence sent = paths.next(kMember, kAt);
  CHECK(paths.proves(kMember, kAt, sent));
  CHECK(paths.proves(kMember, kAt, sent));  // nothing is used up: an ack may come twice
  CHECK_FALSE(paths.proves(kOther, kAt, sent));
  CHECK_FALSE(paths.proves(kMember, Endpoint::v4(192, 0, 2, 1, 7948), sent));
  CHECK_FALSE(paths.proves(kMember, Endpoint::v4(192, 0, 2, 2, 7947), sent));
  ByteArray<16> six{};
  std::memcpy(six.data(), kAt.address.data(), 4);
  CHECK_FALSE(paths.proves(kMember, Endpoint::v6(six, 7947), sent));
  CHECK_FALSE(ReturnPath(ByteArray<16>{}).proves(kMember, kAt, sent));
}

TEST_CASE("return path: what relays carry proves no address") {
  ReturnPath paths(kKey);
  const Sequence carried = paths.next(kMember, std::nullopt);
  CHECK(carried != Sequence{});
  CHECK_FALSE(paths.proves(kMember, kAt, carried));
  CHECK_FALSE(paths.proves(kMember, Endpoint{}, carried));
}

TEST_CASE("return path: neither neighbours of a number nor small ones prove anything") {
  ReturnPath paths(kKey);
  const Sequence sent = paths.next(kMember, kAt);
  for (std::uint64_t off = 1; off < 1000; ++off) {
    CHECK_FALSE(paths.proves(kMember, kAt, Sequence{sent.value + off}));
    CHECK_FALSE(paths.proves(kMember, kAt, Sequence{sent.value - off}));
    CHECK_FALSE(paths.proves(kMember, kAt, Sequence{off}));
  }
}

TEST_CASE("return path: numbers are never zero or repeated, and lapse") {
  ReturnPath paths(kKey);
  const Sequence first = paths.next(kMember, kAt);
  Sequence last = first;
  for (std::uint64_t i = 1; i < ReturnPath::kRecent; ++i) {
    const Sequence next = paths.next(kMember, kAt);
    CHECK((next.value >> ReturnPath::kTokenBits) == (last.value >> ReturnPath::kTokenBits) + 1);
    last = next;
  }
  CHECK(paths.proves(kMember, kAt, first));
  paths.next(kMember, kAt);
  CHECK_FALSE(paths.proves(kMember, kAt, first));
  for (std::uint64_t i = 0; i < ReturnPath::kCounters; ++i) {
    if (paths.next(kMember, kAt) == Sequence{}) FAIL("a sequence of zero");
  }
}
