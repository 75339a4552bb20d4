#include "authority_fixture.h"
#include "pki/shared_secret.h"

#include <set>
#include <utility>

using namespace quorumor;
using namespace quorumor::test;

namespace {

// A cluster of the keymaster k1 and the members n2 and n3, with a root of two of three keys.
struct RootedCluster : AuthorityFixture {
  std::vector<SigningKey> root_keys = make_keys();
  Root root = root_of(root_keys);
  AuthorityDirectory authority = make_rooted();
  SigningKey key = authority.key(std::nullopt).value();
  NodeReport node{"NODE", authority.label(), authority.authorities()};
  TermWishes wishes;
  SuccessionPtr order;

  RootedCluster() {
    node.features = kBaseFeatures;
    node.parameters.emplace();
    for (const std::string name : {"k1", "n2", "n3"}) {
      Admission admission = ask(name);
      admission.zone = "a";
      if (name == "k1") admission.roles = std::vector<std::string>{"keymaster"};
      feed(authority.admit(admission, key, now, rng).value().credential.credential);
    }
  }

  std::vector<SigningKey> make_keys() {
    std::vector<SigningKey> out;
    out.reserve(3);
    for (int i = 0; i < 3; ++i) out.push_back(SigningKey::generate(rng));
    return out;
  }
  static Root root_of(const std::vector<SigningKey>& keys) {
    return Root::make(2, {keys[0].public_key(), keys[1].public_key(), keys[2].public_key()}).value();
  }
  AuthorityDirectory make_rooted() {
    const AuthorityDirectory made = make("first");
    REQUIRE(made.name_root(root, made.key(std::nullopt).value()).has_value());
    return AuthorityDirectory::open(made.path()).value();
  }

  Credential entry(const std::string& name) const { return *authority.ledger().value().find_name(name); }
  // These two give the node records that the ledger lacks.
  Credential feed(const Credential& credential) {
    const SignedCredential issued = issue_credential(key, authority.cluster(), credential_of(credential));
    node.evidence.credentials.push_back(join_record(issued.content, issued.signature));
    return credential;
  }
  void feed_revocation(const Credential& of) {
    node.evidence.revocations.push_back(authority.sign(key, Revocation{of.id, of.serial, now, "test"}).rumor());
  }
  Credential stranger(const std::string& name) {
    Credential out = entry("k1");
    rng.fill(out.id);
    out.identity = SigningKey::generate(rng).public_key();
    out.name = name;
    return out;
  }

  Fallible<TermPlan> plan(bool has_ledger = true) {
    const FormerAuthority former{"FORMER", authority.authorities(), authority.ledger().value()};
    return plan_term(node, has_ledger ? &former : nullptr, wishes, now, rng);
  }
  std::string staying(bool has_ledger = true) {
    const auto planned = plan(has_ledger);
    REQUIRE_MESSAGE(planned.has_value(), message_of(planned));
    std::set<std::string> names;
    for (const LedgerEntry& one : planned.value().members.ledger.entries()) names.insert(one.name);
    std::string out;
    for (const std::string& name : names) out += (out.empty() ? "" : " ") + name;
    return out;
  }
  // Leaves the order, signed by two root keys, in `order`.
  AuthorityDirectory succeed(const char* name) {
    const auto keep = [this](const SuccessionPtr& made) -> Fallible<Finish> {
      order = add_root_signature(*add_root_signature(*made, root_keys[0]), root_keys[2]);
      return Finish([]() -> Fallible<void> { return success(); });
    };
    REQUIRE(
        AuthorityDirectory::create_successor(folder / name, plan().value(), {}, std::nullopt, rng, keep).has_value());
    return AuthorityDirectory::open(folder / name).value();
  }
};

std::string warning_with(const TermPlan& plan, std::string_view words) {
  for (const std::string& warning : plan.warnings) {
    if (warning.find(words) != std::string::npos) return warning;
  }
  return {};
}

}  // namespace

TEST_CASE("root: it is named once, and everything that the authority issues carries it") {
  RootedCluster c;
  CHECK(c.authority.term().root == c.root);
  CHECK_FALSE(c.authority.is_standby());
  const auto again = decode_root_order(encode_root_order(c.authority.name_root(c.root, c.key).value()));
  CHECK(again.value().authorities.term() == c.authority.term());
  check_message(message_of(c.authority.name_root(RootedCluster::root_of(c.make_keys()), c.key)), {"has the root"});

  CHECK(decode_bundle(encode_bundle(c.admit(c.authority, "n4").value())).value().authorities().term().root == c.root);
  const ByteVector revocation = encode_record(c.authority.revoke(c.entry("n2").id, "", c.key, c.now).value());
  CHECK(decode_record(revocation, "F").value().authorities().term().root == c.root);
  const auto restored = AuthorityDirectory::restore(c.folder / "restored", c.authority.backup().value().view(), "F");
  CHECK(restored.value().term() == c.authority.term());
}

TEST_CASE("root: without one the formats stay, and a failed handover names none") {
  RootedCluster c;
  const AuthorityDirectory plain = c.make("plain");
  const SigningKey key = plain.key(std::nullopt).value();
  const AuthorityDirectory standby = c.endorse(plain, "standby");
  const auto refuse = [](const RootOrder&) -> Fallible<Finish> {
    return Finish([]() -> Fallible<void> { return fail("refused"); });
  };
  CHECK(message_of(plain.name_root(c.root, key, refuse)) == "refused");
  check_message(message_of(plain.name_root(Root::make(1, {key.public_key()}).value(), key)), {"cannot be a root key"});
  spill(plain.path() / "era", "1025");
  fs::permissions(plain.path() / "era", fs::perms::owner_read | fs::perms::owner_write);
  check_message(message_of(plain.name_root(c.root, key)), {"era 1025"});
  CHECK(slurp(plain.path() / "authority") == R"({"format":"quorumor-authority-1","label":"prod/dc1","key":")" +
                                                 to_hex(key.public_key()) + R"(","cluster":")" +
                                                 to_hex(plain.cluster()) + "\"}\n");
  CHECK(as_text(encode_bundle(c.admit(plain, "n1").value())).starts_with("QBNDL1"));

  spill(plain.path() / "era", "1024");
  REQUIRE(plain.name_root(c.root, key).has_value());
  const AuthorityDirectory rooted = AuthorityDirectory::open(plain.path()).value();
  check_message(message_of(rooted.start_views({{"n1"}}, key, c.now, c.rng)), {"end at 1024"});
  REQUIRE(standby.refresh(rooted, c.now).has_value());
  CHECK(AuthorityDirectory::open(standby.path()).value().term().root == c.root);
}

TEST_CASE("succession: the new authority keeps the cluster's id, and nothing of the former term") {
  RootedCluster c;
  c.wishes.is_planned = true;
  const AuthorityDirectory next = c.succeed("second");
  const SigningKey key = next.key(std::nullopt).value();
  CHECK(open_succession(c.order->file(), "F").has_value());
  CHECK(judge_succession(c.order->head(), c.node.authorities, true) == HeadVerdict::next);
  CHECK(next.cluster() == c.authority.cluster());
  CHECK(next.term() == c.order->term());
  CHECK_FALSE(next.is_standby());
  Credential renewed = *next.ledger().value().find_name("k1");
  CHECK(renewed.serial > c.entry("k1").serial);
  renewed.serial = c.entry("k1").serial;
  CHECK(renewed == c.entry("k1"));

  const AuthorityDirectory standby = c.endorse(next, "standby");
  CHECK(decode_bundle(encode_bundle(c.admit(standby, "n4").value())).value().authorities().term() == next.term());
  InvitationRequest request;
  request.expires = c.now + std::chrono::hours{1};
  request.told.addresses = {"127.0.0.1:1"};
  const auto token = decode_invitation(encode_invitation(next.invite(request, key, c.now, c.rng).value()));
  CHECK(token.value().authorities().term() == next.term());
  const auto era = decode_era_order(encode_era_order(next.start_views({{"k1"}}, key, c.now, c.rng).value()));
  CHECK(era.value().first.view->number.era == first_era_of(2) + 1);
  check_message(message_of(standby.refresh(c.authority, c.now)), {"not a standby of"});

  c.feed(c.stranger("old"));
  c.feed_revocation(c.entry("n2"));
  const Learned learned = next.learn(c.node.evidence, c.now).value();
  CHECK(learned.verified_credentials + learned.verified_revocations == 0);
  c.node.evidence.term = next.term();
  check_message(message_of(c.authority.learn(c.node.evidence, c.now)), {"has been succeeded", "term 2"});
  check_message(message_of(sign_term_plan(c.plan().value(), c.key)), {"has been an authority"});
  check_message(message_of(sign_term_plan(c.plan().value(), c.root_keys[1])), {"or a root key"});
}

TEST_CASE("succession: a planned list follows the node, with or without a ledger") {
  RootedCluster c;
  c.wishes.is_planned = true;
  const Credential late = c.feed(c.stranger("late")), gone = c.feed(c.stranger("gone"));
  Credential expired = c.stranger("expired");
  expired.not_after = c.now - std::chrono::minutes{1};
  c.feed(expired);
  c.feed_revocation(c.entry("n2"));
  c.node.convicted_by_draws.insert(c.entry("n3").identity);
  c.node.force_leaves = {{gone.id, Generation{1}}, {late.id, Generation{1}}};
  c.node.evidence.presence[late.id].started = c.now;
  CHECK(c.staying() == "k1 late");
  CHECK(c.staying(false) == "k1 late");
  c.wishes.kept = {{"expired", expired.identity}};
  CHECK(c.plan().value().members.ledger.find_name("expired")->not_after > c.now);
  c.wishes.kept = {{"n2", c.entry("n2").identity}};
  check_message(message_of(c.plan()), {"is revoked"});
}

TEST_CASE("succession: a planned first view keeps the ranks, the voters and f, and needs a quorum") {
  RootedCluster c;
  c.wishes.is_planned = true;
  std::vector<ViewMember> ranked;
  for (const char* name : {"n2", "n3", "k1"}) ranked.push_back(ViewMember::of(c.entry(name)));
  c.node.view = first_view(7, 200'000, {}, ranked, Voting::everybody, 9s);
  c.node.features |= kViews | kVoters | kEventRate200;
  c.node.parameters->epsilon_exponent = 9;
  c.node.evidence.is_running = true;
  c.node.evidence.presence[c.entry("n3").id].answers = true;
  check_message(message_of(c.plan()), {"reaches 1 of the 2 voters"});
  c.node.evidence.presence[c.entry("k1").id].answers = true;
  const TermPlan plan = c.plan().value();
  CHECK(plan.view->number == ViewNumber{first_era_of(2), 1});
  REQUIRE(plan.view->members.size() == 3);
  CHECK(plan.view->find(c.entry("n3").id)->rank == 1);
  CHECK(plan.view->voters == c.node.view->voters);
  CHECK(plan.view->tolerated == c.node.view->tolerated);
  CHECK(plan.view->beta_ppm == 200'000);
  CHECK(plan.view->lease == 9s);
  CHECK(plan.order.term.features == (kBaseFeatures | kViews | kEventRate200));
  CHECK(plan.order.parameters.epsilon_exponent == 9);

  TermPlan sly = plan;
  ranked.back().roles.emplace_back(kVoterRole);
  sly.view = first_view(first_era_of(2), 0, {}, ranked);
  const SigningKey key = SigningKey::generate(c.rng);
  CHECK(open_succession(sign_term_plan(plan, key).value()->file(), "F").has_value());
  check_message(message_of(open_succession(sign_term_plan(sly, key).value()->file(), "F")), {"contradicts itself"});
}

TEST_CASE("succession: after a leak the node adds nothing to the list") {
  RootedCluster c;
  Credential promoted = c.entry("n2");
  promoted.roles = {"keymaster"};
  promoted.serial = Serial{~std::uint64_t{0}};
  c.node.evidence.credentials.clear();
  c.feed(promoted);
  c.feed(c.stranger("thief"));
  c.feed_revocation(c.entry("n3"));
  c.node.convicted_by_draws.insert(c.entry("k1").identity);
  CHECK(c.staying() == "k1 n2 n3");
  const TermPlan plan = c.plan().value();
  CHECK(plan.members.ledger.find_name("n2")->roles.empty());
  CHECK(plan.members.ledger.find_name("n2")->serial.value == c.entry("n2").serial.value + 1);
  REQUIRE(plan.members.left_out.size() == 1);
  CHECK(plan.members.left_out.front().credential.name == "thief");
  REQUIRE(plan.warnings.size() == 2);
  check_message(plan.warnings.front(), {"n3", "--drop"});

  c.node.convicted.insert(c.entry("n2").identity);
  c.wishes.dropped = {"n3"};
  CHECK(c.staying() == "k1");
  c.wishes.dropped = {"k1"};
  check_message(message_of(c.plan()), {"no keymaster would stay"});
  c.wishes.keymasters = {"n3"};
  CHECK(c.plan().value().members.ledger.find_name("n3")->draws == c.entry("n3").draws);
  c.wishes.kept = {{"n3", c.entry("n3").identity}};
  c.now += std::chrono::hours{kDrawLinks - 48};
  check_message(message_of(c.plan()), {"n3 lack draws"});
}

TEST_CASE("succession: after a leak a kept member has only what the operator gives it") {
  RootedCluster c;
  Credential invited = c.stranger("renamed");
  invited.serial = Serial{~std::uint64_t{0}};
  c.feed(invited);
  c.wishes.kept = {{"web", invited.identity}};
  const Credential kept = *c.plan().value().members.ledger.find_name("web");
  CHECK(kept.id == invited.id);
  CHECK((kept.roles.empty() && kept.zone.empty() && !kept.draws));
  CHECK(kept.serial.value == static_cast<std::uint64_t>(unix_seconds(c.now)) + 1);

  Credential twin = invited;
  c.rng.fill(twin.id);
  c.feed(twin);
  check_message(message_of(c.plan()), {"several ids"});
  c.wishes.dropped = {to_hex(twin.id)};
  CHECK(c.staying() == "k1 n2 n3 web");
  c.wishes.kept = {{"n2", invited.identity}};
  check_message(message_of(c.plan()), {"name, key or id of another member"});

  c.wishes.kept = {{"web", invited.identity}};
  c.wishes.keymasters = {"web"};
  check_message(message_of(c.plan(false)), {"thief may have named the root"});
  c.wishes.root = c.root;
  CHECK(c.staying(false) == "web");
}

TEST_CASE("succession: a stated id and tip keep a member whose credential the thief has replaced") {
  RootedCluster c;
  const Credential web = c.stranger("web");
  Credential twin = web, usurper = c.stranger("web");
  twin.id = c.entry("n2").id;
  usurper.id = web.id;
  c.feed(twin);
  c.feed(usurper);
  c.wishes.kept = {{"web", web.identity}};
  check_message(message_of(c.plan()), {"knows no member", "ID:REQUEST"});
  c.wishes.stated[web.identity] = {twin.id, web.draws->tip};
  check_message(message_of(c.plan()), {"this id with another key"});
  c.wishes.stated[web.identity].id = web.id;
  c.wishes.keymasters = {"web"};
  const Credential kept = *c.plan().value().members.ledger.find_name("web");
  CHECK((kept.id == web.id && kept.identity == web.identity && kept.draws->tip == web.draws->tip));

  c.wishes.stated.clear();
  c.feed(web);
  CHECK(c.staying() == "k1 n2 n3 web");
}

TEST_CASE("succession: the own ledger has the authority's decisions, and nothing that it has learnt") {
  RootedCluster c;
  const Credential k1 = c.entry("k1"), n2 = c.entry("n2"), n3 = c.entry("n3");
  Credential usurper = n3, promoted = n2;
  usurper.identity = SigningKey::generate(c.rng).public_key();
  promoted.roles = {"keymaster"};
  usurper.serial = promoted.serial = Serial{n3.serial.value + 10};
  for (const Credential& forged : {usurper, promoted, c.stranger("thief")}) c.feed(forged);
  c.feed_revocation(k1);
  REQUIRE(c.authority.learn(c.node.evidence, c.now).value().credentials == 3);
  REQUIRE(c.authority.renew({{"n2", "n3", "thief"}, n2.not_after}, c.key, c.now, c.rng).has_value());
  REQUIRE(c.admit(c.authority, "n4").has_value());

  const Ledger own = c.authority.own_ledger().value();
  CHECK((own.entries().size() == 4 && own.find_name("n4") != nullptr && own.revocations().empty()));
  CHECK(*own.find_name("n3") == n3);
  CHECK(own.find_name("n2")->roles.empty());
  CHECK(own.find_name("n2")->serial == c.entry("n2").serial);
  const auto restored = AuthorityDirectory::restore(c.folder / "restored", c.authority.backup().value().view(), "F");
  CHECK(restored.value().own_ledger().value() == own);
  const auto standby = c.authority.endorse(c.folder / "standby", c.key, std::nullopt, c.now, c.rng);
  CHECK(standby.value().own_ledger().value() == own);

  REQUIRE(c.authority.revoke(k1.id, "", c.key, c.now).has_value());
  CHECK(c.authority.own_ledger().value().is_revoked(k1));
  REQUIRE(standby.value().refresh(c.authority, c.now).has_value());
  CHECK(standby.value().own_ledger().value().is_revoked(k1));
}

TEST_CASE("succession: after a leak the node's root, features, parameters and view do not count") {
  RootedCluster c;
  c.node.authorities = Authorities(c.authority.root(), c.authority.cluster());
  const Term of_thief{.authority = c.authority.root(), .root = RootedCluster::root_of(c.make_keys())};
  REQUIRE(c.node.authorities.endorse(sign_term(c.key, c.authority.cluster(), of_thief)) == Authorities::Fit::news);
  c.node.parameters = ClusterParameters{.defense = false, .min_interval_s = 80'000, .interval_floor_s = 5};
  c.node.view = first_view(1024, 0, {}, {ViewMember::of(c.entry("n3"))});
  c.node.features |= kViews | kPostQuantum | 1U << 30;
  check_message(message_of(c.plan()), {"switched on post-quantum;", "--feature"});
  c.wishes.features = kBaseFeatures;
  const TermPlan plan = c.plan().value();
  CHECK(plan.before.first.root == c.root);
  CHECK(plan.order.term.root == c.root);
  CHECK(plan.order.parameters == ClusterParameters{.interval_floor_s = 5, .features = kBaseFeatures});
  CHECK_FALSE(plan.view);
  CHECK(warning_with(plan, "resets the epoch parameters") != "");
  c.wishes.first_view = {"n2", "k1"};
  CHECK(warning_with(c.plan().value(), "default lease and beta") != "");
  CHECK(c.plan().value().view->find(c.entry("n2").id)->rank == 0);
  CHECK(c.plan().value().view->beta_ppm == ClusterParameters{}.beta_ppm);
}

TEST_CASE("succession: a planned order warns of a defense that a keymaster has weakened") {
  RootedCluster c;
  c.wishes.is_planned = true;
  c.node.parameters = ClusterParameters{.beta_ppm = 200'000, .epsilon_exponent = 6};
  CHECK(warning_with(c.plan().value(), "weaker defense") == "");
  c.node.parameters = ClusterParameters{.beta_ppm = 0};
  check_message(warning_with(c.plan().value(), "weaker defense"), {"KEYMASTERDIR --beta 0.1`"});
  c.node.parameters = ClusterParameters{.defense = false, .epsilon_exponent = 2};
  check_message(warning_with(c.plan().value(), "weaker defense"), {"KEYMASTERDIR --defense on --epsilon 1e-4`"});
  CHECK_FALSE(c.plan().value().order.parameters.defense);
}

TEST_CASE("succession: a later proposal needs a trusted authority or root for the earlier orders") {
  RootedCluster c;
  const AuthorityDirectory second = c.succeed("second");
  c.node.succession = c.order;
  check_message(message_of(c.plan()), {"has not entered it"});
  c.node.authorities = second.authorities();
  check_message(message_of(c.plan()), {"has been succeeded", "another node"});
  check_message(message_of(c.plan(false)), {"thief may have begun"});
  c.wishes.root = RootedCluster::root_of(c.make_keys());
  check_message(message_of(c.plan(false)), {"has not signed the orders"});

  c.wishes.root.reset();
  c.authority = second;
  CHECK(c.succeed("third").term().number == 3);
  CHECK(judge_succession(c.order->head(), second.authorities(), true) == HeadVerdict::next);
}

TEST_CASE("succession: the advice after a leak keeps the root's features, and each lost feature is named") {
  RootedCluster c;
  c.wishes.features = kPostQuantum;
  c.authority = c.succeed("second");
  c.node.succession = c.order;
  c.node.authorities = c.authority.authorities();
  c.node.features |= kPostQuantum | kEventRate1000;
  c.wishes.features.reset();
  check_message(message_of(c.plan()), {"on event-rate-1000;", "--feature post-quantum"});
  c.wishes.features = kBaseFeatures;
  CHECK(warning_with(c.plan().value(), "--feature post-quantum").starts_with("the order switches off"));
}

TEST_CASE("succession: a new root signs too, and a key of both roots signs for both") {
  RootedCluster c;
  const SigningKey added = SigningKey::generate(c.rng);
  c.wishes.new_root = Root::make(2, {c.root_keys[0].public_key(), added.public_key()});
  c.wishes.first_view = {"k1"};
  const AuthorityDirectory next = c.succeed("next");
  CHECK(next.term().number == 3);
  CHECK(next.term().root == c.wishes.new_root);
  const SuccessionPtr whole = add_root_signature(*c.order, added);
  CHECK(open_succession(whole->file(), "F").has_value());
  Authorities pinned = c.node.authorities;
  pinned.pin_root(next.term().root.fingerprint());
  for (const Authorities& held : {c.node.authorities, pinned}) {
    CHECK(judge_succession(c.order->head(), held, true) == HeadVerdict::too_few_signatures);
    CHECK(judge_succession(whole->head(), held, true) == HeadVerdict::next);
  }
  SuccessionHead interim = whole->head();
  interim.orders.pop_back();
  CHECK_FALSE(Succession::assemble(interim, whole->body()));
}

TEST_CASE("succession: a root key signs no earlier order that a node could enter") {
  RootedCluster c;
  TermPlan plan = c.plan().value();
  plan.before = sign_term_plan(plan, SigningKey::generate(c.rng)).value()->head();
  const SuccessionPtr hiding = sign_term_plan(plan, SigningKey::generate(c.rng)).value();
  CHECK(add_root_signature(*hiding, c.root_keys[0])->head().orders.front().signatures.empty());
  check_message(message_of(open_succession(hiding->file(), "F")), {"is forged"});
}

TEST_CASE("succession: a shared secret's cluster moves by a root that only the settings name") {
  RootedCluster c;
  const SigningKey secret = SigningKey::generate(c.rng), identity = SigningKey::generate(c.rng);
  const SelfAdmission self{"lan", "s1", "", 10};
  Bundle bundle = admit_self(secret, identity, self, std::nullopt, c.now, c.rng).value();
  c.node.label = "lan";
  c.node.authorities = bundle.authorities();
  c.node.evidence.credentials = {join_record(bundle.credential.content, bundle.credential.signature)};
  c.wishes.is_planned = true;
  check_message(message_of(c.plan(false)), {"no root", "--root"});
  c.wishes.root = c.root;
  SuccessionPtr order = sign_term_plan(c.plan(false).value(), SigningKey::generate(c.rng)).value();
  order = add_root_signature(*add_root_signature(*order, c.root_keys[0]), c.root_keys[1]);
  CHECK(order->head().first_signature == Signature{});
  CHECK(judge_succession(order->head(), c.node.authorities, false) == HeadVerdict::no_root);
  c.node.authorities.pin_root(c.root.fingerprint());
  CHECK(judge_succession(order->head(), c.node.authorities, false) == HeadVerdict::next);

  bundle.endorsements = order->head().authorities().chain();
  check_message(message_of(admit_self(secret, identity, self, bundle, c.now, c.rng)), {"has an authority now"});
}
