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
