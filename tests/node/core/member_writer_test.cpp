// What a node writes of its member list: changes alone, and the whole when they have outgrown it. Whatever a crash
// tears, a restart finds the list as it was a moment before.
#include "membership/state/forget_member.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;
using quorumor::sim::Fall;

namespace {

using What = Persist::What;

struct Lab {
  sim::World world;
  std::size_t wholes = 0, changes = 0;  // written by n0
  explicit Lab(std::uint64_t seed) : world(seed) {
    sim::start_formed(world, 6, Config::local());
    world.add_meddler(0, [this](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        const auto* const persist = std::get_if<Persist>(&output);
        if (persist == nullptr || persist->what != What::members) continue;
        ++(is_member_change(persist->bytes) ? changes : wholes);
      }
      return outputs;
    });
    world.run_for(12s);  // the first whole is on disk
  }
  std::size_t size() { return world.disk(0).file(What::members).size(); }
  Snapshot on_disk() { return decode_members(world.cluster(), world.disk(0).file(What::members)).value().snapshot; }
  // Each member's records and delivered events, in one order.
  static std::vector<std::string> lines(const Snapshot& of) {
    std::vector<std::string> out;
    for (const SnapshotRecord& m : of.members) {
      out.push_back(to_hex(m.credential) + to_hex(m.core) + to_hex(m.body) + (m.gone ? to_string(m.gone->state) : ""));
    }
    for (const EventSnapshot::Delivered& entry : of.events.value().delivered) {
      out.push_back(to_hex(entry.origin));
      for (const EventRange& range : entry.ranges) out.back() += " to " + std::to_string(range.last.sequence.value);
    }
    for (const Floor& f : of.floors) out.push_back("floor " + to_hex(f.id));
    std::sort(out.begin(), out.end());
    return out;
  }
  bool is_current() { return lines(on_disk()) == lines(world.peek(0).snapshot()); }
  void say(std::size_t node, std::size_t bytes) {
    world.act(node, [&](NodeCore& core) -> std::span<const Output> {
      REQUIRE(core.set_metadata(world.now(), ByteVector(bytes, std::byte{static_cast<unsigned char>(said_++)})));
      return {};
    });
  }
  std::size_t said_ = 0;
};

}  // namespace

TEST_CASE("if somebody removes the list, the whole is written again") {
  Lab lab(20);
  lab.world.act(0, [&](NodeCore& core) { return core.on_written(lab.world.now(), What::members, false); });
  lab.world.run_for(12s);
  CHECK(lab.wholes == 2);
  CHECK(lab.changes == 0);
}

TEST_CASE("only what has changed is written, and nothing if nothing has") {
  Lab lab(21);
  CHECK(lab.wholes == 1);
  CHECK(lab.is_current());
  lab.world.run_for(kAnchorsMax * Config::local().rejoin_interval + 10s);  // it chooses its anchors
  const std::size_t before = lab.size(), written = lab.changes;
  lab.world.run_for(60s);
  CHECK(lab.changes == written);

  lab.say(3, 100);
  lab.world.run_for(12s);
  CHECK(lab.changes == written + 1);
  CHECK(lab.size() - before < before / 2);
  CHECK(lab.is_current());

  CHECK_FALSE(lab.world.broadcast(2, "deploy", "1", 1min).has_value());
  lab.world.run_for(12s);
  lab.world.crash(5);  // dead, omitted, then forgotten by command
  REQUIRE(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, 5); }, 30s));
  lab.world.run_for(2min);
  CHECK(lab.is_current());
  lab.world.act(0, [&](NodeCore& core) { return core.call(lab.world.now(), ForgetMember{"n5"}).value(); });
  lab.world.run_for(12s);
  CHECK(lab.on_disk().members.size() == 5 + 1);  // and the credential that is kept with the floor
  CHECK(lab.on_disk().floors.size() == 1);
  CHECK(lab.is_current());
  lab.world.start(5);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 20s));
  lab.world.run_for(12s);
  CHECK(lab.on_disk().floors.empty());
  CHECK(lab.is_current());
  CHECK(lab.wholes == 1);
}

TEST_CASE("changes that have outgrown the whole are replaced by it") {
  Lab lab(22);
  for (int i = 0; i < 40 && lab.wholes == 1; ++i) {
    for (std::size_t node = 1; node < 6; ++node) lab.say(node, limits::kMetadata);
    lab.world.run_for(11s);
    CHECK(lab.size() <= kChangesLeast + 8 * 1024);
  }
  CHECK(lab.wholes == 2);
  CHECK(lab.changes > 10);
  CHECK(lab.is_current());
}

TEST_CASE("a crash that tears a change, or a disk that fails or loses it, costs that change only") {
  for (const Fall::Where where : {Fall::Where::before, Fall::Where::torn, Fall::Where::after}) {
    CAPTURE(static_cast<int>(where));
    Lab lab(23);
    const auto before = Lab::lines(lab.on_disk());
    const std::size_t size = lab.size();
    lab.world.set_fall(0, Fall{Fall::During::write, where, 0});
    lab.say(4, 200);
    REQUIRE(lab.world.run_until([&] { return !lab.world.is_running(0); }, 15s));
    CHECK((lab.size() > size) == (where != Fall::Where::before));
    CHECK((Lab::lines(lab.on_disk()) == before) == (where != Fall::Where::after));
    lab.world.start(0);
    CHECK(lab.world.peek(0).snapshot().members.size() == 6);
    REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 20s));
    lab.world.run_for(12s);
    CHECK(lab.is_current());  // a new process writes the whole: nothing comes behind a torn end
  }
  Lab lab(24);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  const std::size_t size = lab.size();
  lab.say(4, 200);
  lab.world.run_for(12s);
  lab.say(2, 200);
  lab.world.run_for(12s);
  CHECK(lab.size() == size);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  lab.world.run_for(12s);
  CHECK(lab.is_current());
  lab.world.set_disk_fault(0, sim::Disk::Fault::lose);
  const auto durable = Lab::lines(lab.on_disk());
  lab.say(4, 100);
  lab.world.run_for(12s);
  CHECK(Lab::lines(lab.on_disk()) != durable);
  lab.world.crash(0);
  CHECK(Lab::lines(lab.on_disk()) == durable);
}
