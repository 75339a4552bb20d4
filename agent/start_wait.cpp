#include "agent/start_wait.h"

#include "node/io/runtime/boot.h"
#include "node/io/start_thread.h"
#include "node/io/store/writability.h"
#include "node/io/udp/binding.h"
#include "node/io/udp/own_addresses.h"

#include <algorithm>
#include <system_error>
#include <thread>
#include <utility>

namespace quorumor {
namespace {

Obstacle obstacle_in(const Fallible<void>& result) {
  if (result || result.error().code != ErrorCode::unavailable) return std::nullopt;
  return result.error().message;
}

// An interface may get its IPv6 address long before its IPv4 address, or the reverse.
Fallible<void> try_advertised_version(const std::string& advertise, const std::vector<Endpoint>& bound) {
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(advertise, "--advertise"));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  const auto has_socket = [&](const Endpoint& at) {
    return std::ranges::count(bound, at.family, &Endpoint::family) > 0;
  };
  if (std::ranges::any_of(found, has_socket)) return success();
  return fail(ErrorCode::unavailable, "--bind has no address of the IP version of --advertise " + advertise);
}

Fallible<void> try_node_addresses(const RuntimeOptions& options) {
  if (const auto problem = find_address_problem(options.bind, options.advertise, {})) return problem->to_failure();
  std::vector<Endpoint> seeds;
  std::vector<HostPort> named_seeds;
  BOOST_OUTCOME_TRYV(sort_seeds(options.join, seeds, named_seeds));
  boost::asio::io_context unused{1};
  std::vector<std::string> missing;
  BOOST_OUTCOME_TRY(const std::vector<Binding> bindings, bind_available(unused, options.bind, missing));
  std::vector<Endpoint> bound(bindings.size());
  std::ranges::transform(bindings, bound.begin(), &Binding::at);
  const auto chosen = choose_advertised(options.advertise, bound, seeds);
  if (chosen) return success();
  if (!options.advertise || !chosen.error().is_usage()) return chosen.error();
  // Until the machine has an address, systemd resolves its host name to a loopback address.
  if (!own_address(Endpoint::Family::v4, {}) && !own_address(Endpoint::Family::v6, {})) {
    return fail(ErrorCode::unavailable, "this machine has no address yet, and " + chosen.error().message);
  }
  return try_advertised_version(*options.advertise, bound);
}

Fallible<void> try_port_address(const std::string& address, Endpoint& at) {
  BOOST_OUTCOME_TRY(const HostPort name, parse_host_port(address, ""));
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> found, resolve(name));
  const auto v4 = std::ranges::find(found, Endpoint::Family::v4, &Endpoint::family);  // the ports prefer IPv4
  at = v4 != found.end() ? *v4 : found.front();
  if (may_bind(at)) return success();
  return fail(ErrorCode::unavailable, "no interface of this machine has that address");
}

}  // namespace

Obstacle find_network_obstacle(const RuntimeOptions& options) { return obstacle_in(try_node_addresses(options)); }

Obstacle find_disk_obstacle(const std::filesystem::path& directory) {
  return obstacle_in(check_directory_writable(directory));
}

StartWait::StartWait(boost::asio::io_context& loop, std::string first, std::function<Obstacle()> look,
                     std::function<void(const Obstacle&)> on_change)
    : obstacle_(std::move(first)), look_(std::move(look)), on_change_(std::move(on_change)), timer_(loop) {
  after(backoff_.next(kPauses), &StartWait::begin_look);
}

void StartWait::after(Duration pause, void (StartWait::*step)()) {
  timer_.expires_after(pause);
  timer_.async_wait([this, step, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) (this->*step)();
  });
}

void StartWait::begin_look() {
  std::packaged_task<Obstacle()> task(look_);
  result_ = task.get_future();
  auto thread = start_thread(std::move(task));
  if (!thread) return continue_with(thread.error().message);
  thread.value().detach();
  after(kResultPoll, &StartWait::take_result);
}

void StartWait::take_result() {
  if (result_.wait_for(0s) != std::future_status::ready) return after(kResultPoll, &StartWait::take_result);
  const Obstacle found = result_.get();
  if (found) return continue_with(*found);
  const auto on_end = on_change_;  // a copy, because the call may destroy this object
  on_end(found);
}

void StartWait::continue_with(const std::string& found) {
  after(backoff_.next(kPauses), &StartWait::begin_look);
  if (std::exchange(obstacle_, found) != found) on_change_(found);
}

Fallible<void> PortOpener::open(boost::asio::io_context& loop, Port port) {
  port_ = std::move(port);
  // Each look stores the resolved address here, so that the running loop never waits for DNS.
  const auto at = std::make_shared<Endpoint>();
  const std::string subject = port_.option + " '" + port_.address + "': ";
  const Obstacle first = obstacle_in(try_port_address(port_.address, *at));
  if (!first) return port_.listen(port_.address);
  const auto look = [at, subject, address = port_.address] {
    const auto tried = try_port_address(address, *at);
    return tried ? Obstacle() : subject + tried.error().message;
  };
  const auto on_change = [this, at](const Obstacle& next) { return next ? warn_of(*next) : listen_late(*at); };
  wait_ = std::make_unique<StartWait>(loop, subject + *first, look, on_change);
  warn_of(wait_->obstacle());
  return success();
}

void PortOpener::warn_of(const std::string& obstacle) const { port_.warn("waiting to serve " + obstacle); }

void PortOpener::listen_late(const Endpoint& at) {
  if (const auto opened = port_.listen(at.to_string()); !opened) return wait_->continue_with(opened.error().message);
  wait_.reset();
  port_.on_opened_late();
}

}  // namespace quorumor
