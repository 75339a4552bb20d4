#include "services/views/views.h"

#include "base/text.h"
#include "membership/parts/cluster_features.h"
#include "membership/parts/sampler.h"
#include "membership/state/transitions.h"
#include "services/views/chain/ownership.h"
#include "services/views/view_roles.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr Channel kViewsChannel{17};
// A voter sends three messages in a round, and a member that catches up one for each view.
constexpr Rate kViewsRate{100, 1s, 200};
constexpr Budget kViewsBudgets[] = {{kViewsChannel, "views", budgets::always<kViewsRate>}};
constexpr MessageRule kViewsMessages[] = {{kViewMessage, kViewsChannel}, {kViewPartMessage}};

constexpr StoredFile kViewsFile{Persist::What{9}, "views", kViewChainBytesMax,
                                [](const ClusterId& cluster, Bytes content) {
                                  return ViewLog::decode(cluster, content).has_value();
                                }};
constexpr StoredFile kVotesFile{Persist::What{10}, "votes", kVoteFileBytesMax,
                                [](const ClusterId& cluster, Bytes content) {
                                  return decode_vote_file(cluster, content).has_value();
                                }};

constexpr int kScanPeriods = 30;                  // between comparisons of the whole table with the view
constexpr std::size_t kOrderFanout = 6;           // an order may name members that are gone, so it spreads at random
constexpr int kHealPeriods = 3;                   // after a partition, until checks have shown who answers again
constexpr std::uint32_t kNoTicket = 0xffff'ffff;  // for a check whose reply is no evidence

}  // namespace

constexpr ServiceDeclaration Votes::kDeclaration{.name = "votes", .make = make_service<Votes>, .file = kVotesFile};
constexpr ServiceDeclaration Views::kDeclaration{.name = "views",
                                                 .make = make_service<Views>,
                                                 .messages = kViewsMessages,
                                                 .budgets = kViewsBudgets,
                                                 .counters = kViewCounters,
                                                 .settings = kViewSettings,
                                                 .file = kViewsFile};

Votes::Votes(const ServiceHost& host)
    : file(host, kVotesFile.slot), restored(decode_vote_file(host.cluster, host.own_file)) {}

Views::Views(const ServiceHost& host)
    : s_(host),
      transitions_(host.transitions),
      counters_(host.own_counters),
      votes_(host.services.get<Votes>()),
      log_(ViewLog::decode(host.cluster, host.own_file).value_or(ViewLog(host.cluster))),
      file_(host, kViewsFile.slot),
      outbox_(host, log_.view()),
      fetcher_(host, outbox_),
      server_(host, outbox_),
      evidence_(host, log_.view(), outbox_),
      planner_(host, log_.view(), evidence_),
      poll_(host, log_.view(), outbox_, fetcher_) {}

bool Views::is_on() const noexcept { return view() || has_all(cluster_features(s_), kViews); }

// --- hooks ---

void Views::on_start() {
  is_started_ = true;
  // A bootstrap ended before its epoch was on disk, so no other node has seen this view.
  if (view() && view()->number == ViewNumber{1, 1} && s_.ring.newest() == nullptr) log_ = ViewLog(s_.cluster);
  has_news_ = is_on();
  if (!view()) return;
  check_origin();
  begin_voting();
  begin_confirmation();
  report(nullptr);
}

// Two bootstraps start two chains with the same numbers. When their keys merge, the losing side stops. It does not
// take the other chain, because a keymaster could then replace all views by signing another first epoch.
void Views::check_origin() {
  const Keyring::Entry* const origin = s_.ring.find(Epoch{1});
  if (!view() || origin == nullptr) return;
  const AgreedView& first = *log_.chain().first;
  if (first.number == ViewNumber{1, 1} && first.seed != origin->seed) has_foreign_origin_ = is_touch_stale_ = true;
}

// Only the process that has signed the first epoch begins era 1. The view goes to disk together with that epoch.
void Views::on_ring() {
  if (!is_started_ || !is_on()) return;
  has_news_ = true;
  planner_.on_evidence();
  check_origin();
  const Keyring::Entry* const epoch = s_.ring.newest_with_key();
  if (view() || epoch == nullptr || epoch->epoch() != Epoch{1}) return;
  const Announcement& first = epoch->announcement.announcement;
  if (first.signer != s_.id() || first.generation != s_.generation) return;
  log_.begin(first_view(1, first.parameters.beta_ppm, epoch->seed, {ViewMember::of(s_.self->credential->whole())}));
  is_write_urgent_ = true;
  on_adopted(nullptr);
}

void Views::on_member(const Member& member) {
  if (!is_started_ || !view()) return;
  evidence_.attend(member);
  planner_.on_evidence();
  has_news_ = is_touch_stale_ = true;
}

void Views::on_credential(Member& member, bool /*is_restored*/) { on_member(member); }

void Views::on_erase(const Member& member) {
  fetcher_.on_erase(member.id());
  poll_.on_erase(member);
  if (!view()) return;
  on_member(member);
  evidence_.on_erase(member);
}

void Views::on_effect(const Effect& effect) {
  if (!view()) return;
  const Member* member = nullptr;
  if (const auto* const accused = std::get_if<MemberAccused>(&effect)) member = s_.table.find(accused->subject);
  if (const auto* const record = std::get_if<RecordHeld>(&effect)) member = s_.table.find(record->id);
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
  if (!is_started_ || s_.silent) return;
  const bool is_due = due_ ? s_.now >= *due_ : is_on();
  const bool begins_leave = s_.leaving && voter_ && !was_voter_;
  if (std::exchange(votes_.has_news, false) || has_news_ || is_due || begins_leave) advance();
}

// --- the work of a call ---

void Views::advance() {
  due_.reset();
  if (is_on()) {
    if (s_.now >= period_at_) on_period();
    due_ = period_at_;
  }
  if (view()) {
    advance_confirmation();
    advance_leave();
    advance_voter();
  }
  if (file_.is_due()) file_.write(log_.encode(), std::exchange(is_write_urgent_, false));
  if (!view() && is_on() && s_.joined) poll_.ask();
  if (is_on()) keep_earlier(due_, poll_.advance());
  fetcher_.drop_if([this](const Parcel& parcel) { return !needs(parcel); });
  keep_earlier(due_, fetcher_.advance());
  outbox_.flush();
  keep_earlier(due_, outbox_.next_deadline());
  keep_earlier(due_, file_.next_deadline());
  keep_earlier(due_, votes_.file.next_deadline());
  has_news_ = false;
}

void Views::on_period() {
  period_at_ = s_.now + s_.config.probe_interval;
  if (!view()) return;
  if (voter_ && (s_.now >= scan_at_ || scanned_ != s_.table.size())) {
    scan_at_ = s_.now + kScanPeriods * s_.config.probe_interval;
    scanned_ = s_.table.size();
    evidence_.attend_all();
  }
  watch_quorum();
  ask_to_confirm();
  evidence_.on_period(voter_ != nullptr, !out_of_touch_since_);
  planner_.on_evidence();
}

void Views::watch_quorum() {
  is_touch_stale_ = false;
  if (voters_reachable() >= view()->quorum()) {
    if (has_alarmed_) planner_.hold_until(s_.now + kHealPeriods * s_.config.probe_interval);
    out_of_touch_since_.reset();
    has_alarmed_ = false;
    return;
  }
  if (!out_of_touch_since_) out_of_touch_since_ = s_.now;
  // A node that has just started has not heard the others yet.
  if (has_alarmed_ || s_.leaving || s_.now < *out_of_touch_since_ + transitions_.window_min()) return;
  has_alarmed_ = true;
  s_.event(Event::Kind::view_alarm, *s_.self, trouble());
}

void Views::begin_confirmation() {
  confirmers_.emplace();
  if (has_confirmers_enough()) confirmers_.reset();
}

bool Views::has_confirmers_enough() const {
  return confirmers_->size() + (view()->voter_index(s_.id()) ? 1 : 0) >= view()->quorum();
}

void Views::ask_to_confirm() {
  if (is_confirmed()) return;
  for (const ViewVoter& voter : view()->voters) {
    if (voter.id == s_.id() || confirmers_->contains(voter.id) || !evidence_.is_reachable(voter)) continue;
    outbox_.send(voter.id, ViewMessage::Check{kNoTicket});
  }
}

// Applications have been told of no view yet, so this is their first.
void Views::advance_confirmation() {
  if (is_confirmed() || !has_confirmers_enough()) return;
  confirmers_.reset();
  report(nullptr);
}

void Views::advance_voter() {
  while (voter_) {
    if (is_touch_stale_) watch_quorum();
    keep_earlier(due_, planner_.advance());
    auto decided = voter_->advance(file_.is_on_disk(), !out_of_touch_since_);
    if (!decided) return keep_earlier(due_, voter_->next_deadline());
    adopt_step(std::move(decided->step), std::move(decided->view));
  }
}

// The checks carry this node's leave to the voters, and their replies show who has the view without it.
void Views::advance_leave() {
  if (!s_.leaving) return;
  if (voter_ && !std::exchange(was_voter_, true)) on_member(*s_.self);
  if (!delays_leave()) return;
  if (s_.now >= leave_ask_at_) {
    leave_ask_at_ = s_.now + view_timeout(s_.config);
    outbox_.send_to_voters(ViewMessage::Check{kNoTicket});
  }
  keep_earlier(due_, leave_ask_at_);
}

bool Views::delays_leave() const noexcept {
  if (!view() || !(voter_ || was_voter_)) return false;
  const auto stays = [this](const ViewVoter& voter) {
    const Member* const member = s_.table.find(voter.id);
    return member != nullptr && member != s_.self && member->counts() && !member->is_failed();
  };
  const auto staying = static_cast<std::size_t>(std::ranges::count_if(view()->voters, stays));
  if (voter_) return staying > 0 && !out_of_touch_since_;
  return relieved_by_.size() < std::min(staying, view()->tolerated + 1);
}

// --- a new view ---

void Views::adopt_step(ViewStep step, ViewPtr next) {
  const ViewPtr before = view();
  const auto change = decode_view_change(step.change);
  log_.append(std::move(step), std::move(next));
  evidence_.on_change(*change);
  on_adopted(before);
  outbox_.send(members_to_notify(*before, *view(), s_.id()), ViewMessage::Notice{});
}

void Views::adopt_order(const ViewOrder& order) {
  const ViewPtr before = view();
  log_.begin(order);
  on_adopted(before);
  notify_some();
}

void Views::notify_some() {
  const auto fits = [this](const Member& member) { return is_peer(s_, member); };
  for (const Member* const member : s_.sampler.draw(s_.table.all(), kOrderFanout, fits)) {
    outbox_.send(member->id(), ViewMessage::Notice{});
  }
}

void Views::on_adopted(const ViewPtr& before) {
  ++counters_["views_adopted"];
  file_.mark_changed();
  poll_.on_adopted();
  if (confirmers_) std::erase_if(*confirmers_, [this](const NodeId& id) { return !view()->voter_index(id); });
  // A first view that does not list this node gives it no duty, so newcomers need not ask.
  if (!before && view()->find(s_.id()) != nullptr) begin_confirmation();
  begin_voting();
  report(before);
  // Voters add a member once it holds a view.
  const bool has_begun = !log_.before() && !s_.leaving;
  if (has_begun && view()->find(s_.id()) == nullptr) outbox_.send_to_voters(ViewMessage::Notice{});
}

void Views::begin_voting() {
  voter_.reset();
  planner_.on_view();
  has_news_ = is_touch_stale_ = true;
  const auto index = view()->voter_index(s_.id());
  if (!index || view()->voters[*index].identity != s_.identity.public_key()) return;
  VoteFile stored;
  if (votes_.restored) {
    // The file of views is older than the votes: this node has voted on this view before, and no longer knows how.
    if (votes_.restored->number > view()->number.next()) return;
    if (votes_.restored->view == view()->digest) stored = std::move(*votes_.restored);
    votes_.restored.reset();
  }
  evidence_.attend_all();
  const ViewVoting::Parts parts{s_, counters_, evidence_, planner_, outbox_, fetcher_, votes_.file};
  voter_ = std::make_unique<ViewVoting>(parts, view(), *index, std::move(stored));
}

void Views::report(const ViewPtr& before) {
  const ViewMember& leader = *leader_of(*view());
  Event event;
  event.kind = Event::Kind::view_changed;
  event.id = leader.id;
  event.name = leader.name;
  event.reason = "view " + to_string(view()->number);
  event.view = view();
  event.view_before = before;
  event.is_unconfirmed = !is_confirmed();
  s_.out.push(std::move(event));
}

// --- the operator ---

std::size_t Views::voters_reachable() const {
  if (!view() || is_orphaned()) return 0;
  const auto is_reachable = [this](const ViewVoter& voter) { return evidence_.is_reachable(voter); };
  return static_cast<std::size_t>(std::ranges::count_if(view()->voters, is_reachable));
}

// The first few, by name.
std::string Views::missing_voters() const {
  constexpr std::size_t kNamed = 5;
  std::vector<std::string> names;
  for (const ViewVoter& voter : view()->voters) {
    if (evidence_.is_reachable(voter)) continue;
    const ViewMember* const entry = view()->find(voter.id);
    const Member* const member = s_.table.find(voter.id);
    if (entry != nullptr) {
      names.push_back(entry->name);
    } else {
      names.push_back(member != nullptr ? std::string(member->credential->credential.name) : to_hex(voter.id));
    }
  }
  std::ranges::sort(names);
  if (names.size() > kNamed) names[kNamed] = "...";
  names.resize(std::min(names.size(), kNamed + 1));
  return comma_list(names);
}

std::string Views::trouble() const {
  if (!is_on()) {
    return s_.joined ? "this cluster has no agreed views; switch them on with `quorumor authority start-views`"
                     : "this node has no view, because it has not joined a cluster yet";
  }
  if (!view()) {
    return "this node has no view yet; try again shortly, and if no member has one, run `quorumor authority "
           "start-views`";
  }
  if (is_orphaned()) {
    return "two nodes were bootstrapped, and this node's views are of the one whose keys lost; run `quorumor authority "
           "start-views`";
  }
  if (const std::size_t reachable = voters_reachable(); reachable < view()->quorum()) {
    return "views have stopped at " + to_string(view()->number) + ": this node reaches " + std::to_string(reachable) +
           " of " + std::to_string(view()->voters.size()) + " voters, and a change needs " +
           std::to_string(view()->quorum()) + "; bring voters back (" + missing_voters() +
           "), or if they are lost for good, run `quorumor authority start-views`";
  }
  if (!is_confirmed()) {
    return "too few voters have confirmed that " + to_string(view()->number) + " is the newest view; try again shortly";
  }
  if (file_.is_failing() || votes_.file.is_failing()) {
    return "this node cannot write its views or votes to disk, so it does not vote; free some space";
  }
  return {};
}

ByteVector Views::export_chain() const {
  if (!view()) return {};
  ViewChain chain = log_.chain();
  chain.confirmations = {{s_.id(), ViewStatement::confirming(*view()).sign(s_.identity, s_.cluster)}};
  chain.endorsements = s_.authorities.endorsements();
  std::set<NodeId> signers{s_.id()};
  ViewPtr before = chain.first;
  for (const ViewStep& step : chain.steps) {
    for (const VoterSignature& precommit : step.precommits) {
      if (precommit.voter < before->voters.size()) signers.insert(before->voters[precommit.voter].id);
    }
    before = apply_change(*before, *decode_view_change(step.change));
  }
  for (const NodeId& id : signers) {
    if (const Member* const member = s_.table.find(id)) chain.credentials.push_back(member->credential->record);
  }
  return encode_view_chain(chain);
}

Fallible<void> Views::take_order(Bytes encoded) {
  const auto order = open_view_order(encoded, s_.authorities);
  if (!order) return fail("this is not an order for views that this cluster's authority has signed");
  if (s_.silent || s_.leaving) return fail("this node is about to end; give the order to another member");
  if (!s_.joined) return fail("this node has not joined a cluster yet; give the order to a member");
  if (!has_all(cluster_features(s_), kProtocol2)) {
    return fail("agreed views need protocol-2; switch it on with `quorumor authority enable protocol-2`");
  }
  has_news_ = true;
  const std::uint32_t era = order->view->number.era;
  if (!view() || view()->number.era < era) {
    is_write_urgent_ = true;
    adopt_order(*order);
    return success();
  }
  if (view()->number.era > era || !(log_.order().empty() || equal(log_.order(), encoded))) {
    return fail("this order begins era " + std::to_string(era) + ", and this node already holds view " +
                to_string(view()->number) + "; make a new order with `quorumor authority start-views`");
  }
  notify_some();
  return success();
}

}  // namespace quorumor
