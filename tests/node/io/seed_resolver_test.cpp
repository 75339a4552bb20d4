#include "node/io/dns/seed_resolver.h"

#include "helpers.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <map>

using namespace quorumor;
using test::run_until;

namespace {

const Endpoint kFirst = Endpoint::v4(192, 0, 2, 1, 7);
const Endpoint kSecond = Endpoint::v4(192, 0, 2, 2, 7);

struct Resolving {
  using Ends = std::vector<Endpoint>;
  boost::asio::io_context loop{1};
  Ends found, all;
  std::vector<std::string> notes;
  std::map<std::string, int> asked;
  std::function<SeedResolver::Answer(const HostPort&)>
      answer;  // at once; a name that begins with "slow" never gets one
  std::shared_ptr<SeedResolver> resolver;

  explicit Resolving(std::function<SeedResolver::Answer(const HostPort&)> answers) : answer(std::move(answers)) {
    resolver = std::make_shared<SeedResolver>(
        loop,
        [this](const Ends& news, const Ends& now) {
          found.insert(found.end(), news.begin(), news.end());
          all = now;
        },
        [this](const std::string& line) { notes.push_back(line); },
        [this](const HostPort& name, std::function<void(const SeedResolver::Answer&)> then) {
          ++asked[name.host];
          if (name.host.starts_with("slow")) return;
          boost::asio::post(loop, [this, name, then = std::move(then)] { then(answer(name)); });
        },
        SeedResolver::Times{20ms, 20ms});
  }
  ~Resolving() { resolver->close(); }
};

SeedResolver::Answer give(std::initializer_list<Endpoint> endpoints) { return std::vector<Endpoint>(endpoints); }

}  // namespace

TEST_CASE("a name that does not resolve is noted with the reason and asked again until it does") {
  int failures = 3;
  Resolving r([&](const HostPort& name) -> SeedResolver::Answer {
    if (failures-- > 0) return fail("cannot resolve '" + name.host + "': nothing there");
    return give({kFirst});
  });
  r.resolver->add({"seed.example", 7});
  CHECK(r.found.empty());  // never from within add
  REQUIRE(run_until(r.loop, [&] { return !r.found.empty(); }));
  CHECK(r.found == std::vector<Endpoint>{kFirst});
  CHECK(r.notes.size() == 3);
  test::check_message(r.notes.at(0), {"seed.example", "nothing there", "asking again"});
}

TEST_CASE("a name is asked for ever, and only what it did not resolve to before is given") {
  Resolving::Ends now{kFirst, kFirst};
  Resolving r([&](const HostPort&) { return SeedResolver::Answer{now}; });
  r.resolver->add({"seed.example", 7});
  REQUIRE(run_until(r.loop, [&] { return r.asked["seed.example"] >= 3; }));
  CHECK(r.found == Resolving::Ends{kFirst, kFirst});
  now = {kSecond};
  REQUIRE(run_until(r.loop, [&] { return r.found.size() == 3; }));
  CHECK(r.found.back() == kSecond);
  now = {kFirst};  // and back
  REQUIRE(run_until(r.loop, [&] { return r.found.size() == 4; }));
  const int asked = r.asked["seed.example"];
  CHECK(run_until(r.loop, [&] { return r.asked["seed.example"] > asked + 3; }));
}

TEST_CASE("names that nobody answers delay no other") {
  Resolving r([](const HostPort&) { return give({kFirst}); });
  for (const char* name : {"slow-1", "slow-2", "slow-3", "good"}) r.resolver->add({name, 7});
  CHECK(run_until(r.loop, [&] { return r.found.size() == 1; }));
  CHECK(r.asked["slow-1"] == 1);  // one question at a time for each
}

TEST_CASE("a known name that is given again is asked at once, and all of its addresses are given") {
  Resolving r([](const HostPort&) { return give({kFirst}); });
  r.resolver->add({"seed.example", 7});
  REQUIRE(run_until(r.loop, [&] { return r.found.size() == 1; }));
  r.resolver->add({"seed.example", 7});
  REQUIRE(run_until(r.loop, [&] { return r.found.size() == 2; }));
  CHECK(r.found.back() == kFirst);
}

TEST_CASE("addresses that nobody can have are not given") {
  Resolving r([](const HostPort&) { return give({Endpoint::v4(224, 0, 0, 1, 7), kFirst}); });
  r.resolver->add({"seed.example", 7});
  REQUIRE(run_until(r.loop, [&] { return !r.found.empty(); }));
  CHECK(r.found == Resolving::Ends{kFirst});
}

TEST_CASE("names are bounded, and so is what one resolves to") {
  Resolving::Ends many;
  for (unsigned i = 0; i < 300; ++i) {
    many.push_back(Endpoint::v4(10, 0, static_cast<std::uint8_t>(i / 250), static_cast<std::uint8_t>(1 + i % 250), 7));
  }
  Resolving r([&](const HostPort&) { return SeedResolver::Answer{many}; });
  r.resolver->add({"seed0", 7});
  REQUIRE(run_until(r.loop, [&] { return !r.found.empty(); }));
  CHECK(r.found.size() == SeedResolver::kEndpointsMax);
  for (std::size_t i = 1; i < SeedResolver::kNamesMax; ++i) r.resolver->add({"seed" + std::to_string(i), 7});
  CHECK(r.notes.empty());
  r.resolver->add({"one.more", 7});
  REQUIRE(r.notes.size() == 1);
  test::check_message(r.notes[0], {"one.more:7", "at most 64"});
}

TEST_CASE("each name has a fair share: one with many addresses displaces no other's only one") {
  Resolving::Ends many;
  for (std::uint8_t i = 1; i <= 64; ++i) many.push_back(Endpoint::v4(10, 0, 0, i, 7));
  Resolving r(
      [&](const HostPort& name) { return SeedResolver::Answer{name.host == "one" ? Resolving::Ends{kFirst} : many}; });
  const auto has = [&](const Endpoint& e) { return std::find(r.all.begin(), r.all.end(), e) != r.all.end(); };
  r.resolver->add({"one", 7});
  r.resolver->add({"many", 7});
  REQUIRE(run_until(r.loop, [&] { return r.found.size() == 65; }));
  CHECK(r.all.size() == SeedResolver::kEndpointsMax);
  CHECK(has(kFirst));
  const Endpoint changed = many[5] = Endpoint::v4(10, 0, 1, 1, 7);
  REQUIRE(run_until(r.loop, [&] { return r.found.size() == 66; }));
  CHECK(has(kFirst));
  CHECK(has(changed));
}
