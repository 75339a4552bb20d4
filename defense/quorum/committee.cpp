// A tail of the hypergeometric law, times the number of all draws, is a sum of products of binomials: an integer. The
// search moves along it by exact multiplications and divisions by small numbers, so that nothing is rounded.
//
// What makes the search cheap: with one more draw the least safe k stays or rises by one, and so does the greatest k
// that the honest still reach. So both tails only ever take one of two steps, each of a few products, and no sum is
// formed anew. (Summed anew for each m, a third of liars at epsilon 10^-18 took a third of a second.)
#include "defense/quorum/committee.h"

#include "base/assert.h"
#include "defense/quorum/voter_count.h"

#include <algorithm>
#include <bit>
#include <boost/multiprecision/cpp_int.hpp>
#include <cmath>
#include <vector>

namespace quorumor {
namespace {

using boost::multiprecision::cpp_int;

cpp_int binomial(std::uint64_t n, std::uint64_t k) {
  if (k > n) return 0;
  cpp_int out = 1;
  for (std::uint64_t i = 0; i < k; ++i) {
    out *= n - i;
    out /= i + 1;
  }
  return out;
}

// n / epsilon.
cpp_int scale_of(std::uint64_t members, unsigned epsilon_exponent) {
  cpp_int out = members;
  for (unsigned i = 0; i < epsilon_exponent; ++i) out *= 10;
  return out;
}

// In how many of the draws of `drawn` from `others` there are at least k of the `liars`. Requires: k - 1 <= drawn.
class Tail {
 public:
  // k = 1.
  Tail(std::uint64_t others, std::uint64_t liars, std::uint64_t drawn)
      : others_(others),
        liars_(liars),
        drawn_(drawn),
        below_(binomial(others - liars, drawn)),
        all_(binomial(others, drawn)),
        sum_(all_ - below_) {}

  bool is_rare(const cpp_int& scale) const { return scale * sum_ <= all_; }
  // The probability of at least k liars, times n; rounded.
  double times(std::uint64_t n) const {
    constexpr double kUnit = 1e-18;
    return static_cast<double>(cpp_int(sum_ * n * 1'000'000'000'000'000'000 / all_)) * kUnit;
  }

  // A draw reaches k if one less did, or if it had k - 1 and a liar comes. Requires: drawn < others.
  void draw_one_more() {
    const std::uint64_t honest = others_ - liars_;
    const std::uint64_t honest_drawn = drawn_ - (k_ - 1);  // of those draws that `below_` counts
    sum_ *= others_ - drawn_;
    if (k_ - 1 < liars_) sum_ += below_ * (liars_ - (k_ - 1));
    sum_ /= drawn_ + 1;
    all_ *= others_ - drawn_;
    all_ /= drawn_ + 1;
    below_ *= honest_drawn < honest ? honest - honest_drawn : 0;
    below_ /= honest_drawn + 1;
    ++drawn_;
  }

  // Requires: k <= drawn.
  void raise_k() {
    const std::uint64_t honest = others_ - liars_;
    if (k_ > liars_) {
      below_ = 0;
    } else if (drawn_ - k_ >= honest) {  // no quotient leads from nothing to something
      below_ = drawn_ - k_ > honest ? cpp_int(0) : binomial(liars_, k_);
    } else {
      below_ *= (liars_ - (k_ - 1)) * (drawn_ - (k_ - 1));
      below_ /= k_ * (honest - (drawn_ - k_));
    }
    sum_ -= below_;
    ++k_;
  }

 private:
  std::uint64_t others_, liars_, drawn_;
  std::uint64_t k_ = 1;
  cpp_int below_;  // draws with exactly k - 1 liars
  cpp_int all_;    // draws
  cpp_int sum_;    // draws with at least k
};

}  // namespace

VoterCount smallest_voter_count(std::size_t candidates, std::size_t liars, std::size_t least) {
  QUORUMOR_ASSERT(least >= 1 && least <= candidates && 3 * liars < candidates);
  const cpp_int scale = scale_of(1, 9);
  Tail exceeded(candidates, liars, least);  // more than `tolerated` liars
  for (VoterCount count{least, 0};; ++count.voters) {
    for (; !exceeded.is_rare(scale); ++count.tolerated) exceeded.raise_k();
    if (count.voters > 3 * count.tolerated) return count;  // at the latest when all are drawn
    exceeded.draw_one_more();
  }
}

Committee smallest_committee(const CommitteeProblem& p) {
  QUORUMOR_ASSERT(p.others >= 1 && 3 * p.liars <= p.others && p.members >= 1 && p.epsilon_exponent <= 18);
  const cpp_int scale = scale_of(p.members, p.epsilon_exponent);
  const auto spread = static_cast<std::uint64_t>(p.drawn_by);

  std::uint64_t safe = 1;     // least k that is safe with min(spread * m + slack, others) drawn; rises with m
  std::uint64_t reached = 0;  // greatest k that the honest reach with m drawn; rises with m
  std::uint64_t drawn = std::min(spread + p.slack, p.others);
  Tail lost(p.others, p.liars, drawn);  // at least `safe` liars
  Tail stuck(p.others, p.liars, 1);     // at least m - reached liars: not even reached + 1 honest
  for (std::uint64_t m = 1;; ++m) {
    for (; !lost.is_rare(scale); ++safe) lost.raise_k();
    const bool more = stuck.is_rare(scale);
    if (more) ++reached;
    if (safe <= reached)
      return {static_cast<std::size_t>(m), static_cast<std::size_t>(safe), static_cast<std::size_t>(p.liars)};
    if (m == p.others) break;
    for (; drawn < std::min(spread * (m + 1) + p.slack, p.others); ++drawn) lost.draw_one_more();
    stuck.draw_one_more();
    if (!more) stuck.raise_k();
  }
  // Not reached: with all others drawn at least two thirds are honest, and more than `liars` never lie.
  return {static_cast<std::size_t>(p.others), static_cast<std::size_t>(p.liars + 1), static_cast<std::size_t>(p.liars)};
}

namespace {

// The probability, times n, that at least `k` of `drawn` among n - 1 others are liars: as a tail that has come to k.
Tail tail_from(std::uint64_t others, std::uint64_t liars, std::uint64_t drawn, std::uint64_t k) {
  Tail out(others, liars, drawn);
  for (std::uint64_t i = 1; i < k; ++i) out.raise_k();
  return out;
}

// The probability that at least `k` of `drawn` are liars, in floating point. The terms are summed outwards from the
// most likely count, so the relative error is below 10^-10 for probabilities above 10^-40. Requires: drawn <= others.
double estimate_tail(std::uint64_t others, std::uint64_t liars, std::uint64_t drawn, std::uint64_t k) {
  constexpr double kNegligible = 1e-60;
  const std::uint64_t honest = others - liars;
  const std::uint64_t least = drawn - std::min(drawn, honest), most = std::min(drawn, liars);
  const std::uint64_t mode = std::clamp((drawn + 1) * (liars + 1) / (others + 2), least, most);
  const auto next_to = [&](std::uint64_t count) {  // P(count + 1) / P(count)
    return static_cast<double>((liars - count) * (drawn - count)) /
           static_cast<double>((count + 1) * (honest + count + 1 - drawn));
  };
  double all = 0, tail = 0;
  const auto add = [&](std::uint64_t count, double term) {
    all += term;
    if (count >= k) tail += term;
  };
  add(mode, 1);
  double term = 1;
  for (std::uint64_t count = mode; count < most && term > kNegligible; ++count) add(count + 1, term *= next_to(count));
  term = 1;
  for (std::uint64_t count = mode; count > least && term > kNegligible; --count) {
    add(count - 1, term /= next_to(count - 1));
  }
  return tail / all;
}

// One size of cluster that a pair must hold for.
struct Size {
  std::uint64_t others = 0, liars = 0;
  cpp_int scale;  // n / epsilon

  // True if at least `k` liars among `count` members are as rare as epsilon demands. The estimate decides only where
  // its error cannot change the result, so all nodes still agree. With integers alone, a keymaster could stall a large
  // cluster for seconds with each choice of parameters.
  bool is_rare(std::uint64_t count, std::uint64_t k) const {
    constexpr double kMargin = 1e-6;
    const double ratio = estimate_tail(others, liars, count, k) * static_cast<double>(scale);
    if (std::abs(ratio - 1) > kMargin) return ratio < 1;
    return tail_from(others, liars, count, k).is_rare(scale);
  }

  std::uint64_t drawn(std::uint64_t m, DrawnBy by) const {
    return std::min(static_cast<std::uint64_t>(by) * m + kObserverSlack, others);
  }
  std::uint64_t most(std::uint64_t k) const { return std::min(k, others - liars); }
};

// Raises k until no honest member has k lying observers in any of these clusters.
std::uint64_t safe_in_all(const std::vector<Size>& sizes, std::uint64_t m, std::uint64_t k, DrawnBy by) {
  for (const Size& size : sizes) {
    const std::uint64_t drawn = size.drawn(m, by);
    while (k < drawn && size.most(k) == k && !size.is_rare(drawn, k)) ++k;
  }
  return k;
}

// Do k honest observers watch everybody in each of these clusters?
bool reached_in_all(const std::vector<Size>& sizes, std::uint64_t m, std::uint64_t k) {
  return std::all_of(sizes.begin(), sizes.end(), [&](const Size& size) {
    const std::uint64_t drawn = std::min(m, size.others), needed = std::min(size.most(k), drawn);
    return size.is_rare(drawn, drawn - needed + 1);
  });
}

// Both probabilities fall while n grows and B stays, so the worst n are those at which B has just grown. Of these the
// greatest decide, because n is a factor.
constexpr std::size_t kSizesChecked = 256;

std::vector<Size> worst_sizes(std::size_t rounded, std::uint32_t beta_ppm, unsigned epsilon_exponent) {
  std::vector<Size> out;
  const std::size_t least = std::max(rounded / 2 + 1, kQuorumMembersMin);
  std::size_t liars = tolerated_liars(rounded, beta_ppm);
  for (std::size_t n = rounded; n >= least && out.size() < kSizesChecked; --n) {
    const std::size_t below = n > least ? tolerated_liars(n - 1, beta_ppm) : liars + 1;
    if (below != liars) out.push_back({n - 1, liars, scale_of(n, epsilon_exponent)});
    liars = below;
  }
  return out;
}

// The smallest pair for every n from half of `rounded` to `rounded`, a power of two.
Committee committee_up_to(std::size_t rounded, std::uint32_t beta_ppm, unsigned epsilon_exponent, DrawnBy by) {
  const Committee last = smallest_committee({.others = rounded - 1,
                                             .liars = tolerated_liars(rounded, beta_ppm),
                                             .members = rounded,
                                             .epsilon_exponent = epsilon_exponent,
                                             .drawn_by = by});
  const std::vector<Size> sizes = worst_sizes(rounded, beta_ppm, epsilon_exponent);
  for (std::uint64_t m = last.observers; m < rounded; ++m) {
    const std::uint64_t k = safe_in_all(sizes, m, last.threshold, by);
    if (k <= m && reached_in_all(sizes, m, k)) return {static_cast<std::size_t>(m), static_cast<std::size_t>(k), 0};
  }
  return last;
}

// All nodes of a simulation, and all epochs of a node, ask for the same few pairs, and each takes milliseconds to find.
// Remembering them changes no answer. Bound: kRemembered, the oldest gives way.
constexpr std::size_t kRemembered = 64;
struct Remembered {
  std::size_t rounded = 0;
  std::uint32_t beta_ppm = 0;
  unsigned epsilon_exponent = 0;
  DrawnBy by = DrawnBy::chance;
  Committee committee;
};

Committee recall_committee(std::size_t rounded, std::uint32_t beta_ppm, unsigned epsilon_exponent, DrawnBy by) {
  thread_local std::vector<Remembered> all;
  for (const Remembered& r : all) {
    if (r.rounded == rounded && r.beta_ppm == beta_ppm && r.epsilon_exponent == epsilon_exponent && r.by == by) {
      return r.committee;
    }
  }
  if (all.size() == kRemembered) all.erase(all.begin());
  all.push_back({rounded, beta_ppm, epsilon_exponent, by, committee_up_to(rounded, beta_ppm, epsilon_exponent, by)});
  return all.back().committee;
}

}  // namespace

std::size_t tolerated_liars(std::size_t n, std::uint32_t beta_ppm) noexcept {
  if (beta_ppm == 0 || n < kQuorumMembersMin) return 0;
  n = std::min(n, kCommitteeMembersMax);
  const std::uint64_t share = static_cast<std::uint64_t>(n) * beta_ppm / 1'000'000;
  return static_cast<std::size_t>(std::min<std::uint64_t>(std::max<std::uint64_t>(share, 1), (n - 1) / 3));
}

CommitteeTable::CommitteeTable(std::uint32_t beta_ppm, unsigned epsilon_exponent, DrawnBy drawn_by)
    : beta_ppm_(beta_ppm), epsilon_exponent_(std::min(epsilon_exponent, 18U)), drawn_by_(drawn_by) {}

Committee CommitteeTable::at(std::size_t n) {
  if (n < kQuorumMembersMin) return {.observers = n > 0 ? n - 1 : 0, .threshold = 1, .tolerated = 0};
  n = std::min(n, kCommitteeMembersMax);
  const std::size_t rounded = std::bit_ceil(n);
  auto& held = by_log2_[static_cast<std::size_t>(std::bit_width(rounded) - 1)];
  if (!held) held = recall_committee(rounded, beta_ppm_, epsilon_exponent_, drawn_by_);
  const std::size_t liars = tolerated_liars(n, beta_ppm_);
  return {.observers = std::min(held->observers, n - 1),
          .threshold = std::min(held->threshold, n - 1 - liars),
          .tolerated = liars};
}

Committee committee_for(std::size_t n, std::uint32_t beta_ppm, unsigned epsilon_exponent, DrawnBy drawn_by) {
  return CommitteeTable(beta_ppm, epsilon_exponent, drawn_by).at(n);
}

double failure_of(const Committee& c, std::size_t n, std::uint32_t beta_ppm, DrawnBy drawn_by) {
  if (n < kQuorumMembersMin || c.observers == 0) return 0;
  const Size size{n - 1, tolerated_liars(n, beta_ppm), n};
  const std::uint64_t m = std::min<std::uint64_t>(c.observers, size.others), k = c.threshold;
  const double lost = tail_from(size.others, size.liars, size.drawn(m, drawn_by), k).times(n);
  return std::max(lost, tail_from(size.others, size.liars, m, m - std::min(m, k) + 1).times(n));
}

double yearly_capture_of(const Committee& c, std::size_t n, std::uint32_t beta_ppm) {
  constexpr double kDrawsPerYear = 365;
  if (n < kQuorumMembersMin || c.observers == 0) return 0;
  const Size size{n - 1, tolerated_liars(n, beta_ppm), n};
  const double each = estimate_tail(size.others, size.liars, size.drawn(c.observers, DrawnBy::chance), c.threshold);
  return -std::expm1(kDrawsPerYear * static_cast<double>(n - size.liars) * std::log1p(-each));
}

}  // namespace quorumor
