// A ledger that has reached its limit drops expired entries, so that the authority can go on admitting nodes.
#include "authority_fixture.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

const WallTime kExpiry = wall_from_seconds(1'800'000'000);

LedgerEntry numbered(std::uint32_t n) {
  LedgerEntry out;
  store_le(out.id.data(), n + 1);
  store_le(out.identity.data(), n + 1);
  out.serial = Serial{1};
  out.name = "n" + std::to_string(n);
  out.not_after = kExpiry + std::chrono::hours{24} * std::min(n, 1'000U);
  return out;
}

// Entry n expires n days after kExpiry. Joined as text, because Ledger::put searches all entries.
std::string full_ledger(const ClusterId& cluster) {
  std::string out = R"({"format":"quorumor-ledger-1","cluster":")" + to_hex(cluster) + R"(","entries":)" +
                    std::to_string(kLedgerEntriesMax) + "}\n";
  for (std::uint32_t n = 0; n < kLedgerEntriesMax; ++n) {
    Ledger one(cluster);
    one.put(numbered(n));
    const std::string text = one.serialize();
    out += text.substr(text.find('\n') + 1);
  }
  return out;
}

}  // namespace

TEST_CASE("full ledger: an expired entry makes room for a new node, a valid one never does") {
  AuthorityFixture f;
  const AuthorityDirectory authority = f.make("a");
  spill(authority.path() / "ledger", full_ledger(authority.cluster()));
  const Ledger before = authority.ledger().value();

  f.now = kExpiry + kClockTolerance;  // nodes still accept n0
  check_message(message_of(plan_admission(before, f.ask("new"), f.now, f.rng)), {"ledger is full", "--days"});

  f.now = kExpiry + 50h;  // n0, n1 and n2 have expired
  REQUIRE(f.admit(authority, "new").has_value());
  Ledger after = authority.ledger().value();
  CHECK(after.entries().size() == kLedgerEntriesMax);
  CHECK(after.find_name("new") != nullptr);
  CHECK(after.find_name("n0") == nullptr);
  CHECK(after.find_name("n1") != nullptr);
  CHECK(!after.first_lacking(before, f.now));  // a standby with the earlier ledger can be refreshed
  CHECK(before.first_lacking(after, f.now) == std::optional<std::string>("new"));

  // A revoked entry goes last, and its revocation stays.
  after.put(Revocation{numbered(1).id, Serial{1}, kExpiry, ""});
  after.make_room(f.now);
  CHECK(after.find_name("n1") != nullptr);
  CHECK(after.find_name("n2") == nullptr);
  after.put(numbered(kLedgerEntriesMax));
  after.make_room(f.now);
  CHECK(after.find_name("n1") == nullptr);
  CHECK(after.find_revocation(numbered(1).id) != nullptr);
  after.put(numbered(kLedgerEntriesMax + 1));
  CHECK(!after.has_room(f.now));
}
