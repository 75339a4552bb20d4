// Least attained service: decides which holder gives way when a shared resource is full (docs/protocol/overload.md).
//
// A *place* is one unit of the resource, such as a connection. Its *holder* is a member, or a source address before
// authentication. A *turn* is the time for which a place is safe from an asker that has used nothing. A holder's *use*
// is the time for which it has held places lately, plus one turn for each place that it holds now.
//
//  * A holder gives way if its use is at least twice that of the asker with the new place. So holders that start
//    together do not displace each other, and a displaced holder keeps its next place for longer against its equals.
//  * A place without progress gives way to any asker that has used no more than its holder.
//  * Of the holders that must give way, the one with the greatest use loses its oldest place.
//  * Use outlasts the place, so reconnecting gains nothing. A displacement costs the asker one turn.
//
// An attacker can still: hold all places that nobody else needs, and take one turn with each unused identity.
// Bound: kHoldersMax entries. Only a full resource needs a search, which takes O(places * log holders).
#pragma once

#include "base/time.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>

namespace quorumor {

template <class Holder>
class FairShare {
 public:
  static constexpr std::size_t kHoldersMax = 1024;  // then the holder with the least use is forgotten
  static constexpr Duration kHoldMin = 50ms;        // a shorter hold needs no entry
  static constexpr Duration kHoldMax = 30s;         // a longer hold counts as this long
  static constexpr Duration kDecayStep = 5s;        // past use shrinks by 12.5 %, so it halves in 26 s

  struct Place {
    std::uint64_t id = 0;
    Holder holder{};
    Instant since{};
    bool is_stalled = false;
  };

  // Records a place that has ended, or the turn that a displacement costs.
  void charge(Instant now, const Holder& holder, Duration held) {
    decay(now);
    if (held < kHoldMin) return;
    if (past_.size() >= kHoldersMax && !past_.contains(holder))
      past_.erase(std::ranges::min_element(past_, {}, [](const auto& entry) { return entry.second; }));
    past_[holder] += std::min(held, kHoldMax);
  }

  Duration past_use(Instant now, const Holder& holder) {
    decay(now);
    const auto found = past_.find(holder);
    return found != past_.end() ? found->second : Duration{};
  }

  static constexpr bool outweighs(Duration holder_use, Duration asker_use, Duration turn) noexcept {
    return holder_use >= 2 * (asker_use + turn);
  }

  // The place that must give way to the asker, if any. Charges nothing.
  std::optional<Place> find_displaced(Instant now, const Holder& asker, std::span<const Place> places, Duration turn) {
    std::map<Holder, Duration> uses{{asker, Duration{}}};
    for (const Place& place : places) uses[place.holder] += turn + std::min(now - place.since, kHoldMax);
    for (auto& [holder, use] : uses) use += past_use(now, holder);
    const Duration own = uses[asker];
    const Place* out = nullptr;
    Duration most{};
    for (const Place& place : places) {
      const Duration use = uses[place.holder];
      if (place.is_stalled ? use < own : !outweighs(use, own, turn)) continue;
      if (out != nullptr && (use < most || (use == most && place.since >= out->since))) continue;
      out = &place;
      most = use;
    }
    return out != nullptr ? std::optional(*out) : std::nullopt;
  }

  // The same, and charges the asker if there is such a place. The caller must then end that place.
  std::optional<Place> displace(Instant now, const Holder& asker, std::span<const Place> places, Duration turn) {
    auto out = find_displaced(now, asker, places, turn);
    if (out) charge(now, asker, turn);
    return out;
  }

 private:
  void decay(Instant now) {
    for (; !past_.empty() && now >= decayed_at_ + kDecayStep; decayed_at_ += kDecayStep) {
      for (auto& [holder, use] : past_) use -= use / 8;
      std::erase_if(past_, [](const auto& entry) { return entry.second < kHoldMin; });
    }
    if (past_.empty()) decayed_at_ = now;
  }

  std::map<Holder, Duration> past_;
  Instant decayed_at_{};
};

}  // namespace quorumor
