// The machines of a world: their identities, credentials, addresses and clocks.
#include "sim/world/world_parts.h"

namespace quorumor::sim {

namespace {

// Two days before the beginning, for clocks that are behind.
constexpr std::uint64_t kFirstDraw = 1'700'000'000 / 3600 - 48;

std::optional<DrawOrigin> draws_of(const Credential& credential, const SigningKey& identity, std::uint32_t links) {
  if (!credential.has_role(kKeymasterRole)) return std::nullopt;
  return DrawOrigin{DrawNumber{kFirstDraw}, DrawChain(identity, links).tip()};
}

}  // namespace

World::Index World::add(NodeSpec spec) { return make(std::move(spec), nullptr); }

Endpoint World::next_address(std::optional<std::uint32_t> zone) {
  const std::size_t k = machines_of_zone_[zone]++;
  QUORUMOR_ASSERT(k < kZoneMax && zone.value_or(0) < kZonesMax);
  const auto high = static_cast<std::uint8_t>(k / 250), low = static_cast<std::uint8_t>(k % 250);
  if (!zone) return Endpoint::v4(10, high, low, 1, 7947);
  const auto net = static_cast<std::uint8_t>(11 + *zone / 250), subnet = static_cast<std::uint8_t>(*zone % 250);
  return Endpoint::v4(net, subnet, high, static_cast<std::uint8_t>(low + 1), 7947);
}

World::Index World::make(NodeSpec spec, const Node* twin_of) {
  auto node = std::make_unique<Node>();
  const auto n = nodes_.size();
  network_.set_zone(n, spec.zone.value_or(0));
  const SigningKey identity = SigningKey::generate(rng_);
  node->identity_seed = identity.seed();
  Credential c;
  rng_.fill(c.id);
  c.identity = identity.public_key();
  c.serial = Serial{1};
  c.not_before = spec.not_before;
  c.not_after = spec.not_after;
  c.name = spec.name;
  if (signed_zones_ && spec.zone && spec.signed_zone.empty()) spec.signed_zone = "z" + std::to_string(*spec.zone);
  c.zone = spec.signed_zone;
  c.roles = spec.roles;
  if (shared_secret_) c.roles.emplace_back(kSharedSecretRole);
  c.draws = draws_of(c, identity, chain_links_);
  node->authority = (spec.foreign_authority ? foreign_ : founder_).public_key();
  node->cluster = make_cluster_id(node->authority, "sim");
  if (!spec.foreign_authority) {
    node->endorsements = twin_of != nullptr ? twin_of->endorsements : chain_;
    node->term = twin_of != nullptr ? twin_of->term : term();
  }
  if (spec.invited) {
    node->identity_seed = Secret<32>::copy_of(spec.invited->identity_seed);
    node->credential = spec.invited->credential;
  } else if (twin_of == nullptr) {
    node->credential = issue_credential(spec.foreign_authority ? foreign_ : authority(), node->cluster, c);
  } else {
    node->identity_seed = twin_of->identity_seed.clone();
    node->credential = twin_of->credential;
  }
  node->ledger_entry = node->credential.credential;
  spec.has_hybrid_tls = spec.has_hybrid_tls || all_hybrid_tls_;
  node->spec = std::move(spec);
  views_.add(node->credential.credential.id);
  const NodeSpec& given = nodes_.emplace_back(std::move(node))->spec;
  if (given.replaces) {
    take_place(n, *given.replaces);
  } else {
    attach(n, given.router, given.zone);
  }
  return n;
}

World::Index World::add_clone_of(Index index) {
  const Node& original = *nodes_[index];
  const Index twin = make(original.spec, &original);
  Node& node = *nodes_[twin];
  node.disk = original.disk;
  return twin;
}

void World::set_roles(Index index, std::vector<std::string> roles) {
  Node& node = *nodes_[index];
  QUORUMOR_ASSERT(!node.core);
  Credential c = node.credential.credential;
  c.serial = Serial{c.serial.value + 1};
  c.roles = node.spec.roles = std::move(roles);
  c.draws = draws_of(c, SigningKey::from_seed(node.identity_seed.bytes()), chain_links_);
  const SigningKey& authority = node.spec.foreign_authority ? foreign_ : authority_of(node.term);
  set_credential(index, issue_credential(authority, node.cluster, c));
}

const SignedCredential& World::credential(Index node) const { return nodes_[node]->credential; }
void World::set_credential(Index node, SignedCredential c) {
  nodes_[node]->ledger_entry = c.credential;
  nodes_[node]->credential = std::move(c);
}
void World::set_endorsements(Index node, std::vector<ByteVector> records) {
  set_bundle(node, nodes_[node]->credential, std::move(records));
}
void World::set_ring(Index node, Bytes ring) { put_file(node, Persist::What::ring, ring); }
void World::put_file(Index node, Disk::What what, Bytes content) { nodes_[node]->disk.put(what, content); }
void World::set_seeds(Index node, std::vector<Index> seeds) { nodes_[node]->spec.seeds = std::move(seeds); }
void World::set_config(Index node, const Config& config) { nodes_[node]->spec.config = config; }
void World::set_hybrid_tls(Index node, bool on) { nodes_[node]->spec.has_hybrid_tls = on; }
void World::set_wall_offset(Index node, Duration offset) { nodes_[node]->wall_offset = offset; }

void World::set_wall_offset_now(Index index, Duration offset) {
  Node& node = *nodes_[index];
  look_at_clock(index);
  node.wall_offset = offset;
  if (node.core) node.core->set_wall_clock(now_of(index), wall(node));
  look_at_clock(index);
}

const ProcessClock& World::clock(Index node) const { return nodes_[node]->clock; }

// A core derives its wall clock from its monotonic clock, so the drift must be taken out before each call.
void World::correct_wall_clock(Index index) {
  const Node& node = *nodes_[index];
  if (node.core && node.clock.drifts()) node.core->set_wall_clock(now_of(index), wall(node));
}

// The daemon's driver looks before each call into the core. Linux slews both clocks together, so drift causes no
// resume. The watch therefore gets world time, and only at a start, around a step, and at the end of a pause.
void World::look_at_clock(Index index) {
  Node& node = *nodes_[index];
  if (!node.core || node.paused || node.fallen || !node.resumes.look(now_, wall(node))) return;
  ByteArray<32> entropy;
  rng_.fill(entropy);
  carry_out(index, node.core->resume(now_of(index), wall(node), entropy));
}

}  // namespace quorumor::sim
