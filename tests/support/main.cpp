// doctest's main, and the option --fast-crypto: what n simulated members would compute alike is computed once. No
// result changes.
#define DOCTEST_CONFIG_IMPLEMENT
#include "sim/memo/memo.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string_view>

int main(int argc, char** argv) {
  quorumor::sim::set_fast_crypto(std::find(argv, argv + argc, std::string_view("--fast-crypto")) != argv + argc);
  return doctest::Context(argc, argv).run();
}
