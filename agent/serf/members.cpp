#include "agent/serf/members.h"

#include "node/io/runtime/reached_endpoint.h"
#include "wire/limits.h"

#include <re2/re2.h>

#include <algorithm>
#include <set>
#include <tuple>

namespace quorumor::serf {
namespace {

constexpr std::size_t kExpressionMax = 16 << 10;  // a list of several hundred names
constexpr std::int64_t kExpressionMemory = 1 << 20;

std::string_view status_of(const MemberView& member, bool is_node_leaving) {
  if (member.state == MemberState::left || member.state == MemberState::evicted) return "left";
  if (member.self) return is_node_leaving ? "leaving" : "alive";
  if (member.failed) return "failed";
  return member.met ? "alive" : "none";
}

bool has_matching_tag(const ListedMember& member, const std::string& key, const Pattern& pattern) {
  const auto tag = member.tags.find(key);
  return pattern.matches(tag == member.tags.end() ? std::string_view("") : tag->second);
}

}  // namespace

void add_member(MemberList& list, const MemberView& member, bool is_node_leaving) {
  if (member.state == MemberState::unknown || member.endpoints == nullptr || member.endpoints->empty()) return;
  ListedMember listed{.id = member.id,
                      .generation = member.at.generation,
                      .endpoint = reached_endpoint(member),
                      .tags = decode_tags(member.metadata),
                      .status = status_of(member, is_node_leaving),
                      .protocol = member.protocol,
                      .is_superseded = member.superseded};
  const auto rank = [](const ListedMember& m) {
    return std::tuple(!m.is_superseded, m.status == "alive", m.generation);
  };
  ListedMember& held = list[std::string(member.name)];
  if (held.status.empty() || rank(held) < rank(listed)) held = std::move(listed);
}

Packed pack_texts(const std::map<std::string, std::string>& texts) {
  PackedFields fields;
  for (const auto& [key, value] : texts) fields.emplace_back(key, pack_text(value));
  return pack_map(fields);
}

Packed pack_member(const std::string& name, const ListedMember& member) {
  const Bytes address = Bytes(member.endpoint.address).first(member.endpoint.family == Endpoint::Family::v6 ? 16 : 4);
  PackedFields fields{{"Name", pack_text(name)},
                      {"Addr", pack_bytes(as_text(address))},
                      {"Port", pack_number(member.endpoint.port)},
                      {"Tags", pack_texts(member.tags)},
                      {"Status", pack_text(member.status)}};
  for (const std::string layer : {"Protocol", "Delegate"}) {
    fields.emplace_back(layer + "Min", pack_number(limits::kVersion));
    fields.emplace_back(layer + "Max", pack_number(member.protocol));
    fields.emplace_back(layer + "Cur", pack_number(member.protocol));
  }
  return pack_map(fields);
}

Fallible<Pattern> Pattern::compile(const std::string& expression) {
  if (expression.size() > kExpressionMax) return misuse("Failed to compile regex: it has more than 16 KiB");
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kExpressionMemory);
  Pattern out;
  out.compiled_ = std::make_shared<const RE2>(expression, options);
  if (!out.compiled_->ok()) return misuse("Failed to compile regex: " + out.compiled_->error());
  return out;
}

bool Pattern::matches(std::string_view text) const { return RE2::PartialMatch({text.data(), text.size()}, *compiled_); }

bool Pattern::is_wildcard() const { return compiled_->pattern().empty() || compiled_->pattern() == ".*"; }

bool MemberPatterns::matches(const std::string& member_name, const ListedMember& member) const {
  if ((name && !name->matches(member_name)) || (status && !status->matches(member.status))) return false;
  return std::all_of(tags.begin(), tags.end(),
                     [&member](const auto& tag) { return has_matching_tag(member, tag.first, tag.second); });
}

Selection select_members(const MemberList& members, std::vector<std::string> names, TagPatterns tags) {
  // Any other filter stays even if all listed members match, because a query also reaches members that are not listed.
  std::erase_if(tags, [](const auto& tag) { return tag.second.is_wildcard(); });
  if (tags.empty()) return {.names = std::move(names), .tags = {}};
  const MemberPatterns patterns{.tags = tags};
  std::vector<std::string> chosen;
  std::map<std::string, std::set<std::string>> values;
  bool lacks_tag = false;
  for (const auto& [name, member] : members) {
    const bool is_named = names.empty() || std::find(names.begin(), names.end(), name) != names.end();
    if (!is_named || !patterns.matches(name, member)) continue;
    chosen.push_back(name);
    for (const auto& tag : tags) {
      const auto own = member.tags.find(tag.first);
      lacks_tag = lacks_tag || own == member.tags.end();
      if (own != member.tags.end()) values[tag.first].insert(own->second);
    }
  }
  std::size_t by_name = 0, by_value = 0;  // bytes in the query
  for (const std::string& name : chosen) by_name += name.size() + 1;
  for (const auto& tag : values) {
    for (const std::string& value : tag.second) by_value += value.size() + 2;
  }
  // No list of values can select a member that lacks the tag. Values also select members of other pools.
  const bool needs_names = lacks_tag || (by_value > limits::kEventPayload / 2 && by_name < by_value);
  if (needs_names) return {.names = std::move(chosen), .tags = {}};
  Selection out{.names = std::move(names), .tags = {}};
  for (const auto& tag : tags) out.tags[tag.first].assign(values[tag.first].begin(), values[tag.first].end());
  return out;
}

}  // namespace quorumor::serf
