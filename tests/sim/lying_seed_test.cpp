// A joiner whose first seed lies about the draw of observers, the chain of epochs, what has retired, or who is revoked
// ends with the ring and the verdicts that everybody has.
#include "crypto/identity/record.h"
#include "services/joining/commands.h"
#include "sim/adversary/rewriting.h"
#include "sim/world/authority.h"
#include "support/labs/rotation_lab.h"

#include <deque>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct Lies {
  std::deque<ByteVector> bytes;  // what a ring that was altered views
  int told = 0;

  // Every announcement shows another link: other observers would be drawn.
  void about_the_draw(RingView& ring) {
    for (RingEntryView& entry : ring.entries) {
      auto a = decode_announcement(content_of(entry.announcement));
      REQUIRE(a);
      a.value().link[0] ^= std::byte{1};
      bytes.push_back(join_record(encode_announcement(a.value()), signature_of(entry.announcement)));
      entry.announcement = bytes.back();
      ++told;
    }
  }
  // The epochs before have never been.
  void about_the_chain(RingView& ring) {
    ring.chain.clear();
    if (ring.entries.size() < 2) return;
    ring.entries.erase(ring.entries.begin(), ring.entries.end() - 1);
    ++told;
  }
  void about_the_chain_and_what_retired(RingView& ring) {
    about_the_chain(ring);
    about_what_retired(ring);
  }
  void about_what_retired(RingView& ring) {
    if (ring.entries.empty()) return;
    ring.floor = Epoch{2};
    ++told;
  }
  void about_the_revoked(std::vector<Rumor>& rumors) {
    const auto is_verdict = [](const Rumor& r) { return r.kind == RumorKind::revocation; };
    told += static_cast<int>(std::erase_if(rumors, is_verdict));
  }
};

}  // namespace

TEST_CASE("a joiner whose first seed lies ends with the same ring as everybody") {
  const std::pair<const char*, std::function<void(Lies&, RingView&)>> kLies[] = {
      {"the draw", &Lies::about_the_draw},
      {"the chain", &Lies::about_the_chain},
      {"retired epochs", &Lies::about_what_retired},
      {"both, one lie to cover the other", &Lies::about_the_chain_and_what_retired},
      {"revocations", {}},
  };
  for (const auto& lie : kLies) {
    const std::string what(lie.first);
    const auto& alter = lie.second;
    CAPTURE(what);
    RotationLab lab(1, 8);
    for (std::uint64_t epoch = 2; epoch <= 3; ++epoch) {
      REQUIRE_FALSE(lab.rotate(0));
      REQUIRE(lab.world.run_until([&] { return lab.all_hold(epoch); }, 5s));
      lab.world.run_for(2s);
    }
    REQUIRE_FALSE(lab.retire(0, 1));
    REQUIRE(lab.world.run_until([&] { return lab.all_retired(1); }, 40s));
    REQUIRE_FALSE(sim::revoke(lab.world, 7, 0, "stolen"));
    lab.world.run_for(5s);

    Lies lies;
    sim::StreamRewriter rewriter(
        [&](std::vector<Rumor>& rumors) {
          if (!alter) lies.about_the_revoked(rumors);
        },
        [&](RingView& ring) {
          if (alter) alter(lies, ring);
        });
    lab.world.add_meddler(1, [&](NodeCore&, std::span<const Output> outputs) { return rewriter.rewrite(outputs); });
    sim::NodeSpec s = spec("late", {1});
    s.config = Config::local();
    const auto late = lab.world.add(std::move(s));
    lab.world.start(late);
    lab.world.run_for(3s);
    CHECK(lies.told > 0);
    lab.world.act(late, [&](NodeCore& core) {  // it hears of another member
      const Endpoint other = lab.world.endpoint(2);
      return core.call(lab.world.now(), AddSeeds{std::span(&other, 1)});
    });
    const auto is_same = [&] {
      const Keyring &own = lab.world.peek(late).ring(), &others = lab.world.peek(4).ring();
      const auto is_equal = [](const Keyring::Entry& a, const Keyring::Entry& b) {
        return a.announcement.digest() == b.announcement.digest() && a.has_key() && b.has_key();
      };
      return others.entries().size() == 2 &&
             std::equal(own.entries().begin(), own.entries().end(), others.entries().begin(), others.entries().end(),
                        is_equal) &&
             own.presumed_floor() <= Epoch{1} &&
             lab.world.peek(late).verdicts().sum() == lab.world.peek(4).verdicts().sum();
    };
    CHECK(lab.world.run_until(is_same, 60s));
    CHECK(lab.world.state_of(7, late) != MemberState::alive);
  }
}
