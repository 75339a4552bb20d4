// What gateways carry between pools, and events for one zone, chosen by the first byte. Whatever a decoder accepts must
// encode to the same bytes, and an envelope is taken only if it is one that the foreign site has signed.
#include "input.h"
#include "services/events/zoned_event.h"
#include "services/federation/forwarded_event.h"
#include "sim/world/foreign_site.h"
#include "target.h"

using namespace quorumor;

namespace {

constexpr WallTime kNow = wall_from_seconds(1'700'000'000);

// The same as in seeds/seeds_federation.cpp.
const sim::ForeignSite& far_site() {
  static Drbg rng{ByteArray<32>{}, "foreign site"};
  static const sim::ForeignSite site(rng, 2, kNow);
  return site;
}

void check_envelope(Bytes input) {
  auto envelope = decode_envelope(input);
  if (!envelope) return;
  QUORUMOR_ASSERT(equal(encode_envelope(*envelope), input));
  TrustedPools pools(Authorities({}, {}), {});
  const ForeignPool pool = far_site().pool();
  pools.accept({&pool, 1});
  if (open_envelope(pools, *envelope, kNow)) QUORUMOR_ASSERT(as_text(envelope->payload) == "genuine");
  (void)open_envelope(pools, *envelope, kNow, true);  // reaches the checks behind the signatures
  if (pools.take_revocations(*envelope)) QUORUMOR_ASSERT(TrustedPools::is_sound({}, pools.file()));
}

void check_file(Bytes input) {
  const ByteVector file =
      fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor foreign revocations", {body}); });
  if (TrustedPools::is_sound({}, file)) QUORUMOR_ASSERT(TrustedPools(Authorities({}, {}), file).file() == file);
}

template <auto decode, auto encode>
void check_round_trip(Bytes input) {
  if (const auto value = decode(input)) QUORUMOR_ASSERT(equal(encode(*value), input));
}

}  // namespace

FUZZ_TARGET(federation) {
  constexpr std::array kChecks{check_envelope,
                               check_file,
                               check_round_trip<decode_bulletin, encode_bulletin>,
                               check_round_trip<decode_site_report, encode_site_report>,
                               check_round_trip<decode_query_reply, encode_query_reply>,
                               check_round_trip<decode_roster, encode_roster>,
                               check_round_trip<decode_zoned_event, encode_zoned_event>};
  const std::size_t chosen = fuzz::choose(input, kChecks.size());
  kChecks[chosen](input);
}
