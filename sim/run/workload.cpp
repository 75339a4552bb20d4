// The random steps of a workload (applications.h).
#include "sim/run/applications.h"

#include "services/state/operations.h"

#include <algorithm>
#include <array>

namespace quorumor::sim {
namespace {

// These limits keep a run cheap. After kWorkloadBytesMax, all data fits in a few datagrams.
constexpr std::size_t kWorkloadStepsMax = 120;
constexpr std::size_t kWorkloadBytesMax = 3'000'000;  // times the members that get them
constexpr std::size_t kBurstWithPacksMin = 27;        // twice as many exceed the sender's burst

// The largest sizes that still travel in a datagram: in a zone's event, an event, a state's rumor and an answer.
constexpr std::array<std::size_t, 4> kInlineSizes{495, limits::kEventPayload, 690, limits::kAnswer};

}  // namespace

void Applications::on_phase(const Stage& stage, Phase phase) {
  is_working_ = phase == Phase::measured && stage.scenario.workload;
  if (is_working_) plan_step();
}

void Applications::before_leave(Index member) {
  if (is_working_ && stage_.cast.is_reader(member) && draw_.chance(50)) step(member);
}

void Applications::plan_step() {
  world_.call_at(world_.now() + draw_.between(1ms, 2 * stage_.scenario.workload->pause), [this] {
    if (!is_working_) return;
    if (const auto member = draw_member()) step(*member);
    if (++steps_ < kWorkloadStepsMax) plan_step();
  });
}

void Applications::step(Index member) {
  const std::vector<Workload::Kind>& kinds = stage_.scenario.workload->kinds;
  switch (kinds[draw_.below(kinds.size())]) {
    case Workload::Kind::event: return draw_events(member);
    case Workload::Kind::message: return draw_messages(member);
    case Workload::Kind::state: return draw_state_changes(member);
    case Workload::Kind::tags: return set_tags(member, draw_.below(limits::kMetadata));
    case Workload::Kind::query: break;
  }
  const std::size_t size = draw_size();
  const std::chrono::seconds timeout = draw_.chance(70) ? 10s : 20s;
  ask(member, size, timeout, draw_zone());
}

// Most events outlive the run. Some repeat an earlier payload, so two events have one root.
void Applications::draw_events(Index member) {
  const auto ttl = std::chrono::ceil<std::chrono::milliseconds>(draw_.chance(75) ? draw_.between(20min, 1h)
                                                                                 : draw_.between(2s, 60s));
  if (far_pool_ != nullptr && draw_.chance(30)) return far_pool_->send_event(new_data(draw_size()), ttl);
  const std::string zone = draw_zone();
  const std::size_t burst = draw_burst(60);
  for (std::size_t left = burst; left > 0; --left) {
    if (!last_event_ || !draw_.chance(5)) last_event_ = new_data(draw_size());
    send_event(member, *last_event_, ttl, zone);
  }
  // Small events follow a long burst, so that packs form. They take no draw.
  for (std::size_t i = 0; burst >= kBurstWithPacksMin && i < burst; ++i) send_event(member, new_data(i * 7), ttl, zone);
}

void Applications::draw_messages(Index member) {
  const Index to = draw_member().value_or(member);
  for (std::size_t left = draw_burst(60); left > 0; --left) send_message(member, to, draw_size(), std::nullopt);
}

void Applications::draw_state_changes(Index member) {
  for (std::size_t left = draw_burst(40); left > 0; --left) {
    std::string key = "k" + std::to_string(draw_.below(3));
    change_state(member, std::move(key), draw_.chance(25) ? std::nullopt : std::optional(draw_size()));
    if (left % 3 != 0) continue;
    // The results of health checks share the heads and deltas of the keys.
    const SetChecks checks{left % 9 == 0 ? CheckResults{} : CheckResults{{"c", left % 2 == 0}}};
    world_.act(member, [&](NodeCore& core) {
      const auto done = core.call(world_.now_of(member), checks);
      return done ? done.value() : std::span<const Output>{};
    });
  }
}

std::size_t Applications::draw_size() {
  const std::uint64_t kind = draw_.below(bytes_drawn_ < kWorkloadBytesMax ? 100 : 85);
  std::size_t size = 0;
  if (kind < 35) {
    size = draw_.below(200);
  } else if (kind < 50) {
    size = kInlineSizes[draw_.below(kInlineSizes.size())];
    size += draw_.chance(50) ? draw_.below(2) : draw_.below(40) - 20;
  } else if (kind < 85) {
    size = draw_.between(1'000, 3'000);
  } else if (kind < 93) {
    size = draw_.between(1, 2) * limits::kChunk;
    size += draw_.below(3) - 1;
  } else {
    size = draw_.between(3'000, (kind < 99 ? 3 : 12) * limits::kChunk);
  }
  bytes_drawn_ += size * world_.size();
  return size;
}

// A long burst reaches the sender's own rate limit.
std::size_t Applications::draw_burst(std::size_t most) {
  if (draw_.chance(70)) return 1;
  return draw_.between(2, stage_.scenario.workload->has_bursts && draw_.chance(25) ? most : 4);
}

std::string Applications::draw_zone() {
  const ClusterPart& cluster = stage_.scenario.cluster;
  return cluster.signed_zones && draw_.chance(50) ? "z" + std::to_string(draw_.below(cluster.zones)) : std::string();
}

std::optional<Applications::Index> Applications::draw_member() {
  std::vector<Index> members;
  for (Index i = 0; i < stage_.cast.size(); ++i) {
    if (stage_.cast.is_reader(i) && world_.is_running(i)) members.push_back(i);
  }
  if (members.empty()) return std::nullopt;
  return members[draw_.below(members.size())];
}

}  // namespace quorumor::sim
