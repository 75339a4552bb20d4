#include "wire/tags.h"

#include "base/codec.h"
#include "base/utf8.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint8_t kTags = 1;
constexpr std::size_t kKeyMax = 64;

}  // namespace

bool is_tag_key(std::string_view text) noexcept {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
           c == '.' || c == ':';
  };
  return !text.empty() && text.size() <= kKeyMax && std::all_of(text.begin(), text.end(), is_allowed);
}

bool is_tag_value(std::string_view text) noexcept {
  return text.find_first_of("\t\n") == std::string_view::npos && is_printable_utf8(text);
}

std::optional<ByteVector> encode_tags(const Tags& tags) {
  if (tags.empty()) return ByteVector{};
  ByteVector out(limits::kMetadata);
  Writer w(out);
  w.u8(kTags);
  for (const auto& [key, value] : tags) {
    w.bytes8(as_bytes(key));
    w.bytes16(as_bytes(value));
  }
  if (w.failed()) return std::nullopt;
  out.resize(w.finish().size());
  return out;
}

Tags decode_tags(Bytes metadata) {
  Reader r(metadata);
  if (r.u8() != kTags) return {};
  Tags out;
  while (!r.failed() && r.left() > 0) {
    std::string key(as_text(r.bytes8())), value(as_text(r.bytes16()));
    const bool is_next = out.empty() || out.rbegin()->first < key;
    if (r.failed() || !is_next || !is_tag_key(key) || !is_tag_value(value)) return {};
    out.emplace_hint(out.end(), std::move(key), std::move(value));
  }
  return r.finish() ? out : Tags{};
}

}  // namespace quorumor
