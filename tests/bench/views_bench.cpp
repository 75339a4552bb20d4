// What a view change among 1,000 costs a member that does not vote, next to its floor: the certificate's signatures.
#include <benchmark/benchmark.h>

#include "services/views/view_log.h"
#include "support/view_cast.h"

namespace quorumor {
namespace {

// A member's log at its longest, and the next step. Steps remove and add ten members in turn.
struct PendingChange {
  test::ViewCast cast{1000, 3};
  ViewLog log{cast.cluster};
  ViewStep step{};

  explicit PendingChange(std::uint32_t beta_ppm) {
    log.begin(cast.view(1000, beta_ppm));
    for (;;) {
      const bool is_full = log.view()->members.size() == 1000;
      const ViewChange change = is_full ? cast.removing(0, 10, RemovalReason::silent) : cast.adding(0, 10);
      step = cast.step(*log.view(), change);
      ViewLog longer = log;
      longer.append(step, apply_change(*log.view(), change));
      if (longer.chain().steps.size() <= log.chain().steps.size()) return;
      log = std::move(longer);
    }
  }
};

// Decodes and verifies the step, draws the next voters, and encodes the file `views`.
void view_change_of_a_non_voter(benchmark::State& state) {
  const PendingChange pending(static_cast<std::uint32_t>(state.range(0)) * 10'000);
  const ByteVector received = encode_view_step(pending.step);
  while (state.KeepRunning()) {
    const auto step = decode_view_step(received);
    if (!step || !follow_step(*pending.log.view(), *step, pending.cast.cluster)) {
      return state.SkipWithError("the step was refused");
    }
    benchmark::DoNotOptimize(pending.log.encode());
  }
  state.counters["step_bytes"] = static_cast<double>(received.size());
  state.counters["signatures"] = static_cast<double>(pending.step.precommits.size());
}
BENCHMARK(view_change_of_a_non_voter)->ArgName("beta_percent")->Arg(10)->Arg(20)->Unit(benchmark::kMillisecond);

void view_change_signatures_alone(benchmark::State& state) {
  const PendingChange pending(static_cast<std::uint32_t>(state.range(0)) * 10'000);
  const AgreedView& before = *pending.log.view();
  const ViewStatement statement{ViewStatement::Kind::precommit, before.number.next(), pending.step.round,
                                change_value(before, pending.step.change)};
  while (state.KeepRunning()) {
    for (const VoterSignature& precommit : pending.step.precommits) {
      benchmark::DoNotOptimize(
          statement.is_signed_by(before.voters[precommit.voter].identity, pending.cast.cluster, precommit.signature));
    }
  }
}
BENCHMARK(view_change_signatures_alone)->ArgName("beta_percent")->Arg(10)->Arg(20)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace quorumor
