// One key belongs to one member (docs/protocol/identity.md).
#include "services/admission/shared_keys.h"

#include "invitation_lab.h"

#include <boost/json/value.hpp>

using namespace quorumor;
using namespace quorumor::test::invited;

TEST_CASE("one key: keymasters refuse it under another name, before and after its member has joined") {
  InvitationLab lab;
  const InvitationToken first = sim::invite(lab.world, "one", {kFirstKeymaster}, 3);
  const InvitationToken second = sim::invite(lab.world, "two", {kSecondKeymaster}, 3);
  const InvitedNode node = lab.admit(first, "web-1");
  lab.world.run_for(3s);
  CHECK(lab.ask(second, "web-1", "web-2") == Outcome::name_not_allowed);  // known from the announcement

  lab.admit(first, "web-3");  // its announcement replaces that of web-1
  lab.world.run_for(3s);
  lab.world.restart(kFirstKeymaster);
  lab.world.run_for(10s);
  CHECK(lab.ask(first, "web-1", "web-4") == Outcome::name_not_allowed);
  CHECK(lab.ask(first, "web-1", "web-1") == Outcome::admitted);

  const World::Index index = lab.join(node);
  CHECK(lab.ask(second, "web-1", "web-5") == Outcome::name_not_allowed);
  lab.world.leave(index);
  lab.world.run_for(5s);
  CHECK(lab.ask(second, "web-1", "web-6") == Outcome::name_not_allowed);
  CHECK(lab.ask(second, "web-1", "web-1") == Outcome::admitted);
  CHECK(number_of(lab.admit(first, "web-7")) == 2);  // a refusal spends no use
}

TEST_CASE("one key: check fails once two members have signed claims with it, until they are evicted") {
  InvitationLab lab;
  const InvitationToken token = sim::invite(lab.world, "one", {kFirstKeymaster}, 3);
  const StatusSection status = shared_keys_status();
  const auto section = [&] { return status.json(lab.world.core(kOther).services()); };
  const World::Index original = lab.join(lab.admit(token, "web-1"));
  const InvitedNode copied = sim::forge_admission(lab.world, kFirstKeymaster, token, "web-1", "web-2", 1);
  lab.show(copied);
  REQUIRE(lab.lists(kOther, copied));
  CHECK(section().is_null());

  const World::Index copy = lab.join(copied);
  const CheckResult result = status.check(section());
  CHECK_FALSE(result.is_well);
  CHECK(result.text.starts_with("web-1 and web-2 have the same private key"));
  CHECK(result.text.find(to_hex(lab.world.id(copy))) != std::string::npos);

  REQUIRE_FALSE(sim::revoke(lab.world, original, kOther).has_value());
  REQUIRE_FALSE(section().is_null());
  CHECK_FALSE(status.check(section()).is_well);
  lab.world.act(kOther, [&](NodeCore& core) {
    CoreAccess::Impl& node = CoreAccess::impl(core);
    node.begin(lab.world.now());
    node.forget(*node.state.table.find(lab.world.id(original)));
    return node.end();
  });
  REQUIRE_FALSE(section().is_null());
  CHECK(status.check(section()).text.starts_with("web-2 and web-1 (evicted) have"));
  REQUIRE_FALSE(sim::revoke(lab.world, copy, kOther).has_value());
  CHECK(section().is_null());
}
