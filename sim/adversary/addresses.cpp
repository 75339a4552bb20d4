// Members that lie about addresses: those at which they see others, or their own. Each lie names another third party,
// so that the figures `amplification` and `third_party_bytes` show the worst one.
#include "sim/adversary/families.h"
#include "sim/cast/own_frames.h"

#include <algorithm>
#include <array>
#include <deque>
#include <variant>

namespace quorumor::sim {
namespace {

enum class Lie : std::uint8_t { observed = 1, offered, claimed, forged };

Endpoint third_party(Lie lie) { return Endpoint::v4(203, 0, 113, static_cast<std::uint8_t>(lie), 53); }

// As a witness, it tells a hidden member that it is open, and an open member that it is hidden. As a relay, it tells a
// client a third party's address, which the client then offers to its peers.
class AddressLiar final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  void begin() override {
    for (const Index liar : liars()) {
      meddle(liar, [this, liar, told = std::vector<Output>(),
                    bytes = std::deque<ByteVector>()](NodeCore&, std::span<const Output> outputs) mutable {
        told.assign(outputs.begin(), outputs.end());
        bytes.clear();
        for (Output& output : told) {
          auto* const t = std::get_if<Transmit>(&output);
          const auto lie = t != nullptr ? lie_in(liar, *t) : std::nullopt;
          if (!lie) continue;
          t->datagram = bytes.emplace_back(frame_.replace(*lie));
          count();
        }
        return std::span<const Output>(told);
      });
    }
  }

  std::optional<path::Message> lie_in(Index liar, const Transmit& t) {
    const Index to = world().destination(liar, t.to);
    if (std::find(victims().begin(), victims().end(), to) == victims().end()) return std::nullopt;
    const path::Message* const message = frame_.open(world(), liar, to, t.datagram);
    if (const auto* const held = std::get_if<path::Held>(message); held != nullptr && held->observed) {
      return path::Held{held->is_granted, third_party(Lie::observed)};
    }
    const auto* const response = std::get_if<path::Response>(message);
    if (response == nullptr || !response->observed) return std::nullopt;
    const Endpoint& claimed = world().endpoint(to);
    const Endpoint told = response->observed == claimed ? third_party(Lie::observed) : claimed;
    return path::Response{response->token, told, response->size};
  }

  OwnFrame frame_;
};

// It names a third party in its body, in its offers, and as the source of its requests to its relays.
class AddressNamer final : public Scheme {
 public:
  using Scheme::Scheme;

 private:
  static void claim(World& world, Index liar, const Endpoint& address) {
    world.act(liar, [&](NodeCore& core) { return core.set_addresses(world.now_of(liar), std::array{address}); });
  }

  void begin() override {
    for (const Index liar : liars()) {
      meddle(liar, [this, liar, kept = std::vector<Output>()](NodeCore&, std::span<const Output> outputs) mutable {
        const auto forges_source = [&](const Transmit& t) {
          const Index relay = world().destination(liar, t.to);
          if (std::get_if<path::Hold>(frame_.open(world(), liar, relay, t.datagram)) == nullptr) return false;
          world().inject(relay, third_party(Lie::forged), t.datagram);
          return true;
        };
        count(keep_back(outputs, forges_source, kept));
        return std::span<const Output>(kept);
      });
      on_stop([&world = world(), liar] {
        if (world.is_running(liar)) claim(world, liar, world.endpoint(liar));
      });
    }
  }

  // Only a member with relays stays reachable under a false address.
  void act(Index liar) override {
    const NodeParts& own = state_of(world(), liar);
    const auto victim = draw_victim();
    if (!victim || own.reach.relays.empty()) return;
    if (own.advertise.front() != third_party(Lie::claimed)) claim(world(), liar, third_party(Lie::claimed));
    with_core(world(), liar, [&](CoreAccess::Impl& core) {
      const Member* const peer = core.state.table.find(world().id(*victim));
      const auto path = peer != nullptr && peer != core.state.self ? path_to(core.state, *peer) : std::nullopt;
      if (path && core.sender.send(*peer, path::Offer{false, third_party(Lie::offered)}, *path)) count();
    });
  }

  OwnFrame frame_;
};

}  // namespace

std::unique_ptr<Adversary> make_address_liar(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<AddressLiar>(part, std::move(context));
}
std::unique_ptr<Adversary> make_address_namer(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<AddressNamer>(part, std::move(context));
}

}  // namespace quorumor::sim
