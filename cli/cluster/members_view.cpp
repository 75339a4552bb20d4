#include "cli/cluster/members_view.h"

#include "cli/client/json_fields.h"
#include "cli/common/table.h"

#include <algorithm>
#include <vector>

namespace quorumor {

namespace json = boost::json;

namespace {

std::string tags_line(const json::object& tags) {
  std::string out;
  for (const auto& entry : tags) {
    out +=
        (out.empty() ? "" : ",") + std::string(entry.key().data(), entry.key().size()) + "=" + text_of(entry.value());
  }
  return out.empty() ? "-" : out;
}

// The column FLAGS comes last and only when it is needed, so that scripts find the other columns where they were.
bool has_flags(const json::array& members) {
  return std::any_of(members.begin(), members.end(),
                     [](const json::value& m) { return m.is_object() && is_true(m.get_object(), "failed"); });
}

Row row_of(const json::object& m, bool in_detail, bool with_flags) {
  Row out{text(m, "name") + (is_true(m, "self") ? "*" : ""),
          text(m, "state"),
          list(m, "endpoints"),
          text(m, "zone"),
          list(m, "roles"),
          text(m, "generation"),
          text(m, "incarnation"),
          format_age(number(m, "since_ms"))};
  if (in_detail)
    out.insert(out.end(), {text(m, "id"), tags_line(inner(m, "tags")), text(m, "protocol"), text(m, "release")});
  if (with_flags) out.emplace_back(is_true(m, "failed") ? "failed" : "-");
  return out;
}

Row header(bool in_detail, bool with_flags) {
  Row out{"NAME", "STATE", "ADDRESS", "ZONE", "ROLE", "GENERATION", "INCARNATION", "SINCE"};
  if (in_detail) out.insert(out.end(), {"ID", "TAGS", "PROTOCOL", "RELEASE"});
  if (with_flags) out.emplace_back("FLAGS");
  return out;
}

}  // namespace

Fallible<json::array> parse_members(std::string_view from) {
  BOOST_OUTCOME_TRY(const json::value value, parse_json(from));
  if (!value.is_array()) return fail("the agent's answer is not a list of members");
  return value.get_array();
}

// Members choose the texts. With backtracking, a liar's tag could keep an ordinary expression busy for years.
Fallible<std::regex> parse_regex(const std::string& text, const std::string& option) {
  constexpr std::size_t kLongest = 1024;  // the parser of expressions recurses
  if (text.size() > kLongest) {
    return misuse(option + ": a regular expression has at most " + std::to_string(kLongest) + " characters");
  }
  try {
    return std::regex(text, std::regex::ECMAScript | std::regex_constants::__polynomial);
  } catch (const std::regex_error&) {
    return misuse(option + ": '" + text +
                  "' is not a regular expression without back-references; for any text write .*");
  }
}

bool MemberFilter::matches(const json::object& member) const {
  if (state && text(member, "state") != *state) return false;
  if (failed && is_true(member, "failed") != *failed) return false;
  if (zone && text(member, "zone") != *zone) return false;
  if (name && !std::regex_match(text(member, "name"), *name)) return false;
  const json::array& roles = inner_array(member, "roles");
  const auto is_wanted = [this](const json::value& one) { return text_of(one) == *role; };
  if (role && std::none_of(roles.begin(), roles.end(), is_wanted)) return false;
  const json::object& own = inner(member, "tags");
  return std::all_of(tags.begin(), tags.end(), [&own](const auto& wanted) {
    const json::value* const value = own.if_contains(wanted.first);
    return value != nullptr && value->is_string() && std::regex_match(text_of(*value), wanted.second);
  });
}

json::array filter_members(const json::array& members, const MemberFilter& filter) {
  json::array out;
  for (const json::value& value : members) {
    if (value.is_object() && filter.matches(value.get_object())) out.push_back(value);
  }
  return out;
}

std::string members_text(const json::array& members, bool in_detail) {
  const bool with_flags = has_flags(members);
  std::vector<Row> rows;
  for (const json::value& value : members) {
    if (value.is_object()) rows.push_back(row_of(value.get_object(), in_detail, with_flags));
  }
  // This node first (its name ends with '*'), the others by name.
  std::sort(rows.begin(), rows.end());
  std::stable_partition(rows.begin(), rows.end(), [](const Row& row) { return row.front().back() == '*'; });
  return render_table(header(in_detail, with_flags), rows);
}

std::string MembersWatch::next(const json::array& members, bool in_detail) {
  struct Line {
    int rank = 0;  // this node, those that are there, those that are gone
    Row row;
  };
  const bool with_flags = has_flags(members);
  std::vector<Line> lines;
  std::map<std::string, Seen> seen;
  for (const json::value& value : members) {
    if (!value.is_object()) continue;
    const json::object& m = value.get_object();
    Seen now{text(m, "state"), text(m, "generation"), {}, 0};
    const auto before = seen_.find(text(m, "id"));
    if (before == seen_.end()) {
      now.news = is_first_ ? "" : "new";
    } else if (before->second.state != now.state) {
      now.news = "was " + before->second.state;
    } else if (before->second.generation != now.generation) {
      now.news = "restarted";
    } else if (before->second.marked > 1) {
      now.news = before->second.news;
      now.marked = before->second.marked - 1;
    }
    if (!now.news.empty() && now.marked == 0) now.marked = kMarked;
    const bool is_there = now.state == "alive" || now.state == "unconfirmed" || now.state == "suspect";
    lines.push_back({is_true(m, "self") ? 0 : is_there ? 1 : 2, row_of(m, in_detail, with_flags)});
    lines.back().row.push_back(now.news);
    seen[text(m, "id")] = std::move(now);
  }
  seen_ = std::move(seen);
  is_first_ = false;
  std::sort(lines.begin(), lines.end(),
            [](const Line& a, const Line& b) { return a.rank != b.rank ? a.rank < b.rank : a.row < b.row; });
  std::vector<Row> rows;
  for (Line& line : lines) rows.push_back(std::move(line.row));
  Row names = header(in_detail, with_flags);
  names.emplace_back("NEWS");
  return render_table(names, rows);
}

}  // namespace quorumor
