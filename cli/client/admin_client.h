// A blocking client for the admin socket of a node directory's agent: one request per connection. Every failure is one
// line that says what to do.
#pragma once

#include "base/failure.h"
#include "cli/client/http_response.h"
#include "pki/files/descriptor.h"
#include "services/operations/interface.h"

#include <chrono>
#include <filesystem>
#include <optional>

namespace quorumor {

class AdminClient {
 public:
  static Fallible<AdminClient> connect(const std::filesystem::path& node_directory);

  // The body of a 2xx answer; else a failure with the agent's message. Requires, as does follow: a connection not used
  // yet.
  Fallible<std::string> request(std::string_view method, const std::string& target, std::string_view body = {});
  // Opens a stream of lines; read them with next_line.
  Fallible<void> follow(const std::string& target, std::string_view method = "GET", std::string_view body = {});
  // The same two for the request of an operation (request_of).
  Fallible<std::string> request(const HttpRequest& given) {
    return request(given.info.method, given.target, as_text(bytes_of(given.body)));
  }
  Fallible<void> follow(const HttpRequest& given) {
    return follow(given.target, given.info.method, as_text(bytes_of(given.body)));
  }
  // Waits for the next line (without limit, or for `patience` at most if it is not zero). Empty: the agent ended the
  // stream.
  Fallible<std::optional<std::string>> next_line(std::chrono::seconds patience = std::chrono::seconds{0});
  // Waits for the end of a stream, and returns its unread bytes. `size_hint` is their expected number.
  Fallible<std::string> rest(std::size_t size_hint);
  // True if a stream has unread lines or has ended. Waits for that for `time` at most, and only until `interrupt`, a
  // file descriptor, is readable.
  bool has_more_within(std::chrono::milliseconds time, int interrupt = -1);
  void set_patience(std::chrono::seconds patience) const noexcept;
  // From now on, waits for an answer for as long as the agent reacts to other requests.
  void wait_while_alive() noexcept { waits_while_alive_ = true; }
  // The agent serves the request even if it has its maximum of followers. Only for a stream that ends soon.
  void set_urgent() noexcept { is_urgent_ = true; }

 private:
  AdminClient(int fd, std::string directory) : socket_(fd), directory_(std::move(directory)) {}
  Fallible<void> send_request(std::string_view method, const std::string& target, std::string_view body);
  Fallible<void> send_all(std::string_view bytes);
  Fallible<void> receive();
  Fallible<void> receive_all();
  bool is_agent_alive() const;
  Failure broken() const;
  Failure refusal();  // of usage if the agent says so

  Descriptor socket_;
  std::string directory_;
  HttpResponseReader response_;
  bool done_ = false;
  bool waits_while_alive_ = false;
  bool is_urgent_ = false;
};

// One request on its own connection.
Fallible<std::string> ask_agent(const std::filesystem::path& node_directory, std::string_view method,
                                const std::string& target, std::string_view body = {});
// Sends the request of an operation (services/operations/request_text.h), and waits as long as its info says. It waits
// over a minute for the disk, so ask for the status before such a request: that finds a stopped agent sooner.
Fallible<std::string> send_to_agent(const std::filesystem::path& node_directory, const HttpRequest& request);

}  // namespace quorumor
