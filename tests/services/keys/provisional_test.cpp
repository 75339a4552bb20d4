// What a joiner takes on one server's word does not outlive the contradiction of three others: a chain of epochs that
// is not the cluster's, a retired floor that is too high.
#include "services/keys/keymaster/commands.h"
#include "sim/world/authority.h"
#include "sim/world/signing.h"
#include "support/labs/rotation_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

std::size_t joiner(RotationLab& lab, std::vector<std::size_t> seeds, const std::string& name = "j") {
  sim::NodeSpec s = spec(name, std::move(seeds));
  s.roles = {};
  s.config = Config::local();
  lab.world.add(std::move(s));
  lab.world.start(lab.world.size() - 1);
  return lab.world.size() - 1;
}

// Its own ring becomes another chain, of the far future: signed by keymaster `signer` of this cluster, joined to
// nothing.
void leave_the_chain(RotationLab& lab, std::size_t node, std::size_t signer) {
  const auto& by = CoreAccess::impl(lab.world.core(signer)).state;
  lab.world.act(node, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    NodeParts& s = impl.state;
    Keyring ring(s.cluster);
    EpochKey key = EpochKey::generate(s.secret_rng);
    Announcement a = s.ring.newest_with_key()->announcement.announcement;
    a.signer = by.id();
    a.signer_serial = by.self->credential->credential.serial;
    a.epoch = Epoch{900};
    a.parameters.min_interval_s = 86'400;
    a.revocations.clear();
    a.predecessor = hash("test", {as_bytes("nothing")});
    a.commitment = key.commitment(s.cluster);
    a.link = sim::due_link(by, a.signed_at);
    REQUIRE(ring.adopt(sign_announcement(by.identity, s.cluster, a), by.self->credential->record));
    REQUIRE(ring.set_key(Epoch{900}, std::move(key)));
    s.ring.start_over(std::move(ring));
    return impl.end();
  });
}
void leave_the_chain(RotationLab& lab, std::size_t node) { leave_the_chain(lab, node, node); }

// Honest members that are on that chain.
int captured(RotationLab& lab, std::size_t liar) {
  int out = 0;
  for (std::size_t i = 0; i < lab.world.size(); ++i) {
    out += i != liar && lab.world.is_running(i) && lab.epoch_of(i) == Epoch{900} ? 1 : 0;
  }
  return out;
}

}  // namespace

TEST_CASE("a chain that one server showed is left when three others show another") {
  RotationLab lab(51, 7, 2);
  leave_the_chain(lab, 1);
  const std::size_t j = joiner(lab, {1});
  REQUIRE(lab.world.run_until([&] { return lab.epoch_of(j) == Epoch{900}; }, 10s));
  CHECK(lab.world.run_until([&] { return lab.epoch_of(j) == Epoch{1}; }, 180s));
  CHECK(lab.world.peek(j).stats().counters.chains_left == 1);
  CHECK(lab.world.run_until(
      [&] {
        for (std::size_t i = 0; i < lab.n; ++i) {
          if (i != 1 && lab.world.state_of(j, i) != MemberState::alive) return false;
        }
        return true;
      },
      60s));
}

TEST_CASE("and it does not come back with a restart: the disk's word is one word") {
  RotationLab lab(52, 7, 2);
  const std::size_t j = joiner(lab, {0});
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 20s));
  leave_the_chain(lab, j, 1);
  lab.world.run_for(100ms);
  lab.world.restart(j);
  CHECK(lab.world.run_until([&] { return lab.epoch_of(j) == Epoch{1}; }, 180s));
}

TEST_CASE("members that restart keep their own ring, whatever one keymaster shows them") {
  Config config;
  config.rotate_interval = 0s;
  RotationLab lab(1, 12, 2, config);
  lab.world.run_for(15s);
  leave_the_chain(lab, 1);
  for (const std::size_t restarted : {5U, 7U}) {
    lab.world.restart(restarted);
    lab.world.run_for(5min);
    CHECK(captured(lab, 1) == 0);
  }
  CHECK(lab.world.peek(0).read(ReadKeys{}).rotation_allowed_in <= 1s);
}

TEST_CASE("nor does a revoked keymaster's key lead members that restart away") {
  RotationLab lab(1, 10, 2);
  lab.world.run_for(5s);
  REQUIRE_FALSE(sim::revoke(lab.world, 1, 0, "lies"));
  lab.world.run_for(15s);
  leave_the_chain(lab, 2, 1);
  lab.world.crash(1);
  for (const std::size_t restarted : {3U, 4U}) {
    lab.world.restart(restarted);
    lab.world.run_for(1min);
  }
  CHECK(captured(lab, 2) == 0);
}

TEST_CASE("two joiners that come by a liar are no witnesses for its chain") {
  RotationLab lab(55, 8, 2);
  leave_the_chain(lab, 1);
  joiner(lab, {1}, "j");
  joiner(lab, {1}, "k");
  for (int i = 0; i < 60; ++i) {
    lab.world.run_for(5s);
    REQUIRE(captured(lab, 1) <= 2);
  }
  CHECK(captured(lab, 1) == 0);
}

TEST_CASE("a retired floor that one server stated is presumed, and given up when others hold what it buries") {
  RotationLab lab(53, 8, 1);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 3s));
  lab.world.act(1, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    REQUIRE(impl.state.ring.retire_through(Epoch{1}));
    return impl.end();
  });
  const std::size_t j = joiner(lab, {1});
  REQUIRE(lab.world.run_until([&] { return lab.epoch_of(j) == Epoch{2}; }, 10s));
  CHECK(lab.world.run_until([&] { return lab.world.peek(j).ring().find(Epoch{1}) != nullptr; }, 30s));
  CHECK(lab.world.peek(j).ring().retired_floor() == Epoch{});
  // A retirement that everybody obeys is obeyed by the joiner too, on its own conditions.
  REQUIRE_FALSE(lab.retire(0, 1));
  CHECK(lab.world.run_until([&] { return lab.world.peek(j).ring().retired_floor() == Epoch{1}; }, 40s));
}

TEST_CASE("a node has no ring's key before the revocations of the same stream") {
  RotationLab lab(54, 3, 1);
  const std::size_t many = 700;
  lab.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    for (std::size_t i = 0; i < many; ++i) {
      Revocation r;
      store_le<std::uint64_t>(r.id.data(), i + 1);
      r.serial = Serial{1};
      r.at = impl.state.wall_now();
      r.reason = std::string(40, 'x');
      const ByteVector content = encode_revocation(r);
      const ByteVector record =
          join_record(content, lab.world.authority().sign(SignDomain::revocation, lab.world.cluster(), content));
      REQUIRE(impl.revocations.take({RumorKind::revocation, record, {}}) == IntakeResult::accepted);
    }
    return impl.end();
  });
  const std::size_t j = joiner(lab, {0});
  REQUIRE(lab.world.run_until([&] { return lab.world.peek(j).ring().newest_with_key() != nullptr; }, 10s));
  CHECK(lab.world.peek(j).verdicts().revocations() == many);
}

TEST_CASE("a newcomer remembers the ancestors of its chain once three members have vouched for it") {
  RotationLab lab(56, 6, 1);
  const Digest first = lab.world.peek(0).ring().newest()->announcement.digest();
  for (int i = 0; i < 10; ++i) {
    REQUIRE_FALSE(lab.rotate(0));
    lab.world.run_for(2s);
  }
  lab.world.set_reachable([&](std::size_t a, std::size_t b) { return std::max(a, b) < lab.n || std::min(a, b) == 0; });
  const std::size_t j = joiner(lab, {0});
  REQUIRE(lab.world.run_until([&] { return lab.epoch_of(j) == Epoch{11}; }, 10s));
  CHECK(lab.world.peek(j).ring().remembered().empty());
  lab.world.set_reachable(nullptr);
  CHECK(lab.world.run_until([&] { return lab.world.peek(j).ring().knows(first); }, 60s));
}

TEST_CASE("a keymaster that gets its own epoch back writes it before it sends anything") {
  RotationLab lab(57, 3, 1);
  const ByteVector own = lab.world.peek(0).ring().serialize();
  leave_the_chain(lab, 0);
  lab.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    impl.state.ring.give_way_to(std::move(Keyring::deserialize(lab.world.cluster(), own).value()));
    const auto outputs = impl.end();
    CHECK(std::ranges::any_of(outputs, [](const Output& output) {
      const auto* const write = std::get_if<Persist>(&output);
      return write != nullptr && write->what == Persist::What::ring && write->before_sending;
    }));
    return outputs;
  });
}

TEST_CASE("a keymaster that cannot write its returned epoch is silent until it can") {
  RotationLab lab(58, 3, 1);
  const ByteVector own = lab.world.peek(0).ring().serialize();
  leave_the_chain(lab, 0);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  int sent = 0;
  lab.world.set_tap([&](std::size_t from, const Transmit&) { sent += from == 0 ? 1 : 0; });
  lab.world.act(0, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.world.now());
    impl.state.ring.give_way_to(std::move(Keyring::deserialize(lab.world.cluster(), own).value()));
    return impl.end();
  });
  lab.world.run_for(20s);
  CHECK(sent == 0);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  REQUIRE(lab.world.run_until([&] { return sent > 0; }, 10s));
  CHECK(lab.world.disk(0).file(Persist::What::ring) == own);
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 60s));
}
