// Messages of a lying member to the broadcast tree, written as for `insider`. An id below 8 stands for one of the
// listener's recent rumors. No message may end a process, exceed a limit, or keep an event from a member.
#include "services/broadcast/tree.h"

#include "aftermath.h"
#include "insider.h"
#include "sim/memo/memo.h"
#include "sim/world/process.h"
#include "target.h"

using namespace quorumor;

namespace {

constexpr std::size_t kTreeMessagesMax = 32;

const Tree& listeners_tree(const sim::World& world) {
  return static_cast<const Tree&>(CoreAccess::impl(world.peek(fuzz::kListener)).state.services.get<Broadcast>());
}

void say_to_tree(sim::World& world, Bytes payload) {
  ByteArray<TreeMessage::kSizeMax> buffer;
  if (auto message = decode_tree_message(payload)) {
    QUORUMOR_ASSERT(equal(encode_tree_message(*message, buffer), payload));
    const RecentRumors& recent = listeners_tree(world).recent();
    for (RumorId& id : message->ids)
      id = id < std::min<std::size_t>(recent.size(), 8) ? recent.at(recent.end() - 1 - id).id : id;
    payload = encode_tree_message(*message, buffer);
  }
  sim::with_core(world, fuzz::kInsider, [&](auto& core) {
    Message& frame = core.sender.blank(kTreeMessage);
    frame.payload = payload;
    Sender::Options options = Sender::bare();
    options.is_paced = false;
    core.sender.send(*core.state.table.find(world.id(fuzz::kListener)), frame, options);
  });
}

}  // namespace

FUZZ_TARGET(tree) {
  sim::set_fast_crypto(true);
  sim::World world(fuzz::kInsiderSeed, sim::kChainLinksShort);
  fuzz::form_insiders_cluster(world);
  std::size_t sent = 0;
  std::vector<std::size_t> deliveries(world.size());
  world.set_listener([&](const auto& r) { deliveries[r.node] += r.event.kind == Event::Kind::user_event ? 1U : 0U; });
  for (const fuzz::Said& said : fuzz::read_said(input, kTreeMessagesMax)) {
    sent += world.broadcast(2 * (sent % 2), "e", "") ? 0U : 1U;
    for (std::size_t i = 0; i <= said.again % 16U; ++i) say_to_tree(world, said.plain);
    world.run_for(20ms);
    for (const Neighbour& link : listeners_tree(world).links()) {
      QUORUMOR_ASSERT(link.offers.size() <= Tree::kOffersMax && link.grafted.size() <= Tree::kOffersMax);
    }
  }
  QUORUMOR_ASSERT(world.run_until([&] { return std::ranges::min(deliveries) >= sent; }, 3s));
  fuzz::run_aftermath(world, input, 3s);
  QUORUMOR_ASSERT(std::ranges::max(deliveries) == sent);
  fuzz::note_outcome(world.trace_hash());
}
