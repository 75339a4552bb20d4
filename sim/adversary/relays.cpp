// Relays that accept clients, and then drop or delay the datagrams from and to the targets (or all honest members).
// They do the same to indirect probes, which would otherwise reach a client by the relay's own path. Frames that a
// relay splits into parts, or passes on in a stream, are not affected.
#include "sim/adversary/families.h"
#include "sim/cast/inspect.h"
#include "sim/cast/own_frames.h"

#include <algorithm>
#include <variant>

namespace quorumor::sim {
namespace {

class LyingRelay : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  // Returns true if the datagram must not leave now.
  virtual bool withholds(Index liar, const Transmit& datagram) = 0;
  virtual bool spares(Index /*sender*/, Index /*receiver*/, Bytes /*carried*/) { return false; }

 private:
  void begin() override {
    for (const Index liar : liars()) {
      meddle(liar, [this, liar, turn = Turn(), kept = std::vector<Output>()](NodeCore& core,
                                                                             std::span<const Output> outputs) mutable {
        turn.look(core);
        const auto is_withheld = [&](const Transmit& t) {
          const bool is_probe = turn.took(MessageKind::relay) && is_victim(world().destination(liar, t.to));
          return (is_probe || carries_for_victim(liar, CoreAccess::impl(core).state, t)) && withholds(liar, t);
        };
        count(keep_back(outputs, is_withheld, kept));
        return std::span<const Output>(kept);
      });
    }
  }

  bool is_victim(Index node) const { return std::find(victims().begin(), victims().end(), node) != victims().end(); }

  // The epoch's header key shows a relay who has sealed a carried frame.
  bool carries_for_victim(Index liar, NodeParts& own, const Transmit& t) {
    const auto* const carry =
        std::get_if<path::Carry>(frame_.open(world(), liar, world().destination(liar, t.to), t.datagram));
    if (carry == nullptr || carry->hops == 0) return false;
    const auto frame = short_frame_of(own, carry->datagram);
    const Member* const author =
        frame ? own.table.find_prefix(unmask_short(frame->bytes, carry->to, frame->under->secrets).sender_prefix)
              : nullptr;
    const auto sender = author != nullptr ? world().find(author->id()) : std::nullopt;
    const auto receiver = world().find(carry->to);
    if (!sender || !receiver || (!is_victim(*sender) && !is_victim(*receiver))) return false;
    return !spares(*sender, *receiver, carry->datagram);
  }

  OwnFrame frame_;
};

class RelayDropper final : public LyingRelay {
 public:
  using LyingRelay::LyingRelay;

 private:
  bool withholds(Index, const Transmit&) override { return rng().below(kAllPpm) < part().share_ppm; }
};

// A real relay can only guess from sizes and times which frames are tests. This one reads them with their sender's
// keys, so it stands for the best possible guess.
class RelayCheater final : public LyingRelay {
 public:
  using LyingRelay::LyingRelay;

 private:
  bool withholds(Index, const Transmit&) override { return true; }
  bool spares(Index sender, Index receiver, Bytes carried) override {
    if (!world().is_running(sender)) return false;
    const path::Message* const message = inner_.open(world(), sender, receiver, carried);
    return std::get_if<path::Challenge>(message) != nullptr || std::get_if<path::Response>(message) != nullptr;
  }

  OwnFrame inner_;
};

// Datagrams that it holds when it stops still arrive.
class RelayDelayer final : public LyingRelay {
 public:
  using LyingRelay::LyingRelay;

 private:
  bool withholds(Index liar, const Transmit& t) override {
    if (*is_releasing_) return false;
    const auto release = [&world = world(), liar, held = t, bytes = to_vector(t.datagram), boot = world().boot(liar),
                          is_releasing = is_releasing_] {
      if (world.boot(liar) != boot || world.is_paused(liar)) return;
      Output output = held;
      std::get<Transmit>(output).datagram = bytes;
      *is_releasing = true;
      world.act(liar, [&](NodeCore&) { return std::span<const Output>(&output, 1); });
      *is_releasing = false;
    };
    world().call_at(world().now() + part().delay, release);
    return true;
  }

  std::shared_ptr<bool> is_releasing_ = std::make_shared<bool>(false);
};

// The shortest frames, so that they leave no rest of the bandwidth for a probe. Its own probes are lost in the flood.
// It accuses nobody for that, so that each suspicion shows a loss between honest members.
class CarryFlooder final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void prepare(Index liar) override {
    const auto in_force = std::make_shared<bool>(true);
    on_stop([in_force] { *in_force = false; });
    make_sparing(
        world(), liar, in_force, [](const NodeId&) { return true; }, false);
  }

  void act(Index liar) override {
    const auto victim = draw_victim();
    if (!victim || state_of(world(), liar).reach.relays.empty()) return;
    ByteArray<limits::kShortOverhead + 1> junk{};
    rng().fill(junk);
    with_core(world(), liar, [&](CoreAccess::Impl& core) {
      for (const NodeId& id : core.state.reach.relays) {
        const Member* const relay = core.state.table.find(id);
        const auto path = relay != nullptr ? path_to(core.state, *relay) : std::nullopt;
        if (path && core.sender.send(*relay, path::Carry{world().id(*victim), 0, junk}, *path)) count();
      }
    });
  }
};

}  // namespace

std::unique_ptr<Adversary> make_relay_dropper(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<RelayDropper>(part, std::move(context));
}
std::unique_ptr<Adversary> make_relay_cheater(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<RelayCheater>(part, std::move(context));
}
std::unique_ptr<Adversary> make_relay_delayer(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<RelayDelayer>(part, std::move(context));
}
std::unique_ptr<Adversary> make_carry_flooder(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<CarryFlooder>(part, std::move(context));
}

}  // namespace quorumor::sim
