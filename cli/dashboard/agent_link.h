// The dashboard's client of the admin socket. The agent answers on its protocol's thread and has few connections, so
// the number of viewers must not matter to it:
//  * Requests go to the agent one at a time, and an answer is reused for a moment.
//  * One further connection follows the events, and the link keeps the latest of each kind, so that frequent events do
//    not displace a death. It drops their payloads, which belong to the application and may be secret.
#pragma once

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace quorumor::dashboard {

struct JsonAnswer {
  unsigned status = 0;
  std::shared_ptr<const std::string> body{};
};
JsonAnswer error_answer(unsigned status, std::string_view message);

// Turns the lines of ListState into {"keys": [{"key", "size", "value"}]}. `size` is in bytes.
// `value` is present only for a short text. An error is returned unchanged.
JsonAnswer summarize_state(const JsonAnswer& lines);

// Use it only on the loop's thread. Requires: the loop does not run after the link is destroyed.
class AgentLink {
 public:
  using Done = std::function<void(const JsonAnswer&)>;

  explicit AgentLink(boost::asio::io_context& loop) : loop_(loop) {}

  // Requires: a path from admin_socket_path.
  void use_socket(const std::string& path);
  // Calls `done` once, with the agent's answer, with 502 if there is none, or with 503 if too many requests wait.
  void get(std::string target, Done done);
  // The same for the JSON of `quorumor check` with its default limits.
  void check(const Done& done);
  // An array of the latest events, oldest first. Reconnects if the stream has ended.
  JsonAnswer events();

 private:
  class Exchange;
  struct Waiting {
    std::string target{};
    Done done{};
  };
  struct Kept {
    std::chrono::steady_clock::time_point until{};
    JsonAnswer answer{};
  };
  struct KeptEvent {
    std::string kind{}, time{}, json{};
  };

  void ask_next();
  void on_answer(Exchange& exchange);
  void follow_events();
  void on_events(Exchange& exchange);
  void keep_event(std::string_view line);

  boost::asio::io_context& loop_;
  std::string socket_;
  std::deque<Waiting> waiting_;  // the agent is being asked for the first
  std::map<std::string, Kept> kept_;
  std::shared_ptr<Exchange> follower_;
  std::deque<KeptEvent> events_;
  bool is_first_event_ = true;  // of the present stream
};

}  // namespace quorumor::dashboard
