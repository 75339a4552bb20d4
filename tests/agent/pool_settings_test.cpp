// Which pool each setting reaches, and the line for each mistake in [[pool]], [[forward]] and [[accept]].
#include "agent/pool_settings.h"

#include "agent/config_text.h"
#include "agent/federation_settings.h"
#include "agent/pool_list.h"
#include "agent/reload.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

const std::string kTwoPools = "[[pool]]\nname = 'lan'\n[[pool]]\nname = 'wan'\ndir = 'w'\nbind = '0.0.0.0:7948'\n";
const std::string kAcceptDc2 =
    "[[accept]]\nname = 'dc2'\nlabel = 'prod/dc2'\nauthority = '" + std::string(64, 'a') + "'\n";

Result<EffectiveSettings, Problems> with_pools(const std::string& text, const std::vector<GivenSetting>& flags = {}) {
  return resolve_settings(parse_config(text, "f").value(), flags);
}

}  // namespace

TEST_CASE("pools: addresses reach the first pool, other settings all, and a pool's own win") {
  const auto all = with_pools("dir = 'l'\njoin = 'seed'\nview_max = 50\ntags.rack = '7'\n" + kTwoPools +
                                  "preset = 'wan'\n[pool.tags]\nrack = '8'\n[pool.events]\nquorum = 'deploy'\n"
                                  "[[handler]]\non = '*'\ncommand = 'first'\n"
                                  "[[handler]]\non = '*'\ncommand = 'second'\npool = ' WAN'\n",
                              {given_by_flag("", "advertise", {TomlValue::Kind::text, "192.0.2.1", false, {}})});
  REQUIRE(all.has_value());
  REQUIRE(all.value().settings.pools.size() == 2);
  const AgentSettings &lan = all.value().settings.pools[0], &wan = all.value().settings.pools[1];
  CHECK(lan.dir == "l");
  CHECK(lan.join.size() == 1);
  CHECK(lan.advertise == "192.0.2.1:7947");
  CHECK(wan.join.empty());
  CHECK(wan.advertise.empty());
  CHECK(lan.config.probe_interval == Config::lan().probe_interval);
  CHECK(wan.config.probe_interval == Config::wan().probe_interval);
  CHECK(wan.config.view_max == 50);
  CHECK(lan.tags == Tags{{"rack", "7"}});
  CHECK(wan.tags == Tags{{"rack", "8"}});
  CHECK(lan.quorum_events.empty());
  CHECK(wan.quorum_events.size() == 1);
  for (const AgentSettings* pool : {&lan, &wan}) {
    REQUIRE(pool->handlers.size() == 1);
    CHECK(pool->handlers[0].command[0] == (pool == &lan ? "first" : "second"));
  }
}

TEST_CASE("pools: what is shown reads back to the same settings") {
  const auto first = with_pools(kTwoPools + "preset = 'wan'\ntags.a = 'b'\n" + kAcceptDc2 +
                                "liars = 2\n[[forward]]\nfrom = 'lan'\nto = 'wan'\nevents = 'ops.*'\n");
  REQUIRE(first.has_value());
  const auto second = with_pools(effective_text(first.value()));
  REQUIRE(second.has_value());
  for (std::size_t i = 0; i < 2; ++i) {
    const Reload changes = compare_settings(first.value().settings.pools.at(i), second.value().settings.pools.at(i));
    CHECK(changes.deferred.empty());
    CHECK_FALSE(changes.has_new_tags);
  }
  CHECK(second.value().settings.forwards == std::vector<ForwardRule>{{"lan", "wan", {"ops.*"}, {}}});
  CHECK(second.value().settings.accepted.at(0).liars == 2);
}

TEST_CASE("pools: a root is read as people paste it, belongs to one pool, and reads back") {
  const std::string plain = "ab" + std::string(60, '0') + "cd";
  const auto first = with_pools("root = ' 0xAB:" + std::string(60, '0') + " CD'\n" + kTwoPools + kAcceptDc2 +
                                "liars = 2\nroot = 'AB-" + plain.substr(2) + "'\n");
  REQUIRE(first.has_value());
  const auto second = with_pools(effective_text(first.value()));
  REQUIRE(second.has_value());
  const AgentSettings& settings = second.value().settings;
  CHECK(settings.pools.at(0).root == plain);
  CHECK(settings.pools.at(1).root.empty());
  CHECK(settings.accepted.at(0).root == array_from_hex<32>(plain));
}

TEST_CASE("pools: a gateway is warned of an accepted pool without a root, if another has one") {
  const std::string forward = "[[forward]]\nfrom = 'wan'\nto = 'lan'\n";
  const std::string root = "root = '" + std::string(64, 'c') + "'\n";
  const std::string dc2 = kAcceptDc2 + "liars = 1\n";
  const std::string dc3 =
      "[[accept]]\nname = 'dc3'\nlabel = 'dc3'\nliars = 1\nauthority = '" + std::string(64, 'b') + "'\n";
  const auto warnings = [](const std::string& tables) {
    return missing_root_warnings(with_pools(kTwoPools + tables).value().settings);
  };
  const auto lines = warnings(forward + dc2 + dc3 + root);
  REQUIRE(lines.size() == 1);
  CHECK(lines.front().find("'dc2' has no root") != std::string::npos);
  CHECK(warnings(dc2 + dc3 + root).empty());
  CHECK(warnings(forward + dc2 + dc3).empty());
  CHECK(warnings(forward + dc2 + root + dc3 + root).empty());
}

TEST_CASE("pools: each mistake gives one line") {
  std::string nine;
  for (int i = 1; i <= 9; ++i) nine += "[[pool]]\nname = 'p" + std::to_string(i) + "'\n";
  const std::pair<std::string, const char*> cases[] = {
      {"[pool]\nname = 'a'", "f:2:1: [[pool]] is an array of tables; write it with two brackets"},
      {"[[pool]]\n", "f:1:1: this pool lacks a name"},
      {"[[pool]]\nname = 'a b'\n[[handler]]\non = '*'\ncommand = 'x'\npool = 'ab'", "f:2:8: pool.name: takes 1 to 64"},
      {"[[pool]]\nname = 'a'\n[[pool]]\nname = 'A'", "f:4:8: pool.name: there is a pool 'a' already"},
      {nine, "f:18:1: too many pools; an agent has 8 at most"},
      {"preset = 'x'\n" + kTwoPools, "f:1:10: preset: 'x' is not"},
      {kTwoPools + "log = 'json'", "f:7:1: 'log' applies to all pools"},
      {kTwoPools + "bnd = 'x'", "f:7:1: unknown key 'bnd'; did you mean 'bind'?"},
      {kTwoPools + "[[pool.handler]]\non = '*'", "write [[handler]], and name its pool there"},
      {"dir = 'l'\n[[pool]]\nname = 'wan'\ndir = 'w'", "f:4:1: 'dir' of the first pool is set on line 1 already"},
      {"dir = './w/'\n" + kTwoPools, "f:5:1: pool 'wan' has the dir of pool 'lan'"},
      {"bind = '192.0.2.1:7948'\n" + kTwoPools, "pool 'wan' listens on 0.0.0.0:7948, as pool 'lan' does"},
      {kTwoPools + "[[pool]]\nname = 'c'\nbind = '0.0.0.0:1'", "pool 'c' lacks dir"},
      {kTwoPools + "[[forward]]\nfrom = 'lan'\nto = 'wna'",
       "f:9:6: forward.to: there is no pool 'wna'; the pools are lan, wan"},
      {kTwoPools + "[[forward]]\nfrom = 'lan'\nto = 'lan'", "both name the pool 'lan'"},
      {kTwoPools + "[[forward]]\nfrom = 'lan'\ntoo = 'wan'", "unknown key 'forward.too'"},
      {kTwoPools + "[[forward]]\nfrom = 'lan'\nto = 'wan'\nevents = 'a b'", "f:10:10: forward.events: "},
      {"[[handler]]\non = '*'\ncommand = 'x'\npool = 'wan'", "the agent's file has no [[pool]]"},
      {kAcceptDc2, "f:2:1: this [[accept]] lacks liars"},
      {kAcceptDc2 + "liars = 1\nroot = 'abcd'", "accept.root: takes a root's fingerprint of 64"},
      {kTwoPools + "root = 'abcd'", "'abcd' is not a root's fingerprint of 64"},
      {kAcceptDc2 + "liars = '1'", "accept.liars: takes a whole number from 0 to 10000, without quotes"},
      {kAcceptDc2 + "liars = 1\n" + kAcceptDc2 + "liars = 1", "repeats the name 'dc2'"},
      {"[[accept]]\nname = 'a'\nlabel = 'b'\nliars = 0\nauthority = 'abcd'", "64 hexadecimal digits"},
      {"[bootstrap]\nvoters = true", "f:2: bootstrap.voters: needs views = true"},
  };
  for (const auto& one : cases) {
    CAPTURE(one.first);
    const auto resolved = with_pools(one.first);
    const Problems lines = resolved ? Problems{""} : resolved.error();
    CAPTURE(lines.back());
    CHECK(lines.size() == 1);
    CHECK(lines.front().find(one.second) != std::string::npos);
  }
}

TEST_CASE("pools: a list of directories is read whole or not at all") {
  const auto pools = decode_pool_list("quorumor pools 1\nlan .\nwan ../my wan\n");
  REQUIRE(pools.size() == 2);
  CHECK(pools[1].name == "wan");
  CHECK(pools[1].directory == "../my wan");
  for (const char* rest : {"wan ../w", "wan\n", "wan \n", "W ../w\n"}) {
    CHECK(decode_pool_list(std::string("quorumor pools 1\nlan .\n") + rest).empty());
  }
}
