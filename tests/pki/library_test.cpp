// An authority's whole life through the library alone. This program links neither CLI11 nor the protocol core.
#include "authority_fixture.h"
#include "crypto/identity/request.h"
#include "pki/files/carried.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("the library creates an authority, admits, endorses a standby, revokes and renews") {
  AuthorityFixture f;
  const AuthorityDirectory root = f.make("root");
  const SigningKey root_key = root.key(std::nullopt).value();

  const SigningKey identity = SigningKey::generate(f.rng);
  Admission admission = f.ask("n1");
  REQUIRE(take_request(make_request_token(identity), admission).has_value());
  const auto bundle = decode_bundle(encode_bundle(root.admit(admission, root_key, f.now, f.rng).value()));
  REQUIRE(bundle.has_value());
  const Credential& n1 = bundle.value().credential.credential;
  CHECK(bundle.value().cluster() == root.cluster());
  CHECK(n1.identity == identity.public_key());

  // A node that knows only the root accepts the standby's order once it has the endorsement.
  const AuthorityDirectory standby = f.endorse(root, "standby");
  const SigningKey standby_key = standby.key(std::nullopt).value();
  const AuthorityRecord order = standby.revoke(standby.find_member("n1").value(), "stolen", standby_key, f.now).value();
  CHECK(order.id() == n1.id);
  Authorities trusted(bundle.value().authority, bundle.value().cluster());
  CHECK_FALSE(trusted.verify(SignDomain::revocation, order.content, order.signature));
  trusted.endorse_all(order.endorsements);
  CHECK(trusted.verify(SignDomain::revocation, order.content, order.signature));

  // The root learns the revocation, and then renews the node only with a pardon.
  CHECK(root.learn({order.endorsements, {}, {order.rumor()}, {}}, f.now).value().revocations == 1);
  Admission renewal = f.ask(to_hex(n1.id));
  renewal.draw_tip.reset();
  check_message(message_of(root.take_known_key(renewal, true)), {"another key"});
  REQUIRE(root.take_known_key(renewal, false).has_value());
  check_message(message_of(root.admit(renewal, root_key, f.now, f.rng)), {"revoked"});
  renewal.pardon = true;
  CHECK(root.admit(renewal, root_key, f.now, f.rng).value().credential.credential.id == n1.id);

  const fs::path file = f.folder / "left";
  check_message(message_of(root.write_order(file, root_key, ForceLeave{n1.id, Generation{7}, WallTime{-1s}})),
                {"clock"});
  REQUIRE(root.write_order(file, root_key, ForceLeave{n1.id, Generation{7}, f.now}).has_value());
  CHECK(decode_record(read_carried(file, kAuthorityRecordMax).value(), "F").value().kind() == RumorKind::force_leave);
}
