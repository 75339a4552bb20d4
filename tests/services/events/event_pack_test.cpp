// The format of packs, and what a gateway or an origin that lies can do with it.
#include "services/events/event_pack.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

using namespace quorumor;

namespace {

struct CountingSalts final : Rng {
  void fill(MutableBytes out) override { std::ranges::fill(out, std::byte{++last}); }
  std::uint8_t last = 0;
};

// Each event's payload is its name and its index.
ByteVector joined_pack_of(const std::vector<std::string>& names) {
  std::vector<std::string> payloads;
  payloads.reserve(names.size());
  std::vector<PackedEvent> events;
  for (const std::string& name : names) {
    payloads.push_back(name + std::to_string(events.size()));
    events.push_back({name, as_bytes(payloads.back()), static_cast<std::uint16_t>(events.size())});
  }
  CountingSalts salts;
  Payload body;
  ByteVector out = encode_pack(events, salts, [&body](const Payload& given) {
                     body = given;
                     return std::optional(Manifest{static_cast<std::uint32_t>(given->size()), {}});
                   }).value();
  out.insert(out.end(), bytes_of(body).begin(), bytes_of(body).end());
  return out;
}

std::string packed_payloads(Bytes joined) {
  const auto events = open_joined_pack(joined);
  if (!events) return "invalid";
  std::string out;
  for (const PackedEvent& event : *events) out += std::string(as_text(event.payload)) + " ";
  return out;
}

}  // namespace

TEST_CASE("packs: a few events of one name need no body") {
  const ByteVector pack = joined_pack_of({"a", "a"});
  // count | inline | name | index, size, payload | index, size, payload
  CHECK(to_hex(pack) == std::string("0200") + "00" + "0161" + "000002006130" + "010002006131");
  CHECK(packed_payloads(pack) == "a0 a1 ");
}

TEST_CASE("packs: an excerpt has only the chosen names, and verifies under the same head") {
  const ByteVector pack = joined_pack_of({"deploy", "secret", "cache", "deploy"});
  CHECK(packed_payloads(pack) == "deploy0 secret1 cache2 deploy3 ");
  const ByteVector first = pack_excerpt(pack, [](std::string_view name) { return name != "secret"; }).value();
  CHECK(packed_payloads(first) == "deploy0 cache2 deploy3 ");
  CHECK(as_text(first).find("secret") == std::string_view::npos);
  CHECK(packed_payloads(pack_excerpt(first, [](std::string_view name) { return name != "cache"; }).value()) ==
        "deploy0 deploy3 ");
  CHECK_FALSE(pack_excerpt(first, [](std::string_view name) { return name == "secret"; }));
}

TEST_CASE("packs: a gateway can change no byte of a body") {
  const ByteVector pack = pack_excerpt(joined_pack_of({"a", "b", "a"}), [](auto name) { return name == "a"; }).value();
  for (std::size_t at = decode_pack_head(pack).value().size; at < pack.size(); ++at) {
    ByteVector changed = pack;
    changed[at] ^= std::byte{1};
    CHECK(packed_payloads(changed) == "invalid");
    CHECK(packed_payloads(Bytes(pack).first(at)) == "invalid");
  }
}

TEST_CASE("packs: an origin cannot pack a reserved name, or use a number twice or outside its pack") {
  CHECK(packed_payloads(joined_pack_of({"a", "quorumor.cloned"})) == "invalid");
  CHECK(packed_payloads(joined_pack_of({"a", "quorumor.pack"})) == "invalid");
  CHECK(packed_payloads(joined_pack_of({"a", "quorumor.zone"})) == "invalid");
  constexpr std::size_t kSecondIndexAt = 11;
  for (const std::byte index : {std::byte{0}, std::byte{2}}) {
    ByteVector pack = joined_pack_of({"a", "a"});
    pack[kSecondIndexAt] = index;
    CHECK(packed_payloads(pack) == "invalid");
  }
  EventHeader record;
  record.name = kPackName;
  CHECK(pack_head_of(record, joined_pack_of({"a", "a"})));
  record.sequence = Sequence{~std::uint64_t{0}};
  CHECK_FALSE(pack_head_of(record, joined_pack_of({"a", "a"})));
}
