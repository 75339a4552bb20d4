#include "pki/authority_record.h"

#include "base/magics.h"
#include "crypto/identity/endorsement_list.h"
#include "crypto/identity/record.h"
#include "pki/era_order.h"
#include "pki/files/carried.h"
#include "pki/files/file.h"
#include "pki/files/file_kind.h"
#include "pki/handover.h"
#include "pki/succession/root_order.h"
#include "wire/verdict_kinds.h"

namespace quorumor {
namespace {

SignDomain domain_of(RumorKind order) noexcept { return *find_verdict(order)->domain; }

ByteVector encode_content(const OrderContent& what) {
  if (const auto* revocation = std::get_if<Revocation>(&what)) return encode_revocation(*revocation);
  if (const auto* leave = std::get_if<ForceLeave>(&what)) return encode_force_leave(*leave);
  if (const auto* closure = std::get_if<Closure>(&what)) return encode_closure(*closure);
  return encode_feature_order(std::get<FeatureOrder>(what));
}

template <class Decoded>
bool take(Decoded decoded, OrderContent& out) {
  if (!decoded) return false;
  out = std::move(decoded).value();
  return true;
}

}  // namespace

RumorKind AuthorityRecord::kind() const noexcept {
  if (std::holds_alternative<Revocation>(what)) return RumorKind::revocation;
  if (std::holds_alternative<Closure>(what)) return kClosureRumor;
  return std::holds_alternative<ForceLeave>(what) ? RumorKind::force_leave : RumorKind::features;
}

NodeId AuthorityRecord::id() const noexcept {
  if (const auto* revocation = std::get_if<Revocation>(&what)) return revocation->id;
  const auto* leave = std::get_if<ForceLeave>(&what);
  return leave != nullptr ? leave->id : NodeId{};
}

Authorities AuthorityRecord::authorities() const {
  Authorities out(authority, cluster());
  out.carry_all(endorsements);
  return out;
}

ByteVector AuthorityRecord::rumor() const { return join_record(content, signature); }

AuthorityRecord sign_record(const SigningKey& authority, const std::string& label, const OrderContent& what) {
  const PublicKey& root = authority.public_key();
  return sign_record(authority, Authorities(root, make_cluster_id(root, label)), label, what);
}

AuthorityRecord sign_record(const SigningKey& by, const Authorities& authorities, const std::string& label,
                            const OrderContent& what) {
  AuthorityRecord out;
  out.authority = authorities.root();
  out.label = label;
  out.endorsements = authorities.chain();
  out.what = what;
  out.content = encode_content(what);
  out.signature = by.sign(domain_of(out.kind()), out.cluster(), out.content);
  return out;
}

ByteVector encode_record(const AuthorityRecord& record) {
  ByteVector buffer(kAuthorityRecordMax - (kOrderClosuresMax - record.closures.size()) * (2 + kClosureContentMax + 64));
  Writer w(buffer);
  w.raw(as_bytes(record.endorsements.empty() ? kAuthorityRecordMagic : kAuthorityRecordMagicEndorsed));
  w.raw(record.authority);
  w.bytes8(as_bytes(record.label));
  if (!record.endorsements.empty()) write_endorsements(w, record.endorsements);
  w.u8(static_cast<std::uint8_t>(record.kind()));
  w.bytes16(record.content);
  w.raw(record.signature);
  for (const ByteVector& closure : record.closures) w.bytes16(closure);
  QUORUMOR_ASSERT(!w.failed());
  return to_vector(w.finish());
}

Fallible<AuthorityRecord> decode_record(Bytes bytes, const std::string& file) {
  const Failure not_one = fail(file +
                               " is damaged or not an authority's order; give the file that `quorumor authority "
                               "revoke`, `force-leave`, `enable` or `close` wrote, unchanged");
  const Failure forged = fail(
      file + " is not signed by the authority that it names: damaged or forged; have the authority write it again");
  Reader r(bytes);
  const Bytes magic = r.raw(kAuthorityRecordMagic.size());
  const bool endorsed = equal(magic, as_bytes(kAuthorityRecordMagicEndorsed));
  const bool has_magic = endorsed || equal(magic, as_bytes(kAuthorityRecordMagic));
  if (!has_magic) return wrong_kind(file, bytes, FileKind::order).value_or(not_one);
  AuthorityRecord out;
  out.authority = r.array<32>();
  out.label = std::string(as_text(r.bytes8()));
  if (!is_valid_label(out.label) || !is_valid_public_key(out.authority)) return not_one;
  Authorities authorities(out.authority, out.cluster());
  if (endorsed && !read_endorsements(r, authorities)) return r.failed() ? not_one : forged;
  out.endorsements = authorities.chain();
  const std::uint8_t kind = r.u8();
  out.content = to_vector(r.bytes16());
  out.signature = r.array<64>();
  while (!r.failed() && r.left() > 0 && out.closures.size() < kOrderClosuresMax) {
    const Bytes closure = r.bytes16();
    if (!is_signed_record(closure) || !decode_closure(content_of(closure))) return not_one;
    if (!authorities.verify(SignDomain::closure, content_of(closure), signature_of(closure))) return forged;
    out.closures.push_back(to_vector(closure));
  }
  if (!r.finish()) return not_one;
  const auto is_of = [kind](RumorKind wanted) { return kind == static_cast<std::uint8_t>(wanted); };
  const bool is_known = (is_of(RumorKind::revocation) && take(decode_revocation(out.content), out.what)) ||
                        (is_of(RumorKind::force_leave) && take(decode_force_leave(out.content), out.what)) ||
                        (is_of(kClosureRumor) && take(decode_closure(out.content), out.what)) ||
                        (is_of(RumorKind::features) && take(decode_feature_order(out.content), out.what));
  if (!is_known) return not_one;
  if (!authorities.verify(domain_of(out.kind()), out.content, out.signature)) return forged;
  return out;
}

Fallible<void> check_order_place(const std::string& path) {
  if (path == kStandardStream) return success();
  BOOST_OUTCOME_TRYV(check_names_file(path));
  if (!may_exist(path)) return success();
  const auto is_order = [&path](Bytes one) {
    return decode_record(one, path) || decode_era_order(one) || decode_root_order(one);
  };
  if (const auto file = read_carrier(path, std::max(kAuthorityRecordMax, kEraOrderMax))) {
    const auto records = all_carried(file.value().view(), path, StrayEnd::skipped);
    if (records && !records.value().empty() && std::ranges::all_of(records.value(), is_order)) return success();
  }
  return fail(path + " exists and is not an authority's order; give another name");
}

}  // namespace quorumor
