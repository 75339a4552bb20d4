#include "agent/handlers/handler_runner.h"

#include "agent/handlers/lane.h"
#include "agent/handlers/payload_budget.h"
#include "agent/process/child_process.h"
#include "agent/rights_text.h"
#include "base/duration_text.h"
#include "node/io/start_thread.h"
#include "services/access/signatory.h"
#include "services/state/state_change.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

namespace quorumor {
namespace {

using SteadyClock = std::chrono::steady_clock;

std::string how_it_ended(const ChildProcess& process, Duration timeout, SteadyClock::duration took) {
  const ChildState& state = process.state();
  if (state.start_error != 0) return process.ending();
  if (state.has_expired) {
    return "killed after its time limit of " + to_text(timeout) + (state.is_stuck ? ", but a process survives" : "");
  }
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(took);
  return (process.exit_code() == 0 ? "done" : process.ending()) + " after " + std::to_string(ms.count()) + "ms";
}

// A handler that names calls gets a request's exact bytes. Other handlers get it like a query, with a final newline.
std::string_view input_for(const Handler& handler, const Occasion& occasion) {
  const bool is_exact = occasion.event->kind == kCallNotice && handler.wants(occasion.event, Vocabulary::own);
  return is_exact ? as_text(occasion.event.delivery().data()) : occasion.standard_input();
}

// Waiting calls are limited by their callers' slots. They do not count here, and neither do the queries of other
// members, or one member could fill the queue.
bool is_full_for(const Lane& lane, const Report& event) {
  if (event->kind == kCallNotice || backlog_of(event->kind) == Backlog::stored) return false;
  const std::size_t events = lane.queue.ordered().size();
  if (event->kind != Delivery::Kind::query) {
    const auto is_notice = [](const Lane::Queue::Entry& one) { return !one.item.event.is_delivery(); };
    return events >= HandlerRunner::kWaiting &&
           std::ranges::count_if(lane.queue.ordered(), is_notice) >= std::ptrdiff_t{HandlerRunner::kWaiting};
  }
  const auto is_query = [](const Lane::Waiting& one) { return one.event->kind == Delivery::Kind::query; };
  const std::size_t own = lane.queue.count_requests_of(event->id, is_query);
  return events + own >= HandlerRunner::kWaitingBeforeQuery ||
         (own > 0 && lane.queue.size() >= HandlerRunner::kWaiting);
}

// Each handler has two limits in the log, so that its successes displace no failures.
std::string log_key_of(const Lane& lane, HandlerReport::End end) {
  return (end == HandlerReport::End::done ? "handler " : "failures of handler ") + std::to_string(lane.id) + ", " +
         program_of(lane.handler);
}

// Removes the lanes of less specific handlers, and returns the specificity of the others.
int keep_most_specific(std::vector<Lane*>& takers, const Report& call) {
  int most = 0;
  for (const Lane* const lane : takers) most = std::max(most, lane->handler.specificity(call));
  std::erase_if(takers, [&](const Lane* lane) { return lane->handler.specificity(call) < most; });
  return most;
}

// Null if a handler that answers this query or call may still start.
const char* why_withdrawn(const Lane::Query& call) {
  if (!call.served) return SteadyClock::now() >= call.deadline ? "the sender no longer waits" : nullptr;
  if (call.served->is_abandoned() || SteadyClock::now() >= call.deadline) return "the caller no longer waits";
  return call.not_run && call.served->is_withdrawn() ? "the agent leaves" : nullptr;
}

bool is_in_audience(const Lane& lane, const Occasion& occasion) {
  if (!lane.handler.wants(occasion.event, occasion.vocabulary)) return false;
  return occasion.audience == Audience::all ||
         lane.is_new_to(occasion.event, occasion.vocabulary) == (occasion.audience == Audience::new_handlers);
}

Report key_deletion(const PendingKeyId& key) {
  Delivery owner;
  owner.id = key.first;
  return state_key_event(owner, {key.second});
}

}  // namespace

struct HandlerRunner::Shared {
  using Query = Lane::Query;  // guarded by `mutex`
  using Job = Lane::Job;
  // The part of one run in a query or a call.
  struct Part {
    std::shared_ptr<Query> query;  // null for other runs
    bool is_follower = false;
  };
  struct Running {
    std::shared_ptr<Lane> lane;
    Duration timeout;
    std::string what;  // "'notify' for member-failed"
    std::unique_ptr<ChildProcess> process;
    SteadyClock::time_point began;
    Part part;
    Payload payload;             // keeps its share of the budget
    std::string source, facts;   // as in HandlerReport
    std::string if_interrupted;  // for the log: what becomes of a stored run
  };

  explicit Shared(Tell to_tell) : tell(std::move(to_tell)), wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

  void start_thread();
  void loop();
  void start_what_waits();
  Lane* member_turn();
  std::optional<Lane::Waiting> next_run(Lane& lane);
  void put_back(Lane& lane) const;
  void start_one(const std::shared_ptr<Lane>& lane, const Handler& handler, const Job& job);
  void close_journal_if_done();
  void report(HandlerReport out, const Part& part, std::string output = {});
  void skip(const std::string& what, const char* why, const Part& part);
  void skip_requests(const char* (*why)(const Query& call));
  void add_followers(const Job& first);
  void release(Lane& lane);
  std::size_t drop(Lane& lane, const char* why);
  void give_up_spent_runs(Lane& lane);
  void forget(const Lane& lane, std::optional<std::uint64_t> number) const {
    if (number) journal->mark(*number, lane.id, kRunDone);
  }
  void forget_key_if_handled(const Lane::Topic& topic) const;
  void match_keys() const;
  bool configure(std::vector<Handler> handlers);
  void enqueue_topic(const std::vector<Lane*>& takers, const Occasion& occasion);
  void enqueue(std::vector<Lane*>& takers, const Occasion& occasion, const std::shared_ptr<Query>& query);
  bool offer(const Occasion& occasion, std::shared_ptr<ServedCall> served);
  std::shared_ptr<Lane::Arrival> next_arrival(const std::vector<Lane*>& takers);
  void wait_for_news();
  bool look_after(Running& run);  // true: it has ended
  void notify() const noexcept { static_cast<void>(!::eventfd_write(wake.get(), 1)); }
  bool is_idle() const {
    return members.empty() && stored_running == 0 && std::ranges::none_of(lanes, &Lane::has_work);
  }

  const Tell tell;
  const Descriptor wake;
  mutable std::mutex mutex;  // guards what follows; held for short steps alone, never while a program is started
  std::condition_variable idle;
  Lanes lanes;
  std::shared_ptr<EventJournal> journal;  // may be null
  PayloadBudget budget;
  MemberQueue members;
  bool is_member_running = false;
  std::uint64_t last_lane_id = 0, last_serial = 0;
  std::size_t stored_running = 0;  // programs whose end the journal has to record
  bool is_delaying = false;        // the journal's delay has been reported
  bool expects_stop = false;
  bool is_suspended = false;
  HandlerCounters counters;
  std::thread thread;
  bool stopping = false;

  std::vector<Running> running;  // the thread's own
};

void HandlerRunner::Shared::start_thread() {
  if (thread.joinable() || stopping) return;
  auto started = quorumor::start_thread([this] { loop(); });
  if (started) {
    thread = std::move(started).value();
    return;
  }
  ++counters.failures;
  tell({.end = HandlerReport::End::failed,
        .text = "runs wait until the next event: " + started.error().message,
        .log_key = "thread"});
}

void HandlerRunner::Shared::loop() {
  for (;;) {
    {
      const std::lock_guard lock{mutex};
      if (stopping) break;
    }
    start_what_waits();
    wait_for_news();
    std::erase_if(running, [this](Running& run) { return look_after(run); });
    close_journal_if_done();
  }
  for (const Running& run : running) {
    run.process->stop();
    const std::lock_guard lock{mutex};
    report({.end = HandlerReport::End::failed,
            .text = run.what + ": killed, because the agent ends" + run.if_interrupted,
            .facts = run.facts},
           run.part);
  }
  running.clear();  // which waits for them
}

// The next agent waits for the journal, so it does not stay open for the programs of other events.
void HandlerRunner::Shared::close_journal_if_done() {
  std::unique_lock lock{mutex};
  if (!journal || !is_suspended || stored_running > 0) return;
  lock.unlock();
  const Fallible<void> closed = journal->close();
  if (!closed) tell({HandlerReport::End::failed, "queue: finished runs may be repeated: " + closed.error().message});
}

// Reports the end of one run, with the answer if that is now known. Requires: `mutex` is held.
void HandlerRunner::Shared::report(HandlerReport out, const Part& part, std::string output) {
  Query* const query = part.query.get();
  if (query == nullptr) return tell(std::move(out));
  auto answer =
      part.is_follower ? std::nullopt : query->answer.on_end(out.end == HandlerReport::End::done, std::move(output));
  out.keeps_slot = query->served && --query->runs_left > 0;
  if (answer || (query->served && !out.keeps_slot)) out.query = query->event;
  if (answer) {
    out.not_run = query->not_run;
    if (query->served && !query->served->count_answer(answer->text.size())) {
      out.not_run = CallEnding::may_have_run;
    } else {
      out.answer = std::move(*answer);
    }
  }
  tell(std::move(out));
}

// The lane's program has ended, or did not start. Requires: `mutex` is held.
void HandlerRunner::Shared::release(Lane& lane) {
  lane.is_running = false;
  if (lane.running_number) --stored_running;
  forget(lane, std::exchange(lane.running_number, std::nullopt));
  if (const auto topic = std::exchange(lane.running_topic, std::nullopt)) forget_key_if_handled(*topic);
  if (lane.ran_member_last) is_member_running = false;
  notify();
  idle.notify_all();
}

// Events that no program will be run for: one report names them, and whoever has sent a query gets an answer.
// Returns their number. Requires: `mutex` is held, and the lane is not in `lanes`.
std::size_t HandlerRunner::Shared::drop(Lane& lane, const char* why) {
  std::deque<Job> lost;
  lane.topic_runs.clear();
  for (const Lane::Waiting& run : lane.extract_if([](Lane::Waiting& /*any*/) { return true; })) {
    forget(lane, run.number);
    lost.push_back(run.to_job());
  }
  if (lane.member_run) lost.push_back({*std::exchange(lane.member_run, std::nullopt)});
  for (const MemberQueue::Batch& batch : members.batches()) {
    const auto takes_it = [&batch](const auto& other) { return MemberQueue::is_for(other->handler, batch, other->id); };
    auto run = MemberQueue::run_for(lane.handler, batch, lane.id);
    if (run && std::none_of(lanes.begin(), lanes.end(), takes_it)) lost.push_back({std::move(*run)});
  }
  if (lost.empty()) return 0;
  RunCounts counts;
  for (const Job& job : lost) {
    ++counts[job.occasion.description()];
    if (job.query)
      report({HandlerReport::End::failed, what_of(lane.handler, job.occasion) + ": not run, because " + why},
             {job.query, job.is_follower});
  }
  counters.events_dropped += lost.size();
  tell({HandlerReport::End::failed, name_of(lane.handler) + ": " + std::to_string(lost.size()) +
                                        " waiting runs are dropped, because " + why + ": " +
                                        counted_runs_text(counts)});
  return lost.size();
}

// Requires: `mutex` is held.
void HandlerRunner::Shared::give_up_spent_runs(Lane& lane) {
  const auto is_spent = [&lane](Lane::Waiting& run) { return run.attempts >= lane.handler.attempts_max(); };
  for (const Lane::Waiting& run : lane.extract_if(is_spent)) {
    const std::string why = lane.handler.repeats ? std::to_string(run.attempts) + " attempts were interrupted"
                                                 : "it was interrupted, and the handler has `repeat = false`";
    tell({.end = HandlerReport::End::failed,
          .text = what_of(lane.handler, run.to_job().occasion) + ": given up, because " + why,
          .log_key = "runs that handler " + std::to_string(lane.id) + " has given up",
          .facts = run.event.is_delivery() ? use_facts(run.event.delivery(), Hashing::any_size) : ""});
    ++counters.events_dropped;
    forget(lane, run.number);
  }
}

// The journal keeps a deleted key until the last handler has finished its deletion. Requires: `mutex` is held.
void HandlerRunner::Shared::forget_key_if_handled(const Lane::Topic& topic) const {
  const PendingKeyId key{std::get<NodeId>(topic), std::get<std::string>(topic)};
  if (!journal || std::get<Event::Kind>(topic) != kStateNotice || !journal->is_key_deleted(key)) return;
  const auto has_run = [&topic](const auto& lane) {
    return lane->topic_runs.contains(topic) || lane->running_topic == topic;
  };
  if (std::ranges::none_of(lanes, has_run)) journal->forget_key(key);
}

// Each handler that wants a stored key may have seen it. Other keys are forgotten. Requires: `mutex` is held.
void HandlerRunner::Shared::match_keys() const {
  for (const PendingKeyId& key : journal->keys()) {
    const Report deletion = key_deletion(key);
    bool is_wanted = false;
    for (const auto& lane : lanes) {
      if (!lane->handler.wants(deletion)) continue;
      lane->topics_seen.insert(topic_of(deletion));
      is_wanted = true;
    }
    if (!is_wanted) journal->forget_key(key);
  }
}

// The lane that runs the next member event, if one may start. Requires: `mutex` is held.
Lane* HandlerRunner::Shared::member_turn() {
  while (!is_member_running) {
    for (const auto& lane : lanes) {
      if (lane->member_run) return lane->is_free_for_members() ? lane.get() : nullptr;
    }
    if (members.empty()) break;
    // The batch stays in the queue, where it can grow, until its first handler is free.
    const auto first = std::find_if(lanes.begin(), lanes.end(), [this](const auto& lane) {
      return MemberQueue::is_for(lane->handler, members.batches().front(), lane->id);
    });
    if (first != lanes.end() && !(*first)->is_free_for_members()) break;
    const MemberQueue::Batch batch = members.take();
    for (const auto& lane : lanes) lane->member_run = MemberQueue::run_for(lane->handler, batch, lane->id);
  }
  return nullptr;
}

// Takes the lane's next run, and returns it once the journal has written what a restart needs to know of it.
// Requires: `mutex` is held.
std::optional<Lane::Waiting> HandlerRunner::Shared::next_run(Lane& lane) {
  using Storage = EventJournal::Storage;
  const auto is_delayed = [this](std::uint64_t number) { return journal->storage_of(number) == Storage::delayed; };
  if (lane.starting && lane.starting->number && is_delayed(*lane.starting->number)) put_back(lane);
  if (!lane.starting) {
    lane.starting = lane.take(is_delayed);
    if (!lane.starting) return std::nullopt;
    const Lane::Waiting& run = *lane.starting;
    if (run.number) journal->mark(*run.number, lane.id, static_cast<std::uint8_t>(run.attempts + 1));
  }
  const Lane::Waiting& run = *lane.starting;
  if (run.number && journal->storage_of(*run.number) != Storage::written) return std::nullopt;
  if (run.key_ticket != 0 && !journal->has_tried(run.key_ticket)) return std::nullopt;
  return std::exchange(lane.starting, std::nullopt);
}

// Undoes the first step of `next_run`. Requires: `mutex` is held.
void HandlerRunner::Shared::put_back(Lane& lane) const {
  std::optional<Lane::Waiting> run = std::exchange(lane.starting, std::nullopt);
  if (!run) return;
  if (run->number) journal->mark(*run->number, lane.id, run->attempts);
  lane.put_back(std::move(*run));
}

void HandlerRunner::Shared::start_what_waits() {
  struct Due {
    std::shared_ptr<Lane> lane;
    Handler handler;  // as it is now: `replace` may change the lane's
    Job job;
  };
  std::vector<Due> due;
  {
    const std::lock_guard lock{mutex};
    const Lane* const turn = member_turn();
    for (const auto& lane : lanes) {
      const bool has_turn = lane.get() == turn;
      if (lane->is_running) continue;
      const bool was_free = lane->is_free_for_members();
      const std::optional<Lane::Waiting> next = has_turn ? std::nullopt : next_run(*lane);
      if (!was_free && !next && lane->is_free_for_members()) notify();  // its runs are delayed
      if (!has_turn && !next) continue;
      lane->is_running = true;
      lane->ran_member_last = has_turn;
      if (has_turn) {
        is_member_running = true;
        due.push_back({lane, lane->handler, {*std::exchange(lane->member_run, std::nullopt)}});
      } else {
        due.push_back({lane, lane->handler, next->to_job()});
        lane->running_number = next->number;
        if (next->number) ++stored_running;
      }
    }
    if (journal) {
      journal->write_soon();  // one write for new events, ended runs and the next attempts
      const std::string reason = journal->delay_reason();
      if (!std::exchange(is_delaying, !reason.empty()) && is_delaying) {
        tell({.end = HandlerReport::End::failed,
              .text = "queue: events and messages wait, because " + reason,
              .log_key = "queue"});
      }
    }
    idle.notify_all();  // the last batches may have been for a handler that is gone
  }
  for (const Due& one : due) start_one(one.lane, one.handler, one.job);
}

// A withdrawn request is no failure of the handler, so it has its own limit in the log. Requires: `mutex` is held.
void HandlerRunner::Shared::skip(const std::string& what, const char* why, const Part& part) {
  ++counters.events_dropped;
  report({.end = HandlerReport::End::failed, .text = what + ": not run, because " + why, .log_key = "skipped requests"},
         part);
}

// Skips the waiting queries and calls for which `why` gives a reason. Followers stay. Requires: `mutex` is held.
void HandlerRunner::Shared::skip_requests(const char* (*why)(const Query& call)) {
  const auto is_skipped = [why](const Lane::Waiting& one) {
    return one.query && !one.is_follower && why(*one.query) != nullptr;
  };
  for (const auto& lane : lanes) {
    for (const auto& entry : lane->queue.extract_requests_if(is_skipped)) {
      const Job job = entry.item.to_job();
      skip(what_of(lane->handler, job.occasion), why(*job.query), {job.query});
    }
  }
}

// Requires: `mutex` is held.
void HandlerRunner::Shared::add_followers(const Job& first) {
  const Occasion& call = first.occasion;
  for (const auto& lane : lanes) {
    const int specificity = lane->handler.specificity(call.event);
    if (specificity == 0 || specificity >= first.query->specificity) continue;
    if (std::ranges::count(first.arrival->lanes, lane->id) > 0) continue;
    lane->add({.event = call.event,
               .own_environment = call.own_environment,
               .query = first.query,
               .is_follower = true,
               .arrival = next_arrival({})});
    ++first.query->runs_left;
    notify();
  }
}

void HandlerRunner::Shared::start_one(const std::shared_ptr<Lane>& lane, const Handler& handler, const Job& job) {
  std::string what = what_of(handler, job.occasion);
  const Part part{job.query, job.is_follower};
  if (job.query && !job.is_follower) {
    const std::lock_guard lock{mutex};
    if (const char* const why = why_withdrawn(*job.query)) {
      skip(what, why, part);
      return release(*lane);
    }
    if (job.query->served && std::exchange(job.query->not_run, std::nullopt)) add_followers(job);
  }
  std::vector<std::string> environment = job.occasion.environment;
  environment.push_back("QUORUMOR_ATTEMPT=" + std::to_string(job.attempt));
  if (job.attempt > 1) what += " (attempt " + std::to_string(job.attempt) + ")";
  if (const auto& own = job.occasion.own_environment) environment.insert(environment.end(), own->begin(), own->end());
  const Launch launch{.command = handler.command,
                      .environment = std::move(environment),
                      .deadlines = time_limit(handler.timeout),
                      .keeps_background_jobs = true,
                      .is_answer = job.query != nullptr,
                      .splits_errors = job.query != nullptr && job.query->served != nullptr};
  auto process = ChildProcess::start(launch, input_for(handler, job.occasion));
  const Report& event = job.occasion.event;
  std::string source = event.is_delivery() ? source_of(event.delivery()) : "";
  std::string facts = event.is_delivery() ? use_facts(event.delivery(), Hashing::any_size) : "";
  const std::lock_guard lock{mutex};
  if (!process) {
    ++counters.failures;
    const auto end = HandlerReport::End::failed;
    report({.end = end,
            .text = what + ": " + process.error().message,
            .log_key = log_key_of(*lane, end),
            .source = std::move(source),
            .facts = std::move(facts)},
           part);
    return release(*lane);
  }
  ++counters.runs;
  // Only the next start reports and counts a run as given up, after a stop as after a crash.
  const char* const fate =
      job.attempt < handler.attempts_max() ? "; it runs again after the next start" : "; it has no attempt left";
  running.push_back({lane, handler.timeout, std::move(what), std::move(process).value(), SteadyClock::now(), part,
                     event.large(), std::move(source), std::move(facts), lane->running_number ? fate : ""});
}

void HandlerRunner::Shared::wait_for_news() {
  std::vector<pollfd> watched{{wake.get(), POLLIN, 0}};
  for (const Running& run : running) std::ranges::copy(run.process->sources(), std::back_inserter(watched));
  ::poll(watched.data(), watched.size(), is_delaying ? static_cast<int>(EventJournal::kRetryPause.count()) : -1);
  eventfd_t ignored = 0;
  static_cast<void>(!::eventfd_read(wake.get(), &ignored));
}

bool HandlerRunner::Shared::look_after(Running& run) {
  ChildProcess& process = *run.process;
  if (!process.update().has_ended) return false;
  const bool has_timed_out = process.state().has_expired;
  const bool is_well = !has_timed_out && process.exit_code() == 0;
  std::string text = run.what + ": " + how_it_ended(process, run.timeout, SteadyClock::now() - run.began);
  std::string answer = process.output().take_head();
  if (!is_well) answer += process.errors().take_head().substr(0, limits::kLargePayload + 1 - answer.size());
  std::string output = !run.part.query ? process.output().tail() : is_well ? process.errors().tail() : "";
  if (const auto detached = process.detach_output(); !detached) {
    text += "; its background job cannot write output: " + detached.error().message;
  }
  using End = HandlerReport::End;
  const End end = is_well ? End::done : has_timed_out ? End::timed_out : End::failed;
  const std::lock_guard lock{mutex};
  // A shell exits with 128 plus the signal that has ended its command.
  if (expects_stop && !has_timed_out && process.exit_code() > 128) {
    if (std::exchange(run.lane->running_number, std::nullopt)) --stored_running;
    run.lane->running_topic.reset();
    run.lane->is_held = !is_suspended;  // no later event may pass it
    text += run.if_interrupted;
  }
  report({.end = end,
          .text = std::move(text),
          .log_key = log_key_of(*run.lane, end),
          .source = run.source,
          .facts = run.facts,
          .output = std::move(output)},
         run.part, std::move(answer));
  counters.failures += is_well ? 0 : 1;
  counters.timeouts += has_timed_out ? 1 : 0;
  release(*run.lane);
  return true;
}

// Returns true if it has dropped a run. Requires: `mutex` is held.
bool HandlerRunner::Shared::configure(std::vector<Handler> handlers) {
  for (const auto& lane : lanes) put_back(*lane);
  const Inheritance inheritance = inherit_lanes(lanes, std::move(handlers), last_lane_id);
  std::size_t dropped = 0;
  for (const auto& lane : inheritance.dropped) dropped += drop(*lane, "the handler is no longer configured for them");
  for (const Inheritance::Mark& move : inheritance.moves) journal->mark(move.number, move.handler, move.attempts);
  Event join;
  join.kind = Event::Kind::member_alive;
  for (const auto& lane : lanes) {
    give_up_spent_runs(*lane);
    if (!lane->is_new_to(join, Vocabulary::serf)) continue;
    members.skip_joins_for(lane->id);
    if (lane->member_run && MemberQueue::is_join_or_update(*lane->member_run)) lane->member_run.reset();
  }
  if (journal) {
    journal->set_handlers(handlers_to_store(lanes));
    match_keys();
    journal->write_soon();
  }
  notify();  // the turn may have passed to another handler
  return dropped > 0;
}

std::shared_ptr<Lane::Arrival> HandlerRunner::Shared::next_arrival(const std::vector<Lane*>& takers) {
  auto out = std::make_shared<Lane::Arrival>(Lane::Arrival{++last_serial});
  for (const Lane* const lane : takers) out->lanes.push_back(lane->id);
  return out;
}

// These runs need no room (lane.h), and the core holds their values anyway. Requires: `mutex` is held.
void HandlerRunner::Shared::enqueue_topic(const std::vector<Lane*>& takers, const Occasion& occasion) {
  const Report& event = occasion.event;
  Lane::Waiting run{.event = event, .own_environment = occasion.own_environment, .arrival = next_arrival(takers)};
  if (journal && event->kind == kStateNotice && !takers.empty()) {
    if (event.large()) {
      run.key_ticket = journal->set_key({event->id, event.topic()}, {event->name, occasion.mark});
    } else {
      journal->delete_key({event->id, event.topic()});
    }
  }
  for (Lane* const lane : takers) lane->add(run);
  if (!event.large()) forget_key_if_handled(topic_of(event));
}

// Removes from `takers` the lanes that have no room. Requires: `mutex` is held.
void HandlerRunner::Shared::enqueue(std::vector<Lane*>& takers, const Occasion& occasion,
                                    const std::shared_ptr<Query>& query) {
  Report event = occasion.event;
  const Backlog backlog = backlog_of(event->kind);
  if (backlog == Backlog::newest_by_topic) return enqueue_topic(takers, occasion);
  const auto is_full = [&event](const Lane* lane) { return is_full_for(*lane, event); };
  if (query && std::ranges::any_of(takers, is_full)) skip_requests(why_withdrawn);
  std::erase_if(takers, is_full);
  if (takers.empty()) return;
  if (query && !budget.has_room(event->id, event.large())) {
    tell({HandlerReport::End::failed, "queue: " + occasion.name() + ":" + event.topic() + " of " + event->name +
                                          " is dropped, because that member's waiting payloads would exceed its share "
                                          "of " +
                                          std::to_string(PayloadBudget::kBytesMost >> 20) +
                                          " MiB; make the handlers faster, or send less"});
    return takers.clear();
  }
  if (query) event.delivery().large = budget.charge(event->id, event.large());
  Lane::Waiting run{event, occasion.own_environment, query, std::nullopt, /*is_follower=*/false, next_arrival(takers)};
  if (journal && backlog == Backlog::stored) run.number = journal->add(run.arrival->lanes, event);
  for (Lane* const lane : takers) lane->add(run);
}

// Requires: `mutex` is held.
bool HandlerRunner::Shared::offer(const Occasion& occasion, std::shared_ptr<ServedCall> served) {
  std::vector<Lane*> takers;
  for (const auto& lane : lanes) {
    if (is_in_audience(*lane, occasion)) takers.push_back(lane.get());
  }
  if (!occasion.event.is_delivery() && backlog_of(occasion.event->kind) == Backlog::stored) {
    // A waiting notice about the same member stands for this one too, which bounds these runs.
    std::erase_if(takers, [&](const Lane* lane) { return lane->has_waiting(EventJournal::source_of(occasion.event)); });
  }
  const int specificity = served ? keep_most_specific(takers, occasion.event) : 0;
  const std::size_t wanted = takers.size();
  if (!occasion.is_about_member) {
    std::shared_ptr<Lane::Query> query;
    if (is_request(occasion.event->kind)) {
      const Delivery& asked = occasion.event.delivery();
      query = std::make_shared<Lane::Query>(
          Lane::Query{asked, QueryAnswer(wanted, asked.kind == kCallNotice),
                      SteadyClock::now() + std::min<Duration>(asked.ttl, occasion.time_left), CallEnding::not_sent,
                      std::move(served), specificity, wanted});
    }
    enqueue(takers, occasion, query);
    for (std::size_t i = takers.size(); query && i < wanted; ++i) query->answer.on_end(false, {});  // these had no room
  } else if (wanted > 0) {
    Occasion line = occasion;
    for (const auto& lane : lanes) {
      if (line.audience != Audience::all && !is_in_audience(*lane, line)) line.not_for.push_back(lane->id);
    }
    if (!members.add(line)) takers.clear();
  }
  counters.events_dropped += wanted - takers.size();
  if (takers.empty()) return false;
  start_thread();
  notify();
  return true;
}

HandlerRunner::HandlerRunner(Tell tell) : shared_(std::make_unique<Shared>(std::move(tell))) {}

HandlerRunner::~HandlerRunner() { finish(Duration{}); }

void HandlerRunner::replace(std::vector<Handler> handlers) {
  const std::lock_guard lock{shared_->mutex};
  shared_->configure(std::move(handlers));
}

// State and checks need nothing here: the core reports their deletion, which replaces the waiting run.
void HandlerRunner::drop_refused(FunctionRef<bool(Delivery&)> admits) {
  const std::lock_guard lock{shared_->mutex};
  for (const auto& lane : shared_->lanes) {
    Lane refused;
    refused.id = lane->id;
    refused.handler = lane->handler;
    const auto is_refused = [&admits](Lane::Waiting& waiting) {
      if (!waiting.event.is_delivery()) return false;
      Delivery& event = waiting.event.delivery();
      return signatures_of(event) != nullptr && !admits(event);
    };
    shared_->put_back(*lane);
    for (Lane::Waiting& waiting : lane->extract_if(is_refused)) {
      if (waiting.number) shared_->journal->refuse(*waiting.number);
      if (waiting.query && waiting.query->not_run) waiting.query->not_run = CallEnding::refused;
      refused.queue.push_ordered(std::move(waiting));
    }
    if (!refused.queue.empty())
      shared_->drop(refused,
                    "an [[allow]] rule refuses them, or their sender is not trusted, or its credential has ended");
  }
  shared_->notify();
}

bool HandlerRunner::resume(std::shared_ptr<EventJournal> journal, PendingFile stored, const SharedEnvironment& own) {
  const std::lock_guard lock{shared_->mutex};
  std::vector<Handler> handlers;
  for (const auto& lane : shared_->lanes) handlers.push_back(lane->handler);
  shared_->journal = std::move(journal);
  shared_->journal->watch([shared = shared_.get()] { shared->notify(); });
  shared_->last_lane_id = 0;
  shared_->lanes = stored_lanes(std::move(stored), own, shared_->last_lane_id, shared_->last_serial);
  const bool has_dropped = shared_->configure(std::move(handlers));
  if (!shared_->is_idle()) shared_->start_thread();
  return has_dropped;
}

void HandlerRunner::release_stored() {
  const std::lock_guard lock{shared_->mutex};
  if (shared_->expects_stop) return;  // a lane may now be held behind an interrupted run
  for (const auto& lane : shared_->lanes) lane->is_held = false;
  shared_->notify();
}

void HandlerRunner::expect_stop() {
  const std::lock_guard lock{shared_->mutex};
  shared_->expects_stop = true;
}

Fallible<std::size_t> HandlerRunner::suspend() {
  std::unique_lock lock{shared_->mutex};
  if (std::exchange(shared_->is_suspended, true)) return 0;
  shared_->expects_stop = true;
  shared_->skip_requests(
      [](const Lane::Query& call) { return call.served && call.not_run ? "the agent ends" : nullptr; });
  std::vector<std::uint64_t> kept;
  for (const auto& lane : shared_->lanes) {
    shared_->put_back(*lane);
    lane->is_held = false;
    for (const auto& run : lane->extract_if([](Lane::Waiting& one) { return one.number.has_value(); }))
      kept.push_back(*run.number);
  }
  const std::shared_ptr<EventJournal> journal = shared_->journal;
  shared_->notify();  // member events may have the next turn now
  lock.unlock();
  if (!journal) return 0;
  const Fallible<void> written = journal->flush();
  shared_->close_journal_if_done();
  if (!written) return fail("finished runs may be repeated: " + written.error().message);
  const auto is_stored = [&journal](std::uint64_t number) {
    return journal->storage_of(number) == EventJournal::Storage::written;
  };
  return static_cast<std::size_t>(std::ranges::count_if(kept, is_stored));
}

bool HandlerRunner::is_wanted(const Report& event) const {
  const std::lock_guard lock{shared_->mutex};
  return std::any_of(shared_->lanes.begin(), shared_->lanes.end(),
                     [&event](const auto& lane) { return lane->handler.wants(event); });
}

bool HandlerRunner::is_new(const Report& event) const {
  const std::lock_guard lock{shared_->mutex};
  return std::ranges::any_of(shared_->lanes,
                             [&event](const auto& lane) { return lane->is_new_to(event, Vocabulary::both); });
}

bool HandlerRunner::is_backed_up() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->members.is_backed_up();
}

bool HandlerRunner::offer(const Occasion& occasion, std::shared_ptr<ServedCall> served) {
  const std::lock_guard lock{shared_->mutex};
  return shared_->offer(occasion, std::move(served));
}

void HandlerRunner::offer_together(const std::vector<Occasion>& occasions) {
  const std::lock_guard lock{shared_->mutex};
  for (const Occasion& occasion : occasions) shared_->offer(occasion, nullptr);
}

void HandlerRunner::on_calls_changed(WatchCalls::Change change) {
  const std::lock_guard lock{shared_->mutex};
  shared_->notify();
  if (change == WatchCalls::Change::withdrawn) shared_->skip_requests(why_withdrawn);
}

HandlerCounters HandlerRunner::counters() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->counters;
}

void HandlerRunner::finish(Duration patience) {
  std::unique_lock lock{shared_->mutex};
  if (shared_->thread.joinable()) shared_->idle.wait_for(lock, patience, [this] { return shared_->is_idle(); });
  shared_->stopping = true;
  std::thread thread = std::move(shared_->thread);
  lock.unlock();
  shared_->notify();
  static_cast<void>(suspend());  // a caller that wants the result has called it before
  if (thread.joinable()) thread.join();
  lock.lock();
  shared_->stored_running = 0;  // the killed runs stay in the journal
  lock.unlock();
  shared_->close_journal_if_done();
  lock.lock();
  for (const auto& lane : std::exchange(shared_->lanes, {})) {
    shared_->put_back(*lane);
    shared_->drop(*lane, "the agent ends");
  }
  shared_->members = {};
}

bool HandlerRunner::is_idle() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->is_idle();
}

}  // namespace quorumor
