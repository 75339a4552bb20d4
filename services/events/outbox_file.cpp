#include "services/events/outbox_file.h"

#include "base/assert.h"
#include "base/codec.h"
#include "base/magics.h"
#include "base/names.h"
#include "wire/event_names.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorumor {
namespace {

constexpr std::size_t kOutboxHeadBytes = kOutboxMagic.size() + sizeof(ClusterId) + sizeof(std::uint64_t);
constexpr std::uint8_t kSignedEntry = 1, kUnsentEntry = 2, kDepartureEntry = 3;

Digest outbox_checksum(Bytes piece) { return hash("quorumor outbox", {piece}); }

bool read_signed_entry(Reader& in, StoredOutbox& out) {
  const Bytes record = in.bytes16();
  const Bytes payload = in.bytes16();
  const Bytes large = in.raw(in.u32());
  if (in.failed() || !is_record_size(RumorKind::event, record.size())) return false;
  if (payload.size() > limits::kEventPayload || large.size() > limits::kLargePayload) return false;
  out.sent.push_back({{to_vector(record), to_vector(payload)}, large.empty() ? nullptr : make_payload(large)});
  return true;
}

bool read_unsent_entry(Reader& in, StoredOutbox& out) {
  UnsentEvent event;
  event.number = in.u64();
  event.accepted_at = std::clamp(wall_from_millis(in.i64()), WallTime{}, kRecordTimeMax);
  event.ttl = std::chrono::milliseconds{in.u32()};
  event.policy = static_cast<EventPolicy>(in.u8());
  event.name = as_text(in.bytes8());
  event.zone = as_text(in.bytes8());
  const Bytes payload = in.raw(in.u32());
  if (in.failed() || payload.size() > limits::kLargePayload) return false;
  if (event.policy != EventPolicy::origin_signed && event.policy != EventPolicy::corroborated) return false;
  if (event.ttl < kEventTtlMin || event.ttl > kEventTtlMax) return false;
  if (!is_event_name(event.name) || (!event.zone.empty() && !is_valid_name(event.zone))) return false;
  event.payload = make_payload(payload);
  out.unsent.push_back(std::move(event));
  return true;
}

// Adds the entries of the piece at the start of `file`, and returns its size. Returns 0 and adds nothing if it is
// invalid.
std::size_t read_outbox_piece(const ClusterId& cluster, std::string_view magic, Bytes file, StoredOutbox& out,
                              std::uint64_t& departed) {
  Reader piece(file);
  if (as_text(piece.raw(magic.size())) != magic || !equal(piece.raw(cluster.size()), cluster)) return 0;
  const std::uint64_t length = piece.u64();
  if (length > piece.left()) return 0;
  Reader in(piece.raw(static_cast<std::size_t>(length)));
  const Bytes covered = file.first(file.size() - piece.left());
  if (!equal(piece.raw(sizeof(Digest)), outbox_checksum(covered))) return 0;

  StoredOutbox added;
  std::uint64_t last = departed;
  while (in.left() > 0) {
    const std::uint8_t type = in.u8();
    if (type == kDepartureEntry) last = std::max(last, in.u64());
    const bool is_valid = (type == kSignedEntry && read_signed_entry(in, added)) ||
                          (type == kUnsentEntry && read_unsent_entry(in, added)) || type == kDepartureEntry;
    if (!is_valid || in.failed()) return 0;
  }
  std::ranges::move(added.sent, std::back_inserter(out.sent));
  std::ranges::move(added.unsent, std::back_inserter(out.unsent));
  departed = last;
  return file.size() - piece.left();
}

}  // namespace

void OutboxPiece::add_signed(Bytes record, Bytes payload, Bytes large) {
  ByteArray<1 + 2 + EventSnapshot::kRecordMax + 2 + limits::kEventPayload + 4> buffer{};
  Writer out(buffer);
  out.u8(kSignedEntry);
  out.bytes16(record);
  out.bytes16(payload);
  out.u32(static_cast<std::uint32_t>(large.size()));
  QUORUMOR_ASSERT(!out.failed());
  append(out.finish());
  append(large);
}

void OutboxPiece::add_unsent(const UnsentEvent& event) {
  ByteArray<1 + 8 + 8 + 4 + 1 + 2 * (1 + kNameMax) + 4> buffer{};
  Writer out(buffer);
  out.u8(kUnsentEntry);
  out.u64(event.number);
  out.i64(unix_millis(event.accepted_at));
  out.u32(static_cast<std::uint32_t>(event.ttl.count()));
  out.u8(static_cast<std::uint8_t>(event.policy));
  out.bytes8(as_bytes(event.name));
  out.bytes8(as_bytes(event.zone));
  out.u32(static_cast<std::uint32_t>(bytes_of(event.payload).size()));
  QUORUMOR_ASSERT(!out.failed());
  append(out.finish());
  append(bytes_of(event.payload));
}

void OutboxPiece::add_departure(std::uint64_t last_number) {
  ByteArray<1 + 8> buffer{};
  Writer out(buffer);
  out.u8(kDepartureEntry);
  out.u64(last_number);
  append(buffer);
}

ByteVector OutboxPiece::encode(const ClusterId& cluster, bool is_whole) const {
  ByteVector piece(kOutboxHeadBytes + entries_.size() + sizeof(Digest));
  Writer out(piece);
  out.raw(as_bytes(is_whole ? kOutboxMagic : kOutboxChangeMagic));
  out.raw(cluster);
  out.u64(entries_.size());
  out.raw(entries_);
  out.raw(outbox_checksum(out.finish()));
  return piece;
}

std::optional<StoredOutbox> decode_outbox(const ClusterId& cluster, Bytes file) {
  StoredOutbox out;
  std::uint64_t departed = 0;
  std::size_t size = read_outbox_piece(cluster, kOutboxMagic, file, out, departed);
  if (size == 0) return std::nullopt;
  while (size > 0) {
    file = file.subspan(size);
    size = read_outbox_piece(cluster, kOutboxChangeMagic, file, out, departed);
  }
  out.lost = file.size();
  std::erase_if(out.unsent, [departed](const UnsentEvent& event) { return event.number <= departed; });
  return out;
}

bool is_later_outbox(Bytes file) noexcept {
  const std::string_view magic = as_text(file).substr(0, kOutboxMagic.size());
  return magic.starts_with(any_version(kOutboxMagic)) && magic > kOutboxMagic && magic.back() <= '9';
}

bool is_outbox_change(Bytes bytes) noexcept { return as_text(bytes).starts_with(kOutboxChangeMagic); }

}  // namespace quorumor
