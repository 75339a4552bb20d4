#include "sim/world/succession.h"

#include "node/core/services.h"
#include "services/succession/operations.h"
#include "services/succession/order/planned_order.h"
#include "services/succession/order/root_change.h"
#include "services/succession/terms.h"
#include "services/views/chain/view_order.h"
#include "sim/world/authority.h"
#include "sim/world/invitations.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

Persist::What order_slot() { return slot_of(*Terms::kDeclaration.file); }

Term first_term(const World& world, const Root& root) {
  return {.authority = world.authority_of(1).public_key(), .root = root};
}

// The first signature stays zero unless the authority has named this root.
SuccessionHead head_before(const World& world, const Root& root) {
  if (world.term() > 1) return world.order().head();
  SuccessionHead head{.label = "sim", .first = first_term(world, root)};
  for (const ByteVector& record : world.chain()) {
    if (decode_term_record(record) == head.first) head.first_signature = signature_of(record);
  }
  return head;
}

Credential listed_credential(const World& world, const TermPlan& plan, World::Index member) {
  Credential next = world.ledger_entry(member);
  const auto renewed = plan.renewed.find(member);
  if (renewed != plan.renewed.end()) next.serial = std::max(next.serial, renewed->second);
  ++next.serial.value;
  next.admitted.reset();
  return next;
}

// Empty if the plan has no views, or its view has no voter.
ByteVector first_view_order(const World& world, const SigningKey& authority, const TermPlan& plan) {
  const std::uint32_t era = first_era_of(world.term() + (plan.changes_root ? 2 : 1));
  const auto staying = [&](const NodeId& id) {
    const auto machine = world.find(id);
    return machine && std::ranges::count(plan.members, *machine) > 0 ? &world.ledger_entry(*machine) : nullptr;
  };
  std::vector<ViewMember> members;
  members.reserve(plan.view.size());
  for (const World::Index member : plan.view) members.push_back(ViewMember::of(world.ledger_entry(member)));
  const Digest seed = hash("quorumor simulated first view", {authority.public_key()});
  const ViewPtr view = plan.continued
                           ? continued_view(*plan.continued, era, staying)
                           : first_view(era, world.parameters().beta_ppm, seed, std::move(members), plan.voting);
  return view ? encode_view_order(sign_view_order(authority, world.cluster(), view)) : ByteVector{};
}

// The label of the operator's root gets a "+" at each change.
std::string present_root_label(const World& world) {
  std::string label = "root";
  for (std::uint32_t number = 2; number <= world.term(); ++number) {
    const SuccessionHead& head = world.order().head();
    if (head.term(number).root != head.term(number - 1).root) label += '+';
  }
  return label;
}

SuccessionPtr signed_by_root(SuccessionPtr order, const RootKeys& keys) {
  for (const SigningKey& key : keys.signers) {
    if (order) order = add_root_signature(*order, key);
  }
  return order;
}

}  // namespace

RootKeys root_keys(const std::string& label) {
  RootKeys out;
  std::vector<PublicKey> keys;
  for (const char* const holder : {" a", " b", " c"}) {
    keys.push_back(out.signers.emplace_back(machine_key(label + holder)).public_key());
  }
  out.root = Root::make(2, std::move(keys)).value_or(Root{});
  out.signers.pop_back();
  return out;
}

RootKeys present_root_keys(const World& world) { return root_keys(present_root_label(world)); }
RootKeys next_root_keys(const World& world) { return root_keys(present_root_label(world) + '+'); }

std::optional<Failure> name_root(World& world, World::Index by, const RootKeys& keys) {
  ByteVector record = sign_term(world.authority_of(1), world.cluster(), first_term(world, keys.root));
  const NameRoot command{{to_hex(record)}};
  auto failure = bring(world, by, [&](NodeCore& core) { return core.call(world.now_of(by), command); });
  if (!failure && world.term() == 1) world.set_chain({std::move(record)});
  return failure;
}

SigningKey next_authority(const World& world) {
  return machine_key("authority of term " + std::to_string(world.term() + 1));
}

SuccessionPtr sign_succession(const World& world, const RootKeys& keys, const SigningKey& authority,
                              const TermPlan& plan) {
  SuccessionOrder order{.is_planned = plan.is_planned, .at = world.wall_of(0), .parameters = world.parameters()};
  order.term.root = plan.changes_root ? next_root_keys(world).root : keys.root;
  order.parameters.features |= kBaseFeatures;
  order.term.features = plan.features | kBaseFeatures;
  if (!plan.view.empty()) order.term.features |= plan.voting == Voting::named ? kViews | kVoters : kViews;
  order.parameters.interval_floor_s = std::min(order.parameters.interval_floor_s, order.parameters.min_interval_s);
  std::vector<ByteVector> credentials;
  for (const World::Index member : plan.members) {
    const SignedCredential issued =
        issue_credential(authority, world.cluster(), listed_credential(world, plan, member));
    credentials.push_back(join_record(issued.content, issued.signature));
  }
  const ByteVector view = first_view_order(world, authority, plan);
  if (plan.continued && view.empty()) return nullptr;
  SuccessionHead before = head_before(world, keys.root);
  if (plan.changes_root) before = with_interim_order(std::move(before), order);
  SuccessionPtr out = propose_succession(authority, std::move(before), std::move(order), view, std::move(credentials));
  if (plan.changes_root) out = signed_by_root(std::move(out), next_root_keys(world));
  return signed_by_root(std::move(out), keys);
}

std::vector<SuccessionPtr> forge_root_changes(const World& world, const Succession& genuine) {
  const RootKeys stolen = present_root_keys(world);
  if (genuine.term().root == stolen.root) return {};
  const SigningKey thief = machine_key("authority of the root's thief");
  std::vector<ByteVector> credentials;
  for (const Succession::Listed& member : genuine.members()) {
    const SignedCredential issued =
        issue_credential(thief, world.cluster(), decode_credential(content_of(member.record)).value());
    credentials.push_back(join_record(issued.content, issued.signature));
  }
  SuccessionOrder order = genuine.order();
  order.term.features &= ~(kViews | kVoters);
  const auto forge = [&](const SuccessionHead& head) {
    return signed_by_root(propose_succession(thief, head, order, {}, credentials), stolen);
  };
  const SuccessionHead before = head_before(world, stolen.root);
  return {forge(before), forge(with_interim_order(before, order))};
}

bool begin_term(World& world, const RootKeys& keys, const TermPlan& plan) {
  SigningKey authority = next_authority(world);
  SuccessionPtr order = sign_succession(world, keys, authority, plan);
  if (!order) return false;
  world.begin_term(std::move(authority), std::move(order));
  return true;
}

std::optional<Failure> give_order(World& world, World::Index to, const Succession& order) {
  const Succeed command{make_payload(order.file())};
  return bring(world, to, [&](NodeCore& core) { return core.call(world.now_of(to), command); });
}

void place_order(World& world, World::Index at, const Succession& order) {
  world.put_file(at, order_slot(), order.file());
}

std::uint64_t fall_while_entering(World& world, World::Index node, std::size_t write) {
  auto meddler = [&world, node, write, seen = std::size_t{0}](NodeCore&, std::span<const Output> outputs) mutable {
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      const auto* const persist = std::get_if<Persist>(&outputs[i]);
      if (persist == nullptr || (seen == 0 && persist->what != order_slot())) continue;
      if (seen++ == write) world.set_fall(node, Fall{.outputs = i});
    }
    return outputs;
  };
  return world.add_meddler(node, meddler);
}

}  // namespace quorumor::sim
