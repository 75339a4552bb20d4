// Connects key rotation to the messages, rumors and hooks of the membership protocol. The core constructs Epochs and
// KeyExchange itself and runs their timers, because it cannot seal a frame without them.
#pragma once

#include "membership/parts/service.h"
#include "membership/state/signed_by.h"
#include "services/keys/epochs.h"
#include "services/keys/key_exchange.h"

namespace quorumor {

class KeyService final : public Service {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsVerdicts,
                                ReadsForeign, UsesServices>;

  static constexpr RumorKind kRumors[] = {RumorKind::announcement};
  static constexpr MessageRule kMessages[] = {{MessageKind::epoch_key_request}, {MessageKind::epoch_key}};
  static constexpr ServiceDeclaration kDeclaration{.name = "keys", .rumors = kRumors, .messages = kMessages};

  KeyService(const Needs& needs, Epochs& epochs, KeyExchange& keys) : s_(needs), epochs_(epochs), keys_(keys) {
    s_.services.add(kDeclaration, *this);
  }

  const Needs& state() const noexcept { return s_; }

  IntakeResult on_rumor(RumorOffer& offer) override {
    if (is_announced_by_copy(s_, offer.rumor)) return IntakeResult::known;
    const IntakeResult result = epochs_.take(offer.rumor);
    offer.missing = epochs_.missing();
    return result;
  }
  // One want of a message is answered, with all announcements from that epoch on.
  void on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) override {
    if (!answered_.empty()) return;
    answered_ = announcements_since(s_.ring, Epoch{item.coordinate});
    for (const ByteVector& record : answered_) add({item.kind, record, {}});
  }
  void on_call_end() override { answered_.clear(); }

  MessageResult on_message(Member& sender, const Endpoint& from, const Message& message) override {
    if (message.kind == MessageKind::epoch_key) {
      return keys_.on_key(message.epoch, message.epoch_key) ? MessageResult::taken : MessageResult::unexpected;
    }
    return keys_.on_request(sender, from, message.epoch) ? MessageResult::taken : MessageResult::over_limit;
  }
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& /*message*/) override {
    keys_.on_stated(sender, from);
  }
  void on_probe_acked(const Member& member, Epoch under) override { epochs_.on_probe_acked(member, under); }
  void on_restart(const Member& member) override { epochs_.on_restart(member); }
  void on_effect(const Effect& effect) override {
    if (std::holds_alternative<RevocationHeld>(effect)) epochs_.on_revocation();
    if (std::holds_alternative<FeatureOrdered>(effect)) epochs_.on_revocation();  // announcements wait for both
  }

 private:
  Needs s_;
  Epochs& epochs_;
  KeyExchange& keys_;
  std::vector<ByteVector> answered_;
};

}  // namespace quorumor
