#include "services/state/member_checks.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// Accusations alone do not count: an `unreachable` member has too few accusers to be declared dead, and is up if it
// answers this node. The API's member list computes its field `usable` by the same rule.
bool has_failed_or_gone(const Member& member) noexcept {
  return member.is_failed() || !(member.is_live() || member.state == MemberState::unreachable);
}

}  // namespace

// The member's results before the [[allow]] rules apply. All are failing if the process that signed them has ended.
CheckResults MemberChecks::unfiltered_results(const Member& member) const {
  const StateStore::Held* const held = store_.find(member.id());
  if (held == nullptr || member.superseded) return {};
  CheckResults results = decode_check_results(bytes_of(held->image.checks())).value_or(CheckResults{});
  const bool is_newest = member.core && member.core->core.at.generation == held->head.generation;
  if (!is_newest || has_failed_or_gone(member)) {
    for (auto& result : results) result.second = false;
  }
  return results;
}

CheckResults MemberChecks::results(const Member& member) const {
  CheckResults out = unfiltered_results(member);
  if (out.empty()) return out;
  const Clearance clearance = access_.clearance_of(member);
  std::erase_if(out,
                [&](const auto& result) { return clearance.refusing(AllowKind::check, result.first).has_value(); });
  return out;
}

void MemberChecks::note_refusals(const Member& member) {
  if (access_.rules().empty()) return;
  const Clearance clearance = access_.clearance_of(member);
  for (const auto& result : unfiltered_results(member)) {
    if (const auto rule = clearance.refusing(AllowKind::check, result.first)) {
      access_.note_refusal(member.id(), std::string(member.credential->credential.name),
                           {AllowKind::check, result.first, /*is_prefix=*/false}, *rule);
    }
  }
}

void MemberChecks::mark_dirty(const NodeId& id) {
  const StateStore::Held* const held = store_.find(id);
  if ((held != nullptr && held->image.checks()) || reported_.contains(id)) dirty_.insert(id);
}

void MemberChecks::on_timer() {
  std::erase_if(unmet_, [this](const NodeId& id) {
    const Member* const member = s_.table.find(id);
    if (member != nullptr && !member->met) return false;
    mark_dirty(id);
    return true;
  });
}

void MemberChecks::on_call_end() {
  if (dirty_.empty()) return;
  for (const NodeId& id : std::exchange(dirty_, {})) {
    const Member* const member = s_.table.find(id);
    if (member == nullptr) continue;
    CheckResults current = results(*member);
    if (!member->met && std::ranges::any_of(current, [](const auto& result) { return result.second; })) {
      unmet_.insert(id);
    } else {
      report_if_changed(*member, std::move(current));
    }
  }
}

// Pushes a notice if the results differ from those that were last reported.
void MemberChecks::report_if_changed(const Member& member, CheckResults current) {
  const auto before = reported_.find(member.id());
  if (before == reported_.end() ? current.empty() : before->second == current) return;
  const std::string name(member.credential->credential.name);
  if (!current.empty()) return push_notice(member, name, std::move(current));
  // The member's results have ended. Applications go by names, so those of a namesake must not end with them.
  for (const Member* const other : s_.table.namesakes(member)) {
    CheckResults namesake_results =
        other != &member && reported_.contains(other->id()) ? reported_.at(other->id()) : CheckResults{};
    if (namesake_results.empty()) continue;
    push_notice(member, to_hex(member.id()), {});
    return push_notice(*other, name, std::move(namesake_results));
  }
  push_notice(member, name, {});
}

void MemberChecks::push_notice(const Member& member, std::string name, CheckResults results) {
  Delivery event;
  event.kind = kChecksNotice;
  event.senders.push_back(access_.principal_of(member));
  event.id = member.id();
  event.name = std::move(name);
  if (member.core) event.generation = member.core->core.at.generation;
  std::string lines;
  for (const auto& [check, is_passing] : results) {
    lines.append(check).append(" ").append(check_word(is_passing)).append("\n");
  }
  event.detail = results;
  if (results.empty()) {
    reported_.erase(member.id());
  } else {
    event.large = make_payload(std::move(lines));
    reported_.insert_or_assign(member.id(), std::move(results));
  }
  s_.out.push(std::move(event));
}

}  // namespace quorumor
