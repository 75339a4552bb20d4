// Answers to queries that do not fit in a datagram.
#include "services/events/commands.h"
#include "services/payloads/payload_lab.h"
#include "sim/world/authority.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct AnswerLab : PayloadLab {
  using PayloadLab::PayloadLab;
  std::map<std::string, QueryNews> answers;
  std::optional<QueryNews> end;
  std::function<void(Index)> after_answer = [](Index) {};

  static Payload answer_of(Index node, std::size_t size) { return sample_payload(size, static_cast<char>('a' + node)); }

  // Each member answers with `size` bytes.
  void ask(Index asker, std::size_t size, bool wants_large = true, std::chrono::milliseconds timeout = 5s) {
    answers.clear();
    end.reset();
    world.set_listener([this, size](const sim::Recorded& r) {
      if (r.event.kind != Event::Kind::query) return;
      world.call_at(world.now(), [this, size, r] {
        const Payload answer = answer_of(r.node, size);
        world.act(r.node, [&](NodeCore& core) {
          return core.call(world.now(), AnswerQuery{r.delivery, AnswerStatus::answered, bytes_of(answer)});
        });
        after_answer(r.node);
      });
    });
    const auto meddler = world.add_meddler(asker, [this](NodeCore&, std::span<const Output> outputs) {
      for (const Output& output : outputs) {
        const auto* const news = result_in<QueryNews>(output);
        if (news == nullptr || news->status == AnswerStatus::working) continue;
        CHECK_FALSE(end);
        if (news->is_over) end = *news;
        if (!news->is_over) CHECK(answers.emplace(news->member, *news).second);
      }
      return outputs;
    });
    Question question;
    question.name = "dump";
    question.timeout = timeout;
    question.wants_large_answers = wants_large;
    world.act(asker, [&](NodeCore& core) { return core.call(world.now(), AskQuery{question}).value(); });
    REQUIRE(world.run_until([&] { return end.has_value(); }, timeout + 1ms));
    CHECK(end.value_or(QueryNews{}).missing.empty());
    CHECK(answers.size() == world.size());
    world.remove_meddler(asker, meddler);
  }
  // How many answers are whole. The others must be cut and flagged.
  std::size_t whole(std::size_t size) {
    std::size_t count = 0;
    for (Index i = 0; i < world.size(); ++i) {
      const QueryNews& news = answers.at("n" + std::to_string(i));
      const Payload expected = answer_of(i, size);
      CHECK(equal(news.data(), bytes_of(expected).first(news.is_truncated ? limits::kAnswer : size)));
      if (!news.is_truncated) ++count;
    }
    return count;
  }
};

}  // namespace

TEST_CASE("an asker that wants large answers gets them, also its own") {
  AnswerLab lab(5);
  lab.ask(0, 100'000, false);
  CHECK(lab.whole(100'000) == 0);
  CHECK(lab.sum("chunks_sent") == 0);
  for (const std::size_t size : {900U, 901U, 100'000U}) {
    const Instant began = lab.world.now();
    lab.ask(0, size);
    CHECK(lab.whole(size) == 5);
    CHECK(lab.world.now() - began < 1s);
  }
  CHECK(lab.swarm(1).views().at(0).member == "n0");
  lab.ask(0, limits::kLargePayload + 1);
  CHECK(lab.whole(limits::kLargePayload + 1) == 0);
}

TEST_CASE("an answer keeps its member's id when another member takes the name") {
  AnswerLab lab(3);
  Credential renamed = sim::next_credential(lab.world, 1).credential;
  renamed.name = "n2";
  lab.after_answer = [&](Site::Index node) {
    if (node != 2) return;
    lab.world.call_at(lab.world.now() + 20ms, [&] {
      sim::install(lab.world, 1, issue_credential(lab.world.authority(), lab.world.cluster(), renamed));
    });
  };
  lab.world.set_uplink(10'000'000);
  lab.ask(0, 1'000'000);
  REQUIRE(bool{lab.member(2, 0).superseded});
  CHECK(lab.whole(1'000'000) == 3);
  for (const auto& [name, answer] : lab.answers) CHECK(lab.world.spec(lab.world.find(answer.id).value()).name == name);
}

TEST_CASE("more members than connections give large answers") {
  AnswerLab lab(25);
  lab.ask(0, 2000, true, 10s);
  CHECK(lab.whole(2000) == 25);
}

TEST_CASE("a large answer passes a relay") {
  AnswerLab lab(3);
  lab.hide(sim::NatKind::symmetric);
  const Site::Index asker = lab.hide(sim::NatKind::symmetric);
  lab.settle();
  lab.ask(asker, 50'000);
  CHECK(lab.whole(50'000) == 5);
  CHECK(lab.path(3, asker) == PathKind::relayed);
}

TEST_CASE("an answer that cannot be fetched in time is reported cut") {
  AnswerLab lab(3);
  lab.after_answer = [&](Site::Index node) {
    if (node == 2) lab.world.crash(2);
  };
  lab.ask(0, 50'000, true, 2s);
  CHECK(lab.whole(50'000) == 2);
  lab.world.run_for(5s);
  CHECK(lab.swarm(0).views().empty());
}

TEST_CASE("the large answers to one query are bounded") {
  AnswerLab lab(6);
  lab.ask(0, 14 * kMiB, true, 120s);
  CHECK(lab.whole(14 * kMiB) == Queries::kLargeMost / (14 * kMiB));
}

TEST_CASE("an asker that begins a new generation still gets large answers") {
  AnswerLab lab(4);
  sim::World& world = lab.world;
  lab.after_answer = [&](sim::World::Index node) {
    if (node == 1) world.act(0, [&](NodeCore& core) { return core.resume(world.now(), world.wall_of(0), {}); });
  };
  lab.ask(0, 100'000, true, 20s);
  CHECK(lab.whole(100'000) == 4);
}
