#include "sim/check/liveness.h"

#include "defense/quorum/committee.h"
#include "defense/quorum/observers.h"
#include "membership/table/suspicion.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <bit>

namespace quorumor::sim {
namespace {

// Nobody if all that were in are gone, liars apart: then there is no cluster left for those that wait to join it.
std::vector<World::Index> honest_running(const Stage& stage) {
  std::vector<World::Index> out;
  bool any_joined = false, any_gone = false;
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    const Cast::Role& role = stage.cast[i];
    any_gone = any_gone || (!role.byzantine && !role.running && role.boots > 0);
    if (!stage.cast.is_reader(i) || !stage.world.is_running(i)) continue;
    any_joined = any_joined || look_into(stage.world, i).joined;
    out.push_back(i);
  }
  if (!any_joined && any_gone) out.clear();
  return out;
}

// May this reader go no further than Unreachable? Of n members more than 2m are gone, or too few honest ones are left
// among the first m + 3 of those that run. By the truth, not by the reader's view: a reader whose ranks are full of the
// dead must not excuse itself by that. n is the greatest of all honest members: a newcomer knows of few, and waits for
// observers that remember more.
bool lacks_witnesses(const Stage& stage, World::Index reader, World::Index subject) {
  const NodeParts& state = look_into(stage.world, reader);
  if (!state.policy->probes_itself()) return false;
  const QuorumView quorum = state.policy->quorum();
  Population running;
  std::size_t honest = 0, basis = quorum.basis;
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    if (i == subject || !stage.cast[i].running || stage.cast[i].revoked) continue;
    // A liar that a proof has evicted may still run, but it is no member: nobody hears it.
    if (!stage.cast.is_honest(i) && state.verdicts.evicted_through(stage.world.id(i)) != Serial{}) continue;
    running.set_state(stage.world.id(i), MemberState::alive);
    if (!stage.cast.is_reader(i)) continue;
    ++honest;
    basis = std::max(basis, look_into(stage.world, i).policy->quorum().basis);
  }
  if (basis > honest + 1 + 2 * quorum.observers) return true;
  // So many are gone that a newcomer takes itself for eclipsed, until the next epoch states how many are left.
  if (!state.census.may_judge() && running.live() < state.census.needed()) return true;
  std::size_t most = 0;
  for (const Keyring::Entry& entry : state.ring.entries()) {
    Observers observers(running, entry.seed);
    std::size_t able = 0;
    for (const Observers::Ranked& r : observers.best(stage.world.id(subject), quorum.observers + kObserverSlack)) {
      const auto i = stage.world.find(running.id(r.slot));
      able += i && stage.cast.is_reader(*i) ? 1 : 0;
    }
    most = std::max(most, able);
  }
  return most < quorum.threshold;
}

bool is_failed(const Stage& stage, World::Index reader, World::Index subject) {
  const Member* const member = held_by(stage.world, reader, stage.world.id(subject));
  return member != nullptr && member->is_failed();
}

bool has_failed_member(const Stage& stage, World::Index reader) {
  const auto& all = look_into(stage.world, reader).table.all();
  return std::any_of(all.begin(), all.end(), [](const Member* m) { return m->is_failed(); });
}

bool is_right_of_gone(const Stage& stage, World::Index reader, World::Index subject) {
  switch (stage.world.state_of(subject, reader)) {
    case MemberState::unknown:
    case MemberState::dead:
    case MemberState::left:
    case MemberState::evicted: return true;
    case MemberState::unreachable: return is_failed(stage, reader, subject) && lacks_witnesses(stage, reader, subject);
    case MemberState::alive:
    case MemberState::suspect: break;
  }
  return false;
}

bool is_right(const Stage& stage, World::Index reader, World::Index subject) {
  const Cast::Role& role = stage.cast[subject];
  const MemberState state = stage.world.state_of(subject, reader);
  if (role.revoked) return state == MemberState::evicted || state == MemberState::unknown;
  if (!role.running) return is_right_of_gone(stage, reader, subject);
  return state == MemberState::alive && !is_failed(stage, reader, subject);
}

std::string sentence(const Stage& stage, World::Index reader, World::Index subject) {
  const bool runs = stage.cast[subject].running;
  return name_of(stage, reader) + " holds " + name_of(stage, subject) + " for " +
         to_string(stage.world.state_of(subject, reader)) + (is_failed(stage, reader, subject) ? " and failed" : "") +
         (stage.cast[subject].revoked ? ", which is revoked"
          : runs                      ? ", which runs"
          : stage.cast[subject].left  ? ", which left"
                                      : ", which crashed");
}

// The first reader and subject of which it is not as it ought to be.
std::optional<std::pair<World::Index, World::Index>> find_wrong_view(const Stage& stage) {
  World& world = stage.world;
  const auto readers = honest_running(stage);
  // One comparison where nobody lies and nobody is gone.
  const bool everybody = readers.size() == stage.cast.size() && stage.cast.size() == world.size();
  const auto has_failed = [&](World::Index reader) { return has_failed_member(stage, reader); };
  if (everybody && world.all_alive() && std::none_of(readers.begin(), readers.end(), has_failed)) return std::nullopt;
  for (const World::Index reader : readers) {
    for (World::Index subject = 0; subject < stage.cast.size(); ++subject) {
      const Cast::Role& role = stage.cast[subject];
      if (subject == reader || role.boots == 0) continue;
      if (role.running && !role.revoked && !stage.cast.is_reader(subject)) continue;
      if (!is_right(stage, reader, subject)) return std::pair{reader, subject};
    }
  }
  return std::nullopt;
}

std::optional<std::string> find_outside_term(const Stage& stage) {
  const World& world = stage.world;
  if (world.term() == 1) return std::nullopt;
  for (World::Index i = 0; i < stage.cast.size(); ++i) {
    const Cast::Role& role = stage.cast[i];
    if (role.byzantine || role.revoked || !world.is_running(i) || world.is_left_out(i)) continue;
    const bool has_entered = world.term_of(i) == world.term();
    if (has_entered && look_into(world, i).joined) continue;
    return name_of(stage, i) + (has_entered ? " has not joined in term " : " has not entered term ") +
           std::to_string(world.term());
  }
  return std::nullopt;
}

class LivenessChecker final : public Checker {
 public:
  explicit LivenessChecker(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "liveness"; }

  void on_event(const Stage& stage, const Recorded& r) override { shared_->trace.note(stage, r); }
  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    shared_->trace.note(stage, what, node);
  }
  void on_phase(const Stage& stage, Phase phase) override {
    if (phase == Phase::healed) healed_at_ = stage.world.now();
    if (phase != Phase::over || !healed_at_) return;
    in_force(!honest_running(stage).empty());
    // Who stops the run before the limit has stopped it because it settled, or has been interrupted.
    if (stage.world.now() - *healed_at_ < liveness_limit(stage)) return;
    if (const auto what = find_outside_term(stage)) return violated(stage, *what, {});
    if (const auto wrong = find_wrong_view(stage)) {
      return violated(stage, sentence(stage, wrong->first, wrong->second),
                      shared_->trace.window(stage, wrong->first, wrong->second));
    }
    if (const auto what = find_unsettled(stage)) violated(stage, *what, {});
  }

 private:
  SharedPtr shared_;
  std::optional<Instant> healed_at_;
};

}  // namespace

std::optional<std::string> find_unsettled(const Stage& stage) {
  const World& world = stage.world;
  if (auto outside = find_outside_term(stage)) return outside;
  const auto readers = honest_running(stage);
  if (readers.size() < 2) return std::nullopt;
  if (const auto wrong = find_wrong_view(stage)) return sentence(stage, wrong->first, wrong->second);
  const MemberTable::Sum& sum = look_into(world, readers.front()).table.sum();
  for (const World::Index reader : readers) {
    if (look_into(world, reader).table.sum() == sum) continue;
    return "the digests of " + name_of(stage, readers.front()) + " and " + name_of(stage, reader) + " differ";
  }
  return std::nullopt;
}

bool is_settled(const Stage& stage) { return !find_unsettled(stage); }

Duration liveness_limit(const Stage& stage) {
  if (stage.scenario.check.within) return *stage.scenario.check.within;
  const Config& config = stage.scenario.cluster.config;
  const std::size_t n = std::max<std::size_t>(stage.world.size(), 2);
  const Duration period = config.probe_interval, timeout = config.probe_timeout;
  const Duration window = suspicion_timeout_min(config.suspicion_mult, n, period);
  const auto rounds = static_cast<int>(10 * std::bit_width(n));
  return 12 * period + 16 * timeout + 9 * window + 2 * rounds * config.gossip_interval +
         2 * (config.sync_interval + config.sync_patience * sync_scale(n)) + config.sync_deadline +
         2 * config.rejoin_interval + 23 * period;
}

std::unique_ptr<Checker> liveness_checker(const Stage&) {
  return std::make_unique<LivenessChecker>(std::make_shared<Shared>());
}

}  // namespace quorumor::sim
