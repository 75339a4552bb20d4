// The newest renewed credential of each id, whether or not this node lists that member. Two stores merge by keeping the
// higher serial, so renewal files may arrive in any order and more than once.
//
// The first six bits of an id choose its bucket. A bucket's digest is a hash over its ids and serials, and not a sum:
// a liar chooses which signed credentials it passes on, and could make two sums collide.
//
// Bound: kRenewalsMax entries. A full store takes no new id. Callers verify first. Pure; not thread-safe.
#pragma once

#include "base/function_ref.h"
#include "membership/streams/buckets.h"
#include "wire/renewals.h"

#include <map>

namespace quorumor {

using RenewalBuckets = Buckets<kRenewalBuckets, BucketBits::high, RenewalDigest>;

class RenewalStore {
 public:
  struct Entry {
    Serial serial;
    WallTime not_after;
    ByteVector record;
  };
  using Entries = std::map<NodeId, Entry>;

  // True if `put` would change the store.
  bool is_news(const Credential& credential) const;
  // Requires: is_news; `record` is the credential's content || signature.
  void put(const Credential& credential, Bytes record);
  // Returns true if an entry was erased.
  bool erase_if(FunctionRef<bool(const NodeId&, const Entry&)> should_erase);

  const Entry* find(const NodeId& id) const;  // nullptr if there is none
  const Entries& all() const noexcept { return entries_; }
  // An empty bucket's digest is all zeros.
  const RenewalDigests& digests();
  // The hash of all buckets' digests, which a summary carries.
  RenewalDigest digest();

 private:
  void refresh();

  Entries entries_;
  RenewalDigests digests_{};
  RenewalDigest digest_{};
  RenewalBuckets::Set changed_;  // the buckets whose digests `refresh` must recompute
};

}  // namespace quorumor
