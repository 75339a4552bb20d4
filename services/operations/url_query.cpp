#include "services/operations/url_query.h"

#include "base/bytes.h"
#include "base/text.h"

#include <algorithm>

namespace quorumor {
namespace {

Fallible<std::string> url_decoded(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      out += text[at] == '+' ? ' ' : text[at];
      continue;
    }
    const auto byte = array_from_hex<1>(text.substr(at + 1, 2));
    if (!byte) return misuse("a '%' in the query must be followed by two hexadecimal digits");
    out += static_cast<char>(byte->front());
    at += 2;
  }
  return out;
}

std::string url_encoded(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    const bool is_plain = is_letter || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
    out += is_plain ? std::string(1, c) : '%' + to_hex(as_bytes(std::string_view(&c, 1)));
  }
  return out;
}

}  // namespace

Fallible<UrlQuery> parse_url_query(std::string_view query, const std::vector<std::string>& known) {
  if (known.empty() && !query.empty()) return misuse("this path takes no query");
  UrlQuery out;
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    const std::size_t equals = pair.find('=');
    const std::string name(pair.substr(0, equals));
    if (equals == std::string_view::npos || std::find(known.begin(), known.end(), name) == known.end()) {
      return misuse("the query must be NAME=VALUE&..., with these names: " + comma_list(known));
    }
    BOOST_OUTCOME_TRY(std::string value, url_decoded(pair.substr(equals + 1)));
    if (!out.emplace(name, std::move(value)).second) return misuse("the query has " + name + " twice");
  }
  return out;
}

std::string url_query_text(const UrlQuery& query) {
  std::string out;
  for (const auto& [name, value] : query) {
    if (!value.empty()) out.append(out.empty() ? "?" : "&").append(name).append("=").append(url_encoded(value));
  }
  return out;
}

}  // namespace quorumor
