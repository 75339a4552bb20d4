// One node's ring of epochs, while keymasters fork, skip, repeat keys and are revoked. An input is a list of steps,
// each {what u8, which u8}. After every step the ring is within its bounds, holds no announcement twice, and still has
// a key if it had one. In the end its own decoder must accept it: else the node could not start again.
#include "base/codec.h"
#include "envelope_keys.h"
#include "target.h"

#include <set>

using namespace quorumor;

namespace {

constexpr std::size_t kRingStepsMost = 64;

// Eight epochs of each of four lines. The lines fork at epochs 1 and 3; the last has no predecessors, and the keys of
// the first.
struct Offer {
  SignedAnnouncement announcement;
  EpochKey key;
};

std::vector<Offer> make_offers(const ClusterId& cluster) {
  std::vector<Offer> out;
  for (unsigned line = 0; line < 4; ++line) {
    for (unsigned epoch = 1; epoch <= 8; ++epoch) {
      Offer next{{}, {Secret<32>::copy_of(fuzz::fixed(std::to_string(line % 3 * 8 + epoch)))}};
      Announcement& a = next.announcement.announcement;
      a.epoch = Epoch{epoch};
      a.signer = NodeId{static_cast<std::byte>(line)};
      a.signed_at = wall_from_seconds(3600 * epoch);
      a.commitment = next.key.commitment(cluster);
      if (epoch > 1) a.predecessor = (line == 2 && epoch == 3 ? out[1] : out.back()).announcement.digest();
      if (line == 3) a.predecessor = fuzz::fixed("nothing");
      next.announcement.content = encode_announcement(a);
      out.push_back(std::move(next));
    }
  }
  return out;
}

// `which`: the low five bits choose an offer; the next says that its key does not come with it.
void change_ring(Keyring& ring, unsigned what, unsigned which) {
  static const std::vector<Offer> kOffers = make_offers(ring.cluster());
  const Offer& offer = kOffers[which % kOffers.size()];
  const Announcement& a = offer.announcement.announcement;
  const Keyring::Entry* const oldest = ring.lowest_with_key();
  std::vector<Bytes> chain;
  switch (what) {
    case 0: return static_cast<void>(ring.retire_through(a.epoch));
    case 1: return ring.wipe_retired(a.commitment);
    case 2: return ring.presume_retired(a.epoch);
    case 3: return ring.stop_presuming();
    case 4: return ring.judge_signers([&](const NodeId& signer, Serial) { return signer == a.signer; });
    case 5: return oldest != nullptr && oldest->epoch() < a.epoch ? ring.withdraw(a.signer, a.epoch) : void();
    case 6: return ring.drop_keyless(offer.announcement.digest());
    case 7:
      for (const Offer& link : kOffers) chain.emplace_back(link.announcement.content);
      static_cast<void>(ring.bridge(offer.announcement, chain));
      break;
    case 8: static_cast<void>(ring.offer(offer.announcement)); break;
    default: static_cast<void>(ring.adopt(offer.announcement) || ring.graft(offer.announcement));
  }
  if ((which & 32) == 0) static_cast<void>(ring.set_key(a.epoch, {offer.key.key.clone()}));
}

void check_ring(const Keyring& ring) {
  QUORUMOR_ASSERT(ring.entries().size() <= kLiveEpochsMax + kKeylessMax && ring.retired().size() <= kRetiredEpochsMax);
  std::set<std::pair<Epoch, NodeId>> held;
  for (const auto* list : {&ring.entries(), &ring.retired()}) {
    for (const Keyring::Entry& entry : *list) {
      QUORUMOR_ASSERT(held.emplace(entry.epoch(), entry.announcement.announcement.signer).second);
    }
  }
}

}  // namespace

FUZZ_TARGET(ring) {
  const ClusterId cluster = fuzz::fixed("cluster");
  Keyring own(cluster), shown(cluster);  // the second is made of what a giver shows, and may replace the first
  Reader in(input);
  for (std::size_t n = 0; n < kRingStepsMost && in.left() >= 2; ++n) {
    const unsigned what = in.u8() % 13U, which = in.u8();
    const bool had_key = own.newest_with_key() != nullptr;
    if (what < 12) {
      change_ring(which >= 192 ? shown : own, what, which);
    } else if (shown.newest_with_key() != nullptr) {
      own.start_over(std::exchange(shown, Keyring(cluster)));
    }
    QUORUMOR_ASSERT(!had_key || own.newest_with_key() != nullptr);
    check_ring(own);
  }
  const ByteVector file = own.serialize();
  const auto again = Keyring::deserialize(cluster, file);
  QUORUMOR_ASSERT(again && again.value().serialize() == file);
}
