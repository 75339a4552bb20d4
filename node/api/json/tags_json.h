// A node's tags in the admin API's JSON: {"KEY": "VALUE", ...}, and the changes that a command asks for.
#pragma once

#include "node/io/runtime/own_tags.h"

#include <boost/json/object.hpp>

#include <string>
#include <string_view>

namespace quorumor {

boost::json::object tags_json(const Tags& tags);

}  // namespace quorumor
