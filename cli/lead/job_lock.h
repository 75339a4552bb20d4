// The lock that lets only one copy of a job run on a node. The lease cannot do that, because it belongs to the whole
// node, and two copies would have the same fencing token.
//
// A job is a program with its arguments. Its lock is one byte of the file `jobs.lock` in the node's directory, at an
// offset that is a hash of the job, so the file stays empty. The lock belongs to the open file, which the job's
// processes inherit. So it lasts until the last of them has ended, whatever happens to `lead` or to the agent.
//
// The program's folder counts as it is written, and also with its links resolved. So /bin/job and /usr/bin/job are one
// job, and so is current/job before and after the link `current` has moved.
#pragma once

#include "base/failure.h"
#include "pki/files/descriptor.h"

#include <filesystem>
#include <string>
#include <vector>

namespace quorumor {

// The descriptor is closed if another process holds the lock. `job`: the program's absolute path, and its arguments.
Fallible<Descriptor> try_lock_job(const std::filesystem::path& directory, const std::vector<std::string>& job);

}  // namespace quorumor
