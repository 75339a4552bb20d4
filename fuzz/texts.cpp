// Configurations, scenarios and other texts: '0' an agent's configuration, '1' a scenario, '2' a trace, '3' an
// address, '4' a cluster's passphrase, '5' a DNS server's reply that names a service's addresses, '6' a node's file of
// tags, '7' its list of pools, '8' a matrix of latencies. Nothing of them is trusted to be short, sane or UTF-8. A
// configuration that is accepted prints as one that means the same.
#include "agent/allow_settings.h"
#include "agent/config_directory.h"
#include "agent/config_text.h"
#include "agent/federation_settings.h"
#include "agent/handler_settings.h"
#include "agent/health_check_settings.h"
#include "agent/pool_list.h"
#include "agent/variables.h"
#include "crypto/identity/authority.h"
#include "input.h"
#include "node/io/dns/srv_reply.h"
#include "node/io/runtime/tags_file.h"
#include "node/io/store/host_port.h"
#include "reasons.h"
#include "sim/adversary/adversary.h"
#include "sim/run/runner.h"
#include "sim/scenario/keys.h"
#include "sim/scenario/scenario_file.h"
#include "target.h"
#include "text_mutator.h"
#include "toml_mutator.h"

using namespace quorumor;

namespace {

fuzz::Outcomes configurations("parse_config"), scenarios("parse_scenario"), traces("TraceReader::open"),
    addresses("parse_host_port"), srv_replies("hosts_in_srv_reply"), tag_files("decode_tag_changes"),
    matrices("LatencyMatrix::parse");

void check_problems(const std::vector<std::string>& problems) {
  QUORUMOR_ASSERT(!problems.empty());
  for (const std::string& problem : problems) QUORUMOR_ASSERT(!problem.empty());
}

// What `quorumor config show` prints, without the comments that name each setting's source.
std::string settings_text(const AgentSettings& settings) {
  std::string out;
  for (const Setting& setting : all_settings()) {
    out += std::string(setting.table()) + "." + std::string(setting.key()) + "=" + setting.text(settings).value_or("") +
           "\n";
  }
  for (const auto& [key, value] : settings.tags) out += "tags." + key + "=" + value + "\n";
  for (const AgentSettings& pool : settings.pools) out += "pool " + pool.pool + "\n" + settings_text(pool);
  return out + handlers_text(settings.handlers) + health_checks_text(settings.health_checks) +
         federation_text(settings);
}

// The text serves both as a file of config_dir and as the main file. The merge must lose no table.
void read_as_added_file(const std::vector<GivenSetting>& file) {
  const auto merged = merge_config_files({file}, file);
  if (!merged) return check_problems(merged.error());
  const auto twice = resolve_settings(merged.value(), {});
  if (!twice) return check_problems(twice.error());
  const auto once = resolve_settings(file, {});
  QUORUMOR_ASSERT(once);
  const AgentSettings &single = once.value().settings, &doubled = twice.value().settings;
  QUORUMOR_ASSERT(doubled.handlers.size() == 2 * single.handlers.size());
  QUORUMOR_ASSERT(single.allow.empty());  // the second copy of a rule never applies, which is an error
}

void read_configuration(std::string_view text) {
  const auto given = configurations.note(parse_config(text, "FILE"));
  if (!given) return check_problems(given.error());
  read_as_added_file(given.value());
  std::vector<GivenSetting> flags;
  for (const auto& [file, entry, variable] : given.value()) {
    if (find_setting(entry.table, entry.key) != nullptr)
      flags.push_back(given_by_flag(entry.table, entry.key, entry.value));
  }
  if (const auto by_flags = resolve_settings({}, flags); !by_flags) check_problems(by_flags.error());
  std::vector<std::string> environment;
  for (const GivenSetting& flag : flags) {
    environment.push_back(variable_name(flag.entry.table, flag.entry.key) + "=" + flag.entry.value.text);
    environment.push_back("QUORUMOR_TAGS=" + flag.entry.value.text);
  }
  const auto variables = read_variables(environment);
  const auto by_variables = variables ? resolve_settings({}, variables.value()) : variables.error();
  if (!by_variables) QUORUMOR_ASSERT(!by_variables.error().empty());
  const auto settings = resolve_settings(given.value(), {});
  if (!settings) return check_problems(settings.error());
  const auto printed = parse_config(effective_text(settings.value()), "PRINTED");
  QUORUMOR_ASSERT(printed);
  const auto again = resolve_settings(printed.value(), {});
  QUORUMOR_ASSERT(again && settings_text(again.value().settings) == settings_text(settings.value().settings));
}

void check_scenario(std::string_view text, const std::vector<sim::Override>& overrides) {
  const auto scenario = scenarios.note(sim::parse_scenario(text, "FILE", overrides));
  if (!scenario) return check_problems(scenario.error());
  static_cast<void>(sim::find_run_problems(scenario.value()));
}

void read_scenario(std::string_view text) { check_scenario(text, {}); }

// As `quorumor-sim replay` does.
void read_trace_header(const sim::TraceHeader& header) {
  std::vector<sim::Override> overrides;
  for (const std::string& word : header.overrides) {
    if (auto parsed = sim::parse_override(word)) overrides.push_back(std::move(*parsed));
  }
  check_scenario(header.scenario, overrides);
}

void read_trace(std::string_view text) {
  auto reader = traces.note(sim::TraceReader::open(std::string(text), "FILE"));
  if (!reader) return QUORUMOR_ASSERT(!reader.error().empty());
  read_trace_header(reader.value().header());
  for (std::size_t last = 0;;) {
    const auto line = reader.value().next();
    if (!line) return QUORUMOR_ASSERT(!line.error().empty());
    if (!line.value()) return;
    QUORUMOR_ASSERT(line.value()->number > last);
    last = line.value()->number;
  }
}

void read_address(std::string_view text) {
  static_cast<void>(parse_seed(std::string(text), "--join"));
  const auto address = addresses.note(parse_host_port(std::string(text), "--join", std::nullopt));
  if (!address) return;
  const auto again = parse_host_port(address.value().to_string(), "--join", std::nullopt);
  QUORUMOR_ASSERT(again && again.value().host == address.value().host && again.value().port == address.value().port);
}

void read_passphrase(std::string_view text) {
  const unsigned bits = estimate_strength_bits(text);
  if (text.empty()) return QUORUMOR_ASSERT(bits == 0);
  QUORUMOR_ASSERT(estimate_strength_bits(std::string(text) + text.back()) <= bits);  // a repeat adds nothing
}

void read_srv_reply(std::string_view reply) {
  const std::vector<HostPort> hosts = hosts_in_srv_reply(as_bytes(reply));
  srv_replies.note(!hosts.empty());
  QUORUMOR_ASSERT(hosts.size() <= kServiceHostsMax);
  for (const HostPort& host : hosts) QUORUMOR_ASSERT(host.port != 0);
}

void read_tags(std::string_view text) {
  const auto changes = tag_files.note(decode_tag_changes(text));
  if (!changes) return;
  for (const auto& [key, value] : *changes) QUORUMOR_ASSERT(check_tag(key, value.value_or("")));
  QUORUMOR_ASSERT(decode_tag_changes(encode_tag_changes(*changes)) == changes);
}

void read_pools(std::string_view text) {
  std::string lines;
  for (const PoolPlace& pool : decode_pool_list(text)) lines += pool.name + " " + pool.directory.string() + "\n";
  QUORUMOR_ASSERT(lines.empty() || text == "quorumor pools 1\n" + lines);
}

void read_matrix(std::string_view text) {
  const auto matrix = matrices.note(sim::LatencyMatrix::parse(text, "FILE"));
  if (!matrix) return QUORUMOR_ASSERT(matrix.error().find('\n') == std::string::npos);
  const std::size_t last = matrix.value().hosts() - 1;
  QUORUMOR_ASSERT(last > 0 && !matrix.value().round_trip(last, last));
  QUORUMOR_ASSERT(matrix.value().round_trip(0, last).has_value() == matrix.value().round_trip(last, 0).has_value());
}

constexpr void (*kTexts[])(std::string_view) = {read_configuration, read_scenario,   read_trace,
                                                read_address,       read_passphrase, read_srv_reply,
                                                read_tags,          read_pools,      read_matrix};

std::string head_of(std::string_view table, bool is_array) {
  if (table.empty()) return {};
  return is_array ? "[[" + std::string(table) + "]]" : "[" + std::string(table) + "]";
}

std::vector<fuzz::TomlKey> configuration_keys() {
  std::vector<fuzz::TomlKey> out{{"[tags]", "role", ""}, {"[tags]", "\"a b\"", ""}};
  for (const char* name : {"on", "command", "shell", "timeout", "pool"}) {
    out.push_back({"[[handler]]", name, std::string(handlers_doc())});
  }
  for (const char* name : {"name", "command", "shell", "tcp", "http", "interval", "timeout", "rise", "fall"}) {
    out.push_back(
        {"[[health_check]]", name, "web 127.0.0.1:80 http://localhost/health?a http://[::1]:80 100ms 1h 1 100"});
  }
  for (const char* name : {"name", "dir", "bind", "preset", "tags.role"}) out.push_back({"[[pool]]", name, "lan wan"});
  for (const char* name : {"from", "to", "events", "queries"}) out.push_back({"[[forward]]", name, "lan wan"});
  for (const char* name : {"name", "label", "authority", "liars", "root"}) out.push_back({"[[accept]]", name, ""});
  for (const Setting& s : all_settings()) out.push_back({head_of(s.table(), false), std::string(s.key()), s.takes()});
  return out;
}

std::vector<fuzz::TomlKey> keys_of_scenarios() {
  std::vector<fuzz::TomlKey> out{{"[expect]", "false_deaths", ""},
                                 {"[expect_undefended]", "false_deaths", ""},
                                 {"[config]", "probe_interval", ""},
                                 {"[config]", "members_max", ""},
                                 {"[config]", "stream_probe", ""}};
  std::string behaviours;
  for (const sim::Behaviour& behaviour : sim::behaviours()) behaviours += std::string(behaviour.name) + " ";
  for (const sim::ScenarioKey& key : sim::scenario_keys()) {
    out.push_back({head_of(key.table, sim::is_array_table(key.table)), std::string(key.name),
                   key.name == "behaviour" ? behaviours : std::string(key.takes)});
  }
  return out;
}

std::vector<std::string> problems_of_configuration(std::string_view text) {
  const auto given = parse_config(text, "FILE");
  if (!given) return given.error();
  const auto settings = resolve_settings(given.value(), {});
  return settings ? std::vector<std::string>{} : settings.error();
}

std::vector<std::string> problems_of_scenario(std::string_view text) {
  const auto scenario = sim::parse_scenario(text, "FILE");
  return scenario ? std::vector<std::string>{} : scenario.error();
}

struct TomlKind {
  std::vector<fuzz::TomlKey> keys;
  std::vector<std::string> (*problems_of)(std::string_view);
};

std::size_t mutate_text(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  static const TomlKind kKinds[] = {{configuration_keys(), problems_of_configuration},  // in the order of kTexts
                                    {keys_of_scenarios(), problems_of_scenario}};
  fuzz::Draw draw(seed);
  std::string text(as_text(buffer.first(size)));
  Bytes rest = buffer.first(size);
  const std::size_t kind = fuzz::choose(rest, std::size(kTexts));
  if (draw.below(32) == 0) {  // long inputs are slow
    fuzz::repeat_piece(text, buffer.size(), draw);
  } else if (kind < std::size(kKinds) && other.empty() && draw.below(4) != 0) {
    fuzz::TomlLines lines(as_text(rest));
    // One wrong line keeps a text from the checks that follow, and a corpus soon holds little else than such texts.
    if (draw.below(4) == 0) lines.clear(kKinds[kind].problems_of(as_text(rest)));
    lines.change(kKinds[kind].keys, draw);
    text = std::to_string(kind) + lines.text();
  } else {
    return 0;
  }
  return fuzz::put_mutated(as_bytes(text), buffer);
}

}  // namespace

FUZZ_TARGET(texts, mutate_text) { kTexts[fuzz::choose(input, std::size(kTexts))](as_text(input)); }
