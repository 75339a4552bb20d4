// What a node certifies of a member must convince a stranger, and must be what the node's own events said.
#include "defense/certificate/check.h"
#include "services/keys/keymaster/commands.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

CertificateReport audit(sim::World& world, std::size_t reader, std::size_t subject) {
  const ByteVector file = world.peek(reader).certify(world.id(subject));
  REQUIRE(!file.empty());
  return check_certificate(world.authority().public_key(), file);
}

const Event& last(const sim::World& world, std::size_t reader, Event::Kind kind) {
  const auto& all = world.events();
  const auto found =
      std::find_if(all.rbegin(), all.rend(), [&](const auto& r) { return r.node == reader && r.event.kind == kind; });
  REQUIRE(found != all.rend());
  return found->event;
}

void settle(sim::World& world, std::size_t members) {
  sim::start_formed(world, members);
  world.run_for(10s);
}

}  // namespace

TEST_CASE("audit: a death convinces a stranger, also after a rotation and the member's return") {
  sim::World world(1);
  settle(world, 6);
  CHECK(world.peek(0).certify(world.id(4)).empty());
  world.crash(4);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 4); }, 60s));
  for (std::size_t reader = 0; reader < 4; ++reader) {
    const CertificateReport report = audit(world, reader, 4);
    CHECK(report.follows);
    CHECK(report.subject == "n4");
    CHECK(report.maker == "n" + std::to_string(reader));
    const Event& death = last(world, reader, Event::Kind::member_dead);
    CHECK(death.cause.kind == Cause::Kind::accusations);
    CHECK(death.cause.needed == 2);
    CHECK(death.cause.accusers.size() >= 2);
  }
  world.run_for(60s);  // the least interval between epochs
  world.act(0, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
  world.restart(4);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 60s));
  world.run_for(5min);  // the old epoch retires, and its accusations lapse
  const CertificateReport later = audit(world, 1, 4);
  CHECK(later.follows);
  CHECK(later.verdict == Certificate::Verdict::death);
}

TEST_CASE("audit: an eviction shows the authority's order, a leave the member's own word") {
  sim::World world(2);
  settle(world, 6);
  REQUIRE(!sim::revoke(world, 4, 0, "stolen"));
  world.run_for(5s);
  CHECK(last(world, 2, Event::Kind::member_evicted).cause.kind == Cause::Kind::revocation);
  CertificateReport report = audit(world, 2, 4);
  CHECK(report.follows);
  CHECK(report.verdict == Certificate::Verdict::revocation);
  world.leave(5);
  world.run_for(10s);
  CHECK(last(world, 2, Event::Kind::member_left).cause.kind == Cause::Kind::own_word);
  report = audit(world, 2, 5);
  CHECK(report.follows);
  CHECK(report.verdict == Certificate::Verdict::leave);
  world.crash(3);
  REQUIRE(world.run_until([&] { return world.state_of(3, 0) == MemberState::dead; }, 60s));
  REQUIRE(!sim::force_leave(world, 3, 0));
  world.run_for(5s);
  CHECK(last(world, 2, Event::Kind::member_left).cause.kind == Cause::Kind::force_leave);
  report = audit(world, 2, 3);
  CHECK(report.follows);
  CHECK(report.verdict == Certificate::Verdict::force_leave);
}

TEST_CASE("audit: whom too few accuse is unreachable, and the event says how many there were") {
  sim::World world(3);
  settle(world, 6);
  world.set_reachable([](std::size_t a, std::size_t b) { return a == b || (a != 5 && b != 5); });
  world.run_for(60s);
  const Event& gone = last(world, 5, Event::Kind::member_unreachable);
  CHECK((gone.cause.kind == Cause::Kind::accusations || gone.cause.kind == Cause::Kind::silence));
  CHECK(gone.cause.accusers.size() < gone.cause.needed);
}
