// Finds a view to start from, for a node that has none or is too far behind for certificates.
//
// A view counts once more than B members say that they hold it, because one of them is honest. B is taken from the
// largest size of the cluster that this node knows of, the keymaster's census included. It is at least the number
// of liars that this node's own view assumes.
//
// A cluster that has just grown may have fewer holders than that: at a bootstrap there is one. So a node without any
// view also takes the founder's view of era 1, if most answers, and more than 2 B, name that view or none. When the
// founder is gone or its epoch has retired, any keymaster takes its place.
//
// An attacker can still: give a new node a false view, if it is that keymaster and lets the node hear only liars and
// other new nodes.
#pragma once

#include "services/views/parcels.h"

namespace quorumor {

class ViewPoll {
 public:
  static constexpr std::size_t kAskedMax = 256;  // in one batch
  static constexpr unsigned kDoublingsMax = 6;   // of the pause between batches

  // `view` must outlive this object.
  ViewPoll(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox, ParcelFetcher& fetcher)
      : s_(host), view_(view), outbox_(outbox), fetcher_(fetcher) {}

  // Asks one more batch of members, as soon as the pause allows.
  void ask() noexcept { is_wanted_ = true; }
  void on_reply(const Member& member, const ViewNumber& held, const ViewMessage::Reply& reply);
  void on_erase(const Member& member) { answers_.erase(member.id()); }
  void on_adopted();
  // Offers each confirmed view to the fetcher. Returns the time of the next batch.
  std::optional<Instant> advance();

 private:
  struct Answer {
    ViewNumber number{};
    Digest digest{};
    auto operator<=>(const Answer&) const = default;
  };
  std::size_t liars_among(std::size_t members) const;
  std::size_t liars_feared() const;
  bool is_founder(const Member& member) const;
  std::optional<Answer> confirmed() const;
  void ask_batch();

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsRing, ReadsTable, UsesPolicy, ReadsLive, UsesPublicRng> s_;
  const ViewPtr& view_;
  ViewOutbox& outbox_;
  ParcelFetcher& fetcher_;
  std::map<NodeId, Answer> answers_;  // each member's latest
  bool is_wanted_ = false;
  unsigned batches_ = 0;
  Instant ask_at_;
  std::optional<Instant> count_at_;
};

}  // namespace quorumor
