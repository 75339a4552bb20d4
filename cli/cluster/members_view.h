// The agent's members for people: which of them to show, and as a table.
#pragma once

#include "base/failure.h"
#include "node/api/json/objects.h"
#include "services/coordinates/operations.h"

#include <map>
#include <optional>
#include <regex>
#include <string>

namespace quorumor {

// Regular expressions (ECMAScript, without back-references) must match the whole text.
struct MemberFilter {
  std::optional<std::string> state, zone, role;
  std::optional<std::regex> name;
  std::map<std::string, std::regex> tags;  // by key: a member without that tag does not match
  std::optional<bool> failed{};
  bool usable = false;
  std::vector<std::string> healthy{};  // these checks must be passing

  bool matches(const api::Member& member) const;
};
Fallible<std::regex> parse_regex(const std::string& text, const std::string& option);
// Texts, separated by commas, of which each name that matches the expression contains one (api::GetMembers). Empty if
// the expression is too intricate to tell.
std::string required_name_parts(std::string_view regex);
// Warns on standard error if the expression looks like a wildcard pattern.
void warn_of_wildcard(const std::string& text, const std::string& option);
api::Members filter_members(api::Members members, const MemberFilter& filter);

// NAME STATE ADDRESS ZONE ROLE SINCE, this node marked with '*'. In detail, also the counters, the id and the tags.
std::string members_text(const api::Members& members, bool in_detail = false);

// The members in the order of `distances`, with the columns RTT and SOURCE after the name. A member that is not among
// the distances has joined since, and is left out.
std::string near_members_text(const api::Members& members, const api::MemberDistances& distances, bool in_detail);
// The same as JSON: each member also has `distance_us` and `distance_measured`.
std::string near_members_json(const api::Members& members, const api::MemberDistances& distances);

// The same again and again, for somebody who watches: members that are gone come last, and a last column says what has
// changed at each member, for kMarked tables.
class MembersWatch {
 public:
  static constexpr int kMarked = 5;

  std::string next(const api::Members& members, bool in_detail = false);

 private:
  struct Seen {
    std::string state, generation;
    std::string news;
    int marked = 0;  // for so many tables more
  };
  std::map<std::string, Seen> seen_;  // by id
  bool is_first_ = true;
};

}  // namespace quorumor
