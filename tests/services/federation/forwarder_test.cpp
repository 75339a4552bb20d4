// Honest gateways between simulated pools.
#include "node/core/services.h"
#include "services/access/access.h"
#include "services/events/commands.h"
#include "services/events/outbox.h"
#include "services/federation/pool_lab.h"
#include "services/payloads/payloads.h"
#include "services/revocation/commands.h"
#include "sim/world/authority.h"
#include "support/labs/term_lab.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct AskedQuery {
  std::map<std::string, QueryNews> answers;  // by POOL/MEMBER
  std::optional<QueryNews> end;
};

// Each member of b but `silent` answers with `answer`.
AskedQuery ask(PoolLab& lab, Site::Index asker, const Question& question, const std::string& answer,
               std::optional<Site::Index> silent = std::nullopt, Duration time = 3s) {
  for (LabPool* const pool : {&lab.a, &lab.b}) {
    sim::World* const world = &pool->world;
    const bool is_far = pool == &lab.b;
    world->set_listener([=](const sim::Recorded& r) {
      if (r.event.kind != Event::Kind::query || (is_far && r.node == silent)) return;
      world->call_at(world->now(), [=] {
        const Bytes said = is_far ? as_bytes(answer) : Bytes{};
        world->act(r.node, [&](NodeCore& core) {
          return core.call(world->now(), AnswerQuery{r.delivery, AnswerStatus::answered, said});
        });
      });
    });
  }
  AskedQuery out;
  const auto meddler = lab.a.world.add_meddler(asker, [&out](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      const auto* const news = result_in<QueryNews>(output);
      if (news != nullptr && news->is_over) out.end = *news;
      if (news != nullptr && !news->is_over) CHECK(out.answers.emplace(news->pool + "/" + news->member, *news).second);
    }
    return outputs;
  });
  lab.a.world.act(asker, [&](NodeCore& core) { return core.call(lab.a.world.now(), AskQuery{question}).value(); });
  lab.run(time);
  lab.a.world.remove_meddler(asker, meddler);
  return out;
}

Question load(std::chrono::milliseconds timeout = 30s) { return {1, "load", {}, timeout, {}, true}; }

// Sends one event of each size class from a's member 3, and adds its payload to `sent`.
void send_all_sizes(PoolLab& lab, std::vector<std::string>& sent) {
  for (const std::size_t size : {40'000U, 4U, 400U, 2000U, 5U}) {
    sent.emplace_back(size, static_cast<char>('a' + sent.size()));
    REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", sent.back(), 10min));
  }
}

// Each payload as its size and first letter, which keeps a failure readable.
std::string outline(const std::vector<std::string>& payloads) {
  std::string out;
  for (const std::string& payload : payloads) out += std::to_string(payload.size()) + payload.front() + ' ';
  return out;
}

std::string outline_heard(const LabPool& pool, Site::Index node) {
  std::vector<std::string> payloads;
  for (const Delivery& event : pool.heard(node)) payloads.emplace_back(as_text(event.data()));
  return outline(payloads);
}

}  // namespace

TEST_CASE("named events reach each member of each pool once, in order and with their origin") {
  PoolLab lab;
  const Payload large = sample_payload(40'000);
  const std::vector<std::string> payloads = {"v1", std::string(limits::kEventPayload, 'x'), *large};
  REQUIRE_FALSE(lab.a.world.broadcast(3, "private", "stays"));
  for (const std::string& payload : payloads) REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", payload));
  lab.run(4s);
  CHECK(lab.a.all_heard(4));
  CHECK(lab.wan.heard(2).size() == 3);
  REQUIRE(lab.b.all_heard(3));
  const std::vector<Delivery> heard = lab.b.heard(2);
  for (std::size_t i = 0; i < payloads.size(); ++i) {
    CHECK(as_text(heard[i].data()) == payloads[i]);
    CHECK(heard[i].id == lab.a.world.id(3));
    CHECK(heard[i].name == "n3");
    CHECK(heard[i].origin_pool == "a");
    CHECK((heard[i].gateway == "n0" || heard[i].gateway == "n1"));
  }
  CHECK(lab.b.world.peek(2).services().get<Payloads>().find(heard[2].manifest.root) != nullptr);
  CHECK(lab.b.count(2, "forwarded_copies") == 3);
  // Nothing was sent back.
  CHECK(lab.wan.count(2, "forwarded_sent") == 0);
  CHECK(lab.a.count(0, "forwarded_sent") == 0);
  CHECK(lab.notes.empty());
}

TEST_CASE("a quorum event crosses only with its quorum, and stays one") {
  PoolLab lab;
  REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "v2", 60s, true));
  lab.run(2s);
  CHECK(lab.b.all_heard(0));
  for (Site::Index i = 0; i < 3; ++i) REQUIRE_FALSE(lab.a.world.broadcast(i, "deploy", "v2", 60s, true));
  lab.run(3s);
  REQUIRE(lab.b.all_heard(1));
  CHECK(lab.b.heard(3).front().needs_quorum);
  CHECK(lab.b.heard(3).front().signers.size() >= 2);
}

TEST_CASE("late signers cross too, for receivers that need more than the origin's pool") {
  PoolLab lab(2);
  for (Site::Index i = 0; i < 2; ++i) REQUIRE_FALSE(lab.a.world.broadcast(i, "deploy", "v2", 60s, true));
  lab.run(3s);
  REQUIRE(lab.a.all_heard(1));
  CHECK(lab.b.all_heard(0));
  for (Site::Index i = 2; i < 4; ++i) {
    REQUIRE_FALSE(lab.a.world.broadcast(i, "deploy", "v2", 60s, true));
    lab.run(4s);
    REQUIRE(lab.b.all_heard(1));
  }
  CHECK(lab.b.heard(3).front().signers == std::vector<std::string>{"n0", "n1", "n2"});
}

TEST_CASE("one gateway of each site is enough, and the reports of crashed ones disappear") {
  PoolLab lab;
  const auto reports_of_a = [&] { return lab.b.world.peek(3).services().get<Federation>().sites().at(1).reports; };
  REQUIRE(reports_of_a().size() == 2);
  CHECK(reports_of_a()[1].live == 4);
  REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "before"));
  lab.crash_gateways();
  REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "after"));
  lab.run(20s);
  CHECK(lab.b.all_heard(2));
  REQUIRE(reports_of_a().size() == 1);
  CHECK(reports_of_a()[0].gateway == "n1");
  CHECK(reports_of_a()[0].live == 3);
  CHECK(reports_of_a()[0].failed == 1);
  CHECK(ask(lab, 3, load(), "up").end.value_or(QueryNews{}).asked >= 6);
}

TEST_CASE("a ring of rules makes no loop") {
  PoolLab lab;
  lab.connect({PoolLab::side(lab.a, 2), PoolLab::side(lab.b, 2)}, {{"a", "b", {"*"}}, {"b", "a", {"*"}}});
  REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "v1"));
  lab.run(5s);
  for (LabPool* const pool : {&lab.a, &lab.b, &lab.wan}) {
    CHECK((pool == &lab.wan || pool->all_heard(1)));
    for (Site::Index i = 0; i < 4; ++i) CHECK(pool->count(i, "forwarded_sent") <= 1);
  }
}

TEST_CASE("above the gateway's event rate, events wait and origins take turns") {
  PoolLab lab;
  lab.crash_gateways();
  for (const Site::Index flooder : {1U, 2U}) {
    for (int i = 0; i < 45; ++i) REQUIRE_FALSE(lab.a.world.broadcast(flooder, "deploy", "flood"));
  }
  lab.run(500ms);
  for (const Forwarder& gateway : lab.gateways) gateway.report_unsent();
  CHECK_FALSE(lab.notes.empty());
  REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "quiet"));
  lab.run(12s);
  REQUIRE(lab.b.all_heard(91));
  const std::vector<Delivery> heard = lab.b.heard(3);
  CHECK(std::ranges::find(heard, "n3", &Event::name) - heard.begin() < 70);
}

TEST_CASE("of a pack, gateways forward exactly the events that their rules name") {
  PoolLab lab;
  std::vector<std::string> expected;
  for (int i = 0; i < 150; ++i) {
    const std::string name = i < 50 || i % 3 == 0 ? "secret" : "deploy-" + std::to_string(i % 3);
    const SendUserEvent event{.name = name, .payload = make_payload(name + std::to_string(i))};
    lab.a.world.act(3, [&](NodeCore& core) { return core.call(lab.a.world.now(), event).value(); });
    if (name != "secret") expected.push_back(*event.payload);
  }
  lab.run(3s);
  CHECK(lab.a.all_heard(150));
  CHECK(lab.b.all_heard(expected.size()));
  std::vector<std::string> heard;
  for (const Delivery& event : lab.b.heard(3)) heard.emplace_back(as_text(event.payload));
  CHECK(heard == expected);
  CHECK(lab.b.count(0, "forwarded_sent") == 1);
  const Payloads& payloads = lab.wan.state(2).services.get<Payloads>();
  REQUIRE_FALSE(payloads.views().empty());
  for (const PayloadView& view : payloads.views())
    CHECK(payloads.find(view.manifest.root)->find("secret") == std::string::npos);
}

TEST_CASE("a forwarded query ends when the members of all pools have answered") {
  PoolLab lab;
  const std::string answer(5000, 'a');
  for (const Site::Index asker : {3U, 0U}) {
    const AskedQuery asked = ask(lab, asker, load(), answer);
    REQUIRE(asked.end);
    CHECK(asked.end->asked == 8);
    CHECK(asked.end->missing.empty());
    REQUIRE(asked.answers.size() == 8);
    CHECK(as_text(asked.answers.at("b/n2").data()) == answer);
  }
  Question narrow = load();
  narrow.of.names = {"n2"};
  narrow.wants_large_answers = false;
  const AskedQuery few = ask(lab, 3, narrow, answer);
  REQUIRE(few.answers.size() == 2);
  CHECK(few.answers.at("b/n2").is_truncated);
  CHECK(ask(lab, 3, load(2s), "up", 3).end.value_or(QueryNews{}).missing == std::vector<std::string>{"b/n3"});
  Question local = load();
  local.name = "uptime";
  CHECK(ask(lab, 3, local, "up").end.value_or(QueryNews{}).asked == 4);
}

TEST_CASE("a revocation crosses with the gateways") {
  PoolLab lab;
  const ByteVector content = encode_revocation({lab.a.world.id(3), Serial{1}, lab.a.world.wall_of(0), "stolen"});
  const ByteVector record =
      join_record(content, lab.a.world.authority().sign(SignDomain::revocation, lab.a.world.cluster(), content));
  lab.a.world.act(2, [&](NodeCore& core) {
    return core.call(lab.a.world.now(), PublishOrder{RumorKind::revocation, record}).value();
  });
  lab.run(4s);
  lab.b.with(3, [&](Federation& federation) {
    REQUIRE(federation.revocation_versions().contains(pool_tag(lab.a.world.cluster())));
    CHECK(federation.revocations_of(pool_tag(lab.a.world.cluster())).records.at(0).record == record);
  });
}

TEST_CASE("each event crosses once while the origin, the gateways' pool and the receivers get new authorities") {
  const RootKeys keys("root");
  PoolLab lab(1, keys.root.fingerprint());
  std::size_t sent = 0;
  for (LabPool* const pool : {&lab.a, &lab.wan, &lab.b}) {
    CAPTURE(pool->name);
    // The gateways stand still, so this event waits under the former term's credential.
    const auto pause = [&lab](Duration time) {
      for (LabPool* const each : {&lab.a, &lab.wan, &lab.b}) each->world.run_for(time);
    };
    REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "before", 10min));
    pause(1s);
    begin_second_term(pool->world, keys, {.authority = "heir of " + pool->name, .is_planned = true});
    pause(2s);
    lab.run(8s);
    REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", "after", 10min));
    lab.run(4s);
    sent += 2;
    CHECK(lab.b.all_heard(sent));
    const SiteView site = lab.b.world.peek(3).services().get<Federation>().sites().at(1);
    CHECK(site.term == 2);
    CHECK(site.reports.size() == 2);
  }
}

TEST_CASE("an event crosses although it still awaits signers at a change of term") {
  const RootKeys keys("root");
  PoolLab lab(1, keys.root.fingerprint());
  const std::vector<AllowText> rules{{{"user:deploy"}, {"role:keymaster"}, 2}};
  const SetAllowRules set_rules{AllowRules::parse(rules).value()};
  for (const Site::Index gateway : {0U, 1U})
    lab.a.world.act(gateway, [&](NodeCore& core) { return core.call(lab.a.world.now(), set_rules); });
  // The gateways stand still, so the event waits under the former term's credential.
  const auto pause = [&lab](Duration time) {
    for (LabPool* const each : {&lab.a, &lab.wan, &lab.b}) each->world.run_for(time);
  };
  REQUIRE_FALSE(lab.a.world.broadcast(0, "deploy", "v2", 10min));
  pause(1s);
  REQUIRE(lab.a.heard(0).empty());
  begin_second_term(lab.a.world, keys, {.authority = "heir", .is_planned = true});
  pause(2s);
  lab.run(12s);
  CHECK(lab.b.all_heard(1));
}

TEST_CASE("members behind gateways without the root hear of a new authority") {
  PoolLab lab;
  begin_second_term(lab.a.world, RootKeys("root"));
  lab.run(8s);
  const SiteView site = lab.b.world.peek(3).services().get<Federation>().sites().at(1);
  CHECK(site.term == 1);
  CHECK(site.unfollowed_term == 2U);
  CHECK(lab.b.heard(3, kPoolAlarm).size() == 1);
}

TEST_CASE("events of all sizes cross once and in order while the gateways restart in turn") {
  PoolLab lab;
  std::vector<std::string> sent;
  for (Site::Index gateway = 0; gateway < 4; ++gateway) {
    send_all_sizes(lab, sent);
    lab.run(200ms);
    lab.stop_gateway(gateway);
    lab.run(1s);
    lab.start_gateway(gateway);
    lab.run(4s);
  }
  lab.run(10s);
  for (const Site::Index node : {2U, 3U}) CHECK(outline_heard(lab.b, node) == outline(sent));
  CHECK(lab.notes.empty());
}

TEST_CASE("restarted gateways bring live events to a site that was away, and send no second carrier") {
  PoolLab lab;
  std::vector<std::string> sent;
  for (const Site::Index gateway : {2U, 3U}) lab.stop_gateway(gateway);
  send_all_sizes(lab, sent);
  lab.run(3s);
  for (const Site::Index gateway : {0U, 1U}) lab.stop_gateway(gateway);
  for (const Site::Index gateway : {0U, 1U}) lab.start_gateway(gateway);
  lab.run(10s);
  CHECK(lab.wan.count(0, "forwarded_sent") == 0);
  for (const Site::Index gateway : {2U, 3U}) lab.start_gateway(gateway);
  lab.run(20s);
  CHECK(outline_heard(lab.b, 3) == outline(sent));
}

TEST_CASE("a gateway forwards what its earlier process has delivered and not forwarded, before newer events") {
  for (const Site::Index gateway : {0U, 2U}) {
    CAPTURE(gateway);
    PoolLab lab;
    lab.stop_gateway(gateway + 1);
    gateway == 0 ? lab.wan.world.crash(0) : lab.b.world.crash(0);
    std::vector<std::string> sent;
    send_all_sizes(lab, sent);
    lab.run(5s);
    REQUIRE(lab.b.heard(3).empty());
    lab.stop_gateway(gateway);
    lab.start_gateway(gateway);
    send_all_sizes(lab, sent);
    lab.run(15s);
    CHECK(outline_heard(lab.b, 3) == outline(sent));
  }
}

TEST_CASE("a restarted gateway forwards a quorum event") {
  PoolLab lab;
  lab.stop_gateway(1);
  lab.wan.world.crash(0);
  for (const Site::Index i : {0U, 2U, 3U}) REQUIRE_FALSE(lab.a.world.broadcast(i, "deploy", "v2", 60s, true));
  lab.run(5s);
  REQUIRE(lab.a.heard(0).size() == 1);
  lab.stop_gateway(0);
  lab.start_gateway(0);
  lab.run(15s);
  CHECK(lab.b.heard(3).size() == 1);
}

TEST_CASE("a gateway logs and counts an event whose payload it does not get again") {
  PoolLab lab;
  REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", std::string(2000, 'x'), 20s));
  lab.run(3s);
  for (const Site::Index gateway : {0U, 1U}) lab.stop_gateway(gateway);
  lab.a.world.crash(2);
  // The origin returns with the event, and without its payload.
  const Persist::What slot = slot_of(*Outbox::kDeclaration.file);
  const StoredOutbox stored = decode_outbox(lab.a.world.cluster(), lab.a.world.disk(3).file(slot)).value();
  OutboxPiece without_payload;
  without_payload.add_signed(stored.sent.at(0).event.record, stored.sent.at(0).event.payload, {});
  lab.a.world.put_file(3, slot, without_payload.encode(lab.a.world.cluster(), /*is_whole=*/true));
  lab.a.restart(3);
  lab.start_gateway(0);
  lab.run(30s);
  CHECK(lab.a.count(0, "forwarded_dropped") == 1);
  CHECK(lab.notes.size() == 1);
}

TEST_CASE("an event that overtakes its sender's claim under a renewed credential reaches the other pool") {
  PoolLab lab;
  sim::World& world = lab.a.world;
  const SignedCredential renewed = sim::next_credential(world, 3);
  for (const Site::Index gateway : {0U, 1U}) sim::hand_out(world, gateway, renewed);
  // The gateways hold the renewal, and the event arrives before the claim that puts it in force.
  sim::with_core(world, 3, [&](auto& core) {
    core.state.self->credential = HeldCredential(renewed.credential, join_record(renewed.content, renewed.signature));
  });
  REQUIRE_FALSE(world.broadcast(3, "deploy", "v2"));
  lab.run(2s);
  REQUIRE(lab.a.member(3, 0).renewal() != nullptr);
  CHECK(lab.b.all_heard(1));
}

TEST_CASE("smaller events overtake those that lack room at the gateway, which logs that") {
  PoolLab lab;
  lab.stop_gateway(1);
  sim::with_core(lab.wan.world, 0, [&](auto&) {
    Payloads& payloads = lab.wan.state(0).services.get<Payloads>();
    const Payloads::Lease lease{lab.wan.world.id(0), std::nullopt, lab.wan.world.now() + 15s};
    for (char fill = 'a'; fill < 'h'; ++fill) REQUIRE(payloads.publish(sample_payload(9 * kMiB, fill), lease));
    REQUIRE_FALSE(payloads.has_room(2 * kMiB));
  });
  const std::vector<std::string> sent{std::string(2 * kMiB, 'a'), "b", std::string(2 * kMiB, 'c'),
                                      std::string(2000, 'd')};
  for (const std::string& payload : sent) REQUIRE_FALSE(lab.a.world.broadcast(3, "deploy", payload, 10min));
  lab.run(Forwarder::kRoomPatience);
  CHECK(lab.b.heard(3).empty());
  lab.run(6s);
  CHECK(outline_heard(lab.b, 3) == outline({sent[1], sent[3]}));
  REQUIRE_FALSE(lab.notes.empty());
  CHECK(lab.notes.front().starts_with("events wait for room in the pool wan"));
  lab.run(20s);
  CHECK(outline_heard(lab.b, 3) == outline({sent[1], sent[3], sent[0], sent[2]}));
}

TEST_CASE("forwarded answers arrive although the asker or its gateway begins a new generation") {
  for (const Site::Index node : {3U, 0U}) {
    CAPTURE(node);
    PoolLab lab;
    lab.stop_gateway(1);
    sim::World& world = lab.a.world;
    world.call_at(world.now() + 100ms, [&] { world.set_loss(1'000'000); });  // the answers stay on their last hop
    world.call_at(world.now() + 1s, [&] {
      world.act(node, [&](NodeCore& core) { return core.resume(world.now(), world.wall_of(node), {}); });
      world.set_loss(0);
    });
    const AskedQuery asked = ask(lab, 3, load(), "up", std::nullopt, 10s);
    CHECK(asked.answers.size() == 7);
  }
}

TEST_CASE("rights: a queued event of another pool ends with its sender's revocation") {
  PoolLab lab;
  for (const PoolLab::Index from : {2U, 3U}) REQUIRE_FALSE(lab.a.world.broadcast(from, "deploy", ""));
  lab.run(4s);
  REQUIRE_FALSE(sim::revoke(lab.a.world, 3, 0));
  lab.run(8s);
  REQUIRE(lab.b.heard(2).size() == 2);
  for (Delivery& event : lab.b.heard(2)) {
    CHECK(lab.b.world.peek(2).services().get<Access>().review(event) == (event.id == lab.a.world.id(2)));
  }
}

TEST_CASE("rights: an event that is forwarded after a promotion has the roles that it was signed with") {
  PoolLab lab;
  sim::World& world = lab.a.world;
  const auto give_roles = [&](const std::vector<std::string>& roles) {
    Credential next = sim::next_credential(world, 3).credential;
    next.roles = roles;
    sim::install(world, 3, issue_credential(world.authority(), world.cluster(), next));
    lab.run(3s);
  };
  give_roles({"dev"});
  for (const PoolLab::Index gateway : {0U, 1U}) lab.stop_gateway(gateway);
  REQUIRE_FALSE(world.broadcast(3, "deploy", "", 5min));
  give_roles({"dev", "ops"});
  for (const PoolLab::Index gateway : {0U, 1U}) lab.start_gateway(gateway);
  lab.run(20s);
  REQUIRE(lab.b.heard(2).size() == 1);
  CHECK(lab.b.heard(2).front().senders.front().roles == std::vector<std::string>{"dev"});
}
