#include "node/io/store/verdict_store.h"

#include "pki/files/descriptor.h"
#include "pki/files/file.h"
#include "services/revocation/verdict_file.h"

#include <fcntl.h>
#include <unistd.h>

namespace quorumor {
namespace {

bool write_and_sync_at(const Descriptor& file, std::size_t offset, Bytes bytes) {
  const ssize_t written = ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  return written == static_cast<ssize_t>(bytes.size()) && ::fdatasync(file.get()) == 0;
}

// The plan comes from the file as it is now, so a file that was removed, replaced or damaged is never extended.
bool grow_verdict_file(const std::filesystem::path& path, Bytes content) {
  const auto stored = read_file(path, kVerdictBytesMax, Privacy::secret);
  const auto growth = stored && stored.value() ? plan_verdict_growth(*stored.value(), content) : std::nullopt;
  // Without new records this may repeat a failed sync, after which the kernel no longer writes those pages.
  if (!growth || growth->records.empty()) return false;
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  return file.is_open() && write_and_sync_at(file, growth->offset, growth->records) &&
         write_and_sync_at(file, 0, growth->header);
}

}  // namespace

Fallible<void> store_verdicts(const std::filesystem::path& file, Bytes content) {
  if (content.size() < kGrowingVerdictsBytesMin) return write_file_atomically(file, content, Privacy::secret);
  if (grow_verdict_file(file, content)) return success();
  const ByteVector whole = to_growing_verdicts(content);
  return write_file_atomically(file, whole.empty() ? content : Bytes(whole), Privacy::secret);
}

}  // namespace quorumor
