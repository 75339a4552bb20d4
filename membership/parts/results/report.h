// A node reports two things to its operator and its application:
// * An Event is a notice about the cluster, such as a member's failure or a new key.
// * A Delivery is a member's data for the application: a user event, a query, a message, or a change of its state.
//
// A Report holds either. Use it only where both share one ordered stream: the core's outputs, the log and handlers.
#pragma once

#include "base/assert.h"
#include "base/endpoint.h"
#include "base/payload.h"
#include "base/time.h"
#include "crypto/identity/credential.h"
#include "wire/manifest.h"
#include "wire/message.h"
#include "wire/stream.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace quorumor {

// The fields that notices and deliveries share: what has happened, and to which member.
struct ReportHeader {
  // `user_event` and `query` are deliveries. The others are notices.
  enum class Kind : std::uint8_t {
    member_alive,
    member_suspect,
    member_unreachable,
    member_dead,
    member_left,
    member_evicted,
    member_updated,  // same member, now reached at `endpoint` (kRestarted: by a new process)
    joined,          // this node has a ring and a member list
    join_refused,    // by `endpoint`, because of `refusal`, which is unauthenticated
    seed_refused,    // this node refused the peer that answered at `endpoint` (`name`, if proven), because of
                     // `refusal`; if time is the cause, the reason has both times
    peer_refused,    // this node refused a peer that connected from `endpoint` (`name`, if an authority has signed it),
                     // because of `refusal`; at a limited rate (refusal_notes.h)
    join_failed,     // no node could be reached at `endpoint`
    refuted,         // this node was suspected and answered with a new incarnation
    clone_alarm,     // another process runs with this node's identity: this process stops sending
    revoked,         // this node is revoked: it stops sending, and its process should end with that error
    left,            // this node's leave is complete: the process may end
    user_event,      // an application's event from the member `id` (perhaps this node); delivered once
    epoch_began,     // this node has the key of a newer epoch, announced by the member `id`
    epoch_retired,   // this node applies a retirement announced by the member `id`
    clock_warning,   // this machine's clock is wrong, or another machine's was; the reason has both times
    authority_endorsed,  // another key may speak for the authority; the reason names it
    renewed,             // this node adopted a newer credential for itself that a member passed on
    address_conflict,    // the member `id` does not answer at its address, which another (the reason) claims too
    foreign_chain,       // the member `id` shows a chain of epochs that does not meet ours; the reason names the chain
    chain_adopted,       // by an operator's command this node has adopted that chain, from the member `id`
    undeliverable,       // an application's data has not arrived, or has got no quorum; the reason says which
    eclipsed,            // this node knows far fewer members than its cluster has; the reason says how many
    member_forgotten,    // the member was gone for long, or an operator said so: it is no longer listed
    member_failed,       // the member stopped answering this node's own probes, or is dead; its state may not change
    member_recovered,    // the member was failed, and no longer is: it is neither gone nor silent
    member_cloned,       // two processes ran as the member `id`, as the one that continues reports (self_claim.h)
    query                // of the member `id` (perhaps this node); the application answers with SendAnswer
  } kind = Kind::joined;
  NodeId id{};
  std::string name{};
  Generation generation{};
  Incarnation incarnation{};
};
// Services declare the kinds from here on (services/operations/notice.h).
inline constexpr std::uint8_t kFirstNoticeKind = 32;
static_assert(static_cast<std::uint8_t>(ReportHeader::Kind::query) + 1 == kFirstNoticeKind);
// A call (services/calls/operations.h). It is declared here because rules and handlers treat it like a query.
inline constexpr ReportHeader::Kind kCallNotice{52};
const char* event_name(ReportHeader::Kind kind) noexcept;  // "alive", "join_refused", ...
const char* to_string(ReportHeader::Kind kind) noexcept;   // the same with hyphens, for the simulator

// Like std::get, but asserts instead of throwing.
template <class Wanted, class Variant>
auto& alternative(Variant& held) noexcept {
  auto* const found = std::get_if<Wanted>(&held);
  QUORUMOR_ASSERT(found != nullptr);
  return *found;
}

// --- notices ---

// What a member's state rests on. Event::reason says the same as a phrase.
struct Cause {
  enum class Kind : std::uint8_t {
    none,         // nothing counts against the member
    accusations,  // of `accusers`; `needed` of them are enough for a death
    silence,      // this node's own probes failed, and too few members accuse it
    own_word,     // the member announced its leave
    force_leave,  // the authority declared the process gone
    revocation,   // the authority refuses the node
    proof         // the member's key has signed what no honest member signs
  } kind = Kind::none;
  std::vector<std::string> accusers;  // names of those that count, best rank first
  std::size_t needed = 0;
};
const char* to_string(Cause::Kind kind) noexcept;  // "none", "accusations", "force_leave", ...

struct AgreedView;  // services/views/chain/view.h
struct NewView {
  std::shared_ptr<const AgreedView> view{};
  std::shared_ptr<const AgreedView> before{};  // null for this process's first view
  bool is_leader = false;                      // this node leads `view`
};

struct Event : ReportHeader {
  std::string reason{};  // one short phrase
  Cause cause{};         // member_unreachable, _dead, _left and _evicted
  Endpoint endpoint{};
  Refusal refusal = Refusal::malformed;
  bool is_unconfirmed = false;  // an agreed view that is not confirmed yet; applications do not get this notice
  std::variant<std::monostate, NewView> detail{};

  // Requires: the detail has this type.
  template <class Detail>
  const Detail& details() const noexcept {
    return alternative<Detail>(detail);
  }
};
// The reason of Event::left if the node had never joined: there was no member to tell.
inline constexpr const char* kLeftWithoutJoining = "it had not joined";
// The reason of a member_alive whose claim this node already held: from a snapshot, or since it last heard the member.
inline constexpr const char* kKnownClaim = "known claim";
// The reason of a member_updated with a new process: the previous process ended unnoticed.
inline constexpr const char* kRestarted = "restarted";

// --- deliveries ---

// What an authority has signed about a member, as far as it holds at this node (services/access/access.h).
struct Principal {
  std::string pool{};  // empty: this node's own
  std::string name{};  // empty if another member holds it
  std::string zone{};
  std::vector<std::string> roles{};
  friend bool operator==(const Principal&, const Principal&) = default;
};

// Identifies the credential under which something was signed.
struct SignedUnder {
  NodeId id{};
  std::optional<PublicKey> key{};  // empty if it is not known
  Serial serial{};                 // 0 if it is not known, so that every revocation and renewal of the id applies
  // The authority of the signer's pool when this node verified the signature. This key identifies the term, because two
  // terms can have the same number.
  PublicKey authority{};
  // For an invited member: the invitation, keymaster and number of its admission.
  std::optional<Admitted> admitted{};
  bool is_counted = true;  // false for a signer of a quorum event that was not drawn for the quorum
  friend bool operator==(const SignedUnder&, const SignedUnder&) = default;
};

// The signatures of an event, a query or a message, by which its senders are judged again after a wait.
struct Signatures {
  std::vector<SignedUnder> of_senders{};  // one for each of Delivery::senders
  std::size_t needed = 1;                 // for a quorum event, how many counted ones must remain
  std::size_t counted() const noexcept {
    return static_cast<std::size_t>(std::ranges::count(of_senders, true, &SignedUnder::is_counted));
  }
  friend bool operator==(const Signatures&, const Signatures&) = default;
};

// One key of a member's state.
struct StateChange {
  std::string key;
  Payload value{};  // null: the key is deleted
};
using StateChangeList = std::vector<StateChange>;

// The results of a member's health checks, by name; true if the check is passing.
using CheckResults = std::map<std::string, bool, std::less<>>;
constexpr const char* check_word(bool is_passing) noexcept { return is_passing ? "passing" : "failing"; }

struct Delivery : ReportHeader {
  std::string topic{};   // the name of the event, query or message
  ByteVector payload{};  // at most limits::kEventPayload; arbitrary bytes
  // A payload of more than limits::kEventPayload bytes, and its name. `payload` is empty then.
  Payload large{};
  Manifest manifest{};
  Sequence sequence{};  // within the origin's generation
  WallTime sent_at{};   // by the origin's clock
  std::chrono::milliseconds ttl{};
  bool wants_acks = false;             // query: members that have no handler for it answer too
  bool needs_quorum = false;           // several members have signed it, each for itself
  bool is_repeat = false;              // it was delivered before, but the agent's handlers did not get it then
  std::vector<std::string> signers{};  // their names, sorted; `id` is that of one of them
  std::vector<Principal> senders{};    // the member `id`, then some of the other signers
  std::string zone{};                  // the only zone whose members get it; empty for all
  // The pool of the origin, and the member that has forwarded it. Both are empty for this pool.
  std::string origin_pool{}, gateway{};
  std::variant<std::monostate, Signatures, StateChangeList, CheckResults> detail{};
  // Not 0 if the core waits for the application to take this event or message (services/events/inbox.h).
  std::uint64_t inbox_number = 0;

  // Requires: the detail has this type.
  template <class Detail>
  const Detail& details() const noexcept {
    return alternative<Detail>(detail);
  }

  Bytes data() const noexcept { return large ? bytes_of(large) : Bytes(payload); }
};

// --- either ---

class Report {
 public:
  Report() = default;
  Report(Event given) : held_(std::move(given)) {}
  Report(Delivery given) : held_(std::move(given)) {}

  const ReportHeader* operator->() const noexcept {
    if (is_delivery()) return &delivery();
    return &notice();
  }

  bool is_delivery() const noexcept { return std::holds_alternative<Delivery>(held_); }
  // Each requires that the report holds this type.
  const Event& notice() const noexcept { return alternative<Event>(held_); }
  const Delivery& delivery() const noexcept { return alternative<Delivery>(held_); }
  Delivery& delivery() noexcept { return alternative<Delivery>(held_); }

  // Both are empty for a notice.
  std::string topic() const { return is_delivery() ? delivery().topic : std::string(); }
  Payload large() const noexcept { return is_delivery() ? delivery().large : nullptr; }

 private:
  std::variant<Event, Delivery> held_;
};

}  // namespace quorumor
