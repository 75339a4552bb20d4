#include "node/core/parts.h"

#include "defense/quorum/quorum_policy.h"
#include "defense/quorum/trusting_policy.h"

#include <algorithm>

namespace quorumor {

Authorities authorities_of(const CoreOptions& options) {
  Authorities out(options.authority, options.cluster);
  const auto later = options.endorsements.empty() ? std::nullopt : decode_term_record(options.endorsements.front());
  if (later && later->number > 1) out.carry(options.endorsements.front());
  out.endorse_all(endorsements_of(options.verdicts));
  out.endorse_all(options.endorsements);
  return out;
}

NodeParts::NodeParts(CoreOptions&& options, const Config& settings, Instant start, WallTime wall)
    : cluster(options.cluster),
      authorities(authorities_of(options)),
      identity(std::move(options.identity)),
      draws(identity, options.draw_links),
      generation(options.generation),
      advertise(std::move(options.advertise)),
      metadata(std::move(options.metadata)),
      software(std::move(options.software)),
      config(settings),
      public_rng(options.entropy, "public"),
      secret_rng(options.entropy, "secret"),
      ring(options.ring && options.ring->cluster() == authorities.term_id() ? std::move(*options.ring)
                                                                            : Keyring(authorities.term_id())),
      links(options.cluster, options.credential.credential.id, SessionKey::generate(secret_rng)),
      table(std::min(settings.members_max + 1, kSnapshotMembersMax)),  // with this node itself; all must fit a snapshot
      verdicts(authorities.term().features),
      minimum(options.minimum),
      persisted_basis(options.snapshot.live_peak),
      members_told(options.members_told),
      members_told_at(options.members_told_at),
      census(options.snapshot.heard_peak),
      out(kOutputsMax),
      files(std::move(options.files)),
      service_options(std::move(options.service_options)),
      now(start),
      wall_offset(wall.time_since_epoch() - start.time_since_epoch()) {
  wipe(options.entropy);  // it determines the first session key
  ByteVector record = join_record(options.credential.content, options.credential.signature);
  self = table.insert(std::move(options.credential), std::move(record));
  QUORUMOR_ASSERT(self != nullptr);
  self->met = self->heard = true;
  sampler.set_groups(Groups(std::move(options.networks), std::move(options.system_of)));
  adapt_policy();
}

void NodeParts::introduce_members(Policy& to) const {
  std::size_t met = 0;
  for (const auto& m : table.all()) {
    to.on_state(m->id(), m->lapsed ? MemberState::unknown : m->state);
    met += m->is_live() && m->met ? 1 : 0;
  }
  to.on_live(to.probes_itself() ? std::max<std::size_t>(met, 1) : live, now);
}

void NodeParts::adapt_policy() {
  history.follow(ring, id());
  // By the newest key: one that is announced and withheld changes nothing.
  const Keyring::Entry* newest = ring.newest_with_key();
  const bool defends =
      newest == nullptr || newest->announcement.announcement.parameters.defense || minimum.value().defense;
  // A new policy starts from the present n, or a keymaster could lower k by switching the defense off and on.
  if (!policy || defends != policy->probes_itself()) {
    if (policy && policy->probes_itself()) persisted_basis = basis();
    if (defends) {
      policy = std::make_unique<QuorumPolicy>(id(), persisted_basis, minimum.value());
    } else {
      policy = std::make_unique<TrustingPolicy>(config.suspicion_mult);
    }
    introduce_members(*policy);
  }
  policy->on_ring(ring);
  adapt_census();
}

// The newer word counts. Why the authority's may be the greater: liars may show an early epoch, of when the cluster was
// small. Why it may be the smaller: the cluster has shrunk and no keymaster is left, or a keymaster has lied. The
// first epoch is no word on that: its signer had met nobody yet.
void NodeParts::adapt_census() {
  const Keyring::Entry* newest = ring.newest_with_key();
  if (newest == nullptr) return;
  const Announcement& a = newest->announcement.announcement;
  const bool is_told = members_told != 0 && (a.epoch == Epoch{1} || a.signed_at < members_told_at);
  const std::uint32_t beta_ppm = std::max(a.parameters.beta_ppm, minimum.value().beta_ppm);
  census.set_stated(is_told ? members_told : a.census, beta_ppm);
}

}  // namespace quorumor
