// Serf's member events, derived from a member table that the tests change by hand and at random.
#include "agent/handlers/member_roster.h"

#include "samples.h"

#include <doctest/doctest.h>

#include <random>
#include <set>

using namespace quorumor;
using Kind = Event::Kind;

namespace {

struct Row {
  std::string name;
  std::uint64_t generation = 1;
  MemberState state = MemberState::alive;
  bool met = true, failed = false, self = false;
  std::vector<Endpoint> endpoints = {};
  ByteVector metadata = {};
  std::optional<Duration> heard = {};
  bool superseded = false;
  std::optional<Endpoint> proven = {};

  void move_to(std::uint8_t host) { endpoints = {Endpoint::v4(192, 0, 2, host, 7947)}; }
  void set_role(const std::string& role) { metadata = encode_tags({{"role", role}}).value(); }
  bool is_up() const { return met && !failed && state != MemberState::left && state != MemberState::evicted; }
};

struct RosterLab {
  std::map<std::uint8_t, Row> rows;  // by id
  MemberRoster roster;

  Row& add(std::uint8_t id, const std::string& name, std::uint8_t host) {
    Row& row = rows[id] = {name, id};
    row.move_to(host);
    return row;
  }
  std::vector<MemberRoster::Change> update() {
    return roster.update([this](const MemberRoster::Visit& visit) {
      for (const auto& [id, row] : rows) {
        MemberView view;
        view.id[0] = std::byte{id};
        view.name = row.name;
        view.state = row.state;
        view.at.generation = Generation{row.generation};
        view.endpoints = row.endpoints.empty() ? nullptr : &row.endpoints;
        view.metadata = row.metadata;
        view.met = row.met;
        view.failed = row.failed;
        view.self = row.self;
        view.heard = row.heard;
        view.superseded = row.superseded;
        view.proven = row.proven;
        visit(view);
      }
    });
  }
  // "join a 192.0.2.1; leave b 192.0.2.2"
  std::string changes() {
    std::string out;
    for (const auto& change : update()) {
      const std::string word(serf_word(member_news(change.kind, "")));
      out += (out.empty() ? "" : "; ") + word.substr(word.find('-') + 1) + " " + change.member.name + " " +
             change.member.address;
    }
    return out;
  }
};

}  // namespace

TEST_CASE("roster: a member gets the address at which it answers, and keeps it while it claims it") {
  RosterLab lab;
  Row& a = lab.add(1, "a", 1);
  CHECK(lab.changes() == "join a 192.0.2.1");
  a.endpoints.push_back(Endpoint::v4(192, 0, 2, 2, 7947));
  a.proven = Endpoint::v4(198, 51, 100, 1, 7947);  // a router's, which the member does not claim
  CHECK(lab.changes().empty());
  a.proven = a.endpoints[1];
  CHECK(lab.changes() == "leave a 192.0.2.1; join a 192.0.2.2");
  a.proven = a.endpoints[0];
  CHECK(lab.changes().empty());
  a.endpoints.pop_back();
  CHECK(lab.changes() == "leave a 192.0.2.2; join a 192.0.2.1");
}

TEST_CASE("roster: suspicions, restarts and a later death change nothing") {
  RosterLab lab;
  Row& a = lab.add(1, "a", 1);
  CHECK(lab.changes() == "join a 192.0.2.1");
  for (const MemberState state :
       {MemberState::suspect, MemberState::alive, MemberState::unreachable, MemberState::alive}) {
    a.state = state;
    ++a.generation;
    CHECK(lab.changes() == "");
  }
  a.set_role("web");
  CHECK(lab.changes() == "update a 192.0.2.1");
  a.failed = true;
  CHECK(lab.changes() == "failed a 192.0.2.1");
  a.state = MemberState::dead;
  a.set_role("db");
  CHECK(lab.changes() == "");
  a.state = MemberState::alive;
  a.failed = false;
  CHECK(lab.changes() == "join a 192.0.2.1");
  a.state = MemberState::evicted;
  CHECK(lab.changes() == "leave a 192.0.2.1");
  lab.rows.clear();
  CHECK(lab.changes() == "reap a 192.0.2.1");
  CHECK(lab.changes() == "");
}

TEST_CASE("roster: a member joins when it is met and has an address, and one that never joined has no events") {
  RosterLab lab;
  Row& a = lab.add(1, "a", 1);
  Row& b = lab.add(2, "b", 2);
  a.met = b.met = false;
  CHECK(lab.changes() == "");
  CHECK(lab.roster.expects_join());
  b.state = MemberState::dead;
  b.failed = a.met = true;
  a.endpoints.clear();
  CHECK(lab.changes() == "");
  CHECK(lab.roster.expects_join());
  a.move_to(1);
  lab.rows.erase(2);
  CHECK(lab.changes() == "join a 192.0.2.1");
  CHECK_FALSE(lab.roster.expects_join());
}

TEST_CASE("roster: a replaced process does not join again unless it was heard after its successor") {
  RosterLab lab;
  Row& crashed = lab.add(1, "a", 1);
  CHECK(lab.changes() == "join a 192.0.2.1");
  Row& successor = lab.add(2, "a", 2);
  CHECK(lab.changes() == "leave a 192.0.2.1; join a 192.0.2.2");
  crashed.heard = 3s;
  successor.heard = 1s;
  successor.state = MemberState::left;
  CHECK(lab.changes() == "leave a 192.0.2.2");
  crashed.heard = 0s;
  CHECK(lab.changes() == "join a 192.0.2.1");
}

TEST_CASE("roster: a superseded member does not stand for its name, even if it is newer and up") {
  RosterLab lab;
  Row& holder = lab.add(1, "a", 1);
  CHECK(lab.changes() == "join a 192.0.2.1");
  Row& rival = lab.add(2, "a", 2);
  rival.superseded = true;
  CHECK(lab.changes() == "");
  CHECK_FALSE(lab.roster.expects_join());
  holder.heard = 3s;
  rival.heard = 1s;
  rival.state = MemberState::left;
  CHECK(lab.changes() == "");
  rival.state = MemberState::alive;
  holder.failed = true;
  CHECK(lab.changes() == "failed a 192.0.2.1");
  std::swap(holder.superseded, rival.superseded);
  CHECK(lab.changes() == "join a 192.0.2.2");
  holder.failed = false;
  std::swap(holder.superseded, rival.superseded);
  CHECK(lab.changes() == "leave a 192.0.2.2; join a 192.0.2.1");
  lab.rows.erase(2);
  CHECK(lab.changes() == "");
}

TEST_CASE("roster: a name is up while any of its ids is, and a new address is a leave and a join") {
  RosterLab lab;
  lab.add(1, "a", 1);
  CHECK(lab.changes() == "join a 192.0.2.1");
  lab.add(2, "a", 1);
  CHECK(lab.changes() == "");
  lab.rows[1].failed = true;
  CHECK(lab.changes() == "");
  lab.rows.erase(1);
  CHECK(lab.changes() == "");
  lab.add(3, "a", 9);
  CHECK(lab.changes() == "leave a 192.0.2.1; join a 192.0.2.9");
  lab.rows[2].failed = true;
  lab.rows[3].state = MemberState::left;
  CHECK(lab.changes() == "leave a 192.0.2.9");
}

TEST_CASE("roster: a departure precedes the join of the member that takes its address") {
  RosterLab lab;
  lab.add(1, "old", 1);
  lab.changes();
  lab.rows[1].state = MemberState::left;
  lab.add(2, "new", 1);
  CHECK(lab.changes() == "leave old 192.0.2.1; join new 192.0.2.1");
}

TEST_CASE("roster: a member that is forgotten between two updates still gets its departure") {
  RosterLab lab;
  lab.add(1, "a", 1);
  lab.add(2, "b", 2);
  lab.changes();
  lab.roster.on_notice(member_news(Kind::member_left, "a", 1));
  lab.rows.clear();
  CHECK(lab.changes() == "failed b 192.0.2.2; leave a 192.0.2.1; reap a 192.0.2.1; reap b 192.0.2.2");
}

TEST_CASE("roster: this node is up from its join until its leave is complete") {
  RosterLab lab;
  lab.add(1, "me", 1).self = true;
  CHECK(lab.changes() == "");
  lab.roster.on_notice(member_news(Kind::joined, "me"));
  CHECK(lab.changes() == "join me 192.0.2.1");
  lab.roster.on_notice(member_news(Kind::left, "me"));
  CHECK(lab.changes() == "leave me 192.0.2.1");
}

TEST_CASE("roster: this node's join precedes all other joins") {
  RosterLab lab;
  lab.add(1, "a", 1);
  lab.add(2, "me", 2).self = true;
  lab.add(3, "z", 3);
  SUBCASE("when they come in one update") { lab.roster.on_notice(member_news(Kind::joined, "me")); }
  SUBCASE("when it meets members before its first sync ends") {}
  CHECK(lab.changes() == "join me 192.0.2.2; join a 192.0.2.1; join z 192.0.2.3");
  lab.roster.on_notice(member_news(Kind::joined, "me"));
  CHECK(lab.changes() == "");
}

TEST_CASE("roster: after any history, each name's events are in sequence and a load balancer has the live members") {
  const std::set<std::pair<Kind, Kind>> allowed{
      {Kind::member_forgotten, Kind::member_alive}, {Kind::member_alive, Kind::member_updated},
      {Kind::member_alive, Kind::member_failed},    {Kind::member_alive, Kind::member_left},
      {Kind::member_updated, Kind::member_updated}, {Kind::member_updated, Kind::member_failed},
      {Kind::member_updated, Kind::member_left},    {Kind::member_failed, Kind::member_alive},
      {Kind::member_left, Kind::member_alive},      {Kind::member_failed, Kind::member_forgotten},
      {Kind::member_left, Kind::member_forgotten}};
  std::set<std::pair<Kind, Kind>> seen;
  std::mt19937 random(1);
  const auto below = [&random](unsigned n) { return static_cast<std::uint8_t>(random() % n); };
  RosterLab lab;
  std::map<std::string, Kind> last;
  std::map<std::string, std::string> backends;
  for (int step = 0; step < 20'000; ++step) {
    const std::uint8_t id = below(6);
    Row& row = lab.rows.contains(id) ? lab.rows[id] : lab.add(id, "n" + std::to_string(id % 3), 1);
    switch (below(7)) {
      case 0: row.failed = !row.failed; break;
      case 1: row.met = !row.met; break;
      case 2: row.state = below(2) == 0 ? MemberState::left : MemberState::suspect; break;
      case 3: row.move_to(below(3)); break;
      case 4: row.set_role(std::to_string(below(3))); break;
      case 5: lab.rows.erase(id); break;
      default: break;
    }
    if (below(3) != 0) continue;
    for (const auto& change : lab.update()) {
      Kind& before = last.try_emplace(change.member.name, Kind::member_forgotten).first->second;
      seen.emplace(std::exchange(before, change.kind), change.kind);
      if (change.kind == Kind::member_alive) backends[change.member.name] = change.member.address;
      if (change.kind == Kind::member_failed || change.kind == Kind::member_left) backends.erase(change.member.name);
    }
    std::map<std::string, std::string> live;  // a greater id has a greater generation
    for (const auto& [_, one] : lab.rows) {
      if (one.is_up()) live[one.name] = handler_address(one.endpoints.front());
    }
    REQUIRE(backends == live);
  }
  CHECK(seen == allowed);
}
