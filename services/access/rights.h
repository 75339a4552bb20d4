// Decides what a member's signature is worth now (docs/protocol/events.md).
//
// * A right needs the credential that signed, and every newer one that this node holds. So a member cannot keep a role
//   by ignoring its renewal, and its data gains nothing from a later promotion.
// * A signature is void once this node holds a revocation, a proof, a ban or a closure that covers its credential, a
//   newer credential with another key, or an order of the root that omits the signer.
// * If this node has never seen the credential that signed, the signer has no role.
// * Of another pool, this node knows only the revocations and the term.
#pragma once

#include "membership/parts/service.h"
#include "services/access/former_credentials.h"
#include "services/access/signatory.h"

#include <memory>
#include <optional>
#include <string_view>

namespace quorumor {

// The renewals that a node holds, also of members that it does not list.
class HeldRenewals {
 public:
  virtual Bytes find_newer(const NodeId& id, Serial serial) const = 0;  // a credential's record; empty: none
  virtual std::uint64_t version() const noexcept = 0;                   // rises with each one that is taken

 protected:
  ~HeldRenewals() = default;
};

// What a node holds from the authorities of other pools.
class ForeignOrders {
 public:
  struct About {
    PublicKey authority{};
    WallTime term_ordered_at{};
    Serial revoked_through{};  // 0: not revoked
  };
  // Empty if the node does not accept the pool.
  virtual std::optional<About> orders_about(std::string_view pool, const NodeId& id) const = 0;

 protected:
  ~ForeignOrders() = default;
};

class Rights {
 public:
  explicit Rights(const ServiceHost& host) : s_(host) {}

  // Removes from `rights` all that the signer has lost. False if the signature is void.
  bool judge(const SignedUnder& under, Principal& rights) const;

  // The signer of what a listed member sends now. Not judged yet.
  Signatory signatory_of(const Member& member) const;
  // The signer of an event that names `serial`, and that the key of `held` has verified. Not judged yet.
  Signatory signatory_of(const HeldCredential& held, Serial serial) const;
  // Releases up to 0.5 stored the events that wait for a handler (runs) without Signatures. This reconstructs them from
  // the senders' names and the time of the event.
  void infer_signatures(Delivery& event) const;

  // The replaced credential of this serial and key, if the present authority has signed it; otherwise nullptr.
  const HeldCredential* find_former(const HeldCredential& held, Serial serial) const noexcept;
  // The record that another pool gets with such an event: the credential that signed, unless a newer one takes
  // something away. Empty if this node holds neither.
  Bytes credential_to_forward(const HeldCredential& held, Serial serial) const;

  // Call before the credential is replaced by `next`, or erased.
  void keep_former(const Shared<HeldCredential>& held, const HeldCredential* next = nullptr);
  // Keeps an unverified record if it is the missing credential of an event. Costs one signature check at most.
  void offer_former(const HeldCredential& held, Serial serial, Bytes record);
  void expire_former() { former_.expire(s_.now, s_.table); }

  // These are set before the first input.
  const HeldRenewals* renewals = nullptr;
  const std::shared_ptr<const Succession>* present_order = nullptr;  // the root's latest order, if there is one
  const ForeignOrders* foreign = nullptr;                            // null without the federation service

 private:
  const PublicKey& authority() const noexcept { return s_.authorities.term().authority; }
  const HeldCredential* find_signing(const HeldCredential& held, Serial serial) const noexcept;
  void for_each_newer(const NodeId& id, Serial serial, FunctionRef<void(Bytes, const Credential&)> visit) const;
  bool carry_into_term(SignedUnder& under, Principal& rights) const;
  bool has_verdict(const SignedUnder& under) const;
  std::optional<NodeId> find_id(std::string_view name) const;
  SignedUnder infer(const NodeId& id, const Delivery& event) const;

  Needs<ReadsClock, ReadsAuthorities, ReadsTable, ReadsFloors, ReadsVerdicts, UsesCounters> s_;
  FormerCredentials former_;
};

}  // namespace quorumor
