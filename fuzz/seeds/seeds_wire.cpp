#include "wire/messages/message_samples.h"

#include "envelope_keys.h"
#include "record_choice.h"
#include "seeds.h"
#include "wire/channel_frame.h"

namespace quorumor::fuzz {
namespace {

constexpr const char* kMessages[] = {"ping",      "ack",   "nack", "relay",
                                     "relayed",   "hint",  "want", "epoch_key_request",
                                     "epoch_key", "answer"};
static_assert(std::size(kMessages) == kMessageKinds);

void save_message(const std::string& name, const Message& message) {
  test::DatagramBuffer out;
  const Bytes plain = encode_message(message, out.bytes());
  save("message/" + name, plain);
  save("decode/message_" + name, plain);
}

void make_messages(Rng& rng) {
  test::Storage storage;
  for (std::size_t kind = 0; kind < kMessageKinds; ++kind) {
    Message m = test::random_message(static_cast<MessageKind>(kind), rng, storage);
    save_message(kMessages[kind], m);
    test::fill_with_rumors(m, rng, storage);
    save_message(std::string(kMessages[kind]) + "_rumors", m);
  }
  for (std::size_t kind = 1; kind <= kRumorKinds; ++kind) {
    Message m = test::random_message(MessageKind::ping, rng, storage);
    m.rumors.push_back(test::random_rumor(static_cast<RumorKind>(kind), rng, storage));
    save_message("rumor_" + std::to_string(kind), m);
  }
  Message of_service;
  of_service.kind = MessageKind{kFirstServiceKind};
  of_service.newest_epoch = Epoch{1};
  of_service.payload = as_bytes("payload");
  const ByteVector record(limits::kSignature + 1);
  of_service.rumors.push_back({RumorKind{kFirstServiceKind}, record, {}});
  save_message("service", of_service);
  for (const bool reply : {false, true}) {
    test::DatagramBuffer out;
    const Introduction introduction{reply, test::random_rumor(RumorKind::credential, rng, storage).record,
                                    test::random_rumor(RumorKind::core, rng, storage).record};
    const Bytes plain = encode_introduction(introduction, out.bytes());
    save(reply ? "introduction/reply" : "introduction/first", plain);
    if (reply) save("decode/introduction", plain);
  }
  test::DatagramBuffer out;
  const Bytes ping = encode_message(test::random_message(MessageKind::ping, rng, storage), out.bytes());
  save("message/half_a_ping", ping.first(40));
  save("message/odd_size", ping.first(79));
  save("introduction/half_a_ping", ping.first(40));
  save("introduction/empty", ByteVector(8));
  save("introduction/too_large", ByteVector(limits::kDatagram));
}

void make_streams(Rng& rng) {
  test::Storage storage;
  ByteVector all{std::byte{0xff}};
  for (std::size_t i = 0; i < 2 * kStreamKinds; ++i) {
    const auto kind = static_cast<StreamKind>(i % kStreamKinds);
    const bool large = kind == StreamKind::rumors || kind == StreamKind::tree;  // an odd first byte: the larger cap
    ByteVector one{static_cast<std::byte>(i * 16 + (large ? 1 : 0))};
    const auto message = test::random_stream_message(kind, rng, storage);
    append_stream_message(message, one);
    save("stream/message_" + std::to_string(i), one);
    if (one.size() <= 4096) save("decode/stream_" + std::to_string(i), Bytes(one).subspan(1));  // the engine's max_len
    if (i < kStreamKinds) append_stream_message(message, all);
  }
  append_refusal(Refusal::revoked, all);
  save("stream/several", all);
  for (const unsigned reason : {1U, 9U, 0U, 200U}) {
    ByteVector refusal{std::byte{3}};
    append_refusal(static_cast<Refusal>(reason), refusal);
    save("stream/refusal_" + std::to_string(reason), refusal);
  }
  for (const std::uint32_t length : {0U, 2U, 4096U, 4104U, 65536U, 0xffffffffU}) {
    ByteVector head(1 + 4 + 16);
    store_le<std::uint32_t>(&head[1], length);
    save("stream/length_" + std::to_string(length), head);
  }
}

void make_channel_frames() {
  const auto framed = [](const ChannelFrame& frame) {
    ByteVector out{std::byte{0xff}};
    append_channel_frame(frame, out);
    return out;
  };
  ByteVector message = framed({ChannelFrame::Type::message, 1, as_bytes("a message")});
  save("stream/channel_message", message);
  save("stream/channel_credit", framed({ChannelFrame::Type::credit, 1, {}, 65'536}));
  save("stream/channel_want_window", framed({ChannelFrame::Type::want_window, kLargeRequestChannel}));
  save("stream/channel_widen", framed({ChannelFrame::Type::widen, kLargeRequestChannel, {}, 65'536}));
  save("stream/channel_narrow", framed({ChannelFrame::Type::narrow, kLargeRequestChannel, {}, 65'536}));
  save("stream/channel_too_short", Bytes(message).first(1 + kChannelLengthSize));
  constexpr std::size_t kValueAt = 1 + kChannelLengthSize + 4;
  store_le<std::uint32_t>(&message[kValueAt], 17);
  save("stream/channel_wrong_size", message);
  store_le<std::uint32_t>(&message[kValueAt], kChannelMessageMax + 1);
  save("stream/channel_too_large", message);
}

// Frames that the target's receiver can open; and inputs that choose each change of a frame.
void make_envelopes(Rng& rng) {
  const ClusterId cluster = fixed("cluster");
  const Keyring ring = make_ring(cluster);
  const NodeId receiver = id_of("receiver");
  const auto receivers_key = SessionKey::from_bytes(fixed("receiver")).public_key();
  for (const Keyring::Entry& epoch : ring.entries()) {
    const std::string suffix = "_epoch" + std::to_string(epoch.epoch().value);
    ByteArray<limits::kDatagram> space;
    const Bytes introduction = seal_long(space, test::random_bytes(rng, 30), Nonce192{}, receiver, epoch.secrets);
    if (suffix == "_epoch1") save("envelope/raw_long", introduction);
    for (std::size_t s = 0; s < std::size(kSenders); ++s) {
      Links sender(cluster, id_of(kSenders[s]), SessionKey::from_bytes(fixed(kSenders[s])));
      const Links::Handle link = sender.put(receiver, receivers_key);
      ByteArray<limits::kDatagram> frame_space;
      const Bytes frame = sender.seal(link, epoch, test::random_bytes(rng, 20 + s), frame_space);
      save("envelope/raw_short_sender" + std::to_string(s) + suffix, frame);
      ByteVector both = to_vector(introduction);
      both.insert(both.end(), frame.begin(), frame.end());
      if (s != 0) continue;
      save("envelope/raw_long_and_short" + suffix, both);
      save("decode/datagram" + suffix, both);
    }
  }
  for (unsigned flags = 0; flags < 30; flags += 4) {  // sender, epoch and change
    ByteVector sealed = test::random_bytes(rng, 4 + flags * 3);
    sealed[0] = static_cast<std::byte>(flags);
    save("envelope/sealed_" + std::to_string(flags), sealed);
  }
  save("envelope/raw_too_long", ByteVector(limits::kDatagram + 1, kShortType));
  save("envelope/empty", Bytes{});
}

void make_records(Rng& rng) {
  for (std::size_t kind = 0; kind < kRumorKinds; ++kind) {
    for (const char* which : {"_a", "_b"}) {
      save_chosen("records/kind_" + std::to_string(kind + 1) + which, choice_of(static_cast<RumorKind>(kind + 1)),
                  test::random_content(static_cast<RumorKind>(kind + 1), rng));
    }
  }
}

void make_lives(Rng& rng) {
  for (int n = 0; n < 12; ++n) {
    const ByteVector steps = test::random_bytes(rng, 128);
    for (const char* target : {"links", "ring"}) save(target + ("/life_" + std::to_string(n)), steps);
  }
}

void make_models() {
  auto rng = test::test_rng("seeds of models");
  for (std::size_t model = 0; model < 9; ++model) {
    for (const std::size_t size : {60U, 900U}) {
      save_chosen("models/model_" + std::to_string(model) + "_" + std::to_string(size), model,
                  test::random_bytes(rng, size));
    }
  }
}

}  // namespace

void make_wire_seeds() {
  auto rng = test::test_rng("seeds");
  make_messages(rng);
  make_streams(rng);
  make_channel_frames();
  make_envelopes(rng);
  make_records(rng);
  make_models();
  make_lives(rng);
}

}  // namespace quorumor::fuzz
