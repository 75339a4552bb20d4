#include "membership/state/forget_member.h"

#include "membership/parts/service.h"
#include "membership/state/reaper.h"

namespace quorumor {

std::optional<NotForgotten> ForgetMember::apply(const Services& services) const {
  const Reaper::Needs& state = services.get<Reaper>().state();
  NotForgotten why{std::string(name)};
  bool is_any_gone = false;
  for (const Member* const m : state.table.all()) {
    if (m->credential->credential.name != name && to_hex(m->id()) != name) continue;
    if (m != state.self && !m->is_live() && !services.keep(*m)) {
      state.effects.post(MemberForgotten{m->id()});
      is_any_gone = true;
    } else {
      why.state = m->state;
      why.is_self = m == state.self;
      // A service keeps a member that is gone only while it is a voter of the agreed view.
      why.is_voter = !m->is_live() && services.keep(*m);
    }
  }
  return is_any_gone ? std::nullopt : std::optional(why);
}

std::string to_string(const NotForgotten& why) {
  if (why.is_self) return why.name + " is this node itself";
  if (why.is_voter) return why.name + " is still a voter of the agreed view; revoke it first";
  if (why.state == MemberState::unknown) return "there is no member '" + why.name + "'";
  return why.name + " is " + to_string(why.state) +
         ": only members that are dead, unreachable, evicted or have left can be forgotten";
}

}  // namespace quorumor
