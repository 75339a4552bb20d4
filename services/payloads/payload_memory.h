// Decides which payloads a node holds, and which downloads wait. It does the accounting, and holds no payload.
//
// A *claim* here is one member's lease of one payload, not a membership claim. It is admitted or it waits. A payload is
// resident while it has an admitted claim. Each member is charged in full for its claims, so a liar that announces
// another member's payload cannot delay or evict it.
//
//  * A payload costs its size, and at least kCostMin. Each further claim of it costs kCostMin of the total.
//  * Claims of this node's own payloads are pinned: they may use half of the memory, and are never evicted.
//  * Eviction: the victim is the oldest complete or stalled payload of the member that uses the most memory. A running
//    download is a victim only if its member uses more than the new payload's member will. Without a victim, the new
//    download waits.
//  * A payload that has just arrived is not evicted before its listeners have it. A public one then counts as running
//    for kSharedFor, so that the neighbours can finish.
//  * A download starts only once it has a source, and holds a slot only while it has one and is not stalled. So
//    payloads that nobody holds use no memory, and delay no others.
//  * A member's downloads wait in lanes: three sizes, each private or public. So a small payload does not wait for a
//    large one, nor a message for an event. A lane has at most kDownloadsMax running downloads, and starts none while
//    they exceed limits::kLargePayload.
//  * Stalled downloads keep their chunks, unless the member has kIncompleteMax downloads and another waits.
//  * An evicted download loses its chunks and waits again, twice as long each time.
//  * At most kWaitingMax claims wait. Beyond that, the member with the most loses its last one.
//
// So a member that withholds chunks or announces endless payloads uses up only its own share. Pure; not thread-safe.
#pragma once

#include "base/backoff.h"
#include "base/time.h"
#include "crypto/identity/cluster.h"
#include "wire/manifest.h"

#include <map>
#include <tuple>
#include <utility>
#include <vector>

namespace quorumor {

// Private payloads are held apart from public ones. Otherwise a member that knows a root could announce it, and so make
// this node hand out the bytes.
struct PayloadKey {
  Manifest manifest{};
  std::optional<NodeId> sender{};  // of a private payload; it may be this node

  bool is_private() const noexcept { return sender.has_value(); }
  bool is_public() const noexcept { return !is_private(); }

  friend bool operator==(const PayloadKey&, const PayloadKey&) = default;
  friend bool operator<(const PayloadKey& a, const PayloadKey& b) noexcept {
    const int order = std::memcmp(a.manifest.root.data(), b.manifest.root.data(), sizeof(Digest));
    if (order != 0) return order < 0;
    return a.manifest.size != b.manifest.size ? a.manifest.size < b.manifest.size : a.sender < b.sender;
  }
};

class PayloadMemory {
 public:
  static constexpr std::size_t kCostMin = 32 * 1024;  // covers the bookkeeping, and bounds the number of claims
  static constexpr std::size_t kDownloadsMax = 8, kIncompleteMax = 32;
  static constexpr std::size_t kWaitingMax = 4096;
  static constexpr Duration kStalledAfter = 5s;  // without a new chunk
  static constexpr Duration kSharedFor = 2s;

  explicit PayloadMemory(std::size_t limit) noexcept : limit_(limit) {}

  bool can_pin(std::size_t size) const noexcept { return pinned_ + cost_of(size) <= limit_ / 2; }
  // Admits a claim of a complete payload at once. Returns false if there is no room.
  bool hold(Instant now, const PayloadKey& key, const NodeId& owner, Instant until, bool is_pinned);
  // Adds a claim of a payload that is not complete, or extends it. `has_source` applies to a payload without claims.
  void want(Instant now, const PayloadKey& key, const NodeId& owner, Instant until, bool has_source = true);
  // Records whether a peer offers chunks of the payload. Returns true if that is a change.
  bool set_source(const PayloadKey& key, bool has_source);
  void drop(const PayloadKey& key, const NodeId& owner);
  // The next `expire` drops all claims of this member, or only those of incomplete payloads.
  void end_leases(const NodeId& owner, bool keeps_complete = false);
  // These two require a resident payload.
  void on_progress(Instant now, const PayloadKey& key) { entries_.at(key).idle_at = now + kStalledAfter; }
  void on_arrival(Instant now, const PayloadKey& key);
  // The listeners have the payload that has arrived.
  void on_told(const PayloadKey& key);

  void expire(Instant now);
  // Starts the waiting downloads that have room.
  void admit(Instant now);
  // The payloads that may have become wanted or resident, or ceased to be, since the last call.
  std::vector<PayloadKey> take_changes() noexcept { return std::exchange(changes_, {}); }
  std::size_t take_evictions() noexcept { return std::exchange(evictions_, 0); }

  bool is_resident(const PayloadKey& key) const;
  bool is_wanted(const PayloadKey& key) const;  // claimed, and not complete
  bool is_claimed(const PayloadKey& key, const NodeId& owner) const;
  // The member with the oldest claim. Requires: the payload has a claim.
  NodeId owner_of(const PayloadKey& key) const;
  std::size_t used() const noexcept { return used_; }
  std::size_t waiting() const noexcept { return waiting_; }
  bool empty() const noexcept { return entries_.empty(); }

 private:
  struct Claim {
    std::uint64_t number = 0;  // orders claims by age
    Instant until{};
    Instant start_at{};  // a waiting claim is not admitted earlier
    Backoff backoff{};   // grows with each eviction
    bool is_admitted = false, is_pinned = false;
  };
  // One payload.
  struct Entry {
    std::map<NodeId, Claim> claims;
    std::size_t admitted = 0;  // the number of admitted claims
    Instant idle_at;           // from then on it no longer counts as running, and is evicted first
    bool is_complete = false, awaits_listeners = false, has_source = true;
  };
  using Claims = std::map<std::uint64_t, PayloadKey>;  // by number
  using Lane = unsigned;
  static constexpr Lane kSizeClasses = 3, kLanes = 2 * kSizeClasses, kWithoutSource = kLanes;
  using QueuePosition = std::tuple<Lane, Instant, std::uint64_t>;  // in a lane, by start_at and number
  // One owner's claims.
  struct Account {
    std::size_t used = 0;  // by the claims in `admitted`
    Claims admitted;       // without pinned ones
    Claims downloads;      // the admitted claims of incomplete payloads
    std::map<QueuePosition, PayloadKey> waiting;
  };

  static std::size_t cost_of(std::size_t size) noexcept { return std::max(size, kCostMin); }
  static Lane lane_of(const PayloadKey& key) noexcept;
  QueuePosition queue_position_of(const PayloadKey& key, const Claim& claim) const;
  Claim& add_claim(Instant now, const PayloadKey& key, const NodeId& owner);
  void add_to_account(const PayloadKey& key, const NodeId& owner, const Claim& claim);
  void remove_from_account(const PayloadKey& key, const NodeId& owner, const Claim& claim);
  void start(Instant now, const PayloadKey& key, const NodeId& owner, bool is_pinned);
  void complete(const PayloadKey& key, Instant idle_at);
  void evict(Instant now, PayloadKey key, NodeId owner);
  bool is_idle(Instant now, const PayloadKey& key) const;
  bool make_slot(Instant now, const NodeId& owner, Lane lane);
  bool make_room(Instant now, const PayloadKey& key, const NodeId& owner, bool is_pinned);

  std::size_t limit_;
  std::size_t used_ = 0, pinned_ = 0;        // bytes
  std::size_t waiting_ = 0, evictions_ = 0;  // claims
  std::uint64_t next_number_ = 0;
  std::map<PayloadKey, Entry> entries_;
  std::map<NodeId, Account> accounts_;  // empty ones stay until `expire`
  std::vector<PayloadKey> changes_;
};

}  // namespace quorumor
