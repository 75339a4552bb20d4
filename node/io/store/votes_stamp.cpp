#include "node/io/store/votes_stamp.h"

#include "base/codec.h"
#include "crypto/primitives/hash.h"
#include "pki/files/file.h"
#include "services/views/vote_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <optional>

namespace quorumor {
namespace {

constexpr std::size_t kStampReadMax = 4096;

// The device number is left out, because it can change with each mount. Some file systems have no birth time.
Fallible<Digest> mark_of(const std::filesystem::path& path, Bytes content) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return fail("cannot examine " + path.string() + ": " + std::strerror(errno));
  struct statx more {};
  const bool has_birth =
      ::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &more) == 0 && (more.stx_mask & STATX_BTIME) != 0;
  ByteArray<20> place{};
  Writer out(place);
  out.u64(status.st_ino);
  out.u64(has_birth ? static_cast<std::uint64_t>(more.stx_btime.tv_sec) : 0);
  out.u32(has_birth ? more.stx_btime.tv_nsec : 0);
  return hash("quorumor votes stamp", {place, content});
}

// The mark of the present files; empty if they are a copy, or if `votes` is missing.
Fallible<std::optional<Digest>> original_mark(const std::filesystem::path& directory) {
  const std::filesystem::path file = directory / kVoteFileName;
  BOOST_OUTCOME_TRY(const auto votes, read_file(file, kVoteFileBytesMax, Privacy::secret));
  if (!votes) return std::optional<Digest>();
  BOOST_OUTCOME_TRY(const Digest mark, mark_of(file, *votes));
  BOOST_OUTCOME_TRY(const auto stamp, read_file(directory / kVoteStampName, kStampReadMax, Privacy::secret));
  if (!stamp) return std::optional(mark);
  Reader in(*stamp);
  const Digest before = in.array<32>(), after = in.array<32>();
  return mark == before || mark == after ? std::optional(mark) : std::nullopt;
}

Fallible<void> write_stamp(const std::filesystem::path& directory, const Digest& before, const Digest& after) {
  ByteArray<64> stamp{};
  Writer out(stamp);
  out.raw(before);
  out.raw(after);
  return write_file_atomically(directory / kVoteStampName, stamp, Privacy::secret);
}

}  // namespace

Fallible<bool> are_votes_copied(const std::filesystem::path& directory) {
  if (!may_exist(directory / kVoteStampName)) return false;
  BOOST_OUTCOME_TRY(const auto mark, original_mark(directory));
  return !mark.has_value();
}

Fallible<void> ensure_votes_stamp(const std::filesystem::path& directory, Bytes no_votes) {
  if (may_exist(directory / kVoteStampName)) return success();
  if (!may_exist(directory / kVoteFileName)) {
    BOOST_OUTCOME_TRYV(write_file_atomically(directory / kVoteFileName, no_votes, Privacy::secret));
  }
  BOOST_OUTCOME_TRY(const auto mark, original_mark(directory));
  return mark ? write_stamp(directory, *mark, *mark) : success();
}

Fallible<void> write_stamped_votes(const std::filesystem::path& directory, Bytes content) {
  const auto stamp = [&](const std::filesystem::path& temporary) -> Fallible<void> {
    BOOST_OUTCOME_TRY(const Digest after, mark_of(temporary, content));
    const auto before = original_mark(directory);  // an unreadable file must not prevent its own replacement
    return write_stamp(directory, before ? before.value().value_or(after) : after, after);
  };
  return write_file_atomically(directory / kVoteFileName, content, Privacy::secret, stamp);
}

}  // namespace quorumor
