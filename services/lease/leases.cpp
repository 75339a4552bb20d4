#include "services/lease/leases.h"

#include "membership/spread/sender.h"
#include "services/access/access.h"
#include "services/views/views.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// A node is in a scope for each of its roles and for none, with and without its zone.
constexpr std::size_t kOwnScopesMax = 2 * (kRolesMax + 1);
// This leaves room for scopes that the node has left while an application still holds their lease.
constexpr std::size_t kScopesMax = 4 * kOwnScopesMax;
// Ten rounds a second in each scope, and their repetitions.
constexpr Rate kLeaseRate{20 * kOwnScopesMax, 1s, 20 * kOwnScopesMax};
constexpr Budget kLeaseBudgets[] = {{"lease", budgets::always<kLeaseRate>}};
constexpr MessageRule kLeaseMessages[] = {{kLeaseMessage, &kLeaseBudgets[0]}};

enum LeaseCounter : std::uint8_t { kGranted, kMissed };
constexpr ServiceCounter kLeaseCounters[] = {
    {"leases_granted", "Requests for the lease that a quorum of voters agreed to."},
    {"leases_missed", "Requests of this node as the leader that no quorum of voters agreed to in time."}};

constexpr std::size_t kAgreementsMax = 1024;  // scopes for which a voter remembers its last agreement
constexpr int kReleasePeriods = 3;            // probe periods for which a leaving node waits to give its release

bool is_voter_of(const AgreedView& view, const LeaseLeader& member) {
  const auto index = view.voter_index(member.id);
  return index && view.voters[*index] == member;
}

api::Integer whole_ms(Duration duration) { return std::chrono::ceil<std::chrono::milliseconds>(duration).count(); }

}  // namespace

constexpr ServiceDeclaration Leases::kDeclaration{.name = "lease",
                                                  .make = make_service<Leases>,
                                                  .messages = kLeaseMessages,
                                                  .budgets = kLeaseBudgets,
                                                  .counters = kLeaseCounters,
                                                  .interface = lease_interface};

Leases::Leases(const ServiceHost& host)
    : s_(host),
      sender_(host.sender),
      access_(host.services.get<Access>()),
      views_(host.services.get<Views>()),
      counters_(host.own_counters) {}

const Leases::Scope* Leases::find(const Among& among) const noexcept {
  const auto found = std::ranges::find_if(scopes_, [&among](const Scope& scope) { return scope.is(among); });
  return found != scopes_.end() ? &*found : nullptr;
}

Leases::Scope* Leases::find(const Among& among) noexcept {
  const auto found = std::ranges::find_if(scopes_, [&among](const Scope& scope) { return scope.is(among); });
  return found != scopes_.end() ? &*found : nullptr;
}

// --- views ---

void Leases::on_start() {
  started_at_ = s_.now;
  has_had_view_ = views_.view() != nullptr;
  // If the voters that knew of a later view were all restored, the others confirm this one while a lease may still run.
  if (has_had_view_ && views_.has_copied_files() && views_.view()->tolerated == 0)
    abstains_until_ = s_.now + with_drift(views_.view()->lease);
}

// Catches up with the view service. Open rounds and stated ages refer to the old view, so a new view discards them.
void Leases::follow_view() {
  if (views_.view() == view_) return;
  const ViewPtr before = std::exchange(view_, views_.view());
  needs_advance_ = true;
  if (!view_) return;
  const bool is_consecutive = before && view_->previous == before->digest;
  update_voter_history(before, is_consecutive);
  // A new era may have a shorter lease than the one before, and a time without views may lie between them.
  longest_lease_ = std::max<Duration>(longest_lease_, view_->lease);
  wait_until_ = std::max(wait_until_, s_.now + with_drift(longest_lease_));
  // Only an era's first view can come from a succession, and term 1 has had none.
  const bool may_follow_succession = s_.authorities.term().number > 1 && view_->number.count == 1;
  if (may_follow_succession) {
    awaits_term_quorum_ = true;
  } else {
    begin_term_wait();
  }
  for (Scope& scope : scopes_) {
    if (scope.on_view(*view_, is_consecutive, wait_until_)) scope.release_nonce.reset();
    scope.round.reset();
    scope.stated_ends.clear();
  }
  add_own_scopes();
}

// Limits how far back this voter's ages may reach, now that `view_` has replaced `before`.
void Leases::update_voter_history(const ViewPtr& before, bool is_consecutive) {
  // Rounds among earlier voters than those of `before` began before this node learnt that these were replaced.
  agreements_since_ = is_consecutive ? std::max(agreements_since_, voters_since_) : s_.now;
  // `tolerated` is the view's f.
  if (!is_consecutive || view_->voters != before->voters || view_->tolerated != before->tolerated)
    voters_since_ = s_.now;
  previous_view_ = is_consecutive ? before : nullptr;
  // A voter that has lost its file `views` may have stated an age in a later view than this one. Agreeing to the
  // predecessor now would make that age false.
  if (!std::exchange(has_had_view_, true) && started_at_ && is_voter_of(*view_, self()))
    abstains_until_ = *started_at_ + with_drift(view_->lease);
}

// Former terms can grant no more leases, so the wait for their last one begins now, unless it has begun before.
// Requires: this is term 1, or a quorum of this era's voters has been in this term.
void Leases::begin_term_wait() {
  if (awaits_term_quorum_) term_free_at_ = std::max(term_free_at_, s_.now + with_drift(longest_lease_));
  awaits_term_quorum_ = false;
  longest_lease_ = view_->lease;
}

Instant Leases::free_at(const Scope& scope) const { return std::max(scope.free_at(), term_free_at_); }

// Tracks each scope that this node could lead before any application asks, so that a wait counts from the change of the
// leader and not from the first request.
void Leases::add_own_scopes() {
  const ViewMember* const own = view_->find(s_.id());
  if (own == nullptr) return;
  if (scopes_.size() + kOwnScopesMax > kScopesMax) {
    std::erase_if(scopes_, [&](const Scope& scope) {
      return !scope.among().matches(*own) && !scope.is_held(s_.now) && scope.requests.empty();
    });
  }
  const auto add = [this](const Among& among) {
    if (find(among) == nullptr && scopes_.size() < kScopesMax) {
      scopes_.emplace_back(among).on_view(*view_, /*is_consecutive=*/false, wait_until_);
    }
  };
  add({});
  add({.zone = own->zone});
  for (const std::string& role : own->roles) {
    add({.role = role});
    add({role, own->zone});
  }
}

// --- applications ---

std::vector<api::LeasedScope> Leases::scopes_in_use() const {
  if (!view_) return {};
  std::set<std::pair<std::string, std::string>> used;  // role and zone
  for (const auto& [scope, at] : agreed_at_) {
    if (s_.now < at + view_->lease) used.insert(scope);
  }
  for (const Scope& scope : scopes_) {
    if (scope.is_held(s_.now)) used.emplace(scope.among().role, scope.among().zone);
  }
  std::vector<api::LeasedScope> out;
  for (const auto& [role, zone] : used) {
    if (const ViewMember* const leader = leader_of(*view_, {role, zone})) out.push_back({role, zone, leader->name});
  }
  return out;
}

Fallible<api::Lease> Leases::status(const Among& among) const {
  // `is_on`: the cluster uses agreed views. `trouble` tells the operator what is wrong with them, and may advise
  // restarting them. A missing view is normal at a first start, so it gets a milder message.
  if (!view_ && views_.is_on())
    return fail(ErrorCode::unavailable, "this node has no view yet; if that lasts, see `quorumor status`");
  if (!view_ || views_.is_orphaned()) {
    return fail(views_.is_on() ? ErrorCode::unavailable : ErrorCode::unsupported, views_.trouble());
  }
  const ViewMember* const leader = leader_of(*view_, among);
  if (leader == nullptr) {
    return not_found("no member of view " + to_string(view_->number) +
                     " has that role and zone; `quorumor view` lists the members");
  }
  const Scope* const scope = find(among);
  api::Lease out{.held = scope != nullptr && scope->is_held(s_.now),
                 .leads = scope != nullptr && leads(*scope),
                 .leader = leader->name,
                 .view = to_string(view_->number),
                 .token = view_->number.token(),
                 .lease_ms = whole_ms(view_->lease)};
  if (!out.leads) {
    out.reason = why_not_leading(*leader, among);
  } else if (s_.now < free_at(*scope)) {
    out.wait_ms = whole_ms(free_at(*scope) - s_.now);
    out.reason = "this node leads, and waits for the previous lease to end";
  } else if (!out.held) {
    out.reason = "no application on this node has the lease";
  }
  return out;
}

// Asks the member table and not the view, which may still list a role that a renewal has removed.
bool Leases::has_role(const NodeId& id, const Among& among) const {
  if (among.role.empty()) return true;
  const Member* const member = s_.table.find(id);
  return member != nullptr && std::ranges::count(access_.principal_of(*member).roles, among.role) > 0;
}

std::string Leases::why_not_leading(const ViewMember& leader, const Among& among) const {
  if (leader.id == s_.id() && (s_.leaving || s_.silent)) return "this node is leaving";
  if (leader.id == s_.id() && !has_role(leader.id, among)) return "this node has lost the role " + among.role;
  return leader.name + " is the leader";
}

bool Leases::leads(const Scope& scope) const {
  return view_ && scope.is_led_by(self()) && !s_.leaving && !s_.silent && !views_.is_orphaned() &&
         has_role(s_.id(), scope.among());
}

// True if this node leads and its wait is over. After a succession it may also run the round that grants nothing and
// only begins the wait.
bool Leases::may_run_round(const Scope& scope) const {
  return leads(scope) && (awaits_term_quorum_ || s_.now >= free_at(scope));
}

Fallible<void> Leases::ask(const Among& among, std::string holder, Ticket ticket) {
  BOOST_OUTCOME_TRY(api::Lease lease, status(among));
  Scope* const scope = find(among);
  if (scope == nullptr || !may_run_round(*scope)) {
    // A waiting leader refuses the request at once, and tries to shorten the wait for the application's next one.
    if (scope != nullptr && lease.leads) {
      ask_for_release(*scope);
      ask_for_ages(*scope);
    }
    lease.held = false;
    s_.out.push(OperationNews{ticket, std::move(lease)});
    return success();
  }
  if (scope->requests.size() >= kRequestsMax)
    return fail(ErrorCode::busy, "too many requests for the lease are open; try again shortly");
  scope->requests.push_back({ticket, std::move(holder), s_.now});
  needs_advance_ = true;
  return success();
}

void Leases::release(const Among& among, const std::string& holder) {
  Scope* const scope = find(among);
  if (scope == nullptr) return;
  scope->release(holder);
  for (Request& request : scope->requests) request.is_withdrawn = request.is_withdrawn || request.holder == holder;
  needs_advance_ = true;
}

// Grants or refuses the scope's oldest `requests` requests, and removes them.
void Leases::answer_requests(Scope& scope, std::size_t requests, Outcome outcome) {
  const bool is_granted = outcome == Outcome::granted;
  Fallible<api::Lease> lease = status(scope.among());
  if (lease) {
    api::Lease& reply = lease.value();
    reply.held = is_granted;
    if (is_granted) {
      reply.reason.reset();
    } else if (may_run_round(scope)) {
      const std::string trouble = views_.trouble();
      reply.reason = trouble.empty() ? "no quorum of the voters has agreed in time" : trouble;
      counters_[kMissed] += requests;
    }
  }
  for (const Request& request : std::span(scope.requests).first(requests)) {
    if (!lease) {
      s_.out.push(OperationNews{.ticket = request.ticket, .failure = lease.error()});
      continue;
    }
    api::Lease reply = lease.value();
    if (request.is_withdrawn) {
      reply.held = false;
      reply.reason = "the holder has released the lease meanwhile";
    }
    if (reply.held) scope.hold(request.holder, request.at + with_drift(view_->lease), s_.now);
    s_.out.push(OperationNews{request.ticket, std::move(reply)});
  }
  scope.requests.erase(scope.requests.begin(), scope.requests.begin() + static_cast<std::ptrdiff_t>(requests));
  if (scope.round) scope.round->requests -= std::min(requests, scope.round->requests);
  if (scope.round && scope.round->requests == 0) scope.round.reset();
  if (!is_granted) return;
  counters_[kGranted] += requests;
  scope.owes_release = true;
}

// --- rounds ---

// The voter's side of a round. Returns true, and records the time, if this node agrees that `leader` leads the scope.
bool Leases::try_agree(const LeaseLeader& leader, const Among& among) {
  // `next` is the view that this voter has last precommitted, or the present view if it has precommitted none. It is
  // null if this node does not vote, or lacks that view's content.
  const AgreedView* const next = views_.voter() != nullptr ? views_.voter()->precommitted() : nullptr;
  if (next == nullptr || next->voters != view_->voters || next->tolerated != view_->tolerated) return false;
  if (lease_leader_of(*view_, among) != leader || (next != view_.get() && lease_leader_of(*next, among) != leader))
    return false;
  if (s_.now < abstains_until_ || !has_role(leader.id, among)) return false;
  if (agreed_at_.size() >= kAgreementsMax) forget_agreements();
  agreed_at_[{among.role, among.zone}] = s_.now;
  return true;
}

// Begins a round for the open requests, and refuses those that have waited for a whole probe period.
void Leases::advance(Scope& scope) {
  if (scope.requests.empty()) return;
  if (!may_run_round(scope)) return answer_requests(scope, scope.requests.size(), Outcome::refused);
  if (!scope.round && s_.now >= scope.next_round_at) {
    scope.round = Round{.nonce = s_.public_rng.next_u64(), .requests = scope.requests.size(), .send_at = s_.now};
    scope.next_round_at = s_.now + kRoundPause;
  }
  const auto refuse_older_than = [&](Duration age) {
    const auto late = std::ranges::count_if(scope.requests, [&](const Request& r) { return s_.now >= r.at + age; });
    if (late > 0) answer_requests(scope, static_cast<std::size_t>(late), Outcome::refused);
  };
  refuse_older_than(view_->lease);  // agreements that have waited out a pause would grant a lease that has ended
  advance_round(scope);
  refuse_older_than(s_.config.probe_interval);
  if (scope.requests.empty()) return;
  keep_earlier(due_, scope.requests.front().at + s_.config.probe_interval);
  keep_earlier(due_, scope.round ? scope.round->send_at : scope.next_round_at);
}

// Ends the round if a quorum has agreed. Otherwise asks the missing voters, when that is due.
void Leases::advance_round(Scope& scope) {
  if (!scope.round) return;
  Round& round = *scope.round;
  if (try_agree(self(), scope.among())) round.agreed.insert(s_.id());
  if (round.agreed.size() >= view_->quorum()) {
    if (!awaits_term_quorum_) return answer_requests(scope, round.requests, Outcome::granted);
    begin_term_wait();
    return answer_requests(scope, scope.requests.size(), Outcome::refused);
  }
  if (s_.now < round.send_at) return;
  for (; round.next_voter < view_->voters.size() && s_.out.room(); ++round.next_voter) {
    const NodeId& voter = view_->voters[round.next_voter].id;
    if (!round.agreed.contains(voter))
      send(voter, {LeaseMessage::Kind::ask, round.nonce, view_->digest, view_->lease, scope.among()});
  }
  // The question is repeated after `view_timeout`, half a probe timeout. If the outputs filled up before the last
  // voter, sending resumes in a moment instead.
  round.next_voter %= view_->voters.size();
  round.send_at = s_.now + (round.next_voter == 0 ? view_timeout(s_.config) : 1ms);
}

// --- the time since the last round ---

// Forgetting is safe: all ages then count from now, which only makes a new leader wait longer.
void Leases::forget_agreements() {
  agreed_at_.clear();
  agreements_since_ = s_.now;
}

// The view must be on disk. Otherwise this voter could restart in the view before, and agree to the predecessor again.
std::optional<std::chrono::milliseconds> Leases::age_of_agreement(const Among& among) const {
  if (view_ != views_.view() || !views_.is_on_disk()) return std::nullopt;
  const auto last = agreed_at_.find({among.role, among.zone});
  const Duration age = s_.now - std::max(agreements_since_, last != agreed_at_.end() ? last->second : Instant{});
  // An age beyond one lease would shorten no wait, so the result is capped there.
  return std::chrono::floor<std::chrono::milliseconds>(std::min(age, with_drift(view_->lease)));
}

void Leases::ask_for_ages(Scope& scope) {
  if (!scope.predecessor() || !previous_view_ || s_.now < scope.ask_ages_at) return;
  scope.ask_ages_at = s_.now + view_timeout(s_.config);
  if (const auto age = age_of_agreement(scope.among())) on_age(scope, self(), *age);
  for (const ViewVoter& voter : previous_view_->voters) {
    if (!scope.stated_ends.contains(voter.id) && s_.out.room())
      send(voter.id, {LeaseMessage::Kind::ask_age, /*nonce=*/0, view_->digest, view_->lease, scope.among()});
  }
}

// An answer needs no nonce, because a late one only gives a later end.
void Leases::on_age(Scope& scope, const LeaseLeader& voter, Duration age) {
  if (!previous_view_ || !is_voter_of(*previous_view_, voter)) return;
  scope.stated_ends.try_emplace(voter.id, s_.now + with_drift(view_->lease) - age);
  if (scope.stated_ends.size() < previous_view_->quorum()) return;
  // Any quorum has an honest voter of the predecessor's last round, so the quorum with the earliest ends is enough.
  std::vector<Instant> sorted;
  sorted.reserve(scope.stated_ends.size());
  for (const auto& stated : scope.stated_ends) sorted.push_back(stated.second);
  std::ranges::sort(sorted);
  scope.on_end_known(sorted[previous_view_->quorum() - 1]);
}

// --- the handover ---

void Leases::ask_for_release(Scope& scope) {
  const std::optional<LeaseLeader>& predecessor = scope.predecessor();
  if (!predecessor || s_.now < scope.next_round_at) return;
  scope.next_round_at = s_.now + kRoundPause;
  if (!scope.release_nonce) scope.release_nonce = s_.public_rng.next_u64();
  send(predecessor->id,
       {LeaseMessage::Kind::ask_release, *scope.release_nonce, view_->digest, view_->lease, scope.among()});
}

// The predecessor's side: returns true if no application here can still act under the lease. An honest successor asks
// only after the decision that has ended this node's lead. No later round of this node can succeed, so the answer needs
// no view.
bool Leases::try_release(const LeaseMessage& question) {
  // An earlier process of this node may have granted a lease that still runs. The length is the successor's, because
  // this node's disk may hold an earlier era.
  if (!started_at_ || s_.now < *started_at_ + with_drift(question.lease)) return false;
  Scope* const scope = find(question.scope);
  if (scope == nullptr) return true;
  if (scope->is_held(s_.now) || !scope->requests.empty()) return false;
  scope->owes_release = false;
  return true;
}

// A leaving node stays for a short time to give its releases, which spare its successors their wait.
void Leases::advance_leave() {
  if (!lingers_until_) lingers_until_ = s_.now + kReleasePeriods * s_.config.probe_interval;
  const auto has_successor = [this](const Scope& scope) {
    return std::ranges::any_of(view_->members, [&](const ViewMember& member) {
      const Member* const known = s_.table.find(member.id);
      return known != nullptr && known != s_.self && known->is_live() && scope.among().matches(member);
    });
  };
  for (Scope& scope : scopes_) {
    scope.owes_release =
        scope.owes_release && s_.now < *lingers_until_ && view_ && (scope.is_held(s_.now) || has_successor(scope));
    if (scope.owes_release) keep_earlier(due_, lingers_until_);
  }
}

// The voters act only on the claim that announces the leave, so that claim is not delayed.
bool Leases::delays_leave(LeaveStep step) const noexcept {
  return step == LeaveStep::end && std::ranges::any_of(scopes_, &Scope::owes_release);
}

// --- hooks ---

MessageResult Leases::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  auto received = decode_lease_message(message.payload);
  if (!received) return MessageResult::unexpected;
  follow_view();
  if (!view_) return MessageResult::taken;
  Scope* const scope = find(received->scope);
  const LeaseLeader author{sender.id(), sender.credential->credential.identity};
  switch (received->kind) {
    case LeaseMessage::Kind::ask:
      received->kind = LeaseMessage::Kind::agree;
      if (received->view == view_->digest && try_agree(author, received->scope)) send(sender.id(), *received);
      break;
    case LeaseMessage::Kind::agree:
      if (scope == nullptr || !scope->round || scope->round->nonce != received->nonce) break;
      if (is_voter_of(*view_, author)) {
        scope->round->agreed.insert(sender.id());
        needs_advance_ = true;
      }
      break;
    case LeaseMessage::Kind::ask_release:
      received->kind = LeaseMessage::Kind::release;
      if (try_release(*received)) send(sender.id(), *received);
      break;
    case LeaseMessage::Kind::release:
      if (scope != nullptr && scope->predecessor() == author && scope->release_nonce == received->nonce) {
        scope->on_release();
      }
      break;
    case LeaseMessage::Kind::ask_age:
      if (const auto age = received->view == view_->digest ? age_of_agreement(received->scope) : std::nullopt) {
        send(sender.id(), {LeaseMessage::Kind::age, received->nonce, received->view, *age, received->scope});
      }
      break;
    case LeaseMessage::Kind::age:
      if (scope != nullptr && received->view == view_->digest) on_age(*scope, author, received->lease);
      break;
  }
  return MessageResult::taken;
}

void Leases::on_call_end() {
  follow_view();
  if (!needs_advance_ && !s_.leaving && !(due_ && (s_.silent || s_.now >= *due_))) return;
  needs_advance_ = false;
  due_.reset();
  for (Scope& scope : scopes_) advance(scope);
  if (s_.leaving) advance_leave();
}

void Leases::send(const NodeId& to, const LeaseMessage& message) {
  Member* const member = s_.table.find(to);
  if (member == nullptr || member == s_.self || s_.silent) return;
  const ByteVector payload = encode_lease_message(message);
  Message& out = sender_.blank(kLeaseMessage);
  out.payload = payload;
  Sender::Options options = Sender::bare();
  const Contact& contact = s_.contacts[*member];
  // The member may never have heard of this node, and then needs its credential to read the message.
  options.introduce = !contact.proven && (!contact.introduced_at || s_.now >= *contact.introduced_at + 10s);
  sender_.send(*member, out, options);
}

}  // namespace quorumor
