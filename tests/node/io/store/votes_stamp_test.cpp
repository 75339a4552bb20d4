// Telling the node's own file `votes` from a copy (node/io/store/votes_stamp.h).
#include "node/io/store/votes_stamp.h"

#include "helpers.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct StampedFolder {
  TemporaryFolder root;
  fs::path node = root / "node", backup = root / "backup";

  StampedFolder() {
    fs::create_directory(node);
    REQUIRE(ensure_votes_stamp(node, {}));
  }
  void vote(std::string_view content) const { REQUIRE(write_stamped_votes(node, as_bytes(content))); }
  // As at a start.
  static bool is_copy(const fs::path& folder) {
    REQUIRE(ensure_votes_stamp(folder, {}));
    return are_votes_copied(folder).value();
  }
};

}  // namespace

TEST_CASE_FIXTURE(StampedFolder, "votes stamp: a copy is noticed until its votes are written") {
  SUBCASE("before the first vote") {}
  SUBCASE("after a vote") { vote("one"); }
  fs::copy(node, backup);
  CHECK_FALSE(is_copy(node));
  CHECK(is_copy(backup));
  CHECK(is_copy(backup));
  REQUIRE(write_stamped_votes(backup, as_bytes(std::string_view("two"))));
  CHECK_FALSE(is_copy(backup));
}

TEST_CASE_FIXTURE(StampedFolder, "votes stamp: a restore over the existing files is noticed") {
  vote("one");
  fs::copy(node, backup);
  vote("two");
  SUBCASE("of both files") { spill(node / "votes.stamp", slurp(backup / "votes.stamp")); }
  SUBCASE("of the votes alone") {}
  spill(node / "votes", slurp(backup / "votes"));
  CHECK(is_copy(node));
}

TEST_CASE_FIXTURE(StampedFolder, "votes stamp: a backup from before the first vote is noticed in the same directory") {
  fs::copy(node, backup);
  vote("one");
  // Moved away, so that a file system without birth times cannot reuse the inodes.
  for (const char* const name : {"votes", "votes.stamp"}) fs::rename(node / name, root / name);
  fs::copy(backup, node);
  CHECK(is_copy(node));
}

TEST_CASE_FIXTURE(StampedFolder, "votes stamp: lost votes and a damaged stamp count as a copy") {
  vote("one");
  vote("two");
  SUBCASE("votes") { fs::remove(node / "votes"); }
  SUBCASE("stamp") { spill(node / "votes.stamp", "short"); }
  CHECK(is_copy(node));
}

TEST_CASE_FIXTURE(StampedFolder, "votes stamp: files stay original") {
  vote("one");
  SUBCASE("after a rename and a change of modes, as a container's volume gets") {
    fs::permissions(node / "votes", fs::perms::group_read, fs::perm_options::add);
    fs::permissions(node / "votes", fs::perms::group_read, fs::perm_options::remove);
    fs::rename(node, backup);
    CHECK_FALSE(is_copy(backup));
  }
  SUBCASE("after a crash between the stamp and the votes") {
    fs::create_hard_link(node / "votes", root / "earlier");
    vote("two");
    fs::rename(root / "earlier", node / "votes");
    CHECK_FALSE(is_copy(node));
  }
  SUBCASE("without a stamp, as release 0.7.0 left them") {
    fs::remove(node / "votes.stamp");
    fs::copy(node, backup);
    CHECK_FALSE(is_copy(backup));
  }
}

TEST_CASE_FIXTURE(StampedFolder, "votes stamp: votes are not replaced if the stamp cannot be written") {
  vote("one");
  fs::remove(node / "votes.stamp");
  fs::create_directory(node / "votes.stamp");
  CHECK_FALSE(write_stamped_votes(node, as_bytes(std::string_view("two"))));
  CHECK(slurp(node / "votes") == "one");
  CHECK(files_in(node) == 2);
}
