#include "node/api/json/tags_json.h"
#include "node/api/json/requests.h"

#include "node/api/json/json_body.h"
#include "node/api/json/json_values.h"

#include <boost/json/serialize.hpp>

namespace quorumor {

namespace json = boost::json;

namespace {

Failure not_changes() {
  return misuse("the body must be {\"set\": {\"KEY\": \"VALUE\", ...}, \"delete\": [\"KEY\", ...]}, or one of the two");
}

std::string plain(const json::string& from) { return {from.data(), from.size()}; }

}  // namespace

json::object tags_json(const Tags& tags) {
  json::object out;
  for (const auto& [key, value] : tags) out[key] = json_text(value);
  return out;
}

Fallible<TagChanges> parse_tag_changes(std::string_view body) {
  BOOST_OUTCOME_TRY(const json::object object, parse_object(body));
  const json::value* const set = object.if_contains("set");
  const json::value* const gone = object.if_contains("delete");
  const std::size_t known = (set != nullptr ? 1U : 0U) + (gone != nullptr ? 1U : 0U);
  if (known == 0 || object.size() != known) return not_changes();
  if ((set != nullptr && !set->is_object()) || (gone != nullptr && !gone->is_array())) return not_changes();
  TagChanges out;
  if (gone != nullptr) {
    for (const json::value& key : gone->get_array()) {
      if (!key.is_string()) return not_changes();
      out[plain(key.get_string())] = std::nullopt;
    }
  }
  if (set != nullptr) {
    for (const auto& entry : set->get_object()) {
      if (!entry.value().is_string()) return not_changes();
      out[std::string(entry.key().data(), entry.key().size())] = plain(entry.value().get_string());
    }
  }
  return out;
}

std::string tag_changes_json(const TagChanges& changes) {
  json::object set;
  json::array gone;
  for (const auto& [key, value] : changes) {
    if (value) {
      set[key] = json_text(*value);
    } else {
      gone.push_back(json_text(key));
    }
  }
  json::object out;
  out["set"] = std::move(set);
  out["delete"] = std::move(gone);
  return json::serialize(out);
}

}  // namespace quorumor
