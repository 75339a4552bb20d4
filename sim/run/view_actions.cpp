// The authority's orders for agreed views and other features, and the operator's repair of a node's views.
#include "services/revocation/operations.h"
#include "services/views/chain/view_order.h"
#include "services/views/operations.h"
#include "services/views/views.h"
#include "sim/cast/view_watch.h"
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"

#include <algorithm>
#include <numeric>

namespace quorumor::sim {

// A node that returns after most voters of its view have gone cannot verify the later views, and only an operator can
// repair that. The step is taken only if `check` names it and those voters are really gone, so it hides no other fault.
void Run::remove_unverifiable_views() {
  for (Index i = 0; i < cast_.size(); ++i) {
    const ViewPtr view = cast_.is_reader(i) ? view_of(world_, i) : nullptr;
    if (!view || world_.peek(i).read(ReadViewStatus{}).reason.find("remove the file `views`") == std::string::npos)
      continue;
    const auto runs = [this](const ViewVoter& voter) {
      const auto machine = world_.find(voter.id);
      return machine && world_.is_running(*machine);
    };
    if (static_cast<std::size_t>(std::ranges::count_if(view->voters, runs)) >= least_safe_quorum(*view)) continue;
    stop_member(i, Fault::crash);
    world_.put_file(i, slot_of(*quorumor::Views::kDeclaration.file), {});
    start_member(i);
  }
}

void Run::begin_views() {
  std::vector<Index> all(cast_.size());
  std::iota(all.begin(), all.end(), Index{0});
  order_views(all);
}

void Run::on_order_views(const Action& action) { order_views(pick_senders(action)); }

void Run::enable_features(Index by, Features features) {
  const ByteVector content = encode_feature_order({features, world_.wall_of(0)});
  const ByteVector order =
      join_record(content, world_.authority().sign(SignDomain::features, world_.cluster(), content));
  bring(world_, by,
        [&](NodeCore& core) { return core.call(world_.now_of(by), PublishFeatures{OrderBody::of(order)}); });
}

// The operator lists the members that run, and cannot know which of them lie.
void Run::order_views(const std::vector<Index>& told) {
  std::vector<ViewMember> members;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (cast_[i].running && !cast_[i].revoked) members.push_back(ViewMember::of(world_.ledger_entry(i)));
  }
  Digest seed{};
  rng_.fill(seed);
  const ClusterPart& cluster = scenario_.cluster;
  const std::uint32_t beta_ppm = cluster.protocol == Protocol::quorumor ? cluster.parameters.beta_ppm : 0;
  const Voting voting = cluster.voters > 0 ? Voting::named : Voting::everybody;
  const ViewPtr view = first_view(++era_, beta_ppm, seed, std::move(members), voting);
  if (!view) return;
  const ByteVector order = encode_view_order(sign_view_order(world_.authority(), world_.cluster(), view));
  for (const Index i : told) {
    note("order-views", i);
    enable_features(i, kViews);
    world_.act(i, [&](NodeCore& core) {
      const auto taken = core.call(world_.now_of(i), TakeViewOrder{make_payload(Bytes(order))});
      return taken ? taken.value() : std::span<const Output>();
    });
  }
}

}  // namespace quorumor::sim
