#include "sim/cast/guards.h"

#include "services/renewal/renewals.h"
#include "sim/cast/inspect.h"

#include <algorithm>
#include <vector>

namespace quorumor::sim {
namespace {

bool passes_guard(const Credential& credential, Guard guard) {
  if (guard == Guard::name) return credential.name.starts_with("n1") || credential.zone == "z1";
  return credential.has_role(kOpsRole) || credential.has_role(kKeymasterRole);
}

// True if the guard refuses a member whose name another one has taken.
bool guard_needs_name(const Credential& credential, Guard guard) {
  return guard == Guard::pair || (guard == Guard::name && credential.zone != "z1");
}

bool has_namesake(const World& world, World::Index machine) {
  for (World::Index i = 0; i < world.size(); ++i) {
    if (i != machine && world.credential(i).credential.name == world.credential(machine).credential.name) return true;
  }
  return false;
}

}  // namespace

Guard guard_of(std::string_view name) {
  if (name.starts_with("role-")) return Guard::role;
  if (name.starts_with("name-")) return Guard::name;
  return name.starts_with("pair-") ? Guard::pair : Guard::none;
}

bool has_rules(const Stage& stage, World::Index machine) {
  return stage.scenario.has_rules && machine != kFarPool && machine % 3 != 2;
}

AllowRules rules_of_guards() {
  const std::vector<std::string> roles{"role:ops", "role:keymaster"};
  const std::vector<AllowText> texts{{{"user:pair-*"}, roles, 2},
                                     {{"user:name-*"}, {"name:n1*", "zone:z1"}},
                                     {{"user:role-*", "query:role-*", "message:role-*", "state:role-"}, roles},
                                     {{"user:pair-1*", "user:name-1*"}, {}}};  // hidden by the first two
  return AllowRules::parse(texts).value();
}

std::optional<Permit> permit_of(const World& world, World::Index reader, World::Index sender, Guard guard) {
  const Member* const member = world.is_running(reader) ? held_by(world, reader, world.id(sender)) : nullptr;
  if (member == nullptr) return std::nullopt;
  std::vector<Credential> held{member->credential->whole()};
  if (member->renewal() != nullptr) held.push_back(member->renewal()->whole());
  const Bytes record = look_into(world, reader).services.get<Renewals>().find_newer(member->id(), held[0].serial);
  if (!record.empty()) held.push_back(decode_credential(content_of(record)).value());
  if (!std::ranges::all_of(held, [guard](const Credential& one) { return passes_guard(one, guard); })) return {};
  if (guard_needs_name(held[0], guard) && member->superseded) return std::nullopt;
  return Permit{world.boot(reader), held[0].serial, std::ranges::max(held, {}, &Credential::serial).serial};
}

bool admits_unlisted(const World& world, World::Index reader, World::Index sender, Guard guard) {
  const auto& core = CoreAccess::impl(world.peek(reader));
  const NodeId& id = world.id(sender);
  std::vector<Credential> held;
  const auto add_if_newer = [&held](Bytes record) {
    if (record.empty()) return;
    Credential credential = decode_credential(content_of(record)).value();
    if (held.empty() || credential.serial > held[0].serial) held.push_back(std::move(credential));
  };
  if (const auto* const origin = core.events.store.origin(id)) add_if_newer(origin->credential->record);
  add_if_newer(core.state.floors.credential_of(id));
  if (held.empty() || core.state.verdicts.is_evicted(id, held[0].identity, held.back().serial)) return false;
  add_if_newer(core.state.services.get<Renewals>().find_newer(id, held[0].serial));
  if (guard_needs_name(held[0], guard) && core.state.table.find_name(held[0].name) != nullptr) return false;
  return std::ranges::all_of(held, [guard](const Credential& one) { return passes_guard(one, guard); });
}

// An event has only the roles of the credential that signs it, which a reader with a newer one may not know.
Permits::Permits(const Stage& stage, World::Index sender, Guard guard) : sender_(sender), guard_(guard) {
  if (guard == Guard::none) return;
  const Credential signing = stage.world.peek(sender).credential();
  for (World::Index i = 0; passes_guard(signing, guard) && i < stage.cast.size(); ++i) {
    const auto permit = permit_of(stage.world, i, sender, guard);
    permits_.push_back(permit && permit->in_use <= signing.serial ? permit : std::nullopt);
  }
}

// No renewal of a run changes a name or a zone, so those hold for later processes too.
bool Permits::hold_at(const Stage& stage, World::Index reader) const {
  if (guard_ == Guard::none || !has_rules(stage, reader)) return true;
  if (guard_ != Guard::role && has_namesake(stage.world, sender_)) return false;
  if (guard_ == Guard::name) return passes_guard(stage.world.credential(sender_).credential, guard_);
  return reader < permits_.size() && permits_[reader] &&
         permits_[reader] == permit_of(stage.world, reader, sender_, guard_);
}

}  // namespace quorumor::sim
