#include "fuzz/conversation/lie_mutator.h"

#include "fuzz/conversation/conversation.h"
#include "fuzz/conversation/variations.h"
#include "mutations.h"

#include <set>

// libFuzzer's own mutations. Null under other engines.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" [[gnu::weak]] std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace quorumor::fuzz {
namespace {

struct HonestRun {
  Transcript in_order;
  std::map<LieType, Transcript> by_type;
  std::vector<NodeId> ids;
  Duration length{};
};

const HonestRun& honest_run_of(std::size_t scene) {
  static std::map<std::size_t, HonestRun> runs;
  HonestRun& run = runs[scene];
  if (!run.ids.empty()) return run;
  Conversation conversation(scenes()[scene], {}, &run.in_order);
  const sim::World& world = conversation.world();
  const Instant start = world.now();
  conversation.play();
  run.length = world.now() - start;
  for (sim::World::Index i = 0; i < world.size(); ++i) run.ids.push_back(world.id(i));
  for (const Lie& said : run.in_order) run.by_type[type_of(said)].push_back(said);
  return run;
}

// True for what every scene has, and for the wrapping of a service's payload.
bool is_routine(Topic topic) {
  const MessageKind kind{topic.kind};
  if (topic.layer == Layer::message)
    return kind == MessageKind::ping || kind == MessageKind::ack || is_service_kind(kind);
  return topic.layer == Layer::notes || topic == Topic::of(Layer::stream_message, StreamKind::hello);
}

// Draws a type first, so that frequent messages do not crowd out rare ones. Early turns are preferred, because later
// ones often repeat what the receiver already has.
const Lie& draw_truth(const HonestRun& run, Draw& draw) {
  auto type = run.by_type.begin();
  do {
    type = std::next(run.by_type.begin(), static_cast<std::ptrdiff_t>(draw.below(run.by_type.size())));
  } while (is_routine(type->first.first) && draw.below(6) != 0);
  const Transcript& turns = type->second;
  return turns[draw.below(1 + draw.below(turns.size()))];
}

// Makes the bytes name another member. False if they do not name the one that was drawn.
bool exchange_id(ByteVector& bytes, const HonestRun& run, Draw& draw) {
  const NodeId& named = run.ids[draw.below(run.ids.size())];
  const auto place = std::search(bytes.begin(), bytes.end(), named.begin(), named.end());
  if (place == bytes.end()) return false;
  std::ranges::copy(run.ids[draw.below(run.ids.size())], place);
  return true;
}

void change_number(ByteVector& bytes, Draw& draw) {
  const std::size_t series = draw.below(Lie::kSeries);
  bytes = varied(bytes, series, draw.next());
  bytes.resize(std::min(bytes.size(), Lie::kBytesMax));
}

void change_bytes(Lie& lie, const HonestRun& run, Draw& draw) {
  ByteVector& bytes = lie.bytes;
  if (draw.below(4) == 0 && exchange_id(bytes, run, draw)) return;
  if (draw.below(3) == 0) return change_number(bytes, draw);
  const std::size_t size = bytes.size();
  bytes.resize(Lie::kBytesMax);
  std::size_t new_size = 0;
  if (lie.topic.layer == Layer::message || lie.topic.layer == Layer::stream_message) {
    const auto mutate = lie.topic.layer == Layer::message ? mutate_message : mutate_stream_message;
    const Bytes other = draw_truth(run, draw).bytes;
    new_size = mutate(bytes, size, other, draw.next());
  } else if (&LLVMFuzzerMutate != nullptr) {
    // Most layouts have a fixed size, so the bytes may only sometimes grow.
    new_size =
        LLVMFuzzerMutate(uchar(MutableBytes(bytes)), size, size == 0 || draw.below(4) == 0 ? bytes.size() : size);
  }
  bytes.resize(new_size != 0 ? new_size : size);
  if (new_size == 0) change_number(bytes, draw);
}

void make_unprompted(Lie& lie, const HonestRun& run, Draw& draw) {
  lie.manner = Lie::Manner::unprompted;
  lie.turn = static_cast<std::uint16_t>(draw.below(1 + static_cast<std::size_t>(run.length / 10ms)));
}

void make_series(Lie& lie, Draw& draw) {
  lie.varies = true;
  lie.series = static_cast<std::uint8_t>(draw.below(Lie::kSeries));
  lie.repeats = static_cast<std::uint8_t>(4 + draw.below(20));
}

void change_lie(Lie& lie, const HonestRun& run, Draw& draw) {
  if (lie.manner == Lie::Manner::vary && draw.below(4) != 0) return make_series(lie, draw);
  switch (draw.below(16)) {
    case 0:
    case 1: lie.manner = static_cast<Lie::Manner>(draw.below(Lie::kManners)); break;
    case 2: make_unprompted(lie, run, draw); break;
    case 3: lie.turn = static_cast<std::uint16_t>(draw.below(lie.turn + 4U)); break;
    case 4: lie.further = static_cast<std::uint8_t>(changed(lie.further, draw)); break;
    case 5: lie.repeats = static_cast<std::uint8_t>(changed(lie.repeats, draw)); break;
    case 6:
    case 7:
    case 8:
      make_series(lie, draw);
      if (lie.manner == Lie::Manner::replace) lie.manner = Lie::Manner::precede;
      break;
    case 9: lie.is_unsigned = !lie.is_unsigned; [[fallthrough]];
    default: change_bytes(lie, run, draw);
  }
}

// One type can carry several layouts, which usually differ in size.
using Layout = std::pair<LieType, std::size_t>;
Layout layout_of(const Lie& said) { return {type_of(said), said.bytes.size()}; }

std::size_t count_scenes_with(const Layout& layout) {
  static const auto kScenesByLayout = [] {
    std::map<Layout, std::set<std::size_t>> out;
    for (std::size_t scene = 0; scene < scenes().size(); ++scene) {
      for (const Lie& said : honest_run_of(scene).in_order) out[layout_of(said)].insert(scene);
    }
    return out;
  }();
  return kScenesByLayout.at(layout).size();
}

// Prefers what few other scenes have. Returns the first message with that layout, or sometimes a later one.
Transcript::const_iterator draw_focus(const HonestRun& run, Draw& draw) {
  const Lie* drawn = nullptr;
  do {
    drawn = &draw_truth(run, draw);
  } while (draw.below(count_scenes_with(layout_of(*drawn))) != 0);
  const std::uint16_t turn_min = draw.below(4) == 0 ? drawn->turn : 0;
  return std::ranges::find_if(run.in_order, [&](const Lie& said) {
    return said.turn >= turn_min && layout_of(said) == layout_of(*drawn);
  });
}

// Varies the messages of one type, from this one on.
Lie variation_from(const Lie& first, Draw& draw) {
  Lie lie{.topic = first.topic, .turn = first.turn, .further = 255, .manner = Lie::Manner::vary};
  if (type_of(first).second != 0) lie.bytes = {first.bytes.front()};
  make_series(lie, draw);
  return lie;
}

// The liar is honest up to one message, the focus, because after an earlier lie the scene might never get there. Then
// it varies that type, and some of those that follow.
LiarInput fresh_input(Draw& draw) {
  LiarInput input{static_cast<std::uint8_t>(draw.below(scenes().size()))};
  const HonestRun& run = honest_run_of(input.scene);
  std::set<LieType> seen;
  for (const Lie& said : std::span(draw_focus(run, draw), run.in_order.end())) {
    if (!seen.insert(type_of(said)).second || input.lies.size() == LiarInput::kLiesMax) continue;
    if (input.lies.empty() || (!is_routine(said.topic) && draw.below(7 + count_scenes_with(layout_of(said))) < 5))
      input.lies.push_back(variation_from(said, draw));
  }
  return input;
}

}  // namespace

// The engine prefers its newest inputs, so without fresh ones it would stay in a few scenes.
std::size_t mutate_lies(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  Draw draw(seed);
  if (draw.below(2) == 0) return put_mutated(fresh_input(draw).encode(), buffer);
  LiarInput input = LiarInput::decode(buffer.first(size));
  input.scene = static_cast<std::uint8_t>(input.scene % scenes().size());
  const HonestRun& run = honest_run_of(input.scene);
  const LiarInput donor = LiarInput::decode(other);
  std::vector<Lie>& lies = input.lies;
  if (lies.size() == LiarInput::kLiesMax || (!lies.empty() && draw.below(8) == 0)) {
    lies.erase(lies.begin() + static_cast<std::ptrdiff_t>(draw.below(lies.size())));
  }
  // A new lie goes first, because the first lie for a turn applies.
  if (!donor.lies.empty()) {
    lies.insert(lies.begin(), donor.lies[draw.below(donor.lies.size())]);
    if (donor.scene != input.scene) make_unprompted(lies.front(), run, draw);
  } else if (lies.empty() || draw.below(3) == 0) {
    lies.insert(lies.begin(), draw_truth(run, draw));
    change_lie(lies.front(), run, draw);
  } else {
    change_lie(lies[draw.below(lies.size())], run, draw);
  }
  return put_mutated(input.encode(), buffer);
}

}  // namespace quorumor::fuzz
