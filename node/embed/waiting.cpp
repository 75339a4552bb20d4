#include "node/embed/waiting.h"

#include <algorithm>
#include <map>
#include <vector>

namespace quorumor {
namespace {

// The pause between two searches for a cycle doubles within this range.
constexpr Duration kCyclePauseMin = 200us, kCyclePauseMax = 50ms;

thread_local std::size_t turns_of_thread = 0;

template <class Condition>
bool wait_at_most(std::condition_variable& changed, std::unique_lock<std::mutex>& lock, Duration limit,
                  const Condition& condition) {
  if (limit != kNoLimit) return changed.wait_for(lock, limit, condition);
  changed.wait(lock, condition);
  return true;
}

// This thread's edge in the wait-for graph, for as long as the object lives.
class WaitEdge {
 public:
  WaitEdge(const Turn& awaited, const std::atomic<WaitStake>& stake) : awaited_(awaited), stake_(stake) {
    const std::lock_guard lock{graph().mutex};
    graph().edges[std::this_thread::get_id()] = this;
  }
  WaitEdge(const WaitEdge&) = delete;
  WaitEdge& operator=(const WaitEdge&) = delete;
  ~WaitEdge() {
    std::unique_lock lock{graph().mutex};
    for (WaitEdge* const other : pinned_) --other->pins_;
    if (!pinned_.empty()) graph().unpinned.notify_all();
    graph().unpinned.wait(lock, [this] { return pins_ == 0; });
    graph().edges.erase(std::this_thread::get_id());
  }

  // True if this is the cheapest wait of a cycle. It then leaves the graph, and pins the others until it is destroyed.
  bool try_to_give_way() {
    const std::lock_guard lock{graph().mutex};
    if (pins_ > 0 || stake_ == WaitStake::everything) return false;
    std::vector<WaitEdge*> others;
    for (WaitEdge* other = next(); other != this; other = other->next()) {
      if (other == nullptr || others.size() == graph().edges.size()) return false;  // no cycle, or one of others
      if (other->pins_ == 0 && other->stake_ < stake_) return false;
      others.push_back(other);
    }
    pinned_ = std::move(others);
    for (WaitEdge* const other : pinned_) ++other->pins_;
    graph().edges.erase(std::this_thread::get_id());
    return true;
  }

 private:
  struct Graph {
    std::mutex mutex;
    std::condition_variable unpinned;
    std::map<std::thread::id, WaitEdge*> edges;
  };
  static Graph& graph() {
    static Graph& only = *new Graph;  // never destroyed, because nodes close while the process exits
    return only;
  }
  WaitEdge* next() const {
    const auto found = graph().edges.find(awaited_.holder());
    return found == graph().edges.end() ? nullptr : found->second;
  }

  const Turn& awaited_;
  const std::atomic<WaitStake>& stake_;
  std::size_t pins_ = 0;  // the thread cannot leave its wait while this is above 0
  std::vector<WaitEdge*> pinned_;
};

}  // namespace

void Latch::set() {
  {
    const std::lock_guard lock{mutex_};
    is_set_ = true;
  }
  changed_.notify_all();
}

bool Latch::wait_for(Duration limit) {
  std::unique_lock lock{mutex_};
  return wait_at_most(changed_, lock, limit, [this] { return is_set(); });
}

bool Turn::take(WaitStake stake) {
  const auto try_for = [this](Duration limit) {
    std::unique_lock lock{mutex_};
    if (!wait_at_most(released_, lock, limit, [this] { return holder() == std::thread::id{}; })) return false;
    holder_ = std::this_thread::get_id();
    return true;
  };
  if (wait_with(try_for, kNoLimit, stake, [] {}) != WaitEnd::done) return false;
  ++turns_of_thread;
  return true;
}

void Turn::release() {
  --turns_of_thread;
  const std::lock_guard lock{mutex_};
  holder_ = std::thread::id{};
  released_.notify_all();
}

Turn::WaitEnd Turn::wait(Latch& latch, Duration limit, const std::atomic<WaitStake>& stake,
                         FunctionRef<void()> instead) const {
  return wait_with([&latch](Duration part) { return latch.wait_for(part); }, limit, stake, instead);
}

Turn::WaitEnd Turn::wait_with(FunctionRef<bool(Duration)> try_for, Duration limit, const std::atomic<WaitStake>& stake,
                              FunctionRef<void()> instead) const {
  if (turns_of_thread == 0) return try_for(limit) ? WaitEnd::done : WaitEnd::timed_out;
  const auto began = std::chrono::steady_clock::now();
  WaitEdge edge(*this, stake);
  for (Duration pause = kCyclePauseMin; !try_for(pause); pause = std::min(2 * pause, kCyclePauseMax)) {
    if (std::chrono::steady_clock::now() - began >= limit) return WaitEnd::timed_out;
    if (!edge.try_to_give_way()) continue;
    if (try_for(0s)) break;  // the holder finished the work just before its own wait began
    instead();
    return WaitEnd::gave_way;
  }
  return WaitEnd::done;
}

}  // namespace quorumor
