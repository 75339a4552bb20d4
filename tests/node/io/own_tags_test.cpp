// A node's own tags: what commands change wins over the configuration, also after a restart.
#include "node/io/runtime/own_tags.h"

#include "helpers.h"
#include "node/io/runtime/tag_writer.h"

#include <doctest/doctest.h>

#include <fstream>
#include <future>

using namespace quorumor;

namespace {

OwnTags loaded(const std::filesystem::path& directory, const Tags& configured) {
  auto out = OwnTags::load(directory, configured);
  REQUIRE(out.has_value());
  return std::move(out).value();
}

}  // namespace

TEST_CASE("changes win over the configuration, and outlast a restart and a new configuration") {
  const test::TemporaryFolder place;
  OwnTags tags = loaded(place.path(), {{"role", "web"}, {"rack", "7"}});
  REQUIRE(tags.change({{"role", "db"}, {"rack", std::nullopt}, {"note", "two words"}}));
  REQUIRE(tags.store());
  const Tags changed{{"role", "db"}, {"note", "two words"}};
  CHECK(tags.in_force() == changed);
  CHECK(decode_tags(tags.metadata()) == changed);
  OwnTags again = loaded(place.path(), {{"role", "web"}, {"rack", "7"}, {"new", ""}});
  CHECK(again.in_force() == Tags{{"role", "db"}, {"note", "two words"}, {"new", ""}});
  REQUIRE(again.configure({{"rack", "8"}}));
  CHECK(again.in_force() == changed);
  REQUIRE(again.change({{"note", std::nullopt}, {"role", std::nullopt}, {"rack", "9"}}));
  REQUIRE(again.store());
  CHECK(loaded(place.path(), {}).in_force() == Tags{{"rack", "9"}});
}

TEST_CASE("what cannot be a tag changes nothing") {
  const test::TemporaryFolder place;
  OwnTags tags = loaded(place.path(), {{"role", "web"}});
  CHECK(tags.change({{"a b", "x"}}).error().is_usage());
  CHECK(tags.change({{"a", "x\ny"}}).error().is_usage());
  CHECK(tags.change({{"a", std::string(600, 'x')}}).error().message.find("512 bytes") != std::string::npos);
  CHECK(tags.configure({{"a", std::string(600, 'x')}}).error().is_usage());
  CHECK(tags.in_force() == Tags{{"role", "web"}});
  REQUIRE(tags.store());
  CHECK(loaded(place.path(), {}).in_force().empty());
}

TEST_CASE("configured tags that no longer fit beside those of commands are left out, and keep no node from starting") {
  const test::TemporaryFolder place;
  OwnTags tags = loaded(place.path(), {{"role", "web"}});
  CHECK(tags.problem().empty());
  REQUIRE(tags.change({{"note", std::string(400, 'x')}}));
  REQUIRE(tags.store());
  const OwnTags again = loaded(place.path(), {{"big", std::string(200, 'y')}, {"role", "web"}});
  CHECK(again.in_force() == Tags{{"note", std::string(400, 'x')}, {"role", "web"}});
  test::check_message(again.problem(), {"big are left out", (place.path() / "tags").string(), "tags --delete"});
  // What no command has caused, whoever wrote the configuration must mend.
  CHECK(OwnTags::load(place.path(), {{"role", std::string(600, 'x')}}).error().is_usage());
}

TEST_CASE("a damaged file is an error that says what to do") {
  for (const char* text : {"set role", "set role web", "sett role web\n", "set r\tle web\n", "delete\n", "\n"}) {
    const test::TemporaryFolder place;
    const auto file = place.path() / "tags";
    std::ofstream(file) << text;
    std::filesystem::permissions(file, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
    CAPTURE(text);
    const auto tags = OwnTags::load(place.path(), {});
    REQUIRE_FALSE(tags.has_value());
    CHECK(tags.error().message.find("tags is damaged; remove it") != std::string::npos);
  }
}

TEST_CASE("tag writer: changes wait for a slow disk, in order and within a limit, and a failed write changes nothing") {
  const test::TemporaryFolder place;
  const auto directory = place.path() / "node";
  std::filesystem::create_directory(directory);
  OwnTags tags = loaded(directory, {});
  boost::asio::io_context loop{1};
  HelperThread helper;
  std::size_t announced = 0, stored = 0, refused = 0;
  const auto writer = std::make_shared<TagWriter>(loop, helper, tags, [&] { ++announced; });
  const auto done = [&](const Fallible<void>& result) { ++(result ? stored : refused); };
  std::promise<void> disk;
  helper.run([slow = disk.get_future().share()] { slow.wait(); });

  writer->change({{"big", std::string(400, 'x')}}, done);
  for (std::size_t i = 1; i <= TagWriter::kWaitingMost; ++i) writer->change({{"n", std::to_string(i)}}, done);
  CHECK(refused == 1);
  CHECK(tags.in_force().empty());
  CHECK_FALSE(writer->configure({{"other", std::string(400, 'y')}}));
  CHECK(writer->configure({{"role", "web"}}));
  disk.set_value();
  REQUIRE(test::run_until(loop, [&] { return stored == TagWriter::kWaitingMost; }));
  const Tags all{{"big", std::string(400, 'x')}, {"n", std::to_string(TagWriter::kWaitingMost - 1)}, {"role", "web"}};
  CHECK(tags.in_force() == all);
  CHECK(loaded(directory, {{"role", "web"}}).in_force() == all);
  CHECK(announced == 3);  // the configuration, and two writes

  std::filesystem::remove_all(directory);
  writer->change({{"n", "lost"}}, done);
  REQUIRE(test::run_until(loop, [&] { return refused == 2; }));
  CHECK(tags.in_force() == all);
}
