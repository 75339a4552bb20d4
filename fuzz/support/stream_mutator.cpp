#include "wire/messages/message_samples.h"

#include "mutations.h"

namespace quorumor::fuzz {
namespace {

template <class List>
void drop_or_repeat(List& list, std::size_t most, Draw& draw) {
  if (list.empty()) return;
  const auto at = list.begin() + static_cast<std::ptrdiff_t>(draw.below(list.size()));
  if (draw.below(2) == 0) {
    list.erase(at);
  } else if (list.size() < most) {
    list.push_back(typename List::value_type(*at));
  }
}

void change_hello(Hello& hello, const StreamMessage& other, std::deque<ByteVector>& kept, Draw& draw) {
  switch (draw.below(8)) {
    case 0: hello.version_min = static_cast<std::uint8_t>(1 + draw.below(3)); break;
    case 1: hello.version_max = static_cast<std::uint8_t>(hello.version_min + draw.below(3)); break;
    case 2: hello.probe = !hello.probe; break;
    case 3: hello.wants_all = !hello.wants_all; break;
    case 4:
      if (!other.hello.credential.empty()) hello.credential = other.hello.credential;
      break;
    case 5: drop_or_repeat(hello.endorsements, hello.endorsements.capacity(), draw); break;
    case 6: hello.channels = !hello.channels; break;
    default:
      kept.push_back(to_vector(hello.credential));
      change_record(kept.back(), {}, draw);
      hello.credential = kept.back();
  }
}

void change_ring(RingView& ring, const RingView& other, std::deque<ByteVector>& kept, Draw& draw) {
  const std::size_t what = draw.below(7);
  if (what == 0) {
    ring.floor.value = changed(ring.floor.value, draw);
  } else if (what == 1) {
    ring.provisional = !ring.provisional;
  } else if (what == 2) {
    drop_or_repeat(ring.chain, ring.chain.capacity(), draw);
  } else if (what == 3 && !other.entries.empty() && ring.entries.size() < ring.entries.capacity()) {
    ring.entries.push_back(other.entries[draw.below(other.entries.size())]);
  } else if (what == 4 || ring.entries.empty()) {
    drop_or_repeat(ring.entries, ring.entries.capacity(), draw);
  } else {
    RingEntryView& entry = ring.entries[draw.below(ring.entries.size())];
    Bytes& part = what == 5 ? entry.announcement : entry.key;
    kept.push_back(to_vector(part));
    change_record(kept.back(), ring.entries.front().announcement, draw);
    part = kept.back();
  }
}

// A branch stays one that a decoder accepts: it has as many digits as its prefix may use, and its digests are there.
void change_branch(TreeView& tree, Draw& draw) {
  const TreeView::Branch any{draw.next(), static_cast<std::uint8_t>(draw.below(17)),
                             static_cast<std::uint8_t>(draw.below(3)), 0};
  if (tree.branches.empty()) tree.branches.emplace_back();
  TreeView::Branch& branch = tree.branches[draw.below(tree.branches.size())];
  branch = any;
  branch.below = std::min<std::uint8_t>(any.below, static_cast<std::uint8_t>(16 - any.digits));
  branch.members = static_cast<std::uint16_t>(branch.below == 0 ? draw.below(4) : 0);
  if (!tree.ids.empty() && draw.below(2) == 0) branch.prefix = tree.ids[draw.below(tree.ids.size())];
  const unsigned unused = 64 - 4 * branch.digits;
  branch.prefix = unused == 64 ? 0 : branch.prefix >> unused << unused;
  std::size_t digests = 0, members = 0;
  for (const TreeView::Branch& each : tree.branches) {
    digests += each.digests();
    members += each.members;
  }
  tree.digests.resize(digests);
  tree.ids.resize(members, branch.prefix);
}

void change_tree(TreeView& tree, Draw& draw) {
  const auto change_one = [&draw](std::vector<std::uint64_t>& list) {
    if (!list.empty()) list[draw.below(list.size())] = draw.below(4) == 0 ? 1 : changed(list.front(), draw);
  };
  switch (draw.below(6)) {
    case 0: return change_branch(tree, draw);
    case 1: return change_one(tree.digests);  // 0: there is none; 1: the member is gone
    case 2: return change_one(tree.ids);
    case 3: return tree.wants.push_back(tree.ids.empty() ? draw.next() : tree.ids[draw.below(tree.ids.size())]);
    case 4: return tree.events.push_back(draw.next());
    default: drop_or_repeat(draw.below(2) == 0 ? tree.wants : tree.events, TreeView::kEventsMost, draw);
  }
}

void change(StreamMessage& m, const StreamMessage& other, std::deque<ByteVector>& kept, Draw& draw) {
  if (m.kind != StreamKind::hello && draw.below(8) == 0) {  // a hello without a credential is none
    m.kind = static_cast<StreamKind>(1 + draw.below(kStreamKinds - 1));
    return;
  }
  switch (m.kind) {
    case StreamKind::hello: return change_hello(m.hello, other, kept, draw);
    case StreamKind::ring: return change_ring(m.ring, other.ring, kept, draw);
    case StreamKind::rumors: return change_rumors(m.rumors, other.rumors, limits::kStreamRumors, kept, draw);
    case StreamKind::tree: return change_tree(m.tree, draw);
    case StreamKind::belief:
      m.belief = {Generation{changed(m.belief.generation.value, draw)},
                  Incarnation{changed(m.belief.incarnation.value, draw)}, static_cast<MemberState>(draw.below(7))};
      return;
    case StreamKind::done:
    case StreamKind::over: m.kind = m.kind == StreamKind::done ? StreamKind::over : StreamKind::done;
  }
}

}  // namespace

std::size_t mutate_stream_message(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  Draw draw(seed);
  if (draw.below(8) == 0) {
    change_pointer(buffer.first(size), draw);
    return size;
  }
  const auto words = test::aligned_copy(buffer.first(size)), other_words = test::aligned_copy(other);
  StreamMessage message, second;
  if (!decode_stream_message(std::as_bytes(std::span(words)).first(size), message)) return 0;
  static_cast<void>(decode_stream_message(std::as_bytes(std::span(other_words)).first(other.size()), second));
  std::deque<ByteVector> kept;
  for (std::size_t n = 1 + draw.below(3); n > 0; --n) change(message, second, kept, draw);
  if (stream_message_size(message) > std::min(buffer.size(), limits::kStreamMessage)) return 0;
  ByteVector out;
  append_stream_message(message, out);
  const Bytes encoded = Bytes(out).subspan(4);
  std::copy(encoded.begin(), encoded.end(), buffer.begin());
  return encoded.size();
}

}  // namespace quorumor::fuzz
