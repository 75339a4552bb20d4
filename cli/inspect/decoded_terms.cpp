#include "cli/inspect/decoded_terms.h"

#include "cli/inspect/decoded.h"
#include "cli/inspect/decoded_views.h"
#include "pki/times.h"
#include "services/succession/order/succession.h"

#include <boost/json/array.hpp>

#include <algorithm>

namespace quorumor {
namespace {

namespace json = boost::json;

json::object succession_order_fields(const SuccessionOrder& order, const Root& signers) {
  json::array keys;
  for (const RootSignature& one : order.signatures) keys.emplace_back(to_hex(signers.keys[one.key]));
  return {{"term", term_fields(order.term)},
          {"planned", order.is_planned},
          {"at", to_text(order.at)},
          {"signatures_needed", signers.threshold},
          {"signing_keys", std::move(keys)}};
}

}  // namespace

json::object term_fields(const Term& term) {
  return {{"number", term.number},
          {"authority", to_hex(term.authority)},
          {"features", feature_list(term.features)},
          {"root", to_hex(term.root.fingerprint())},
          {"root_threshold", term.root.threshold},
          {"root_keys", hex_list(term.root.keys)}};
}

void add_chain_fields(json::object& out, std::span<const ByteVector> chain) {
  out["endorsements"] = chain.size() - static_cast<std::size_t>(std::ranges::count_if(chain, is_term_record));
  for (const ByteVector& record : chain) {
    if (const auto term = decode_term_record(record)) out["term"] = term_fields(*term);
  }
}

std::optional<json::object> decoded_succession(Bytes bytes) {
  const SuccessionPtr succession = Succession::decode(bytes);
  if (!succession) return std::nullopt;
  const SuccessionHead& head = succession->head();
  json::object out{{"format", "order of the root"},         {"label", head.label},
                   {"cluster", to_hex(head.cluster())},     {"signed_by", to_hex(head.signers().fingerprint())},
                   {"signatures", "present, not verified"}, {"first_term", term_fields(head.first)}};
  json::array orders, members;
  for (const SuccessionOrder& order : head.orders) {
    orders.push_back(succession_order_fields(order, head.term(order.term.number - 1).root));
  }
  out["orders"] = std::move(orders);
  if (const auto view = decoded_view_order(succession->first_view())) out["first_view"] = view->at("first");
  for (const Succession::Listed& member : succession->members()) {
    members.push_back(json::object{{"name", decode_credential(content_of(member.record)).value().name},
                                   {"id", to_hex(member.id)},
                                   {"identity_key", to_hex(member.identity)},
                                   {"keymaster", member.is_keymaster}});
  }
  out["members"] = std::move(members);
  return out;
}

}  // namespace quorumor
