// What a sync costs, against the size of the cluster and against how many members' records differ. Prints a table; with
// --json FILE also writes what scripts/figures draws.
//
// `differ` members are known to one of the two alone, half of them to each. "list" is what a member sends that tells
// all it knows, as memberlist does every 30 s, in both directions.
#define DOCTEST_CONFIG_IMPLEMENT
#include "services/sync/sync_lab.h"

#include <cstdio>
#include <cstring>

using namespace quorumor;

namespace {

constexpr std::size_t kSizes[] = {30, 100, 300, 1'000, 3'000};
constexpr std::size_t kDifferences[] = {0, 1, 3, 10, 30, 100, 300, 1'000};

}  // namespace

int main(int argc, char** argv) {
  doctest::Context checks;  // the lab's checks, which end the program if they fail
  checks.setAsDefaultForAssertsOutOfTestCases();
  std::FILE* json = nullptr;
  if (argc == 3 && std::strcmp(argv[1], "--json") == 0) {
    json = std::fopen(argv[2], "w");
    if (json == nullptr) return std::perror(argv[2]), 1;
  } else if (argc != 1) {
    return std::fputs("usage: quorumor-syncs [--json FILE]\n", stderr), 2;
  }
  if (json != nullptr) std::fputs("{\"points\":[", json);
  std::puts("members  differ      bytes  round trips  the whole lists, bytes");
  const char* separator = "\n";
  for (const std::size_t members : kSizes) {
    test::SyncLab lab(members);
    const std::size_t lists = 2 * lab.list_bytes(0);
    sim::World::Index next = 0;  // each sync has members of its own, which know all others before it
    for (const std::size_t differ : kDifferences) {
      if (differ + 20 > members) break;
      const sim::World::Index client = next++, server = next++;
      for (std::size_t i = 0; i < differ; ++i) lab.forget(i % 2 == 0 ? client : server, members - 1 - i);
      const test::SyncCost cost = lab.sync(client, server);
      const double trips = static_cast<double>(cost.legs) / 2;
      std::printf("%7zu %7zu %10zu %12.1f %11zu\n", members, differ, cost.bytes, trips, lists);
      if (json == nullptr) continue;
      std::fprintf(json, R"(%s{"nodes":%zu,"differ":%zu,"bytes":%zu,"round_trips":%.1f,"lists":%zu})", separator,
                   members, differ, cost.bytes, trips, lists);
      separator = ",\n";
    }
  }
  if (json != nullptr && (std::fputs("]}\n", json) < 0 || std::fclose(json) != 0)) return std::perror(argv[2]), 1;
  return 0;
}
