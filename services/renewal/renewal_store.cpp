#include "services/renewal/renewal_store.h"

#include "crypto/primitives/hash.h"

#include <algorithm>
#include <span>

namespace quorumor {
namespace {

RenewalDigest short_digest(std::string_view domain, Bytes content) {
  const Digest whole = hash(domain, {content});
  RenewalDigest out;
  std::copy_n(whole.begin(), out.size(), out.begin());
  return out;
}

}  // namespace

const RenewalStore::Entry* RenewalStore::find(const NodeId& id) const {
  const auto found = entries_.find(id);
  return found != entries_.end() ? &found->second : nullptr;
}

bool RenewalStore::is_news(const Credential& credential) const {
  const Entry* const held = find(credential.id);
  return held != nullptr ? held->serial < credential.serial : entries_.size() < kRenewalsMax;
}

void RenewalStore::put(const Credential& credential, Bytes record) {
  entries_.insert_or_assign(credential.id, Entry{credential.serial, credential.not_after, to_vector(record)});
  changed_.set(RenewalBuckets::of(credential.id));
}

bool RenewalStore::erase_if(FunctionRef<bool(const NodeId&, const Entry&)> should_erase) {
  const auto erased = std::erase_if(entries_, [&](const auto& held) { return should_erase(held.first, held.second); });
  if (erased > 0) changed_.set();
  return erased > 0;
}

void RenewalStore::refresh() {
  if (changed_.none()) return;
  ByteVector listed;
  for (std::size_t bucket = 0; bucket < kRenewalBuckets; ++bucket) {
    if (!changed_[bucket]) continue;
    listed.clear();
    RenewalBuckets::for_each(entries_, RenewalBuckets::Set().set(bucket), [&](const NodeId& id, const Entry& entry) {
      ByteArray<8> serial;
      store_le(serial.data(), entry.serial.value);
      listed.insert(listed.end(), id.begin(), id.end());
      listed.insert(listed.end(), serial.begin(), serial.end());
    });
    digests_[bucket] = listed.empty() ? RenewalDigest{} : short_digest("quorumor renewal bucket", listed);
  }
  digest_ = short_digest("quorumor renewal summary", std::as_bytes(std::span(digests_)));
  changed_.reset();
}

const RenewalDigests& RenewalStore::digests() {
  refresh();
  return digests_;
}

RenewalDigest RenewalStore::digest() {
  refresh();
  return digest_;
}

}  // namespace quorumor
