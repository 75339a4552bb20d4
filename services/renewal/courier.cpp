#include "services/renewal/courier.h"

#include "crypto/identity/record.h"
#include "membership/parts/peers/sampler.h"
#include "membership/parts/routing/paths.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_heard(const Member& member) noexcept { return member.is_live() && member.met && !member.is_failed(); }

}  // namespace

RenewalCourier::RenewalCourier(const Needs& needs, Intake& intake, Connections& connections, Sessions& sessions)
    : s_(needs), intake_(intake), connections_(connections), sessions_(sessions) {
  connections.set_renewal_desk(*this);
}

// Returns the newest valid credential that replaces `expired`, or nothing. The store is not the only source: a renewal
// may have come by gossip, and a member that was restored from a backup may already be listed with a newer credential.
Bytes RenewalCourier::renewal_of(const Credential& expired) const {
  Bytes best;
  Serial highest = expired.serial;
  const auto consider = [&](Bytes record) {
    if (record.empty()) return;
    const Credential c = decode_credential(content_of(record)).value();
    if (c.serial <= highest || c.identity != expired.identity || check_validity(c, s_.wall_now()) != Validity::valid ||
        s_.verdicts.is_evicted(c.id, c.identity, c.serial)) {
      return;
    }
    best = record;
    highest = c.serial;
  };
  if (const auto* const stored = renewals_.store().find(expired.id)) consider(stored->record);
  if (const Member* const member = s_.table.find(expired.id)) {
    consider(member->credential->record);
    if (member->renewal() != nullptr) consider(member->renewal()->record);
  }
  consider(s_.floors.credential_of(expired.id));  // kept for a forgotten member
  return best;
}

// Handshakes still accept a credential for kClockTolerance (one hour) after its end, because clocks differ.
bool RenewalCourier::has_expired(const Member& member) const {
  return s_.wall_now() > member.credential->credential.not_after + kClockTolerance;
}

WallTime RenewalCourier::expiry_of(const Member& member) const {
  const WallTime in_force = member.credential->credential.not_after;
  const auto* const stored = renewals_.store().find(member.id());
  if (&member == s_.self || is_heard(member) || stored == nullptr) return in_force;
  return stored->serial > member.credential->credential.serial ? stored->not_after : in_force;
}

const Member& RenewalCourier::first_to_expire() const {
  const Member* first = s_.self;
  for (const Member* const m : s_.table.all()) {
    if (m->state == MemberState::left || m->state == MemberState::evicted || is_revoked(*m)) continue;
    if (expiry_of(*m) < expiry_of(*first)) first = m;
  }
  return *first;
}

void RenewalCourier::on_timer() {
  if (s_.leaving) return;
  if (version_seen_ != renewals_.version() && s_.now >= next_round_at_) {
    version_seen_ = renewals_.version();
    next_round_at_ = s_.now + kFeedPause;
    feed_at_ = s_.now;
    plan_round();
  }
  if (feed_at_ && s_.now >= *feed_at_) feed();
  deliver();
}

std::optional<Instant> RenewalCourier::next_deadline() const {
  if (s_.leaving) return std::nullopt;
  std::optional<Instant> next = feed_at_;
  if (version_seen_ != renewals_.version()) keep_earlier(next, next_round_at_);
  if (!planned_.empty() && under_way_.size() < kDialsMax) keep_earlier(next, s_.now);
  return next;
}

// --- gossip ---

bool RenewalCourier::needs_feed(const Member& member, const RenewalStore::Entry& entry) const {
  return member.newest_serial() < entry.serial && member.is_live();
}

void RenewalCourier::on_news_of(const NodeId& id) {
  const auto* const stored = renewals_.store().find(id);
  const Member* const member = stored != nullptr ? s_.table.find(id) : nullptr;
  if (member != nullptr && member->newest_serial() < stored->serial) keep_earlier(feed_at_, s_.now + kFeedPause);
}

// If this node has expired, its own renewal bypasses the rate limit. That renewal is tried again later in any case,
// because the node may still be busy with an earlier one.
void RenewalCourier::feed() {
  feed_at_.reset();
  const auto take = [this](const RenewalStore::Entry& entry) {
    return intake_.take({RumorKind::credential, entry.record, {}}) == IntakeResult::accepted;
  };
  const auto* const own = renewals_.store().find(s_.id());
  if (own != nullptr && needs_feed(*s_.self, *own)) {
    feed_at_ = s_.now + kRetryPause;
    if (has_expired(*s_.self)) take(*own);
  }
  for (const auto& [id, entry] : renewals_.store().all()) {
    const Member* const member = s_.table.find(id);
    if (member == nullptr || !needs_feed(*member, entry)) continue;
    if (!feed_limit_.allows(s_.now, kFeedRate)) return keep_earlier(feed_at_, s_.now + kFeedPause);
    if (take(entry)) feed_limit_.take(s_.now, kFeedRate);
  }
}

// --- delivery ---

// Members that are dead or have left get only the places that remain after the others.
void RenewalCourier::plan_round() {
  planned_.clear();
  for (const bool wants_gone : {false, true}) {
    const auto fits = [&](const Member& m) {
      const bool is_gone = m.state == MemberState::dead || m.state == MemberState::left;
      if (is_gone != wants_gone || &m == s_.self || !has_expired(m) || is_heard(m)) return false;
      const auto address = dial_address_of(s_, m);
      return address && address->is_ip() && !is_revoked(m) && renewals_.store().find(m.id()) != nullptr;
    };
    for (const Member* const m : s_.sampler.draw(s_.table.all(), kRoundSizeMax - planned_.size(), fits)) {
      planned_.push_back({m->credential->whole(), *dial_address_of(s_, *m)});
    }
    if (planned_.size() == kRoundSizeMax) return;
  }
}

void RenewalCourier::on_expired_server(const Credential& expired, const Endpoint& at) {
  if (!at.is_ip() || planned_.size() >= 2 * kRoundSizeMax || renewal_of(expired).empty()) return;
  if (unplanned_limit_.take(s_.now, kUnplannedRate)) planned_.push_front({expired, at});
}

void RenewalCourier::deliver() {
  std::erase_if(sent_at_, [this](const auto& sent) { return s_.now >= sent.second + kRetryPause; });
  for (; !planned_.empty() && under_way_.size() < kDialsMax; planned_.pop_front()) {
    const Delivery& next = planned_.front();
    const auto is_same = [&next](const auto& other) { return other.second.to.id == next.to.id; };
    const Member* const member = s_.table.find(next.to.id);
    const bool is_owner = member != nullptr && member->credential->credential.identity == next.to.identity;
    const bool is_renewed = is_owner && is_heard(*member) && !has_expired(*member);
    if (is_renewed || sent_at_.contains(next.to.id) || std::ranges::any_of(under_way_, is_same)) continue;
    if (const Connection* const dialled = connections_.dial(next.at, *this, /*may_tunnel=*/false))
      under_way_[dialled->id] = next;
  }
}

// Sends the renewal in place of a hello. The owner closes the connection when it has written the credential to disk.
void RenewalCourier::on_connected(Connection& connection) {
  Delivery& delivery = under_way_.at(connection.id);
  const Bytes renewal = renewal_of(delivery.to);
  if (renewal.empty()) return connections_.close(connection);
  // `show_renewal` builds the message with the credential. The TLS exporter binds the frame to this connection.
  append_first_frame(show_renewal(s_, renewal), s_.cluster, /*from_server=*/false, connection.exporter, connection.out);
  connections_.send(connection);
  delivery.is_sent = true;
  sent_at_[delivery.to.id] = s_.now;
  renewals_.count(Renewals::delivered);
}

void RenewalCourier::on_closed(Connection& connection) {
  const auto ended = under_way_.extract(connection.id);
  if (ended.mapped().is_sent && !s_.leaving) sessions_.begin(connection.endpoint, SyncCause::lost);
}

}  // namespace quorumor
