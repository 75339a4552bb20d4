#include "membership/parts/services/durable_file.h"

#include <doctest/doctest.h>

#include <variant>

using namespace quorumor;

namespace {

struct FileHost {
  Instant now = Instant{} + 1h;
  Duration wall_offset{};
  Outputs out{1};
};

}  // namespace

TEST_CASE("durable file: a change during an awaited write is due after its result") {
  FileHost host;
  DurableFile file{host, Persist::What::ring};
  CHECK(file.is_on_disk());
  CHECK_FALSE(file.is_due());
  file.mark_changed();
  REQUIRE(file.is_due());
  file.write(ByteVector(3), true);
  CHECK_FALSE(file.is_on_disk());
  REQUIRE(host.out.list().size() == 1);
  const Persist& output = std::get<Persist>(host.out.list()[0]);
  CHECK((output.what == Persist::What::ring && output.before_sending && output.bytes.size() == 3));

  file.mark_changed();
  CHECK_FALSE(file.due_at().has_value());
  file.on_written(true);
  CHECK_FALSE(file.is_on_disk());
  REQUIRE(file.is_due());
  file.write({});
  file.on_written(true);
  CHECK(file.is_on_disk());
}

TEST_CASE("durable file: a failed write is due again after kRetry") {
  FileHost host;
  DurableFile file{host, Persist::What::ring};
  file.write({});
  file.on_written(false);
  CHECK_FALSE(file.is_on_disk());
  file.mark_changed();
  CHECK_FALSE(file.is_due());
  CHECK((file.next_deadline() == host.now + DurableFile::kRetry));

  host.now += DurableFile::kRetry;
  REQUIRE(file.is_due());
  CHECK_FALSE(file.next_deadline().has_value());
  file.write({});
  CHECK(file.is_failing());
  file.on_written(true);
  CHECK_FALSE(file.is_failing());
}

TEST_CASE("durable file: the delay counts from the first change, and the pause from the last write") {
  FileHost host;
  const Instant start = host.now;
  DurableFile file{host, Persist::What::ring, {.is_awaited = false, .delay = 2s, .pause = 5s}};
  file.mark_changed();
  host.now += 1s;
  file.mark_changed();
  CHECK((file.due_at() == start + 2s));

  host.now = start + 3s;
  CHECK((file.due_at() == start + 2s));
  file.write({});
  CHECK_FALSE(file.due_at().has_value());
  file.mark_changed();
  CHECK((file.due_at() == start + 8s));  // although the write has no result
}
