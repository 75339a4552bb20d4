#include "defense/certificate/certificate.h"

#include "base/codec.h"
#include "base/magics.h"
#include "crypto/identity/authorities.h"

#include <algorithm>

namespace quorumor {
namespace {

using Verdict = Certificate::Verdict;

constexpr std::size_t kRankedSize = sizeof(NodeId) + 1;
constexpr std::size_t kAccuserLeast = 3 * 2;  // three lengths

Digest signed_digest(Bytes content) noexcept { return hash("quorumor certificate", {content}); }

void write_death(Writer& w, const Certificate::Death& death) {
  w.bytes16(death.announcement);
  w.bytes16(death.keymaster);
  w.u32(death.members);
  w.i64(unix_millis(death.suspected));
  w.i64(unix_millis(death.probed));
  w.u16(static_cast<std::uint16_t>(death.ranked.size()));
  for (const Certificate::Ranked& ranked : death.ranked) {
    w.raw(ranked.id);
    w.u8(ranked.out_of_reach ? 1 : 0);
  }
  w.u16(static_cast<std::uint16_t>(death.accusers.size()));
  for (const Certificate::Accuser& accuser : death.accusers) {
    w.bytes16(accuser.credential);
    w.bytes16(accuser.core);
    w.bytes16(accuser.accusation);
  }
}

// Reads as Reader does: after the first failure everything is empty, and `finish` tells.
class RecordReader {
 public:
  explicit RecordReader(Bytes file) : r_(file) {}

  ByteVector record(RumorKind kind) {
    const Bytes bytes = r_.bytes16();
    if (!is_record_size(kind, bytes.size())) sound_ = false;
    return sound_ ? to_vector(bytes) : ByteVector{};
  }
  ByteVector chain_record(bool is_first) {
    Reader ahead = r_;
    const Bytes bytes = ahead.bytes16();
    if (!is_first || !sound_ || !is_term_record(bytes)) return record(RumorKind::endorsement);
    r_ = ahead;
    return to_vector(bytes);
  }
  ByteVector record_or_nothing(RumorKind kind) {
    Reader ahead = r_;
    if (ahead.u16() != 0 || ahead.failed()) return record(kind);
    r_ = ahead;
    return {};
  }
  WallTime time() {
    const std::int64_t ms = r_.i64();
    if (ms < 0 || ms > unix_millis(kRecordTimeMax)) sound_ = false;
    return sound_ ? wall_from_millis(ms) : WallTime{};
  }
  bool flag() {
    const std::uint8_t value = r_.u8();
    if (value > 1) sound_ = false;
    return value == 1;
  }
  // How many items of at least `size` bytes follow; 0 if so many cannot.
  std::size_t count(std::size_t claimed, std::size_t size) {
    if (claimed * size > r_.left()) sound_ = false;
    return sound_ && !r_.failed() ? claimed : 0;
  }
  Reader& raw() noexcept { return r_; }
  void refuse() noexcept { sound_ = false; }
  bool finish() const noexcept { return sound_ && r_.finish(); }

 private:
  Reader r_;
  bool sound_ = true;
};

Certificate::Death read_death(RecordReader& r) {
  Certificate::Death out;
  out.announcement = r.record(RumorKind::announcement);
  out.keymaster = r.record(RumorKind::credential);
  out.members = r.raw().u32();
  out.suspected = r.time();
  out.probed = r.time();
  out.ranked.resize(r.count(r.raw().u16(), kRankedSize));
  for (Certificate::Ranked& ranked : out.ranked) {
    ranked.id = r.raw().array<16>();
    ranked.out_of_reach = r.flag();
  }
  out.accusers.resize(r.count(r.raw().u16(), kAccuserLeast));
  for (Certificate::Accuser& accuser : out.accusers) {
    accuser.credential = r.record(RumorKind::credential);
    accuser.core = r.record(RumorKind::core);
    accuser.accusation = r.record(RumorKind::accusation);
  }
  return out;
}

}  // namespace

ByteVector encode_certificate(const Certificate& c, const SigningKey& identity) {
  ByteVector buffer(kCertificateMax);
  Writer w(MutableBytes(buffer).first(kCertificateMax - sizeof(Signature)));
  w.raw(as_bytes(kCertificateMagic));
  w.raw(c.cluster);
  w.u8(static_cast<std::uint8_t>(c.verdict));
  w.i64(unix_millis(c.at));
  w.bytes16(c.credential);
  w.bytes16(c.core);
  w.u8(static_cast<std::uint8_t>(c.endorsements.size()));
  for (const ByteVector& record : c.endorsements) w.bytes16(record);
  if (c.death) {
    write_death(w, *c.death);
  } else {
    w.bytes16(c.record);
  }
  w.bytes16(c.maker);
  const Bytes content = w.finish();
  if (content.empty()) return {};
  const Signature signature = identity.sign(SignDomain::certificate, c.cluster, signed_digest(content));
  const std::size_t size = content.size();
  std::copy(signature.begin(), signature.end(), buffer.begin() + static_cast<std::ptrdiff_t>(size));
  buffer.resize(size + signature.size());
  buffer.shrink_to_fit();
  return buffer;
}

std::optional<SignedCertificate> decode_certificate(Bytes file) {
  if (file.size() > kCertificateMax || file.size() <= sizeof(Signature)) return std::nullopt;
  const Bytes content = file.first(file.size() - sizeof(Signature));
  RecordReader r(content);
  if (!equal(r.raw().raw(kCertificateMagic.size()), as_bytes(kCertificateMagic))) return std::nullopt;
  SignedCertificate out;
  Certificate& c = out.certificate;
  c.cluster = r.raw().array<32>();
  c.verdict = static_cast<Verdict>(r.raw().u8());
  if (c.verdict < Verdict::death || c.verdict > Verdict::leave) return std::nullopt;
  c.at = r.time();
  c.credential = r.record(RumorKind::credential);
  c.core = r.record_or_nothing(RumorKind::core);
  const std::size_t endorsements = r.raw().u8();
  if (endorsements > kChainRecordsMax) return std::nullopt;
  for (std::size_t i = 0; i < endorsements; ++i) c.endorsements.push_back(r.chain_record(i == 0));
  if (c.verdict == Verdict::death) {
    c.death = read_death(r);
  } else if (c.verdict == Verdict::leave) {
    if (!r.record_or_nothing(RumorKind::core).empty()) r.refuse();
  } else {
    c.record = r.record(kind_of(c.verdict));
  }
  c.maker = r.record(RumorKind::credential);
  if (!r.finish()) return std::nullopt;
  out.digest = signed_digest(content);
  out.signature = signature_of(file);
  return out;
}

RumorKind kind_of(Verdict verdict) noexcept {
  switch (verdict) {
    case Verdict::revocation: return RumorKind::revocation;
    case Verdict::proof: return RumorKind::proof;
    case Verdict::force_leave: return RumorKind::force_leave;
    case Verdict::death:
    case Verdict::leave: break;
  }
  return RumorKind::core;
}

const char* to_string(Verdict verdict) noexcept {
  switch (verdict) {
    case Verdict::death: return "death";
    case Verdict::revocation: return "revocation";
    case Verdict::proof: return "proof";
    case Verdict::force_leave: return "force_leave";
    case Verdict::leave: return "leave";
  }
  return "?";
}

}  // namespace quorumor
