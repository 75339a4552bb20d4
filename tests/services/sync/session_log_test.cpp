#include "services/sync/session_log.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("what peers begin displaces no report of this node's own syncs") {
  SessionLog log;
  const auto add = [&log](StreamId stream, SyncCause cause) {
    SyncReport report;
    report.stream = stream;
    report.cause = cause;
    log.add(std::move(report));
  };
  add(1, SyncCause::command);
  for (StreamId id = 0; id < 5 * SessionLog::kKept; ++id) add(kInboundStream | id, SyncCause::peer);
  CHECK(log.all().size() == SessionLog::kKept + 1);
  CHECK(log.all().front().stream == 1);
  CHECK(log.all().back().stream == (kInboundStream | (5 * SessionLog::kKept - 1)));
  for (StreamId id = 2; id < 2 + SessionLog::kKept; ++id) add(id, SyncCause::digests);
  CHECK(log.all().size() == 2 * SessionLog::kKept);
  CHECK(log.all().front().stream != 1);
}
