// A keymaster after a restart or a restore, and what members know of the numbers that it has issued.
#include "defense/proof/equivocation.h"
#include "invitation_lab.h"
#include "services/admission/admissions.h"
#include "services/admission/operations.h"
#include "services/renewal/commands.h"
#include "wire/admission_records.h"

#include <map>
#include <string>

using namespace quorumor;
using namespace quorumor::test::invited;

namespace {

struct RestoreLab : InvitationLab {
  InvitationToken token = sim::invite(world, "one", {kFirstKeymaster}, 4);
  sim::Disk backup = world.disk(kFirstKeymaster);

  auto& state(World::Index node) { return CoreAccess::impl(world.core(node)).state; }

  // The keymaster, and machines that are added from now on, reach no other member.
  void restore_apart() {
    world.crash(kFirstKeymaster);
    world.restore_disk(kFirstKeymaster, backup, std::nullopt);
    world.set_reachable([old = world.size()](World::Index from, World::Index to) {
      const auto is_apart = [old](World::Index node) { return node == kFirstKeymaster || node >= old; };
      return from == World::kNobody || to == World::kNobody || is_apart(from) == is_apart(to);
    });
    world.start(kFirstKeymaster);
  }
  void heal() {
    world.set_reachable([](World::Index, World::Index) { return true; });
  }
  // Returns the second node with the first number, once the keymaster is back among the members.
  InvitedNode repeat_number() {
    restore_apart();
    world.run_for(Admitter::kSyncGrace);
    const auto twin = sim::enrol(world, kFirstKeymaster, token, "twin", "web-2");
    REQUIRE(twin.has_value());
    REQUIRE(number_of(*twin) == 0);
    sim::start_invited(world, *twin, kFirstKeymaster);
    REQUIRE(world.run_until([&] { return lists(kFirstKeymaster, *twin); }, 10s));
    heal();
    world.run_for(60s);
    return *twin;
  }
  World::Index add_newcomer() {
    const World::Index index = world.add(test::spec("new" + std::to_string(world.size()), {kMember}));
    world.start(index);
    world.run_for(10s);
    return index;
  }
  bool sees_alive(World::Index reader, const InvitedNode& node) {
    const Member* const member = state(reader).table.find(node.credential.credential.id);
    return member != nullptr && member->state == MemberState::alive &&
           member->credential->credential.identity == node.credential.credential.identity;
  }
  // The marks of the admissions in a node's account, by name.
  std::map<std::string, AccountLine::Mark> account(World::Index node) {
    const auto parsed = parse_account(ListAdmissions{}.run(state(node).services).value().answer);
    std::map<std::string, AccountLine::Mark> out;
    for (const AccountLine& line : parsed.value()) {
      if (line.is_admission()) out[decode_credential(content_of(line.record)).value().name] = line.mark;
    }
    return out;
  }
  void forget(World::Index reader, const InvitedNode& node) {
    world.act(reader, [&](NodeCore& core) {
      auto& impl = CoreAccess::impl(core);
      impl.begin(world.now());
      impl.state.effects.post(MemberForgotten{node.credential.credential.id});
      return impl.end();
    });
  }
};

ByteVector repeat_of(const InvitedNode& one, const InvitedNode& other) {
  return encode_repeat(decode_admission_record(record_of_node(one)).value(),
                       decode_admission_record(record_of_node(other)).value())
      .value();
}

}  // namespace

TEST_CASE("a keymaster whose seeds do not answer admits after some seconds") {
  RestoreLab lab;
  lab.world.set_seeds(kFirstKeymaster, {kMember});
  lab.restore_apart();
  Applicant early(lab.token, sim::machine_key("a").public_key(), "web-1");
  CHECK(sim::attempt(lab.world, kFirstKeymaster, early) == Outcome::busy);
  lab.world.run_for(Admitter::kSyncGrace);
  const auto node = sim::enrol(lab.world, kFirstKeymaster, lab.token, "a", "web-1");
  REQUIRE(node.has_value());
  const World::Index index = sim::start_invited(lab.world, *node, kFirstKeymaster);
  CHECK(lab.world.run_until([&] { return lab.state(index).joined && lab.state(kFirstKeymaster).joined; }, 10s));
}

TEST_CASE("a restored keymaster that syncs skips the number of a node that has never joined") {
  RestoreLab lab;
  lab.admit(lab.token, "web-1");
  lab.world.run_for(5s);
  lab.restore_apart();
  lab.heal();
  lab.world.run_for(10s);
  CHECK(number_of(lab.admit(lab.token, "web-2")) == 1);
}

TEST_CASE("a repeated number is an alarm that closes the share and evicts nobody") {
  RestoreLab lab;
  const InvitedNode first = lab.admit(lab.token, "web-1");
  const World::Index earlier = lab.join(first);
  SUBCASE("the earlier member runs") {}
  SUBCASE("it is off") { lab.world.crash(earlier); }
  SUBCASE("it has left and is forgotten") {
    lab.world.leave(earlier);
    lab.world.run_for(10s);
    lab.world.crash(earlier);
    for (const World::Index reader : {kSecondKeymaster, kMember, kOther}) lab.forget(reader, first);
  }
  const InvitedNode twin = lab.repeat_number();
  CHECK(lab.world.count(kAdmissionAlarm) >= 4);
  CHECK(std::string_view(event_name(kAdmissionAlarm)) == "admission_alarm");
  CHECK(lab.ask(lab.token, "late", "web-3") == Outcome::closed);
  CHECK(lab.ask(lab.invite(1, "second"), "late", "web-3") == Outcome::admitted);

  // Any member can turn the two admissions into a proof.
  const Proof proof = prove(RumorKind::credential, record_of_node(first), record_of_node(twin),
                            lab.state(kFirstKeymaster).self->credential->record)
                          .value();
  test::offer(lab.world, kOther, RumorKind::proof, encode_proof(proof));
  lab.world.restart(kMember);
  if (!lab.world.is_running(earlier)) {
    lab.world.set_seeds(earlier, {kMember});
    lab.world.start(earlier);
  }
  lab.world.run_for(30s);
  CHECK(lab.world.count(Event::Kind::revoked) + lab.world.count(Event::Kind::member_evicted) == 0);
  for (const World::Index reader : {kSecondKeymaster, kMember, kOther}) {
    CHECK(lab.world.state_of(kFirstKeymaster, reader) == MemberState::alive);
    CHECK(lab.sees_alive(reader, first));
    CHECK(lab.state(reader).counters.rumors_bad_signature == 0);
  }
  CHECK(lab.lists(kFirstKeymaster, twin));
  const auto is_doubted = [&] { return lab.world.state_of(kFirstKeymaster, kOther) != MemberState::alive; };
  CHECK_FALSE(lab.world.run_until(is_doubted, 120s));
}

TEST_CASE("a newcomer takes neither admission of a repeated number until the authority decides") {
  RestoreLab lab;
  const InvitedNode first = lab.admit(lab.token, "web-1");
  const World::Index earlier = lab.join(first);
  const InvitedNode twin = lab.repeat_number();
  const World::Index newcomer = lab.add_newcomer();
  lab.show(first, newcomer);
  lab.show(twin, newcomer);
  CHECK(lab.state(newcomer).table.find(first.credential.credential.id) == nullptr);

  SUBCASE("by a renewal") {
    Credential renewed = first.credential.credential;
    renewed.admitted.reset();
    renewed.serial = Serial{2};
    const SignedCredential issued = issue_credential(lab.world.authority(), lab.world.cluster(), renewed);
    test::offer(lab.world, earlier, RumorKind::credential, join_record(issued.content, issued.signature));
  }
  SUBCASE("by a closure") { REQUIRE_FALSE(sim::close_invitation(lab.world, kMember, lab.token, {first})); }
  CHECK(lab.world.run_until([&] { return lab.sees_alive(newcomer, first); }, 120s));
  CHECK(lab.world.run_until([&] { return lab.sees_alive(kFirstKeymaster, first); }, 180s));
  CHECK(lab.sees_alive(kMember, first));
}

TEST_CASE("a renewal reaches its owner although the only other member lists the other key") {
  RestoreLab lab;
  const InvitedNode first = lab.admit(lab.token, "web-1");
  const World::Index earlier = lab.join(first);
  lab.repeat_number();
  lab.world.leave(lab.world.size() - 1);  // gossip brings only the renewals of live members
  lab.world.run_for(10s);
  for (World::Index i = 0; i < lab.world.size(); ++i) {
    if (i != kFirstKeymaster && i != earlier) lab.world.crash(i);
  }
  Credential renewed = first.credential.credential;
  renewed.admitted.reset();
  renewed.serial = Serial{2};
  const SignedCredential issued = issue_credential(lab.world.authority(), lab.world.cluster(), renewed);
  const ByteVector record = join_record(issued.content, issued.signature);
  const std::vector<Bytes> records{record};
  lab.world.act(kFirstKeymaster, [&](NodeCore& core) { return core.call(lab.world.now(), TakeRenewals{records}); });
  CHECK(lab.world.run_until([&] { return lab.sees_alive(kFirstKeymaster, first); }, 600s));
}

TEST_CASE("a closure from before the restore voids only the second admission") {
  RestoreLab lab;
  const InvitedNode first = lab.admit(lab.token, "web-1");
  lab.join(first);
  REQUIRE_FALSE(sim::close_invitation(lab.world, kMember, lab.token, {first}));
  lab.world.run_for(5s);
  lab.repeat_number();
  CHECK(lab.world.count(Event::Kind::revoked) == 1);
  CHECK(lab.world.state_of(kFirstKeymaster, kMember) == MemberState::alive);
  CHECK(lab.world.run_until([&] { return lab.sees_alive(kFirstKeymaster, first); }, 180s));
}

TEST_CASE("only the keymaster and a holder of the token can raise the alarm") {
  RestoreLab lab;
  const auto by = [](RestoreLab& in, World::Index signer, const std::string& name) {
    return sim::forge_admission(in.world, signer, in.token, name, name, 0);
  };
  const auto offer = [&by](RestoreLab& in, World::Index signer) {
    return test::offer(in.world, kOther, kRepeatRumor, repeat_of(by(in, kFirstKeymaster, "a"), by(in, signer, "b")));
  };
  CHECK(offer(lab, kMember) == IntakeResult::forged);
  CHECK(test::offer(lab.world, kOther, kLatestAdmissionRumor, record_of_node(by(lab, kMember, "a"))) ==
        IntakeResult::forged);
  CHECK(offer(lab, kFirstKeymaster) == IntakeResult::accepted);
}

TEST_CASE("a grant raises one alarm, however many of its numbers are repeated") {
  RestoreLab lab;
  for (std::uint16_t number = 0; number < 3; ++number) {
    const auto forge = [&](const std::string& name) {
      return sim::forge_admission(lab.world, kFirstKeymaster, lab.token, name + std::to_string(number), name, number);
    };
    test::offer(lab.world, kOther, kRepeatRumor, repeat_of(forge("a"), forge("b")));
  }
  lab.world.run_for(5s);
  CHECK(lab.world.count(kAdmissionAlarm) == 4);
}

TEST_CASE("a repeat of a renewed member's number raises the alarm") {
  RestoreLab lab;
  const InvitedNode first = lab.admit(lab.token, "web-1");
  const World::Index earlier = lab.join(first);
  Credential renewed = first.credential.credential;
  renewed.admitted.reset();
  renewed.serial = Serial{2};
  const SignedCredential issued = issue_credential(lab.world.authority(), lab.world.cluster(), renewed);
  test::offer(lab.world, earlier, RumorKind::credential, join_record(issued.content, issued.signature));
  lab.world.run_for(30s);
  REQUIRE_FALSE(lab.lists(kOther, first));
  lab.show(sim::forge_admission(lab.world, kFirstKeymaster, lab.token, "twin", "web-2", 0));
  CHECK_FALSE(lab.state(kOther).verdicts.repeat_of(renewed.id).empty());
}

TEST_CASE("a keymaster accounts for all its admissions after a restart, and a newcomer knows the latest") {
  using Mark = AccountLine::Mark;
  RestoreLab lab;
  lab.join(lab.admit(lab.token, "running"));
  const InvitedNode gone = lab.admit(lab.token, "gone");
  lab.world.crash(lab.join(gone));
  lab.admit(lab.token, "waiting");
  lab.admit(lab.token, "latest");
  lab.world.run_for(60s);
  for (const World::Index reader : {kFirstKeymaster, kSecondKeymaster, kMember, kOther}) lab.forget(reader, gone);
  lab.world.run_for(15s);
  lab.world.restart(kFirstKeymaster);
  lab.world.run_for(10s);
  const std::map<std::string, Mark> all{{"running", Mark::answers},
                                        {"gone", Mark::member},
                                        {"waiting", Mark::issued},
                                        {"latest", Mark::issued}};
  CHECK(lab.account(kFirstKeymaster) == all);

  lab.world.crash(kFirstKeymaster);
  const auto known = lab.account(lab.add_newcomer());
  CHECK(known.contains("latest"));
  CHECK_FALSE(known.contains("waiting"));
}
