// One handler with the runs that wait for it, and the rule by which a new configuration inherits those runs. The same
// rule applies after SIGHUP and after a restart.
#pragma once

#include "agent/handlers/occasion.h"
#include "agent/handlers/pending_file.h"
#include "agent/handlers/query_answer.h"
#include "base/fair_queue.h"
#include "services/calls/served_call.h"

#include <map>
#include <set>
#include <tuple>

namespace quorumor {

struct Lane {
  // A query or a call. Only the most specific handlers of a call answer it. The others are its *followers*: they get
  // the call when the first of those starts, so that a call that ends as `not_sent` has run nowhere.
  struct Query {
    Delivery event;
    QueryAnswer answer;
    std::chrono::steady_clock::time_point deadline{};          // no handler that answers a call starts after it
    std::optional<CallEnding> not_run = CallEnding::not_sent;  // a call's outcome until a handler has its turn
    // These are only for a call.
    std::shared_ptr<ServedCall> served{};
    int specificity = 0;                     // of the handlers that answer it
    std::size_t runs_left = 0;               // including those of followers; the last one frees the caller's slot
    std::vector<std::uint64_t> answering{};  // ids of the lanes that got it first; a reload may make them less specific
  };
  struct Job {
    Occasion occasion;
    std::shared_ptr<Query> query = {};  // shared by the jobs of one query
    bool is_follower = false;
  };
  // A job in the queue. Its variables and input are made when it starts, which keeps a long queue small.
  struct Waiting {
    Report event;
    SharedEnvironment own_environment;
    std::shared_ptr<Query> query = {};
    std::optional<std::uint64_t> number = {};  // in the journal
    bool is_follower = false;

    // True for a call that no handler has started, and that must wait for its caller's share of memory.
    bool must_wait() const { return query && query->served && query->not_run && query->served->must_wait(); }
    Job to_job() const {
      Job out{occasion_of(event, std::nullopt), query, is_follower};
      out.occasion.own_environment = own_environment;
      return out;
    }
  };

  using Queue = FairQueue<NodeId, Waiting>;

  std::uint64_t id = 0;  // in the journal
  HandlerKey key;
  Handler handler;
  Queue queue;                                  // events that are not about members
  std::optional<Occasion> member_run;           // its part of the current batch of member events
  std::optional<std::uint64_t> running_number;  // of the running program's event in the journal
  bool is_running = false;
  bool is_held = false;          // `queue` begins with stored runs, whose senders may have lost their rights meanwhile
  bool ran_member_last = false;  // member events and others take turns, so neither starves

  // With Backlog::newest_by_topic, a topic has at most one run in `queue`, with its newest value. So a slow handler
  // skips values, and still ends with the last one. A topic that comes and goes before the handler sees it loses its
  // run, so the number of topics bounds these runs and none is ever dropped.
  using Topic = std::tuple<Event::Kind, NodeId, std::string>;
  std::map<Topic, Queue::Entries::iterator> topic_runs;
  std::set<Topic> topics_seen;  // the handler's last run for these had a value, so it needs their deletion

  // With Backlog::newest_few: beyond this many runs of one kind, the oldest that waits is skipped.
  static constexpr std::ptrdiff_t kNewestFew = 16;

  bool is_free_for_members() const { return !is_running && (!ran_member_last || !can_take()); }
  bool can_take() const;
  void add(Waiting waiting);
  std::optional<Waiting> take();  // empty if no run can start
};
using Lanes = std::vector<std::shared_ptr<Lane>>;

// Replaces `lanes` with one lane for each handler. A handler inherits the lane with the same triggers and command,
// otherwise one with the same triggers, otherwise one with the same command. So an edit loses no event that the handler
// still wants, and the edited handler never runs at the same time as its predecessor.
// Returns lanes with the runs that no handler has inherited.
Lanes inherit_lanes(Lanes& lanes, std::vector<Handler> handlers);

// Lanes with the runs of a loaded journal. They have no command to run: pass them to `inherit_lanes`.
Lanes stored_lanes(PendingFile&& stored, const SharedEnvironment& own_environment);
PendingHandlers handlers_to_store(const Lanes& lanes);

std::string program_of(const Handler& handler);                         // "notify"
std::string name_of(const Handler& handler);                            // "'notify'"
std::string what_of(const Handler& handler, const Occasion& occasion);  // "'notify' for member-failed"

}  // namespace quorumor
