// Reports that this machine's addresses or routes may have changed.
//
// The kernel's netlink messages are only a signal. They are not parsed: the owner looks up its addresses again, so a
// lost or forged message cannot cause a wrong address. Where netlink is not allowed, the watch polls.
#pragma once

#include "base/time.h"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <memory>

namespace quorumor {

class AddressWatch : public std::enable_shared_from_this<AddressWatch> {
 public:
  // One change is several messages: link, address, routes. This delay merges them, and limits the rate of reports.
  static constexpr Duration kSettleDelay = 200ms;
  static constexpr Duration kPollInterval = 1s;

  AddressWatch(boost::asio::io_context& loop, std::function<void()> on_change);

  void start();
  void close();  // no report follows

 private:
  void wait();
  void report_after(Duration delay);
  void drain();

  boost::asio::posix::stream_descriptor netlink_;
  boost::asio::steady_timer timer_;
  std::function<void()> on_change_;
  bool is_closed_ = false;
};

}  // namespace quorumor
