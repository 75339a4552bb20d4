// Runs Asio programs in a simulated cluster (simulation.h). Header-only; needs Boost 1.81 or later.
//
//   cluster.start("a", [](Process& process) { return std::make_unique<MyServer>(executor_of(process)); });
//   const std::string value = run_on(cluster, "a", cluster.program<MyServer>("a").get("key"));
//
// Asio's own timers and sockets follow real time, so the program must use those of asio_time.h and its node instead.
// The first one in a simulated process causes a warning on stderr.
#pragma once

#include "quorumor/asio_time.h"
#include "quorumor/simulation.h"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detail/timer_scheduler.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include <cstdio>
#include <future>

namespace quorumor::asio_detail {

class SimulatedLoop final : public simulation::EventLoop {
 public:
  explicit SimulatedLoop(simulation::Process& process) : process_(process) {
    boost::asio::use_service<SimulatedContext>(static_cast<boost::asio::execution_context&>(context_)).process =
        &process;
  }
  bool run_one() override {
    report_real_timer();
    return context_.poll_one() > 0;
  }
  boost::asio::io_context::executor_type executor() { return context_.get_executor(); }

 private:
  // It is no failure, because a timer that never expires is Asio's usual condition variable, and works here.
  void report_real_timer() {
    if (is_reported_ || !boost::asio::has_service<boost::asio::detail::timer_scheduler>(context_)) return;
    is_reported_ = true;
    static_cast<void>(std::fprintf(stderr,
                                   "quorumor: %s uses a real timer or socket, which does not follow the simulated "
                                   "clock; use quorumor::async_sleep\n",
                                   process_.name().c_str()));
  }

  simulation::Process& process_;
  bool is_reported_ = false;
  boost::asio::io_context context_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{context_.get_executor()};
};

}  // namespace quorumor::asio_detail

namespace quorumor::simulation {

// Each process has its own io_context, which the cluster runs. A crash destroys the program, and then the context with
// its handlers and suspended coroutines.
inline boost::asio::io_context::executor_type executor_of(Process& process) {
  if (!process.event_loop()) process.event_loop() = std::make_unique<asio_detail::SimulatedLoop>(process);
  auto* const loop = dynamic_cast<asio_detail::SimulatedLoop*>(process.event_loop().get());
  if (loop == nullptr) throw UsageError(process.name() + " already has an event loop that is not Asio's");
  return loop->executor();
}

// Runs a coroutine in a member's process, lets time pass until it ends, and returns its result or throws its
// exception. Throws as Cluster::run_until does; the coroutine then goes on.
template <class T>
T run_on(Cluster& cluster, const std::string& name, boost::asio::awaitable<T> coroutine,
         Time limit = std::chrono::seconds{60}, const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
  auto result =
      boost::asio::co_spawn(executor_of(cluster.process(name)), std::move(coroutine), boost::asio::use_future);
  cluster.run_until(
      "run_on " + name + " at " + file + ":" + std::to_string(line),
      [&] { return result.wait_for(Time{0}) == std::future_status::ready; }, limit);
  return result.get();
}

}  // namespace quorumor::simulation
