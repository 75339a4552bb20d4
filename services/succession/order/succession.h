// The file of a succession: the root's orders (the *head*), and what the newest term starts with (the *body*). It is
// not secret. Signers pass it on, `quorumor apply` takes it, and every node stores it for members that were away.
//
//   file  "QTERM1" | head size u32 | head (succession_head.h) | body | checksum 32
//   body  size u32 | order for the first view (view_order.h), or nothing | count u32 | credential bytes16 ...
//
// The credentials are those of the members that stay, ascending by id. The new authority has signed them.
#pragma once

#include "base/magics.h"
#include "crypto/identity/credential.h"
#include "crypto/primitives/container.h"
#include "services/succession/order/succession_head.h"

#include <memory>

namespace quorumor {

inline constexpr std::size_t kSuccessionMembersMax = 16'384;
inline constexpr std::size_t kSuccessionBytesMax = kContainerOverhead + 4 + kSuccessionHeadMax + kSuccessionBodyMax;

class Succession;
using SuccessionPtr = std::shared_ptr<const Succession>;

class Succession {
 public:
  // A member that stays in the new term.
  struct Listed {
    NodeId id{};
    PublicKey identity{};
    Serial serial{};
    bool is_keymaster = false;  // and its credential has a draw chain, so it can begin epochs
    Bytes record{};             // its credential, content || signature
  };

  // Both return null unless the body is the one that the newest order names, and lists a keymaster. They check no
  // signature: see judge_succession and check_members.
  static SuccessionPtr decode(Bytes file);
  static SuccessionPtr assemble(SuccessionHead head, Bytes body);

  Succession(const Succession&) = delete;
  Succession& operator=(const Succession&) = delete;

  const SuccessionHead& head() const noexcept { return head_; }
  const SuccessionOrder& order() const noexcept { return head_.orders.back(); }
  const Term& term() const noexcept { return order().term; }
  // These spans are valid as long as this object.
  Bytes file() const noexcept { return file_; }
  Bytes encoded_head() const noexcept { return encoded_head_; }
  Bytes body() const noexcept { return body_; }
  Bytes first_view() const noexcept { return first_view_; }  // empty: the term starts without views
  const std::vector<Listed>& members() const noexcept { return members_; }
  // nullptr unless the member stays, with this key.
  const Listed* find(const NodeId& id, const PublicKey& identity) const noexcept;
  // True if the new authority has signed every credential and the first view. Requires: head().is_sound().
  bool check_members() const;

 private:
  Succession() = default;
  bool read_body();

  SuccessionHead head_;
  ByteVector file_;
  Bytes encoded_head_, body_, first_view_;
  std::vector<Listed> members_;
};

// Appends an order to `before`, and signs it as the new authority. Sets the order's `previous`, body and the term's
// number and authority. `credentials` are records in any order. Null if they or the order break a rule of the format.
SuccessionPtr propose_succession(const SigningKey& authority, SuccessionHead before, SuccessionOrder order,
                                 Bytes first_view, std::vector<ByteVector> credentials);
// Signs each proposed order (root_change.h) whose root has the key, unless the key has signed. Null if no root has it.
SuccessionPtr add_root_signature(const Succession& succession, const SigningKey& key);

}  // namespace quorumor
