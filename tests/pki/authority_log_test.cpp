// What an authority remembers of its own doings.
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

TEST_CASE("authority log: old lines move to the archive, and only the oldest are ever dropped") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const auto filler = [](const std::string& name, std::size_t size) {
    return with_log_lines({}, {plain_line(name.c_str(), WallTime{}, std::string(size, 'x'))});
  };
  spill(authority.path() / "log", filler("first", kAuthorityLogMax / 2) + filler("second", kAuthorityLogMax / 2 - 300));
  fs::permissions(authority.path() / "log", fs::perms::owner_read | fs::perms::owner_write);
  REQUIRE(f.admit(authority, "n1").has_value());
  CHECK(fs::file_size(authority.path() / "log") < kAuthorityLogMax / 2 + 1000);
  const Words all = {"first ", "second ", "admitted n1"};
  CHECK(told(authority) == all);
  const auto restored = AuthorityDirectory::restore(f.folder / "b", authority.backup().value().view(), "F", f.now);
  CHECK(told(restored.value()) == Words{"first ", "second ", "admitted n1", "restored "});

  const std::string cut = with_log_lines(std::string(kAuthorityHistoryMax, 'x') + "\n", {plain_line("last", f.now)});
  const auto lines = parse_authority_log(cut, Ledger(ClusterId{}), "F").value();
  REQUIRE(lines.size() == 2);
  CHECK(field_of(lines[0], "did") == "truncated");
}

TEST_CASE("authority log: nothing is handed over without its line") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  fs::create_directory(authority.path() / "log");
  check_message(message_of(f.admit(authority, "n1")), {"log"});
  CHECK(authority.ledger().value().entries().empty());
}

TEST_CASE("authority log: a learnt credential has its own time, and precedes its revocation") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const SigningKey key = authority.key(std::nullopt).value();
  const auto restored =
      AuthorityDirectory::restore(f.folder / "b", authority.backup().value().view(), "F", f.now).value();
  const SignedCredential issued = f.admit(authority, "n1").value().credential;
  NodeEvidence node;
  node.revocations = {authority.revoke(issued.credential.id, "stolen", key, f.now).value().rumor()};
  REQUIRE(restored.learn(node, f.now + std::chrono::hours{1}).has_value());
  node.credentials = {join_record(issued.content, issued.signature)};
  for (int i = 0; i < 2; ++i) REQUIRE(restored.learn(node, f.now + std::chrono::hours{2}).has_value());
  CHECK(told(restored) == Words{"restored ", "issued n1", "revoked n1: stolen"});
  const AuthorityLine line = restored.log().value()[1];
  CHECK(field_of(line, "at") == to_text(f.now));
  CHECK(field_of(line, "learnt_at") == to_text(f.now + std::chrono::hours{2}));
  CHECK(field_of(line, "doubt") == kDoubtUnknown);
}

TEST_CASE("authority log: a line of release 0.6 about a learnt credential gets its real time") {
  const std::string text =
      R"({"at":"2027-01-15T10:00:00Z","did":"admitted","name":"n1","id":"01","serial":"1800000000","until":"","reason":""})";
  const AuthorityLine line = parse_authority_log(text, Ledger(ClusterId{}), "F").value().at(0);
  CHECK(field_of(line, "at") == "2027-01-15T08:00:00Z");
  CHECK(field_of(line, "source") == "learnt");
}

TEST_CASE("authority log: a standby keeps what only its ledger had") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  const Admission first = f.ask("n1");
  REQUIRE(authority.admit(first, authority.key(std::nullopt).value(), f.now, f.rng).has_value());
  const AuthorityDirectory standby = f.endorse(authority, "s");
  f.now += std::chrono::hours{1};
  REQUIRE(standby.admit(first, standby.key(std::nullopt).value(), f.now, f.rng).has_value());
  CHECK(told(standby) == Words{"issued n1", "renewed n1"});
}
