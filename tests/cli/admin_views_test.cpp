#include "cli/client/admin_views.h"

#include "cli/client/asking.h"
#include "cli/cluster/members_view.h"
#include "node/api/event_log.h"
#include "node/api/json/answers.h"

#include <doctest/doctest.h>

#include <sstream>

using namespace quorumor;

namespace {

const char* const kMembers = R"([
  {"id": "01", "name": "n1", "state": "alive", "generation": "5", "incarnation": "0", "endpoints": ["127.0.0.1:1"],
   "zone": "z1", "self": true, "since_ms": 61000, "roles": ["keymaster"], "tags": {"role": "web", "rack": "7"}},
  {"id": "02", "name": "db-2", "state": "dead", "generation": "18446744073709551615", "incarnation": "7",
   "endpoints": [], "zone": "", "self": false, "since_ms": 0, "path": "relayed", "relay": "n3"}])";

}  // namespace

TEST_CASE("the table of members") {
  const auto members = read_answer<api::Members>(kMembers);
  REQUIRE(members);
  CHECK(members_text(members.value()) ==
        "NAME  STATE  ADDRESS      ZONE  ROLE       SINCE\n"
        "n1*   alive  127.0.0.1:1  z1    keymaster  1m01s\n"
        "db-2  dead   -            -     -          0s\n");
  CHECK(members_text(members.value(), true) ==
        "NAME  STATE  ADDRESS      ZONE  ROLE       GENERATION            INCARNATION  SINCE  ID  "
        "PROTOCOL  RELEASE  TLS  PATH        TAGS\n"
        "n1*   alive  127.0.0.1:1  z1    keymaster  5                     0            1m01s  01  "
        "-         -        -    -           role=web,rack=7\n"
        "db-2  dead   -            -     -          18446744073709551615  7            0s     02  "
        "-         -        -    relayed:n3  -\n");
}

TEST_CASE("whoever watches the members sees what has changed for a while, and those that are gone last") {
  const auto table = [](const char* a, const char* b, const char* of_b = "1") {
    return read_answer<api::Members>(
               R"([{"id": "1", "name": "a", "state": ")" + std::string(a) +
               R"("}, {"id": "2", "name": "b", "self": true, "state": "alive"}, {"id": "3", "name": "c",)" +
               R"("state": ")" + b + R"(", "generation": ")" + of_b + R"("}])")
        .value();
  };
  const auto news = [](const std::string& text) {  // the first and last word of each line
    std::string out;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      out += line.substr(0, line.find(' ')) + ":" + line.substr(line.find_last_of(' ') + 1) + " ";
    }
    return out;
  };
  MembersWatch watch;
  CHECK(news(watch.next(table("alive", "alive"))) == "NAME:NEWS b*:0s a:0s c:0s ");
  for (int i = 0; i < MembersWatch::kMarked; ++i) {
    CHECK(news(watch.next(table("dead", "alive"))) == "NAME:NEWS b*:0s c:0s a:alive ");  // "was alive"
  }
  CHECK(news(watch.next(table("dead", "alive"))) == "NAME:NEWS b*:0s c:0s a:0s ");
  CHECK(news(watch.next(table("dead", "alive", "2"))) == "NAME:NEWS b*:0s c:restarted a:0s ");
  CHECK(news(watch.next(read_answer<api::Members>("[]").value())) == "NAME:NEWS ");
  CHECK(news(watch.next(table("alive", "alive"))) == "NAME:NEWS b*:new a:new c:new ");
}

TEST_CASE("members are chosen by state, zone, role, and by regular expressions that match name and tags as a whole") {
  const auto members = read_answer<api::Members>(kMembers).value();
  const auto left = [&members](const MemberFilter& filter) {
    std::string names;
    for (const api::Member& m : filter_members(members, filter)) names += m.name + " ";
    return names;
  };
  const auto regex = [](const char* text) { return parse_regex(text, "--name").value(); };
  const auto named = [&](const char* text) { return left({{}, {}, {}, regex(text), {}}); };
  const auto tagged = [&](const char* key, const char* text) { return left({{}, {}, {}, {}, {{key, regex(text)}}}); };
  CHECK(left({}) == "n1 db-2 ");
  CHECK(left({"alive", {}, {}, {}, {}}) == "n1 ");
  CHECK(left({"suspect", {}, {}, {}, {}}).empty());
  CHECK(left({{}, "z1", {}, {}, {}}) == "n1 ");
  CHECK(left({{}, {}, "keymaster", {}, {}}) == "n1 ");
  CHECK(left({"dead", {}, "keymaster", {}, {}}).empty());
  CHECK(named("db-.*") == "db-2 ");
  CHECK(named("db|n") == "");
  CHECK(named("db-\\d|n1") == "n1 db-2 ");
  CHECK(tagged("role", "web|db") == "n1 ");
  CHECK(tagged("role", "we").empty());
  CHECK(tagged("rank", ".*").empty());
  CHECK(left({{}, {}, {}, {}, {{"role", regex("web")}, {"rack", regex("8")}}}).empty());
  CHECK(parse_regex("(", "--tag").error().message.find("--tag: '(' is not a regular expression") == 0);
}

TEST_CASE("the agent leaves out only names that --name cannot match") {
  CHECK(required_name_parts("web-17") == "web-17");
  CHECK(required_name_parts(".*-17\\.prod") == "-17");
  CHECK(required_name_parts("webs?-.*|db-1+") == "web,db-");
  CHECK(required_name_parts("web-[0-9]{2}") == "web-");
  // Every short expression over these characters, against every name of up to three letters.
  constexpr std::string_view kSyntax = "ab.*+?|()";
  std::vector<std::string> regexes{"", "a{0}b", "ab{0,1}", "[ab]a", "\\x61b", "(?!a)b"}, names{""};
  for (std::size_t at = 0; names[at].size() < 3; ++at) names.insert(names.end(), {names[at] + 'a', names[at] + 'b'});
  for (std::size_t at = 0; at < regexes.size() && regexes.size() < 3000; ++at) {
    for (const char c : kSyntax) regexes.push_back(regexes[at] + c);
  }
  for (const std::string& text : regexes) {
    const std::string parts = required_name_parts(text);
    if (parts.empty()) continue;
    const auto regex = parse_regex(text, "--name");
    if (!regex) continue;
    std::string any_part = parts;
    std::ranges::replace(any_part, ',', '|');
    const std::regex wanted(any_part);
    for (const std::string& name : names) {
      if (std::regex_match(name, regex.value())) CHECK_MESSAGE(std::regex_search(name, wanted), text, " ", name);
    }
  }
}

TEST_CASE("no text of a member keeps a regular expression busy, and no expression overflows the stack") {
  CHECK_FALSE(std::regex_match(std::string(200, 'a'), parse_regex("([a-z]+-?)+\\.prod", "--tag").value()));
  CHECK_FALSE(parse_regex("(a)\\1", "--tag"));
  CHECK_FALSE(parse_regex(std::string(20'000, '('), "--tag"));
  CHECK(parse_regex(std::string(512, '(') + std::string(512, ')'), "--tag"));
}

TEST_CASE("what is missing or of another type does not crash a command") {
  const auto members =
      read_answer<api::Members>(R"([{}, 3, {"name": 5, "endpoints": "x", "since_ms": "y", "self": 1}])");
  REQUIRE(members);
  CHECK(members_text(members.value()) ==
        "NAME  STATE  ADDRESS  ZONE  ROLE  SINCE\n"
        "-     -      -        -     -     0s\n"
        "5     -      -        -     -     0s\n");
  CHECK(!status_text({}).empty());
  CHECK(!read_answer<api::Members>("{}"));
  CHECK(!read_answer<api::Members>("["));
  CHECK(!read_answer<api::Status>("[]"));
}

TEST_CASE("the status of a real agent") {
  StatusView s;
  s.label = "prod";
  s.name = "n1";
  s.stats.joined = true;
  s.stats.epoch = Epoch{3};
  s.stats.by_state = {0, 4, 0, 0, 1, 0, 0};
  s.stats.quorum = {3, 2, 1, true};
  s.stats.counters.datagrams_in = 12;
  s.stats.counters.bytes_in = 3456;
  s.stats.counters.dropped[5] = 3;
  s.version = "1.0";
  s.uptime = 61s;
  s.not_after = wall_from_seconds(86'400);
  const auto object = read_answer<api::Received<api::Status>>(status_json(s));
  REQUIRE(object);
  const std::string text = status_text(object.value());
  for (const char* part :
       {"joined, epoch 3, health 0", "4 alive, 1 dead", "the death quorum is 2 of 3, which tolerates 1 lying member; ",
        "(1 day left)", "12 datagrams (3.4 kB) in", "dropped: 3 replayed", "up 1m01s"}) {
    CAPTURE(part);
    CHECK(text.find(part) != std::string::npos);
  }
  s.stats.quorum = {3, 1, 0, false};
  s.now = wall_from_seconds(90'000);
  s.stats.joined = false;
  const std::string worse = status_text(read_answer<api::Received<api::Status>>(status_json(s)).value());
  for (const char* part :
       {"not joined", "is not safe against a lying member; no death quorum", "EXPIRED at 1970-01-02"}) {
    CAPTURE(part);
    CHECK(worse.find(part) != std::string::npos);
  }
}

TEST_CASE("the status has a network line only for a node that is hidden or relays") {
  StatusView s;
  const auto shown = [&s] { return status_text(read_answer<api::Received<api::Status>>(status_json(s)).value()); };
  CHECK(shown().find("network") == std::string::npos);
  s.stats.network.relays_for = 2;
  CHECK(shown().find("network     relay for 2 members\n") != std::string::npos);
  s.stats.network = {true, false, Endpoint::v4(192, 0, 2, 1, 9), {"a", "b"}, 0};
  CHECK(shown().find("network     hidden, relayed by a, b; seen at 192.0.2.1:9; UDP is blocked, uses TCP\n") !=
        std::string::npos);
}

TEST_CASE("the status shows the key exchange, and warns of classical keys only with post-quantum") {
  StatusView s;
  s.openssl = "3.5.1";
  s.classical_keys = 1;
  const auto shows = [&s](const char* part) {
    return status_text(read_answer<api::Received<api::Status>>(status_json(s)).value()).find(part) != std::string::npos;
  };
  CHECK(shows("tls         classical"));
  s.has_hybrid_tls = true;
  CHECK(shows("tls         hybrid: X25519MLKEM768 with each peer that has it (OpenSSL 3.5.1)\n"));
  CHECK_FALSE(shows("not post-quantum yet"));
  s.stats.features = kPostQuantum;
  CHECK(shows("X25519MLKEM768 is required"));
  CHECK(shows("not post-quantum yet"));
  s.classical_keys = 0;
  CHECK_FALSE(shows("not post-quantum yet"));
}

TEST_CASE("the status tells of a disk that fails, or has failed, and of no other") {
  StatusView s;
  const auto shown = [&s] { return status_text(read_answer<api::Received<api::Status>>(status_json(s)).value()); };
  CHECK(shown().find("disk") == std::string::npos);
  s.disk.last = DiskTrouble::Last{"cannot write /n1/ring", wall_from_seconds(60)};
  CHECK(shown().find("disk        writes again; failed last at 1970-01-01T00:01:00.000Z: cannot write /n1/ring\n") !=
        std::string::npos);
  s.disk.failing = true;
  CHECK(shown().find("disk        FAILING, last at 1970-01-01T00:01:00.000Z: cannot write /n1/ring\n") !=
        std::string::npos);
}

TEST_CASE("the status tells of a view, and of a table without room for all members, and else of neither") {
  StatusView s;
  const auto shown = [&s] { return status_text(read_answer<api::Received<api::Status>>(status_json(s)).value()); };
  CHECK(shown().find("view") == std::string::npos);
  CHECK(shown().find("room") == std::string::npos);
  s.stats.view = 44;
  s.stats.holds_all = false;
  CHECK(shown().find("view        probes and gossips to 44 of the members (view_max)\n") != std::string::npos);
  CHECK(shown().find("warning     no room for all members: this node declares nobody dead; raise members_max\n") !=
        std::string::npos);
}

TEST_CASE("the status shows a lag, also shortly after it has ended") {
  StatusView s;
  const auto shown = [&s] { return status_text(read_answer<api::Received<api::Status>>(status_json(s)).value()); };
  CHECK(shown().find("overload") == std::string::npos);
  s.stats.recent_lag = 180ms;
  CHECK(shown().find("overload    lag 0 ms, recently up to 180 ms;") != std::string::npos);
}

TEST_CASE("the status says plainly how many liars are tolerated") {
  struct Case {
    QuorumView quorum;
    const char* line;
  };
  static constexpr Case kCases[] = {
      {{18, 10, 12, true, 128}, "the death quorum is 10 of 18, which tolerates 12 lying members; chance"},
      {{3, 2, 1, true, 4},
       "2 of 3, which tolerates 1 lying member; chance in a year that they hold some member's quorum: none\n"},
      {{2, 1, 0, true, 3}, "the death quorum is 1 of 2, which is not safe against a lying member\n"},
      {{3, 2, 0, true, 4}, "the death quorum is 2 of 3, which is not safe against a lying member\n"},
      {{0, 1, 0, true, 1}, "observers   none: this node is alone\n"},
      {{18, 10, 12, false, 128}, "; no death quorum now: too few members are alive\n"},
  };
  for (const Case& c : kCases) {
    CAPTURE(c.line);
    StatusView s;
    s.stats.quorum = c.quorum;
    CHECK(status_text(read_answer<api::Received<api::Status>>(status_json(s)).value()).find(c.line) !=
          std::string::npos);
  }
}

TEST_CASE("an event as one line") {
  Event event;
  event.kind = Event::Kind::member_dead;
  event.id.fill(std::byte{1});
  event.name = "n3";
  event.reason = "no answer";
  const EventView view = view_event(event_json(12, wall_from_millis(42), event));
  CHECK(view.kind == "dead");
  CHECK(view.error.empty());
  CHECK(view.text == "1970-01-01T00:00:00.042Z  #12  dead          n3  (no answer)");
  Delivery user{event};
  user.kind = Delivery::Kind::user_event;
  user.topic = "deploy";
  user.payload = to_vector(as_bytes("v1\n"));
  CHECK(view_event(event_json(13, wall_from_millis(42), user)).text ==
        "1970-01-01T00:00:00.042Z  #13  user_event    n3  deploy  v1?");
  user.payload = {std::byte{0xff}};
  CHECK(view_event(event_json(13, wall_from_millis(42), user)).text ==
        "1970-01-01T00:00:00.042Z  #13  user_event    n3  deploy  base64:/w==");
  CHECK(view_event(error_json("too slow")).error == "too slow");
  CHECK(!view_event("garbage").error.empty());
}

TEST_CASE("errors in the agent's words") {
  CHECK(error_of(R"({"error": "bad\u001b[2J"})") == "bad?[2J");
  CHECK(error_of("plain") == "plain");
  CHECK(error_of(std::string(1000, 'x')).size() == 200);
}
