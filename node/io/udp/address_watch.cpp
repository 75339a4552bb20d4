#include "node/io/udp/address_watch.h"

#include <boost/asio/io_context.hpp>

#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace quorumor {
namespace {

constexpr int kNetlinkBatchMax = 4096;  // a router's route updates must not block the event loop

// Returns -1 if netlink is not allowed.
int open_route_netlink() {
  const int descriptor = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
  if (descriptor < 0) return -1;
  sockaddr_nl groups{};
  groups.nl_family = AF_NETLINK;
  groups.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE;
  if (::bind(descriptor, reinterpret_cast<const sockaddr*>(&groups), sizeof(groups)) == 0) return descriptor;
  ::close(descriptor);
  return -1;
}

}  // namespace

AddressWatch::AddressWatch(boost::asio::io_context& loop, std::function<void()> on_change)
    : netlink_(loop), timer_(loop), on_change_(std::move(on_change)) {}

void AddressWatch::start() {
  if (const int descriptor = open_route_netlink(); descriptor >= 0) {
    boost::system::error_code error;
    netlink_.assign(descriptor, error);
    if (error) ::close(descriptor);
  }
  report_after(kSettleDelay);  // an address may have changed before the subscription
}

void AddressWatch::wait() {
  if (!netlink_.is_open()) return report_after(kPollInterval);
  netlink_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                      [self = shared_from_this()](const boost::system::error_code& error) {
                        if (!self->is_closed_) self->report_after(error ? kPollInterval : kSettleDelay);
                      });
}

void AddressWatch::report_after(Duration delay) {
  timer_.expires_after(delay);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& /*cancelled*/) {
    if (self->is_closed_) return;
    self->drain();
    self->wait();
    self->on_change_();
  });
}

// Discards the queued messages: reading one byte drops a whole message. ENOBUFS only says that some were lost.
void AddressWatch::drain() {
  char discarded = 0;
  for (int i = 0; i < kNetlinkBatchMax && netlink_.is_open(); ++i) {
    if (::recv(netlink_.native_handle(), &discarded, 1, 0) >= 0 || errno == ENOBUFS) continue;
    if (errno == EAGAIN) return;
    boost::system::error_code ignored;
    netlink_.close(ignored);  // polling takes over
  }
}

void AddressWatch::close() {
  is_closed_ = true;
  boost::system::error_code ignored;
  netlink_.close(ignored);
  timer_.cancel();
}

}  // namespace quorumor
