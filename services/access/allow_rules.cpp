#include "services/access/allow_rules.h"

#include "base/names.h"
#include "base/pattern_advice.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "crypto/identity/invitation.h"
#include "wire/event_names.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace quorumor {
namespace {

constexpr std::array<std::string_view, 5> kAllowKindWords{"user", "query", "message", "state", "check"};
constexpr std::array<std::string_view, 3> kAllowFieldWords{"role", "zone", "name"};
constexpr std::size_t kAllowPrefixMax = 256;

Failure refuse_allow_word(std::string_view word, std::string_view advice) {
  return misuse("'" + one_line(std::string(word.substr(0, kNameMax))) + "': " + std::string(advice));
}

bool is_allow_name(AllowKind kind, std::string_view name) noexcept {
  if (kind == AllowKind::check) return is_valid_name(name);
  if (kind != AllowKind::state) return is_event_name(name);
  const auto is_plain = [](char c) { return static_cast<unsigned char>(c) > ' ' && c != '\x7f' && c != '*'; };
  return !name.empty() && name.size() <= kAllowPrefixMax && std::ranges::all_of(name, is_plain);
}

std::string placed_rule_name(const AllowRule& rule, std::size_t index) {
  return (rule.text.origin.empty() ? "" : rule.text.origin + ": ") + allow_rule_name(index);
}

// True if the dot suggests a regular expression, as in `.*` or `web-.*`. A dot after a word is a usual separator in the
// names of data, as in `ops.*`.
bool ends_with_stray_dot(std::string_view prefix) noexcept {
  if (!prefix.ends_with('.')) return false;
  prefix.remove_suffix(1);
  return prefix.empty() || std::string_view("-_/:.").find(prefix.back()) != std::string_view::npos;
}

}  // namespace

std::optional<AllowKind> parse_allow_kind(std::string_view word) noexcept {
  const auto* const found = std::ranges::find(kAllowKindWords, word);
  if (found == kAllowKindWords.end()) return std::nullopt;
  return static_cast<AllowKind>(found - kAllowKindWords.begin());
}

bool AllowTarget::matches(AllowKind of, std::string_view given) const noexcept {
  if (of != kind) return false;
  if (is_prefix) given = given.substr(0, name.size());
  if (kind == AllowKind::state) return given == name;
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  return std::ranges::equal(given, name, {}, lower, lower);
}

bool AllowTarget::covers(const AllowTarget& other) const noexcept {
  return (is_prefix || !other.is_prefix) && matches(other.kind, other.name);
}

std::string AllowTarget::text() const {
  const std::string word(kAllowKindWords.at(static_cast<std::size_t>(kind)));
  return name.empty() ? word : word + ":" + name + (is_prefix && kind != AllowKind::state ? "*" : "");
}

Fallible<std::vector<AllowTarget>> parse_allow_targets(std::string_view text) {
  std::vector<AllowTarget> out;
  const std::size_t colon = text.find(':');
  // `word_from` trims the text and puts it in lower case.
  const std::string word = word_from(text.substr(0, colon));
  for (std::size_t i = 0; i < kAllowKindWords.size(); ++i) {
    if (word == kAllowKindWords.at(i) || trim(text) == "*") out.push_back({static_cast<AllowKind>(i)});
  }
  if (word == "call") return refuse_allow_word(text, "calls follow the rules of queries, so write query:NAME");
  if (out.empty())
    return refuse_allow_word(text, "write user, query, message, state or check, with :NAME or not, or *");
  if (colon == std::string_view::npos) return out;
  AllowTarget& target = out.front();
  std::string_view name = trim(text.substr(colon + 1));
  if (name == "*") return out;
  target.is_prefix = name.ends_with('*') || target.kind == AllowKind::state;
  if (name.ends_with('*')) name.remove_suffix(1);
  target.name = target.kind == AllowKind::check ? lower_case(name) : std::string(name);
  if (is_allow_name(target.kind, target.name)) return out;
  return refuse_allow_word(text, "after the colon, write one name, or the beginning of names and *");
}

bool AllowTerm::matches(const Principal& member) const noexcept {
  if (pool != member.pool) return false;
  if (field == Field::role) return std::ranges::find(member.roles, value) != member.roles.end();
  if (field == Field::zone) return member.zone == value;
  return !member.name.empty() && matches_pattern(value, member.name);
}

Fallible<AllowTerm> parse_allow_term(std::string_view text) {
  constexpr std::string_view kForm = "write role:ROLE, zone:ZONE or name:PATTERN; name:* is every member";
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) return refuse_allow_word(text, kForm);
  AllowTerm out;
  std::string word = word_from(text.substr(0, colon));
  if (const std::size_t slash = word.find('/'); slash != std::string::npos) {
    out.pool = word_from(word.substr(0, slash));
    word = word_from(word.substr(slash + 1));
    if (!is_valid_name(out.pool))
      return refuse_allow_word(text, "before the slash, write the name of a [[pool]] or an [[accept]]");
  }
  const auto* const field = std::ranges::find(kAllowFieldWords, word);
  if (field == kAllowFieldWords.end()) return refuse_allow_word(text, kForm);
  out.field = static_cast<AllowTerm::Field>(field - kAllowFieldWords.begin());
  out.value = word_from(text.substr(colon + 1));
  const bool is_name = out.field == AllowTerm::Field::name;
  if (is_name ? is_valid_pattern(out.value) || is_valid_member_name(out.value) : is_valid_name(out.value)) return out;
  return refuse_allow_word(text, is_name ? "a pattern has a-z, 0-9, '.', '_', '-' and '*'"
                                         : "write one name of a-z, 0-9, '.', '_' and '-'");
}

Fallible<AllowRule> AllowRule::parse(AllowText text) {
  if (text.on.empty()) return misuse("`on` is empty; write what the rule is for, such as \"user:deploy\"");
  if (std::max(text.on.size(), text.from.size()) > kListMax) {
    return misuse("`on` and `from` take " + std::to_string(kListMax) + " entries at most; use patterns or roles");
  }
  AllowRule out;
  for (const std::string& word : text.on) {
    BOOST_OUTCOME_TRY(const auto targets, parse_allow_targets(word));
    out.on.insert(out.on.end(), targets.begin(), targets.end());
  }
  for (const std::string& word : text.from) {
    BOOST_OUTCOME_TRY(auto term, parse_allow_term(word));
    out.from.push_back(std::move(term));
  }
  if (text.signers < 1 || text.signers > kSignersMax) {
    return misuse("`signers` takes a number from 1 to " + std::to_string(kSignersMax));
  }
  // Only roles may count as several signers: a stolen invitation gives many names in a zone, but never a role.
  const auto is_role = [](const AllowTerm& t) { return t.field == AllowTerm::Field::role; };
  const auto is_event = [](const AllowTarget& t) { return t.kind == AllowKind::user; };
  if (text.signers > 1 && !(std::ranges::all_of(out.on, is_event) && std::ranges::all_of(out.from, is_role))) {
    return misuse("with `signers`, write only `user` in `on`, and only role: terms in `from`");
  }
  out.text = std::move(text);
  return out;
}

bool AllowRule::admits(const Principal& member) const noexcept {
  return std::ranges::any_of(from, [&](const AllowTerm& term) { return term.matches(member); });
}

Fallible<AllowRules> AllowRules::parse(std::span<const AllowText> texts) {
  if (texts.size() > kRulesMax)
    return misuse("too many [[allow]] rules; write " + std::to_string(kRulesMax) + " at most");
  AllowRules out;
  std::vector<AllowRule> rules;
  for (const AllowText& text : texts) {
    auto rule = AllowRule::parse(text);
    if (!rule) return misuse(allow_rule_name(rules.size()) + ": " + rule.error().message);
    rules.push_back(std::move(rule.value()));
    if (text.signers > 1) out.has_signers_ = true;
  }
  if (!rules.empty()) out.rules_ = std::make_shared<const std::vector<AllowRule>>(std::move(rules));
  return out;
}

std::span<const AllowRule> AllowRules::all() const noexcept {
  return rules_ ? std::span<const AllowRule>(*rules_) : std::span<const AllowRule>();
}

std::optional<std::size_t> AllowRules::find(AllowKind kind, std::string_view name) const noexcept {
  const auto matches = [&](const AllowTarget& target) { return target.matches(kind, name); };
  for (std::size_t i = 0; i < all().size(); ++i) {
    if (std::ranges::any_of(all()[i].on, matches)) return i;
  }
  return std::nullopt;
}

std::optional<std::size_t> AllowRules::refusing(AllowKind kind, std::string_view name,
                                                std::span<const Principal> senders) const noexcept {
  const auto index = find(kind, name);
  if (!index) return std::nullopt;
  const AllowRule& rule = all()[*index];
  // Among several signers each name counts once, so that a replaced device and its replacement are not two.
  const auto counts = [&](const Principal& one) {
    if (rule.text.signers == 1) return rule.admits(one);
    const auto has_name = [&](const Principal& other) { return other.name == one.name && rule.admits(other); };
    return !one.name.empty() && rule.admits(one) && std::none_of(senders.data(), &one, has_name);
  };
  const auto admitted = std::ranges::count_if(senders, counts);
  return std::cmp_less(admitted, rule.text.signers) ? index : std::nullopt;
}

std::optional<std::size_t> AllowRules::refusing(const Delivery& event) const noexcept {
  return refusing(allow_kind_of(event), event.topic, event.senders);
}

// Finds the fewest signers among the rules that decide some name of `wanted`. Two targets overlap only if one covers
// the other. If no target covers all of `wanted`, some name matches no rule.
AllowRules::Reach AllowRules::reach(const AllowTarget& wanted, const Principal& member, Uncovered uncovered) const {
  Reach out;
  std::vector<const AllowTarget*> earlier;
  for (std::size_t i = 0; i < all().size(); ++i) {
    const AllowRule& rule = all()[i];
    for (const AllowTarget& target : rule.on) {
      const bool covers_all_wanted = target.covers(wanted);
      const auto hides = [&](const AllowTarget* one) { return one->covers(target); };
      if (!covers_all_wanted && (!wanted.covers(target) || std::ranges::any_of(earlier, hides))) continue;
      const std::size_t signers = rule.admits(member) ? rule.text.signers : 0;
      if (out.signers == 0 || (signers > 0 && signers < out.signers)) out = {signers, i};
      if (covers_all_wanted) return out;
      earlier.push_back(&target);
    }
  }
  if (uncovered == Uncovered::accepted) return {/*signers=*/1, /*rule=*/std::nullopt};
  return out.signers > 0 ? out : Reach{};
}

std::vector<std::string> AllowRules::hidden_entries(std::size_t index) const {
  const auto first_covering = [this](const AllowTarget& target) {
    const auto covers = [&](const AllowTarget& one) { return one.covers(target); };
    const auto rule =
        std::ranges::find_if(all(), [&](const AllowRule& r) { return std::ranges::any_of(r.on, covers); });
    return static_cast<std::size_t>(rule - all().begin());
  };
  std::vector<std::string> out;
  for (const std::string& word : all()[index].text.on) {
    const auto targets = parse_allow_targets(word);
    std::size_t last = 0;
    for (const AllowTarget& target : targets.value()) last = std::max(last, first_covering(target));
    if (last == index) continue;
    const std::string& earlier = all()[last].text.origin;
    out.push_back(placed_rule_name(all()[index], index) + " never decides '" + std::string(trim(word)) +
                  "', because rule " + std::to_string(last + 1) + (earlier.empty() ? "" : " (" + earlier + ")") +
                  " matches first; move it above that rule, or into a file that is read earlier");
  }
  return out;
}

std::vector<std::string> AllowRules::hidden() const {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < all().size(); ++i) std::ranges::move(hidden_entries(i), std::back_inserter(out));
  return out;
}

std::vector<std::string> AllowRules::never_applying() const {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < all().size(); ++i) {
    std::vector<std::string> lines = hidden_entries(i);
    if (lines.size() == all()[i].text.on.size()) std::ranges::move(lines, std::back_inserter(out));
  }
  return out;
}

std::vector<std::string> AllowRules::mistaken_patterns(std::span<const std::string> members) const {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < all().size(); ++i) {
    const AllowRule& rule = all()[i];
    const auto add = [&](const std::string& pattern) {
      if (const auto advice = advise_on_wildcard(pattern)) out.push_back(placed_rule_name(rule, i) + ": " + *advice);
    };
    for (const AllowTarget& target : rule.on) {
      if (!target.is_prefix || !target.name.ends_with('.')) continue;
      // `deploy.*` leaves `deploy` to a later rule, which may need only one signer.
      const std::string_view stem = std::string_view(target.name).substr(0, target.name.size() - 1);
      const bool misses_stem = rule.text.signers > 1 && find(target.kind, stem).value_or(kRulesMax) > i;
      if (misses_stem || ends_with_stray_dot(target.name)) add(target.name + "*");
    }
    for (const AllowTerm& term : rule.from) {
      const auto matches = [&term](const std::string& name) { return matches_pattern(term.value, name); };
      if (std::ranges::none_of(members, matches)) add(term.value);
    }
  }
  return out;
}

bool operator==(const AllowRules& a, const AllowRules& b) noexcept {
  return a.rules_ == b.rules_ || std::ranges::equal(a.all(), b.all(), {}, &AllowRule::text, &AllowRule::text);
}

AllowKind allow_kind_of(const Delivery& event) noexcept {
  if (event.kind == Delivery::Kind::user_event) return AllowKind::user;
  return event.kind == Delivery::Kind::query || event.kind == kCallNotice ? AllowKind::query : AllowKind::message;
}

std::string allow_rule_name(std::size_t index) { return "[[allow]] rule " + std::to_string(index + 1); }

Clearance::Clearance(AllowRules rules, const Principal& member) : rules_(std::move(rules)) {
  for (std::size_t i = 0; i < rules_.all().size(); ++i) admitting_[i] = rules_.all()[i].admits(member);
}

std::optional<std::size_t> Clearance::refusing(AllowKind kind, std::string_view name) const noexcept {
  const auto index = rules_.find(kind, name);
  return index && !admitting_[*index] ? index : std::nullopt;
}

}  // namespace quorumor
