// What `quorumor check` finds: nothing in a node that is well, and each fault by its own line.
#include "cli/agent/check_view.h"
#include "services/keys/keymaster/keys_json.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

#include <functional>

using namespace quorumor;
namespace json = boost::json;

namespace {

struct Told {
  json::object status =
      json::parse(R"({"joined": true, "health": 0, "counts": {"alive": 5, "suspect": 0, "unreachable": 0},
    "observers": {"k": 2, "m": 3, "tolerated": 1, "quorum": true}, "credential": {"days_left": 90, "not_after": "2027-03-01T00:00:00.000Z"},
    "disk": {"failing": false}, "clock_warning": null, "keymasters_alive": 2,
    "recent_datagrams": {"received": "1000", "lost": "0"}})")
          .as_object();
  json::object keys =
      json::parse(R"({"epochs": [{"state": "live", "age_ms": 900000000}, {"state": "newest", "age_ms": 60000}]})")
          .as_object();
  std::optional<std::uint64_t> disk_free = 5'000'000'000;
  CheckLimits limits;

  std::vector<CheckResult> findings() const {
    return find_faults(api::from_json<api::Received<api::Status>>(status), api::from_json<api::Keys>(keys), disk_free,
                       limits);
  }
  std::string faults() const {
    std::string out;
    for (const CheckResult& f : findings()) out += f.is_well ? "" : f.subject + " ";
    return out;
  }
};

}  // namespace

TEST_CASE("check: a node that is well") {
  const Told told;
  CHECK(told.faults().empty());
  const auto findings = told.findings();
  CHECK(is_all_well(findings));
  CHECK(findings_text(findings) ==
        "ok      quorum      the death quorum is 2 of 3 observers\n"
        "ok      suspects    no member is suspect or unreachable\n"
        "ok      members     this node knows enough members\n"
        "ok      health      0 (0 best, 7 worst)\n"
        "ok      address     this node answers other members' probes\n"
        "ok      epoch       the cluster's key is 1m00s old\n"
        "ok      keymasters  2 keymasters are alive\n"
        "ok      credential  valid for 90 days, until 2027-03-01T00:00:00.000Z\n"
        "ok      disk        5.0 GB free\n"
        "ok      clock       no problem with this machine's clock was seen\n"
        "ok      kernel      dropped 0 of 1000 datagrams\n");
}

TEST_CASE("check: a node that is alone") {
  Told told;
  told.status["observers"] = {{"k", 1}, {"m", 0}, {"quorum", true}};
  CHECK(told.faults().empty());
  CHECK(told.findings().front().text == "this node is alone, and needs no death quorum");
}

TEST_CASE("check: another member's expiry is a warning, and no fault") {
  Told told;
  told.status["earliest_expiry"] = {{"member", "n7"}, {"credential", {{"days_left", 14}}}};
  CHECK_FALSE(told.findings().back().is_warning);
  told.status["earliest_expiry"] = {{"member", "n7"}, {"credential", {{"days_left", 13}}}};
  CHECK(told.findings().back().is_warning);
  CHECK(told.findings().back().text.starts_with("the credential of n7 expires first, in 13 days; run"));
  CHECK(told.faults().empty());
}

TEST_CASE("check: an unsafe state that the node survives is a warning") {
  struct Case {
    const char *subject, *key, *value;
  };
  const Case cases[] = {
      {"root", "term", R"({"number": 1})"},
      {"quorum", "observers", R"({"k": 1, "m": 1, "tolerated": 1, "quorum": true})"},
      {"quorum", "observers", R"({"k": 2, "m": 3, "tolerated": 0, "quorum": true})"},
      {"keys", "foreign_chains", "1"},
      {"keys", "tls", R"({"key_exchange": "post-quantum", "classical_keys": 1})"},
      {"memory", "key_memory", R"({"bytes": 4096, "unlocked_bytes": 4096})"},
      {"conflict", "address_conflicts", R"([{"silent": "n2", "other": "n3", "address": "192.0.2.1:7947"}])"},
      {"overload", "lag", R"({"current_ms": 0, "recent_ms": 900})"},
      {"checks", "health_checks", R"([{"name": "db", "status": "passing"}, {"name": "web", "status": "failing"}])"},
  };
  for (const Case& c : cases) {
    CAPTURE(std::string(c.value));
    Told told;
    told.status[c.key] = json::parse(c.value);
    std::string warnings;
    for (const CheckResult& f : told.findings()) warnings += f.is_warning ? f.subject : "";
    CHECK(warnings == c.subject);
    CHECK(told.faults().empty());
  }
}

TEST_CASE("check: a dead member is a warning until it is replaced, also if it has lapsed") {
  const auto warns = [](const char* members) {
    const Told told;
    const auto findings =
        find_all_faults(api::from_json<api::Received<api::Status>>(told.status), api::from_json<api::Keys>(told.keys),
                        api::from_json<api::Members>(json::parse(members)), std::nullopt, told.disk_free, told.limits);
    return std::ranges::any_of(findings, [](const CheckResult& f) { return f.is_warning && f.subject == "dead"; });
  };
  CHECK(warns(R"([{"state": "dead"}])"));
  CHECK(warns(R"([{"state": "dead", "lapsed": true}])"));
  CHECK(!warns(R"([{"state": "dead", "superseded": true}, {"state": "left"}])"));
}

TEST_CASE("check: each fault has its line, and each limit its option") {
  struct Case {
    const char* faults;
    std::function<void(Told&)> change;
  };
  const auto set = [](json::object& in, const char* key, const char* value) { in[key] = json::parse(value); };
  const Case cases[] = {
      {"cluster ", [&](Told& t) { set(t.status, "joined", "false"); }},
      {"members ", [&](Told& t) { set(t.status, "census", R"({"members": 1000, "knows_enough": false})"); }},
      {"members ", [&](Told& t) { set(t.status, "holds_all_members", "false"); }},
      {"quorum ", [&](Told& t) { set(t.status, "observers", R"({"quorum": false})"); }},
      {"suspects ", [&](Told& t) { set(t.status, "counts", R"({"suspect": 1, "unreachable": 1})"); }},
      {"", [&](Told& t) { set(t.status, "counts", R"({"suspect": 1, "unreachable": 1})"), t.limits.suspects = 2; }},
      {"health ", [&](Told& t) { set(t.status, "health", "4"); }},
      {"address ", [&](Told& t) { set(t.status, "often_accused", "true"); }},
      {"keymasters ", [&](Told& t) { t.status["keymasters_alive"] = 1, t.status["rotation_problem"] = "no draws"; }},
      {"", [&](Told& t) { t.status["keymasters_alive"] = 1, t.status["rotation_problem"] = nullptr; }},
      {"epoch ", [&](Told& t) { t.keys.clear(); }},
      {"epoch ", [&](Told& t) { t.limits.epoch_age = 59s; }},
      {"", [&](Told& t) { t.limits.epoch_age = 60s; }},
      {"credential ", [&](Told& t) { set(t.status, "credential", R"({"days_left": 13})"); }},
      {"credential ", [&](Told& t) { set(t.status, "credential", R"({"days_left": -1})"); }},
      {"disk ", [&](Told& t) { set(t.status, "disk", R"({"failing": true, "last_failure": {"message": "full"}})"); }},
      {"disk ", [&](Told& t) { t.disk_free = 99'999'999; }},
      {"disk ", [&](Told& t) { t.disk_free.reset(); }},
      {"kernel ", [&](Told& t) { set(t.status, "recent_datagrams", R"({"received": "10", "lost": "10"})"); }},
      {"",
       [&](Told& t) {
         set(t.status, "driver", R"({"datagrams_lost": "1000000"})");
         set(t.status, "recent_datagrams", R"({"received": "10", "lost": "0"})");
       }},
      {"clock ", [&](Told& t) { set(t.status, "clock_warning", R"({"age_ms": 5000, "message": "ahead"})"); }},
      {"kernel ", [&](Told& t) { set(t.status, "recent_datagrams", R"({"received": "1000", "lost": "20"})"); }},
      {"", [&](Told& t) { set(t.status, "recent_datagrams", R"({"received": "1000", "lost": "9"})"); }},
  };
  for (std::size_t i = 0; i < std::size(cases); ++i) {
    CAPTURE(i);
    Told told;
    cases[i].change(told);
    CHECK(told.faults() == cases[i].faults);
  }
}

TEST_CASE("check: a firewall around this node is its fault, one between two members is not") {
  struct Case {
    const char* members;
    bool is_well;
    const char* says;
  };
  const Case cases[] = {
      {R"([])", true, "there is no other live member"},
      {R"([{"answers": "none"}])", true, "0 of 1 member"},
      {R"([{"answers": "none", "failed": true}, {"answers": "none", "state": "dead"}])", false, "only 0 of 1 member"},
      {R"([{"answers": "relay", "path": "punched", "hidden": true}])", true,
       "0 of 1 member answers this node directly, 1 by a relay or TCP"},
      {R"([{"answers": "direct", "path": "relayed"}, {"answers": "tls", "path": "tcp"}])", true,
       "0 of 2 members answer this node directly, 2 by a relay or TCP"},
      {R"([{"answers": "direct", "path": "punched"}])", true, "1 of 1 member answers this node directly"},
      {R"([{"answers": "direct"}, {"answers": "relay"}])", true, "1 of 2 members answer this node directly"},
      {R"([{"answers": "direct"}, {"answers": "tls"}, {"answers": "relay"}])", false, "only 1 of 3 members"},
      {R"([{"answers": "tls"}])", false, "only 0 of 1 member answers this node directly: open its port for UDP"}};
  for (const Case& c : cases) {
    CAPTURE(c.members);
    const json::value members = json::parse(c.members);
    const CheckResult found = find_closed_paths(api::from_json<api::Members>(members));
    CHECK(found.is_well == c.is_well);
    CHECK(found.text.rfind(c.says, 0) == 0);
  }
}

TEST_CASE("check: faults stand first, and an answer without any field is all faults rather than a crash") {
  Told told;
  told.status["health"] = 7;
  const std::string text = findings_text(told.findings());
  CHECK(text.rfind("FAILED  health      7 (0 best, 7 worst)\n", 0) == 0);
  CHECK_FALSE(is_all_well(find_faults({}, {}, std::nullopt, {})));
}

TEST_CASE("check: members of an older protocol fail with the step") {
  Told told;
  told.status["protocol"] = json::parse(R"({"min": 3, "max": 3, "members_old_protocol": 0})");
  CHECK(told.faults().empty());
  told.status["protocol"].as_object()["members_old_protocol"] = 2;
  CHECK(told.faults() == "protocol ");
  CHECK(told.findings().front().text.find("quorumor authority enable protocol-3") != std::string::npos);
}

TEST_CASE("check: views that have stopped fail with their reason") {
  Told told;
  told.status["views"] = json::parse(R"({"view": "1.4", "leader": "n1", "member": true, "in_touch": true, "voters": 3,
    "voters_reachable": 3, "quorum": 2})");
  CHECK(told.findings().back().text == "view 1.4, led by n1; 3 of 3 voters reachable, 2 needed");
  CHECK_FALSE(told.findings().back().is_warning);
  json::object& views = told.status["views"].as_object();
  views["member"] = false;
  CHECK(told.findings().back().is_warning);
  CHECK(told.faults().empty());
  views["in_touch"] = false;
  views["reason"] = "too few voters";
  CHECK(told.faults() == "views ");
  CHECK(told.findings().back().text == "too few voters");
}

TEST_CASE("check --local: only this node's credential and disk can fail") {
  Told told;
  const auto passes = [&] {
    return is_all_well(find_local_faults(api::from_json<api::Status>(told.status), told.disk_free, told.limits));
  };
  told.status["joined"] = false;
  told.status["health"] = 7;
  told.status["often_accused"] = true;
  told.status["counts"] = {{"suspect", 3}};
  told.status["recent_datagrams"] = {{"received", "100"}, {"lost", "900"}};
  told.status["clock_warning"] = {{"age_ms", 0}, {"message", "an event is dated in the future"}};
  told.limits.credential_days = 91;
  CHECK(passes());
  SUBCASE("disk") { told.disk_free = 1; }
  SUBCASE("credential") { told.status["credential"].as_object()["days_left"] = -1; }
  CHECK_FALSE(passes());
}

TEST_CASE("check: a node that lacks witnesses is not told to open its port") {
  Told told;
  told.status["often_accused"] = true;
  for (const bool is_cut_off : {false, true}) {
    told.status["newer_chain"] = {{"witnesses", 2}, {"needed", 3}, {"cut_off", is_cut_off}};
    auto findings = told.findings();
    blame_missing_key(findings);
    const std::string printed = findings_text(findings);
    CHECK(printed.starts_with("FAILED  chain") == is_cut_off);
    CHECK((printed.find("can they reach it") == std::string::npos) == is_cut_off);
  }
}

TEST_CASE("check: another member's wrong clock is a warning") {
  Told told;
  told.status["member_clock_warning"] = "the clock of n2 is 1m ahead";
  CHECK(findings_text(told.findings()).find("warning clocks      the clock of n2") != std::string::npos);
}
