// The authority's words as a set: what is news, what binds an id, what the digest makes of them, and the bounds.
#include "membership/table/verdicts.h"

#include "base/codec.h"
#include "crypto/keys/announcement.h"

#include <doctest/doctest.h>

#include <algorithm>

using namespace quorumor;

namespace {

using Fit = Verdicts::Fit;

NodeId subject_of(std::uint64_t n) {
  NodeId out{};
  store_le(out.data(), n * 0x9e3779b97f4a7c15ULL);  // spread, as the authority's are
  store_le(out.data() + 8, n);
  return out;
}

ByteVector padded(ByteVector content) {
  content.resize(content.size() + limits::kSignature);
  return content;
}

Revocation revocation(std::uint64_t n, std::uint64_t serial = 1, std::int64_t at = 0) {
  return {subject_of(n), Serial{serial}, wall_from_seconds(at), ""};
}
ForceLeave force_leave(std::uint64_t n, std::uint64_t generation = 1, std::int64_t at = 0) {
  return {subject_of(n), Generation{generation}, wall_from_seconds(at)};
}

Fit add(Verdicts& to, const Revocation& r) {
  const ByteVector content = encode_revocation(r);
  const Digest digest = revocation_digest(content);
  const Fit fit = to.judge(r, digest);
  if (fit == Fit::news) to.add(r, digest, padded(content));
  return fit;
}
Fit add(Verdicts& to, const ForceLeave& f) {
  const Fit fit = to.judge(f);
  if (fit == Fit::news) to.add(f, padded(encode_force_leave(f)));
  return fit;
}

}  // namespace

TEST_CASE("the greatest revoked serial of an id binds it, in whatever order they come; a greater one is free") {
  for (const bool swapped : {false, true}) {
    Verdicts v;
    CHECK(v.revoked_through(subject_of(1)) == Serial{});
    CHECK_FALSE(v.is_evicted(subject_of(1), Serial{}));
    CHECK(add(v, revocation(1, swapped ? 7 : 5)) == Fit::news);
    CHECK(add(v, revocation(1, swapped ? 5 : 7)) == Fit::news);
    CHECK(add(v, revocation(1, 5)) == Fit::known);
    CHECK(v.is_evicted(subject_of(1), Serial{1}));
    CHECK(v.is_evicted(subject_of(1), Serial{7}));
    CHECK_FALSE(v.is_evicted(subject_of(1), Serial{8}));
    CHECK_FALSE(v.is_evicted(subject_of(2), Serial{1}));
    CHECK(decode_revocation(v.revocation_of(subject_of(1)).content()).value().serial == Serial{7});
    CHECK(v.revocations() == 2);
  }
  Verdicts v;
  CHECK(add(v, revocation(1, 0)) == Fit::known);  // says nothing
  CHECK(add(v, force_leave(1, 0)) == Fit::known);
}

TEST_CASE("a revocation that a greater serial has overtaken is still known by its digest") {
  Verdicts v;
  const Revocation early = revocation(1, 1), late = revocation(1, 2);
  const Digest digest = revocation_digest(encode_revocation(early));
  add(v, late);
  CHECK_FALSE(v.knows(digest));
  add(v, early);
  CHECK(v.knows(digest));
  NodeId half{};
  std::copy_n(digest.begin(), half.size(), half.begin());
  CHECK(decode_revocation(v.revocation_by_digest(half).content()).value() == early);
  CHECK(v.revocation_by_digest(subject_of(4)).record.empty());
  Digest near = digest;
  near[31] ^= std::byte{1};
  CHECK_FALSE(v.knows(near));
}

TEST_CASE("of force-leaves only the greatest generation stays") {
  Verdicts v;
  CHECK(add(v, force_leave(1, 5)) == Fit::news);
  CHECK(add(v, force_leave(1, 5)) == Fit::known);
  CHECK(add(v, force_leave(1, 4)) == Fit::known);
  CHECK(add(v, force_leave(1, 6)) == Fit::news);
  CHECK(v.size() == 1);
  CHECK(v.force_left_through(subject_of(1)) == Generation{6});
  CHECK(decode_force_leave(v.force_leave_of(subject_of(1)).content()).value().generation == Generation{6});
  CHECK(v.force_left_through(subject_of(2)) == Generation{});
  CHECK(v.force_leave_of(subject_of(2)).record.empty());
}

TEST_CASE("equal sets have equal sums in whatever order they came, and any difference shows") {
  Verdicts a, b;
  for (std::uint64_t i = 1; i <= 50; ++i) {
    add(a, revocation(i));
    add(a, force_leave(i, 1));
    add(a, force_leave(i, 2));
  }
  for (std::uint64_t i = 50; i >= 1; --i) add(b, force_leave(i, 2));
  CHECK(a.sum() != b.sum());
  for (std::uint64_t i = 50; i >= 1; --i) add(b, revocation(i));
  CHECK(a.sum() == b.sum());
  add(a, revocation(99));
  CHECK(a.sum() != b.sum());
  add(b, force_leave(99));
  CHECK(a.sum() != b.sum());
  CHECK(Verdicts().sum() == DigestSum{});
}

TEST_CASE("every one of them can be walked to, revocations first") {
  Verdicts v;
  add(v, force_leave(1));
  add(v, revocation(2));
  add(v, revocation(3));
  REQUIRE(v.size() == 3);
  CHECK(v.at(0).kind == RumorKind::revocation);
  CHECK(v.at(1).kind == RumorKind::revocation);
  CHECK(v.at(2).kind == RumorKind::force_leave);
  CHECK(decode_force_leave(v.at(2).content()).value().id == subject_of(1));
}

TEST_CASE("a flood of revocations stops at the bound, and pushes none out") {
  Verdicts v;
  for (std::uint64_t i = 1; i <= Verdicts::kRevocationsMax; ++i) REQUIRE(add(v, revocation(i)) == Fit::news);
  CHECK(add(v, revocation(Verdicts::kRevocationsMax + 1)) == Fit::full);
  CHECK(add(v, revocation(1)) == Fit::known);
  CHECK(v.revocations() == Verdicts::kRevocationsMax);
  bool all = true;
  for (std::uint64_t i = 1; i <= Verdicts::kRevocationsMax; ++i) all = all && v.is_evicted(subject_of(i), Serial{1});
  CHECK(all);
}

TEST_CASE("of too many force-leaves the newest stay, the same ones whatever the order") {
  constexpr std::uint64_t kMost = Verdicts::kForceLeavesMax;
  Verdicts rising, falling;
  for (std::uint64_t i = 1; i <= kMost + 20; ++i) add(rising, force_leave(i, 1, static_cast<std::int64_t>(i)));
  for (std::uint64_t i = kMost + 20; i >= 1; --i) add(falling, force_leave(i, 1, static_cast<std::int64_t>(i)));
  for (const Verdicts* v : {&rising, &falling}) {
    CHECK(v->size() == kMost);
    CHECK(v->force_left_through(subject_of(20)) == Generation{});
    CHECK(v->force_left_through(subject_of(21)) == Generation{1});
    CHECK(v->force_left_through(subject_of(kMost + 20)) == Generation{1});
  }
  CHECK(rising.sum() == falling.sum());
  CHECK(add(rising, force_leave(5, 1, 5)) == Fit::full);
}

TEST_CASE("the newest that no announcement has named are to be named next") {
  Verdicts v;
  for (std::uint64_t i = 1; i <= 40; ++i) add(v, revocation(i, 1, static_cast<std::int64_t>(i)));
  const auto first = v.unannounced(kAnnouncedRevocationsMax);
  REQUIRE(first.size() == kAnnouncedRevocationsMax);
  CHECK(first.front() == revocation_digest(encode_revocation(revocation(40, 1, 40))));
  CHECK(first.back() == revocation_digest(encode_revocation(revocation(25, 1, 25))));
  v.note_announced(first);
  const auto second = v.unannounced(kAnnouncedRevocationsMax);
  CHECK(second.front() == revocation_digest(encode_revocation(revocation(24, 1, 24))));
  v.note_announced(second);
  CHECK(v.unannounced(kAnnouncedRevocationsMax).size() == 8);
  v.note_announced(std::vector<Digest>{Digest{}});  // of one that is not held
}

// --- proofs ---

TEST_CASE("a proof binds the key: a spare credential for it is out too, one for another key is a pardon") {
  Verdicts v;
  PublicKey key{}, other{};
  key[0] = std::byte{1};
  other[0] = std::byte{2};
  const NodeId id = subject_of(1);
  const Conviction conviction{id, key, Serial{3}};
  REQUIRE(v.judge(conviction) == Fit::news);
  v.add(conviction, ByteVector(9));
  CHECK(v.judge(conviction) == Fit::known);
  CHECK(v.convictions() == 1);
  CHECK(v.is_evicted(id, Serial{3}));
  CHECK_FALSE(v.is_evicted(id, Serial{4}));
  CHECK(v.is_evicted(id, key, Serial{4}));
  CHECK_FALSE(v.is_evicted(id, other, Serial{4}));
  v.note_credential(id, other, Serial{4});
  CHECK_FALSE(v.is_evicted(id, Serial{4}));
  v.note_credential(id, key, Serial{5});
  CHECK(v.is_evicted(id, Serial{5}));
  CHECK(v.revoked_through(id) == Serial{});  // the authority has said nothing
  CHECK(v.eviction_of(id).kind == RumorKind::proof);
  CHECK(v.at(v.size() - 1).kind == RumorKind::proof);
  // The new key may lie as well.
  const Conviction again{id, other, Serial{6}};
  REQUIRE(v.judge(again) == Fit::news);
  v.add(again, ByteVector(9));
  CHECK(v.convictions() == 1);
  CHECK(v.is_evicted(id, Serial{6}));
  CHECK(v.judge(conviction) == Fit::known);  // an older one
}

TEST_CASE("of a member's copies the one of the latest generation is kept, and evicts nobody") {
  Verdicts a, b;
  const NodeId id = subject_of(1);
  const Copied first{id, Generation{5}}, later{id, Generation{7}};
  a.add(first, ByteVector(9));
  CHECK(a.judge(first) == Fit::known);
  CHECK(a.judge(Copied{id, Generation{4}}) == Fit::known);
  a.add(later, ByteVector(9));
  b.add(later, ByteVector(12));
  CHECK(a.sum() == b.sum());
  CHECK(a.copies() == 1);
  CHECK(a.size() == 1);
  CHECK(a.at(0).kind == RumorKind::proof);
  CHECK(a.copied_through(id) == Generation{7});
  CHECK(a.copied_through(subject_of(2)) == Generation{});
  CHECK_FALSE(a.is_evicted(id, Serial{1}));
}

TEST_CASE("members that hold different proofs against one key have one digest") {
  PublicKey key{};
  key[0] = std::byte{1};
  Verdicts a, b, none;
  a.add(Conviction{subject_of(1), key, Serial{3}}, ByteVector(9));
  b.add(Conviction{subject_of(1), key, Serial{4}}, ByteVector(12));
  CHECK(a.sum() == b.sum());
  CHECK_FALSE(a.sum() == none.sum());
  key[0] = std::byte{2};
  a.add(Conviction{subject_of(1), key, Serial{5}}, ByteVector(9));
  CHECK_FALSE(a.sum() == b.sum());
  b.add(Conviction{subject_of(1), key, Serial{5}}, ByteVector(9));
  CHECK(a.sum() == b.sum());
}
