// Invitations, and attacks on each of their six rules (docs/protocol/identity.md) by a thief with a token and by a
// keymaster that lies.
#include "defense/proof/equivocation.h"
#include "invitation_lab.h"
#include "wire/first_frame.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

using namespace quorumor;
using namespace quorumor::test::invited;

TEST_CASE("patterns match whole names") {
  CHECK(matches_pattern("web-*", "web-1"));
  CHECK(matches_pattern("*", "a"));
  CHECK(matches_pattern("a*b*c", "abbcbc"));
  CHECK_FALSE(matches_pattern("web-*", "xweb-1"));
  CHECK_FALSE(matches_pattern("*.eu", "a.eu.com"));
  CHECK_FALSE(matches_pattern("ab*ba", "aba"));
  CHECK_FALSE(matches_pattern("web", "web-1"));
}

TEST_CASE("a member forwards an application, and the admitted node joins and survives restarts") {
  InvitationLab lab;
  const InvitedNode node = lab.admit(lab.invite(2), "web-1");
  CHECK(node.credential.credential.roles.empty());
  const World::Index index = lab.join(node);
  lab.world.run_for(15s);
  lab.world.restart(index);
  lab.world.restart(kMember);
  CHECK(lab.world.run_until([&] { return lab.world.all_alive(); }, 10s));
}

TEST_CASE("each refusal names its cause") {
  InvitationLab lab;
  const InvitationToken token = lab.invite(2), brief = lab.invite(2, "brief", 2s);
  CHECK(lab.ask(token, "a", "db-1") == Outcome::name_not_allowed);
  lab.world.run_for(3s);
  CHECK(lab.ask(brief, "a", "web-1") == Outcome::expired);
  lab.world.crash(kFirstKeymaster);
  lab.world.crash(kSecondKeymaster);
  CHECK(lab.ask(token, "a", "web-1") == Outcome::no_answer);
  lab.world.run_for(40s);
  CHECK(lab.ask(token, "a", "web-1") == Outcome::no_keymaster);
}

TEST_CASE("a name is given away only after its holder has failed") {
  InvitationLab lab;
  const InvitationToken token = lab.invite(3);
  const InvitedNode first = lab.admit(token, "web-1");
  CHECK(lab.ask(token, "second", "web-1") == Outcome::name_taken);
  const World::Index holder = lab.join(first);
  lab.world.run_for(30s);
  CHECK(lab.ask(token, "second", "web-1") == Outcome::name_taken);
  lab.world.crash(holder);
  lab.world.run_for(40s);
  CHECK(lab.ask(token, "second", "web-1") == Outcome::admitted);

  lab.world.crash(kSecondKeymaster);
  lab.world.run_for(40s);
  CHECK(lab.ask(sim::invite(lab.world, "any", {kFirstKeymaster}, 1), "third", "n1") == Outcome::name_taken);
}

TEST_CASE("a name that is given away at once gets a later date, so the authority can tell which member to renew") {
  InvitationLab lab;
  const InvitationToken token = sim::invite(lab.world, "one", {kFirstKeymaster}, 8);
  const auto date_of = [](const InvitedNode& node) {
    return decode_credential(node.credential.content).value().not_before;
  };
  std::optional<WallTime> before;
  for (int turn = 0; turn < 6; ++turn) {
    std::optional<InvitedNode> node;
    for (int tries = 0; !node && tries < 30; ++tries) {
      lab.world.run_for(50ms);
      node = sim::enrol(lab.world, kMember, token, "machine-" + std::to_string(turn), "web-1");
    }
    REQUIRE(node.has_value());
    if (before) CHECK(date_of(*node) > *before);
    before = date_of(*node);
    const World::Index holder = sim::start_invited(lab.world, *node, kFirstKeymaster);
    lab.world.run_for(100ms);
    lab.world.leave(holder);
    lab.world.run_for(100ms);
  }
}

TEST_CASE("a keymaster signs no number twice, whatever happens to its disk") {
  InvitationLab lab;
  const InvitationToken token = sim::invite(lab.world, "one", {kFirstKeymaster}, 8);
  lab.world.set_disk_fault(kFirstKeymaster, sim::Disk::Fault::fail);
  CHECK(lab.ask(token, "web-0", "web-0") == Outcome::no_answer);
  lab.world.set_disk_fault(kFirstKeymaster, sim::Disk::Fault::none);
  const InvitedNode first = lab.admit(token, "web-1");
  lab.world.restart(kFirstKeymaster);
  lab.world.run_for(10s);
  CHECK(lab.admit(token, "web-1").credential.content == first.credential.content);
  CHECK(number_of(lab.admit(token, "web-2")) == number_of(first) + 1);
}

TEST_CASE("rule 1: a keymaster without the token admits nobody") {
  InvitationLab lab;
  InvitationToken guessed = lab.invite(2);
  guessed.key = sim::machine_key("the keymaster's own choice");
  CHECK(lab.show(sim::forge_admission(lab.world, kFirstKeymaster, guessed, "a", "web-1", 0)) == IntakeResult::forged);
  CHECK(lab.ask(guessed, "a", "web-1") == Outcome::not_signed);
  // Nor does the token without a keymaster.
  CHECK(lab.show(sim::forge_admission(lab.world, kMember, lab.invite(2), "a", "web-1", 0)) == IntakeResult::forged);
}

TEST_CASE("rule 2: a thief and a lying keymaster get no more ids than the invitation has uses, and no role") {
  InvitationLab lab;
  const InvitationToken token = lab.invite(2);
  std::set<NodeId> ids;
  for (std::uint16_t number = 0; number < 12; ++number) {
    const std::string name = "web-" + std::to_string(number);
    const auto asked = sim::enrol(lab.world, kMember, token, name, name);
    if (asked) ids.insert(asked->credential.credential.id);
    const InvitedNode forged = sim::forge_admission(lab.world, kFirstKeymaster, token, "x" + name, name, number);
    const bool is_taken = lab.show(forged) == IntakeResult::accepted;
    CHECK(is_taken == (number < 2));
    if (is_taken) ids.insert(forged.credential.credential.id);
    CHECK(forged.credential.credential.roles.empty());
  }
  CHECK(ids.size() == 4);
  CHECK(lab.show(sim::forge_admission(lab.world, kSecondKeymaster, token, "y", "db-1", 2)) == IntakeResult::refused);
}

TEST_CASE("rule 3: a used-up token admits nobody, and its flood delays no other invitation") {
  InvitationLab lab;
  const InvitationToken old = lab.invite(1);
  lab.admit(old, "web-1");
  lab.admit(old, "web-2");
  for (unsigned i = 0; i < 200; ++i) REQUIRE(lab.ask(old, "thief" + std::to_string(i), "web-3") == Outcome::used_up);
  CHECK(lab.ask(lab.invite(1, "second"), "a", "web-3") == Outcome::admitted);
}

TEST_CASE("rule 3: only signed answers end an application") {
  InvitationLab lab;
  const InvitationToken token = sim::invite(lab.world, "one", {kFirstKeymaster}, 1);
  const PublicKey own = sim::machine_key("a").public_key();
  const Digest asked = application_digest(sign_application(token.key, token.cluster(), token.grants[0], own, "web-1"));
  const ByteVector others = record_of_node(lab.admit(token, "web-2"));
  const ByteVector closure = join_record(encode_closure({token.key.public_key(), 0, 1, {}, {}}), {});
  for (const Decision& lie : {Decision{Outcome::used_up, asked, ByteVector(64)},
                              Decision{Outcome::closed, asked, closure}, Decision{Outcome::admitted, asked, others}}) {
    Applicant applicant(token, own, "web-1");
    applicant.on_connected({});
    const ByteVector record = encode_decision(lie);
    StreamMessage message;
    message.kind = StreamKind::rumors;
    message.rumors = {{kDecisionRecord, record, {}}};
    ByteVector frame;
    append_first_frame(message, token.cluster(), true, {}, frame);
    applicant.on_data(frame);
    CHECK(applicant.is_answered());
    CHECK_FALSE(applicant.is_over());
  }
}

TEST_CASE("rule 4: the id follows from the invitation and the number") {
  InvitationLab lab;
  const InvitationToken token = lab.invite(2);
  InvitedNode forged = sim::forge_admission(lab.world, kFirstKeymaster, token, "a", "web-1", 0);
  CHECK(forged.credential.credential.id ==
        sim::forge_admission(lab.world, kFirstKeymaster, token, "b", "web-2", 0).credential.credential.id);
  forged.credential.content[1] ^= std::byte{1};
  const ByteVector statement = admission_statement_record(record_of_node(forged));
  const SigningKey& key = CoreAccess::impl(lab.world.core(kFirstKeymaster)).state.identity;
  forged.credential.signature = key.sign(SignDomain::admission, lab.world.cluster(), content_of(statement));
  CHECK(lab.show(forged) == IntakeResult::refused);
}

TEST_CASE("a proof against a second key does not evict the member at a node that hears the proof first") {
  InvitationLab lab;
  const InvitationToken token = lab.invite(2);
  const InvitedNode honest = lab.admit(token, "web-1");
  const InvitedNode twin =
      sim::forge_admission(lab.world, lab.keymaster_of(honest), token, "thief", "web-9", number_of(honest));
  const auto story = [&](bool is_leaving) {
    Core core;
    core.id = twin.credential.credential.id;
    core.at = {kInvitedSerial, Generation{1}, Incarnation{1}};
    core.leaving = is_leaving;
    const auto content = encode_core(core);
    return join_record(content, sim::machine_key("thief").sign(SignDomain::core, lab.world.cluster(), content));
  };
  const auto proof = prove(RumorKind::core, story(false), story(true), record_of_node(twin));
  REQUIRE(proof.has_value());
  REQUIRE(test::offer(lab.world, kOther, RumorKind::proof, encode_proof(proof.value_or(Proof{}))) ==
          IntakeResult::accepted);
  lab.world.run_for(5s);
  lab.join(honest);
}

TEST_CASE("rules 5 and 6: one order closes the invitation, and voids all admissions that it does not list") {
  InvitationLab lab;
  const InvitationToken token = lab.invite(4);
  const InvitedNode kept = lab.admit(token, "web-1"), stolen = lab.admit(token, "web-2");
  const InvitedNode held_back = lab.admit(token, "web-3");
  const World::Index honest = lab.join(kept), thief = lab.join(stolen);
  CHECK(sim::close_invitation(lab.world, thief, token, {kept}) == VerdictError::own);
  REQUIRE_FALSE(sim::close_invitation(lab.world, kOther, token, {kept}));
  lab.world.run_for(10s);
  CHECK(lab.world.all_see(MemberState::evicted, thief));
  CHECK(lab.world.count(Event::Kind::revoked) == 1);
  lab.world.crash(thief);
  CHECK(lab.world.all_see(MemberState::alive, honest));
  CHECK(lab.ask(token, "a", "web-4") == Outcome::closed);

  lab.world.restart(kOther);
  lab.world.run_for(5s);
  CHECK(lab.world.state_of(thief, kOther) != MemberState::alive);
  const InvitedNode backdated = sim::forge_admission(lab.world, kFirstKeymaster, token, "b", "web-5", 3);
  lab.show(backdated);
  CHECK_FALSE(lab.lists(kOther, backdated));
  const World::Index late = sim::start_invited(lab.world, held_back, kOther);
  lab.world.run_for(5s);
  CHECK_FALSE(lab.lists(kOther, held_back));
  CHECK(lab.world.count(Event::Kind::revoked) == 2);
  lab.world.crash(late);

  // A newcomer learns the closure by its first sync, and the cluster's digests agree.
  const World::Index newcomer = lab.join(lab.admit(lab.invite(1, "second"), "web-6"));
  lab.world.run_for(60s);
  lab.show(held_back, newcomer);
  CHECK_FALSE(lab.lists(newcomer, held_back));
  const std::uint64_t dialled = CoreAccess::impl(lab.world.core(newcomer)).state.counters.streams_out;
  lab.world.run_for(120s);
  CHECK(CoreAccess::impl(lab.world.core(newcomer)).state.counters.streams_out == dialled);
}
