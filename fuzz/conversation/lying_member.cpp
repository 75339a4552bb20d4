#include "fuzz/conversation/lying_member.h"

#include "framing.h"
#include "fuzz/conversation/signer.h"
#include "fuzz/conversation/variations.h"
#include "services/calls/calls.h"
#include "sim/cast/inspect.h"
#include "sim/cast/own_frames.h"

#include <algorithm>

namespace quorumor::fuzz {
namespace {

// Empty if a receiver would refuse the message.
ByteVector plaintext_of(const Message& message) {
  alignas(8) ByteArray<limits::kDatagram> buffer{};
  return to_vector(encode_message(message, buffer));
}

bool has_valid_sizes(const Rumor& rumor) {
  Message carrier;
  carrier.kind = MessageKind::want;
  carrier.newest_epoch = Epoch{1};
  carrier.rumors.push_back(rumor);
  return !plaintext_of(carrier).empty();
}

// False if the lie makes no valid message by itself.
bool make_message(const Lie& lie, Message& message) {
  message.kind = MessageKind::want;
  message.newest_epoch = Epoch{1};
  if (lie.topic.layer == Layer::record) {
    message.rumors.push_back({RumorKind{lie.topic.kind}, lie.bytes, {}});
  } else if (lie.topic.layer == Layer::service_payload && is_service_kind(MessageKind{lie.topic.kind})) {
    message.kind = MessageKind{lie.topic.kind};
    message.payload = lie.bytes;
  } else if (!decode_message(lie.bytes, message)) {
    return false;
  }
  return !plaintext_of(message).empty();
}

std::uint64_t variation_of(const Lie& lie, std::size_t repeat) {
  return 1 + repeat + (std::uint64_t{lie.repeats} << 8) + (std::uint64_t{lie.turn} << 16);
}

// A malformed message of a call closes its connection, so the rest of the run would test nothing.
ByteVector copy_with_change(Topic topic, Bytes truth, std::size_t series, std::uint64_t seed) {
  constexpr std::uint64_t kTriesMax = 8;
  const bool is_call = topic.layer == Layer::channel_message && Calls::kDeclaration.has_channel(topic.kind);
  for (std::uint64_t tries = 1;; ++tries) {
    ByteVector copy = varied(truth, series, seed * kTriesMax + tries);
    if (!is_call || decode_call_message(copy) || tries == kTriesMax) return copy;
  }
}

void send_lie(CoreAccess::Impl& liar, Member& to, const Lie& lie) {
  LieSigner signer(liar.state);
  if (lie.topic.layer == Layer::channel_message) {
    const ChannelId channel = lie.topic.kind;
    liar.channels.send(to, channel,
                       lie.is_unsigned ? Bytes(lie.bytes) : signer.signed_channel_message(channel, lie.bytes));
  } else if (lie.topic.layer == Layer::path_message) {
    const auto decoded = path::decode(lie.bytes);
    const auto address = path_to(liar.state, to);
    if (decoded && address) liar.sender.send(to, decoded.value(), *address);
  } else if (Message message; make_message(lie, message)) {
    if (!lie.is_unsigned) signer.sign(message);
    Sender::Options options = Sender::bare();
    options.is_paced = false;
    liar.sender.send(to, message, options);
  }
}

}  // namespace

LyingMember::LyingMember(sim::World& world, std::span<const Lie> lies, Transcript* transcript)
    : world_(world), lies_(lies), transcript_(transcript) {
  world.add_meddler(kLiar, [this](NodeCore& core, std::span<const Output> outputs) { return rewrite(core, outputs); });
  for (const Lie& lie : lies) {
    if (lie.manner != Lie::Manner::unprompted) continue;
    world.call_at(world.now() + lie.turn * 10ms, [this, &lie] { send_unprompted(lie); });
  }
}

void LyingMember::send_unprompted(const Lie& lie) {
  if (!world_.is_running(kLiar)) return;
  const NodeId receiver = world_.id(kLiarsPeer + lie.further % (world_.size() - 1));
  for (std::size_t left = 1 + take_repeats(lie); left > 0; --left) {
    Lie version = lie;
    if (lie.varies && left > 1) version.bytes = varied(lie.bytes, lie.series, variation_of(lie, left));
    sim::with_core(world_, kLiar, [&](CoreAccess::Impl& liar) {
      if (Member* const to = liar.state.table.find(receiver)) send_lie(liar, *to, version);
    });
  }
}

std::span<const Output> LyingMember::rewrite(NodeCore& core, std::span<const Output> outputs) {
  outputs_.clear();
  buffers_.clear();
  for (const Output& output : outputs) {
    if (const auto* const transmit = std::get_if<Transmit>(&output)) {
      rewrite_datagram(CoreAccess::impl(core).state, *transmit);
    } else if (auto* const request = std::get_if<StreamRequest>(&outputs_.emplace_back(output))) {
      request->bytes = rewrite_stream(request->id, request->bytes);
    }
  }
  return outputs_;
}

void LyingMember::rewrite_datagram(NodeParts& liar, const Transmit& transmit) {
  const sim::World::Index receiver = world_.destination(kLiar, transmit.to);
  sim::OwnFrame frame;
  const Bytes truth = frame.unseal(world_, kLiar, receiver, transmit.datagram);
  const std::vector<Bytes> versions = versions_of(truth, [&] {
    return path::is_message(truth) ? edit(Topic::of(Layer::path_message, truth[1]), truth) : edit_message(truth);
  });
  const auto sealed = sim::short_frame_of(liar, transmit.datagram);
  if (applied_ == nullptr || !sealed) return outputs_.push_back(transmit);

  const Bytes introduction = transmit.datagram.first(transmit.datagram.size() - sealed->bytes.size());
  const Links::Handle link = liar.links.find(world_.id(receiver));
  for (const Bytes plain : versions) {
    if (plain.empty() || introduction.size() + plain.size() > limits::kPlain) continue;
    const MutableBytes datagram = buffers_.emplace_back(limits::kDatagram);
    std::ranges::copy(introduction, datagram.begin());
    const Bytes rest =
        liar.links.seal(link, *sealed->under, plain, datagram.subspan(introduction.size()), !introduction.empty());
    if (!rest.empty()) outputs_.emplace_back(Transmit{transmit.to, datagram.first(introduction.size() + rest.size())});
  }
}

// A core sends only whole frames.
Bytes LyingMember::rewrite_stream(StreamId stream, Bytes bytes) {
  ByteVector& out = buffers_.emplace_back();
  while (!bytes.empty()) {
    const Bytes truth = bytes.first(kChannelLengthSize + load_le<std::uint32_t>(bytes.data()));
    bytes = bytes.subspan(truth.size());
    const Bytes aligned = keep(truth.subspan(kChannelLengthSize));
    const auto falsify = [&] { return keep(edit_frame(stream, aligned)); };
    for (const Bytes frame : versions_of(truth, falsify)) out.insert(out.end(), frame.begin(), frame.end());
  }
  return out;
}

std::vector<Bytes> LyingMember::versions_of(Bytes truth, FunctionRef<Bytes()> falsify) {
  applied_ = nullptr;
  topics_.clear();
  variation_ = 0;
  std::vector<Bytes> out{falsify()};
  if (applied_ == nullptr) return {truth};
  const Lie& lie = *applied_;
  if (lie.manner == Lie::Manner::withhold) return {};
  out.resize(1 + take_repeats(lie), Bytes(out.front()));
  // The varied ones go first, because a receiver often takes only the first valid message.
  for (std::size_t i = 0; (lie.varies || lie.manner == Lie::Manner::vary) && i + 1 < out.size(); ++i) {
    for (const Topic topic : std::exchange(topics_, {})) --turns_[topic];
    variation_ = variation_of(lie, i);
    out[i] = falsify();
  }
  if (lie.manner == Lie::Manner::precede) out.push_back(truth);
  if (lie.manner == Lie::Manner::follow) out.insert(out.begin(), truth);
  return out;
}

std::size_t LyingMember::take_repeats(const Lie& lie) {
  const std::size_t repeats = std::min<std::size_t>(lie.repeats, repeats_left_);
  repeats_left_ -= repeats;
  return repeats;
}

Bytes LyingMember::edit(Topic topic, Bytes truth) {
  const std::uint16_t turn = turns_[topic]++;
  topics_.push_back(topic);
  if (transcript_ != nullptr) {
    constexpr std::size_t kStartOfLarge = 256;
    const bool is_large = truth.size() > Lie::kBytesMax;
    transcript_->push_back({.topic = topic,
                            .turn = turn,
                            .manner = is_large ? Lie::Manner::overwrite : Lie::Manner::replace,
                            .bytes = to_vector(is_large ? truth.first(kStartOfLarge) : truth)});
  }
  const auto found = std::ranges::find_if(lies_, [&](const Lie& lie) {
    if (lie.manner == Lie::Manner::vary && !as_text(truth).starts_with(as_text(lie.bytes))) return false;
    return lie.topic == topic && lie.manner != Lie::Manner::unprompted && turn >= lie.turn &&
           turn - lie.turn <= lie.further;
  });
  if (found == lies_.end()) return truth;
  applied_ = &*found;
  if (found->manner == Lie::Manner::vary) {
    if (variation_ == 0) return truth;
    return keep(copy_with_change(topic, truth, std::size_t{found->series} + turn, variation_));
  }
  const bool is_varied = found->varies && variation_ != 0;
  ByteVector& changed =
      buffers_.emplace_back(is_varied ? varied(found->bytes, found->series, variation_) : found->bytes);
  if (found->manner == Lie::Manner::overwrite && changed.size() < truth.size()) {
    const Bytes rest = truth.subspan(changed.size());
    changed.insert(changed.end(), rest.begin(), rest.end());
  }
  return changed;
}

Bytes LyingMember::edit_message(Bytes plain) {
  Message message;
  if (!decode_message(plain, message)) return plain;
  plain = edit(Topic::of(Layer::message, message.kind), plain);
  if (applied_ != nullptr && !decode_message(plain, message)) return plain;
  if (is_service_kind(message.kind))
    message.payload = edit(Topic::of(Layer::service_payload, message.kind), message.payload);
  if (const Notes notes = message.notes; !notes.empty()) {
    message.notes.assign(edit(Topic::of(Layer::notes, message.kind), notes.bytes()));
  }
  edit_rumors({message.rumors.data(), message.rumors.size()});
  if (applied_ == nullptr) return plain;
  LieSigner signer(sim::state_of(world_, kLiar));
  if (should_sign()) signer.sign(message);
  return keep(plaintext_of(message));
}

// The targets `message` and `stream` try rumors of invalid sizes.
void LyingMember::edit_rumors(std::span<Rumor> rumors) {
  for (Rumor& rumor : rumors) {
    Rumor changed{rumor.kind, edit(Topic::of(Layer::record, rumor.kind), rumor.record), {}};
    if (!rumor.payload.empty()) changed.payload = edit(Topic::of(Layer::rumor_payload, rumor.kind), rumor.payload);
    if (applied_ != nullptr && has_valid_sizes(changed)) rumor = changed;
  }
}

ByteVector LyingMember::edit_frame(StreamId stream, Bytes frame) {
  StreamMessage message;
  const bool is_server = (stream & kInboundStream) != 0;
  for (auto exporter = exporters_.rbegin(); frame.size() % kFirstFrameUnit == 0 && exporter != exporters_.rend();
       ++exporter) {
    std::vector<std::uint64_t> storage;
    const auto plain = open_first_frame(frame, world_.cluster(), is_server, *exporter, storage);
    if (!plain || !decode_stream_message(*plain, message)) continue;
    has_channels_[stream] = message.hello.channels;
    if (!edit_stream_message(*plain, message)) return {};
    return sealed_first_frame(message, world_.cluster(), is_server, *exporter);
  }
  if (has_channels_[stream]) return edit_channel_frame(frame);
  if (!decode_stream_message(frame, message)) return with_length(edit({Layer::other_frame}, frame));
  ByteVector out;
  if (edit_stream_message(frame, message) && stream_message_size(message) <= limits::kStreamMessage) {
    append_stream_message(message, out);
  }
  return out;
}

ByteVector LyingMember::edit_channel_frame(Bytes frame) {
  auto decoded = decode_channel_frame(frame);
  if (!decoded || decoded.value().type != ChannelFrame::Type::message)
    return with_length(edit({Layer::other_frame}, frame));
  ChannelFrame& changed = decoded.value();
  changed.message = edit({Layer::channel_message, changed.channel}, changed.message);
  LieSigner signer(sim::state_of(world_, kLiar));
  if (should_sign()) changed.message = signer.signed_channel_message(changed.channel, changed.message);
  changed.message = changed.message.first(std::min(changed.message.size(), kChannelMessageMax));
  ByteVector out;
  append_channel_frame(changed, out);
  return out;
}

bool LyingMember::edit_stream_message(Bytes plain, StreamMessage& message) {
  const Signature proof = message.hello.proof;
  plain = edit(Topic::of(Layer::stream_message, message.kind), plain);
  if (applied_ != nullptr && !decode_stream_message(plain, message)) return false;
  edit_rumors(message.rumors);
  if (!should_sign()) return true;
  message.hello.proof = proof;
  LieSigner signer(sim::state_of(world_, kLiar));
  signer.sign(message.rumors);
  for (Rumor& rumor : message.rumors) rumor.record = keep(rumor.record);
  return true;
}

}  // namespace quorumor::fuzz
