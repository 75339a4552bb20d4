#include "sim/world/authority.h"

#include "node/core/impl.h"
#include "services/renewal/commands.h"
#include "services/revocation/commands.h"

#include <algorithm>

namespace quorumor::sim {

namespace {

ByteVector sign(const World& world, SignDomain domain, const ByteVector& content) {
  return join_record(content, world.authority().sign(domain, world.cluster(), content));
}

WallTime some_time(const World& world) {
  return wall_from_seconds(1'700'000'000) +
         std::chrono::duration_cast<std::chrono::milliseconds>(world.now().time_since_epoch());
}

}  // namespace

ByteVector sign_revocation(const World& world, World::Index subject, std::string reason, std::optional<Serial> serial) {
  Revocation r;
  r.id = world.id(subject);
  r.serial = serial.value_or(world.credential(subject).credential.serial);
  r.at = some_time(world);
  r.reason = std::move(reason);
  return sign(world, SignDomain::revocation, encode_revocation(r));
}

ByteVector sign_force_leave(World& world, World::Index subject, World::Index witness,
                            std::optional<Generation> generation) {
  ForceLeave f;
  f.id = world.id(subject);
  f.at = some_time(world);
  world.peek(witness).for_each_member([&](const MemberView& m) {
    if (m.id == f.id) f.generation = m.at.generation;
  });
  f.generation = generation.value_or(f.generation);
  return sign(world, SignDomain::force_leave, encode_force_leave(f));
}

std::optional<VerdictError> revoke(World& world, World::Index subject, World::Index by, std::string reason,
                                   std::optional<Serial> serial) {
  const ByteVector record = sign_revocation(world, subject, std::move(reason), serial);
  return bring(world, by, [&](NodeCore& core) {
    return core.call(world.now_of(by), PublishOrder{RumorKind::revocation, record});
  });
}

std::optional<VerdictError> force_leave(World& world, World::Index subject, World::Index by) {
  const ByteVector record = sign_force_leave(world, subject, by);
  return bring(world, by, [&](NodeCore& core) {
    return core.call(world.now_of(by), PublishOrder{RumorKind::force_leave, record});
  });
}

SignedCredential next_credential(const World& world, World::Index subject, Serial issued) {
  const bool is_in_term = world.term_of(subject) == world.term();
  Credential next = is_in_term ? world.credential(subject).credential : world.ledger_entry(subject);
  next.serial = Serial{std::max(next.serial, issued).value + 1};
  return issue_credential(world.authority(), world.cluster(), next);
}

void hand_out(World& world, World::Index to, const SignedCredential& credential) {
  const ByteVector record = join_record(credential.content, credential.signature);
  world.act(to, [&](NodeCore& core) {
    auto& impl = CoreAccess::impl(core);
    impl.begin(world.now_of(to));
    impl.intake.take({RumorKind::credential, record, {}});
    return impl.end();
  });
}

void install(World& world, World::Index subject, const SignedCredential& credential) {
  if (world.term_of(subject) != world.term()) return;
  if (world.credential(subject).credential.serial >= credential.credential.serial) return;
  world.set_credential(subject, credential);
  if (world.is_running(subject)) {
    bring(world, subject,
          [&](NodeCore& core) { return core.call(world.now_of(subject), RenewCredential{credential}); });
  }
}

void reissue(World& world, World::Index subject) { world.set_credential(subject, next_credential(world, subject)); }

std::optional<RenewError> renew(World& world, World::Index subject) {
  reissue(world, subject);
  if (!world.is_running(subject)) return std::nullopt;
  return bring(world, subject, [&](NodeCore& core) {
    return core.call(world.now_of(subject), RenewCredential{world.credential(subject)});
  });
}

}  // namespace quorumor::sim
