#include "node/io/gateway/gateway.h"

#include "services/federation/forwarder.h"
#include "services/federation/operations.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>

namespace quorumor {

// Queued handlers and the cores hold only weak pointers to the state, so their calls do nothing after `close`.
struct Gateway::State : std::enable_shared_from_this<State> {
  static constexpr Duration kTick = 1s;

  State(boost::asio::io_context& its_loop, std::vector<Pool> its_pools, Runtime::NoteSink sink)
      : loop(its_loop), timer(its_loop), pools(std::move(its_pools)), on_note(std::move(sink)) {}

  void start(const std::vector<ForwardRule>& rules) {
    std::vector<Forwarder::Pool> forwarder_pools;
    for (const Pool& pool : pools) {
      // The forwarder runs each of its steps as one call into that pool's core. The result needs no check: the runtime
      // reports a failed write itself, and a closed one has nothing to forward.
      forwarder_pools.push_back({pool.name, [runtime = pool.runtime](FunctionRef<void(Federation&)> step) {
                                   runtime->call(GatewayStep{step});
                                 }});
    }
    // A core calls this when it has something to forward. Cores are not reentrant, so the work is posted.
    const auto wake = [&on = loop, weak = weak_from_this()] {
      boost::asio::post(on, [weak] {
        if (const auto state = weak.lock()) state->forwarder->forward(Clock::wall_now());
      });
    };
    forwarder.emplace(std::move(forwarder_pools), rules, wake, [this](const std::string& line) {
      if (on_note && limiter.admit(line, pools.front().runtime->now())) on_note(line);
    });
    plan_tick();
  }

  void plan_tick() {
    timer.expires_after(kTick);
    timer.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
      if (const auto state = weak.lock(); state && !error) state->tick();
    });
  }

  void tick() {
    if (std::ranges::all_of(pools, [](const Pool& pool) { return pool.runtime->is_closed(); })) return;
    // `announce` passes on revocations and bulletins, and `forward` the events, queries and answers that wait.
    forwarder->announce(Clock::wall_now());
    forwarder->forward(Clock::wall_now());
    plan_tick();
  }

  boost::asio::io_context& loop;
  boost::asio::steady_timer timer;
  std::vector<Pool> pools;
  Runtime::NoteSink on_note;
  RateLimiter limiter{RateLimiter::kNotes};
  std::optional<Forwarder> forwarder;
};

Gateway::Gateway(boost::asio::io_context& loop, std::vector<Pool> pools, const std::vector<ForwardRule>& rules,
                 Runtime::NoteSink on_note) {
  if (rules.empty()) return;
  state_ = std::make_shared<State>(loop, std::move(pools), std::move(on_note));
  state_->start(rules);
}

Gateway::~Gateway() { close(); }

void Gateway::close() {
  if (state_) state_->forwarder->report_unsent();  // logs the events that still wait
  state_.reset();
}

}  // namespace quorumor
