#include "services/events/selection.h"

#include "base/codec.h"
#include "membership/parts/names.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint8_t kWantsAcks = 1, kHasZone = 2;

bool contains(const std::vector<std::string>& list, std::string_view text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}

}  // namespace

std::optional<ByteVector> encode_question(const Selection& of, Bytes payload) {
  ByteArray<limits::kEventPayload> buffer;
  Writer out(buffer);
  bool fits = of.names.size() <= 0xff && of.tags.size() <= 0xff;
  out.u8(static_cast<std::uint8_t>((of.wants_acks ? kWantsAcks : 0) | (of.zone.empty() ? 0 : kHasZone)));
  if (!of.zone.empty()) out.bytes8(as_bytes(of.zone));
  out.u8(static_cast<std::uint8_t>(of.names.size()));
  for (const std::string& name : of.names) out.bytes8(as_bytes(name));
  out.u8(static_cast<std::uint8_t>(of.tags.size()));
  for (const auto& [key, values] : of.tags) {
    fits = fits && values.size() <= 0xff;
    out.bytes8(as_bytes(key));
    out.u8(static_cast<std::uint8_t>(values.size()));
    for (const std::string& value : values) out.bytes16(as_bytes(value));
  }
  out.raw(payload);
  if (!fits || out.failed()) return std::nullopt;
  return to_vector(out.finish());
}

std::optional<OpenedQuestion> decode_question(Bytes event_payload) {
  Reader in(event_payload);
  OpenedQuestion out;
  const std::uint8_t options = in.u8();
  if (options > (kWantsAcks | kHasZone)) return std::nullopt;
  out.of.wants_acks = (options & kWantsAcks) != 0;
  if ((options & kHasZone) != 0) {
    out.of.zone = as_text(in.bytes8());
    if (!is_valid_name(out.of.zone)) return std::nullopt;
  }
  for (std::size_t names = in.u8(); names > 0 && !in.failed(); --names) {
    out.of.names.emplace_back(as_text(in.bytes8()));
  }
  for (std::size_t tags = in.u8(); tags > 0 && !in.failed(); --tags) {
    auto& values = out.of.tags[std::string(as_text(in.bytes8()))];
    for (std::size_t n = in.u8(); n > 0 && !in.failed(); --n) values.emplace_back(as_text(in.bytes16()));
  }
  out.payload = in.raw(in.left());
  if (in.failed()) return std::nullopt;
  return out;
}

bool is_asked(const Selection& of, const Member& member) {
  if (member.superseded && !may_answer(member)) return false;  // a replaced machine
  if (!of.zone.empty() && of.zone != member.credential->credential.zone) return false;
  if (!of.names.empty() && (member.superseded || !contains(of.names, member.credential->credential.name))) return false;
  if (of.tags.empty()) return true;
  const Tags own = member.body ? decode_tags(member.body->metadata()) : Tags{};
  return std::all_of(of.tags.begin(), of.tags.end(), [&own](const auto& wanted) {
    const auto found = own.find(wanted.first);
    return found != own.end() && contains(wanted.second, found->second);
  });
}

bool open_query(Delivery& query, const Member& self) {
  const auto opened = decode_question(query.payload);
  if (!opened || !is_asked(opened->of, self)) return false;
  query.wants_acks = opened->of.wants_acks;
  query.zone = opened->of.zone;
  query.payload = to_vector(opened->payload);
  return true;
}

}  // namespace quorumor
