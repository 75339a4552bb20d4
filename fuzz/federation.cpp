// What gateways carry between pools, events for one zone, and the root's orders, chosen by the first byte. Whatever a
// decoder accepts must encode to the same bytes. An envelope is taken only if it is one that the foreign site has
// signed, and an order only if it is the one that the root has signed.
#include "input.h"
#include "services/events/zoned_event.h"
#include "services/federation/forwarded_event.h"
#include "services/succession/order/root_text.h"
#include "services/succession/root_endorsements.h"
#include "services/succession/term_message.h"
#include "services/succession/terms.h"
#include "sim/world/foreign_site.h"
#include "sim/world/unauthenticated.h"
#include "stream_end.h"
#include "target.h"
#include "term_peer.h"
#include "wire/first_frame.h"

using namespace quorumor;

namespace {

constexpr WallTime kNow = wall_from_seconds(1'700'000'000);

// The same as in seeds/seeds_federation.cpp.
const sim::ForeignSite& far_site() {
  static Drbg rng{ByteArray<32>{}, "foreign site"};
  static const sim::ForeignSite site(rng, 2, kNow);
  return site;
}

bool is_heir(const Term& term) {
  static const PublicKey kHeir = test::named_key("heir").public_key();
  return term.number == 2 && term.authority == kHeir;
}

void check_envelope(Bytes input) {
  auto envelope = decode_envelope(input);
  if (!envelope) return;
  QUORUMOR_ASSERT(equal(encode_envelope(*envelope), input));
  TrustedPools pools(Authorities({}, {}), {});
  ForeignPool pool = far_site().pool();
  pool.root = fuzz::root_keys().root.fingerprint();
  pools.accept({&pool, 1});
  if (open_envelope(pools, *envelope, kNow)) QUORUMOR_ASSERT(as_text(envelope->payload) == "genuine");
  TrustedPools credulous = pools;  // reaches the checks behind the signatures
  sim::believe_any_forwarded_record(credulous);
  (void)open_envelope(credulous, *envelope, kNow);
  const bool follows = pools.take_orders(*envelope).kind == TrustedPools::OrderNews::Kind::followed;
  if (follows) QUORUMOR_ASSERT(is_heir(pools.find(envelope->pool)->authorities.term()));
  if (!pools.take_revocations(*envelope) && !follows) return;
  const ByteVector file = pools.file();
  QUORUMOR_ASSERT(TrustedPools::is_sound({}, file));
  TrustedPools restarted(Authorities({}, {}), file);
  restarted.accept({&pool, 1});
  QUORUMOR_ASSERT(restarted.find(envelope->pool)->term() == pools.find(envelope->pool)->term());
}

void check_file(Bytes input) {
  const ByteVector file =
      fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor foreign revocations", {body}); });
  if (TrustedPools::is_sound({}, file)) QUORUMOR_ASSERT(TrustedPools(Authorities({}, {}), file).file() == file);
}

void check_term_record(Bytes input) {
  if (const auto term = decode_term_record(input)) QUORUMOR_ASSERT(equal(encode_term(*term), content_of(input)));
}

void judge_head(const SuccessionHead& head) {
  Authorities held(far_site().authority.public_key(), far_site().cluster);
  for (const bool is_pinned : {false, true}) {
    if (is_pinned) held.pin_root(fuzz::root_keys().root.fingerprint());
    const HeadVerdict verdict = judge_succession(head, held, true);
    QUORUMOR_ASSERT(verdict == HeadVerdict::next ? is_heir(head.authorities().term())
                                                 : !refusal_text(verdict, head, held).empty());
  }
}

void check_succession_head(Bytes input) {
  const auto head = decode_succession_head(input);
  if (!head) return;
  QUORUMOR_ASSERT(equal(encode_succession_head(*head), input));
  judge_head(*head);
}

void check_succession(Bytes input) {
  const ByteVector file =
      fuzz::with_checksum(input, [](Bytes body) { return hash("quorumor succession file", {body}); });
  const SuccessionPtr succession = Succession::decode(file);
  if (!succession) return;
  QUORUMOR_ASSERT(equal(succession->file(), file));
  judge_head(succession->head());
  if (succession->head().is_sound()) QUORUMOR_ASSERT(succession->check_members());
}

// The body under a head that names it, because no mutation keeps the digest.
void check_succession_body(Bytes input) {
  static const SuccessionHead kHead =
      test::order_of(fuzz::root_keys(), test::first_term(far_site().authority, "far", fuzz::root_keys().root))->head();
  SuccessionHead head = kHead;
  head.orders.back().body_size = static_cast<std::uint32_t>(input.size());
  head.orders.back().body_digest = hash("quorumor succession body", {input});
  const SuccessionPtr succession = Succession::assemble(std::move(head), input);
  if (!succession) return;
  for (const Succession::Listed& member : succession->members()) {
    QUORUMOR_ASSERT(succession->find(member.id, member.identity) == &member);
  }
}

// No endorsement of the stranger that has named this root exists, so no list may vouch for it.
void check_root_endorsements(Bytes list) {
  SuccessionHead head = test::first_term(far_site().authority, "far", fuzz::root_keys().root);
  head.first_signature = signature_of(sign_term(test::named_key("stranger"), head.cluster(), head.first));
  QUORUMOR_ASSERT(verified_root_endorsements(head, list).empty());
}

void check_term_frame(Bytes input) {
  const auto frame = input.size() <= limits::kStreamMessage ? decode_term_frame(input) : std::nullopt;
  if (!frame) return;
  if (frame->type == TermFrame::Type::endorsements) check_root_endorsements(frame->bytes);
  ByteVector again;
  append_term_frame(*frame, again);
  QUORUMOR_ASSERT(equal(Bytes(again).subspan(4), input));
}

// What a stranger sends after its greeting. No order of the root lists the node, so it must stay in its term.
void check_term_exchange(Bytes input) {
  const auto world = fuzz::make_term_world();
  world->set_edit_options([](sim::World::Index, CoreOptions& options) {
    options.service_options.emplace_back(PinnedRoot{fuzz::root_keys().root.fingerprint()});
  });
  for (const char* const name : {"node", "stranger"}) {
    sim::NodeSpec spec;
    spec.name = name;
    spec.roles = {std::string(kKeymasterRole)};
    world->add(std::move(spec));
  }
  world->start(0, true);
  const SigningKey key = test::named_key("stranger");
  const auto proven = session_proof_content(false, fuzz::StreamEnd::kExporter);
  const ByteVector greeting = encode_term_greeting(
      {.identity = key.public_key(), .proof = key.sign(SignDomain::session, world->cluster(), proven)});
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors.push_back({kGreetingRecord, greeting, {}});
  ByteVector first;
  append_first_frame(message, world->cluster(), false, fuzz::StreamEnd::kExporter, first);

  fuzz::StreamEnd end(*world, 0, world->endpoint(1));
  end.accept(1);
  const bool is_greeted = !end.hear(first).empty();
  QUORUMOR_ASSERT(is_greeted && end.is_open());
  if (!input.empty()) end.hear(input);
  QUORUMOR_ASSERT(!world->peek(0).services().get<Terms>().next() && world->peek(0).authorities().term().number == 1);
}

void check_root_text(Bytes input) {
  if (const auto root = parse_root_fingerprint(as_text(input))) {
    QUORUMOR_ASSERT(parse_root_fingerprint(to_hex(*root)) == root);
  }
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
                               check_round_trip<decode_zoned_event, encode_zoned_event>,
                               check_term_record,
                               check_succession_head,
                               check_succession,
                               check_succession_body,
                               check_round_trip<decode_term_greeting, encode_term_greeting>,
                               check_term_frame,
                               check_term_exchange,
                               check_root_text};
  const std::size_t chosen = fuzz::choose(input, kChecks.size());
  kChecks[chosen](input);
}
