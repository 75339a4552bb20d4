// The files of agreed views, for `quorumor decode`. Each function returns nothing if the bytes are not of its format.
#pragma once

#include "base/bytes.h"

#include <boost/json/object.hpp>

#include <optional>

namespace quorumor {

std::optional<boost::json::object> decoded_view_chain(Bytes bytes);
std::optional<boost::json::object> decoded_view_order(Bytes bytes);
std::optional<boost::json::object> decoded_era_order(Bytes bytes);
std::optional<boost::json::object> decoded_view_log(Bytes bytes);   // a node's file `views`
std::optional<boost::json::object> decoded_vote_file(Bytes bytes);  // a node's file `votes`

}  // namespace quorumor
