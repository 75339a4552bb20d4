// Path messages of a lying member. The input is a list of them, written as for `insider`. Each one that decodes must
// encode again to the same fields. Then the liar seals it for the listener: directly, from a stranger's address, or
// through the third member. No message may end a process or make it hold more than its limits, and the listener sends
// the stranger at most three bytes for each byte from there.
#include "aftermath.h"
#include "insider.h"
#include "reasons.h"
#include "sim/check/memory_bound.h"
#include "sim/memo/memo.h"
#include "sim/world/process.h"
#include "target.h"

#include <array>

using namespace quorumor;

namespace {

constexpr std::size_t kMessagesMax = 32;
auto path_messages = fuzz::Reasons::of<path::Error>("path::decode");

void check_round_trip(Bytes plain) {
  const auto first = path_messages.note(path::decode(plain));
  if (!first) return;
  std::array<ByteArray<limits::kPlain>, 2> space{};
  const Bytes once = path::encode(first.value(), space[0]);
  const auto second = path::decode(once);
  QUORUMOR_ASSERT(second && equal(once, path::encode(second.value(), space[1])));
}

ByteVector sealed_by_liar(sim::World& world, sim::World::Index to, Bytes plain) {
  ByteVector out(limits::kDatagram);
  sim::with_core(world, fuzz::kInsider, [&](auto& core) {
    const Links::Handle link = link_to(core.state, *core.state.table.find(world.id(to)));
    out.resize(core.state.links.seal(link, *core.state.ring.newest_with_key(), plain, out).size());
  });
  return out;
}

}  // namespace

FUZZ_TARGET(paths) {
  sim::set_fast_crypto(true);
  sim::World world(fuzz::kInsiderSeed, sim::kChainLinksShort);
  fuzz::form_insiders_cluster(world);
  const Endpoint stranger = Endpoint::v4(203, 0, 113, 9, 53);
  std::size_t in = 0, out = 0;
  bool is_named = false;  // an offer may name the stranger, which gets a few challenges then
  world.set_tap([&](sim::World::Index, const Transmit& t) { out += t.to == stranger ? t.datagram.size() : 0; });
  for (const fuzz::Said& said : fuzz::read_said(input, kMessagesMax)) {
    const Bytes plain = said.plain.first(std::min(said.plain.size(), limits::kPlain));
    if (!path::is_message(plain)) continue;
    check_round_trip(plain);
    const auto message = path::decode(plain);
    const auto* const offer = message ? std::get_if<path::Offer>(&message.value()) : nullptr;
    is_named = is_named || (offer != nullptr && offer->observed == stranger);
    for (std::size_t i = 0; i <= said.again % 8U; ++i) {
      const ByteVector frame = sealed_by_liar(world, fuzz::kListener, plain);
      if (said.way == fuzz::Said::Way::datagram) {
        world.inject(fuzz::kListener, world.endpoint(fuzz::kInsider), frame);
      } else if (said.way != fuzz::Said::Way::relayed) {
        in += frame.size();
        world.inject(fuzz::kListener, stranger, frame);
      } else {
        ByteArray<limits::kPlain> space;
        const Bytes carry = path::encode(path::Carry{world.id(fuzz::kListener), 0, frame}, space);
        if (!carry.empty()) world.inject(2, world.endpoint(fuzz::kInsider), sealed_by_liar(world, 2, carry));
      }
    }
    world.run_for(20ms);
  }
  const auto check_limits = [&] {
    QUORUMOR_ASSERT(is_named || out <= limits::kAmplification * in);
    for (sim::World::Index i = 0; i < world.size(); ++i) QUORUMOR_ASSERT(sim::find_overflow(world, i).empty());
  };
  check_limits();
  fuzz::run_aftermath(world, input, 2s);
  check_limits();
  fuzz::note_outcome(world.trace_hash());
}
