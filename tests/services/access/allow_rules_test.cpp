#include "services/access/allow_rules.h"

#include "services/access/own_pool.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

AllowRules rules_from(const std::vector<AllowText>& texts) {
  const auto rules = AllowRules::parse(texts);
  REQUIRE(rules.has_value());
  return rules.value();
}

bool lets_pass(const AllowRules& rules, AllowKind kind, std::string_view name, const Principal& sender) {
  return !rules.refusing(kind, name, {&sender, 1});
}

Principal an_operator() { return {"", "laptop", "hq", {"ops"}}; }
Principal a_backend() { return {"", "web-1", "dmz", {}}; }

}  // namespace

TEST_CASE("allow rules: the first rule that matches decides, and other names are accepted") {
  const AllowRules rules = rules_from({{{"user:status"}, {"name:*"}},
                                       {{" User : deploy* ", "query"}, {"Role: OPS"}},
                                       {{"check:web"}, {"name:web-*", "zone:hq"}},
                                       {{"state:Service/"}, {}}});
  CHECK(lets_pass(rules, AllowKind::user, "status", a_backend()));
  CHECK(lets_pass(rules, AllowKind::user, "other", a_backend()));
  CHECK(lets_pass(rules, AllowKind::message, "deploy", a_backend()));
  CHECK(lets_pass(rules, AllowKind::user, "deploy.eu", an_operator()));
  CHECK(!lets_pass(rules, AllowKind::user, "deploy.eu", a_backend()));
  CHECK(!lets_pass(rules, AllowKind::user, "DEPLOY", a_backend()));
  CHECK(!lets_pass(rules, AllowKind::query, "load", a_backend()));
  CHECK(lets_pass(rules, AllowKind::check, "web", a_backend()));
  CHECK(lets_pass(rules, AllowKind::check, "web", an_operator()));
  CHECK(!lets_pass(rules, AllowKind::check, "web", {"", "runner-1", "", {}}));
  CHECK(!lets_pass(rules, AllowKind::state, "Service/web", an_operator()));
  CHECK(lets_pass(rules, AllowKind::state, "service/web", an_operator()));
}

TEST_CASE("allow rules: a term matches only in its pool, and a name only its holder") {
  const AllowRules rules =
      rules_from({{{"user:a"}, {"role:ops"}}, {{"user:b"}, {"dc2/role:ops"}}, {{"*"}, {"name:*"}}});
  const Principal foreign{"dc2", "laptop", "", {"ops"}};
  CHECK(!lets_pass(rules, AllowKind::user, "a", foreign));
  CHECK(lets_pass(rules, AllowKind::user, "b", foreign));
  CHECK(!lets_pass(rules, AllowKind::user, "b", an_operator()));
  CHECK(!lets_pass(rules, AllowKind::user, "c", foreign));
  CHECK(!lets_pass(rules, AllowKind::user, "c", Principal{}));
}

TEST_CASE("allow rules: a wrong rule is refused by its number") {
  const std::vector<AllowText> wrong{{{}, {"role:ops"}},
                                     {{"event:deploy"}, {}},
                                     {{"user:"}, {}},
                                     {{"user:a*b"}, {}},
                                     {{"*:deploy"}, {}},
                                     {{"user"}, {"ops"}},
                                     {{"user"}, {"tag:ops"}},
                                     {{"user"}, {"role:"}},
                                     {{"user"}, {"role:op*"}},
                                     {{"user"}, {"/role:ops"}},
                                     {{"user"}, {"role:ops"}, 0},
                                     {{"user"}, {"role:ops"}, AllowRule::kSignersMax + 1},
                                     {{"user"}, {"role:ops", "name:web-*"}, 2},
                                     {{"user"}, {"dc2/zone:hq"}, 2},
                                     {{"*"}, {"role:ops"}, 2}};
  for (std::size_t i = 0; i < wrong.size(); ++i) {
    CAPTURE(i);
    const auto rules = AllowRules::parse(std::vector<AllowText>{{{"check"}, {}}, wrong[i]});
    REQUIRE(!rules.has_value());
    CHECK(rules.error().message.starts_with("[[allow]] rule 2: "));
  }
  CHECK(!AllowRules::parse(std::vector<AllowText>(AllowRules::kRulesMax + 1, {{"user"}, {}})).has_value());
}

TEST_CASE("allow rules: a hidden entry is named, and reaches nothing") {
  const AllowRules rules =
      rules_from({{{"user:de*"}, {"role:ops"}, 2}, {{"user:deploy", "user:status"}, {"name:*"}}, {{"*"}, {}}});
  REQUIRE(rules.hidden().size() == 1);
  CHECK(rules_from({{{"user"}, {}}, {{"user:a", "user:b"}, {}}}).never_applying().size() == 2);
  CHECK(rules_from({{{"user"}, {}}, {{"user:a", "query"}, {}}, {{"*"}, {}}}).never_applying().empty());
  CHECK(rules.hidden().front().starts_with("[[allow]] rule 2 never decides 'user:deploy', because rule 1"));
  CHECK(rules.reach({AllowKind::user, "deploy", false}, a_backend()).signers == 0);
  CHECK(rules.reach({AllowKind::user, "deploy", false}, an_operator()).signers == 2);
  CHECK(rules.reach({AllowKind::user, "d", true}, a_backend()).signers == 0);
  CHECK(rules.reach({AllowKind::user}, a_backend()).rule == 1U);
  CHECK(rules.reach({AllowKind::query}, an_operator()).signers == 0);
  CHECK(!rules_from({{{"query:load"}, {}}}).reach({AllowKind::query}, a_backend()).rule);
}

TEST_CASE("allow rules: a pool's name means this cluster, unless an [[accept]] gives it to another") {
  const ClusterId own{std::byte{1}}, other{std::byte{2}};
  const auto admits = [&](const char* term, const std::map<std::string, ClusterId>& accepted) {
    const AllowRules rules = rules_from({{{"user"}, {term}}});
    return lets_pass(without_pool_names(rules, own_pool_names(own, {"dc1", accepted})), AllowKind::user, "a",
                     an_operator());
  };
  CHECK(admits("role:ops", {}));
  CHECK(admits(" DC1 / role:ops", {}));
  CHECK(admits("east/role:ops", {{"east", own}}));
  CHECK_FALSE(admits("wan/role:ops", {}));
  CHECK_FALSE(admits("dc1/role:ops", {{"dc1", other}}));
}

TEST_CASE("allow rules: each name counts once among several signers") {
  const AllowRules rules = rules_from({{{"user"}, {"dc2/role:ops"}, 2}});
  for (const std::string second : {"a", "", "b"}) {
    const std::vector<Principal> signers{{"dc2", "a", "", {"ops"}}, {"dc2", second, "", {"ops"}}};
    CHECK(rules.refusing(AllowKind::user, "x", signers).has_value() == (second != "b"));
  }
}
