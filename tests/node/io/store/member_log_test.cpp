#include "membership/table/member_log.h"

#include "helpers.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

const ClusterId kCluster = [] {
  ClusterId out{};
  out[3] = std::byte{1};
  return out;
}();

NodeId id(unsigned char n) {
  NodeId out{};
  out[0] = std::byte{n};
  return out;
}

// Only the version and the id are looked at.
SnapshotRecord member(unsigned char n, std::string_view core) {
  ByteVector credential{std::byte{1}};
  const NodeId of = id(n);
  credential.insert(credential.end(), of.begin(), of.end());
  return {std::move(credential), to_vector(as_bytes(core)), {}, {}};
}

Snapshot snapshot(std::uint32_t live_peak, std::vector<SnapshotRecord> members, std::vector<Floor> floors = {}) {
  Snapshot out;
  out.live_peak = live_peak;
  out.members = std::move(members);
  out.floors = std::move(floors);
  return out;
}

SnapshotWindow window(unsigned char n, std::uint64_t newest) {
  return {id(n), Generation{1}, {Sequence{0}, Sequence{newest}, {}}};
}

std::string words(const Snapshot& s) {
  std::string out = std::to_string(s.live_peak) + ":";
  for (const SnapshotRecord& m : s.members) {
    out += " " + std::to_string(std::to_integer<int>(m.credential[1])) + std::string(as_text(m.core));
  }
  for (const Floor& f : s.floors) out += " floor" + std::to_string(std::to_integer<int>(f.id[0]));
  for (const SnapshotWindow& w : s.windows) out += " to" + std::to_string(w.window.newest.value);
  return out;
}

struct File {
  ByteVector bytes;
  std::vector<std::size_t> ends;  // of its pieces
  std::vector<std::string> held;  // what it says up to there

  void append(const ByteVector& piece, std::string says) {
    bytes.insert(bytes.end(), piece.begin(), piece.end());
    ends.push_back(bytes.size());
    held.push_back(std::move(says));
  }
};

File make_file() {
  File out;
  Snapshot whole = snapshot(3, {member(1, "a"), member(2, "a"), member(3, "a")});
  whole.windows = {window(1, 7), window(2, 7)};
  out.append(encode_members(kCluster, whole), "3: 1a 2a 3a to7 to7");
  Snapshot news = snapshot(4, {member(2, "b"), member(4, "a")});
  news.windows = {window(2, 9)};
  out.append(encode_member_change(kCluster, news), "4: 1a 3a 2b 4a to9 to7");
  const Floor floor{id(1), {}, WallTime{}};
  out.append(encode_member_change(kCluster, snapshot(4, {}, {floor})), "4: 3a 2b 4a floor1 to9");
  out.append(encode_member_change(kCluster, snapshot(4, {member(1, "c")})), "4: 3a 2b 4a 1c to9");
  return out;
}

}  // namespace

TEST_CASE("changes: the latest word on a member replaces all earlier ones") {
  const File file = make_file();
  for (std::size_t i = 0; i < file.ends.size(); ++i) {
    CAPTURE(i);
    const auto read = decode_members(kCluster, Bytes(file.bytes).first(file.ends[i]));
    REQUIRE(read.has_value());
    CHECK(words(read.value().snapshot) == file.held[i]);
    CHECK(read.value().lost == 0);
  }
  CHECK_FALSE(is_member_change(file.bytes));
  CHECK(is_member_change(Bytes(file.bytes).subspan(file.ends[0])));
}

TEST_CASE("a cut anywhere costs the piece that it tears, and damage all behind it") {
  const File file = make_file();
  for (std::size_t size = 0; size < file.bytes.size(); ++size) {
    CAPTURE(size);
    const auto cut = decode_members(kCluster, Bytes(file.bytes).first(size));
    ByteVector flipped = file.bytes;
    flipped[size] ^= std::byte{4};
    const auto damaged = decode_members(kCluster, flipped);
    const std::size_t whole_pieces =
        static_cast<std::size_t>(std::upper_bound(file.ends.begin(), file.ends.end(), size) - file.ends.begin());
    if (whole_pieces == 0) {
      REQUIRE_FALSE(cut.has_value());
      CHECK(cut.error() == SnapshotError::damaged);
      CHECK_FALSE(damaged.has_value());
      continue;
    }
    const std::size_t end = file.ends[whole_pieces - 1];
    REQUIRE(cut.has_value());
    CHECK(words(cut.value().snapshot) == file.held[whole_pieces - 1]);
    CHECK(cut.value().lost == size - end);
    REQUIRE(damaged.has_value());
    CHECK(words(damaged.value().snapshot) == file.held[whole_pieces - 1]);
    CHECK(damaged.value().lost == file.bytes.size() - end);
  }
}

TEST_CASE("a snapshot alone, or a change alone, is damage") {
  const Snapshot before = snapshot(2, {member(1, "a")});
  CHECK_FALSE(decode_members(kCluster, encode_snapshot(kCluster, before)).has_value());
  CHECK_FALSE(decode_members(kCluster, encode_member_change(kCluster, before)).has_value());
  CHECK(decode_members({}, encode_members(kCluster, before)).error() == SnapshotError::wrong_cluster);
}

TEST_CASE("a file that f2065456 wrote after three events opens with its window") {
  const ByteVector file = from_hex(
                              "514d454d5331a102000051534e415034900f271ce65f1a18b4527972fcfc0b7231700aa2dc50104f090abf7b"
                              "79c749fc0100000001000000"
                              "0001000000c00002d0927eb023a85bd73cd6663f4ac3d70c9b7e39cb65759f96e0f2421ffb1a57bed6673c96"
                              "93ba42ae54a9252223de4f47"
                              "40d02f6b0000000014cf2f6b00000000c003116d00000000026e310001096b65796d61737465722e9f070000"
                              "00000067fafb1d170af22a1a"
                              "709b59d790129ff60b7818b371504e262f94f6f9f11b38181260129ad99d6cd83872d58d2a28a82c8bd29e37"
                              "bc23eefb94e251d7220e3857"
                              "2019f2130e63f78e6b1e07ddbc804e91e6fa767ec3af300b2dca51bc22e705b20001d0927eb023a85bd73cd6"
                              "663f4ac3d70c40d02f6b0000"
                              "00008455657dc5b2a2010200000000000000c9c3785de4305958b10d82aeb512e75d42d9b30331f697d6a9fe"
                              "6d808da4cd25010400000000"
                              "000000281a18aeb1d81caecf7b2fd15a5ca8cb2a370700ca493f82f980d582b7bc83a3fc046db96458e27780"
                              "232e4156fec11f08b41cecb3"
                              "490cb8427c37de9cdf4007d19fd7cf94ff5f947dbfb016ef21baeb3ad2c6c092515d0d47b3a28d7864d20d1d"
                              "0001d0927eb023a85bd73cd6"
                              "663f4ac3d70c010101047f4709090b1f000005027ec5b2a20100000000000001000000d0927eb023a85bd73c"
                              "d6663f4ac3d70c8455657dc5"
                              "b2a201010000000000000003000000000000000e000000000000000000000000000000000000000000000000"
                              "000000000000000000000000"
                              "0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
                              "000000000000000000000000"
                              "0000000000000000000000000000000000000000000000000000000000000000000000c3d211311c2e91bc23"
                              "420b4bf22598df0366b745a3"
                              "714752c869d7c45fd31e68")
                              .value();
  ClusterId cluster{};
  std::copy_n(file.begin() + kPieceHead + 6, cluster.size(), cluster.begin());
  const Snapshot snapshot = decode_members(cluster, file).value().snapshot;
  CHECK_FALSE(snapshot.events.has_value());
  REQUIRE(snapshot.windows.size() == 1);
  const SnapshotWindow& stored = snapshot.windows.front();
  const std::vector<EventRange> delivered{{{}, {stored.generation, Sequence{3}}}};
  CHECK(ranges_of(stored.window, stored.generation) == delivered);
}
