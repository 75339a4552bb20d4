#include "wire/renewals.h"

#include "crypto/primitives/container.h"
#include "wire/records.h"

namespace quorumor {
namespace {

constexpr std::string_view kRenewalsDomain = "quorumor renewals";

std::size_t listed_size(const std::vector<Bytes>& records) noexcept {
  std::size_t size = 0;
  for (const Bytes record : records) size += 2 + record.size();
  return size;
}

bool read_listed(Reader& r, RumorKind kind, std::vector<Bytes>& out) {
  const Bytes record = r.bytes16();
  if (!is_record_size(kind, record.size())) return false;
  out.push_back(record);
  return true;
}

// The list grows with the input, and not with the count that the input states.
bool read_counted(Reader& r, RumorKind kind, std::size_t count, std::size_t most, std::vector<Bytes>& out) {
  if (count > most) return false;
  while (out.size() < count) {
    if (!read_listed(r, kind, out)) return false;
  }
  return true;
}

}  // namespace

ByteVector encode_renewals(const RenewalList& list) {
  QUORUMOR_ASSERT(list.endorsements.size() <= kEndorsedMax && list.credentials.size() <= kRenewalsMax);
  ByteVector out(kContainerOverhead + sizeof(ClusterId) + 1 + listed_size(list.endorsements) + 4 +
                 listed_size(list.credentials));
  ContainerWriter w(out, kRenewalsMagic);
  w.raw(list.cluster);
  w.u8(static_cast<std::uint8_t>(list.endorsements.size()));
  for (const Bytes record : list.endorsements) w.bytes16(record);
  w.u32(static_cast<std::uint32_t>(list.credentials.size()));
  for (const Bytes record : list.credentials) w.bytes16(record);
  w.close(kRenewalsDomain);
  return out;
}

std::optional<RenewalList> decode_renewals(Bytes file) {
  ContainerReader r(file, kRenewalsDomain);
  if (r.magic() != kRenewalsMagic) return std::nullopt;
  RenewalList out;
  out.cluster = r.array<sizeof(ClusterId)>();
  if (!read_counted(r, RumorKind::endorsement, r.u8(), kEndorsedMax, out.endorsements)) return std::nullopt;
  if (!read_counted(r, RumorKind::credential, r.u32(), kRenewalsMax, out.credentials)) return std::nullopt;
  if (!r.finish()) return std::nullopt;
  return out;
}

ByteVector encode_renewal_message(const RenewalMessage& message) {
  const bool is_batch = message.type == RenewalMessage::Type::batch;
  ByteVector out(1 + (is_batch ? listed_size(message.credentials) : sizeof(RenewalDigests)));
  Writer w(out);
  w.u8(static_cast<std::uint8_t>(message.type));
  if (is_batch) {
    for (const Bytes record : message.credentials) w.bytes16(record);
  } else {
    for (const RenewalDigest& digest : message.digests) w.raw(digest);
  }
  QUORUMOR_ASSERT(!w.failed());
  return out;
}

std::optional<RenewalMessage> decode_renewal_message(Bytes bytes) {
  using Type = RenewalMessage::Type;
  Reader r(bytes);
  RenewalMessage out;
  out.type = static_cast<Type>(r.u8());
  if (out.type == Type::ask || out.type == Type::ask_back) {
    for (RenewalDigest& digest : out.digests) digest = r.array<sizeof(RenewalDigest)>();
  } else if (out.type != Type::batch) {
    return std::nullopt;
  }
  while (out.type == Type::batch && r.left() > 0) {
    if (!read_listed(r, RumorKind::credential, out.credentials)) return std::nullopt;
  }
  if (!r.finish()) return std::nullopt;
  return out;
}

}  // namespace quorumor
