// Random valid messages for datagrams and streams, and comparison field by field (see record_samples.h).
#pragma once

#include <algorithm>
#include <deque>

#include "record_samples.h"
#include "wire/message.h"
#include "wire/stream.h"

namespace quorumor::test {

// Keeps the bytes that a message's views point to.
struct Storage {
  std::deque<ByteVector> items;
  Bytes keep(ByteVector bytes) { return items.emplace_back(std::move(bytes)); }
};

// A buffer for one plaintext, aligned as the decoder wants it.
template <std::size_t N>
struct Aligned {
  std::array<std::uint64_t, (N + 7) / 8> words{};
  MutableBytes bytes() noexcept { return std::as_writable_bytes(std::span(words)); }
};
using DatagramBuffer = Aligned<limits::kDatagram>;

inline std::vector<std::uint64_t> aligned_copy(Bytes bytes) {
  std::vector<std::uint64_t> out((bytes.size() + 7) / 8);
  if (!bytes.empty()) std::memcpy(out.data(), bytes.data(), bytes.size());
  return out;
}

inline Rumor random_rumor(RumorKind kind, Rng& rng, Storage& storage) {
  Rumor rumor;
  rumor.kind = kind;
  const ByteVector content = random_content(kind, rng);
  rumor.record = storage.keep(is_signed(kind) ? with_signature(content, rng) : content);
  if (kind == RumorKind::event) {
    rumor.payload = storage.keep(random_bytes(rng, below(rng, limits::kEventPayload + 1)));
  }
  return rumor;
}

inline RumorKind random_kind(Rng& rng) { return static_cast<RumorKind>(between(rng, 1, kRumorKinds)); }

// Without rumors.
inline Message random_message(MessageKind kind, Rng& rng, Storage& storage) {
  Message m;
  m.kind = kind;
  m.newest_epoch = Epoch{1 + rng.below(1'000'000)};
  m.newest_commitment = rng.next_u64();
  m.digest = rng.next_u64();
  m.sequence = Sequence{rng.next_u64()};
  m.belief = {Generation{rng.next_u64()}, Incarnation{rng.next_u64()}, static_cast<MemberState>(rng.below(7))};
  m.next_event = static_cast<std::uint32_t>(rng.next_u64());
  if (kind == MessageKind::relay || kind == MessageKind::relayed || kind == MessageKind::hint) {
    m.peer = random_array<16>(rng);
  }
  if (kind == MessageKind::relay || kind == MessageKind::relayed) {
    m.sealed = storage.keep(random_bytes(rng, between(rng, limits::kShortOverhead + 1, 1000)));
  }
  if (kind == MessageKind::hint) {
    m.generation = Generation{rng.next_u64()};
    m.incarnation = Incarnation{rng.next_u64()};
  }
  if (kind == MessageKind::want) {
    for (std::size_t n = below(rng, limits::kWants + 1); n > 0; --n) {
      const RumorKind wanted = random_kind(rng);
      const bool placed = wanted == RumorKind::announcement || wanted == RumorKind::event;
      m.wants.push_back({wanted, random_array<16>(rng), placed ? 1 + rng.below(1000) : 0});
    }
  }
  if (kind == MessageKind::epoch_key_request || kind == MessageKind::epoch_key) {
    m.epoch = Epoch{1 + rng.below(1'000'000)};
  }
  if (kind == MessageKind::answer) {
    m.status = static_cast<AnswerStatus>(between(rng, 1, 4));
    m.is_receipt = rng.below(2) == 1;
    const bool may_speak = !m.is_receipt && m.status >= AnswerStatus::answered;
    if (may_speak) m.answer = storage.keep(random_bytes(rng, below(rng, limits::kAnswer + 1)));
    m.is_truncated = m.answer.size() % 2 == 1;
  }
  if (kind == MessageKind::epoch_key) m.epoch_key = storage.keep(random_bytes(rng, 32));
  return m;
}

inline std::size_t size_with_rumors(const Message& m) {
  std::size_t size = message_size(m) + (m.rumors.empty() ? 0 : kRumorListOverhead);
  for (const Rumor& rumor : m.rumors) size += rumor_size(rumor);
  return size;
}

// Adds rumors until one does not fit a datagram any more.
inline void fill_with_rumors(Message& m, Rng& rng, Storage& storage) {
  while (m.rumors.size() < m.rumors.capacity()) {
    m.rumors.push_back(random_rumor(random_kind(rng), rng, storage));
    if (size_with_rumors(m) <= limits::kPlain) continue;
    m.rumors.pop_back();
    return;
  }
}

inline TreeView random_tree(Rng& rng) {
  TreeView out;
  for (std::size_t n = below(rng, 12); n > 0; --n) {
    TreeView::Branch branch;
    branch.digits = static_cast<std::uint8_t>(rng.below(15));
    branch.below = static_cast<std::uint8_t>(rng.below(3));
    if (branch.digits > 0) branch.prefix = rng.next_u64() & ~std::uint64_t{0} << (64 - 4 * branch.digits);
    if (branch.below == 0) branch.members = static_cast<std::uint16_t>(rng.below(17));
    for (std::size_t i = 0; i < branch.digests(); ++i) out.digests.push_back(rng.next_u64());
    for (std::size_t i = 0; i < branch.members; ++i) out.ids.push_back(rng.next_u64());
    out.branches.push_back(branch);
  }
  for (std::size_t n = below(rng, 20); n > 0; --n) out.wants.push_back(rng.next_u64());
  for (std::size_t n = below(rng, 20); n > 0; --n) out.events.push_back(rng.next_u64());
  return out;
}

inline StreamMessage random_stream_message(StreamKind kind, Rng& rng, Storage& storage) {
  const auto credential = [&] { return random_rumor(RumorKind::credential, rng, storage).record; };
  StreamMessage m;
  m.kind = kind;
  if (kind == StreamKind::hello) {
    m.hello.version_max = static_cast<std::uint8_t>(between(rng, 1, 255));
    m.hello.version_min = static_cast<std::uint8_t>(between(rng, 1, m.hello.version_max));
    m.hello.credential = credential();
    m.hello.proof = random_array<64>(rng);
    m.hello.wants_all = rng.below(2) == 1;
    for (std::size_t n = below(rng, kEndorsedMax + 1); n > 0; --n) {
      m.hello.endorsements.push_back(random_rumor(RumorKind::endorsement, rng, storage).record);
    }
  }
  if (kind == StreamKind::ring) {
    m.ring.floor = Epoch{rng.next_u64()};
    for (std::size_t n = below(rng, 5); n > 0; --n) {
      const Bytes announcement = random_rumor(RumorKind::announcement, rng, storage).record;
      const Bytes key = storage.keep(random_bytes(rng, rng.below(2) * 32));
      m.ring.entries.push_back({announcement, credential(), key});
    }
    for (std::size_t n = below(rng, 17); n > 0; --n) {
      const Bytes announcement = random_rumor(RumorKind::announcement, rng, storage).record;
      m.ring.chain.push_back(announcement.first(announcement.size() - limits::kSignature));
    }
  }
  if (kind == StreamKind::tree) m.tree = random_tree(rng);
  if (kind == StreamKind::belief) {
    m.belief = {Generation{rng.next_u64()}, Incarnation{rng.next_u64()}, static_cast<MemberState>(rng.below(7))};
  }
  if (kind == StreamKind::rumors) {
    for (std::size_t n = below(rng, 30); n > 0; --n) {
      m.rumors.push_back(random_rumor(random_kind(rng), rng, storage));
    }
  }
  return m;
}

// --- comparison, field by field --------------------------------------------------------------------------------

inline bool same(const Rumor& a, const Rumor& b) {
  return a.kind == b.kind && equal(a.record, b.record) && equal(a.payload, b.payload);
}

template <class Range>
bool same_rumors(const Range& a, const Range& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const Rumor& x, const Rumor& y) { return same(x, y); });
}

inline bool same(const Message& a, const Message& b) {
  const auto same_want = [](const WantItem& x, const WantItem& y) {
    return x.kind == y.kind && x.id == y.id && x.coordinate == y.coordinate;
  };
  return a.kind == b.kind && a.newest_epoch == b.newest_epoch && a.newest_commitment == b.newest_commitment &&
         a.digest == b.digest && a.sequence == b.sequence && a.belief.generation == b.belief.generation &&
         a.belief.incarnation == b.belief.incarnation && a.belief.state == b.belief.state &&
         a.next_event == b.next_event && same_rumors(a.rumors, b.rumors) && a.peer == b.peer &&
         equal(a.sealed, b.sealed) && a.generation == b.generation && a.incarnation == b.incarnation &&
         std::equal(a.wants.begin(), a.wants.end(), b.wants.begin(), b.wants.end(), same_want) && a.epoch == b.epoch &&
         equal(a.epoch_key, b.epoch_key) && a.status == b.status && a.is_receipt == b.is_receipt &&
         equal(a.answer, b.answer) && equal(a.manifest, b.manifest) && a.is_truncated == b.is_truncated &&
         equal(a.payload, b.payload) && a.event_summary == b.event_summary && equal(a.notes.bytes(), b.notes.bytes());
}

inline bool same(const Introduction& a, const Introduction& b) {
  return a.reply == b.reply && equal(a.credential, b.credential) && equal(a.core, b.core);
}

inline bool same(const TreeView& a, const TreeView& b) {
  const auto same_branch = [](const TreeView::Branch& x, const TreeView::Branch& y) {
    return x.prefix == y.prefix && x.digits == y.digits && x.below == y.below && x.members == y.members;
  };
  return std::equal(a.branches.begin(), a.branches.end(), b.branches.begin(), b.branches.end(), same_branch) &&
         a.digests == b.digests && a.ids == b.ids && a.wants == b.wants && a.events == b.events;
}

inline bool same(const StreamMessage& a, const StreamMessage& b) {
  const auto same_entry = [](const RingEntryView& x, const RingEntryView& y) {
    return equal(x.announcement, y.announcement) && equal(x.signer, y.signer) && equal(x.key, y.key);
  };
  return a.kind == b.kind && a.hello.version_min == b.hello.version_min && a.hello.version_max == b.hello.version_max &&
         equal(a.hello.credential, b.hello.credential) && a.hello.proof == b.hello.proof &&
         std::equal(a.hello.endorsements.begin(), a.hello.endorsements.end(), b.hello.endorsements.begin(),
                    b.hello.endorsements.end(), [](Bytes x, Bytes y) { return equal(x, y); }) &&
         a.ring.floor == b.ring.floor && a.belief.generation == b.belief.generation &&
         a.belief.incarnation == b.belief.incarnation && a.belief.state == b.belief.state &&
         std::equal(a.ring.entries.begin(), a.ring.entries.end(), b.ring.entries.begin(), b.ring.entries.end(),
                    same_entry) &&
         std::equal(a.ring.chain.begin(), a.ring.chain.end(), b.ring.chain.begin(), b.ring.chain.end(),
                    [](Bytes x, Bytes y) { return equal(x, y); }) &&
         a.hello.wants_all == b.hello.wants_all && a.hello.channels == b.hello.channels &&
         a.hello.visit == b.hello.visit && a.hello.probe == b.hello.probe && a.hello.features == b.hello.features &&
         a.hello.watch == b.hello.watch && a.hello.continues == b.hello.continues && a.hello.calls == b.hello.calls &&
         a.hello.for_calls == b.hello.for_calls && a.ring.provisional == b.ring.provisional && same(a.tree, b.tree) &&
         same_rumors(a.rumors, b.rumors);
}

}  // namespace quorumor::test
