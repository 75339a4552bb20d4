// Files that survive a crash, a full disk and a bad umask.
// Writing: temporary file in the same folder, write, fsync, rename, fsync of the folder; on any error the old file is
// still in place and the temporary file is removed.
// Reading: bounded in size, and refused if anybody but the owner may read or write a file that should be private.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "crypto/primitives/secret.h"
#include "pki/files/descriptor.h"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>

namespace quorumor {

// secret: 0600 whatever the umask; reading refuses looser modes, another owner and symbolic links.
// open: mode as the umask sets it; any owner and any path (another user may have copied a bundle here).
// provided: for reading a secret that the operator or an orchestrator supplies. Kubernetes mounts it as a link to a
// file of root, which the pod's group may read. Refuses other owners, write access of the group, and any access of
// others.
enum class Privacy { secret, open, provided };

// The content of a file that may be secret: zeroed on destruction.
class WipedBytes {
 public:
  explicit WipedBytes(ByteVector from) noexcept : bytes_(std::move(from)) {}
  WipedBytes(WipedBytes&&) noexcept = default;
  WipedBytes& operator=(WipedBytes&& other) noexcept {
    if (this != &other) {
      wipe(bytes_);
      bytes_ = std::move(other.bytes_);
    }
    return *this;
  }
  ~WipedBytes() { wipe(bytes_); }

  Bytes view() const noexcept { return bytes_; }
  MutableBytes view() noexcept { return bytes_; }

 private:
  ByteVector bytes_;
};

// Never follows a symbolic link at `path`: the link is replaced, and its target stays unchanged.
// `before_rename` gets the complete temporary file. If it fails, so does the write.
using BeforeRename = std::function<Fallible<void>(const std::filesystem::path& temporary)>;
Fallible<void> write_file_atomically(const std::filesystem::path& path, Bytes content, Privacy privacy,
                                     const BeforeRename& before_rename = nullptr);
// The same with Privacy::secret. The replaced file is overwritten with zeros before it is deleted, unless it has
// another hard link (which may be a backup). This is best effort: copy-on-write file systems, data journals, flash
// drives, snapshots or a crash at this moment may keep the old bytes.
Fallible<void> replace_secret_file(const std::filesystem::path& path, Bytes content);
// Appends to an existing file and syncs it. On error the file is as long as before; if the process or the machine dies
// meanwhile, the file may end with a part of the content. Refuses a symbolic link.
Fallible<void> append_to_file(const std::filesystem::path& path, Bytes content);
// Empty if the file does not exist. Fails if it is not a regular file, is larger than `limit` bytes, cannot be read, or
// (secret) belongs to another user, is readable or writable by group or others, or is a symbolic link.
Fallible<std::optional<ByteVector>> read_file(const std::filesystem::path& path, std::size_t limit, Privacy privacy);
// The same, but fails if the file does not exist.
Fallible<WipedBytes> read_existing_file(const std::string& path, std::size_t limit, Privacy privacy);
// For configuration that anybody may read, but that only root and this user may change. Both follow links, and refuse
// another owner, and write access of group or others. They also refuse such access to a directory above the path,
// unless it has the sticky bit, as /tmp does.
Fallible<void> check_protected_directory(const std::filesystem::path& path);
Fallible<ByteVector> read_protected_file(const std::filesystem::path& path, std::size_t limit);
// Also true for a dangling link and for a path that cannot be examined, so that a file that may exist is not
// overwritten.
bool may_exist(const std::filesystem::path& path);
// Fails if permissions keep this user from creating `path`. Call it first, because may_exist is true in a closed
// folder.
Fallible<void> check_may_create(const std::filesystem::path& path);
// True only if the folder is known to hold a node's identity. A folder that this user cannot enter gives false.
bool holds_identity(const std::filesystem::path& folder);
// Creates the directory and its parents with mode 0700; an existing one must belong to this user and not be open to
// group or others.
Fallible<void> make_private_directory(const std::filesystem::path& path);
Fallible<void> check_private_directory(const std::filesystem::path& path);
// Undoes Kubernetes's fsGroup, which opens a whole volume to one of this process's groups at each mount, and marks its
// directories as setgid. Changes only a directory with that mark which is empty or holds this user's file `marker`, so
// that a mistyped path cannot close a shared folder. Returns true if `path` is the root of such a volume: it belongs to
// root and stays open to the group, and the caller accepts it without check_private_directory (docs/adr/build.md).
bool reclaim_volume(const std::filesystem::path& path, const char* marker);
// Adds the suffix to the file's name (replacing an older file of that name), so that nothing is lost.
void set_aside(const std::filesystem::path& path, const char* suffix = ".damaged");
// Deletes temporary files in `folder` left by a process that was killed while writing. Overwrites them first, because
// they may hold secrets. `of`: only those of the file of this name. Requires: nobody else writes there (the caller
// holds a lock).
void remove_leftovers(const std::filesystem::path& folder, const std::string& of = {});

// The folder that holds `path`; "." for a bare name.
std::filesystem::path folder_of(const std::filesystem::path& path);
// Makes renames in the folder durable. Returns 0 or the error.
int sync_folder(const std::filesystem::path& folder);

// The path quoted for a shell, so that a command in a message can be pasted.
std::string shell_word(const std::filesystem::path& path);

// An exclusive lock on a file, held until destroyed or the process ends. The file is not deleted: otherwise two
// processes could lock two files of the same name.
class FileLock {
 public:
  static Fallible<FileLock> acquire(const std::filesystem::path& path, const std::string& busy_message);

 private:
  explicit FileLock(Descriptor file) : file_(std::move(file)) {}
  Descriptor file_;
};

}  // namespace quorumor
