// What streams carry, and how they end.
#include "streams_lab.h"

#include "node/io/tls/hybrid.h"
#include "node/io/tls/tls.h"

#include <boost/asio/ssl/stream.hpp>

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("dial, accept, the same exporter, data both ways, drained") {
  TwoSides t;
  t.connect();
  CHECK(t.a.seen[1].exporter == t.b.seen[kFirstInbound].exporter);
  CHECK(t.a.seen[1].peer == t.at);
  CHECK(t.b.seen[kFirstInbound].peer.is_loopback());
  const std::string big(300'000, 'x');
  t.a.send(1, "hello ");
  t.a.send(1, big);
  t.b.send(kFirstInbound, "answer");
  REQUIRE(run_until(t.loop, [&] {
    return t.b.seen[kFirstInbound].data.size() == 6 + big.size() && t.a.seen[1].data == "answer" &&
           t.a.seen[1].drained > 0;
  }));
  CHECK(t.b.seen[kFirstInbound].data == "hello " + big);
  CHECK(t.b.counters.streams_accepted == 1);
}

TEST_CASE("a stream replaces its keys after many records, also if only its peer sends them") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.times.records_per_key = 8;
  Side a{loop, options}, b{loop};
  a.dial(1, b.listen());
  REQUIRE(run_until(loop, [&] { return a.seen[1].connected == 1 && b.seen[kFirstInbound].connected == 1; }));
  const std::string bulk(10 * TlsStream::kReadSize, 'x');
  for (std::size_t round = 1; round <= 3; ++round) {
    b.send(kFirstInbound, bulk);
    REQUIRE(run_until(loop, [&] { return a.seen[1].data.size() == round * bulk.size(); }));
    a.send(1, "c");
    REQUIRE(run_until(loop, [&] { return b.seen[kFirstInbound].data.size() == round; }));
  }
  CHECK(a.counters.tls_key_updates == 3);
  CHECK(a.seen[1].data == bulk + bulk + bulk);
}

TEST_CASE("pacing by delay limits a stream only once it has a long queue, and then holds it short") {
  constexpr std::uint64_t kRate = 1'000'000;  // the path holds 20,000 bytes, and the target is 100,000 more
  DelayPacing pacing;
  const auto limit_at = [&](std::uint64_t in_flight, Duration round_trip) {
    return pacing.on_sample({in_flight, 0, 0, false, round_trip, 20ms}, kRate).value_or(0);
  };
  CHECK(limit_at(100'000, 100ms) == 0);
  CHECK(limit_at(220'000, 20ms) == 0);  // as in slow start
  CHECK(limit_at(220'000, 220ms) == kRate - 200'000);
  CHECK(limit_at(2'000'000, 2s) == kRate / 4);
  CHECK(limit_at(120'000, 120ms) == kRate);
  CHECK(limit_at(60'000, 60ms) == kRate + 120'000);
  CHECK(limit_at(20'000, 20ms) == 2 * kRate);
  // The acks have paused, so the measured rate has decayed.
  CHECK(pacing.on_sample({220'000, 0, 0, false, 220ms, 20ms}, 10) == 4096);
  CHECK(pacing.on_sample({8000, 0, 0, false, 220ms, 20ms}, 10) == 4096);
}

TEST_CASE("a pacing limit lasts as long as its transfer has a queue, and a second longer") {
  const TcpSample slow{.in_flight = 30'000, .unsent = 16'000, .round_trip = 2s, .round_trip_min = 1ms};
  const TcpSample idle{.round_trip = 2s, .round_trip_min = 1ms};
  const TcpSample small_calls{.in_flight = 1500, .unsent = 4500, .round_trip = 2s, .round_trip_min = 1ms};
  const TcpSample fast_link{.in_flight = 30'000, .unsent = 16'000, .round_trip = 1ms, .round_trip_min = 1ms};
  DelayPacing pacing;
  const auto lifts = [&pacing](const TcpSample& tcp, Duration time) {
    int count = 0;
    for (; time > 0s; time -= DelayPacing::kInterval) count += pacing.on_sample(tcp, 16'000) == DelayPacing::kNoLimit;
    return count;
  };
  for (const TcpSample& afterwards : {idle, small_calls, fast_link}) {
    CHECK(lifts(slow, 5s) + lifts(afterwards, 900ms) + lifts(slow, 50ms) + lifts(afterwards, 900ms) == 0);
    CHECK(pacing.has_limit());
    CHECK(lifts(afterwards, 5s) == 1);
    CHECK_FALSE(pacing.has_limit());
  }
}

TEST_CASE("the delivery rate follows a busy link in both directions, and an idle link only upwards") {
  DeliveryRate rate;
  Instant now;
  TcpSample tcp;
  const auto after = [&](int intervals, std::uint64_t bytes_per_second, std::uint64_t in_flight) {
    double last = 0;
    for (tcp.in_flight = in_flight; intervals > 0; --intervals) {
      now += DelayPacing::kInterval;
      tcp.acked += bytes_per_second / (1s / DelayPacing::kInterval);
      last = static_cast<double>(rate.on_sample(now, tcp));
    }
    return last;
  };
  CHECK(after(1, 120'000, 10'000) == 0);
  CHECK(after(1, 120'000, 10'000) == doctest::Approx(120'000).epsilon(0.01));
  CHECK(after(1, 180'000, 10'000) < 150'000);  // a token bucket's burst
  CHECK(after(20, 60'000, 10'000) == doctest::Approx(60'000).epsilon(0.01));
  CHECK(after(20, 0, 0) == doctest::Approx(60'000).epsilon(0.01));
  CHECK(after(20, 1'000'000, 0) == doctest::Approx(1'000'000).epsilon(0.01));
  CHECK(after(1, 0, 10'000) == doctest::Approx(1'000'000).epsilon(0.01));  // the interval began idle
  tcp.round_trip_min = 500ms;
  CHECK(after(1, 0, 10'000) == doctest::Approx(950'000).epsilon(0.01));
  now += 10s;  // a late timer
  CHECK(after(1, 0, 10'000) == 0);
}

TEST_CASE("the stall of a lasting stream causes small segments only briefly, unless it recurs") {
  const Endpoint peer = Endpoint::v4(192, 0, 2, 1, 7946);
  const Instant start;
  SmallSegments segments;
  segments.on_stall(start, peer, /*is_lasting=*/true);
  segments.on_stall(start + 1s, peer, /*is_lasting=*/true);
  CHECK(segments.are_needed(start + 1min, peer));
  CHECK_FALSE(segments.are_needed(start + 6min, peer));
  segments.on_stall(start + 1h, peer, /*is_lasting=*/true);
  CHECK(segments.are_needed(start + 6h, peer));
  segments.on_stall(start + 24h, peer, /*is_lasting=*/false);
  CHECK(segments.are_needed(start + 29h, peer));
}

TEST_CASE("who closes hears nothing more; the other hears closed, once") {
  TwoSides t;
  t.connect();
  t.a.close(1);
  REQUIRE(run_until(t.loop, [&] { return t.b.seen[kFirstInbound].closed == 1 && t.all_gone(); }));
  run_for(t.loop, std::chrono::milliseconds{30});
  CHECK(t.a.seen[1].closed == 0);
  CHECK(t.b.seen[kFirstInbound].closed == 1);
  t.a.close(1);  // about an id that is gone: no effect
  t.b.send(kFirstInbound, "x");
}

TEST_CASE("what was sent before close arrives, though the peer's own data was never read") {
  TwoSides t;
  t.connect();
  // b closes as soon as it has heard anything, with a megabyte from a still on its way: closing with unread data
  // must not reset the connection before a has read why.
  t.b.react = [&](StreamId id, const StreamEvent& event) {
    if (event.kind != StreamEvent::Kind::data) return;
    t.b.send(id, "refused: why");
    t.b.close(id);
  };
  t.a.send(1, std::string(1'000'000, 'x'));
  REQUIRE(run_until(t.loop, [&] { return t.a.seen[1].closed == 1 && t.all_gone(); }));
  CHECK(t.a.seen[1].data == "refused: why");
  CHECK(t.b.seen[kFirstInbound].closed == 0);
  CHECK(t.b.seen[kFirstInbound].data.size() <= TlsStream::kReadSize);
}

TEST_CASE("a slow reader still gets all that was sent before close") {
  asio::io_context loop{1};
  Side b{loop};
  const Endpoint at = b.listen();
  const std::string answer(3'000'000, 'x');
  b.react = [&](StreamId id, const StreamEvent& event) {
    if (event.kind != StreamEvent::Kind::data) return;
    b.send(id, answer);
    b.close(id);
  };
  auto contexts = make_tls_contexts();
  REQUIRE(contexts.has_value());
  asio::ssl::stream<tcp::socket> client{loop, contexts.value().client};
  client.next_layer().connect({asio::ip::address_v4::loopback(), at.port});
  const std::string unread(1'000'000, 'y');  // more than b ever reads as data
  std::string heard;
  std::array<char, 16384> buffer{};
  bool ended = false;
  std::function<void()> read = [&] {
    client.async_read_some(asio::buffer(buffer), [&](const boost::system::error_code& error, std::size_t size) {
      heard.append(buffer.data(), size);
      if (error) {
        ended = true;
      } else {
        read();
      }
    });
  };
  client.async_handshake(asio::ssl::stream_base::client, [&](const boost::system::error_code& error) {
    REQUIRE_FALSE(error);
    asio::async_write(client, asio::buffer(unread), [](const boost::system::error_code&, std::size_t) {});
  });
  REQUIRE(run_until(loop, [&] { return !b.seen[kFirstInbound].data.empty(); }));
  run_for(loop, std::chrono::milliseconds{50});
  read();
  REQUIRE(run_until(loop, [&] { return ended; }));
  CHECK(heard.size() == answer.size());
}

TEST_CASE("records that come in one read are all delivered, up to a damaged one") {
  asio::io_context loop{1};
  Side b{loop};
  auto contexts = make_tls_contexts();
  REQUIRE(contexts.has_value());
  asio::ssl::stream<RecordSocket> client{tcp::socket{loop}, contexts.value().client};
  tcp::socket& socket = client.next_layer();
  socket.connect({asio::ip::address_v4::loopback(), b.listen().port});
  bool is_open = false;
  client.async_handshake(asio::ssl::stream_base::client, [&](const auto& error) { is_open = !error; });
  REQUIRE(run_until(loop, [&] { return is_open; }));
  ByteVector& records = client.next_layer().unsent;
  for (const std::string_view word : {"one", "two", "damaged", "four"}) {
    REQUIRE(SSL_key_update(client.native_handle(), SSL_KEY_UPDATE_REQUESTED) == 1);  // a record without data
    asio::write(client, asio::buffer(word));
    if (word == "damaged") records.back() ^= std::byte{1};
  }
  asio::write(socket, asio::buffer(records));
  REQUIRE(run_until(loop, [&] { return b.seen[kFirstInbound].closed == 1; }));
  CHECK(b.seen[kFirstInbound].data == "onetwo");
}

TEST_CASE("a peer that never reads cannot hold a closing stream") {
  asio::io_context loop{1};
  StreamsOptions options = Side::default_options();
  options.times.linger = 100ms;
  options.times.lifetime = 600s;  // not what ends it
  Side b{loop, options};
  const Endpoint at = b.listen();
  auto contexts = make_tls_contexts();
  REQUIRE(contexts.has_value());
  asio::ssl::stream<tcp::socket> client{loop, contexts.value().client};
  client.next_layer().connect({asio::ip::address_v4::loopback(), at.port});
  client.async_handshake(asio::ssl::stream_base::client, [](const boost::system::error_code&) {});
  REQUIRE(run_until(loop, [&] { return b.seen[kFirstInbound].connected == 1; }));
  b.send(kFirstInbound, std::string(4'000'000, 'x'));
  b.close(kFirstInbound);
  CHECK(b.streams->open() == 1);
  CHECK(run_until(loop, [&] { return b.streams->open() == 0; }));
  CHECK(b.seen[kFirstInbound].closed == 0);
}

TEST_CASE("the peer's end, and a broken connection, are closed") {
  TwoSides t;
  t.connect();
  SUBCASE("the peer is gone") { t.b.streams->close(); }
  SUBCASE("the peer closes") { t.b.close(kFirstInbound); }
  REQUIRE(run_until(t.loop, [&] { return t.a.seen[1].closed == 1; }));
  CHECK(t.a.streams->open() == 0);
}

TEST_CASE("a dial that fails is closed, and never from within the request") {
  asio::io_context loop{1};
  Side a{loop};
  auto bound = bind_all(loop, {"127.0.0.1:0"});
  REQUIRE(bound.has_value());
  const Endpoint nobody = bound.value()[0].at;
  bound.value().clear();
  a.dial(1, nobody);
  CHECK(a.seen[1].closed == 0);
  REQUIRE(run_until(loop, [&] { return a.seen[1].closed == 1; }));
  CHECK(a.seen[1].connected == 0);

  SUBCASE("unless the core closed it first") {
    a.dial(2, nobody);
    a.close(2);
    run_for(loop, std::chrono::milliseconds{30});
    CHECK(a.seen[2].closed == 0);
    CHECK(a.streams->open() == 0);
  }
}

TEST_CASE("requests made while an event is being delivered") {
  TwoSides t;
  t.a.react = [&](StreamId id, const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) t.a.send(id, "first");
    if (event.kind == StreamEvent::Kind::drained && t.a.seen[id].drained == 1) t.a.send(id, " second");
  };
  t.b.react = [&](StreamId id, const StreamEvent&) {
    if (t.b.seen[id].data == "first second") t.b.close(id);
  };
  t.a.dial(1, t.at);
  REQUIRE(run_until(t.loop, [&] { return t.a.seen[1].closed == 1 && t.all_gone(); }));
  CHECK(t.b.seen[kFirstInbound].data == "first second");
}

TEST_CASE("after close nothing is delivered and nothing listens") {
  TwoSides t;
  t.connect();
  t.a.send(1, "x");
  t.b.streams->close();
  run_until(t.loop, [&] { return t.a.seen[1].closed == 1; });
  CHECK(t.b.seen[kFirstInbound].closed == 0);
  tcp::socket late{t.loop};
  boost::system::error_code error;
  late.connect({asio::ip::address_v4::loopback(), t.at.port}, error);
  CHECK(error == asio::error::connection_refused);
}

TEST_CASE("streams are hybrid if OpenSSL allows, and a server that requires it tells other clients why") {
  TwoSides t;
  bool is_hybrid = false;
  t.a.react = [&](StreamId, const StreamEvent& event) { is_hybrid = is_hybrid || event.is_hybrid; };
  t.connect();
  CHECK(is_hybrid == has_hybrid_tls());
  t.b.streams->require_hybrid();
  t.a.dial(2, t.at);
  REQUIRE(run_until(t.loop, [&] { return t.a.seen[2].connected + t.a.seen[2].closed > 0; }));
  REQUIRE((t.a.seen[2].connected == 1) == has_hybrid_tls());
  if (has_hybrid_tls()) return;
  const DialFailure* const failure = t.a.streams->dial_failure(t.at);
  REQUIRE(failure != nullptr);
  CHECK(failure->needs_hybrid);
  CHECK(failure->message.find(missing_hybrid_text()) != std::string::npos);
}
