#include "services/sync/newer_chain.h"

#include "base/text.h"
#include "services/keys/grafts.h"
#include "services/operations/interface.h"
#include "services/sync/ring_exchange.h"
#include "services/sync/sessions.h"
#include "services/sync/witnesses.h"

#include <algorithm>

namespace quorumor {
namespace {

// Of several newer chains, the one that most members have shown.
const ForeignChains::Chain* find_newer_chain(const Needs<ReadsRing, ReadsForeign>& node) {
  const Keyring::Entry* const own = node.ring.newest_with_key();
  const ForeignChains::Chain* best = nullptr;
  for (const ForeignChains::Chain& chain : node.foreign.all()) {
    if (own == nullptr || chain.epoch <= own->epoch()) continue;
    if (best == nullptr || chain.shown_by.size() > best->shown_by.size()) best = &chain;
  }
  return best;
}

boost::json::value newer_chain_section(const Services& services) {
  const Sessions::Needs& node = services.get<Sessions>().state();
  const ForeignChains::Chain* const chain = find_newer_chain(node);
  if (chain == nullptr) return nullptr;
  api::NewerChain out{};
  for (const NodeId& id : chain->shown_by) {
    if (const Member* const member = node.table.find(id))
      out.shown_by.emplace_back(member->credential->credential.name);
  }
  std::ranges::sort(out.shown_by);
  for (const Digest& link : chain->links)
    out.witnesses = std::max<std::size_t>(out.witnesses, node.grafts.witnesses_of(link, node.now).value_or(0));
  out.needed = needed_to_graft(node);
  out.cut_off = services.get<Witnesses>().recent_senders().is_empty();
  return api::to_json(out);
}

std::string newer_chain_line(const boost::json::value& section) {
  const auto chain = api::from_json<api::NewerChain>(section);
  return "shown by " + comma_list(chain.shown_by) + ", with " + std::to_string(chain.witnesses) + " of " +
         std::to_string(chain.needed) + " witnesses";
}

CheckResult check_newer_chain(const boost::json::value& section) {
  const auto chain = api::from_json<api::NewerChain>(section);
  const std::string text =
      "this node has not taken the newer keys " + newer_chain_line(section) +
      (chain.witnesses < chain.needed ? "; if this lasts over five minutes, start more members"
                                      : "; wait ten minutes for the members that share its old keys") +
      ", or read the line \"chain:\" of `quorumor keys list "
      "--dir KEYMASTERDIR` on a keymaster that you trust, and run `quorumor keys adopt CHAIN` here";
  return chain.cut_off ? CheckResult{"chain", /*is_well=*/false, text} : CheckResult::warning("chain", text);
}

}  // namespace

const ServiceInterface& newer_chain_interface() {
  static const ServiceInterface offered{
      .status = {{api::kNewerChainSection, newer_chain_section, "newer keys", newer_chain_line, check_newer_chain}}};
  return offered;
}

}  // namespace quorumor
