// Prints the number of observers m and the death quorum k that the product chooses.
//
//   committee_table                              "beta by n m k" for every n from 4 to 2,048, for committee_check.py
//   committee_table BETA_PPM EPSILON_EXPONENT N  "m drawn k", for scripts/lib/odds.py; drawn: whose accusations count
#include "defense/quorum/committee.h"

#include <algorithm>
#include <cstdio>
#include <string>

namespace {

using namespace quorumor;

void print_all() {
  for (const std::uint32_t beta_ppm : {100'000U, 200'000U}) {
    for (const DrawnBy by : {DrawnBy::chance, DrawnBy::path_attacker}) {
      CommitteeTable table(beta_ppm, 4, by);
      for (std::size_t n = 4; n <= 2048; ++n) {
        const Committee c = table.at(n);
        std::printf("%u %u %zu %zu %zu\n", beta_ppm, static_cast<unsigned>(by), n, c.observers, c.threshold);
      }
    }
  }
}

void print_one(std::uint32_t beta_ppm, unsigned epsilon_exponent, std::size_t n) {
  const Committee c = committee_for(n, beta_ppm, epsilon_exponent);
  std::printf("%zu %zu %zu\n", c.observers, std::min(c.observers + kObserverSlack, n - 1), c.threshold);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 1) return print_all(), 0;
  if (argc != 4) return 2;
  const auto number = [argv](int index) { return static_cast<std::uint32_t>(std::stoul(argv[index])); };
  print_one(number(1), number(2), number(3));
}
