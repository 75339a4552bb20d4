// Decides which member stands for each name, and whether it is up. Several ids can have one name, for example after a
// machine was reinstalled. The handlers' member events and the members' field `usable` both follow from this decision,
// so they agree. agent/handlers/member_roster.h has the rules.
#pragma once

#include "membership/parts/results/stats.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

namespace quorumor {

// `unconfirmed`: listed, but this process has not met the member yet.
enum class Presence : std::uint8_t { unconfirmed, failed, left, up };

struct PresentMember {
  Presence status;
  MemberView view;
};
using PresentMembers = std::map<std::string_view, PresentMember>;  // by name

// `own`: the presence of this node. The caller decides about superseded members.
inline Presence presence_of(const MemberView& member, Presence own) noexcept {
  if (member.state == MemberState::evicted) return Presence::left;
  if (member.self) return own;
  if (member.state == MemberState::left) return Presence::left;
  if (member.failed) return Presence::failed;
  return member.met && member.state != MemberState::unknown ? Presence::up : Presence::unconfirmed;
}

// `table` calls its argument with every member. The views are valid until the next call into the core.
template <class Table, class StatusOf>
PresentMembers present_members(const Table& table, const StatusOf& status_of) {
  // The highest rank stands for the name. In this order: a confirmed member, one that need not yield to the holder of
  // the name, the newest process, the highest id.
  const auto rank = [](const PresentMember& p) {
    const bool must_yield = p.view.superseded && p.status == Presence::up;
    return std::tuple(p.status != Presence::unconfirmed, !must_yield, p.view.at.generation, p.view.id);
  };
  // If the newer process is down, an older one that is up takes over, provided that it was heard more recently (`heard`
  // is an age). Otherwise the older one may have crashed unnoticed before the newer one replaced it.
  const auto takes_over = [](const PresentMember& older, const PresentMember& newer) {
    const bool is_heard_later =
        older.view.self || !newer.view.heard || older.view.heard.value_or(Duration::max()) < *newer.view.heard;
    return older.status == Presence::up && !older.view.superseded && newer.status != Presence::up && is_heard_later;
  };
  PresentMembers names;
  std::vector<PresentMember> others;  // older than another id of the same name
  table([&](const MemberView& member) {
    const PresentMember present{status_of(member), member};
    const auto [held, is_new] = names.try_emplace(member.name, present);
    if (is_new) return;
    others.push_back(rank(held->second) < rank(present) ? std::exchange(held->second, present) : present);
  });
  std::sort(others.begin(), others.end(), [&](const auto& a, const auto& b) { return rank(b) < rank(a); });
  for (const PresentMember& other : others) {
    if (PresentMember& held = names.at(other.view.name); takes_over(other, held)) held = other;
  }
  return names;
}

// A restarted node can meet members before its first sync ends. It is up from then on.
inline bool is_any_up(const PresentMembers& names) {
  return std::any_of(names.begin(), names.end(), [](const auto& one) { return one.second.status == Presence::up; });
}

}  // namespace quorumor
