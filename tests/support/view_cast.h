// Members with keys and credentials that decide views without a protocol.
#pragma once

#include "crypto/primitives/drbg.h"
#include "services/views/chain/view_chain.h"

#include <algorithm>
#include <map>

namespace quorumor::test {

class ViewCast {
 public:
  // Member i is called "ni", and is in the zone "z(i % zones)".
  explicit ViewCast(std::size_t size, std::size_t zones = 1) {
    for (std::size_t i = 0; i < size; ++i) {
      ViewMember member{.name = "n" + std::to_string(i), .zone = "z" + std::to_string(i % zones)};
      rng_.fill(member.id);
      member.identity = keys_.emplace(member.id, SigningKey::generate(rng_)).first->second.public_key();
      members.push_back(std::move(member));
    }
  }

  // Of the first `size` members.
  ViewPtr view(std::size_t size, std::uint32_t beta_ppm = 100'000, std::uint32_t era = 1) const {
    return first_view(era, beta_ppm, {}, {members.begin(), members.begin() + static_cast<std::ptrdiff_t>(size)});
  }
  ViewChange adding(std::size_t first, std::size_t end) const {
    ViewChange change;
    for (std::size_t i = first; i < end; ++i) change.added.push_back(members[i]);
    std::ranges::sort(change.added, {}, &ViewMember::id);
    return change;
  }
  ViewChange removing(std::size_t first, std::size_t end, RemovalReason reason) const {
    ViewChange change;
    for (const ViewMember& member : adding(first, end).added) change.removed.push_back({member.id, reason});
    return change;
  }
  // Signed by the first quorum of voters.
  ViewStep step(const AgreedView& before, const ViewChange& change,
                ViewStatement::Kind kind = ViewStatement::Kind::precommit) const {
    ViewStep step{encode_view_change(change), 3};
    const ViewStatement statement{kind, before.number.next(), step.round, change_value(before, step.change)};
    for (std::size_t i = 0; i < before.quorum(); ++i) {
      step.precommits.push_back({static_cast<std::uint16_t>(i), statement.sign(key(before.voters[i].id), cluster)});
    }
    return step;
  }
  ByteVector credential(const ViewMember& member, const SigningKey& by) const {
    const SignedCredential issued = issue_credential(by, cluster,
                                                     {member.id,
                                                      member.identity,
                                                      Serial{1},
                                                      wall_from_seconds(1),
                                                      wall_from_seconds(2),
                                                      member.name,
                                                      member.zone,
                                                      {},
                                                      {}});
    return join_record(issued.content, issued.signature);
  }
  const SigningKey& key(const NodeId& id) const { return keys_.at(id); }

 private:
  Drbg rng_{ByteArray<32>{}, "views"};
  std::map<NodeId, SigningKey> keys_;

 public:
  const SigningKey authority = SigningKey::generate(rng_);
  const ClusterId cluster = make_cluster_id(authority.public_key(), "views");
  std::vector<ViewMember> members;
};

}  // namespace quorumor::test
