// Nobody is evicted without a verdict: an honest member that holds another for Evicted has the authority's revocation
// of it, a ban, or a proof against its key; and no proof ever convicts an honest member. Nor is anybody pardoned whose
// key a proof convicts, whatever newer credentials it has for that key.
//
// A new term drops all verdicts. So a process that has evicted a key, and then follows planned orders that list it,
// must have the ban of that key on its disk, and in force.
#include "defense/proof/equivocation.h"
#include "node/core/services.h"
#include "services/succession/bans.h"
#include "services/succession/terms.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

namespace quorumor::sim {
namespace {

class Convicted final : public Checker {
 public:
  explicit Convicted(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "evicted-by-verdict"; }

  void on_event(const Stage& stage, const Recorded& r) override {
    look_for_pardon(stage, r);
    if (r.event.kind == kTermNotice) require_bans(stage, r.node);
    const auto subject = evicted_by(stage, r.event);
    if (!subject || !stage.cast.is_honest(r.node) || !stage.world.is_running(r.node)) return;
    if (!in_force(!is_dropped_with_term(stage, r, *subject))) return;
    const Verdicts& verdicts = look_into(stage.world, r.node).verdicts;
    const Rumor verdict = verdicts.eviction_of(r.event.id);
    if (verdict.record.empty() && !is_banned(stage, r.node, *subject))
      return report(stage, r.node, *subject, "without a verdict");
    const bool is_wronged = verdict.kind == RumorKind::proof && stage.cast.is_honest(*subject);
    if (is_wronged) report(stage, r.node, *subject, "by a proof, though it is honest");
    const bool is_final = verdict.kind == RumorKind::proof || stage.cast[*subject].revoked;
    if (is_final && stage.world.id(*subject) != stage.world.id(r.node)) {
      evictions_[r.node][*subject] = {stage.world.boot(r.node), stage.world.peek(r.node).authorities().term().number};
    }
  }

 private:
  struct Eviction {
    std::uint64_t boot = 0;  // of the reader
    std::uint32_t term = 0;  // the last one in which it was checked
  };

  void require_bans(const Stage& stage, World::Index reader) {
    const World& world = stage.world;
    const SuccessionPtr& order = world.peek(reader).services().get<Terms>().present();
    if (!order) return;
    auto& evictions = evictions_[reader];
    std::erase_if(evictions, [&](const auto& entry) {
      if (entry.second.boot != world.boot(reader)) return true;
      const auto followed = std::span(order->head().orders).subspan(entry.second.term - 1);
      return !std::ranges::all_of(followed, &SuccessionOrder::is_planned);
    });
    for (auto& [subject, eviction] : evictions) {
      if (std::exchange(eviction.term, order->term().number) == order->term().number) continue;
      const auto* const listed = order->find(world.id(subject), world.credential(subject).credential.identity);
      if (listed == nullptr || !in_force(stage.cast.is_honest(reader))) continue;
      const bool is_out = world.peek(reader).verdicts().is_evicted(listed->id, listed->identity, listed->serial);
      if (!is_out || !is_banned(stage, reader, subject))
        report(stage, reader, subject, "and enters a planned term without its ban");
    }
  }

  // A ban has no record. It must be on the reader's disk, and only a liar or a revoked machine can have earned it.
  static bool is_banned(const Stage& stage, World::Index reader, World::Index subject) {
    const World& world = stage.world;
    if (!stage.cast[subject].byzantine && !stage.cast[subject].revoked) return false;
    const auto bans = Bans::decode(world.cluster(), world.disk(reader).durable_file(slot_of(*Bans::kDeclaration.file)));
    return bans && std::ranges::any_of(*bans, [&](const Ban& ban) {
             return ban.id == world.id(subject) && ban.key == world.credential(subject).credential.identity &&
                    ban.authority == world.authority_of(world.term_of(reader)).public_key();
           });
  }

  void look_for_pardon(const Stage& stage, const Recorded& r) {
    const auto subject = subject_of(stage, r.event);
    if (!subject || !stage.cast.is_honest(r.node) || !stage.world.is_running(r.node)) return;
    const Member* const member = held_by(stage.world, r.node, r.event.id);
    const Rumor proof = look_into(stage.world, r.node).verdicts.proof_of(r.event.id);
    if (proof.record.empty() || member == nullptr || !member->is_live()) return;
    const auto decoded = decode_proof(proof.record);
    const auto convicted = decoded ? accused_by(decoded.value()) : std::nullopt;
    if (!convicted || convicted->key != member->credential->credential.identity) return;
    violated(stage, name_of(stage, r.node) + " takes " + name_of(stage, *subject) + " back, whose key a proof convicts",
             shared_->trace.window(stage, r.node, *subject));
  }
  void report(const Stage& stage, World::Index reader, World::Index subject, const char* how) {
    violated(stage, name_of(stage, reader) + " has evicted " + name_of(stage, subject) + " " + how,
             shared_->trace.window(stage, reader, subject));
  }

  SharedPtr shared_;
  std::map<World::Index, std::map<World::Index, Eviction>> evictions_;  // by reader and subject
};

}  // namespace

std::unique_ptr<Checker> convicted_checker(SharedPtr shared) { return std::make_unique<Convicted>(std::move(shared)); }

}  // namespace quorumor::sim
