// Small machines beside naive ones that do the same (tests/model): '0' the replay window, '1' a token bucket, '2' the
// rumor queue, '3' the pen, '5' the digest tree, '6' the quorum, '7' the draws of members, '8' the file of members; and
// '4' the links of a keymaster's draws. The input is a list of operations.
#include "base/codec.h"
#include "base/gcra.h"
#include "crypto/keys/draw_chain.h"
#include "crypto/primitives/drbg.h"
#include "defense/sampling/draw.h"
#include "defense/sampling/draw_by_network.h"
#include "input.h"
#include "membership/table/member_log.h"
#include "model/basalt_model.h"
#include "model/dripping_bucket.h"
#include "model/pen_model.h"
#include "model/policy_model.h"
#include "model/replay_window_model.h"
#include "model/rumor_queue_model.h"
#include "services/sync/trees.h"
#include "target.h"
#include "wire/replay_window.h"

using namespace quorumor;

namespace {

// Counters near the highest one, near a multiple of the window before or after it, or anywhere.
void check_window(Reader in) {
  const std::uint64_t floor = in.u16();
  ReplayWindow window(floor);
  model::ReplayWindowModel naive(floor);
  while (in.left() > 0 && !in.failed()) {
    const std::uint8_t how = in.u8();
    const std::uint64_t step = std::uint64_t{how} % 3 * limits::kReplayWindow + in.u8();
    std::uint64_t counter = how % 2 == 0 ? naive.high_water() + step : naive.high_water() - step;
    if (how == 0xff) counter = in.u64();
    const bool expected = naive.would_accept(counter);
    QUORUMOR_ASSERT(window.would_accept(counter) == expected);
    if (!expected) continue;
    window.accept(counter);
    naive.accept(counter);
    QUORUMOR_ASSERT(window.high_water() == naive.high_water());
  }
}

void check_bucket(Reader in) {
  const std::uint32_t units = 1u + in.u16();
  const std::uint32_t burst = 1u + in.u8();
  const Duration period = units * Duration{1 + in.u16()};  // a period that the units divide: nothing is rounded
  const Rate rate(units, period, burst);
  Gcra bucket;
  test::DrippingBucket naive(units, period, burst);
  Instant now{1000s};
  while (in.left() > 0 && !in.failed()) {
    now += Duration{std::int64_t{in.u16()} << in.u8() % 32};
    const std::uint32_t wanted = 1u + in.u8();
    const bool expected = naive.take(now, wanted);
    QUORUMOR_ASSERT(bucket.allows(now, rate, wanted) == expected);
    QUORUMOR_ASSERT(bucket.take(now, rate, wanted) == expected);
  }
}

void check_queue(Reader in) {
  test::RumorQueueMachine machine;
  while (in.left() >= test::RumorQueueOp::kEncoded) {
    QUORUMOR_ASSERT(!machine.apply(test::RumorQueueOp::read(in)));
  }
}

NodeId small_id(std::uint8_t n) {
  NodeId out{};
  out[0] = std::byte{n};
  return out;
}

void check_pen(Reader in) {
  Pen pen;
  test::NaivePen naive;
  Instant now{1000s};
  while (in.left() > 0 && !in.failed()) {
    const std::uint8_t what = in.u8();
    const RumorKind missing = what % 2 == 0 ? RumorKind::credential : RumorKind::core;
    const NodeId id = small_id(in.u8() % 4);
    now += what >= 0xf0 ? Pen::kPatience / 3 : Duration{what % 8};
    if (what % 8 < 6) {
      const ByteVector record(1, std::byte{in.u8()});
      const NodeId sender = small_id(what / 8 % 12);
      QUORUMOR_ASSERT(pen.put(now, sender, missing, id, {RumorKind::core, record, {}}) ==
                      naive.put(now, sender, missing, id, record));
    } else {
      std::vector<Pen::Waiting> released;
      pen.release(missing, id, released);
      const std::vector<ByteVector> expected = naive.release(missing, id);
      QUORUMOR_ASSERT(std::equal(released.begin(), released.end(), expected.begin(), expected.end(),
                                 [](const auto& waiting, const auto& record) { return waiting.record == record; }));
    }
    QUORUMOR_ASSERT(pen.size() == naive.size() && pen.lost() == naive.lost());
  }
}

// A link is taken for its own hour and for no other, and nothing else is taken: else whoever announces an epoch could
// choose the seed of its observers.
void check_draws(Reader in) {
  static constexpr std::uint32_t kHours = 8;
  static const DrawChain kChain = [] {
    Drbg rng(ByteArray<32>{}, "fuzz draws");
    return DrawChain(SigningKey::generate(rng), kHours);
  }();
  const DrawOrigin origin{DrawNumber{in.u16()}, kChain.tip()};
  while (in.left() > 0 && !in.failed()) {
    const std::uint64_t hour = in.u8() % kHours, other = in.u8();
    const auto link =
        kChain.link(origin, wall_from_seconds(static_cast<std::int64_t>(3600 * (origin.first.value + hour))));
    QUORUMOR_ASSERT(link && is_link(origin, {origin.first.value + other}, *link) == (other == hour));
    Digest bent = *link;
    bent[in.u8() % bent.size()] ^= std::byte{1};
    QUORUMOR_ASSERT(!is_link(origin, {origin.first.value + hour}, bent));
  }
}

// Branches at every depth, of ids that share their first digits; a leaf of 0 is an omitted member's.
void check_tree(Reader in) {
  test::Leaves leaves;
  for (std::size_t n = in.u8(); n > 0 && !in.failed(); --n) {
    const std::uint64_t id = std::uint64_t{in.u16()} << 48 | in.u8();
    leaves.emplace(id, in.u8() % 4 == 0 ? 0 : in.u64());
  }
  const DigestTree tree = test::tree_of(leaves);
  while (in.left() > 0 && !in.failed()) {
    const unsigned digits = in.u8() % (DigestTree::kDigits + 1);
    const std::uint64_t id = std::uint64_t{in.u16()} << 48 | in.u8();
    const std::uint64_t prefix = digits == 0 ? 0 : id & ~std::uint64_t{0} << (64 - 4 * digits);
    QUORUMOR_ASSERT(tree.digest(tree.under(prefix, digits)) == test::naive_digest(leaves, prefix, digits));
  }
}

// Two epochs and their keys: two draws of observers.
Keyring two_epochs() {
  Drbg rng(ByteArray<32>{}, "fuzz ring");
  const SigningKey keymaster = SigningKey::generate(rng);
  Keyring ring(ClusterId{});
  Announcement next;
  next.parameters.beta_ppm = 100'000;
  next.parameters.epsilon_exponent = 4;
  for (std::uint8_t epoch = 1; epoch <= 2; ++epoch) {
    EpochKey key{Secret<32>::copy_of(ByteArray<32>{std::byte{epoch}})};
    next.epoch = Epoch{epoch};
    next.commitment = key.commitment(ring.cluster());
    next.link = Digest{std::byte{epoch}};
    next.signed_at = wall_from_seconds(3600 * epoch);
    const SignedAnnouncement announcement = sign_announcement(keymaster, ring.cluster(), next);
    if (epoch == 1) {
      ring.bootstrap(announcement, std::move(key));
    } else {
      QUORUMOR_ASSERT(ring.offer(announcement) && ring.set_key(Epoch{epoch}, std::move(key)));
    }
    next.predecessor = announcement.digest();
  }
  return ring;
}

// Members come, go and accuse; then the accusations are counted.
void check_quorum(Reader in) {
  static const Keyring kRing = two_epochs();
  static constexpr MemberState kStates[] = {MemberState::alive, MemberState::suspect, MemberState::unreachable,
                                            MemberState::dead,  MemberState::left,    MemberState::evicted};
  const std::uint32_t n = 3u + in.u8() % 60;
  test::View view(n, kRing);
  std::vector<Witness> witnesses;
  std::vector<NodeId> muted;
  while (in.left() > 0 && !in.failed()) {
    const std::uint8_t what = in.u8();
    const NodeId id = test::member(in.u8() % n);
    if (what < 0x60) {
      view.set(id, kStates[what % std::size(kStates)]);
    } else if (what < 0xe0) {
      witnesses.push_back(test::witness(id, {}));
      for (std::uint8_t epoch = 1; epoch <= 3; ++epoch) {  // 3 is not live
        if ((what >> epoch & 1) != 0) witnesses.back().epochs.push_back(Epoch{epoch});
      }
      if (what % 2 == 0) muted.push_back(id);
    } else {
      QUORUMOR_ASSERT(view.policy.judge(id, witnesses, muted) == view.model.judge(id, witnesses, muted));
      if (what % 2 == 0) witnesses.clear();
    }
  }
}

template <class Drawn, class Fits>
void check_drawn(const Drawn& drawn, const std::vector<std::uint8_t*>& all, std::size_t count, const Fits& fits) {
  const auto fitting = std::count_if(all.begin(), all.end(), [&](const std::uint8_t* item) { return fits(*item); });
  QUORUMOR_ASSERT(drawn.size() == std::min(count, static_cast<std::size_t>(fitting)));
  for (auto item = drawn.begin(); item != drawn.end(); ++item) {
    QUORUMOR_ASSERT(fits(**item) && std::find(drawn.begin(), item, *item) == item);
  }
}

// The draws give as many as they can, each once; and the view holds whom the naive one holds. An item's value is its
// network.
void check_sampling(Reader in) {
  const std::uint64_t seed = in.u64();
  Drbg rng(ByteArray<32>{static_cast<std::byte>(seed)}, "fuzz draws"),
      same(ByteArray<32>{static_cast<std::byte>(seed)}, "fuzz draws");
  std::vector<std::uint8_t> items(in.u8());
  for (std::uint8_t& item : items) item = in.u8();
  std::vector<std::uint8_t*> all;
  for (std::uint8_t& item : items) all.push_back(&item);
  const auto hashes_of = [](const auto& secret, const std::uint8_t& item) {
    const ByteArray<1> id{std::byte{item}};
    return Groups{}.hash(secret, Endpoint::v4(item % 3, item % 5, 0, item, 1), id);
  };
  Basalt<std::uint8_t> view;
  view.restart(rng, 5);
  test::BasaltModel<std::uint8_t> naive(same, 5);
  for (std::uint8_t item : items) {
    view.offer(item, hashes_of(ByteArray<16>{}, item));
    naive.offer(item, hashes_of(ByteArray<16>{}, item));
    if (item >= 0xc0) QUORUMOR_ASSERT(view.rotate(rng) == naive.rotate(same));
    for (std::size_t slot = 0; slot < 5; ++slot) QUORUMOR_ASSERT(*view[slot] == naive.at(slot));
  }
  Basalt<std::uint8_t*> scratch;
  while (in.left() > 0 && !in.failed()) {
    const std::size_t count = in.u8() % 5;
    const std::uint8_t least = in.u8();
    const auto fits = [&](std::uint8_t item) { return item >= least; };
    check_drawn(draw<4>(rng, all, count, fits), all, count, fits);
    check_drawn(draw_spread<4>(rng, all, count, fits, [](std::uint8_t item) { return item % 7; }), all, count, fits);
    check_drawn(draw_by_network<4>(rng, scratch, all, count, fits, hashes_of), all, count, fits);
  }
}

// Pieces of the file `members`, the last one perhaps cut short: the latest word on each member holds.
void check_member_log(Reader in) {
  using Word = std::pair<NodeId, std::uint8_t>;  // 0: a floor; else what the record says
  std::vector<Word> held;
  ByteVector file;
  for (int pieces = 0; pieces < 32 && in.left() > 0 && !in.failed(); ++pieces) {
    Snapshot next;
    std::vector<Word> said;
    for (unsigned n = in.u8() % 6; n > 0; --n) {
      const Word word{small_id(in.u8() % 8), in.u8() % 4};
      if (std::any_of(said.begin(), said.end(), [&](const Word& w) { return w.first == word.first; })) continue;
      said.push_back(word);
      if (word.second == 0) {
        next.floors.push_back({word.first, {}, WallTime{}});
      } else {
        ByteVector credential = to_vector(word.first);
        credential.insert(credential.begin(), std::byte{1});  // its version
        next.members.push_back({credential, ByteVector(1, std::byte{word.second}), {}, {}});
      }
    }
    const ByteVector piece = file.empty() ? encode_members({}, next) : encode_member_change({}, next);
    const std::uint8_t how = in.u8();
    const std::size_t cut = how < 0xf0 || file.empty() ? piece.size() : in.u16() % piece.size();
    file.insert(file.end(), piece.begin(), piece.begin() + static_cast<std::ptrdiff_t>(cut));
    const bool is_whole = cut == piece.size();
    if (is_whole) {
      std::erase_if(held, [&](const Word& old) {
        return std::any_of(said.begin(), said.end(), [&](const Word& w) { return w.first == old.first; });
      });
      held.insert(held.end(), said.begin(), said.end());
    }
    const auto read = decode_members({}, file);
    QUORUMOR_ASSERT(read && read.value().lost == (is_whole ? 0 : cut));
    std::vector<Word> found;
    for (const Floor& floor : read.value().snapshot.floors) found.emplace_back(floor.id, std::uint8_t{0});
    for (const SnapshotRecord& m : read.value().snapshot.members) {
      found.emplace_back(NodeId{}, std::to_integer<std::uint8_t>(m.core.front()));
      std::copy_n(m.credential.begin() + 1, found.back().first.size(), found.back().first.begin());
    }
    QUORUMOR_ASSERT(std::is_permutation(found.begin(), found.end(), held.begin(), held.end()));
    if (!is_whole) return;
  }
}

constexpr void (*kModels[])(Reader) = {check_window, check_bucket, check_queue,    check_pen,       check_draws,
                                       check_tree,   check_quorum, check_sampling, check_member_log};

}  // namespace

FUZZ_TARGET(models) {
  const std::size_t chosen = fuzz::choose(input, std::size(kModels));
  kModels[chosen](Reader(input));
}
