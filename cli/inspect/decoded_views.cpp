#include "cli/inspect/decoded_views.h"

#include "base/codec.h"
#include "cli/inspect/decoded.h"
#include "cli/inspect/decoded_terms.h"
#include "pki/era_order.h"
#include "services/views/view_log.h"
#include "services/views/vote_file.h"

#include <boost/json/array.hpp>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::size_t kViewMagicBytes = 6;

json::object view_member_fields(const ViewMember& member) {
  return {{"name", member.name},
          {"id", to_hex(member.id)},
          {"zone", member.zone},
          {"roles", json::array(member.roles.begin(), member.roles.end())}};
}

json::object agreed_view_fields(const AgreedView& view) {
  json::array members, retained;
  for (const ViewMember& member : view.members) {
    members.emplace_back(view_member_fields(member)).get_object()["rank"] = member.rank;
  }
  for (const ViewVoter& voter : view.retained) retained.emplace_back(to_hex(voter.id));
  json::object out{{"view", to_string(view.number)}, {"digest", to_hex(view.digest)},
                   {"beta_ppm", view.beta_ppm},      {"liars", view.liars},
                   {"voters", view.voters.size()},   {"quorum", view.quorum()}};
  if (view.lease != kLeaseDefault) out["lease_ms"] = view.lease.count();
  out["members"] = std::move(members);
  out["retained_voters"] = std::move(retained);
  return out;
}

json::object view_step_fields(const ViewNumber& number, const ViewStep& step) {
  json::object out{{"view", to_string(number)}, {"round", step.round}, {"signers", step.precommits.size()}};
  const auto change = decode_view_change(step.change);
  if (!change) {
    out["change"] = "damaged";
    return out;
  }
  out["added"] = json_list(change->added, view_member_fields);
  out["removed"] = json_list(change->removed, [](const ViewRemoval& removal) {
    return json::object{{"id", to_hex(removal.id)}, {"reason", to_string(removal.reason)}};
  });
  return out;
}

json::object view_chain_fields(const char* format, const ViewChain& chain) {
  json::object out{{"format", format}, {"cluster", to_hex(chain.cluster)}, {"ordered", chain.order.has_value()}};
  out["first"] = agreed_view_fields(*chain.first);
  json::array steps;
  ViewNumber number = chain.first->number;
  for (const ViewStep& step : chain.steps) {
    number = number.next();
    steps.push_back(view_step_fields(number, step));
  }
  out["steps"] = std::move(steps);
  out["confirmations"] = chain.confirmations.size();
  out["credentials"] = chain.credentials.size();
  add_chain_fields(out, chain.endorsements);
  return out;
}

}  // namespace

std::optional<json::object> decoded_view_chain(Bytes bytes) {
  const auto chain = decode_view_chain(bytes);
  if (!chain) return std::nullopt;
  return view_chain_fields("chain of views", *chain);
}

std::optional<json::object> decoded_view_order(Bytes bytes) {
  const auto order = decode_view_order(bytes);
  if (!order) return std::nullopt;
  return json::object{{"format", "first view of an era"}, {"first", agreed_view_fields(*order->view)}};
}

std::optional<json::object> decoded_era_order(Bytes bytes) {
  const auto order = decode_era_order(bytes);
  if (!order) return std::nullopt;
  json::object out{{"format", "order to start views"},
                   {"label", order->features.label},
                   {"cluster", to_hex(order->features.cluster())},
                   {"authority", to_hex(order->features.authority)}};
  add_chain_fields(out, order->features.endorsements);
  out["first"] = agreed_view_fields(*order->first.view);
  return out;
}

std::optional<json::object> decoded_view_log(Bytes bytes) {
  Reader in(bytes);  // the chain, which follows the order, names the cluster
  in.raw(kViewMagicBytes);
  in.raw(in.u32());
  in.raw(kViewChainMagic.size());
  const auto log = ViewLog::decode(in.array<32>(), bytes);
  if (!log) return std::nullopt;
  json::object out = view_chain_fields("views of a node", log->chain());
  out["last"] = agreed_view_fields(*log->view());
  if (log->is_orphaned()) out["orphaned"] = true;
  return out;
}

std::optional<json::object> decoded_vote_file(Bytes bytes) {
  Reader in(bytes);
  in.raw(kViewMagicBytes);
  const ClusterId cluster = in.array<32>();
  const auto file = decode_vote_file(cluster, bytes);
  if (!file) return std::nullopt;
  return json::object{{"format", "votes of a node"},
                      {"cluster", to_hex(cluster)},
                      {"view", to_string(file->number)},
                      {"view_before", to_hex(file->view)},
                      {"proposed", file->state.proposal.has_value()},
                      {"prevoted", file->state.prevote.has_value()},
                      {"precommitted", file->state.precommit.has_value()},
                      {"locked", file->state.locked.has_value()}};
}

}  // namespace quorumor
