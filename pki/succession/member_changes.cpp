#include "pki/succession/member_changes.h"

#include "base/text.h"
#include "base/typed_text.h"
#include "crypto/identity/record.h"

#include <algorithm>
#include <array>
#include <map>

namespace quorumor {
namespace {

constexpr std::string_view kNoteCountMark = "quorumor-changes: ", kNoteLineMark = "quorumor-change: ";
constexpr std::array<const char*, 3> kMemberChangeWords{"dropped", "new", "changed"};

// The newest credential of each id that the node has not revoked, and that has not expired.
std::map<NodeId, Credential> accepted_members(const NodeReport& node, WallTime now) {
  Ledger known(node.authorities.cluster());
  Authorities signers = node.authorities;
  signers.endorse_all(node.evidence.endorsements);
  learn_evidence(known, node.evidence, signers, now);
  std::vector<Credential> all = known.namesakes();
  all.insert(all.end(), known.entries().begin(), known.entries().end());
  std::map<NodeId, Credential> out;
  for (Credential& one : all) {
    if (known.is_revoked(one) || one.not_after <= now || node.convicted.contains(one.identity)) continue;
    std::erase(one.roles, kSharedSecretRole);
    out.emplace(one.id, one);
  }
  return out;
}

std::optional<MemberChange> decode_change(std::string_view words) {
  const std::size_t first = words.find(' '), last = words.rfind(' ');
  if (first == last) return std::nullopt;
  const auto* const kind = std::ranges::find(kMemberChangeWords, words.substr(0, first));
  const std::string name(words.substr(first + 1, last - first - 1));
  const auto id = array_from_hex<sizeof(NodeId)>(std::string(words.substr(last + 1)));
  if (kind == kMemberChangeWords.end() || !is_valid_member_name(name) || !id) return std::nullopt;
  return MemberChange{static_cast<MemberChange::Kind>(kind - kMemberChangeWords.begin()), name, *id};
}

}  // namespace

const char* to_string(MemberChange::Kind kind) noexcept { return kMemberChangeWords[static_cast<std::size_t>(kind)]; }

MemberChanges member_changes(const NodeReport& node, const Succession& order, WallTime now) {
  using Kind = MemberChange::Kind;
  std::map<NodeId, Credential> present = accepted_members(node, now);
  MemberChanges out;
  for (const Succession::Listed& member : order.members()) {
    const Credential next = decode_credential(content_of(member.record)).value();
    const auto found = present.find(next.id);
    if (found == present.end() || found->second.identity != next.identity) {
      out.insert({Kind::added, next.name, next.id});
      continue;
    }
    const Credential& held = found->second;
    if (held.name != next.name || held.zone != next.zone || !std::ranges::is_permutation(held.roles, next.roles)) {
      out.insert({Kind::changed, next.name, next.id});
    }
    present.erase(found);
  }
  for (const auto& [id, held] : present) out.insert({Kind::dropped, held.name, id});
  return out;
}

std::string encode_changes_note(const MemberChanges& changes) {
  std::string out = std::string(kNoteCountMark) + std::to_string(changes.size()) + "\n";
  for (const MemberChange& one : changes) {
    out += std::string(kNoteLineMark) + to_string(one.kind) + " " + one.name + " " + to_hex(one.id) + "\n";
  }
  return out;
}

std::optional<MemberChanges> decode_changes_note(std::string_view text) {
  MemberChanges out;
  std::optional<std::size_t> count;
  while (!text.empty() && out.size() <= kMemberChangesMax) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    // A mail may have quoted or indented the line.
    if (const std::size_t at = line.find(kNoteCountMark); at != std::string_view::npos) {
      count = parse_unsigned<std::size_t>(trim(line.substr(at + kNoteCountMark.size())));
    }
    if (const std::size_t at = line.find(kNoteLineMark); at != std::string_view::npos) {
      if (auto change = decode_change(trim(line.substr(at + kNoteLineMark.size())))) out.insert(std::move(*change));
    }
  }
  if (count != out.size() || out.size() > kMemberChangesMax) return std::nullopt;
  return out;
}

}  // namespace quorumor
