#include "services/broadcast/tree_lab.h"

using namespace quorumor;
using quorumor::test::TreeLab;

TEST_CASE("tree: a cluster without events has no links") {
  TreeLab lab(8);
  lab.world.run_for(20s);
  for (TreeLab::Index node = 0; node < 8; ++node) CHECK(lab.tree(node).links().empty());
}

TEST_CASE("tree: the first event reaches all at once, although few addresses are validated") {
  TreeLab lab(40);
  lab.send(17, 250ms);
  CHECK(lab.delivered() == 40);
}

TEST_CASE("tree: later events cost one copy for each member, from any sender") {
  TreeLab lab(24);
  lab.shape();
  const std::uint64_t before = lab.counted("tree_pushes");
  for (TreeLab::Index from = 0; from < 24; ++from) lab.send(from, 100ms);
  CHECK(lab.delivered() == 24 * 24);
  CHECK(lab.counted("tree_pushes") - before == 24 * 23);
}

TEST_CASE("tree: senders that start together do not split the tree") {
  TreeLab lab(24);
  lab.world.run_for(30s);  // all addresses are validated
  for (int round = 0; round < 12; ++round) {
    for (TreeLab::Index from = 0; from < 24; from += 4) lab.send(from, 0ms);
    lab.world.run_for(230ms);
  }
  CHECK(lab.delivered() == lab.sent * 24);
  CHECK(lab.counted("tree_grafts") == 0);
  const std::uint64_t duplicates = lab.counted("tree_duplicates");
  lab.send(1);
  CHECK(lab.counted("tree_duplicates") == duplicates);
}

TEST_CASE("tree: grafts bring an event around crashed members, before anybody is suspected") {
  for (const bool repairs : {true, false}) {
    TreeLab lab(24);
    lab.shape();
    for (TreeLab::Index node = 0; node < 24; ++node) lab.impl(node).state.without.lazy_repair = !repairs;
    for (TreeLab::Index node = 1; node < 24; node += 3) lab.world.crash(node);
    lab.send(0, 1900ms);
    CHECK((lab.delivered() == 16) == repairs);
  }
}

TEST_CASE("tree: with a fifth of the datagrams lost, each member gets each event once") {
  TreeLab lab(12);
  lab.world.set_loss(200'000);
  for (TreeLab::Index i = 0; i < 40; ++i) lab.send(i % 12, 100ms);
  lab.world.run_for(20s);
  CHECK(lab.delivered() == 40 * 12);
}

TEST_CASE("tree: a member that joins or restarts gets the next event at once") {
  TreeLab lab(12);
  lab.shape();
  const TreeLab::Index late = lab.world.add(test::spec("late", {0}));
  lab.world.start(late);
  lab.world.restart(5);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 10s));
  lab.world.run_for(2s);
  lab.world.clear_events();
  lab.send(3, 200ms);
  CHECK(lab.delivered(late) == 1);
  CHECK(lab.delivered(5) == 1);
}

TEST_CASE("tree: invented ids take bounded memory and few grafts") {
  TreeLab lab(4);
  lab.shape();
  RumorId next = 1;
  for (int i = 0; i < 100; ++i) {
    TreeMessage ids{TreeMessage::Kind::ids};
    while (ids.ids.size() < TreeMessage::kIdsMax) ids.ids.push_back(next++);
    lab.say(1, 0, ids);
    lab.world.run_for(10ms);
    for (const Neighbour& link : lab.tree(0).links()) REQUIRE(link.offers.size() <= Tree::kOffersMax);
  }
  CHECK(lab.counted(0, "tree_grafts") > 0);
  CHECK(lab.counted(0, "tree_grafts") <= 10);
  lab.world.run_for(10s);
  for (const Neighbour& link : lab.tree(0).links()) CHECK(link.offers.empty());
}

TEST_CASE("tree: repeated grafts get a rumor twice") {
  TreeLab lab(4);
  lab.shape();
  const RecentRumors& recent = lab.tree(0).recent();
  const RumorId id = recent.at(recent.end() - 1).id;
  const std::uint64_t before = lab.counted(0, "tree_pushes");
  for (int i = 0; i < 20; ++i) {
    lab.say(1, 0, {TreeMessage::Kind::graft, {id, id}});
    lab.world.run_for(20ms);
  }
  CHECK(lab.counted(0, "tree_pushes") - before == 2);
}

TEST_CASE("tree: a node accepts a bounded number of links, and still grafts from other members") {
  TreeLab lab(32);
  lab.world.run_for(35s);
  for (TreeLab::Index from = 1; from < 32; ++from) lab.say(from, 0, {TreeMessage::Kind::ids, {from}});
  lab.world.run_for(20ms);
  CHECK(lab.tree(0).links().size() == Neighbours::kAcceptedMax);
  CHECK(lab.counted(0, "tree_grafts") == 31 - Neighbours::kAcceptedMax);
  CHECK(lab.tree(0).chosen().size() == Broadcast::kChosenMax);
}

TEST_CASE("prune choice: the first rumor of a period, unless it follows the one before too closely") {
  PruneChoice choice(1s);
  const Instant now;
  const auto at = [](int ms) { return wall_from_millis(1'000'000 + ms); };
  choice.consider(1, at(900), now + 100ms);
  choice.consider(2, at(850), now + 150ms);
  choice.consider(3, at(950), now + 150ms);
  CHECK_FALSE(choice.decide(now + 99ms));
  CHECK(choice.decide(now + 100ms) == 2);
  CHECK_FALSE(choice.decide(now + 200ms));
  choice.consider(4, at(800), now + 300ms);  // too late
  CHECK_FALSE(choice.next_deadline());
  choice.consider(5, at(1100), now + 300ms);
  CHECK_FALSE(choice.decide(now + 300ms));
  choice.consider(6, at(2000), now + 1200ms);
  CHECK(choice.decide(now + 1200ms) == 6);
}

TEST_CASE("tree message: ids are whole and bounded") {
  ByteArray<TreeMessage::kSizeMax> buffer;
  CHECK(to_hex(encode_tree_message({TreeMessage::Kind::graft, {0x0102}}, buffer)) == "030201000000000000");
  for (const std::size_t size : {0U, 2U, 8U, 10U, 809U}) CHECK_FALSE(decode_tree_message(ByteVector(size)));
  CHECK(decode_tree_message(ByteVector(801))->ids.size() == 100);
}
