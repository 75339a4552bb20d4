// `join`: gives a running agent more addresses to join by, and waits for what comes of each.
#include "cli/client/admin_client.h"
#include "cli/client/admin_views.h"
#include "cli/client/asking.h"
#include "cli/common/answer.h"
#include "cli/common/number_option.h"
#include "node/api/address.h"
#include "node/api/operations.h"
#include "node/io/store/host_port.h"
#include "pki/files/file.h"

#include <algorithm>
#include <thread>

namespace quorumor {
namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds kSeedPause{100};  // between two looks at the agent's status

struct JoinFlags {
  std::string dir, timeout = "20s";
  std::vector<std::string> addresses;
  bool json = false;
};

using Seeds = std::vector<api::Received<api::Seed>>;  // one for each address, as in the agent's status

// Those that the agent has not listed yet have an address only.
Seeds seeds_of(const api::Status& status, const std::vector<std::string>& addresses) {
  Seeds out;
  for (const std::string& address : addresses) {
    out.push_back({{.address = address, .pending = 1}});
    for (const auto& seed : status.seeds) {
      if (seed.address == address) out.back() = seed;
    }
  }
  return out;
}

bool is_reached(const api::Seed& seed) { return seed.member.has_value(); }
bool is_another(const api::Seed& seed) { return is_reached(seed) && !seed.self; }

// `before`: the same address before this command; what failed then says nothing.
bool has_failed(const api::Seed& seed, const api::Seed& before) {
  return seed.failure && seed.failed_at != before.failed_at;
}

// A name has failed only when all its addresses have.
bool is_settled(const api::Seed& seed, const api::Seed& before) {
  return is_reached(seed) || (has_failed(seed, before) && seed.pending == 0);
}

Fallible<Seeds> wait_for_seeds(const JoinFlags& o, const std::vector<std::string>& addresses, const Seeds& before) {
  const auto until = std::chrono::steady_clock::now() + *parse_duration(o.timeout);
  for (;;) {
    BOOST_OUTCOME_TRY(const auto status, ask_status(o.dir));
    Seeds now = seeds_of(status, addresses);
    for (std::size_t i = 0; i < now.size(); ++i) {
      if (is_reached(now[i]) || has_failed(now[i], before[i])) continue;
      now[i].failure = now[i].failed_at = std::nullopt;
      now[i].source = api::to_object(now[i], now[i].source);
    }
    const bool is_over = std::equal(now.begin(), now.end(), before.begin(), is_settled);
    if (is_over || std::chrono::steady_clock::now() >= until) return now;
    std::this_thread::sleep_for(kSeedPause);
  }
}

Fallible<int> join(const JoinFlags& o) {
  std::vector<std::string> addresses;
  for (const std::string& given : o.addresses) {
    BOOST_OUTCOME_TRY(const auto address, complete_address(given, "address"));
    BOOST_OUTCOME_TRYV(parse_seed(address, "address"));
    addresses.push_back(address);
  }
  BOOST_OUTCOME_TRY(const auto before, ask_status(o.dir));
  BOOST_OUTCOME_TRYV(call_agent(o.dir, api::JoinSeeds{addresses}));
  BOOST_OUTCOME_TRY(const Seeds seeds, wait_for_seeds(o, addresses, seeds_of(before, addresses)));
  std::string shown;
  for (const api::Seed& seed : seeds) shown += seed_line(seed) + "\n";
  if (!std::all_of(seeds.begin(), seeds.end(), is_reached)) {
    shown += "The agent goes on trying. `quorumor status --dir " + shell_word(o.dir) + "` shows how it goes.\n";
  }
  json::object out;
  out["accepted"] = true;
  out["seeds"] = api::to_json(seeds);
  const int printed = print_answer(o.json, shown, out);
  return std::any_of(seeds.begin(), seeds.end(), is_another) ? printed : 1;
}

}  // namespace

void add_join_command(CLI::App& app, Chosen& chosen) {
  const auto o =
      add_question<JoinFlags>(app, chosen, "join", "Join through these addresses and report each result", join);
  auto* c = app.get_subcommand("join");
  c->add_option("ADDRESS", o->addresses, "HOST:PORT of a member, or _quorumor._udp.DOMAIN for a service's SRV records")
      ->required();
  c->add_option("--timeout", o->timeout, "How long to wait for answers")
      ->capture_default_str()
      ->check(duration_between(std::chrono::milliseconds{1}, std::chrono::hours{1}));
  c->footer(
      "Exit 1 if no address leads to another member. The agent keeps trying in any case.\n"
      "An address counts as reached if the agent already lists a live member there.");
}

}  // namespace quorumor
