// Decides when this node takes an epoch that does not extend its own chain. Why: once two chains have diverged, or are
// too far apart to compare, a signature alone does not prove that an announcement succeeds another: a keymaster could
// skip ahead.
//
//  * A peer that shows the announcements in between has proven the succession (Keyring::bridge).
//  * Otherwise, a node that has not joined believes the member that it joins through, as in everything else.
//  * A node that has joined believes what three distinct members (or all others, if there are fewer) have shown it over
//    TLS, each as a key that it holds. A member that it cannot dial signs that instead (services/sync/witnesses.h).
//  * The same applies to an epoch signed ahead of this node's clock, which may be the wrong one: what three members
//    hold is the cluster's.
//
// Bound: kCandidatesMax candidates, each forgotten after kPatience. This node looks for witnesses ever more slowly,
// about 90 times in all, so showing an epoch that no other member holds costs it no more. For an epoch that no member
// has shown yet, it tries kTriesMax times.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <optional>

namespace quorumor {

class Grafts {
 public:
  static constexpr std::size_t kCandidatesMax = 8;  // two chains of four epochs
  static constexpr std::size_t kAgreeing = 3;
  static constexpr unsigned kTriesMax = 12;
  static constexpr Duration kPause = std::chrono::milliseconds{500};
  static constexpr unsigned kTriesEach = 8;  // before the pause grows
  static constexpr Duration kPatience = std::chrono::minutes{5};

  // Notes that `giver` holds this announcement. Returns how many members do so far, at most kAgreeing.
  std::size_t note(const Digest& announcement, const NodeId& giver, Instant now) {
    auto& givers = candidate(announcement, now).givers;
    if (std::find(givers.begin(), givers.end(), giver) == givers.end() && givers.size() < givers.capacity()) {
      givers.push_back(giver);
    }
    return givers.size();
  }
  // Like note, for a statement that was made at `made_after` or later. It counts only until kPatience after that time.
  void note_earlier(const Digest& announcement, const NodeId& giver, Instant made_after, Instant now) {
    note(announcement, giver, now);
    Instant& since = candidate(announcement, now).since;
    since = std::min(since, made_after);
  }
  // Empty if the announcement is no candidate.
  std::optional<std::size_t> witnesses_of(const Digest& announcement, Instant now) const noexcept {
    for (const Candidate& c : all_) {
      if (c.digest == announcement && now < c.since + kPatience) return c.givers.size();
    }
    return std::nullopt;
  }
  // Like note. True if `needed` members hold it; then the candidate is settled and removed. Requires: needed <=
  // kAgreeing.
  bool agree(const Digest& announcement, const NodeId& giver, std::size_t needed, Instant now) {
    if (note(announcement, giver, now) < needed) return false;
    settle(announcement);
    return true;
  }
  // The ring holds this announcement, however it got there, so no further witnesses are sought.
  void settle(const Digest& announcement) {
    erase_if([&](const Candidate& c) { return c.digest == announcement; });
  }
  // Gossip has brought this announcement: starts to look for members that hold it.
  void seek(const Digest& announcement, Instant now) { candidate(announcement, now); }
  void note_try() noexcept {
    for (Candidate& c : all_) ++c.tries;
  }
  // The time from now until the next member is asked, while a candidate needs more witnesses. Empty: no witness is
  // sought.
  std::optional<Duration> pause(Instant now) const noexcept {
    std::optional<Duration> out;
    for (const Candidate& c : all_) {
      const bool is_sought = now < c.since + kPatience && (!c.givers.empty() || c.tries < kTriesMax);
      const Duration slower = kPause * (1 + c.tries / kTriesEach);
      if (is_sought && (!out || slower < *out)) out = slower;
    }
    return out;
  }

 private:
  struct Candidate {
    Digest digest{};
    boost::container::static_vector<NodeId, kAgreeing> givers;
    Instant since;
    unsigned tries = 0;
  };
  Candidate& candidate(const Digest& announcement, Instant now) {
    forget(now);
    const auto found =
        std::find_if(all_.begin(), all_.end(), [&](const Candidate& c) { return c.digest == announcement; });
    if (found != all_.end()) return *found;
    if (all_.size() == all_.capacity()) all_.erase(all_.begin());
    all_.push_back({announcement, {}, now});
    return all_.back();
  }
  void forget(Instant now) {
    erase_if([&](const Candidate& c) { return now >= c.since + kPatience; });
  }
  template <class Pred>
  void erase_if(Pred pred) {
    all_.erase(std::remove_if(all_.begin(), all_.end(), pred), all_.end());
  }
  boost::container::static_vector<Candidate, kCandidatesMax> all_;
};

}  // namespace quorumor
