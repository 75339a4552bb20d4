#include "sim/check/data_memory.h"

#include "services/broadcast/tree.h"
#include "services/messages/messages.h"
#include "services/payloads/swarm.h"
#include "services/state/member_state.h"

namespace quorumor::sim {
namespace {

constexpr std::size_t kIndexEntry = 64;  // a map's own node, and an allocation's overhead
constexpr std::size_t kTreeRumor = sizeof(RecentRumors::Entry) + kIndexEntry;
constexpr std::size_t kTreeOffer = sizeof(RumorId) + sizeof(Neighbour::Offer) + kIndexEntry;
constexpr std::size_t kTreeLinksMost = 2 * Broadcast::kChosenMax + Neighbours::kAcceptedMax;
constexpr std::size_t kHeldState = sizeof(StateStore::Held) + StateHead::kRecordSize + kIndexEntry;
constexpr std::size_t kHeldKey = sizeof(StateEntry) + kIndexEntry;

std::size_t payload_bytes(const NodeParts& node) {
  std::size_t out = 0;
  for (const PayloadView& view : node.services.get<Payloads>().views()) out += view.manifest.size;
  return out;
}

std::size_t payload_bytes_most(const NodeParts& node) {
  return static_cast<std::size_t>(PayloadSwarm::kSettings[0].read(node.config));
}

}  // namespace

std::size_t data_memory_of(const NodeParts& node) {
  const Tree& tree = node.services.get<Tree>();
  std::size_t out = payload_bytes(node) + node.services.get<Messages>().open() * limits::kDatagram;
  for (auto at = tree.recent().begin(); at < tree.recent().end(); ++at) {
    out += kTreeRumor + tree.recent().at(at).record.capacity() + tree.recent().at(at).payload.capacity();
  }
  for (const Neighbour& link : tree.links()) {
    out += sizeof(Neighbour) + link.offers.size() * kTreeOffer + link.grafted.size() * sizeof(RumorId);
  }
  for (const auto& [owner, held] : node.services.get<MemberStates>().store().all()) {
    out += kHeldState + held.image.size() + held.image.entries().size() * kHeldKey;
  }
  return out;
}

std::size_t data_memory_bound_of(const NodeParts& node) {
  const std::size_t state = kHeldState + state_max(node.config) + (kStateKeysMax + kStateTombstonesMax) * kHeldKey;
  // An unused service adds nothing, so that its limits do not hide the growth of the others.
  const auto if_used = [](bool is_used, std::size_t bytes) { return is_used ? bytes : 0; };
  const Tree& tree = node.services.get<Tree>();
  return if_used(payload_bytes(node) > 0, payload_bytes_most(node)) +
         if_used(node.services.get<Messages>().open() > 0, Messages::kOpenMax * limits::kDatagram) +
         if_used(!tree.recent().empty(), RecentRumors::kRumorsMax * (kTreeRumor + limits::kDatagram)) +
         tree.links().size() * (sizeof(Neighbour) + Tree::kOffersMax * (kTreeOffer + sizeof(RumorId))) +
         node.services.get<MemberStates>().store().all().size() * state;
}

void check_data_limits(const NodeParts& node, FunctionRef<void(const char*, std::size_t, std::size_t)> check) {
  const Tree& tree = node.services.get<Tree>();
  check("tree's rumors", tree.recent().size(), RecentRumors::kRumorsMax);
  check("tree's links", tree.links().size(), kTreeLinksMost);
  for (const Neighbour& link : tree.links()) {
    check("ids of one link", link.offers.size(), Tree::kOffersMax);
    check("grafts of one link", link.grafted.size(), Tree::kOffersMax);
  }
  check("payloads' bytes", payload_bytes(node), payload_bytes_most(node));
  check("waiting downloads", node.services.get<PayloadSwarm>().memory().waiting(), PayloadMemory::kWaitingMax);
  check("open direct messages", node.services.get<Messages>().open(), Messages::kOpenMax);
  const auto& states = node.services.get<MemberStates>().store().all();
  check("members' states", states.size(), node.table.size());
  for (const auto& [owner, held] : states) {
    check("bytes of one state", held.image.size(), state_max(node.config));
    check("keys of one state", held.image.entries().size(), kStateKeysMax + kStateTombstonesMax);
  }
}

}  // namespace quorumor::sim
