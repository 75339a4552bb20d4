#include "sim/check/checker.h"

#include "sim/check/parts.h"

namespace quorumor::sim {

void Checker::violated(const Stage& stage, std::string what, std::vector<std::string> trace) {
  ++count_;
  if (violations_.size() >= kViolationsMax) return;
  violations_.push_back({std::string(promise()), stage.world.now(), std::move(what), std::move(trace)});
}

std::vector<std::unique_ptr<Checker>> safety_checkers(const Stage& stage) {
  const auto shared = std::make_shared<Shared>();
  std::vector<std::unique_ptr<Checker>> out;
  // First, because it tells the others what the owners have signed.
  out.push_back(signed_claims_checker(shared));
  out.push_back(own_incarnations_checker(shared));
  out.push_back(no_false_death_checker(shared));
  out.push_back(witnesses_checker(shared));
  out.push_back(equal_incarnation_checker(shared));
  out.push_back(no_replay_checker(shared));
  out.push_back(retirements_checker(shared));
  out.push_back(evicted_checker(shared));
  out.push_back(convicted_checker(shared));
  out.push_back(drawn_checker(shared));
  out.push_back(agreed_checker(shared));
  out.push_back(minimum_holds_checker(shared));
  out.push_back(restoration_checker(shared));
  out.push_back(delivered_once_checker(shared));
  out.push_back(events_in_order_checker(shared));
  out.push_back(events_missed_checker(shared));
  out.push_back(queries_answered_checker(shared));
  out.push_back(within_limits_checker(shared));
  out.push_back(honest_unnamed_checker());
  out.push_back(data_intact_checker(shared));
  out.push_back(messages_once_checker(shared));
  out.push_back(states_signed_checker(shared));
  out.push_back(states_agree_checker(shared));
  out.push_back(announce_checker(shared));
  out.push_back(epoch_age_checker(shared));
  out.push_back(malformed_checker(shared));
  out.push_back(heard_is_alive_checker(shared));
  out.push_back(unheard_checker(shared));
  out.push_back(crash_is_failed_checker(shared));
  out.push_back(early_failure_checker(shared));
  out.push_back(overload_ends_checker(shared));
  out.push_back(on_disk_checker(shared));
  out.push_back(memory_bound_checker(shared));
  out.push_back(no_oversize_checker(shared));
  out.push_back(no_reflection_checker(shared));
  out.push_back(rights_end_checker());
  if (stage.scenario.has_rules) out.push_back(rules_hold_checker(shared));
  if (stage.scenario.has_operations()) {
    out.push_back(views_go_on_checker(shared));
    out.push_back(nobody_stranded_checker(shared));
  }
  if (stage.scenario.has_successions()) {
    for (auto& checker : term_checkers(shared)) out.push_back(std::move(checker));
  }
  if (stage.scenario.cluster.views) {
    for (auto& checker : view_checkers(shared)) out.push_back(std::move(checker));
    for (auto& checker : time_checkers(shared)) out.push_back(std::move(checker));
  }
  return out;
}

std::optional<World::Index> subject_of(const Stage& stage, const Event& event) {
  switch (event.kind) {
    case Event::Kind::member_alive:
    case Event::Kind::member_suspect:
    case Event::Kind::member_unreachable:
    case Event::Kind::member_dead:
    case Event::Kind::member_left:
    case Event::Kind::member_updated:
    case Event::Kind::member_forgotten:
    case Event::Kind::member_evicted: return stage.world.find(event.id);
    default: return std::nullopt;
  }
}

std::optional<World::Index> evicted_by(const Stage& stage, const Event& event) {
  if (event.kind != Event::Kind::member_evicted && event.kind != Event::Kind::revoked) return std::nullopt;
  const auto machine = stage.world.find(event.id);
  const bool is_second_holder = machine && stage.world.spec(*machine).invited &&
                                stage.world.credential(*machine).credential.name != event.name &&
                                event.name != to_hex(event.id);
  return is_second_holder ? std::nullopt : machine;
}

bool is_dropped_with_term(const Stage& stage, const Recorded& r, World::Index subject) {
  if (stage.world.term_since(r.node) != r.at) return false;
  return stage.cast[subject].is_victim || !stage.world.is_listed(subject, stage.world.term_of(r.node));
}

bool is_awaited(const Stage& stage, World::Index reader, const Member& member) {
  constexpr int kAwaitedPeriods = 30;
  const auto entered = stage.world.term_since(reader);
  const Duration awaited = kAwaitedPeriods * stage.scenario.cluster.config.probe_interval;
  return entered && stage.world.now() < *entered + stage.world.clock(reader).world_duration_of(awaited) &&
         member.has_former_claim();
}

unsigned stint_of(const Stage& stage, World::Index node) {
  return stage.cast[node].boots * kTermsMax + stage.world.term_of(node) - 1;
}

std::string name_of(const Stage& stage, World::Index node) {
  return node < stage.world.size() ? stage.world.spec(node).name : std::string("nobody");
}

}  // namespace quorumor::sim
