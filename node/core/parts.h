// The state of a node. The composition root (impl.h) owns it and gives each machine the parts that it needs (needs.h).
// No machine includes this.
#pragma once

#include "defense/quota/member_quotas.h"
#include "defense/sampling/member_sampler.h"
#include "membership/parts/needs.h"
#include "membership/spread/rumor_queue.h"
#include "membership/state/local_health.h"
#include "node/core/core.h"
#include "node/core/services.h"
#include "services/keys/epoch_pace.h"
#include "services/keys/foreign_chains.h"
#include "services/keys/grafts.h"
#include "services/keys/protection/history.h"
#include "services/keys/provisional.h"

namespace quorumor {

struct NodeParts {
  NodeParts(CoreOptions&& options, const Config& settings, Instant start, WallTime wall);

  ClusterId cluster;
  Authorities authorities;
  SigningKey identity;
  DrawChain draws;
  Generation generation;
  std::vector<Endpoint> advertise;
  Reach reach;
  ByteVector metadata;
  Software software;
  Config config;

  Drbg public_rng;
  Drbg secret_rng;
  Keyring ring;
  Links links;
  MemberTable table;
  Contacts contacts{table};
  PerMember<Muting> muting{table};
  MemberQuotas quotas{table, declared_budgets(), config.probe_interval, live};
  Floors floors;
  Verdicts verdicts;
  RumorQueue queue;
  LocalHealth health;
  Ablation without;
  Minimum minimum;
  ParameterHistory history;
  std::unique_ptr<Policy> policy;
  Counters counters;
  std::size_t persisted_basis = 0;  // n from the last boot or the last quorum policy, so that k does not fall
  std::uint32_t members_told = 0;   // by the authority, in this node's bundle
  WallTime members_told_at;
  Census census;
  Outputs out;
  Effects effects;
  Services services{quotas};
  std::map<Persist::What, ByteVector> files;  // until the services have taken them
  std::vector<std::any> service_options;      // the same

  Instant now;
  Duration wall_offset{};
  Member* self = nullptr;
  Sequence next_event{1};
  bool joined = false;
  bool rejoins = false;
  bool leaving = false;
  bool silent = false;
  bool snapshot_dirty = false;
  bool has_met_old_key = false;
  std::size_t live = 1;
  std::size_t unanswering = 0;
  UsesSyncs::List synced_with;
  Grafts grafts;
  EpochPace pace;
  Provisional provisional;
  ForeignChains foreign;
  MemberSampler sampler{*this};

  NodeId id() const noexcept { return self->id(); }
  WallTime wall_now() const noexcept { return ReadsClock(*this).wall_now(); }
  void event(Event::Kind kind, const Member& member, std::string reason) {
    UsesOutputs(*this).event(kind, member, std::move(reason));
  }
  // The n that must survive a restart.
  std::size_t basis() const { return policy->basis(); }
  // Called when the ring has changed: installs the policy that the newest epoch and the minimum require, and gives it
  // the epochs and all members.
  void adapt_policy();
  void introduce_members(Policy& to) const;
  void adapt_census();
};

}  // namespace quorumor
