// Access rules. Each line of the input is one rule, written as `ON,ON|FROM,FROM|SIGNERS`. The first rule that matches a
// name must decide, and `quorumor access` must report what the rules enforce.
#include "services/access/allow_rules.h"
#include "target.h"

using namespace quorumor;

namespace {

std::vector<std::string> rule_pieces(std::string_view rest, char separator) {
  std::vector<std::string> out;
  while (!rest.empty()) {
    out.emplace_back(rest.substr(0, rest.find(separator)));
    rest.remove_prefix(std::min(rest.size(), out.back().size() + 1));
  }
  return out;
}

AllowText rule_in_line(const std::string& line) {
  std::vector<std::string> fields = rule_pieces(line, '|');
  fields.resize(3);
  const std::size_t signers = fields[2].empty() ? 1 : static_cast<unsigned char>(fields[2].front() - '0');
  return {rule_pieces(fields[0], ','), rule_pieces(fields[1], ','), signers};
}

// Requires: one of the rules has this target.
void check_rule_target(const AllowRules& rules, const AllowTarget& target) {
  const auto matches = [&](const AllowTarget& other) { return other.matches(target.kind, target.name); };
  const auto all = rules.all();
  const auto first =
      std::ranges::find_if(all, [&](const AllowRule& rule) { return std::ranges::any_of(rule.on, matches); });
  QUORUMOR_ASSERT(first != all.end() && target.covers(target));
  QUORUMOR_ASSERT(rules.find(target.kind, target.name) == static_cast<std::size_t>(first - all.begin()));
  for (const Principal& member : {Principal{"", "web-1", "east", {"ops"}}, Principal{"dc1", "", "west", {}}}) {
    const bool is_allowed = !rules.refusing(target.kind, target.name, {&member, 1});
    QUORUMOR_ASSERT(is_allowed == (first->admits(member) && first->text.signers == 1));
    QUORUMOR_ASSERT(is_allowed == (rules.reach({target.kind, target.name, false}, member).signers == 1));
  }
}

}  // namespace

FUZZ_TARGET(rules) {
  std::vector<AllowText> written;
  for (const std::string& line : rule_pieces(as_text(input), '\n')) written.push_back(rule_in_line(line));
  const auto parsed = AllowRules::parse(written);
  if (!parsed) return QUORUMOR_ASSERT(!parsed.error().message.empty());
  const AllowRules& rules = parsed.value();
  QUORUMOR_ASSERT(rules.all().size() == written.size() && written.size() <= AllowRules::kRulesMax);
  for (const AllowRule& rule : rules.all()) {
    for (const AllowTarget& target : rule.on) check_rule_target(rules, target);
  }
  fuzz::note_outcome(rules.hidden().size() + rules.never_applying().size() + rules.mistaken_patterns().size());
}
