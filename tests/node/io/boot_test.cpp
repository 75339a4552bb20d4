#include "node/io/runtime/boot.h"

#include "defense/proof/equivocation.h"
#include "helpers.h"
#include "node/core/parts.h"
#include "node/core/services.h"

using namespace quorumor;
using test::check_message;
using test::message_of;

namespace {

const WallTime kNow = wall_from_seconds(std::time(nullptr));

RuntimeOptions options_for(const std::filesystem::path& directory) {
  RuntimeOptions out;
  out.directory = directory;
  out.bind = {"127.0.0.1:0"};
  return out;
}

// What a node that was in a cluster has on disk.
void store_ring(const std::filesystem::path& path) {
  const StateDirectory directory = StateDirectory::open(path).value();
  const SigningKey identity = directory.identity().value();
  const Bundle bundle = *directory.bundle().value();
  Drbg rng = test::make_rng(9);
  EpochKey key = EpochKey::generate(rng);
  Announcement a;
  a.signer = bundle.credential.credential.id;
  a.epoch = Epoch{1};
  a.commitment = key.commitment(bundle.cluster());
  a.signed_at = kNow;
  Keyring ring{bundle.cluster()};
  ring.bootstrap(sign_announcement(identity, bundle.cluster(), std::move(a)), std::move(key));
  REQUIRE(directory.store_ring(ring.serialize()).has_value());
}

// Of `member` of test::make_node; number 1 is the node itself.
void store_snapshot(const std::filesystem::path& path, unsigned char member = 2) {
  const StateDirectory directory = StateDirectory::open(path).value();
  const Bundle bundle = *directory.bundle().value();
  Snapshot snapshot;
  Credential credential = bundle.credential.credential;
  credential.id.fill(std::byte{member});
  const SignedCredential issued = issue_credential(test::test_authority(), bundle.cluster(), std::move(credential));
  snapshot.members.push_back({join_record(issued.content, issued.signature), {}, {}});
  REQUIRE(directory.store_snapshot(encode_members(bundle.cluster(), snapshot)).has_value());
}

}  // namespace

TEST_CASE("what is missing is said, with what to do") {
  test::TemporaryFolder folder;
  RuntimeOptions options = options_for(folder / "n1");
  options.bootstrap = true;
  check_message(message_of(boot(options, kNow)), {(folder / "n1").string(), "quorumor node init"});

  Drbg rng = test::make_rng();
  REQUIRE(StateDirectory::create(folder / "n1", rng).has_value());
  check_message(message_of(boot(options, kNow)),
                {"no credential in " + (folder / "n1").string(), "quorumor authority admit --request TOKEN --name",
                 "quorumor node install"});
}

TEST_CASE("the rules of --bootstrap and --join") {
  struct Case {
    const char* what;
    bool keymaster, ring, snapshot, damaged_snapshot, bootstrap, join;
    bool starts;
    bool new_cluster;
    std::vector<std::string> says;  // of the refusal, or of the first note
  };
  const std::vector<Case> cases = {
      {"nothing", true, false, false, false, false, false, false, false, {"--join HOST:PORT", "--bootstrap"}},
      {"join", false, false, false, false, false, true, true, false, {}},
      {"bootstrap", true, false, false, false, true, false, true, true, {}},
      {"bootstrap, and seeds for later", true, false, false, false, true, true, true, true, {}},
      {"without the role", false, false, false, false, true, false, false, false, {"lacks the role keymaster"}},
      {"ring", false, true, false, false, false, false, true, false, {}},
      {"ring and bootstrap", true, true, true, false, true, false, true, false, {"--bootstrap has no effect"}},
      {"ring and bootstrap without the role", false, true, false, false, true, false, true, false, {"no effect"}},
      {"members and bootstrap", true, false, true, false, true, false, false, false, {"lost its ring", "--join"}},
      {"damaged members and bootstrap", true, false, false, true, true, false, false, false, {"lost its ring"}},
      {"members and join", true, false, true, false, false, true, true, false, {}},
      {"damaged members and join", true, false, false, true, false, true, true, false, {"set aside"}},
      {"members alone", true, false, true, false, false, false, false, false, {"--join HOST:PORT"}},
  };
  for (const Case& c : cases) {
    CAPTURE(c.what);
    test::TemporaryFolder folder;
    const auto path = test::make_node(folder, "n1", 1,
                                      c.keymaster ? std::vector<std::string>{"keymaster"} : std::vector<std::string>{});
    if (c.ring) store_ring(path);
    if (c.snapshot) store_snapshot(path);
    if (c.damaged_snapshot) {
      store_snapshot(path);
      test::spill(path / "members", "damage");
    }
    RuntimeOptions options = options_for(path);
    options.bootstrap = c.bootstrap;
    if (c.join) options.join = {"127.0.0.1:7000", "seed.example:7001"};
    const auto booted = boot(options, kNow);
    if (!c.starts) {
      check_message(message_of(booted), {c.says.begin()[0]});
      for (const std::string& part : c.says) CHECK(test::contains(message_of(booted), part));
      CHECK(booted.error().is_usage());
      continue;
    }
    REQUIRE_MESSAGE(booted.has_value(), message_of(booted));
    const Boot& b = booted.value();
    CHECK(b.bootstrap == c.new_cluster);
    CHECK(b.core.ring.has_value() == c.ring);
    CHECK(b.core.snapshot.members.empty() == !c.snapshot);
    CHECK(b.core.seeds.size() == (c.join ? 1 : 0));
    CHECK(b.named_seeds.size() == (c.join ? 1 : 0));
    REQUIRE(b.notes.size() == (c.says.empty() ? 0 : 1));
    if (!c.says.empty()) CHECK(test::contains(b.notes[0], c.says[0]));
  }
}

TEST_CASE("a keymaster whose credential states no draws starts no cluster, and is told what to do") {
  test::TemporaryFolder folder;
  RuntimeOptions options = options_for(test::make_node(folder, "n1", 1, {"keymaster"}));
  options.bootstrap = true;
  {
    const StateDirectory directory = StateDirectory::open(options.directory).value();
    Bundle bundle = *directory.bundle().value();
    Credential old = bundle.credential.credential;
    old.serial = Serial{2};
    old.draws.reset();
    bundle.credential = issue_credential(test::test_authority(), bundle.cluster(), std::move(old));
    REQUIRE(directory.install_bundle(bundle).has_value());
  }
  check_message(message_of(boot(options, kNow)), {"--bootstrap refused", "quorumor node show --json"});
}

TEST_CASE("who once joined nobody has a list of itself alone, and may start a cluster") {
  test::TemporaryFolder folder;
  RuntimeOptions options = options_for(test::make_node(folder, "n1", 1, {"keymaster"}));
  options.bootstrap = true;
  store_snapshot(options.directory, 1);
  const auto booted = boot(options, kNow);
  REQUIRE_MESSAGE(booted.has_value(), message_of(booted));
  CHECK(booted.value().bootstrap);
}

TEST_CASE("a node that knows that it is revoked does not start, until it has a credential of a higher serial") {
  test::TemporaryFolder folder;
  const auto path = test::make_node(folder, "n1", 1);
  const StateDirectory directory = StateDirectory::open(path).value();
  const Bundle bundle = *directory.bundle().value();
  const auto store = [&](const SigningKey& signer, std::uint64_t serial) {
    Revocation r;
    r.id = bundle.credential.credential.id;
    r.serial = Serial{serial};
    r.reason = "stolen";
    const ByteVector content = encode_revocation(r);
    Verdicts held;
    held.add(r, revocation_digest(content),
             join_record(content, signer.sign(SignDomain::revocation, bundle.cluster(), content)));
    REQUIRE(
        directory.store_service_file(*declared_file(Persist::What::verdicts), encode_verdicts(bundle.cluster(), held))
            .has_value());
  };
  RuntimeOptions options = options_for(path);
  options.join = {"127.0.0.1:7000"};
  store(test::test_authority(), 1);
  check_message(message_of(boot(options, kNow)), {"has revoked", "'n1' (stolen)", "quorumor authority admit"});
  CHECK(boot(options, kNow).error().code == ErrorCode::revoked);
  store(directory.identity().value(), 1);  // not the authority's: nothing
  CHECK(boot(options, kNow).has_value());

  store(test::test_authority(), 1);
  Credential next = bundle.credential.credential;
  next.serial = Serial{2};
  Bundle renewed = bundle;
  renewed.credential = issue_credential(test::test_authority(), bundle.cluster(), next);
  REQUIRE(directory.install_bundle(renewed).has_value());
  {
    const auto booted = boot(options, kNow);
    REQUIRE_MESSAGE(booted.has_value(), message_of(booted));
    CHECK(booted.value().core.verdicts.size() == 1);
  }
  test::spill(path / "verdicts", "damage");
  check_message(message_of(boot(options, kNow)), {"verdicts is damaged"});
}

TEST_CASE("a node whose key a proof convicts does not start, whatever its serial, until it has another key") {
  test::TemporaryFolder folder;
  const auto path = test::make_node(folder, "n1", 1);
  const StateDirectory directory = StateDirectory::open(path).value();
  const Bundle bundle = *directory.bundle().value();
  const auto prove_against = [&](const Bundle& whom, const SigningKey& signer) {
    const auto claim = [&](std::uint64_t next_event) {
      Core core;
      core.id = whom.credential.credential.id;
      core.at = {Serial{1}, Generation{5}, Incarnation{1}};
      core.next_event = Sequence{next_event};
      const auto content = encode_core(core);
      return join_record(content, signer.sign(SignDomain::core, bundle.cluster(), content));
    };
    const auto proof =
        prove(RumorKind::core, claim(1), claim(2), join_record(whom.credential.content, whom.credential.signature));
    REQUIRE(proof);
    Verdicts held;
    held.add(*conviction_of(*proof), encode_proof(*proof));
    REQUIRE(
        directory.store_service_file(*declared_file(Persist::What::verdicts), encode_verdicts(bundle.cluster(), held))
            .has_value());
  };
  RuntimeOptions options = options_for(path);
  options.join = {"127.0.0.1:7000"};
  prove_against(bundle, directory.identity().value());
  check_message(message_of(boot(options, kNow)), {"identity key of this node, 'n1'", "proven to have signed",
                                                  "quorumor node init", "--name n1 --replace"});
  CHECK(boot(options, kNow).error().code == ErrorCode::revoked);
  Bundle renewed = bundle;
  Credential next = bundle.credential.credential;
  next.serial = Serial{2};
  renewed.credential = issue_credential(test::test_authority(), bundle.cluster(), next);
  REQUIRE(directory.install_bundle(renewed).has_value());
  CHECK(boot(options, kNow).error().code == ErrorCode::revoked);  // a spare serial is no pardon

  prove_against(bundle, test::test_authority());  // nobody's: this key signed neither story
  CHECK(boot(options, kNow).has_value());
  const auto other = test::make_node(folder, "n2", 2);
  const StateDirectory stranger = StateDirectory::open(other).value();
  prove_against(*stranger.bundle().value(), stranger.identity().value());  // another member's
  CHECK(boot(options, kNow).has_value());
}

TEST_CASE("a start takes a new generation and fresh entropy, and locks the directory") {
  test::TemporaryFolder folder;
  RuntimeOptions options = options_for(test::make_node(folder, "n1", 1, {"keymaster"}));
  options.bootstrap = true;
  Generation first;
  ByteArray<32> entropy{};
  {
    const auto booted = boot(options, kNow);
    REQUIRE_MESSAGE(booted.has_value(), message_of(booted));
    first = booted.value().core.generation;
    entropy = booted.value().core.entropy;
    CHECK(entropy != ByteArray<32>{});
    check_message(message_of(boot(options, kNow)), {"already running", options.directory.string()});
  }
  const auto again = boot(options, kNow);
  REQUIRE_MESSAGE(again.has_value(), message_of(again));
  CHECK(again.value().core.generation > first);
  CHECK(again.value().core.entropy != entropy);
  CHECK(again.value().label == "test");
  CHECK(again.value().core.credential.credential.name == "n1");
}

TEST_CASE("a refused start takes no generation and leaves the lock") {
  test::TemporaryFolder folder;
  const RuntimeOptions options = options_for(test::make_node(folder, "n1", 1));
  CHECK_FALSE(boot(options, kNow).has_value());
  CHECK_FALSE(std::filesystem::exists(options.directory / "generation"));
  CHECK(StateDirectory::open(options.directory).value().lock().has_value());
}

TEST_CASE("a credential out of its time does not prevent a start: the clock may be wrong, and others decide") {
  test::TemporaryFolder folder;
  RuntimeOptions options = options_for(test::make_node(folder, "n1", 1));
  options.join = {"127.0.0.1:7000"};
  for (const std::int64_t now : std::array<std::int64_t, 2>{4'100'000'000, 500'000}) {
    const auto booted = boot(options, wall_from_seconds(now));
    REQUIRE_MESSAGE(booted.has_value(), message_of(booted));
    CHECK(booted.value().notes.empty());  // the core says so, once (Event::Kind::clock_warning)
  }
}

TEST_CASE("bad settings and seeds name themselves") {
  test::TemporaryFolder folder;
  RuntimeOptions options = options_for(test::make_node(folder, "n1", 1));
  options.join = {"127.0.0.1:7000"};
  SUBCASE("config") {
    options.config.gossip_fanout = 0;
    check_message(message_of(boot(options, kNow)), {"gossip_fanout"});
  }
  SUBCASE("no port") {
    options.join = {"127.0.0.1"};
    check_message(message_of(boot(options, kNow)), {"--join", "'127.0.0.1'"});
  }
  SUBCASE("port 0 of a name") {
    options.join = {"seed.example:0"};
    check_message(message_of(boot(options, kNow)), {"seed.example:0", "port 0"});
  }
  SUBCASE("multicast") {
    options.join = {"224.0.0.1:7000"};
    check_message(message_of(boot(options, kNow)), {"224.0.0.1:7000"});
  }
  SUBCASE("too many") {
    options.join.assign(65, "127.0.0.1:7000");
    check_message(message_of(boot(options, kNow)), {"at most 64"});
  }
  CHECK(boot(options, kNow).error().is_usage());
}

TEST_CASE("an introducer that is no address is named, and the node starts with the others") {
  test::TemporaryFolder folder;
  test::make_node(folder, "n1", 1);
  const StateDirectory directory = StateDirectory::open(folder / "n1").value();
  Bundle bundle = *directory.bundle().value();
  bundle.introducers = sign_introducers(test::test_authority(), bundle.cluster(), bundle.credential.credential.id,
                                        {{"a:1,b:1", "127.0.0.1:7"}, 0, 0});
  REQUIRE(directory.install_bundle(bundle).has_value());
  const auto booted = boot(options_for(folder / "n1"), kNow);
  REQUIRE(booted.has_value());
  CHECK(booted.value().core.seeds == std::vector{Endpoint::v4(127, 0, 0, 1, 7)});
  REQUIRE(booted.value().notes.size() == 1);
  check_message(booted.value().notes.front(), {"introducer 'a:1,b:1'"});
}
