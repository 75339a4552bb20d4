// Carries out the core's Persist outputs. Writes with before_sending happen at once, on the loop's thread. All others
// happen on the helper thread: at most one write of each kind at a time, and of those queued behind it only the newest.
// A queued write that fails (a full disk) is reported and tried again until it, or a newer one, succeeds. A failed
// write with before_sending is reported; the core decides when to try again. It may never do so, so trial
// writes find out when that trouble has ended.
// Changes of the member list come behind what is queued of it, and are appended to the file; a change may be written
// twice that way, which says nothing new (membership/table/member_log.h).
// Order: a write is skipped if a newer one of its kind has overtaken it, so an old ring never replaces a new one.
#pragma once

#include "base/time.h"
#include "membership/parts/results/output.h"
#include "node/io/driver_counters.h"
#include "node/io/helper_thread.h"
#include "node/io/runtime/disk_trouble.h"
#include "node/io/store/state_directory.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <vector>

namespace quorumor {

class Persister : public std::enable_shared_from_this<Persister> {
 public:
  using Tell = std::function<void(const std::string& line)>;  // called for each failed write

  Persister(boost::asio::io_context& loop, HelperThread& helper, StateDirectory directory, DriverCounters& counters,
            Tell tell, Duration retry = 10s);
  ~Persister();

  Fallible<void> write_now(Persist::What what, Bytes bytes);
  void queue(Persist::What what, Bytes bytes);
  // Calls `done` once, with the result of the next write that includes all that is queued of this kind; at once if
  // nothing is queued, or if kWaitersMost calls already wait.
  using Done = std::function<void(const Fallible<void>& result)>;
  void when_written(Persist::What what, Done done);
  // Writes what is still queued and stops the helper thread; nothing is written afterwards.
  void close();
  const DiskTrouble& trouble() const noexcept { return trouble_; }
  // The same, but also failing if the directory is not writable, or if a write has hung for `patience`.
  DiskTrouble examine(Duration patience = 30s) const;
  // The result of a write of the `tags` file, which TagWriter does.
  void on_tags_written(const Fallible<void>& result) { note(slots_.size(), result); }

 private:
  static constexpr std::size_t kWaitersMost = 4;
  struct Disk;
  struct Waiter {
    std::uint64_t order;
    Done done;
  };
  struct Slot {
    ByteVector bytes;         // the newest content not yet on disk; wiped when replaced, because a ring is secret
    std::uint64_t order = 0;  // order number of `bytes`; 0: none
    bool busy = false;        // the helper thread is writing this kind
    std::chrono::steady_clock::time_point busy_since;
    std::vector<Waiter> waiters;
  };
  void begin(std::size_t kind);
  void on_written(std::size_t kind, std::uint64_t order, const Fallible<void>& result);
  void note(std::size_t kind, const Fallible<void>& result);
  void tell_waiters(std::size_t kind, std::uint64_t order, const Fallible<void>& result);
  void retry_later();
  bool is_given_up(std::size_t kind) const;
  void begin_trial(std::size_t kind);

  boost::asio::io_context& loop_;
  HelperThread& helper_;
  DriverCounters& counters_;
  Tell tell_;
  DiskTrouble trouble_;
  std::vector<bool> failing_;      // the last write of this kind failed; one more entry stands for the tags
  std::size_t trial_size_ = 4096;  // at least that of the largest write that was given up
  std::size_t trials_running_ = 0;
  Duration retry_;
  boost::asio::steady_timer timer_;
  bool timer_armed_ = false;
  std::shared_ptr<Disk> disk_;
  std::vector<Slot> slots_;
  std::uint64_t order_ = 0;
  bool closed_ = false;
};

}  // namespace quorumor
