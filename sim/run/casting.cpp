#include "sim/run/casting.h"

#include "sim/world/observers.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

using Index = World::Index;

bool is_eligible(const Cast& cast, Index i, Eligible eligible) {
  if (cast[i].is_discarded) return false;
  if (eligible == Eligible::any) return !cast[i].is_twin && !cast[i].is_thief;
  return !cast[i].byzantine && !cast[i].revoked && cast[i].running == (eligible == Eligible::running);
}

}  // namespace

std::vector<Index> pick(const Picks& picks, World& world, const Cast& cast, Eligible eligible, Drbg& rng) {
  using Kind = Picks::Kind;
  std::vector<Index> out;
  if (picks.kind == Kind::none) return out;
  if (picks.kind == Kind::listed) {
    for (const auto& [first, last] : picks.ranges) {
      for (Index i = first; i <= last && i < world.size(); ++i) out.push_back(i);
    }
  } else if (picks.kind == Kind::observers) {
    for (const Index i : observers_of(world, picks.subject)) {
      if (out.size() < picks.count && is_eligible(cast, i, eligible)) out.push_back(i);
    }
  } else if (picks.kind == Kind::relays) {
    const bool runs = picks.subject < world.size() && world.is_running(picks.subject);
    const auto names = runs ? world.peek(picks.subject).stats().network.relays : std::vector<std::string>();
    for (Index i = 0; i < world.size() && out.size() < picks.count; ++i) {
      const bool is_named = std::find(names.begin(), names.end(), world.spec(i).name) != names.end();
      if (is_named && is_eligible(cast, i, eligible)) out.push_back(i);
    }
  } else {
    for (Index i = 0; i < world.size(); ++i) {
      const bool is_elsewhere = picks.kind == Kind::zone && world.spec(i).zone != picks.zone;
      if (!is_elsewhere && is_eligible(cast, i, eligible)) out.push_back(i);
    }
    std::size_t wanted = out.size();
    if (picks.kind == Kind::number || (picks.kind == Kind::zone && picks.count > 0)) wanted = picks.count;
    if (picks.kind == Kind::share) wanted = cast.size() * picks.ppm / kAllPpm;
    if (wanted < out.size()) {
      rng.shuffle(std::span<Index>(out));
      out.resize(wanted);
    }
  }
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

}  // namespace quorumor::sim
