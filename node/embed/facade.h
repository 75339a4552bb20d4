// The one implementation of quorumor::Node. It checks arguments, converts types and calls the program's callbacks.
// Everything that depends on where the core runs is behind Host: a thread with a Runtime (thread_host.cpp), or a
// machine of a simulated cluster (sim/embed).
#pragma once

#include "base/rate_limiter.h"
#include "node/embed/errors.h"
#include "node/io/runtime/driver.h"
#include "quorumor/node.h"

#include <atomic>
#include <memory>

namespace quorumor {

class Mailbox;

class Host : public std::enable_shared_from_this<Host> {
 public:
  using Work = std::function<void()>;

  virtual ~Host() = default;

 protected:
  // Use the driver only inside `run` or a callback, except for Driver::post.
  virtual Driver& driver() = 0;
  virtual bool is_in_callback() const = 0;
  virtual const char* outside_callbacks() const = 0;  // where a program may wait, for an error message
  // Runs `work` where the core runs, and waits for it. Its exception reaches the caller.
  virtual void run(const Work& work) = 0;
  // Lets the node run until `is_done` holds, `limit` has passed, or the node has ended. Not from a callback.
  // May throw Cancelled (cancel_scope.h).
  virtual void wait(Duration limit, const std::function<bool()>& is_done) = 0;
  virtual void wake() {}  // the result of some `is_done` has changed
  // Runs `work`, which calls the callback of this name, as a sink of the driver. False if the host has caught an
  // exception from it.
  virtual bool guard(const char* callback, const Work& work) = 0;
  virtual void close() = 0;
  virtual Duration boot_time() const = 0;  // a monotonic clock that counts suspended time; on any thread
  virtual void check_process() const {}    // throws Error in a child of fork()
  virtual Fallible<void> check_rotation() const {
    return fail(ErrorCode::unsupported, "a simulated node does not rotate keys");
  }
  virtual void log(const Notice& /*about_process*/) {}

  // Passes an event of the core to the program, and answers it if it is a query.
  void tell(const Report& report, WallTime at);
  // A notice about this process: `note`, `error` or `stopped`.
  void say(const char* kind, const std::string& line);
  bool has_left() const noexcept { return leave_ != Leave::not_done; }

  const Callbacks* callbacks_ = nullptr;  // set before the first event
  bool hyphenates_ = false;               // NodeOptions::hyphenated_notices
  std::uint64_t callback_failures_ = 0;
  std::shared_ptr<Mailbox> mailbox_;  // only with NodeOptions::polled

 private:
  friend class Facade;
  class OpenQuery;

  void notice(const Notice& notice);
  void note_seldom(const std::string& topic, const std::string& line);  // once in five minutes for each topic
  void tell_notice(const Event& event, WallTime at);
  void tell_event(const Delivery& event);
  void tell_query(const Delivery& query);
  void tell_question(const Delivery& query);
  void tell_sent(const SendDone& done, const std::string& name, const Fallible<void>& result);

  RateLimiter notes_{RateLimiter::kNotes};
  std::string join_problem_ = "no member has answered";  // the last one

  enum class Leave : std::uint8_t { not_done, unacknowledged, acknowledged };
  std::atomic<Leave> leave_ = Leave::not_done;
};

// The node shares its host, because a callback may destroy the node while the host still runs.
std::unique_ptr<Node> make_node(std::shared_ptr<Host> host);

}  // namespace quorumor
