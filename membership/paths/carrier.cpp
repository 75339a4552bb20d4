#include "membership/paths/carrier.h"

#include "membership/load/overload.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// The bytes that the outer frame and the carry message add to a relayed datagram.
constexpr std::size_t kCarryOverhead = limits::kDatagram - path::kCarriedMax;
// An upper bound for a sealed challenge. Each message from an address pays for one.
constexpr std::size_t kSourceChallengeSize = 72;
static_assert(kSourceChallengeSize <= limits::kAmplification * limits::kShortOverhead);

Rate bytes_per_second(std::size_t bytes, std::uint32_t burst_seconds = 1) {
  const auto units = static_cast<std::uint32_t>(std::max<std::size_t>(bytes, 1));
  return {units, 1s, burst_seconds * std::max<std::uint32_t>(units, limits::kDatagram)};
}

}  // namespace

Carrier::Carrier(const Needs& needs, Sender& sender, Routes& routes)
    : s_(needs),
      sender_(sender),
      routes_(routes),
      bandwidth_(s_.config.relay_bandwidth, s_.config.probe_interval),
      reserved_bandwidth_(bytes_per_second(s_.config.relay_bandwidth / 2)),
      half_bandwidth_(reserved_bandwidth_),
      quarter_bandwidth_(bytes_per_second(s_.config.relay_bandwidth / 4)),
      whole_bandwidth_(bytes_per_second(s_.config.relay_bandwidth, /*burst_seconds=*/2)) {}

bool Carrier::accepts(const Member& client) {
  if (s_.config.relay_bandwidth == 0 || s_.leaving || s_.reach.is_hidden || !s_.reach.relays.empty()) return false;
  const Routes::Lease* const lease = routes_.lease_of(client);
  return (lease != nullptr && lease->is_client) || routes_.clients() < s_.config.relay_members;
}

void Carrier::grant(const Member& client, const Endpoint& path) {
  routes_.lease_to_client(client, path, kLeaseDuration);
  sender_.send(client, path::Held{/*is_granted=*/true, path}, path);
}

void Carrier::challenge(const Member& client, const Endpoint& address) {
  sender_.send(client, path::Challenge{tokens_.next(client.id(), address)}, address);
}

void Carrier::on_hold(const Member& client, const Endpoint& from) {
  if (is_relayed(from)) return;
  // An empty Held is a refusal.
  if (!accepts(client)) return static_cast<void>(sender_.send(client, path::Held{}, from));
  if (is_validated(s_, client, from) || s_.without.path_challenges) return grant(client, from);
  Routes::Lease* const lease = routes_.lease_of(client);
  const auto old_path = s_.contacts[client].proven;
  if (lease != nullptr && lease->is_client && old_path && old_path->is_ip()) {
    // The client repeats its hold after one probe timeout. If the old address has not answered by then, the new one is
    // challenged.
    if (!lease->doubted_at) lease->doubted_at = s_.now;
    challenge(client, *old_path);
    if (s_.now < *lease->doubted_at + s_.config.probe_timeout * 3 / 4) return;
  }
  challenge(client, from);
}

// A response for the address in use counts from any source, because an attacker may deliver its copy first.
void Carrier::on_response(const Member& client, const Endpoint& from, Sequence token) {
  if (from == sources_[client].address && source_tokens_.proves(client.id(), from, token))
    sources_.own(client).is_validated = true;
  const auto old_path = s_.contacts[client].proven;
  if (old_path && tokens_.proves(client.id(), *old_path, token)) {
    if (accepts(client)) grant(client, *old_path);
  } else if (from.is_ip() && tokens_.proves(client.id(), from, token) && accepts(client)) {
    const Routes::Lease* const lease = routes_.lease_of(client);
    const bool old_path_answers =
        lease != nullptr && lease->is_client && old_path && old_path->is_ip() && !lease->doubted_at;
    if (!old_path_answers) grant(client, from);
  }
}

void Carrier::adapt_rates() {
  const std::optional<Instant> congested_at = s_.services.get<Overload>().congestion_confirmed_at();
  if (!bandwidth_.adapt(s_.now, congested_at, s_.counters.bytes_carried)) return;
  half_bandwidth_ = bytes_per_second(bandwidth_.value() / 2);
  quarter_bandwidth_ = bytes_per_second(bandwidth_.value() / 4);
  whole_bandwidth_ = bytes_per_second(bandwidth_.value(), /*burst_seconds=*/2);
}

bool Carrier::take_bandwidth(Source& source, const Member& target, std::uint32_t bytes) {
  adapt_rates();
  if (s_.without.relay_shares) return shared_.take(s_.now, bytes_per_second(s_.config.relay_bandwidth), bytes);
  const bool may_borrow = whole_.allows(s_.now, whole_bandwidth_, whole_bandwidth_.burst() / 4 * 3 + bytes);
  if (!take_share(source, target, bytes) && !may_borrow) return false;
  whole_.take(s_.now, whole_bandwidth_, bytes);
  return true;
}

bool Carrier::take_share(Source& source, const Member& target, std::uint32_t bytes) {
  Gcra& pair = source.to[target.slot % source.to.size()];
  if (pair.allows(s_.now, kReservedPairRate, bytes) && source.reserved.allows(s_.now, kReservedRate, bytes) &&
      reserved_.take(s_.now, reserved_bandwidth_, bytes)) {
    return pair.take(s_.now, kReservedPairRate, bytes) && source.reserved.take(s_.now, kReservedRate, bytes);
  }
  return source.shared.allows(s_.now, quarter_bandwidth_, bytes) && shared_.take(s_.now, half_bandwidth_, bytes) &&
         source.shared.take(s_.now, quarter_bandwidth_, bytes);
}

// The socket now holds what each sender has spread over the whole pause. Passed on at once, it would make that sender
// look like a flooder. So the shared half stays empty, nothing is lent, and the reserve limits the burst.
void Carrier::on_backlog() {
  shared_ = {};
  shared_.take(s_.now, half_bandwidth_, half_bandwidth_.burst());
  whole_.take(s_.now, whole_bandwidth_, whole_bandwidth_.burst() / 4);
}

Carrier::Source& Carrier::note_source(const Member& sender, const Endpoint& from) {
  Source& source = sources_.own(sender);
  const bool is_same = source.address == from;
  if (!is_same || s_.now >= source.heard_at + kReturnAddressLifetime) source.credit = 0;
  source.is_validated = source.is_validated && is_same && s_.now < source.heard_at + kReserveLifetime;
  source.may_challenge = true;
  source.address = from;
  source.heard_at = s_.now;
  return source;
}

// The keepalive may overtake the claim in which its sender names relays.
void Carrier::on_keepalive(const Member& sender, const Endpoint& from) {
  if (from.is_ip() && !s_.reach.is_hidden && s_.config.relay_bandwidth != 0) note_source(sender, from);
}

void Carrier::on_source(const Member& sender, const Endpoint& from) {
  if (from.is_ip() && has_relays(sender) && from == sources_[sender].address) note_source(sender, from);
}

void Carrier::on_carry(const Member& sender, const Endpoint& from, const path::Carry& carry) {
  const std::size_t bytes = carry.datagram.size() + kCarryOverhead;
  const Member* const target = s_.table.find(carry.to);
  Source& source = sources_.own(sender);
  const bool may_carry = s_.config.relay_bandwidth != 0 && target != nullptr && target != &sender &&
                         carry.hops < path::kHopsMax &&
                         take_bandwidth(carry.hops == 0 ? source : upstream_relays_.own(sender), *target,
                                        static_cast<std::uint32_t>(bytes));
  if (may_carry && from.is_ip() && !is_validated(s_, sender, from)) {
    note_source(sender, from).credit += limits::kAmplification * bytes - kSourceChallengeSize;
  }
  if (!may_carry || !forward_frame(sender, *target, carry, bytes))
    return static_cast<void>(++s_.counters.frames_not_carried);
  ++s_.counters.frames_carried;
  s_.counters.bytes_carried += bytes;
}

bool Carrier::forward_frame(const Member& sender, const Member& target, const path::Carry& carry, std::size_t bytes) {
  const path::Carry next{carry.to, static_cast<std::uint8_t>(carry.hops + 1), carry.datagram};
  const auto path = path_to(s_, target);
  const bool is_valid = path && is_validated(s_, target, *path);
  if (is_valid && !is_relayed(*path)) return sender_.send(target, next, *path);
  // A sender without UDP sends all its frames through this node, and is better served by the target's own relays.
  const bool is_reserve = has_relays(target) && !reach_of(sender).lacks_udp && sources_[target].heard_at != Instant{} &&
                          s_.now < sources_[target].heard_at + kReserveLifetime;
  if (is_reserve) {
    Source& source = sources_.own(target);
    if (source.is_validated) return sender_.send(target, next, source.address, bytes);
    if (std::exchange(source.may_challenge, false))
      sender_.send(target, path::Challenge{source_tokens_.next(target.id(), source.address)}, source.address);
  }
  if (sources_[target].credit >= bytes && s_.now < sources_[target].heard_at + kReturnAddressLifetime) {
    Source& source = sources_.own(target);
    source.credit -= bytes;
    return sender_.send(target, next, source.address, bytes);
  }
  if (!is_valid || next.hops == path::kHopsMax) return false;
  const Member& relay = *s_.table.find(member_of(*path));
  return sender_.send(relay, next, *path_to(s_, relay));
}

}  // namespace quorumor
