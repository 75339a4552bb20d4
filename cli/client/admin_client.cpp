#include "cli/client/admin_client.h"

#include "agent/enrolment/waiting_objects.h"
#include "cli/client/admin_views.h"
#include "cli/client/embedded_node.h"
#include "node/api/admin_socket.h"
#include "pki/files/file.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace quorumor {
namespace {

constexpr std::string_view kAgentRefused = "the agent refused: ";
constexpr const char* kOrReadOnly = ", or start the agent that has it as read_only_dir";
constexpr std::chrono::seconds kPatience{5};
constexpr std::chrono::seconds kDiskPatience{65};  // longer than HttpLimits::disk

// Started with --dir alone, an agent with pools would run one of them, without its rules.
std::string how_to_start(const std::string& directory) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::path(directory) / "pools", ignored)
             ? "; this is one of several pools, so start or restart their agent: quorumor agent --config FILE"
             : "; start it with its usual options: quorumor agent --dir " + shell_word(directory);
}

Failure connect_failure(const std::string& directory, int error) {
  std::error_code ignored;
  switch (error) {
    case ENOENT:
      if (!std::filesystem::exists(directory, ignored)) {
        return fail(directory + " does not exist; give the directory of a node, which `quorumor node init` made" +
                    kOrReadOnly);
      }
      if (is_held(directory)) {
        return fail("the node in " + directory + " runs, but no agent answers: it is still starting (try again), or " +
                    "a program embeds it without NodeOptions::admin_socket (ask that program)");
      }
      if (std::filesystem::exists(std::filesystem::path(directory) / "authority", ignored)) {
        return fail(directory + " is an authority's directory, where no agent runs; give the node's directory");
      }
      if (!std::filesystem::exists(std::filesystem::path(directory) / "identity", ignored)) {
        return fail(directory + " is not a node's directory; give the one that `quorumor node init` made" +
                    kOrReadOnly);
      }
      return fail("no agent runs in " + directory + how_to_start(directory));
    case ECONNREFUSED: return fail("the agent of " + directory + " has ended" + how_to_start(directory));
    case EACCES:
    case EPERM:
      return fail(
          directory +
          ": permission denied; run this as the user that runs the agent, or in the group of its read_only_dir");
    case ENOTDIR: return fail(directory + ": not a directory");
    case EAGAIN: return fail("the agent of " + directory + " is too busy to answer; try again");
    default: return fail("cannot reach the agent of " + directory + ": " + std::strerror(error));
  }
}

}  // namespace

Fallible<AdminClient> AdminClient::connect(const std::filesystem::path& node_directory) {
  BOOST_OUTCOME_TRY(const auto path, admin_socket_path(node_directory));
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return fail(std::string("cannot make a socket: ") + std::strerror(errno));
  AdminClient client(fd, node_directory.string());
  client.set_patience(kPatience);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.c_str(), path.string().size());
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    return connect_failure(client.directory_, errno);
  }
  return client;
}

void AdminClient::set_patience(std::chrono::seconds patience) const noexcept {
  timeval time{};
  time.tv_sec = static_cast<time_t>(patience.count());
  static_cast<void>(setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time));
  static_cast<void>(setsockopt(socket_.get(), SOL_SOCKET, SO_SNDTIMEO, &time, sizeof time));
}

Failure AdminClient::broken() const {
  return fail("the agent of " + directory_ + " closed the connection before it answered; see its log");
}

Fallible<void> AdminClient::send_request(std::string_view method, const std::string& target, std::string_view body) {
  std::string out = std::string(method) + " " + target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
  if (is_urgent_) out += "Priority: u=0\r\n";
  if (method == "POST") out += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  BOOST_OUTCOME_TRYV(send_all(out + "\r\n"));
  return send_all(body);
}

Fallible<void> AdminClient::send_all(std::string_view bytes) {
  std::string_view left = bytes;
  while (!left.empty()) {
    const ssize_t n = send(socket_.get(), left.data(), left.size(), MSG_NOSIGNAL);
    if (n > 0) {
      left.remove_prefix(static_cast<std::size_t>(n));
    } else if (errno == EPIPE || errno == ECONNRESET) {
      break;  // it has closed its end, perhaps after saying why: that is still to be read
    } else if (errno != EINTR) {
      return fail("the agent of " + directory_ + " does not accept the request; check whether its process is stopped");
    }
  }
  return success();
}

// Any reaction shows that the agent's loop runs. A busy agent answers 503, or closes the connection at once.
bool AdminClient::is_agent_alive() const {
  auto probe = connect(directory_);
  if (!probe || !probe.value().send_request("GET", "/healthz", {})) return false;
  pollfd reaction{probe.value().socket_.get(), POLLIN, 0};
  return poll(&reaction, 1, static_cast<int>(std::chrono::milliseconds{kPatience}.count())) != 0;
}

Fallible<void> AdminClient::receive() {
  char buffer[16 * 1024];
  for (;;) {
    const ssize_t n = recv(socket_.get(), buffer, sizeof buffer, 0);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
      if (waits_while_alive_ && is_agent_alive()) continue;
      return fail("the agent of " + directory_ + " does not answer; check whether its process is stopped");
    }
    if (n <= 0) return broken();
    const auto status = response_.feed({buffer, static_cast<std::size_t>(n)});
    if (status == HttpResponseReader::Status::bad) {
      return fail("the process that listens in " + directory_ +
                  " does not answer like an agent; check which process uses agent.sock there");
    }
    done_ = status == HttpResponseReader::Status::done;
    return success();
  }
}

Fallible<void> AdminClient::receive_all() {
  while (!done_) {
    BOOST_OUTCOME_TRYV(receive());
  }
  return success();
}

Fallible<std::string> AdminClient::request(std::string_view method, const std::string& target, std::string_view body) {
  BOOST_OUTCOME_TRYV(send_request(method, target, body));
  BOOST_OUTCOME_TRYV(receive_all());
  if (response_.status() / 100 == 2) return std::move(response_.body());
  return refusal();
}

Failure AdminClient::refusal() {
  const std::string error = error_of(response_.body());
  if (response_.status() == 404 && error.starts_with("no such path")) {
    return fail("the agent of " + directory_ + " is older than this command; restart it with this release");
  }
  if (error.starts_with(api::kNotAdmitted) || error.starts_with(api::kNotStarted)) return fail(error);
  const std::string line = std::string(kAgentRefused) + error;
  return response_.status() == 400 || response_.status() == 413 ? misuse(line) : fail(line);
}

Fallible<void> AdminClient::follow(const std::string& target, std::string_view method, std::string_view body) {
  BOOST_OUTCOME_TRYV(send_request(method, target, body));
  while (!response_.has_header()) {
    BOOST_OUTCOME_TRYV(receive());
  }
  if (response_.status() == 200) return success();
  BOOST_OUTCOME_TRYV(receive_all());
  return refusal();
}

Fallible<std::optional<std::string>> AdminClient::next_line(std::chrono::seconds patience) {
  set_patience(patience);
  for (std::size_t searched = 0;;) {
    std::string& body = response_.body();
    const std::size_t end = body.find('\n', std::exchange(searched, body.size()));
    if (end != std::string::npos) {
      std::optional<std::string> line = body.substr(0, end);
      body.erase(0, end + 1);
      return line;
    }
    if (done_) return std::optional<std::string>();
    BOOST_OUTCOME_TRYV(receive());
  }
}

Fallible<std::string> AdminClient::rest(std::size_t size_hint) {
  response_.body().reserve(size_hint);
  BOOST_OUTCOME_TRYV(receive_all());
  return std::move(response_.body());
}

bool AdminClient::has_more_within(std::chrono::milliseconds time, int interrupt) {
  if (done_ || !response_.body().empty()) return true;
  pollfd watched[] = {{socket_.get(), POLLIN, 0}, {interrupt, POLLIN, 0}};
  return poll(watched, 2, static_cast<int>(time.count())) > 0 && watched[0].revents != 0;
}

Fallible<std::string> ask_agent(const std::filesystem::path& node_directory, std::string_view method,
                                const std::string& target, std::string_view body) {
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(node_directory));
  return client.request(method, target, body);
}

Fallible<std::string> send_to_agent(const std::filesystem::path& node_directory, const HttpRequest& request) {
  BOOST_OUTCOME_TRY(auto client, AdminClient::connect(node_directory));
  const bool waits_for_members = request.info.wait == OperationInfo::Wait::members;
  if (waits_for_members) client.wait_while_alive();
  if (request.info.wait == OperationInfo::Wait::disk) client.set_patience(kDiskPatience);
  auto answer = client.request(request);
  if (answer || !waits_for_members) return answer;
  Failure failure = answer.error();  // the agent has tried, so this is no refusal
  if (failure.message.starts_with(kAgentRefused)) failure.message.erase(0, kAgentRefused.size());
  return failure;
}

}  // namespace quorumor
