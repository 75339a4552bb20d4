// The decoder of packs, over any bytes: a head and its body. An excerpt must verify under the same head, and show
// exactly the chosen events. What the decoder accepts must survive the encoder.
#include "services/events/event_pack.h"
#include "services/events/event_rules.h"
#include "target.h"

#include <algorithm>
#include <iterator>

using namespace quorumor;

namespace {

using PackedEvents = std::vector<PackedEvent>;

struct FixedSalts final : Rng {
  void fill(MutableBytes out) override { std::ranges::fill(out, std::byte{7}); }
};

bool are_same(const PackedEvents& some, const PackedEvents& others) {
  return std::ranges::equal(some, others, [](const PackedEvent& a, const PackedEvent& b) {
    return a.index == b.index && a.name == b.name && equal(a.payload, b.payload);
  });
}

// A fuzzer cannot find the digest of a changed body, so this writes it into the head.
ByteVector with_right_digest(Bytes input) {
  ByteVector joined = to_vector(input);
  const auto head = decode_pack_head(input);
  const auto digest = head && head->manifest ? pack_body_digest(input.subspan(head->size)) : std::nullopt;
  if (digest) std::ranges::copy(*digest, joined.begin() + 3);
  return joined;
}

void check_excerpt(Bytes joined, const PackedEvents& events) {
  const std::string_view chosen = events.back().name;
  PackedEvents expected;
  std::ranges::copy_if(events, std::back_inserter(expected),
                       [chosen](const PackedEvent& one) { return one.name == chosen && !is_own_name(chosen); });
  const auto excerpt = pack_excerpt(joined, [chosen](std::string_view name) { return name == chosen; });
  // Only an excerpt of a nearly full body can be too long.
  QUORUMOR_ASSERT(excerpt ? !expected.empty() : expected.empty() || joined.size() > kPackBytesMax / 2);
  if (!excerpt) return;
  const std::size_t head = decode_pack_head(joined).value().size;
  QUORUMOR_ASSERT(equal(Bytes(*excerpt).first(head), joined.first(head)));
  QUORUMOR_ASSERT(are_same(open_joined_pack(*excerpt).value(), expected));
}

void check_encoder(PackedEvents events) {
  std::size_t size = 0;
  for (std::size_t i = 0; i < events.size(); ++i) {
    events[i].index = static_cast<std::uint16_t>(i);
    size += packed_size(events[i].name.size(), events[i].payload.size(), /*is_new_name=*/true);
  }
  if (events.size() < 2 || size > kPackBytesMax) return;
  FixedSalts salts;
  Payload body;
  const auto head = encode_pack(events, salts, [&body](const Payload& given) {
    body = given;
    return std::optional(Manifest{static_cast<std::uint32_t>(given->size()), {}});
  });
  QUORUMOR_ASSERT(are_same(open_pack(head.value(), bytes_of(body)).value(), events));
}

void check_pack(Bytes joined) {
  const auto events = open_joined_pack(joined);
  if (!events || events->empty()) return;
  QUORUMOR_ASSERT(events->back().index < decode_pack_head(joined).value().count);
  for (const PackedEvent& event : *events) {
    const Delivery single = unpacked({}, event);
    QUORUMOR_ASSERT(!is_own_name(single.topic) && single.payload.size() <= limits::kEventPayload);
  }
  check_excerpt(joined, *events);
  check_encoder(*events);
}

}  // namespace

FUZZ_TARGET(packs) {
  check_pack(input);
  check_pack(with_right_digest(input));
}
