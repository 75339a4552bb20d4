#include "bindings/c/arguments.h"

#include "base/text.h"
#include "base/typed_text.h"

#include <algorithm>

namespace quorumor::c {
namespace {

std::vector<std::string> split_at_commas(std::string_view text) {
  std::vector<std::string> out;
  for (std::size_t from = 0, end = 0; !trim(text).empty() && from <= text.size(); from = end + 1) {
    end = std::min(text.find(',', from), text.size());
    out.emplace_back(text.substr(from, end - from));
  }
  return out;
}

}  // namespace

std::string value_from(const quorumor_pair& pair) { return bytes_from(pair.value, pair.size, "value"); }

Payload payload_from(const void* payload, std::size_t size) {
  return std::make_shared<const std::string>(bytes_from(payload, size, "payload"));
}

QueryOptions query_options_from(std::uint32_t timeout_ms, const quorumor_filter* filter, bool large_answers) {
  QueryOptions out{.timeout = Milliseconds(timeout_ms), .large_answers = large_answers};
  if (filter == nullptr) return out;
  for (const char* name : span_from(filter->names.items, filter->names.count, "names")) {
    out.names.push_back(text_from(name, "names"));
  }
  for (const quorumor_pair& tag : span_from(filter->tags.items, filter->tags.count, "tags")) {
    out.tags[text_from(tag.key, "key")].push_back(value_from(tag));
  }
  out.zone = optional_text(filter->zone);
  return out;
}

StateChanges changes_from(const quorumor_pair* changes, std::size_t count) {
  StateChanges all;
  for (const quorumor_pair& change : span_from(changes, count, "changes")) {
    all[text_from(change.key, "key")] = change.value != nullptr ? std::optional(value_from(change)) : std::nullopt;
  }
  return all;
}

Allow rule_from(const quorumor_rule& rule) {
  return {split_at_commas(text_from(rule.on, "on")), split_at_commas(text_from(rule.from, "from")), rule.signers};
}

}  // namespace quorumor::c
