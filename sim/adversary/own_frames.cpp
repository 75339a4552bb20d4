#include "sim/adversary/own_frames.h"

#include "sim/world/process.h"

namespace quorumor::sim {

const path::Message* OwnFrame::open(const World& world, World::Index sender, World::Index receiver, Bytes datagram) {
  const auto head = parse_head(datagram);
  if (receiver == World::kNobody || !head || head.value().type != kShortType) return nullptr;
  const NodeParts& own = state_of(world, sender);
  receiver_ = world.id(receiver);
  entry_ = own.ring.find_tag(head.value().tag);
  const Links::Handle link = own.links.find(receiver_);
  if (entry_ == nullptr || link == Links::kNone) return nullptr;
  keys_ = own.links.keys_of(link, *entry_);
  header_ = unmask_short(datagram, receiver_, entry_->secrets);
  const MutableBytes plain = MutableBytes(plain_).first(datagram.size() - limits::kShortOverhead);
  if (!keys_ || !open_short(plain, datagram, header_, receiver_, suite(), keys_.send())) return nullptr;
  const auto message = path::decode(plain);
  if (!message) return nullptr;
  message_ = message.value();
  return &message_;
}

ByteVector OwnFrame::replace(const path::Message& message) const {
  ByteArray<limits::kDatagram> plain, sealed;
  return to_vector(
      seal_short(sealed, path::encode(message, plain), header_, receiver_, suite(), entry_->secrets, keys_.send()));
}

}  // namespace quorumor::sim
