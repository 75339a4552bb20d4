// What the authority learns of admissions by invitation, and what its orders then keep.
#include "authority_fixture.h"
#include "crypto/identity/record.h"
#include "pki/member_names.h"

#include <string>
#include <vector>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct LearningDesk : AuthorityFixture {
  AuthorityDirectory authority = make("authority");
  SigningKey key = authority.key(std::nullopt).value();
  SigningKey keymaster = SigningKey::generate(rng);
  NodeId keymaster_id = admit_keymaster();
  InvitationToken token = authority.invite({"*", "", 4, now + 1h, 24h, {}, {{"seed:1"}}}, key, now, rng).value();
  std::string invitation = ledger().invitations().front().id();

  NodeId admit_keymaster() {
    Admission admission = ask("k1");
    admission.key = keymaster.public_key();
    admission.roles = {std::string(kKeymasterRole)};
    return authority.admit(admission, key, now, rng).value().credential.credential.id;
  }
  Ledger ledger() const { return authority.ledger().value(); }
  NodeId id(std::uint16_t number) const { return invited_id(token.key.public_key(), number); }
  // Each admission is a minute later than the last.
  ByteVector admission(const std::string& name, std::uint16_t number, std::optional<PublicKey> identity = {}) {
    now += 1min;
    const ByteVector application = sign_application(token.key, authority.cluster(), token.grants.front(),
                                                    identity.value_or(SigningKey::generate(rng).public_key()), name);
    return sign_admission(keymaster, authority.cluster(), application, number, now);
  }
  static NodeEvidence node(std::vector<ByteVector> members, std::vector<ByteVector> issued = {}) {
    NodeEvidence out;
    out.credentials = std::move(members);
    out.issued = std::move(issued);
    return out;
  }
  Learned learn(const NodeEvidence& evidence) const { return authority.learn(evidence, now).value(); }
  Fallible<RenewalResult> renew(const std::string& member, std::chrono::hours span = 48h,
                                const std::vector<std::string>& removed = {}) {
    return authority.renew({.members = {member}, .not_after = now + span, .removed_roles = removed}, key, now, rng);
  }
  std::vector<Credential> to_revoke(const std::string& word) const { return members_to_revoke(ledger(), word).value(); }
  AuthorityRecord revoke(const NodeId& member, const Closing& closing = {}) const {
    return authority.revoke_all({{member}, "stolen", {}, closing}, key, now).value().front();
  }
  // For each of the four numbers: 'k' if the order keeps its admission, 'x' if it voids it, '.' if it leaves it open.
  std::string effect(const AuthorityRecord& order, const std::vector<ByteVector>& admissions) const {
    std::string out = "....";
    for (const ByteVector& record : order.closures) {
      const Closure closure = decode_closure(content_of(record)).value();
      for (std::uint16_t number = 0; number < 4; ++number) {
        if (!closure.covers(token.key.public_key(), number)) continue;
        const bool is_kept = number < admissions.size() &&
                             !closure.voids(decode_credential(content_of(admissions[number])).value().admitted.value());
        out[number] = is_kept ? 'k' : 'x';
      }
    }
    return out;
  }
  Fallible<AuthorityRecord> close(const Voiding& voiding = {}) const {
    return authority.close(invitation, voiding, key, now);
  }
};

bool keeps(const Fallible<AuthorityRecord>& order, const ByteVector& admission) {
  REQUIRE_MESSAGE(order.has_value(), message_of(order));
  const Admitted admitted = decode_credential(content_of(admission)).value().admitted.value();
  return !std::get<Closure>(order.value().what).voids(admitted);
}

}  // namespace

TEST_CASE("learning: no order voids an unknown admission unasked") {
  LearningDesk desk;
  const ByteVector off = desk.admission("off", 0), latest = desk.admission("latest", 1);
  CHECK(desk.learn(desk.node({}, {latest})).unjoined == std::vector<std::string>{"latest"});
  CHECK(desk.ledger().invitations().front().used() == 2);
  const std::string unknown = to_hex(desk.id(0));
  check_message(message_of(desk.close()), {unknown.c_str(), "k1", "--void-unknown"});

  SUBCASE("another node knows it") {
    desk.learn(desk.node({off}));
    CHECK(keeps(desk.close(), off));
  }
  SUBCASE("--void-unknown") { CHECK_FALSE(keeps(desk.close({false, {}, true}), off)); }
  SUBCASE("--except") { CHECK_FALSE(keeps(desk.close({false, {unknown}, false}), off)); }
  SUBCASE("it has expired") { desk.now += 26h; }
  CHECK(keeps(desk.close(), latest));
  CHECK_FALSE(keeps(desk.close({true, {}, false}), latest));
}

TEST_CASE("learning: a revocation closes the member's invitation, and spares unknown admissions") {
  LearningDesk desk;
  const std::vector all{desk.admission("a", 0), desk.admission("off", 1), desk.admission("c", 2)};
  desk.learn(desk.node({all[0], all[2]}));

  SUBCASE("by default") {
    CHECK(desk.effect(desk.revoke(desk.id(0)), all) == "k.kx");
    CHECK(desk.ledger().invitations().front().is_closed());
    desk.learn(desk.node({all[1]}));
    CHECK(desk.ledger().find_name("off") != nullptr);
  }
  SUBCASE("a keymaster") { CHECK(desk.effect(desk.revoke(desk.keymaster_id), all) == "k.kx"); }
  SUBCASE("--void-unknown") { CHECK(desk.effect(desk.revoke(desk.id(0), {.voids_unknown = true}), all) == "kxkx"); }
  SUBCASE("--keep-invitation") { CHECK(desk.effect(desk.revoke(desk.id(0), {true}), all) == "...."); }
  SUBCASE("a replaced machine") {
    CHECK(desk.effect(desk.authority.reissue(desk.ask("a"), desk.key, desk.now, desk.rng).value().order, all) ==
          "k.kx");
  }
  SUBCASE("an expired invitation") {
    desk.now += 3h;
    CHECK(desk.effect(desk.revoke(desk.id(0)), all) == "....");
  }
}

TEST_CASE("learning: a revocation without an export closes the invitation, and the ledger goes on learning") {
  LearningDesk desk;
  const std::vector all{desk.admission("a", 0), desk.admission("b", 1), desk.admission("c", 2)};
  CHECK(desk.effect(desk.revoke(desk.id(1), {.is_informed = false}), all) == ".xxx");
  desk.learn(desk.node(all));
  CHECK(desk.ledger().find_name("c") != nullptr);
}

TEST_CASE("learning: a keymaster's book counts numbers whose credentials are lost") {
  LearningDesk desk;
  NodeEvidence evidence;
  CHECK(desk.learn(evidence).unasked == std::vector<std::string>{"k1"});
  evidence.is_current = true;
  CHECK(desk.learn(evidence).unasked == std::vector<std::string>{"k1"});
  evidence.answering_keymasters = {desk.keymaster.public_key()};
  CHECK(desk.learn(evidence).unasked.empty());
  evidence = {};
  evidence.own_key = desk.keymaster.public_key();
  evidence.next_numbers[invitation_id(desk.token.key.public_key())] = 2;
  CHECK(desk.learn(evidence).unasked.empty());
  CHECK(unknown_admissions(desk.ledger(), desk.now).size() == 2);
  desk.learn(desk.node({desk.admission("a", 0), desk.admission("b", 1)}));
  CHECK(unknown_admissions(desk.ledger(), desk.now).empty());
}

TEST_CASE("learning: of a repeated number, the restored keymaster's own view voids nobody") {
  LearningDesk desk;
  const ByteVector first = desk.admission("web-1", 0), twin = desk.admission("web-2", 0);
  desk.learn(desk.node({twin}));
  NodeEvidence evidence = desk.node({twin}, {first});
  evidence.own_key = desk.keymaster.public_key();
  CHECK(desk.learn(evidence).repeats.at(0).winner.empty());
  CHECK(desk.ledger().find_id(desk.id(0)) == nullptr);
  CHECK_FALSE(desk.close().has_value());

  bool keeps_first = true;
  SUBCASE("a member that knew the earlier one") { evidence = desk.node({first}, {twin}); }
  SUBCASE("--except") { evidence.excepted = {"web-2"}; }
  SUBCASE("renew NAME") {
    evidence.preferred = {"web-2"};
    keeps_first = false;
  }
  desk.learn(evidence);
  const auto order = desk.close();
  CHECK(keeps(order, first) == keeps_first);
  CHECK(keeps(order, twin) != keeps_first);
}

TEST_CASE("learning: a backdated twin does not remove a member from the ledger") {
  LearningDesk desk;
  const ByteVector backdated = desk.admission("liar", 0), honest = desk.admission("web-1", 0);
  desk.learn(desk.node({honest}));
  desk.learn(desk.node({honest}, {backdated}));
  CHECK(keeps(desk.close(), honest));
}

TEST_CASE("learning: of two invited members that answer, the ledger chooses as the nodes do") {
  LearningDesk desk;
  const ByteVector former = desk.admission("web", 0), heir = desk.admission("web", 1);
  NodeEvidence evidence = desk.node({former, heir});
  evidence.presence[desk.id(0)].answers = evidence.presence[desk.id(1)].answers = true;
  NodeId holder = desk.id(1);
  SUBCASE("the newest admission") {}
  SUBCASE("the node's holder") {
    holder = desk.id(0);
    evidence.presence[holder].holds_name = true;
  }
  SUBCASE("a renewed member") {
    holder = desk.id(0);
    desk.learn(desk.node({former}));
    REQUIRE(desk.authority.renew({{}, desk.now + 48h}, desk.key, desk.now, desk.rng).has_value());
  }
  desk.learn(evidence);
  CHECK(desk.ledger().find_name("web")->id == holder);
}

TEST_CASE("learning: stored files do not take the name of a member that has started since its heir's admission") {
  LearningDesk desk;
  const NodeId former = desk.admit(desk.authority, "web-1").value().credential.credential.id;
  NodeEvidence evidence = desk.node({desk.admission("web-1", 0)});
  evidence.presence[former].started = desk.now + 1min;
  evidence.presence[desk.id(0)].started = desk.now + 2min;
  CHECK(desk.learn(evidence).conflicts == std::vector<std::string>{"web-1"});
  CHECK(desk.ledger().find_name("web-1")->id == former);
}

TEST_CASE("learning: a name means its newest holder") {
  LearningDesk desk;
  const SignedCredential former = desk.admit(desk.authority, "web-1").value().credential;
  const Ledger before = desk.ledger();
  NodeEvidence evidence = desk.node({join_record(former.content, former.signature), desk.admission("web-1", 0)});
  NodeId holder = desk.id(0);
  SUBCASE("an invited heir") {}
  SUBCASE("also if the former holder was renewed since") {
    desk.now += 1min;
    REQUIRE(desk.authority.renew({{}, desk.now + 48h}, desk.key, desk.now, desk.rng).has_value());
    evidence.presence[desk.id(0)].answers = true;
  }
  SUBCASE("not while the former holder answers") {
    holder = former.credential.id;
    evidence.presence[holder].answers = true;
  }
  SUBCASE("not a node that has never joined") { evidence.issued = {desk.admission("web-1", 1)}; }
  SUBCASE("also after its revocation") {
    desk.learn(evidence);
    REQUIRE(desk.authority.revoke(holder, "stolen", desk.key, desk.now).has_value());
  }
  for (int time = 0; time < 2; ++time) {
    CHECK_FALSE(desk.learn(evidence).displaced.empty());
    CHECK(desk.ledger().find_name("web-1")->id == holder);
  }
  CHECK_FALSE(desk.ledger().first_lacking(before, desk.now));  // a standby can be updated

  desk.learn(desk.node({desk.admission("k1", 2)}));
  CHECK(desk.ledger().find_name("k1")->id == desk.keymaster_id);
}

TEST_CASE("learning: a namesake is remembered after the nodes have forgotten it") {
  LearningDesk desk;
  const ByteVector former = desk.admission("web", 0), heir = desk.admission("web", 1);
  desk.learn(desk.node({former}));
  desk.learn(desk.node({heir}));
  REQUIRE(desk.to_revoke("web").size() == 2);
  CHECK_FALSE(desk.renew("").has_value());
  const std::string id = to_hex(desk.id(0));
  check_message(message_of(desk.renew("web")), {"several members", id.c_str(), "admitted 20"});

  SUBCASE("its renewal by id is not the authority's own admission") {
    REQUIRE(desk.renew(id).has_value());
    CHECK(desk.ledger().find_name("web")->id == desk.id(0));
    CHECK(desk.to_revoke("web").size() == 2);
    CHECK(desk.authority.own_ledger().value().find_name("web") == nullptr);
  }
  SUBCASE("its revocation frees the name") {
    REQUIRE(desk.authority.revoke(desk.id(0), "stolen", desk.key, desk.now).has_value());
    CHECK(desk.to_revoke("web").size() == 1);
    CHECK(desk.renew("web").has_value());
    check_message(message_of(desk.renew(id)), {"was revoked"});
  }
  SUBCASE("a closure voids both, and no renewal brings one back") {
    const auto order = desk.close({false, {"web"}, false});
    CHECK_FALSE(keeps(order, former));
    CHECK_FALSE(keeps(order, heir));
    CHECK_FALSE(desk.renew(id).has_value());
  }
  SUBCASE("a replacement revokes both, also when it is repeated") {
    const Admission wanted = desk.ask("web");
    for (int time = 0; time < 2; ++time) {
      const Reissued done = desk.authority.reissue(wanted, desk.key, desk.now, desk.rng).value();
      CHECK(done.order.id() == desk.id(1));
      CHECK(done.namesakes.at(0).id() == desk.id(0));
    }
  }
  SUBCASE("a planned order names it") {
    const NodeReport report{"NODE", desk.authority.label(), desk.authority.authorities()};
    const Ledger ledger = desk.ledger();
    CHECK(choose_members(report, &ledger, {.is_planned = true}, desk.now, desk.rng).value().left_out.size() == 1);
  }
  SUBCASE("until it expires") {
    desk.now += 26h;
    desk.learn({});
    CHECK(desk.ledger().namesakes().empty());
  }
}

TEST_CASE("learning: a member cannot hide behind a name that is its id") {
  LearningDesk desk;
  desk.learn(desk.node({desk.admission("stolen", 0), desk.admission(to_hex(desk.id(0)), 1)}));
  CHECK(desk.to_revoke(to_hex(desk.id(0))).at(0).name == "stolen");
}

TEST_CASE("learning: members that share a key are renewed and revoked one by one") {
  LearningDesk desk;
  const PublicKey shared = desk.keymaster.public_key();
  const NodeEvidence evidence = desk.node({desk.admission("a", 0, shared), desk.admission("b", 1, shared)});
  CHECK(desk.learn(evidence).conflicts.empty());
  CHECK(desk.renew("a").has_value());
  CHECK(others_with_same_key(desk.ledger(), desk.to_revoke("a")).size() == 2);
  CHECK(desk.revoke(desk.id(0), {.keeps_invitation = true}).closures.empty());
  CHECK(desk.learn(evidence).excluded.size() == 1);
  Admission renewal = desk.ask("b");
  REQUIRE(desk.authority.take_known_key(renewal, false).has_value());
  CHECK(desk.authority.admit(renewal, desk.key, desk.now, desk.rng).value().credential.credential.id == desk.id(1));

  NodeReport report{"NODE", desk.authority.label(), desk.authority.authorities()};
  const Ledger ledger = desk.ledger();
  CHECK(choose_members(report, &ledger, {.is_planned = true}, desk.now, desk.rng).value().ledger.entries().size() == 2);
}

TEST_CASE("renewal: none expires before a credential with a role that it lacks") {
  LearningDesk desk;
  const auto expiry = [&desk] { return desk.ledger().find_name("k1")->not_after; };
  REQUIRE(desk.renew("k1", 100h).has_value());
  REQUIRE(desk.renew("k1", 10h).has_value());
  CHECK(expiry() == desk.now + 10h);
  check_message(message_of(desk.renew("k1", 5h, {"ops"})), {"does not have the role 'ops'"});
  CHECK(desk.renew("k1", 5h, {"keymaster"}).value().extended.size() == 1);
  CHECK(expiry() == desk.now + 100h);
  REQUIRE(desk.renew("k1", 200h).has_value());
  REQUIRE(desk.renew("k1", 5h).has_value());
  CHECK(expiry() == desk.now + 100h);
}

TEST_CASE("learning: renewals and eras count only if signed, and not after a leak") {
  LearningDesk desk;
  const Ledger before = desk.ledger();
  Credential wider = *before.find_name("k1");
  wider.serial = wider.serial.next().value();
  wider.roles.emplace_back("ops");
  for (const bool is_signed : {false, true}) {
    const SigningKey& signer = is_signed ? desk.key : desk.keymaster;
    const SignedCredential issued = issue_credential(signer, desk.authority.cluster(), wider);
    const ViewPtr view = first_view(7, 0, {}, {ViewMember::of(wider)}, Voting::everybody, kLeaseDefault);
    NodeReport report{"NODE", desk.authority.label(), desk.authority.authorities()};
    report.evidence.renewals = {join_record(issued.content, issued.signature)};
    report.evidence.era_order = encode_view_order(sign_view_order(signer, desk.authority.cluster(), view));
    report.evidence.era = 9;
    desk.learn(report.evidence);
    CHECK(desk.ledger().find_name("k1")->has_role("ops") == is_signed);
    CHECK(desk.authority.last_era().value() == (is_signed ? 7U : 0U));
    for (const bool is_planned : {false, true}) {
      const auto chosen = choose_members(report, &before, {.is_planned = is_planned}, desk.now, desk.rng);
      CHECK(chosen.value().ledger.find_name("k1")->has_role("ops") == (is_signed && is_planned));
    }
  }
  REQUIRE(desk.renew("k1", 48h, {"keymaster"}).has_value());
  CHECK(desk.authority.own_ledger().value().find_name("k1")->roles.empty());
}

TEST_CASE("learning: a role that another authority has touched can still be removed") {
  LearningDesk desk;
  const Ledger before = desk.ledger();
  Credential other = credential_of(*before.find_name("k1"));
  other.serial = other.serial.next().value();
  NodeReport report{"NODE", desk.authority.label(), desk.authority.authorities()};
  const auto learn_other = [&] {
    const SignedCredential issued = issue_credential(desk.key, desk.authority.cluster(), credential_of(other));
    report.evidence.renewals = {join_record(issued.content, issued.signature)};
    desk.learn(report.evidence);
  };
  SUBCASE("it has removed the role") {
    other.roles.clear();
    learn_other();
    check_message(choose_members(report, &before, {}, desk.now, desk.rng).value().warnings.at(0), {"roles back"});
    REQUIRE(desk.renew("k1", 48h, {"keymaster"}).has_value());
    CHECK(desk.authority.own_ledger().value().find_name("k1")->roles.empty());
  }
  SUBCASE("it has given the key a second id") {
    desk.rng.fill(other.id);
    learn_other();
    check_message(message_of(desk.renew("k1", 48h, {"keymaster"})), {"several members"});
    CHECK(desk.renew(to_hex(other.id), 48h, {"keymaster"}).has_value());
  }
}
