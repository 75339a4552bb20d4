#include "agent/runtime_settings.h"

#include "crypto/identity/cluster.h"
#include "services/access/own_pool.h"
#include "services/federation/foreign_pool.h"
#include "services/succession/terms.h"

namespace quorumor {

EnrolmentOptions enrolment_options(const AgentSettings& settings, bool bootstrap) {
  return {settings.dir, settings.invitation, settings.name, bootstrap};
}

RuntimeOptions runtime_options(const AgentSettings& settings, bool bootstrap) {
  RuntimeOptions out;
  out.directory = settings.dir;
  out.bind = settings.bind;
  if (!settings.advertise.empty()) out.advertise = settings.advertise;
  out.join = settings.join.empty() ? seeds_from_invitation(enrolment_options(settings, bootstrap)) : settings.join;
  for (const std::string& text : settings.networks) out.networks.push_back(AddressRange::parse(text).value());
  out.bootstrap = bootstrap;
  out.parameters = settings.parameters;
  out.minimum = settings.minimum;
  out.config = settings.config;
  out.tags = settings.tags;
  out.passphrase = {settings.passphrase_file, settings.passphrase_credential};
  out.events = {settings.quorum_events, settings.refused_events};
  out.allow = settings.allow;
  ForeignPools accepted;
  for (const AcceptSetting& pool : settings.accepted) {
    accepted.push_back({pool.name, pool.authority, make_cluster_id(pool.authority, pool.label), pool.liars, pool.root});
  }
  PoolNames names{settings.pool};
  for (const ForeignPool& pool : accepted) names.accepted.emplace(pool.name, pool.cluster);
  out.service_options.emplace_back(std::move(accepted));
  out.service_options.emplace_back(std::move(names));
  out.service_options.emplace_back(PinnedRoot{array_from_hex<sizeof(Digest)>(settings.root)});
  return out;
}

}  // namespace quorumor
