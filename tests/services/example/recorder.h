// A service that uses what the example leaves out: a rumor kind, a budget, a stored file and the hooks.
#pragma once

#include "membership/parts/service.h"
#include "membership/spread/sender.h"
#include "services/operations/operation.h"

#include <set>

namespace quorumor {

struct Recorder final : Service {
  static constexpr Rate kRate{1, 1h, 3};
  static constexpr Budget kBudgets[] = {{"records", budgets::always<kRate>}};
  static constexpr MessageRule kMessages[] = {{MessageKind{kLastServiceKind}, &kBudgets[0]}};
  static constexpr RumorKind kRumors[] = {RumorKind{kLastServiceKind}};
  static constexpr StoredFile kFile{"recorded", 200, [](const ClusterId&, Bytes content) {
                                      return content.size() > limits::kSignature;
                                    }};
  static constexpr ServiceDeclaration kDeclaration{.name = "recorder",
                                                   .make = make_service<Recorder>,
                                                   .rumors = kRumors,
                                                   .messages = kMessages,
                                                   .budgets = kBudgets,
                                                   .file = kFile};

  explicit Recorder(const ServiceHost& host)
      : s(host), slot(host.own_slot), sender(host.sender), record(to_vector(host.own_file)) {}

  // Spreads and stores a text.
  struct Record {
    std::string text;
    using Result = NoResult;
    Fallible<Result> run(const Services& services) const {
      services.get<Recorder>().hold(join_record(as_bytes(text), {}));
      return NoResult{};
    }
  };

  IntakeResult on_rumor(RumorOffer& offer) override {
    if (equal(record, offer.rumor.record)) return IntakeResult::known;
    hold(offer.rumor.record);
    return IntakeResult::accepted;
  }
  MessageResult on_message(Member& /*sender*/, const Endpoint& /*from*/, const Message& message) override {
    payloads.emplace_back(as_text(message.payload));
    return MessageResult::taken;
  }
  void on_member(const Member& member) override {
    seen.insert(std::string(member.credential->credential.name) + " " +
                (member.is_failed() ? "failed" : to_string(member.state)));
  }
  void on_round_trip(const Member& /*member*/, Duration took) override { round_trip = took; }
  void on_ring() override { epoch = s.ring.newest()->epoch(); }
  void on_written(bool on_disk) override { written = on_disk; }
  void on_timer() override {
    if (alarm && s.now >= *alarm) rang_at = s.now, alarm.reset();
  }
  std::optional<Instant> next_deadline() const override { return alarm; }

  void hold(Bytes offered) {
    sender.spread({kRumors[0], {}, {}}, {kRumors[0], offered, {}});
    record = to_vector(offered);
    s.out.push(Persist{slot, true, record});
  }

  Needs<ReadsClock, ReadsRing, UsesOutputs> s;
  Persist::What slot;
  Sender& sender;
  ByteVector record;
  std::vector<std::string> payloads;
  std::set<std::string> seen;
  Duration round_trip{};
  Epoch epoch;
  std::optional<bool> written;
  std::optional<Instant> alarm, rang_at;
};

}  // namespace quorumor
