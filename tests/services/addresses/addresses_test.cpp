// The addresses at which members have answered, in a simulated cluster.
#include "services/addresses/addresses.h"

#include "support/labs/support.h"

#include <map>
#include <string>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct AddressLab {
  using Index = sim::World::Index;
  using Found = std::map<std::string, std::string>;
  static constexpr Index kReader = 0, kOther = 1, kSubject = 2;

  AddressLab() {
    world.set_edit_options([this](Index node, CoreOptions& options) {
      if (node == kSubject && !claimed.empty()) options.advertise = claimed;
    });
    world.add(spec("reader"));
    world.add(spec("other", {kReader}));
    world.add(spec("subject", {kReader}));
  }

  void start() {
    world.start(kReader, true);
    world.run_for(100ms);
    for (const Index i : {kOther, kSubject}) world.start(i);
    world.run_for(20s);
  }
  // As `render` asks: again and again, while an answer may come.
  Found ask() {
    Found found;
    const auto is_answered = [&] {
      bool is_asking = false;
      world.act(kReader, [&](NodeCore& core) {
        const auto outputs = core.call(world.now(), AskAddresses{}, 1).value();
        for (const Output& output : outputs) {
          const auto* const all = result_in<api::AnsweredAddresses>(output);
          for (const auto& one : all != nullptr ? *all : api::AnsweredAddresses()) {
            found[one.member] = one.address.value_or("none");
            is_asking = is_asking || one.asking;
          }
        }
        return outputs;
      });
      return !is_asking;
    };
    for (int looks = 0; !is_answered(); ++looks) {
      REQUIRE(looks < 20);
      world.run_for(250ms);
    }
    return found;
  }
  std::string address(Index node) const { return world.endpoint(node).to_string(); }

  sim::World world{72};
  std::vector<Endpoint> claimed;
};

}  // namespace

TEST_CASE("addresses: only one at which the member has answered counts") {
  AddressLab lab;
  const Endpoint own = lab.world.endpoint(AddressLab::kSubject);
  Endpoint other_port = own;
  ++other_port.port;
  std::string expected = "none";
  SUBCASE("a stranger's") { lab.claimed = {Endpoint::v4(203, 0, 113, 9, 7947)}; }
  SUBCASE("another member's") { lab.claimed = {lab.world.endpoint(AddressLab::kOther)}; }
  SUBCASE("that of its router, which its connections come from") { lab.claimed = {other_port}; }
  SUBCASE("a stranger's before its own") {
    lab.claimed = {Endpoint::v4(203, 0, 113, 9, 7947), own};
    expected = own.to_string();
  }
  lab.start();
  CHECK(lab.ask() == AddressLab::Found{{"other", lab.address(AddressLab::kOther)}, {"subject", expected}});
}

TEST_CASE("addresses: a dial finds a member without UDP") {
  AddressLab lab;
  lab.world.set_ports(AddressLab::kSubject, {.is_udp_blocked = true});
  lab.start();
  CHECK(lab.ask().at("subject") == lab.address(AddressLab::kSubject));
}

TEST_CASE("addresses: a failed member keeps its own across a restart of the reader, until it claims another") {
  AddressLab lab;
  lab.start();
  lab.ask();
  lab.world.run_for(60s);  // the member list reaches the disk
  lab.world.crash(AddressLab::kSubject);
  lab.world.run_for(30s);
  lab.world.restart(AddressLab::kReader);
  lab.world.run_for(20s);
  CHECK(lab.ask().at("subject") == lab.address(AddressLab::kSubject));
  lab.claimed = {Endpoint::v4(203, 0, 113, 9, 7947)};
  lab.world.start(AddressLab::kSubject);
  lab.world.run_for(10s);
  CHECK(lab.ask().at("subject") == "none");
}

TEST_CASE("addresses: one that a running member has given up is dropped") {
  AddressLab lab;
  const Endpoint own = lab.world.endpoint(AddressLab::kSubject);
  lab.claimed = {own};
  lab.start();
  REQUIRE(lab.ask().at("subject") == own.to_string());
  bool has_moved = true;
  SUBCASE("it has moved") { lab.world.roam(AddressLab::kSubject, std::nullopt, 1); }
  SUBCASE("it has stayed") { has_moved = false; }
  for (int looks = 0; looks < 300; ++looks) {
    lab.ask();
    lab.world.run_for(1s);
  }
  CHECK((lab.ask().at("subject") != own.to_string()) == has_moved);
}

TEST_CASE("addresses: the file refuses another cluster, and any changed byte") {
  const Addresses::Stored stored{{NodeId{}, Endpoint::v4(192, 0, 2, 1, 7947)}};
  ByteVector file = Addresses::encode({}, stored);
  CHECK(Addresses::decode({}, file) == stored);
  CHECK(!Addresses::decode(ClusterId{std::byte{1}}, file));
  for (std::byte& byte : file) {
    byte ^= std::byte{1};
    CHECK(!Addresses::decode({}, file));
    byte ^= std::byte{1};
  }
}
