// The scripts of quorumor/fuzz.h, read and written. They are text, so that people can write seeds and read findings.
#pragma once

#include "quorumor/fuzz.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor::fuzz {

struct Step {
  // The mutator writes the verbs after `wait` only if the Setup has messages, state or large payloads.
  // clang-format off
  enum class Verb : std::uint8_t {
    event, agree, query, answer, fail, tag, untag, crash, start, leave, evict, forget, wait, send, set, unset, stretch
  };
  // clang-format on
  static constexpr unsigned kVerbs = static_cast<unsigned>(Verb::stretch) + 1;
  static constexpr unsigned kBasicVerbs = static_cast<unsigned>(Verb::wait) + 1;
  static constexpr unsigned kMembers = 4;
  static constexpr std::size_t kMost = 64;  // of a script

  unsigned member = 0;
  Verb verb = Verb::wait;
  std::string name{}, bytes{};
  std::uint32_t size = 0;  // of `stretch`

  bool has_name() const noexcept { return has_bytes() || verb == Verb::untag || verb == Verb::unset; }
  bool has_bytes() const noexcept { return verb <= Verb::tag || verb == Verb::send || verb == Verb::set; }
  friend bool operator==(const Step&, const Step&) = default;
};

struct Steps {
  std::vector<Step> all;
  std::string problem;  // of the first line that was left out, for a person; empty: none was
};

Steps read_steps(std::string_view script);
std::string write_steps(const std::vector<Step>& steps);

}  // namespace quorumor::fuzz
