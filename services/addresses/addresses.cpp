#include "services/addresses/addresses.h"

#include "base/backoff.h"
#include "base/magics.h"
#include "membership/detect/probes.h"
#include "membership/parts/routing/paths.h"
#include "membership/spread/zones.h"
#include "services/operations/route_of.h"

#include <algorithm>
#include <string_view>

namespace quorumor {
namespace {

constexpr std::string_view kAddressesDomain = "quorumor addresses";
constexpr Rate kAddressPings{100, 1s, 128}, kAddressDials{5, 1s, 8};
// A member is reported as `asking` during its first two tries. Its known address is dropped at the fourth miss.
constexpr std::uint8_t kAddressTriesWhileAsking = 2, kAddressMissesMax = 4;
constexpr std::uint8_t kAddressTriesMax = 8;  // the pause stops doubling, at 128 probe timeouts

const ServiceInterface& addresses_interface() {
  static const ServiceInterface offered{.routes = {route_of<AskAddresses>()}};
  return offered;
}

// Members answer again, so a damaged file counts as empty.
bool is_usable_address_file(const ClusterId& /*cluster*/, Bytes /*content*/) { return true; }

}  // namespace

constexpr ServiceDeclaration Addresses::kDeclaration{.name = "addresses",
                                                     .make = make_service<Addresses>,
                                                     .file = StoredFile{"addresses", kBytesMax, is_usable_address_file},
                                                     .interface = addresses_interface};

Addresses::Addresses(const ServiceHost& host)
    : s_(host),
      file_(host, host.own_slot, {.is_awaited = false, .pause = 1s}),
      keeps_file_(!host.own_file.empty()),
      restored_(decode(host.cluster, host.own_file).value_or(Stored())) {}

void Addresses::on_start() {
  for (const auto& [id, at] : std::exchange(restored_, {})) {
    if (const Member* const member = s_.table.find(id)) known_.own(*member).at = at;
  }
}

// A new claim can arrive before its addresses.
std::optional<Endpoint> Addresses::answered_at(const Member& member) const {
  const Endpoint& at = known_[member].at;
  return at.is_ip() && (!member.body || claims(member, at)) ? std::optional(at) : std::nullopt;
}

// Returns the claimed addresses that rank above the known one, best first, and the known one too if its answer is old.
// Loopback and link-local addresses rank last, because other machines can rarely use them.
Endpoints Addresses::addresses_to_try(const Member& member) const {
  Endpoints out;
  const Endpoints claimed = endpoints_of(s_, member);
  for (const bool is_local : {false, true}) {
    for (const Endpoint& address : claimed) {
      if (is_local != (address.is_loopback() || address.is_link_local())) continue;
      const bool is_known = address == known_[member].at;
      if (!is_known || s_.now >= known_[member].fresh_until) out.push_back(address);
      if (is_known) return out;
    }
  }
  return out;
}

void Addresses::note_answer(const Member& member, const Endpoint& at) {
  if (keeps_file_ && known_[member].at != at) file_.mark_changed();
  known_.own(member) = {.at = at, .fresh_until = s_.now + kFresh};
}

void Addresses::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  if (message.kind != MessageKind::ack) return;
  for (const Endpoint& address : addresses_to_try(sender)) {
    if (s_.services.probes().proves(sender, address, message.sequence)) return note_answer(sender, address);
  }
}

void Addresses::on_effect(const Effect& effect) {
  const auto* const answered = std::get_if<DialAnswered>(&effect);
  const Member* const member = answered != nullptr ? s_.table.find(answered->member) : nullptr;
  if (member != nullptr && std::ranges::count(addresses_to_try(*member), answered->at) != 0)
    note_answer(*member, answered->at);
}

// A new process may answer where the former did not, so the back-off starts again.
void Addresses::on_restart(const Member& member) {
  if (known_[member].tries > 0)
    known_.own(member) = {.at = known_[member].at, .fresh_until = known_[member].fresh_until};
}

// The second try also dials, because UDP may be blocked. Without UDP, a try waits until the rate limit allows its
// dials.
void Addresses::try_addresses(Member& member, const Endpoints& addresses) {
  const auto count = static_cast<std::uint32_t>(addresses.size());
  const bool dials = known_[member].tries > 0 && s_.config.stream_probe && !reach_of(member).is_hidden;
  const bool needs_dials = dials && (s_.reach.lacks_udp || reach_of(member).lacks_udp);
  if (!s_.out.room() || (needs_dials && !dials_.allows(s_.now, kAddressDials, count))) return;
  if (!pings_.take(s_.now, kAddressPings, count)) return;
  const Duration timeout = s_.services.get<Zones>().probe_timeout(member);
  Known& known = known_.own(member);
  // Silence counts against an address only if the member was heard elsewhere, so a crashed member keeps its address.
  const bool has_missed = known.rechecked_at != Instant{} && s_.contacts[member].last_heard > known.rechecked_at;
  if (has_missed && ++known.misses == kAddressMissesMax) {
    known = {};
    return file_.mark_changed();
  }
  known.rechecked_at = {};
  for (const Endpoint& address : addresses) {
    s_.services.probes().ping(member, Sender::bare(address));
    const bool has_dialled =
        dials && dials_.take(s_.now, kAddressDials) && s_.services.probes().dial(address, /*deadline=*/4 * timeout);
    if (address == known.at && (has_dialled || (!dials && is_plainly_reached(s_, member)))) known.rechecked_at = s_.now;
  }
  known.due = s_.now + Backoff::after(known.tries).pause(Backoff::doubling(timeout, kAddressTriesMax - 1));
  if (known.tries + 1 < kAddressTriesMax) ++known.tries;
}

api::AnsweredAddresses Addresses::ask() {
  if (!std::exchange(keeps_file_, true)) file_.mark_changed();
  api::AnsweredAddresses out;
  for (Member* const member : s_.table.all()) {
    if (member == s_.self || member->state == MemberState::unknown) continue;
    const bool may_answer = s_.joined && member->is_live() && !member->is_failed();
    const Endpoints to_try = may_answer ? addresses_to_try(*member) : Endpoints();
    if (!to_try.empty() && s_.now >= known_[*member].due) try_addresses(*member, to_try);
    const Known& known = known_[*member];
    const bool is_awaited =
        known.tries < kAddressTriesWhileAsking || (known.tries == kAddressTriesWhileAsking && s_.now < known.due);
    const auto at = answered_at(*member);
    out.push_back({to_hex(member->id()), std::string(member->credential->credential.name),
                   at ? std::optional(at->to_string()) : std::nullopt,
                   !to_try.empty() && to_try.front() != at && is_awaited});
  }
  return out;
}

void Addresses::on_call_end() {
  if (!file_.is_due()) return;
  Stored addresses;
  for (const Member* const member : s_.table.all()) {
    const auto at = answered_at(*member);
    if (at && addresses.size() < kStoredMax) addresses.emplace_back(member->id(), *at);
  }
  file_.write(encode(s_.cluster, addresses));
}

ByteVector Addresses::encode(const ClusterId& cluster, const Stored& addresses) {
  ByteVector out(kContainerOverhead + 32 + 4 + addresses.size() * (16 + 19));
  ContainerWriter w(out, kAddressesMagic);
  w.raw(cluster);
  w.u32(static_cast<std::uint32_t>(addresses.size()));
  for (const auto& [id, at] : addresses) {
    w.raw(id);
    write_endpoint(w, at);
  }
  out.resize(w.close(kAddressesDomain));
  return out;
}

std::optional<Addresses::Stored> Addresses::decode(const ClusterId& cluster, Bytes bytes) {
  ContainerReader r(bytes, kAddressesDomain);
  const ClusterId of = r.array<32>();
  const std::size_t count = r.u32();
  if (r.magic() != kAddressesMagic || of != cluster || count > kStoredMax) return std::nullopt;
  Stored out;
  while (out.size() < count) {
    const NodeId id = r.array<16>();
    if (out.emplace_back(id, read_endpoint(r)).second.is_unusable()) return std::nullopt;
  }
  if (!r.finish()) return std::nullopt;
  return out;
}

}  // namespace quorumor
