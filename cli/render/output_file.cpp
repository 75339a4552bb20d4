#include "cli/render/output_file.h"

#include "cli/common/answer.h"
#include "pki/files/turn.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>

namespace quorumor::render {
namespace {

Failure cannot(const char* what, const std::filesystem::path& path) {
  const std::string reason = std::strerror(errno);
  return fail("cannot " + std::string(what) + " " + path.string() + ": " + reason);
}

bool write_whole(const Descriptor& file, std::string_view content) {
  while (!content.empty()) {
    const ssize_t written = ::write(file.get(), content.data(), content.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) content.remove_prefix(static_cast<std::size_t>(written));
  }
  return ::fsync(file.get()) == 0;
}

// Empty if the file has no such attribute.
std::string attribute_of(const std::filesystem::path& path, const char* name) {
  std::string out(XATTR_SIZE_MAX, '\0');
  out.resize(static_cast<std::size_t>(std::max<ssize_t>(::lgetxattr(path.c_str(), name, out.data(), out.size()), 0)));
  return out;
}

// Gives the open file `staged` exactly the rights of the file `path`. It may have inherited others from its directory.
Fallible<void> copy_access(const std::filesystem::path& path, const struct stat& from,
                           const std::filesystem::path& staged, const Descriptor& file) {
  const auto cannot_keep = [&path](const std::string& what, const char* advice) {
    return fail(cannot(("keep the " + what + " of").c_str(), path).message + "; " + advice);
  };
  struct stat own {};
  const bool has_owner = ::fstat(file.get(), &own) == 0 && own.st_uid == from.st_uid && own.st_gid == from.st_gid;
  if (!has_owner && ::fchown(file.get(), from.st_uid, from.st_gid) != 0) {
    return cannot_keep("owner", "give it to this user and one of its groups");
  }
  for (const char* const name : {"system.posix_acl_access", "system.nfs4_acl", "security.selinux"}) {
    const std::string value = attribute_of(path, name);
    if (value == attribute_of(staged, name)) continue;
    const int result =
        value.empty() ? ::fremovexattr(file.get(), name) : ::fsetxattr(file.get(), name, value.data(), value.size(), 0);
    if (result != 0) return cannot_keep(name, "give it the rights of a new file in its directory");
  }
  if (::fchmod(file.get(), from.st_mode & 0777) != 0) return cannot("keep the mode of", path);
  return success();
}

// Names what would make the rename fail, because "Device or resource busy" helps nobody.
Fallible<void> check_replaceable(const std::filesystem::path& path) {
  struct statx file {};
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &file) != 0) return success();
  if ((file.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
    return fail(path.string() + " is a mount, so it cannot be replaced; mount its directory instead");
  }
  if ((file.stx_attributes & (STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND)) != 0) {
    return fail(path.string() + " is immutable or append-only, so it cannot be replaced; run chattr -ia on it");
  }
  return success();
}

}  // namespace

std::filesystem::path OutputFile::beside(const std::filesystem::path& path, const char* suffix) {
  return folder_of(path) / ("." + path.filename().string() + "." + suffix);
}

Fallible<OutputFile> OutputFile::open(const std::filesystem::path& path, std::chrono::seconds patience) {
  std::error_code error;
  std::filesystem::path whole = std::filesystem::absolute(path, error);  // a command may change its directory
  if (error) return fail(path.string() + ": " + error.message());
  const bool is_other = may_exist(whole) && !is_regular_file(std::filesystem::symlink_status(whole, error));
  if (!is_directory(folder_of(whole), error)) {
    return fail("--out: there is no directory " + folder_of(path).string() + " that this user can use; make it first");
  }
  if (is_other || !whole.has_filename()) {
    return misuse("--out: " + path.string() + " is a link, a directory or a device; give the path of a plain file");
  }
  BOOST_OUTCOME_TRYV(check_replaceable(whole));
  if (const auto links = hard_link_count(whole, error); !error && links > 1) {
    warn(path.string() + " has other hard links, which will keep the old content; make them symbolic links");
  }
  const std::string busy = "another process renders " + path.string() + "; stop that one first";
  BOOST_OUTCOME_TRY(FileLock lock, wait_for_lock(beside(whole, "lock"), busy, patience));
  return OutputFile(std::move(whole), std::move(lock));
}

bool OutputFile::holds(std::string_view content) const {
  const auto read = read_file(path_, content.size(), Privacy::open);
  if (!read) return false;
  const std::optional<ByteVector>& present = read.value();
  return present && as_text(*present) == content;
}

Fallible<void> OutputFile::stage(std::string_view content) const {
  discard();
  BOOST_OUTCOME_TRYV(check_replaceable(path_));
  struct stat old {};
  const bool replaces = ::lstat(path_.c_str(), &old) == 0 && S_ISREG(old.st_mode);
  const std::filesystem::path staged = staged_path();
  Descriptor file(::open(staged.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, replaces ? 0600 : 0644));
  if (!file.is_open()) return cannot("write", staged);
  if (replaces) {
    BOOST_OUTCOME_TRYV(copy_access(path_, old, staged, file));
  }
  if (!write_whole(file, content) || !file.close()) return cannot("write", staged);
  return success();
}

void OutputFile::discard() const { ::unlink(staged_path().c_str()); }

Fallible<void> OutputFile::commit() const {
  const std::filesystem::path staged = staged_path();
  if (std::rename(staged.c_str(), path_.c_str()) != 0) return cannot("replace", path_);
  sync_folder(folder_of(path_));  // if this fails, a crash may bring back the old file, which is then replaced again
  return success();
}

Fallible<void> OutputFile::set_pending() const {
  if (is_pending()) return success();
  return write_file_atomically(beside(path_, "pending"), {}, Privacy::open);
}

Fallible<void> OutputFile::clear_pending() const {
  const std::filesystem::path mark = beside(path_, "pending");
  if (::unlink(mark.c_str()) != 0 && errno != ENOENT) return cannot("remove", mark);
  return success();
}

Descriptor OutputFile::await_turn() const {
  const std::filesystem::path path = folder_of(path_) / ".quorumor-exec";
  Descriptor lock(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (struct stat folder{}; lock.is_open() && ::stat(folder_of(path_).c_str(), &folder) == 0) {
    // Only users that may write to the directory can take the lock, so that no other can delay a reload.
    const bool has_group = ::fchown(lock.get(), ::geteuid() == 0 ? folder.st_uid : ::geteuid(), folder.st_gid) == 0;
    const mode_t writers = 0200 | (folder.st_mode & (has_group ? 0022 : 0002));
    ::fchmod(lock.get(), writers | (writers << 1U));
  }
  if (!lock.is_open()) lock = Descriptor(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  if (!lock.is_open() || ::flock(lock.get(), LOCK_EX) != 0) {
    warn(cannot("lock", path).message + "; let this user write to it, or --exec may overlap with that of another file");
  }
  return lock;
}

}  // namespace quorumor::render
