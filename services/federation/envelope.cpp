#include "services/federation/envelope.h"

#include "base/assert.h"
#include "base/codec.h"
#include "services/events/event_rules.h"
#include "services/events/foreign_answers.h"

namespace quorumor {
namespace {

constexpr std::uint8_t kEnvelopeVersion = 1, kReportTag = 0x81, kReplyTag = 0x82;

// Runs `write` on a buffer that it must fill exactly. The callers' sums follow the layouts in envelope.h.
template <class Write>
ByteVector encoded(std::size_t size, const Write& write) {
  ByteVector bytes(size);
  Writer out(bytes);
  write(out);
  QUORUMOR_ASSERT(!out.failed() && out.finish().size() == size);
  return bytes;
}

// `received` means that no handler will answer. Only the status `working` is followed by another.
bool is_final(AnswerStatus status) noexcept {
  return status == AnswerStatus::received || status == AnswerStatus::answered || status == AnswerStatus::failed;
}

}  // namespace

ByteVector encode_envelope(const Envelope& envelope) {
  std::size_t size = 1 + 8 + 8 + 1 + 2 + 4 + envelope.payload.size();
  for (const ByteVector& endorsement : envelope.endorsements) size += 1 + endorsement.size();
  for (const Envelope::Signed& each : envelope.records) size += 4 + each.credential.size() + each.record.size();
  return encoded(size, [&](Writer& out) {
    out.u8(kEnvelopeVersion);
    out.u64(envelope.pool);
    out.u64(envelope.via);
    out.u8(static_cast<std::uint8_t>(envelope.endorsements.size()));
    for (const ByteVector& endorsement : envelope.endorsements) out.bytes8(endorsement);
    out.u16(static_cast<std::uint16_t>(envelope.records.size()));
    for (const Envelope::Signed& each : envelope.records) {
      out.bytes16(each.credential);
      out.bytes16(each.record);
    }
    out.u32(static_cast<std::uint32_t>(envelope.payload.size()));
    out.raw(envelope.payload);
  });
}

std::optional<Envelope> decode_envelope(Bytes bytes) {
  Reader in(bytes);
  Envelope out;
  if (in.u8() != kEnvelopeVersion) return std::nullopt;
  out.pool = in.u64();
  out.via = in.u64();
  const std::size_t endorsements = in.u8();
  if (endorsements > kEndorsedMax) return std::nullopt;
  for (std::size_t i = 0; i < endorsements; ++i) {
    out.endorsements.push_back(to_vector(in.bytes8()));
    if (out.endorsements.back().size() != kEndorsementRecord) return std::nullopt;
  }
  const std::size_t records = in.u16();
  if (records == 0 || records > Envelope::kRecordsMax) return std::nullopt;
  for (std::size_t i = 0; i < records; ++i) {
    const Bytes credential = in.bytes16();
    const Bytes record = in.bytes16();
    if (!credential.empty() && !is_record_size(RumorKind::credential, credential.size())) return std::nullopt;
    // The size limit of a claim's body serves as the bound for any record.
    if (!is_signed_record(record) || record.size() > limits::kBody) return std::nullopt;
    out.records.push_back({to_vector(credential), to_vector(record)});
  }
  out.payload = to_vector(in.raw(in.u32()));
  if (!in.finish()) return std::nullopt;
  return out;
}

ByteVector encode_bulletin(const Bulletin& bulletin) {
  std::vector<ByteVector> reports;
  std::size_t size = 2 + 2;
  for (const std::string& pattern : bulletin.queries) size += 1 + pattern.size();
  for (const Envelope& report : bulletin.reports) size += 4 + reports.emplace_back(encode_envelope(report)).size();
  return encoded(size, [&](Writer& out) {
    out.u16(static_cast<std::uint16_t>(bulletin.queries.size()));
    for (const std::string& pattern : bulletin.queries) out.bytes8(as_bytes(pattern));
    out.u16(static_cast<std::uint16_t>(reports.size()));
    for (const ByteVector& report : reports) {
      out.u32(static_cast<std::uint32_t>(report.size()));
      out.raw(report);
    }
  });
}

std::optional<Bulletin> decode_bulletin(Bytes bytes) {
  Reader in(bytes);
  Bulletin out;
  const std::size_t patterns = in.u16();
  if (bytes.size() > Bulletin::kBytesMax || patterns > Bulletin::kPatternsMax) return std::nullopt;
  for (std::size_t i = 0; i < patterns; ++i) {
    if (!check_event_pattern(out.queries.emplace_back(as_text(in.bytes8())))) return std::nullopt;
  }
  const std::size_t reports = in.u16();
  if (reports > Bulletin::kReportsMax) return std::nullopt;
  for (std::size_t i = 0; i < reports; ++i) {
    auto report = decode_envelope(in.raw(in.u32()));
    if (!report || report->records.size() != 1 || !report->payload.empty()) return std::nullopt;
    out.reports.push_back(std::move(*report));
  }
  if (!in.finish()) return std::nullopt;
  return out;
}

ByteVector encode_site_report(const SiteReport& report) {
  return encoded(1 + 8 + 4 + 4, [&](Writer& out) {
    out.u8(kReportTag);
    out.i64(unix_millis(report.at));
    out.u32(report.live);
    out.u32(report.failed);
  });
}

std::optional<SiteReport> decode_site_report(Bytes content) noexcept {
  Reader in(content);
  const std::uint8_t tag = in.u8();
  const SiteReport out{wall_from_millis(in.i64()), in.u32(), in.u32()};
  if (!in.finish() || tag != kReportTag || out.at < WallTime{} || out.at > kRecordTimeMax) return std::nullopt;
  return out;
}

ByteVector encode_query_reply(const QueryReply& reply) {
  static_assert(AnswerStatus::received != AnswerStatus{0}, "0 marks a roster");
  return encoded(1 + 32 + 1 + 1 + 32, [&](Writer& out) {
    out.u8(kReplyTag);
    out.raw(reply.query);
    out.u8(static_cast<std::uint8_t>(reply.status.value_or(AnswerStatus{0})));
    out.u8(reply.is_truncated ? 1 : 0);
    out.raw(reply.payload);
  });
}

std::optional<QueryReply> decode_query_reply(Bytes content) noexcept {
  Reader in(content);
  QueryReply out;
  const std::uint8_t tag = in.u8();
  out.query = in.array<32>();
  if (const std::uint8_t status = in.u8(); status != 0) out.status = static_cast<AnswerStatus>(status);
  const std::uint8_t truncated = in.u8();
  out.is_truncated = truncated == 1;
  out.payload = in.array<32>();
  if (!in.finish() || tag != kReplyTag || truncated > 1 || (out.status && !is_final(*out.status))) return std::nullopt;
  return out;
}

ByteVector encode_roster(const std::vector<std::string>& names) {
  std::size_t size = 0;
  for (const std::string& name : names) size += 1 + name.size();
  return encoded(size, [&](Writer& out) {
    for (const std::string& name : names) out.bytes8(as_bytes(name));
  });
}

std::optional<std::vector<std::string>> decode_roster(Bytes bytes) {
  std::vector<std::string> out;
  for (Reader in(bytes); in.left() > 0;) {
    if (out.size() == ForeignAnswers::kMembersMax) return std::nullopt;
    if (!is_valid_member_name(out.emplace_back(as_text(in.bytes8())))) return std::nullopt;
  }
  return out;
}

}  // namespace quorumor
