#include "agent/serf/client_user.h"

#include "pki/files/descriptor.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <cstdint>
#include <cstring>
#include <fstream>
#include <limits>

namespace quorumor::serf {
namespace {

void copy_socket_address(const boost::asio::ip::address& from, void* to) {
  const auto copy = [to](const auto& bytes) { std::memcpy(to, bytes.data(), bytes.size()); };
  from.is_v4() ? copy(from.to_v4().to_bytes()) : copy(from.to_v6().to_bytes());
}

// The kernel's record of the socket at `client` that is connected to `server`.
std::optional<inet_diag_msg> find_client_socket(const boost::asio::ip::tcp::endpoint& client,
                                                const boost::asio::ip::tcp::endpoint& server) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = client.address().is_v4() ? AF_INET : AF_INET6;
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(client.port());
  id.idiag_dport = htons(server.port());
  copy_socket_address(client.address(), &id.idiag_src);
  copy_socket_address(server.address(), &id.idiag_dst);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

  // The kernel replies during `send`. The attributes that follow the record are cut off.
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } reply{};
  const Descriptor netlink(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  if (!netlink.is_open() || ::send(netlink.get(), &request, sizeof(request), 0) < 0) return std::nullopt;
  if (::recv(netlink.get(), &reply, sizeof(reply), 0) != static_cast<ssize_t>(sizeof(reply))) return std::nullopt;
  // Without such a connection, the kernel may return a socket that listens on the client's port.
  if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || reply.body.id.idiag_dport != id.idiag_dport)
    return std::nullopt;
  return reply.body;
}

// A user namespace reports all users that it does not map as one overflow user, which is normally nobody.
bool may_be_unmapped(uid_t user) {
  constexpr uid_t kOverflowDefault = 65'534;
  uid_t overflow = 0;
  if (!(std::ifstream("/proc/sys/kernel/overflowuid") >> overflow)) overflow = kOverflowDefault;
  if (user != overflow) return false;
  std::uint32_t inside = 0, outside = 0, count = 0;
  std::ifstream("/proc/self/uid_map") >> inside >> outside >> count;
  return count != std::numeric_limits<std::uint32_t>::max();
}

}  // namespace

std::optional<uid_t> find_client_user(const boost::asio::ip::tcp::socket& accepted) {
  boost::system::error_code own_error, error;
  const auto server = accepted.local_endpoint(own_error), client = accepted.remote_endpoint(error);
  if (own_error || error) return std::nullopt;
  const auto found = find_client_socket(client, server);
  // A socket that its process has closed has no inode, and the kernel may report root as its owner.
  if (!found || found->idiag_inode == 0 || may_be_unmapped(found->idiag_uid)) return std::nullopt;
  // After a reset, another user's socket could have taken the same ports.
  static_cast<void>(accepted.remote_endpoint(error));
  return error ? std::nullopt : std::optional<uid_t>(found->idiag_uid);
}

}  // namespace quorumor::serf
