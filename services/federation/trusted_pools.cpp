#include "services/federation/trusted_pools.h"

#include "base/magics.h"
#include "crypto/primitives/container.h"
#include "services/succession/order/pinned_root.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kFileDomain = "quorumor foreign revocations";

// Enters the pool's newest term. The *pinned* root is the one that the configuration names. Once it has signed one of
// the orders, the pin is dropped and the root that the term names decides. So an old setting cannot bring back a root
// that has handed over to another.
void follow_orders(TrustedPools::Pool& pool, SuccessionHead head) {
  const bool has_handed_over = pool.given.root && has_signed_in(head, *pool.given.root);
  pool.authorities = head.authorities();
  pool.authorities.pin_root(has_handed_over ? std::nullopt : pool.given.root);
  pool.revoked.clear();
  pool.orders = std::move(head);
  ++pool.version;
}

// Keeps orders that this node does not follow, if the authority has named their root. So a liar without that
// authority's key cannot make a gateway send anything.
void keep_for_others(TrustedPools::Pool& pool, SuccessionHead head) {
  if (pool.term() > 1 || (pool.orders && head.newest().number <= pool.orders->newest().number)) return;
  Authorities unpinned = pool.authorities;
  unpinned.pin_root(std::nullopt);
  // `takes_named_root` trusts the root that the pool's authority has named. `next` means valid orders for a new term.
  if (judge_succession(head, unpinned, /*takes_named_root=*/true) != HeadVerdict::next) return;
  pool.orders = std::move(head);
  ++pool.version;
}

// The record's credential, if it is valid now and not revoked. Its signature is not checked.
std::optional<Credential> claimed_signer(const TrustedPools::Pool* pool, const Envelope::Signed& signed_record,
                                         WallTime now) {
  if (pool == nullptr || signed_record.credential.empty()) return std::nullopt;
  const auto decoded = decode_credential(content_of(signed_record.credential));
  if (!decoded || check_validity(decoded.value(), now) != Validity::valid) return std::nullopt;
  const Credential& signer = decoded.value();
  const auto revoked = pool->revoked.find(signer.id);
  if (revoked != pool->revoked.end() && signer.serial <= revoked->second.through) return std::nullopt;
  return signer;
}

}  // namespace

void attach_orders(Envelope& revocations, const SuccessionHead& head) {
  revocations.payload = encode_succession_head(head);
  if (revocations.records.empty()) revocations.records.push_back({/*credential=*/{}, head.term_record()});
}

TrustedPools::TrustedPools(const Authorities& own, Bytes file) : cluster_(own.cluster()) {
  pools_.emplace(pool_tag(cluster_), Pool{{/*name=*/"", own.root(), cluster_}, own});
  unaccepted_ = decode_file(cluster_, file).value_or(std::vector<Envelope>{});
}

std::optional<std::vector<Envelope>> TrustedPools::decode_file(const ClusterId& cluster, Bytes file) {
  ContainerReader in(file, kFileDomain);
  if (in.magic() != kForeignRevocationsMagic || in.array<sizeof(ClusterId)>() != cluster || in.failed())
    return std::nullopt;
  std::vector<Envelope> out;
  while (in.left() > 0) {
    auto envelope = decode_envelope(in.raw(in.u32()));
    if (!envelope) return std::nullopt;
    out.push_back(std::move(*envelope));
  }
  return out;
}

bool TrustedPools::is_sound(const ClusterId& cluster, Bytes file) { return decode_file(cluster, file).has_value(); }

ByteVector TrustedPools::file() const {
  std::vector<ByteVector> parts;
  for (const auto& [tag, pool] : pools_) {
    const bool follows = tag != own() && pool.term() > 1;
    if (pool.revoked.empty() && !follows) continue;
    Envelope stored = revocations_of(pool);
    // The next start follows any orders in the file, so those that are only kept for others are left out.
    if (!follows) stored.payload.clear();
    parts.push_back(encode_envelope(stored));
  }
  for (const Envelope& envelope : unaccepted_) parts.push_back(encode_envelope(envelope));
  std::size_t size = kContainerOverhead + sizeof(ClusterId);
  for (const ByteVector& part : parts) size += 4 + part.size();
  ByteVector bytes(size);
  ContainerWriter out(bytes, kForeignRevocationsMagic);
  out.raw(cluster_);
  for (const ByteVector& part : parts) {
    out.u32(static_cast<std::uint32_t>(part.size()));
    out.raw(part);
  }
  out.close(kFileDomain);
  return bytes;
}

void TrustedPools::accept(std::span<const ForeignPool> pools) {
  for (const ForeignPool& pool : pools.first(std::min(pools.size(), kForeignPoolsMax))) {
    Authorities founding(pool.authority, pool.cluster);
    founding.pin_root(pool.root);
    pools_.emplace(pool_tag(pool.cluster), Pool{pool, std::move(founding)});
  }
  for (const Envelope& stored : unaccepted_) {
    const auto found = pools_.find(stored.pool);
    if (found == pools_.end() || stored.pool == own()) continue;
    auto head = decode_succession_head(stored.payload);
    if (head && head->cluster() == found->second.given.cluster && head->is_sound()) {
      follow_orders(found->second, std::move(*head));
    }
    take_revocations(stored);
  }
  std::erase_if(unaccepted_, [this](const Envelope& stored) { return pools_.contains(stored.pool); });
  unaccepted_.resize(std::min(unaccepted_.size(), kForeignPoolsMax));
}

const TrustedPools::Pool* TrustedPools::find(PoolTag tag) const noexcept {
  const auto found = pools_.find(tag);
  return found != pools_.end() ? &found->second : nullptr;
}

TrustedPools::Pool* TrustedPools::learn_endorsements(const Envelope& envelope) {
  const auto found = pools_.find(envelope.pool);
  if (found == pools_.end()) return nullptr;
  for (const ByteVector& endorsement : envelope.endorsements) found->second.authorities.endorse(endorsement);
  return &found->second;
}

bool TrustedPools::has_genuine_signatures(const Pool& pool, const Credential& signer,
                                          const Envelope::Signed& signed_record) {
  const Bytes credential = signed_record.credential, record = signed_record.record;
  return verify_credential(pool.authorities, signer, content_of(credential), signature_of(credential)) &&
         quorumor::verify(signer.identity, SignDomain::event, pool.given.cluster, content_of(record),
                          signature_of(record));
}

bool TrustedPools::names_current_signer(const Envelope& envelope, const Envelope::Signed& signed_record, WallTime now) {
  return claimed_signer(learn_endorsements(envelope), signed_record, now).has_value();
}

std::optional<Credential> TrustedPools::verify(const Envelope& envelope, const Envelope::Signed& signed_record,
                                               WallTime now) {
  const Pool* const pool = learn_endorsements(envelope);
  auto signer = claimed_signer(pool, signed_record, now);
  if (!signer || !is_signed_(*pool, *signer, signed_record)) return std::nullopt;
  return signer;
}

TrustedPools::OrderNews TrustedPools::take_orders(const Envelope& envelope) {
  using Kind = OrderNews::Kind;
  const auto found = pools_.find(envelope.pool);
  if (found == pools_.end() || envelope.pool == own() || envelope.payload.empty()) return {};
  Pool& pool = found->second;
  auto head = decode_succession_head(envelope.payload);
  if (!head) return {Kind::refused};
  if (head->newest() == pool.authorities.term()) return {};
  const std::uint32_t term = head->newest().number;
  const SuccessionHead* const followed = pool.term() > 1 && pool.orders ? &*pool.orders : nullptr;
  // `next`: the orders are valid and lead to a new term. `no_root`: this node knows no root of that pool. `other_root`:
  // it knows one, which has not signed them.
  const HeadVerdict verdict =
      judge_with_pin(*head, pool.authorities, pool.given.root, followed, /*takes_named_root=*/false);
  if (verdict == HeadVerdict::next) {
    follow_orders(pool, std::move(*head));
    return {Kind::followed, term};
  }
  if (term <= pool.term()) return {};
  // Another root suggests a wrong setting only while the pin still applies. Once this node knows the root from a
  // followed order, it means a forgery.
  const bool may_be_misconfigured = verdict == HeadVerdict::other_root && pool.authorities.pinned_root();
  if (verdict != HeadVerdict::no_root && !may_be_misconfigured) return {Kind::refused};
  keep_for_others(pool, std::move(*head));
  return {Kind::unfollowed, term};
}

bool TrustedPools::take_revocations(const Envelope& envelope) {
  Pool* const pool = envelope.pool != own() ? learn_endorsements(envelope) : nullptr;
  if (pool == nullptr) return false;
  const std::uint64_t before = pool->version;
  const auto age = [](const auto& entry) { return std::pair(entry.second.at, entry.first); };
  for (const Envelope::Signed& each : envelope.records) {
    const auto decoded = decode_revocation(content_of(each.record));
    if (!decoded) break;
    const Revocation& revocation = decoded.value();
    const auto held = pool->revoked.find(revocation.id);
    if (held != pool->revoked.end() && revocation.serial <= held->second.through) continue;
    const bool is_full = held == pool->revoked.end() && pool->revoked.size() == Envelope::kRecordsMax;
    const auto oldest = is_full ? std::ranges::min_element(pool->revoked, {}, age) : pool->revoked.end();
    if (is_full && std::pair(revocation.at, revocation.id) < age(*oldest)) break;  // the newest come first
    if (!pool->authorities.verify(SignDomain::revocation, content_of(each.record), signature_of(each.record))) break;
    if (is_full) pool->revoked.erase(oldest);
    pool->revoked[revocation.id] = {revocation.serial, revocation.at, each.record};
    ++pool->version;
  }
  return pool->version != before;
}

Envelope TrustedPools::revocations_of(const Pool& pool) {
  std::vector<const Revoked*> newest_first;
  for (const auto& [id, revoked] : pool.revoked) newest_first.push_back(&revoked);
  std::ranges::stable_sort(newest_first, std::greater{}, &Revoked::at);
  Envelope out{.pool = pool_tag(pool.given.cluster), .endorsements = pool.authorities.endorsements()};
  for (const Revoked* const revoked : newest_first) out.records.push_back({/*credential=*/{}, revoked->record});
  if (pool.orders) attach_orders(out, *pool.orders);
  return out;
}

}  // namespace quorumor
