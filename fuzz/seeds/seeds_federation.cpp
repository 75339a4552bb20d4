// Seeds of the target `federation`.
#include "seeds.h"
#include "services/events/event_pack.h"
#include "services/events/zoned_event.h"
#include "services/federation/trusted_pools.h"
#include "services/succession/term_message.h"
#include "sim/world/foreign_site.h"
#include "term_peer.h"

namespace quorumor::fuzz {
namespace {

struct ZeroSalts final : Rng {
  void fill(MutableBytes out) override { std::ranges::fill(out, std::byte{}); }
};

ByteVector joined_seed_pack(const std::vector<PackedEvent>& events) {
  ZeroSalts salts;
  Payload body;
  const auto keep = [&body](const Payload& given) {
    body = given;
    return std::optional(Manifest{static_cast<std::uint32_t>(given->size()), {}});
  };
  ByteVector out = encode_pack(events, salts, keep).value();
  out.insert(out.end(), bytes_of(body).begin(), bytes_of(body).end());
  return out;
}

// Seeds of the target `packs`.
void make_pack_seeds() {
  const Bytes payload = as_bytes("v2");
  const ByteVector zoned = encode_zoned_event({"west", "deploy", payload});
  const ByteVector mixed =
      joined_seed_pack({{"cache", payload, 0}, {kZonedName, zoned, 1}, {"deploy", payload, 2}, {"cache", {}, 3}});
  save("packs/inline", joined_seed_pack({{"cache", payload, 0}, {"cache", {}, 1}}));
  save("packs/body", mixed);
  save("packs/excerpt", pack_excerpt(mixed, [](std::string_view name) { return name == "cache"; }).value());
}

void make_term_seeds(const sim::ForeignSite& far, WallTime now) {
  const SuccessionHead first = test::first_term(far.authority, "far", root_keys().root);
  const SuccessionPtr order = test::order_of(root_keys(), first);
  const SigningKey heir = test::named_key("heir");
  Envelope orders = far.revocation(1, now, &heir);
  attach_orders(orders, order->head());
  save_chosen("federation/orders", 0, encode_envelope(orders));
  save_chosen("federation/term", 7, order->head().term_record());
  save_chosen("federation/head", 8, order->encoded_head());
  const SuccessionPtr unsigned_third =
      test::order_of(root_keys(), order->head(), {.authority = "third", .signatures = 0});
  save_chosen("federation/head_unsigned", 8, unsigned_third->encoded_head());
  save_chosen("federation/succession", 9, order->file());
  save_chosen("federation/succession_body", 10, order->body());
  save_chosen("federation/greeting", 11, encode_term_greeting({.has_order = true}));
  ByteVector frame;
  append_term_frame({TermFrame::Type::head, order->encoded_head()}, frame);
  save_chosen("federation/term_frame", 12, Bytes(frame).subspan(4));
  save_chosen("federation/root_text", 14, as_bytes("0x" + to_hex(root_keys().root.fingerprint())));
  save("decode/succession", order->file());
  save("decode/term", order->head().term_record());
}

void make_exchange_seeds() {
  using Type = TermFrame::Type;
  const SuccessionPtr order =
      test::order_of(root_keys(), test::first_term(make_term_world()->authority(), "sim", root_keys().root));
  const auto save_frames = [](const std::string& name, std::initializer_list<TermFrame> frames) {
    ByteVector stream;
    for (const TermFrame& frame : frames) append_term_frame(frame, stream);
    save_chosen("federation/exchange_" + name, 13, stream);
  };
  const TermFrame head{Type::head, order->encoded_head()};
  save_frames("unlisted", {head, {Type::body, order->body()}, {Type::done}});
  save_frames("denied", {head, {Type::denied}, {Type::done}});
  save_frames("want", {{Type::head}, {Type::want}});
}

}  // namespace

void make_federation_seeds() {
  const WallTime now = wall_from_seconds(1'700'000'000);
  Drbg rng{ByteArray<32>{}, "foreign site"};
  const sim::ForeignSite far(rng, 2, now);
  Envelope event = far.event(0, 1, "genuine", now);
  save_chosen("federation/event", 0, encode_envelope(event));
  const SigningKey standby = SigningKey::generate(rng);
  event.endorsements = {sign_endorsement(far.authority, far.cluster, {standby.public_key(), now})};
  save_chosen("federation/endorsed", 0, encode_envelope(event));
  ByteVector list_frame;
  append_term_frame({TermFrame::Type::endorsements, event.endorsements.front()}, list_frame);
  save_chosen("federation/root_endorsements", 12, Bytes(list_frame).subspan(4));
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
  make_term_seeds(far, now);
  make_exchange_seeds();
  make_pack_seeds();
}

}  // namespace quorumor::fuzz
