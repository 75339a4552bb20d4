// Finds a view to start from, for a node that has none or is too far behind for certificates. The *poll* asks batches
// of members which view they hold. B is the number of members that may lie, and the *founder* is the member that
// bootstrapped the cluster. views.h defines the other terms.
//
// A witness is a member that its own view lists. With named voters it also needs the role. A view counts once more than
// B witnesses say that they hold it, because one of them is honest. With named voters, B follows from the number of
// members with the role. Syncs omit stopped voters, so the holders must also outnumber all witnesses that disagree or
// have yet to answer. Where everybody votes, B follows from the largest size of the cluster that this node knows of,
// and is at least the number of liars that this node's own view assumes.
//
// While a quorum of this node's own view runs, more than f of its voters must be among the holders. So members that a
// liar has fooled cannot pass its view on.
//
// A cluster that has just grown may have fewer holders than that. Two rules cover it, for a view that does not list
// the new node already:
//  * Fewer witnesses suffice if every member that could be one has answered, and none names another view.
//  * Where everybody votes, a node without a view takes the founder's view of era 1 if most answers, and more than
//    2 B, name that view or none. So liars cannot stall a bootstrap.
//
// An attacker can still: delay new nodes while B or fewer members hold the view; give a new node a false view while no
// honest holder answers; and do so as the founder, while the first epoch is in use.
#pragma once

#include "services/views/parcels.h"

namespace quorumor {

class ViewPoll {
 public:
  static constexpr std::size_t kAskedMax = 256;  // in one batch
  static constexpr unsigned kDoublingsMax = 6;   // of the pause between batches

  // `view` must outlive this object, and so must `ordered`: the first view of an era that this node has not entered.
  ViewPoll(const ServiceHost& host, const ViewPtr& view, const ViewPtr& ordered, ViewOutbox& outbox,
           ParcelFetcher& fetcher)
      : s_(host), view_(view), ordered_view_(ordered), outbox_(outbox), fetcher_(fetcher) {}

  // Asks one more batch of members, as soon as the pause allows.
  void ask() noexcept { wants_batch_ = true; }
  void on_reply(const Member& member, const ViewNumber& held, const ViewMessage::Reply& reply);
  // A member has changed, so other answers are possible now. The pause between batches becomes short again.
  void on_member() noexcept { batches_ = std::min(batches_, 1U); }
  void on_erase(const Member& member) { answers_.erase(member.id()); }
  // This node has a new view or order, so the answers so far are obsolete.
  void on_adopted();
  // Once a view has enough witnesses, has the fetcher get it from them. Returns the time of the next batch.
  // `in_touch`: with a quorum of this node's own view.
  std::optional<Instant> advance(bool in_touch);
  // True if the view that was found last rests only on one of the two rules for few holders.
  bool had_few_holders() const noexcept { return had_few_holders_; }
  // True if a witness has named a newer view than this node's.
  bool has_newer_answer() const;
  // Who votes in the newest era that this node knows of.
  Voting voting() const noexcept;

 private:
  struct Answer {
    ViewNumber number{};  // era 0: the member is a witness of no view
    Digest digest{};
    auto operator<=>(const Answer&) const = default;
  };
  std::uint32_t beta_ppm() const noexcept;
  bool may_witness(const Member& member) const;
  bool must_answer(const Member& member) const;
  std::size_t liars_assumed() const;
  bool is_founder(const Member& member) const;
  bool have_all_answered() const;
  bool is_held_by_own_voters(const Answer& answer) const;
  std::size_t unanswered_voters() const;
  std::optional<Answer> find_witnessed_view(bool in_touch);
  void ask_batch();

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsRing, ReadsVerdicts, ReadsTable, ReadsContacts, UsesPolicy, ReadsLive,
        ReadsMinimum, UsesPublicRng>
      s_;
  const ViewPtr& view_;
  const ViewPtr& ordered_view_;
  ViewOutbox& outbox_;
  ParcelFetcher& fetcher_;
  std::map<NodeId, Answer> answers_;  // each member's latest
  bool wants_batch_ = false, had_few_holders_ = false;
  unsigned batches_ = 0;
  Instant asked_at_;
  std::optional<Instant> count_at_;  // when the answers are counted; set while a batch is open
};

}  // namespace quorumor
