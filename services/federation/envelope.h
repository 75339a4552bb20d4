// The formats that gateways carry between pools (federation.h defines the terms). Each has exactly one encoding.
// Nothing here checks a signature.
//
//   Envelope  version u8 = 1 | pool u64 | via u64 | count u8 | {endorsement bytes8} ...
//             | count u16 | {credential bytes16 | record bytes16} ... | payload size u32 | payload
//   Bulletin  count u16 | {query pattern str8} ... | count u16 | {size u32 | envelope with a report} ...
//   Report    0x81 | time i64 ms | live u32 | failed u32
//   Reply     0x82 | query 32 | status u8 (0: a roster) | truncated u8 | payload digest 32
//
// Reports and replies are signed under SignDomain::event. Their first byte is no version of an event, so neither can
// pass for one.
#pragma once

#include "services/events/gateway_names.h"
#include "wire/message.h"

namespace quorumor {

// The first 8 bytes of a pool's ClusterId. A tag only selects a pool: signatures cover the whole id.
using PoolTag = std::uint64_t;
inline PoolTag pool_tag(const ClusterId& cluster) noexcept { return load_le<std::uint64_t>(cluster.data()); }

// Signed records of one pool, with all that another pool needs to verify them.
struct Envelope {
  static constexpr std::size_t kRecordsMax = 4096;
  struct Signed {
    ByteVector credential{};  // content || signature; empty if the authority has signed the record
    ByteVector record{};      // content || signature
    friend bool operator==(const Signed&, const Signed&) = default;
  };
  PoolTag pool = 0;                        // of the signers
  PoolTag via = 0;                         // the pool that the gateway took it from; not verified
  std::vector<ByteVector> endorsements{};  // of the pool's standby authorities
  std::vector<Signed> records{};           // at least one
  ByteVector payload{};
  friend bool operator==(const Envelope&, const Envelope&) = default;
};

// A gateway's periodic announcement in one of its pools.
struct Bulletin {
  static constexpr std::size_t kPatternsMax = 256, kReportsMax = 256;
  static constexpr std::size_t kBytesMax = 512 * 1024;
  std::vector<std::string> queries{};  // the patterns that the gateway forwards out of this pool
  std::vector<Envelope> reports{};
};

// The numbers of a pool's members, as one gateway counts them.
struct SiteReport {
  WallTime at{};
  std::uint32_t live = 0, failed = 0;
};

// The signed part of a reply. The answer or roster itself is the envelope's payload.
struct QueryReply {
  Digest query{};
  std::optional<AnswerStatus> status{};  // empty: a roster, whose payload is {name str8} ...
  bool is_truncated = false;
  Digest payload{};
};

// The encoders require values within the limits above.
ByteVector encode_envelope(const Envelope& envelope);
ByteVector encode_bulletin(const Bulletin& bulletin);
ByteVector encode_site_report(const SiteReport& report);
ByteVector encode_query_reply(const QueryReply& reply);
ByteVector encode_roster(const std::vector<std::string>& names);
std::optional<Envelope> decode_envelope(Bytes bytes);
std::optional<Bulletin> decode_bulletin(Bytes bytes);
std::optional<SiteReport> decode_site_report(Bytes content) noexcept;
std::optional<QueryReply> decode_query_reply(Bytes content) noexcept;
std::optional<std::vector<std::string>> decode_roster(Bytes bytes);

}  // namespace quorumor
