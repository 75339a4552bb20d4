#include "cli/cluster/why_view.h"

#include "cli/client/admin_views.h"
#include "cli/common/table.h"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <utility>
#include <vector>

namespace quorumor {

namespace {

// Tenths below a minute: windows and probes last seconds.
std::string age_text(std::int64_t ms) {
  if (ms >= 60'000) return format_age(ms);
  const std::int64_t tenths = (ms < 0 ? 0 : ms) / 100;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + "s";
}

std::string ago(std::optional<std::int64_t> ms) { return ms ? age_text(*ms) + " ago" : "never"; }

std::string plural(std::size_t n, const std::string& one) {
  return std::to_string(n) + " " + one + (n == 1 ? "" : "s");
}

std::string name_of(const auto& member, bool is_self = false) {
  return text(member.name.empty() ? member.id : member.name) + (is_self ? "*" : "");
}

std::string state_text(const api::Why& why) {
  if (why.state == "left") return "left " + ago(why.since_ms);
  if (why.state == "evicted") return "was evicted " + ago(why.since_ms);
  return "has been " + text(why.state) + " for " + age_text(why.since_ms);
}

// The history has an early failure under the state that the member had then.
bool is_failure(const api::Past& past) { return past.reason.starts_with("failed: "); }

std::string headline(const api::Why& why) {
  std::string out = text(why.name) + " " + state_text(why);
  const auto change = std::find_if_not(why.history.rbegin(), why.history.rend(), is_failure);
  const bool is_silent = why.failed && why.state != "dead";
  if (!is_silent && change != why.history.rend() && change->state == why.state) {
    if (!change->reason.empty() && change->reason != why.state) out += ": " + change->reason;
  }
  if (why.self) return out + " (this node itself)";
  if (is_silent) out += ", but it has failed: it does not answer this node";
  return out + (why.lapsed ? "; it has lapsed, so its own accusations do not count" : "");
}

std::string as_sentence(std::string phrase) {
  if (!phrase.empty()) phrase[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(phrase[0])));
  return phrase + ".\n";
}

std::string missing_text(const api::Why& why) {
  const bool doubted = why.state == "suspect" || why.state == "unreachable";
  if (why.state == "dead") return "It becomes alive again as soon as its agent runs and reaches a member.\n";
  if (why.missing.empty()) return doubted ? "All conditions are met: it is about to be declared dead.\n" : "";
  std::string out = doubted ? "Still needed to declare it dead:\n" : "";
  for (const std::string& m : why.missing) out += doubted ? "  - " + m + "\n" : as_sentence(m);
  return out;
}

std::string ranks_text(const api::Accuser& accuser) {
  api::Texts out;
  for (const api::Rank& r : accuser.ranks) {
    out.push_back((r.rank ? text(*r.rank + 1) : "none") + " (epoch " + text(r.epoch) + ")");
  }
  return text(out);
}

std::string worth_text(const api::Accuser& accuser) {
  std::string out = accuser.counts ? "yes" : "no";
  const std::string why_not = text(accuser.why_not);
  if (why_not == "not_an_observer") out += ": not an observer of it";
  if (why_not == "out_of_reach") out += ": out of reach itself";
  if (why_not == "not_a_member") out += ": not a member";
  const auto refuted = accuser.refuted;
  if (accuser.muted) {
    out += ", but muted: refuted " + plural(refuted, "time");
  } else if (refuted > 0) {
    out += ", refuted " + plural(refuted, "time");
  }
  return out;
}

std::string accusers_text(const api::Why& why) {
  if (why.accusers.empty()) return {};
  std::string out = "\nAccusations that count: " + text(why.tally.counting) + " of " + text(why.accusers.size()) +
                    ". The death quorum is " + text(why.tally.needed) +
                    (why.tally.quorum ? ".\n" : ", but too few observers are in reach.\n");
  std::vector<api::Accuser> sorted = why.accusers;  // as they were heard
  std::stable_sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.heard_ms > b.heard_ms; });
  std::vector<Row> rows;
  for (const api::Accuser& a : sorted) {
    rows.push_back({name_of(a, a.self), ago(a.heard_ms), ranks_text(a), worth_text(a), text(a.generation)});
  }
  return out + render_table({"NAME", "HEARD", "RANK", "COUNTS", "GENERATION"}, rows);
}

std::string observers_text(const api::Why& why) {
  api::Texts out;
  for (const api::SilentObserver& o : why.silent_observers) {
    out.push_back(name_of(o, o.self) + (o.state == "alive" ? "" : " (" + text(o.state) + ")"));
  }
  if (why.accusers.empty()) return out.empty() ? "none" : text(out);
  return out.empty() ? "all accuse it" : "no accusation from " + text(out);
}

std::string muted_text(const api::Muted& m) { return name_of(m) + " (refuted " + plural(m.refuted, "time") + ")"; }

std::string shared_text(const api::SharedAddress& shared) {
  return text(shared.address) + " is claimed by " + name_of(shared) + " too";
}

// A suspicion begins its window; one that is younger was begun again, for this process had stood still.
std::string window_text(const api::Why& why) {
  constexpr std::int64_t kSame = 50;  // ms: both are rounded
  const api::Window& window = *why.window;
  const auto ended = window.ends_ms;
  const bool again = why.state == "suspect" && window.began_ms + kSame < why.since_ms;
  std::string out = (again ? "began again " : "began ") + ago(window.began_ms);
  if (again) out += " (this node was paused)";
  if (ended < 0) out += ", times out in " + age_text(-ended);
  if (ended >= 0) out += window.over ? ", timed out " + ago(window.ends_ms) : std::string(", times out now");
  if (window.deferrals > 0) {
    out += ", extended " + plural(window.deferrals, "time") + " (at most " + text(window.deferrals_most) +
           ") because it answered";
  }
  return out;
}

std::string last_probe_text(const api::LastProbe& probe) {
  const std::string result = text(probe.result);
  const std::string when = !probe.ended_ms ? std::string() : ", " + ago(probe.ended_ms);
  if (result == "due") return "waits for its turn";
  if (result == "running") return "under way";
  if (result == "answered") return "answered" + when;
  if (result == "failed") return "not answered" + when;
  return when.empty() ? "none yet" : "to be repeated; the one before ended " + ago(probe.ended_ms);
}

std::string link_text(const api::Why& why) {
  const std::string heard = why.last_heard_ms ? "last heard " + ago(why.last_heard_ms) : "never heard";
  if (!why.round_trip_us) return heard + ", round trip not measured yet";
  char figures[80];
  std::snprintf(figures, sizeof figures, ", round trip %.1f ms, phi %.2f",
                static_cast<double>(*why.round_trip_us) / 1000, why.phi.value);
  return heard + figures;
}

std::string declare_text(const api::MayDeclare& declare) {
  if (!declare.may_judge.value_or(true)) {
    return "may declare nobody dead: it knows too few members of its cluster";
  }
  if (declare.allowed) return "may declare members dead";
  return "may declare nobody dead yet: it has synced with " + plural(declare.synced_with, "member") + ", and needs " +
         text(declare.needed);
}

std::string history_text(const api::Why& why) {
  std::string out;
  for (const api::Past& past : why.history) {
    out += "  " + text(past.time) + "  " + text(past.state) + "  " + text(past.reason) + "\n";
  }
  return out.empty() ? out : "\nHistory:\n" + out;
}

std::string facts_text(const api::Why& why) {
  std::vector<std::pair<std::string, std::string>> facts;
  const bool self = why.self;
  if (!why.defense) {
    facts.emplace_back("defense", "off: any one accuser is enough, and nobody probes for itself");
  } else if (!self) {
    facts.emplace_back("observers", observers_text(why));
  }
  if (!why.muted.empty()) facts.emplace_back("muted", text(api::list_of(why.muted, muted_text)));
  if (why.window) {
    facts.emplace_back("suspicion", window_text(why));
    if (why.defense) facts.emplace_back("last probe", last_probe_text(why.last_probe));
  }
  if (self) {
    facts.emplace_back("refutations", text(why.refutations) + " since it started");
  } else {
    facts.emplace_back("link", link_text(why));
  }
  if (const api::Texts shared = api::list_of(why.shared_addresses, shared_text); !shared.empty()) {
    facts.emplace_back("address", text(shared) + "; correct --advertise of one of them");
  }
  facts.emplace_back("this node", declare_text(why.may_declare));
  facts.emplace_back("id",
                     text(why.id) + ", generation " + text(why.generation) + ", incarnation " + text(why.incarnation));
  std::string out = "\n";
  for (const auto& [name, value] : facts) out += padded(name, 14) + value + "\n";
  return out;
}

// As printable(), but lines stay lines.
std::string printable_lines(const std::string& text) {
  std::string out;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    out += printable(text.substr(begin, end - begin)) + "\n";
    begin = end + 1;
  }
  return out;
}

}  // namespace

std::string why_text(const api::Why& why) {
  return printable(headline(why)) + "\n" + printable_lines(missing_text(why)) + accusers_text(why) +
         printable_lines(facts_text(why)) + printable_lines(history_text(why));
}

}  // namespace quorumor
