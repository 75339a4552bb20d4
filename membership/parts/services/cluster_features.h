// Which features this node's cluster has switched on, and which members lack one (wire/features.h). Both follow from
// the keyring and the authority's orders at each call, so no copy can be out of date.
#pragma once

#include "membership/parts/needs.h"

namespace quorumor {

// Any keymaster can sign a first epoch, so an unsupported feature in one is ignored: it would make this node refuse all
// members. If the cluster does need that feature, its members refuse this node.
inline Features announced_features(const Announcement& announcement) noexcept {
  // kPostQuantumEpoch only marks the epoch's key, and switches nothing on.
  return announcement.parameters.features & kSupportedFeatures & ~kPostQuantumEpoch;
}

// The features that the term, the orders and the newest epoch state. In an old cluster they may lack kBaseFeatures.
inline Features stored_features(const Needs<ReadsRing, ReadsVerdicts>& own) noexcept {
  const Keyring::Entry* const newest = own.ring.newest_with_key();
  return own.verdicts.features() | (newest != nullptr ? announced_features(newest->announcement.announcement) : 0);
}

inline Features cluster_features(const Needs<ReadsRing, ReadsVerdicts>& own) noexcept {
  return kBaseFeatures | stored_features(own);
}

// True if the member's signed body lacks a feature that is switched on. This node sends such a member no gossip, and
// drops its frames. An upgraded member returns with a new claim. A stored body may be older than its member's release,
// so a body without fields does not count, and neither do missing kBaseFeatures.
inline bool is_too_old(const Needs<ReadsRing, ReadsVerdicts>& own, const Member& member) noexcept {
  return member.body && member.body->fields_size != 0 &&
         !has_all(member.body->features | kBaseFeatures, stored_features(own));
}

// True if the member may be running a release that speaks an older protocol until `protocol-3` is switched on, and that
// is off. The handshake does not show this, so `quorumor check` reports it.
inline bool speaks_old_protocol(const Needs<ReadsRing, ReadsVerdicts>& own, const Member& member) noexcept {
  const bool may_run = !member.lapsed && (member.is_live() || member.state == MemberState::unreachable);
  return may_run && member.body && member.body->protocol_min() < limits::kVersion &&
         own.ring.newest_with_key() != nullptr && !has_all(stored_features(own), kBaseFeatures);
}

}  // namespace quorumor
