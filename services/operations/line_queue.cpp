#include "services/operations/line_queue.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/utf8.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr std::string_view kTextEncoding = "text";
constexpr const char* kTooSlow =
    R"({"error":"this reader was too slow, and has lost lines; ask again, and read faster"})";

// Printable text has no other character that JSON escapes, so it can be cut anywhere.
void append_escaped(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n' || c == '\t') out += '\\';
    out += c == '\n' ? 'n' : c == '\t' ? 't' : c;
  }
}

}  // namespace

const char* payload_encoding(Bytes payload) noexcept { return is_printable_utf8(as_text(payload)) ? "text" : "base64"; }

void LineQueue::add(std::string line) { push({std::move(line)}); }

void LineQueue::add(std::string line, std::string_view field, Payload payload, std::string_view encoding) {
  // Quotes inside a JSON string are escaped, so no value can contain this.
  const std::string empty_field = '"' + std::string(field) + R"(":"")";
  const std::size_t found = line.find(empty_field);
  QUORUMOR_ASSERT(found != std::string::npos);
  const std::size_t cut = found + empty_field.size() - 1;
  std::string tail = line.substr(cut);
  line.resize(cut);
  push({std::move(line), std::move(payload), encoding == kTextEncoding ? Line::Form::text : Line::Form::base64,
        std::move(tail)});
}

void LineQueue::add_bytes(Payload payload) {
  if (!bytes_of(payload).empty()) push({{}, std::move(payload), Line::Form::bytes});
}

void LineQueue::push(Line line) {
  if (is_over_) return;
  repair_utf8(line.head);
  repair_utf8(line.tail);
  if (waiting_ + line.size() > limit_) {
    lines_.resize(taken_ > 0 ? 1 : 0);  // a line that has begun is completed
    waiting_ = lines_.empty() ? 0 : lines_.front().size();
    line = {kTooSlow};
    is_over_ = has_overflowed_ = true;
  }
  waiting_ += line.size();
  lines_.push_back(std::move(line));
}

std::string LineQueue::take(std::size_t size_hint) {
  const std::size_t piece_max = (size_hint / 3 + 1) * 3;  // so that base64 has no padding between pieces
  std::string out;
  while (!lines_.empty() && out.size() < size_hint) {
    const Line& line = lines_.front();
    if (taken_ == 0) out += line.head;
    const Bytes rest = bytes_of(line.payload).subspan(taken_);
    const Bytes piece = rest.first(std::min(rest.size(), piece_max));
    switch (line.form) {
      case Line::Form::text: append_escaped(out, as_text(piece)); break;
      case Line::Form::base64: out += encode_base64(piece); break;
      case Line::Form::bytes: out += as_text(piece); break;
    }
    taken_ += piece.size();
    if (piece.size() < rest.size()) break;
    if (line.form != Line::Form::bytes) out.append(line.tail).append("\n");
    waiting_ -= line.size();
    taken_ = 0;
    lines_.pop_front();
  }
  return out;
}

}  // namespace quorumor
