// What `quorumor verify` concludes from a chain of views (services/views/chain/view_chain.h).
//
// Valid certificates alone prove nothing: one member can invent a view in which it is the only voter. The chain is
// proved if the authority has signed its first view, or if more members vouch for it than can lie. That bound never
// comes from the chain alone.
#pragma once

#include "cli/inspect/trusted_authority.h"
#include "services/views/chain/view_chain.h"

#include <boost/json/object.hpp>

#include <optional>
#include <string>

namespace quorumor {

struct LiarBound {
  std::optional<std::size_t> liars{};    // B, as the reader states it
  std::optional<std::size_t> members{};  // otherwise B is beta of this many members
};

struct ChainReport {
  bool is_proved = false;
  std::string text{};
  boost::json::object json{};
};

ChainReport report_chain(Bytes file, const TrustedAuthority& authority, const LiarBound& bound);

}  // namespace quorumor
