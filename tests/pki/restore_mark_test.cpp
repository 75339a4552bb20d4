// Which exports let a restored authority renew, and which serials its renewals get.
#include "pki/restore_mark.h"

#include "authority_fixture.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct RestoredDesk : AuthorityFixture {
  AuthorityDirectory lost = make("lost");
  SigningKey key = lost.key(std::nullopt).value();
  Credential member = admit(lost, "n1").value().credential.credential;
  WallTime backed_up = now + 1h;

  AuthorityDirectory restore(std::chrono::hours after_backup) {
    now = backed_up + after_backup;
    return AuthorityDirectory::restore(folder / "restored", lost.backup(backed_up).value().view(), "F", now).value();
  }
  // The time that the serial of a renewal states, a minute after the export is read. Empty if there is no renewal.
  std::optional<WallTime> renewal_after(const AuthorityDirectory& restored, WallTime exported, bool is_running = true) {
    NodeEvidence node;
    node.exported_at = exported;
    if (is_running) node.known_until = exported;
    REQUIRE(restored.learn(node, now).has_value());
    now += 1min;
    if (!restored.renew({{"n1"}, now + 48h}, key, now, rng)) return std::nullopt;
    return wall_from_seconds(static_cast<std::int64_t>(restored.ledger().value().find_id(member.id)->serial.value));
  }
};

WallTime whole_second(WallTime time) { return wall_from_seconds(unix_seconds(time)); }

}  // namespace

TEST_CASE("restore mark: an export from before the backup does not count") {
  RestoredDesk desk;
  const AuthorityDirectory restored = desk.restore(2h);
  CHECK_FALSE(desk.renewal_after(restored, desk.backed_up - 1min).has_value());
  CHECK(desk.renewal_after(restored, desk.backed_up + 1h) == whole_second(desk.backed_up + 1h));
}

TEST_CASE("restore mark: an export from days before the restore does not count") {
  RestoredDesk desk;
  const AuthorityDirectory restored = desk.restore(100h);
  CHECK_FALSE(desk.renewal_after(restored, desk.now - 25h).has_value());
}

TEST_CASE("restore mark: only the later export of a running node ends it") {
  RestoredDesk desk;
  const AuthorityDirectory restored = desk.restore(2h);
  CHECK(desk.renewal_after(restored, desk.now + 1s, false) == whole_second(desk.backed_up));
  CHECK(read_restore_mark(restored.path()).value().has_value());
  const auto renewed = desk.renewal_after(restored, desk.now);
  CHECK(renewed == whole_second(desk.now));
  CHECK_FALSE(read_restore_mark(restored.path()).value().has_value());
}

TEST_CASE("restore mark: damage stops renewals, and no revocation") {
  RestoredDesk desk;
  const AuthorityDirectory restored = desk.restore(2h);
  for (const char* const text : {"", "1 2", "1 2 x", "1 2 99999999999999999"}) {
    REQUIRE(write_file_atomically(restored.path() / "restored", as_bytes(text), Privacy::secret).has_value());
    check_message(message_of(restored.check_may_renew()), {"damaged"});
    CHECK(restored.learn({}, desk.now).has_value());
    CHECK(restored.revoke(desk.member.id, "stolen", desk.key, desk.now).has_value());
  }
}
