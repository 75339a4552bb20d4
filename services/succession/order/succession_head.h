// The *head* of a succession: the root's orders from term 2 to the newest one. This file also decides whether a node
// must obey them (docs/protocol/authority.md). ../terms.h defines the terms.
//
//   head   label str8 | record of term 1 bytes16
//          | count u8 | {order | count u8 | {key index u8 | signature 64} ...} ...
//          | the newest authority's signatures of its term and of its order, 64 each
//   order  term (crypto/identity/term.h) | previous 32 | planned u8 | time i64 ms
//          | suite u8 | defense u8 | beta ppm u32 | epsilon exponent u8 | min interval s u32 | interval floor s u32
//          | body size u32 | body digest 32
//
// The root of the term before signs each order, under SignDomain::succession. `previous` is the digest of the order
// before, or of term 1. So one genuine order proves all earlier ones.
#pragma once

#include "base/names.h"
#include "crypto/identity/authorities.h"
#include "crypto/keys/announcement.h"

#include <string>

namespace quorumor {

// Sizes in bytes. The sums follow the layouts above: 15 is the fields from `suite` to `interval floor`, and 65 is a key
// index with its signature.
inline constexpr std::size_t kSuccessionOrderMax = kTermContentMax + 32 + 1 + 8 + 15 + 4 + 32;
inline constexpr std::size_t kSuccessionHeadMax =
    1 + kNameMax + 2 + kTermRecordMax + 1 + (kTermsMax - 1) * (kSuccessionOrderMax + 1 + kRootKeysMax * 65) + 2 * 64;
inline constexpr std::size_t kSuccessionBodyMax = std::size_t{12} << 20;

struct RootSignature {
  std::uint8_t key = 0;  // its index in the root
  Signature signature{};
};

struct SuccessionOrder {
  Term term{};
  Digest previous{};
  bool is_planned = false;         // otherwise a key has leaked
  WallTime at{};                   // when it was proposed
  ClusterParameters parameters{};  // of the term's first epoch; its features are those of `term`
  std::uint32_t body_size = 0;
  Digest body_digest{};
  std::vector<RootSignature> signatures{};  // ascending by key; not part of the content

  ByteVector content() const;  // the bytes that are signed
};

struct SuccessionHead {
  std::string label{};  // the cluster's name
  Term first{};
  Signature first_signature{};            // by an authority of term 1; zeros if only the nodes' settings name the root
  std::vector<SuccessionOrder> orders{};  // of term 2 and on
  Signature term_signature{}, order_signature{};  // by the newest authority

  ClusterId cluster() const noexcept { return make_cluster_id(first.authority, label); }
  // Requires: there is such a term.
  const Term& term(std::uint32_t number) const noexcept { return number == 1 ? first : orders[number - 2].term; }
  const Term& newest() const noexcept { return orders.empty() ? first : orders.back().term; }
  Digest digest() const;  // `previous` of the next order

  // The following functions require at least one order.
  const Root& signers() const noexcept { return term(newest().number - 1).root; }  // of the newest order
  ByteVector term_record() const;
  Authorities authorities() const;  // of the newest term; requires is_sound
  // True if the newest authority has signed, and all signatures of root keys are valid. They may be too few.
  bool is_sound() const;
};

// Requires: at least one order, and all fields within their limits.
ByteVector encode_succession_head(const SuccessionHead& head);
// Ensures: the terms are numbered from 1, each names its predecessor, and no two have one authority. Checks no
// signature.
std::optional<SuccessionHead> decode_succession_head(Bytes encoded);

// What a head means for a node. All values except `next` and `present` are refusals.
enum class HeadVerdict : std::uint8_t {
  next,        // the node must enter the newest term
  present,     // the node is in that term already
  older,       // the node is in a later term, or in another of the same number
  foreign,     // of another cluster
  no_root,     // the node knows no root, and its authority has not named this one
  other_root,  // the root that this node obeys has not signed
  too_few_signatures,
  forged
};
// `held` is what the node trusts now. With `takes_named_root`, a node without a root accepts the one that its authority
// has named in the head. That is false under a shared secret, where every member can sign as the authority.
// Cost: no signature check unless the head is newer than `held` or of its term, and one if it is forged.
HeadVerdict judge_succession(const SuccessionHead& head, const Authorities& held, bool takes_named_root);
// One line for the operator. Requires: the verdict is a refusal.
std::string refusal_text(HeadVerdict verdict, const SuccessionHead& head, const Authorities& held);

}  // namespace quorumor
