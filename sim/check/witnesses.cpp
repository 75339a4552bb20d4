// A death rests on evidence, never on somebody's say-so: when an honest reader declares a member dead, it holds the
// accusations of k distinct members, each signed by its accuser at exactly the held coordinate, each under one and the
// same epoch and ranking among the m + 3 that count there; and its own last probe has failed. What "merge states",
// "count an accuser twice" or "forget the last probe" would break is seen at the first death, whoever it is about.
//
// The core tells of a death at the end of the call in which it declared it. Ranks depend on who is out of reach, so
// where the same call also moved others, whoever is worth holding is taken for one that counted. Accusations lapse with
// their epoch: where the same call gave one up after the death, nothing is left to judge.
// Holds for protocol quorumor only: without defense one accusation of anybody is enough, and nobody probes.
#include "sim/check/parts.h"
#include "sim/check/quorum_in_call.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor::sim {
namespace {

class Verdicts final : public QuorumChecker {
 public:
  explicit Verdicts(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "k-witnesses"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    shared_->trace.note(stage, r);
    if (!stage.cast.is_honest(r.node)) return;
    const NodeParts& state = look_into(stage.world, r.node);
    note_event(stage, r);
    if (std::exchange(call_, {r.node, state.now}) != std::pair(r.node, state.now)) {
      told_.clear();
      quorum_before_ = std::exchange(quorums_[r.node], state.policy->quorum());
    }
    if (state_told_by(r.event.kind) != MemberState::unknown) told_.push_back(r.event.id);
    const bool has_given_up_an_epoch = note_lowest_epoch(state, r.node);
    if (r.event.kind != Event::Kind::member_dead) return;
    if (!in_force(!has_given_up_an_epoch && state.policy->probes_itself())) return;
    const Member* member = state.table.find(r.event.id);
    // The same call has taken it back already.
    if (member == nullptr || member->state != MemberState::dead) return;
    const std::string what = find_fault(stage, r.node, *member, required(stage, r).threshold);
    if (what.empty()) return;
    const auto subject = stage.world.find(r.event.id).value_or(World::kNobody);
    violated(stage, name_of(stage, r.node) + " declared " + name_of(stage, subject) + " dead " + what,
             shared_->trace.window(stage, r.node, subject));
  }

 private:
  // In the call that has told this event, which may have told others before.
  bool note_lowest_epoch(const NodeParts& state, World::Index node) {
    const auto entries = state.ring.drawing();
    const Epoch lowest = entries.empty() ? Epoch{} : entries.front().epoch();
    const auto [at, is_first] = lowest_.try_emplace(node, Lowest{lowest, {}});
    if (!is_first && std::exchange(at->second.epoch, lowest) != lowest) at->second.moved_at = state.now;
    return at->second.moved_at == state.now;
  }

  // A candidate loses its rank with its death. If this call tells that death later, it still ranked at the decision.
  bool lapses_later(const NodeParts& state, const NodeId& id) const {
    const Member* const m = state.table.find(id);
    return m != nullptr && m->lapsed && m->state_since == state.now &&
           std::find(told_.begin(), told_.end(), id) == told_.end();
  }

  std::string find_fault(const Stage& stage, World::Index reader, const Member& subject, std::size_t needed) const {
    const NodeParts& state = look_into(stage.world, reader);
    if (!subject.core) return "without holding a core of it";
    const Doubt* const doubt = CoreAccess::impl(stage.world.peek(reader)).transitions.doubt(subject);
    if (doubt == nullptr || doubt->probe != LastProbe::failed) return "without a failed last probe of its own";
    const bool moved = std::any_of(state.table.all().begin(), state.table.all().end(),
                                   [&](const auto& m) { return m != &subject && m->state_since == state.now; });
    const QuorumView quorum = state.policy->quorum();
    std::map<Epoch, std::size_t> counting;  // distinct accusers, by epoch
    const Witness* before = nullptr;
    for (const Witness& w : subject.evidence().witnesses()) {
      if (before != nullptr && !(before->accuser < w.accuser)) return "and counts " + hex_of(w) + " twice";
      before = &w;
      if (!is_signed(stage, state, subject, w)) return "on an accusation that its accuser did not sign";
      for (const Epoch epoch : w.epochs) {
        const auto rank = state.policy->rank_of(subject.id(), w.accuser, epoch);
        const bool counts = rank && *rank < quorum.observers + 3;
        const bool counted = moved && (state.policy->may_count(subject.id(), w) || lapses_later(state, w.accuser));
        if (counts || counted) ++counting[epoch];
      }
    }
    std::size_t most = 0;
    for (const auto& [epoch, count] : counting) most = std::max(most, count);
    if (most >= needed || has_quorum_of_an_epoch(state, subject, needed) || had_larger_quorum(state, subject))
      return {};
    return "on " + std::to_string(most) + " distinct accusers that count, " + std::to_string(needed) + " are needed";
  }

  // An older epoch may have more observers than the newest. They count only towards that epoch's own threshold.
  static bool has_quorum_of_an_epoch(const NodeParts& state, const Member& subject, std::size_t needed) {
    return std::ranges::any_of(state.ring.drawing(), [&](const Keyring::Entry& entry) {
      const Committee committee = committee_of(entry, state.policy->quorum().basis);
      const auto counts = [&](const Witness& w) {
        const auto rank = state.policy->rank_of(subject.id(), w.accuser, entry.epoch());
        return rank && *rank < committee.observers + 3 && std::ranges::count(w.epochs, entry.epoch()) != 0;
      };
      const auto counting = static_cast<std::size_t>(std::ranges::count_if(subject.evidence().witnesses(), counts));
      return counting >= std::max<std::size_t>(needed, committee.threshold);
    });
  }

  // The death itself can lower n, and with it the number of ranks. The former, higher threshold must then be met.
  bool had_larger_quorum(const NodeParts& state, const Member& subject) const {
    const QuorumView quorum = state.policy->quorum();
    if (quorum_before_.basis <= quorum.basis || quorum_before_.threshold <= quorum.threshold) return false;
    const auto may_count = [&](const Witness& w) { return state.policy->may_count(subject.id(), w); };
    return std::cmp_greater_equal(std::ranges::count_if(subject.evidence().witnesses(), may_count),
                                  quorum_before_.threshold);
  }

  static std::string hex_of(const Witness& w) { return "the accuser " + std::to_string(id_prefix(w.accuser)); }

  // By a member, at exactly the held coordinate, of this subject among its subjects.
  static bool is_signed(const Stage& stage, const NodeParts& state, const Member& subject, const Witness& w) {
    const Member* accuser = state.table.find(w.accuser);
    if (accuser == nullptr || !w.record || w.record->size() <= limits::kSignature) return false;
    const Bytes record = *w.record;
    const Bytes content = record.first(record.size() - limits::kSignature);
    const auto decoded = decode_accusation(content);
    if (!decoded || decoded.value().accuser != w.accuser) return false;
    const Coordinate& at = subject.core->core.at;
    const AccusedSubject wanted{subject.id(), at.generation, at.incarnation};
    const auto& subjects = decoded.value().subjects;
    if (std::find(subjects.begin(), subjects.end(), wanted) == subjects.end()) return false;
    for (const Epoch epoch : w.epochs) {
      const auto& epochs = decoded.value().epochs;
      if (std::find(epochs.begin(), epochs.end(), epoch) == epochs.end()) return false;
    }
    Signature signature{};
    std::copy(record.end() - limits::kSignature, record.end(), signature.begin());
    return verify(accuser->credential->credential.identity, SignDomain::accusation, stage.world.cluster(), content,
                  signature);
  }

  SharedPtr shared_;
  std::pair<World::Index, Instant> call_;       // the node and the time of the last event
  std::vector<NodeId> told_;                    // members whose state that call has told so far
  std::map<World::Index, QuorumView> quorums_;  // after each node's last call with an event
  QuorumView quorum_before_;                    // after the one before this call
  struct Lowest {
    Epoch epoch;
    std::optional<Instant> moved_at;
  };
  std::map<World::Index, Lowest> lowest_;
};

}  // namespace

std::unique_ptr<Checker> witnesses_checker(SharedPtr shared) { return std::make_unique<Verdicts>(std::move(shared)); }

}  // namespace quorumor::sim
