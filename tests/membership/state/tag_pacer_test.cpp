// A member whose application changes tags faster than other members accept claims.
#include "membership/state/tag_pacer.h"

#include "support/labs/support.h"

#include <string>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct TagLab {
  sim::World world{1};

  TagLab() {
    form_cluster(world, 4);
    world.run_for(5s);
  }
  void set(const std::string& text) { REQUIRE(world.core(1).set_metadata(world.now(), as_bytes(text))); }
  std::string seen_by(std::size_t reader) const {
    std::string out;
    world.peek(reader).for_each_member([&](const MemberView& member) {
      if (member.id == world.id(1)) out = as_text(member.metadata);
    });
    return out;
  }
  bool all_see(const std::string& text) const { return seen_by(0) == text && seen_by(2) == text && seen_by(3) == text; }
  std::uint64_t refusals() const {
    std::uint64_t sum = 0;
    for (std::size_t reader = 0; reader < world.size(); ++reader) {
      world.peek(reader).for_each_peer(world.now(), [&](const PeerView& peer) {
        for (const ChannelUse& use : peer.channels) sum += use.refused;
      });
    }
    return sum;
  }
};

}  // namespace

TEST_CASE("tags: rapid changes stay within the rate limits of other members, and the last one arrives") {
  TagLab lab;
  for (int i = 1; i <= 300; ++i) {
    lab.set(std::to_string(i));
    CHECK(lab.seen_by(1) == std::to_string(i));
    lab.world.run_for(200ms);
  }
  CHECK(lab.world.run_until([&] { return lab.all_see("300"); }, TagPacer::kSustained.time_of(1) + 1s));
  CHECK(lab.refusals() == 0);
}

TEST_CASE("tags: three changes are claimed at once, and further ones share a claim a second later") {
  TagLab lab;
  const auto incarnation = [&] { return CoreAccess::impl(lab.world.core(1)).state.self->core->core.at.incarnation; };
  const std::uint64_t before = incarnation().value;
  for (int i = 1; i <= 20; ++i) lab.set(std::to_string(i));
  CHECK(incarnation().value == before + 3);
  CHECK(lab.world.run_until([&] { return lab.all_see("20"); }, 2s));
  lab.world.run_for(30s);
  CHECK(incarnation().value == before + 4);
}

TEST_CASE("tags: rapid changes across quick restarts stay within the rate limits of other members") {
  TagLab lab;
  for (int process = 0; process < 3; ++process) {
    if (process > 0) lab.world.restart(1);
    for (int i = 0; i < 50; ++i) {
      lab.set(std::to_string(i));
      lab.world.run_for(200ms);
    }
  }
  CHECK(lab.refusals() == 0);
}

TEST_CASE("tags: changes just before and after a restart stay within the limits of a new neighbour") {
  TagLab lab;
  lab.world.restart(0);
  lab.world.run_for(1s);
  for (int i = 1; i <= 6; ++i) {
    if (i == 4) lab.world.restart(1);
    lab.world.run_for(150ms);
    lab.set(std::to_string(i));
    lab.world.run_for(150ms);
  }
  CHECK(lab.world.run_until([&] { return lab.all_see("6"); }, 5s));
  CHECK(lab.refusals() == 0);
}

TEST_CASE("tags: a paused member accepts all claims that have queued up") {
  TagLab lab;
  lab.world.set_pause(0, true);
  for (int i = 1; i <= 8; ++i) {
    lab.set(std::to_string(i));
    lab.world.run_for(600ms);
  }
  lab.world.set_pause(0, false);
  CHECK(lab.world.run_until([&] { return lab.all_see("8"); }, 5s));
  CHECK(lab.refusals() == 0);
}

TEST_CASE("tags: a paused member accepts the queued claims of two processes, and those that follow") {
  TagLab lab;
  lab.world.set_pause(0, true);
  for (int i = 1; i <= 4; ++i) {
    lab.set(std::to_string(i));
    lab.world.run_for(400ms);
  }
  lab.world.leave(1);
  lab.world.run_for(300ms);
  lab.world.restart(1);
  lab.world.run_for(500ms);
  lab.set("5");
  lab.world.run_for(1s);
  lab.set("6");
  lab.world.run_for(200ms);
  lab.world.set_pause(0, false);
  lab.set("7");
  CHECK(lab.world.run_until([&] { return lab.all_see("7"); }, 5s));
  CHECK(lab.refusals() == 0);
}

TEST_CASE("tags: changes leave room for regular claims that cannot wait") {
  TagLab lab;
  for (int i = 1; i <= 600; ++i) {
    lab.set(std::to_string(i));
    if (i % 15 == 0) {
      lab.world.act(1, [&](NodeCore& core) {
        auto& impl = CoreAccess::impl(core);
        impl.begin(lab.world.now());
        impl.self.advance();
        return impl.end();
      });
    }
    lab.world.run_for(1s);
  }
  CHECK(lab.refusals() == 0);
}
