// The handlers of a running agent: hears every event of the node, finds out where its member is, and has the programs
// run that want it. Nothing here blocks the loop while the node runs.
#pragma once

#include "agent/handlers/handler_runner.h"
#include "agent/handlers/member_news.h"
#include "agent/handlers/state_filter.h"
#include "node/api/access_report.h"
#include "node/io/runtime/runtime.h"

#include <boost/asio/steady_timer.hpp>

#include <mutex>

namespace quorumor {

class Handlers {
 public:
  using Tell = std::function<void(const HandlerReport&)>;  // called on the loop's thread
  using Answer = std::function<void(const Delivery& query, AnswerStatus status, Bytes payload)>;  // as SendAnswer

  // Requires: loop and runtime outlive this object. `directory` is NODEDIR. `pool` is empty without pools.
  Handlers(boost::asio::io_context& loop, Runtime& runtime, const std::string& directory, std::vector<Handler> handlers,
           Tell tell, Answer answer, std::string pool = {});

  // Fails if `resume` could not read the stored runs.
  static Fallible<void> check_stored(const StateDirectory& directory);
  // Loads the runs that waited when the last agent ended. They start after the node has joined, unless their senders
  // have lost the right. Reads the disk. Requires: called once, before the first event. `on_rights` is called as
  // WatchRights::wake is. `has_stream` says whether a client of Serf's RPC takes an event.
  Fallible<void> resume(const EventRules& rules, std::function<void()> on_rights, Access::HasHandler has_stream);
  // Applies new handlers, and the rules that the core has just got. As after a start, a new or changed handler gets the
  // present members, state, checks and view.
  void reload(std::vector<Handler> handlers);
  // False if the sender may not run handlers (Access::may_run_handlers). A change of state is judged later, by key.
  bool may_run(const Report& event) const;
  // See HandlerRunner for both. Call `suspend` before the runtime closes, so that it records the last confirmations.
  void expect_stop() { runner_.expect_stop(); }
  Fallible<std::size_t> suspend();

  // Answers queries and calls too: with what a handler prints, or that none wants them.
  void on_event(const Report& event);
  HandlerCounters counters() const { return runner_.counters(); }
  // The node has ended: its last events go to their handlers, without waiting for others.
  void flush();
  bool is_idle() const { return runner_.is_idle(); }
  // Kills the programs that still run, and reports them and the events that no program was run for.
  void finish();

 private:
  void set_handlers(std::vector<Handler> handlers);
  void drop_refused();
  std::size_t drop_refused_stored(PendingFile& stored, const EventRules& rules);
  void offer_the_present();
  void review_restored_keys();
  void look(bool updates_roster);
  void look_within(Duration pause);
  bool offer(Occasion occasion, std::shared_ptr<ServedCall> served = nullptr);  // as HandlerRunner::offer
  void offer_members(std::vector<Occasion> lines, Audience audience);
  const Access& access() const { return runtime_.core().services().get<Access>(); }
  bool is_taken(const Delivery& data) const { return runner_.is_wanted(data) || has_stream_(data); }
  void on_refused(const Delivery& data);
  void on_state_key(const Delivery& change);
  void release_stored_runs();
  void on_call(const Report& call);
  void on_stored(const Report& item);
  void keep_if_present(const Report& event);
  void offer_if_wanted(const Report& event, Audience audience = Audience::all);
  void confirm_stored();
  const SharedEnvironment& environment();
  void tell_reports();

  boost::asio::io_context& loop_;
  Runtime& runtime_;
  std::string directory_, pool_;
  Tell tell_;
  Answer answer_;
  SharedEnvironment own_environment_;
  std::shared_ptr<EventJournal> journal_;
  Access::HasHandler has_stream_;
  StateFilter state_;
  std::map<NodeId, Report> checks_;  // the last results of each member that has checks
  std::optional<Event> view_;        // the last notice, in the form that a start gives it
  MemberNews news_;
  MemberRoster roster_;
  bool wants_roster_ = false;  // a handler has one of Serf's member events as its trigger
  boost::asio::steady_timer timer_;
  boost::asio::steady_timer release_timer_;
  boost::asio::steady_timer restored_timer_;
  bool is_armed_ = false;
  bool has_ended_ = false;
  bool is_review_due_ = false;
  std::mutex mutex_;
  std::vector<HandlerReport> reports_;                 // from the runner's thread; guarded by mutex_
  std::vector<EventJournal::Confirmation> confirmed_;  // from the journal's thread; likewise
  HandlerRunner runner_;                               // last: its thread uses what stands above
};

std::vector<HandlerTrigger> triggers_of(const std::vector<Handler>& handlers);

}  // namespace quorumor
