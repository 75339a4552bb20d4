// Decides which members are near, and when traffic leaves the zone (docs/protocol/sites.md). Links between zones are
// slow and billed.
//
// * A member's zone is the one that an authority has signed. Nothing that a member says or measures changes it.
// * A zone with fewer than kMembersMin live members is too small to watch itself. Such zones, the smallest beyond
//   kZonesMax, and members without a zone count as one shared zone. With only one zone, no rule here applies and
//   nothing is drawn.
// * Probes stay in the zone for about kHomeProbes periods, and then visit another zone for kVisitLeast periods. The
//   visit continues while digests differ or answers are missing, until a sync has had time to start. Why several probes
//   in a row: anti-entropy acts only on a difference that lasts, and the next probe at home would hide it.
// * If the shared zone is itself too small, all members probe its members as often as uniform draws would.
// * A sync goes to the visited zone while that differs, otherwise to this node's zone.
// * Half of the gossip ticks may send one datagram to another zone.
// * No rule sends more to other zones than uniform draws would, so a large zone does not swamp a small one.
// * The round trip to a zone falls to each shorter sample at once, and rises slowly. So it follows the path, and not a
//   busy or lying member. Timeouts for a zone's members follow it.
//
// Observers, relays and the first syncs of a process are drawn from all members, because judgements rest on them.
//
// An attacker can still: prolong each visit to its zone to the limit; be most of a member's near contacts, if it holds
// most of that zone; make probes of a zone wait four times as long, if it holds all of that zone.
// Cost: one pass over the members after a change, and none in a cluster without zones.
#pragma once

#include "membership/parts/peers/sampler.h"
#include "membership/parts/service.h"

#include <map>
#include <string>
#include <vector>

namespace quorumor {

class Zones final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  static constexpr std::size_t kMembersMin = 4;
  static constexpr std::size_t kZonesMax = 32;
  static constexpr std::size_t kHomeProbes = 14, kVisitLeast = 2;
  static constexpr std::size_t kHomeJitter = 2;  // so that nobody can predict a visit

  using Id = std::size_t;  // less than count(); valid until version() changes
  static constexpr Id kShared = 0;

  explicit Zones(const ServiceHost& host) : s_(host) {}

  // True if live members are in several zones.
  bool is_on() const { return layout().is_on; }
  Id of(const Member& member) const;
  Id own() const { return layout().own; }
  bool is_near(const Member& member) const { return !is_on() || of(member) == own(); }
  std::size_t count() const { return layout().sizes.size(); }
  std::size_t size(Id zone) const { return layout().sizes[zone]; }  // live members; only kShared may have none
  // Changes when the zone of any member may have changed.
  std::uint64_t version() const { return layout().version; }

  // The round trip to the member's signed zone. Zero if none was measured, or if no member has a zone.
  Duration round_trip(const Member& member) const;
  // Zero for a near member. Otherwise its round trip, or a long guess.
  Duration crossing_time(const Member& member) const;
  Duration longest_crossing_time() const;
  // The setting, or two round trips if that is more.
  Duration probe_timeout(const Member& member) const;

  // Once for each probe of the cycle. Returns its target if this node is visiting another zone.
  Member* next_visit(Sampler::Fits fits);
  bool is_visiting(const Member& member) const { return visit_ && of(member) == visit_->zone; }
  // False if the probe cycle skips the member in this round.
  bool has_turn(const Member& member);
  Sampler::Drawn draw_gossip_partners(std::size_t count, Sampler::Fits fits);
  Member* draw_sync_partner(Sampler::Fits fits);

  void on_member(const Member& member) override { note_change(member); }
  void on_credential(Member& member, bool is_restored) override;
  void on_erase(const Member& member) override { note_change(member); }
  // Also takes upper bounds, such as the time since the first of two pings.
  void on_round_trip(const Member& member, Duration took) override;
  void on_awaited_frame(const Member& sender, const Message& message) override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, ReadsVerdicts, ReadsLive, UsesSampler,
                                UsesSecretRng, ReadsAblation>;
  struct Layout {
    std::vector<std::string> names{};  // of the zones 1, 2, ...; sorted
    std::vector<std::size_t> sizes{0};
    Id own = kShared;
    std::size_t near = 0, far = 0;  // live members, this node included
    std::size_t table_size = 0;     // members in the table
    std::uint64_t version = 0;
    bool is_on = false;
    bool has_zones = false;  // a credential with a zone was seen
    bool is_stale = true;
  };
  struct Visit {
    Id zone = kShared;
    std::size_t probes = 0;
    bool agrees = false;  // the last probe was answered with this node's digest
  };

  const Layout& layout() const {
    if (layout_.is_stale || (layout_.has_zones && layout_.table_size != s_.table.size())) count_members();
    return layout_;
  }
  void count_members() const;
  void note_change(const Member& member) noexcept;
  bool prefers_own() const { return is_on() && layout().near >= kMembersMin; }
  std::size_t visit_probes_max() const noexcept;
  std::size_t home_probes_mean() const;
  std::size_t draw_home_probes();

  Needs s_;
  mutable Layout layout_;
  std::optional<Visit> visit_;
  std::optional<std::size_t> home_probes_left_;
  mutable std::map<std::string, Duration, std::less<>> round_trips_;  // of the signed zones that have live members
};

// Counts bytes that this node has sent to a member of the zone with this name.
inline void count_zone_bytes(const Needs<ReadsSelf, UsesCounters>& own, std::string_view zone, std::size_t bytes) {
  const bool is_own = zone == own.self->credential->credential.zone;
  (is_own ? own.counters.bytes_out_in_zone : own.counters.bytes_out_across_zones) += bytes;
}

}  // namespace quorumor
