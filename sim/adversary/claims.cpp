// Members that lie about themselves: two stories at one coordinate, or ever new ones. Only their own id is theirs to
// speak for. Such a member meets its own lies again; a process that holds that for a clone would fall silent, so this
// one does not (process.h).
#include "membership/table/precedence.h"
#include "sim/adversary/families.h"
#include "sim/world/authority.h"
#include "sim/world/signing.h"

#include <map>
#include <set>

namespace quorumor::sim {
namespace {

class SelfLiars : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  void begin() override {
    for (const Index liar : liars()) {
      meddle(liar, [kept = std::vector<Output>()](NodeCore& core, std::span<const Output> outputs) mutable {
        return ignore_clones(core, outputs, kept);
      });
      // One more claim, told to all: whatever it said before is past.
      on_stop([&world = world(), liar] {
        if (!world.is_running(liar)) return;
        with_core(world, liar, [](CoreAccess::Impl& impl) { impl.self.advance(); });
      });
    }
  }
};

// Two cores at its next coordinate, alike but for the next event; one half of the audience hears the one, the other
// half the other. It holds the one that all will prefer once they have met. A member that has evicted it for that is
// shown a spare credential for the same key, once, with a claim under that credential.
class Equivocator final : public SelfLiars {
 public:
  using SelfLiars::SelfLiars;
  static constexpr Serial kSpare{1'000'000};  // above what anybody renews

  Serial spare_serial(Index member) const override {
    return std::count(liars().begin(), liars().end(), member) != 0 ? Serial{kSpare.value + 1} : Serial{};
  }

 private:
  struct Spare {
    SignedCredential credential;
    ByteVector core;
  };
  void look_around() override {
    for (const auto& [liar, spare] : spares_) {
      for (const Index reader : victims()) {
        const Member* const held = state_of(world(), reader).table.find(world().id(liar));
        if (held == nullptr || held->state != MemberState::evicted || !shown_.insert({liar, reader}).second) continue;
        hand_out(world(), reader, spare.credential);
        with_core(world(), reader, [&core = spare.core](CoreAccess::Impl& impl) {
          impl.intake.take({RumorKind::core, core, {}});
        });
      }
    }
  }
  void act(Index liar) override {
    ByteVector stories[2];
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      NodeParts& s = impl.state;
      Core core = s.self->core->whole();
      const auto next = core.at.incarnation.next();
      const auto event = core.next_event.next();
      if (!next || !event) return;
      core.at.incarnation = *next;
      stories[0] = sign_core(s, core);
      Core other = core;
      other.next_event = *event;
      stories[1] = sign_core(s, other);
      const bool second = conflict_prefers_offered(core_digest(Bytes(stories[0]).first(limits::kCoreContent)),
                                                   core_digest(Bytes(stories[1]).first(limits::kCoreContent)));
      s.table.set_core(*s.self, HeldCore(stories[second ? 1 : 0]));
      s.snapshot_dirty = true;
    });
    if (stories[1].empty()) return;
    if (!spares_.contains(liar)) prepare_spare(liar);
    const std::vector<Index> audience = draw_audience(liar, liar);
    count(tell(world(), liar, audience, [&](NodeParts&, const Member& reader, Message& message) {
      const auto index = world().find(reader.id());
      return add_rumor(message, {RumorKind::core, stories[index.value_or(0) % 2], {}});
    }));
  }
  void prepare_spare(Index liar) {
    const NodeParts& s = state_of(world(), liar);
    Spare& spare = spares_[liar];
    spare.credential = next_credential(world(), liar, kSpare);
    Core core = s.self->core->whole();
    core.at.serial = spare.credential.credential.serial;
    core.at.incarnation = Incarnation{core.at.incarnation.value + 1};
    spare.core = sign_core(s, core);
  }

  std::map<Index, Spare> spares_;
  std::set<std::pair<Index, Index>> shown_;
};

// Its incarnation runs away: each claim is news to everybody, verified and passed on by all.
class IncarnationInflator final : public SelfLiars {
 public:
  using SelfLiars::SelfLiars;
  static constexpr std::uint64_t kStep = 1'000'003;

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      Core core = impl.state.self->core->whole();
      const std::uint64_t most = core.key_number != 0 ? kRenewedIncarnationMax.value : ~std::uint64_t{0};
      if (core.at.incarnation.value > most / 2) return;  // it still wants to be heard
      core.at.incarnation.value += kStep;
      publish_core(impl.state, core);
      count();
    });
  }
};

// The same with generations: for the others each is a new process of this member, about which nothing holds that was
// said of the last one: neither accusations nor who was muted for them.
class GenerationInflator final : public SelfLiars {
 public:
  using SelfLiars::SelfLiars;
  static constexpr std::uint64_t kStep = std::uint64_t{1} << 46;  // 2^30 of the part that is milliseconds

 private:
  void act(Index liar) override {
    with_core(world(), liar, [&](CoreAccess::Impl& impl) {
      NodeParts& s = impl.state;
      if (s.generation.value > ~std::uint64_t{0} / 2) return;
      s.generation.value += kStep;
      ByteVector bytes(8);
      store_le<std::uint64_t>(bytes.data(), s.generation.value);
      s.out.push(Persist{Persist::What::generation, true, std::move(bytes)});
      Core core = s.self->core->whole();
      core.at.generation = s.generation;
      core.at.incarnation = Incarnation{1};
      publish_core(s, core);
      count();
    });
  }
};

}  // namespace

std::unique_ptr<Adversary> make_equivocator(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<Equivocator>(part, std::move(context));
}
std::unique_ptr<Adversary> make_incarnation_inflator(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<IncarnationInflator>(part, std::move(context));
}
std::unique_ptr<Adversary> make_generation_inflator(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<GenerationInflator>(part, std::move(context));
}

}  // namespace quorumor::sim
