// Roots, and the orders that they sign.
#pragma once

#include "crypto/primitives/drbg.h"
#include "services/succession/order/succession.h"
#include "services/views/chain/view_order.h"
#include "wire/features.h"

namespace quorumor::test {

// The same name gives the same key.
inline SigningKey named_key(const std::string& name) {
  Drbg rng(hash("term cast", {as_bytes(name)}), "key");
  return SigningKey::generate(rng);
}

// Two of three keys.
struct RootKeys {
  explicit RootKeys(const std::string& name) {
    std::vector<PublicKey> all;
    for (const char* const suffix : {"0", "1", "2"})
      all.push_back(keys.emplace_back(named_key(name + suffix)).public_key());
    root = Root::make(2, std::move(all)).value();
  }

  std::vector<SigningKey> keys;
  Root root;
};

inline Credential lone_keymaster() {
  return {.id = NodeId{std::byte{7}},
          .identity = named_key("keymaster").public_key(),
          .serial = Serial{1},
          .not_before = wall_from_seconds(1),
          .not_after = wall_from_seconds(2),
          .name = "keymaster",
          .zone = "",
          .roles = {std::string(kKeymasterRole)},
          .draws = DrawOrigin{}};
}

// Term 1, in which the founder has named this root.
inline SuccessionHead first_term(const SigningKey& founder, std::string label, const Root& root) {
  SuccessionHead head{.label = std::move(label), .first = {.authority = founder.public_key(), .root = root}};
  head.first_signature = signature_of(sign_term(founder, head.cluster(), head.first));
  return head;
}

struct NextTerm {
  std::string authority = "heir";  // for named_key
  std::optional<Root> root{};      // empty: it stays
  std::vector<Credential> members{lone_keymaster()};
  bool is_planned = false;
  ViewPtr view{};
  std::size_t signatures = 2;
};

// Null if the order breaks a rule of the format.
inline SuccessionPtr order_of(const RootKeys& signers, const SuccessionHead& before, const NextTerm& next = {}) {
  const SigningKey authority = named_key(next.authority);
  std::vector<ByteVector> credentials;
  for (Credential member : next.members) {
    ++member.serial.value;
    const SignedCredential issued = issue_credential(authority, before.cluster(), member);
    credentials.push_back(join_record(issued.content, issued.signature));
  }
  SuccessionOrder order{.term = {.features = kBaseFeatures, .root = next.root.value_or(signers.root)},
                        .is_planned = next.is_planned};
  ByteVector view;
  if (next.view) {
    order.term.features |= next.view->voting == Voting::named ? kViews | kVoters : kViews;
    view = encode_view_order(sign_view_order(authority, before.cluster(), next.view));
  }
  SuccessionPtr out = propose_succession(authority, before, std::move(order), view, std::move(credentials));
  for (std::size_t i = 0; out && i < next.signatures; ++i) out = add_root_signature(*out, signers.keys[i]);
  return out;
}

}  // namespace quorumor::test
