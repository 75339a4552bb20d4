// Remembers which keymaster has changed which parameter, so that its revocation can undo the change (restoration.h).
// Each rotation copies its predecessor's parameters, and a ring forgets old epochs. Without this record, one honest
// rotation would turn a thief's choice into the cluster's.
//
// A *setback* is a change for the worse (is_worse). Rules:
//  * Each epoch that becomes the newest with a key is compared with the one before it at this node. So a fork that
//    drops another keymaster's change counts as a change by the fork's signer.
//  * A setback stays until the parameter is as good as it was, even after further rotations. Of several by one signer,
//    the best former value is kept.
//  * Any other change is kept only to be reported, until another signer makes one. That excludes a *repair*: a change
//    that takes back a setback exactly, or one of its own signer or of a revoked one.
//  * A change is *unproven* if this node has not verified the epoch's signature, or did not hold the predecessor last.
//    A thief can then put any name on it, so all unproven changes count as those of one unknown signer.
//  * A node starts from the oldest announcement of the chain that its ring knows. So a newcomer learns the changes of
//    up to kRememberedLinksMax earlier epochs.
//  * The first epoch of a new term is compared too, because nothing forces its signer to follow the root's order.
//
// Bound: two changes for each signer and parameter, and kChangesMax in all. The last places are kept for the
// unknown signer, who takes the changes that find no room. Pure: it reads no clock, and reports through `take_news`.
#pragma once

#include "crypto/keys/keyring.h"
#include "services/keys/protection/parameters.h"

#include <utility>
#include <vector>

namespace quorumor {

struct ParameterChange {
  Parameter parameter = Parameter::defense;
  std::uint32_t before = 0, after = 0;
  Epoch epoch{};
  NodeId signer{};
  Serial serial{};           // of the signer's credential
  std::string name{};        // of the signer; empty until this node knows it
  bool is_unproven = false;  // another keymaster than `signer` may have made it
  bool is_revoked = false;   // the signer; for an unproven change, any keymaster

  bool is_setback() const noexcept { return is_worse(parameter, after, before); }
  bool lowers_protection() const noexcept { return is_protection(parameter) && is_setback(); }
  friend bool operator==(const ParameterChange&, const ParameterChange&) = default;
};

class ParameterHistory {
 public:
  static constexpr std::size_t kChangesMax = 128;

  struct Stored {
    ClusterId term{};  // Keyring::cluster
    Epoch first{};     // the oldest epoch that was compared; 0: earlier epochs are of no interest
    Epoch epoch{};     // the last one that was compared; 0: none
    Digest digest{};   // of its announcement
    ParameterValues values{};
    std::vector<ParameterChange> changes{};  // oldest first
    friend bool operator==(const Stored&, const Stored&) = default;
  };

  ParameterHistory() = default;
  explicit ParameterHistory(Stored stored) : stored_(std::move(stored)) {}

  // Call whenever the ring has changed. `own` is this node.
  void follow(const Keyring& ring, const NodeId& own);

  const Stored& stored() const noexcept { return stored_; }
  // The caller fills in `name` and `is_revoked`, and then calls `mark_changed`.
  std::span<ParameterChange> changes() noexcept { return stored_.changes; }

  void mark_changed() noexcept { is_changed_ = true; }
  // True if `stored` must be written. Epochs that change nothing need no write.
  bool take_changed() noexcept { return std::exchange(is_changed_, false); }
  // The changes since the last call, oldest first, except those of the census and those from before this node joined.
  std::vector<ParameterChange> take_news() { return std::exchange(news_, {}); }

 private:
  struct Step {
    const Announcement* announcement;
    Digest digest;
    bool is_verified;
  };
  void begin_at(const Step& step);
  void compare(const Step& step, const NodeId& own, bool is_news);
  void note(ParameterChange change);
  void keep(ParameterChange change);

  Stored stored_;
  std::vector<ParameterChange> news_;  // at most kChangesMax
  bool is_changed_ = false;
};

}  // namespace quorumor
