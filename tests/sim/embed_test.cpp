// quorumor/fuzz.h: what a script makes an embedding program hear, and what that program can do.
#include "quorumor/fuzz.h"
#include "sim/fuzz/steps.h"

#include <doctest/doctest.h>

#include <set>

using namespace quorumor;
using namespace std::chrono_literals;

namespace {

using Lines = std::vector<std::string>;

// All that the callbacks get, a line each.
Lines heard_of(std::string_view script, const fuzz::Setup& setup = {}, const std::function<void(Node&)>& work = {}) {
  Lines out;
  const std::string problem = fuzz::run_cluster(script, setup, [&](Node& node) {
    fuzz::Program program;
    program.callbacks.on_notice = [&](const Notice& n) { out.push_back(n.kind + " " + n.member); };
    program.callbacks.on_event = [&](const UserEvent& e) {
      out.push_back((e.signers.empty() ? e.member : "quorum") + " says " + e.name + " " + e.payload);
    };
    program.callbacks.on_query = [&](const UserEvent& e) {
      out.push_back(e.member + " asks " + e.name + " " + e.payload);
      return "mine";
    };
    const auto size_and_end = [](const Payload& bytes) {
      return std::to_string(bytes->size()) + " " +
             bytes->substr(bytes->size() - std::min<std::size_t>(bytes->size(), 3));
    };
    program.callbacks.on_message = [&, size_and_end](const UserEvent& e, const Payload& bytes) {
      out.push_back(e.member + " sends " + e.name + " " + size_and_end(bytes));
    };
    program.callbacks.on_state = [&](const StateUpdate& update) {
      for (const auto& [key, value] : update.changes)
        out.push_back(update.member + " has " + key + " " + value.value_or("-"));
    };
    if (setup.payload_max > fuzz::kPayloadMax) {
      program.callbacks.on_payload = [&, size_and_end](const UserEvent& e, const Payload& bytes) {
        out.push_back((e.signers.empty() ? e.member : "quorum") + " says " + e.name + " " + size_and_end(bytes));
      };
    }
    if (work) program.work = [&] { work(node); };
    return program;
  });
  CHECK(problem == "");
  return out;
}

bool has_once(const Lines& lines, const std::string& line) { return std::count(lines.begin(), lines.end(), line) == 1; }

}  // namespace

TEST_CASE("fuzzed cluster: each step reaches the program, and the same script does the same") {
  const std::pair<const char*, const char*> kCases[] = {
      {"", "alive n2"},
      {"n1 event deploy v1 \\xff\\x5c\r\n", "n1 says deploy v1 \xff\\"},
      {"# all sign\nn1 agree deploy v2", "quorum says deploy v2"},
      {"n0 query load now", "n0 asks load now"},
      {"n2 tag port 80", "updated n2"},
      {"n3 start", "alive n3"},
      {"n1 crash\nwait", "dead n1"},
      {"n1 leave", "left n1"},
      {"n1 evict", "evicted n1"},
      {"n1 leave\nn1 forget", "forgotten n1"},
      {"n1 leave\nwait\nn1 start\nn1 event back \nwait", "n1 says back "},
  };
  for (const auto& one : kCases) {
    CAPTURE(std::string(one.first));
    const Lines lines = heard_of(one.first);
    CHECK(has_once(lines, one.second));
    CHECK(heard_of(one.first) == lines);
  }
}

TEST_CASE("fuzzed cluster: messages, state and large payloads reach a program that asks for them") {
  const fuzz::Setup setup{.payload_max = 40'000};
  const std::pair<const char*, const char*> kCases[] = {
      {"n1 send job abcd", "n1 sends job 4 bcd"},
      {"n2 set load 7", "n2 has load 7"},
      {"n2 set load 7\nn2 unset load", "n2 has load -"},
      {"n2 set load 7\nn2 evict", "n2 has load -"},
      {"n1 stretch 20000\nn1 send job abc\nwait", "n1 sends job 20000 cab"},
      {"n1 stretch 4000000000\nn1 event file abc\nwait", "n1 says file 40000 bca"},
      {"n1 stretch 600\nn1 agree file abc\nwait", "quorum says file 600 abc"},
      {"n1 stretch 600\nn1 stretch 0\nn1 event file abc", "n1 says file 3 abc"},
  };
  for (const auto& one : kCases) {
    CAPTURE(std::string(one.first));
    const Lines lines = heard_of(one.first, setup);
    CHECK(has_once(lines, one.second));
    CHECK(heard_of(one.first, setup) == lines);
  }
  std::size_t answer_size = 0;
  heard_of("n0 stretch 5000\nn0 answer dump x", setup, [&](Node& node) {
    node.send("n1", "hello", "");
    answer_size =
        node.query("dump", "", {.names = {"n0"}, .large_answers = true}).answers.at(0).payload.value_or("").size();
  });
  CHECK(answer_size == 5000);

  const fuzz::Setup small{.messages = {"job"}};
  const std::string too_long(513, 'x');
  CHECK(heard_of("n1 send job " + too_long + "\nn1 event e " + too_long + "\nwait", small) == heard_of("wait", small));
}

TEST_CASE("fuzzed cluster: the program hears nothing that a real node would keep from it") {
  const fuzz::Setup setup{.quorum_events = {"deploy"}, .refused_events = {"debug*"}};
  const std::string script =
      "n1 event deploy v1\nn1 query debug.heap\nn1 event quorumor.x\nn1 event a*b\n"
      "n1 tag port \\x00\nn3 event early\nn1 event long " +
      std::string(513, 'x');
  CHECK(heard_of(script, setup) == heard_of("", setup));
  CHECK(has_once(heard_of("n1 agree deploy v1", setup), "quorum says deploy v1"));
}

TEST_CASE("fuzzed cluster: the program reads tags, and gets the answers of the script") {
  std::map<std::string, std::string> said;
  std::vector<MemberInfo> members;
  Lines missing;
  heard_of("n0 answer load 0.5\nn1 fail load no\nn1 tag a 1\nn1 tag b 2\nn1 untag a\nn2 crash", {}, [&](Node& node) {
    const Answers answers = node.query("load", "", {.timeout = 1s});
    said.clear();
    for (const Answer& a : answers.answers) said[a.member] = a.payload.value_or("-") + (a.failed ? "!" : "");
    missing = answers.missing;
    members = node.members();
  });
  CHECK(said == decltype(said){{"n0", "0.5"}, {"n1", "no!"}, {"self", "mine"}});
  CHECK(missing == Lines{"n2"});
  const auto n1 = std::find_if(members.begin(), members.end(), [](const MemberInfo& m) { return m.name == "n1"; });
  REQUIRE(n1 != members.end());
  CHECK(n1->tags == decltype(said){{"b", "2"}});
}

TEST_CASE("fuzzed cluster: the node refuses what a real node refuses, leaves, and is silent once it is closed") {
  const Lines lines = heard_of("wait\nn1 event late", {.quorum_events = {"deploy"}}, [](Node& node) {
    CHECK_THROWS_AS(node.broadcast("deploy", ""), Error);
    CHECK_THROWS_AS(node.broadcast("big", std::string(limits::kLargePayload + 1, 'x')), Error);
    CHECK_THROWS_AS(node.set_tags({{"a b", ""}}), Error);
    CHECK_THROWS_AS(node.join({"[nowhere"}), Error);
    node.set_tags({{"role", "web"}});
    node.broadcast("hello", "all");
    node.renew();
    CHECK(node.leave(std::chrono::milliseconds::max()));
    node.close();
    CHECK_THROWS_AS(node.query("load", ""), Error);
    CHECK(node.members().front().tags.at("role") == "web");
    CHECK(node.stats().at("events_sent") == 1);
  });
  CHECK(has_once(lines, "self says hello all"));
  CHECK_FALSE(has_once(lines, "n1 says late "));
}

TEST_CASE("fuzzed cluster: a callback's events leave after it has returned, so its own burst does not make it throw") {
  std::size_t echoes = 0;
  fuzz::run_cluster("n1 event go", {}, [&](Node& node) {
    const auto on_event = [&](const UserEvent& event) {
      if (event.name == "echo") ++echoes;
      for (int i = 0; i < 60 && event.name == "go"; ++i) node.broadcast("echo", "");
    };
    return fuzz::Program{{.on_event = on_event}};
  });
  CHECK(echoes == 60);  // ten more than a node's burst
}

TEST_CASE("fuzzed cluster: what a callback throws is a finding") {
  const auto start = [](Node& node) {
    return fuzz::Program{{.on_event = [&node](const UserEvent&) { node.query("load", ""); }}};
  };
  CHECK_THROWS_AS(fuzz::run_cluster("n1 event x", {}, start), Error);
}

TEST_CASE("fuzzed cluster: a line that is no step is named, and left out") {
  for (const char* line : {"n4 crash", "n1 chrash", "n1 event", "n1 crash now", "crash", "n/ crash", "n1 stretch",
                           "n1 stretch -1", "n1 stretch 1k", "n1 unset a b"}) {
    const fuzz::Steps steps = fuzz::read_steps(std::string("wait\n") + line);
    CHECK(steps.all.size() == 1);
    CHECK(steps.problem.starts_with(std::string("line 2 of a script, `") + line));
  }
}

TEST_CASE("fuzzed cluster: mutations stay scripts, fit, and come to every step under the program's names") {
  fuzz::Setup setup{{"deploy"}, {"load"}, {"port"}};
  std::set<std::string> all_names{"", "deploy", "load", "port", "unexpected"};
  unsigned all_verbs = fuzz::Step::kBasicVerbs;
  SUBCASE("events, queries and tags") {}
  SUBCASE("also messages and state") {
    setup.messages = {"job"};
    setup.state_keys = {"zone"};
    all_names.insert({"job", "zone"});
    all_verbs = fuzz::Step::kVerbs;
  }
  const fuzz::MutateBytes append = [](std::uint8_t* bytes, std::size_t size, std::size_t most) {
    if (size < most) bytes[size] = static_cast<std::uint8_t>("\n\\x41 \r\xff"[size % 8]);
    return std::min(size + 1, most);
  };
  std::vector<std::uint8_t> buffer(300);
  std::size_t size = 0;
  std::set<fuzz::Step::Verb> verbs;
  std::set<std::string> names;
  for (unsigned seed = 0; seed < 2000; ++seed) {
    const std::string before(fuzz::text_of(buffer.data(), size));
    size = seed % 50 == 0 ? fuzz::cross_scripts(before, before, buffer.data(), buffer.size(), seed)
                          : fuzz::mutate_script(buffer.data(), size, buffer.size(), seed, setup, append);
    REQUIRE(size <= buffer.size());
    const std::string script(fuzz::text_of(buffer.data(), size));
    const fuzz::Steps steps = fuzz::read_steps(script);
    REQUIRE(fuzz::write_steps(steps.all) == script);
    for (const fuzz::Step& step : steps.all) verbs.insert(step.verb), names.insert(step.name);
  }
  CHECK(verbs.size() == all_verbs);
  CHECK(names == all_names);
}
