// An authority's order (a revocation, a force-leave or a feature order), as a file that an operator brings to any node
// of the cluster with `quorumor apply FILE --dir NODEDIR`. The file is signed and not secret.
//
// "QRECD1" | root authority's key 32 | label str8 | kind u8 (RumorKind: revocation 6, force_leave 7, features 11)
// | content bytes16 | signature 64. A standby's file starts with "QRECD2" and has the standby's endorsements (count u8
// | {record bytes16}
// ...) after the label, for agents that do not know the standby yet. The file can be verified without other data, so a
// damaged or foreign file is detected before any agent is contacted. If the cluster has a root, every file has that
// list, with the term record.
//
// An order that closes an invitation has the kind 72 (wire/closure.h). It, and the revocation of a keymaster, may end
// with further closures: {record bytes16} ...
#pragma once

#include "base/failure.h"
#include "crypto/identity/authorities.h"
#include "wire/closure.h"
#include "wire/records.h"

#include <string>
#include <variant>

namespace quorumor {

using OrderContent = std::variant<Revocation, ForceLeave, FeatureOrder, Closure>;

struct AuthorityRecord {
  PublicKey authority{};
  std::string label;
  OrderContent what;
  ByteVector content;
  Signature signature{};
  std::vector<ByteVector> endorsements{};  // Authorities::chain; none: signed by `authority` itself
  std::vector<ByteVector> closures{};      // further records

  RumorKind kind() const noexcept;
  ClusterId cluster() const noexcept { return make_cluster_id(authority, label); }
  Authorities authorities() const;
  NodeId id() const noexcept;  // the member that it is about; zero for a feature order or a closure
  ByteVector rumor() const;    // content || signature, as sent on the wire
};
inline constexpr std::size_t kOrderClosuresMax = 4096;
inline constexpr std::size_t kAuthorityRecordMax =
    6 + 32 + 1 + kNameMax + 1 + kEndorsementListMax + (1 + kOrderClosuresMax) * (2 + kClosureContentMax + 64);

// Requires: the record is valid (wire/records.h).
AuthorityRecord sign_record(const SigningKey& authority, const std::string& label, const OrderContent& what);
// The same, signed by one of `authorities`, which need not be the root.
AuthorityRecord sign_record(const SigningKey& by, const Authorities& authorities, const std::string& label,
                            const OrderContent& what);
ByteVector encode_record(const AuthorityRecord& record);
// Ensures: the signature verifies under the record's own authority and label, or under a key that this authority
// endorsed. `file` is for messages.
Fallible<AuthorityRecord> decode_record(Bytes bytes, const std::string& file);
// Refuses to replace any file but an older order, so that a mistyped path destroys nothing.
Fallible<void> check_order_place(const std::string& path);

}  // namespace quorumor
