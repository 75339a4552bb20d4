// A direct message between honest members is delivered at most once, only at its recipient, and under its sender's id.
// If the sender is told that it was delivered, it was. The sender is told of its end exactly once, unless its process
// ends first. A message to a member that stays in touch (in_touch.h) is delivered, whatever its size.
// Only a step of the clock at either end may interrupt it: that node may be a copy which has forgotten its deliveries.
#include "services/messages/operations.h"
#include "sim/cast/application.h"
#include "sim/check/in_touch.h"
#include "sim/check/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class MessagesOnce final : public Checker {
 public:
  explicit MessagesOnce(SharedPtr shared) : shared_(std::move(shared)) {}
  std::string_view promise() const noexcept override { return "messages-once"; }

  void on_phase(const Stage& stage, Phase phase) override {
    if (phase == Phase::healed) healed_at_ = stage.world.now();
  }

  void on_action(const Stage& stage, const std::string& what, World::Index node) override {
    if (what == "clock back") clock_back_at_[node] = stage.world.now();  // the step away is a fault for in_touch.h
  }

  void on_message(const Stage& stage, const SentMessage& message) override {
    if (!stage.cast.is_honest(message.from)) return;
    followed_[message.ticket] = {message, stage.world.boot(message.from), InTouch(stage, message.from)};
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    // What a member delivers under a thief's authority counts too.
    if (r.event.kind != kMessageNotice || stage.cast[r.node].byzantine) return;
    const auto found = followed_.find(TestData::parse(r.delivery.topic).value_or(TestData{}).serial);
    if (found == followed_.end()) return;
    Followed& f = found->second;
    if (r.node != f.sent.to) report(stage, f, "is delivered at " + name_of(stage, r.node));
    if (r.event.id != stage.world.id(f.sent.from)) report(stage, f, "is delivered under another sender");
    if (std::exchange(f.is_delivered, true)) report(stage, f, "is delivered a second time");
  }

  void on_message_end(const Stage& stage, const OperationNews& news) override {
    const auto found = followed_.find(news.ticket);
    if (found == followed_.end()) return;
    Followed& f = found->second;
    if (std::exchange(f.has_ended, true)) report(stage, f, "ends a second time");
    if (!news.failure && !f.is_delivered && stage.cast.is_honest(f.sent.to)) {
      report(stage, f, "is acknowledged, but was not delivered");
    }
    if (news.failure && news.failure->code == ErrorCode::interrupted && has_stepped(f)) return;
    if (in_force(f.sent.timeout >= kExchangeTime && std::ranges::count(f.in_touch.remaining(stage), f.sent.to) > 0) &&
        news.failure) {
      report(stage, f, "fails without any fault");
    }
  }

  void on_second(const Stage& stage) override {
    if (!healed_at_) return;
    for (auto& [ticket, f] : followed_) {
      if (!is_open(stage, f) || stage.world.now() < *healed_at_ + f.sent.timeout + kTransferTime) continue;
      f.has_ended = true;
      report(stage, f, "never ends");
    }
  }

  bool is_waiting(const Stage& stage) const override {
    return std::ranges::any_of(followed_, [&](const auto& entry) { return is_open(stage, entry.second); });
  }

 private:
  static constexpr Duration kTransferTime = 60s;  // progress restarts a message's timeout

  struct Followed {
    SentMessage sent{};
    std::uint64_t boot = 0;  // of the sender
    InTouch in_touch{};
    bool is_delivered = false, has_ended = false;
  };

  static bool is_open(const Stage& stage, const Followed& f) {
    return !f.has_ended && stage.cast.is_reader(f.sent.from) && stage.world.boot(f.sent.from) == f.boot;
  }

  bool has_stepped(const Followed& f) const {
    return std::ranges::any_of(clock_back_at_, [&](const auto& step) {
      return (step.first == f.sent.from || step.first == f.sent.to) && step.second >= f.in_touch.since();
    });
  }

  void report(const Stage& stage, const Followed& f, const std::string& what) {
    violated(stage,
             "message " + std::to_string(f.sent.ticket) + " from " + name_of(stage, f.sent.from) + " to " +
                 name_of(stage, f.sent.to) + " " + what,
             shared_->trace.window(stage, f.sent.from, f.sent.to));
  }

  SharedPtr shared_;
  std::optional<Instant> healed_at_;
  std::map<World::Index, Instant> clock_back_at_;
  std::map<std::uint64_t, Followed> followed_;  // by ticket
};

}  // namespace

std::unique_ptr<Checker> messages_once_checker(SharedPtr shared) {
  return std::make_unique<MessagesOnce>(std::move(shared));
}

}  // namespace quorumor::sim
