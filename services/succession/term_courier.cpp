#include "services/succession/term_courier.h"

#include "membership/parts/peers/sampler.h"
#include "membership/parts/routing/paths.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr Duration kTermRoundPause = 400ms;
constexpr std::size_t kTermFanout = 3;        // members in one round
constexpr Duration kTermDialPause = 3s;       // to one address
constexpr Duration kKeymastersFirst = 2s;     // a node without a cluster key dials only keymasters for this long
constexpr Duration kFetchPause = 30s;         // at most, between two tries to fetch the present term's order
constexpr Duration kFirstEpochPause = 200ms;  // for other members to show that they have a key
constexpr int kKeymasterTurnPeriods = 2;      // probe periods between the turns of two keymasters
constexpr Rate kRefusalDialRate{2, 1s, 8};

bool is_in_cluster(const Member& member) noexcept {
  return member.state != MemberState::left && member.state != MemberState::evicted;
}

}  // namespace

TermCourier::TermCourier(const Needs& needs, Connections& connections, Sessions& sessions, const Joiner& joiner)
    : s_(needs),
      sessions_(sessions),
      joiner_(joiner),
      exchange_(needs, connections, [this](const TermExchange::Outcome& outcome) { on_exchange(outcome); }) {}

void TermCourier::begin_asking() {
  asks_until_ = s_.now + kAskFor;
  round_at_ = s_.now;
}

void TermCourier::on_start() {
  round_at_.reset();
  if (s_.authorities.term().number == 1) return;
  round_at_ = s_.now;
  if (!terms_.present()) entered_at_ = s_.now;
  if (!may_begin_epochs()) return;
  first_epoch_at_ = terms_.present()->members().size() == 1 ? s_.now : s_.now + kAloneAfter;
}

void TermCourier::remember(const Member& member) {
  const auto address = endpoint_of(s_, member);
  std::erase_if(remembered_, [&member](const auto& one) { return one.first == member.id(); });
  if (address && address->is_ip() && !has_relays(member)) remembered_.emplace_back(member.id(), *address);
}

void TermCourier::on_term() {
  entered_at_ = s_.now;
  if (key_seen_at_ && s_.now >= *key_seen_at_ + kAloneAfter) key_seen_at_.reset();  // it was a former term's key
  // The dials last as long as the truce, in which the detector waits for members to enter the term.
  pushes_until_ = s_.now + Transitions::kTrucePeriods * s_.config.probe_interval;
  dialed_at_.clear();
  std::erase_if(remembered_, [this](const auto& one) {
    return !std::ranges::binary_search(terms_.present()->members(), one.first, {}, &Succession::Listed::id);
  });
  first_epoch_at_.reset();
  on_start();
}

void TermCourier::on_other_authority(const Endpoint& server) {
  if (!s_.leaving && refusal_dials_.allows(s_.now, kRefusalDialRate) && try_dial(server))
    refusal_dials_.take(s_.now, kRefusalDialRate);
}

void TermCourier::on_unanswered(const NodeId& member) {
  const Member* const silent = s_.authorities.trusted_root() ? s_.table.find(member) : nullptr;
  const auto address = silent != nullptr && !has_relays(*silent) ? endpoint_of(s_, *silent) : std::nullopt;
  if (address) on_other_authority(*address);
}

// --- the first epoch ---

bool TermCourier::may_begin_epochs() const {
  const SuccessionPtr& order = terms_.present();
  return order && lacks_key() && s_.self->credential->credential.is_keymaster &&
         order->find(s_.id(), s_.identity.public_key()) != nullptr;
}

// The number of listed keymasters whose turn comes before this node's. Those that are known to be down do not count.
unsigned TermCourier::keymasters_ahead() const {
  return static_cast<unsigned>(std::ranges::count_if(terms_.present()->members(), [this](const auto& listed) {
    const Member* const member = s_.table.find(listed.id);
    const bool is_down = member != nullptr && (member->is_failed() || !is_in_cluster(*member));
    return listed.is_keymaster && listed.id < s_.id() && !is_down;
  }));
}

bool TermCourier::is_first_epoch_due() const noexcept {
  return first_epoch_at_ && s_.now >= *first_epoch_at_ && lacks_key() && !s_.leaving;
}

void TermCourier::postpone_first_epoch() noexcept { first_epoch_at_ = s_.now + kAloneAfter; }

// --- dials ---

// After an exchange, plans a sync if one side has a cluster key to give, and adjusts this keymaster's turn.
void TermCourier::on_exchange(const TermExchange::Outcome& outcome) {
  const TermGreeting& peer = outcome.peer;
  // What a banned member says of its key must not delay the first epoch.
  const Member* const member = s_.table.find(peer.id);
  if (member != nullptr && is_revoked(*member) && !outcome.has_taken && peer.term == s_.authorities.term_id()) return;
  const bool is_in_term = outcome.has_taken || peer.term == s_.authorities.term_id();
  const bool has_key = is_in_term && peer.has_key;
  // For a while after the change (the *truce*), failed probes of members without a claim of the new term are ignored. A
  // sync without a key would spread such claims before their owners can answer probes.
  const bool can_pass_key = outcome.has_taken ? peer.has_key : has_key || !lacks_key();
  if (outcome.dialed && (outcome.has_given || is_in_term) && can_pass_key) syncs_.push_back(*outcome.dialed);
  const SuccessionPtr& order = outcome.has_taken ? terms_.next() : terms_.present();
  if (!order || order->find(peer.id, peer.identity) == nullptr) return;
  // Only the first report of a key delays the first epoch, so a member that merely claims to have one cannot keep this
  // node waiting.
  if (has_key && !key_seen_at_ && (outcome.has_taken || lacks_key())) key_seen_at_ = s_.now;
  if (asks_until_ || !may_begin_epochs()) return;
  const Duration turn = kFirstEpochPause + kKeymasterTurnPeriods * keymasters_ahead() * s_.config.probe_interval;
  if (!has_key) keep_earlier(first_epoch_at_, s_.now + turn);
  if (key_seen_at_ && first_epoch_at_) first_epoch_at_ = std::max(*first_epoch_at_, *key_seen_at_ + kAloneAfter);
}

// The members that this node dialed while it had no cluster key need that key now, so they are dialed again.
void TermCourier::on_ring() {
  if (lacks_key()) return;
  key_seen_at_.reset();
  dialed_at_.clear();
  if (s_.now < pushes_until_) round_at_ = s_.now;
}

// This process was paused, so having met nobody does not show that it is alone.
void TermCourier::on_gap() {
  if (!first_epoch_at_ || terms_.present()->members().size() == 1) return;
  postpone_first_epoch();
  round_at_ = s_.now;
}

bool TermCourier::try_dial(const Endpoint& to) {
  std::erase_if(dialed_at_, [this](const auto& entry) { return s_.now >= entry.second + kTermDialPause; });
  const std::vector<Endpoint> seeds = joiner_.given_seeds();
  if (dialed_at_.contains(to) || !exchange_.dial(to, std::ranges::count(seeds, to) > 0)) return false;
  dialed_at_[to] = s_.now;
  return true;
}

// Hidden members accept no connection. They dial when their relays refuse them.
void TermCourier::dial_members(FunctionRef<bool(const Member&)> fits) {
  const auto is_due = [&](const Member& member) {
    const auto address = &member != s_.self && !has_relays(member) ? endpoint_of(s_, member) : std::nullopt;
    const auto dialed = address ? dialed_at_.find(*address) : dialed_at_.end();
    return address && (dialed == dialed_at_.end() || s_.now >= dialed->second + kTermDialPause) && fits(member);
  };
  for (const Member* const member : s_.sampler.draw(s_.table.all(), kTermFanout, is_due)) {
    try_dial(*endpoint_of(s_, *member));
  }
}

void TermCourier::dial_seed() {
  const std::vector<Endpoint> seeds = joiner_.given_seeds();
  if (!seeds.empty()) try_dial(seeds[static_cast<std::size_t>(s_.secret_rng.below(seeds.size()))]);
}

void TermCourier::dial_remembered() {
  std::erase_if(remembered_, [this](const auto& one) {
    const Member* const member = s_.table.find(one.first);
    return member != nullptr && member->core && !member->has_former_claim();
  });
  if (remembered_.empty()) return;
  try_dial(remembered_[static_cast<std::size_t>(s_.secret_rng.below(remembered_.size()))].second);
}

// The member that is asked may lack the order too, and a gateway forwards nothing without it. So the first tries come
// quickly, and the pause grows with the time spent waiting.
void TermCourier::fetch_present_order() {
  const Duration pause = std::clamp<Duration>((s_.now - entered_at_) / 8, kTermDialPause, kFetchPause);
  round_at_ = s_.now + (s_.joined ? pause : kTermDialPause);
  const Member* const giver = s_.sampler.draw_one(s_.table.all(), [this](const Member& member) {
    return is_peer(s_, member) && !member.is_failed() && !has_relays(member) && endpoint_of(s_, member);
  });
  if (giver != nullptr && s_.joined) try_dial(*endpoint_of(s_, *giver));
}

void TermCourier::dial_round() {
  round_at_ = s_.now + kTermRoundPause;
  if (asks_until_) {
    dial_seed();
    return dial_members([](const Member&) { return true; });
  }
  if (!terms_.present()) return fetch_present_order();
  const bool pushes = s_.now < pushes_until_;
  if (lacks_key()) {
    if (!pushes) round_at_ = s_.now + kTermDialPause;
    dial_members([](const Member& member) { return member.credential->credential.is_keymaster; });
    if (!may_begin_epochs() && s_.now < entered_at_ + kKeymastersFirst) return;
    dial_seed();
    dial_members([](const Member& member) { return is_in_cluster(member); });
  } else if (pushes) {
    dial_members([](const Member& member) { return is_in_cluster(member) && member.has_former_claim(); });
  } else {
    round_at_ = remembered_.empty() ? std::nullopt : std::optional(s_.now + kFetchPause);
  }
  dial_remembered();
}

void TermCourier::on_timer() {
  if (!lacks_key()) first_epoch_at_.reset();
  if (s_.leaving) return;
  for (const Endpoint& to : std::exchange(syncs_, {})) {
    if (!asks_until_) sessions_.begin(to, SyncCause::lost);
  }
  if (round_at_ && s_.now >= *round_at_) dial_round();
}

std::optional<Instant> TermCourier::next_deadline() const {
  if (s_.leaving) return std::nullopt;
  std::optional<Instant> next = round_at_;
  if (!syncs_.empty()) keep_earlier(next, s_.now);
  keep_earlier(next, first_epoch_at_);
  keep_earlier(next, asks_until_);
  return next;
}

}  // namespace quorumor
