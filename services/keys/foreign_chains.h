// Foreign chains: chains of epochs under this cluster's authority that do not meet this node's chain. Two halves of a
// cluster that were bootstrapped apart share no key: neither can open the other's datagrams, and only streams connect
// them. This node takes a greater chain if three members show it (grafts.h), or if two halves of two members each meet
// (foreign_exchange.h). Otherwise the halves stay apart until an operator decides which chain is kept.
//
//  * A chain's name is the first 8 bytes of the digest of its newest announcement whose key is held: 16 hexadecimal
//    digits, the same at all of its members, and new after each rotation. An older name is still accepted while the
//    chain's members show that epoch's key.
//  * This node notes chains that an authenticated member has shown over TLS, with verified announcements. It warns
//    once of each, and lists them for operators. Noting changes nothing else, because anybody with a keymaster's
//    credential can create a chain.
//  * `adopt` is an operator's command: the named chain replaces this node's own when a member shows it. The operator
//    reads the name on a node of the half that is kept, so that this node does not take a liar's chain instead.
//
// Bound: kChainsMax chains, kShownMax members each; a new chain replaces the one shown longest ago. A chain is
// forgotten kPatience after it was last shown, or once all members that showed it show this node's own chain.
#pragma once

#include "base/time.h"
#include "crypto/keys/keyring.h"

#include <boost/container/static_vector.hpp>

#include <optional>

namespace quorumor {

class ForeignChains {
 public:
  static constexpr std::size_t kChainsMax = 4;
  static constexpr std::size_t kShownMax = 8;
  static constexpr Duration kGrace = std::chrono::seconds{30};  // chains that merge by themselves do so earlier
  static constexpr Duration kPatience = std::chrono::minutes{15};
  static constexpr Duration kForCompany = std::chrono::minutes{10};
  static constexpr std::size_t kEnough = 3;  // members that must show a chain before this node reports it as seen
  static constexpr Duration kWishPatience = std::chrono::minutes{5};
  using Links = boost::container::static_vector<Digest, kLiveEpochsMax>;  // as many as a member shows with keys

  struct Chain {
    Links links;        // newest first
    Epoch epoch;        // of the first link
    ByteVector newest;  // content of the first link's announcement
    boost::container::static_vector<NodeId, kShownMax> shown_by;
    boost::container::static_vector<NodeId, kShownMax> seen_by;  // members of this node's own chain that have seen it
    Instant since, last;
    bool told = false;
    // Those of `shown_by` that have only testified to one link. A keymaster may have forged the other links.
    boost::container::static_vector<NodeId, kShownMax> testified_by{};

    std::uint64_t name() const noexcept { return name_of(links.front()); }
    bool has(std::uint64_t name) const noexcept;
  };
  static std::uint64_t name_of(const Digest& digest) noexcept { return load_be(digest); }

  // Notes that `giver` holds this chain, whose newest announcement is `newest`. Requires: `links` is not empty, and its
  // announcements are verified.
  void note(const Links& links, Epoch epoch, Bytes newest, const NodeId& giver, Instant now);
  // `witness` has testified that it holds the chain with this link. An unknown chain is ignored.
  void note_holder(const Digest& link, const NodeId& witness);
  // `peer`, which holds this node's own chain, states that it has seen the chain with this link.
  void note_seen(const Digest& link, const NodeId& peer);
  // `giver` now shows this node's own chain.
  void unshow(const NodeId& giver);
  // Forgets chains that meet this node's own chain, and those not shown for kPatience.
  void settle(const Keyring& own, Instant now);
  // A chain that has been foreign for kGrace and has not been reported yet. Returns each chain once.
  const Chain* next_untold(Instant now);
  const auto& all() const noexcept { return all_; }
  bool empty() const noexcept { return all_.empty(); }

  // The operator wants the chain of this name in place of this node's own. nullptr: no member has shown such a chain.
  const Chain* adopt(std::uint64_t name, Instant now);
  bool wants(const Links& links, Instant now) const noexcept;
  // True if this member has shown a foreign chain. `wanted`: only the chain that an operator has named.
  bool is_shown_by(const NodeId& id, bool wanted, Instant now) const noexcept;
  bool is_wishing(Instant now) const noexcept { return wish_ && now < wish_until_; }
  void fulfilled() noexcept { wish_.reset(); }

 private:
  static std::uint64_t load_be(const Digest& digest) noexcept;

  boost::container::static_vector<Chain, kChainsMax> all_;
  std::optional<std::uint64_t> wish_;
  Instant wish_until_;
};

}  // namespace quorumor
