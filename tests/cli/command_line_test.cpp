// suggest, mistakes, times and passphrase_file: small helpers of the command line.
#include "base/suggest.h"
#include "cli/common/mistakes.h"
#include "cli/common/value_options.h"
#include "pki/files/passphrase_source.h"
#include "pki/times.h"

#include "node/io/store/helpers.h"

#include <CLI/CLI.hpp>

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("edit distance: insertion, deletion, replacement, neighbours swapped") {
  struct {
    const char* a;
    const char* b;
    std::size_t distance;
  } const cases[] = {
      {"", "", 0},      {"", "abc", 3},     {"abc", "", 3},    {"abc", "abc", 0},        {"abc", "abd", 1},
      {"abc", "ab", 1}, {"abc", "abxc", 1}, {"abc", "acb", 1}, {"mebers", "members", 1}, {"kitten", "sitting", 3},
      {"ca", "abc", 3},
  };
  for (const auto& c : cases) {
    CAPTURE(c.a);
    CHECK(edit_distance(c.a, c.b) == c.distance);
    CHECK(edit_distance(c.b, c.a) == c.distance);
  }
}

TEST_CASE("suggestions are near, the nearest, or none") {
  const std::vector<std::string> words = {"members", "admit", "agent", "init", "show"};
  struct {
    const char* typed;
    const char* meant;
  } const cases[] = {
      {"mebers", "members"}, {"MEMBERS", ""}, {"amdit", "admit"}, {"agnt", "agent"}, {"in", ""},
      {"inot", "init"},      {"xyz", ""},     {"", ""},           {"int", "init"},
  };
  for (const auto& c : cases) {
    CAPTURE(c.typed);
    CHECK(suggest(c.typed, words).value_or("") == c.meant);
  }
  CHECK(!suggest(std::string(100, 'a'), {std::string(100, 'a')}).has_value());
}

namespace {

struct CommandLine {
  CLI::App app{"test"};
  std::string label, state;
  CommandLine() {
    app.name("quorumor");
    auto* group = app.add_subcommand("authority", "");
    auto* init = group->add_subcommand("init", "");
    init->add_option("-l,--label", label, "What it is called")->required();
    app.add_subcommand("members", "")->add_flag("--json");
    app.get_subcommand("members")->add_option("--state", state)->check(CLI::IsMember({"alive", "dead"}));
    app.add_subcommand("status", "");
    app.add_subcommand("dev", "")->allow_extras();
  }
  std::string mistake(const std::vector<const char*>& words) {
    std::vector<const char*> argv = {"quorumor"};
    argv.insert(argv.end(), words.begin(), words.end());
    const auto found = find_mistake(app, static_cast<int>(argv.size()), argv.data());
    if (found) CHECK(found->is_usage());
    return found ? found->message : "";
  }
};

}  // namespace

TEST_CASE("mistyped words are named, known ones pass") {
  CommandLine c;
  struct {
    std::vector<const char*> words;
    const char* says;
  } const cases[] = {
      {{}, ""},
      {{"--help"}, ""},
      {{"-h"}, ""},
      {{"members", "--json"}, ""},
      {{"authority", "init", "--label=x"}, ""},
      {{"authority", "init", "-l", "x"}, ""},
      {{"authority", "init", "--label", "--", "--lable"}, ""},
      {{"authority", "--help"}, ""},
      {{"dev", "--anything"}, ""},
      {{"mebers"}, "unknown subcommand 'mebers'; did you mean 'members'?"},
      {{""}, "unknown subcommand ''; `quorumor --help` lists them"},
      {{"zzz"}, "unknown subcommand 'zzz'; `quorumor --help` lists them"},
      {{"authority", "inti"}, "unknown subcommand 'inti' of `quorumor authority`; did you mean 'init'?"},
      {{"authority", "--jsno", "init"},
       "unknown option '--jsno' of `quorumor authority`; `quorumor authority --help` lists them"},
      {{"--hlep"}, "unknown option '--hlep' of `quorumor`; did you mean '--help'?"},
      {{"authority", "init", "--lable=x"},
       "unknown option '--lable' of `quorumor authority init`; did you mean '--label'?"},
      {{"authority", "init", "--label", ""},
       "--label: the value is empty; if a script sets it from a variable, check that variable"},
      {{"authority", "init", "--label="},
       "--label: the value is empty; if a script sets it from a variable, check that variable"},
      {{"authority", "init", "--label", "--label", "x"},
       "--label needs a value, and '--label' is an option; if a script sets it from a variable, check that variable"},
      {{"authority", "init", "--label", "-x"}, ""},
      {{"members", "-json"}, "unexpected argument '-json'; options have two dashes: --json"},
      {{"members", "-status=alive"}, "unknown option '--status' of `quorumor members`; did you mean '--state'?"},
      {{"info"}, "unknown subcommand 'info'; did you mean 'status'?"},
      {{"--json", "members"}, "--json belongs after a subcommand, as in `quorumor members --json ...`"},
      {{"authority", "--label", "x"},
       "--label belongs after a subcommand, as in `quorumor authority init --label ...`"},
      {{"members", "--jsn"}, "unknown option '--jsn' of `quorumor members`; did you mean '--json'?"},
  };
  for (const auto& k : cases) CHECK(c.mistake(k.words) == k.says);
}

TEST_CASE("what CLI11 finds wrong, in plain words") {
  struct {
    const char* line;
    const char* says;
  } const cases[] = {
      {"authority init", "--label is required (what it is called); `quorumor authority init --help` tells more"},
      {"authority init --label", "--label needs a value; `quorumor authority init --help` tells more"},
      {"authority init --label a --label b",
       "--label is given more than once; `quorumor authority init --help` tells more"},
      {"members --state failed",
       "'failed' is not a valid value for --state (choose from alive, dead); `quorumor members --help` tells more"},
      {"authority init --label a b", "unexpected argument 'b'; `quorumor authority init --help` tells more"},
  };
  for (const auto& k : cases) {
    CAPTURE(k.line);
    CommandLine c;
    std::string message;
    try {
      c.app.parse(k.line);
    } catch (const CLI::ParseError& error) {
      message = usage_failure(c.app, error).message;
    }
    CHECK(message == k.says);
  }
}

TEST_CASE("times") {
  struct {
    const char* text;
    std::int64_t seconds;
  } const good[] = {
      {"1970-01-01T00:00:00Z", 0},
      {"2026-12-31T23:59:59Z", 1'798'761'599},
      {"2024-02-29T12:00:00Z", 1'709'208'000},
      {"9999-12-31T23:59:59Z", 253'402'300'799},
      {"2000-03-01T00:00:01Z", 951'868'801},
  };
  for (const auto& c : good) {
    CAPTURE(c.text);
    CHECK(parse_time(c.text) == wall_from_seconds(c.seconds));
    CHECK(parse_time(std::to_string(c.seconds)) == wall_from_seconds(c.seconds));
    CHECK(to_text(wall_from_seconds(c.seconds)) == c.text);
    CHECK(!parse_rfc3339(std::to_string(c.seconds)).has_value());
  }
  for (const char* bad : {"",
                          "2026-12-31T23:59:60Z",
                          "2026-12-31T24:00:00Z",
                          "2026-13-01T00:00:00Z",
                          "2025-02-29T00:00:00Z",
                          "1969-12-31T23:59:59Z",
                          "2026-12-31T23:59:59+",
                          "-1",
                          "01/02/2026",
                          "20261331",
                          "2026-12/31",
                          "2026-12-311:00",
                          "2026-12-31 11:00 PM",
                          "2026-12-31 11:00 CET",
                          "9999-12-31T23:59:59-01:00",
                          "+1",
                          "0x1",
                          "1.5",
                          "253402300800",
                          "99999999999999999999",
                          "2026-00-10T00:00:00Z",
                          "2026-01-00T00:00:00Z"}) {
    CAPTURE(bad);
    CHECK(!parse_time(bad).has_value());
  }
}

TEST_CASE("times as people write them; stored files have one form") {
  for (const char* text :
       {"2026-12-31", "2026/12/31", "2026.12.31", "20261231", " 2026-12-31\r\n", "2026-12-31 23:59:59",
        "2026-12-31t23:59:59z", "2026-12-31T23:59:59.999Z", "2026-12-31 23:59:59 UTC", "2027-1-1 0:59:59+01:00",
        "2026-12-31 18:29:59 -0530", "2027-01-01T01:59:59+02"}) {
    CAPTURE(std::string(text));
    CHECK(parse_time(text) == wall_from_seconds(1'798'761'599));
    CHECK(!parse_rfc3339(text).has_value());
  }
  CHECK(parse_time("2026-12-31 23:59") == wall_from_seconds(1'798'761'540));
  CHECK(time_problem("01/02/2026").find("day and month") != std::string::npos);
}

TEST_CASE("every integer option is decimal") {
  const auto read = [](const char* line) {
    CLI::App app;
    int days = 0;
    std::uint64_t count = 0;
    CLI::App* const command = app.add_subcommand("c");
    command->add_option("--days", days)->check(CLI::Range(1, 100));
    command->add_option("--count", count);
    read_values_as_typed(app);
    try {
      app.parse(line);
    } catch (const CLI::ParseError&) {
      return std::string("refused");
    }
    return std::to_string(static_cast<std::uint64_t>(days) + count);
  };
  CHECK(read("c --days 030") == "30");
  CHECK(read("c --days 09") == "9");
  CHECK(read("c --days ' +030 '") == "30");
  CHECK(read("c --days 0101") == "refused");
  CHECK(read("c --count 1_000") == "1000");
  CHECK(read("c --count=-1") == "refused");
  CHECK(read("c --count 18446744073709551616") == "refused");
}

TEST_CASE("options for durations and times") {
  CLI::App app;
  Duration expires = 1h;
  std::optional<WallTime> until;
  add_duration(&app, "--expires", expires, "", 1s, 240h);
  add_time(&app, "--until", until, "");
  app.parse("--expires 7d --until 2026-12-31");
  CHECK(expires == 168h);
  CHECK(until == wall_from_seconds(1'798'761'599));
  CHECK_THROWS_AS(app.parse("--expires 11d"), CLI::ValidationError);
  CHECK_THROWS_AS(app.parse("--expires 7"), CLI::ValidationError);
  CHECK_THROWS_AS(app.parse("--until 01/02/2026"), CLI::ValidationError);
}

TEST_CASE("passphrase files") {
  TemporaryFolder folder;
  const fs::path file = folder / "p";
  struct {
    std::string content;
    std::string phrase;
  } const cases[] = {
      {"a b", "a b"},
      {"a b\n", "a b"},
      {"a b\r\n", "a b"},
      {" a\t", " a\t"},
      {"", ""},
      {"\n", ""},
      {"a\nb\n", ""},
      {std::string(1024, 'x'), std::string(1024, 'x')},
      {std::string(1024, 'x') + "\n", std::string(1024, 'x')},
      {std::string(1025, 'x'), ""},
      {std::string(5000, 'x'), ""},
  };
  for (const auto& c : cases) {
    CAPTURE(c.content);
    REQUIRE(write_file_atomically(file, as_bytes(c.content), Privacy::secret).has_value());
    const auto phrase = read_passphrase({file.string(), {}});
    CHECK(phrase.has_value() == !c.phrase.empty());
    if (phrase) CHECK(as_text(phrase.value()->view()) == c.phrase);
    if (!phrase) check_message(message_of(phrase), {file.string()});
  }
  REQUIRE(::chmod(file.c_str(), 0644) == 0);
  check_message(message_of(read_passphrase({file.string(), {}})), {"chmod 600"});
  check_message(message_of(read_passphrase({(folder / "absent").string(), {}})), {"does not exist"});
  CHECK(!read_passphrase({}).value().has_value());
}

TEST_CASE("a passphrase that systemd hands over") {
  TemporaryFolder folder;
  spill(folder / "name", "a b\n");  // its mode and owner are systemd's affair
  ::unsetenv("CREDENTIALS_DIRECTORY");
  check_message(message_of(read_passphrase({{}, "name"})), {"no systemd credentials", "LoadCredential=name"});
  ::setenv("CREDENTIALS_DIRECTORY", folder.path().c_str(), 1);
  CHECK(as_text(read_passphrase({{}, "name"}).value()->view()) == "a b");
  check_message(message_of(read_passphrase({{}, "other"})), {"other does not exist"});
  for (const char* name : {"../name", "a/b", "..", "."}) {
    check_message(message_of(read_passphrase({{}, name})), {"is not a valid name"});
  }
  check_message(message_of(read_passphrase({"f", "name"})), {"give only one of them"});
  ::unsetenv("CREDENTIALS_DIRECTORY");
}
