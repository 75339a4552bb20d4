// One run of a scene: a formed cluster, its liar, its applications, and the simulator's safety
// checkers. Every member has agreed views, signed zones, early failure and a foreign pool, and most have access rules.
// The first four members are the voters, so the cluster tolerates its one liar.
#pragma once

#include "fast_crypto.h"
#include "fuzz/conversation/acceptance.h"
#include "fuzz/conversation/scenes.h"
#include "sim/check/calls_once.h"
#include "sim/memo/memo.h"
#include "sim/run/applications.h"
#include "sim/run/lease_jobs.h"

namespace quorumor::fuzz {

inline constexpr std::uint64_t kConversationSeed = 1;

// The pool "far", which all members accept.
const ForeignPool& far_pool_of_scenes();

class Conversation final : private sim::Watcher {
 public:
  using Index = sim::World::Index;

  // Forms the cluster. Requires: the arguments outlive this object.
  explicit Conversation(const Scene& scene, std::span<const Lie> lies = {}, Transcript* transcript = nullptr);

  // Plays the scene. Ends the process if an invariant is broken.
  void play();

  // --- for scenes ---
  sim::World& world() { return world_; }
  // For honest senders. The checkers follow this data.
  sim::Applications& applications() { return applications_; }
  sim::FarPool& far_pool() { return *far_pool_; }  // requires: Scene::has_gateways
  void wait(Duration duration) { audience_.run_for(duration); }

  // Runs an operation or a command, and ignores a refusal: a lie may have changed what is possible.
  template <class... Arguments>
  void operate(Index member, const Arguments&... arguments) {
    if (!world_.is_running(member)) return;
    world_.act(member, [&](NodeCore& core) -> std::span<const Output> {
      const auto done = core.call(world_.now_of(member), arguments...);
      if constexpr (requires { done.has_value(); }) {
        return done ? done.value() : std::span<const Output>();
      } else {
        return done;
      }
    });
  }
  Ticket new_ticket() { return ++last_ticket_; }
  // Returns the handle for CancelCall. The receiver answers after kHandlerTime.
  Ticket call(sim::TestCall call);
  // Sends a query. All members answer it; the name "large" gets large answers.
  void ask(Index from, const std::string& name);
  // The liar sends this to its peer, in a datagram of its own.
  void pass_on(RumorKind kind, Bytes record);
  void send(MessageKind kind, Bytes payload);
  // The authority's order for the next era of views, with all running members.
  ByteVector next_view_order();

  // These also tell the checkers.
  Index join(std::optional<sim::InvitedNode> invited = std::nullopt);  // a new member, whose seed is the liar
  void start(Index member, bool bootstrap = false);
  void crash(Index member, sim::Ending ending = sim::Ending::process);
  void leave(Index member);
  void send_guarded_event(Index from, const std::string& name);
  ByteVector revocation_of(Index member);
  void note_network_fault(Index member);
  void cut_off(Index member);
  void mend() { world_.set_reachable(nullptr); }

 private:
  static constexpr Duration kHandlerTime = std::chrono::milliseconds(10);

  void add_watcher(sim::Watcher& watcher);
  void form_cluster();
  void hide_imitations_at(Index member);
  bool is_imitation(const Output& output) const;
  void on_event(const sim::Stage& stage, const sim::Recorded& r) override;
  void answer_call(const sim::Recorded& r);
  void answer_query(const sim::Recorded& r);

  FastCrypto fast_crypto_;
  sim::SignatureScope signatures_;
  const Scene& scene_;
  sim::Scenario scenario_;
  sim::World world_{kConversationSeed, sim::kChainLinksShort};
  sim::Cast cast_;
  sim::Stage stage_{scenario_, world_, cast_, world_.now()};
  sim::Audience audience_{stage_};
  std::unique_ptr<sim::FarPool> far_pool_;
  sim::Applications applications_{stage_, audience_, kConversationSeed};
  sim::LeaseJobs lease_jobs_{stage_, kConversationSeed};
  sim::CallChecker call_checker_;
  std::vector<std::unique_ptr<sim::Checker>> checkers_;
  std::vector<sim::Watcher*> watchers_;
  std::unique_ptr<LyingMember> liar_;
  std::unique_ptr<Acceptance> acceptance_;
  std::map<Ticket, sim::TestCall> calls_;
  Ticket last_ticket_ = 1'000'000;  // above those of `applications_`
  std::uint32_t era_ = 1;
};

}  // namespace quorumor::fuzz
