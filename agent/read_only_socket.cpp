#include "agent/read_only_socket.h"

#include "node/api/admin_socket.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <string_view>

namespace quorumor {
namespace {

// For GET only.
constexpr std::string_view kReadOnlyPaths[] = {"/v1/members",   "/v1/status",    "/v1/why",    "/v1/peers",
                                               "/v1/rtt",       "/v1/distances", "/v1/sites",  "/v1/state",
                                               "/v1/state/get", "/v1/view",      "/v1/leader", "/v1/owners",
                                               "/v1/lease",     "/v1/metrics",   "/metrics",   "/healthz",
                                               "/readyz",       "/v1/addresses", "/v1/changes"};

// The output of a health check may hold a secret, such as a connection string.
void hide_check_reasons(std::string& status_text) {
  boost::system::error_code error;
  boost::json::value status = boost::json::parse(status_text, error);
  if (error) return status_text.clear();
  boost::json::value* const checks = status.as_object().if_contains("health_checks");
  if (checks == nullptr) return;
  for (boost::json::value& check : checks->as_array()) check.as_object()["reason"] = "not shown on this socket";
  status_text = boost::json::serialize(status);
}

class ReadOnlyHandler {
 public:
  explicit ReadOnlyHandler(AdminHandler ask) : ask_(std::move(ask)) {}

  AdminAnswer operator()(const AdminRequest& request) {
    const std::string_view path = request.target.substr(0, request.target.find('?'));
    if (request.method != "GET" || std::ranges::count(kReadOnlyPaths, path) == 0) {
      return admin_error(403,
                         "the read-only socket does not serve this; use the node's directory, as the agent's user");
    }
    AdminAnswer answer = ask_(request);
    if (path == "/v1/status") hide_check_reasons(answer.body);
    return answer;
  }

 private:
  AdminHandler ask_;
};

Failure read_only_failure(const std::filesystem::path& directory, const std::string& problem) {
  return fail("read_only_dir " + directory.string() + ": " + problem);
}

// Returns the directory's group.
Fallible<gid_t> prepare_read_only_directory(const std::filesystem::path& directory,
                                            const std::filesystem::path& node_directory) {
  constexpr mode_t kMode = 0750;
  std::error_code ignored;
  const auto normal = [&ignored](const std::filesystem::path& path) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored) / "";
  };
  if (normal(directory) == normal(node_directory) || holds_identity(directory)) {
    return read_only_failure(directory, "is a node's directory; give another one, such as /run/quorumor");
  }
  const bool is_there =
      ::mkdir(directory.c_str(), kMode) == 0 ? ::chmod(directory.c_str(), kMode) == 0 : errno == EEXIST;
  struct stat status {};
  if (!is_there || ::stat(directory.c_str(), &status) != 0) {
    return read_only_failure(directory, std::string(std::strerror(errno)) + "; make it for the agent's user");
  }
  if (!S_ISDIR(status.st_mode) || status.st_uid != ::geteuid() || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    return read_only_failure(directory,
                             "must be a directory that belongs to the agent's user, with a mode such as 750");
  }
  return status.st_gid;
}

// Calls chown only if it must, because the systemd unit forbids that call.
Fallible<void> open_to_group(const std::filesystem::path& socket, gid_t group) {
  struct stat status {};
  const bool has_group = ::stat(socket.c_str(), &status) == 0 && status.st_gid == group;
  if ((has_group || ::chown(socket.c_str(), static_cast<uid_t>(-1), group) == 0) &&
      ::chmod(socket.c_str(), 0660) == 0) {
    return success();
  }
  const std::string reason = std::strerror(errno);
  return read_only_failure(socket.parent_path(),
                           "cannot give its group to the socket: " + reason + "; run chmod g+s on the directory");
}

}  // namespace

Fallible<ReadOnlySocket> ReadOnlySocket::open(boost::asio::io_context& loop, const std::filesystem::path& directory,
                                              const std::filesystem::path& node_directory, AdminHandler handler) {
  BOOST_OUTCOME_TRY(const gid_t group, prepare_read_only_directory(directory, node_directory));
  BOOST_OUTCOME_TRY(const auto socket, admin_socket_path(directory));
  const Failure busy = read_only_failure(directory, "another agent or pool uses it; stop that, or give another one");
  BOOST_OUTCOME_TRY(FileLock lock, FileLock::acquire(directory / "lock", busy.message));
  BOOST_OUTCOME_TRY(auto server, AdminServer::start(loop, socket, ReadOnlyHandler(std::move(handler)), kLimits));
  BOOST_OUTCOME_TRYV(open_to_group(socket, group));
  return ReadOnlySocket(std::move(lock), std::move(server));
}

}  // namespace quorumor
