// The admin API of a running node: opens NODEDIR/agent.sock and answers commands from the node's Runtime. An agent and
// a program that embeds a node (include/quorumor/node.h) both use it, so every command works on both.
//
// It also keeps history for commands: the latest events, and the last result of each address to join through.
#pragma once

#include "node/api/admin_server.h"
#include "node/api/feature_check.h"
#include "node/api/json/answers.h"
#include "node/api/json/requests.h"
#include "node/api/seed_news.h"
#include "node/io/clock.h"
#include "node/io/runtime/runtime.h"

namespace quorumor {

class RuntimeAdmin final : private AdminHandler {
 public:
  // Callbacks into the surrounding program. Both are called on the loop's thread, never from inside the runtime.
  struct Program {
    std::function<void()> leave;                  // an operator has requested a leave: leave the cluster, then end
    std::function<void()> renewed;                // a newer credential is in force
    std::function<HandlerCounters()> handlers{};  // empty: the program has none
    const LogRing* log = nullptr;                 // outlives this object; nullptr: the program has none
  };

  // Requires: the runtime outlives this object and has reported no event yet (the loop does not run). `directory`
  // appears in the commands that messages suggest; `join` is the list that the runtime was started with. On error: one
  // line, nothing left behind.
  static Fallible<std::unique_ptr<RuntimeAdmin>> start(boost::asio::io_context& loop, Runtime& runtime,
                                                       const std::string& directory, std::vector<std::string> join,
                                                       Program program);

  // Returns the event as a sentence for people, with level `debug` if an address to join through has failed again in
  // the same way. Requires: called with each event of the runtime.
  Sentence on_event(const Event& event, WallTime at);
  void on_log() { server_->announce(); }  // the log has grown
  // Joins through these addresses too.
  void join(std::vector<std::string> endpoints) override;
  const std::vector<std::string>& seeds() const noexcept { return join_; }  // at most kSeedsMax

  // Shutdown, in this order: stop_accepting; close the runtime, which releases the directory; finish, which closes open
  // connections within a second and calls `done` on the loop. So when a command's stream ends, it may start the next
  // node in the directory at once.
  void stop_accepting() { server_->stop_accepting(); }
  void finish(std::function<void()> done) { server_->finish(std::move(done)); }

 private:
  RuntimeAdmin(Runtime& runtime, const std::string& directory, std::vector<std::string> join, Program program);

  std::string members() override;
  std::string status() override { return status_json(view()); }
  std::string metrics() override;
  const LogRing* log() override { return program_.log; }
  std::string peers() override;
  std::string syncs() override { return syncs_json(runtime_.core().syncs(), runtime_.now()); }
  Fallible<std::string> sync(std::string_view member) override;
  Fallible<std::string> why(std::string_view member) override;
  Fallible<std::string> audit(std::string_view member) override;
  void leave() override { program_.leave(); }
  Fallible<void> broadcast(const EventOrder& order) override;
  Fallible<std::shared_ptr<const LineRing>> ask(Question question) override;
  std::string keys() override;
  Fallible<Epoch> rotate(const RotateOptions& options) override;
  Fallible<void> retire(Epoch through) override;
  Fallible<void> adopt_chain(std::uint64_t name) override { return runtime_.adopt_chain(name); }
  Fallible<void> forget(std::string_view member) override { return runtime_.forget(member); }
  Fallible<void> revoke(Bytes record) override { return runtime_.revoke(record); }
  Fallible<void> force_leave(Bytes record) override { return runtime_.force_leave(record); }
  Fallible<void> enable(Bytes record) override { return runtime_.enable(record); }
  Fallible<void> check_members_support(Bytes record) override {
    return quorumor::check_members_support(runtime_.core(), record);
  }
  Fallible<void> endorse(const std::vector<ByteVector>& records) override { return runtime_.endorse(records); }
  void when_verdicts_stored(Done done) override { runtime_.when_verdicts_stored(std::move(done)); }
  void change_tags(const TagChanges& changes, Done done) override { runtime_.change_tags(changes, std::move(done)); }
  Fallible<std::string> renew() override;

  Fallible<Explanation> explain(std::string_view member) const;
  StatusView view() const;
  std::optional<Failure> no_keymaster() const;

  Runtime& runtime_;
  std::string directory_;
  std::vector<std::string> join_;
  Program program_;
  EventRing events_{LineRing::kCapacity, numbers_from(Clock::wall_now())};
  SeedNews seed_news_;
  std::optional<ClockWarning> clock_;
  std::unique_ptr<AdminServer> server_;
};

}  // namespace quorumor
