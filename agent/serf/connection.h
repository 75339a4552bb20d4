// One client's socket. It shares the protocol's thread, so it never blocks.
//  * As in Serf, requests run one at a time: the next is read once the reply to the last has been written. So a client
//    that does not read cannot make replies pile up.
//  * A header and its body go out in one write, as in Serf. Some clients decode each read by itself.
//  * Records of streams come unasked, and in bursts. A client with a large backlog stays while it makes progress, up to
//    a limit. Otherwise it is disconnected, and so loses no record unnoticed.
//  * A client that is not admitted, or was refused, has a few seconds. Closing at once could hide the error from it.
#pragma once

#include "agent/serf/requests.h"
#include "base/payload.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <array>
#include <deque>
#include <functional>

namespace quorumor::serf {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  static constexpr std::size_t kIdleBacklogMax = 32 << 20;  // bytes; above it, the client must read within kPatience
  static constexpr std::size_t kBacklogMax = kIdleBacklogMax + (64 << 20);  // adds the large answers to one query
  static constexpr Duration kPatience = 5s;

  // Neither is called after `close`.
  struct Hooks {
    std::function<void(Connection&, const Request&)> on_request;  // leads to one call of `reply`, now or later
    std::function<void(const std::string& problem)> on_problem;
  };

  Connection(boost::asio::ip::tcp::socket socket, const AuthKey& key, Hooks hooks);

  void begin();
  // Ends the current request. Without `body`, a command that needs one gets an empty one.
  void reply(const std::string& error, std::optional<Packed> body = std::nullopt);
  // A record of the stream that the request `seq` has opened. Several clients may share `packed`.
  void send_record(std::uint64_t seq, const Payload& packed);
  void close();

  bool is_closed() const noexcept { return !socket_.is_open(); }
  bool is_admitted() const noexcept { return reader_.is_admitted(); }

 private:
  struct Message {
    std::string header{};
    Payload body{};  // may be null

    std::size_t size() const noexcept { return header.size() + (body ? body->size() : 0); }
  };

  void read();
  void serve();
  void send(std::uint64_t seq, const std::string& error, const Payload& body);
  void write();
  void resume();
  void watch_progress();
  void close_unless_admitted();
  void report(const std::string& problem);

  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer timer_;
  boost::asio::steady_timer progress_timer_;
  RequestReader reader_;
  Hooks hooks_;
  std::string peer_;
  std::array<char, 16384> buffer_{};
  std::string_view unread_;  // in buffer_
  std::uint64_t seq_ = 0;    // of the current request, as the next
  bool has_reply_body_ = false;
  bool has_replied_ = false;  // and the next request waits until output_ is empty
  std::deque<Message> output_;
  std::size_t written_ = 0;  // of the first message of output_
  std::uint64_t written_in_all_ = 0;
  std::size_t backlog_ = 0;
  bool is_waiting_ = false;   // until the socket takes more
  bool is_watching_ = false;  // progress_timer_ runs
};

}  // namespace quorumor::serf
