#include "services/federation/site_table.h"

#include "services/events/event_rules.h"
#include "services/events/event_store.h"

#include <algorithm>
#include <set>

namespace quorumor {

bool SiteTable::is_current(const NodeId& gateway, const Held& held) const {
  const Member* const member = s_.table.find(gateway);
  return s_.now < held.until && member != nullptr && member->is_live() && !member->is_failed();
}

bool SiteTable::take(const Delivery& event) {
  auto bulletin = decode_bulletin(event.data());
  if (!bulletin) return false;
  std::erase_if(bulletins_, [this](const auto& entry) { return entry.second.until <= s_.now; });
  const std::pair position(event.generation, event.sequence);
  const auto known = bulletins_.find(event.id);
  if (known != bulletins_.end() ? position < known->second.position : bulletins_.size() == kGatewaysMax) return true;
  const WallTime now = s_.wall_now();
  Held& held = bulletins_[event.id];
  held = {position, s_.now + std::min<Duration>(event.sent_at + event.ttl - now, kReportLifetime),
          std::move(bulletin->queries)};
  std::set<std::pair<PoolTag, NodeId>> signers;
  std::set<PoolTag> refused;
  for (Envelope& envelope : bulletin->reports) {
    if (pools_.find(envelope.pool) == nullptr || refused.contains(envelope.pool)) continue;
    const auto report = decode_site_report(content_of(envelope.records.front().record));
    if (!report) return false;
    if (report->at > now + EventStore::kSkew) continue;
    // A signer that has been revoked or has expired is no fault of the gateway, unlike a bad signature.
    if (!pools_.names_current_signer(envelope, envelope.records.front(), now)) continue;
    const auto signer = pools_.verify(envelope, envelope.records.front(), now);
    if (!signer) {
      refused.insert(envelope.pool);
      continue;
    }
    if (!signers.emplace(envelope.pool, signer->id).second) return false;
    // Reports about this pool are never relayed, so a gateway may only bring its own.
    if (envelope.pool == pools_.own() && signer->id != event.id) return false;
    held.reports.push_back({std::move(envelope), signer->id, signer->name, *report});
  }
  return refused.empty();
}

void SiteTable::forget_reports(PoolTag pool) {
  for (auto& [gateway, held] : bulletins_) {
    std::erase_if(held.reports, [pool](const Report& report) { return report.envelope.pool == pool; });
  }
}

SiteTable::Reports SiteTable::reports(std::optional<PoolTag> not_via) const {
  Reports out;
  for (const auto& [gateway, held] : bulletins_) {
    if (!is_current(gateway, held)) continue;
    for (const Report& report : held.reports) {
      if (report.envelope.via == not_via || report.counts.at + kReportLifetime < s_.wall_now()) continue;
      const Report*& newest = out[{report.envelope.pool, report.signer}];
      if (newest == nullptr || newest->counts.at < report.counts.at) newest = &report;
    }
  }
  return out;
}

std::vector<SiteView> SiteTable::views() const {
  const Reports all = reports();
  std::vector<SiteView> out;
  for (const auto& [tag, pool] : pools_.all()) {
    SiteView view{.name = pool.given.name, .cluster = pool.given.cluster, .term = pool.term()};
    for (auto at = all.lower_bound({tag, {}}); at != all.end() && at->first.first == tag; ++at) {
      const Report& report = *at->second;
      view.reports.push_back({report.name, report.signer, report.counts.live, report.counts.failed, report.counts.at});
    }
    std::ranges::stable_sort(view.reports, {}, &SiteView::Report::gateway);
    out.push_back(std::move(view));
  }
  std::ranges::stable_sort(out, {}, &SiteView::name);
  return out;
}

bool SiteTable::is_forwarded(std::string_view query) const {
  return std::ranges::any_of(bulletins_, [&](const auto& entry) {
    return is_current(entry.first, entry.second) && matches_any_pattern(entry.second.queries, query);
  });
}

}  // namespace quorumor
