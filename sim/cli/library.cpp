#include "sim/cli/library.h"

#include "agent/toml/toml_document.h"
#include "base/suggest.h"
#include "base/typed_text.h"
#include "pki/files/file.h"
#include "sim/run/runner.h"

#include <filesystem>

namespace quorumor::sim {

namespace {

Fallible<void> load_latency_matrix(Scenario& scenario) {
  const std::string& path = scenario.latency_matrix_file;
  if (path.empty()) return success();
  const auto bytes = read_file(path, LatencyMatrix::kFileMax, Privacy::open);
  if (!bytes) return bytes.error();
  if (!bytes.value()) return misuse("there is no file " + shell_word(path) + "; correct network.latency_matrix");
  auto matrix = LatencyMatrix::parse(as_text(*bytes.value()), shell_word(path));
  if (!matrix) return misuse(matrix.error());
  const std::string hosts = std::to_string(matrix.value().hosts());
  if (matrix.value().hosts() < scenario.cluster.nodes) {
    return misuse(shell_word(path) + " has only " + hosts + " hosts; add --set cluster.nodes=" + hosts);
  }
  scenario.latency_matrix = std::make_shared<const LatencyMatrix>(std::move(matrix).value());
  return success();
}

}  // namespace

Fallible<Loaded> load_scenario(const std::string& what) {
  std::error_code ignored;
  const bool is_folder = std::filesystem::is_directory(what, ignored);  // that has the name of a scenario, perhaps
  if (!is_folder && std::filesystem::exists(what, ignored)) {
    auto bytes = read_file(what, kScenarioFileMax, Privacy::open);
    if (!bytes) return bytes.error();
    if (bytes.value()) {
      const std::string_view content = as_text(*bytes.value());
      if (const auto entries = parse_toml(content); entries && entries.value().empty()) {
        return misuse(what +
                      " is empty, or has only comments; `quorumor-sim show crash` prints a scenario to start from");
      }
      return Loaded{what, saved_text(content).value_or(std::string(content))};
    }
  }
  std::vector<std::string> names;
  for (const BuiltIn& b : built_in_scenarios()) {
    if (b.name == what) return Loaded{what, std::string(b.text)};
    names.emplace_back(b.name);
  }
  const auto near = suggest(what, names);
  return misuse("there is no file and no built-in scenario '" + what + "'" +
                (near ? "; did you mean '" + *near + "'?" : "; `quorumor-sim list` prints the built-in scenarios"));
}

Fallible<Scenario> read_scenario(const Loaded& loaded, const std::vector<Override>& overrides) {
  auto parsed = parse_scenario(loaded.text, loaded.name, overrides);
  std::vector<std::string> problems;
  if (!parsed) {
    problems = parsed.error();
  } else {
    for (const std::string& p : find_run_problems(parsed.value())) problems.push_back(loaded.name + ": " + p);
  }
  if (problems.empty()) {
    Scenario scenario = std::move(parsed).value();
    if (scenario.name == Scenario{}.name) scenario.name = std::filesystem::path(loaded.name).stem().string();
    if (const auto read = load_latency_matrix(scenario); !read) return read.error();
    return scenario;
  }
  std::string all;
  for (const std::string& p : problems) all += (all.empty() ? "" : "\nquorumor-sim: ") + p;
  return misuse(all);
}

Fallible<std::vector<Override>> read_overrides(const std::vector<std::string>& words) {
  std::vector<Override> out;
  for (const std::string& word : words) {
    const auto parsed = parse_override(word);
    if (!parsed) return misuse("--set " + word + ": write KEY=VALUE, like --set cluster.nodes=50");
    out.push_back(*parsed);
  }
  return out;
}

}  // namespace quorumor::sim
