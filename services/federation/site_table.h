// Holds the latest bulletin of each gateway of this pool, and so the reports about all sites. A *report* has a pool's
// member counts. A *bulletin* has the reports that a gateway knows, and the patterns of the queries that it forwards.
//
// * A bulletin counts while its gateway is live and its TTL lasts. So the reports of a crashed gateway, and those that
//   only it had relayed, disappear as fast as the failure detector works.
// * A report is signed by a member of its pool and counts for kReportLifetime. A relay can drop it, but not change it.
// * A bulletin is read up to its first repeated report. After a report with a wrong signature, only that pool's others
//   are skipped, because the pool may have a new authority. Reports of pools that are not accepted, and of revoked or
//   expired signers, are skipped.
//
// Any member can send a bulletin. It can then report wrong counts for its own pool, which shows as a disagreement.
// Bound: kGatewaysMax bulletins; a further one is ignored until one has ended.
#pragma once

#include "membership/parts/needs.h"
#include "services/federation/site_view.h"
#include "services/federation/trusted_pools.h"

namespace quorumor {

class SiteTable {
 public:
  static constexpr std::size_t kGatewaysMax = 256;
  static constexpr std::chrono::minutes kReportLifetime{10};

  struct Report {
    Envelope envelope{};
    NodeId signer{};
    std::string name{};
    SiteReport counts{};
  };
  using Reports = std::map<std::pair<PoolTag, NodeId>, const Report*>;  // by pool and signer
  using Needs = quorumor::Needs<ReadsClock, ReadsTable>;

  SiteTable(const Needs& needs, TrustedPools& pools) : s_(needs), pools_(pools) {}

  // False if the event's payload is no valid bulletin.
  bool take(const Delivery& event);
  void forget_reports(PoolTag pool);
  void clear() noexcept { bulletins_.clear(); }
  // The newest report of each signer, without those that have come by way of `not_via`. Valid until the next `take`.
  Reports reports(std::optional<PoolTag> not_via = std::nullopt) const;
  // The own pool first, then each accepted pool by name.
  std::vector<SiteView> views() const;
  // True if a live gateway forwards queries of this name out of this pool.
  bool is_forwarded(std::string_view query) const;

 private:
  struct Held {
    std::pair<Generation, Sequence> position{};  // of the bulletin's event, so that an older one cannot replace it
    Instant until{};
    std::vector<std::string> queries{};
    std::vector<Report> reports{};
  };
  bool is_current(const NodeId& gateway, const Held& held) const;

  Needs s_;
  TrustedPools& pools_;
  std::map<NodeId, Held> bulletins_;
};

}  // namespace quorumor
