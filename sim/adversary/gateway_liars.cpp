// A gateway that lies about the events of another pool. Every `delay`, a member of that pool sends an event and another
// signs a statement for a quorum. The liar gets both first, and an honest gateway forwards the event a tick later.
//
// successes() counts the deliveries at honest members that are forged or repeated, and the events that they miss.
#include "services/federation/federation.h"
#include "sim/adversary/families.h"
#include "sim/world/foreign_site.h"

namespace quorumor::sim {
namespace {

class LyingGateway final : public Scheme {
 public:
  using Scheme::Scheme;

  std::uint64_t successes() const override {
    std::uint64_t missed = 0;
    for (const auto& [payload, event] : ledger_->genuine) missed += event.is_due ? event.waiting.size() : 0;
    return ledger_->wrong + missed;
  }

 private:
  static constexpr Duration kDueAfter = 5s;
  static constexpr std::uint64_t kForgedSequences = 1'000'000;

  struct Genuine {
    Instant at{};
    std::set<Index> waiting{};
    bool is_due = false;
  };
  struct Ledger {
    std::map<std::string, Genuine> genuine;  // by payload
    std::uint64_t wrong = 0;
  };

  void begin() override {
    site_.emplace(rng(), 3, world().wall_of(liars().front()));
    for (Index node = 0; node < world().size(); ++node) {
      if (is_colluder(node)) continue;
      meddle(node, [node, ledger = ledger_](NodeCore&, std::span<const Output> outputs) {
        for (const Output& output : outputs) {
          const auto* const event = delivery_in(output);
          if (event == nullptr || event->origin_pool.empty()) continue;
          const auto found = ledger->genuine.find(std::string(as_text(event->data())));
          if (found == ledger->genuine.end() || found->second.waiting.erase(node) == 0) ++ledger->wrong;
        }
        return outputs;
      });
    }
  }

  void look_around() override {
    configure();
    for (auto& [payload, event] : ledger_->genuine) event.is_due = world().now() >= event.at + kDueAfter;
    if (victims().empty()) return;
    if (const auto waiting = std::exchange(pending_, std::nullopt)) carry(victims().front(), *waiting);
    if (!is_due()) return;
    const std::string payload = "v" + std::to_string(++sequence_);
    const WallTime now = world().wall_of(victims().front());
    pending_ = site_->event(0, sequence_, payload, now);
    ledger_->genuine[payload] = {world().now(), {victims().begin(), victims().end()}};
    for (const Index liar : liars()) {
      if (is_active(liar)) lie(liar, payload, now);
    }
  }

  // Stands for each member's [[accept]] section.
  void configure() {
    boots_.resize(world().size());
    for (Index node = 0; node < world().size(); ++node) {
      if (!world().is_running(node) || std::exchange(boots_[node], world().boot(node)) == world().boot(node)) continue;
      const ForeignPool pool = site_->pool();
      with_core(world(), node, [&](auto& core) { core.state.services.template get<Federation>().accept({&pool, 1}); });
    }
  }

  void lie(Index liar, const std::string& payload, WallTime now) {
    const SigningKey& own = state_of(world(), liar).identity;
    const auto forged = [&](std::size_t origin, std::uint64_t sequence, const std::string& text) {
      return site_->envelope({site_->sign(origin, encode_event(site_->header(origin, sequence, text, now)), &own)},
                             text);
    };
    const std::string vote = "quorum " + payload;
    const Envelope::Signed statement = site_->statement(1, sequence_, vote, now);
    Envelope altered = *pending_;
    altered.payload = to_vector(as_bytes("altered " + payload));
    count(carry(liar, altered));
    count(carry(liar, forged(2, kForgedSequences + sequence_, "forged " + payload)));
    count(carry(liar, site_->envelope({statement, statement}, vote)));
    count(carry(liar, site_->envelope({statement, site_->statement(2, sequence_, vote, now, &own)}, vote)));
    if (sequence_ % 2 == 0) return;  // it drops every second event, and replays the others
    count(carry(liar, *pending_));
    count(carry(liar, *pending_));
    count(carry(liar, forged(0, kForgedSequences + sequence_, payload)));
  }

  // The number of carriers that were sent.
  std::uint64_t carry(Index gateway, const Envelope& envelope) {
    bool is_sent = false;
    with_core(world(), gateway, [&](auto& core) {
      const Export item{.envelope = envelope, .ends = core.state.wall_now() + 60s};
      is_sent = !core.state.services.template get<Federation>().carry(item);
    });
    return is_sent ? 1 : 0;
  }

  std::optional<ForeignSite> site_;
  std::shared_ptr<Ledger> ledger_ = std::make_shared<Ledger>();
  std::vector<std::optional<std::uint64_t>> boots_;  // the last of each member that was configured
  std::optional<Envelope> pending_;                  // for the honest gateway
  std::uint64_t sequence_ = 0;
};

}  // namespace

std::unique_ptr<Adversary> make_lying_gateway(const AdversaryPart& part, AdversaryContext context) {
  return std::make_unique<LyingGateway>(part, std::move(context));
}

}  // namespace quorumor::sim
