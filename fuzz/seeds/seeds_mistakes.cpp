// Configurations and scenarios in which each value is well-formed, but the values do not fit each other, or stand in
// the wrong place. A reader collects all problems, so one seed has many.
#include "defense/sampling/groups.h"
#include "seeds.h"
#include "sim/scenario/scenario.h"

namespace quorumor::fuzz {
namespace {

constexpr const char* kConfigurations[] = {
    R"(bind = []
bootstrap = true
handler = "x"
dir = ""
advertise = 1
stream_probe = false
indirect_probes = +2
[keys]
passphrase_file = "a"
passphrase_credential = "b"
[[tags]]
a = "b"
)",
    R"(probe_timeout = "30s"
probe_interval = 1
advertise = "0.0.0.0:1"
[handler]
on = "*"
[bootstrap]
path_attacker = true
defense = false
)",
    R"(join = [":1", "[fe80::1]:1", "_q._udp.a b", "host:0", "0.0.0.0:1"]
[bootstrap]
path_attacker = true
beta = 0.3
[[handler]]
on = []
command = []
timeout = "2h"
)",
    R"([tags]
quoted = "a\"b\\"
[bootstrap]
path_attacker = true
beta = 0.1
[[handler]]
on = "*"
shell = "a\tb\u007f"
)",
    "[bootstrap]\ndefense = false\n",
    " {\"bind\": \"0.0.0.0\"}",
    " \n"};

constexpr const char* kScenarios[] = {
    R"(duration = "5s"
[cluster]
nodes = 3
zones = 4
preset = "wan"
suite = "aes-256-gcm"
protocol = "heartbeat"
lifeguard_buddy = false
path_attacker = true
beta = "30%"
t_fail = "2s"
t_cleanup = "1s"
[config]
probe_timeout = "30s"
stream_probe = true
[network]
latency_least = "2s"
latency_most = "1500us"
reorder = "1%"
datagram_max = 500
[[zone_link]]
to = 9
[[adversary]]
who = "60%"
from = "9s"
until = "8s"
[[adversary]]
who = "60%"
target = "2 observers of n9"
until = "1s"
[expect]
false_deaths = ">= 0"
[expect_undefended]
false_deaths = "< 1"
)",
    R"([cluster]
protocol = "swim+lifeguard"
lifeguard_probe = false
path_attacker = true
beta = "10%"
[network]
reorder = "1%"
reorder_delay = "5ms"
[[action]]
do = "pause"
who = "999 random"
for = "1s"
every = "2s"
)",
    "[action]\ndo = \"crash\"\n[[cluster]]\nnodes = 3\n"};

// Each action without any key, and with the keys of all actions.
void save_actions() {
  constexpr const char* kAll = R"(at = "1h"
who = "n99"
peers = "n0"
for = "2s"
every = "1s"
count = 1
offset = "1s"
fault = "fail"
where = "torn"
loss = "1%"
)";
  std::string bare, full;
  for (int what = 0; what <= static_cast<int>(sim::Action::What::disk); ++what) {
    const std::string head =
        "[[action]]\ndo = \"" + std::string(to_string(static_cast<sim::Action::What>(what))) + "\"\n";
    bare += head;
    full += head + kAll;
  }
  save_chosen("texts/scenario_bare_actions", 1, as_bytes(bare));
  save_chosen("texts/scenario_full_actions", 1, as_bytes(full));
}

}  // namespace

void make_mistaken_seeds() {
  int n = 0;
  for (const std::string_view text : kConfigurations) {
    save_chosen("texts/configuration_mistakes_" + std::to_string(n++), 0, as_bytes(text));
  }
  std::string networks = "networks = [";
  for (std::size_t i = 0; i <= Groups::kRangesMost; ++i) networks += "\"::/1\", ";
  save_chosen("texts/configuration_of_many_networks", 0, as_bytes(networks + "]\n"));
  n = 0;
  for (const std::string_view text : kScenarios) {
    save_chosen("texts/scenario_mistakes_" + std::to_string(n++), 1, as_bytes(text));
  }
  save_actions();
}

}  // namespace quorumor::fuzz
