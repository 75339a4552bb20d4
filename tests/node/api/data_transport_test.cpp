// Raw bodies, long waits and streams for one reader on the admin socket.
#include "admin_world.h"

#include "services/operations/url_query.h"
#include "services/state/operations.h"

namespace quorumor::admin_test {
namespace {

TEST_CASE("any bytes pass through a URL's query") {
  std::string all;
  for (int byte = 0; byte < 256; ++byte) all += static_cast<char>(byte);
  const std::string text = url_query_text({{"a", all}, {"b", ""}, {"c", "x.y"}});
  CHECK(text.ends_with("&c=x.y"));
  CHECK(parse_url_query(text.substr(1), {"a", "c"}).value() == UrlQuery{{"a", all}, {"c", "x.y"}});
  CHECK(parse_url_query("a=x+y%2F=", {"a"}).value().at("a") == "x y/=");
  for (const char* wrong : {"a", "b=1", "a=1&a=2", "a=%", "a=%4", "a=%4g", "&a=1"}) {
    CAPTURE(wrong);
    CHECK(!parse_url_query(wrong, {"a"}));
  }
}

TEST_CASE("a raw body may be large, and comes back exactly") {
  World world;
  Client client(world);
  std::string body(300'000, '\0');
  for (std::size_t i = 0; i < body.size(); ++i) body[i] = static_cast<char>(i % 251);
  CHECK(client.ask(post("/v1/event/raw?name=e", body)).status() == 202);
  auto back = client.ask(get("/v1/payload?root=" + std::string(64, 'a')));
  CHECK((back.body() == body));
  CHECK(client.ask(post("/v1/event", body)).status() == 413);  // the same connection, a route for JSON
}

TEST_CASE("a raw body over the limit is refused before it is sent") {
  const std::string start = "POST /v1/event/raw?name=e HTTP/1.1\r\n";
  for (const std::string& request : {start + "Content-Length: 16777217\r\nExpect: 100-continue\r\n\r\n",
                                     start + "Transfer-Encoding: chunked\r\n\r\n1000001\r\n"}) {
    World world;
    Client client(world);
    CHECK(client.ask(request).status() == 413);
    CHECK(client.received.find("larger than 16 MiB") != std::string::npos);
  }
  World world;
  CHECK(Client(world).ask("PUT /v1/event/raw HTTP/1.1\r\nContent-Length: 65537\r\n\r\n").status() == 413);
}

TEST_CASE("a message may wait longer than a write, and a sender that hangs up frees its connection") {
  World world({.disk = 1ms});
  Client client(world);
  client.send(post("/v1/send?member=n2&name=m", "x"));
  REQUIRE(world.turn_until([&] { return world.handler.waiting.size() == 1; }));
  world.loop.run_for(20ms);
  world.handler.waiting[0]({200, "{}"});
  CHECK(client.answer().status() == 200);
  client.send(post("/v1/send?member=n2&name=m", "y"));
  REQUIRE(world.turn_until([&] { return world.handler.waiting.size() == 2; }));
  client.hang_up();
  CHECK(world.turn_until([&] { return world.server->connections() == 0; }));
}

TEST_CASE("a sender that closes only its sending side gets the answer, unless it hangs up later") {
  World world;
  Client stays(world), goes(world);
  for (Client* client : {&stays, &goes}) {
    const std::size_t before = world.handler.waiting.size();
    client->send(post("/v1/send?member=n2&name=m", "x"));
    client->close_sending_side();
    REQUIRE(world.turn_until([&] { return world.handler.waiting.size() > before; }));
  }
  world.loop.run_for(20ms);
  REQUIRE(world.server->connections() == 2);
  goes.hang_up();
  CHECK(world.turn_until([&] { return world.server->connections() == 1; }));
  world.handler.waiting[0]({200, "{}"});
  CHECK(stays.answer().status() == 200);
}

TEST_CASE("waiting messages leave connections for other requests") {
  World world({.messages = 1});
  const std::string message = post("/v1/send?member=n2&name=m", "x");
  Client first(world), second(world), third(world);
  first.send(message);
  REQUIRE(world.turn_until([&] { return world.handler.waiting.size() == 1; }));
  second.send(message);
  REQUIRE(world.turn_until([&] { return second.receive(), second.closed || world.handler.waiting.size() > 1; }));
  REQUIRE(world.handler.waiting.size() == 1);
  CHECK(second.answer().status() == 503);
  CHECK(second.received.find("the message or call was not sent") != std::string::npos);
  CHECK(third.ask(get("/v1/status")).status() == 200);
  world.handler.waiting[0]({200, "{}"});
  CHECK(first.answer().status() == 200);
  third.send(message);
  CHECK(world.turn_until([&] { return world.handler.waiting.size() == 2; }));
}

TEST_CASE("followers and waiting commands leave the socket to the lease, the status and the leave") {
  const HttpLimits limits;
  World world;
  world.handler.is_disk_slow = true;
  std::vector<std::unique_ptr<Client>> held;
  const auto fill = [&](std::size_t count, const std::string& request, const char* refusal) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t before = world.handler.waiting.size();
      Client& client = *held.emplace_back(std::make_unique<Client>(world));
      client.send(request);
      REQUIRE(world.turn_until(
          [&] { return client.receive(), !client.received.empty() || world.handler.waiting.size() > before; }));
      REQUIRE(!client.received.starts_with("HTTP/1.1 503"));
    }
    Client surplus(world);
    CHECK(surplus.ask(request).status() == 503);
    CHECK(surplus.received.find(refusal) != std::string::npos);
  };
  fill(limits.followers, get("/v1/events"), "32 commands already follow");
  fill(limits.messages, post("/v1/send?member=n2&name=m", "x"), "12 others wait for a member");
  fill(limits.writes, post("/v1/tags", R"({"set":{"a":"b"}})"), "nothing was changed");
  CHECK(Client(world).ask(post("/v1/query", R"({"name":"q"})")).status() == 503);
  const std::size_t waiting = world.handler.waiting.size();
  REQUIRE(waiting == limits.messages + limits.writes);

  Client lease(world), leave(world);
  lease.send(post("/v1/lease/acquire", "{}"));
  REQUIRE(world.turn_until([&] { return lease.receive(), lease.closed || world.handler.waiting.size() > waiting; }));
  CHECK(!lease.closed);
  CHECK(Client(world).ask(get("/v1/status")).status() == 200);
  leave.send("GET /v1/events HTTP/1.1\r\nPriority: u=0\r\n\r\n");
  REQUIRE(leave.wait_for("\r\n\r\n"));
  CHECK(leave.received.starts_with("HTTP/1.1 200"));
}

TEST_CASE("a watcher gets the current keys, and then the changes that it has selected") {
  World world;
  const ListState watch{"n1", "a/", true};
  const Payload one = make_payload(std::string("1"));
  world.handler.queue = watch.open({{.member = "n1", .values = {{"a/old", one}}}});
  Client client(world);
  client.send(get("/v1/state?watch=true"));
  REQUIRE(client.wait_for("current"));
  Delivery change{some_event()};
  change.kind = kStateNotice;
  change.detail = StateChangeList{{"a/new", make_payload(std::string("\xff"))}, {"a/old", nullptr}, {"b", one}};
  watch.add_changes(change, *world.handler.queue);
  change.name = "n2";
  watch.add_changes(change, *world.handler.queue);
  world.server->finish([] {});
  REQUIRE(client.wait_closed());
  const std::string first = R"({"member":"n1","id":")" + to_hex(NodeId{}),
                    later = R"({"member":"n1","id":")" + to_hex(change.id);
  CHECK(body_of(client.received) == first +
                                        R"(","key":"a/old","value":"1","value_encoding":"text"})"
                                        "\n"
                                        R"({"current":true})"
                                        "\n" +
                                        later +
                                        R"(","key":"a/new","value":"/w==","value_encoding":"base64"})"
                                        "\n" +
                                        later +
                                        R"(","key":"a/old","value":null,"value_encoding":null})"
                                        "\n");
}

TEST_CASE("a watcher that does not read is cut off, however large the state was at its start") {
  const ListState watch{.watch = true};
  const Payload large = make_payload(std::string(ListState::kBacklog * 2 / 3, '\0'));
  const auto lines = watch.open({{.values = {{"a", large}, {"b", large}}}});
  Delivery change{some_event()};
  change.kind = kStateNotice;
  change.detail = StateChangeList{{"a", large}};
  watch.add_changes(change, *lines);
  CHECK_FALSE(lines->is_over());
  watch.add_changes(change, *lines);
  CHECK(lines->has_overflowed());
}

}  // namespace
}  // namespace quorumor::admin_test
