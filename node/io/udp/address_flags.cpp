#include "node/io/udp/address_flags.h"

#include "pki/files/descriptor.h"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

namespace quorumor {
namespace {

constexpr std::size_t kNetlinkReplyMax = 32 * 1024;  // the kernel's limit for one part of a dump

template <class Header>
bool peek_netlink(Bytes from, Header& out) {
  if (from.size() < sizeof(out)) return false;
  std::memcpy(&out, from.data(), sizeof(out));
  return true;
}

// Messages and attributes are padded to four bytes.
Bytes skip_netlink(Bytes from, std::size_t size) { return from.subspan(std::min(from.size(), (size + 3) / 4 * 4)); }

// `body` is one RTM_NEWADDR message without its header: an ifaddrmsg, then attributes (rtnetlink(7)).
void add_ipv6_flags(Bytes body, std::map<Endpoint, AddressFlags>& out) {
  ifaddrmsg info{};
  if (!peek_netlink(body, info) || info.ifa_family != AF_INET6) return;
  const AddressFlags flags{.is_tentative = (info.ifa_flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) != 0,
                           .is_deprecated = (info.ifa_flags & IFA_F_DEPRECATED) != 0,
                           .is_temporary = (info.ifa_flags & IFA_F_TEMPORARY) != 0};
  Bytes rest = skip_netlink(body, sizeof(info));
  for (rtattr attribute{}; peek_netlink(rest, attribute) && attribute.rta_len >= sizeof(attribute);
       rest = skip_netlink(rest, attribute.rta_len)) {
    ByteArray<16> address{};
    const bool is_address = attribute.rta_type == IFA_ADDRESS || attribute.rta_type == IFA_LOCAL;
    if (is_address && peek_netlink(rest.subspan(sizeof(attribute)), address))
      out[Endpoint::v6(address, /*port=*/0)] = flags;
  }
}

}  // namespace

std::map<Endpoint, AddressFlags> read_ipv6_flags() {
  std::map<Endpoint, AddressFlags> out;
  // The kernel prepares each part of its reply during the call before, so no read has to wait.
  const Descriptor netlink(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE));
  struct {
    nlmsghdr header;
    ifaddrmsg body;
  } request{};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = RTM_GETADDR;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.body.ifa_family = AF_INET6;
  if (!netlink.is_open() || ::send(netlink.get(), &request, sizeof(request), 0) < 0) return out;

  ByteVector reply(kNetlinkReplyMax);
  for (;;) {
    const ssize_t size = ::recv(netlink.get(), reply.data(), reply.size(), 0);
    if (size <= 0) return out;
    Bytes rest = Bytes(reply).first(static_cast<std::size_t>(size));
    for (nlmsghdr header{}; peek_netlink(rest, header); rest = skip_netlink(rest, header.nlmsg_len)) {
      const bool is_whole = header.nlmsg_len >= sizeof(header) && header.nlmsg_len <= rest.size();
      if (!is_whole || header.nlmsg_type != RTM_NEWADDR) return out;
      add_ipv6_flags(rest.first(header.nlmsg_len).subspan(sizeof(header)), out);
    }
  }
}

}  // namespace quorumor
