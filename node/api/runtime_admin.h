// The admin API of a running node: opens NODEDIR/agent.sock and answers commands from the node's Runtime. An agent and
// a program that embeds a node (include/quorumor/node.h) both use it, so every command works on both.
//
// It also keeps history for commands: the latest events, and the last result of each address to join through.
#pragma once

#include "node/api/access_report.h"
#include "node/api/admin_server.h"
#include "node/api/event_log.h"
#include "node/api/json/answers.h"
#include "node/api/metrics.h"
#include "node/api/seed_news.h"
#include "node/io/clock.h"
#include "node/io/runtime/runtime.h"
#include "services/operations/interface.h"

namespace quorumor {

class RuntimeAdmin {
 public:
  // Callbacks into the surrounding program. Both are called on the loop's thread, never from inside the runtime.
  struct Program {
    std::function<void()> leave;                  // an operator has requested a leave: leave the cluster, then end
    std::function<void()> renewed;                // a newer credential is in force
    std::function<HandlerCounters()> handlers{};  // empty: the program has none
    const LogRing* log = nullptr;                 // outlives this object; nullptr: the program has none
    std::function<bool()> is_leaving{};           // empty: the program does not tell
    std::string pool{};                           // labels every metric; empty: the program has no pools
    // Replaces the sentence about an event, in the log and in the status of seeds, unless it returns an empty text.
    std::function<std::string(const Event&)> reword{};
    std::function<std::vector<api::OwnCheck>()> health_checks{};  // empty: the program has none
    std::function<std::vector<HandlerTrigger>()> triggers{};      // of its handlers; likewise
  };

  // Requires: the runtime outlives this object and has reported no event yet (the loop does not run). `directory`
  // appears in the commands that messages suggest; `join` is the list that the runtime was started with. On error: one
  // line, nothing left behind.
  static Fallible<std::unique_ptr<RuntimeAdmin>> start(boost::asio::io_context& loop, Runtime& runtime,
                                                       const std::string& directory, std::vector<std::string> join,
                                                       Program program);
  // The same on a socket that is open already, so that no command is lost when a waiting agent is admitted.
  static std::unique_ptr<RuntimeAdmin> take_over(std::unique_ptr<AdminServer> server, Runtime& runtime,
                                                 const std::string& directory, std::vector<std::string> join,
                                                 Program program);

  // Returns the event as a sentence for people, with level `debug` if an address to join through has failed again in
  // the same way. Requires: called with each event of the runtime.
  Sentence on_event(const Report& event, WallTime at);
  void on_lines() { server_->announce(); }  // a ring that a client may follow has grown, such as the log
  // Joins through these addresses too.
  void join(std::vector<std::string> endpoints);
  const std::vector<std::string>& seeds() const noexcept { return join_; }  // at most kSeedsMax

  AdminAnswer answer(const AdminRequest& request);
  // The same for an operation (request_of) from this process. `later` is as in AdminRequest.
  AdminAnswer call(const HttpRequest& request, std::function<void(const AdminAnswer&)> later = {}) {
    return answer({request.info.method, request.target, as_text(bytes_of(request.body)), std::move(later)});
  }
  // For the handlers of routes.
  Runtime& runtime() noexcept { return runtime_; }
  const Program& program() const noexcept { return program_; }
  const EventRing& events() const noexcept { return events_; }
  void watch(const std::shared_ptr<LineQueue>& lines, RouteContext::Watcher watcher);  // as RouteContext::watch
  StatusView view() const;
  std::vector<Gauge> gauges() const;  // of services
  Fallible<void> check_services_ready() const;

  // Shutdown, in this order: stop_accepting; close the runtime, which releases the directory; finish, which closes open
  // connections within a second and calls `done` on the loop. So when a command's stream ends, it may start the next
  // node in the directory at once.
  void stop_accepting() { server_->stop_accepting(); }
  void finish(std::function<void()> done) { server_->finish(std::move(done)); }

 private:
  RuntimeAdmin(Runtime& runtime, const std::string& directory, std::vector<std::string> join, Program program);

  Runtime& runtime_;
  std::string directory_;
  std::vector<std::string> join_;
  Program program_;
  EventRing events_{LineRing::kCapacity, numbers_from(Clock::wall_now()), EventRing::kBurst};
  struct Watch {
    std::weak_ptr<LineQueue> lines;
    RouteContext::Watcher watcher;
  };
  std::vector<Watch> watches_;  // at most one for each connection, and those that have ended since the last `watch`
  SeedNews seed_news_;
  std::unique_ptr<AdminServer> server_;
};

}  // namespace quorumor
