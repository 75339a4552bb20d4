// How an order for a new term changes the cluster's members. The order lists only the members that stay, so a signer
// needs a comparison: with a node's export, or from the proposer's note.
//
// The note is text after the order's block, which every release skips. Nothing signs it.
//   quorumor-changes: COUNT
//   quorumor-change: dropped|new|changed NAME ID
#pragma once

#include "pki/succession/member_choice.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace quorumor {

struct MemberChange {
  enum class Kind : std::uint8_t { dropped, added, changed };  // changed: in its name, roles or zone
  Kind kind = Kind::dropped;
  std::string name;
  NodeId id{};
  friend auto operator<=>(const MemberChange&, const MemberChange&) = default;
};
using MemberChanges = std::set<MemberChange>;
inline constexpr std::size_t kMemberChangesMax = 4 * kSuccessionMembersMax;

const char* to_string(MemberChange::Kind kind) noexcept;  // "dropped", "new" or "changed"

// Compares the order with the credentials that the node accepts. A member with another key is dropped and new.
MemberChanges member_changes(const NodeReport& node, const Succession& order, WallTime now);

std::string encode_changes_note(const MemberChanges& changes);
// Empty unless the text has a whole note. Copies of one note count once.
std::optional<MemberChanges> decode_changes_note(std::string_view text);

}  // namespace quorumor
