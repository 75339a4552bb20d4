#include "membership/parts/names.h"

#include <algorithm>
#include <tuple>

namespace quorumor {
namespace {

bool reserves_name(const Member* member) noexcept {
  return member->credential->credential.has_role && member->state != MemberState::evicted && !is_revoked(*member);
}

// In ms since 1970. A member chooses its generation, so that of an evicted member does not count.
std::uint64_t admitted_or_started_ms(const Member& member) noexcept {
  const std::uint64_t issued = std::uint64_t{member.credential->credential.issued} * 1000;
  if (!member.core || member.state == MemberState::evicted) return issued;
  // The bits of a generation above the lowest 16 are the start of the process, in ms.
  return std::max(issued, member.core->core.at.generation.value >> 16);
}

// The greatest rank holds the name. The fields follow the numbered rules in names.h, and the id breaks ties.
// `is_reserved` says that a member with a role has this name.
auto name_rank(const Member& member, bool is_reserved) noexcept {
  const HeldCredential::Parsed& credential = member.credential->credential;
  const bool answers = may_answer(member);
  const std::uint64_t date = answers ? std::uint64_t{credential.issued} : admitted_or_started_ms(member);
  return std::tuple(!(is_reserved && credential.is_invited), answers, answers && !credential.is_invited,
                    member.core.has_value(), date, member.id());
}

}  // namespace

// Liars can make a member Unreachable, so only this node's own probes decide there.
bool may_answer(const Member& member) noexcept {
  const bool is_present = member.is_live() || member.state == MemberState::unreachable;
  return is_present && !member.lapsed && !member.is_failed();
}

const Member& choose_holder(std::span<Member* const> namesakes) noexcept {
  const bool is_reserved = std::any_of(namesakes.begin(), namesakes.end(), reserves_name);
  return **std::max_element(namesakes.begin(), namesakes.end(), [is_reserved](const Member* a, const Member* b) {
    return name_rank(*a, is_reserved) < name_rank(*b, is_reserved);
  });
}

const Member* holder_of(const Needs<ReadsTable>& node, std::string_view name) noexcept {
  const Member* const any = node.table.find_name(name);
  if (any == nullptr) return nullptr;
  const auto namesakes = node.table.namesakes(*any);
  if (namesakes.empty()) return any;
  const Member& best = choose_holder(namesakes);
  if (!best.superseded) return &best;
  // The best member stays superseded until this node has heard it. Meanwhile the name means its present holder.
  const auto present = std::find_if(namesakes.begin(), namesakes.end(), [](const Member* m) { return !m->superseded; });
  return present != namesakes.end() ? *present : &best;
}

// The id goes first: an invited member could choose another member's id as its name.
const Member* find_by_name_or_id(const Needs<ReadsTable>& node, std::string_view word) {
  const auto id = array_from_hex<sizeof(NodeId)>(word);
  const Member* const by_id = id ? node.table.find(*id) : nullptr;
  return by_id != nullptr ? by_id : holder_of(node, word);
}

bool shares_name(const Needs<ReadsTable>& node, const Member& member) noexcept {
  const auto namesakes = node.table.namesakes(member);
  const auto also_holds = [&member](const Member* m) { return m != &member && !m->superseded; };
  return !member.superseded && std::any_of(namesakes.begin(), namesakes.end(), also_holds);
}

std::string reported_name(const Member& member) {
  return member.superseded ? to_hex(member.id()) : std::string(member.credential->credential.name);
}

}  // namespace quorumor
