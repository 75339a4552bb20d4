#include "services/state/member_checks.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// As for the members' field `usable`, accusations alone do not count: an unreachable member that answers is up.
bool has_failed_or_gone(const Member& member) noexcept {
  return member.is_failed() || !(member.is_live() || member.state == MemberState::unreachable);
}

}  // namespace

CheckResults MemberChecks::signed_results(const Member& member) const {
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
  CheckResults out = signed_results(member);
  if (out.empty()) return out;
  const Clearance clearance = access_.clearance_of(member);
  std::erase_if(out,
                [&](const auto& result) { return clearance.refusing(AllowKind::check, result.first).has_value(); });
  return out;
}

void MemberChecks::note_refusals(const Member& member) {
  if (access_.rules().empty()) return;
  const Clearance clearance = access_.clearance_of(member);
  for (const auto& result : signed_results(member)) {
    if (const auto rule = clearance.refusing(AllowKind::check, result.first)) {
      access_.note_refusal(member.id(), std::string(member.credential->credential.name),
                           {AllowKind::check, result.first, false}, *rule);
    }
  }
}

void MemberChecks::touch(const NodeId& id) {
  const StateStore::Held* const held = store_.find(id);
  if ((held != nullptr && held->image.checks()) || reported_.contains(id)) touched_.insert(id);
}

void MemberChecks::on_timer() {
  std::erase_if(unmet_, [this](const NodeId& id) {
    const Member* const member = s_.table.find(id);
    if (member != nullptr && !member->met) return false;
    touch(id);
    return true;
  });
}

void MemberChecks::on_call_end() {
  if (touched_.empty()) return;
  for (const NodeId& id : std::exchange(touched_, {})) {
    const Member* const member = s_.table.find(id);
    if (member == nullptr) continue;
    CheckResults now = results(*member);
    if (!member->met && std::ranges::any_of(now, [](const auto& result) { return result.second; })) {
      unmet_.insert(id);
    } else {
      report(*member, std::move(now));
    }
  }
}

void MemberChecks::report(const Member& member, CheckResults now) {
  const auto before = reported_.find(member.id());
  if (before == reported_.end() ? now.empty() : before->second == now) return;
  const std::string name(member.credential->credential.name);
  if (!now.empty()) return output(member, name, std::move(now));
  for (const Member* const other : s_.table.namesakes(member)) {
    CheckResults kept =
        other != &member && reported_.contains(other->id()) ? reported_.at(other->id()) : CheckResults{};
    if (kept.empty()) continue;
    output(member, to_hex(member.id()), {});
    return output(*other, name, std::move(kept));
  }
  output(member, name, {});
}

void MemberChecks::output(const Member& member, std::string name, CheckResults results) {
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
