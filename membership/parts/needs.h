// Declares which parts of its node a machine of the core may use: those that its constructor names, and no others.
// `Reads...` gives const access to a part, `Uses...` mutable access. So the machines' headers show which machine can
// change what, and the compiler enforces it. (Rule: no machine takes the whole node.)
//
//     class Accuser {
//      public:
//       using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable>;
//       Accuser(const Needs& needs, Intake& intake) : s_(needs), intake_(intake) {}
//
// Needs are references: they are constructed from the node's parts (parts.h), or from other needs that name at least
// the same parts. They must not outlive the node.
#pragma once

#include "crypto/identity/authorities.h"
#include "crypto/primitives/drbg.h"
#include "membership/parts/limits/quotas.h"
#include "membership/parts/peers/census.h"
#include "membership/parts/peers/contacts.h"
#include "membership/parts/results/effects.h"
#include "membership/parts/results/outputs.h"
#include "membership/parts/results/stats.h"
#include "membership/parts/settings/ablation.h"
#include "membership/parts/settings/config.h"
#include "membership/parts/settings/software.h"
#include "membership/table/floors.h"
#include "membership/table/muting.h"
#include "membership/table/per_member.h"
#include "membership/table/policy.h"
#include "membership/table/verdicts.h"

#include <boost/container/static_vector.hpp>

#include <memory>

namespace quorumor {

// Parts defined in higher-level directories: a machine that uses one includes its header.
class EpochPace;
class ForeignChains;
class Grafts;
class LocalHealth;
class ParameterHistory;
class Provisional;
class RumorQueue;
class Sampler;
class Services;

template <class... Parts>
struct Needs : Parts... {
  template <class From>
  explicit(false) Needs(From& from) : Parts(from)... {}
};

// Defines Reads##Name and Uses##Name for one part, under the part's name in the node.
#define QUORUMOR_PART(Name, Type, part)                   \
  struct Reads##Name {                                    \
    template <class From>                                 \
    explicit Reads##Name(From& from) : part(from.part) {} \
    const Type& part;                                     \
  };                                                      \
  struct Uses##Name {                                     \
    template <class From>                                 \
    explicit Uses##Name(From& from) : part(from.part) {}  \
    Type& part;                                           \
  }

QUORUMOR_PART(Cluster, ClusterId, cluster);
QUORUMOR_PART(Authorities, Authorities, authorities);
QUORUMOR_PART(Identity, SigningKey, identity);
QUORUMOR_PART(Draws, DrawChain, draws);  // this node's own, for the epochs that it begins
QUORUMOR_PART(Generation, Generation, generation);
QUORUMOR_PART(Metadata, ByteVector, metadata);
QUORUMOR_PART(Software, Software, software);
QUORUMOR_PART(Config, Config, config);
QUORUMOR_PART(PublicRng, Drbg, public_rng);  // for values that may be visible on the wire
QUORUMOR_PART(SecretRng, Drbg, secret_rng);  // for values that must stay secret
QUORUMOR_PART(Sampler, Sampler, sampler);    // draws the members that this node contacts
QUORUMOR_PART(Services, Services, services);
QUORUMOR_PART(Ring, Keyring, ring);
QUORUMOR_PART(Table, MemberTable, table);
QUORUMOR_PART(Contacts, Contacts, contacts);
QUORUMOR_PART(Muting, PerMember<Muting>, muting);  // of a subject: the accusers that it has refuted
QUORUMOR_PART(Floors, Floors, floors);             // of the members that this node has forgotten
QUORUMOR_PART(Verdicts, Verdicts, verdicts);
QUORUMOR_PART(Quotas, Quotas, quotas);
QUORUMOR_PART(Queue, RumorQueue, queue);
QUORUMOR_PART(Health, LocalHealth, health);
QUORUMOR_PART(Ablation, Ablation, without);  // empty except in experiments
QUORUMOR_PART(Counters, Counters, counters);
QUORUMOR_PART(Effects, Effects, effects);        // for other machines to act on at the end of the call
QUORUMOR_PART(NextEvent, Sequence, next_event);  // the sequence of this node's next event
QUORUMOR_PART(Joined, bool, joined);             // holds a ring and has synced, or bootstrapped
QUORUMOR_PART(Leaving, bool, leaving);
QUORUMOR_PART(Rejoins, bool, rejoins);  // it had joined before a change of term
QUORUMOR_PART(Silent, bool, silent);    // a clone runs elsewhere, or this node is revoked: this node sends nothing
QUORUMOR_PART(Snapshot, bool, snapshot_dirty);
QUORUMOR_PART(OldKey, bool, has_met_old_key);          // in this call, or this record of a stream (signed_by.h)
QUORUMOR_PART(Live, std::size_t, live);                // Alive or Suspect, and counted (standing.h), this node included
QUORUMOR_PART(Unanswering, std::size_t, unanswering);  // Alive or Suspect, not counted: candidates probed in vain
QUORUMOR_PART(Grafts, Grafts, grafts);                 // candidates for this node's chain of epochs
QUORUMOR_PART(Pace, EpochPace, pace);                  // limits how fast epochs are taken, by this node's clock
QUORUMOR_PART(Census, Census, census);                 // whether this node knows enough of its cluster
QUORUMOR_PART(Provisional, Provisional, provisional);  // whether the ring rests on one member's word
QUORUMOR_PART(Foreign, ForeignChains, foreign);        // chains that this node adopts only by an operator's command
QUORUMOR_PART(Minimum, Minimum, minimum);
QUORUMOR_PART(History, ParameterHistory, history);  // which keymaster has changed which parameter
#undef QUORUMOR_PART

struct ReadsClock {
  template <class From>
  explicit ReadsClock(From& from) : now(from.now), wall_offset(from.wall_offset) {}
  WallTime wall_now() const noexcept {
    return WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch() + wall_offset)};
  }
  const Instant& now;
  const Duration& wall_offset;  // wall clock minus `now`'s clock
};

// This node's own entry; always in the table.
struct ReadsSelf {
  template <class From>
  explicit ReadsSelf(From& from) : self(from.self) {}
  NodeId id() const noexcept { return self->id(); }
  Member* const& self;
};

struct ReadsAddresses {
  template <class From>
  explicit ReadsAddresses(From& from) : advertise(from.advertise), reach(from.reach) {}
  bool is_loopback_cluster() const noexcept { return !advertise.empty() && advertise.front().is_loopback(); }
  const std::vector<Endpoint>& advertise;
  const Reach& reach;  // as this node's claim states it
};

// The policy in force; replaced when the newest epoch requires another one.
struct UsesPolicy {
  template <class From>
  explicit UsesPolicy(From& from) : policy(from.policy) {}
  const std::unique_ptr<Policy>& policy;
};

struct UsesOutputs {
  template <class From>
  explicit UsesOutputs(From& from) : out(from.out) {}
  void event(Event::Kind kind, const Member& member, std::string reason, std::optional<Endpoint> at = std::nullopt,
             Cause cause = {}) const;
  Outputs& out;
};

struct UsesLinks {
  template <class From>
  explicit UsesLinks(From& from) : links(from.links) {}
  Links& links;
};

// Distinct members that this node has synced with since its start, up to kSyncsToDeclare. With fewer, it declares no
// member dead.
inline constexpr std::size_t kSyncsToDeclare = 3;
struct UsesSyncs {
  using List = boost::container::static_vector<NodeId, kSyncsToDeclare>;
  template <class From>
  explicit UsesSyncs(From& from) : synced_with(from.synced_with) {}
  void note_synced(const NodeId& peer) const;
  List& synced_with;
};

// This node can send datagrams to the member.
inline bool is_peer(const Needs<ReadsSelf, ReadsContacts>& own, const Member& m) noexcept {
  return &m != own.self && m.is_live() && own.contacts[m].proven.has_value();
}

// True once this node's claim says that it leaves (membership/detect/own_leave.h).
inline bool has_left(const Needs<ReadsSelf>& own) noexcept { return own.self->core->core.leaving; }

// This node knows enough of its cluster at present, and to judge who is dead. Without a quorum nobody asks.
inline bool knows_enough(const Needs<UsesPolicy, ReadsCensus>& own) noexcept {
  return !own.policy->probes_itself() || own.census.knows_enough();
}
inline bool may_judge(const Needs<UsesPolicy, ReadsCensus>& own) noexcept {
  return !own.policy->probes_itself() || own.census.may_judge();
}

// This node holds all members, so that it ranks the same observers as the others. Without a quorum nobody ranks any.
inline bool holds_all(const Needs<UsesPolicy, ReadsTable>& own) noexcept {
  return !own.policy->probes_itself() || !own.table.lacks_members();
}

// By the credential that is held: a credential with a higher serial than the revoked one is a pardon.
inline bool is_revoked(const Member& m) noexcept {
  const Serial through = m.evidence().evicted_through();
  return through != Serial{} && m.credential->credential.serial <= through;
}
// The member's claim was made under a revoked serial: until it makes a claim under a later serial it stays evicted,
// even if pardoned.
inline bool speaks_revoked(const Member& m) noexcept {
  const Serial through = m.evidence().evicted_through();
  return through != Serial{} && m.core && m.core->core.at.serial <= through;
}
inline bool is_force_left(const Member& m) noexcept {
  return m.core && m.core->core.at.generation <= m.evidence().force_left();
}

// The link to a member, created when first needed. kNone: the member's core is not held, or there is no room.
Links::Handle link_to(const Needs<UsesLinks, UsesContacts>& own, const Member& member);

// The digest of all records held, which this node and a peer compare; keyed by the pair.
std::uint64_t pair_digest(const Needs<ReadsSelf, ReadsTable, ReadsVerdicts>& own, const Member& peer) noexcept;

std::size_t alive_members(const MemberTable& table) noexcept;  // Alive and counted, this node included

// False for addresses that no member may direct this node at.
bool may_send_to(const Needs<ReadsAddresses>& own, const Endpoint& address) noexcept;
bool claims(const Member& member, const Endpoint& address) noexcept;

// A member's address; paths.h says where to send. It is the proven one, which for an open member may be an address that
// it does not claim. Otherwise it is the first usable endpoint of its body, of an IP version that this node has if
// there is one. Loopback addresses are refused outside loopback clusters: a lying member must not direct this node at
// its own local services.
std::optional<Endpoint> endpoint_of(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept;
// Where to look for the member when that endpoint is silent: all its usable endpoints of this node's IP versions.
using Endpoints = boost::container::static_vector<Endpoint, limits::kEndpoints>;
Endpoints endpoints_of(const Needs<ReadsAddresses, ReadsContacts>& own, const Member& member) noexcept;

}  // namespace quorumor
