#include "services/views/views.h"

#include "membership/parts/peers/sampler.h"
#include "membership/parts/services/cluster_features.h"
#include "membership/state/transitions.h"
#include "services/succession/order/succession.h"
#include "services/views/chain/ownership.h"
#include "services/views/operations.h"
#include "services/views/view_roles.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr Budget kViewsBudgets[] = {{"views", budgets::always<kViewsRate>}};
constexpr MessageRule kViewsMessages[] = {{kViewMessage, &kViewsBudgets[0]}, {kViewPartMessage}};

constexpr StoredFile kViewsFile{"views", kViewChainBytesMax, [](const ClusterId& cluster, Bytes content) {
                                  return ViewLog::decode(cluster, content).has_value();
                                }};
constexpr StoredFile kVotesFile{kVoteFileName, kVoteFileBytesMax, [](const ClusterId& cluster, Bytes content) {
                                  return decode_vote_file(cluster, content).has_value();
                                }};

constexpr int kScanPeriods = 30;         // between comparisons of the whole table with the view
constexpr std::size_t kOrderFanout = 6;  // random members told of an order, as those that it lists may be gone
constexpr int kHealPeriods = 3;          // no proposal for so long after an outage, until checks show who answers
constexpr int kReadyPeriodsMax = 30;     // after the join; the node then counts as ready even outside the view
constexpr int kLeasePeriods = 5;         // the length of the first era's lease, if that is above the default

}  // namespace

constexpr ServiceDeclaration Votes::kDeclaration{.name = "votes", .make = make_service<Votes>, .file = kVotesFile};
constexpr ServiceDeclaration Views::kDeclaration{.name = "views",
                                                 .make = make_service<Views>,
                                                 .messages = kViewsMessages,
                                                 .budgets = kViewsBudgets,
                                                 .counters = kViewCounters,
                                                 .settings = kViewSettings,
                                                 .file = kViewsFile,
                                                 .interface = views_interface};

Votes::Votes(const ServiceHost& host)
    : file(host, host.own_slot), restored(decode_vote_file(host.cluster, host.own_file)) {}

Views::Views(const ServiceHost& host)
    : s_(host),
      transitions_(host.transitions),
      self_claim_(host.self_claim),
      counters_(host.own_counters),
      votes_(host.services.get<Votes>()),
      log_(ViewLog::decode(host.cluster, host.own_file).value_or(ViewLog(host.cluster))),
      file_(host, host.own_slot),
      outbox_(host, log_.view()),
      fetcher_(host, outbox_),
      server_(host, outbox_),
      evidence_(host, log_.view(), outbox_),
      able_(host, log_.view(), outbox_),
      planner_(host, log_.view(), evidence_, able_),
      poll_(host, log_.view(), pending_order_.view, outbox_, fetcher_),
      forks_(host, log_),
      leave_(host, log_.view(), outbox_),
      abstention_(host, log_.view(), outbox_) {}

bool Views::is_on() const noexcept { return view() || pending_order_.view || has_all(cluster_features(s_), kViews); }

// --- hooks ---

void Views::on_start() {
  is_started_ = true;
  // A bootstrap ended before its epoch was on disk, so no other node has seen this view.
  if (view() && view()->number == ViewNumber{/*era=*/1, /*count=*/1} && s_.ring.newest() == nullptr)
    log_ = ViewLog(s_.cluster);
  // After a succession, the file keeps the former term's views until the new term has one, so they are dropped here. A
  // valid order also shows that this term has views, because it may reach the disk before the feature does.
  if (s_.authorities.term().number > 1 && view()) {
    const bool has_views = has_all(cluster_features(s_), kViews) || open_view_order(log_.order(), s_.authorities);
    if (!has_views || !is_era_of_term(view()->number.era, s_.authorities)) drop_views();
  }
  has_news_ = is_on();
  forks_.on_ring();
  if (!view()) return;
  orphan_if_fork_lost();
  begin_voting();
  // An only voter does not abstain, so the members need time to tell it of the views that its backup lacks.
  if (abstention_.is_copy()) planner_.hold_until(s_.now + kHealPeriods * s_.config.probe_interval);
  begin_confirmation();
  report(/*before=*/nullptr);
}

void Views::drop_views() {
  voter_.reset();
  confirmers_.reset();
  out_of_touch_since_.reset();
  forks_.on_era();
  log_ = ViewLog(s_.cluster);
  pending_order_ = {};
  votes_.restored.reset();
}

// A new authority ends all views and votes of the former one. Its succession may bring the first view of a new era.
void Views::on_term(const Succession& succession) {
  // Copied votes stay, because a write would make them count as original. They are of no view of the new term.
  if (view() && !abstention_.is_copy()) votes_.file.write(encode_vote_file(s_.cluster, {}), /*before_sending=*/true);
  drop_views();
  has_news_ = true;
  const auto order = open_view_order(succession.first_view(), s_.authorities);
  if (!order) return;
  is_write_urgent_ = true;
  if (is_started_) return adopt_order(*order, /*is_current=*/false);
  log_.begin(*order);
  file_.mark_changed();
}

void Views::recover_first_view(const Succession& succession) {
  if (view() && !is_era_of_term(view()->number.era, s_.authorities)) on_term(succession);
}

// After two bootstraps, the side whose keys have lost stops voting until the next era (fork_watch.h).
void Views::orphan_if_fork_lost() {
  if (log_.is_orphaned() || !forks_.has_lost()) return;
  log_.orphan();
  file_.mark_changed();
  voter_.reset();
  must_recount_voters_ = true;
}

void Views::on_ring() {
  if (!is_started_ || !is_on()) return;
  has_news_ = true;
  planner_.on_evidence();
  forks_.on_ring();
  orphan_if_fork_lost();
  begin_first_era_if_founder();
}

// Only the process that has signed the first epoch begins era 1. The view goes to disk together with that epoch.
void Views::begin_first_era_if_founder() {
  const Keyring::Entry* const epoch = s_.ring.newest_with_key();
  if (view() || epoch == nullptr || epoch->epoch() != Epoch{1} || s_.authorities.term().number != 1) return;
  const Announcement& first = epoch->announcement.announcement;
  if (first.signer != s_.id() || first.generation != s_.generation) return;
  const Voting voting = has_all(first.parameters.features, kVoters) ? Voting::named : Voting::everybody;
  const auto periods = std::chrono::ceil<std::chrono::milliseconds>(kLeasePeriods * s_.config.probe_interval);
  const auto lease = std::clamp(periods, kLeaseDefault, kLeaseMax);
  ViewPtr founded = first_view(/*era=*/1, first.parameters.beta_ppm, epoch->seed,
                               {ViewMember::of(s_.self->credential->whole())}, voting, lease);
  if (!founded) return;
  log_.begin(std::move(founded));
  is_write_urgent_ = true;
  on_adopted(/*before=*/nullptr, /*is_current=*/true);
}

void Views::on_member(const Member& member) {
  if (!is_started_) return;
  poll_.on_member();
  if (!view()) return;
  evidence_.track(member);
  planner_.on_evidence();
  has_news_ = true;
  if (view()->voter_index(member.id())) must_recount_voters_ = true;
}

void Views::on_credential(Member& member, bool /*is_restored*/) { on_member(member); }

void Views::on_erase(const Member& member) {
  fetcher_.on_erase(member.id());
  poll_.on_erase(member);
  able_.on_erase(member);
  forks_.on_erase(member);
  if (!view()) return;
  on_member(member);
  evidence_.on_erase(member);
}

void Views::on_effect(const Effect& effect) {
  if (!view()) return;
  const Member* member = nullptr;
  if (const auto* const accused = std::get_if<MemberAccused>(&effect)) member = s_.table.find(accused->subject);
  if (const auto* const record = std::get_if<RecordHeld>(&effect)) member = s_.table.find(record->id);
  if (const auto* const body = std::get_if<BodyChanged>(&effect)) member = s_.table.find(body->member);
  if (member != nullptr) on_member(*member);
}

void Views::on_written(bool on_disk) {
  file_.on_written(on_disk);
  has_news_ = true;
}

void Views::send(const NodeId& to, const ViewMessage& message) {
  outbox_.send_unfiltered(to, message);
  has_news_ = true;
}

void Views::on_call_end() {
  if (!is_started_ || s_.silent) return answer_retirement();
  const bool is_due = due_ ? s_.now >= *due_ : is_on();
  const bool begins_leave = view() && leave_.is_going() && !leave_.has_begun();
  if (std::exchange(votes_.has_news, false) || has_news_ || is_due || begins_leave) advance();
  answer_retirement();
}

// --- the work of a call ---

void Views::advance() {
  due_.reset();
  if (is_on()) {
    if (s_.now >= next_period_at_) on_period();
    due_ = next_period_at_;
  }
  if (view()) {
    advance_abstention();
    if (able_.is_unable(s_.id()) != is_unable()) must_recount_voters_ = true;
    able_.set_own(!is_unable());
    if (must_recount_voters_) update_in_touch();
    if (leave_.is_going() && !leave_.has_begun()) on_member(*s_.self);
    keep_earlier(due_, leave_.advance(situation()));
    advance_voter();
    advance_confirmation();
    keep_earlier(due_, leave_.advance(situation()));  // again, because the voter may have adopted a view
    keep_earlier(due_, evidence_.repeat_checks());
    keep_earlier(due_, able_.advance());
  }
  if (view() && file_.is_due()) file_.write(log_.encode(), /*before_sending=*/std::exchange(is_write_urgent_, false));
  advance_readiness();
  if (!view() && is_on() && s_.joined) poll_.ask();
  // A sole voter that does not vote was restored from a backup: its votes are ahead of its view. The poll must then not
  // demand a witness among that view's voters, because there is no other.
  const bool is_restored_sole_voter = view() && !voter_ && view()->voters.size() == 1 && view()->voter_index(s_.id());
  if (is_on()) keep_earlier(due_, poll_.advance(view() && !out_of_touch_since_ && !is_restored_sole_voter));
  fetcher_.drop_if([this](const Parcel& parcel) { return !needs(parcel); });
  keep_earlier(due_, fetcher_.advance());
  outbox_.flush();
  keep_earlier(due_, outbox_.next_deadline());
  keep_earlier(due_, file_.next_deadline());
  keep_earlier(due_, votes_.file.next_deadline());
  has_news_ = false;
}

void Views::on_period() {
  next_period_at_ = s_.now + s_.config.probe_interval;
  if (!view()) return;
  if (voter_ && (s_.now >= next_scan_at_ || scanned_size_ != s_.table.size())) {
    next_scan_at_ = s_.now + kScanPeriods * s_.config.probe_interval;
    scanned_size_ = s_.table.size();
    evidence_.track_all();
  }
  update_in_touch();
  ask_to_confirm();
  abstention_.ask();
  forks_.on_period();
  const bool is_deciding = situation().is_deciding;
  const bool is_stalled = std::exchange(was_deciding_, is_deciding) && is_deciding;
  able_.on_period(is_stalled);
  evidence_.on_period(voter_ != nullptr, !out_of_touch_since_);
  planner_.on_evidence();
}

// Finds out whether this node is in touch with a quorum, and raises an alarm if it has not been for a suspicion window.
void Views::update_in_touch() {
  must_recount_voters_ = false;
  if (voters_reachable() >= view()->quorum()) {
    if (has_alarmed_) planner_.hold_until(s_.now + kHealPeriods * s_.config.probe_interval);
    // The others may have decided views while this node was cut off.
    if (out_of_touch_since_) is_confirmed() ? begin_confirmation() : ask_to_confirm();
    out_of_touch_since_.reset();
    has_alarmed_ = false;
    return;
  }
  if (!out_of_touch_since_) out_of_touch_since_ = s_.now;
  // A node that has just started has not heard the others yet.
  if (has_alarmed_ || s_.leaving || s_.now < *out_of_touch_since_ + transitions_.window_min()) return;
  has_alarmed_ = true;
  s_.event(kViewAlarm, *s_.self, trouble());
}

void Views::begin_confirmation() {
  confirmers_.emplace();
  // If this node alone is a quorum, its first view is confirmed at once, and so is not reported twice.
  if (!reported_view_ && has_enough_confirmers()) confirmers_.reset();
  ask_to_confirm();
}

// A node whose votes are ahead of its view does not vote, and does not confirm that view either.
bool Views::has_enough_confirmers() const {
  return !log_.is_orphaned() && confirmers_->size() + (voter_ ? 1 : 0) >= view()->quorum();
}

void Views::ask_to_confirm() {
  if (is_confirmed() || log_.is_orphaned()) return;
  for (const ViewVoter& voter : view()->voters) {
    if (voter.id == s_.id() || confirmers_->contains(voter.id) || !evidence_.is_reachable(voter)) continue;
    outbox_.send(voter.id, ViewMessage::Check{kStatusTicket});
  }
}

void Views::advance_confirmation() {
  if (is_confirmed() || out_of_touch_since_ || !has_enough_confirmers()) return;
  confirmers_.reset();
  // If the leader is the same, the notice names no view before. So the `leader` handlers run after every outage.
  report(reported_view_ && leader_of(*reported_view_)->id != leader_of(*view())->id ? ViewPtr(reported_view_)
                                                                                    : nullptr);
}

// The driver takes the next write of the votes as the end of the copy, so the confirmed view must be on disk first.
void Views::advance_abstention() {
  if (!file_.is_on_disk()) return;
  if (abstention_.may_end(is_confirmed())) {
    const bool has_abstained = abstains();
    abstention_.end();
    votes_.file.mark_changed();
    if (has_abstained) begin_voting();
  }
  // A voter writes the file itself.
  if (!voter_ && !abstention_.is_copy() && votes_.file.is_due())
    votes_.file.write(encode_vote_file(s_.cluster, votes_.restored.value_or(VoteFile{})));
}

// Adopting a view replaces `voter_` with the one for the next decision, which then advances too.
void Views::advance_voter() {
  while (voter_) {
    if (must_recount_voters_) update_in_touch();
    keep_earlier(due_, planner_.advance());
    auto decided = voter_->advance(file_.is_on_disk(), !out_of_touch_since_);
    if (!decided) return keep_earlier(due_, voter_->next_deadline());
    abstention_.on_decision();
    adopt_step(std::move(decided->step), std::move(decided->view), /*is_current=*/true);
  }
}

void Views::advance_readiness() {
  if (is_ready_ || !is_on() || !s_.joined) return;
  if (!joined_at_) joined_at_ = s_.now;
  const bool is_member = view() && view()->find(s_.id()) != nullptr && is_confirmed() && file_.is_on_disk();
  is_ready_ = is_member || (view() && evidence_.is_self_quarantined()) ||
              s_.now >= *joined_at_ + kReadyPeriodsMax * s_.config.probe_interval;
}

// The voters act only on the claim that announces the leave, so the views must not delay that claim.
bool Views::delays_leave(LeaveStep step) const noexcept {
  return step == LeaveStep::end && view() && !log_.is_orphaned() && leave_.is_needed(situation());
}

void Views::on_leave_step(LeaveStep step) {
  if (step == LeaveStep::end && view() && !log_.is_orphaned()) leave_.warn_if_still_voter();
}

// --- a new view ---

void Views::adopt_step(ViewStep step, ViewPtr next, bool is_current) {
  const ViewPtr before = view();
  const auto change = decode_view_change(step.change);
  log_.append(std::move(step), std::move(next));
  evidence_.on_change(*change);
  on_adopted(before, is_current);
  outbox_.send(members_to_notify(*before, *view(), s_.id()), ViewMessage::Notice{});
}

void Views::adopt_order(const ViewOrder& order, bool is_current) {
  const ViewPtr before = view();
  log_.begin(order);
  on_adopted(before, is_current);
  notify_random_members();
}

void Views::notify_random_members() {
  const auto fits = [this](const Member& member) { return is_peer(s_, member); };
  for (const Member* const member : s_.sampler.draw(s_.table.all(), kOrderFanout, fits)) {
    outbox_.send(member->id(), ViewMessage::Notice{});
  }
}

// `is_current`: as far as this node knows, the view is the newest or nearly so.
void Views::on_adopted(const ViewPtr& before, bool is_current) {
  ++counters_["views_adopted"];
  file_.mark_changed();
  if (pending_order_.view && pending_order_.view->number.era == view()->number.era) log_.keep_order(pending_order_);
  if (pending_order_.view && pending_order_.view->number.era <= view()->number.era) pending_order_ = {};
  if (before && before->number.era != view()->number.era) forks_.on_era();
  poll_.on_adopted();
  able_.on_view();
  leave_.on_view();
  was_deciding_ = false;
  if (confirmers_) std::erase_if(*confirmers_, [this](const NodeId& id) { return !view()->voter_index(id); });
  begin_voting();
  if (is_confirmed() && (!before || !is_current)) begin_confirmation();
  report(before);
  // Voters add a member once it holds a view.
  const bool is_newcomer = !log_.before() && !s_.leaving;
  if (is_newcomer && view()->find(s_.id()) == nullptr) outbox_.send_to_voters(ViewMessage::Notice{});
}

// Sets up this node's part in the next decision if it is a voter, with any votes that it cast before a restart.
void Views::begin_voting() {
  voter_.reset();
  planner_.on_view();
  abstention_.on_view();
  has_news_ = must_recount_voters_ = true;
  const auto index = view()->voter_index(s_.id());
  if (!index || log_.is_orphaned() || view()->voters[*index].identity != s_.identity.public_key()) return;
  if (abstains()) return;
  VoteFile stored;
  if (votes_.restored) {
    // The file of views is older than the votes: this node has voted on this view before, and no longer knows how.
    if (votes_.restored->number > view()->number.next()) return;
    if (votes_.restored->view == view()->digest) stored = std::move(*votes_.restored);
    votes_.restored.reset();
  }
  evidence_.track_all();
  const ViewVoting::Parts parts{s_, counters_, evidence_, planner_, outbox_, fetcher_, votes_.file};
  voter_ = std::make_unique<ViewVoting>(parts, view(), *index, std::move(stored));
}

void Views::report(const ViewPtr& before) {
  const ViewMember& leader = *leader_of(*view());
  Event event;
  event.kind = kViewNotice;
  event.id = leader.id;
  event.name = leader.name;
  event.reason = "view " + to_string(view()->number);
  event.detail = NewView{view(), before, /*is_leader=*/leader.id == s_.id()};
  event.is_unconfirmed = !is_confirmed();
  if (is_confirmed()) reported_view_ = view();
  s_.out.push(std::move(event));
}

}  // namespace quorumor
