// Frames as an attacker makes them. One receiver with two epochs and three links, all keys fixed, fresh for each
// input. The input is used three ways:
//   raw      as a datagram: nothing but memory safety is claimed (a seed may well be a real frame), except that
//            what opened once never opens again;
//   short    as plaintext that a member seals: no change of the frame opens, the frame itself opens exactly once,
//            whatever came before it;
//   long     as plaintext of an introduction: no change of it opens, and it opens for its receiver alone.
// Besides, both back ends of AES-GCM must seal the input alike: a cluster may have processors with and without AES.
// The first four bytes of an input choose sender, epoch and change; the rest is the content.
#include <algorithm>
#include <cstdint>

#include "../tests/support/open_frame.h"

#include "crypto/primitives/aead_software.h"
#include "envelope_keys.h"
#include "reasons.h"
#include "sim/memo/memo.h"
#include "target.h"

namespace {

using namespace quorumor;
using namespace quorumor::fuzz;

auto opened_frames =
    Reasons::of<DropReason>("Links::open",
                            {{{DropReason::malformed, DropReason::over_limit}, "nodes judge so what has been opened"}});

struct World {
  explicit World(std::size_t sender_index)
      : sender(cluster, id_of(kSenders[sender_index]), SessionKey::from_bytes(fixed(kSenders[sender_index]))) {
    for (std::size_t i = 0; i < 3; ++i) peers[i] = receiver.put(id_of(kSenders[i]), public_key(i));
    to_receiver = sender.put(id_of("receiver"), receiver.session_key());
  }
  // Computed once: the scalar multiplication is the dearest part of an input.
  static const SessionPublicKey& public_key(std::size_t sender_index) {
    static const SessionPublicKey kKeys[] = {SessionKey::from_bytes(fixed(kSenders[0])).public_key(),
                                             SessionKey::from_bytes(fixed(kSenders[1])).public_key(),
                                             SessionKey::from_bytes(fixed(kSenders[2])).public_key()};
    return kKeys[sender_index];
  }

  const ClusterId cluster = fixed("cluster");
  Keyring ring = make_ring(cluster);
  Links receiver{cluster, id_of("receiver"), SessionKey::from_bytes(fixed("receiver"))};
  Links sender;
  Links::Handle peers[3];
  Links::Handle to_receiver;
};

struct Choice {
  std::size_t sender = 0;
  std::size_t epoch = 0;  // index
  unsigned change = 0;
  std::size_t position = 0;
  std::byte difference{};
};

Choice choose(Bytes& input) {
  ByteArray<4> head{};
  const std::size_t size = std::min(input.size(), head.size());
  if (size > 0) std::memcpy(head.data(), input.data(), size);
  input = input.subspan(size);
  const auto flags = static_cast<unsigned>(head[0]);
  Choice out;
  out.sender = flags % 3;
  out.epoch = flags / 3 % 2;
  out.change = flags / 6 % 5;
  out.position = load_le<std::uint16_t>(head.data() + 1);
  out.difference = head[3] == std::byte{0} ? std::byte{1} : head[3];
  return out;
}

// Something else than the frame, always.
ByteVector changed(Bytes frame, Bytes content, const EpochTag4& other_tag, const Choice& choice) {
  ByteVector out = to_vector(frame);
  const std::size_t at = choice.position % out.size();
  switch (choice.change) {
    case 0: out[at] ^= choice.difference; break;
    case 1: out.resize(at); break;
    case 2: out.push_back(choice.difference); break;
    case 3: std::memcpy(out.data() + 1, other_tag.data(), other_tag.size()); break;
    default:
      for (std::size_t i = at; i < out.size() && i - at < content.size(); ++i) out[i] ^= content[i - at];
      if (equal(out, frame)) out.back() ^= choice.difference;
  }
  return out;
}

void try_raw(World& world, Bytes input) {
  ByteArray<limits::kDatagram> buffer;
  const auto opened = opened_frames.note(test::open_frame(world.receiver, world.ring, input, buffer));
  if (opened) {
    const auto again = opened_frames.note(test::open_frame(world.receiver, world.ring, input, buffer));
    QUORUMOR_ASSERT(!again && again.error() == DropReason::replayed);
  }
  const auto head = parse_head(input);
  if (!head || head.value().type != kLongType) return;
  for (const auto& entry : world.ring.entries()) {
    const auto frame = split_long(input, entry.secrets);
    if (!frame) continue;
    QUORUMOR_ASSERT(frame.value().size() <= input.size());
    const auto plain = MutableBytes{buffer}.first(frame.value().size() - limits::kLongOverhead);
    (void)open_long(plain, frame.value(), id_of("receiver"), entry.secrets);
  }
}

void try_short(World& world, Bytes plain, const Choice& choice) {
  plain = plain.first(std::min(plain.size(), limits::kPlain));
  const auto& entry = world.ring.entries()[choice.epoch];
  const auto& other = world.ring.entries()[1 - choice.epoch];
  ByteArray<limits::kDatagram> space;
  ByteArray<limits::kDatagram> buffer;
  const Bytes frame = world.sender.seal(world.to_receiver, entry, plain, space);
  QUORUMOR_ASSERT(frame.size() == plain.size() + limits::kShortOverhead);
  const ByteVector wrong = changed(frame, plain, other.secrets.tag, choice);

  QUORUMOR_ASSERT(!test::open_frame(world.receiver, world.ring, wrong, buffer));
  const auto opened = test::open_frame(world.receiver, world.ring, frame, buffer);
  QUORUMOR_ASSERT(opened);
  QUORUMOR_ASSERT(opened.value().link == world.peers[choice.sender]);
  QUORUMOR_ASSERT(opened.value().under.epoch == entry.epoch());
  QUORUMOR_ASSERT(equal(opened.value().plain, plain));
  QUORUMOR_ASSERT(!test::open_frame(world.receiver, world.ring, frame, buffer));
  QUORUMOR_ASSERT(!test::open_frame(world.receiver, world.ring, wrong, buffer));
}

bool opens_long(Bytes datagram, const NodeId& receiver, const EpochSecrets& epoch, Bytes expected) {
  const auto head = parse_head(datagram);
  if (!head || head.value().type != kLongType || head.value().tag != epoch.tag) return false;
  const auto frame = split_long(datagram, epoch);
  if (!frame) return false;
  ByteArray<limits::kDatagram> buffer;
  const auto plain = MutableBytes{buffer}.first(frame.value().size() - limits::kLongOverhead);
  return open_long(plain, frame.value(), receiver, epoch) && equal(plain, expected);
}

void try_long(World& world, Bytes plain, const Choice& choice) {
  plain = plain.first(std::min(plain.size(), limits::kDatagram - limits::kLongOverhead));
  const auto& entry = world.ring.entries()[choice.epoch];
  const auto& other = world.ring.entries()[1 - choice.epoch];
  Nonce192 nonce{};
  std::copy_n(plain.begin(), std::min(plain.size(), nonce.size()), nonce.begin());
  ByteArray<limits::kDatagram> space;
  const Bytes frame = seal_long(space, plain, nonce, id_of("receiver"), entry.secrets);
  QUORUMOR_ASSERT(opens_long(frame, id_of("receiver"), entry.secrets, plain));
  QUORUMOR_ASSERT(!opens_long(frame, NodeId{}, entry.secrets, plain));

  const ByteVector wrong = changed(frame, plain, other.secrets.tag, choice);
  // What follows a long frame is the next frame of the datagram: more bytes are no change of it.
  const bool is_followed = wrong.size() > frame.size() && wrong.size() <= limits::kDatagram;
  QUORUMOR_ASSERT(opens_long(wrong, id_of("receiver"), entry.secrets, plain) == is_followed);
  QUORUMOR_ASSERT(!opens_long(wrong, id_of("receiver"), other.secrets, plain));
}

// On a processor without AES instructions, both are the same back end.
void compare_back_ends(Bytes content, const Choice& choice) {
  const ByteArray<32> key = fixed(kSenders[choice.sender]);
  const Nonce96 nonce{choice.difference};
  const std::size_t cut = choice.position % (content.size() + 1);
  const Bytes associated = content.first(cut), plain = content.subspan(cut);
  ByteVector one(plain.size() + kAeadTag), other(one.size()), opened(plain.size());
  aead_seal(Suite::aes256_gcm, one, plain, associated, nonce, key);
  detail::software_gcm_seal(other, plain, associated, nonce, key);
  QUORUMOR_ASSERT(one == other);
  one[choice.position % one.size()] ^= choice.difference;
  const bool is_whole = one == other;
  QUORUMOR_ASSERT(aead_open(Suite::aes256_gcm, opened, one, associated, nonce, key) == is_whole);
  QUORUMOR_ASSERT(detail::software_gcm_open(opened, one, associated, nonce, key) == is_whole);
  QUORUMOR_ASSERT(!is_whole || equal(opened, plain));
}

}  // namespace

FUZZ_TARGET(envelope) {
  sim::set_fast_crypto(true);
  Bytes content = input;
  const Choice choice = choose(content);
  World world(choice.sender);
  try_raw(world, input);
  try_long(world, content, choice);
  // The raw input may be a real frame of this sender's, which would make the sealed one a replay.
  World clean(choice.sender);
  try_short(clean, content, choice);
  compare_back_ends(content, choice);
}
