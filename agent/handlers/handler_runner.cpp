#include "agent/handlers/handler_runner.h"

#include "agent/handlers/lane.h"
#include "agent/handlers/payload_budget.h"
#include "agent/process/child_process.h"
#include "agent/rights_text.h"
#include "base/duration_text.h"
#include "node/io/start_thread.h"
#include "services/access/signatory.h"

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
  if (event->kind == kCallNotice) return false;
  const std::size_t events = lane.queue.ordered().size();
  if (event->kind != Delivery::Kind::query) return events - lane.topic_runs.size() >= HandlerRunner::kWaiting;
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

// Null if a handler that answers this call may still start.
const char* why_withdrawn(const Lane::Query& call) {
  if (call.served->is_abandoned() || SteadyClock::now() >= call.deadline) return "the caller no longer waits";
  return call.not_run && call.served->is_withdrawn() ? "the agent leaves" : nullptr;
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
    Payload payload;            // keeps its share of the budget
    std::string source, facts;  // as in HandlerReport
  };

  explicit Shared(Tell to_tell) : tell(std::move(to_tell)), wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

  void start_thread();
  void loop();
  void start_what_waits();
  Lane* member_turn();
  void start_one(const std::shared_ptr<Lane>& lane, const Handler& handler, const Job& job);
  void report(HandlerReport out, const Part& part, std::string output = {});
  void skip(const std::string& what, const char* why, const Part& part);
  void skip_calls(const char* (*why)(const Query& call));
  void add_followers(const Job& first);
  void release(Lane& lane);
  void drop(Lane& lane, const char* why);
  void forget(std::optional<std::uint64_t>& number) const {
    if (number) journal->remove(*std::exchange(number, std::nullopt));
  }
  void configure(std::vector<Handler> handlers);
  void enqueue(std::vector<Lane*>& takers, const Occasion& occasion, const std::shared_ptr<Query>& query);
  void wait_for_news();
  bool look_after(Running& run);  // true: it has ended
  void notify() const noexcept { static_cast<void>(!::eventfd_write(wake.get(), 1)); }
  bool is_idle() const {
    const auto has_work = [](const auto& lane) { return !lane->queue.empty() || lane->member_run || lane->is_running; };
    return members.empty() && std::none_of(lanes.begin(), lanes.end(), has_work);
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
  }
  for (const Running& run : running) {
    run.process->stop();
    const std::lock_guard lock{mutex};
    report({.end = HandlerReport::End::failed,
            .text = run.what + ": killed, because the agent ends",
            .facts = run.facts},
           run.part);
  }
  running.clear();  // which waits for them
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
  forget(lane.running_number);
  if (lane.ran_member_last) is_member_running = false;
  notify();
  idle.notify_all();
}

// Events that no program will be run for: one report names them, and whoever has sent a query gets an answer.
// Requires: `mutex` is held, and the lane is not in `lanes`.
void HandlerRunner::Shared::drop(Lane& lane, const char* why) {
  std::deque<Job> lost;
  forget(lane.running_number);
  lane.topic_runs.clear();
  for (auto& entry : lane.queue.extract_all()) {
    forget(entry.item.number);
    lost.push_back(entry.item.to_job());
  }
  if (lane.member_run) lost.push_back({*std::exchange(lane.member_run, std::nullopt)});
  for (const MemberQueue::Batch& batch : members.batches()) {
    const auto takes_it = [&batch](const auto& other) { return MemberQueue::is_for(other->handler, batch); };
    auto run = MemberQueue::run_for(lane.handler, batch);
    if (run && std::none_of(lanes.begin(), lanes.end(), takes_it)) lost.push_back({std::move(*run)});
  }
  if (lost.empty()) return;
  RunCounts counts;
  for (const auto& [occasion, query, is_follower] : lost) {
    ++counts[occasion.description()];
    if (query)
      report({HandlerReport::End::failed, what_of(lane.handler, occasion) + ": not run, because " + why},
             {query, is_follower});
  }
  counters.events_dropped += lost.size();
  tell({HandlerReport::End::failed, name_of(lane.handler) + ": " + std::to_string(lost.size()) +
                                        " waiting runs are dropped, because " + why + ": " +
                                        counted_runs_text(counts)});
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
      return MemberQueue::is_for(lane->handler, members.batches().front());
    });
    if (first != lanes.end() && !(*first)->is_free_for_members()) break;
    const MemberQueue::Batch batch = members.take();
    for (const auto& lane : lanes) lane->member_run = MemberQueue::run_for(lane->handler, batch);
  }
  return nullptr;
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
      const std::optional<Lane::Waiting> next = has_turn ? std::nullopt : lane->take();
      if (!has_turn && !next) continue;
      lane->is_running = true;
      lane->ran_member_last = has_turn;
      if (has_turn) {
        is_member_running = true;
        due.push_back({lane, lane->handler, {*std::exchange(lane->member_run, std::nullopt)}});
      } else {
        due.push_back({lane, lane->handler, next->to_job()});
        lane->running_number = next->number;
      }
    }
    idle.notify_all();  // the last batches may have been for a handler that is gone
  }
  for (const Due& one : due) start_one(one.lane, one.handler, one.job);
}

// A withdrawn call is no failure of the handler, so it has its own limit in the log. Requires: `mutex` is held.
void HandlerRunner::Shared::skip(const std::string& what, const char* why, const Part& part) {
  ++counters.events_dropped;
  report({.end = HandlerReport::End::failed, .text = what + ": not run, because " + why, .log_key = "skipped calls"},
         part);
}

// Skips the waiting calls for which `why` gives a reason. Followers stay. Requires: `mutex` is held.
void HandlerRunner::Shared::skip_calls(const char* (*why)(const Query& call)) {
  const auto is_skipped = [why](const Lane::Waiting& one) {
    return one.query && one.query->served && !one.is_follower && why(*one.query) != nullptr;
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
    if (std::ranges::count(first.query->answering, lane->id) > 0) continue;
    lane->add(
        {.event = call.event, .own_environment = call.own_environment, .query = first.query, .is_follower = true});
    ++first.query->runs_left;
    notify();
  }
}

void HandlerRunner::Shared::start_one(const std::shared_ptr<Lane>& lane, const Handler& handler, const Job& job) {
  std::string what = what_of(handler, job.occasion);
  const Part part{job.query, job.is_follower};
  if (job.query && job.query->served && !job.is_follower) {
    const std::lock_guard lock{mutex};
    if (const char* const why = why_withdrawn(*job.query)) {
      skip(what, why, part);
      return release(*lane);
    }
    if (std::exchange(job.query->not_run, std::nullopt)) add_followers(job);
  }
  std::vector<std::string> environment = job.occasion.environment;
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
  running.push_back({lane, handler.timeout, std::move(what), std::move(process).value(), SteadyClock::now(), part,
                     event.large(), std::move(source), std::move(facts)});
}

void HandlerRunner::Shared::wait_for_news() {
  std::vector<pollfd> watched{{wake.get(), POLLIN, 0}};
  for (const Running& run : running) std::ranges::copy(run.process->sources(), std::back_inserter(watched));
  ::poll(watched.data(), watched.size(), -1);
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

// Requires: `mutex` is held.
void HandlerRunner::Shared::configure(std::vector<Handler> handlers) {
  const Lanes gone = inherit_lanes(lanes, std::move(handlers));
  if (journal) journal->set_handlers(handlers_to_store(lanes));
  for (const auto& lane : gone) drop(*lane, "the handler is no longer configured for them");
  notify();  // the turn may have passed to another handler
}

// Removes from `takers` the lanes that have no room. Requires: `mutex` is held.
void HandlerRunner::Shared::enqueue(std::vector<Lane*>& takers, const Occasion& occasion,
                                    const std::shared_ptr<Query>& query) {
  Report event = occasion.event;
  if (backlog_of(event->kind) ==
      Backlog::newest_by_topic) {  // needs no room: see lane.h; the core holds the value anyway
    for (Lane* const lane : takers) lane->add({event, occasion.own_environment});
    return;
  }
  std::erase_if(takers, [&event](const Lane* lane) { return is_full_for(*lane, event); });
  if (takers.empty()) return;
  if (!budget.has_room(event->id, event.large())) {
    tell({HandlerReport::End::failed, "queue: " + occasion.name() + ":" + event.topic() + " of " + event->name +
                                          " is dropped, because that member's waiting payloads would exceed its share "
                                          "of " +
                                          std::to_string(PayloadBudget::kBytesMost >> 20) +
                                          " MiB; make the handlers faster, or send less"});
    return takers.clear();
  }
  if (event.is_delivery()) event.delivery().large = budget.charge(event->id, event.large());
  std::optional<std::uint64_t> number;
  if (journal && backlog_of(event->kind) == Backlog::stored) {
    std::vector<std::uint64_t> ids;
    for (const Lane* const lane : takers) ids.push_back(lane->id);
    number = journal->add(ids, event.delivery());
    if (!number) takers.clear();
  }
  for (Lane* const lane : takers) {
    lane->add({event, occasion.own_environment, query, number});
    if (number) ++*number;
  }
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
    refused.handler = lane->handler;
    const auto is_refused = [&admits](Lane::Waiting& waiting) {
      if (!waiting.event.is_delivery()) return false;
      Delivery& event = waiting.event.delivery();
      return signatures_of(event) != nullptr && !admits(event);
    };
    for (auto& entry : lane->queue.extract_if(is_refused)) {
      Lane::Waiting& waiting = entry.item;
      if (waiting.query && waiting.query->not_run) waiting.query->not_run = CallEnding::refused;
      refused.queue.push_ordered(std::move(waiting));
    }
    if (!refused.queue.empty())
      shared_->drop(refused,
                    "an [[allow]] rule refuses them, or their sender is not trusted, or its credential has ended");
  }
  shared_->notify();
}

void HandlerRunner::resume(std::shared_ptr<EventJournal> journal, PendingFile stored, const SharedEnvironment& own) {
  const std::lock_guard lock{shared_->mutex};
  std::vector<Handler> handlers;
  for (const auto& lane : shared_->lanes) handlers.push_back(lane->handler);
  shared_->journal = std::move(journal);
  std::map<Payload, Payload> charged;  // several runs may share a payload
  for (auto& entry : stored.runs) {
    Payload& payload = entry.second.event.large;
    if (!charged.contains(payload)) charged[payload] = shared_->budget.charge(entry.second.event.id, payload);
    payload = charged[payload];
  }
  shared_->lanes = stored_lanes(std::move(stored), own);
  shared_->configure(std::move(handlers));
  if (!shared_->is_idle()) shared_->start_thread();
}

void HandlerRunner::release_stored() {
  const std::lock_guard lock{shared_->mutex};
  for (const auto& lane : shared_->lanes) lane->is_held = false;
  shared_->notify();
}

Fallible<std::size_t> HandlerRunner::suspend() {
  std::unique_lock lock{shared_->mutex};
  shared_->skip_calls([](const Lane::Query& call) { return call.not_run ? "the agent ends" : nullptr; });
  std::size_t kept = 0;
  for (const auto& lane : shared_->lanes) {
    shared_->forget(lane->running_number);
    lane->is_held = false;
    kept += lane->queue.extract_if([](const Lane::Waiting& waiting) { return waiting.number.has_value(); }).size();
  }
  const std::shared_ptr<EventJournal> journal = shared_->journal;
  shared_->notify();  // member events may have the next turn now
  lock.unlock();
  const Fallible<void> closed = journal ? journal->close() : success();
  if (!closed) return fail(std::to_string(kept) + " waiting runs may be lost: " + closed.error().message);
  return kept;
}

bool HandlerRunner::is_wanted(const Report& event) const {
  const std::lock_guard lock{shared_->mutex};
  return std::any_of(shared_->lanes.begin(), shared_->lanes.end(),
                     [&event](const auto& lane) { return lane->handler.wants(event); });
}

bool HandlerRunner::has_room(const Delivery& message, std::size_t count) const {
  const Report report = message;
  const std::lock_guard lock{shared_->mutex};
  std::size_t takers = 0;
  for (const auto& lane : shared_->lanes) {
    if (!lane->handler.wants(report)) continue;
    const std::size_t ahead =
        lane->queue.has_requests_of(message.id) ? lane->queue.size() : lane->queue.ordered().size();
    if (ahead - lane->topic_runs.size() + count > kWaiting) return false;
    ++takers;
  }
  if (takers == 0) return true;
  return shared_->budget.has_room(message.id, message.large, count) &&
         (!shared_->journal || shared_->journal->has_room(takers, message, count));
}

bool HandlerRunner::is_backed_up() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->members.is_backed_up();
}

bool HandlerRunner::offer(const Occasion& occasion, std::shared_ptr<ServedCall> served) {
  const std::lock_guard lock{shared_->mutex};
  std::vector<Lane*> takers;
  for (const auto& lane : shared_->lanes) {
    if (lane->handler.wants(occasion.event, occasion.vocabulary)) takers.push_back(lane.get());
  }
  const int specificity = served ? keep_most_specific(takers, occasion.event) : 0;
  const std::size_t wanted = takers.size();
  if (!occasion.is_about_member) {
    std::shared_ptr<Lane::Query> query;
    if (is_request(occasion.event->kind)) {
      const Delivery& asked = occasion.event.delivery();
      query = std::make_shared<Lane::Query>(Lane::Query{asked, QueryAnswer(wanted, asked.kind == kCallNotice),
                                                        SteadyClock::now() + asked.ttl, CallEnding::not_sent,
                                                        std::move(served), specificity, wanted});
      for (const Lane* const lane : takers) query->answering.push_back(lane->id);
    }
    shared_->enqueue(takers, occasion, query);
    for (std::size_t i = takers.size(); query && i < wanted; ++i) query->answer.on_end(false, {});  // these had no room
  } else if (wanted > 0 && !shared_->members.add(occasion)) {
    takers.clear();
  }
  shared_->counters.events_dropped += wanted - takers.size();
  if (takers.empty()) return false;
  shared_->start_thread();
  shared_->notify();
  return true;
}

void HandlerRunner::on_calls_changed(WatchCalls::Change change) {
  const std::lock_guard lock{shared_->mutex};
  shared_->notify();
  if (change == WatchCalls::Change::withdrawn) shared_->skip_calls(why_withdrawn);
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
  for (const auto& lane : std::exchange(shared_->lanes, {})) shared_->drop(*lane, "the agent ends");
  shared_->members = {};
}

bool HandlerRunner::is_idle() const {
  const std::lock_guard lock{shared_->mutex};
  return shared_->is_idle();
}

}  // namespace quorumor
