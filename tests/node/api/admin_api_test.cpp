#include "node/api/admin_api.h"

#include "admin_node.h"
#include "fake_handler.h"

#include "node/api/operations.h"
#include "services/events/operations.h"
#include "services/revocation/operations.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

using namespace quorumor;
using admin_test::AdminNode;

// The node is alone, so a valid request about another member, an old epoch or an unsigned record gets 409.
TEST_CASE("paths, methods and mistakes") {
  struct Case {
    const char* method;
    const char* target;
    const char* body;
    unsigned status;
    const char* allow;
  };
  static constexpr Case kCases[] = {
      {"GET", "/v1/members", "", 200, ""},
      {"GET", "/v1/status", "", 200, ""},
      {"GET", "/v1/metrics", "", 200, ""},
      {"POST", "/v1/metrics", "", 405, "GET"},
      {"GET", "/v1/metrics?name=x", "", 400, ""},
      {"GET", "/v1/events", "", 200, ""},
      {"GET", "/v1/events?since=0", "", 200, ""},
      {"POST", "/v1/leave", "", 202, ""},
      {"POST", "/v1/leave", "{}", 202, ""},
      {"GET", "/v1/keys", "", 200, ""},
      {"POST", "/v1/keys", "", 405, "GET"},
      {"POST", "/v1/keys/rotate", R"({"suite":"x"})", 400, ""},
      {"GET", "/v1/keys/rotate", "", 405, "POST"},
      {"POST", "/v1/keys/retire", R"({"through":"1"})", 409, ""},
      {"POST", "/v1/keys/retire", "", 400, ""},
      {"POST", "/v1/keys/adopt", R"({"chain":"0123456789abcdef"})", 409, ""},
      {"POST", "/v1/keys/adopt", R"({"chain":"0123"})", 400, ""},
      {"GET", "/v1/syncs", "", 200, ""},
      {"POST", "/v1/syncs", "", 405, "GET"},
      {"POST", "/v1/sync?name=n5", "", 409, ""},
      {"POST", "/v1/sync", "", 400, ""},
      {"POST", "/v1/sync?name=n5", "{\"a\":1}", 400, ""},
      {"GET", "/v1/sync?name=n5", "", 405, "POST"},
      {"POST", "/v1/forget?name=n5", "", 409, ""},
      {"POST", "/v1/forget", "", 400, ""},
      {"POST", "/v1/forget?name=n5", "{\"a\":1}", 400, ""},
      {"GET", "/v1/forget?name=n5", "", 405, "POST"},
      {"POST", "/v1/revoke", R"({"record":"ab"})", 409, ""},
      {"POST", "/v1/revoke", R"({"record":"ab","endorsements":["cd"]})", 409, ""},
      {"POST", "/v1/revoke", R"({"record":"ab","endorsements":[]})", 400, ""},
      {"POST", "/v1/revoke", "", 400, ""},
      {"POST", "/v1/force-leave", R"({"record":"ab"})", 409, ""},
      {"POST", "/v1/renew", "", 409, ""},
      {"POST", "/v1/renew", R"({"x":1})", 400, ""},
      {"GET", "/v1/renew", "", 405, "POST"},
      {"POST", "/v1/members", "", 405, "GET"},
      {"DELETE", "/v1/status", "", 405, "GET"},
      {"HEAD", "/v1/status", "", 405, "GET"},
      {"PUT", "/v1/events", "", 405, "GET"},
      {"GET", "/v1/join", "", 405, "POST"},
      {"GET", "/v1/leave", "", 405, "POST"},
      {"get", "/v1/status", "", 405, "GET"},
      {"GET", "/", "", 404, ""},
      {"GET", "", "", 404, ""},
      {"GET", "/v1", "", 404, ""},
      {"GET", "/v1/members/", "", 404, ""},
      {"GET", "/V1/members", "", 404, ""},
      {"GET", "//v1/members", "", 404, ""},
      {"GET", "http://x/v1/members", "", 404, ""},
      {"GET", "/v1/../v1/members", "", 404, ""},
      {"GET", "/v1/members?state=alive", "", 400, ""},
      {"GET", "/v1/members?usable=false", "", 400, ""},
      {"GET", "/v1/members?healthy=web,", "", 400, ""},
      {"GET", "/v1/members?match=db,1", "", 200, ""},
      {"GET", "/v1/members?match=db", "", 200, ""},
      {"GET", "/v1/members?match=db,", "", 400, ""},
      {"GET", "/v1/log", "", 409, ""},  // this node keeps none
      {"GET", "/v1/peers", "", 200, ""},
      {"GET", "/v1/audit?name=nobody", "", 404, ""},
      {"POST", "/v1/enable?force=false", R"({"record":"ab"})", 400, ""},
      {"POST", "/v1/event", R"({"name":"quorumor.cloned"})", 400, ""},
      {"GET", "/v1/history", "", 200, ""},
      {"POST", "/v1/tags", R"({"set":{"role":"web"},"delete":["old"]})", 202, ""},
      {"POST", "/v1/tags", R"({"set":{"role":7}})", 400, ""},
      {"POST", "/v1/tags", R"({"set":{},"remove":[]})", 400, ""},
      {"POST", "/v1/tags", R"({"delete":"old"})", 400, ""},
      {"POST", "/v1/tags", "{}", 400, ""},
      {"GET", "/v1/events?", "", 200, ""},
      {"GET", "/v1/events?since=", "", 400, ""},
      {"GET", "/v1/events?since=-1", "", 400, ""},
      {"GET", "/v1/events?since=+1", "", 400, ""},
      {"GET", "/v1/events?since=1x", "", 400, ""},
      {"GET", "/v1/events?since=18446744073709551616", "", 400, ""},
      {"GET", "/v1/events?until=1", "", 400, ""},
      {"GET", "/v1/events?1", "", 400, ""},
      {"GET", "/v1/events?since=1&since=2", "", 400, ""},
      {"POST", "/v1/join", "", 400, ""},
      {"POST", "/v1/join", "{", 400, ""},
      {"POST", "/v1/join", R"({"endpoints":["h:x"]})", 400, ""},
      {"POST", "/v1/leave", "now", 400, ""},
      {"POST", "/v1/event", R"({"name":"e"})", 202, ""},
      {"GET", "/v1/event", "", 405, "POST"},
      {"POST", "/v1/event?name=e", "", 400, ""},
      {"GET", "/v1/query", "", 405, "POST"},
      {"POST", "/v1/query", "", 400, ""},
      {"POST", "/v1/query", R"({"name":"q","quorum":true})", 400, ""},
      {"POST", "/v1/query", R"({"name":"q","nodes":"n1"})", 400, ""},
      {"POST", "/v1/query", R"({"name":"q","tags":{"role":"web"}})", 400, ""},
      {"POST", "/v1/query", R"({"name":"q","timeout_ms":0})", 400, ""},
      {"GET", "/v1/why?name=n1", "", 200, ""},
      {"GET", "/v1/why?name=nobody", "", 404, ""},
      {"GET", "/v1/why", "", 400, ""},
      {"GET", "/v1/why?", "", 400, ""},
      {"GET", "/v1/why?name=", "", 400, ""},
      {"GET", "/v1/why?nam=n1", "", 400, ""},
      {"GET", "/v1/why?name=n!1", "", 400, ""},
      {"GET", "/v1/why?name=n%31", "", 200, ""},
      {"GET", "/v1/why?name=n1&x=1", "", 400, ""},
      {"POST", "/v1/why?name=n1", "", 405, "GET"},
      {"GET", "/v1/audit?name=n1", "", 200, ""},
      {"GET", "/v1/audit?name=n!1", "", 400, ""},
      {"POST", "/v1/event", "", 400, ""},
      {"POST", "/v1/event", R"({"payload":"x"})", 400, ""},
      {"POST", "/v1/event/raw?name=e&ttl_ms=5&quorum=false", "{", 202, ""},
      {"POST", "/v1/event/raw", "x", 400, ""},
      {"POST", "/v1/event/raw?name=%ff", "x", 400, ""},
      {"POST", "/v1/event/raw?name=e&ttl_ms=0", "x", 400, ""},
      {"POST", "/v1/event/raw?name=e&quorum=1", "x", 400, ""},
      {"POST", "/v1/query", R"({"name":"q","large_answers":1})", 400, ""},
      {"GET", "/v1/payloads", "", 200, ""},
      {"GET", "/v1/payload?root=ab", "", 400, ""},
      {"GET", "/v1/payload?root=0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "", 404, ""},
      {"POST", "/v1/call?member=n1", "", 400, ""},
      {"POST", "/v1/send?member=n5&name=m", "", 404, ""},
      {"POST", "/v1/send?member=n1", "", 400, ""},
      {"POST", "/v1/send?member=n!&name=m", "", 400, ""},
      {"POST", "/v1/send?member=n1&name=m&timeout_ms=3600001", "", 400, ""},
      {"GET", "/v1/state?member=n5", "", 404, ""},
      {"GET", "/v1/state?member=", "", 400, ""},
      {"GET", "/v1/state?watch=yes", "", 400, ""},
      {"GET", "/v1/state/get?member=n1&key=%ff", "", 404, ""},
      {"GET", "/v1/state/get?member=n1", "", 400, ""},
      {"POST", "/v1/state/set?key=", "v", 400, ""},
      {"POST", "/v1/state/change", "{}", 400, ""},
      {"POST", "/v1/state/change", R"({"set":{"a":"1"},"delete":["a"]})", 400, ""},
      {"POST", "/v1/state/change", R"({"set":{"a":"1"},"value_encoding":"base64"})", 400, ""},
  };
  boost::asio::io_context loop{1};
  AdminNode node(loop, 1);
  for (const Case& c : kCases) {
    CAPTURE(c.method);
    CAPTURE(c.target);
    CAPTURE(c.body);
    const AdminAnswer out = node.ask(c.method, c.target, c.body);
    CHECK(out.status == c.status);
    CHECK(out.allow == c.allow);
    CHECK(out.follow.has_value() == (c.status == 200 && std::string(c.target).find("events") != std::string::npos));
    const bool is_text = c.status == 200 && std::string(c.target) == "/v1/metrics";
    CHECK((out.content_type == "application/json") == !is_text);
    if (!out.follow && !is_text) {
      const auto value = boost::json::parse(out.body);
      const bool has_error = value.is_object() && value.as_object().contains("error");
      CHECK(has_error == (c.status >= 400));
    }
  }
  CHECK(node.admin->seeds().empty());
  CHECK(node.leaves == 2);
}

namespace {

std::string signed_order(const AdminNode& node, SignDomain domain, const ByteVector& content,
                         const SigningKey& key = test::test_authority(),
                         const std::vector<ByteVector>& endorsements = {}) {
  const ByteVector record = join_record(content, key.sign(domain, node.runtime->cluster(), content));
  return api::json_text(OrderBody::of(record, endorsements));
}

struct AdminPair {
  void meet() {
    n2.wait_for(Event::Kind::joined);
    REQUIRE(test::run_until(loop, [this] {
      return n1.runtime->core().stats().by_state[std::size_t(MemberState::alive)] == 2;
    }));
  }
  boost::asio::io_context loop{1};
  AdminNode n1{loop, 1}, n2{loop, 2, &n1};
};

}  // namespace

TEST_CASE("every listed command has a route and a description, and a 404 names them all") {
  boost::asio::io_context loop{1};
  AdminNode node(loop, 1);
  const std::string unknown = node.ask("GET", "/").body;
  const auto listed = boost::json::parse(node.ask("GET", "/v1/commands").body).as_array();
  CHECK(listed.size() >= 26);
  for (const auto& command : listed) {
    const std::string path = command.at("path").as_string().c_str();
    CAPTURE(path);
    CHECK(node.ask("PUT", path).allow == command.at("method").as_string().c_str());
    CHECK(!command.at("description").as_string().empty());
    CHECK(unknown.find(" " + path) != std::string::npos);
  }
}

TEST_CASE("join, sync, force-leave and forget act on the node") {
  AdminPair c;
  c.meet();
  CHECK(c.n1.ask("POST", "/v1/join", R"({"endpoints":[")" + c.n2.address() + R"("]})").status == 202);
  CHECK(c.n1.admin->seeds() == std::vector{c.n2.address()});
  CHECK(test::run_until(c.loop, [&] { return c.n1.ask("POST", "/v1/sync?name=n2").status == 202; }));  // 409 while busy
  CHECK(c.n1.ask("POST", "/v1/forget?name=n2").status == 409);
  c.n2.runtime->close();
  const ForceLeave gone{c.n2.runtime->core().id(), c.n2.runtime->core().stats().generation, c.n1.runtime->wall_now()};
  const std::string order = signed_order(c.n1, SignDomain::force_leave, encode_force_leave(gone));
  CHECK(c.n1.ask("POST", "/v1/revoke", order).status == 409);
  CHECK(c.n1.ask("POST", "/v1/force-leave", order).status == 202);
  CHECK(c.n1.wait_for(Event::Kind::member_left)->name == "n2");
  CHECK(c.n1.ask("POST", "/v1/forget?name=n2").status == 200);
  CHECK(c.n1.ask("GET", "/v1/why?name=n2").status == 404);
}

TEST_CASE("an event is sent, and a refusal is 400 for a bad event and 409 for the node's state") {
  AdminPair c;
  const char* const event = R"({"name":"deploy","payload":"v1","ttl_ms":50000})";
  const AdminAnswer early = c.n2.ask("POST", "/v1/event", event);
  CHECK(early.status == 409);
  CHECK(early.body ==
        R"({"error":"this node has no epoch key yet; try again once it has joined its cluster or a new term",)"
        R"("code":"not_joined"})");
  CHECK(c.n1.ask("POST", "/v1/event", R"({"name":"quorumor.x"})").status == 400);
  CHECK(c.n1.ask("POST", "/v1/event", event).status == 202);
  const Delivery sent = c.n1.wait_for(Event::Kind::user_event).delivery();
  CHECK(sent.topic == "deploy");
  CHECK(as_text(sent.payload) == "v1");
  CHECK(sent.ttl == 50s);
}

TEST_CASE("a query is sent as the command line writes it, and its stream ends with it") {
  boost::asio::io_context loop{1};
  AdminNode node(loop, 1);
  const TagChanges changes{{"old", std::nullopt}, {"role", "a \"b\""}};
  CHECK(node.ask("POST", "/v1/tags", api::json_text(api::EditTags::of(changes))).status == 202);
  CHECK(node.runtime->tags() == Tags{{"role", "a \"b\""}});
  Question question{
      0, "uptime", to_vector(as_bytes("short")), 25s, {{"n1", "n2"}, {{"role", {"a \"b\"", "db"}}}, false}};
  const AdminAnswer out = node.ask("POST", "/v1/query", api::json_text(SendQuery::of(question)));
  const Delivery asked = node.wait_for(Event::Kind::query).delivery();
  CHECK(asked.topic == question.name);
  CHECK(asked.ttl == question.timeout);
  CHECK(!asked.wants_acks);
  REQUIRE(out.queue);
  REQUIRE(test::run_until(loop, [&] { return out.queue->is_over(); }));
  CHECK(out.queue->take(1000) ==
        R"({"member":"n1","status":"answered","payload":"short","payload_encoding":"text","truncated":false})"
        "\n"
        R"({"asked":1,"answered":1,"no_answer":[]})"
        "\n");
  question.of.tags = {{"role", {"db"}}};
  CHECK(node.ask("POST", "/v1/query", api::json_text(SendQuery::of(question))).queue->take(1000) ==
        R"({"asked":0,"answered":0,"no_answer":[]})"
        "\n");
}

TEST_CASE("where a stream begins") {
  boost::asio::io_context loop{1};
  LogRing log(4);
  AdminNode node(loop, 1, nullptr, &log);
  CHECK(node.ask("GET", "/v1/log").follow == 1);
  for (int i = 0; i < 6; ++i) log.add(WallTime{}, LogLevel::info, "note", "", "");
  CHECK(node.ask("GET", "/v1/log").follow == 7);
  CHECK(node.ask("GET", "/v1/log?since=0").follow == 3);
  CHECK(node.ask("GET", "/v1/log?since=4").follow == 5);
  CHECK(node.ask("GET", "/v1/log?since=18446744073709551615").follow == 3);
}

TEST_CASE("the log is a stream of its own, and history has both") {
  boost::asio::io_context loop{1};
  LogRing log;
  AdminNode node(loop, 1, nullptr, &log);
  node.admin->on_event(some_event(), WallTime{});
  log.add(WallTime{}, LogLevel::warning, "note", "a \"b\"", "n2");
  log.add(WallTime{}, LogLevel::debug, "start", "c", "");
  CHECK(node.ask("GET", "/v1/log?since=1").lines == &log);
  CHECK(node.ask("GET", "/v1/events").lines == &node.admin->events());
  CHECK(log.line(1) == R"({"seq":"1","time":"1970-01-01T00:00:00.000Z","level":"warning","event":"note",)"
                       R"("message":"a \"b\"","member":"n2"})");
  const auto both = boost::json::parse(node.ask("GET", "/v1/history").body);
  CHECK(both.at("events").as_array().size() == 1);
  CHECK(both.at("log").as_array().size() == 2);
  CHECK(both.at("log").as_array()[1].at("member").is_null());
}

TEST_CASE("an unknown member or zone has one code, whatever the status of the route") {
  AdminPair c;
  const auto check = [&](const char* method, const char* target, unsigned status, const char* body = "") {
    const AdminAnswer answer = c.n1.ask(method, target, body);
    CHECK(answer.status == status);
    CHECK(answer.body.ends_with(R"("code":"not_found"})"));
  };
  check("GET", "/v1/why?name=nobody", 404);
  check("POST", "/v1/sync?name=nobody", 409);
  check("POST", "/v1/forget?name=nobody", 409);
  check("POST", "/v1/event/raw?name=e&zone=nowhere", 409);
  for (const char* const path : {"/v1/event", "/v1/query"})
    check("POST", path, 409, R"({"name":"e","zone":"nowhere"})");
}

TEST_CASE("tags that the disk refuses have the code disk") {
  AdminPair c;
  std::filesystem::create_directories(c.n1.runtime->directory().path() / "tags" / "in the way");
  test::check_message(c.n1.ask("POST", "/v1/tags", R"({"set":{"a":"b"}})").body, {R"("code":"disk")"});
}

TEST_CASE("an order that the disk refuses is in force, but is not confirmed") {
  AdminPair c;
  c.meet();
  const std::filesystem::path file = c.n1.runtime->directory().path() / "verdicts";
  std::filesystem::remove(file);
  std::filesystem::create_directories(file / "in the way");
  const ByteVector content =
      encode_revocation({c.n2.runtime->core().id(), Serial{1}, c.n1.runtime->wall_now(), "lost"});
  const std::string order = signed_order(c.n1, SignDomain::revocation, content);
  test::check_message(c.n1.ask("POST", "/v1/revoke", order).body, {kInForce, file.string(), R"("code":"disk")"});
  CHECK(c.n1.wait_for(Event::Kind::member_evicted)->name == "n2");
  std::filesystem::remove_all(file);
  CHECK(c.n1.ask("POST", "/v1/revoke", order).status == 202);
  CHECK(std::filesystem::is_regular_file(file));
}

TEST_CASE("the order of a standby authority counts only with its endorsement") {
  AdminPair c;
  c.meet();
  Drbg rng = test::make_rng(78);
  const SigningKey standby = SigningKey::generate(rng);
  const WallTime now = c.n1.runtime->wall_now();
  const ByteVector endorsement =
      sign_endorsement(test::test_authority(), c.n1.runtime->cluster(), {standby.public_key(), now});
  const ByteVector content = encode_revocation({c.n2.runtime->core().id(), Serial{1}, now, "lost"});
  CHECK(c.n1.ask("POST", "/v1/revoke", signed_order(c.n1, SignDomain::revocation, content, standby)).status == 409);
  CHECK(c.n1.ask("POST", "/v1/revoke", signed_order(c.n1, SignDomain::revocation, content, standby, {endorsement}))
            .status == 202);
  CHECK(c.n1.wait_for(Event::Kind::member_evicted)->name == "n2");
}

TEST_CASE("a feature order is refused while the members' versions are unknown, unless it is forced") {
  AdminPair c;
  const auto order = [&](Features features) {
    return signed_order(c.n2, SignDomain::features, encode_feature_order({features, c.n2.runtime->wall_now()}));
  };
  test::check_message(c.n2.ask("POST", "/v1/enable", order(kEventRate200)).body,
                      {"cannot check the members' versions"});
  test::check_message(c.n2.ask("POST", "/v1/enable?force=true", order(1U << 20)).body, {"this release lacks"});
  CHECK(c.n2.runtime->core().verdicts().features() == 0);
  CHECK(c.n2.ask("POST", "/v1/enable?force=true", order(kEventRate200)).status == 202);
  CHECK(c.n2.runtime->core().verdicts().features() == kEventRate200);
}

TEST_CASE("a disk that refuses a keymaster's new key: no epoch begins, the node lives on, and the next try works") {
  AdminPair c;
  c.meet();
  test::run_for(c.loop, 1100ms);  // the minimum interval
  const std::filesystem::path ring = c.n1.runtime->directory().path() / "ring";
  std::filesystem::remove(ring);
  std::filesystem::create_directories(ring / "in the way");
  const AdminAnswer refused = c.n1.ask("POST", "/v1/keys/rotate");
  CHECK(refused.status == 409);
  test::check_message(refused.body, {"no epoch has begun", ring.string(), "Is a directory", R"("code":"disk")"});
  CHECK(c.n1.runtime->core().stats().epoch == Epoch{1});
  CHECK(c.n1.runtime->disk_trouble().failing);
  CHECK(c.n1.runtime->counters().write_failures == 1);
  CHECK(c.n1.errors.size() == 1);
  test::run_for(c.loop, 500ms);
  CHECK(c.n2.runtime->core().stats().epoch == Epoch{1});
  c.meet();

  std::filesystem::remove_all(ring);
  const AdminAnswer rotated = c.n1.ask("POST", "/v1/keys/rotate", R"({"beta":"0.1"})");
  CHECK(rotated.status == 202);
  CHECK(rotated.body == R"({"accepted":true,"epoch":"2"})");
  CHECK(std::filesystem::is_regular_file(ring));  // before anybody has heard of it
  CHECK_FALSE(c.n1.runtime->disk_trouble().failing);
  CHECK(test::run_until(c.loop, [&] { return c.n2.runtime->core().stats().epoch == Epoch{2}; }));
  CHECK(c.n1.ask("POST", "/v1/keys/retire", R"({"through":"1"})").status == 202);
  test::check_message(c.n2.ask("POST", "/v1/keys/rotate").body, {"does not have the role keymaster"});
}
