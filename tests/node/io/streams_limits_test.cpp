// What strangers, stalled peers and greedy cores can take of streams: never more than their share.
#include "streams_lab.h"

#include <sys/resource.h>

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("as many streams as allowed, and no more") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 4;
  Side a{loop, options};
  Side b{loop};
  const Endpoint at = b.listen();
  for (StreamId id = 1; id <= 6; ++id) a.dial(id, at);
  CHECK(a.streams->open() == 4);
  CHECK(a.seen[5].closed == 0);
  a.close(6);  // the core changes its mind before it hears
  REQUIRE(run_until(loop, [&] { return a.seen[4].connected == 1 && a.seen[5].closed == 1; }));
  CHECK(a.seen[6].closed == 0);
  CHECK(a.counters.streams_undialled == 2);
  a.close(1);
  REQUIRE(run_until(loop, [&] { return a.streams->open() == 3; }));
  a.dial(7, at);
  CHECK(run_until(loop, [&] { return a.seen[7].connected == 1; }));
}

TEST_CASE("strangers over the cap are closed at once and counted; ended ones make room") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 16;  // 4 strangers
  options.times.handshake = 2s;
  Side b{loop, options};
  const Endpoint at = b.listen();
  std::vector<std::unique_ptr<Stranger>> strangers;
  for (int i = 0; i < 10; ++i) strangers.push_back(std::make_unique<Stranger>(loop, at));
  const auto ended = [&] {
    return std::count_if(strangers.begin(), strangers.end(), [](const auto& s) { return s->ended; });
  };
  REQUIRE(run_until(loop, [&] { return ended() == 6; }));
  CHECK(b.counters.streams_refused == 6);
  CHECK(b.counters.streams_accepted == 4);
  CHECK(b.streams->open() == 4);
  // Those that got in say nothing: the handshake deadline ends them.
  REQUIRE(run_until(loop, [&] { return ended() == 10; }));
  CHECK(b.streams->open() == 0);
  CHECK(b.seen.empty());  // the core has not heard of any
}

TEST_CASE("who connects and says nothing gives way to the next newcomer after a while") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 16;  // 4 strangers
  options.times.handshake = options.times.lifetime = 600s;
  Side a{loop};
  Side b{loop, options};
  const Endpoint at = b.listen();
  std::vector<std::unique_ptr<Stranger>> silent;
  for (int i = 0; i < 4; ++i) silent.push_back(std::make_unique<Stranger>(loop, at));
  REQUIRE(run_until(loop, [&] { return b.streams->open() == 4; }));
  run_for(loop, std::chrono::ceil<std::chrono::milliseconds>(StreamAdmission::kPatience));
  a.dial(1, at);
  REQUIRE(run_until(loop, [&] { return a.seen[1].connected == 1 && silent[0]->ended; }));
  CHECK(b.counters.streams_displaced == 1);
  CHECK(b.streams->open() == 4);
}

TEST_CASE("a stream whose peer has authenticated counts as proven, and makes room for strangers") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 16;
  Side a{loop};
  Side b{loop, options};
  const Endpoint at = b.listen();
  for (StreamId id = 1; id <= 4; ++id) a.dial(id, at);
  REQUIRE(run_until(loop, [&] { return b.seen[kInboundStream | 4].connected == 1; }));
  Stranger late{loop, at};
  REQUIRE(run_until(loop, [&] { return late.ended; }));
  b.send(kFirstInbound, "hello");
  Stranger later{loop, at};
  REQUIRE(run_until(loop, [&] { return b.streams->open() == 5; }));
  CHECK_FALSE(later.ended);
}

TEST_CASE("a refused stranger hears why, and its place is free at once though it keeps its end open") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 16;                              // 4 strangers
  options.times.linger = options.times.lifetime = 600s;  // no deadline frees it
  Side a{loop};
  Side b{loop, options};
  const Endpoint at = b.listen();
  b.react = [&](StreamId id, const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) b.refuse(id, "no");
  };
  for (StreamId id = 1; id <= 12; ++id) {
    a.dial(id, at);
    REQUIRE(run_until(loop, [&] { return a.seen[id].data == "no" && b.streams->open() == 0; }));
  }
  CHECK(b.counters.streams_refused == 0);
}

TEST_CASE("a stranger that is refused while it does not read stays a stranger's, and one that is let in does not") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 16;
  Side a{loop};
  Side b{loop, options};
  const Endpoint at = b.listen();
  b.react = [&](StreamId id, const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) b.ask(StreamRequest::Action::send, id, {}, "no", false);
  };
  for (StreamId id = 1; id <= 4; ++id) a.dial(id, at);
  REQUIRE(run_until(loop, [&] { return a.seen[4].data == "no"; }));
  Stranger late{loop, at};
  REQUIRE(run_until(loop, [&] { return late.ended; }));  // what was said to the four proved nothing
  CHECK(b.counters.streams_refused == 1);
}

TEST_CASE("handshakes have one rate in all; known members have a share of their own") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.streams_max = 1024;  // no cap in the way
  Side b{loop, options};
  const Endpoint at = b.listen();
  const auto judged = [&] { return b.counters.streams_accepted + b.counters.streams_over_rate; };
  // Together: one after the other they might be slower than the rate, where others have the machine.
  for (int round = 0; round < 5 && b.counters.streams_over_rate < 10; ++round) {
    const std::uint64_t before = judged();
    std::vector<std::unique_ptr<Stranger>> crowd;
    for (unsigned i = 0; i < 2 * HandshakeBudget::kAnybody.burst(); ++i)
      crowd.push_back(std::make_unique<Stranger>(loop, at));
    REQUIRE(run_until(loop, [&] { return judged() == before + crowd.size(); }));
  }
  REQUIRE(b.counters.streams_over_rate >= 10);
  const auto refused = b.counters.streams_over_rate;
  b.is_known = [](const Endpoint&) { return true; };
  for (unsigned i = 0; i < HandshakeBudget::kAnybody.burst() / 2; ++i) {
    Stranger s{loop, at};
    const auto before = b.counters.streams_accepted;
    CHECK(run_until(loop, [&] { return b.counters.streams_accepted > before; }));
  }
  CHECK(b.counters.streams_over_rate == refused);
}

TEST_CASE("noise instead of TLS ends the stream; the core never hears of it") {
  asio::io_context loop{1};
  Side b{loop};
  const Endpoint at = b.listen();
  Stranger s{loop, at};
  asio::write(s.socket, asio::buffer(std::string(500, 'G')));
  REQUIRE(run_until(loop, [&] { return s.ended && b.streams->open() == 0; }));
  CHECK(b.seen.empty());
}

TEST_CASE("a stream that stalls ends with its lifetime") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.times.lifetime = 100ms;
  Side a{loop};
  Side b{loop, options};
  a.dial(1, b.listen());
  REQUIRE(run_until(loop, [&] { return b.seen[kFirstInbound].connected == 1; }));
  REQUIRE(run_until(loop, [&] { return b.seen[kFirstInbound].closed == 1 && a.seen[1].closed == 1; }));
}

TEST_CASE("a core that sends without end loses the stream, not the process") {
  TwoSides t;
  t.connect();
  const std::string piece(1 << 20, 'x');
  for (int i = 0; i < 8; ++i) t.a.send(1, piece);
  CHECK(t.a.seen[1].closed == 0);
  REQUIRE(run_until(t.loop, [&] { return t.a.seen[1].closed == 1; }));
}

TEST_CASE("out of file descriptors: a pause, no spinning, then on") {
  asio::io_context loop{1};
  Side b{loop};
  const Endpoint at = b.listen();
  std::vector<std::unique_ptr<tcp::socket>> clients;
  clients.push_back(std::make_unique<tcp::socket>(loop, tcp::v4()));
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  rlimit none = before;
  none.rlim_cur = static_cast<rlim_t>(clients.back()->native_handle()) + 1;  // everything lower is in use
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  boost::system::error_code error;
  clients.back()->connect({asio::ip::address_v4::loopback(), at.port}, error);
  const bool failed = run_until(loop, [&] { return b.counters.accept_failures > 0; });
  const auto begun = std::chrono::steady_clock::now();
  run_for(loop, std::chrono::milliseconds{300});
  const std::uint64_t failures = b.counters.accept_failures;
  const auto pauses = static_cast<std::uint64_t>((std::chrono::steady_clock::now() - begun) / 1s);  // one a second
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK_FALSE(error);
  CHECK(failed);
  CHECK(failures <= 1 + pauses);
  CHECK(run_until(loop, [&] { return b.counters.streams_accepted == 1; }));
}
