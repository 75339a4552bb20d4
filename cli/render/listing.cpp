#include "cli/render/listing.h"

#include "base/endpoint.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/common/table.h"
#include "services/state/check_results.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <tuple>

namespace quorumor::render {
namespace {

// True in a cluster on one machine.
bool is_on_loopback(const api::Member& member) {
  return !member.endpoints.empty() && std::ranges::all_of(member.endpoints, [](const std::string& written) {
    const auto endpoint = Endpoint::parse(written);
    return endpoint && endpoint->is_loopback();
  });
}

// "192.0.2.1" or "[2001:db8::1]".
std::optional<std::string> host_part(const std::vector<std::string>& addresses, bool allows_loopback) {
  for (const std::string& written : addresses) {
    const auto endpoint = Endpoint::parse(written);
    if (!endpoint || endpoint->is_unusable() || endpoint->is_link_local()) continue;
    if (endpoint->is_loopback() && !allows_loopback) continue;
    const std::string whole = endpoint->to_string();
    return whole.substr(0, whole.rfind(':'));
  }
  return std::nullopt;
}

// The values of one member, as far as the template names them.
class MemberValues {
 public:
  MemberValues(const Template& form, const Values& options) : form_(form), options_(options) {}

  void add_name(const api::Member& member) {
    if (!is_own_name(member.name)) {
      for (const char* const name : {"name", "host"}) refuse(name, "is reserved, or has a misplaced dot");
      return;
    }
    add_text("name", member.name);
    if (!is_dns_label(member.name)) return refuse("host", "needs a name that is one DNS label, without dots");
    add("host", member.name + "." + options_.at("domain"));
  }

  void add_address(const std::vector<std::string>& claimed, const std::vector<std::string>& believed,
                   bool allows_loopback) {
    const auto host = host_part(believed, allows_loopback);
    if (!host) {
      const char* const reason = host_part(claimed, allows_loopback)
                                     ? "has not answered this node; give --trust-address if the member is hidden"
                                     : "is missing, loopback or link-local";
      for (const char* const name : {"address", "target"}) refuse(name, reason);
      return;
    }
    add("address", host->starts_with('[') ? host->substr(1, host->size() - 2) : *host);
    if (const auto port = options_.find("port"); port != options_.end()) add("target", *host + ":" + port->second);
  }

  // Every text that a member chooses passes through here.
  void add_text(const std::string& name, const std::optional<std::string>& said) {
    if (!form_.names().contains(name)) return;
    if (const auto escaped = said ? escape(form_.format(), *said) : std::nullopt) return add(name, *escaped);
    refuse(name, form_.format() == Format::word ? "is not one word of up to 253 letters, digits, '.', '_' and '-'"
                                                : "is not text of at most 1,024 bytes");
  }

  void add_flag(const std::string& name) { values_[name]; }

  void add_to(Listing& out, const std::string& member) && {
    if (const auto missing = form_.missing_in(values_)) {
      const std::string reason = refused_.try_emplace(*missing, "is not set").first->second;
      out.problems.insert("member " + member + " is left out: its " + *missing + " " + reason);
      return;
    }
    for (const auto& [name, reason] : refused_) {
      out.problems.insert(("member " + member + " is listed without its ").append(name).append(", which " + reason));
    }
    out.entries.push_back({member, std::move(values_)});
  }

 private:
  void add(const std::string& name, const std::string& safe) {
    if (form_.names().contains(name)) values_[name] = safe;
  }
  void refuse(const std::string& name, const char* reason) {
    if (form_.names().contains(name)) refused_[name] = reason;
  }

  const Template& form_;
  const Values& options_;
  Values values_;
  std::map<std::string, std::string> refused_;
};

void add_statements(const api::Member& member, const Snapshot& snapshot, MemberValues& values) {
  values.add_text("id", member.id);
  if (!member.zone.empty()) values.add_text("zone", member.zone);
  for (const auto& [key, value] : member.tags) values.add_text("tags." + key, value);
  if (const auto state = snapshot.state.find(member.id); state != snapshot.state.end()) {
    for (const auto& [key, value] : state->second) values.add_text("state." + key, value);
  }
  for (const auto& [check, result] : member.checks.value_or(api::Keyed<api::Text>{})) {
    if (result == check_word(true)) values.add_flag("checks." + check);
  }
  for (const std::string& role : member.roles) values.add_flag("roles." + role);
  if (member.usable) values.add_flag("usable");
  if (member.id == snapshot.leader_id) values.add_flag("is_leader");
}

// A member that the agent has only heard of takes no name from one that answers.
bool is_live(const api::Member& member) { return may_answer(member) && member.state != "unconfirmed"; }

struct Holders {
  std::size_t all = 0, live = 0;
};

// What the members have where this filter looks, such as "web=failing, db=passing".
std::string found_instead(const MemberFilter& filter, const std::vector<const api::Member*>& members) {
  constexpr std::size_t kShownMax = 6, kTextMax = 64;
  std::vector<std::string> found;
  const auto add = [&found](const std::string& value) {
    const std::string shown = printable(std::string(utf8_start(value, kTextMax)));
    if (value.empty() || found.size() > kShownMax || std::ranges::count(found, shown) != 0) return;
    found.push_back(found.size() < kShownMax ? shown : "...");
  };
  for (const api::Member* const member : members) {
    if (filter.name) add(member->name);
    if (filter.zone) add(member->zone);
    if (filter.role) std::ranges::for_each(member->roles, add);
    if (filter.tags.empty() && filter.healthy.empty()) continue;
    for (const auto& [key, value] :
         filter.tags.empty() ? member->checks.value_or(api::Keyed<api::Text>{}) : member->tags) {
      add(std::string(key).append("=").append(value));
    }
  }
  return found.empty() ? "none" : comma_list(found);
}

std::string explain_empty(const Selection& selection, const std::vector<const api::Member*>& members, bool has_match) {
  if (has_match) return "each member that matches is not usable, or lacks a value that the template prints";
  for (const auto& [option, term] : selection.terms) {
    const MemberFilter& filter = term.filter;
    if (std::ranges::any_of(members, [&filter](const api::Member* member) { return filter.matches(*member); }))
      continue;
    const char* const hint = !filter.healthy.empty() ? "; a check must pass, and [[allow]] rules can hide it"
                             : filter.name || !filter.tags.empty()
                                 ? "; this is a regular expression, so write .* for any text"
                                 : "";
    return option.first + " '" + term.value + "' matches no member (they have: " + found_instead(filter, members) +
           ")" + hint;
  }
  return "each filter matches a member, but no member matches all of them";
}

}  // namespace

std::vector<std::string> Lister::believed_addresses(const api::Member& member, const Snapshot& snapshot) const {
  std::vector<std::string> out;
  if (const auto answered = snapshot.addresses.find(member.id); answered != snapshot.addresses.end())
    out.push_back(answered->second);
  if (member.self || (selection_.trusted && selection_.trusted->matches(member)))
    out.insert(out.end(), member.endpoints.begin(), member.endpoints.end());
  return out;
}

Listing Lister::list(const Snapshot& snapshot) const {
  std::vector<const api::Member*> known, present;
  std::map<std::string_view, Holders> holders;  // before the filters, which a member can match by its own tags
  bool allows_loopback = false;
  for (const api::Member& member : snapshot.members) {
    if (member.self) allows_loopback = is_on_loopback(member);
    if (member.superseded || member.state == "left" || member.state == "evicted") continue;
    ++holders[member.name].all;
    if (is_live(member)) ++holders[member.name].live;
    known.push_back(&member);
    const auto matches = [&member](const auto& term) { return term.second.filter.matches(member); };
    if (std::ranges::all_of(selection_.terms, matches)) present.push_back(&member);
  }
  std::ranges::sort(present, {}, [](const api::Member* member) { return std::tie(member->name, member->id); });
  Listing out;
  for (const api::Member* const member : present) {
    const Holders& named = holders[member->name];
    if (named.live > 1) out.problems.insert("member " + member->name + " is left out: its name has another holder too");
    const bool is_sole_holder = (is_live(*member) ? named.live : named.all) == 1;
    if (!is_sole_holder || !(member->usable || selection_.all)) continue;
    MemberValues values(form_, selection_.options);
    values.add_name(*member);
    values.add_address(member->endpoints, believed_addresses(*member, snapshot), allows_loopback);
    add_statements(*member, snapshot, values);
    std::move(values).add_to(out, member->name);
  }
  if (out.entries.empty())
    out.why_empty = "no member is selected: " + explain_empty(selection_, known, !present.empty());
  return out;
}

}  // namespace quorumor::render
