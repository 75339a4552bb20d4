#include "cli/agent/seed_findings.h"

#include "node/io/tls/hybrid.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

bool has_ticket(const SeedReport& report) {
  return report.stage == SeedReport::Stage::greeted && report.answer.kind == VisitAnswer::Kind::ticket;
}

std::string host_text(const Endpoint& at) {
  const std::string whole = at.to_string();
  return whole.substr(0, whole.rfind(':'));
}

std::string seed_text(const SeedReport& report) {
  const std::string address = report.at.to_string();
  return report.name == address ? address : report.name + " (" + address + ")";
}

CheckResult judge_answer(const SeedReport& report, const Subject& self) {
  const VisitAnswer& answer = report.answer;
  const std::string seed = seed_text(report);
  switch (answer.kind) {
    case VisitAnswer::Kind::ticket:
      return {"seed", true, seed + " is '" + answer.seed + "', and accepts this node over TCP"};
    case VisitAnswer::Kind::refused: {
      if (answer.refusal == Refusal::busy) return {"seed", false, seed + " is busy; try again in ten seconds"};
      const std::string reason = describe(answer.refusal, self);
      return {"seed", false, "refused by " + seed + ": " + reason.substr(0, reason.find(kTryingAgain))};
    }
    case VisitAnswer::Kind::seed_refused:
      return {"seed", false, "this node refuses " + seed + ": " + fault_of_seed(answer.refusal, "")};
    case VisitAnswer::Kind::none: break;
  }
  return {"seed", false, seed + " did not answer the hello; check that agent's load and log, and the MTU of the path"};
}

CheckResult judge_stream(const SeedReport& report, const Subject& self) {
  switch (report.stage) {
    case SeedReport::Stage::unresolved: return {"seed", false, report.error};
    case SeedReport::Stage::no_tcp:
      return {"seed", false,
              seed_text(report) + ": no TCP connection: " + report.error +
                  "; check the address, that member and the firewalls between"};
    case SeedReport::Stage::no_tls:
      if (report.needs_hybrid) return {"seed", false, "refused by " + seed_text(report) + ": " + report.error};
      return {"seed", false,
              seed_text(report) + ": TCP works, but TLS failed: " + report.error +
                  "; check whether another program or a TLS proxy has that port, and the MTU of the path"};
    case SeedReport::Stage::tls:
      return CheckResult::warning("seed", seed_text(report) + " speaks TLS; further tests need this node's credential");
    case SeedReport::Stage::greeted: break;
  }
  return judge_answer(report, self);
}

// A fault of UDP, which the agent works around.
CheckResult judge_detour(std::string subject, const std::string& fault, const char* detour, const std::string& remedy) {
  return CheckResult::warning(std::move(subject), fault + "; the agent will " + detour + ". To avoid that, " + remedy);
}

Endpoint seen_address(const SeedReport& report) { return report.observed.value_or(report.answer.ticket.observed); }

// The port of a TCP connection is arbitrary, so only that of UDP counts.
std::string seen_text(const SeedReport& report) {
  return report.observed ? report.observed->to_string() : host_text(seen_address(report));
}

bool is_translated(const SeedReport& report) {
  return has_ticket(report) &&
         (!report.is_address_own || (report.observed && report.socket && report.observed->port != report.socket->port));
}

bool maps_each_destination(const SeedReport& first, std::span<const SeedReport> reports) {
  return std::ranges::any_of(reports, [&](const SeedReport& other) {
    return is_translated(other) && first.observed && other.observed && other.socket == first.socket &&
           other.observed != first.observed;
  });
}

}  // namespace

std::vector<CheckResult> judge_seed(const SeedReport& report, const Subject& self) {
  std::vector<CheckResult> out{judge_stream(report, self)};
  const std::string seed = "'" + report.answer.seed + "'";
  if (report.loses_large_segments) {
    out.push_back(CheckResult::warning(
        "mtu", "large TCP segments to " + seed_text(report) +
                   " are lost, and small ones pass; the agent will use small ones after its first stream to each host "
                   "has stalled. To avoid that, lower this machine's MTU, or clamp the MSS at the router"));
  }
  if (!has_ticket(report)) return out;
  if (!report.socket) {
    out.push_back(judge_detour("udp", "no UDP socket has the IP version of " + report.at.to_string(), "use TCP",
                               "add a --bind of that version"));
  } else if (!report.observed) {
    out.push_back(judge_detour("udp", seed + " does not answer UDP", "use TCP",
                               "open UDP in both directions between this machine and " + report.at.to_string()));
  } else {
    out.push_back({"udp", true, seed + " answers UDP"});
    if (report.largest_echo == limits::kDatagram && report.loses_large_segments) return out;
    const std::string full = "datagrams of " + std::to_string(limits::kDatagram) + " bytes ";
    out.push_back(report.largest_echo == limits::kDatagram
                      ? CheckResult{"mtu", true,
                                    seed + " echoes " + full + "over UDP; larger TCP segments from it are not tested"}
                      : judge_detour("mtu",
                                     full + "are lost to or from " + seed + ", and those of " +
                                         std::to_string(report.largest_echo) + " pass",
                                     "split them", "raise the path's MTU to 1280 or let fragments through"));
  }
  return out;
}

CheckResult judge_tls(std::span<const SeedReport> reports, bool has_hybrid, const std::string& openssl) {
  const std::string library = "OpenSSL " + openssl;
  if (!has_hybrid) {
    const bool is_refused = std::ranges::any_of(reports, &SeedReport::needs_hybrid);
    return {"tls", !is_refused,
            "classical: " + library + " lacks " + kHybridGroup + ", which the feature post-quantum needs"};
  }
  std::string classical;
  for (const SeedReport& report : reports) {
    if (report.stage < SeedReport::Stage::tls || report.is_hybrid) continue;
    classical += (classical.empty() ? ", but TLS is classical with " : ", ") + report.name;
  }
  return {"tls", true, "hybrid: " + library + " has " + kHybridGroup + classical};
}

std::optional<CheckResult> judge_advertise(std::span<const SeedReport> reports, std::span<const Endpoint> advertised) {
  const auto confirms = [&](const SeedReport& report) {
    return has_ticket(report) && std::ranges::count(advertised, seen_address(report).address, &Endpoint::address) > 0;
  };
  const auto report = std::ranges::find_if(reports, has_ticket);
  if (advertised.empty() || report == reports.end() || std::ranges::any_of(reports, confirms)) return std::nullopt;
  return CheckResult::warning("advertise", "this node advertises " + advertised.front().to_string() + ", but '" +
                                               report->answer.seed + "' sees it at " + seen_text(*report) +
                                               "; members that cannot reach the advertised address will use relays. If "
                                               "that address is wrong, correct or remove --advertise");
}

std::optional<CheckResult> judge_nat(std::span<const SeedReport> reports, std::span<const Endpoint> advertised) {
  const auto translated = std::ranges::find_if(reports, is_translated);
  const auto report = translated != reports.end() ? translated : std::ranges::find_if(reports, has_ticket);
  if (report == reports.end()) return std::nullopt;
  const std::string sees = "'" + report->answer.seed + "' sees this node at " + seen_text(*report);
  if (translated == reports.end()) return CheckResult{"nat", true, "none: " + sees};

  const auto forwarded = std::ranges::find(advertised, seen_address(*report).address, &Endpoint::address);
  if (forwarded != advertised.end() && !report->is_address_own) {
    return CheckResult{"nat", true,
                       "behind NAT: " + sees + ". The router must forward TCP and UDP from the advertised " +
                           forwarded->to_string() + ", which is not tested"};
  }
  const char* const mapping =
      maps_each_destination(*report, reports) ? ". Each seed sees another address, so hole punching may fail" : "";
  return CheckResult{"nat", true, "behind NAT: " + sees + "; it needs a reachable member that relays" + mapping};
}

}  // namespace quorumor
