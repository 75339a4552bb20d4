// The ledger moves with what is handed over, or not at all.
#include "pki/handover.h"

#include "authority_fixture.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// What the ledger on the disk was at each step.
struct Steps {
  const AuthorityDirectory& authority;
  bool prepare_fails = false;
  bool finish_fails = false;
  std::string at_prepare{}, at_finish{};

  std::string ledger() const { return slurp(authority.path() / "ledger"); }
  template <class T>
  Handover<T> of() {
    return [this](const T&) -> Fallible<Finish> {
      at_prepare = ledger();
      if (prepare_fails) return fail("no room");
      return Finish([this]() -> Fallible<void> {
        at_finish = ledger();
        if (finish_fails) return fail("gone");
        return success();
      });
    };
  }
};

}  // namespace

TEST_CASE("admit and revoke: prepared before the ledger moves, finished after, and undone if that fails") {
  AuthorityFixture f;
  const AuthorityDirectory a = f.make("a");
  const SigningKey key = a.key(std::nullopt).value();
  const NodeId id = f.admit(a, "n1").value().credential.credential.id;
  const std::string before = slurp(a.path() / "ledger");
  const auto run = [&](Steps& steps, bool revokes) {
    if (revokes) return message_of(a.revoke(id, "x", key, f.now, steps.of<AuthorityRecord>()));
    return message_of(a.admit(f.ask("n2"), key, f.now, f.rng, steps.of<Bundle>()));
  };
  for (const bool revokes : {false, true}) {
    CAPTURE(revokes);
    Steps unprepared{a, true};
    CHECK(run(unprepared, revokes) == "no room");
    CHECK(unprepared.ledger() == before);
    Steps unfinished{a, false, true};
    CHECK(run(unfinished, revokes) == "gone");
    CHECK(unfinished.at_prepare == before);
    CHECK(unfinished.at_finish != before);  // whatever leaves the machine is known already
    CHECK(unfinished.ledger() == before);
  }
  Steps good{a};
  CHECK(run(good, true).empty());
  CHECK(good.ledger() == good.at_finish);
  // The same order again is already noted: failing to hand it over must not take it back.
  Steps again{a, false, true};
  CHECK(run(again, true) == "gone");
  CHECK(again.ledger() == good.ledger());
}

TEST_CASE("a staged file: in place when finished, nothing left when dropped, a killed one's rest replaced") {
  const TemporaryFolder folder;
  const ByteVector content = to_vector(as_bytes("new"));
  spill(folder / "f", "old");
  { CHECK(stage_file(folder / "f", content).has_value()); }
  CHECK(slurp(folder / "f") == "old");
  CHECK(files_in(folder.path()) == 1);
  spill(folder / ".f.new", "half");
  {
    const auto finish = stage_file(folder / "f", content);
    REQUIRE(finish.has_value());
    CHECK(slurp(folder / "f") == "old");
    CHECK(finish.value()().has_value());
  }
  CHECK(slurp(folder / "f") == "new");
  CHECK(files_in(folder.path()) == 1);
  check_message(message_of(stage_file(folder / "absent/f", content)),
                {"cannot write " + (folder / "absent/f").string() + ":"});
  check_message(message_of(stage_file(folder.path(), content)), {"is a directory", "name a file in it"});
}

TEST_CASE("a name for a new key: the old id is revoked in the same step, and the same command again completes it") {
  AuthorityFixture f;
  const AuthorityDirectory a = f.make("a");
  const SigningKey key = a.key(std::nullopt).value();
  Admission first = f.ask("n1");
  first.zone = "z";
  first.roles = {{"keymaster"}};
  const Credential old = a.admit(first, key, f.now, f.rng).value().credential.credential;
  const Admission anew = f.ask("n1");
  check_message(message_of(a.admit(anew, key, f.now, f.rng)), {"belongs to another key", "--replace FILE"});
  check_message(message_of(a.reissue(f.ask("n9"), key, f.now, f.rng)), {"no node has the name 'n9'"});
  check_message(message_of(a.reissue(first, key, f.now, f.rng)), {"belongs to this key already"});

  const auto done = a.reissue(anew, key, f.now, f.rng);
  REQUIRE_MESSAGE(done.has_value(), message_of(done));
  const Credential& c = done.value().bundle.credential.credential;
  CHECK(c.id != old.id);
  CHECK(c.identity == anew.key);
  CHECK(c.zone == "z");
  CHECK(c.roles == old.roles);
  const auto order = decode_record(encode_record(done.value().order), "F");
  REQUIRE_MESSAGE(order.has_value(), message_of(order));
  CHECK(order.value().id() == old.id);
  CHECK(std::get<Revocation>(order.value().what).serial >= old.serial);
  CHECK(a.find_member("n1").value() == c.id);
  CHECK(a.ledger().value().entries().size() == 1);

  // Killed before either was in place: the ledger knows it, and gives the same id and the same order.
  const auto again = a.reissue(anew, key, f.now, f.rng);
  REQUIRE_MESSAGE(again.has_value(), message_of(again));
  CHECK(again.value().bundle.credential.credential.id == c.id);
  CHECK(encode_record(again.value().order) == encode_record(done.value().order));

  // A machine that was revoked before keeps the reason that it was revoked for.
  REQUIRE(a.revoke(c.id, "stolen", key, f.now).has_value());
  const auto third = a.reissue(f.ask("n1"), key, f.now, f.rng);
  REQUIRE_MESSAGE(third.has_value(), message_of(third));
  CHECK(std::get<Revocation>(third.value().order.what).reason == "stolen");
  CHECK(a.ledger().value().revocations().size() == 2);
}
