#include "membership/table/per_member.h"

#include "seeded.h"

#include <doctest/doctest.h>

#include <map>
#include <string>

namespace quorumor {
namespace {

struct FilledTable {
  Member& add() {
    SignedCredential credential;
    store_le(credential.credential.id.data(), ++next);
    Member* const member = table.insert(std::move(credential), {std::byte{0}});
    REQUIRE(member != nullptr);
    return *member;
  }
  MemberTable table;
  std::uint64_t next = 0;
};

TEST_CASE("per member: empty until it is written to, and apart from all others") {
  FilledTable crowd;
  PerMember<int> kept(crowd.table);
  std::vector<Member*> members;
  for (int i = 0; i < 200; ++i) members.push_back(&crowd.add());
  CHECK(kept[*members[150]] == 0);
  kept.own(*members[150]) = 150;
  kept.own(*members[149]) = 149;
  kept.own(*members[0]) = 7;
  CHECK(kept[*members[150]] == 150);
  CHECK(kept[*members[149]] == 149);
  CHECK(kept[*members[0]] == 7);
  CHECK(kept[*members[151]] == 0);
  CHECK(kept[*members[199]] == 0);
  CHECK(kept.size() == 3);
}

TEST_CASE("per member: an erased member takes what was kept of it along, and a slot used again starts clean") {
  FilledTable crowd;
  PerMember<int> numbers(crowd.table);
  PerMember<std::shared_ptr<int>> owners(crowd.table);
  const auto counted = std::make_shared<int>(0);
  Member& member = crowd.add();
  const Member::Slot slot = member.slot;
  numbers.own(member) = 1;
  owners.own(member) = counted;
  {
    PerMember<int> gone(crowd.table);  // an array that ends before the table is told no more
    gone.own(member) = 1;
  }
  crowd.table.erase(member.id());
  CHECK(counted.use_count() == 1);
  CHECK(numbers.size() == 0);
  Member& next = crowd.add();
  REQUIRE(next.slot == slot);
  CHECK(numbers[next] == 0);
  CHECK(owners[next] == nullptr);
}

TEST_CASE("per member: as a map from ids does, whatever comes in which order") {
  Drbg rng = test::seeded(1, "per member test");
  FilledTable crowd;
  PerMember<std::string> kept(crowd.table);
  std::map<NodeId, std::string> model;
  for (int step = 0; step < 20'000; ++step) {
    const std::size_t size = crowd.table.size();
    Member* const any = size > 0 ? crowd.table.all()[static_cast<std::size_t>(rng.below(size))] : nullptr;
    const auto what = rng.below(10);
    if (any == nullptr || (what < 2 && size < 300)) {
      crowd.add();
    } else if (what < 4) {
      model.erase(any->id());
      crowd.table.erase(any->id());
    } else if (what < 7) {
      kept.own(*any) = model[any->id()] =
          std::string(static_cast<std::size_t>(rng.below(40)), 'x') + std::to_string(step);
    } else {
      const auto held = model.find(any->id());
      CHECK(kept[*any] == (held != model.end() ? held->second : std::string()));
    }
    if (step % 100 == 0) CHECK(kept.size() == model.size());
  }
}

}  // namespace
}  // namespace quorumor
