// Texts that people write, and programs for them: '0' an agent's configuration, '1' a scenario, '2' a trace, '3' an
// address, '4' a cluster's passphrase, '5' a DNS server's reply that names a service's addresses. Nothing of them is
// trusted to be short, sane or UTF-8. A configuration that is accepted prints as one that means the same.
#include "crypto/authority.h"
#include "input.h"
#include "node/agent/config_text.h"
#include "node/disk/host_port.h"
#include "node/driver/srv_reply.h"
#include "reasons.h"
#include "sim/run/runner.h"
#include "sim/scenario/scenario_file.h"
#include "target.h"
#include "text_mutator.h"

using namespace quorumor;

namespace {

fuzz::Outcomes configurations("parse_config"), scenarios("parse_scenario"), traces("TraceReader::open"),
    addresses("parse_host_port"), srv_replies("hosts_in_srv_reply");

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
  return out;
}

void read_configuration(std::string_view text) {
  const auto given = configurations.note(parse_config(text, "FILE"));
  if (!given) return check_problems(given.error());
  const auto settings = resolve_settings(given.value(), {});
  if (!settings) return check_problems(settings.error());
  const auto printed = parse_config(effective_text(settings.value()), "PRINTED");
  QUORUMOR_ASSERT(printed);
  const auto again = resolve_settings(printed.value(), {});
  QUORUMOR_ASSERT(again && settings_text(again.value().settings) == settings_text(settings.value().settings));
}

void read_scenario(std::string_view text) {
  const auto scenario = scenarios.note(sim::parse_scenario(text, "FILE"));
  if (!scenario) return check_problems(scenario.error());
  static_cast<void>(sim::find_problems(scenario.value()));
  static_cast<void>(sim::find_run_problems(scenario.value()));
}

void read_trace(std::string_view text) {
  auto reader = traces.note(sim::TraceReader::open(std::string(text), "FILE"));
  if (!reader) return QUORUMOR_ASSERT(!reader.error().empty());
  for (std::size_t last = 0;;) {
    const auto line = reader.value().next();
    if (!line) return QUORUMOR_ASSERT(!line.error().empty());
    if (!line.value()) return;
    QUORUMOR_ASSERT(line.value()->number > last);
    last = line.value()->number;
  }
}

void read_address(std::string_view text) {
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

constexpr void (*kTexts[])(std::string_view) = {read_configuration, read_scenario,   read_trace,
                                                read_address,       read_passphrase, read_srv_reply};

std::size_t mutate_text(MutableBytes buffer, std::size_t size, Bytes, std::uint64_t seed) {
  fuzz::Draw draw(seed);
  if (draw.below(32) != 0) return 0;  // long inputs are slow
  std::string text(as_text(buffer.first(size)));
  fuzz::repeat_piece(text, buffer.size(), draw);
  return fuzz::put_mutated(as_bytes(text), buffer);
}

}  // namespace

FUZZ_TARGET(texts, mutate_text) { kTexts[fuzz::choose(input, std::size(kTexts))](as_text(input)); }
