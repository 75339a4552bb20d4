// What the worst datagram of each kind costs a member of a large cluster: quorumor-datagrams [MEMBERS [EPOCHS]].
// Three kinds of senders: one without a credential (with or without an epoch's key), an authenticated member that says
// what nobody has signed, and members that sign what they say. The table is in docs/guide/security.md.
//
// A row's figure is the median over its datagrams of the time of the call, signatures, answers and all that follows in
// the same call included. Each is fresh: whatever the node remembers of the last one does not help.
#include "datagrams/worst.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>

namespace quorumor::bench {
namespace {

using Clock = std::chrono::steady_clock;

void measure(Victim& victim, const Row& row) {
  std::vector<double> took;
  std::uint64_t checks = 0;
  for (std::size_t i = 0; i < row.count; ++i) {
    const ByteVector datagram = row.make(i);
    const auto before = victim.node().stats().counters.signature_checks;
    const auto began = Clock::now();
    victim.node().on_datagram(victim.now(), row.from, datagram);
    took.push_back(std::chrono::duration<double, std::micro>(Clock::now() - began).count());
    checks = victim.node().stats().counters.signature_checks - before;
    victim.rest();
  }
  std::sort(took.begin(), took.end());
  std::printf("| %s | %s | %llu | %.0f | %.0f |\n", row.sender, row.what, static_cast<unsigned long long>(checks),
              took[took.size() / 2], took.back());
  std::fflush(stdout);
}

}  // namespace
}  // namespace quorumor::bench

int main(int argc, char** argv) {
  using namespace quorumor::bench;
  const std::size_t members = argc > 1 ? std::strtoul(argv[1], nullptr, 10) : 10'000;
  const std::size_t epochs = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 1;
  if (members < 100 || members > 16'000 || epochs < 1 || epochs > 4) {
    std::fprintf(stderr, "quorumor-datagrams [MEMBERS (100 to 16000) [EPOCHS (1 to 4)]]\n");
    return 2;
  }
  Victim victim(members, epochs);
  std::printf("%zu members, live epochs: %zu\n\n", members, epochs);
  std::printf("| sender | worst datagram | signature checks | us, median | us, most |\n|---|---|---|---|---|\n");
  for (const Row& row : rows(victim)) measure(victim, row);
}
