#include "membership/spread/zones.h"

#include "membership/table/suspicion.h"

#include <algorithm>
#include <map>

namespace quorumor {
namespace {

// A node that admits itself chooses its own zone, so that one does not count.
std::string_view signed_zone(const Member& member) noexcept {
  const auto& credential = member.credential->credential;
  return credential.admitted_itself ? std::string_view{} : credential.zone;
}

Zones::Id zone_named(const std::vector<std::string>& names, std::string_view name) {
  const auto found = std::lower_bound(names.begin(), names.end(), name);
  return found != names.end() && *found == name ? static_cast<Zones::Id>(found - names.begin()) + 1 : Zones::kShared;
}

// The zones that do not count as shared, sorted by name.
std::vector<std::string> large_zones(const std::map<std::string_view, std::size_t>& sizes) {
  std::vector<std::string> names;
  for (const auto& [name, size] : sizes) {
    if (!name.empty() && size >= Zones::kMembersMin) names.emplace_back(name);
  }
  if (names.size() <= Zones::kZonesMax) return names;
  std::ranges::stable_sort(names, std::greater{}, [&](const std::string& name) { return sizes.at(name); });
  names.resize(Zones::kZonesMax);
  std::ranges::sort(names);
  return names;
}

}  // namespace

constexpr ServiceDeclaration Zones::kDeclaration{.name = "zones", .make = make_service<Zones>};

// --- the layout ---

Zones::Id Zones::of(const Member& member) const { return zone_named(layout().names, signed_zone(member)); }

void Zones::note_change(const Member& member) noexcept {
  layout_.has_zones = layout_.has_zones || !signed_zone(member).empty();
  layout_.is_stale = layout_.is_stale || layout_.has_zones;
}

// A renewal can move a member to another zone.
void Zones::on_credential(Member& member, bool /*is_restored*/) {
  note_change(member);
  if (layout_.has_zones) ++layout_.version;
}

void Zones::count_members() const {
  Layout& out = layout_;
  out.is_stale = false;
  out.table_size = s_.table.size();
  if (s_.without.zone_preference) return;
  std::map<std::string_view, std::size_t> sizes;
  for (const Member* const member : s_.table.all()) {
    out.has_zones = out.has_zones || !signed_zone(*member).empty();
    if (member->is_live() || member == s_.self) ++sizes[signed_zone(*member)];
  }
  std::erase_if(round_trips_, [&](const auto& entry) { return !sizes.contains(entry.first); });
  std::vector<std::string> names = large_zones(sizes);
  const bool was_on = out.is_on, has_other_names = names != out.names;
  out.names = std::move(names);
  out.sizes.assign(out.names.size() + 1, 0);
  std::size_t all = 0;
  for (const auto& [name, size] : sizes) {
    out.sizes[zone_named(out.names, name)] += size;
    all += size;
  }
  out.own = zone_named(out.names, signed_zone(*s_.self));
  out.near = out.sizes[out.own];
  out.far = all - out.near;
  out.is_on = out.far > 0;
  if (out.is_on != was_on || (out.is_on && has_other_names)) ++out.version;
}

// --- round trips ---

void Zones::on_round_trip(const Member& member, Duration took) {
  if (!layout().has_zones || s_.without.zone_preference || !member.is_live()) return;
  took = std::min(took, 2 * s_.config.probe_timeout);
  const auto found = round_trips_.find(signed_zone(member));
  if (found == round_trips_.end()) {
    round_trips_.emplace(signed_zone(member), took);
  } else {
    // A shorter sample is taken at once. A longer one adds 1/8 of the difference.
    found->second = std::min(took, found->second + (took - found->second) / 8);
  }
}

Duration Zones::round_trip(const Member& member) const {
  if (round_trips_.empty()) return Duration::zero();
  const auto found = round_trips_.find(signed_zone(member));
  return found != round_trips_.end() ? found->second : Duration::zero();
}

Duration Zones::crossing_time(const Member& member) const {
  if (is_near(member)) return Duration::zero();
  const Duration measured = round_trip(member);
  return measured > Duration::zero() ? measured : s_.config.probe_timeout / 2;
}

Duration Zones::longest_crossing_time() const {
  Duration longest{};
  for (const Member* const member : s_.table.all()) {
    if (member->is_live()) longest = std::max(longest, crossing_time(*member));
  }
  return longest;
}

Duration Zones::probe_timeout(const Member& member) const {
  return std::max(s_.config.probe_timeout, 2 * round_trip(member));
}

// --- probes ---

// A visit must be able to outlast the time for which digests have to differ before a sync starts.
std::size_t Zones::visit_probes_max() const noexcept {
  if (s_.without.zone_repair) return 1;
  // `sync_scale` is 1 up to 32 members, and grows with the logarithm of their number.
  const Duration patience = s_.config.sync_patience * sync_scale(s_.live);
  return kVisitLeast + 1 + std::min(static_cast<std::size_t>(patience / s_.config.probe_interval), kHomeProbes);
}

// The mean number of probes between two visits. A large zone stays at home longer, so that it probes other zones no
// more often than uniform draws would.
std::size_t Zones::home_probes_mean() const {
  return std::max(kHomeProbes, kVisitLeast * layout().near / layout().far);
}

std::size_t Zones::draw_home_probes() {
  return home_probes_mean() - kHomeJitter + static_cast<std::size_t>(s_.secret_rng.below(2 * kHomeJitter + 1));
}

// A far member is probed outside visits only if its zone is too small to watch itself. A round of the probe cycle has
// `near` turns instead of `near + far`, so that ratio gives it as many probes as uniform draws would.
bool Zones::has_turn(const Member& member) {
  if (!prefers_own() || is_near(member)) return true;
  return size(of(member)) < kMembersMin && s_.secret_rng.below(layout().near + layout().far) < layout().near;
}

Member* Zones::next_visit(Sampler::Fits fits) {
  if (!prefers_own()) {
    visit_.reset();
    return nullptr;
  }
  // A stay that was drawn while other zones were small or lost would now be too long.
  if (!home_probes_left_ || *home_probes_left_ > home_probes_mean() + kHomeJitter) {
    home_probes_left_ = static_cast<std::size_t>(s_.secret_rng.below(draw_home_probes()));
  }
  if (visit_ && (visit_->probes >= visit_probes_max() || (visit_->probes >= kVisitLeast && visit_->agrees)))
    visit_.reset();
  if (!visit_ && *home_probes_left_ > 0) {
    --*home_probes_left_;
    return nullptr;
  }
  if (!visit_) home_probes_left_ = draw_home_probes();
  const auto may_be_visited = [&](const Member& m) {
    return !is_near(m) && (!visit_ || of(m) == visit_->zone) && fits(m);
  };
  Member* const target = s_.sampler.draw_one(s_.table.all(), may_be_visited);
  if (target == nullptr) {
    visit_.reset();
  } else {
    visit_ = Visit{of(*target), visit_ ? visit_->probes + 1 : 1};
  }
  return target;
}

void Zones::on_awaited_frame(const Member& sender, const Message& message) {
  if (visit_ && of(sender) == visit_->zone) visit_->agrees = message.digest == pair_digest(s_, sender);
}

// --- gossip and syncs ---

Sampler::Drawn Zones::draw_gossip_partners(std::size_t count, Sampler::Fits fits) {
  Sampler::Drawn uniform = s_.sampler.draw_spread(s_.sampler.partners(count, fits), count, fits);
  if (!prefers_own()) return uniform;
  const auto fits_near = [&](const Member& m) { return is_near(m) && fits(m); };
  Sampler::Drawn drawn = s_.sampler.draw_spread(s_.sampler.partners(count, fits_near), count, fits_near);
  if (drawn.empty()) return uniform;
  const auto far = std::ranges::find_if(uniform, [this](const Member* m) { return !is_near(*m); });
  // The far member is the first, so that the bandwidth limit does not always cut it off.
  if (far != uniform.end() && s_.secret_rng.below(2) == 0) drawn.front() = *far;
  return drawn;
}

Member* Zones::draw_sync_partner(Sampler::Fits fits) {
  Member* partner = nullptr;
  if (prefers_own()) {
    const Id zone = visit_ && !visit_->agrees ? visit_->zone : own();
    partner = s_.sampler.draw_one(s_.table.all(), [&](const Member& m) { return of(m) == zone && fits(m); });
  }
  return partner != nullptr ? partner : s_.sampler.draw_one(s_.table.all(), fits);
}

}  // namespace quorumor
