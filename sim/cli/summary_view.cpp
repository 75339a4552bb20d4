#include "sim/cli/summary_view.h"

#include "cli/common/table.h"
#include "sim/run/expectations.h"
#include "sim/scenario/figures.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace quorumor::sim {
namespace {

std::string number_text(double value) {
  char out[40];
  const double size = std::fabs(value);
  std::snprintf(out, sizeof out,
                size >= 1000 || value == std::floor(value) ? "%.0f"
                : size >= 10                               ? "%.1f"
                                                           : "%.3g",
                value);
  return out;
}

const Figure* find_figure(std::string_view name) {
  for (const Figure& f : figures()) {
    if (f.name == name || (f.distribution && name.substr(0, f.name.size() + 1) == std::string(f.name) + ".")) return &f;
  }
  return nullptr;
}

std::string seeds_of(const Point& point) {
  if (point.runs.size() == 1) return "seed " + std::to_string(point.runs.front().seed);
  return std::to_string(point.runs.size()) + " runs, seeds " + std::to_string(point.runs.front().seed) + " to " +
         std::to_string(point.runs.back().seed);
}

// What was expected, and what it was in all runs.
std::string expectations_of(const Point& point, bool only_missed = false) {
  std::string out;
  if (point.runs.empty()) return out;
  for (std::size_t e = 0; e < point.runs.front().expectations.size(); ++e) {
    std::size_t met = 0, absent = 0;
    double least = 0, most = 0;
    bool any = false;
    for (const RunResult& run : point.runs) {
      const ExpectationResult& r = run.expectations[e];
      met += r.met ? 1 : 0;
      absent += r.known ? 0 : 1;
      if (!r.known) continue;
      least = any ? std::min(least, r.value) : r.value;
      most = any ? std::max(most, r.value) : r.value;
      any = true;
    }
    const Expectation& expected = point.runs.front().expectations[e].expectation;
    const bool ok = met == point.runs.size();
    if (ok && only_missed) continue;
    out += std::string(ok ? "  ok      " : "  MISSED  ") + expected.figure + " " + expected.text + ", was " +
           (!any            ? std::string("absent")
            : least == most ? number_text(least)
                            : number_text(least) + " to " + number_text(most)) +
           (any && absent > 0 ? " or absent" : "") +
           (ok || point.runs.size() == 1 ? ""
                                         : ", in " + std::to_string(point.runs.size() - met) + " of " +
                                               std::to_string(point.runs.size()) + " runs") +
           "\n";
  }
  return out;
}

}  // namespace

std::string render_violation(const Violation& v, std::uint64_t seed) {
  char at[32];
  std::snprintf(at, sizeof at, "%.3f", std::chrono::duration<double>(v.at.time_since_epoch()).count() - 1000);
  std::string out = "  BROKEN  " + v.promise + ", seed " + std::to_string(seed) + ", " + at + " s: " + v.what + "\n";
  for (const std::string& line : v.trace) out += "            " + line + "\n";
  return out;
}

std::string render_point(const Point& point) {
  const Scenario& s = point.scenario;
  if (point.runs.empty()) return s.name + ": no run was finished\n";
  std::string out = s.name + ": " + to_string(s.cluster.protocol) + ", " + std::to_string(s.cluster.nodes) +
                    " members, " + number_text(std::chrono::duration<double>(s.duration).count()) + " s, " +
                    seeds_of(point) + "\n";
  if (!s.description.empty()) out += "  " + s.description + "\n";
  const auto summary = summarise(point.runs);
  std::vector<Row> rows;
  for (const Figure& figure : figures()) {
    const auto found = summary.find(std::string(figure.name));
    if (found == summary.end()) continue;
    const Summary& x = found->second;
    Row row = {"  " + std::string(figure.name), number_text(x.p50)};
    if (x.count > 1) {
      row.insert(row.end(), {number_text(x.p90), number_text(x.p99), number_text(x.most), number_text(x.mean),
                             std::to_string(x.count)});
    } else {
      row.insert(row.end(), 5, "");
    }
    const std::string absent =
        x.absent == 0 ? ""
                      : "absent in " + std::to_string(x.absent) + " of " + std::to_string(point.runs.size()) + " runs";
    row.push_back(std::string(figure.unit) + (figure.unit.empty() || absent.empty() ? "" : "; ") + absent);
    rows.push_back(std::move(row));
  }
  out += render_table({"  figure", "median", "p90", "p99", "most", "mean", "n", "unit"}, rows);
  out += expectations_of(point);
  std::size_t shown = 0;
  std::uint64_t broken = 0;
  for (const RunResult& run : point.runs) {
    broken += run.violation_count;
    for (const Violation& v : run.violations) {
      if (shown++ < 5) out += render_violation(v, run.seed);
    }
    if (!run.settled && !run.interrupted) {
      out += "  MISSED  liveness, seed " + std::to_string(run.seed) + ": not everybody saw the truth in time\n";
    }
  }
  if (broken > 5) out += "  and " + std::to_string(broken - 5) + " more broken promises\n";
  const bool passed = std::all_of(point.runs.begin(), point.runs.end(), [](const RunResult& r) { return r.passed(); });
  out += passed ? "  passed: no promise broken" +
                      std::string(s.check.liveness ? ", everybody saw the truth at the end\n" : "\n")
                : "  NOT passed\n";
  return out;
}

namespace {

// What each figure of the table is of: those that an arm expects something of.
std::vector<std::string> expected_figures(const ResultSet& results) {
  std::vector<std::string> out;
  for (const Point& point : results.points) {
    const bool defended = point.scenario.cluster.is_defended();
    for (const Expectation& e : defended ? point.scenario.expect : point.scenario.expect_undefended) {
      if (std::find(out.begin(), out.end(), e.figure) == out.end()) out.push_back(e.figure);
    }
  }
  return out;
}

// The mean of the runs that have it, and how many those are if not all do.
std::string sweep_cell(const Point& point, const std::string& name) {
  double sum = 0;
  std::size_t known = 0;
  for (const RunResult& run : point.runs) {
    const auto value = figure_of(run, name);
    sum += value.value_or(0);
    known += value ? 1 : 0;
  }
  if (known == 0) return "-";
  const std::string mean = number_text(sum / static_cast<double>(known));
  if (known == point.runs.size()) return mean;
  return mean + " (" + std::to_string(known) + " of " + std::to_string(point.runs.size()) + " runs)";
}

// Which point did not pass, and why.
std::string missed_of(const Point& point) {
  std::uint64_t broken = 0;
  std::size_t unsettled = 0, passed = 0;
  for (const RunResult& run : point.runs) {
    broken += run.violation_count;
    unsettled += run.settled ? 0 : 1;
    passed += run.passed() ? 1 : 0;
  }
  if (passed == point.runs.size()) return {};
  std::string out;
  for (const Override& o : point.at) out += (out.empty() ? "" : ", ") + o.key + "=" + o.value;
  out += ":\n" + expectations_of(point, true);
  if (broken > 0) out += "  BROKEN  " + std::to_string(broken) + " promises\n";
  if (unsettled > 0) {
    out += "  MISSED  liveness: not everybody saw the truth in time, in " + std::to_string(unsettled) + " of " +
           std::to_string(point.runs.size()) + " runs\n";
  }
  return out;
}

}  // namespace

std::string render_sweep(const ResultSet& results, const std::vector<std::string>& names) {
  std::vector<std::string> shown = names;
  if (shown.empty()) shown = expected_figures(results);
  if (shown.empty())
    shown = {"false_deaths", "suspicions", "first_detection_s.p50", "full_detection_s.p50", "messages_sent"};
  Row header;
  std::vector<Row> rows;
  for (const Point& point : results.points) {
    Row row;
    if (header.empty()) {
      for (const Override& o : point.at) header.push_back(o.key);
      for (const std::string& name : shown) {
        const Figure* figure = find_figure(name);
        header.push_back(name +
                         (figure == nullptr || figure->unit.empty() ? "" : " (" + std::string(figure->unit) + ")"));
      }
      header.insert(header.end(), {"runs", "passed"});
    }
    for (const Override& o : point.at) row.push_back(o.value);
    for (const std::string& name : shown) row.push_back(sweep_cell(point, name));
    const auto passed =
        std::count_if(point.runs.begin(), point.runs.end(), [](const RunResult& r) { return r.passed(); });
    row.push_back(std::to_string(point.runs.size()));
    row.push_back(std::to_string(passed));
    rows.push_back(std::move(row));
  }
  if (rows.empty()) return "nothing was measured\n";
  std::string out = render_table(header, rows);
  for (const Point& point : results.points) out += missed_of(point);
  return out;
}

}  // namespace quorumor::sim
