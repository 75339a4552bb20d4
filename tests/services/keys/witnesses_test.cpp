// A running device behind NAT that has missed more rotations than members remember.
#include "services/sync/witnesses.h"

#include "membership/paths/site.h"
#include "services/keys/keymaster/commands.h"
#include "services/operations/interface.h"
#include "services/sync/foreign_exchange.h"
#include "services/sync/newer_chain.h"
#include "sim/world/authority.h"

#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// The servers come first. The last device is the one that goes offline.
struct OfflineLab : Site {
  Index device = 0;

  OfflineLab(std::size_t servers, std::size_t devices) : Site(0) {
    ClusterParameters parameters;
    parameters.min_interval_s = 1;
    world.set_parameters(parameters);
    for (std::size_t i = 0; i < servers; ++i) add(std::nullopt);
    for (std::size_t i = 0; i < devices; ++i) device = hide();
    settle();
    for (Index i = 0; i < world.size(); ++i) state(i).provisional.end();  // as after five minutes
  }

  void miss_rotations(const std::set<Index>& offline) {
    world.set_reachable([offline](Index a, Index b) { return offline.contains(a) == offline.contains(b); });
    for (int i = 0; i < 26; ++i) {
      world.act(0, [this](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
      world.run_for(1200ms);
    }
    newest = state(0).ring.newest_with_key()->announcement.digest();
    world.set_reachable(nullptr);
  }
  bool gets_key(Index node, Duration within = 45s) {
    return world.run_until([&] { return world.peek(node).ring().knows(newest); }, within);
  }

  Witnesses& witnesses(Index node) { return state(node).services.get<Witnesses>(); }
  std::size_t counted() { return state(device).grafts.witnesses_of(newest, world.now()).value_or(0); }
  // An unsigned answer to a request of the device.
  Testimony testimony_of(Index witness) {
    ByteVector request;
    witnesses(device).append_request(newest, request);
    return {{world.id(device), witnesses(device).nonce().value(), newest}, world.id(witness)};
  }
  Testimony signed_by(Index signer, Testimony testimony) {
    testimony.sign(state(signer).identity, world.cluster());
    return testimony;
  }
  void offer(const Testimony& testimony) {
    sim::with_core(world, device, [&](auto&) { witnesses(device).on_testimony_record(encode_testimony(testimony)); });
  }

  Digest newest{std::byte{1}};
};

}  // namespace

TEST_CASE("a device that was offline gets the key through any number of servers") {
  for (const std::size_t servers : {1U, 3U}) {
    CAPTURE(servers);
    OfflineLab lab(servers, 4);
    lab.miss_rotations({lab.device});
    CHECK(lab.gets_key(lab.device));
    CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 60s));
    // The device may have skipped an epoch to get the newest, and takes that one two intervals later.
    const auto oldest_at = [&lab](std::size_t i) { return lab.state(i).ring.lowest_with_key()->name(); };
    CHECK(lab.world.run_until([&] { return oldest_at(lab.device) == oldest_at(0); }, 5s));
  }
}

TEST_CASE("a device whose seed is down finds the other server among many devices") {
  OfflineLab lab(2, 16);
  lab.miss_rotations({lab.device});
  lab.world.crash(0);
  CHECK(lab.gets_key(lab.device));
}

TEST_CASE("two devices that were offline together do not wait for each other") {
  OfflineLab lab(2, 3);
  const auto neighbor = lab.add(lab.world.router_of(lab.device));
  lab.settle();
  lab.miss_rotations({lab.device, neighbor});
  CHECK(lab.gets_key(lab.device));
  CHECK(lab.gets_key(neighbor));
}

TEST_CASE("with two witnesses a device keeps its chain, names the remedy, and keeps seeking") {
  OfflineLab lab(1, 4);
  lab.miss_rotations({lab.device});
  lab.world.set_reachable([](auto a, auto b) { return a != 2 && b != 2 && a != 3 && b != 3; });
  CHECK_FALSE(lab.gets_key(lab.device, Grafts::kPatience + 2min));

  const StatusSection& section = newer_chain_interface().status.front();
  const auto check = [&] { return section.check(section.json(lab.state(lab.device).services)); };
  CHECK(lab.world.run_until([&] { return check().text.find("2 of 3 witnesses") != std::string::npos; }, 1min));
  const CheckResult finding = check();
  CAPTURE(finding.text);
  CHECK_FALSE(finding.is_well);
  CHECK(finding.text.find("keys adopt") != std::string::npos);

  lab.world.set_reachable(nullptr);
  CHECK(lab.gets_key(lab.device, 2min));
  CHECK(section.json(lab.state(lab.device).services).is_null());
}

TEST_CASE("a testimony counts only as its witness has signed it for this request, and only once") {
  OfflineLab lab(4, 1);
  const Testimony valid = lab.testimony_of(1);
  const std::function<void(Testimony&)> changes[] = {
      [](Testimony& t) { t.request.nonce[0] ^= std::byte{1}; },
      [](Testimony& t) { t.request.announcement[1] ^= std::byte{1}; },
      [&](Testimony& t) { t.request.asker = lab.world.id(2); },
      [&](Testimony& t) { t.witness = lab.world.id(2); },
      [](Testimony& t) { t.witness = {}; },
      [](Testimony& t) { t.is_provisional = true; },
  };
  for (const auto& change : changes) {
    Testimony changed = valid, relabelled = valid;
    change(changed);
    lab.offer(lab.signed_by(1, changed));
    relabelled.signature = lab.signed_by(1, changed).signature;
    lab.offer(relabelled);
    CHECK(lab.counted() == 0);
  }
  lab.offer(lab.signed_by(lab.device, lab.testimony_of(lab.device)));
  CHECK(lab.counted() == 0);
  for (int i = 0; i < 3; ++i) lab.offer(lab.signed_by(1, valid));
  for (std::size_t i = 1; i <= Grafts::kCandidatesMax; ++i) {  // invented announcements must displace nothing
    Testimony invented = lab.testimony_of(2);
    invented.request.announcement[i] = std::byte{7};
    lab.offer(lab.signed_by(2, invented));
  }
  CHECK(lab.counted() == 1);
}

TEST_CASE("a revoked member is no witness, and a withheld testimony expires with its nonce") {
  OfflineLab lab(4, 1);
  const Instant asked_at = lab.world.now();
  const auto testimony = [&](auto witness) { return lab.signed_by(witness, lab.testimony_of(witness)); };
  const Testimony in_time = testimony(1U), late = testimony(2U), revoked = testimony(3U);
  const ByteVector revocation = sim::sign_revocation(lab.world, 3);
  sim::with_core(lab.world, lab.device, [&](auto& core) { core.intake.take({RumorKind::revocation, revocation, {}}); });
  lab.offer(revoked);
  CHECK(lab.counted() == 0);

  lab.world.run_for(Witnesses::kRequestLifetime - 5s);
  lab.offer(in_time);
  lab.world.run_for(10s);
  lab.offer(late);
  CHECK(lab.counted() == 1);
  CHECK_FALSE(lab.state(lab.device).grafts.witnesses_of(lab.newest, asked_at + Grafts::kPatience));
}

TEST_CASE("a testimony to one link does not support another link that a keymaster shows with it") {
  OfflineLab lab(3, 1);
  NodeParts& state = lab.state(lab.device);
  for (Site::Index i = 0; i < 3; ++i) state.contacts.on_restart(lab.member(i, lab.device));
  const Digest forged{std::byte{2}};
  const auto content = encode_announcement(state.ring.newest_with_key()->announcement.announcement);
  const auto show = [&](Site::Index by) {
    state.foreign.note({forged, lab.newest}, Epoch{30}, content, lab.world.id(by), lab.world.now());
  };
  show(0);
  for (const Site::Index witness : {1U, 2U}) lab.offer(lab.signed_by(witness, lab.testimony_of(witness)));
  REQUIRE(state.foreign.all().front().shown_by.size() == 3);
  CHECK_FALSE(gives_way_to(state, forged));
  show(1);
  show(2);
  CHECK(gives_way_to(state, forged));
}

TEST_CASE("a member testifies only to a key that it holds") {
  OfflineLab lab(2, 1);
  const auto answers_to = [&](const Digest& announcement) {
    const auto request = encode_testimony_request({lab.world.id(lab.device), {}, announcement});
    const Site::Index witness = 1;
    sim::tell(lab.world, 0, {&witness, 1}, [&](NodeParts&, const Member&, Message& message) {
      message.kind = kTestimonyRequestMessage;
      message.payload = request;
      return true;
    });
    lab.world.run_for(100ms);
    const auto& quotas = lab.state(0).quotas;
    const Channel channel = quotas.channel_of(Witnesses::kDeclaration.budgets.front());
    return quotas.use_of(lab.world.now(), lab.member(witness, 0), channel).used;
  };
  CHECK(answers_to(Digest{}) == 0);
  CHECK(answers_to(lab.state(1).ring.newest_with_key()->announcement.digest()) == 1);
}
