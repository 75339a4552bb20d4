// The key service replaces the cluster's key while the cluster runs (docs/protocol/keys.md). Start reading this
// folder here.
//
// `KeyService` connects key rotation to the messages, rumors and hooks of the membership protocol. The core constructs
// Epochs and KeyExchange itself and runs their timers, because it cannot seal a frame without them.
//
// Vocabulary:
//  * An *epoch* is the lifetime of one cluster key. A *keymaster* is a member that may begin and *retire* epochs, which
//    it does with a signed *announcement*.
//  * Each epoch names its predecessor, so epochs form a *chain*. The *ring* holds a node's keys and announcements.
//
// Files:
//  * epochs.h takes announcements, by the rules of epoch_rules.h and at the rate of epoch_pace.h.
//  * key_exchange.h passes keys between members. retirement_probes.h tests that a key is no longer needed, and
//    missed_retirements.h tells a member that gossip has missed.
//  * provisional.h, grafts.h and foreign_chains.h decide when a node changes to another chain.
//  * keymaster/ decides when to rotate. own_announcements.h stores a keymaster's announcements before they take effect.
//  * keys.h has the types of the operator's commands.
#pragma once

#include "membership/parts/service.h"
#include "membership/state/signed_by.h"
#include "services/keys/epochs.h"
#include "services/keys/key_exchange.h"
#include "services/keys/missed_retirements.h"

namespace quorumor {

class KeyService final : public Service {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsVerdicts,
                                ReadsForeign, UsesServices>;

  static constexpr RumorKind kRumors[] = {RumorKind::announcement};
  static constexpr MessageRule kMessages[] = {{MessageKind::epoch_key_request}, {MessageKind::epoch_key}};
  static constexpr ServiceDeclaration kDeclaration{.name = "keys", .rumors = kRumors, .messages = kMessages};

  KeyService(const Needs& needs, Epochs& epochs, KeyExchange& keys, Sender& sender)
      : s_(needs), epochs_(epochs), keys_(keys), missed_(needs, sender) {
    s_.services.add(kDeclaration, *this);
  }

  const Needs& state() const noexcept { return s_; }

  IntakeResult on_rumor(RumorOffer& offer) override {
    if (is_announced_by_copy(s_, offer.rumor)) return IntakeResult::known;
    const IntakeResult result = epochs_.take(offer.rumor);
    offer.missing = epochs_.missing();  // the record to ask for, if the announcement depends on one
    return result;
  }
  // Only the first want in a message is answered. Its `coordinate` is an epoch, and the answer has all announcements
  // from that epoch on.
  void on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) override {
    if (!sent_announcements_.empty()) return;
    sent_announcements_ = announcements_since(s_.ring, Epoch{item.coordinate});
    for (const ByteVector& record : sent_announcements_) add({item.kind, record, {}});
  }
  void on_call_end() override { sent_announcements_.clear(); }

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override {
    if (message.kind == MessageKind::epoch_key) {
      return keys_.on_key(message.epoch, message.epoch_key) ? MessageResult::taken : MessageResult::unexpected;
    }
    return keys_.on_request(sender, from, message.epoch) ? MessageResult::taken : MessageResult::over_limit;
  }
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override {
    keys_.on_stated(sender, from);
    missed_.on_frame(sender, message);
  }
  void fill_notes(const Member& /*to*/, MessageKind /*kind*/, Notes& notes) override { missed_.fill_notes(notes); }
  void on_probe_acked(const Member& member, Epoch under) override { epochs_.on_probe_acked(member, under); }
  void on_restart(const Member& member) override { epochs_.on_restart(member); }
  void on_effect(const Effect& effect) override {
    // An announcement may wait for a revocation or for a feature order, so both have the same hook.
    if (std::holds_alternative<RevocationHeld>(effect)) epochs_.on_revocation();
    if (std::holds_alternative<FeatureOrdered>(effect)) epochs_.on_revocation();
  }

 private:
  Needs s_;
  Epochs& epochs_;
  KeyExchange& keys_;
  MissedRetirements missed_;
  // The rumors that answer a want point into these records, so they are kept until the call ends.
  std::vector<ByteVector> sent_announcements_;
};

}  // namespace quorumor
