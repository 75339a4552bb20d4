// The base of all behaviours: when they act, for which liar, at which targets, and how they stop. A scheme ticks; at
// each tick every running liar performs the acts that are due by its rate. For each change to a process the scheme
// registers how to undo it, so that stop() leaves an honest node behind.
//
//  * The first act comes at start; then each liar performs `rate` acts per second, in ticks of 10 to 100 ms.
//  * `prepare` is called once for each boot of a liar's process, at the next tick.
//  * A liar that is down or paused does nothing.
//  * Liars spare one another: they aim at the targets or, if none are named, at running members that do not lie.
#pragma once

#include "sim/adversary/adversary.h"

#include <functional>

namespace quorumor::sim {

class Scheme : public Adversary {
 public:
  using Index = World::Index;
  static constexpr std::size_t kAudience = 64;  // the most members that one act sends to; gossip reaches the others

  Scheme(const AdversaryPart& part, AdversaryContext context);
  ~Scheme() override;
  Scheme(const Scheme&) = delete;
  Scheme& operator=(const Scheme&) = delete;

  void start() final;
  void stop() final;
  std::uint64_t acts() const final { return acts_; }

 protected:
  virtual void begin() {}                  // once, before anything else
  virtual void prepare(Index /*liar*/) {}  // sets up the process of a new boot
  virtual void look_around() {}            // at each tick, before it acts
  virtual void act(Index /*liar*/) {}      // one act of an insider
  virtual void act_outside() {}            // one act of an outsider

  World& world() noexcept { return context_.world; }
  Drbg& rng() noexcept { return context_.rng; }
  const AdversaryPart& part() const noexcept { return part_; }
  const std::vector<Index>& liars() const noexcept { return context_.liars; }
  const std::vector<Index>& targets() const noexcept { return context_.targets; }
  const std::vector<Index>& twins() const noexcept { return context_.twins; }
  void note_cut(Index member) const { context_.note_cut(member); }
  bool is_colluder(Index node) const;
  bool is_active(Index liar) const;  // runs, is not paused, and is not waiting for the first key of a term
  bool is_on() const noexcept { return on_; }
  // As of this tick: the running targets or, if none are named, all running members that do not lie.
  const std::vector<Index>& victims() const noexcept { return victims_; }
  std::optional<Index> draw_victim();
  std::size_t draw_below(std::size_t n) { return static_cast<std::size_t>(context_.rng.below(n)); }
  // At most `kAudience` running members, without these two.
  std::vector<Index> draw_audience(Index but, Index and_but);
  bool is_due();  // true at the first call, and then once in each `delay`
  void count(std::uint64_t n = 1) noexcept { acts_ += n; }
  // `undo` runs in stop(), also when the scheme is being destroyed, so it must not use the scheme.
  void on_stop(std::function<void()> undo) { undo_.push_back(std::move(undo)); }
  // Stays in force until stop(), also across restarts of the node.
  void meddle(Index liar, World::Meddler meddler);

 private:
  void tick();
  void refresh();
  unsigned earned();

  AdversaryPart part_;
  AdversaryContext context_;
  std::shared_ptr<std::uint64_t> campaign_;  // timers of an earlier campaign do nothing
  std::vector<std::uint64_t> prepared_;      // the last boot of each liar that was prepared
  std::vector<Index> victims_;
  std::vector<std::function<void()>> undo_;
  Instant began_, due_at_;
  std::uint64_t given_ = 0;  // acts of each since then
  std::uint64_t acts_ = 0;
  bool on_ = false;
};

}  // namespace quorumor::sim
