// One node's links while its peers come, go, restart and renew keys: a list of operations, two bytes each. Whatever
// happens in between, a fresh frame opens, and no frame opens twice: attackers record frames, and keep them for the
// moment when a mark is lost. Nothing opens from a peer whose key is of small order, which gives everybody the same
// secret.
#include "base/codec.h"
#include "envelope_keys.h"
#include "sim/memo/memo.h"
#include "target.h"

#include <memory>

using namespace quorumor;

namespace {

constexpr std::size_t kStepsMost = 64;  // each may cost an exchange of keys

SessionKey session_of(std::string_view name, std::size_t boot) {
  return SessionKey::from_bytes(fuzz::fixed(std::string(name) + std::to_string(boot)));
}

class Machine {
 public:
  Machine() {
    for (std::size_t i = 0; i < std::size(peers_); ++i) restart(i);
    QUORUMOR_ASSERT(own_.put(own_id_, own_.session_key()) == Links::kNone);
    NodeId twin = fuzz::id_of(fuzz::kSenders[0]);  // a prefix belongs to one
    twin.back() ^= std::byte{1};
    QUORUMOR_ASSERT(own_.put(twin, own_.session_key()) == Links::kNone && own_.find(twin) == Links::kNone);
  }

  void step(unsigned what, std::size_t argument) {
    const std::size_t i = argument % std::size(peers_);
    switch (what % 13) {
      case 0: return remove(i);
      case 1: return restart(i);
      case 2: return own_.set_active_max(1 + argument % 3);
      case 3: return replace_own();
      case 4: return replay(argument);
      case 5: return keep(i, argument);
      case 6: return answer(i, argument);
      case 7: return spoil(i, argument);
      case 10: return renew_own(argument);
      case 11: return renew_peer(i, argument);
      case 12: return own_.wipe_keys_below(own_.key_number());
      default: return deliver(i, argument);
    }
  }

 private:
  struct Peer {
    std::unique_ptr<Links> links;
    Links::Handle to_own = Links::kNone;
    std::size_t boots = 0;
    SessionPublicKey key{};  // what the node knows
  };
  struct Frame {
    ByteVector bytes;
    std::size_t from = 0;
    bool is_spent = false;
  };

  bool opens(const Frame& frame) {
    const auto head = parse_head(frame.bytes);
    QUORUMOR_ASSERT(head);
    const auto envelope = own_.read(ring_, head.value(), frame.bytes);
    QUORUMOR_ASSERT(envelope);
    const NodeId id = fuzz::id_of(fuzz::kSenders[frame.from]);
    const Peer& peer = peers_[frame.from];
    const Links::Peer from{own_.find(id), id, peer.key, peer.links->key_number()};  // the key matters without a link
    ByteArray<limits::kDatagram> buffer;
    const auto opened = own_.open(envelope.value(), from, frame.bytes, buffer);
    QUORUMOR_ASSERT(!opened || own_.id_of(opened.value().link) == id);
    return opened.has_value();
  }

  void remove(std::size_t i) {
    const Links::Handle link = own_.find(fuzz::id_of(fuzz::kSenders[i]));
    if (link != Links::kNone) own_.remove(link);
    peers_[i].links->switch_to_newest();  // only the link knew its former key
    own_.forget_epochs_not_in(ring_);     // it holds them all, so no mark goes
  }

  void restart(std::size_t i) {
    Peer& peer = peers_[i];
    const std::string_view name = fuzz::kSenders[i];
    peer.links = std::make_unique<Links>(cluster_, fuzz::id_of(name), session_of(name, ++peer.boots));
    peer.to_own = peer.links->put(own_id_, own_.session_key(), own_.key_number());
    peer.key = peer.links->session_key();
    QUORUMOR_ASSERT(own_.put(fuzz::id_of(name), peer.key) != Links::kNone);
  }

  // The peer claims a key of small order; the node may know it with a link, or without.
  void spoil(std::size_t i, std::size_t argument) {
    peers_[i].key = {};
    const Links::Handle link = own_.put(fuzz::id_of(fuzz::kSenders[i]), peers_[i].key);
    ByteArray<limits::kDatagram> space;
    QUORUMOR_ASSERT(own_.seal(link, ring_.entries().front(), {}, space).empty());
    if (argument % 2 != 0) own_.remove(link);
    QUORUMOR_ASSERT(!opens(seal(i, argument)) && !opens(seal(i, argument)));
    restart(i);
  }

  void renew_own(std::size_t argument) {
    own_.renew(session_of("own", ++boots_));
    for (Peer& peer : peers_) peer.links->renew_peer(peer.to_own, own_.session_key(), own_.key_number());
    if (argument % 2 != 0) own_.switch_to_newest();
  }

  void renew_peer(std::size_t i, std::size_t argument) {
    Peer& peer = peers_[i];
    const Links::Handle link = own_.put(fuzz::id_of(fuzz::kSenders[i]), peer.key, peer.links->key_number());
    peer.links->renew(session_of(fuzz::kSenders[i], ++peer.boots));
    peer.key = peer.links->session_key();
    own_.renew_peer(link, peer.key, peer.links->key_number());
    if (argument % 2 != 0) peer.links->switch_to_newest();
  }

  void replace_own() {
    own_.set_session(session_of("own", ++boots_));
    for (Peer& peer : peers_) peer.links->put(own_id_, own_.session_key(), own_.key_number());
    for (Frame& frame : frames_) frame.is_spent = true;  // they are for a key that is gone
  }

  Frame seal(std::size_t i, std::size_t argument) {
    ByteArray<limits::kDatagram> space;
    const auto& entry = ring_.entries()[argument / 3 % ring_.entries().size()];
    const Bytes frame = peers_[i].links->seal(peers_[i].to_own, entry, ByteVector(8), space);
    QUORUMOR_ASSERT(!frame.empty());
    return {to_vector(frame), i};
  }

  void keep(std::size_t i, std::size_t argument) { frames_.push_back(seal(i, argument)); }
  void answer(std::size_t i, std::size_t argument) {
    const Links::Handle link = own_.find(fuzz::id_of(fuzz::kSenders[i]));
    if (link == Links::kNone) return;
    ByteArray<limits::kDatagram> space;
    const auto& entry = ring_.entries()[argument / 3 % ring_.entries().size()];
    QUORUMOR_ASSERT(!own_.seal(link, entry, ByteVector(8), space).empty());
  }
  void deliver(std::size_t i, std::size_t argument) {
    keep(i, argument);
    QUORUMOR_ASSERT(opens(frames_.back()));
    frames_.back().is_spent = true;
  }
  void replay(std::size_t argument) {
    if (frames_.empty()) return;
    Frame& frame = frames_[argument % frames_.size()];
    Frame bent = frame;
    bent.bytes.back() ^= std::byte{1};
    QUORUMOR_ASSERT(!opens(bent));
    const bool opens_now = opens(frame);
    QUORUMOR_ASSERT(!opens_now || !frame.is_spent);
    frame.is_spent = frame.is_spent || opens_now;
  }

  const ClusterId cluster_ = fuzz::fixed("cluster");
  const NodeId own_id_ = fuzz::id_of("receiver");
  const Keyring ring_ = fuzz::make_ring(cluster_);
  std::size_t boots_ = 0;
  Links own_{cluster_, own_id_, session_of("own", 0), 2};
  Peer peers_[std::size(fuzz::kSenders)];
  std::vector<Frame> frames_;
};

}  // namespace

FUZZ_TARGET(links) {
  sim::set_fast_crypto(true);
  Machine machine;
  Reader in(input);
  for (std::size_t step = 0; step < kStepsMost && in.left() >= 2; ++step) {
    const unsigned what = in.u8();
    machine.step(what, in.u8());
  }
}
