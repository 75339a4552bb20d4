// No member is Alive at a reader that does not hear it: once an honest reader's probe of a member is unanswered, and
// nothing of that member comes after it, the reader holds the member for Alive no longer than that probe takes, and a
// longest window from then on (membership/parts/peers/silence.h). Not demanded without the defense, of readers that
// have not joined, or that stood still or were held up in that time.
//
// The limit, P the probe period, W the shortest window: from when a probe of the member's present claim was seen under
// way, the longest probe, nine W (a longest window, and probes that wait for their turn) and 2 P. Where none was seen,
// one is waited for: 2 n turns of the cycle more, each a period or the longest probe. Seen are kSample readers each
// second. Bound: kPairsKept pairs; in clusters of more than kAllKept members only those with an unanswered ping.
#include "membership/state/local_health.h"
#include "membership/table/suspicion.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>

namespace quorumor::sim {
namespace {

class Unheard final : public Checker {
 public:
  explicit Unheard(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "unheard-not-alive"; }

  void on_second(const Stage& stage) override {
    for (std::size_t i = 0; i < std::min(kSample, stage.cast.size()); ++i) {
      next_ = (next_ + 1) % stage.cast.size();
      check(stage, next_);
    }
  }

 private:
  static constexpr std::size_t kSample = 32;
  static constexpr std::size_t kPairsKept = std::size_t{1} << 18;
  static constexpr std::size_t kAllKept = 512;
  struct Claim {  // that a reader, without a pause or a new start, holds for alive
    Coordinate at;
    std::uint64_t gaps = 0;
    unsigned stint = 0;
    friend bool operator==(const Claim&, const Claim&) = default;
  };
  struct Held {
    Claim claim;
    Instant since;
    std::optional<Instant> probed;  // since nothing was heard of it: seen in a probe (not every ping is one of a probe)
    bool was_idle = false;          // no probe ran at some time: a later one is about this claim
  };

  void check(const Stage& stage, World::Index reader) {
    const Cast::Role& role = stage.cast[reader];
    if (!stage.cast.is_reader(reader) || !stage.world.is_running(reader)) return;
    const NodeParts& state = look_into(stage.world, reader);
    const bool asked = state.joined && !state.leaving && !state.silent && state.policy->probes_itself();
    const Instant now = stage.world.now_of(reader);  // all times here are on the reader's clock
    for (const Member* m : state.table.all()) {
      const auto subject = stage.world.find(m->id());
      if (!subject || m == state.self) continue;
      const std::uint64_t pair = pair_key(reader, *subject);
      const Contact& contact = state.contacts[*m];
      const bool kept = contact.unanswered_since || stage.cast.size() <= kAllKept;
      if (m->state != MemberState::alive || !m->core ||
          !in_force(asked && kept && !role.blocked && !is_awaited(stage, reader, *m))) {
        held_.erase(pair);
        continue;
      }
      const Claim claim{m->core->core.at, state.counters.gaps, stint_of(stage, reader)};
      const auto found = held_.find(pair);
      if (found == held_.end() || found->second.claim != claim) {
        if (found != held_.end() || held_.size() < kPairsKept)
          held_[pair] = {claim, now, {}, !is_probing(stage, reader, m->id())};
        continue;
      }
      Held& held = found->second;
      if (held.probed && *held.probed <= contact.last_heard) held.probed.reset();
      held.was_idle = held.was_idle || !is_probing(stage, reader, m->id());
      if (!contact.unanswered_since) continue;
      if (!held.probed && held.was_idle && is_probing(stage, reader, m->id())) held.probed = now;
      const Instant since = std::max(held.since, contact.last_heard);
      if (now - held.probed.value_or(since) <= limit(state, held.probed.has_value())) continue;
      violated(stage, name_of(stage, reader) + " holds " + name_of(stage, *subject) + " for alive and has not heard it",
               shared_->trace.window(stage, reader, *subject));
      held_.erase(found);
    }
  }

  static bool is_probing(const Stage& stage, World::Index reader, const NodeId& id) {
    const Probes& probes = CoreAccess::impl(stage.world.peek(reader)).probes;
    return probes.is_running(id, ProbeKind::cycle) || probes.is_running(id, ProbeKind::verify);
  }

  static Duration limit(const NodeParts& state, bool is_probed) {
    const Config& config = state.config;
    const std::size_t n = state.table.size();
    const Duration probe = 2 * (LocalHealth::kWorst + 1) * config.probe_timeout;
    const Duration ends =
        probe + 9 * suspicion_timeout_min(config.suspicion_mult, n, config.probe_interval) + 2 * config.probe_interval;
    return is_probed ? ends : ends + 2 * static_cast<int>(n) * std::max<Duration>(config.probe_interval, probe);
  }

  SharedPtr shared_;
  boost::unordered_flat_map<std::uint64_t, Held> held_;  // never iterated
  World::Index next_ = 0;
};

}  // namespace

std::unique_ptr<Checker> unheard_checker(SharedPtr shared) { return std::make_unique<Unheard>(std::move(shared)); }

}  // namespace quorumor::sim
