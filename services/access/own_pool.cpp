#include "services/access/own_pool.h"

#include <algorithm>

namespace quorumor {

std::vector<std::string> own_pool_names(const ClusterId& cluster, const PoolNames& names) {
  std::vector<std::string> out;
  for (const auto& [name, named] : names.accepted) {
    if (named == cluster) out.push_back(name);
  }
  if (!names.own.empty() && !names.accepted.contains(names.own)) out.push_back(names.own);
  return out;
}

AllowRules without_pool_names(const AllowRules& rules, std::span<const std::string> names) {
  std::vector<AllowText> texts;
  for (const AllowRule& rule : rules.all()) {
    std::vector<std::string>& from = texts.emplace_back(rule.text).from;
    for (std::size_t i = 0; i < from.size(); ++i) {
      if (std::ranges::count(names, rule.from[i].pool) > 0) from[i].erase(0, from[i].find('/') + 1);
    }
  }
  return AllowRules::parse(texts).value();
}

}  // namespace quorumor
