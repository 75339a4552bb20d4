// Collects a program's output in bounded memory: the end for the log, and the beginning as the answer to a query.
#pragma once

#include "base/utf8.h"
#include "wire/limits.h"

#include <unistd.h>

#include <array>
#include <string>
#include <utility>

namespace quorumor {

class ProgramOutput {
 public:
  static constexpr std::size_t kTailKept = 1024;

  // One byte more than an answer carries shows that the answer is truncated.
  explicit ProgramOutput(bool is_answer) : head_most_(is_answer ? limits::kLargePayload + 1 : 0) {}

  // Reads what is ready on a non-blocking pipe, up to 1 MiB, so that one program cannot starve the others.
  void read_from(int pipe) {
    std::array<char, 64 * 1024> buffer;
    for (int rounds = 0; rounds < 16; ++rounds) {
      const ssize_t got = ::read(pipe, buffer.data(), buffer.size());
      is_closed_ = got == 0;
      if (got <= 0) return;
      const std::string_view news(buffer.data(), static_cast<std::size_t>(got));
      head_ += news.substr(0, head_most_ - head_.size());
      tail_ += news;
      tail_.erase(0, tail_.size() - utf8_end(tail_, kTailKept).size());
    }
  }
  bool is_closed() const noexcept { return is_closed_; }  // no process can write to the pipe any more
  std::string take_head() noexcept { return std::exchange(head_, {}); }
  // The last lines, joined by " | ".
  std::string tail() const {
    std::string text = tail_;
    while (!text.empty() && text.back() == '\n') text.pop_back();
    for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos;) text.replace(at, 1, " | ");
    return text;
  }

 private:
  std::size_t head_most_;
  std::string head_, tail_;
  bool is_closed_ = false;
};

}  // namespace quorumor
