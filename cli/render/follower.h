// Decides when the file is written: after a quiet time without a further change, or after a longest delay. What has
// failed is tried again with a growing pause, and each problem is reported once. While nothing changes, the
// follower waits for the agent, and does not read the members.
#pragma once

#include "base/backoff.h"
#include "base/time.h"
#include "cli/render/agent_reader.h"
#include "cli/render/listing.h"
#include "cli/render/publisher.h"

#include <functional>
#include <optional>
#include <set>
#include <string>

namespace quorumor::render {

struct Pacing {
  Duration quiet = 1s;
  Duration delay_max = 5s;
};

// Waits until a starting agent has learnt the members, and reports what is left out. Fails if the agent is not ready.
Fallible<Listing> list_once(AgentReader& reader, const Lister& lister);
Entries entries_of(const Listing& listing);

class Follower {
 public:
  // Requires: the first three outlive this object.
  Follower(AgentReader& reader, const Lister& lister, Publisher& publisher, Pacing pacing)
      : reader_(reader), lister_(lister), publisher_(publisher), pacing_(pacing) {}

  Fallible<void> run_once();
  // From now on, SIGHUP waits for `run` instead of ending the process.
  static void hold_hangups();
  // Calls `reread` after each SIGHUP, to replace the template.
  [[noreturn]] void run(const std::function<Fallible<void>()>& reread);

 private:
  class Retry {
   public:
    bool is_due() const { return Steady::now() >= at_; }
    Steady::time_point due_at() const noexcept { return at_; }
    void on_failure();

   private:
    Steady::time_point at_{};
    Backoff backoff_;
  };

  bool rest(ChangeWatch& changes, Duration time, int hangups);
  void on_reread(const Fallible<void>& done);
  void on_listing(const Listing& listing);
  void announce(const Published& published);
  void run_command();
  void warn_once(const std::string& key, const std::string& detail = {});

  AgentReader& reader_;
  const Lister& lister_;
  Publisher& publisher_;
  Pacing pacing_;
  std::optional<std::string> content_;  // of the last listing
  Steady::time_point changed_at_{};
  std::optional<Steady::time_point> waiting_since_;
  Retry write_retry_, command_retry_;
  bool is_agent_away_ = false, is_empty_ = false, is_write_failing_ = false, is_command_failing_ = false;
  bool is_file_behind_ = false;  // the last write has failed, or has left members out
  std::set<std::string> warned_;
};

}  // namespace quorumor::render
