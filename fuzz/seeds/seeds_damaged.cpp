// Files that are whole, and wrong in one value: what a disk seldom damages so neatly, and a person may forge.
#include "wire/messages/record_samples.h"

#include "authority.h"
#include "crypto/keys/keyring.h"
#include "input.h"
#include "membership/state/renewal_file.h"
#include "membership/table/member_log.h"
#include "node/io/store/generation_file.h"
#include "pki/files/sealed_file.h"
#include "pki/files/seed_file.h"
#include "services/keys/keymaster/commands.h"
#include "services/revocation/verdict_file.h"
#include "sim/world/formed.h"
#include "wrong.h"

namespace quorumor::fuzz {
namespace {

constexpr std::size_t kChecksum = 32;

// As the target does: with the checksum put right.
ByteVector checked(std::string_view domain, Bytes file) {
  return with_checksum(file, [&](Bytes body) { return hash(domain, {body}); });
}

std::size_t u16_at(Bytes bytes, std::size_t place) { return load_le<std::uint16_t>(bytes.data() + place); }

// --- rings -----------------------------------------------------------------------------------------------------

// Where the parts of an entry begin. Each announcement and each signer stands behind its length.
struct EntryPlaces {
  EntryPlaces(Bytes ring, std::size_t from)
      : begin(from),
        content(begin + 2),
        signer(content + u16_at(ring, begin) + 64),
        has_key(signer + 2 + u16_at(ring, signer)),
        end(has_key + 1 + (ring[has_key] == std::byte{0} ? 0 : 32)) {}
  std::size_t begin, content, signer, has_key, end;
};

void make_ring_of(const std::string& name, const ClusterId& cluster, const ByteVector& ring) {
  const Wrong wrong(name, 0, ring, [&](Bytes file) {
    return Keyring::deserialize(cluster, checked("quorumor ring", file)).has_value();
  });
  constexpr std::size_t kFloor = 38, kLive = 46, kRetired = 47, kFirst = 48;
  wrong.at(0, "magic", byte('X'));
  wrong.at(5, "former", byte('5'));
  wrong.at(kFloor, "floor", little_endian(std::uint64_t{1} << 40));
  wrong.at(kLive, "live", byte(kLiveEpochsMax + kKeylessMax + 1));
  wrong.at(kRetired, "retired", byte(kRetiredEpochsMax + 1));
  const EntryPlaces first(ring, kFirst);
  wrong.instead(kFirst, ring.size() - kFirst - kChecksum, "no_entry", {});
  wrong.at(first.content, "version", byte(0x7f));
  if (ring[first.content + 34] == std::byte{1}) wrong.at(first.content + 82, "predecessor", byte(1));
  wrong.at(first.content + 1, "kind", byte(static_cast<unsigned>(AnnouncementKind::retire)));
  wrong.at(first.signer, "signer", little_endian<std::uint16_t>(0xffff));
  wrong.at(first.has_key, "has_key", byte(2));
  wrong.at(first.has_key + 1, "key", ByteVector(32));
  wrong.instead(first.has_key + 1, ring.size() - first.has_key - 1 - kChecksum, "key_cut", {});
  std::size_t end = first.end;
  const auto live = std::to_integer<std::size_t>(ring[kLive]), retired = std::to_integer<std::size_t>(ring[kRetired]);
  for (std::size_t i = 1; i < live + retired; ++i) {
    const EntryPlaces next(ring, end);
    if (i < live) {
      wrong.instead(next.begin, next.end - next.begin, "twice_" + std::to_string(i),
                    Bytes(ring).subspan(first.begin, first.end - first.begin));
    } else {
      wrong.instead(next.has_key, 33, "retired_keyless_" + std::to_string(i), byte(0));
    }
    end = next.end;
  }
  wrong.at(end, "links", byte(kRememberedLinksMax + 1));
  wrong.instead(end, 1, "link", ByteVector{std::byte{1}, {}, {}});
  wrong.instead(end, ring.size() - end - kChecksum, "no_links", {});
  const std::size_t last = ring.size() - kChecksum - 1;
  if (ring[last] == std::byte{0}) wrong.at(last, "retirement", byte(2));
  wrong.instead(last + 1, 0, "more", byte(0));
}

// Rings as others may have them: an epoch has been retired, or its key has not come yet.
void make_rings_from(const ClusterId& cluster, const ByteVector& ring) {
  ByteVector retired = ring;
  --reinterpret_cast<unsigned char&>(retired[46]);
  ++reinterpret_cast<unsigned char&>(retired[47]);
  make_ring_of("files/ring_with_retired", cluster, checked("quorumor ring", retired));
  const EntryPlaces second(ring, EntryPlaces(ring, 48).end);
  ByteVector keyless = ring;
  keyless[second.has_key] = std::byte{0};
  const auto key = keyless.begin() + static_cast<std::ptrdiff_t>(second.has_key + 1);
  keyless.erase(key, key + 32);
  make_ring_of("files/ring_with_keyless", cluster, checked("quorumor ring", keyless));
}

void make_rings() {
  sim::World world(8);
  ClusterParameters parameters;
  parameters.min_interval_s = parameters.interval_floor_s = 1;
  world.set_parameters(parameters);
  sim::start_formed(world, 3, Config::local());
  const auto save_ring = [&](const std::string& name) {
    make_ring_of("files/" + name, world.cluster(), to_vector(world.disk(0).file(Persist::What::ring)));
  };
  const auto rotate = [&] {
    world.run_for(3s);
    world.act(0, [&](NodeCore& core) { return core.call(world.now(), Rotate{}).value(); });
    world.run_for(1s);
  };
  save_ring("ring_of_one");
  rotate();
  rotate();
  save_ring("ring_of_three");
  make_rings_from(world.cluster(), to_vector(world.disk(0).file(Persist::What::ring)));
  world.act(0, [&](NodeCore& core) { return core.call(world.now(), Retire{Epoch{2}}).value(); });
  world.run_for(10s);
  save_ring("ring_retired");
}

// --- other files of a node -------------------------------------------------------------------------------------

void make_snapshots() {
  const ClusterId cluster{};
  Snapshot snapshot;
  snapshot.members.push_back({ByteVector(80), ByteVector(100), {}, SnapshotRecord::Gone{MemberState::dead, kThen}});
  snapshot.floors.push_back({NodeId{}, {}, kThen});
  snapshot.windows.emplace_back();
  const ByteVector file = encode_snapshot(cluster, snapshot);
  const Wrong wrong("files/snapshot_of_the_dead", 1, file, [&](Bytes bytes) {
    return decode_snapshot(cluster, checked("quorumor snapshot", bytes)).has_value();
  });
  const std::size_t windows = file.size() - kChecksum - kSnapshotWindow - 4;
  const std::size_t floors = windows - kSnapshotFloor - 4;
  const std::size_t gone = floors - 1 - 8;
  const auto early = little_endian<std::int64_t>(-1);
  wrong.at(0, "magic", byte('X'));
  wrong.at(46, "anchors", byte(kAnchorsMax + 1));
  wrong.at(47, "members", little_endian<std::uint32_t>(kSnapshotMembersMax + 1));
  wrong.at(gone, "alive_since", byte(0));
  wrong.at(gone, "state_low", byte(static_cast<unsigned>(MemberState::suspect)));
  wrong.at(gone, "state_high", byte(7));
  wrong.at(gone + 1, "since", early);
  wrong.at(floors, "floors", little_endian<std::uint32_t>(Floors::kMost + 1));
  wrong.at(windows - 8, "floor_until", early);
  wrong.at(windows, "windows", little_endian<std::uint32_t>(kSnapshotWindowsMax + 1));
  ByteVector record = little_endian<std::uint16_t>(kSnapshotRecordMax + 1);
  record.resize(2 + kSnapshotRecordMax + 1);
  wrong.instead(51, 2 + 80, "record", record);

  snapshot.absences = {{2, 90}, {7, 3900}};
  const Wrong shrunk("files/snapshot_with_absences", 1, encode_snapshot(cluster, snapshot), [&](Bytes bytes) {
    return decode_snapshot(cluster, checked("quorumor snapshot", bytes)).has_value();
  });
  shrunk.at(51, "kind", byte(3));
  shrunk.at(46, "none", byte(0));
  shrunk.at(46, "too_many", byte(kStoredAbsencesMax + 1));
}

void make_event_snapshots() {
  const ClusterId cluster{};
  const EventPosition first{Generation{1}, Sequence{1}}, third{Generation{1}, Sequence{3}};
  Snapshot snapshot;
  snapshot.events = {{{NodeId{}, {{first, first}, {third, third}}}}, {{ByteVector(100), ByteVector(4)}}, {{{}, kThen}}};
  const ByteVector file = encode_snapshot(cluster, snapshot);
  const Wrong wrong("files/snapshot_of_events", 1, file, [&](Bytes bytes) {
    return decode_snapshot(cluster, checked("quorumor snapshot", bytes)).has_value();
  });
  const std::size_t origins = file.size() - kChecksum - encode_event_snapshot(*snapshot.events).size();
  const std::size_t ranges = origins + 4 + 16, own = ranges + 4 + 2 * 32, agreed = own + 4 + 2 + 100 + 2 + 4;
  wrong.at(origins, "origins", little_endian<std::uint32_t>(EventSnapshot::kOriginsMost + 1));
  wrong.at(ranges, "ranges", little_endian<std::uint32_t>(EventSnapshot::kRangesOfOrigin + 1));
  wrong.at(ranges + 4 + 32, "order", byte(0));
  wrong.at(own, "own", little_endian<std::uint32_t>(EventSnapshot::kOwnMost + 1));
  wrong.at(own + 4, "record", byte(1));
  wrong.at(agreed, "agreed", little_endian<std::uint32_t>(EventSnapshot::kAgreedMost + 1));
}

// A whole, and two changes behind it: the second forgets a member.
void make_member_lists() {
  const ClusterId cluster{};
  Snapshot whole, changed, forgotten;
  for (unsigned n = 1; n < 4; ++n) {
    ByteVector credential(80);
    credential[1] = static_cast<std::byte>(n);  // its id begins here
    whole.members.push_back({credential, ByteVector(100), {}, {}});
  }
  changed.members = {whole.members.back()};
  changed.windows.emplace_back();
  forgotten.anchors.push_back(NodeId{std::byte{2}});
  forgotten.floors.push_back({NodeId{std::byte{1}}, {}, kThen});
  ByteVector log = encode_members(cluster, whole);
  const std::size_t second = log.size();
  for (const Snapshot& change : {changed, forgotten}) {
    const ByteVector piece = encode_member_change(cluster, change);
    log.insert(log.end(), piece.begin(), piece.end());
  }
  const std::size_t kMembers = 12;
  const Wrong wrong("files/members", kMembers, log, [&](Bytes bytes) {
    const auto read = decode_members(cluster, bytes);
    return read && read.value().lost == 0;
  });
  wrong.at(0, "magic", byte('X'));
  wrong.at(kPieceHead + 5, "layout", byte('3'));
  wrong.at(6, "length", little_endian<std::uint32_t>(0xffffffff));
  wrong.at(second, "change_magic", byte('X'));
  wrong.at(second + 6, "change_length", little_endian<std::uint32_t>(0xffffffff));
  wrong.at(second + kPieceHead + 6, "change_of_another_cluster", byte(1));
  wrong.at(second + kPieceHead + 47, "change_members", little_endian<std::uint32_t>(kSnapshotMembersMax + 1));
  save("decode/members", log);
}

void make_verdicts() {
  const ClusterId cluster{};
  const ByteVector endorsement = sign_endorsement(authority(), cluster, {authority().public_key(), kThen});
  const ByteVector file = encode_verdicts(cluster, Verdicts{}, std::vector<ByteVector>{endorsement});
  const Wrong wrong("files/verdicts_endorsed", 2, file, [&](Bytes bytes) {
    return decode_verdicts(cluster, checked("quorumor verdicts", bytes)).has_value();
  });
  wrong.at(0, "magic", byte('X'));
  wrong.at(38, "count", little_endian<std::uint32_t>(kVerdictsMax + 1));
  wrong.at(42, "kind", byte(static_cast<unsigned>(RumorKind::core)));
  wrong.at(43, "size", little_endian<std::uint16_t>(1));
}

// The target puts checksums right; these stay wrong, as after damage.
void make_small_files() {
  const ByteArray<kGenerationBytes> generation = encode_generation(Generation{5});
  ByteVector damaged = to_vector(generation);
  damaged[0] = std::byte{'X'};
  save_chosen("files/generation_magic", 3, damaged);
  damaged = to_vector(generation);
  damaged[6] = std::byte{6};
  save_chosen("files/generation_damaged", 3, damaged);
  save_chosen("files/generation_short", 3, Bytes(generation).first(20));
  const WipedBytes identity = encode_seed({"QIDEN1", "quorumor identity"}, authority());
  damaged = to_vector(identity.view());
  damaged[0] = std::byte{'X'};
  save_chosen("files/identity_magic", 4, damaged);
  damaged = to_vector(identity.view());
  damaged[6] ^= std::byte{1};
  save_chosen("files/identity_damaged", 4, damaged);
  save_chosen("files/identity_tiny", 4, Bytes(damaged).first(3));
}

void make_secrets(Rng& rng) {
  const auto key = PassphraseKey::make(as_bytes("secret"), rng, {1, 8}).value();
  const ByteVector file = seal_file(kSealedIdentity, {}, ByteVector(32), key, rng);
  const Wrong wrong("files/identity_sealed", 4, file, [&](Bytes bytes) {
    // How long a box is, only the passphrase shows.
    return bytes.size() == file.size() &&
           parse_sealed_file(kSealedIdentity, checked("quorumor sealed file", bytes)).has_value();
  });
  wrong.at(0, "magic", byte('X'));
  wrong.at(6 + 32, "box", byte('X'));
}

void make_renewals() {
  const ByteVector endorsement(kEndorsementRecord);
  const ByteVector file = encode_renewal(ByteVector(200), {endorsement, endorsement});
  const Wrong wrong("files/renewal_endorsed", 10, file, [](Bytes bytes) { return decode_renewal(bytes).has_value(); });
  wrong.instead(0, 2 + 200, "credential", ByteVector{std::byte{1}, {}, {}});
  save_chosen("files/renewal_long", 10,
              encode_renewal(ByteVector(200), std::vector(kChainRecordsMax + 1, endorsement)));
}

}  // namespace

void make_damaged_seeds() {
  auto rng = test::test_rng("seeds that are damaged");
  make_rings();
  make_snapshots();
  make_event_snapshots();
  make_member_lists();
  make_verdicts();
  make_small_files();
  make_secrets(rng);
  make_renewals();
  make_operators_seeds(rng);
}

}  // namespace quorumor::fuzz
