// The accept loop of every listening socket: TLS streams, the admin socket, the HTTP port, Serf's RPC and the
// dashboard.
//
// If accepting fails, file descriptors have most likely run out. The connection then stays in the backlog and would
// wake the loop again and again, so the listener pauses.
#pragma once

#include "node/io/close_on_exec.h"

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace quorumor {

// What a listener does when accepting fails.
struct AcceptFailures {
  std::chrono::milliseconds pause{100};
  std::function<void()> report{};  // called for each failure
};

// Destroying a listener closes its socket. No callback runs after that.
template <class Protocol>
class Listener : public std::enable_shared_from_this<Listener<Protocol>> {
 public:
  using Acceptor = typename Protocol::acceptor;
  using Socket = typename Protocol::socket;
  using OnAccept = std::function<void(Socket)>;

  // Requires: `listening` is open and listens. `on_accept` runs on the loop, and may release the listener.
  static std::shared_ptr<Listener> start(Acceptor listening, OnAccept on_accept, AcceptFailures failures = {}) {
    std::shared_ptr<Listener> out(new Listener(std::move(listening), std::move(on_accept), std::move(failures)));
    out->accept();
    return out;
  }

  typename Protocol::endpoint local_endpoint() const {
    Error ignored;
    return acceptor_.local_endpoint(ignored);
  }

 private:
  using Error = boost::system::error_code;

  Listener(Acceptor listening, OnAccept on_accept, AcceptFailures failures)
      : acceptor_(std::move(listening)),
        pause_timer_(acceptor_.get_executor()),
        on_accept_(std::move(on_accept)),
        failures_(std::move(failures)) {}

  void accept() {
    acceptor_.async_accept([weak = this->weak_from_this()](Error error, Socket socket) {
      const auto self = weak.lock();
      if (!self) return;
      if (error && error != boost::asio::error::connection_aborted) return self->pause();
      if (!error) {
        close_on_exec(socket);
        self->on_accept_(std::move(socket));
      }
      self->accept();
    });
  }

  void pause() {
    if (failures_.report) failures_.report();
    pause_timer_.expires_after(failures_.pause);
    pause_timer_.async_wait([weak = this->weak_from_this()](Error /*cancelled*/) {
      if (const auto self = weak.lock()) self->accept();
    });
  }

  Acceptor acceptor_;
  boost::asio::steady_timer pause_timer_;
  OnAccept on_accept_;
  AcceptFailures failures_;
};

}  // namespace quorumor
