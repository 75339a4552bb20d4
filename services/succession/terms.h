// Succession replaces the authority of a running cluster, as planned or after its key has leaked
// (docs/protocol/authority.md). Start reading this folder here. `Terms` holds this node's root, and the order that
// began its term.
//
// Vocabulary:
//  * The *root* is a set of offline keys, of which a threshold must sign. The setting `root` *pins* one.
//  * A *term* is the time in which one authority rules. An *order* of the root begins the next term.
//  * An order's file has a *head*, the chain of all signed orders, and a *body*, with new credentials for the members
//    that stay. Those members are *listed*.
//  * The *thief* is an attacker who holds a former authority's key.
//
// Rules:
// * The authority names the first root. This node keeps the first one that it learns, sends it to each member whose
//   claim states none, and raises an alarm if a member states another. A root in the settings overrides a learnt one,
//   until an order of that root has replaced it. This node then enters only terms in whose chain that root has signed.
// * An order for a later term takes effect in steps: its file is written, then the bans (bans.h), then the new
//   credential, and then the core enters the term (node/core/term_change.cpp). The credential's file decides in which
//   term a node starts. A node that stopped between the writes, or was given the file while it was stopped, continues
//   at its start. So an operator's command that fails restores the former file.
//
// Files:
//  * order/ has the formats and the rules for obeying an order. Begin with order/succession_head.h.
//  * term_courier.h decides whom to dial, term_exchange.h passes an order on, and term_message.h has its frames.
//  * bans.h keeps out members that were evicted after a planned order had listed them.
//  * root_endorsements.h helps members that do not know the key which has named the root.
//  * operations.h is the operator's interface.
#pragma once

#include "membership/parts/service.h"
#include "membership/table/per_member.h"
#include "services/succession/order/succession.h"

namespace quorumor {

// A service option: the setting `root`.
struct PinnedRoot {
  std::optional<Digest> fingerprint{};
};

inline constexpr RumorKind kGreetingRecord{78};  // term_message.h
// This node has learnt its root, or has entered a term.
inline constexpr Event::Kind kTermNotice{41};
// A member obeys another root, or this node has refused a signed order.
inline constexpr Event::Kind kTermAlarm{42};

class Terms final : public Service {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"successions", "Terms that this process has entered by an order of the root."},
      {"successions_refused", "Orders for a new term that peers showed, and that this node's root has not signed."}};
  // An order for another cluster is no damage: this node ignores it.
  static constexpr StoredFile kFile{"succession", kSuccessionBytesMax, [](const ClusterId&, Bytes content) {
                                      return Succession::decode(content) != nullptr;
                                    }};
  static const ServiceDeclaration kDeclaration;

  explicit Terms(const ServiceHost& host);

  const Authorities& authorities() const noexcept { return s_.authorities; }
  // The order that began this node's term. Null in term 1, and at a newcomer until a member has sent it.
  const SuccessionPtr& present() const noexcept { return present_; }
  // The order whose term this node is about to enter, while the writes are under way. Otherwise null.
  const SuccessionPtr& next() const noexcept { return next_; }
  // Whether this node accepts a root that the authority names. False under a shared secret, where every member can sign
  // as the authority.
  bool takes_named_root() const noexcept { return !s_.self->credential->credential.admitted_itself; }
  // The operator's commands. `chain` has the authority's record that names the root, and its endorsements.
  Fallible<void> name_root(std::span<const ByteVector> chain);
  Fallible<void> take_order(Bytes file, Ticket ticket);

  // For the courier. `take` requires the verdict `next` or `present`; on error nothing has changed.
  HeadVerdict judge(const SuccessionHead& head);
  Fallible<void> take(SuccessionPtr succession);
  // The root has begun a term that this node cannot enter. Raises an alarm.
  void on_left_out(const SuccessionHead& head, const std::string& why);
  // `peer` names a member, or an address that this node has dialed. Strangers must not raise alarms.
  void on_refused_order(HeadVerdict verdict, const SuccessionHead& head, const std::string& peer);
  // A node that is revoked or has a clone normally takes no order. It may while it waits for one before its start
  // (TermCourier::begin_asking).
  void set_waiting(bool is_waiting) noexcept { is_waiting_ = is_waiting; }
  bool is_waiting() const noexcept { return is_waiting_; }
  void write_credential();  // and the bans before it; requires: next()
  void on_bans_written(bool on_disk);

  // For the core. If the result is not null, the core must enter that term now.
  SuccessionPtr on_credential_written(bool on_disk);

  struct Status {
    // The names of the members that state no root, that state another one, and that have not entered this term.
    std::vector<std::string> lacking{}, other_root{}, awaited{};
    std::string trouble{};  // one line for the operator; empty if all is well
    bool lacks_pinned_signature = false;
  };
  Status status() const;

  void on_start() override;
  IntakeResult on_rumor(RumorOffer& offer) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_term(const Succession& succession) override;
  void on_call_end() override;
  void on_written(bool on_disk) override;

 private:
  // How the root in a member's claim compares with this node's.
  enum class StatedRoot : std::uint8_t { unknown, none, same, other };
  StatedRoot root_stated_by(const Member& member) const;
  // Fails unless the order has a genuine credential for this node, and this node supports the term's features.
  Fallible<void> check_can_enter(const Succession& succession) const;
  HeadVerdict verdict_on(const SuccessionHead& head) const;
  bool is_outranked_by(const SuccessionHead& head) const;
  bool lacks_pinned_signature() const;
  void apply_pin();
  void raise_alarm(const std::string& text);
  void abandon_next_term(const char* reason);

  Needs<ReadsClock, UsesAuthorities, ReadsIdentity, ReadsSelf, ReadsRing, ReadsTable, ReadsVerdicts, UsesCounters,
        ReadsLeaving, ReadsSilent, ReadsSoftware, UsesOutputs, UsesServices>
      s_;
  OwnCounters<kCounters> counters_;
  SelfClaim& self_claim_;
  Sender& sender_;
  Persist::What slot_;
  std::optional<Digest> pin_;  // the setting `root`
  SuccessionPtr present_, next_;
  bool is_waiting_ = false;
  bool writes_credential_ = false;
  bool is_from_operator_ = false;             // the operator has given `next_` to this process
  bool restores_order_ = false;               // the file of `present_` is being written back after a failed command
  Ticket ticket_ = kNoTicket;                 // of the operator's order for `next_`
  std::optional<Digest> claimed_root_;        // the fingerprint that this node's claim states
  PerMember<Instant> send_at_{s_.table};      // the earliest time to send each member the root's record again
  Instant root_alarm_at_, order_alarm_at_;    // the earliest times for the next alarm of each kind
  std::string refused_;                       // why this node has refused a peer's order
  Instant refused_until_, refusal_check_at_;  // how long the status shows `refused_`; the next signature check
  std::string left_out_reason_;               // why this node has not entered a later term that it knows of
};

}  // namespace quorumor
