// Queries in a cluster: whoever is asked answers once, the asker says who has not, and liars are not counted.
#include "services/events/queries.h"
#include "membership/parts/limits/budgets.h"
#include "services/events/commands.h"
#include "support/counter.h"
#include "support/labs/support.h"

#include <algorithm>
#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct QueryLab {
  sim::World world;
  std::vector<QueryNews> answers;  // without `working`
  std::optional<QueryNews> end;
  Instant ended_at{};
  std::size_t told = 0;
  std::function<void(sim::World::Index node, const Delivery& query)> respond = [this](auto node,
                                                                                      const Delivery& query) {
    act(node, query, AnswerStatus::answered, "I am n" + std::to_string(node));
  };

  QueryLab(std::uint64_t seed, std::size_t nodes) : world(seed) {
    form_cluster(world, nodes);
    world.set_listener([this](const auto& r) {
      if (r.event.kind != Event::Kind::query) return;
      ++told;
      // Not within the call that tells it, as the driver would not either.
      world.call_at(world.now(), [this, node = r.node, query = r.delivery] { respond(node, query); });
    });
    for (std::size_t i = 0; i < nodes; ++i) {
      world.add_meddler(i, [this](NodeCore&, std::span<const Output> outputs) {
        for (const Output& output : outputs) {
          if (const auto* news = result_in<QueryNews>(output)) hear(*news);
        }
        return outputs;
      });
    }
  }
  void hear(const QueryNews& news) {
    if (news.is_over) {
      CHECK_FALSE(end.has_value());
      end = news;
      ended_at = world.now();
    } else if (news.status != AnswerStatus::working) {
      answers.push_back(news);
    }
  }
  void act(sim::World::Index node, const Delivery& query, AnswerStatus status, std::string_view payload = {}) {
    world.act(node, [&](NodeCore& core) {
      return core.call(world.now(), AnswerQuery{query, status, as_bytes(payload)});
    });
  }
  std::optional<BroadcastError> ask(sim::World::Index node, Question question) {
    std::optional<BroadcastError> out;
    world.act(node, [&](NodeCore& core) -> std::span<const Output> {
      const auto sent = core.call(world.now(), AskQuery{question});
      if (sent) return sent.value();
      out = sent.error();
      return {};
    });
    return out;
  }
  bool run_to_end(Duration limit) {
    return world.run_until([this] { return end.has_value(); }, limit);
  }
};

Question question(std::string name = "uptime") {
  Question out;
  out.ticket = 7;
  out.name = std::move(name);
  out.payload = to_vector(as_bytes("how long?"));
  return out;
}

}  // namespace

TEST_CASE("a query: all of 20 answer once, also under a loss of one in five, and it ends with the last answer") {
  for (const std::uint32_t loss : {0U, 200'000U}) {
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      CAPTURE(loss);
      CAPTURE(seed);
      QueryLab lab(seed, 20);
      lab.world.set_loss(loss);
      const Instant began = lab.world.now();
      REQUIRE(!lab.ask(3, question()));
      REQUIRE(lab.run_to_end(11s));
      CHECK(lab.end->ticket == 7);
      CHECK(lab.end->asked == 20);
      CHECK(lab.end->missing.empty());
      CHECK(lab.ended_at - began < (loss == 0 ? 2s : 10s));
      std::set<std::string> said;
      for (const QueryNews& a : lab.answers) said.insert(a.member + ": " + std::string(as_text(a.payload)));
      CHECK(lab.answers.size() == 20);
      CHECK(said.size() == 20);
      CHECK(said.count("n7: I am n7") == 1);
      lab.world.run_for(12s);
      CHECK(lab.answers.size() == 20);
      for (std::size_t i = 0; i < 20; ++i) CHECK(CoreAccess::impl(lab.world.core(i)).queries.sending() == 0);
    }
  }
}

TEST_CASE("a query among few members takes one round trip, also right after another") {
  QueryLab lab(9, 20);
  lab.world.run_for(40s);  // until each has proven its address to each
  lab.world.set_latency(2ms, 2ms);
  for (int i = 0; i < 3; ++i) {
    lab.end.reset();
    const Instant began = lab.world.now();
    REQUIRE(!lab.ask(3, question()));
    REQUIRE(lab.run_to_end(5s));
    CHECK(lab.end->missing.empty());
    CHECK(lab.ended_at - began <= 5ms);  // there and back
  }
}

TEST_CASE("a query: a new member answers in time, although it has missed the asker's expired events") {
  QueryLab lab(3, 3);
  REQUIRE(!lab.world.broadcast(1, "early", "", 1s));
  lab.world.run_for(20s);
  lab.world.start(lab.world.add(spec("late", {2})));
  lab.world.run_for(5s);
  Question brief = question();
  brief.timeout = 2s;
  REQUIRE_FALSE(lab.ask(1, brief));
  REQUIRE(lab.run_to_end(3s));
  CHECK(lab.answers.size() == 4);
}

TEST_CASE("a query: who has said nothing is told again, and does not wait for gossip") {
  QueryLab lab(10, 20);
  lab.world.run_for(40s);
  lab.world.set_reachable([](std::size_t, std::size_t to) { return to != 7; });  // nor by another's ping
  const Instant began = lab.world.now();
  REQUIRE(!lab.ask(3, question()));
  lab.world.run_for(100ms);
  CHECK_FALSE(lab.end.has_value());
  lab.world.set_reachable({});
  REQUIRE(lab.run_to_end(5s));
  CHECK(lab.end->missing.empty());
  CHECK(lab.ended_at - began <= 300ms);
}

TEST_CASE("a query: who does not answer in time is named, also while its handler works") {
  QueryLab lab(5, 5);
  lab.respond = [&lab](auto node, const Delivery& query) {
    if (node == 2) return;
    const auto status = node == 4 ? AnswerStatus::working : AnswerStatus::received;
    lab.act(node, query, status);
  };
  REQUIRE(!lab.ask(0, question()));
  REQUIRE(lab.run_to_end(11s));
  CHECK(lab.end->missing == std::vector<std::string>{"n2", "n4"});
  CHECK(lab.answers.size() == 3);
  CHECK(CoreAccess::impl(lab.world.core(0)).queries.open() == 0);
}

TEST_CASE("a query goes to the members that it names, and to those with its tags, and to no others") {
  QueryLab lab(6, 6);
  for (const std::size_t node : {1U, 2U, 3U}) {
    const auto tags = encode_tags({{"role", node == 3 ? "db" : "web"}});
    lab.world.act(node, [&](NodeCore& core) -> std::span<const Output> {
      CHECK(core.set_metadata(lab.world.now(), *tags));
      return {};
    });
  }
  lab.world.run_for(5s);
  Question q = question();
  q.of.tags["role"] = {"web", "cache"};
  REQUIRE(!lab.ask(0, q));
  REQUIRE(lab.run_to_end(5s));
  CHECK(lab.end->asked == 2);
  CHECK(lab.told == 2);
  q.of.names = {"n2", "n3", "n5"};
  lab.end.reset();
  lab.answers.clear();
  REQUIRE(!lab.ask(0, q));
  REQUIRE(lab.run_to_end(5s));
  REQUIRE(lab.answers.size() == 1);
  CHECK(lab.answers[0].member == "n2");
  lab.world.run_for(5s);
  CHECK(lab.told == 3);
  q.of.names = {"n9"};
  lab.end.reset();
  REQUIRE(!lab.ask(0, q));
  REQUIRE(lab.end.has_value());
  CHECK(lab.end->asked == 0);
}

TEST_CASE("a query: an answer that was not asked for, a second one, and a late one are dropped and counted") {
  QueryLab lab(7, 4);
  Delivery query;
  lab.respond = [&](auto node, const Delivery& q) {
    query = q;
    if (node == 1) lab.act(1, q, AnswerStatus::answered, "first");
  };
  Question q = question();
  q.of.names = {"n1", "n2"};
  REQUIRE(!lab.ask(0, q));
  lab.world.run_for(2s);
  REQUIRE(lab.answers.size() == 1);
  const auto refused = [&lab] { return counter_named(lab.world.core(0).stats().counters, "answers_refused"); };
  CHECK(refused() == 0);
  lab.act(1, query, AnswerStatus::answered, "second");
  lab.act(3, query, AnswerStatus::answered, "nobody has asked me");
  lab.world.run_for(2s);
  CHECK(lab.answers.size() == 1);
  CHECK(as_text(lab.answers[0].payload) == "first");
  CHECK(refused() == 2);
  REQUIRE(lab.run_to_end(11s));
  CHECK(lab.end->missing == std::vector<std::string>{"n2"});
  query.sent_at = CoreAccess::impl(lab.world.core(2)).state.wall_now();  // so that it thinks there is time
  lab.act(2, query, AnswerStatus::answered, "late");
  lab.world.run_for(2s);
  CHECK(lab.answers.size() == 1);
  CHECK(refused() == 3);
}

TEST_CASE("a query: its sizes and numbers are bounded") {
  QueryLab lab(8, 3);
  lab.respond = [](auto, const Delivery&) {};
  Question q = question();
  q.payload.resize(limits::kEventPayload - 2);
  CHECK(lab.ask(0, q) == BroadcastError::too_large);  // three bytes for nobody in particular
  q.payload.resize(limits::kEventPayload - 3);
  for (std::size_t i = 0; i < Queries::kOpenMost; ++i) CHECK(!lab.ask(0, q));
  CHECK(lab.ask(0, q) == BroadcastError::too_many);
  // A liar that asks without end takes no place from others' answers.
  auto& queries = CoreAccess::impl(lab.world.core(1)).queries;
  Delivery of_liar;
  of_liar.id = lab.world.id(2);
  of_liar.generation = lab.world.core(2).stats().generation;
  of_liar.sent_at = CoreAccess::impl(lab.world.core(1)).state.wall_now();
  of_liar.ttl = 60s;
  of_liar.wants_acks = true;
  Delivery honest = of_liar;
  honest.id = lab.world.id(0);
  honest.generation = lab.world.core(0).stats().generation;
  lab.act(1, honest, AnswerStatus::received);
  for (std::uint64_t i = 0; i < 3 * Queries::kSendingMost; ++i) {
    of_liar.sequence = Sequence{100 + i};
    lab.act(1, of_liar, AnswerStatus::received);
    CHECK(queries.sending() <= Queries::kSendingMost);
  }
  CHECK(queries.is_sending_to(lab.world.id(0)));
}

TEST_CASE("a query of a liar that claims another's address brings that address a few short datagrams") {
  QueryLab lab(9, 3);
  bool is_cut = true;
  lab.world.set_reachable([&](auto from, auto) { return !is_cut || from != 2; });
  auto& state = CoreAccess::impl(lab.world.core(1)).state;
  state.contacts.own(*state.table.find(lab.world.id(2))).proven.reset();
  std::size_t sent = 0, longest = 0;
  lab.world.set_tap([&](auto from, const Transmit& datagram) {
    if (from != 1 || datagram.to != lab.world.endpoint(2)) return;
    longest = std::max(longest, datagram.datagram.size());
  });
  const auto answers_out = [&state] {
    return state.counters.messages_out[static_cast<std::size_t>(MessageKind::answer)];
  };
  Delivery query;
  query.id = lab.world.id(2);
  query.generation = lab.world.core(2).stats().generation;
  query.ttl = 60s;
  query.wants_acks = true;
  const std::string answer(limits::kAnswer, 'x');
  for (std::uint64_t i = 0; i < 40; ++i) {
    query.sequence = Sequence{100 + i};
    query.sent_at = state.wall_now();
    lab.act(1, query, AnswerStatus::answered, answer);
  }
  lab.world.run_for(3s);
  sent = answers_out();
  CHECK(sent == 4);
  CHECK(longest < limits::kUnprovenIntroduction);
  // Once it is there, it proves its address, and gets them all.
  is_cut = false;
  REQUIRE(lab.world.run_until([&] { return CoreAccess::impl(lab.world.core(1)).queries.sending() == 0; }, 40s));
  CHECK(answers_out() >= sent + 40);
}

TEST_CASE("a query: an answer that nobody confirms is sent ever more seldom, and not to an asker that is dead") {
  QueryLab lab(31, 4);
  Question question;
  question.name = "load";
  question.timeout = std::chrono::minutes{50};
  REQUIRE_FALSE(lab.ask(0, question));
  constexpr auto kAnswers = static_cast<std::size_t>(MessageKind::answer);
  lab.world.set_censor(0, [](const sim::World::Sent& sent) { return sent[kAnswers] > 0; });  // its receipts
  const auto answers = [&] { return lab.world.peek(1).stats().counters.messages_out[kAnswers]; };
  lab.world.run_for(5min);
  CHECK(answers() > 20);
  CHECK(answers() < 60);  // one a second would be 300
  lab.world.crash(0);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_see(MemberState::dead, 0); }, 1min));
  const auto until_death = answers();
  lab.world.run_for(5min);
  CHECK(answers() == until_death);
}

TEST_CASE("a query: a long answer is marked as truncated, and text is cut between characters") {
  const std::string fits(limits::kAnswer, 'x'), text = fits.substr(1), binary(limits::kAnswer, '\x80');
  const std::string said[] = {fits + "x", fits, fits + "x", text + "\u20ac", binary + "\x80"};
  const std::string got[] = {fits, fits, fits, text, binary};
  QueryLab lab(32, std::size(said));
  lab.respond = [&](auto node, const Delivery& query) { lab.act(node, query, AnswerStatus::answered, said[node]); };
  Question question;
  question.name = "list";
  REQUIRE_FALSE(lab.ask(0, question));
  REQUIRE(lab.run_to_end(20s));
  REQUIRE(lab.answers.size() == std::size(said));
  for (std::size_t node = 0; node < std::size(said); ++node) {
    CAPTURE(node);
    const std::string name = lab.world.core(node).credential().name;
    const auto answer =
        std::find_if(lab.answers.begin(), lab.answers.end(), [&](const QueryNews& a) { return a.member == name; });
    REQUIRE(answer != lab.answers.end());
    CHECK(as_text(answer->payload) == got[node]);
    CHECK(answer->is_truncated == (said[node] != got[node]));
  }
}

TEST_CASE("a query: an asker that begins new generations gets each answer once") {
  for (const bool is_question_late : {false, true}) {
    CAPTURE(is_question_late);
    QueryLab lab(5, 6);
    sim::World& world = lab.world;
    lab.respond = [&](auto node, const Delivery& query) {
      world.call_at(world.now() + 3s, [&lab, node, query] { lab.act(node, query, AnswerStatus::answered, "late"); });
    };
    world.set_loss(is_question_late ? 1'000'000 : 0);
    Question longest = question();
    longest.payload.resize(490);
    REQUIRE_FALSE(lab.ask(0, longest));
    for (const std::byte entropy : {std::byte{1}, std::byte{2}}) {
      world.run_for(100ms);
      world.act(0, [&](NodeCore& core) { return core.resume(world.now(), world.wall_of(0), {entropy}); });
      world.set_loss(0);
      world.run_for(1s);
    }
    REQUIRE(lab.run_to_end(11s));
    CHECK(lab.answers.size() == 6);
    CHECK(lab.told == 6);
  }
}

TEST_CASE("a query: a restarted asker gets no answer that was meant for its earlier process") {
  QueryLab lab(5, 3);
  sim::World& world = lab.world;
  std::vector<Delivery> queries;
  lab.respond = [&](auto node, const Delivery& query) {
    if (node == 1) queries.push_back(query);
  };
  CoreAccess::impl(world.core(0)).writes_snapshots = false;  // so the next process uses the number again
  Question slow = question();
  slow.timeout = 60s;
  REQUIRE_FALSE(lab.ask(0, slow));
  world.run_for(1s);
  world.act(0, [&](NodeCore& core) { return core.resume(world.now(), world.wall_of(0), {}); });
  world.run_for(3s);
  world.restart(0);
  world.run_for(5s);
  REQUIRE_FALSE(lab.ask(0, slow));
  world.run_for(5s);
  REQUIRE(queries.size() == 2);
  REQUIRE(queries[0].sequence == queries[1].sequence);
  lab.act(1, queries[0], AnswerStatus::answered, "old");
  world.run_for(3s);
  lab.act(1, queries[1], AnswerStatus::answered, "new");
  world.run_for(3s);
  REQUIRE(lab.answers.size() == 1);
  CHECK(as_text(lab.answers[0].payload) == "new");
}
