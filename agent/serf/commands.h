// Carries out the requests of Serf's clients. Changes go through the admin API's routes, so they get the same checks
// and errors as quorumor's own commands.
#pragma once

#include "agent/serf/rpc_port.h"
#include "agent/serf/streams.h"
#include "services/events/selection.h"

#include <set>

namespace quorumor::serf {

class Commands {
 public:
  static constexpr Duration kJoinPatience = 20s;
  static constexpr std::size_t kAskedMax = 1024;  // queries of all clients whose timeout has not passed

  explicit Commands(const ServedNode& node);

  void run(const Client& client, const Request& request);
  void on_tick();  // as ClientStreams::on_tick
  // The node has ended: sends the last records, and the replies to `leave`.
  void finish();
  ClientStreams& streams() noexcept { return streams_; }

 private:
  struct Joining {
    Client client{};
    std::vector<std::string> addresses{};
    WallTime began{};
    Instant until{};
  };
  struct Asking {
    Client client{};
    std::uint64_t seq = 0;
    bool wants_acks = false;
    Instant until{};  // as in Serf, a query ends at its timeout, even if all members have answered
    bool has_replied = false;
    bool is_over = false;
    std::set<std::string> acked{};  // at most one name for each member that is asked
  };

  void run(const Client& client, std::uint64_t seq, const Decided& decided);
  void run(const Client& client, std::uint64_t seq, const SendEvent& event);
  void run(const Client& client, std::uint64_t seq, const Join& join);
  void run(const Client& client, std::uint64_t seq, const ListMembers& list);
  void run(const Client& client, std::uint64_t seq, const ChangeTags& tags);
  void run(const Client& client, std::uint64_t seq, const Subscribe& subscribe);
  void run(const Client& client, std::uint64_t seq, const Monitor& monitor);
  void run(const Client& client, std::uint64_t seq, const Stop& stop);
  void run(const Client& client, std::uint64_t seq, const Leave& leave);
  void run(const Client& client, std::uint64_t seq, const Ask& ask);
  void run(const Client& client, std::uint64_t seq, const Respond& respond);
  void run(const Client& client, std::uint64_t seq, const GetStats& stats);
  void run(const Client& client, std::uint64_t seq, const GetCoordinate& wanted);

  void post_and_reply(const Client& client, const HttpRequest& request);
  bool reply_if_settled(const Joining& joining, const std::vector<SeedStatus>& seeds) const;
  static void on_query_news(Asking& asking, const QueryNews& news);
  MemberList members() const;

  RuntimeAdmin& admin_;
  Runtime& runtime_;
  const std::vector<Handler>& handlers_;
  Duration gossip_interval_;
  ClientStreams streams_;
  std::vector<Joining> joining_;  // at most one for each client, as the next
  std::vector<Client> leaving_;
  std::vector<std::shared_ptr<Asking>> asking_;
};

}  // namespace quorumor::serf
