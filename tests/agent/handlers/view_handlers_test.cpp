// Handlers on `view` and `leader`.
#include "agent/handlers/lane.h"

#include "samples.h"
#include "services/views/chain/view.h"
#include "services/views/view_notices.h"

#include <doctest/doctest.h>

#include <algorithm>

using namespace quorumor;

namespace {

// Each letter is a member, and the first one leads.
ViewPtr view_of(std::string_view letters, std::uint32_t era = 1) {
  std::vector<ViewMember> members;
  for (const char letter : letters) {
    members.push_back({.id = {static_cast<std::byte>(letter)}, .name = std::string(1, letter), .zone = "eu"});
  }
  return first_view(era, 0, {}, members);
}

Event view_news(ViewPtr before, ViewPtr now) {
  Event out = member_news(kViewNotice, "");
  out.detail = NewView{std::move(now), std::move(before)};
  return out;
}

}  // namespace

TEST_CASE("`view` matches each view, `leader` only a new leader or era, and `*` neither") {
  const Trigger view = parse_trigger("view").value(), leader = parse_trigger("Leader").value();
  const Event joined = view_news(view_of("b"), view_of("ba"));
  CHECK(view.matches(joined));
  CHECK_FALSE(leader.matches(joined));
  CHECK_FALSE(parse_trigger("*").value().matches(joined));
  CHECK(leader.matches(view_news(nullptr, view_of("b"))));
  CHECK(leader.matches(view_news(view_of("ba"), view_of("a"))));
  CHECK(leader.matches(view_news(view_of("b"), view_of("b", 2))));
}

TEST_CASE("a view's handler gets the number, both leaders, and the members by age") {
  const Occasion o = occasion_of(view_news(view_of("c"), view_of("ba", 2)), std::nullopt);
  for (const char* variable : {"QUORUMOR_EVENT=view", "QUORUMOR_VIEW=2.1", "QUORUMOR_VIEW_TOKEN=8589934593",
                               "QUORUMOR_LEADER=b", "QUORUMOR_PREVIOUS_LEADER=c", "QUORUMOR_IS_LEADER=false"}) {
    CAPTURE(variable);
    CHECK(std::count(o.environment.begin(), o.environment.end(), variable) == 1);
  }
  const std::string zeros(30, '0');
  CHECK(o.input == "b\t62" + zeros + "\teu\t\na\t61" + zeros + "\teu\t\n");
}

TEST_CASE("a slow handler skips the oldest views, and no other event") {
  Lane lane;
  lane.add({user_news("deploy", ""), nullptr});
  for (std::uint32_t era = 1; era <= 20; ++era) lane.add({view_news(nullptr, view_of("a", era)), nullptr});
  REQUIRE(lane.queue.size() == 17);
  const auto is_delayed = [](std::uint64_t /*number*/) { return false; };
  CHECK(lane.take(is_delayed)->event.topic() == "deploy");
  CHECK(lane.take(is_delayed)->event.notice().details<NewView>().view->number.era == 5);
}
