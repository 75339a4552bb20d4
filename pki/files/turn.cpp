#include "pki/files/turn.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <thread>

namespace quorumor {
namespace {

// Polls, because flock has no timeout. Returns false if `is_busy` still holds after `patience`.
template <class IsBusy>
bool wait_while_busy(std::chrono::milliseconds patience, IsBusy is_busy) {
  constexpr std::chrono::milliseconds kPause{10};
  const auto give_up = std::chrono::steady_clock::now() + patience;
  for (; is_busy(); std::this_thread::sleep_for(kPause)) {
    if (std::chrono::steady_clock::now() >= give_up) return false;
  }
  return true;
}

}  // namespace

Fallible<FileLock> wait_for_lock(const std::filesystem::path& file, const std::string& busy_message,
                                 std::chrono::milliseconds patience) {
  Fallible<FileLock> lock = fail(busy_message);
  wait_while_busy(patience, [&] {
    lock = FileLock::acquire(file, busy_message);
    return !lock && lock.error().message == busy_message;
  });
  return lock;
}

Fallible<Descriptor> wait_for_turn(const std::filesystem::path& directory) {
  Descriptor opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto is_busy = [&opened] { return ::flock(opened.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK; };
  if (opened.is_open() && !wait_while_busy(kTurnWaitMax, is_busy)) return fail(still_in_use(directory));
  return opened;
}

std::string still_in_use(const std::filesystem::path& place) {
  return place.string() + " is still in use by another command after " + std::to_string(kTurnWaitMax.count()) +
         " s; check whether that command hangs, then try again";
}

}  // namespace quorumor
