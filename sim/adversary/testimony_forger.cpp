// A stolen keymaster that tries to move members to a chain of its own, without accomplices. It shows an epoch far ahead
// in every sync, and signs the missing testimonies itself, in the names of other members.
#include "services/sync/witnesses.h"
#include "sim/adversary/families.h"
#include "sim/adversary/rewriting.h"
#include "sim/world/signing.h"

#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class TestimonyForger final : public Scheme {
 public:
  using Scheme::Scheme;

  std::uint64_t successes() const override { return misled_.size(); }

 private:
  static constexpr std::uint64_t kEpochsAhead = 1000;

  struct FalseEpoch {
    EpochKey key;
    Digest digest{};
    ByteVector record, signer;
  };

  void begin() override {
    for (const Index liar : liars()) {
      const auto rewriter = std::make_shared<StreamRewriter>([this](std::vector<Rumor>& rumors) { add_forged(rumors); },
                                                             [this, liar](RingView& ring) { show(liar, ring); });
      meddle(liar, [this, liar, rewriter](NodeCore&, std::span<const Output> outputs) {
        if (!epochs_.contains(liar)) return outputs;
        forged_.clear();
        for (const Output& output : outputs) {
          const auto* const request = std::get_if<StreamRequest>(&output);
          if (request != nullptr && !request->bytes.empty()) forge(liar, world().stream_peer(liar, request->id));
        }
        return rewriter->rewrite(outputs);
      });
    }
  }

  void show(Index liar, RingView& ring) {
    const FalseEpoch& epoch = epochs_.at(liar);
    ring = {};
    ring.entries.push_back({epoch.record, epoch.signer, epoch.key.key.bytes()});
    count();
  }

  // The nonce is read from the asker's process, which sends it to the liar in each sync anyway.
  void forge(Index liar, Index asker) {
    if (asker == World::kNobody || !world().is_running(asker)) return;
    const auto nonce = state_of(world(), asker).services.get<Witnesses>().nonce();
    const NodeParts& own = state_of(world(), liar);
    for (const Member* const member : own.table.all()) {
      if (!nonce || forged_.size() == Witnesses::kPolledMax) return;
      Testimony testimony{{world().id(asker), *nonce, epochs_.at(liar).digest}, member->id()};
      testimony.sign(own.identity, own.cluster);
      forged_.push_back(encode_testimony(testimony));
    }
  }

  void add_forged(std::vector<Rumor>& rumors) const {
    for (const EncodedTestimony& record : forged_) rumors.push_back({kTestimonyRecord, record, {}});
  }

  FalseEpoch make_epoch(const NodeParts& own) {
    EpochKey key = EpochKey::generate(rng());
    Announcement a = own.ring.newest_with_key()->announcement.announcement;
    a.signer = own.id();
    a.signer_serial = own.self->credential->credential.serial;
    a.generation = own.generation;
    a.epoch.value += kEpochsAhead;
    rng().fill(a.predecessor);
    a.commitment = key.commitment(own.ring.cluster());
    a.signed_at = own.wall_now();
    a.link = due_link(own, a.signed_at);
    const SignedAnnouncement made = sign_announcement(own.identity, own.ring.cluster(), std::move(a));
    return {std::move(key), made.digest(), made.record(), own.self->credential->record};
  }

  void act(Index liar) override {
    const auto victim = draw_victim();
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      if (impl.keymaster.check()) return;
      if (!epochs_.contains(liar)) epochs_.emplace(liar, make_epoch(impl.state));
      if (victim) impl.joiner.sync_with(world().id(*victim));
    });
  }

  void look_around() override {
    for (const Index victim : victims()) {
      for (const auto& [liar, epoch] : epochs_) {
        if (state_of(world(), victim).ring.knows(epoch.digest)) misled_.insert(victim);
      }
    }
  }

  std::map<Index, FalseEpoch> epochs_;
  std::vector<EncodedTestimony> forged_;  // for the present call into a liar's core
  std::set<Index> misled_;
};

}  // namespace

std::unique_ptr<Adversary> make_testimony_forger(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<TestimonyForger>(part, std::move(context));
}

}  // namespace quorumor::sim
