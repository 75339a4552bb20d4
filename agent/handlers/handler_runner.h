// Runs handlers' programs on a thread of its own, so that nothing that a program does (hang, print without end, load
// slowly) delays the node. Each handler runs one program at a time. Member events run in one sequence across all
// handlers, in the order of the configuration. Other events wait only for their own handler, where calls and queries
// take turns by sender (base/fair_queue.h).
//
// A run for a user event or a message starts only after the journal has written its attempt (event_journal.h). If a
// stop or a crash interrupts it, the next process starts it again, until Handler::attempts_max.
//
// Bounds: the journal limits user events and messages, and the number of keys limits runs for member state (lane.h).
// Neither is ever dropped. Beyond the member queue (member_queue.h) and kWaiting other notices for each handler,
// overflow is dropped and counted. Of a program's output the last kOutputKept bytes are reported. A running program has
// a copy of its input, and a query's program collects up to 16 MiB of output.
//
// The answer to a query is both output streams, as in Serf. The answer to a call is standard output, and after a
// failure standard error too. An answer is private, so a report's `output` never repeats it.
#pragma once

#include "agent/handlers/event_journal.h"
#include "agent/handlers/member_queue.h"
#include "agent/handlers/query_answer.h"
#include "agent/process/program_output.h"
#include "base/function_ref.h"
#include "services/calls/served_call.h"

#include <functional>
#include <memory>

namespace quorumor {

struct HandlerReport {
  enum class End { done, failed, timed_out } end = End::done;
  std::string text;  // "'notify' for member-failed: exit code 3 after 12ms"
  // Set in one report for each query: this node's answer (query_answer.h). Its text may exceed limits::kLargePayload by
  // one byte, which tells the core to mark the answer as truncated.
  std::optional<Delivery> query = {};
  QueryAnswer::Said answer{AnswerStatus::failed, {}};
  std::optional<CallEnding> not_run = {};  // replaces `answer` if the call has not run, or its answer is discarded
  bool keeps_slot = false;   // followers of the call still run (lane.h), and a further report has the call again
  std::string log_key = {};  // reports with the same key share a rate limit in the log; may be empty
  std::string source = {};   // of the data that has run the handler (rights_text.h); empty for a notice
  std::string facts = {};    // of that data, for the log
  std::string output = {};   // "last lines | of its output"; never a part of an answer
};

class HandlerRunner {
 public:
  static constexpr std::size_t kOutputKept = ProgramOutput::kTailKept;
  static constexpr std::size_t kWaiting = 16'384;
  static constexpr std::size_t kWaitingBeforeQuery = 64;  // events and own queries; behind more, a query fails at once

  // Called on the runner's thread, and by the methods that drop runs; must not call this object.
  using Tell = std::function<void(HandlerReport)>;

  explicit HandlerRunner(Tell tell);
  ~HandlerRunner();  // finishes without patience
  HandlerRunner(const HandlerRunner&) = delete;
  HandlerRunner& operator=(const HandlerRunner&) = delete;

  // The waiting runs go to the new handlers (lane.h). Those that no handler takes are dropped, and reported. Running
  // programs continue.
  void replace(std::vector<Handler> handlers);
  // Drops and reports the waiting events, queries and messages that `admits` refuses. It may change their senders.
  void drop_refused(FunctionRef<bool(Delivery&)> admits);
  // Queues the runs that `journal` has loaded, and keeps user events and messages in it from now on until their
  // programs end. Gives up those that have no attempt left. Returns true if it has dropped others, for lack of a
  // handler. Requires: called after the first `replace` and before the first `offer`.
  bool resume(std::shared_ptr<EventJournal> journal, PendingFile stored, const SharedEnvironment& own);
  // Starts the runs of `resume`, unless a stop has begun. Until then, their handlers run only for member events.
  void release_stored();
  // From now on, a program that a signal ends counts as interrupted: the machine's shutdown may stop it too.
  void expect_stop();
  // Leaves the waiting user events and messages to the next process, and returns their number. Blocks for a write. The
  // journal closes when the last of its running programs ends. Calls that have not started are dropped.
  Fallible<std::size_t> suspend();
  // Never blocks. Starts the thread with the first event that a handler wants. False: no handler has room for it.
  // A user event or a message always has room, and the journal confirms it. Requires: `served` is set exactly for a
  // call.
  bool offer(const Occasion& occasion, std::shared_ptr<ServedCall> served = nullptr);
  // No run starts in between, so member events of one kind become one run.
  void offer_together(const std::vector<Occasion>& occasions);
  void on_calls_changed(WatchCalls::Change change);
  bool is_wanted(const Report& event) const;
  bool is_new(const Report& event) const;  // to a handler that wants it (Audience)
  bool is_backed_up() const;               // see MemberQueue
  HandlerCounters counters() const;
  bool is_idle() const;  // no program runs, and no event waits
  // Waits until every program has ended and no event waits, for `patience` at most; then stops those that run. Reports
  // all that was killed, or is neither run nor in the journal. Afterwards nothing is run.
  void finish(Duration patience);

 private:
  struct Shared;
  std::unique_ptr<Shared> shared_;
};

}  // namespace quorumor
