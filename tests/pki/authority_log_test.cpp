// What an authority remembers of its own doings, and that nothing depends on it.
#include "pki/authority_log.h"

#include "authority_fixture.h"
#include "pki/stored_json.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

using Words = std::vector<std::string>;

Fallible<std::vector<boost::json::object>> log_of(const AuthorityDirectory& authority) {
  return read_authority_log(authority.path(), authority.ledger().value());
}

// "admitted n1", "revoked n1: stolen", ...
Words told(const AuthorityDirectory& authority) {
  Words out;
  const auto log = log_of(authority);
  REQUIRE_MESSAGE(log.has_value(), message_of(log));
  for (const auto& line : log.value()) {
    const std::string reason = text_at(line, "reason").value();
    out.push_back(text_at(line, "did").value() + " " + text_at(line, "name").value() +
                  (reason.empty() ? "" : ": " + reason));
  }
  return out;
}

}  // namespace

TEST_CASE("authority log: admissions, renewals, revocations and pardons, oldest first") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const SigningKey key = authority.key(std::nullopt).value();
  CHECK(told(authority).empty());
  const Admission first = f.ask("n1");
  Admission pardon = first;
  pardon.pardon = true;
  const auto later = [&f] { f.now += std::chrono::hours{1}; };
  REQUIRE(authority.admit(first, key, f.now, f.rng).has_value());
  later();
  REQUIRE(f.admit(authority, "n2").has_value());
  later();
  REQUIRE(authority.admit(first, key, f.now, f.rng).has_value());
  later();
  const NodeId id = authority.find_member("n1").value();
  for (int i = 0; i < 2; ++i) REQUIRE(authority.revoke(id, "stolen", key, f.now, {}).has_value());  // once is said
  later();
  REQUIRE(authority.admit(pardon, key, f.now, f.rng).has_value());
  const Words all = {"admitted n1", "admitted n2", "renewed n1", "revoked n1: stolen", "pardoned n1"};
  CHECK(told(authority) == all);
  CHECK(text_at(log_of(authority).value()[2], "at") == "2027-01-15T10:00:00Z");
  CHECK(mode_of(authority.path() / "log") == 0600);

  // Without the file there is what the ledger has: the newest of each.
  fs::remove(authority.path() / "log");
  CHECK(told(authority) == Words{"issued n2", "revoked n1: stolen", "issued n1"});
  f.now += std::chrono::hours{1};
  REQUIRE(f.admit(authority, "n3").has_value());
  CHECK(told(authority) == Words{"issued n2", "revoked n1: stolen", "issued n1", "admitted n3"});
}

TEST_CASE("authority log: a name that goes to another key") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  REQUIRE(f.admit(authority, "n1").has_value());
  REQUIRE(f.admit(authority, "n2").has_value());
  f.now += std::chrono::hours{1};
  REQUIRE(authority.reissue(f.ask("n1"), authority.key(std::nullopt).value(), f.now, f.rng).has_value());
  const Words log = told(authority);
  REQUIRE(log.size() == 4);
  CHECK(log[2].starts_with("revoked n1: replaced by "));
  CHECK(log[3] == "admitted n1");
}

TEST_CASE(
    "authority log: what was not handed over is not told; a damaged file is named, and keeps nobody from admitting") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const auto refuse = [](const Bundle&) -> Fallible<Finish> {
    return Finish([]() -> Fallible<void> { return fail("no way"); });
  };
  const SigningKey key = authority.key(std::nullopt).value();
  CHECK(!authority.admit(f.ask("n1"), key, f.now, f.rng, refuse).has_value());
  CHECK(told(authority).empty());
  REQUIRE(f.admit(authority, "n2").has_value());
  spill(authority.path() / "log", "{\"at\":\"now\"}\n");
  check_message(message_of(log_of(authority)), {"log line 1 is damaged", "move the file away"});
  CHECK(f.admit(authority, "n3").has_value());
}

TEST_CASE("authority log: the oldest lines make room") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const std::string line =
      R"({"at":"2020-01-01T00:00:00Z","did":"admitted","name":"old","id":"","serial":"1","until":"","reason":""})"
      "\n";
  std::string full;
  while (full.size() + line.size() <= kAuthorityLogMax) full += line;
  REQUIRE(f.admit(authority, "n1").has_value());
  f.now += std::chrono::hours{1};
  spill(authority.path() / "log", full);
  REQUIRE(f.admit(authority, "n2").has_value());
  const Words log = told(authority);
  CHECK(log.size() > full.size() / line.size() - 5);
  CHECK(log.size() <= full.size() / line.size() + 1);  // n1's line was in the file that is gone
  CHECK(log.back() == "admitted n2");
}
