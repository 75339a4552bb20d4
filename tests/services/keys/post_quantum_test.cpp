// The feature post-quantum in the core (docs/protocol/keys.md). tests/e2e/keys/post_quantum.py tests real TLS.
#include "services/joining/commands.h"
#include "services/keys/keymaster/commands.h"
#include "services/revocation/commands.h"
#include "sim/cast/inspect.h"
#include "sim/cast/own_frames.h"
#include "sim/world/authority.h"
#include "support/labs/support.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

using namespace quorumor;

namespace {

// A passive outsider with a quantum computer. It reads classical streams. It also computes every X25519 secret, so it
// reads each frame under an epoch whose key it has read.
class QuantumRecorder {
 public:
  using Index = sim::World::Index;

  explicit QuantumRecorder(sim::World& world) : world_(world) {
    world.set_tap(
        [this](Index from, const Transmit& t) { on_frame(from, world_.destination(from, t.to), t.datagram); });
    world.set_stream_sent_tap([this](Index from, Index to, Bytes bytes) {
      if (!world_.spec(from).has_hybrid_tls || !world_.spec(to).has_hybrid_tls) record(kNoKeyNeeded, bytes);
    });
  }

  // The numbers of the epochs whose keys it finds, among those that `holder` has.
  std::set<std::uint64_t> broken_epochs(Index holder) {
    std::set<std::uint64_t> broken;
    ByteVector readable = recorded_[kNoKeyNeeded];
    for (std::size_t pass = 0; pass < kLiveEpochsMax; ++pass) {
      for (const Keyring::Entry& entry : world_.peek(holder).ring().entries()) {
        const Bytes key = entry.key.key.bytes();
        if (std::search(readable.begin(), readable.end(), key.begin(), key.end()) == readable.end()) continue;
        if (!broken.insert(entry.epoch().value).second) continue;
        const ByteVector& opened = recorded_[entry.epoch().value];
        readable.insert(readable.end(), opened.begin(), opened.end());
      }
    }
    return broken;
  }
  std::size_t tunnelled_bytes() const { return tunnelled_bytes_; }

 private:
  static constexpr std::uint64_t kNoKeyNeeded = 0;

  void record(std::uint64_t epoch, Bytes bytes) {
    ByteVector& held = recorded_[epoch];
    held.insert(held.end(), bytes.begin(), bytes.end());
  }
  // A relay's envelope counts as no protection.
  void on_frame(Index from, Index to, Bytes datagram) {
    const auto frame = sim::short_frame_of(sim::look_into(world_, from), datagram);
    if (!frame) return;
    const std::uint64_t epoch = frame->under->epoch().value;
    sim::OwnFrame opener;
    if (const Message* const message = opener.open_message(world_, from, to, datagram)) {
      if (message->kind == MessageKind::epoch_key) record(epoch, message->epoch_key);
      return;
    }
    const path::Message* const message = opener.open(world_, from, to, datagram);
    if (const auto* const carry = std::get_if<path::Carry>(message)) {
      on_frame(from, world_.find(carry->to).value_or(sim::World::kNobody), carry->datagram);
    } else if (const auto* const segment = std::get_if<path::Segment>(message)) {
      record(epoch, segment->bytes);
      tunnelled_bytes_ += segment->bytes.size();
    }
  }

  sim::World& world_;
  std::map<std::uint64_t, ByteVector> recorded_;  // plaintext, by the epoch that seals it
  std::size_t tunnelled_bytes_ = 0;
};

struct QuantumLab {
  using Index = sim::World::Index;
  enum class Tls : std::uint8_t { classical, hybrid };
  enum class Place : std::uint8_t { open, hidden };

  sim::World world{1};
  Config config;

  QuantumLab() {
    world.set_parameters({.min_interval_s = 1});
    config.rotate_interval = 0s;
  }

  // The first member bootstraps, and is a keymaster.
  Index add(Tls tls, Place place = Place::open, bool is_keymaster = false) {
    const Index index = world.size();
    sim::NodeSpec node = test::spec("n" + std::to_string(index), std::vector<Index>(index == 0 ? 0 : 1, 0));
    if (is_keymaster) node.roles = {std::string(kKeymasterRole)};
    node.zone = static_cast<std::uint32_t>(index);
    if (place == Place::hidden) node.router = world.add_router({sim::NatKind::port_filtered, 30s, 1000 + *node.zone});
    node.config = config;
    node.has_hybrid_tls = tls == Tls::hybrid;
    world.add(node);
    world.start(index, index == 0);
    world.run_for(100ms);
    return index;
  }
  void restart(Index node, Tls tls) {
    world.crash(node);
    world.set_hybrid_tls(node, tls == Tls::hybrid);
    world.start(node);
  }
  void settle() {
    world.run_for(35s);
    REQUIRE(world.all_alive());
  }
  ByteVector order() const {
    const ByteVector content = encode_feature_order({kPostQuantum, world.wall_of(0)});
    return join_record(content, world.authority().sign(SignDomain::features, world.cluster(), content));
  }
  std::optional<VerdictError> enable(Index by) {
    return sim::bring(world, by, [&](NodeCore& core) {
      return core.call(world.now(), PublishOrder{RumorKind::features, order()});
    });
  }
  void rotate(Index by) {
    REQUIRE_FALSE(sim::bring(world, by, [&](NodeCore& core) { return core.call(world.now(), Rotate{}); }));
  }
  bool holds(Index node, std::uint64_t epoch) const {
    const Keyring::Entry* const newest = world.peek(node).ring().newest_with_key();
    return newest != nullptr && newest->epoch() == Epoch{epoch};
  }
  bool spreads(std::uint64_t epoch) {
    const auto all_hold = [&] {
      for (Index i = 0; i < world.size(); ++i) {
        if (world.is_running(i) && !holds(i, epoch)) return false;
      }
      return true;
    };
    return world.run_until(all_hold, 60s);
  }
  std::uint64_t total(std::uint64_t Counters::*counter) const {
    std::uint64_t sum = 0;
    for (Index i = 0; i < world.size(); ++i) sum += sim::look_into(world, i).counters.*counter;
    return sum;
  }
};

constexpr auto kClassicalTls = QuantumLab::Tls::classical, kHybridTls = QuantumLab::Tls::hybrid;
constexpr auto kBehindNat = QuantumLab::Place::hidden;

}  // namespace

TEST_CASE("a recorder follows the keys from one classical join, unless post-quantum is on") {
  for (const bool is_ordered : {false, true}) {
    CAPTURE(is_ordered);
    QuantumLab lab;
    QuantumRecorder recorder(lab.world);
    for (int i = 0; i < 4; ++i) lab.add(kClassicalTls);
    const auto hidden = lab.add(kClassicalTls, kBehindNat);
    lab.settle();
    for (std::size_t i = 0; i < lab.world.size(); ++i) {
      lab.restart(i, kHybridTls);
      lab.world.run_for(5s);
    }
    lab.settle();
    if (is_ordered) REQUIRE_FALSE(lab.enable(1));
    lab.world.run_for(5s);

    // The keymaster syncs with the hidden member, in a tunnel under epoch 1.
    const std::size_t tunnelled = recorder.tunnelled_bytes();
    lab.rotate(0);
    StreamId stream = 0;
    lab.world.act(0, [&](NodeCore& core) {
      return core.call(lab.world.now(), BeginSync{lab.world.id(hidden), stream}).value();
    });
    REQUIRE(lab.spreads(2));
    lab.world.run_for(5s);
    CHECK(recorder.tunnelled_bytes() > tunnelled);
    if (is_ordered) CHECK(lab.total(&Counters::keys_given) == 0);

    // A restarted member knows the kind of its keys, and later keys travel in frames again.
    lab.restart(1, kHybridTls);
    lab.settle();
    const std::uint64_t given = lab.total(&Counters::keys_given);
    lab.rotate(0);
    REQUIRE(lab.spreads(3));
    CHECK(lab.total(&Counters::keys_given) > given);
    const auto expected = is_ordered ? std::set<std::uint64_t>{1} : std::set<std::uint64_t>{1, 2, 3};
    CHECK(recorder.broken_epochs(0) == expected);
  }
}

TEST_CASE("a keymaster rotates and retires by itself after the order for post-quantum, also behind NAT") {
  QuantumLab lab;
  lab.config.rotate_interval = 24h;
  for (int i = 0; i < 3; ++i) lab.add(kHybridTls);
  lab.add(kHybridTls, kBehindNat);
  const auto keymaster = lab.add(kHybridTls, kBehindNat, true);
  lab.settle();
  lab.world.crash(0);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, 0); }, 120s));
  REQUIRE_FALSE(lab.enable(1));
  REQUIRE(lab.spreads(2));
  CHECK(lab.world.peek(1).ring().newest_with_key()->is_post_quantum());
  CHECK(lab.world.run_until([&] { return lab.world.peek(1).ring().retired_floor() == Epoch{1}; }, 300s));
  lab.world.set_seeds(0, {1});
  lab.world.start(0);  // it has missed the order and the key
  CHECK(lab.spreads(2));
  lab.settle();
  CHECK(lab.holds(keymaster, 2));
}

TEST_CASE("a post-quantum epoch waits for the order") {
  QuantumLab lab;
  for (int i = 0; i < 2; ++i) lab.add(kHybridTls);
  lab.settle();
  lab.world.set_reachable([](std::size_t, std::size_t) { return false; });
  REQUIRE_FALSE(lab.enable(0));
  lab.rotate(0);
  REQUIRE(lab.holds(0, 2));
  test::offer(lab.world, 1, RumorKind::announcement, lab.world.peek(0).ring().newest()->announcement.record());
  CHECK(lab.world.peek(1).ring().find(Epoch{2}) == nullptr);
  test::offer(lab.world, 1, RumorKind::features, lab.order());
  CHECK(lab.world.peek(1).ring().find(Epoch{2}) != nullptr);
}

TEST_CASE("the order for post-quantum closes classical streams, and keeps hybrid ones") {
  QuantumLab lab;
  lab.add(kHybridTls);
  StreamId id = kInboundStream | 1000;
  const auto connect = [&](bool is_hybrid) {
    const StreamEvent event{StreamEvent::Kind::connected, Endpoint::v4(192, 0, 2, 1, 9), {}, {}, false, is_hybrid};
    lab.world.act(0, [&](NodeCore& core) { return core.on_stream(lab.world.now(), ++id, event); });
  };
  const auto open = [&] { return CoreAccess::impl(lab.world.peek(0)).connections.size(); };
  connect(false);
  connect(true);
  REQUIRE(open() == 2);
  REQUIRE_FALSE(lab.enable(0));
  CHECK(open() == 1);
  connect(false);
  CHECK(open() == 1);
  connect(true);
  CHECK(open() == 2);
}

TEST_CASE("members without hybrid TLS are cut off by post-quantum, and return with it") {
  QuantumLab lab;
  for (int i = 0; i < 4; ++i) lab.add(kHybridTls);
  const auto old = lab.add(kClassicalTls);
  lab.settle();
  CHECK(lab.enable(old) == VerdictError::malformed);
  REQUIRE_FALSE(lab.enable(0));
  lab.rotate(0);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, old); }, 120s));
  CHECK(lab.holds(old, 1));
  const auto newcomer = lab.add(kClassicalTls);
  lab.world.run_for(10s);
  CHECK(lab.world.peek(newcomer).ring().newest() == nullptr);

  lab.restart(old, kHybridTls);
  lab.restart(newcomer, kHybridTls);
  CHECK(lab.spreads(2));
  lab.settle();
  lab.restart(old, kClassicalTls);
  CHECK(sim::look_into(lab.world, old).silent);
}
