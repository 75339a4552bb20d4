#include "services/events/event_pack.h"

#include "base/assert.h"
#include "base/codec.h"
#include "services/events/event_rules.h"
#include "services/events/zoned_event.h"
#include "wire/event_names.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

namespace quorumor {
namespace {

constexpr std::uint8_t kInlineHead = 0, kHeadWithBody = 1;
constexpr std::uint8_t kShownSection = 0, kHiddenSection = 1;
constexpr std::size_t kSectionSaltBytes = 16;
constexpr std::size_t kPackHeadPrefix = 2 + 1;

struct PackSection {
  Bytes salted{};  // empty if the section is hidden
  Digest digest{};

  Bytes section() const noexcept { return salted.subspan(kSectionSaltBytes); }
};

Digest section_digest(Bytes salted) noexcept { return hash("quorumor pack section", {salted}); }

Digest digest_of_sections(const std::vector<PackSection>& sections) {
  ByteVector digests;
  for (const PackSection& one : sections) digests.insert(digests.end(), one.digest.begin(), one.digest.end());
  return hash("quorumor pack", {digests});
}

std::optional<std::vector<PackSection>> split_pack_body(Bytes body) {
  if (body.size() > kPackBytesMax) return std::nullopt;
  std::vector<PackSection> out;
  for (Reader in(body); in.left() > 0;) {
    const std::uint8_t form = in.u8();
    if (form > kHiddenSection || out.size() == kPackEventsMax) return std::nullopt;
    PackSection& section = out.emplace_back();
    if (form == kShownSection) section.salted = in.raw(in.u32());
    section.digest = form == kShownSection ? section_digest(section.salted) : in.array<sizeof(Digest)>();
    if (in.failed() || (form == kShownSection && section.salted.size() <= kSectionSaltBytes)) return std::nullopt;
  }
  return out;
}

bool is_packable(const PackedEvent& event) noexcept {
  if (event.payload.size() > limits::kEventPayload) return false;
  if (event.name != kZonedName) return is_event_name(event.name) && !is_own_name(event.name);
  const auto zoned = decode_zoned_event(event.payload);
  return zoned && !zoned->manifest;
}

// False if the section is malformed or empty.
bool read_pack_section(Bytes section, std::size_t count, std::vector<PackedEvent>& out) {
  Reader in(section);
  const std::string_view name = as_text(in.bytes8());
  do {
    const std::uint16_t index = in.u16();
    const PackedEvent event{name, in.bytes16(), index};
    if (in.failed() || index >= count || out.size() == count || !is_packable(event)) return false;
    out.push_back(event);
  } while (in.left() > 0);
  return true;
}

void write_pack_section(Writer& out, const std::vector<const PackedEvent*>& events) {
  out.bytes8(as_bytes(events.front()->name));
  for (const PackedEvent* const event : events) {
    out.u16(event->index);
    out.bytes16(event->payload);
  }
}

}  // namespace

std::optional<ByteVector> encode_pack(std::span<const PackedEvent> events, Rng& salts,
                                      FunctionRef<std::optional<Manifest>(const Payload& body)> publish) {
  std::map<std::string_view, std::vector<const PackedEvent*>> by_name;
  std::size_t size = 0;
  for (const PackedEvent& event : events) {
    size += packed_size(event.name.size(), event.payload.size(), !by_name.contains(event.name));
    by_name[event.name].push_back(&event);
  }
  QUORUMOR_ASSERT(events.size() >= 2 && events.size() <= kPackEventsMax && size <= kPackBytesMax);
  ByteArray<limits::kEventPayload> head_buffer{};
  Writer head(head_buffer);
  head.u16(static_cast<std::uint16_t>(events.size()));
  if (by_name.size() == 1) {
    Writer inline_head = head;
    inline_head.u8(kInlineHead);
    write_pack_section(inline_head, by_name.begin()->second);
    if (!inline_head.failed()) return to_vector(inline_head.finish());
  }

  ByteVector body_buffer(size), section_buffer(size);
  Writer body(body_buffer);
  std::vector<PackSection> sections;
  for (const auto& [name, named] : by_name) {
    ByteArray<kSectionSaltBytes> salt{};
    salts.fill(salt);
    Writer section(section_buffer);
    section.raw(salt);
    write_pack_section(section, named);
    body.u8(kShownSection);
    body.u32(static_cast<std::uint32_t>(section.finish().size()));
    body.raw(section.finish());
    sections.push_back({.digest = section_digest(section.finish())});
  }
  const auto manifest = publish(make_payload(Bytes(body.finish())));
  if (!manifest) return std::nullopt;
  head.u8(kHeadWithBody);
  head.raw(digest_of_sections(sections));
  head.raw(encode_manifest(*manifest));
  return to_vector(head.finish());
}

std::optional<PackHead> decode_pack_head(Bytes bytes) noexcept {
  Reader in(bytes);
  PackHead out{.count = in.u16(), .size = bytes.size()};
  const std::uint8_t form = in.u8();
  if (in.failed() || out.count < 2 || out.count > kPackEventsMax || form > kHeadWithBody) return std::nullopt;
  if (form == kInlineHead) return bytes.size() <= limits::kEventPayload ? std::optional(out) : std::nullopt;
  out.sections = in.array<sizeof(Digest)>();
  out.manifest = decode_manifest(in.raw(Manifest::kEncodedSize));
  out.size -= in.left();
  return out.manifest && out.manifest->size <= kPackBytesMax ? std::optional(out) : std::nullopt;
}

std::optional<PackHead> pack_head_of(const EventHeader& event, Bytes payload) noexcept {
  if (event.name != kPackName || event.policy != EventPolicy::origin_signed || event.is_large) return std::nullopt;
  const auto head = decode_pack_head(payload);
  const bool is_valid = head && head->size == payload.size() &&
                        event.sequence.value <= std::numeric_limits<std::uint64_t>::max() - head->count;
  return is_valid ? head : std::nullopt;
}

std::optional<Digest> pack_body_digest(Bytes body) {
  const auto sections = split_pack_body(body);
  return sections ? std::optional(digest_of_sections(*sections)) : std::nullopt;
}

std::optional<std::vector<PackedEvent>> open_pack(Bytes head, Bytes body) {
  const auto decoded = decode_pack_head(head);
  if (!decoded || decoded->size != head.size()) return std::nullopt;
  std::vector<PackedEvent> out;
  if (decoded->manifest) {
    const auto sections = split_pack_body(body);
    if (!sections || digest_of_sections(*sections) != decoded->sections) return std::nullopt;
    for (const PackSection& one : *sections) {
      if (!one.salted.empty() && !read_pack_section(one.section(), decoded->count, out)) return std::nullopt;
    }
  } else if (!body.empty() || !read_pack_section(head.subspan(kPackHeadPrefix), decoded->count, out)) {
    return std::nullopt;
  }
  std::ranges::sort(out, {}, &PackedEvent::index);
  if (std::ranges::adjacent_find(out, {}, &PackedEvent::index) != out.end()) return std::nullopt;
  return out;
}

std::optional<std::vector<PackedEvent>> open_joined_pack(Bytes joined) {
  const auto head = decode_pack_head(joined);
  return head ? open_pack(joined.first(head->size), joined.subspan(head->size)) : std::nullopt;
}

std::optional<ByteVector> pack_excerpt(Bytes joined, FunctionRef<bool(std::string_view name)> is_shown) {
  const auto is_kept = [&is_shown](std::string_view name) { return !is_own_name(name) && is_shown(name); };
  const auto events = open_joined_pack(joined);
  if (!events || std::ranges::none_of(*events, is_kept, &PackedEvent::name)) return std::nullopt;
  const std::size_t head_size = decode_pack_head(joined).value().size;
  const std::vector<PackSection> sections = split_pack_body(joined.subspan(head_size)).value();
  ByteVector buffer(head_size + kPackBytesMax);
  Writer out(buffer);
  out.raw(joined.first(head_size));
  for (const PackSection& one : sections) {
    const bool is_hidden = one.salted.empty() || !is_kept(as_text(Reader(one.section()).bytes8()));
    out.u8(is_hidden ? kHiddenSection : kShownSection);
    if (!is_hidden) out.u32(static_cast<std::uint32_t>(one.salted.size()));
    out.raw(is_hidden ? Bytes(one.digest) : one.salted);
  }
  return out.failed() ? std::nullopt : std::optional(to_vector(out.finish()));
}

Delivery unpacked(const Delivery& pack, const PackedEvent& event) {
  Delivery out = pack;
  out.sequence.value += event.index;
  out.large = nullptr;
  out.manifest = {};
  const auto zoned = event.name == kZonedName ? decode_zoned_event(event.payload) : std::nullopt;
  out.topic = zoned ? zoned->name : event.name;
  out.payload = to_vector(zoned ? zoned->payload : event.payload);
  if (zoned) out.zone = zoned->zone;
  return out;
}

}  // namespace quorumor
