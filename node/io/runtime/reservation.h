// What a node without a credential holds while it applies for one: its directory and its ports.
//
// An admission spends a use of the invitation, and a machine without a disk spends another at each start. So a
// reservation does every step of Runtime::start that can fail and needs no credential, before the node applies.
#pragma once

#include "node/io/listener.h"
#include "node/io/runtime/runtime.h"

#include <boost/asio/ip/tcp.hpp>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

class Reservation {
 public:
  // Makes an identity if the directory has none, or only one that was made for another `name` (applicant_file.h).
  // It is on disk before it is sent, so that a restart repeats the application and spends no second use. Fails with
  // the line that Runtime::start would give in `cluster`.
  static Fallible<Reservation> make(boost::asio::io_context& loop, const RuntimeOptions& options,
                                    const ClusterId& cluster, std::string_view name);
  // The two steps of `make`, for an agent that waits for its network between them.
  static Fallible<Reservation> make_without_ports(const RuntimeOptions& options, const ClusterId& cluster,
                                                  std::string_view name);
  Fallible<void> take_ports(boost::asio::io_context& loop, const RuntimeOptions& options);
  // Holds only the directory, for a member that waits for its network.
  explicit Reservation(HeldDirectory held) : held_(std::make_shared<HeldDirectory>(std::move(held))) {}

  const StateDirectory& directory() const noexcept { return held_->directory; }
  std::vector<std::string> listening() const;
  // The addresses that `bind` stands for now, for dials. An interface may have got another one since `take_ports`.
  std::vector<Endpoint> bound() const;
  // Frees the ports, and returns the directory for RuntimeOptions::held.
  std::shared_ptr<HeldDirectory> hand_over() &&;

 private:
  std::shared_ptr<HeldDirectory> held_;
  std::vector<std::string> bind_;
  std::vector<std::shared_ptr<Binding>> ports_;
  std::vector<std::shared_ptr<Listener<boost::asio::ip::tcp>>> listeners_;
};

}  // namespace quorumor
