#include "sim/cast/own_frames.h"

#include "sim/cast/inspect.h"

namespace quorumor::sim {

Bytes OwnFrame::unseal(const World& world, World::Index sender, World::Index receiver, Bytes datagram) {
  if (receiver == World::kNobody) return {};
  const NodeParts& own = look_into(world, sender);
  receiver_ = world.id(receiver);
  const auto frame = short_frame_of(own, datagram);
  const Links::Handle link = own.links.find(receiver_);
  if (!frame || !frame->under->has_key() || link == Links::kNone) return {};
  entry_ = frame->under;
  introduction_ = to_vector(datagram.first(datagram.size() - frame->bytes.size()));
  header_ = unmask_short(frame->bytes, receiver_, entry_->secrets);
  keys_ = own.links.keys_of(link, *entry_, header_);
  const MutableBytes plain = MutableBytes(plain_).first(frame->bytes.size() - limits::kShortOverhead);
  if (!keys_ || !open_short(plain, frame->bytes, header_, receiver_, suite(), keys_.send())) return {};
  return plain;
}

const path::Message* OwnFrame::open(const World& world, World::Index sender, World::Index receiver, Bytes datagram) {
  const Bytes plain = unseal(world, sender, receiver, datagram);
  if (plain.empty() || !introduction_.empty()) return nullptr;
  const auto message = path::decode(plain);
  if (!message) return nullptr;
  path_message_ = message.value();
  return &path_message_;
}

const Message* OwnFrame::open_message(const World& world, World::Index sender, World::Index receiver, Bytes datagram) {
  const Bytes plain = unseal(world, sender, receiver, datagram);
  return !plain.empty() && !path::is_message(plain) && decode_message(plain, message_) ? &message_ : nullptr;
}

ByteVector OwnFrame::seal(Bytes plain) const {
  ByteArray<limits::kDatagram> buffer;
  const Bytes sealed = seal_short(buffer, plain, header_, receiver_, suite(), entry_->secrets, keys_.send());
  ByteVector out = introduction_;
  out.insert(out.end(), sealed.begin(), sealed.end());
  return out;
}

ByteVector OwnFrame::replace(const path::Message& message) const {
  ByteArray<limits::kDatagram> plain;
  return seal(path::encode(message, plain));
}

ByteVector OwnFrame::replace(const Message& message) const {
  alignas(8) ByteArray<limits::kDatagram> buffer;
  const Bytes plain = encode_message(message, buffer);
  QUORUMOR_ASSERT(!plain.empty());
  return seal(plain);
}

}  // namespace quorumor::sim
