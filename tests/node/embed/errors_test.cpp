#include "embedded.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

// "code: message"
std::string code_and_message(const std::function<void()>& call) {
  try {
    call();
  } catch (const Error& error) {
    return std::string(to_string(error.code())) + ": " + error.what();
  }
  return "no error";
}

}  // namespace

TEST_CASE("an error of the library has the code of the operation's failure") {
  test::Embedded e;
  const auto first = e.start_first({});
  CHECK(code_and_message([&] { first->broadcast("quorumor.x", ""); }).starts_with("invalid: "));
  CHECK(code_and_message([&] { first->send("nobody", "job", ""); }).starts_with("not_found: "));
  CHECK(code_and_message([&] { first->rotate_key(); }).starts_with("busy: "));
  first->close();
  CHECK(code_and_message([&] { first->broadcast("late", ""); }) == "closed: this node has ended");
  CHECK(code_and_message([&] { first->query("late", ""); }) == "closed: this node has ended");

  const auto alone = e.start_second(*first, {});
  const std::string not_joined = "not_joined: this node has not joined a cluster yet; call wait_joined first";
  CHECK(code_and_message([&] { alone->broadcast("early", ""); }) == not_joined);
  CHECK(code_and_message([&] { alone->query("early", ""); }) == not_joined);
  CHECK(code_and_message([&] { alone->send("n1", "early", ""); }) == not_joined);
  CHECK(code_and_message([&] { alone->wait_joined(1ms); }).starts_with("timed_out: "));
}

TEST_CASE("an error of the library names options, and keeps a path that looks like a flag") {
  const test::TemporaryFolder folder;
  NodeOptions options;
  options.directory = (folder.path() / "left--join").string();
  options.bind = {"127.0.0.1:0"};
  REQUIRE(make_private_directory(options.directory).has_value());
  test::check_message(code_and_message([&] { Node::start(options, {}); }),
                      {"left--join holds no node yet; set NodeOptions::invitation"});
}
