#include "node/io/runtime/reservation.h"

#include "node/io/address_problem.h"
#include "node/io/runtime/boot.h"
#include "node/io/store/host_port.h"
#include "node/io/udp/binding.h"
#include "node/io/udp/own_addresses.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorumor {

Fallible<Reservation> Reservation::make(boost::asio::io_context& loop, const RuntimeOptions& options,
                                        const ClusterId& cluster, std::string_view name) {
  BOOST_OUTCOME_TRY(Reservation out, make_without_ports(options, cluster, name));
  BOOST_OUTCOME_TRYV(out.take_ports(loop, options));
  return out;
}

Fallible<Reservation> Reservation::make_without_ports(const RuntimeOptions& options, const ClusterId& cluster,
                                                      std::string_view name) {
  if (const auto problem = find_address_problem(options.bind, options.advertise, options.join)) {
    return problem->to_failure();
  }
  BOOST_OUTCOME_TRYV(check_event_rules(options.events));
  BOOST_OUTCOME_TRY(HeldDirectory held, boot_without_credential(options, cluster, name, Clock::wall_now()));
  return Reservation(std::move(held));
}

Fallible<void> Reservation::take_ports(boost::asio::io_context& loop, const RuntimeOptions& options) {
  std::vector<Endpoint> seeds, bound;
  std::vector<HostPort> named_seeds;
  BOOST_OUTCOME_TRYV(sort_seeds(options.join, seeds, named_seeds));
  std::vector<std::string> missing;  // entries of `bind` that the machine lacks now; no error if another one works
  BOOST_OUTCOME_TRY(std::vector<Binding> bindings, bind_available(loop, options.bind, missing));
  std::ranges::transform(bindings, std::back_inserter(bound), &Binding::at);
  // Only the error matters here. The runtime chooses again when it starts.
  BOOST_OUTCOME_TRYV(choose_advertised(options.advertise, bound, seeds));
  bind_ = options.bind;
  for (Binding& binding : bindings) {
    // Another applicant may have this node's address in its `join` list, and must not wait for a handshake.
    const auto hang_up = [](boost::asio::ip::tcp::socket /*closed*/) {};
    listeners_.push_back(Listener<boost::asio::ip::tcp>::start(std::move(binding.acceptor), hang_up));
    ports_.push_back(std::make_shared<Binding>(std::move(binding)));
  }
  return success();
}

std::vector<std::string> Reservation::listening() const {
  std::vector<std::string> out;
  out.reserve(ports_.size());
  for (const auto& port : ports_) out.push_back(port->at.to_string());
  return out;
}

std::vector<Endpoint> Reservation::bound() const {
  std::vector<Endpoint> out;
  for (const std::string& text : bind_) {
    const auto of_interface = interface_addresses(parse_host_port(text, "--bind").value().host);
    if (of_interface) out.insert(out.end(), of_interface->begin(), of_interface->end());
  }
  for (const auto& port : ports_) out.push_back(port->at);
  return out;
}

std::shared_ptr<HeldDirectory> Reservation::hand_over() && {
  listeners_.clear();
  ports_.clear();
  return std::move(held_);
}

}  // namespace quorumor
