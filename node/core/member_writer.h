// What this process has written of its member list, so that it writes only what has changed since
// (membership/table/member_log.h): the whole at first, then changes, and the whole again once these have outgrown it.
//
// Changes are found by comparing: of each member there is a hash of what was last written. So nothing that changes a
// member has to report it, and no report can be missing. Cost: one look at each member, at most once in ten seconds,
// and only after a change.
#pragma once

#include "membership/table/member_log.h"
#include "membership/table/per_member.h"

namespace quorumor {

struct MemberWriter {
  explicit MemberWriter(const MemberTable& table) : hashes(table) {}

  PerMember<std::uint64_t> hashes;
  std::vector<Floor> floors;     // of the members that were forgotten since: their records on disk no longer count
  std::size_t whole_bytes = 0;   // 0: nothing is written yet
  std::size_t change_bytes = 0;  // behind the whole
  Snapshot head;                 // without its lists
};

}  // namespace quorumor
