// Computes how many observers watch one subject (m) and how many of them must accuse it (k), so that liars, a fraction
// beta of all members, can neither have an honest member declared dead nor keep a crashed one alive
// (docs/protocol/quorum.md).
//
// Observers are drawn by a hash that no member can influence, so the number of liars among them has a hypergeometric
// distribution. (m, k) is the smallest pair, first by m and then by k, for which over all n members of an epoch
//   n * P(at least k liars among m + 3)  <= epsilon     no honest member has k lying observers. The 3 are slack: views
//                                                       differ while members join or leave
//   n * P(fewer than k honest among m)   <= epsilon     no crashed member lacks k honest observers
// with exact tails over the n - 1 others, B = max(floor(beta n), 1) of them liars, at most floor((n - 1) / 3).
//
// That is for liars that were corrupted independently of the draw. If an attacker on the path helps them, it can cut
// off honest observers, so that readers hold them for unreachable and skip them, at most 2m of them: then 3m + 3
// members are drawn. `DrawnBy::path_attacker` is the pair that also holds against that; it is larger
// (docs/protocol/quorum.md has both).
//
// All nodes must find the same pair, so integers decide near epsilon, where a double could differ between machines.
// The pair holds for every n up to the next power of two (from half of that), so that views that differ by a few
// members still agree on the pair, and few pairs are ever computed. Then m <= n - 1 and k <= n - 1 - B are enforced for
// the true n; otherwise small clusters could never decide.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorumor {

// Observers beyond m whose accusations count too.
inline constexpr std::size_t kObserverSlack = 3;
// Below this n a liar cannot be outvoted: one observer's accusation is enough (k = 1), and `status` says that no liar
// is tolerated.
inline constexpr std::size_t kQuorumMembersMin = 4;
// n is taken as at most this: 64 times the members that a node can hold.
inline constexpr std::size_t kCommitteeMembersMax = std::size_t{1} << 20;

// How many members liars can have a say among, for m observers.
enum class DrawnBy : std::uint8_t {
  chance = 1,        // m + 3
  path_attacker = 3  // 3m + 3
};

struct Committee {
  std::size_t observers = 0;  // m, at most n - 1
  std::size_t threshold = 1;  // k, at least 1
  std::size_t tolerated = 0;  // B of the true n
  friend bool operator==(const Committee&, const Committee&) = default;
};

// The search alone, without rounding and clamping. Requires: others >= 1, 3 * liars <= others, members >= 1,
// epsilon_exponent at most 18.
struct CommitteeProblem {
  std::uint64_t others = 1;  // the members that observers are drawn from
  std::uint64_t liars = 0;   // of them
  std::uint64_t slack = kObserverSlack;
  std::uint64_t members = 1;  // over how many subjects the failure probability is summed
  unsigned epsilon_exponent = 4;
  DrawnBy drawn_by = DrawnBy::chance;
};
Committee smallest_committee(const CommitteeProblem& problem);

// B: how many liars among n members the quorum must tolerate.
std::size_t tolerated_liars(std::size_t n, std::uint32_t beta_ppm) noexcept;

// The committees for one pair of parameters; caches one result per power of two (at most 21 entries).
class CommitteeTable {
 public:
  // beta_ppm: liars per million members; more than a third counts as a third. epsilon_exponent: epsilon = 10^-x, x <=
  // 18.
  CommitteeTable(std::uint32_t beta_ppm, unsigned epsilon_exponent, DrawnBy drawn_by = DrawnBy::chance);

  Committee at(std::size_t n);
  std::uint32_t beta_ppm() const noexcept { return beta_ppm_; }
  unsigned epsilon_exponent() const noexcept { return epsilon_exponent_; }
  DrawnBy drawn_by() const noexcept { return drawn_by_; }

 private:
  std::uint32_t beta_ppm_;
  unsigned epsilon_exponent_;
  DrawnBy drawn_by_;
  std::array<std::optional<Committee>, 21> by_log2_;
};

// As CommitteeTable::at, without a cache.
Committee committee_for(std::size_t n, std::uint32_t beta_ppm, unsigned epsilon_exponent,
                        DrawnBy drawn_by = DrawnBy::chance);

// The greater of the two sums above for a pair in use: how probable it is that an epoch's draw fails some member, among
// n members. Rounded, for people. 0: impossible.
double failure_of(const Committee& committee, std::size_t n, std::uint32_t beta_ppm, DrawnBy drawn_by);
// The probability that, in a year of daily draws, liars hold the quorum of at least one honest member. Rounded.
double yearly_capture_of(const Committee& committee, std::size_t n, std::uint32_t beta_ppm);

}  // namespace quorumor
