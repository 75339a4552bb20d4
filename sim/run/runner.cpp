#include "sim/run/runner.h"

#include "sim/run/expectations.h"
#include "sim/run/heartbeat_run.h"
#include "sim/run/run_parts.h"

#include "base/suggest.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

ByteArray<32> run_seed_bytes(std::uint64_t seed) {
  ByteArray<32> out{};
  store_le<std::uint64_t>(out.data(), seed);
  return out;
}

const char* name_of(Phase phase) {
  switch (phase) {
    case Phase::warm_up: return "warm-up";
    case Phase::measured: return "measured";
    case Phase::healed: return "healed";
    case Phase::over: break;
  }
  return "over";
}

}  // namespace

Run::Run(const Scenario& scenario, std::uint64_t seed, const RunOptions& options)
    : scenario_(scenario),
      options_(options),
      world_(seed, options.chain_links),
      rng_(run_seed_bytes(seed), "run"),
      placement_(scenario, seed),
      far_pool_(scenario.workload && scenario.workload->has_far_pool
                    ? std::make_unique<FarPool>(world_, cast_, audience_, seed)
                    : nullptr),
      applications_(stage_, audience_, seed, far_pool_.get()),
      guarded_traffic_(stage_, audience_, seed,
                       [this](Index i) { return issued_[i] = Serial{newest_serial_of(i).value + 1}; }) {
  if (options_.cpu_seconds) cpu_begin_ = options_.cpu_seconds();
  world_.set_recording(false);
  world_.set_clock_drift(scenario_.cluster.clock_drift_ppm);
  world_.set_edit_options([this](Index i, CoreOptions& core_options) { edit_options(i, core_options); });
  world_.set_on_fall([this](Index i) { on_fallen(i); });
  if (options_.figures) measures_ = measures(stage_);
  if (scenario_.check.safety) checkers_ = safety_checkers(stage_);
  // Without the defense, relays challenge no address. The figure `amplification` shows the result.
  if (scenario_.cluster.protocol != Protocol::quorumor && !scenario_.nats.empty()) {
    std::erase_if(checkers_, [](const auto& checker) { return checker->promise() == "no-reflection"; });
  }
  // Likewise, `payloads_corrupt`, `states_split` and `view_false_removals` show what liars achieve without defenses.
  if (!scenario_.cluster.is_defended() && !scenario_.adversaries.empty()) {
    std::erase_if(checkers_, [](const auto& checker) {
      const std::string_view promise = checker->promise();
      return promise == "data-intact" || promise == "states-agree" || promise == "no-false-removal";
    });
  }
  if (scenario_.cluster.views && scenario_.workload) {
    lease_jobs_ = std::make_unique<LeaseJobs>(stage_, seed);
    if (scenario_.check.safety) checkers_.push_back(lease_jobs_->make_checker());
  }
  if (scenario_.has_calls) {
    call_traffic_ = std::make_unique<CallTraffic>(stage_, seed);
    if (scenario_.check.safety) checkers_.push_back(call_traffic_->make_checker());
  }
  if (scenario_.check.liveness) liveness_ = liveness_checker(stage_);
  audience_.add(*this);
  audience_.add(applications_);
  audience_.add(guarded_traffic_);
  if (lease_jobs_) audience_.add(*lease_jobs_);
  if (call_traffic_) audience_.add(*call_traffic_);
  if (far_pool_) audience_.add(*far_pool_);
  for (const auto& m : measures_) audience_.add(*m);
  for (const auto& c : checkers_) audience_.add(*c);
  if (liveness_) audience_.add(*liveness_);
}

Run::~Run() { *acting_ = false; }

void Run::enter(Phase phase) {
  phase_ = phase;
  if (options_.trace != nullptr) options_.trace->phase(world_.now(), name_of(phase));
  audience_.tell_phase(phase);
}

void Run::on_event(const Stage&, const Recorded& r) {
  if (options_.trace != nullptr) options_.trace->event(r);
  cast_.note_term(r.node, world_.term_of(r.node));
  operator_.on_event(r);
  if (r.event.kind != Event::Kind::left) return;
  // The process ends, but not in the middle of its own call.
  world_.call_at(r.at, [this, node = r.node] {
    if (world_.is_running(node)) stop_member(node, Fault::leave);
  });
}

void Run::on_broadcast(const Stage&, const SentEvent& event) {
  if (options_.trace == nullptr) return;
  options_.trace->action(world_.now(),
                         "sends event " + std::to_string(event.sequence.value) + " of " + std::to_string(event.size) +
                             " bytes to " + (event.zone.empty() ? "all" : event.zone),
                         event.from);
}

void Run::on_second(const Stage&) {
  if (options_.trace != nullptr) options_.trace->checkpoint(world_);
  if (!options_.progress || phase_ != Phase::measured) return;
  const auto passed = static_cast<double>((world_.now() - stage_.began).count());
  options_.progress(std::min(1.0, passed / static_cast<double>(scenario_.duration.count())));
}

// A second at a time, so that whoever wants it to end is heard.
void Run::run_for(Duration duration) {
  const Instant end = world_.now() + duration;
  while (world_.now() < end && !is_stopped()) audience_.run_for(std::min<Duration>(1s, end - world_.now()));
}

// Whoever listens hears of the forming too: joins are measured then.
void Run::measure() {
  stage_.began = world_.now();
  end_ = world_.now() + scenario_.duration;
  enter(Phase::measured);
  hire();
  if (options_.visit) options_.visit(world_);
  for (const Action& action : scenario_.actions) {
    if (!is_operation(action.what)) schedule(action);
  }
  operator_.work();
  run_for(end_ - world_.now());
}

void Run::heal() {
  *acting_ = false;
  for (std::size_t h = 0; h < hired_.size(); ++h) dismiss(h);
  if (!scenario_.check.liveness || is_stopped()) return;
  on_mend();
  if (slow_program_) slow_program_->set_pause(1ms);
  mend_disks();
  if (!std::exchange(starved_, {}).empty()) share_host();
  LinkProfile clean = scenario_.network;
  clean.loss_ppm = clean.duplication_ppm = clean.reorder_ppm = 0;
  clean.datagram_max.reset();
  world_.network().set_everywhere(clean);
  for (Index i = 0; i < cast_.size(); ++i) {
    if (cast_[i].paused) set_pause(i, false);
    if (cast_[i].blocked) set_block(i, false);
  }
  if (has_operations_) operator_.start_remaining();
  reconnect();
  help_joiners();
  repeat_orders();
  healed_at_ = world_.now();
  enter(Phase::healed);
  const Duration limit = scenario_.check.within.value_or(liveness_limit(stage_));
  const Instant limit_at = world_.now() + limit;
  // Asked ten times a second: a look at all digests is not for every datagram.
  settled_ = is_settled(stage_);
  const Instant adopt_at = world_.now() + limit / 2;
  while (!settled_ && world_.now() < limit_at && !is_stopped()) {
    audience_.run_for(100ms);
    if (world_.now() >= adopt_at && world_.now() < adopt_at + 100ms) adopt_unwitnessed_chains();
    settled_ = is_settled(stage_);
  }
  if (settled_) settle_time_ = world_.now() - healed_at_;
  if (!settled_) return;
  const auto is_waiting = [this](const auto& checker) { return checker->is_waiting(stage_); };
  const Instant waits_until = world_.now() + limit, step_at = world_.now() + limit / 2;
  while (world_.now() < waits_until && !is_stopped() && std::any_of(checkers_.begin(), checkers_.end(), is_waiting)) {
    audience_.run_for(1s);
    if (world_.now() >= step_at && world_.now() < step_at + 1s) remove_unverifiable_views();
  }
  prove_rotation();
}

RunResult Run::report() {
  enter(Phase::over);
  RunResult out;
  out.protocol = to_string(scenario_.cluster.protocol);
  out.nodes = scenario_.cluster.nodes;
  out.trace_hash = world_.trace_hash();
  out.interrupted = is_stopped();
  for (const auto& m : measures_) m->report(stage_, out);
  report_reached(out);
  const auto collect = [&](const Checker& c) {
    out.violation_count += c.count();
    out.coverage[std::string(c.promise())] = c.coverage();
    out.violations.insert(out.violations.end(), c.violations().begin(), c.violations().end());
  };
  for (const auto& c : checkers_) collect(*c);
  if (liveness_) collect(*liveness_);
  std::stable_sort(out.violations.begin(), out.violations.end(),
                   [](const Violation& a, const Violation& b) { return a.at < b.at; });
  if (!checkers_.empty() || liveness_) out.figures["violations"] = static_cast<double>(out.violation_count);
  if (scenario_.check.liveness) {
    out.settled = settled_;
    const auto seconds = [](Duration d) { return std::chrono::duration<double>(d).count(); };
    out.figures.erase("settle_s");  // the time of the last rotation is no part of it
    if (settle_time_) out.figures["settle_s"] = seconds(*settle_time_);
  }
  for (const Hired& h : hired_) {
    out.figures["adversary_acts"] += static_cast<double>(h.adversary->acts());
    out.figures["adversary_successes"] += static_cast<double>(h.adversary->successes());
  }
  operator_.report(out);
  for (Index i = 0; i < cast_.size(); ++i) {
    if (cast_[i].byzantine) out.liars.push_back(i);
  }
  out.virtual_seconds = std::chrono::duration<double>(world_.now() - Instant{1000s}).count();
  if (options_.cpu_seconds) {
    out.cpu_seconds = options_.cpu_seconds() - cpu_begin_;
    const double node_seconds = static_cast<double>(out.nodes) * out.virtual_seconds;
    out.figures["cpu_us_member_s"] = out.cpu_seconds * 1e6 / node_seconds;
    out.figures["node_seconds_cpu_s"] = node_seconds / std::max(out.cpu_seconds, 1e-9);
  }
  return out;
}

RunResult Run::go() {
  enter(Phase::warm_up);
  form();
  // Up to a period more, so that what comes is in step with nothing.
  const auto period = static_cast<std::uint64_t>(scenario_.cluster.config.probe_interval.count());
  run_for(scenario_.warm_up + Duration{static_cast<std::int64_t>(rng_.below(period))});
  if (!is_stopped()) measure();
  heal();
  RunResult out = report();
  if (options_.trace != nullptr && !out.interrupted) options_.trace->end(world_);  // else it is cut off
  return out;
}

RunResult run_scenario(const Scenario& scenario, std::uint64_t seed, const RunOptions& options) {
  RunResult out = scenario.cluster.protocol == Protocol::heartbeat ? run_heartbeat(scenario, seed, options)
                                                                   : Run(scenario, seed, options).go();
  out.seed = seed;
  out.measured_seconds = std::chrono::duration<double>(scenario.duration).count();
  judge_expectations(scenario.cluster.is_defended() ? scenario.expect : scenario.expect_undefended, out);
  if (!options.time_lines && out.passed()) {  // a run that went wrong is looked at
    out.seconds = {};
    out.worst = out.end = {};
  }
  return out;
}

std::vector<std::string> find_run_problems(const Scenario& scenario) {
  std::vector<std::string> out;
  for (const AdversaryPart& part : scenario.adversaries) {
    const Behaviour* behaviour = find_behaviour(part.behaviour);
    const std::string where = "[[adversary]]" + (part.line == 0 ? "" : " of line " + std::to_string(part.line));
    if (behaviour == nullptr) {
      std::vector<std::string> words;
      for (const Behaviour& b : behaviours()) words.emplace_back(b.name);
      const auto near = suggest(part.behaviour, words);
      out.push_back(where + ": unknown behaviour \"" + part.behaviour + "\"" +
                    (near ? "; did you mean \"" + *near + "\"?" : "; `quorumor-sim list --behaviours` prints all"));
    } else if (behaviour->insider != (part.who.kind != Picks::Kind::none)) {
      out.push_back(
          where + ": \"" + part.behaviour + "\"" +
          (behaviour->insider ? " needs `who`: the members that lie" : " is an outsider, so it takes no `who`"));
    } else if (behaviour->needs_target && part.target.kind == Picks::Kind::none) {
      out.push_back(where + ": \"" + part.behaviour + "\" needs `target`");
    } else if (behaviour->needs_views && !scenario.cluster.views) {
      out.push_back(where + ": \"" + part.behaviour + "\" needs views = true in [cluster]");
    }
  }
  return out;
}

}  // namespace quorumor::sim
