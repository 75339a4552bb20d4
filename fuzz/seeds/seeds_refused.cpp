// What a liar sends on purpose and nobody finds by chance: messages that are whole, and wrong in one value. The decoder
// must refuse each for its own reason.
#include "wire/messages/message_samples.h"

#include "seeds.h"
#include "wire/message_unchecked.h"
#include "wire/visit.h"

namespace quorumor::fuzz {
namespace {

std::uint64_t word_at(const ByteVector& bytes, std::size_t n) { return load_le<std::uint64_t>(bytes.data() + 8 * n); }

// The message with its last list longer by a copy of that list's last element. Requires: the list lies at the end, and
// its elements point nowhere. (Cap'n Proto: a pointer to such a list has 1 in its lowest bits and 7 as element size;
// the list begins with a word that counts the elements.)
ByteVector with_one_more(Bytes message) {
  ByteVector out = to_vector(message);
  const std::size_t words = out.size() / 8;
  for (std::size_t at = 0; at < words; ++at) {
    const std::uint64_t pointer = word_at(out, at);
    const std::size_t tag = at + 1 + (static_cast<std::uint32_t>(pointer) >> 2);
    const std::size_t length = pointer >> 35;
    if ((pointer & 3) != 1 || (pointer >> 32 & 7) != 7 || length == 0 || tag + 1 + length != words) continue;
    const std::uint64_t count = static_cast<std::uint32_t>(word_at(out, tag)) >> 2;
    const std::size_t element = length / count;
    store_le<std::uint64_t>(out.data() + 8 * at, pointer + (std::uint64_t{element} << 35));
    store_le<std::uint64_t>(out.data() + 8 * tag, word_at(out, tag) + 4);
    const ByteVector last(out.end() - static_cast<std::ptrdiff_t>(8 * element), out.end());
    out.insert(out.end(), last.begin(), last.end());
    return out;
  }
  QUORUMOR_ASSERT(false);  // no list at the end
  return out;
}

// The message with its field of `size` bytes one byte shorter (in a pointer to bytes, the upper half is their number
// and 2 as element size). Requires: there is one, and its size is a multiple of 8: then the message stays as long as it
// was.
ByteVector with_short_field(Bytes message, std::size_t size) {
  ByteVector out = to_vector(message);
  for (std::size_t at = 0; at < out.size() / 8; ++at) {
    const std::uint64_t pointer = word_at(out, at);
    if ((pointer & 3) != 1 || pointer >> 32 != size * 8 + 2) continue;
    store_le<std::uint64_t>(out.data() + 8 * at, pointer - (std::uint64_t{8} << 32));
    return out;
  }
  QUORUMOR_ASSERT(false);  // no field of this size
  return out;
}

// The message of a kind that does not exist: only the number of its kind differs between a ping and an ack.
ByteVector of_no_kind(Message m) {
  test::DatagramBuffer ping, ack;
  m.kind = MessageKind::ping;
  ByteVector out = to_vector(encode_message(m, ping.bytes()));
  m.kind = MessageKind::ack;
  const Bytes other = encode_message(m, ack.bytes());
  const auto [differs, end] = std::mismatch(out.begin(), out.end(), other.begin());
  QUORUMOR_ASSERT(differs != out.end());
  *differs = std::byte{0x7f};
  return out;
}

void save_refused(const std::string& name, Bytes encoded) {
  const auto words = test::aligned_copy(encoded);
  Message message;
  QUORUMOR_ASSERT(!encoded.empty() && !decode_message(std::as_bytes(std::span(words)), message));
  save("message/refused_" + name, encoded);
}

void make_refused_messages(Rng& rng) {
  test::Storage storage;
  const auto save_changed = [&](const std::string& name, MessageKind kind, auto change) {
    Message m = test::random_message(kind, rng, storage);
    change(m);
    test::DatagramBuffer out;
    save_refused(name, encode_message_unchecked(m, out.bytes()));
  };
  using Kind = MessageKind;
  save_changed("epoch", Kind::ping, [](Message& m) { m.newest_epoch = {}; });
  save_changed("state", Kind::ping, [](Message& m) { m.belief.state = MemberState{7}; });
  save_changed("sealed_none", Kind::relay, [](Message& m) { m.sealed = {}; });
  save_changed("key_asked_of_none", Kind::epoch_key_request, [](Message& m) { m.epoch = {}; });
  save_changed("key_of_none", Kind::epoch_key, [](Message& m) { m.epoch = {}; });
  save_changed("key_absent", Kind::epoch_key, [](Message& m) { m.epoch_key = {}; });
  save_changed("key_short", Kind::epoch_key, [](Message& m) { m.epoch_key = m.epoch_key.first(16); });
  save_changed("answer_status", Kind::answer, [](Message& m) { m.status = AnswerStatus{9}; });
  save_changed("answer_none", Kind::answer, [](Message& m) { m.status = AnswerStatus{0}; });
  save_changed("receipt_that_speaks", Kind::answer, [&](Message& m) {
    m.is_receipt = true;
    m.answer = storage.keep(ByteVector(9));
  });
  save_changed("want_of_no_epoch", Kind::want, [](Message& m) { m.wants = {{RumorKind::announcement, {}, 0}}; });
  save_changed("want_kind", Kind::want, [](Message& m) { m.wants = {{RumorKind{0}, {}, 0}}; });
  save_changed("want_place", Kind::want, [](Message& m) { m.wants = {{RumorKind::core, {}, 1}}; });
  const Rumor core = test::random_rumor(RumorKind::core, rng, storage);
  save_changed("rumor_kind", Kind::ack, [&](Message& m) { m.rumors = {{RumorKind{0}, core.record, {}}}; });
  save_changed("rumor_size", Kind::ack, [&](Message& m) { m.rumors = {{core.kind, core.record.first(70), {}}}; });
  save_changed("rumor_payload", Kind::ack, [&](Message& m) { m.rumors = {{core.kind, core.record, core.record}}; });
  save_changed("rumor_empty", Kind::ack, [](Message& m) { m.rumors = {{RumorKind::core, {}, {}}}; });

  save_refused("too_large", ByteVector(limits::kPlain + 8));
  Message later = test::random_message(Kind::ping, rng, storage);
  save("message/unknown_kind", of_no_kind(later));
  later.kind = Kind::want;
  later.wants = {{kReservedRumor, {}, 0}};
  later.rumors = {{kReservedRumor, core.record, {}}};
  test::DatagramBuffer skipped;
  save("message/unknown_rumors", encode_message_unchecked(later, skipped.bytes()));
  for (const Kind kind : {Kind::relay, Kind::hint}) {
    test::DatagramBuffer space;
    const Bytes encoded = encode_message(test::random_message(kind, rng, storage), space.bytes());
    save_refused(kind == Kind::relay ? "relay_peer" : "hint_peer", with_short_field(encoded, sizeof(NodeId)));
  }

  Message wants = test::random_message(Kind::want, rng, storage);
  wants.wants.assign(limits::kWants, {RumorKind::core, {}, 0});
  test::DatagramBuffer out;
  const Bytes full = encode_message(wants, out.bytes());
  save("message/wants_full", full);
  save_refused("wants", with_one_more(full));
}

// A message of a stream, without the length before it.
ByteVector encoded(const StreamMessage& m) {
  ByteVector out;
  append_stream_message(m, out);
  out.erase(out.begin(), out.begin() + 4);
  return out;
}

void save_refused_stream(const std::string& name, Bytes message) {
  const auto words = test::aligned_copy(message);
  StreamMessage decoded;
  QUORUMOR_ASSERT(!decode_stream_message(std::as_bytes(std::span(words)), decoded));
  ByteVector out(1 + 4, std::byte{0xff});  // the larger cap, and large pieces
  store_le<std::uint32_t>(&out[1], static_cast<std::uint32_t>(message.size()));
  out.insert(out.end(), message.begin(), message.end());
  save("stream/refused_" + name, out);
}

// The least that a peer can send, and what else is rare.
void make_odd_streams(Rng& rng) {
  using Kind = StreamKind;
  test::Storage storage;
  // Kinds of a later release: a rumor, then a frame.
  StreamMessage later;
  later.kind = Kind::rumors;
  later.rumors = {{kReservedRumor, as_bytes("later"), {}}};
  ByteVector unknown{std::byte{0xff}};
  append_stream_message(later, unknown);
  later.is_unknown = true;
  append_stream_message(later, unknown);
  save("stream/unknown_kinds", unknown);

  StreamMessage bare;
  bare.kind = Kind::hello;
  bare.hello.credential = test::random_rumor(RumorKind::credential, rng, storage).record;
  for (const Kind kind : {Kind::hello, Kind::ring, Kind::tree, Kind::rumors}) {
    bare.kind = kind;
    ByteVector out{std::byte{0xff}};
    append_stream_message(bare, out);
    save("stream/bare_" + std::to_string(static_cast<int>(kind)), out);
  }

  StreamMessage leaf;  // a branch with all its digits
  leaf.kind = Kind::tree;
  leaf.tree.branches = {{0x1234, 16, 0, 1}};
  leaf.tree.digests = leaf.tree.ids = {1};
  ByteVector framed{std::byte{0xff}};
  append_stream_message(leaf, framed);
  save("stream/tree_leaf", framed);
  ByteVector long_frame(1 + 4 + 5 * 1024);  // longer than any sealed one, and of whole units
  long_frame[0] = std::byte{0xff};
  store_le<std::uint32_t>(&long_frame[1], 5 * 1024);
  save("stream/long_frame", long_frame);

  ByteVector echo(1 + kEchoLeast);
  encode_echo({}, MutableBytes(echo).subspan(1));
  save("stream/echo_request", echo);
  encode_echo({{}, Endpoint::v4(192, 0, 2, 1, 1)}, MutableBytes(echo).subspan(1));
  save("stream/echo_reply", echo);
  ByteVector ticket;
  append_visit_ticket({{}, Features{1}, Endpoint::v6({std::byte{0xfd}}, 1)}, ticket);
  save("stream/visit_ticket", Bytes(ticket).subspan(3));  // the length's last byte is the target's first
}

void make_refused_streams(Rng& rng) {
  test::Storage storage;
  const auto save_changed = [&](const std::string& name, StreamKind kind, auto change) {
    StreamMessage m = test::random_stream_message(kind, rng, storage);
    change(m);
    save_refused_stream(name, encoded(m));
  };
  using Kind = StreamKind;
  const Bytes announcement = test::random_rumor(RumorKind::announcement, rng, storage).record;
  const Bytes credential = test::random_rumor(RumorKind::credential, rng, storage).record;
  const Bytes key = storage.keep(ByteVector(32, std::byte{7}));
  save_changed("version", Kind::hello, [](StreamMessage& m) { m.hello.version_min = 0; });
  save_changed("versions", Kind::hello, [](StreamMessage& m) { m.hello.version_max = 0; });
  save_changed("credential", Kind::hello, [](StreamMessage& m) { m.hello.credential = {}; });
  save_changed("endorsement", Kind::hello, [&](StreamMessage& m) {
    m.hello.endorsements = {storage.keep(ByteVector(kEndorsementRecord + 1))};  // padded to as many words
  });
  save_changed("announcement", Kind::ring, [&](StreamMessage& m) { m.ring.entries = {{{}, credential, key}}; });
  save_changed("signer", Kind::ring, [&](StreamMessage& m) { m.ring.entries = {{announcement, {}, key}}; });
  save_changed("key", Kind::ring, [&](StreamMessage& m) {
    m.ring.entries = {{announcement, credential, key.first(31)}};
  });
  save_changed("chain", Kind::ring, [](StreamMessage& m) { m.ring.chain = {Bytes{}}; });
  save_changed("belief", Kind::belief, [](StreamMessage& m) { m.belief.state = MemberState{7}; });
  save_changed("rumor", Kind::rumors, [&](StreamMessage& m) { m.rumors = {{RumorKind::core, key, {}}}; });
  save_changed("events", Kind::tree, [](StreamMessage& m) { m.tree.events.resize(TreeView::kEventsMost + 1); });
  const auto with_branch = [](TreeView::Branch branch, std::size_t digests, std::size_t ids) {
    return [=](StreamMessage& m) {
      m.tree.clear();
      m.tree.branches = {branch};
      m.tree.digests.resize(digests);
      m.tree.ids.resize(ids);
    };
  };
  save_changed("branch_below", Kind::tree, with_branch({0, 0, 3, 0}, 0, 0));
  save_changed("branch_deep", Kind::tree, with_branch({0, 16, 1, 0}, 16, 0));
  save_changed("branch_both", Kind::tree, with_branch({0, 1, 1, 1}, 16, 1));
  save_changed("branch_prefix", Kind::tree, with_branch({1, 1, 0, 0}, 0, 0));
  save_changed("branch_digests", Kind::tree, with_branch({0, 1, 1, 0}, 1, 0));
  save_changed("branch_ids", Kind::tree, with_branch({0, 1, 0, 2}, 2, 1));

  StreamMessage hello = test::random_stream_message(Kind::hello, rng, storage);
  hello.hello.credential = credential;
  save_refused_stream("proof", with_short_field(encoded(hello), sizeof(Signature)));
  StreamMessage tree = test::random_stream_message(Kind::tree, rng, storage);
  tree.tree.clear();
  tree.tree.branches.resize(limits::kStreamBranches);
  save_refused_stream("branches", with_one_more(encoded(tree)));
}

}  // namespace

void make_refused_seeds() {
  auto rng = test::test_rng("seeds that are refused");
  make_refused_messages(rng);
  make_refused_streams(rng);
  make_odd_streams(rng);
}

}  // namespace quorumor::fuzz
