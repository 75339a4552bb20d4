// Newer credentials of members, by their operators and by whoever passes them on before: a bundle is no secret.
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"

namespace quorumor::sim {

void Run::on_renew(const Action& action) {
  for (const Index i : pick(action.who, world_, cast_, Eligible::any, rng_)) {
    if (cast_[i].revoked) continue;
    const SignedCredential next = next_credential(world_, i, issued_[i]);
    issued_[i] = next.credential.serial;
    note("renew", i);
    if (action.peers.kind == Picks::Kind::none) {
      install_renewal(i, next);
      continue;
    }
    for (const Index by : pick(action.peers, world_, cast_, Eligible::running, rng_)) {
      if (by != i && world_.is_running(by) && !cast_[by].paused) hand_out(world_, by, next);
    }
    if (action.lasts) later(*action.lasts, [this, i, next] { install_renewal(i, next); });
  }
}

// By its operator. Whoever is revoked meanwhile gets no more of them.
void Run::install_renewal(Index i, const SignedCredential& next) {
  if (!cast_[i].revoked && !cast_[i].paused) install(world_, i, next);
}

// All that was ever issued to it.
Serial Run::newest_serial_of(Index i) const {
  const auto issued = issued_.find(i);
  Serial newest = world_.credential(i).credential.serial;
  for (const Hired& h : hired_) newest = std::max(newest, h.adversary->spare_serial(i));
  return issued == issued_.end() ? newest : std::max(issued->second, newest);
}

}  // namespace quorumor::sim
