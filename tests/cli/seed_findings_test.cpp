// What `quorumor doctor` concludes from its visits.
#include "cli/agent/seed_findings.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace quorumor;

namespace {

Endpoint address_of(const char* text) { return Endpoint::parse(text).value(); }

SeedReport healthy_report() {
  SeedReport out;
  out.name = "seed.example:7947";
  out.at = address_of("192.0.2.1:7947");
  out.stage = SeedReport::Stage::greeted;
  out.answer = {VisitAnswer::Kind::ticket, "p1", {{}, kBaseFeatures, address_of("192.0.2.9:51000")}};
  out.socket = address_of("0.0.0.0:7947");
  out.observed = address_of("192.0.2.9:7947");
  out.largest_echo = limits::kDatagram;
  out.is_address_own = true;
  return out;
}

std::string verdicts_of(const SeedReport& report) {
  std::string out;
  for (const CheckResult& found : judge_seed(report, {})) {
    out += found.subject + (found.is_warning ? "? " : found.is_well ? "+ " : "! ");
  }
  return out;
}

std::string nat_line(const std::vector<SeedReport>& reports, const char* advertised = "192.168.1.2:7947") {
  const auto found = judge_nat(reports, std::vector{address_of(advertised)});
  return found ? findings_text({*found}) : "";
}

}  // namespace

TEST_CASE("lost TCP segments are a warning, although datagrams pass") {
  SeedReport report = healthy_report();
  report.loses_large_segments = true;
  CHECK(verdicts_of(report) == "seed+ mtu? udp+ ");
}

TEST_CASE("blocked UDP and a small MTU are warnings") {
  SeedReport report = healthy_report();
  CHECK(verdicts_of(report) == "seed+ udp+ mtu+ ");
  report.largest_echo = 900;
  CHECK(verdicts_of(report) == "seed+ udp+ mtu? ");
  report.observed.reset();
  CHECK(verdicts_of(report) == "seed+ udp? ");
}

TEST_CASE("nothing is claimed about UDP or NAT without a ticket") {
  SeedReport report = healthy_report();
  report.answer.kind = VisitAnswer::Kind::refused;
  CHECK(nat_line({report}).empty());
  report.answer.refusal = Refusal::not_yet_valid;
  CHECK(verdicts_of(report) == "seed! ");
  CHECK(judge_seed(report, {}).front().text.ends_with("check the clocks of both machines"));
  report.answer.kind = VisitAnswer::Kind::none;
  CHECK(verdicts_of(report) == "seed! ");
  report.stage = SeedReport::Stage::tls;
  CHECK(verdicts_of(report) == "seed? ");
}

TEST_CASE("NAT is found by the address or port that a seed sees") {
  SeedReport report = healthy_report();
  CHECK(nat_line({report}) == "ok      nat         none: 'p1' sees this node at 192.0.2.9:7947\n");
  report.observed->port = 7948;
  CHECK(nat_line({healthy_report(), report}).ends_with("at 192.0.2.9:7948; it needs a reachable member that relays\n"));

  report.is_address_own = false;
  SeedReport other = report;
  CHECK(nat_line({report, other}).ends_with("that relays\n"));
  other.observed->port = 7949;
  CHECK(nat_line({report, other}).ends_with("hole punching may fail\n"));

  report.observed.reset();  // TCP shows it too, but not the port
  CHECK(nat_line({report}).starts_with("ok      nat         behind NAT: 'p1' sees this node at 192.0.2.9;"));
  CHECK(nat_line({report}, "192.0.2.9:8000").starts_with("ok "));
}

TEST_CASE("classical TLS fails the check only if a seed refuses it") {
  std::vector<SeedReport> reports{healthy_report()};
  CHECK(judge_tls(reports, false, "3.0.1").is_well);
  CHECK(judge_tls(reports, true, "3.5.1").text.ends_with("classical with seed.example:7947"));
  reports[0].is_hybrid = true;
  CHECK(judge_tls(reports, true, "3.5.1").text == "hybrid: OpenSSL 3.5.1 has X25519MLKEM768");
  reports[0].stage = SeedReport::Stage::no_tls;
  reports[0].needs_hybrid = true;
  CHECK_FALSE(judge_tls(reports, false, "3.0.1").is_well);
}
