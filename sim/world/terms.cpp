// The authorities of a world, and the term in which each machine is.
#include "services/succession/order/succession.h"
#include "sim/world/world_parts.h"

namespace quorumor::sim {

const SigningKey& World::authority_of(std::uint32_t term) const noexcept {
  return term == 1 ? founder_ : later_terms_[term - 2].authority;
}

ClusterId World::term_id(std::uint32_t term) const noexcept {
  return Term{.number = term, .authority = authority_of(term).public_key()}.id(cluster_);
}

void World::begin_term(SigningKey authority, std::shared_ptr<const Succession> order) {
  // The interim term of a new root has no authority, so its entry gets a key that signs nothing.
  if (order->term().number == term() + 2)
    later_terms_.push_back({SigningKey::from_seed(order->head().digest()), order});
  QUORUMOR_ASSERT(order->term().number == term() + 1 && order->term().authority == authority.public_key());
  chain_ = {order->head().term_record()};
  for (const auto& node : nodes_) {
    const Succession::Listed* const listed = order->find(node->ledger_entry.id, node->ledger_entry.identity);
    if (listed != nullptr) node->ledger_entry = decode_credential(content_of(listed->record)).value();
  }
  later_terms_.push_back({std::move(authority), std::move(order)});
}

bool World::is_listed(Index node, std::uint32_t term) const {
  const Credential& entry = nodes_[node]->ledger_entry;
  return later_terms_[term - 2].order->find(entry.id, entry.identity) != nullptr;
}

std::uint32_t World::term_of(Index node) const { return nodes_[node]->term; }
std::optional<Instant> World::term_since(Index node) const { return nodes_[node]->term_since; }
void World::set_root_setting(Index node, const Digest& fingerprint) { nodes_[node]->root_setting = fingerprint; }
const std::optional<Digest>& World::root_setting(Index node) const { return nodes_[node]->root_setting; }
const std::optional<Digest>& World::pinned_root(Index node) const { return nodes_[node]->pinned_root; }
const Credential& World::ledger_entry(Index node) const { return nodes_[node]->ledger_entry; }
const std::vector<ByteVector>& World::chain_of(Index node) const { return nodes_[node]->endorsements; }

void World::set_bundle(Index index, SignedCredential credential, std::vector<ByteVector> chain) {
  Node& node = *nodes_[index];
  const auto record = chain.empty() ? std::nullopt : decode_term_record(chain.front());
  const std::uint32_t number = record ? record->number : 1;
  if (number != node.term) node.term_since.reset();
  node.term = number;
  node.credential = std::move(credential);
  node.endorsements = std::move(chain);
}

}  // namespace quorumor::sim
