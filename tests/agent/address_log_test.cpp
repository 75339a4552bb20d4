// Which changes of a member's address get a line in the log.
#include "agent/address_log.h"

#include <doctest/doctest.h>

#include <utility>

using namespace quorumor;

namespace {

Endpoint log_address(const char* text) { return Endpoint::parse(text).value(); }

struct AddressLogLab {
  boost::asio::io_context loop;
  std::vector<Endpoint> claimed{log_address("10.0.0.5:7947")};
  MemberView member = [this] {
    MemberView out{};
    out.name = "web";
    out.state = MemberState::alive;
    out.endpoints = &claimed;
    return out;
  }();
  std::string lines;
  AddressLog log{loop, [this](const AddressLog::Visit& visit) { visit(member); },
                 [this](std::string_view /*member*/, const std::string& line, bool is_initial) {
                   lines += (is_initial ? "initial: " : "") + line.substr(line.find(") ") + 2);
                 }};

  std::string look() {
    log.look();
    return std::exchange(lines, {});
  }
};

}  // namespace

TEST_CASE("the address log has one line for a join, a restart and a move") {
  AddressLogLab lab;
  lab.member.source = log_address("10.0.0.5:40000");
  lab.log.on_notice({.kind = ReportHeader::Kind::joined});
  lab.loop.run_one();  // the cancelled wait
  lab.loop.run_one();
  CHECK(std::exchange(lab.lines, {}) == "initial: is at 10.0.0.5:7947");
  CHECK(lab.look().empty());
  ++lab.member.at.generation.value;
  CHECK(lab.look() == "is at 10.0.0.5:7947 after a restart");
  lab.claimed = {log_address("10.0.0.6:7947"), log_address("[fd00::6]:7947")};
  CHECK(lab.look() == "is at 10.0.0.6:7947, [fd00::6]:7947");
  lab.member.id[0] = std::byte{1};
  lab.member.source = {};
  lab.member.state = MemberState::left;  // before the first look
  CHECK(lab.look() == "is at 10.0.0.6:7947, [fd00::6]:7947");
}

TEST_CASE("the address log has each new source that a member does not claim") {
  AddressLogLab lab;
  const auto look_from = [&lab](const char* source) {
    lab.member.source = log_address(source);
    return lab.look();
  };
  lab.member.endpoints = nullptr;
  CHECK(lab.look().empty());
  CHECK(look_from("192.0.2.1:4000") == "claims no address; its traffic comes from 192.0.2.1:4000");
  lab.member.endpoints = &lab.claimed;
  CHECK(lab.look() == "initial: is at 10.0.0.5:7947");
  CHECK(look_from("10.0.0.5:7947").empty());
  CHECK(look_from("192.0.2.1:4001").empty());
  CHECK(look_from("192.0.2.2:4000") == "is at 10.0.0.5:7947; its traffic comes from 192.0.2.2:4000");
  CHECK(look_from("192.0.2.1:4000") == "is at 10.0.0.5:7947; its traffic comes from 192.0.2.1:4000");
}
