// Turns a client's bytes into requests, without a socket or a node. A request is a MessagePack header (Command, Seq)
// and, for most commands, a body. Where Serf has an error text, the same text is used, because clients compare it.
//  * Values may have every form that Serf's decoder takes, because each language's library picks its own.
//  * Until the handshake and the key are accepted, no other command's body is read, and values must be small.
//  * A wrong key ends the connection, so each guess costs a new one.
//  * An error that leaves the position in the stream unknown ends the connection too. A wrong field does not.
//  * Commands that would bypass the authority or reveal a key get an error that names quorumor's command.
#pragma once

#include "agent/handlers/handler.h"
#include "agent/serf/access.h"
#include "agent/serf/members.h"
#include "node/api/log_ring.h"
#include "node/io/runtime/own_tags.h"

#include <variant>

namespace quorumor::serf {

inline constexpr UnpackLimits kGreetingLimits{.bytes = 2 * AuthKey::kLongest, .items = 8, .depth = 1};
// A payload may be an array with an item for each byte, and Serf's largest event has 9 KiB.
inline constexpr UnpackLimits kRequestLimits{.bytes = 1 << 20, .items = 16384, .depth = 4};
inline constexpr std::size_t kFiltersMax = 32;  // of one request: tag patterns, or kinds of events

// The request needs no node: the handshake, the key, and every refusal.
struct Decided {
  std::string error{};
};
struct SendEvent {
  std::string name{}, payload{};
};
struct Join {
  std::vector<std::string> addresses{};  // HOST:PORT, completed
};
struct ListMembers {
  MemberPatterns patterns{};
};
struct ChangeTags {
  TagChanges changes{};
};
struct Subscribe {
  std::vector<Trigger> triggers{};
};
struct Monitor {
  LogLevel level = LogLevel::info;
};
struct Stop {
  std::uint64_t stream = 0;
};
struct Leave {};
struct Ask {
  std::string name{}, payload{};
  std::vector<std::string> names{};
  TagPatterns tags{};
  bool wants_acks = false;
  std::chrono::milliseconds timeout{};  // 0: the default
};
struct Respond {
  std::uint64_t id = 0;
  std::string payload{};
};
struct GetStats {};
struct GetCoordinate {
  std::string name{};
};
using Action = std::variant<Decided, SendEvent, Join, ListMembers, ChangeTags, Subscribe, Monitor, Stop, Leave, Ask,
                            Respond, GetStats, GetCoordinate>;

struct Request {
  std::uint64_t seq = 0;
  Action action{};
  bool has_reply_body = false;  // the client reads a body, even after an error
};

class RequestReader {
 public:
  // Unless `denial` is empty, the first request gets that error and ends the connection.
  explicit RequestReader(const AuthKey& key, std::string denial = {}) : key_(key), denial_(std::move(denial)) {}

  // Consumes `input` up to the end of the next request. Returns nothing if all input is consumed before that.
  std::optional<Request> next(std::string_view& input);
  bool is_admitted() const noexcept { return stage_ == Stage::admitted; }
  // The last request was a refusal that ends the connection. Further input is discarded.
  bool has_failed() const noexcept { return stage_ == Stage::failed; }

 private:
  enum class Stage : std::uint8_t { handshake, auth, admitted, failed };

  std::optional<Request> on_header(const boost::json::object& header);
  Request on_body(const boost::json::object& body);
  Request refuse(std::string error);

  AuthKey key_;
  std::string denial_;
  Unpacker unpacker_;
  Stage stage_ = Stage::handshake;
  std::uint64_t seq_ = 0;
  std::string command_;  // whose body comes next; empty: a header comes next
};

}  // namespace quorumor::serf
