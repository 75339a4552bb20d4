// Seeds of the target `federation`.
#include "seeds.h"
#include "services/events/zoned_event.h"
#include "services/federation/trusted_pools.h"
#include "sim/world/foreign_site.h"

namespace quorumor::fuzz {

void make_federation_seeds() {
  const WallTime now = wall_from_seconds(1'700'000'000);
  Drbg rng{ByteArray<32>{}, "foreign site"};
  const sim::ForeignSite far(rng, 2, now);
  Envelope event = far.event(0, 1, "genuine", now);
  save_chosen("federation/event", 0, encode_envelope(event));
  const SigningKey standby = SigningKey::generate(rng);
  event.endorsements = {sign_endorsement(far.authority, far.cluster, {standby.public_key(), now})};
  save_chosen("federation/endorsed", 0, encode_envelope(event));
  const auto statement = [&](std::size_t member) { return far.statement(member, 2, "genuine", now); };
  save_chosen("federation/quorum", 0, encode_envelope(far.envelope({statement(0), statement(1)}, "genuine")));
  save_chosen("federation/revocation", 0, encode_envelope(far.revocation(1, now)));

  TrustedPools pools(Authorities({}, {}), {});
  const ForeignPool pool = far.pool();
  pools.accept({&pool, 1});
  pools.take_revocations(far.revocation(1, now));
  save_chosen("federation/file", 1, pools.file());

  const ByteVector report = encode_site_report({now, 4, 1});
  save_chosen("federation/bulletin", 2, encode_bulletin({{"load", "app.*"}, {far.envelope({far.sign(0, report)})}}));
  save_chosen("federation/report", 3, report);
  save_chosen("federation/reply", 4, encode_query_reply({{}, AnswerStatus::answered}));
  save_chosen("federation/roster", 5, encode_roster({"n1", "n2"}));
  save_chosen("federation/zoned", 6, encode_zoned_event({"west", "deploy", as_bytes("v2")}));
  save_chosen("federation/zoned_large", 6, encode_zoned_event({"west", "deploy", {}, Manifest{100'000, {}}}));
}

}  // namespace quorumor::fuzz
