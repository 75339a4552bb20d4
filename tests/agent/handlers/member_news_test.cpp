// Events wait for their members' addresses, in order, and not for ever.
#include "agent/handlers/member_news.h"

#include "samples.h"

#include <doctest/doctest.h>

using namespace quorumor;
using Kind = Event::Kind;

namespace {

std::string inputs(const std::vector<Occasion>& occasions) {
  std::string out;
  for (const Occasion& o : occasions) out += o.name() + " " + o.input;
  return out;
}

}  // namespace

TEST_CASE("an event waits until its member's address is known, and those behind it keep their order") {
  MemberNews news;
  const Event first = member_news(Event::Kind::member_alive, "a", 1),
              second = member_news(Event::Kind::member_alive, "b", 2);
  news.add(Instant{}, first);
  news.add(Instant{}, second);
  CHECK(news.is_about(first.id));
  CHECK(news.take(Instant{} + 100ms, {{second.id, {"b", "192.0.2.2"}}}).empty());
  const MemberNews::Known all{{first.id, {"a", "192.0.2.1"}}, {second.id, {"b", "192.0.2.2"}}};
  CHECK(inputs(news.take(Instant{} + 200ms, all)) == "member-join a\t192.0.2.1\t\t\nmember-join b\t192.0.2.2\t\t\n");
  CHECK(news.empty());
  CHECK_FALSE(news.is_about(first.id));
}

TEST_CASE("a member that never says where it is holds nothing back for long") {
  MemberNews news;
  const Event silent = member_news(Event::Kind::member_alive, "a", 1),
              next = member_news(Event::Kind::member_dead, "b", 2);
  news.add(Instant{}, silent);
  news.add(Instant{} + 1s, next);
  const MemberNews::Known known{{next.id, {"b", "192.0.2.2"}}};
  CHECK(news.take(Instant{} + MemberNews::kPatience - 1ms, known).empty());
  CHECK(inputs(news.take(Instant{} + MemberNews::kPatience, known)) ==
        "member-join a\t\t\t\nmember-failed b\t192.0.2.2\t\t\n");
}

TEST_CASE("no more than kWaiting events wait") {
  MemberNews news;
  for (std::size_t i = 0; i < MemberNews::kWaiting + 5; ++i)
    news.add(Instant{}, member_news(Event::Kind::member_alive, "a"));
  CHECK(news.take(Instant{}, {}).size() == 5);
}

TEST_CASE("a roster change absorbs the last notice about its member, if Serf's word is the same") {
  const auto notice = [](Kind kind, const char* name) {
    return occasion_of(member_news(kind, name), HandlerMember{name, ""});
  };
  const auto merged = merge_news({notice(Kind::member_evicted, "a"), notice(Kind::member_alive, "b"),
                                  notice(Kind::member_suspect, "b")},
                                 {{Kind::member_left, {"a", "192.0.2.1"}}, {Kind::member_alive, {"b", "192.0.2.2"}}});
  std::vector<std::pair<Kind, Vocabulary>> got;
  for (const Occasion& one : merged) got.emplace_back(one.event->kind, one.vocabulary);
  CHECK(got == decltype(got){{Kind::member_alive, Vocabulary::own},
                             {Kind::member_suspect, Vocabulary::own},
                             {Kind::member_evicted, Vocabulary::both},
                             {Kind::member_alive, Vocabulary::serf}});
  CHECK(merged.at(2).input == "a\t192.0.2.1\t\t\n");
}
