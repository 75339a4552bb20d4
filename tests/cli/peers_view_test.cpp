// What each member uses of a node: the API's answer, and the tables that people read.
#include "cli/cluster/peers_view.h"

#include "membership/parts/limits/budgets.h"
#include "node/api/json/answers.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

using namespace quorumor;
namespace json = boost::json;

namespace {

PeerView peer(std::string_view name, std::uint8_t id) {
  PeerView out;
  out.channels.resize(std::size(budgets::kOfMembership));
  out.name = name;
  out.id.fill(std::byte{id});
  return out;
}
ChannelUse& use(PeerView& of, Channel channel) { return of.channels[static_cast<std::size_t>(channel)]; }

using PeersAnswer = api::Received<api::Peers>;

PeersAnswer answer(std::initializer_list<PeerView> peers) {
  PeersJson out;
  for (const PeerView& p : peers) out.add(p);
  return api::from_json<PeersAnswer>(json::parse(std::move(out).finish()));
}

}  // namespace

TEST_CASE("peers: those that were refused most come first, with unused channels left out") {
  PeerView quiet = peer("n1", 1), loud = peer("n2", 2), busy = peer("n3", 3);
  use(quiet, Channel::frames) = {10, 0, 0.1};
  use(busy, Channel::frames) = {900, 0, 0.5};
  use(loud, Channel::frames) = {400, 7, 1.0};
  use(loud, Channel::hints) = {12, 3, 0.25};
  const json::object all = answer({quiet, loud, busy}).source;
  const json::array& peers = all.at("peers").as_array();
  REQUIRE(peers.size() == 3);
  CHECK(peers[0].at("name") == "n2");
  CHECK(peers[1].at("name") == "n3");
  CHECK(peers[2].at("name") == "n1");
  CHECK(peers[0].at("id") == "02020202020202020202020202020202");
  CHECK(peers[0].at("refused") == 10);
  CHECK(peers[0].at("channels").as_object().size() == 2);
  CHECK(peers[0].at("channels").at("hints").at("used") == 12);
}

TEST_CASE("peers: two answers become rates, and counters may wrap between them") {
  PeerView before = peer("n2", 2), now = peer("n2", 2);
  use(before, Channel::frames) = {0xffff'fff0U, 5, 0.5};
  use(now, Channel::frames) = {184, 25, 1.0};
  use(now, Channel::hints) = {12, 4, 0.25};
  const PeersAnswer first = answer({before}), second = answer({now});
  CHECK(peers_text(first, second, 2) ==
        "NAME  FRAMES/S  BUDGET  REFUSED/S  REFUSED  BY CHANNEL\n"
        "n2    100       100%    12         29       frames 25, hints 4\n");
  CHECK(peer_text(first, second, 2) ==
        "CHANNEL  PER SECOND  BUDGET  REFUSED/S  REFUSED\n"
        "frames   100         100%    10         25\n"
        "hints    6           25%     2          4\n");
}

TEST_CASE("peers: a member that has passed on forged records is named, until its budget is back") {
  PeerView forger = peer("n2", 2);
  for (const double share : {0.2, 0.0}) {
    use(forger, Channel::forgeries) = {1, 0, share};
    const PeersAnswer now = answer({forger});
    for (const std::string& shown : {peers_text(now, now, 1), peer_text(now, now, 1)}) {
      CHECK((shown.find("n2 has passed on forged records") != std::string::npos) == (share > 0));
    }
  }
}

TEST_CASE("peers: one member by its id") {
  const PeersAnswer both = answer({peer("n1", 1), peer("n2", 2)});
  PeersAnswer one = both;
  CHECK(keep_peer(one, "02020202020202020202020202020202"));
  REQUIRE(one.source.at("peers").as_array().size() == 1);
  CHECK(one.source.at("peers").as_array()[0].at("name") == "n2");
  PeersAnswer none = both;
  CHECK_FALSE(keep_peer(none, "03030303030303030303030303030303"));
  CHECK(peer_text(none, none, 1).empty());
}

TEST_CASE("peers: a member that is new in the second answer, and one that has used nothing") {
  PeerView now = peer("n2", 2);
  use(now, Channel::frames) = {10, 0, 0};
  CHECK(peers_text(answer({}), answer({now}), 1) ==
        "NAME  FRAMES/S  BUDGET  REFUSED/S  REFUSED  BY CHANNEL\n"
        "n2    0         0%      0          0        -\n");
}

TEST_CASE("peers: what is missing or of another type does not crash a command") {
  const PeersAnswer odd = api::from_json<PeersAnswer>(
      json::parse(R"({"peers": [3, {}, {"name": 5, "channels": {"frames": 3, "x": {"used": "y"}}}]})"));
  CHECK(!peers_text(odd, odd, 1).empty());
  CHECK(!peers_text({}, odd, 1).empty());
  CHECK(peers_text(odd, {}, 1) == "NAME  FRAMES/S  BUDGET  REFUSED/S  REFUSED  BY CHANNEL\n");
}
