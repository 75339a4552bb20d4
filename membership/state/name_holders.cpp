#include "membership/state/name_holders.h"

#include "membership/parts/names.h"
#include "membership/parts/service.h"

#include <algorithm>

namespace quorumor {
namespace {

// True if the member cannot hold the name, whether `best` answers or not.
bool is_barred_by(const Member& best, const Member& member) noexcept {
  return best.credential->credential.has_role && member.credential->credential.is_invited;
}

bool has_admitted_itself(const Member& member) noexcept { return member.credential->credential.admitted_itself; }

}  // namespace

void NameHolders::before_notice(Member& member, bool says_alive) {
  const auto namesakes = s_.table.namesakes(member);
  if (!namesakes.empty() && may_answer(choose_holder(namesakes))) assign_name(member, says_alive ? &member : nullptr);
}

void NameHolders::on_change(Member& member) {
  if (member.has_namesake || member.superseded) assign_name(member, /*already_announced=*/nullptr);
}

void NameHolders::on_credential(Member& member) {
  const auto namesakes = s_.table.namesakes(member);
  // The table indexes members by name. A member whose name has changed is still listed under the former one.
  const bool is_listed = member.has_namesake ? std::ranges::find(namesakes, &member) != namesakes.end()
                                             : s_.table.find_name(member.credential->credential.name) == &member;
  if (!is_listed) {
    release(member);
    s_.table.list_name(member);
  }
  on_change(member);
}

void NameHolders::release(Member& member) {
  if (Member* const other = s_.table.unlist_name(member)) on_change(*other);
}

void NameHolders::on_period() {
  for (const auto& [name, namesakes] : s_.table.shared_names())
    assign_name(*namesakes.front(), /*already_announced=*/nullptr);
}

std::vector<Member*> NameHolders::former_holders(const Member& member) const {
  std::vector<Member*> out;
  if (member.superseded) return out;
  for (Member* const m : s_.table.namesakes(member)) {
    const bool is_gone = m != s_.self && m->state != MemberState::unknown && !m->is_live() && !may_answer(*m);
    if (m->superseded && is_gone && !s_.services.keep(*m)) out.push_back(m);
  }
  return out;
}

bool NameHolders::is_awaited(const Member& member) const noexcept {
  const bool is_remembered = member.expected && member.core && member.state == MemberState::unknown && !member.omitted;
  return !member.met && &member != s_.self && (is_remembered || may_answer(member)) &&
         s_.now < member.state_since + kPatience * s_.config.probe_interval;
}

// The rule does not count a remembered member as answering, so any such member may turn out to be the best.
bool NameHolders::is_undecided(std::span<Member* const> namesakes, const Member& best) const {
  std::size_t rivals = 0;
  bool waits = false;
  for (const Member* const m : namesakes) {
    if (is_barred_by(best, *m)) continue;
    const bool awaited = is_awaited(*m);
    if (awaited || may_answer(*m)) ++rivals;
    if (awaited && (m == &best || !may_answer(*m))) waits = true;
  }
  return waits && rivals > 1;
}

void NameHolders::assign_name(Member& member, const Member* already_announced) {
  const auto namesakes = s_.table.namesakes(member);
  if (namesakes.empty()) return set_superseded(member, /*superseded=*/false, already_announced);
  const Member& best = choose_holder(namesakes);
  const bool undecided = is_undecided(namesakes, best);
  const auto holds = [&](const Member& m) {
    const bool answers = may_answer(m) && !is_awaited(m);
    if (undecided) return answers && !m.superseded && !is_barred_by(best, m);
    // Under a shared secret, members sign their own credentials, and all that answer hold the name.
    return &m == &best || (answers && has_admitted_itself(m) && has_admitted_itself(best));
  };
  for (Member* const m : namesakes) {
    if (!holds(*m)) set_superseded(*m, /*superseded=*/true, already_announced);
    if (m->superseded && m->state == MemberState::dead && best.omitted && !m->omitted) {
      s_.table.set_omitted(*m, true);
      s_.snapshot_dirty = true;
    }
  }
  for (Member* const m : namesakes) {
    if (holds(*m)) set_superseded(*m, /*superseded=*/false, already_announced);
  }
}

void NameHolders::set_superseded(Member& member, bool superseded, const Member* already_announced) {
  if (member.superseded == superseded) return;
  member.superseded = superseded;
  const bool is_up = member.state == MemberState::alive && may_answer(member) && &member != s_.self;
  if (!superseded && is_up && &member != already_announced) s_.event(Event::Kind::member_alive, member, kGainedName);
  s_.services.tell(&Service::on_name, member);
}

}  // namespace quorumor
