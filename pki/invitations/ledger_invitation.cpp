#include "pki/invitations/ledger_invitation.h"

#include "base/codec.h"

#include <algorithm>
#include <iterator>

namespace quorumor {
namespace {

bool read_ledger_time(Reader& r, WallTime& out) noexcept {
  const std::int64_t seconds = r.i64();
  if (r.failed() || seconds < 0 || seconds > unix_seconds(kRecordTimeMax)) return false;
  out = wall_from_seconds(seconds);
  return true;
}

}  // namespace

std::string LedgerInvitation::id() const { return invitation_text(key); }

std::size_t LedgerInvitation::uses() const noexcept {
  std::size_t sum = 0;
  for (const Range& range : ranges) sum += std::size_t{range.end} - range.first;
  return sum;
}

std::uint16_t LedgerInvitation::next_number(const Range& range) const noexcept {
  const auto after = admitted.lower_bound(range.end);
  if (after == admitted.begin()) return range.first;
  return std::max(range.first, static_cast<std::uint16_t>(std::prev(after)->first + 1));
}

std::size_t LedgerInvitation::used() const noexcept {
  std::size_t sum = 0;
  for (const Range& range : ranges) sum += std::size_t{next_number(range)} - range.first;
  return sum;
}

bool LedgerInvitation::is_closed() const noexcept {
  return std::all_of(ranges.begin(), ranges.end(), [](const Range& range) { return range.is_closed; });
}

std::vector<Closure> LedgerInvitation::close(std::uint16_t first, std::uint16_t end,
                                             const std::set<std::uint16_t>& spared, WallTime now) {
  for (Range& range : ranges) range.is_closed = range.is_closed || (first <= range.first && range.end <= end);
  std::vector<Closure> out{{key, first, end, now, {}}};
  for (auto at = admitted.lower_bound(first); at != admitted.end() && at->first < end; ++at) {
    if (spared.contains(at->first)) {
      out.back().end = at->first;
      out.push_back({key, static_cast<std::uint16_t>(at->first + 1), end, now, {}});
    }
    if (at->second.is_void() || at->second.is_unknown()) continue;
    if (out.back().kept.size() == kClosureKeptMax) {
      out.back().end = at->first;
      out.push_back({key, at->first, end, now, {}});
    }
    out.back().kept.push_back(at->second.digest);
  }
  std::erase_if(out, [](const Closure& closure) { return closure.first == closure.end; });
  for (Closure& closure : out) std::sort(closure.kept.begin(), closure.kept.end());
  return out;
}

ByteVector encode_ledger_invitation(const LedgerInvitation& invitation) {
  ByteVector out(kGrantRecordMax + invitation.ranges.size() * 37 + invitation.admitted.size() * 26);
  Writer w(out);
  w.u8(static_cast<std::uint8_t>(invitation.ranges.size()));
  for (const LedgerInvitation::Range& range : invitation.ranges) {
    w.raw(range.keymaster);
    w.u16(range.first);
    w.u16(range.end);
    w.u8(range.is_closed ? 1 : 0);
  }
  w.i64(unix_seconds(invitation.expires));
  w.u32(static_cast<std::uint32_t>(invitation.lifetime.count()));
  w.bytes8(as_bytes(invitation.pattern));
  w.bytes8(as_bytes(invitation.zone));
  w.u16(static_cast<std::uint16_t>(invitation.admitted.size()));
  for (const auto& [number, use] : invitation.admitted) {
    w.u16(number);
    w.raw(use.digest);
    w.i64(unix_seconds(use.at));
  }
  out.resize(w.finish().size());
  return out;
}

std::optional<LedgerInvitation> decode_ledger_invitation(const PublicKey& key, Bytes bytes) {
  Reader r(bytes);
  LedgerInvitation out;
  out.key = key;
  const std::size_t ranges = r.u8();
  if (ranges == 0 || ranges > kGrantsMax) return std::nullopt;
  for (std::size_t i = 0; i < ranges; ++i) out.ranges.push_back({r.array<32>(), r.u16(), r.u16(), r.u8() != 0});
  if (!read_ledger_time(r, out.expires)) return std::nullopt;
  out.lifetime = std::chrono::seconds{r.u32()};
  out.pattern = as_text(r.bytes8());
  out.zone = as_text(r.bytes8());
  const std::size_t admissions = r.u16();
  for (std::size_t i = 0; i < admissions; ++i) {
    LedgerInvitation::Use& use = out.admitted[r.u16()];
    use.digest = r.array<16>();
    if (!read_ledger_time(r, use.at)) return std::nullopt;
  }
  const auto is_sound = [&out](const LedgerInvitation::Range& range) { return is_valid(out.grant(range)); };
  if (!r.finish() || !std::all_of(out.ranges.begin(), out.ranges.end(), is_sound)) return std::nullopt;
  return out;
}

}  // namespace quorumor
