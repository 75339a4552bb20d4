// The key of a rumor in the queue: of two rumors with one key the newer replaces the older. A rumor has the same key as
// those that it makes obsolete, so that a queue never sends an outdated rumor.
//
//   credential, core, body, force-leave   one per subject: no tag
//   accusation of one subject             one per subject and accuser; dropped with a newer core (erase_about)
//   accusation of several (a batch)       one per record, about no one subject: it is queued once, and one
//                                         subject's refutation does not silence it about the other 23
//   revocation                            one per record: announcements name each by its digest
//   announcement                          one per record, about no subject
//   feature order                         one per set of features, about no subject
//   endorsement                           one per key, about no subject
#pragma once

#include "wire/message.h"

namespace quorumor {

struct RumorKey {
  using Tag = ByteArray<16>;

  RumorKind kind = RumorKind::core;
  NodeId about{};  // the subject; zero for a batch of accusations and an announcement (no member has
                   // that id)
  Tag tag{};       // distinguishes rumors of one kind about one subject; else zero
  friend bool operator==(const RumorKey&, const RumorKey&) = default;
};

// `record` is content || signature. Two batches of one accuser differ in their records, and so in their tags: 16 bytes
// of a digest, which nobody can make equal to another's.
RumorKey key_of(const Accusation& accusation, Bytes record) noexcept;
RumorKey key_of(const Revocation& revocation, const Digest& digest) noexcept;  // revocation_digest
RumorKey announcement_key(const Digest& announcement) noexcept;
RumorKey key_of(const Endorsement& endorsement) noexcept;
RumorKey key_of(const FeatureOrder& order) noexcept;
// Of a claim as it was received, whose subject's id lies behind the version; nullopt if it is too short.
std::optional<RumorKey> key_of_claim(const Rumor& claim) noexcept;

}  // namespace quorumor
