// User events that wait for a handler survive a stop and a crash. A crash is a copy of the file at that moment.
#include "agent/handlers/event_journal.h"

#include "agent/handlers/handler_runner.h"
#include "node/io/store/helpers.h"
#include "samples.h"
#include "services/access/signatory.h"
#include "services/events/missed_events.h"
#include "services/messages/operations.h"

#include <algorithm>
#include <ctime>
#include <mutex>
#include <thread>

using namespace quorumor;
namespace fs = std::filesystem;

namespace {

using PayloadList = std::vector<std::string>;

SigningKey identity(unsigned char seed = 1) {
  Drbg rng = test::make_rng(seed);
  return SigningKey::generate(rng);
}

Delivery event(std::uint64_t sequence, const char* topic = "deploy") {
  Delivery out = user_news(topic, std::to_string(sequence).c_str());
  out.sequence = Sequence{sequence};
  out.ttl = 60s;
  out.inbox_number = sequence;
  return out;
}

struct Opened {
  std::mutex mutex;
  std::vector<std::uint64_t> confirmed;  // read after a flush
  EventJournal journal;
  std::string note;
  PendingFile stored;

  explicit Opened(const fs::path& file, unsigned char seed = 1)
      : journal(file, identity(seed), [this](const auto& items) { on_confirmed(items); }),
        stored(journal.load(note).value()) {}
  void on_confirmed(const std::vector<EventJournal::Confirmation>& items) {
    const std::lock_guard lock{mutex};
    for (const auto& item : items) confirmed.push_back(item.inbox_number);
  }
  // One for each unfinished run.
  PayloadList payloads() const {
    PayloadList out;
    for (const auto& [number, item] : stored.events) {
      out.insert(out.end(), open_runs(item.runs), std::string(as_text(item.event.delivery().data())));
    }
    return out;
  }
  const Delivery& first_event() const { return stored.events.begin()->second.event.delivery(); }
};

struct Disk {
  test::TemporaryFolder folder;
  fs::path file = folder / "pending";
  Opened first{file};
  EventJournal& journal = first.journal;

  Disk() { journal.set_handlers({{1, {{7, 8}, "sh"}}}); }
  void finish(std::uint64_t number, std::uint64_t handler = 1) { journal.mark(number, handler, kRunDone); }
  fs::path crash() {
    REQUIRE(journal.flush().has_value());
    fs::copy_file(file, folder / "copy", fs::copy_options::overwrite_existing);
    return folder / "copy";
  }
};

// One process of an agent.
struct Process {
  std::vector<std::string> reports;  // read after `finish`
  std::shared_ptr<EventJournal> journal;
  HandlerRunner runner{[this](const HandlerReport& report) { reports.push_back(report.text); }};

  Process(const fs::path& file, std::vector<Handler> handlers)
      : journal(std::make_shared<EventJournal>(file, identity(), [](const auto& /*items*/) {})) {
    std::string note;
    runner.replace(std::move(handlers));
    runner.resume(journal, journal->load(note).value(), nullptr);
    REQUIRE(journal->end_load(/*has_dropped=*/false).has_value());
    runner.release_stored();
  }
  void offer(const Report& news) { REQUIRE(runner.offer(occasion_of(news, std::nullopt))); }
  void wait_for_runs(std::uint64_t runs) const {
    const auto until = std::chrono::steady_clock::now() + 30s;
    while (runner.counters().runs < runs && std::chrono::steady_clock::now() < until) std::this_thread::yield();
    REQUIRE(runner.counters().runs == runs);
  }
};

struct JournalNode {
  test::TemporaryFolder folder;
  fs::path file = folder / "pending";

  // Appends its input to the file `log`. Hangs while the file `hang-LOG` exists.
  Handler handler(const std::vector<const char*>& on, const std::string& log) const {
    const std::string line =
        "cd " + folder.path().string() + "; [ -e hang-" + log + " ] && exec sleep 1000; cat >> " + log;
    Handler out{{}, {"/bin/sh", "-c", line}, 30s};
    for (const char* trigger : on) out.on.push_back(parse_trigger(trigger).value());
    return out;
  }
  // Every run hangs, and is killed before this function returns. So the first event of each handler has started.
  void stop_with(const std::vector<Handler>& handlers, const std::vector<Delivery>& events) const {
    for (const char* name : {"hang-a", "hang-b"}) test::spill(folder / name, "");
    Process process(file, handlers);
    for (const Delivery& news : events) process.offer(news);
    process.wait_for_runs(handlers.size());
    process.runner.finish(Duration{});
    CHECK(process.runner.counters().events_dropped == 0);
    for (const char* name : {"hang-a", "hang-b"}) fs::remove(folder / name);
  }
  std::string log(const char* name) const { return fs::exists(folder / name) ? test::slurp(folder / name) : ""; }
};

}  // namespace

TEST_CASE("journal: unfinished runs return in order, with all that a handler sees") {
  Disk disk;
  Delivery signed_by_two = event(2);
  signed_by_two.needs_quorum = true;
  signed_by_two.signers = {"n1", std::string(64, 'x')};
  const auto first = disk.journal.add({1}, event(1));
  disk.journal.add({1}, signed_by_two);
  disk.crash();  // later changes are appended
  disk.journal.add({1}, event(3));
  disk.finish(first);
  const Opened next(disk.crash());
  CHECK(next.note.empty());
  REQUIRE(next.payloads() == PayloadList{"2", "3"});
  const Delivery& loaded = next.first_event();
  CHECK(loaded.needs_quorum);
  CHECK(occasion_of(loaded, std::nullopt).environment == occasion_of(signed_by_two, std::nullopt).environment);
  CHECK(next.stored.handlers.at(1).key == HandlerKey{7, 8});
  CHECK(test::mode_of(disk.file) == 0600);
  CHECK_FALSE(test::contains(test::slurp(disk.file), "deploy"));
}

TEST_CASE("journal: a torn end costs only its own write, and later writes are readable") {
  Disk disk;
  disk.journal.add({1}, event(1));
  const std::size_t first = fs::file_size(disk.crash());
  disk.journal.add({1}, event(2));
  const fs::path copy = disk.crash();
  const std::string whole = test::slurp(copy);
  for (std::size_t size = first + 1; size < whole.size(); size += 23) {
    test::spill(copy, whole.substr(0, size));
    {
      Opened next(copy);
      CHECK(next.payloads() == PayloadList{"1"});
      test::check_message(next.note, {"torn", copy.string()});
      next.journal.add({1}, event(3));
      REQUIRE(next.journal.close().has_value());
    }
    CHECK(Opened(copy).payloads() == PayloadList{"1", "3"});
  }
}

TEST_CASE("journal: a damaged file, or that of another node, is set aside") {
  Disk disk;
  disk.journal.add({1}, event(1));
  for (const bool is_foreign : {false, true}) {
    const fs::path copy = disk.crash();
    std::string bytes = test::slurp(copy);
    if (!is_foreign) bytes[kPendingFrameOverhead] ^= 1;
    test::spill(copy, bytes);
    const Opened next(copy, is_foreign ? 2 : 1);
    CHECK(next.payloads().empty());
    test::check_message(next.note, {"set aside", copy.string()});
    CHECK(test::slurp(disk.folder / "copy.damaged") == bytes);
  }
}

TEST_CASE("journal: events that the core delivers again after a crash are recognized") {
  Disk disk;
  Delivery agreed = event(3);
  agreed.needs_quorum = true;
  const auto done = disk.journal.add({1}, event(1));
  disk.journal.add({1}, event(2));
  disk.journal.add({1}, agreed);
  disk.crash();
  disk.finish(done);
  const Opened next(disk.crash());
  CHECK(next.journal.is_repeat(event(1)));
  CHECK(next.journal.is_repeat(event(2)));
  Delivery same_content = event(2);
  same_content.sequence = Sequence{9};
  CHECK_FALSE(next.journal.is_repeat(same_content));
  for (const Delivery& stored : {event(2), agreed}) {
    Delivery forwarded = stored, zoned = stored;
    forwarded.origin_pool = "dc2";
    zoned.zone = "eu";
    CHECK_FALSE(next.journal.is_repeat(forwarded));
    CHECK_FALSE(next.journal.is_repeat(zoned));
  }
  agreed.id[0] = std::byte{9};  // another signer
  agreed.sent_at += 59s;
  CHECK(next.journal.is_repeat(agreed));
  agreed.sent_at += 1s;
  CHECK_FALSE(next.journal.is_repeat(agreed));
}

TEST_CASE("journal: the file stays small, and is deleted with its last run") {
  Disk disk;
  const auto kept = disk.journal.add({1}, event(0));
  Delivery large = event(1);
  large.payload.resize(limits::kEventPayload);
  for (int i = 0; i < 1000; ++i) {
    const std::uint64_t number = disk.journal.add({1}, large);
    if (i % 10 == 0) REQUIRE(disk.journal.flush().has_value());
    disk.finish(number);
  }
  const std::uint64_t big = disk.journal.add({1}, large_news("file", std::string(1 << 20, 'x')));
  CHECK(fs::file_size(disk.crash()) > 1 << 20);
  disk.finish(big);
  CHECK(fs::file_size(disk.crash()) < 2 * EventJournal::kObsoleteBytesLeast);
  CHECK(Opened(disk.crash()).payloads() == PayloadList{"0"});
  disk.finish(kept);
  CHECK(disk.journal.close().has_value());
  CHECK_FALSE(fs::exists(disk.file));
}

TEST_CASE("journal: a finished event is recognized until its TTL ends, also after a rewrite and a stop") {
  Disk disk;
  Delivery live = event(1);
  live.sent_at = WallTime{std::chrono::seconds{std::time(nullptr)}};
  live.ttl = 1h;
  for (const Delivery& one : {live, event(2)}) disk.finish(disk.journal.add({1}, one));
  REQUIRE(disk.journal.close().has_value());
  const Opened next(disk.file);
  CHECK(next.journal.is_repeat(live));
  CHECK_FALSE(next.journal.is_repeat(event(2)));
}

TEST_CASE("journal: a failed write confirms nothing, loses nothing, and causes no rewrite") {
  using Storage = EventJournal::Storage;
  Disk disk;
  disk.journal.add({1}, event(1));
  disk.crash();
  fs::create_hard_link(disk.file, disk.folder / "before");
  const std::uint64_t second = disk.journal.add({1}, event(2));
  CHECK(disk.journal.storage_of(second) == Storage::queued);
  {
    const test::FileSizeLimit full(fs::file_size(disk.file) + 10);
    test::check_message(test::message_of(disk.journal.flush()), {"cannot write", disk.file.string()});
  }
  CHECK(disk.journal.storage_of(second) == Storage::delayed);
  CHECK(disk.first.confirmed == std::vector<std::uint64_t>{1});
  disk.crash();  // the first write after a failure is a smaller one
  CHECK(Opened(disk.crash()).payloads() == PayloadList{"1", "2"});
  CHECK(disk.first.confirmed == std::vector<std::uint64_t>{1, 2});
  CHECK(disk.journal.delay_reason().empty());
  CHECK(fs::equivalent(disk.file, disk.folder / "before"));
}

TEST_CASE("journal: a sender over its share waits in order, and delays no other sender") {
  Disk disk;
  constexpr std::uint64_t kShare = EventJournal::kEventsMax / 2;
  for (std::uint64_t i = 1; i <= kShare + 2; ++i) disk.journal.add({1}, event(i));
  REQUIRE(disk.journal.flush().has_value());
  CHECK(disk.first.confirmed.size() == kShare);
  test::check_message(disk.journal.delay_reason(), {"share"});
  Delivery other = event(99'999);
  other.id[0] = std::byte{2};
  disk.journal.add({1}, other);
  REQUIRE(disk.journal.flush().has_value());
  CHECK(disk.first.confirmed.back() == 99'999);
  for (std::uint64_t number = 1; number <= 2; ++number) disk.finish(number);
  REQUIRE(disk.journal.flush().has_value());
  CHECK(disk.first.confirmed.back() == kShare + 1);
  CHECK(disk.journal.storage_of(kShare + 2) == EventJournal::Storage::delayed);
}

TEST_CASE("journal: later events do not keep their sender's message from a free place") {
  Disk disk;
  constexpr std::uint64_t kShare = EventJournal::kEventsMax / 2;
  for (std::uint64_t i = 1; i <= kShare; ++i) disk.journal.add({1}, event(i));
  REQUIRE(disk.journal.flush().has_value());
  Delivery message = event(99'999);
  message.kind = kMessageNotice;
  disk.journal.add({1}, message);
  disk.journal.add({1}, event(kShare + 1));
  disk.finish(1);
  REQUIRE(disk.journal.flush().has_value());
  CHECK(disk.first.confirmed.back() == 99'999);
}

TEST_CASE("journal: a notice of missed events does not wait for its sender's share") {
  Disk disk;
  for (std::uint64_t i = 0; i <= EventJournal::kEventsMax / 2; ++i) disk.journal.add({1}, event(i));
  Event notice = member_news(kMissedNotice, "n2");
  notice.id = event(0).id;
  const std::uint64_t number = disk.journal.add({1}, notice);
  REQUIRE(disk.journal.flush().has_value());
  CHECK(disk.journal.storage_of(number) == EventJournal::Storage::written);
  test::check_message(disk.journal.delay_reason(), {"share"});
}

TEST_CASE("journal: the next agent waits until the last one has closed it") {
  Disk disk;
  REQUIRE(disk.journal.lock(Duration{}).has_value());
  Opened next(disk.file);
  test::check_message(test::message_of(next.journal.lock(Duration{})), {"still runs a handler"});
  REQUIRE(disk.journal.close().has_value());
  CHECK(next.journal.lock(Duration{}).has_value());
}

TEST_CASE("journal: a key of member state stays until it is forgotten") {
  Disk disk;
  const StateMark mark{Generation{2}, 3, Serial{4}, identity().public_key()};
  for (const char* key : {"kept", "deleted", "forgotten"}) disk.journal.set_key({NodeId{}, key}, {"n1", mark});
  disk.crash();
  disk.journal.delete_key({NodeId{}, "deleted"});
  disk.journal.forget_key({NodeId{}, "forgotten"});
  REQUIRE(disk.journal.flush().has_value());
  for (const bool is_rewritten : {false, true}) {
    if (is_rewritten) REQUIRE(disk.journal.close().has_value());
    const Opened next(disk.file);
    REQUIRE(next.stored.keys.size() == 2);
    CHECK(next.stored.keys.at({NodeId{}, "kept"}).mark == mark);
    CHECK_FALSE(next.journal.is_key_deleted({NodeId{}, "kept"}));
    CHECK(next.journal.is_key_deleted({NodeId{}, "deleted"}));
  }
}

TEST_CASE("journal: after a stop, each handler repeats the event that was running, and continues") {
  const JournalNode node;
  const std::vector handlers{node.handler({"user"}, "a"), node.handler({"user:other"}, "b")};
  node.stop_with(handlers, {event(1), event(2, "other"), event(3), event(4, "other")});
  Process next(node.file, handlers);
  next.offer(event(5, "other"));
  next.runner.finish(30s);
  CHECK(node.log("a") == "1\n2\n3\n4\n5\n");
  CHECK(node.log("b") == "2\n4\n5\n");
  CHECK_FALSE(fs::exists(node.file));
}

TEST_CASE("journal: a run is given up after its last attempt, and the next run starts") {
  for (const bool repeats : {true, false}) {
    const JournalNode node;
    Handler handler = node.handler({"user"}, "a");
    handler.repeats = repeats;
    node.stop_with({handler}, {event(1), event(2)});
    for (int again = 0; repeats && again < 2; ++again) node.stop_with({handler}, {});
    Process next(node.file, {handler});
    next.runner.finish(30s);
    CHECK(node.log("a") == "2\n");
    CHECK(test::contains(next.reports.front(), "user:deploy from n2: given up"));
    CHECK(next.runner.counters().events_dropped == 1);
  }
}

TEST_CASE("journal: a program that a signal ends counts as interrupted only during a stop") {
  for (const bool is_stopping : {true, false}) {
    const JournalNode node;
    Process process(node.file, {{{parse_trigger("user").value()}, {"/bin/sh", "-c", "kill $$"}, 30s}});
    if (is_stopping) process.runner.expect_stop();
    process.offer(event(1));
    process.runner.finish(30s);
    CHECK(Opened(node.file).payloads().size() == (is_stopping ? 1 : 0));
  }
}

TEST_CASE("journal: no event passes an interrupted run if the stored runs are released during the stop") {
  const JournalNode node;
  Process process(node.file, {{{parse_trigger("user").value()}, {"/bin/sh", "-c", "kill $$"}, 30s}});
  process.runner.expect_stop();
  for (std::uint64_t i = 1; i <= 2; ++i) process.offer(event(i));
  const auto until = std::chrono::steady_clock::now() + 30s;
  while (process.runner.counters().failures == 0 && std::chrono::steady_clock::now() < until) std::this_thread::yield();
  process.runner.release_stored();
  process.runner.finish(500ms);
  CHECK(process.runner.counters().runs == 1);
}

TEST_CASE("journal: a crash repeats the running event, and no finished one") {
  const JournalNode node;
  const Handler handler{{parse_trigger("user").value()}, {"/bin/sh", "-c", "read n; [ $n = 1 ] || sleep 1000"}, 30s};
  Process process(node.file, {handler});
  for (std::uint64_t i = 1; i <= 3; ++i) process.offer(event(i));
  process.wait_for_runs(2);
  REQUIRE(process.journal->flush().has_value());
  fs::copy_file(node.file, node.folder / "copy");
  CHECK(Opened(node.folder / "copy").payloads() == PayloadList{"2", "3"});
}

TEST_CASE("journal: stored runs go to the handlers that now match") {
  struct Row {
    std::vector<const char*> on;
    const char* log;
    const char* seen;
    std::uint64_t dropped;
  };
  const Row rows[] = {
      {{"user"}, "b", "1\n2\n3\n", 0},          // another command
      {{"user", "dead"}, "a", "1\n2\n3\n", 0},  // more triggers
      {{"user:other"}, "a", "3\n", 2},          // fewer events
      {{"quorum"}, "a", "", 3},                 // no stored event may bypass the quorum
      {{"*"}, "b", "1\n2\n3\n", 0},             // another handler
  };
  for (const Row& row : rows) {
    CAPTURE(row.on.back());
    const JournalNode node;
    node.stop_with({node.handler({"user"}, "a")}, {event(1), event(2), event(3, "other")});
    Process next(node.file, {node.handler({"left"}, "c"), node.handler(row.on, row.log)});
    next.runner.finish(30s);
    CHECK(node.log(row.log) == row.seen);
    CHECK(next.runner.counters().events_dropped == row.dropped);
    CHECK(test::contains(next.reports.front(), "waiting runs are dropped") == (row.dropped > 0));
    CHECK_FALSE(fs::exists(node.file));
  }
}

TEST_CASE("journal: it follows a reload, and holds neither queries nor member events") {
  const JournalNode node;
  const auto hang = [](const char* on, const char* seconds) {
    return Handler{{parse_trigger(on).value()}, {"sleep", seconds}, 30s};
  };
  {
    Process process(node.file, {hang("*", "1000")});
    for (std::uint64_t i = 1; i <= 2; ++i) process.offer(event(i));
    Delivery query = event(3);
    query.kind = Event::Kind::query;
    process.offer(query);
    process.offer(member_news(Event::Kind::member_alive, "n5"));
    process.wait_for_runs(1);
    process.runner.replace({hang("user", "1000")});
    CHECK(process.runner.suspend().value() == 1);
  }
  Process next(node.file, {node.handler({"user"}, "a")});
  next.runner.finish(30s);
  CHECK(node.log("a") == "1\n2\n");
}

TEST_CASE("journal: the runs of two removed handlers merge in order, and none gets an event twice") {
  const JournalNode node;
  node.stop_with({node.handler({"user:a", "user:both"}, "a"), node.handler({"user:b", "user:both"}, "b")},
                 {event(1, "a"), event(2, "b"), event(3, "both"), event(4, "a")});
  const Handler merged = node.handler({"user"}, "c");
  test::spill(node.folder / "hang-c", "");
  node.stop_with({merged}, {});  // the journal has to follow
  fs::remove(node.folder / "hang-c");
  Process next(node.file, {merged});
  next.runner.finish(30s);
  CHECK(node.log("c") == "1\n2\n3\n4\n");
}

TEST_CASE("journal: a torn file has all runs of an event, or none") {
  Disk disk;
  PendingHandlers handlers;
  std::vector<std::uint64_t> ids;
  for (std::uint64_t id = 1; id <= 8; ++id) {
    handlers[id] = {{id, id}, "sh"};
    ids.push_back(id);
  }
  disk.journal.set_handlers(handlers);
  constexpr std::uint64_t kEvents = 20;
  for (std::uint64_t i = 0; i < kEvents; ++i) {
    disk.journal.add(ids, event(i));
    REQUIRE(disk.journal.flush().has_value());
  }
  const fs::path copy = disk.crash();
  CHECK(Opened(copy).payloads().size() == kEvents * ids.size());
  while (fs::exists(copy) && fs::file_size(copy) > 100) {
    fs::resize_file(copy, fs::file_size(copy) - 100);
    CHECK(Opened(copy).payloads().size() % ids.size() == 0);
  }
}

TEST_CASE("journal: a large payload is written once, stays in place for small events, and goes with its last run") {
  constexpr std::size_t kSize = 1 << 20;
  Disk disk;
  disk.journal.set_handlers({{1, {{7, 8}, "sh"}}, {2, {{9, 9}, "sh"}}});
  disk.journal.add({1}, event(1));
  disk.crash();  // later changes are appended
  const std::string bytes(kSize, 'x');
  const auto first = disk.journal.add({1, 2}, large_news("file", bytes));
  const fs::path copy = disk.crash();
  CHECK(fs::file_size(copy) < kSize + 1000);
  CHECK(Opened(copy).payloads() == PayloadList{"1", bytes, bytes});
  fs::resize_file(disk.crash(), kSize / 2);
  CHECK(Opened(copy).payloads() == PayloadList{"1"});

  fs::create_hard_link(disk.file, disk.folder / "before");
  for (int i = 0; i < 1000; ++i) disk.finish(disk.journal.add({1}, event(2)));
  disk.finish(first);
  CHECK(Opened(disk.crash()).payloads() == PayloadList{"1", bytes});
  CHECK(fs::equivalent(disk.file, disk.folder / "before"));
  disk.finish(first, 2);
  CHECK(fs::file_size(disk.crash()) < 1000);
}

TEST_CASE("journal: large quorum events of one name are told apart, and a message is no event's repeat") {
  Disk disk;
  const auto agreed = [](char letter) {
    Delivery out = large_news("file", std::string(600, letter));
    out.needs_quorum = true;
    out.ttl = 60s;
    return out;
  };
  Delivery message = event(1);
  message.kind = kMessageNotice;
  disk.journal.add({1}, agreed('a'));
  disk.journal.add({1}, message);
  const Opened next(disk.crash());
  CHECK(next.journal.is_repeat(agreed('a')));
  CHECK_FALSE(next.journal.is_repeat(agreed('b')));
  CHECK_FALSE(next.journal.is_repeat(event(1)));
}

TEST_CASE("journal: messages and large payloads wait across a stop") {
  const JournalNode node;
  const auto message = [](Delivery out) {
    out.kind = kMessageNotice;
    return out;
  };
  const std::vector handlers{node.handler({"message"}, "a"), node.handler({"user"}, "b")};
  const std::string bytes(5000, 'x');
  node.stop_with(handlers, {message(event(1)), event(2), message(event(3)), message(large_news("job", bytes)),
                            large_news("file", bytes + "y")});
  Process next(node.file, handlers);
  next.runner.finish(30s);
  CHECK(node.log("a") == "13" + bytes);
  CHECK(node.log("b") == "2\n" + bytes + "y");
  CHECK_FALSE(fs::exists(node.file));
}

TEST_CASE("journal: a notice of missed events waits across a stop, and absorbs a later one") {
  const JournalNode node;
  const Handler handler{{parse_trigger("missed").value()}, {"sleep", "1000"}, 30s};
  Event notice = member_news(kMissedNotice, "n2");
  notice.reason = "perhaps";
  {
    Process process(node.file, {handler});
    process.offer(notice);
    process.wait_for_runs(1);
    process.offer(notice);
    process.runner.offer(occasion_of(notice, std::nullopt));
  }
  const Opened next(node.file);
  REQUIRE(next.stored.events.size() == 2);
  CHECK(occasion_of(next.stored.events.begin()->second.event, std::nullopt).environment ==
        occasion_of(notice, std::nullopt).environment);
}

TEST_CASE("a stored event keeps its zone, its pool and its gateway") {
  Disk disk;
  Delivery forwarded = event(1);
  forwarded.zone = "eu";
  forwarded.origin_pool = "dc2";
  forwarded.gateway = "g1";
  disk.journal.add({1}, forwarded);
  const Opened after(disk.crash());
  REQUIRE(after.stored.events.size() == 1);
  const Occasion o = occasion_of(after.first_event(), std::nullopt);
  for (const char* variable : {"QUORUMOR_ZONE=eu", "QUORUMOR_ORIGIN_POOL=dc2", "QUORUMOR_GATEWAY=g1"}) {
    CHECK(std::count(o.environment.begin(), o.environment.end(), variable) == 1);
  }
}

TEST_CASE("a stored run keeps the credentials that signed it") {
  Disk disk;
  Delivery news = event(1);
  const PublicKey key = identity().public_key();
  const Signatures signatures{{{news.id, key, Serial{7}, {std::byte{3}}},
                               {NodeId{}, key, Serial{1}, {std::byte{3}}, Admitted{key, {}, 9}}},
                              2};
  news.senders = {{.name = "a"}, {.name = "b"}};
  news.detail = signatures;
  disk.journal.add({1}, news);
  const Opened again(disk.crash());
  REQUIRE(again.stored.events.size() == 1);
  CHECK(again.first_event().details<Signatures>() == signatures);
}
