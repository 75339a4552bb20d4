#include "agent/health/http_answer.h"

#include "base/text.h"
#include "base/typed_text.h"

#include <algorithm>
#include <charconv>
#include <string>

namespace quorumor {
namespace {

struct HttpHead {
  unsigned status = 0;  // 0: no valid status line
  std::optional<std::size_t> length{};
  bool is_chunked = false, is_whole = false;
};

// Removes the next line from `text`, and returns it without blanks at its ends. Empty if the line has no end yet.
std::optional<std::string_view> take_http_line(std::string_view& text) {
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  return trim(std::exchange(text, text.substr(end + 1)).substr(0, end));
}

unsigned http_status_of(std::string_view line) {
  if (word_from(line.substr(0, 5)) != "http/") return 0;
  const std::string_view rest = trim_front(line.substr(std::min(line.find_first_of(" \t"), line.size())));
  const std::string_view digits = rest.substr(0, rest.find_first_not_of("0123456789"));
  return digits.size() == 3 ? parse_unsigned<unsigned>(digits).value_or(0) : 0;
}

HttpHead take_http_head(std::string_view& text) {
  HttpHead out{.status = http_status_of(take_http_line(text).value_or(text))};
  while (const auto line = take_http_line(text)) {
    out.is_whole = line->empty();
    if (out.is_whole) break;
    const std::size_t colon = line->find(':');
    const std::string name = word_from(line->substr(0, colon)), value = word_from(line->substr(colon + 1));
    if (name == "content-length") out.length = parse_unsigned<std::size_t>(value);
    if (name == "transfer-encoding") out.is_chunked = value.ends_with("chunked");
  }
  return out;
}

// Appends the data of the chunks to `body`. True if the last chunk has arrived.
bool read_http_chunks(std::string_view text, std::string& body) {
  while (const auto line = take_http_line(text)) {
    if (line->empty()) continue;  // the end of the chunk before
    std::size_t size = 0;
    if (std::from_chars(line->data(), line->data() + line->size(), size, 16).ec != std::errc{}) break;
    if (size == 0) return true;
    body += text.substr(0, size);
    text.remove_prefix(std::min(size, text.size()));
  }
  return false;
}

CheckOutcome no_http_answer(const std::string& why) { return {false, "no valid HTTP answer: " + why}; }

}  // namespace

std::optional<CheckOutcome> judge_http_answer(std::string_view received, bool is_closed) {
  constexpr std::size_t kBodyShown = 200;
  const bool is_full = received.size() >= kHttpAnswerMax, may_grow = !is_closed && !is_full;
  HttpHead head;
  do {  // the final answer follows any number of 1xx answers
    if (may_grow && received.find('\n') == std::string_view::npos) return std::nullopt;
    if (received.empty()) return no_http_answer("the connection ended");
    head = take_http_head(received);
    if (head.status == 0) return no_http_answer("it must begin with a line such as HTTP/1.1 200 OK");
    if (may_grow && !head.is_whole) return std::nullopt;
  } while (head.status / 100 == 1 && head.is_whole);
  if (is_full && !head.is_whole) return no_http_answer("its header is too long");
  std::string body(head.is_chunked ? "" : received.substr(0, head.length.value_or(received.size())));
  const bool is_whole = head.status == 204 || head.status == 304 ||
                        (head.is_chunked ? read_http_chunks(received, body)
                         : head.length   ? body.size() == *head.length
                                         : is_closed);
  if (!is_whole && may_grow) return std::nullopt;
  const std::string status = "HTTP status " + std::to_string(head.status);
  if (head.status / 100 == 2) {
    return is_whole || is_full ? CheckOutcome{true, status} : no_http_answer(status + ", but its body is cut off");
  }
  const std::string shown(trim(std::string_view(body).substr(0, kBodyShown)));
  return CheckOutcome{false, shown.empty() ? status : status + ": " + shown};
}

}  // namespace quorumor
