// What must be on disk before it is said: that it stands before all that is said, whatever it is, and that nothing has
// changed where the disk refuses it.
#include "services/keys/keymaster/commands.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"
#include "support/labs/on_disk_lab.h"

using namespace quorumor;
using namespace quorumor::test;
using quorumor::sim::Fall;

namespace {

Persist persist(Persist::What what, bool before_sending) { return {what, before_sending, ByteVector(3)}; }

}  // namespace

TEST_CASE("what must be on disk stands before everything else of its call, in its own order; the rest stays in order") {
  Outputs out(8);
  out.begin();
  out.transmit(Endpoint::v4(10, 0, 0, 1, 1), 10);
  out.push(Event{});
  out.push(persist(Persist::What::members, false));
  out.push(persist(Persist::What::ring, true));
  out.push(StreamRequest{});
  out.push(persist(Persist::What::generation, true));
  out.push(persist(Persist::What::verdicts, true));
  out.transmit(Endpoint::v4(10, 0, 0, 2, 1), 20);
  CHECK(words(out.list()) == "RING GENERATION VERDICTS datagram event members stream datagram");
  CHECK(std::get<Transmit>(out.list()[3]).datagram.size() == 10);
  CHECK(std::get<Transmit>(out.list()[7]).datagram.size() == 20);
  out.begin();
  out.push(Event{});
  CHECK(words(out.list()) == "event");
}

TEST_CASE("a rotation: its key is written, and only then does the node hold it or say it") {
  OnDiskLab lab(1);
  CHECK(lab.told([&](NodeCore& core) { return core.call(lab.now(), Rotate{}).value(); }) == "RING");
  CHECK(lab.core().stats().epoch == Epoch{1});
  const auto on_disk = Keyring::deserialize(lab.world.cluster(), lab.written(Persist::What::ring));
  REQUIRE(on_disk.has_value());
  CHECK(on_disk.value().newest_with_key()->epoch() == Epoch{2});
  CHECK(lab.core().call(lab.now(), Rotate{}).error() == KeysError::being_written);
  CHECK(lab.core().call(lab.now(), Retire{Epoch{1}}).error() == KeysError::being_written);

  SUBCASE("written") {
    // Not again: what is on disk is what is held. The file is `parameters`, because the census has grown.
    CHECK(lab.told([&](NodeCore& core) { return core.on_written(lab.now(), Persist::What::ring, true); }) ==
          "event file");
    CHECK(lab.core().stats().epoch == Epoch{2});
    CHECK(lab.core().ring().serialize() == lab.written(Persist::What::ring));
    lab.world.run_for(3s);
    CHECK(lab.world.peek(1).stats().epoch == Epoch{2});
  }
  SUBCASE("refused") {
    // It has signed that number: whoever signs it again is a later process (two_epochs_test.cpp).
    CHECK(lab.told([&](NodeCore& core) { return core.on_written(lab.now(), Persist::What::ring, false); }) ==
          "GENERATION");
    CHECK(lab.core().call(lab.now(), Rotate{}).error() == KeysError::being_written);
    lab.world.run_for(6s);  // it is written again
    for (std::size_t i = 0; i < 3; ++i) CHECK(lab.world.peek(i).stats().epoch == Epoch{1});
    CHECK(lab.core().stats().counters.rotations == 0);
    lab.world.act(0, [&](NodeCore& core) { return core.call(lab.now(), Rotate{}).value(); });  // now the disk takes it
    lab.world.run_for(3s);
    for (std::size_t i = 0; i < 3; ++i) CHECK(lab.world.peek(i).stats().epoch == Epoch{2});
  }
}

TEST_CASE("a retirement likewise") {
  OnDiskLab lab(2);
  lab.world.act(0, [&](NodeCore& core) { return core.call(lab.now(), Rotate{}).value(); });
  lab.world.run_for(3s);
  CHECK(lab.told([&](NodeCore& core) { return core.call(lab.now(), Retire{Epoch{1}}).value(); }) == "RING");
  CHECK_FALSE(lab.core().ring().retirement().has_value());
  bool takes = false;
  SUBCASE("written") { takes = true; }
  SUBCASE("refused") {}
  lab.told([&](NodeCore& core) { return core.on_written(lab.now(), Persist::What::ring, takes); });
  CHECK(lab.core().ring().retirement().has_value() == takes);
  lab.world.run_for(10s);
  CHECK((lab.world.peek(1).ring().retired_floor() == Epoch{1}) == takes);
}

TEST_CASE("a keymaster that rotates by itself tries again some time after its disk has refused, and speaks on") {
  Config config = Config::local();
  config.rotate_interval = 2s;
  OnDiskLab lab(3, config);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  lab.world.run_for(30s);
  CHECK(lab.core().stats().epoch == Epoch{1});
  CHECK(lab.world.all_alive());
  CHECK(lab.world.count(Event::Kind::member_suspect) == 0);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  lab.world.run_for(OwnAnnouncements::kRetry + 2s);
  CHECK(Epoch{1} < lab.core().stats().epoch);
  CHECK(lab.world.peek(2).stats().epoch == lab.core().stats().epoch);
}

TEST_CASE("the first epoch of a cluster is written before anything else") {
  sim::World world(4);
  world.add(spec("n0"));
  std::vector<std::string> calls;
  world.start(0);
  world.act(0, [&](NodeCore& core) {
    const auto outputs = core.bootstrap(world.now(), {});
    calls.push_back(words(outputs));
    return outputs;
  });
  CHECK(calls.at(0) == "RING event");
}

TEST_CASE("an epoch whose maker ended before it announced it is announced at the next boot") {
  OnDiskLab lab(5);
  lab.world.set_fall(0, Fall{Fall::During::urgent_write, Fall::Where::after, 0});
  lab.world.act(0, [&](NodeCore& core) { return core.call(lab.now(), Rotate{}).value(); });
  lab.world.run_for(2s);
  REQUIRE_FALSE(lab.world.is_running(0));
  CHECK(lab.world.peek(1).stats().epoch == Epoch{1});
  lab.world.start(0);
  CHECK(lab.core().stats().epoch == Epoch{2});
  CHECK(lab.world.run_until([&] { return lab.world.peek(1).stats().epoch == Epoch{2}; }, 10s));
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 10s));
}

TEST_CASE("a generation is used once it is on disk; until then the last one is") {
  OnDiskLab lab(6);
  const Generation before = lab.core().stats().generation;
  const ByteVector record = sim::sign_force_leave(lab.world, 0, 0);
  const auto hear = [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(lab.now());
    CHECK(impl.intake.take({RumorKind::force_leave, record, {}}) == IntakeResult::accepted);
    return impl.end();
  };
  CHECK(lab.told(hear).substr(0, 10) == "GENERATION");
  CHECK(lab.core().stats().generation == before);
  SUBCASE("written") {
    lab.told([&](NodeCore& core) { return core.on_written(lab.now(), Persist::What::generation, true); });
    CHECK(before < lab.core().stats().generation);
    CHECK(lab.core().stats().generation.value == load_le<std::uint64_t>(lab.written(Persist::What::generation).data()));
  }
  SUBCASE("refused: tried again") {
    lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
    lab.told([&](NodeCore& core) { return core.on_written(lab.now(), Persist::What::generation, false); });
    lab.world.run_for(20s);
    CHECK(lab.core().stats().generation == before);
    lab.world.set_disk_fault(0, sim::Disk::Fault::none);
    lab.world.run_for(10s);
    CHECK(before < lab.core().stats().generation);
    CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 10s));
    CHECK(lab.world.count(Event::Kind::clone_alarm) == 0);
  }
}

TEST_CASE("an order that the disk does not take is in force, spreads, and is written later") {
  OnDiskLab lab(7);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  REQUIRE_FALSE(sim::revoke(lab.world, 2, 0).has_value());
  lab.world.run_for(3s);
  CHECK(lab.world.peek(1).verdicts().revocations() == 1);
  CHECK(lab.world.disk(0).file(Persist::What::verdicts).empty());
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  lab.world.run_for(15s);
  CHECK_FALSE(lab.world.disk(0).file(Persist::What::verdicts).empty());
}

TEST_CASE("an order that an operator brings is written before anything of its call is carried out") {
  OnDiskLab lab(8);
  const ByteVector record = sim::sign_revocation(lab.world, 2);
  CHECK(lab.told([&](NodeCore& core) {
             return core.call(lab.now(), PublishOrder{RumorKind::revocation, record}).value();
           })
            .substr(0, 14) == "VERDICTS event");
}
