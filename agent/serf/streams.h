// The streams that clients open with `stream` and `monitor`, and the queries that wait for their `respond`.
//
// Member events come from a roster, as those of handlers do (agent/handlers/member_roster.h).
//
// A node has one answer to a query, and both handlers and clients may want to give it. The first answer with content
// wins, as in Serf. Any other result of the handlers is held back while a client may still respond, and is sent shortly
// before the query ends. So a client that only watches delays the asker, but does not make this node look silent.
#pragma once

#include "agent/handlers/member_roster.h"
#include "agent/serf/connection.h"
#include "node/io/runtime/runtime.h"

namespace quorumor::serf {

using Client = std::shared_ptr<Connection>;

class ClientStreams {
 public:
  static constexpr std::size_t kOfClientMax = 32;
  static constexpr std::size_t kQueriesMax = 256;  // when full, the oldest is released
  static constexpr Duration kTick = 100ms;

  // Requires: the runtime and the log outlive this object.
  ClientStreams(Runtime& runtime, const LogRing& log) : runtime_(runtime), log_(log) {}

  // These fail with the text for the client. No record is sent before they return.
  Fallible<void> subscribe(const Client& client, std::uint64_t seq, std::vector<Trigger> triggers);
  Fallible<void> monitor(const Client& client, std::uint64_t seq, LogLevel level);
  Fallible<void> respond(const Client& client, std::uint64_t id, std::string_view payload);
  void stop(const Client& client, std::uint64_t seq);

  bool wants(const Delivery& event) const { return event.kind != kCallNotice && !wanting(event).empty(); }
  // Requires: called with every event that may run handlers, before the handlers get it.
  void on_event(const Report& report);
  // Takes the place of SendAnswer for the handlers.
  void on_handler_answer(const Delivery& query, AnswerStatus status, Bytes payload);
  // Call it every kTick while a client is connected, and once after the last has gone.
  void on_tick();
  void send_member_events();

 private:
  struct Stream {
    Client client{};
    std::uint64_t seq = 0;
    std::vector<Trigger> triggers{};  // empty: a monitor, with the next two
    LogLevel level = LogLevel::info;
    std::uint64_t last_line = 0;
  };
  struct WaitingQuery {
    Delivery event{};
    std::vector<Client> clients{};
    Instant until{};
    std::optional<std::pair<AnswerStatus, ByteVector>> held{};  // empty while a handler runs
  };
  using WaitingQueries = std::map<std::uint64_t, WaitingQuery>;  // by the id that clients get

  Fallible<void> add(Stream stream);
  std::vector<const Stream*> wanting(const Report& event) const;
  void send_lines(Stream& monitor);
  WaitingQueries::iterator release(WaitingQueries::iterator query);

  Runtime& runtime_;
  const LogRing& log_;
  std::vector<Stream> streams_;
  WaitingQueries queries_;
  std::uint64_t last_event_ = 0, last_query_ = 0;  // their LTime; Serf also has a clock for each
  MemberRoster roster_;
  MemberList announced_;  // as of each name's last join or update
  Instant roster_due_{};
};

MemberList list_members(const NodeCore& core, bool is_node_leaving);

}  // namespace quorumor::serf
