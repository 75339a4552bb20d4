// Reserved names and event rules in a simulated cluster.
#include "services/events/commands.h"
#include "services/events/event_rules.h"
#include "services/events/events.h"
#include "support/labs/support.h"

#include <map>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Four members, and the fifth, n4, with event rules. No application answers queries.
struct GateLab {
  using Texts = std::map<std::string, std::string>;

  GateLab() {
    form_cluster(world, 4);
    sim::NodeSpec ruled = spec("n4");
    ruled.seeds = {0, 1, 2, 3};
    ruled.event_rules = {{"deploy"}, {"debug*"}};
    world.start(world.add(ruled));
    REQUIRE(world.run_until([this] { return world.all_alive(); }, 60s));
    world.run_for(30s);
    world.clear_events();
    world.add_meddler(0, [this](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        const auto* const news = result_in<QueryNews>(output);
        if (news == nullptr || news->is_over) continue;
        const char* const mark = news->status == AnswerStatus::received ? "received" : "failed: ";
        answers[news->member] =
            (news->status == AnswerStatus::answered ? "" : mark) + std::string(as_text(news->payload));
      }
      return outputs;
    });
  }

  // n0 asks all members. Returns the answers by member.
  Texts ask(const std::string& name, const std::string& payload = "") {
    answers.clear();
    const Question question{0, name, to_vector(as_bytes(payload)), 2s, {{}, {}, true}};
    world.act(0, [&](NodeCore& core) { return core.call(world.now(), AskQuery{question}).value(); });
    world.run_for(3s);
    return answers;
  }
  std::size_t heard(std::size_t node, const std::string& name) const {
    return static_cast<std::size_t>(std::count_if(world.events().begin(), world.events().end(), [&](const auto& r) {
      return r.node == node && r.delivery.topic == name && r.event.kind != Event::Kind::undeliverable;
    }));
  }

  sim::World world{61};
  Texts answers;
};

}  // namespace

TEST_CASE("event gate: rules keep events from one node's application, its own included, and from no other") {
  GateLab lab;
  for (const char* name : {"deploy", "debug.heap", "other"}) REQUIRE(!lab.world.broadcast(0, name, "v1"));
  REQUIRE(!lab.world.broadcast(4, "debug.own", ""));
  lab.world.run_for(3s);
  CHECK(lab.heard(4, "deploy") + lab.heard(4, "debug.heap") + lab.heard(4, "debug.own") == 0);
  CHECK(lab.heard(4, "other") == 1);
  CHECK(lab.heard(1, "deploy") + lab.heard(1, "debug.heap") + lab.heard(1, "debug.own") == 3);
  CHECK(lab.world.peek(4).services().get<Events>().gate.refused() == 3);
  CHECK(lab.world.peek(1).services().get<Events>().gate.refused() == 0);

  for (std::size_t node = 0; node < 5; ++node) {
    for (const char* name : {"deploy", "debug.agreed"}) REQUIRE(!lab.world.broadcast(node, name, "v2", 60s, true));
  }
  lab.world.run_for(3s);
  CHECK(lab.heard(4, "deploy") == 1);
  CHECK(lab.heard(4, "debug.agreed") == 0);
  CHECK(lab.heard(1, "debug.agreed") == 1);
}

TEST_CASE("event gate: the node answers a query that its rules refuse") {
  GateLab lab;
  CHECK(lab.ask("debug.heap") == GateLab::Texts{{"n4", "received"}});
  CHECK(lab.heard(4, "debug.heap") == 0);
  CHECK(lab.heard(1, "debug.heap") == 1);
}

TEST_CASE("event gate: nodes answer reserved queries themselves") {
  GateLab lab;
  const std::string name(kRoundTripQuery);
  for (const std::string& member : {std::string("n1"), to_hex(lab.world.id(1))}) {
    const GateLab::Texts answers = lab.ask(name, member);
    REQUIRE(answers.size() == 5);
    CHECK(answers.at("n1") == "failed: that is itself");
    for (const char* other : {"n0", "n2", "n3", "n4"}) CHECK(std::stoi(answers.at(other)) > 0);
  }
  CHECK(lab.ask(name, "nobody").at("n2") == "failed: it knows no such member");
  CHECK(lab.ask("quorumor.later").at("n2") == "received");
  CHECK(lab.ask(std::string(kClonedName)).at("n2") == "received");
  CHECK(lab.world.count(Event::Kind::query) + lab.world.count(Event::Kind::member_cloned) == 0);
}

TEST_CASE("event gate: only names with the reserved prefix are kept from applications") {
  GateLab lab;
  for (const char* name : {"clone-alarm", "cloned", "dead", "quorumor", "quorumor-x", "quorumor.", "quorumor.later"}) {
    CAPTURE(name);
    const bool is_reserved = std::string_view(name).starts_with("quorumor.");
    const auto checked = check_application_name(name);
    CHECK((!checked && checked.error().is_usage()) == is_reserved);
    REQUIRE(!lab.world.broadcast(0, name, ""));
    lab.world.run_for(2s);
    CHECK(lab.heard(1, name) == (is_reserved ? 0 : 1));
  }
  CHECK(lab.world.count(Event::Kind::member_cloned) == 0);
}

TEST_CASE("event gate: the process that outbids its clone tells every member once") {
  sim::World world(6);
  form_cluster(world, 4);
  const auto twin = world.add_clone_of(2);
  world.start(twin);
  REQUIRE(world.run_until([&] { return world.count(Event::Kind::clone_alarm) == 1; }, 300s));
  world.run_for(60s);
  std::multimap<std::size_t, std::string> reports;
  for (const sim::Recorded& r : world.events()) {
    if (r.event.kind == Event::Kind::member_cloned) reports.emplace(r.node, r.event.name + r.delivery.topic);
  }
  CHECK(reports == decltype(reports){{0, "n2"}, {1, "n2"}, {3, "n2"}, {twin, "n2"}});
  CHECK(world.count(Event::Kind::user_event) == 0);
}
