// Rate limits that count what events cost: signatures, and the bytes of large payloads. budgets.h has the figures.
//
// Terms:
// * The *equal share* is the cluster's event rate, divided by its live members.
// * A *trusted* origin has the role ops, keymaster or gateway, or belongs to a cluster with a shared secret.
// * An *excess* event is one of a trusted origin above its equal share.
//
// Rules:
// * A trusted origin has the rate of the smallest cluster, whatever the size of its own. Trusted origins that send at
//   the same time divide the cluster's rate.
// * A receiver takes excess events only within one further event rate for all origins together. It defers the others,
//   and marks nobody as a flooder for them. No origin can use up another's equal share.
// * Every other origin also has an equal share of bytes. A receiver fetches a payload only within that share, and an
//   honest origin paces itself a little lower. A packed event counts as at least kPackedBytesMin.
//
// An attacker can still: make every member download the burst of its share once, and its rate for ever. A trusted one
// can use up the room for excess events, and has no share of bytes.
#pragma once

#include "base/gcra.h"
#include "membership/parts/needs.h"
#include "services/events/event_store.h"
#include "wire/manifest.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace quorumor {

class EventRates {
 public:
  // Signatures beyond this node's burst, for a query or a leave while the outbox takes every other one.
  static constexpr std::uint32_t kReserve = 8;
  static constexpr std::size_t kPackedBytesMin = 64;
  static constexpr Duration kSendingFor = 5s;  // after its last event, a trusted origin counts as sending

  // What a payload with this many events costs of a share of bytes.
  static constexpr std::size_t cost_of(std::size_t bytes, std::size_t events) noexcept {
    return std::max(bytes, events * kPackedBytesMin);
  }

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsQuotas>;

  EventRates(const Needs& needs, const Access& access, const EventStore& store)
      : s_(needs), access_(access), store_(store) {}

  bool is_trusted(const HeldCredential& origin) const;
  // The crowd by which a receiver scales this origin's budgets.
  Crowd crowd_of(const HeldCredential& origin) const;

  // --- this node's own events ---
  // When this node may have signed that many more records, and when it may have offered that many more bytes.
  Instant signatures_ready_at(std::size_t count, bool uses_reserve = false) const;
  Instant bytes_ready_at(std::size_t bytes) const;
  void on_signed();
  void on_offered(std::size_t bytes);
  // Charges the live events of earlier processes, because the limits at other members do not start again.
  void resume();
  std::string own_limit_text() const;  // such as "50 at once and 0.4 a second"
  std::string own_bytes_text() const;

  // --- other origins ---
  bool allows_excess(bool is_fresh) const;
  void take_excess(bool is_fresh);
  void on_fresh_event(const HeldCredential& origin);
  // Charges the origin of a held event, once for each of the event's payloads. False: ask again later.
  bool may_fetch(const EventKey& key, const Manifest& manifest);
  void on_drop(const EventKey& key);
  void on_timer();

 private:
  Crowd own_crowd() const;
  Rate own_rate(bool uses_reserve) const;
  Gcra own_signatures_at(const Rate& rate) const;

  Needs s_;
  const Access& access_;
  const EventStore& store_;
  Gcra own_signatures_, own_bytes_, fresh_excess_, all_excess_;
  Instant signed_at_;        // this node's last signature
  Duration signed_every_{};  // its rate then
  // These are bounded by the store, and by the time in which a burst refills.
  std::map<NodeId, Instant> sending_;  // other trusted origins, with the time until which each counts
  std::map<NodeId, Gcra> bytes_;       // of the origins whose burst is not whole
  std::set<std::pair<EventKey, Digest>> charged_;
  Instant prune_at_;
};

}  // namespace quorumor
