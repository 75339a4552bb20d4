// Terms and the root's orders, for `quorumor decode`.
#pragma once

#include "crypto/identity/term.h"

#include <boost/json/object.hpp>

#include <optional>
#include <span>

namespace quorumor {

boost::json::object term_fields(const Term& term);
// Adds `endorsements`, their number, and `term` if the chain has a term record.
void add_chain_fields(boost::json::object& out, std::span<const ByteVector> chain);
// An order of the root, or a node's file `succession`. Nothing if the bytes are not of that format.
std::optional<boost::json::object> decoded_succession(Bytes bytes);

}  // namespace quorumor
