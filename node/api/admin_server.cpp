#include "node/api/admin_server.h"

#include "node/io/close_on_exec.h"

#include <boost/asio/local/stream_protocol.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;
using local = asio::local::stream_protocol;

namespace {

constexpr int kAdminBacklog = 16;

Failure os_failure(const std::filesystem::path& path, const char* what) {
  return fail(path.string() + ": " + what + ": " + std::strerror(errno));
}

// Only a socket is removed: the lock says that it is nobody's, but another kind of file is somebody's mistake.
Fallible<void> remove_stale(const std::filesystem::path& path) {
  struct stat info {};
  if (lstat(path.c_str(), &info) != 0) {
    if (errno == ENOENT) return success();
    return os_failure(path, "cannot look at it");
  }
  if (!S_ISSOCK(info.st_mode)) return fail(path.string() + ": is in the way of the admin socket; remove it");
  if (unlink(path.c_str()) != 0) return os_failure(path, "cannot remove the socket of an earlier agent");
  return success();
}

Fallible<void> listen_at(local::acceptor& acceptor, const std::filesystem::path& path) {
  BOOST_OUTCOME_TRY(remove_stale(path));
  boost::system::error_code error;
  acceptor.open(local(), error);
  if (error) return fail("cannot make the admin socket: " + error.message());
  close_on_exec(acceptor);
  // Linux gives a socket file the mode of the socket at the time of bind. So it is never open to others, not even for
  // a moment, and the umask, which every thread shares, stays as it is.
  if (fchmod(acceptor.native_handle(), S_IRUSR | S_IWUSR) != 0) return os_failure(path, "cannot set its mode");
  acceptor.bind(local::endpoint(path.string()), error);
  if (error) return fail(path.string() + ": cannot make the admin socket: " + error.message());
  struct stat info {};
  if (lstat(path.c_str(), &info) != 0 || (info.st_mode & 0777) != (S_IRUSR | S_IWUSR)) {
    unlink(path.c_str());
    return fail(path.string() + ": this file system does not keep the socket's mode of 0600; move the directory");
  }
  acceptor.listen(kAdminBacklog, error);
  if (error) {
    unlink(path.c_str());
    return fail(path.string() + ": cannot listen: " + error.message());
  }
  return success();
}

}  // namespace

HttpOptions admin_socket_options(const HttpLimits& limits) {
  return {.limits = limits,
          .keeps_alive = true,
          .is_raw = takes_raw_body,
          .lane_of = lane_of,
          .when_full = admin_error(503, "too many connections to the admin socket")};
}

AdminServer::AdminServer(asio::io_context& loop, std::filesystem::path path, AdminHandler handler,
                         const HttpLimits& limits)
    : path_(std::move(path)), http_(loop, admin_socket_options(limits), std::move(handler)) {}

AdminServer::~AdminServer() { stop_accepting(); }

Fallible<std::unique_ptr<AdminServer>> AdminServer::start(asio::io_context& loop, const std::filesystem::path& path,
                                                          AdminHandler handler, const HttpLimits& limits) {
  local::acceptor acceptor(loop);
  BOOST_OUTCOME_TRY(listen_at(acceptor, path));
  std::unique_ptr<AdminServer> server(new AdminServer(loop, path, std::move(handler), limits));
  const auto serve = [to = &server->http_](local::socket socket) { to->serve(std::move(socket)); };
  server->listener_ = Listener<local>::start(std::move(acceptor), serve);
  return server;
}

void AdminServer::set_handler(AdminHandler handler) { http_.set_handler(std::move(handler)); }
void AdminServer::announce() { http_.announce(); }

void AdminServer::stop_accepting() {
  if (std::exchange(listener_, nullptr)) unlink(path_.c_str());
}

void AdminServer::finish(std::function<void()> done) {
  stop_accepting();
  http_.finish(std::move(done));
}

std::size_t AdminServer::connections() const { return http_.connections(); }

}  // namespace quorumor
