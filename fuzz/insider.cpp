// What a member can say who lies. The input is a list of messages for another member: the liar's core seals datagrams
// as it would seal its own, and streams are the liar's from the first hello on (lying_stream.h). Records that the liar
// makes in its own name are signed again, so that whatever a mutation writes into them is believed as far as a member's
// word goes. Then time passes, and the members act on what they heard.
//
// No message of a member may end a process, nor make one hold more than its limits, nor cost it more signature checks
// than a session may, nor leave it with files from which it cannot start.
#include "lying_stream.h"
#include "message_mutator.h"
#include "sim/check/memory_bound.h"
#include "target.h"

using namespace quorumor;
using fuzz::Said;

namespace {

constexpr std::size_t kSaidMost = 32;
fuzz::HeardInSessions heard;

// Empty if these bytes are no message: then they are sealed as they are.
Bytes signed_again(const NodeParts& liar, Bytes plain, MutableBytes out) {
  Message message;
  if (!decode_message(plain, message)) return {};
  std::deque<ByteVector> records;
  for (Rumor& rumor : message.rumors) fuzz::sign_again(liar, rumor, records);
  return encode_message(message, out);
}

void send_datagram(sim::World& world, Bytes said) {
  std::array<std::uint64_t, limits::kDatagram / 8> words{}, again{};
  const Bytes plain = std::as_bytes(std::span(words)).first(said.size());
  std::copy(said.begin(), said.end(), std::as_writable_bytes(std::span(words)).begin());
  ByteVector datagram(limits::kDatagram);
  sim::with_core(world, fuzz::kInsider, [&](auto& impl) {
    NodeParts& s = impl.state;
    const Member* const to = s.table.find(world.id(fuzz::kListener));
    const Keyring::Entry* const epoch = s.ring.newest_with_key();
    const Links::Handle link = to == nullptr ? Links::kNone : link_to(s, *to);
    const Bytes signed_plain = signed_again(s, plain, std::as_writable_bytes(std::span(again)));
    datagram.resize(link == Links::kNone || epoch == nullptr
                        ? 0
                        : s.links.seal(link, *epoch, signed_plain.empty() ? plain : signed_plain, datagram).size());
  });
  if (!datagram.empty()) world.inject(fuzz::kListener, world.endpoint(fuzz::kInsider), datagram);
}

class Liar {
 public:
  explicit Liar(sim::World& world) : world_(world) {}

  void say(const Said& said) {
    if (said.way == Said::Way::datagram) {
      for (std::size_t i = 0; i <= said.again; ++i) send_datagram(world_, said.plain);
      return;
    }
    if (said.way != Said::Way::stream && said.way != Said::Way::raw) {
      stream_.emplace(world_, heard);
      stream_->open(said.way, ++streams_);
    }
    if (stream_) stream_->say(said);
  }

 private:
  sim::World& world_;
  std::optional<fuzz::LyingStream> stream_;  // the last one; the listener's end of those before stays open
  std::uint32_t streams_ = 0;
};

ByteVector mutated(const Said& said, Bytes other, std::uint64_t seed) {
  const bool is_datagram = said.way == Said::Way::datagram;
  ByteVector out = to_vector(said.plain);
  out.resize(is_datagram ? limits::kPlain : std::max(out.size(), limits::kStreamMessage / 2));
  const auto mutate = is_datagram ? fuzz::mutate_message : fuzz::mutate_stream_message;
  out.resize(mutate(out, said.plain.size(), other, seed));
  return out;
}

// Changes one message, or the list: what is said twice, in another order, in another way, or by another liar.
std::size_t mutate_said(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  fuzz::Draw draw(seed);
  const ByteVector input = to_vector(buffer.first(size));
  std::vector<Said> said = fuzz::read_said(input, kSaidMost);
  const std::vector<Said> others = fuzz::read_said(other, kSaidMost);
  if (said.empty()) return 0;
  Said& one = said[draw.below(said.size())];
  ByteVector made;
  const std::size_t what = draw.below(12);
  if (what == 0) {
    said.push_back(Said(one));
  } else if (what == 1) {
    std::swap(one, said.front());
  } else if (what == 2 && said.size() > 1) {
    said.erase(said.begin() + (&one - said.data()));
  } else if (what == 3 && !others.empty()) {
    said.push_back(others[draw.below(others.size())]);
  } else if (what == 4) {
    one.again = static_cast<std::uint8_t>(draw.below(2) == 0 ? 0 : draw.next());
  } else if (what == 5 && one.way != Said::Way::datagram) {
    one.way = static_cast<Said::Way>(1 + draw.below(Said::kWays - 1));
  } else {
    const Bytes second = others.empty() ? Bytes{} : others[draw.below(others.size())].plain;
    made = mutated(one, second, draw.next());
    if (made.empty()) return 0;
    one.plain = made;
  }
  ByteVector out;
  for (const Said& each : said) fuzz::append_said(out, each);
  return fuzz::put_mutated(out, buffer);
}

}  // namespace

FUZZ_TARGET(insider, mutate_said) {
  sim::set_fast_crypto(true);
  sim::World world(fuzz::kInsiderSeed, sim::kChainLinksShort);
  fuzz::form_insiders_cluster(world);
  Liar liar(world);
  for (const Said& said : fuzz::read_said(input, kSaidMost)) {
    liar.say(said);
    world.run_for(20ms);
  }
  world.run_for(1s);
  fuzz::note_outcome(world.trace_hash());
  for (sim::World::Index i = 0; i < world.size(); ++i) {
    QUORUMOR_ASSERT(Keyring::deserialize(world.cluster(), world.peek(i).ring().serialize()));
    QUORUMOR_ASSERT(sim::find_overflow(world, i).empty());
    QUORUMOR_ASSERT(sim::memory_of(world, i) <= sim::memory_bound_of(world, i));
  }
  world.restart(fuzz::kListener);  // asserts that its files can be read
}
