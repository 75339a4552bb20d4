// What members keep across a planned order, and which refusals they report.
#include "succession_lab.h"

#include "services/succession/bans.h"
#include "services/succession/terms.h"
#include "sim/world/invitations.h"

using namespace quorumor;
using quorumor::test::SuccessionLab;

namespace {

bool has_trouble(const SuccessionLab& lab, std::size_t node, std::string_view words) {
  return lab.term_at(node).reason.value_or("").find(words) != std::string::npos;
}

bool bans(const SuccessionLab& lab, std::size_t reader, std::size_t subject) {
  const Credential& own = lab.world.credential(subject).credential;
  return lab.parts(reader).verdicts.is_evicted(own.id, own.identity, Serial{own.serial.value + 100});
}

// The order lists the member, which is revoked before anybody has carried the order out.
void revoke_after_signing(SuccessionLab& lab, std::size_t member, bool is_planned = true) {
  REQUIRE_FALSE(sim::revoke(lab.world, member, 1).has_value());
  REQUIRE(lab.within(10s, [&] { return lab.world.all_see(MemberState::evicted, member); }));
  lab.world.run_for(2s);
  if (lab.world.is_running(member)) lab.world.crash(member);
  lab.sign(is_planned);
}

void carry_out_at_revoked(SuccessionLab& lab, std::size_t member) {
  sim::place_order(lab.world, member, lab.world.order());
  lab.world.start(member);
}

}  // namespace

TEST_CASE("bans: a revoked member that carries out the planned order stays out, also after restarts") {
  SuccessionLab lab;
  lab.world.crash(3);  // so that it does not learn of its revocation
  revoke_after_signing(lab, 3);
  carry_out_at_revoked(lab, 3);
  lab.members.pop_back();
  REQUIRE(lab.gathers(60s));
  for (const std::size_t i : lab.members) {
    lab.world.restart(i);
    REQUIRE(lab.gathers());
  }
  lab.world.run_for(60s);
  CHECK(lab.term_at(3).number == 2);
  CHECK_FALSE(lab.has_key(3));
  CHECK(lab.all_running([&](std::size_t i) { return bans(lab, i, 3) && has_trouble(lab, i, "quorumor evict"); }));
  CHECK(lab.world.peek(1).stats().proofs == 0);

  // A newcomer lacks the ban, and still has the same digest.
  lab.world.crash(3);
  const std::size_t newcomer = lab.add(0);
  REQUIRE(lab.gathers());
  CHECK(lab.within(10s, [&] {
    return lab.parts(newcomer).table.pair_digest({}, {}, lab.parts(newcomer).verdicts.sum()) ==
           lab.parts(0).table.pair_digest({}, {}, lab.parts(0).verdicts.sum());
  }));
}

TEST_CASE("bans: a member that knows of its revocation refuses the planned order, and so reports no failures") {
  SuccessionLab lab;
  lab.world.crash(2);  // it misses the revocation, and so would accept the member
  REQUIRE_FALSE(sim::revoke(lab.world, 3, 1).has_value());
  REQUIRE(lab.within(10s, [&] { return lab.parts(3).silent; }));
  lab.world.run_for(2s);
  lab.world.crash(3);
  lab.sign();
  lab.give(0);
  REQUIRE(lab.gathers(60s));
  lab.world.start(2);
  REQUIRE(lab.gathers(60s));
  REQUIRE_FALSE(bans(lab, 2, 3));

  lab.world.clear_events();
  SUBCASE("from its directory") { carry_out_at_revoked(lab, 3); }
  SUBCASE("from a member without the ban") { lab.world.start(3); }
  lab.world.run_for(90s);
  CHECK(lab.term_at(3).number == 1);
  CHECK(has_trouble(lab, 3, "does not readmit it"));
  CHECK_FALSE(lab.has_told(3, Event::Kind::member_failed));
}

TEST_CASE("bans: a crash before any write of the change loses none") {
  for (std::size_t write = 0; write < 6; ++write) {
    CAPTURE(write);
    SuccessionLab lab;
    revoke_after_signing(lab, 3);
    lab.members.pop_back();
    const std::uint64_t meddler = sim::fall_while_entering(lab.world, 2, write);
    lab.give(0);
    REQUIRE(lab.within(30s, [&] { return !lab.world.is_running(2); }));
    lab.world.remove_meddler(2, meddler);
    lab.world.start(2);
    REQUIRE(lab.gathers(60s));
    CHECK(bans(lab, 2, 3));
  }
}

TEST_CASE("bans: an order after a leak has none") {
  SuccessionLab lab;
  revoke_after_signing(lab, 3, false);
  carry_out_at_revoked(lab, 3);
  CHECK(lab.gathers(90s));
  CHECK_FALSE(bans(lab, 1, 3));
}

TEST_CASE("bans: an order whose only keymaster is revoked is refused") {
  SuccessionLab lab;
  revoke_after_signing(lab, 0);
  CHECK(lab.refusal_of(1, lab.world.order()).find("all keymasters") != std::string::npos);
}

TEST_CASE("bans: the file is read back, and only by its own cluster") {
  const std::vector<Ban> all{{.serial = Serial{7}, .name = "n1"}, {.is_settled = true, .name = "n2"}};
  const ByteVector file = Bans::encode({}, all);
  CHECK(Bans::decode({}, file) == all);
  CHECK_FALSE(Bans::decode(ClusterId{std::byte{1}}, file));
  CHECK_FALSE(Bans::decode({}, Bytes(file).first(file.size() - 1)));
}

TEST_CASE("root: the setting's root replaces a term that a thief's root has handed over to it") {
  SuccessionLab lab({.members = 2, .has_root = false});
  const sim::RootKeys stolen = sim::root_keys("thief");
  REQUIRE_FALSE(sim::name_root(lab.world, 0, stolen).has_value());
  REQUIRE(lab.within(30s, [&] { return lab.term_at(1).root.has_value(); }));
  lab.world.run_for(2s);

  const SigningKey thief = sim::machine_key("thief's authority");
  const SuccessionPtr draft = sim::sign_succession(lab.world, stolen, thief, lab.plan());
  SuccessionHead before = draft->head();
  before.orders.clear();
  SuccessionOrder order = draft->order();
  order.term.root = lab.root.root;
  std::vector<ByteVector> credentials;
  for (const Succession::Listed& listed : draft->members()) credentials.push_back(to_vector(listed.record));
  SuccessionPtr handover = propose_succession(thief, before, order, {}, credentials);
  for (const SigningKey& key : stolen.signers) handover = add_root_signature(*handover, key);
  lab.sign(false);
  REQUIRE(lab.refusal_of(1, *handover) == "");
  REQUIRE(lab.within(30s, [&] { return lab.term_at(0).authority == to_hex(thief.public_key()); }));
  REQUIRE(lab.gathers());
  lab.world.set_edit_options([pin = lab.root.root.fingerprint()](std::size_t, CoreOptions& options) {
    options.service_options.emplace_back(PinnedRoot{pin});
  });
  for (const std::size_t i : lab.members) lab.world.restart(i);
  REQUIRE(lab.gathers());
  CHECK(has_trouble(lab, 1, "has not signed term 2"));

  lab.give(0);
  const std::string genuine = to_hex(lab.world.order().term().authority);
  CHECK(lab.within(60s, [&] { return lab.all_running([&](auto i) { return lab.term_at(i).authority == genuine; }); }));
  CHECK(lab.refusal_of(1, *handover) != "");
  CHECK_FALSE(lab.term_at(1).lacks_pinned_signature);
}
