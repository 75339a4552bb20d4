// One handler with the runs that wait for it, and the rule by which a new configuration inherits those runs. The same
// rule applies after SIGHUP and after a restart.
#pragma once

#include "agent/handlers/event_journal.h"
#include "agent/handlers/occasion.h"
#include "agent/handlers/query_answer.h"
#include "base/fair_queue.h"
#include "base/function_ref.h"
#include "services/calls/served_call.h"

#include <deque>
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
    std::chrono::steady_clock::time_point deadline{};          // no handler that answers it starts after this
    std::optional<CallEnding> not_run = CallEnding::not_sent;  // a call's outcome until a handler has its turn
    // These are only for a call.
    std::shared_ptr<ServedCall> served{};
    int specificity = 0;        // of the handlers that answer it
    std::size_t runs_left = 0;  // including those of followers; the last one frees the caller's slot
  };
  // Shared by the runs of one event, so that a reload keeps their order and gives no handler the event twice.
  struct Arrival {
    std::uint64_t serial = 0;
    std::vector<std::uint64_t> lanes{};  // ids of those that have got the event, apart from followers
  };
  struct Job {
    Occasion occasion;
    std::shared_ptr<Query> query = {};  // shared by the jobs of one query
    bool is_follower = false;
    std::shared_ptr<Arrival> arrival = {};
    int attempt = 1;
  };
  // A job in the queue. Its variables and input are made when it starts, which keeps a long queue small.
  struct Waiting {
    Report event;
    SharedEnvironment own_environment;
    std::shared_ptr<Query> query = {};
    std::optional<std::uint64_t> number = {};  // in the journal
    bool is_follower = false;
    std::shared_ptr<Arrival> arrival = std::make_shared<Arrival>();
    std::uint8_t attempts = 0;     // that a stop or a crash has interrupted
    std::uint64_t key_ticket = 0;  // a new key of member state is written before a handler gets it

    // True for a call that no handler has started, and that must wait for its caller's share of memory.
    bool must_wait() const { return query && query->served && query->not_run && query->served->must_wait(); }
    Job to_job() const {
      Job out{occasion_of(event, std::nullopt), query, is_follower, arrival, attempts + 1};
      out.occasion.own_environment = own_environment;
      return out;
    }
  };

  using Queue = FairQueue<NodeId, Waiting>;

  std::uint64_t id = 0;  // in the journal
  HandlerKey key;
  Handler handler;
  std::optional<Handler> former;                // before the last reload, if that has kept the command
  Queue queue;                                  // events that are not about members
  std::optional<Occasion> member_run;           // its part of the current batch of member events
  std::optional<std::uint64_t> running_number;  // of the running program's event in the journal
  std::optional<Waiting> starting;              // the next run, while the journal writes its attempt
  // Runs that have had their turn while the journal delayed them. They wait here, so that other runs can pass. No list
  // is empty.
  std::map<EventJournal::Source, std::deque<Waiting>> delayed;
  bool is_running = false;
  bool is_held = false;          // `queue` begins with stored runs, whose senders may have lost their rights meanwhile
  bool ran_member_last = false;  // member events and others take turns, so neither starves

  // With Backlog::newest_by_topic, a topic has at most one run in `queue`, with its newest value. So a slow handler
  // skips values, and still ends with the last one. A topic that comes and goes before the handler sees it loses its
  // run, so the number of topics bounds these runs and none is ever dropped.
  using Topic = std::tuple<Event::Kind, NodeId, std::string>;
  std::map<Topic, Queue::Entries::iterator> topic_runs;
  std::set<Topic> topics_seen;         // the handler's last run for these had a value, so it needs their deletion
  std::optional<Topic> running_topic;  // of the run that was taken last, until it ends

  // With Backlog::newest_few: beyond this many runs of one kind, the oldest that waits is skipped.
  static constexpr std::ptrdiff_t kNewestFew = 16;

  bool is_free_for_members() const { return !is_running && !starting && (!ran_member_last || !can_take()); }
  bool has_work() const { return is_running || starting || member_run || !queue.empty() || !delayed.empty(); }
  bool is_new_to(const Report& event, Vocabulary vocabulary) const;  // see Audience
  bool has_waiting(const EventJournal::Source& source) const;        // of ordered runs
  bool can_take() const;
  void add(Waiting waiting);
  // Empty if no run can start. A sender's events keep their order, also if the journal has delayed some.
  std::optional<Waiting> take(FunctionRef<bool(std::uint64_t number)> is_delayed);
  void put_back(Waiting taken);
  // Removes waiting runs, and returns them in the order of their arrival. `is_chosen` may change a run.
  // Requires: nothing is `starting`. Clear `topic_runs` first if you choose those runs.
  std::vector<Waiting> extract_if(FunctionRef<bool(Waiting&)> is_chosen);
};
using Lanes = std::vector<std::shared_ptr<Lane>>;

Lane::Topic topic_of(const Report& event);

struct Inheritance {
  struct Mark {  // the arguments of EventJournal::mark
    std::uint64_t number, handler;
    std::uint8_t attempts;
  };
  std::vector<Mark> moves;
  Lanes dropped;  // with the runs that no handler takes
};

// Replaces `lanes` with one lane for each handler. A handler inherits the lane with the same triggers and command,
// otherwise one with the same triggers, otherwise one with the same command. So an edited handler never runs at the
// same time as its predecessor. A run that has lost its handler goes to each handler that wants its event and has not
// got it before; a query or a call goes to one of them. New lanes get the ids after `last_id`.
// Requires: nothing is `starting`.
Inheritance inherit_lanes(Lanes& lanes, std::vector<Handler> handlers, std::uint64_t& last_id);

// Lanes with the runs of a loaded journal. They have no command to run: pass them to `inherit_lanes`. Raises `last_id`
// and `last_serial` to the highest values in use.
Lanes stored_lanes(PendingFile&& stored, const SharedEnvironment& own_environment, std::uint64_t& last_id,
                   std::uint64_t& last_serial);
PendingHandlers handlers_to_store(const Lanes& lanes);

std::string program_of(const Handler& handler);                         // "notify"
std::string name_of(const Handler& handler);                            // "'notify'"
std::string what_of(const Handler& handler, const Occasion& occasion);  // "'notify' for member-failed"

}  // namespace quorumor
