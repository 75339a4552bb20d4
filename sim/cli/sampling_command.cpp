// sampling: what attackers get of members' partial views, in the setting of Basalt's paper.
#include "cli/common/table.h"
#include "membership/parts/settings/config.h"
#include "membership/table/suspicion.h"
#include "pki/files/file.h"
#include "sim/cli/commands.h"
#include "sim/sampling/peer_views.h"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <cmath>
#include <memory>
#include <vector>

namespace quorumor::sim {
namespace {

struct AskedSampling {
  std::vector<std::size_t> nodes = {1000};
  std::vector<double> liars = {10, 20, 30};  // percent
  ViewsSetting setting;
  double trusted = 0;  // percent
  bool brahms = false;
  std::uint64_t seed = 1;
  std::string json;
};

int sampling(const AskedSampling& asked) {
  std::vector<Row> rows;
  std::string points;
  for (const std::size_t nodes : asked.nodes) {
    for (const double percent : asked.liars) {
      ViewsSetting setting = asked.setting;
      setting.sampler = asked.brahms ? SamplerKind::brahms : SamplerKind::basalt;
      setting.nodes = nodes;
      setting.fanout = Config{}.gossip_fanout;
      setting.transmissions = retransmit_limit(Config{}.retransmit_mult, nodes);
      setting.trusted_ppm = static_cast<std::uint32_t>(std::lround(asked.trusted * 10'000));
      setting.liars_ppm = static_cast<std::uint32_t>(std::lround(percent * 10'000));
      if (setting.view >= nodes) return sim_report(misuse("--view must be less than --nodes"));
      const ViewsResult result = run_views(setting, asked.seed);
      rows.push_back({std::to_string(nodes), fmt::format("{} %", percent), fmt::format("{:.3f}", result.liars),
                      fmt::format("{:.4f}", result.samples), std::to_string(result.isolated),
                      fmt::format("{:.2f} %", 100 * result.gossip.reached), std::to_string(result.gossip.rounds),
                      fmt::format("{:.0f}", result.names_sent), fmt::format("{:.0f}", result.cpu_us)});
      points += fmt::format(
          R"({}{{"nodes":{},"percent":{},"trusted":{},"sampler":"{}","by_network":{},"liars":{:.5f},"samples":{:.5f},)"
          R"("isolated":{},"gossip_reached":{:.6f},"gossip_rounds":{},"gossip_sent":{:.2f},)"
          R"("names_sent":{:.2f},"cpu_us":{:.2f}}})",
          points.empty() ? "" : ",\n", nodes, percent, asked.trusted, to_string(setting.sampler), setting.by_network,
          result.liars, result.samples, result.isolated, result.gossip.reached, result.gossip.rounds,
          result.gossip.sent, result.names_sent, result.cpu_us);
    }
  }
  const Row header = {"nodes",          "attackers", "of views",   "of samples", "isolated",
                      "gossip reaches", "rounds",    "names/step", "us/step"};
  std::fputs(render_table(header, rows).c_str(), stdout);
  if (asked.json.empty()) return 0;
  const std::string text = fmt::format(
      "{{\"quorumor_sim_sampling\":1,\"steps\":{},\"view\":{},\"force\":{},\"seed\":\"{}\",\"points\":[\n{}]}}\n",
      asked.setting.steps, asked.setting.view, asked.setting.force, asked.seed, points);
  const auto written = write_file_atomically(asked.json, as_bytes(text), Privacy::open);
  return written ? 0 : sim_report(written.error());
}

}  // namespace

void add_sampling_command(CLI::App& app, Chosen& chosen) {
  auto asked = std::make_shared<AskedSampling>();
  ViewsSetting& setting = asked->setting;
  CLI::App* command =
      app.add_subcommand("sampling", "Measure the share of partial views that flooding attackers capture");
  command->add_option("--nodes", asked->nodes, "Cluster sizes, like 1000,10000")
      ->delimiter(',')
      ->type_name("N,N,...")
      ->check(CLI::Range(std::size_t{2}, ViewsSetting::kNodesMost));
  command->add_option("--attackers", asked->liars, "Shares of attackers, in percent")
      ->delimiter(',')
      ->type_name("P,P,...")
      ->check(CLI::Range(0.1, 90.0));
  command->add_option("--steps", setting.steps, "Steps of each run")->check(CLI::Range(1, 10'000));
  command->add_option("--view", setting.view, "Slots of each member's view")->check(CLI::Range(1, 1000));
  command->add_option("--force", setting.force, "Number of members that each attacker floods per step")
      ->check(CLI::Range(0, 1000));
  command->add_option("--trusted", asked->trusted, "Share of trusted members, in percent: they help others, as in AUPE")
      ->check(CLI::Range(0.0, 10.0));
  command->add_flag("--one-network", setting.by_network,
                    "All attackers are in one /24, the others spread over a hundred /8s");
  command->add_flag("--brahms", asked->brahms, "Measure Brahms instead of Basalt, as a control");
  command->add_option("--seed", asked->seed, "The seed of every run");
  command->add_option("--json", asked->json, "Write the results to this file")->type_name("FILE");
  command->callback([asked, &chosen] { chosen = [asked] { return sampling(*asked); }; });
}

}  // namespace quorumor::sim
