#include "sim/run/lease_jobs.h"

#include "services/lease/lease_message.h"
#include "sim/cast/guards.h"
#include "sim/cast/lost_roles.h"
#include "sim/world/authority.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr const char* kJobName = "job";

}  // namespace

LeaseJobs::LeaseJobs(const Stage& stage, std::uint64_t seed) : stage_(stage), draw_(seed, "lease jobs") {
  const ClusterPart& cluster = stage.scenario.cluster;
  if (cluster.voters > 0 && draw_.chance(30)) scope_.role = std::string(kVoterRole);
  if (cluster.signed_zones && draw_.chance(40)) scope_.zone = "z" + std::to_string(draw_.below(cluster.zones));
}

std::unique_ptr<Checker> LeaseJobs::make_checker() {
  auto checker = std::make_unique<LeaseChecker>(scope_);
  checker_ = checker.get();
  return checker;
}

void LeaseJobs::on_phase(const Stage& /*stage*/, Phase phase) {
  is_working_ = phase == Phase::measured || phase == Phase::healed;
  if (phase == Phase::measured) tick();
}

void LeaseJobs::tick() {
  stage_.world.call_at(stage_.world.now() + draw_.between(100ms, 400ms), [this] {
    if (!is_working_) return;
    for (Index i = 0; i < stage_.cast.size(); ++i) {
      if (stage_.cast.is_reader(i)) step(i);
      if (stage_.scenario.has_rules && stage_.cast.is_reader(i)) ask_for_lost_role(i);
    }
    tick();
  });
}

// A core stops asking once it holds its renewal. So this sends the request of a leader that ignores the renewal.
void LeaseJobs::ask_for_lost_role(Index voter) {
  World& world = stage_.world;
  const Among among{.role = std::string(kOpsRole)};
  const ViewPtr view = view_of(world, voter);
  const ViewMember* const entry = view && view->voter_index(world.id(voter)) ? leader_of(*view, among) : nullptr;
  const auto leader = entry != nullptr ? world.find(entry->id) : std::nullopt;
  if (!leader || *leader == voter || !stage_.cast.is_reader(*leader)) return;
  if (!knows_role_lost(world, voter, *leader, among.role) || !world.peek(*leader).read(GetLease{})) return;
  const ByteVector payload = encode_lease_message({LeaseMessage::Kind::ask, 0, view->digest, view->lease, among});
  world.act(*leader, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now_of(*leader));
    if (Member* const to = impl.state.table.find(world.id(voter)); to != nullptr && !impl.state.silent) {
      Message& message = impl.sender.blank(kLeaseMessage);
      message.payload = payload;
      impl.sender.send(*to, message, Sender::bare());
    }
    return impl.end();
  });
}

void LeaseJobs::step(Index member) {
  World& world = stage_.world;
  const auto lease = world.peek(member).read(scope_);
  if (!lease) return;
  Job& job = jobs_[member];
  if (lease.value().leads) {
    job.stops_at.reset();
    if (world.now() < job.ask_at) return;
    if (checker_ != nullptr) checker_->on_asking(stage_, member, lease.value());
    job.ticket = ++last_ticket_;
    job.asked_at = world.now();
    job.ask_at = world.now() + std::chrono::milliseconds{lease.value().lease_ms / 5};
    const AskLease ask{scope_.role, scope_.zone, kJobName};
    const Ticket ticket = job.ticket;
    bring(world, member, [&](NodeCore& core) { return core.call(world.now_of(member), ask, ticket); });
    return;
  }
  if (!job.is_running) return;
  // Some jobs are slow to stop, and some use their lease to its end.
  if (!job.stops_at) job.stops_at = world.now() + (draw_.chance(70) ? draw_.between(Duration{}, 1s) : Duration{1min});
  if (world.now() < *job.stops_at) return;
  job = {};
  if (checker_ != nullptr) checker_->on_stopped(stage_, member);
  bring(world, member, [&](NodeCore& core) {
    return core.call(world.now_of(member), ReleaseLease{scope_.role, scope_.zone, kJobName});
  });
}

void LeaseJobs::on_message_end(const Stage& stage, const OperationNews& news) {
  const auto* const lease = std::any_cast<api::Lease>(&news.result);
  if (lease == nullptr) return;
  const auto asker = std::ranges::find(jobs_, news.ticket, [](const auto& job) { return job.second.ticket; });
  if (asker == jobs_.end()) return;
  Job& job = asker->second;
  if (!lease->held) {
    job.ask_at = stage.world.now();
    return;
  }
  job.is_running = true;
  const Duration length = std::chrono::milliseconds{lease->lease_ms};
  const ProcessClock fastest({}, {}, stage.world.clock_drift().value_or(0));
  const Duration slowness = fastest.world_duration_of(length * 109 / 91) - length;
  const Instant until = job.asked_at + length + (draw_.chance(70) ? slowness : draw_.between(Duration{}, slowness));
  if (checker_ != nullptr) checker_->on_held(stage, asker->first, lease->token, until);
}

}  // namespace quorumor::sim
