// Connects the pools of one agent: forwards events, queries, answers, bulletins and revocations between them
// (docs/protocol/sites.md). It hears of events from the cores, so the agent's event sinks need not call it.
#pragma once

#include "node/io/runtime/runtime.h"
#include "services/federation/forward_rule.h"

namespace quorumor {

class Gateway {
 public:
  struct Pool {
    std::string name{};
    Runtime* runtime = nullptr;
  };

  // Call once all runtimes have started, before the loop runs and outside any sink. The runtimes use `loop` and must
  // outlive this object; they may close earlier. `on_note` gets rate-limited warnings about what was not forwarded.
  // Requires: each rule has passed check_forward_rule, and names two of `pools`.
  Gateway(boost::asio::io_context& loop, std::vector<Pool> pools, const std::vector<ForwardRule>& rules,
          Runtime::NoteSink on_note);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // Stops the timer, so that the loop can end. Idempotent. The timer also stops once all runtimes have closed.
  void close();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace quorumor
