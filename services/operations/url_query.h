// The parameters in a URL's query: NAME=VALUE&NAME=VALUE, with %XX for any byte and + for a space.
#pragma once

#include "base/failure.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

using UrlQuery = std::map<std::string, std::string, std::less<>>;

// A usage error if a name is not among `known` or comes twice, or if an escape is malformed.
Fallible<UrlQuery> parse_url_query(std::string_view query, const std::vector<std::string>& known);
// "?NAME=VALUE&...", without the parameters whose value is empty.
std::string url_query_text(const UrlQuery& query);

}  // namespace quorumor
