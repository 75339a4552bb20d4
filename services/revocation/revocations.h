// Applies verdicts: which members are revoked, convicted by a proof, or declared left, and the immediate consequences.
// The records are held in membership/table/verdicts.h. They are checked like every rumor (known? by the authority?
// new?), but they do not require that the member is known, never wait, are sent first, and are persisted before
// anything else.
//
// * Revocation (id, serial): every credential issued for that id up to that serial is invalid. The member is Evicted at
//   once: its streams are dropped, its frames and rumors refused, its accusations forgotten, and it gets no key and no
//   TLS session. Only a credential with a higher serial readmits the id, with its next core.
// * Force-leave (id, generation): for a crashed member whose observers are gone. The member counts as Left up to that
//   generation. If its process still runs, it learns of the force-leave and returns under a newer generation: to keep a
//   node out, revoke it.
// * A revoked node that receives the record stops sending and reports it (Event::revoked). Only the record has this
//   effect, because anybody can send a refusal. So a member that refuses the node shows it the record: over TLS before
//   the refusal (connections.cpp), over UDP once a second (receiver.cpp).
//
// * Proof (two stories under one identity key, defense/proof/equivocation.h): evicts like a revocation, without the
//   authority. This node makes a proof as soon as the second story reaches it, and checks all three signatures of a
//   proof that others send; of each key once. Only a credential for another key readmits the id.
//
// * Copy (two session keys in one generation, the same header): a proof as well, held and spread in the same way, and
//   no eviction. Everybody is told. The member's accusations, its announcements, and its signatures under events that
//   need a quorum count for nothing until it runs under a later generation. A liar can make ever new ones of itself: so
//   only few of one member are taken (kCopies).
//   See membership/state/standing.h.
//
// * Endorsement (another key that may sign for the authority, crypto/identity/authorities.h): held, persisted and
//   spread like a verdict. Endorsements in a hello are taken before its credential is checked, even if the hello is
//   refused: only those signed by an authority are held, and at most kEndorsedMax. A record signed by a key that is not
//   endorsed here yet is refused without a penalty for its sender; it comes again with the next sync, after the
//   endorsements.
//
// * Feature order (wire/features.h): held, persisted and spread like a verdict. From then on this node refuses the
//   members that lack one of its features, and so never sends them the order.
//
// * Further kinds of verdicts belong to another service (further_verdicts.h).
//
// An attacker can still: withhold the record from a revoked thief, which then keeps sending, but no member answers it.
// Each forged record costs one signature check, and one more for each endorsed key; nothing else changes.
#pragma once

#include "base/gcra.h"
#include "membership/parts/results/authority_errors.h"
#include "membership/parts/results/intake_result.h"
#include "membership/parts/service.h"
#include "membership/parts/services/durable_file.h"
#include "membership/state/self_claim.h"
#include "membership/state/transitions.h"
#include "membership/table/per_member.h"
#include "services/revocation/further_verdicts.h"
#include "services/revocation/verdict_file.h"

namespace quorumor {

class Revocations final : public Service {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"verdicts_over_limit", "Revocations and forced leaves dropped because the list is full."}};
  static const ServiceDeclaration kDeclaration;
  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, UsesAuthorities, ReadsSelf, ReadsRing, UsesTable,
                                UsesVerdicts, UsesQueue, UsesCounters, ReadsAblation, ReadsJoined, ReadsLeaving,
                                UsesSilent, UsesSnapshot, UsesOutputs, UsesEffects, ReadsSoftware>;

  explicit Revocations(const ServiceHost& host)
      : s_(host), counters_(host.own_counters), self_(host.self_claim), transitions_(host.transitions) {}

  // --- the boot ---
  // Restores the records from disk: verifies them again, and drops those not signed by the authority. Call it before
  // any member is restored. Requires: the authorities hold the endorsements of the records and of this node's bundle.
  void restore(const std::vector<VerdictRecord>& records);
  // The first call after a boot: reports the consequences of the restored records.
  void on_start() override;
  void on_term(const Succession& /*succession*/) override { file_.mark_changed(); }

  // --- rumors ---
  IntakeResult take(const Rumor& rumor);
  IntakeResult on_rumor(RumorOffer& offer) override { return take(offer.rumor); }
  // Two verified records of a member contradict each other: makes the proof, and treats it like one that others send.
  void convict(const TwoStories& met);
  void on_effect(const Effect& effect) override {
    if (const auto* met = std::get_if<TwoStories>(&effect)) convict(*met);
  }
  // A credential was accepted, for a new member or as a replacement: applies the verdicts held for its id.
  void on_credential(Member& member, bool restoring) override;
  // The answer to a Want: by id, or for a revocation by the first 16 bytes of its digest.
  void on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) override;

  // --- an operator's commands ---
  // A record that was already held is spread again. Empty on success.
  std::optional<VerdictError> command(RumorKind kind, Bytes record);
  std::optional<VerdictError> endorse(std::span<const ByteVector> records);

  // --- for FurtherVerdicts ---
  // Call it once, while the services are constructed.
  void extend(FurtherVerdicts& further) noexcept { further_ = &further; }
  // `accepted` if the record is news that fits, and `verify` accepts it. Without `verify`, the authority must have
  // signed it.
  IntakeResult admit(Verdicts::Fit fit, FunctionRef<IntakeResult()> verify);
  IntakeResult admit(Verdicts::Fit fit, const Rumor& rumor);
  // True while `take` gets the records of the disk. It then only verifies and holds them.
  bool is_restoring() const noexcept { return is_restoring_; }
  // For a record that was added: stores it and passes it on.
  void spread(const RumorKey& key, const Rumor& rumor);
  void note_change() noexcept { file_.mark_changed(); }
  // `bind` turns the verdicts on the member's id into evidence about it, and `apply` changes its state accordingly.
  void bind(Member& member);
  void apply(Member& member);

  // --- epochs ---
  bool knows(const Digest& revocation) const noexcept { return s_.verdicts.knows(revocation); }
  // The next announcement need not name revocations that the ring's announcements already name.
  void on_ring() override;
  // The revocations that the next announcement must name: those that no announcement has named yet, as far as this
  // process knows.
  std::vector<Digest> unannounced() const { return s_.verdicts.unannounced(kAnnouncedRevocationsMax); }

  // --- persistence ---
  // Writes the records, if they have changed since they were last written.
  void persist(bool before_sending);
  void on_call_end() override;
  // A verdict is true whatever the disk says: it stays in force, and is written again.
  void on_written(bool on_disk) override { file_.on_written(on_disk); }
  std::optional<Instant> next_deadline() const override { return file_.due_at(); }

 private:
  IntakeResult revocation(const Rumor& rumor);
  IntakeResult force_leave(const Rumor& rumor);
  IntakeResult endorsement(const Rumor& rumor);
  void tell_of(const Endorsement& endorsement, const Rumor& rumor);
  IntakeResult feature_order(const Rumor& rumor);
  IntakeResult proof(const Rumor& rumor);
  IntakeResult copy(const Proof& proof, const Rumor& rumor);
  IntakeResult check(const Proof& proof, const PublicKey& key);
  void restore_proof(const ByteVector& record);
  IntakeResult check(const Rumor& order);
  IntakeResult refuse_as_full() noexcept;
  Result<RumorKey, VerdictError> key_of_order(RumorKind kind, Bytes record) const;
  void apply_to(const NodeId& id);
  void apply_to_self();

  Needs s_;
  OwnCounters<kCounters> counters_;
  SelfClaim& self_;
  Transitions& transitions_;
  FurtherVerdicts* further_ = nullptr;
  static constexpr Rate kCopies{1, 10min, 3}, kCopiesOfUnknown{1, 10s, 64};
  PerMember<Gcra> copies_{s_.table};
  Gcra copies_of_unknown_;
  // The whole list is encoded each time, and records arrive in bursts. The next sync restores what a crash loses.
  DurableFile file_{s_, Persist::What::verdicts, {.is_awaited = false, .pause = 1s}};
  bool is_restoring_ = false;
  bool full_ = false;  // the last take was refused for lack of room
};

}  // namespace quorumor
