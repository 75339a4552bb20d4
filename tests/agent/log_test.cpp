#include "agent/log.h"

#include <doctest/doctest.h>

#include <boost/json/parse.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <functional>

using namespace quorumor;

namespace {

std::vector<std::string> lines_of(LogFormat format, LogLevel least, const std::function<void(Log&)>& say) {
  char* text = nullptr;
  std::size_t size = 0;
  std::FILE* out = open_memstream(&text, &size);
  REQUIRE(out != nullptr);
  {
    Log log(out, format, least);
    say(log);
  }
  std::fclose(out);
  std::vector<std::string> lines;
  std::string rest(text, size);
  std::free(text);
  for (std::size_t end = rest.find('\n'); end != std::string::npos; end = rest.find('\n')) {
    lines.push_back(rest.substr(0, end));
    rest.erase(0, end + 1);
  }
  CHECK(rest.empty());
  return lines;
}

Instant at(Duration d) { return Instant{d}; }

}  // namespace

TEST_CASE("a line for people: time, level, sentence") {
  const auto lines = lines_of(LogFormat::text, LogLevel::info, [](Log& log) {
    log.write(at(1s), LogLevel::warning, "dead", "member n3 is dead (no answer, accused by n1)", "n3");
  });
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].size() > 25);
  CHECK(lines[0][10] == 'T');
  CHECK(lines[0][23] == 'Z');
  CHECK(lines[0].substr(24) == " warning member n3 is dead (no answer, accused by n1)");
}

TEST_CASE("a line for the journal: the level as a number, and no time, for the journal has one") {
  const auto lines = lines_of(LogFormat::journal, LogLevel::debug, [](Log& log) {
    log.write(at(1s), LogLevel::debug, "a", "x");
    log.write(at(1s), LogLevel::info, "b", "x");
    log.write(at(1s), LogLevel::warning, "c", "<0>forged\n<0>line", "n3");
    log.write(at(1s), LogLevel::error, "d", "x");
  });
  CHECK(lines == std::vector<std::string>{"<7>x", "<6>x", "<4><0>forged?<0>line", "<3>x"});
}

TEST_CASE("a line for collectors is one JSON object") {
  const auto lines = lines_of(LogFormat::json, LogLevel::info, [](Log& log) {
    log.write(at(1s), LogLevel::error, "join_refused", "a \"quoted\" \\ reason\n{forged}", "n1");
    log.write(at(1s), LogLevel::info, "start", "listens");
  });
  REQUIRE(lines.size() == 2);
  const auto first = boost::json::parse(lines[0]).as_object();
  CHECK(first.at("level") == "error");
  CHECK(first.at("event") == "join_refused");
  CHECK(first.at("message") == "a \"quoted\" \\ reason?{forged}");
  CHECK(first.at("member") == "n1");
  CHECK(first.at("time").as_string().size() == 24);
  const auto second = boost::json::parse(lines[1]).as_object();
  CHECK(second.size() == 4);
}

TEST_CASE("control characters cannot forge a line") {
  const auto lines = lines_of(LogFormat::text, LogLevel::info, [](Log& log) {
    log.write(at(1s), LogLevel::info, "note", "a\nb\rc\x1b[2J\x7f %v {} {0}");
  });
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].substr(33) == "a?b?c?[2J? %v {} {0}");
}

TEST_CASE("what is below the level is dropped and takes nobody's turn") {
  const auto lines = lines_of(LogFormat::text, LogLevel::warning, [](Log& log) {
    for (int i = 0; i < 50; ++i) log.write(at(1s), LogLevel::info, "x", "hidden");
    log.write(at(1s), LogLevel::warning, "x", "shown");
  });
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].find("shown") != std::string::npos);
}

TEST_CASE("levels by name") {
  CHECK(parse_log_level("debug") == LogLevel::debug);
  CHECK(parse_log_level("info") == LogLevel::info);
  CHECK(parse_log_level("warning") == LogLevel::warning);
  CHECK(parse_log_level("error") == LogLevel::error);
  CHECK(!parse_log_level("warn"));
  CHECK(!parse_log_level(""));
}

TEST_CASE("a flood is cut and told of once its window is over") {
  const auto lines = lines_of(LogFormat::text, LogLevel::info, [](Log& log) {
    for (int i = 0; i < 25; ++i) log.write(at(1s), LogLevel::info, "dead", "flood");
    log.write(at(2s), LogLevel::info, "joined", "other");
    REQUIRE(log.next_due());
    CHECK(*log.next_due() == at(11s));
    log.tell_suppressed(at(11s));
    CHECK(!log.next_due());
    log.write(at(12s), LogLevel::info, "dead", "again");
  });
  REQUIRE(lines.size() == 13);
  CHECK(lines[9].find("flood") != std::string::npos);
  CHECK(lines[10].find("other") != std::string::npos);
  CHECK(lines[11].find("15 more lines about 'dead' were left out") != std::string::npos);
  CHECK(lines[12].find("again") != std::string::npos);
}

TEST_CASE("a log that ends says what it has left out, though no window is over") {
  const auto lines = lines_of(LogFormat::text, LogLevel::info, [](Log& log) {
    for (int i = 0; i < 25; ++i) log.write(at(1s), LogLevel::info, "user_event", "flood");
    log.write(at(1s), LogLevel::info, "leaving", "bye");
  });
  REQUIRE(lines.size() == 12);
  CHECK(lines[11].find("15 more lines about 'user_event' were left out") != std::string::npos);
}

TEST_CASE("many sources stay below the limits of journald and rsyslog, and only in the journal's format") {
  const auto count = [](LogFormat format, int senders, unsigned burst, Duration length) {
    return lines_of(format, LogLevel::info,
                    [&](Log& log) {
                      int sent = 0;
                      for (Duration t = 1s; t < 1s + length; t += length / 24'000) {
                        const std::string sender = "n" + std::to_string(sent++ % senders);
                        log.write_from(sender, "event", at(t), LogLevel::info, "event", "a use", {}, burst);
                      }
                    })
        .size();
  };
  CHECK(count(LogFormat::journal, 1, Log::kGuardedBurst, 600s) < 16'000);
  CHECK(count(LogFormat::journal, 1000, 10, 600s) < 17'000);
  CHECK(count(LogFormat::journal, 1000, 10, 30s) < 5000);
  CHECK(count(LogFormat::text, 1, Log::kGuardedBurst, 600s) == 24'000);
  CHECK(count(LogFormat::text, 1, Log::kGuardedBurst, 9s) <= Log::kGuardedBurst + 1);
}

TEST_CASE("members that fill the journal's share hide neither a quiet member nor a guarded event") {
  const auto lines = lines_of(LogFormat::journal, LogLevel::info, [](Log& log) {
    for (int i = 0; i < 2000; ++i)
      log.write_from(std::to_string(i / 10), "query", at(1s), LogLevel::info, "query", "x");
    log.write_from("quiet", "query", at(1s), LogLevel::info, "query", "first");
    log.write_from("quiet", "query", at(1s), LogLevel::info, "query", "second");
    for (int i = 0; i < 20; ++i)
      log.write_from("ops", "event", at(1s), LogLevel::info, "event", "guarded", {}, Log::kGuardedBurst);
  });
  CHECK(std::ranges::count(lines, "<6>first") == 1);
  CHECK(std::ranges::count(lines, "<6>guarded") == 20);
  CHECK(std::ranges::count(lines, "<6>1 more lines about 'query' were left out, all of quiet") == 1);
}

TEST_CASE("the last words are never left out") {
  const auto lines = lines_of(LogFormat::text, LogLevel::error, [](Log& log) {
    for (int i = 0; i < 20; ++i) log.write_last(LogLevel::info, "end", "bye");
  });
  CHECK(lines.size() == 20);
}

TEST_CASE("a reader that stands still delays nobody, and hears later how much it has missed") {
  int ends[2];
  REQUIRE(::pipe2(ends, O_CLOEXEC) == 0);
  std::FILE* const out = ::fdopen(ends[1], "w");
  REQUIRE(out != nullptr);
  const std::string long_line(1000, 'x');
  std::string read;
  {
    Log log(out, LogFormat::text, LogLevel::info);
    for (int i = 0; i < 1000; ++i) log.write_last(LogLevel::info, "note", long_line);  // a pipe holds 64 KiB
    ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
    std::string buffer(1 << 20, ' ');
    const ssize_t got = ::read(ends[0], buffer.data(), buffer.size());
    REQUIRE(got > 10'000);
    log.write_last(LogLevel::info, "note", "there again");
    const ssize_t more = ::read(ends[0], buffer.data(), buffer.size());
    REQUIRE(more > 0);
    read = buffer.substr(0, static_cast<std::size_t>(more));
  }
  CHECK(read.find(" lines are lost, because nobody read this log\n") != std::string::npos);
  CHECK(read.ends_with(" there again\n"));
  std::fclose(out);
  ::close(ends[0]);
}
