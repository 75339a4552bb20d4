// A fuzz target: a function over any bytes. It must not crash, and it asserts what holds for every input.
//
//   FUZZ_TARGET(message) { decode(input); }        // in fuzz/message.cpp; `input` is what a stranger or a liar sent
//
// Each target is linked into a libFuzzer program of its own (engine.cpp), and all of them into the program `replay`,
// which runs the corpora as ordinary tests (replay_main.cpp). docs/development/fuzzing.md says how to add one.
#pragma once

#include "base/assert.h"
#include "base/bytes.h"

#include <algorithm>
#include <string_view>
#include <vector>

namespace quorumor::fuzz {

struct Target {
  // Rewrites the `size` bytes at the beginning of `buffer` so that they stay well-formed, and returns their new size;
  // 0: nothing to rewrite here, then the engine mutates bytes. `other` is another input of the corpus to take parts
  // from; it may be empty.
  using Mutate = std::size_t (*)(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed);
  // Makes a mutated input cheaper to run, whichever mutator made it. Returns its new size.
  using Trim = std::size_t (*)(MutableBytes input, std::uint64_t seed);

  std::string_view name;
  void (*run)(Bytes input);
  Mutate mutate = nullptr;
  Trim trim = nullptr;
};

// How a Mutate ends: copies what it has made into `buffer`, and returns its size; 0 if it does not fit.
inline std::size_t put_mutated(Bytes made, MutableBytes buffer) {
  if (made.size() > buffer.size()) return 0;
  std::copy(made.begin(), made.end(), buffer.begin());
  return made.size();
}

// What a run has done, as one number; it stays 0 for targets that do not say. Whole nodes say it: a finding that the
// same input does not show again is of no use, so replay_main.cpp runs such inputs twice and compares.
inline std::uint64_t& outcome() {
  static std::uint64_t value = 0;
  return value;
}
inline void note_outcome(std::uint64_t what) { outcome() = (outcome() ^ what) * 0x100000001b3ULL; }

// Datagrams that whole nodes have received, over all inputs; the last lines of a run state it.
inline std::uint64_t delivered = 0;

// The targets that are linked into this program.
inline std::vector<Target>& targets() {
  static std::vector<Target> all;
  return all;
}

struct Registered {
  explicit Registered(const Target& target) { targets().push_back(target); }
};

}  // namespace quorumor::fuzz

// The target `name`; further arguments: its Mutate, its Trim.
#define FUZZ_TARGET(name, ...)                                                                                 \
  static void run_##name(::quorumor::Bytes input);                                                             \
  static const ::quorumor::fuzz::Registered registered_##name{{#name, run_##name __VA_OPT__(, ) __VA_ARGS__}}; \
  static void run_##name(::quorumor::Bytes input)
