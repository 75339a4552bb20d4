#include "cli/lead/job_lock.h"

#include "base/bytes.h"
#include "crypto/primitives/hash.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <limits>

namespace quorumor {
namespace {

constexpr int kJobLockDescriptorMin = 10;  // a shell gives the lower numbers to its user

// A file that root creates goes to the directory's owner, who must be able to run jobs later.
Descriptor open_job_locks(const std::filesystem::path& file) {
  constexpr int kFlags = O_RDWR | O_NOFOLLOW | O_CLOEXEC;
  Descriptor created(::open(file.c_str(), kFlags | O_CREAT | O_EXCL, 0600));
  if (!created.is_open()) return errno == EEXIST ? Descriptor(::open(file.c_str(), kFlags)) : Descriptor();
  ::fchmod(created.get(), 0600);  // whatever the umask
  if (struct stat folder{}; ::geteuid() == 0 && ::stat(file.parent_path().c_str(), &folder) == 0) {
    static_cast<void>(::fchown(created.get(), folder.st_uid, folder.st_gid) == 0);
  }
  return created;
}

off_t offset_of_job(const std::filesystem::path& folder, const std::vector<std::string>& job) {
  std::string words = (folder / std::filesystem::path(job.front()).filename()).string() + '\0';
  for (auto word = job.begin() + 1; word != job.end(); ++word) words.append(*word).push_back('\0');
  return static_cast<off_t>(hash_u64("quorumor job", {as_bytes(words)}) % std::numeric_limits<off_t>::max());
}

}  // namespace

Fallible<Descriptor> try_lock_job(const std::filesystem::path& directory, const std::vector<std::string>& job) {
  const std::filesystem::path path = directory / "jobs.lock";
  const auto failure = [&path](int error) {
    return fail("cannot lock " + path.string() + ": " + std::strerror(error) +
                "; `lead` must be able to write that file, so that the command runs only once");
  };
  const Descriptor file = open_job_locks(path);
  if (!file.is_open()) return failure(errno);
  const std::filesystem::path folder = std::filesystem::path(job.front()).parent_path();
  std::error_code ignored;
  for (const std::filesystem::path& spelling : {folder, std::filesystem::weakly_canonical(folder, ignored)}) {
    struct flock range {};
    range.l_type = F_WRLCK;
    range.l_whence = SEEK_SET;
    range.l_start = offset_of_job(spelling, job);
    range.l_len = 1;
    if (::fcntl(file.get(), F_OFD_SETLK, &range) == 0) continue;
    if (errno == EAGAIN || errno == EACCES) return Descriptor();
    return failure(errno);
  }
  Descriptor inherited(::fcntl(file.get(), F_DUPFD, kJobLockDescriptorMin));
  if (!inherited.is_open()) return failure(errno);
  return inherited;
}

}  // namespace quorumor
