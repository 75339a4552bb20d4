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

inline Features epoch_features(const Keyring& ring) noexcept {
  const Keyring::Entry* const newest = ring.newest_with_key();
  return newest != nullptr ? announced_features(newest->announcement.announcement) : 0;
}

inline Features cluster_features(const Needs<ReadsRing, ReadsVerdicts>& own) noexcept {
  return own.verdicts.features() | epoch_features(own.ring);
}

// True if the member's signed body lacks a feature that is switched on. This node sends such a member no gossip, and
// drops its frames. An upgraded member returns with a new claim. A member lists its features in the optional fields at
// the end of its body, once it knows that protocol 2 is on. A body without these fields shows only the protocol
// version.
inline bool is_too_old(const Needs<ReadsRing, ReadsVerdicts>& own, const Member& member) noexcept {
  if (!member.body) return false;
  const bool states_features = member.body->fields_size != 0;
  // `initial_features(3)` is the set of features that stand for the protocol versions up to 3.
  return !has_all(member.body->features,
                  cluster_features(own) & (states_features ? ~Features{0} : initial_features(3)));
}

// True while the cluster may have members of protocol 1. A node without a key does not know yet, and assumes not.
inline bool admits_protocol_1(const Needs<ReadsRing, ReadsVerdicts>& own) noexcept {
  return own.ring.newest_with_key() != nullptr && !has_all(cluster_features(own), kProtocol2);
}

// The same for members that lack protocol 3.
inline bool admits_protocol_2(const Needs<ReadsRing, ReadsVerdicts>& own) noexcept {
  return own.ring.newest_with_key() != nullptr && !has_all(cluster_features(own), kProtocol3);
}

// True if some members may refuse this credential. Then no member accepts it, so that all lists agree.
inline bool is_too_new(const Needs<ReadsRing, ReadsVerdicts>& own, const Credential& credential) noexcept {
  return needs_protocol_2(credential) && admits_protocol_1(own);
}

// True if the simulator has asked for reserved kinds, and a peer with these features skips them.
inline bool may_send_reserved(const Needs<ReadsSoftware>& own, Features of_peer) noexcept {
  return own.software.sends_reserved && has_all(of_peer, kProtocol2);
}

}  // namespace quorumor
