// The thread of an embedded node, which ends before the process does.
//
// `exit` frees OpenSSL's state and destroys static objects, which a running node uses. So a handler that runs earlier
// closes all nodes. It also keeps them from being destroyed, because a global Node is destroyed after OpenSSL's state.
#pragma once

#include "node/embed/waiting.h"

#include <unistd.h>

#include <memory>

namespace quorumor {

class NodeThread {
 public:
  class Body {
   public:
    virtual ~Body() = default;
    virtual void run_loop() = 0;
    virtual void on_exit() = 0;                  // the program's objects may be gone, so no callback may start
    virtual bool stop_loop(Duration limit) = 0;  // true if `run_loop` has finished within the limit
  };

  // The thread shares `body` until its loop has ended. Requires: the node is built, so that the static objects which
  // it uses exist, and OpenSSL has registered its own handler.
  static void start(const std::shared_ptr<NodeThread>& thread, std::shared_ptr<Body> body);
  void join();  // on any other thread, any number of times

 private:
  static void close_all();

  const pid_t process_ = ::getpid();
  std::weak_ptr<Body> body_;
  Latch finished_;    // the thread has released the body
  std::mutex mutex_;  // guards `thread_`
  std::thread thread_;
};

}  // namespace quorumor
