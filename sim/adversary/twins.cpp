// Twins (Bano et al., "Twins: BFT Systems Made Robust", arXiv 2004.10617): a liar runs as two honest copies with one
// key. That produces equivocation and forgotten locks without any code that knows the protocol.
//
// Every `delay` the other members are divided at random into two halves, each with one copy of every liar, and the
// halves are cut off from each other. One turn in three has no partition and no second copy, so that views and tables
// can recover. Both copies restart at each turn, because members accept only a member's newest process.
#include "sim/adversary/families.h"

#include <algorithm>
#include <memory>

namespace quorumor::sim {
namespace {

class Twins final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void begin() override {
    for (const auto* machines : {&liars(), &twins()}) {
      for (const Index machine : *machines) {
        meddle(machine, [kept = std::vector<Output>()](NodeCore& core, std::span<const Output> outputs) mutable {
          return ignore_clones(core, outputs, kept);
        });
      }
    }
    on_stop(
        [&world = world(), cut = cut_, firsts = liars(), seconds = twins()] { reunite(world, *cut, firsts, seconds); });
  }

  void look_around() override {
    if (!is_due()) return;
    if (*cut_) {
      for (const Index i : cut_off_) note_cut(i);
    }
    reunite(world(), *cut_, liars(), twins());
    if (++turns_ % 3 != 0) divide();
  }

  static void reunite(World& world, std::optional<NetworkModel::RuleId>& cut, const std::vector<Index>& firsts,
                      const std::vector<Index>& seconds) {
    if (!cut) return;
    world.network().undo(*std::exchange(cut, std::nullopt));
    for (std::size_t i = 0; i < firsts.size(); ++i) {
      if (world.is_running(seconds[i])) world.crash(seconds[i]);
      // Not at once: the world may be about to end.
      world.call_at(world.now() + 1ms, [&world, first = firsts[i], boot = world.boot(firsts[i])] {
        if (world.boot(first) == boot && world.is_running(first)) world.restart(first);
      });
    }
  }

  void divide() {
    std::vector<Index> others, down;
    for (Index i = 0; i < world().size(); ++i) {
      if (std::ranges::count(liars(), i) + std::ranges::count(twins(), i) > 0) continue;
      (world().is_running(i) ? others : down).push_back(i);
    }
    if (others.size() < 2) return;
    rng().shuffle(std::span<Index>(others));
    const auto middle = others.begin() + std::ssize(others) / 2;
    const std::vector<Index> left(others.begin(), middle), right(middle, others.end());
    NetworkModel::Links links{left, right, true};
    links.from.insert(links.from.end(), down.begin(), down.end());
    cut_off_ = links.from;
    cut_off_.insert(cut_off_.end(), right.begin(), right.end());
    links.from.insert(links.from.end(), liars().begin(), liars().end());
    links.to.insert(links.to.end(), twins().begin(), twins().end());
    *cut_ = world().network().cut(links);
    for (const Index i : cut_off_) note_cut(i);
    for (std::size_t i = 0; i < liars().size(); ++i) {
      if (!is_active(liars()[i])) continue;
      start_copy(liars()[i], left);
      start_copy(twins()[i], right);
      count();
    }
  }

  void start_copy(Index machine, std::vector<Index> side) {
    side.resize(std::min<std::size_t>(side.size(), 3));
    world().set_seeds(machine, std::move(side));
    world().restart(machine);
  }

  std::shared_ptr<std::optional<NetworkModel::RuleId>> cut_ = std::make_shared<std::optional<NetworkModel::RuleId>>();
  std::vector<Index> cut_off_;
  unsigned turns_ = 0;
};

}  // namespace

std::unique_ptr<Adversary> make_twins(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Twins>(part, std::move(context));
}

}  // namespace quorumor::sim
