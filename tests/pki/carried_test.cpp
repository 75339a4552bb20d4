#include "pki/files/carried.h"

#include "node/io/store/helpers.h"

#include <unistd.h>

#include <string>
#include <vector>

using namespace quorumor;
using namespace quorumor::test;

namespace {

ByteVector carried_sample(std::size_t size) {
  ByteVector out(size);
  for (std::size_t i = 0; i < size; ++i) out[i] = static_cast<std::byte>(i * 37);
  return out;
}

std::string with_breaks_as(const std::string& text, const std::string& replacement) {
  std::string out;
  for (const char c : text) out += c == '\n' ? replacement : std::string(1, c);
  return out;
}

std::string as_utf16(const std::string& text) {
  std::string out = "\xff\xfe";
  for (const char c : text) out.append({c, '\0'});
  return out;
}

// What editors, terminals and mail programs make of a text.
std::vector<std::string> pasted_forms(const std::string& text) {
  std::string wrapped = "> ";
  for (std::size_t at = 0; at < text.size(); at += 13) wrapped += text.substr(at, 13) + "=\r\n> > ";
  return {text,
          "\xef\xbb\xbf" + with_breaks_as(text, "\r\n"),
          with_breaks_as(text, " "),
          with_breaks_as(text, "\n\n\t\xc2\xa0"),
          "Hi Ann - as promised:\n```\n" + text + "\n```\nBob\n-- \nsent from my phone",
          text + "\nOn Monday you wrote:\n> " + with_breaks_as(text, "\n> "),
          wrapped,
          as_utf16(text)};
}

}  // namespace

TEST_CASE("the text forms never change") {
  CHECK(to_text_block("ORDER", as_bytes("abc")) ==
        "-----BEGIN QUORUMOR ORDER-----\nYWJjKaxq+w==\n-----END QUORUMOR ORDER-----\n");
  CHECK(to_token_line("qt1", as_bytes("abc")) == "qt1-AwAAAGFiYymsavs");
}

TEST_CASE("both text forms survive pasting") {
  for (const std::size_t size : {0U, 1U, 2U, 44U, 300U}) {
    const ByteVector record = carried_sample(size);
    for (const std::string& text : pasted_forms(to_text_block("BUNDLE", record))) {
      CAPTURE(text);
      const auto read = from_carried(as_bytes(text), size, "F");
      CHECK((read && equal(read.value(), record)));
    }
    for (const std::string& text : pasted_forms("it begins with qt1- and is\n" + to_token_line("qt1", record))) {
      CAPTURE(text);
      const auto read = from_token_line("qt1", as_bytes(text), size, "F");
      CHECK((read && equal(read.value().view(), record)));
    }
  }
}

TEST_CASE("a changed or missing character is noticed") {
  const std::string block = to_text_block("BUNDLE", carried_sample(41)),
                    line = to_token_line("qt1", carried_sample(40));
  const auto damaged = [](std::string text, std::size_t at, bool is_lost) {
    return text.replace(at, 1, is_lost ? "" : text[at] == 'A' ? "B" : "A");
  };
  for (const bool is_lost : {false, true}) {
    for (std::size_t at = block.find('\n') + 1; block[at] != '\n'; ++at) {
      check_message(message_of(from_carried(as_bytes(damaged(block, at, is_lost)), 99, "F")), {"F is damaged"});
    }
    for (std::size_t at = 4; at < line.size(); ++at) {
      check_message(message_of(from_token_line("qt1", as_bytes(damaged(line, at, is_lost)), 99, "F")), {"damaged"});
    }
  }
}

TEST_CASE("each refusal of a carried record names its cause") {
  const std::string block = to_text_block("BUNDLE", carried_sample(100));
  const auto refusal = [](const std::string& text) { return message_of(from_carried(as_bytes(text), 100, "F")); };
  check_message(refusal(block.substr(0, 90)), {"END line is missing"});
  check_message(refusal(block.substr(40)), {"BEGIN line is missing"});
  CHECK(from_carried(as_bytes(block.substr(40) + block + block.substr(40)), 1 << 20, "mail"));
  check_message(refusal(block + to_text_block("BUNDLE", carried_sample(9))), {"several different"});
  check_message(refusal(to_text_block("BUNDLE", carried_sample(101))), {"too large"});
  check_message(refusal(std::string(101, '\0')), {"too large"});
  check_message(refusal(as_utf16("QBNDL1")), {"UTF-16", "--text"});
  check_message(refusal(as_utf16(block).substr(2)), {"UTF-16", "save it as UTF-8"});
  check_message(refusal(with_breaks_as(block, "\\n")), {"damaged", "JSON escapes"});
  std::string dashes;
  for (const char c : block) dashes += c == '-' ? "\u2014" : std::string(1, c);
  check_message(refusal(dashes), {"typographic dashes"});
  check_message(message_of(from_token_line("qt1", as_bytes("qt1\u2013AwAAAGFiYymsavs"), 100, "F")), {"typographic"});
  check_message(message_of(from_token_line("qt1", as_bytes(block), 100, "F")), {"no token", "qt1-"});
  CHECK(!from_token_line("qt1", as_bytes(to_token_line("qt1", carried_sample(101))), 100, "F").has_value());
}

TEST_CASE("a binary record stays as it is, even with a block inside") {
  const std::string binary = std::string("QORD\0", 5) + to_text_block("ORDER", carried_sample(3));
  CHECK(equal(from_carried(as_bytes(binary), 999, "F").value(), as_bytes(binary)));
}

TEST_CASE("a file is binary unless text is asked for, and both are read") {
  const TemporaryFolder folder;
  const ByteVector record = carried_sample(200'000);
  for (const bool text : {false, true}) {
    const std::string file = (folder / "r").string();
    REQUIRE(write_carried({file, text}, "RENEWAL", record).has_value());
    CHECK(equal(read_existing_file(file, 999'999, Privacy::open).value().view(), record) == !text);
    CHECK(equal(read_carried(file, record.size()).value(), record));
  }
}

TEST_CASE("a pipe is read up to the limit") {
  const ByteVector record = carried_sample(10'000);
  for (const std::size_t limit : {record.size(), record.size() - 1}) {
    int ends[2];
    REQUIRE(::pipe(ends) == 0);
    const Descriptor reader(ends[0]);
    REQUIRE(::write(ends[1], record.data(), record.size()) == 10'000);
    ::close(ends[1]);
    const auto read = read_input("/dev/fd/" + std::to_string(reader.get()), limit, Privacy::secret);
    CHECK((read && equal(read.value().view(), record)) == (limit == record.size()));
  }
}
