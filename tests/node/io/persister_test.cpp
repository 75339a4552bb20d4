#include "node/io/runtime/persister.h"

#include "helpers.h"

#include <boost/asio/post.hpp>
#include <future>

using namespace quorumor;
using What = Persist::What;
using test::run_until;

namespace {

struct Persisting {
  test::TemporaryFolder folder;
  boost::asio::io_context loop{1};
  HelperThread helper;
  DriverCounters counters;
  std::vector<std::string> notes;
  std::filesystem::path path = test::make_node(folder, "n1", 1);

  std::shared_ptr<Persister> make(Duration retry = 10s) {
    return std::make_shared<Persister>(
        loop, helper, StateDirectory::open(path).value(), counters,
        [this](const std::string& line) { notes.push_back(line); }, retry);
  }
  std::string ring() const { return content("ring"); }
  std::string content(const char* name) const {
    return std::filesystem::exists(path / name) ? test::slurp(path / name) : std::string{};
  }
};

// Holds the helper thread, so that what is queued behind it stays queued.
struct Held {
  explicit Held(HelperThread& helper) {
    helper.run([wait = std::make_shared<std::future<void>>(go.get_future())] { wait->wait(); });
  }
  std::promise<void> go;
};

}  // namespace

TEST_CASE("write_now is on disk when it returns; queued writes follow") {
  Persisting p;
  const auto persister = p.make();
  CHECK(persister->write_now(What::ring, as_bytes("one")).has_value());
  CHECK(p.ring() == "one");
  persister->queue(What::ring, as_bytes("two"));
  persister->queue(What::members, as_bytes("some"));
  REQUIRE(run_until(p.loop, [&] { return p.ring() == "two" && p.content("members") == "some"; }));
  persister->close();
}

TEST_CASE("what the authority has said has a file of its own") {
  Persisting p;
  const auto persister = p.make();
  CHECK(persister->write_now(What::verdicts, as_bytes("first")).has_value());
  CHECK(p.content("verdicts") == "first");
  persister->queue(What::verdicts, as_bytes("then"));
  REQUIRE(run_until(p.loop, [&] { return p.content("verdicts") == "then"; }));
  persister->close();
}

TEST_CASE("of what queues up only the newest is written") {
  Persisting p;
  const auto persister = p.make();
  Held held{p.helper};
  persister->queue(What::ring, as_bytes("one"));
  persister->queue(What::ring, as_bytes("two"));
  persister->queue(What::ring, as_bytes("three"));
  held.go.set_value();
  REQUIRE(run_until(p.loop, [&] { return p.ring() == "three"; }));
  persister->close();
  CHECK(p.ring() == "three");
}

TEST_CASE("changes of the member list come behind it, also while it waits") {
  Persisting p;
  const auto persister = p.make();
  const ByteVector whole = encode_members({}, {}), change = encode_member_change({}, {});
  const std::string one(as_text(whole)), more(as_text(change));
  {
    Held held{p.helper};
    persister->queue(What::members, as_bytes("an older one"));
    persister->queue(What::members, whole);
    persister->queue(What::members, change);
    held.go.set_value();
  }
  REQUIRE(run_until(p.loop, [&] { return p.content("members") == one + more; }));
  persister->queue(What::members, change);
  REQUIRE(run_until(p.loop, [&] { return p.content("members") == one + more + more; }));
  persister->close();
  CHECK(p.content("members") == one + more + more);
}

TEST_CASE("a queued write that was overtaken never replaces the newer one") {
  Persisting p;
  const auto persister = p.make();
  Held held{p.helper};
  persister->queue(What::ring, as_bytes("old"));
  REQUIRE(persister->write_now(What::ring, as_bytes("new")).has_value());
  held.go.set_value();
  bool passed = false;
  p.helper.run([&] { boost::asio::post(p.loop, [&] { passed = true; }); });
  REQUIRE(run_until(p.loop, [&] { return passed; }));
  CHECK(p.ring() == "new");
  persister->close();
  CHECK(p.ring() == "new");
}

TEST_CASE("a generation is stored as a number") {
  Persisting p;
  const auto persister = p.make();
  ByteArray<8> bytes;
  store_le<std::uint64_t>(bytes.data(), (std::uint64_t{1} << 62) + 5);
  REQUIRE(persister->write_now(What::generation, bytes).has_value());
  Drbg rng = test::make_rng();
  const auto next = StateDirectory::open(p.path).value().next_generation(wall_from_seconds(0), rng);
  REQUIRE(next.has_value());
  CHECK(next.value() > Generation{(std::uint64_t{1} << 62) + 5});
  persister->close();
}

TEST_CASE("a write that fails is noted, counted, and tried again") {
  Persisting p;
  const auto persister = p.make(20ms);
  // A folder in the way of the file: not even root can rename over it.
  std::filesystem::create_directories(p.path / "ring" / "in the way");
  persister->queue(What::ring, as_bytes("one"));
  REQUIRE(run_until(p.loop, [&] { return p.counters.write_failures >= 2; }));
  test::check_message(p.notes.at(0), {(p.path / "ring").string()});
  CHECK(persister->trouble().failing);
  REQUIRE(persister->trouble().last.has_value());
  CHECK(persister->trouble().last->message == p.notes.at(0));
  CHECK_FALSE(persister->write_now(What::ring, as_bytes("now")).has_value());
  CHECK(persister->write_now(What::members, as_bytes("others")).has_value());
  CHECK(persister->trouble().failing);  // of the ring
  std::filesystem::remove_all(p.path / "ring");
  persister->queue(What::ring, as_bytes("two"));
  REQUIRE(run_until(p.loop, [&] { return p.ring() == "two" && !persister->trouble().failing; }));
  CHECK(persister->trouble().last.has_value());
  persister->close();
}

TEST_CASE("what had to be there at once and failed does not take what is queued with it") {
  Persisting p;
  const auto persister = p.make(20ms);
  std::filesystem::create_directories(p.path / "ring" / "in the way");
  persister->queue(What::ring, as_bytes("another's epoch"));
  REQUIRE(run_until(p.loop, [&] { return p.counters.write_failures >= 1; }));
  CHECK_FALSE(persister->write_now(What::ring, as_bytes("my epoch")).has_value());
  std::filesystem::remove_all(p.path / "ring");
  REQUIRE(run_until(p.loop, [&] { return p.ring() == "another's epoch"; }));
  persister->close();
}

TEST_CASE("close writes what is queued") {
  Persisting p;
  const auto persister = p.make();
  persister->queue(What::ring, as_bytes("one"));
  persister->queue(What::ring, as_bytes("two"));
  persister->close();
  CHECK(p.ring() == "two");
  persister->queue(What::ring, as_bytes("three"));
  p.loop.poll();
  CHECK(p.ring() == "two");
}

TEST_CASE("when_written waits for the write that includes the newest content, and reports its failure") {
  Persisting p;
  const auto persister = p.make();
  std::vector<std::string> told;
  const auto done = [&](const Fallible<void>& result) { told.push_back(result ? p.content("verdicts") : "failed"); };
  Held held{p.helper};
  persister->queue(What::verdicts, as_bytes("one"));
  persister->queue(What::verdicts, as_bytes("two"));
  persister->when_written(What::verdicts, done);
  CHECK(told.empty());
  held.go.set_value();
  REQUIRE(run_until(p.loop, [&] { return told.size() == 1; }));
  persister->when_written(What::verdicts, done);
  std::filesystem::remove_all(p.path);
  persister->queue(What::verdicts, as_bytes("three"));
  persister->when_written(What::verdicts, done);
  REQUIRE(run_until(p.loop, [&] { return told.size() == 3; }));
  CHECK(told == std::vector<std::string>{"two", "two", "failed"});
  persister->close();
}

TEST_CASE("a waiter hears of the first attempt only, and the retry stores the content") {
  Persisting p;
  const auto persister = p.make(5ms);
  std::vector<std::string> told;
  const auto done = [&](const Fallible<void>& result) { told.push_back(result ? p.ring() : "failed"); };
  Held held{p.helper};
  persister->queue(What::ring, as_bytes("one"));
  persister->queue(What::ring, as_bytes("two"));
  persister->when_written(What::ring, done);
  held.go.set_value();
  REQUIRE(run_until(p.loop, [&] { return !told.empty(); }));
  std::filesystem::remove(p.path / "ring");
  std::filesystem::create_directories(p.path / "ring" / "in the way");
  persister->queue(What::ring, as_bytes("three"));
  persister->when_written(What::ring, done);
  REQUIRE(run_until(p.loop, [&] { return p.counters.write_failures >= 2; }));
  std::filesystem::remove_all(p.path / "ring");
  REQUIRE(run_until(p.loop, [&] { return !persister->trouble().failing; }));
  CHECK(told == std::vector<std::string>{"two", "failed"});
  CHECK(p.ring() == "three");
  persister->close();
}

TEST_CASE("the trouble of a write that nobody repeats ends with its cause") {
  Persisting p;
  const auto persister = p.make(5ms);
  std::filesystem::create_directories(p.path / "ring" / "in the way");
  REQUIRE_FALSE(persister->write_now(What::ring, as_bytes("one")).has_value());
  test::run_for(p.loop, 50ms);
  CHECK(persister->examine().failing);
  std::filesystem::remove_all(p.path / "ring");
  CHECK(run_until(p.loop, [&] { return !persister->examine().failing; }));
  persister->on_tags_written(fail("no room"));
  CHECK(persister->examine().failing);
  CHECK(run_until(p.loop, [&] { return !persister->examine().failing; }));
  persister->close();
}

TEST_CASE("a write that hangs and a directory that is gone are trouble, although no write has failed") {
  Persisting p;
  const auto persister = p.make(5ms);
  Held held{p.helper};
  persister->queue(What::ring, as_bytes("one"));
  CHECK_FALSE(persister->examine().failing);
  CHECK(persister->examine(0s).failing);
  held.go.set_value();
  CHECK(run_until(p.loop, [&] { return !persister->examine(0s).failing; }));
  std::filesystem::remove_all(p.path);
  CHECK(persister->examine().failing);
  persister->close();
}
