// A second admin socket, for programs that run as other users: agent.sock in the directory `read_only_dir`, so that
// commands reach it with --dir. It has mode 0660 and the directory's group.
//
//  * It serves only the routes in one list, so a new route stays closed until it is added there. None of them changes
//    the cluster, or returns keys, log lines, events or messages. Only asking for addresses causes traffic, at a
//    limited rate.
//  * It has its own limit of connections, so its clients cannot occupy the admin socket.
//  * Only the agent's user may write to the directory. Otherwise one client could replace the socket, and lie to
//  others.
#pragma once

#include "node/api/admin_server.h"
#include "pki/files/file.h"

#include <filesystem>
#include <memory>
#include <utility>

namespace quorumor {

class ReadOnlySocket {
 public:
  static constexpr HttpLimits kLimits{.body = 1024, .raw_body = 1024, .followers = 16};
  static constexpr std::size_t kDescriptorsMax = kLimits.connections + kLimits.followers + kLimits.refused + 2;

  // Makes the directory if it is missing. `handler` gets only the requests for listed routes.
  static Fallible<ReadOnlySocket> open(boost::asio::io_context& loop, const std::filesystem::path& directory,
                                       const std::filesystem::path& node_directory, AdminHandler handler);

  // Sends watchers their new lines.
  void announce() { server_->announce(); }

 private:
  ReadOnlySocket(FileLock lock, std::unique_ptr<AdminServer> server)
      : lock_(std::move(lock)), server_(std::move(server)) {}

  FileLock lock_;  // released after the server has removed its socket
  std::unique_ptr<AdminServer> server_;
};

}  // namespace quorumor
