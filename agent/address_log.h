// Logs each member's address when it joins, restarts or moves, so that a thief's address survives its eviction.
//
// A member can claim any address, and a hidden member's address is private. So a line also has the member's *source*,
// the address that its packets or connections came from, if the member does not claim that host. Only nodes that the
// member contacts directly know a source.
//
// No notice reports a new source. So the table is read soon after each notice about a member, and every kInterval.
#pragma once

#include "membership/parts/results/report.h"
#include "membership/parts/results/stats.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace quorumor {

class AddressLog {
 public:
  static constexpr Duration kInterval = 5s;

  using Visit = std::function<void(const MemberView&)>;
  using Table = std::function<void(const Visit&)>;  // calls its argument with every member
  // `is_initial`: the line is one of those that list the whole cluster after this node's start.
  using Write = std::function<void(std::string_view member, const std::string& line, bool is_initial)>;

  AddressLog(boost::asio::io_context& loop, Table table, Write write);

  void on_notice(const ReportHeader& notice);
  // Writes a line for each change since the last call.
  void look();

 private:
  struct Logged {
    Generation generation{};
    std::vector<Endpoint> claimed{};
    Endpoint source{};     // at the last look
    Endpoint unclaimed{};  // the last source in the log
    bool is_listed = false;
  };

  void look_at(const MemberView& member);
  void look_within(Duration pause);

  Table table_;
  Write write_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<AddressLog*> alive_ = std::make_shared<AddressLog*>(this);  // a due wait cannot be cancelled
  std::map<NodeId, Logged> logged_;                                           // at most one for each member
  bool has_joined_ = false;
  bool is_initial_ = true;  // until the first look after the join
};

}  // namespace quorumor
