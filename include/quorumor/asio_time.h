// Timers, a clock and random numbers for an Asio program that also runs in a simulated cluster (simulation.h).
//
//   co_await quorumor::async_sleep(executor, 100ms, asio::use_awaitable);
//
// With the executor of a simulated process, they follow the simulation. With any other, they use asio::steady_timer,
// std::chrono::steady_clock and std::random_device. Header-only: the program need not link quorumor::simulation.
#pragma once

#include "quorumor/simulation.h"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/consign.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <optional>
#include <random>

namespace quorumor {
namespace asio_detail {

// Marks the execution context of a simulated process.
class SimulatedContext final : public boost::asio::execution_context::service {
 public:
  using key_type = SimulatedContext;  // NOLINT(readability-identifier-naming): Asio looks for this name
  static inline boost::asio::execution_context::id id;

  explicit SimulatedContext(boost::asio::execution_context& owner) : service(owner) {}

  simulation::Process* process = nullptr;

 private:
  void shutdown() override {}
};

// Null outside a simulation.
inline simulation::Process* process_of(const boost::asio::any_io_executor& executor) {
  auto& context = boost::asio::query(executor, boost::asio::execution::context);
  if (!boost::asio::has_service<SimulatedContext>(context)) return nullptr;
  return boost::asio::use_service<SimulatedContext>(context).process;
}

// Posts the handler, unless that has happened before.
template <class Handler>
void end_sleep(std::optional<Handler>& waiting, const boost::asio::any_io_executor& fallback,
               boost::system::error_code code) {
  if (!waiting) return;
  const auto executor = boost::asio::get_associated_executor(*waiting, fallback);
  auto run = [handler = std::move(*waiting), code]() mutable {
    boost::asio::get_associated_cancellation_slot(handler).clear();
    std::move(handler)(code);
  };
  // As after a real timer. A post to the executor of asio::use_future would leave the simulation for another thread.
  boost::asio::post(fallback, boost::asio::bind_executor(executor, std::move(run)));
  waiting.reset();
}

template <class Handler>
void begin_sleep(const boost::asio::any_io_executor& executor, std::chrono::nanoseconds delay, Handler handler) {
  simulation::Process* const process = process_of(executor);
  if (process == nullptr) {
    const auto real_timer = std::make_shared<boost::asio::steady_timer>(executor, delay);
    return real_timer->async_wait(boost::asio::consign(std::move(handler), real_timer));
  }
  auto slot = boost::asio::get_associated_cancellation_slot(handler);
  const auto waiting = std::make_shared<std::optional<Handler>>(std::move(handler));
  const Cancellation timer = process->after(delay, [waiting, executor] { end_sleep(*waiting, executor, {}); });
  if (!slot.is_connected()) return;
  // The handler may own the slot, so the slot must not own the handler.
  slot.assign([weak = std::weak_ptr(waiting), executor, timer](boost::asio::cancellation_type type) {
    if (type == boost::asio::cancellation_type::none) return;
    if (const auto held = weak.lock()) end_sleep(*held, executor, boost::asio::error::operation_aborted);
    timer.cancel();
  });
}

}  // namespace asio_detail

// The signature is void(error_code). Every type of cancellation works, and gives asio::error::operation_aborted.
template <class Token>
auto async_sleep(const boost::asio::any_io_executor& executor, std::chrono::nanoseconds delay, Token&& token) {
  auto initiation = [executor, delay](auto handler) { asio_detail::begin_sleep(executor, delay, std::move(handler)); };
  return boost::asio::async_initiate<Token, void(boost::system::error_code)>(std::move(initiation), token);
}

inline std::chrono::steady_clock::time_point steady_now(const boost::asio::any_io_executor& executor) {
  const simulation::Process* const process = asio_detail::process_of(executor);
  return process != nullptr ? process->now() : std::chrono::steady_clock::now();
}

// 64 random bits, for jitter or to seed a generator. Not for secrets.
inline std::uint64_t random_bits(const boost::asio::any_io_executor& executor) {
  if (simulation::Process* const process = asio_detail::process_of(executor)) return process->random();
  thread_local std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>()(device);
}

}  // namespace quorumor
