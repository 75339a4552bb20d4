#include "node/api/admin_socket.h"

#include "base/wording.h"

#include <sys/un.h>

namespace quorumor {

static_assert(sizeof(sockaddr_un::sun_path) == kSocketPathMax + 1);

Fallible<std::filesystem::path> admin_socket_path(const std::filesystem::path& node_directory) {
  auto path = node_directory / "agent.sock";
  const std::size_t size = path.string().size();
  std::error_code ignored;
  const auto type = std::filesystem::symlink_status(path, ignored).type();
  using Type = std::filesystem::file_type;
  if (type == Type::regular || type == Type::directory || type == Type::symlink) {
    return fail(path.string() + " is in the way of the admin socket; remove it");
  }
  if (size <= kSocketPathMax) return path;
  return fail(path.string() + ": the path of a Unix socket has at most " + std::to_string(kSocketPathMax) +
              " characters, this one has " + std::to_string(size) + "; use a shorter " +
              Wording("--dir", "NodeOptions::directory"));
}

}  // namespace quorumor
