// What a handler's program gets to know: environment variables and standard input, in Serf's form, with more variables
// of this program's own.
//
//  * SERF_EVENT: member-join, member-leave, member-failed, member-update, member-reap, user or query; else the word of
//    `quorumor events`
//  * SERF_USER_EVENT, SERF_USER_LTIME: the name of a user event, and when it was sent (ms since 1970)
//  * SERF_QUERY_NAME, SERF_QUERY_LTIME: the same of a query
//  * SERF_SELF_NAME, SERF_SELF_ROLE, SERF_TAG_NAME: this node's name and tags
//  * QUORUMOR_EVENT, QUORUMOR_REASON: the word of `quorumor events`, and why the event happened, if it says so
//  * QUORUMOR_FROM, QUORUMOR_FROM_ID: the sender of the user event, query or message, or the owner of the state
//  * QUORUMOR_FROM_ROLES, QUORUMOR_FROM_ZONE: from that member's credential; the roles have commas between them
//  * QUORUMOR_DEADLINE: only for a call: when its caller stops waiting (ms since 1970)
//  * QUORUMOR_EXPIRES: only for a user event: the end of its TTL (ms since 1970)
//  * QUORUMOR_ATTEMPT: 1, or 2 or 3 if a stop or a crash has interrupted this run before
//  * QUORUMOR_MESSAGE: the name of a message
//  * QUORUMOR_STATE_KEY, QUORUMOR_STATE_CHANGE: a key of member state, and "set" or "delete"
//  * QUORUMOR_PAYLOAD_SIZE: the bytes of the payload or value, without the newline that standard input may add
//  * QUORUMOR_SIGNERS: the members that have signed a user event that needed a quorum: "n1,n2,n3"; else empty
//  * QUORUMOR_ORIGIN_POOL, QUORUMOR_GATEWAY: for a forwarded event or query, its sender's pool and the member that
//    forwarded it; else empty
//  * QUORUMOR_ZONE: the zone that the event or query is limited to; else empty
//  * QUORUMOR_POOL: the pool in which the event happened; empty without pools
//  * QUORUMOR_DIR: for commands, the default of --dir
//  * Standard input: the payload or the value. As in Serf, a query or a user event of at most 512 bytes gets a final
//    newline if it has none. For events about members: a line for each, with name, address, role and tags ("a=1,b=2"),
//    separated by tabs.
//
// A service adds variables and input for its notices (NoticeType::fill_input).
#pragma once

#include "agent/handlers/handler.h"
#include "membership/parts/results/stats.h"
#include "services/state/state_mark.h"
#include "wire/tags.h"

#include <map>
#include <memory>
#include <optional>

namespace quorumor {

using SharedEnvironment = std::shared_ptr<const std::vector<std::string>>;

// After a reload, an occasion is *new* to a handler if the handler is new, has a new command, or did not want it
// before.
enum class Audience : std::uint8_t { all, new_handlers, other_handlers };

struct Occasion {
  Report event;                          // by which triggers match
  std::vector<std::string> environment;  // "NAME=VALUE"
  SharedEnvironment own_environment;     // further variables, about this node; may be null
  std::string input;                     // empty if the event has a shared payload
  bool is_about_member = false;          // it goes through the member queue (member_queue.h)
  Vocabulary vocabulary = Vocabulary::both;
  Audience audience = Audience::all;
  std::vector<std::uint64_t> not_for;    // in the member queue: the ids of handlers that skip it
  Duration time_left = Duration::max();  // for a query that has arrived late, less than its timeout
  StateMark mark;                        // for a key of member state

  std::string name() const;         // the word in SERF_EVENT
  std::string description() const;  // for the log: "user:deploy from n2"
  std::string_view standard_input() const;
};

struct HandlerMember {
  std::string name;
  std::string address;  // without the port, as Serf has it
  Tags tags = {};       // Serf's role is the tag `role`
};

std::string handler_address(const Endpoint& endpoint);   // as Serf writes it: without port and brackets
HandlerMember handler_member(const MemberView& member);  // requires: the member has an endpoint

// SERF_SELF_NAME, SERF_SELF_ROLE and SERF_TAG_...: with upper-case letters, and '_' for whatever a shell does not take.
std::vector<std::string> own_environment(const std::string& name, const Tags& tags);
Occasion occasion_of(const Report& event, const std::optional<HandlerMember>& member);

using RunCounts = std::map<std::string, std::size_t>;  // by Occasion::description
// For the log: "user:backup from n1, user:deploy from n2 (3 times)". A long list is cut.
std::string counted_runs_text(const RunCounts& counts);

}  // namespace quorumor
