// This node's term: its root, and the order that began it (docs/protocol/succession.md).
//
// * The authority names the first root. This node keeps the first one that it learns, sends it to each member whose
//   claim states none, and raises an alarm if a member states another. A root in the settings overrides a learnt one,
//   until an order of that root has replaced it. This node then enters only terms in whose chain that root has signed.
// * An order for a later term takes effect in steps: its file is written, then the bans (bans.h), then the new
//   credential, and then the core enters the term (node/core/term_change.cpp). The credential's file decides in which
//   term a node starts. A node that stopped between the writes, or was given the file while it was stopped, goes on at
//   its start. So a command that fails takes its file back.
//
// Orders travel on connections of their own (term_courier.h).
#pragma once

#include "membership/parts/service.h"
#include "membership/table/per_member.h"
#include "services/succession/order/succession.h"

namespace quorumor {

// A service option: the setting `root`.
struct PinnedRoot {
  std::optional<Digest> fingerprint{};
};

inline constexpr RumorKind kGreetingRecord{78};  // term_courier.h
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
  const SuccessionPtr& present() const noexcept { return present_; }  // null in term 1, and until a member has sent it
  const SuccessionPtr& next() const noexcept { return next_; }        // not null while this node is about to enter it
  // False under a shared secret, where every member can sign as the authority.
  bool takes_named_root() const noexcept { return !s_.self->credential->credential.admitted_itself; }
  // The operator's commands. `chain`: Authorities::chain of the authority.
  Fallible<void> name_root(std::span<const ByteVector> chain);
  Fallible<void> take_order(Bytes file, Ticket ticket);

  // For the courier. `take` requires the verdict `next` or `present`; on error nothing has changed.
  Heir judge(const SuccessionHead& head);
  Fallible<void> take(SuccessionPtr succession);
  void on_left_out(const SuccessionHead& head, const std::string& why);
  // `peer` names a member, or an address that this node has dialed. Strangers must not raise alarms.
  void on_refused_order(Heir verdict, const SuccessionHead& head, const std::string& peer);
  // Between its construction and its start, a node that is silent may take an order.
  void set_waiting(bool is_waiting) noexcept { is_waiting_ = is_waiting; }
  bool is_waiting() const noexcept { return is_waiting_; }
  void write_credential();  // and the bans before it; requires: next()
  void on_bans_written(bool on_disk);

  // For the core. If the result is not null, the core must enter that term now.
  SuccessionPtr on_credential_written(bool on_disk);

  struct Status {
    std::vector<std::string> lacking{}, other_root{}, awaited{};  // names of live members
    std::string trouble{};
    bool is_on = false;  // the cluster can have a root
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
  enum class Stated : std::uint8_t { unknown, none, same, other };
  Stated root_stated_by(const Member& member) const;
  Fallible<void> check_entry(const Succession& succession) const;
  Heir verdict_on(const SuccessionHead& head) const;
  bool is_outranked_by(const SuccessionHead& head) const;
  bool lacks_pinned_signature() const;
  void follow_pin();
  void raise_alarm(const std::string& text);
  void give_up(const char* reason);

  Needs<ReadsClock, UsesAuthorities, ReadsIdentity, ReadsSelf, ReadsRing, ReadsTable, ReadsVerdicts, UsesCounters,
        ReadsLeaving, ReadsSilent, ReadsSoftware, UsesOutputs, UsesServices>
      s_;
  OwnCounters<kCounters> counters_;
  SelfClaim& self_claim_;
  Sender& sender_;
  Persist::What slot_;
  std::optional<Digest> pin_;
  SuccessionPtr present_, next_;
  bool is_waiting_ = false;
  bool writes_credential_ = false;
  bool is_commanded_ = false;    // the operator has given `next_` to this process
  bool restores_order_ = false;  // the file is being written back
  Ticket ticket_ = kNoTicket;    // of the operator's order for `next_`
  std::optional<Digest> told_root_;
  PerMember<Instant> send_at_{s_.table};
  Instant alarm_at_, order_alarm_at_;
  std::string refused_;  // why this node has refused a peer's order
  Instant refused_until_, refusal_check_at_;
  std::string left_out_;  // why this node has not entered a later term that it knows of
};

}  // namespace quorumor
