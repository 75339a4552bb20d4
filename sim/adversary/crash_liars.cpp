// Attacks on early failure (services/crashes/crashes.h): each makes a running member look as if its process had ended.
#include "services/crashes/crash_hint.h"
#include "sim/adversary/families.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

// Off the path: it knows the addresses, but sees no datagram that it could quote.
class IcmpForger final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void act_outside() override {
    const auto victim = draw_victim();
    if (!victim) return;
    for (const Index reader : draw_audience(*victim, *victim)) {
      ByteArray<64> quote{};
      rng().fill(quote);
      world().inject_refusal(reader, world().endpoint(*victim), quote);
      count();
    }
  }
};

// On the path of its victims, where it drops nothing.
class ResetForger final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void begin() override {
    const auto path = world().set_path([this](Index from, Index to, Bytes datagram) {
      if (std::ranges::count(victims(), to) == 0) return PathEffect{};
      world().inject_refusal(from, world().endpoint(to), datagram);
      count();
      return PathEffect{};
    });
    on_stop([&world = world(), path] { world.remove_path(path); });
  }

  void act_outside() override {
    if (const auto victim = is_due() ? draw_victim() : std::nullopt) world().reset_streams(*victim);
  }
};

class LyingWatcher final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void act(Index liar) override {
    const auto victim = draw_victim();
    if (!victim || *victim == liar) return;
    ByteArray<CrashHint::kSize> hint{};
    const auto fill = [&](NodeParts& own, const Member& /*reader*/, Message& message) {
      const Member* const subject = own.table.find(world().id(*victim));
      if (subject == nullptr || !subject->core) return false;
      hint = encode_crash_hint({subject->id(), subject->core->core.at.generation});
      message.kind = kCrashHintMessage;
      message.payload = hint;
      return true;
    };
    count(tell(world(), liar, draw_audience(liar, *victim), fill));
  }
};

}  // namespace

std::unique_ptr<Adversary> make_icmp_forger(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<IcmpForger>(part, std::move(context));
}
std::unique_ptr<Adversary> make_reset_forger(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<ResetForger>(part, std::move(context));
}
std::unique_ptr<Adversary> make_lying_watcher(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<LyingWatcher>(part, std::move(context));
}

}  // namespace quorumor::sim
