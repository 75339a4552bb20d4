#include "node/io/runtime/persister.h"

#include "crypto/primitives/secret.h"
#include "node/core/services.h"
#include "node/io/clock.h"
#include "node/io/store/writability.h"

#include <boost/asio/post.hpp>

#include <unistd.h>

#include <algorithm>
#include <mutex>

namespace quorumor {

namespace asio = boost::asio;

namespace {

Fallible<void> write(const StateDirectory& directory, Persist::What what, Bytes bytes) {
  switch (what) {
    case Persist::What::generation: {
      QUORUMOR_ASSERT(bytes.size() == sizeof(std::uint64_t));
      return directory.store_generation(Generation{load_le<std::uint64_t>(bytes.data())});
    }
    case Persist::What::ring: return directory.store_ring(bytes);
    case Persist::What::members: return directory.store_snapshot(bytes);
    case Persist::What::credential: return directory.store_renewal(bytes);
    default: return directory.store_service_file(*declared_file(what), bytes);
  }
}

std::string_view stored_name(std::size_t kind) {
  if (kind == file_slots()) return "tags";
  switch (const auto what = static_cast<Persist::What>(kind)) {
    case Persist::What::generation: return "generation";
    case Persist::What::ring: return "ring";
    case Persist::What::members: return "members";
    case Persist::What::credential: return "credential";
    default: return declared_file(what)->name;
  }
}

// True if `file` could be replaced with this many bytes. The file itself stays as it is.
bool passes_trial_write(const std::filesystem::path& file, std::size_t size) {
  std::error_code ignored;
  const bool is_replaceable = std::filesystem::is_regular_file(file, ignored) && ::access(file.c_str(), W_OK) == 0;
  if (may_exist(file) && !is_replaceable) return false;
  const std::filesystem::path trial = folder_of(file) / "write.trial";
  return write_file_atomically(trial, ByteVector(size), Privacy::secret) && std::filesystem::remove(trial, ignored);
}

}  // namespace

// What both threads use.
struct Persister::Disk {
  explicit Disk(StateDirectory to) : directory(std::move(to)) {}

  // One for each file: the loop never waits for a write of another kind.
  std::vector<std::mutex> mutexes{file_slots()};
  StateDirectory directory;
  bool is_remote = is_served_remotely(directory.path());
  std::vector<std::uint64_t> written = std::vector<std::uint64_t>(file_slots());

  Fallible<void> write_in_order(std::size_t kind, std::uint64_t order, Bytes bytes) {
    const std::lock_guard lock{mutexes[kind]};
    if (order <= written[kind]) return success();
    Fallible<void> result = write(directory, static_cast<Persist::What>(kind), bytes);
    if (result) written[kind] = order;
    return result;
  }
};

Persister::Persister(asio::io_context& loop, HelperThread& helper, StateDirectory directory, DriverCounters& counters,
                     Tell tell, Duration retry)
    : loop_(loop),
      helper_(helper),
      counters_(counters),
      tell_(std::move(tell)),
      failing_(file_slots() + 1),
      retry_(retry),
      timer_(loop),
      disk_(std::make_shared<Disk>(std::move(directory))),
      slots_(file_slots()) {}

Persister::~Persister() {
  for (Slot& slot : slots_) wipe(slot.bytes);
}

Fallible<void> Persister::write_now(Persist::What what, Bytes bytes) {
  const auto kind = static_cast<std::size_t>(what);
  Fallible<void> result = disk_->write_in_order(kind, ++order_, bytes);
  note(kind, result);
  if (!result) {  // what is queued of this kind stays queued
    trial_size_ = std::max(trial_size_, bytes.size());
    return result;
  }
  wipe(slots_[kind].bytes);
  slots_[kind].order = 0;
  tell_waiters(kind, order_, result);
  return result;
}

void Persister::note(std::size_t kind, const Fallible<void>& result) {
  failing_[kind] = !result;
  trouble_.failing = std::any_of(failing_.begin(), failing_.end(), [](bool failing) { return failing; });
  if (result) return;
  ++counters_.write_failures;
  trouble_.last = DiskTrouble::Last{result.error().message, Clock::wall_now()};
  retry_later();
  tell_(result.error().message);
}

DiskTrouble Persister::examine(Duration patience) const {
  if (trouble_.failing || closed_) return trouble_;
  const auto failing = [](std::string message) {
    return DiskTrouble{DiskTrouble::Last{std::move(message), Clock::wall_now()}, true};
  };
  const std::filesystem::path& directory = disk_->directory.path();
  for (std::size_t kind = 0; kind < slots_.size(); ++kind) {
    if (!slots_[kind].busy || std::chrono::steady_clock::now() < slots_[kind].busy_since + patience) continue;
    return failing("a write of " + (directory / stored_name(kind)).string() + " hangs; check the disk");
  }
  if (disk_->is_remote) return trouble_;  // this runs on the event loop
  const auto writable = check_directory_writable(directory);
  return writable ? trouble_ : failing(writable.error().message);
}

// True if the last write of this kind has failed, and none is queued.
bool Persister::is_given_up(std::size_t kind) const {
  return failing_[kind] && (kind == slots_.size() || slots_[kind].order == 0);
}

void Persister::begin_trial(std::size_t kind) {
  ++trials_running_;
  const std::filesystem::path file = disk_->directory.path() / stored_name(kind);
  helper_.run([&loop = loop_, self = weak_from_this(), kind, file, size = trial_size_] {
    asio::post(loop, [self, kind, has_passed = passes_trial_write(file, size)] {
      const auto persister = self.lock();
      if (!persister) return;
      --persister->trials_running_;
      if (has_passed && persister->is_given_up(kind)) persister->note(kind, success());
      if (persister->trouble_.failing) persister->retry_later();
    });
  });
}

void Persister::queue(Persist::What what, Bytes bytes) {
  if (closed_) return;
  const auto kind = static_cast<std::size_t>(what);
  Slot& slot = slots_[kind];
  if (what != Persist::What::members || !is_member_change(bytes)) {
    wipe(slot.bytes);
    slot.bytes.clear();
  }
  slot.bytes.insert(slot.bytes.end(), bytes.begin(), bytes.end());
  slot.order = ++order_;
  if (!slot.busy) begin(kind);
}

void Persister::when_written(Persist::What what, Done done) {
  const auto kind = static_cast<std::size_t>(what);
  Slot& slot = slots_[kind];
  if (closed_) return done(fail(ErrorCode::closed, "this node has ended"));
  if (slot.order == 0) return done(success());
  if (slot.waiters.size() >= kWaitersMost) return done(fail("earlier writes still wait for the disk"));
  slot.waiters.push_back({slot.order, std::move(done)});
  if (!slot.busy) begin(kind);  // after a failure: try again now
}

void Persister::tell_waiters(std::size_t kind, std::uint64_t order, const Fallible<void>& result) {
  for (Waiter& waiter : std::exchange(slots_[kind].waiters, {})) {
    if (waiter.order <= order) {
      waiter.done(result);
    } else {
      slots_[kind].waiters.push_back(std::move(waiter));
    }
  }
}

void Persister::begin(std::size_t kind) {
  Slot& slot = slots_[kind];
  slot.busy = true;
  slot.busy_since = std::chrono::steady_clock::now();
  // The slot keeps its copy until the write is done, to try again. std::function wants copyable captures.
  auto bytes = std::shared_ptr<ByteVector>(new ByteVector(slot.bytes), [](ByteVector* held) {
    wipe(*held);
    delete held;
  });
  helper_.run([&loop = loop_, self = weak_from_this(), disk = disk_, kind, order = slot.order, bytes] {
    const Fallible<void> result = disk->write_in_order(kind, order, *bytes);
    asio::post(loop, [self, kind, order, result] {
      if (const auto persister = self.lock()) persister->on_written(kind, order, result);
    });
  });
}

void Persister::on_written(std::size_t kind, std::uint64_t order, const Fallible<void>& result) {
  Slot& slot = slots_[kind];
  slot.busy = false;
  if (!result || slot.order <= order) note(kind, result);  // else a newer one has been written meanwhile, or will be
  tell_waiters(kind, order, result);
  if (slot.order != order) {  // newer content has replaced this write
    if (slot.order != 0 && !slot.busy && !closed_) begin(kind);
    return;
  }
  if (result) {
    wipe(slot.bytes);
    slot.bytes = ByteVector();  // frees it: the outbox writes large payloads
    slot.order = 0;
  }
}

void Persister::retry_later() {
  if (timer_armed_ || closed_) return;
  timer_armed_ = true;
  timer_.expires_after(retry_);
  timer_.async_wait([self = weak_from_this()](const boost::system::error_code& error) {
    const auto persister = self.lock();
    if (!persister || error || persister->closed_) return;
    persister->timer_armed_ = false;
    for (std::size_t kind = 0; kind < file_slots(); ++kind) {
      const Slot& slot = persister->slots_[kind];
      if (slot.order != 0 && !slot.busy) persister->begin(kind);
    }
    if (persister->trials_running_ > 0) return;
    for (std::size_t kind = 0; kind < persister->failing_.size(); ++kind) {
      if (persister->is_given_up(kind)) persister->begin_trial(kind);
    }
  });
}

void Persister::close() {
  if (closed_) return;
  closed_ = true;
  timer_.cancel();
  helper_.stop();
  for (std::size_t kind = 0; kind < file_slots(); ++kind) {
    Slot& slot = slots_[kind];
    if (slot.order == 0) continue;
    const Fallible<void> result = disk_->write_in_order(kind, slot.order, slot.bytes);
    note(kind, result);
    tell_waiters(kind, slot.order, result);
  }
}

}  // namespace quorumor
