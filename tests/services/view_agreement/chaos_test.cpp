// Honest machines among liars, on a network that first loses, delays and reorders, and then heals.
#include "crypto/primitives/drbg.h"
#include "services/views/agreement/agreement.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <set>
#include <tuple>

namespace quorumor::agreement {
namespace {

constexpr Digest kValues[] = {{std::byte{1}}, {std::byte{2}}, {std::byte{3}}};
constexpr Digest kUnfounded = kValues[2];
constexpr Instant kHealed{60s}, kEnd{30min};

// The last `liars` voters lie. They send random votes until the network heals, and then fall silent.
class Chaos final : Host {
 public:
  Chaos(std::uint32_t voters, std::uint32_t liars, std::uint8_t seed)
      : settings_{.voters = voters, .liars = liars, .quorum = quorum_of(voters, liars)},
        rng_(Digest{std::byte{seed}}, "chaos"),
        disks_(voters - liars) {
    for (Voter voter = 0; voter < disks_.size(); ++voter) machines_.push_back(booted(voter));
  }

  // Returns the values that have a quorum of precommits, with the liars counted in each.
  std::set<Digest> run() {
    for (; now_ < kHealed || (now_ < kEnd && !has_decision_); now_ += 50ms) {
      for (; !wire_.empty() && wire_.begin()->first <= now_; wire_.erase(wire_.begin())) wire_.begin()->second();
      for (Voter voter = 0; voter < machines_.size(); ++voter) {
        if (now_ < kHealed) disturb(voter);
        act(voter, machines_[voter].advance(now_, *this));
      }
    }
    CHECK(has_decision_);
    std::set<Digest> out;
    for (const auto& [step, voters] : cast_) {
      const auto& [round, phase, value] = step;
      if (phase == Phase::kPrecommit && is_backed(round, phase, value)) out.insert(value);
    }
    return out;
  }

 private:
  Voter proposer(Round round) const override { return (round + settings_.voters - 1) % settings_.voters; }
  bool is_failed(Voter) const override { return false; }
  bool has_change() const override { return true; }
  std::optional<Digest> candidate() override { return kValues[rng_.below(2)]; }
  Judgement judge(const Digest& value) override { return value == kUnfounded ? Judgement::kNotYet : Judgement::kGood; }

  Agreement booted(Voter voter) const {
    Settings settings = settings_;
    settings.self = voter;
    return Agreement(settings, disks_[voter]);
  }

  bool is_backed(Round round, Phase phase, const Digest& value) const {
    const auto found = cast_.find({round, phase, value});
    return found != cast_.end() && found->second.size() + settings_.liars >= settings_.quorum;
  }

  void disturb(Voter voter) {
    Agreement& machine = machines_[voter];
    if (rng_.below(100) == 0 && !machine.decision()) machine = booted(voter);
    const Round round = machine.state().round;
    const Digest& value = kValues[rng_.below(3)];
    const auto earlier = static_cast<Round>(rng_.below(round + 1));
    const bool is_valid = is_backed(earlier, Phase::kPrevote, value);
    if (is_valid && rng_.below(20) == 0) machine.on_prevote_quorum({earlier, value});
    if (proposer(round) >= machines_.size()) {
      machine.on_proposal({round, value, is_valid ? std::optional(earlier) : std::nullopt});
    }
    for (auto liar = static_cast<Voter>(machines_.size()); liar < settings_.voters; ++liar) {
      // Nil precommits keep the honest voters from seeing a decision, so that they go on with their locks.
      machine.on_vote({liar, round, Phase::kPrecommit, std::nullopt});
      if (is_backed(round, Phase::kPrevote, value)) machine.on_vote({liar, round, Phase::kPrevote, value});
    }
  }

  void send(Voter to, const std::function<void(Agreement&)>& deliver) {
    if (now_ < kHealed && rng_.below(2) == 0) return;
    const Duration delay = 1ms * rng_.below(now_ < kHealed ? 700 : 20);
    wire_.emplace(now_ + delay, [this, to, deliver] { deliver(machines_[to]); });
  }

  void act(Voter from, const Actions& actions) {
    if (actions.store) disks_[from] = *actions.store;
    has_decision_ = has_decision_ || actions.decision;
    for (const Vote& vote : actions.votes) {
      const auto first = said_.try_emplace({from, vote.round, vote.phase}, vote.value).first;
      if (first->second != vote.value) FAIL("voter " << from << " contradicts itself");
      if (vote.value) cast_[{vote.round, vote.phase, *vote.value}].insert(from);
    }
    for (Voter to = 0; to < machines_.size(); ++to) {
      if (to == from) continue;
      if (const auto proposal = actions.proposal) send(to, [proposal](Agreement& m) { m.on_proposal(*proposal); });
      if (const auto share = actions.share) send(to, [share](Agreement& m) { m.on_prevote_quorum(*share); });
      for (const Vote& vote : actions.votes) send(to, [vote](Agreement& m) { m.on_vote(vote); });
    }
  }

  Settings settings_;
  Drbg rng_;
  Instant now_{};
  std::vector<Durable> disks_;
  std::vector<Agreement> machines_;
  std::multimap<Instant, std::function<void()>> wire_;
  std::map<std::tuple<Voter, Round, Phase>, std::optional<Digest>> said_;
  std::map<std::tuple<Round, Phase, Digest>, std::set<Voter>> cast_;
  bool has_decision_ = false;
};

TEST_CASE("one value with evidence is decided, whatever the network and the liars did before") {
  for (const auto& size : {std::pair{3U, 0U}, {4U, 1U}, {5U, 1U}, {7U, 2U}}) {
    for (std::uint8_t seed = 0; seed < 15; ++seed) {
      INFO(size.first << " voters, seed " << int{seed});
      const std::set<Digest> decided = Chaos(size.first, size.second, seed).run();
      CHECK(decided.size() == 1);
      CHECK_FALSE(decided.contains(kUnfounded));
    }
  }
}

}  // namespace
}  // namespace quorumor::agreement
