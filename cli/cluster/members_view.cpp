#include "cli/cluster/members_view.h"

#include "base/pattern_advice.h"
#include "cli/client/admin_views.h"
#include "cli/cluster/paths_view.h"
#include "cli/common/answer.h"
#include "cli/common/table.h"
#include "node/api/readings.h"
#include "services/state/check_results.h"

#include <algorithm>
#include <vector>

namespace quorumor {

namespace {

std::string tags_line(const api::Keyed<api::Text>& tags) {
  std::string out;
  for (const auto& [key, value] : tags) out.append(out.empty() ? "" : ",").append(key).append("=").append(value);
  return text(out);
}

// The columns FLAGS and CHECKS come last and only when they are needed, so that scripts find the other columns where
// they were.
struct ExtraColumns {
  bool flags = false, checks = false;
};

ExtraColumns extra_columns(const api::Members& members) {
  return {std::any_of(members.begin(), members.end(), [](const api::Member& m) { return m.failed || m.superseded; }),
          std::any_of(members.begin(), members.end(), [](const api::Member& m) { return m.checks.has_value(); })};
}

std::string flags_text(const api::Member& m) {
  if (m.superseded) return m.failed ? "failed,superseded" : "superseded";
  return m.failed ? "failed" : "-";
}

// A member states its release and its features together.
std::string tls_text(const api::Member& m) {
  if (std::ranges::count(m.features, "post-quantum") != 0) return "hybrid";
  return m.release.empty() ? "-" : "classical";
}

Row row_of(const api::Member& m, bool in_detail, ExtraColumns extra) {
  Row out{text(m.name) + (m.self ? "*" : ""), text(m.state), text(m.endpoints), text(m.zone), text(m.roles)};
  if (in_detail) out.insert(out.end(), {text(m.generation), text(m.incarnation)});
  out.push_back(format_age(m.since_ms));
  if (in_detail)
    out.insert(out.end(),
               {text(m.id), text(m.protocol), text(m.release), tls_text(m), path_text(m), tags_line(m.tags)});
  if (extra.flags) out.push_back(flags_text(m));
  if (extra.checks) out.push_back(m.checks ? tags_line(*m.checks) : "-");
  return out;
}

Row header(bool in_detail, ExtraColumns extra) {
  Row out{"NAME", "STATE", "ADDRESS", "ZONE", "ROLE"};
  if (in_detail) out.insert(out.end(), {"GENERATION", "INCARNATION"});
  out.emplace_back("SINCE");
  if (in_detail) out.insert(out.end(), {"ID", "PROTOCOL", "RELEASE", "TLS", "PATH", "TAGS"});  // tags may have spaces
  if (extra.flags) out.emplace_back("FLAGS");
  if (extra.checks) out.emplace_back("CHECKS");
  return out;
}

template <class Visit>
void for_each_by_distance(const api::Members& members, const api::MemberDistances& distances, const Visit& visit) {
  std::map<std::string_view, const api::Member*> by_id;
  for (const api::Member& member : members) by_id.emplace(member.id, &member);
  for (const api::MemberDistance& distance : distances) {
    if (const auto found = by_id.find(distance.id); found != by_id.end()) visit(*found->second, distance);
  }
}

}  // namespace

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

// Takes the longest literal of each alternative, up to its first group, class, escape or count.
std::string required_name_parts(std::string_view regex) {
  const auto bars = static_cast<std::size_t>(std::ranges::count(regex, '|'));
  if (bars >= api::GetMembers::kMatchesMax || (bars > 0 && regex.find_first_of("([\\") != std::string_view::npos))
    return {};
  std::string out;
  for (std::size_t from = 0, end = 0; from <= regex.size(); from = end + 1) {
    end = std::min(regex.find('|', from), regex.size());
    std::string_view longest;
    const std::size_t stop = std::min(end, regex.find_first_of("([\\{", from));
    for (std::size_t at = from, begin = from; at < stop; ++at) {
      const char c = regex[at];
      const bool is_literal = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
      const bool is_repeated = regex.find_first_of("?*+{", at) == at + 1;
      if (!is_literal || is_repeated) begin = at + 1;
      if (at + 1 - begin > longest.size()) longest = regex.substr(begin, at + 1 - begin);
    }
    if (longest.empty()) return {};
    out.append(out.empty() ? "" : ",").append(longest);
  }
  return out;
}

void warn_of_wildcard(const std::string& text, const std::string& option) {
  if (const auto advice = advise_on_regex(text)) warn(printable(option + " " + *advice));
}

bool MemberFilter::matches(const api::Member& member) const {
  if (state && member.state != *state) return false;
  if (failed && member.failed != *failed) return false;
  if (usable && !member.usable) return false;
  const auto is_passing = [&member](const std::string& check) {
    return member.checks && api::value_at(*member.checks, check) == check_word(true);
  };
  if (!std::all_of(healthy.begin(), healthy.end(), is_passing)) return false;
  if (zone && text(member.zone) != *zone) return false;
  if (name && !std::regex_match(text(member.name), *name)) return false;
  if (role && std::find(member.roles.begin(), member.roles.end(), *role) == member.roles.end()) return false;
  return std::all_of(tags.begin(), tags.end(), [&member](const auto& wanted) {
    return std::any_of(member.tags.begin(), member.tags.end(), [&wanted](const auto& own) {
      return own.first == wanted.first && std::regex_match(own.second, wanted.second);
    });
  });
}

api::Members filter_members(api::Members members, const MemberFilter& filter) {
  std::erase_if(members, [&filter](const api::Member& member) { return !filter.matches(member); });
  return members;
}

std::string members_text(const api::Members& members, bool in_detail) {
  const ExtraColumns extra = extra_columns(members);
  std::vector<Row> rows;
  for (const api::Member& member : members) rows.push_back(row_of(member, in_detail, extra));
  // This node first (its name ends with '*'), the others by name.
  std::sort(rows.begin(), rows.end());
  std::stable_partition(rows.begin(), rows.end(), [](const Row& row) { return row.front().back() == '*'; });
  return render_table(header(in_detail, extra), rows);
}

std::string near_members_text(const api::Members& members, const api::MemberDistances& distances, bool in_detail) {
  const ExtraColumns extra = extra_columns(members);
  const auto widened = [](Row row, std::string time, std::string source) {
    row.insert(row.begin() + 1, {std::move(time), std::move(source)});
    return row;
  };
  std::vector<Row> rows;
  for_each_by_distance(members, distances, [&](const api::Member& member, const api::MemberDistance& to) {
    const Row row = row_of(member, in_detail, extra);
    const char* const source = to.measured ? "measured" : "estimated";
    rows.push_back(to.round_trip_us ? widened(row, rtt_text(*to.round_trip_us), source) : widened(row, "-", "-"));
  });
  return render_table(widened(header(in_detail, extra), "RTT", "SOURCE"), rows);
}

std::string near_members_json(const api::Members& members, const api::MemberDistances& distances) {
  boost::json::array out;
  for_each_by_distance(members, distances, [&out](const api::Member& member, const api::MemberDistance& to) {
    boost::json::object& object = out.emplace_back(api::to_json(member)).as_object();
    object["distance_us"] = api::to_json(to.round_trip_us);
    object["distance_measured"] = to.measured;
  });
  return api::json_text(boost::json::value(std::move(out)));
}

std::string MembersWatch::next(const api::Members& members, bool in_detail) {
  struct Line {
    int rank = 0;  // this node, those that are there, those that are gone
    Row row;
  };
  const ExtraColumns extra = extra_columns(members);
  std::vector<Line> lines;
  std::map<std::string, Seen> seen;
  for (const api::Member& m : members) {
    Seen now{text(m.state), text(m.generation), {}, 0};
    const auto before = seen_.find(text(m.id));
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
    lines.push_back({m.self ? 0 : is_there ? 1 : 2, row_of(m, in_detail, extra)});
    lines.back().row.push_back(now.news);
    seen[text(m.id)] = std::move(now);
  }
  seen_ = std::move(seen);
  is_first_ = false;
  std::sort(lines.begin(), lines.end(),
            [](const Line& a, const Line& b) { return a.rank != b.rank ? a.rank < b.rank : a.row < b.row; });
  std::vector<Row> rows;
  for (Line& line : lines) rows.push_back(std::move(line.row));
  Row names = header(in_detail, extra);
  names.emplace_back("NEWS");
  return render_table(names, rows);
}

}  // namespace quorumor
