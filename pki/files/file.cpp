#include "pki/files/file.h"

#include "base/typed_text.h"
#include "pki/files/system_rng.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kOthers = 077;
constexpr std::string_view kTemporaryMark = ".tmp-";  // between a temporary file's target and its random part

Failure os_failure(const std::string& what, const fs::path& path, int error) {
  std::string advice;
  if (error == ENOSPC || error == EDQUOT) advice = "; free some space and try again";
  if (error == EFBIG) advice = "; raise the limit on file sizes (ulimit -f)";
  if (error == EROFS) advice = "; mount it writable";
  if (error == EACCES || error == EPERM) advice = "; run as the user that owns it";
  return fail("cannot " + what + " " + path.string() + ": " + std::generic_category().message(error) + advice);
}

Failure not_ours(const fs::path& path, uid_t owner) {
  return fail(path.string() + " belongs to user " + std::to_string(owner) + ", but this process runs as user " +
              std::to_string(geteuid()) + "; run as its owner, or chown it");
}

std::string octal(mode_t mode) {
  char text[8];
  std::snprintf(text, sizeof text, "%04o", static_cast<unsigned>(mode & 07777));
  return text;
}

Failure too_open(const fs::path& path, mode_t mode, const char* right_mode) {
  return fail(path.string() + " is open to others (mode " + octal(mode) + "); run: chmod " + right_mode + " " +
              shell_word(path));
}

// Random, so that neither another process nor somebody who can write to the folder can be there first.
fs::path temporary_for(const fs::path& path) {
  ByteArray<8> random;
  system_random(random);
  return folder_of(path) / ("." + path.filename().string() + std::string(kTemporaryMark) + to_hex(random));
}

// Returns 0 or the error.
int write_all(int fd, Bytes content) {
  while (!content.empty()) {
    const ssize_t written = ::write(fd, content.data(), content.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    content = content.subspan(static_cast<std::size_t>(written));
  }
  return 0;
}

// Everything up to the rename. Returns 0 or the error.
int write_temporary(const fs::path& temporary, Bytes content, Privacy privacy) {
  const mode_t mode = privacy == Privacy::open ? 0666 : 0600;
  Descriptor file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode));
  if (!file.is_open()) return errno;
  // A umask of 0777 would make a file that we cannot read ourselves after a restart.
  if (privacy != Privacy::open && ::fchmod(file.get(), 0600) != 0) return errno;
  if (const int error = write_all(file.get(), content); error != 0) return error;
  if (::fsync(file.get()) != 0) return errno;
  return file.close() ? 0 : errno;
}

bool is_replaceable(const fs::path& path) noexcept {
  struct stat status {};
  return ::lstat(path.c_str(), &status) == 0 && !S_ISDIR(status.st_mode);
}

// Puts the temporary file in the place of `path`, durably, or changes nothing: the old file keeps the temporary's name
// until the folder is on disk, and comes back if the folder cannot be written. For who is told of a failure says that
// nothing has changed, and a restart must not show otherwise.
int put_in_place(const fs::path& temporary, const fs::path& path) {
  const bool swapped =
      is_replaceable(path) && ::renameat2(AT_FDCWD, temporary.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) == 0;
  const bool replaces = !swapped && may_exist(path);  // on a file system that cannot swap, there is no way back
  if (!swapped && ::rename(temporary.c_str(), path.c_str()) != 0) return errno;
  const int error = sync_folder(folder_of(path));
  if (error != 0 && swapped) ::rename(temporary.c_str(), path.c_str());
  if (error != 0 && !swapped && !replaces) ::unlink(path.c_str());
  if (error == 0 && swapped) ::unlink(temporary.c_str());
  return error;
}

// Reads to the end, also if the file has grown beyond `expected`. Ensures: at most `limit` + 1 bytes; the extra one
// tells that there were more. No copy of a secret stays behind in freed memory.
int read_all(int fd, std::size_t expected, std::size_t limit, ByteVector& out) {
  out.resize(std::min(expected, limit) + 1);
  std::size_t used = 0;
  while (used <= limit) {
    if (used == out.size()) {
      ByteVector larger(std::min(2 * used, limit) + 1);
      std::ranges::copy(out, larger.begin());
      wipe(out);
      out = std::move(larger);
    }
    const ssize_t got = ::read(fd, out.data() + used, out.size() - used);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno;
    if (got == 0) break;
    used += static_cast<std::size_t>(got);
  }
  out.resize(used);
  return 0;
}

std::optional<Failure> check_readable(const fs::path& path, const struct stat& status, Privacy privacy) {
  if (!S_ISREG(status.st_mode)) return fail(path.string() + " is not a regular file");
  if (privacy == Privacy::open) return std::nullopt;
  const bool is_provided = privacy == Privacy::provided;
  const bool is_ours = status.st_uid == geteuid();
  if (!is_ours && !(is_provided && status.st_uid == 0)) return not_ours(path, status.st_uid);
  const mode_t refused = is_provided ? kOthers & ~mode_t{S_IRGRP} : kOthers;
  if ((status.st_mode & refused) == 0) return std::nullopt;
  if (is_ours) return too_open(path, status.st_mode, "600");
  return fail(too_open(path, status.st_mode, "440").message + " (in Kubernetes: defaultMode: 0440, and fsGroup)");
}

bool is_own_file(const fs::path& path, struct stat& status) {
  return ::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == geteuid();
}

// Without the folder that a new ext4 file system has.
std::vector<fs::path> entries_of(const fs::path& folder, std::error_code& error) {
  std::vector<fs::path> out;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename() != "lost+found") out.push_back(at->path());
  }
  return out;
}

// A file that others may use was not opened by fsGroup: it stays as it is, and reading refuses it.
void close_to_group(const fs::path& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) return;
  if (status.st_uid == geteuid() && (status.st_mode & kOthers) == (S_IRGRP | S_IWGRP)) {
    ::fchmod(file.get(), status.st_mode & S_IRWXU);
  }
}

Descriptor open_to_overwrite(const fs::path& path) noexcept {
  return Descriptor(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
}

// Of a file that has no name any more. Failing changes nothing for the caller: what replaced it is in place.
void overwrite(const Descriptor& file) noexcept {
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0) return;
  if (!S_ISREG(status.st_mode) || status.st_nlink != 0) return;
  const ByteArray<4096> zeros{};
  for (off_t at = 0; at < status.st_size;) {
    const auto left = static_cast<std::size_t>(status.st_size - at);
    const ssize_t written = ::pwrite(file.get(), zeros.data(), std::min(left, zeros.size()), at);
    if (written <= 0) return;
    at += written;
  }
  static_cast<void>(::fdatasync(file.get()));
}

Failure writable_by_others(const fs::path& path, mode_t mode) {
  return fail("other users can write to " + path.string() + " (mode " + octal(mode) + "); run: chmod go-w " +
              shell_word(path));
}

constexpr mode_t kOthersWrite = S_IWGRP | S_IWOTH;
constexpr int kLinksFollowedMax = 40;  // as in the kernel

// Checks every directory and link on the way to the absolute `path`, because each can redirect it. In a user
// namespace, root's directories show another id, so the owner of / counts as root.
Fallible<void> check_way_to(const fs::path& path, int& links_left) {
  fs::path step;
  uid_t top_owner = 0;
  for (const fs::path& part : path) {
    step /= part;
    struct stat status {};
    if (::lstat(step.c_str(), &status) != 0) return os_failure("examine", step, errno);
    if (!step.has_relative_path()) top_owner = status.st_uid;
    if (status.st_uid != 0 && status.st_uid != geteuid() && status.st_uid != top_owner) {
      return fail(step.string() + " belongs to user " + std::to_string(status.st_uid) +
                  ", who could replace the files below it; use a place that belongs to root, such as /etc");
    }
    if (S_ISLNK(status.st_mode)) {
      std::error_code error;
      const fs::path target = fs::read_symlink(step, error);
      if (error || --links_left < 0) return os_failure("examine", step, error ? error.value() : ELOOP);
      // The parent is resolved first, so that its links are not counted again.
      const fs::path parent = fs::canonical(step.parent_path(), error);
      if (error) return os_failure("examine", step, error.value());
      BOOST_OUTCOME_TRYV(check_way_to(parent / target, links_left));
    } else if ((status.st_mode & kOthersWrite) != 0 && (status.st_mode & S_ISVTX) == 0) {
      return writable_by_others(step, status.st_mode);
    }
  }
  return success();
}

Fallible<void> check_protected(const fs::path& path, const struct stat& status) {
  if (status.st_uid != 0 && status.st_uid != geteuid()) {
    return fail(path.string() + " belongs to user " + std::to_string(status.st_uid) +
                ", who is neither root nor this user; run: chown root " + shell_word(path));
  }
  if ((status.st_mode & kOthersWrite) != 0) return writable_by_others(path, status.st_mode);
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  if (error) return os_failure("examine", path, error.value());
  int links_left = kLinksFollowedMax;
  return check_way_to(absolute, links_left);
}

Fallible<ByteVector> read_opened(const Descriptor& file, const fs::path& path, const struct stat& status,
                                 std::size_t limit) {
  ByteVector out;
  const auto expected = static_cast<std::size_t>(status.st_size);
  if (const int error = read_all(file.get(), expected, limit, out); error != 0) return os_failure("read", path, error);
  if (out.size() > limit) return fail(path.string() + " is too large (more than " + std::to_string(limit) + " bytes)");
  return out;
}

}  // namespace

fs::path folder_of(const fs::path& path) { return path.has_parent_path() ? path.parent_path() : fs::path("."); }

// File systems that cannot sync a folder return EINVAL; they do not need it.
int sync_folder(const fs::path& folder) {
  Descriptor directory(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.is_open()) return errno;
  return ::fsync(directory.get()) == 0 || errno == EINVAL ? 0 : errno;
}

Fallible<void> write_file_atomically(const fs::path& path, Bytes content, Privacy privacy,
                                     const BeforeRename& before_rename) {
  if (!path.has_filename()) return fail("cannot write '" + path.string() + "': the path has no file name");
  const fs::path temporary = temporary_for(path);
  int error = write_temporary(temporary, content, privacy);
  const Fallible<void> prepared = error == 0 && before_rename ? before_rename(temporary) : success();
  if (error == 0 && prepared) error = put_in_place(temporary, path);
  if (error == 0 && prepared) return success();
  if (error != EEXIST) ::unlink(temporary.c_str());
  return prepared ? os_failure("write", path, error) : prepared.error();
}

Fallible<void> replace_secret_file(const fs::path& path, Bytes content) {
  const Descriptor old = open_to_overwrite(path);  // before it loses its name
  BOOST_OUTCOME_TRYV(write_file_atomically(path, content, Privacy::secret));
  overwrite(old);
  return success();
}

Fallible<void> append_to_file(const fs::path& path, Bytes content) {
  Descriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat before {};
  if (!file.is_open() || ::fstat(file.get(), &before) != 0) return os_failure("write", path, errno);
  int error = write_all(file.get(), content);
  if (error == 0 && ::fsync(file.get()) != 0) error = errno;
  if (error == 0) return success();
  static_cast<void>(::ftruncate(file.get(), before.st_size) == 0);  // else a reader meets a torn end, and stops there
  return os_failure("write", path, error);
}

Fallible<std::optional<ByteVector>> read_file(const fs::path& path, std::size_t limit, Privacy privacy) {
  // Without O_NONBLOCK a pipe in the file's place would hang us until somebody writes to it.
  const int links = privacy == Privacy::secret ? O_NOFOLLOW : 0;
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | links));
  if (!file.is_open()) {
    if (errno == ENOENT && !path.empty()) return std::optional<ByteVector>{};
    if (errno == ELOOP && links != 0)
      return fail(path.string() + " is a symbolic link; replace it with the file itself");
    return os_failure("read", path, errno);
  }
  struct stat status {};
  if (::fstat(file.get(), &status) != 0) return os_failure("examine", path, errno);
  if (const auto problem = check_readable(path, status, privacy)) return *problem;
  BOOST_OUTCOME_TRY(ByteVector out, read_opened(file, path, status, limit));
  return std::optional<ByteVector>(std::move(out));
}

Fallible<WipedBytes> read_existing_file(const std::string& path, std::size_t limit, Privacy privacy) {
  BOOST_OUTCOME_TRY(auto bytes, read_file(path, limit, privacy));
  if (!bytes) return fail(path + " does not exist");
  return WipedBytes(std::move(*bytes));
}

Fallible<void> check_protected_directory(const fs::path& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) {
    if (errno == ENOENT) return fail(path.string() + " does not exist; run: mkdir -m 755 " + shell_word(path));
    return os_failure("examine", path, errno);
  }
  if (!S_ISDIR(status.st_mode)) return fail(path.string() + " is not a directory");
  return check_protected(path, status);
}

Fallible<ByteVector> read_protected_file(const fs::path& path, std::size_t limit) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
  if (!file.is_open()) {
    if (errno == ENOENT)
      return fail(path.string() + " is missing, or is a link to a missing file; restore or remove it");
    if (errno == EACCES)
      return fail("user " + std::to_string(geteuid()) + " cannot read " + path.string() +
                  "; give that user read access");
    return os_failure("read", path, errno);
  }
  struct stat status {};
  if (::fstat(file.get(), &status) != 0) return os_failure("examine", path, errno);
  if (const auto problem = check_readable(path, status, Privacy::open)) return *problem;
  BOOST_OUTCOME_TRYV(check_protected(path, status));
  return read_opened(file, path, status, limit);
}

bool may_exist(const fs::path& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) == 0) return true;
  return errno != ENOENT && errno != ENOTDIR && errno != ENAMETOOLONG;  // no file has a name that is too long
}

Fallible<void> check_may_create(const fs::path& path) {
  if (::faccessat(AT_FDCWD, folder_of(path).c_str(), W_OK | X_OK, AT_EACCESS) == 0 || errno != EACCES) return success();
  return fail("cannot write " + path.string() + ": Permission denied for user " + std::to_string(geteuid()) +
              "; choose a directory to which that user can write");
}

bool holds_identity(const fs::path& folder) {
  struct stat status {};
  return ::lstat((folder / "identity").c_str(), &status) == 0;
}

Fallible<void> make_private_directory(const fs::path& path) {
  if (path.empty()) return fail("cannot make a directory without a name");
  if (const std::string problem = unexpanded_path_problem(path.native()); !problem.empty()) {
    return misuse(path.string() + " " + problem);
  }
  std::vector<fs::path> missing;
  fs::path at = path.has_filename() ? path : path.parent_path();  // "dir/" names dir
  while (!at.empty() && !may_exist(at)) {
    missing.push_back(at);
    at = at.parent_path();
  }
  for (auto next = missing.rbegin(); next != missing.rend(); ++next) {
    if (::mkdir(next->c_str(), 0700) != 0) {
      if (errno == EEXIST) continue;  // somebody was faster; the check below judges the result
      return os_failure("make directory", *next, errno);
    }
    // mkdir obeys the umask: under 0777 we could not enter what we just made.
    if (::chmod(next->c_str(), 0700) != 0) return os_failure("make directory", *next, errno);
    if (const int error = sync_folder(folder_of(*next)); error != 0) {
      return os_failure("make durable", *next, error);
    }
  }
  return check_private_directory(path);
}

Fallible<void> check_private_directory(const fs::path& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) {
    if (errno == ENOENT) return fail(path.string() + " does not exist");
    return os_failure("examine", path, errno);
  }
  if (!S_ISDIR(status.st_mode)) return fail(path.string() + " is not a directory");
  if (status.st_uid != geteuid()) {
    const Failure foreign = not_ours(path, status.st_uid);
    if (status.st_uid != 0 || ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) != 0) return foreign;
    return fail(foreign.message + "; if it is a volume, use a new directory inside it");
  }
  if ((status.st_mode & kOthers) != 0) return too_open(path, status.st_mode, "700");
  return success();
}

bool reclaim_volume(const fs::path& path, const char* marker) {
  constexpr mode_t kMark = S_ISGID | S_IRWXG;
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 || !S_ISDIR(status.st_mode)) return false;
  const bool is_our_group = status.st_gid == getegid() || ::group_member(status.st_gid) != 0;
  const bool is_ours = status.st_uid == geteuid();
  if ((status.st_mode & (kMark | S_IWOTH)) != kMark || !is_our_group || (!is_ours && status.st_uid != 0)) return false;
  std::error_code error;
  const std::vector<fs::path> entries = entries_of(path, error);
  if (error || !(entries.empty() || is_own_file(path / marker, status))) return false;
  if (is_ours) ::chmod(path.c_str(), 0700);  // a failure shows in the caller's check
  for (const fs::path& entry : entries) close_to_group(entry);
  return !is_ours;
}

void set_aside(const fs::path& path, const char* suffix) {
  // Failing changes nothing for the caller: it goes on without the file either way.
  static_cast<void>(::rename(path.c_str(), (path.string() + suffix).c_str()));
}

void remove_leftovers(const fs::path& folder, const std::string& of) {
  std::error_code ignored;
  std::vector<fs::path> leftovers;
  for (fs::directory_iterator at(folder, ignored), end; !ignored && at != end; at.increment(ignored)) {
    const std::string name = at->path().filename().string();
    const std::size_t mark = name.find(kTemporaryMark);
    const bool is_wanted = of.empty() ? name.front() == '.' : name.substr(0, mark) == "." + of;
    if (mark != std::string::npos && is_wanted) leftovers.push_back(at->path());
  }
  for (const fs::path& leftover : leftovers) {
    const Descriptor old = open_to_overwrite(leftover);
    ::unlink(leftover.c_str());
    overwrite(old);
  }
}

std::string shell_word(const fs::path& path) {
  const std::string text = path.string();
  const bool plain = !text.empty() && text.find_first_not_of(
                                          "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                          "0123456789/._-+,:@%") == std::string::npos;
  if (plain) return text;
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

Fallible<FileLock> FileLock::acquire(const fs::path& path, const std::string& busy_message) {
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.is_open()) return os_failure("lock", path, errno);
  if (::fchmod(file.get(), 0600) != 0) return os_failure("lock", path, errno);  // umask, as above
  // A lock of the open file, not of the process: a second one inside this process is refused as well, and no
  // other close of the file drops it. A killed process leaves none behind.
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) return fail(busy_message);
    return os_failure("lock", path, errno);
  }
  return FileLock(std::move(file));
}

}  // namespace quorumor
