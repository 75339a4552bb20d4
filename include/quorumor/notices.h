// What a node reports about its cluster and itself: notices, and the lines of its log.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace quorumor {

// A line of the node's log (Callbacks::on_log), as an agent would write it.
struct LogEntry {
  enum class Level { debug, info, warning, error };
  std::chrono::system_clock::time_point at{};
  Level level = Level::info;
  std::string kind{};     // as Notice::kind; for data: user_event, query, message, ...
  std::string member{};   // name of the member that the line is about, if any
  std::string message{};  // one line without control characters

  const char* level_name() const noexcept {
    constexpr const char* kNames[] = {"debug", "info", "warning", "error"};
    return kNames[static_cast<int>(level)];
  }
};

// The kinds that are explained at Notice. Numbers never change, and later releases may add kinds.
enum class NoticeKind {
  other = 0,  // a kind without an enumerator: read Notice::kind
  alive = 1,
  suspect = 2,
  unreachable = 3,
  dead = 4,
  left = 5,
  evicted = 6,
  failed = 7,
  recovered = 8,
  forgotten = 9,
  cloned = 10,
  updated = 11,
  checks = 12,
  joined = 13,
  join_failed = 14,
  join_refused = 15,
  seed_refused = 16,
  peer_refused = 17,
  refuted = 18,
  renewed = 19,
  epoch_began = 20,
  epoch_retired = 21,
  eclipsed = 22,
  undeliverable = 23,
  authority_endorsed = 24,
  foreign_chain = 25,
  chain_adopted = 26,
  address_conflict = 27,
  clock_warning = 28,
  clone_alarm = 29,
  revoked = 30,
  leave_done = 31,
  view_alarm = 32,
  admission = 33,
  admission_refused = 34,
  admission_alarm = 35,
  term = 36,
  term_alarm = 37,
  pool_term = 38,
  pool_alarm = 39,
  note = 40,
  error = 41,
  stopped = 42,
  access_refused = 43,
  signers_awaited = 44,
  rotation_overdue = 45,
  missed = 46,
};
const char* to_string(NoticeKind kind) noexcept;  // the enumerator's name

// A change or a problem that this node reports. `kind` is the word that `quorumor events` prints and that the admin API
// returns as "event":
//   alive suspect unreachable dead left evicted     the state of `member` at this node (alive: by its claim, see State)
//   failed             stop using `member`: it does not answer this node's probes, or it is dead. Needs no quorum
//   recovered          `member` was failed and answers again
//   forgotten          `member` was gone for long, or an operator said so: it is no longer listed
//   cloned             two processes ran as `member`; the process started last continues
//   updated            `member` has new endpoints or metadata, or a new process (`reason`: restarted)
//   checks             the results of the health checks of `member` have changed; `reason` lists them
//   joined             this node is in the cluster
//   join_failed        no node could be reached at `endpoint`; this node tries again
//   join_refused       `endpoint` refused this node; `reason` is one word: expired, revoked, busy, ...
//   seed_refused       this node refused the peer that answered at `endpoint`; `reason` as above
//   peer_refused       this node refused a peer that connected from `endpoint`; `reason` as above; reported at a
//                      limited rate
//   refuted            other members suspected this node, and it has refuted that
//   renewed            this node adopted a newer credential for itself
//   epoch_began epoch_retired                       an epoch of the cluster's keys began or retired
//   eclipsed           this node knows far fewer members than its cluster has (`reason`): perhaps its seeds lie
//   undeliverable      a proposed event got no quorum, a payload came too late, or a leave cut off data (`reason`)
//   authority_endorsed foreign_chain chain_adopted address_conflict clock_warning   `reason` is text for an operator
//   clone_alarm revoked                             this node sends nothing any more: close it
//   leave_done         the leave is complete
//   view_alarm         agreed views have stopped, or a voter has contradicted itself; `reason` says which
//   admission admission_refused                     this node has decided on the holder of an invitation (`reason`)
//   admission_alarm    a keymaster has admitted two nodes under one number; `reason` names them
//   term               this node has learnt its root, or has entered a new term (Node::term)
//   term_alarm         a member obeys another root, or a term has begun without this node
//   pool_term          an accepted pool has a new authority, and this node follows it
//   pool_alarm         an accepted pool is said to have a new authority; set AcceptedPool::root
//   access_refused     an allow rule has refused what a member sent; reported at a limited rate
//   signers_awaited    an event waits until as many members have sent it as its allow rule needs
//   rotation_overdue   this keymaster cannot rotate, and the newest key is too old
//   missed             events of `member` can no longer be delivered here: catch up by other means. `reason` starts
//                      with "perhaps" if this node cannot know
// Kinds about this process, with a `reason` for an operator to read:
//   note               information
//   error              an operator must fix it: a file that cannot be written (this node tries again), or a callback
//                      that threw
//   stopped            this node has shut itself down: close it
struct Notice {
  std::chrono::system_clock::time_point at;
  std::string kind;
  std::string member;  // name of the member that the notice is about, if any
  std::string id;
  std::string reason;
  std::string endpoint;  // HOST:PORT that the notice is about, if any; for `updated`: where the member is now reached
  // What `unreachable`, `dead`, `left` and `evicted` rest on; else empty:
  //   accusations   by `accusers`; `accusers_needed` of them are enough for a death
  //   silence       this node's own probes failed, and too few members accuse it
  //   own_word      the member announced its leave
  //   force_leave   the authority declared the process gone
  //   revocation    the authority refuses the node
  //   proof         the member's key has signed what no honest node signs
  std::string cause;
  std::vector<std::string> accusers;  // names
  std::size_t accusers_needed = 0;
  NoticeKind type = NoticeKind::other;  // `kind` as an enumerator
};

}  // namespace quorumor
