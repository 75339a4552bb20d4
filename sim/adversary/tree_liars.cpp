// Members that attack the broadcast tree (services/broadcast/tree.h). The parents keep announcing ids, so that their
// neighbours graft to them. The flooders send `rate` full messages a second, each to a random victim.
#include "services/broadcast/tree.h"
#include "sim/adversary/families.h"
#include "sim/cast/own_frames.h"

namespace quorumor::sim {
namespace {

// Takes the pushes out of a liar's outputs.
class Parent : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  virtual void on_withheld(Index /*liar*/, const Transmit&) {}
  // While it is true, pushes pass.
  const std::shared_ptr<bool>& is_releasing() const noexcept { return is_releasing_; }

 private:
  void begin() override {
    for (const Index liar : liars()) {
      meddle(liar, [this, liar, kept = std::vector<Output>()](NodeCore&, std::span<const Output> outputs) mutable {
        if (*is_releasing_) return outputs;
        const auto withholds = [&](const Transmit& t) {
          if (!is_push(liar, t)) return false;
          on_withheld(liar, t);
          return true;
        };
        count(keep_back(outputs, withholds, kept));
        return std::span<const Output>(kept);
      });
    }
  }

  bool is_push(Index liar, const Transmit& t) {
    const Message* const message = frame_.open_message(world(), liar, world().destination(liar, t.to), t.datagram);
    if (message == nullptr || message->kind != kTreeMessage) return false;
    const auto tree = decode_tree_message(message->payload);
    return tree && tree->kind == TreeMessage::Kind::push;
  }

  OwnFrame frame_;
  std::shared_ptr<bool> is_releasing_ = std::make_shared<bool>(false);
};

class SilentParent final : public Parent {
 public:
  using Parent::Parent;
};

class SlowParent final : public Parent {
 public:
  using Parent::Parent;

 private:
  void on_withheld(Index liar, const Transmit& t) override {
    auto release = [&world = world(), liar, boot = world().boot(liar), is_releasing = is_releasing(), late = t,
                    bytes = to_vector(t.datagram)]() mutable {
      if (world.boot(liar) != boot) return;
      late.datagram = bytes;
      const Output output = late;
      *is_releasing = true;
      world.act(liar, [&](NodeCore&) { return std::span(&output, 1); });
      *is_releasing = false;
    };
    world().call_at(world().now() + part().delay, std::move(release));
  }
};

class TreeFlooder : public Scheme {
 public:
  using Scheme::Scheme;

 protected:
  virtual TreeMessage make_message(const Tree& own) = 0;

 private:
  void act(Index liar) override {
    const auto victim = draw_victim();
    if (!victim || *victim == liar) return;
    count(tell(world(), liar, std::span(&*victim, 1), [&](NodeParts& own, const Member&, Message& message) {
      message.kind = kTreeMessage;
      message.payload = encode_tree_message(make_message(own.services.get<Tree>()), buffer_);
      return true;
    }));
  }

  ByteArray<TreeMessage::kSizeMax> buffer_{};
};

// Announces rumors that do not exist.
class IdFlooder final : public TreeFlooder {
 public:
  using TreeFlooder::TreeFlooder;

 private:
  TreeMessage make_message(const Tree& /*own*/) override {
    TreeMessage message{TreeMessage::Kind::ids};
    while (message.ids.size() < TreeMessage::kIdsMax) message.ids.push_back(rng().below(~RumorId{0}));
    return message;
  }
};

// Requests the newest rumors, which its victims have too.
class GraftFlooder final : public TreeFlooder {
 public:
  using TreeFlooder::TreeFlooder;

 private:
  TreeMessage make_message(const Tree& own) override {
    TreeMessage message{TreeMessage::Kind::graft};
    const RecentRumors& recent = own.recent();
    for (auto at = recent.end(); at > recent.begin() && message.ids.size() < TreeMessage::kIdsMax; --at) {
      message.ids.push_back(recent.at(at - 1).id);
    }
    return message;
  }
};

}  // namespace

std::unique_ptr<Adversary> make_silent_parent(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<SilentParent>(part, std::move(context));
}
std::unique_ptr<Adversary> make_slow_parent(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<SlowParent>(part, std::move(context));
}
std::unique_ptr<Adversary> make_id_flooder(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<IdFlooder>(part, std::move(context));
}
std::unique_ptr<Adversary> make_graft_flooder(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<GraftFlooder>(part, std::move(context));
}

}  // namespace quorumor::sim
