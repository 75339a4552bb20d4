// What the operator of a world does with a root: name it, sign its orders, and give them to a node
// (docs/protocol/authority.md).
#pragma once

#include "services/succession/order/succession.h"
#include "services/views/chain/view.h"
#include "sim/world/world.h"
#include "wire/features.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace quorumor::sim {

struct RootKeys {
  Root root;                        // 2 of 3
  std::vector<SigningKey> signers;  // two of its keys
};
// Equal labels give the same keys.
RootKeys root_keys(const std::string& label = "root");
// The operator's root in the world's newest term, and the one that replaces it at the next change.
RootKeys present_root_keys(const World& world);
RootKeys next_root_keys(const World& world);

// The authority names the root at one running member. If that member accepts, new bundles carry the root too.
std::optional<Failure> name_root(World& world, World::Index by, const RootKeys& keys);

struct TermPlan {
  bool is_planned = true;
  std::vector<World::Index> members{};       // that stay; at least one is a keymaster
  std::map<World::Index, Serial> renewed{};  // serials that were issued after World::ledger_entry
  Features features = 0;                     // besides those of every cluster; views follow from `view`
  std::vector<World::Index> view{};          // some of `members`, the leader first; empty: no views
  Voting voting = Voting::everybody;
  ViewPtr continued{};        // if set, the first view continues this one, in place of `view`
  bool changes_root = false;  // to next_root_keys, which sign too
};
SigningKey next_authority(const World& world);
// The order for the term after the world's newest, signed by `keys.signers`. The world does not change. Null if the
// plan breaks a rule of the format, or if a later term has another root.
SuccessionPtr sign_succession(const World& world, const RootKeys& keys, const SigningKey& authority,
                              const TermPlan& plan);
// Signs that order with a new authority, which the world uses from then on. False if sign_succession fails.
bool begin_term(World& world, const RootKeys& keys, const TermPlan& plan);
// What a thief of the present root can make of a genuine change of the root: a single order that names the new root,
// and both orders without the new root's signatures. They list the same members under the thief's authority.
std::vector<SuccessionPtr> forge_root_changes(const World& world, const Succession& genuine);

// `quorumor apply` at a running node. Empty if the node has begun to write the order, or is in that term already.
std::optional<Failure> give_order(World& world, World::Index to, const Succession& order);
// Copies the order into the directory of a node that does not run.
void place_order(World& world, World::Index at, const Succession& order);

// Crashes the machine before the write of this number, where 0 is the next write of an order. Returns the meddler,
// which acts once.
std::uint64_t fall_while_entering(World& world, World::Index node, std::size_t write);

}  // namespace quorumor::sim
