// JSON lines for one reader: the answers to a query, or the keys that a watcher has selected. A line is freed once it
// is sent. Its payload stays shared until then, and is encoded a piece at a time, so that megabytes neither block the
// protocol's thread nor exist twice.
#pragma once

#include "base/payload.h"

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace quorumor {

// "text" if the payload is printable, otherwise "base64".
const char* payload_encoding(Bytes payload) noexcept;

class LineQueue {
 public:
  // `limit`: bytes that may wait. Beyond it the reader is too slow: the queue ends with a line that says so.
  explicit LineQueue(std::size_t limit) : limit_(limit) {}

  // These four do nothing after the end.
  void add(std::string line);
  // Requires: `line` has a field of this name with the value "". The payload takes its place, in `encoding`.
  void add(std::string line, std::string_view field, Payload payload, std::string_view encoding);
  void add_bytes(Payload payload);  // as they are, without a newline
  void end() noexcept { is_over_ = true; }
  // From now on at most `more` bytes may wait in addition to those that wait now.
  void limit_growth(std::size_t more) noexcept { limit_ = waiting_ + more; }

  // The next bytes, each line with its newline; about `size_hint` of them, or none if none wait.
  std::string take(std::size_t size_hint);
  bool is_empty() const noexcept { return lines_.empty(); }
  bool is_over() const noexcept { return is_over_; }  // no line will be added
  bool has_overflowed() const noexcept { return has_overflowed_; }

 private:
  struct Line {
    std::string head;
    Payload payload{};
    enum class Form : std::uint8_t { text, base64, bytes } form = Form::text;
    std::string tail{};
    std::size_t size() const noexcept { return head.size() + bytes_of(payload).size() + tail.size(); }
  };
  void push(Line line);

  std::deque<Line> lines_;
  std::size_t limit_;
  std::size_t waiting_ = 0;  // the sizes of lines_
  std::size_t taken_ = 0;    // of the first line's payload; 0: that line has not begun
  bool is_over_ = false;
  bool has_overflowed_ = false;
};

}  // namespace quorumor
