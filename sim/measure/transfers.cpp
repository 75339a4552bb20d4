// What large payloads cost and whether they arrive intact, and how direct messages end. events.cpp has the times of
// large events. Received bytes are those of all streams, so they include handshakes, offers, proofs and syncs.
#include "services/payloads/payloads.h"
#include "sim/cast/application.h"
#include "sim/measure/parts.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

class Transfers final : public Measure {
 public:
  void on_phase(const Stage& stage, Phase phase) override {
    if (std::exchange(phase_, phase) != Phase::measured) return;
    for (World::Index i = 0; i < stage.cast.size(); ++i) {
      if (!stage.cast.is_reader(i)) continue;
      incomplete_ +=
          std::ranges::count_if(stage.world.peek(i).services().get<Payloads>().views(), [](const PayloadView& view) {
            return view.held > 0 && view.held < view.manifest.size;
          });
    }
  }

  void on_event(const Stage& stage, const Recorded& r) override {
    has_payloads_ = has_payloads_ || r.delivery.large != nullptr;
    if (!stage.cast.is_honest(r.node)) return;
    if (is_corrupt(r.delivery)) ++corrupt_;
    if (r.delivery.large && r.event.id != stage.world.id(r.node))
      traffic_[r.node].delivered += r.delivery.large->size();
  }

  void on_stream_data(const Stage&, World::Index to, Bytes data) override {
    if (has_payloads_ || !sent_at_.empty()) traffic_[to].received += data.size();
  }

  void on_message(const Stage& stage, const SentMessage& message) override {
    if (stage.cast.is_honest(message.from)) sent_at_[message.ticket] = stage.world.now();
  }

  void on_message_end(const Stage& stage, const OperationNews& news) override {
    const auto sent = sent_at_.find(news.ticket);
    if (sent == sent_at_.end() || news.failure) return;
    acknowledged_.push_back(seconds_of(stage.world.now() - sent->second));
  }

  void report(const Stage&, RunResult& out) override {
    if (!has_payloads_ && sent_at_.empty()) return;
    std::vector<double> ratios;
    for (const auto& [node, bytes] : traffic_) {
      if (bytes.delivered > 0)
        ratios.push_back(static_cast<double>(bytes.received) / static_cast<double>(bytes.delivered));
    }
    put_samples(out, "payload_received_ratio", std::move(ratios));
    out.figures["payloads_corrupt"] = static_cast<double>(corrupt_);
    out.figures["payloads_incomplete"] = static_cast<double>(incomplete_);
    if (sent_at_.empty()) return;
    out.figures["messages_unacknowledged"] = static_cast<double>(sent_at_.size() - acknowledged_.size());
    put_samples(out, "message_acknowledged_s", acknowledged_);
  }

 private:
  struct Traffic {
    std::uint64_t received = 0, delivered = 0;
  };

  Phase phase_ = Phase::warm_up;
  bool has_payloads_ = false;
  std::map<World::Index, Traffic> traffic_;
  std::map<std::uint64_t, Instant> sent_at_;  // by ticket
  std::vector<double> acknowledged_;
  std::ptrdiff_t corrupt_ = 0, incomplete_ = 0;
};

}  // namespace

std::unique_ptr<Measure> transfers_measure() { return std::make_unique<Transfers>(); }

}  // namespace quorumor::sim
