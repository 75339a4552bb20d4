// What an honest voter sends, read from its datagrams:
//
//  * It is on the voter's disk first, or the disk has a later round or view.
//  * The voter never says two things in one step of a round, not even after a crash.
//  * After it has precommitted a value, it prevotes another only if that one can have had a quorum of prevotes since.
//
// A voter that has lost its votes is excused. Frames that a relay carries are not read, so the last rule is not checked
// in a world with routers. Bound: one entry for each statement of the run.
#include "node/core/services.h"
#include "services/views/views.h"
#include "services/views/vote_file.h"
#include "sim/cast/view_watch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace quorumor::sim {
namespace {

class HonestVotes final : public Checker {
 public:
  explicit HonestVotes(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "honest-votes"; }

  void on_phase(const Stage&, Phase phase) override { history_.on_phase(phase); }
  void on_event(const Stage& stage, const Recorded& r) override { history_.note(stage, r); }

  void on_datagram(const Stage& stage, World::Index from, const Transmit& t) override {
    const World& world = stage.world;
    if (!stage.cast.is_honest(from) || !world.is_running(from)) return;
    const auto message = view_message_in(frame_.open_message(world, from, world.destination(from, t.to), t.datagram));
    if (!message) return;
    if (const auto* vote = std::get_if<ViewMessage::Vote>(&message->body)) {
      check(stage, from, statement_of(message->held, *vote));
    } else if (const auto* proposal = std::get_if<ViewMessage::Proposal>(&message->body)) {
      check(stage, from, statement_of(message->held, *proposal));
    }
  }

 private:
  using Kind = ViewStatement::Kind;
  using Step = std::tuple<World::Index, ViewNumber, std::uint32_t, Kind>;  // voter, view, round, kind

  static bool is_bound(const Stage& stage, World::Index node) {
    return stage.cast.is_honest(node) && !has_lost_votes(stage.world, node);
  }

  void check(const Stage& stage, World::Index voter, const ViewStatement& said) {
    if (!in_force(is_bound(stage, voter))) return;
    const auto [first, is_new] = said_.try_emplace({voter, said.number, said.round, said.kind}, said.value);
    if (std::exchange(first->second, said.value) != said.value) complain(stage, voter, said, "for a second value");
    if (!is_new) return;
    if (!is_on_disk(stage.world.disk(voter), stage.world.cluster(), said))
      complain(stage, voter, said, "before it is on its disk");
    if (said.kind == Kind::prevote && said.value != Digest{}) check_lock(stage, voter, said);
  }

  static bool is_on_disk(const Disk& disk, const ClusterId& cluster, const ViewStatement& said) {
    const auto file = decode_vote_file(cluster, disk.durable_file(slot_of(*Votes::kDeclaration.file)));
    if (!file || file->number != said.number) return file && file->number > said.number;
    const auto covers = [&](const auto& stored) {
      return stored &&
             (stored->round == said.round ? stored->value == value_or_nil(said.value) : stored->round > said.round);
    };
    if (said.kind == Kind::proposal) return covers(file->state.proposal);
    return covers(said.kind == Kind::prevote ? file->state.prevote : file->state.precommit);
  }

  void check_lock(const Stage& stage, World::Index voter, const ViewStatement& prevote) {
    const ViewPtr view = history_.find({prevote.number.era, prevote.number.count - 1});
    if (stage.world.is_routed() || !view || !history_.is_within_bounds(stage, view->number)) return;
    std::optional<std::pair<std::uint32_t, Digest>> lock;
    const auto end = said_.lower_bound({voter, prevote.number, prevote.round, Kind::proposal});
    for (auto at = said_.lower_bound({voter, prevote.number, 0, Kind::proposal}); at != end; ++at) {
      if (std::get<3>(at->first) == Kind::precommit && at->second != Digest{})
        lock = {std::get<2>(at->first), at->second};
    }
    if (!lock || lock->second == prevote.value) return;
    for (std::uint32_t round = lock->first; round <= prevote.round; ++round) {
      if (may_have_quorum(stage, *view, voter, {Kind::prevote, prevote.number, round, prevote.value})) return;
    }
    complain(stage, voter, prevote, "against its lock of round " + std::to_string(lock->first));
  }

  // A voter that has crashed or was blocked may have counted a vote of its own that it has not sent.
  bool may_have_quorum(const Stage& stage, const AgreedView& view, World::Index asker,
                       const ViewStatement& vote) const {
    const auto may_have_voted = [&](const ViewVoter& voter) {
      const auto machine = stage.world.find(voter.id);
      if (!machine || !is_bound(stage, *machine)) return true;
      const auto found = said_.find({*machine, vote.number, vote.round, vote.kind});
      if (found == said_.end()) return *machine != asker && stage.cast[*machine].disturbed;
      return found->second == vote.value;
    };
    return static_cast<std::size_t>(std::ranges::count_if(view.voters, may_have_voted)) >= least_safe_quorum(view);
  }

  void complain(const Stage& stage, World::Index voter, const ViewStatement& said, const std::string& how) {
    const char* const kind = said.kind == Kind::proposal  ? "proposal"
                             : said.kind == Kind::prevote ? "prevote"
                                                          : "precommit";
    violated(stage,
             name_of(stage, voter) + " sent a " + kind + " in round " + std::to_string(said.round) + " of view " +
                 to_string(said.number) + " " + how,
             shared_->trace.window(stage, voter, voter));
  }

  SharedPtr shared_;
  ViewHistory history_;
  OwnFrame frame_;
  std::map<Step, Digest> said_;
};

}  // namespace

std::unique_ptr<Checker> honest_votes_checker(SharedPtr shared) {
  return std::make_unique<HonestVotes>(std::move(shared));
}

}  // namespace quorumor::sim
