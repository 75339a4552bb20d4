// A sender's own events are on disk when it hears of success, and survive its crash.
#include "services/events/outbox_file.h"

#include "services/events/outbox_lab.h"
#include "sim/world/process.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

std::vector<ByteVector> outbox_writes(std::span<const Output> outputs) {
  std::vector<ByteVector> out;
  for (const Output& output : outputs) {
    const auto* const write = std::get_if<Persist>(&output);
    if (write != nullptr && write->what == OutboxLab::slot()) out.push_back(write->bytes);
  }
  return out;
}

std::size_t event_results(std::span<const Output> outputs) {
  return static_cast<std::size_t>(
      std::ranges::count_if(outputs, [](const Output& one) { return result_in<api::EventSent>(one) != nullptr; }));
}

}  // namespace

TEST_CASE("outbox: events of every size survive a crash right after their result, while no other member runs") {
  OutboxLab lab(2);
  lab.world.crash(1);
  lab.world.set_disk_fault(0, sim::Disk::Fault::lose);
  const std::vector<std::string> payloads{std::string(40'000, 'a'), "v2", std::string(513, 'b')};
  for (const std::string& payload : payloads) REQUIRE(lab.send(0, "deploy", payload));
  REQUIRE(lab.results.size() == payloads.size());
  lab.world.restart(0);
  lab.world.run_for(1s);
  lab.world.restart(0);  // the first process has rewritten the file
  lab.world.start(1);
  lab.world.run_for(30s);
  CHECK(lab.got(1) == payloads);

  lab.world.run_for(40s);
  CHECK(lab.world.disk(0).file(OutboxLab::slot()).empty());
}

TEST_CASE("outbox: a result waits for its own write, and concurrent events share the next one") {
  OutboxLab lab(2);
  NodeCore& core = lab.world.core(0);
  const Instant now = lab.world.now_of(0);
  for (Ticket ticket = 1; ticket <= 10; ++ticket) {
    const auto outputs = core.call(now, SendUserEvent{.name = "deploy"}, ticket).value();
    CHECK(outbox_writes(outputs).size() == (ticket == 1 ? 1 : 0));
    CHECK(event_results(outputs) == 0);
  }
  auto outputs = core.on_written(now, OutboxLab::slot(), true);
  CHECK(event_results(outputs) == 1);
  CHECK(outbox_writes(outputs).size() == 1);
  outputs = core.on_written(now, OutboxLab::slot(), true);
  CHECK(event_results(outputs) == 9);
  CHECK(outbox_writes(outputs).empty());
}

TEST_CASE("outbox: a write has only the new event, and ended events do not pile up in the file") {
  OutboxLab lab(2);
  std::size_t largest_write = 0, largest_file = 0;
  lab.world.add_meddler(0, [&](NodeCore&, std::span<const Output> outputs) {
    for (const ByteVector& write : outbox_writes(outputs)) largest_write = std::max(largest_write, write.size());
    return outputs;
  });
  constexpr std::size_t kSize = 30'000;
  for (char fill = 0; fill < 40; ++fill) REQUIRE(lab.send(0, "file", std::string(kSize, fill), 5s));
  CHECK(largest_write < kSize + 500);

  for (char fill = 0; fill < 120; ++fill) {
    lab.world.run_for(2s);
    REQUIRE(lab.send(0, "file", std::string(kSize, fill), 1s));
    if (fill > 40) largest_file = std::max(largest_file, lab.world.disk(0).file(OutboxLab::slot()).size());
  }
  CHECK(largest_file < 30 * kSize);
}

TEST_CASE("outbox: with a full disk the event leaves, its caller gets an error, and the write is repeated") {
  OutboxLab lab(2);
  lab.world.set_disk_fault(0, sim::Disk::Fault::fail);
  for (const char* payload : {"1", "2"}) REQUIRE(lab.send(0, "deploy", payload));
  REQUIRE(lab.results.size() == 2);
  for (const OperationNews& news : lab.results) CHECK(news.as<api::EventSent>().error().code == ErrorCode::disk);
  lab.world.set_disk_fault(0, sim::Disk::Fault::none);
  lab.world.run_for(2s);
  CHECK(lab.got(1).size() == 2);
  CHECK(decode_outbox(lab.world.cluster(), lab.world.disk(0).file(OutboxLab::slot())).value().sent.size() == 2);
}

TEST_CASE("outbox: a torn end costs only the last write, and a damaged file is reported") {
  OutboxLab lab(2);
  REQUIRE(lab.send(0, "deploy", "1"));
  const std::size_t whole = lab.world.disk(0).file(OutboxLab::slot()).size();
  REQUIRE(lab.send(0, "deploy", "2"));
  const ByteVector file = lab.world.disk(0).file(OutboxLab::slot());
  for (std::size_t size = 0; size <= file.size(); ++size) {
    const auto stored = decode_outbox(lab.world.cluster(), Bytes(file).first(size));
    CHECK((stored ? stored->sent.size() : 0) == (size < whole ? 0 : size < file.size() ? 1 : 2));
  }
  CHECK_FALSE(decode_outbox(ClusterId{}, file));

  lab.world.crash(0);
  lab.world.put_file(0, OutboxLab::slot(), Bytes(file).first(whole - 1));
  lab.world.start(0);
  CHECK(lab.world.count(Event::Kind::undeliverable) == 1);
}

TEST_CASE("outbox: the own events in a snapshot of release 0.7 move to the file") {
  OutboxLab lab(2);
  lab.world.crash(1);
  REQUIRE(lab.send(0, "deploy", "v2"));
  Snapshot old = lab.world.peek(0).snapshot();
  old.events->own = {decode_outbox(lab.world.cluster(), lab.world.disk(0).file(OutboxLab::slot()))->sent.at(0).event};
  lab.world.crash(0);
  lab.world.put_file(0, OutboxLab::slot(), {});
  lab.world.put_file(0, Persist::What::members, encode_members(lab.world.cluster(), old));
  lab.world.start(0);
  lab.world.run_for(15s);
  lab.world.restart(0);
  lab.world.start(1);
  lab.world.run_for(20s);
  CHECK(lab.got(1) == std::vector<std::string>{"v2"});
}

TEST_CASE("outbox: a stored event with one of the last numbers does not silence the next process") {
  OutboxLab lab(2);
  sim::with_core(lab.world, 0, [](auto& core) { core.state.next_event = Sequence{~std::uint64_t{0} - 1025}; });
  REQUIRE(lab.send(0, "deploy", "v1"));
  lab.world.run_for(2s);
  lab.world.restart(0);
  lab.world.run_for(10s);
  REQUIRE(lab.send(0, "deploy", "v2"));
  CHECK(lab.got(0) == std::vector<std::string>{"v1", "v2"});
}
