// The file `votes.stamp` tells whether `votes` is the file that this node wrote last, or a copy of one. A voter with a
// copy may have forgotten later votes (services/views/abstention.h).
//
//   mark 32 | mark 32
//
// A *mark* is a hash of the inode number, the birth time and the content of `votes`. A node has that file from its
// first start, so that every backup has one. The stamp is written just before `votes` is replaced, with the marks of
// the old and the new file, so a crash between the two writes does no harm.
//
//  * A copy has another inode or birth time. So has a restore over the existing file, because each write of `votes`
//    makes a new inode. A restore of the very file that is in place has lost nothing, and is not noticed.
//  * A reboot, a new mount, a rename of the directory, chmod and chown change no mark.
//  * Files without a stamp count as original. A damaged stamp matches nothing.
//  * A rolled-back snapshot of the file system or the machine cannot be noticed.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

#include <filesystem>

namespace quorumor {

Fallible<bool> are_votes_copied(const std::filesystem::path& directory);
// Stamps the present files as original, unless they have a stamp. If `votes` is missing, it gets `no_votes`.
Fallible<void> ensure_votes_stamp(const std::filesystem::path& directory, Bytes no_votes);
// Replaces `votes`. The new file counts as original.
Fallible<void> write_stamped_votes(const std::filesystem::path& directory, Bytes content);

}  // namespace quorumor
