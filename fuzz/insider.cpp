// What a member can say who lies. The input is a list of messages for another member: the liar's core seals datagrams
// as it would seal its own, also introductions and relayed frames, and streams are the liar's from the first hello on
// (lying_stream.h). Records that the liar makes in its own name are signed again, so that whatever a mutation writes
// into them is believed as far as a member's word goes. Then time passes, and the members act on what they heard.
//
// No message of a member may end a process, nor make one hold more than its limits, nor cost it more signature checks
// than a session may, nor leave it with files from which it cannot start, nor make an honest member declare another
// honest member dead. All of the simulator's safety checkers watch too.
#include "lying_stream.h"
#include "message_mutator.h"
#include "sim/cast/audience.h"
#include "sim/check/memory_bound.h"
#include "target.h"
#include "violations.h"

using namespace quorumor;
using fuzz::Said;

namespace {

constexpr std::size_t kSaidMost = 32;
fuzz::HeardInSessions heard;

// Empty if the liar has no link to the listener.
ByteVector short_frame(NodeParts& liar, const NodeId& listener, const Keyring::Entry& epoch, Bytes plain) {
  const Member* const to = liar.table.find(listener);
  const Links::Handle link = to == nullptr ? Links::kNone : link_to(liar, *to);
  ByteVector out(limits::kDatagram);
  out.resize(link == Links::kNone ? 0 : liar.links.seal(link, epoch, plain, out).size());
  return out;
}

// Empty if the frame is too long to be carried.
Bytes carrying(Bytes frame, const NodeId& liar, const Keyring::Entry& epoch, MutableBytes out) {
  Message message;
  message.kind = MessageKind::relayed;
  message.newest_epoch = epoch.epoch();
  message.newest_commitment = epoch.name().commitment;
  message.peer = liar;
  message.sealed = frame;
  return encode_message(message, out);
}

// Bytes that do not decode are sealed as they are.
ByteVector frame_of(NodeParts& liar, const NodeId& listener, const Said& said) {
  const Keyring::Entry* const epoch = liar.ring.newest_with_key();
  if (epoch == nullptr) return {};
  const auto words = test::aligned_copy(said.plain);
  const Bytes plain = std::as_bytes(std::span(words)).first(said.plain.size());
  std::deque<ByteVector> records;
  test::DatagramBuffer space;
  Bytes again;
  if (Message message; said.is_message() && decode_message(plain, message)) {
    fuzz::sign_again(liar, {message.rumors.data(), message.rumors.size()}, records);
    again = encode_message(message, space.bytes());
  } else if (Introduction introduction; !said.is_message() && decode_introduction(plain, introduction)) {
    introduction.core = fuzz::signed_again(liar, RumorKind::core, introduction.core, records);
    again = encode_introduction(introduction, space.bytes());
  }
  if (again.empty() || again.size() > said.size_max()) again = plain;
  if (said.way == Said::Way::introduction) {
    ByteArray<limits::kDatagram> out;
    return to_vector(seal_long(out, again, Nonce192{}, listener, epoch->secrets));
  }
  ByteVector frame = short_frame(liar, listener, *epoch, again);
  if (said.way == Said::Way::datagram) return frame;
  return short_frame(liar, listener, *epoch, carrying(frame, liar.id(), *epoch, space.bytes()));
}

class Liar {
 public:
  explicit Liar(sim::World& world) : world_(world) {}

  void say(const Said& said) {
    if (said.way == Said::Way::introduction) {
      introduction_ = seal(said);
      return;
    }
    if (said.is_message()) {
      for (std::size_t i = 0; i <= said.again; ++i) send(seal(said));
      introduction_.clear();
      return;
    }
    if (said.way != Said::Way::stream && said.way != Said::Way::raw) {
      stream_.emplace(world_, heard);
      stream_->open(said.way, ++streams_);
    }
    if (stream_) stream_->say(said);
  }

 private:
  ByteVector seal(const Said& said) {
    ByteVector out;
    sim::with_core(world_, fuzz::kInsider,
                   [&](auto& impl) { out = frame_of(impl.state, world_.id(fuzz::kListener), said); });
    return out;
  }
  void send(Bytes frame) {
    ByteVector datagram = introduction_;
    datagram.insert(datagram.end(), frame.begin(), frame.end());
    datagram.resize(std::min(datagram.size(), limits::kDatagram));
    if (!datagram.empty()) world_.inject(fuzz::kListener, world_.endpoint(fuzz::kInsider), datagram);
  }

  sim::World& world_;
  ByteVector introduction_;                  // sealed, for the next datagram
  std::optional<fuzz::LyingStream> stream_;  // the last one; the listener's end of those before stays open
  std::uint32_t streams_ = 0;
};

// The safety checkers promise no false death only where the cluster is large enough to tolerate a liar. Here the
// network is perfect, so the promise holds for three members too.
class NoDeath final : public sim::Watcher {
  void on_event(const sim::Stage& stage, const sim::Recorded& r) override {
    if (r.event.kind != Event::Kind::member_dead) return;
    QUORUMOR_ASSERT(r.node == fuzz::kInsider || r.event.id == stage.world.id(fuzz::kInsider));
  }
};

sim::Cast cast_of(const sim::World& world) {
  sim::Cast out(world.size());
  for (sim::World::Index i = 0; i < world.size(); ++i) out.note_started(i, world.now());
  out.corrupt(fuzz::kInsider);
  return out;
}

void hear_liar(sim::World& world, Bytes input) {
  sim::Scenario scenario;
  scenario.cluster.nodes = world.size();
  scenario.cluster.config = Config::local();
  const sim::Cast cast = cast_of(world);
  const sim::Stage stage{scenario, world, cast, world.now()};
  const auto checkers = sim::safety_checkers(stage);
  NoDeath no_death;
  sim::Audience audience(stage);
  audience.add(no_death);
  for (const auto& checker : checkers) audience.add(*checker);
  audience.tell_phase(sim::Phase::measured);
  Liar liar(world);
  for (const Said& said : fuzz::read_said(input, kSaidMost)) {
    liar.say(said);
    audience.run_for(20ms);
  }
  audience.run_for(1s);
  audience.tell_phase(sim::Phase::over);
  for (const auto& checker : checkers) fuzz::assert_none(checker->violations());
}

ByteVector mutated(const Said& said, Bytes other, std::uint64_t seed) {
  ByteVector out = to_vector(said.plain);
  out.resize(said.is_of_stream() ? std::max(out.size(), said.size_max() / 2) : said.size_max());
  auto mutate = said.is_message() ? fuzz::mutate_message : fuzz::mutate_introduction;
  if (said.is_of_stream()) mutate = fuzz::mutate_stream_message;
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
  } else if (what == 5 && one.is_of_stream()) {
    one.way = static_cast<Said::Way>(1 + draw.below(Said::kStreamWays));
  } else if (what == 5 && one.is_message()) {
    one.way = one.way == Said::Way::datagram ? Said::Way::relayed : Said::Way::datagram;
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
  hear_liar(world, input);
  fuzz::note_outcome(world.trace_hash());
  for (sim::World::Index i = 0; i < world.size(); ++i) {
    QUORUMOR_ASSERT(Keyring::deserialize(world.cluster(), world.peek(i).ring().serialize()));
    QUORUMOR_ASSERT(sim::find_overflow(world, i).empty());
    QUORUMOR_ASSERT(sim::memory_of(world, i) <= sim::memory_bound_of(world, i));
  }
  world.restart(fuzz::kListener);  // asserts that its files can be read
}
