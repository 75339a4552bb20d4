// Lets commands that change the same files wait for each other, as when a playbook runs ten of them at once.
#pragma once

#include "pki/files/file.h"

#include <chrono>
#include <filesystem>
#include <string>

namespace quorumor {

inline constexpr std::chrono::seconds kTurnWaitMax{120};

// As FileLock::acquire, but fails with `busy_message` only if the lock is still held after `patience`.
Fallible<FileLock> wait_for_lock(const std::filesystem::path& file, const std::string& busy_message,
                                 std::chrono::milliseconds patience = kTurnWaitMax);

// Locks the directory itself until the result is destroyed. This creates no file, and is independent of the lock that
// a running agent holds. Succeeds without a lock if the directory cannot be opened: the caller's own checks report
// that. Requires: this process does not hold the turn of that directory.
Fallible<Descriptor> wait_for_turn(const std::filesystem::path& directory);

// The failure of a command that has waited for `place` in vain.
std::string still_in_use(const std::filesystem::path& place);

}  // namespace quorumor
