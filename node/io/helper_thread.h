// The one thread for blocking work: fsync of snapshots and rings.
#pragma once

#include "base/failure.h"

#include <functional>
#include <memory>

namespace quorumor {

class HelperThread {
 public:
  HelperThread();
  ~HelperThread();  // stops
  HelperThread(const HelperThread&) = delete;
  HelperThread& operator=(const HelperThread&) = delete;

  // The first job calls it too, but cannot report a failure. So call it before you depend on a job.
  Fallible<void> start();
  // Runs jobs in order, one at a time. Jobs must not throw. Ignored after stop.
  void run(std::function<void()> job);
  // Returns once every job has run. Idempotent.
  void stop();

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace quorumor
