// A restored authority lacks the revocations that came after its backup. A renewal with a higher serial would undo one.
// So `restore` leaves the file `restored` in the directory, and these rules hold while it is there:
//
// * Nobody is renewed until the authority has learnt from an export. An export does not count if it is older than the
//   backup, or more than a day older than the restore.
// * A renewal then takes the time of that export as its serial, and not the present time. A revocation covers all
//   serials up to its own time, so one that came after the export still covers the renewal.
// * The file is removed by the export of a running member that is newer than the restore.
//
// The file has the three times of RestoreMark in seconds since 1970, separated by spaces. The last is 0 if it is empty.
#pragma once

#include "base/failure.h"
#include "pki/invitations/learning.h"

#include <filesystem>
#include <optional>

namespace quorumor {

struct RestoreMark {
  WallTime backed_up;  // zero if the backup does not state it
  WallTime restored;
  std::optional<WallTime> known_until{};  // the ledger has all revocations up to then; empty before the first export

  WallTime oldest_export() const noexcept;
  friend bool operator==(const RestoreMark&, const RestoreMark&) = default;
};

// The mark once the authority has learnt from this node.
std::optional<RestoreMark> mark_after_learning(RestoreMark mark, const NodeEvidence& node);

Fallible<std::optional<RestoreMark>> read_restore_mark(const std::filesystem::path& folder);
// An empty `mark` removes the file.
Fallible<void> write_restore_mark(const std::filesystem::path& folder, const std::optional<RestoreMark>& mark);

}  // namespace quorumor
