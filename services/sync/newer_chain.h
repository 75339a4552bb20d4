// Tells the operator that members hold a newer chain of epochs, for which this node lacks witnesses (witnesses.h).
//
// One stolen keymaster can show such a chain. So `quorumor check` fails only if the node is also cut off, and the
// advice never contains the chain's name: the operator must read it on a trusted member.
#pragma once

#include "services/operations/described.h"
#include "services/operations/fields.h"

#include <string_view>

namespace quorumor {

struct ServiceInterface;

namespace api {

inline constexpr std::string_view kNewerChainSection = "newer_chain";
// The section of GET /v1/status. `cut_off`: no datagram of a member has arrived lately.
QUORUMOR_JSON_OBJECT(NewerChain, (Texts, shown_by), (Count, witnesses), (Count, needed), (bool, cut_off));

}  // namespace api

const ServiceInterface& newer_chain_interface();

}  // namespace quorumor
