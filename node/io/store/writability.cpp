#include "node/io/store/writability.h"

#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <system_error>

namespace quorumor {

Fallible<void> check_directory_writable(const std::filesystem::path& directory) {
  const auto refusal = [&directory](ErrorCode code, const std::string& reason) {
    return fail(code, "cannot write in " + directory.string() + ": " + reason);
  };
  struct statvfs volume {};
  if (::access(directory.c_str(), W_OK | X_OK) != 0 || ::statvfs(directory.c_str(), &volume) != 0) {
    const int error = errno;
    return refusal(ErrorCode::disk, std::generic_category().message(error) + "; check the directory and its mount");
  }
  // A total of 0 means that the file system has no such limit. Root may use the reserved blocks.
  if (volume.f_blocks > 0 && (::geteuid() == 0 ? volume.f_bfree : volume.f_bavail) == 0) {
    return refusal(ErrorCode::unavailable, "No space left on device; free some space");
  }
  if (volume.f_files > 0 && volume.f_ffree == 0) {
    return refusal(ErrorCode::unavailable, "the file system has no inodes left; delete some files");
  }
  return success();
}

bool is_served_remotely(const std::filesystem::path& directory) {
  // NFS, FUSE, CIFS, SMB2, Ceph and 9P. Older kernel headers do not name all of them.
  constexpr std::array<std::uint32_t, 6> kRemoteTypes{0x6969,     0x65735546, 0xff534d42,
                                                      0xfe534d42, 0x00c36400, 0x01021997};
  struct statfs volume {};
  return ::statfs(directory.c_str(), &volume) == 0 &&
         std::ranges::count(kRemoteTypes, static_cast<std::uint32_t>(volume.f_type)) > 0;
}

}  // namespace quorumor
