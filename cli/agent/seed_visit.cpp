#include "cli/agent/seed_visit.h"

#include "cli/agent/segment_test.h"
#include "node/io/dns/name_lookup.h"
#include "node/io/tls/streams.h"
#include "node/io/udp/own_addresses.h"

#include <boost/asio/executor_work_guard.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>
#include <utility>

namespace quorumor {
namespace {

constexpr std::size_t kAddressesTried = 4;
constexpr StreamId kVisitStream = 1;
// The largest first, so that the seed's rate limit cannot look like a small MTU.
constexpr std::array<std::size_t, 6> kEchoSizes{limits::kDatagram, 1100, 900, 700, 500, kEchoLeast};
constexpr int kEchoRounds = 5;
constexpr Duration kEchoRound = 400ms;

// Orders the reports of one name's addresses.
auto progress_of(const SeedReport& report) {
  return std::tuple(report.stage, !report.answer.seed.empty(), report.largest_echo);
}

}  // namespace

SeedVisits::SeedVisits(boost::asio::io_context& loop, std::vector<std::shared_ptr<UdpSocket>> sockets,
                       std::optional<VisitIdentity> identity, Duration patience)
    : loop_(loop), sockets_(std::move(sockets)), identity_(std::move(identity)), patience_(patience) {
  for (const auto& socket : sockets_) {
    bound_.push_back(socket->local());
    socket->start([this](const Endpoint& from, Bytes datagram) { on_datagram(from, datagram); });
  }
}

SeedVisits::~SeedVisits() {
  for (const auto& socket : sockets_) socket->close();
}

template <class Condition>
void SeedVisits::run_until(const Condition& is_done, Duration limit) {
  const auto work = boost::asio::make_work_guard(loop_);
  const auto end = std::chrono::steady_clock::now() + limit;
  loop_.restart();
  while (!is_done() && std::chrono::steady_clock::now() < end) loop_.run_one_until(end);
}

SeedReport SeedVisits::visit(const HostPort& seed) {
  SeedReport best;
  best.name = seed.to_string();
  auto found = look_up(seed);
  if (!found) {
    best.error = found.error().message;
    return best;
  }
  std::vector<Endpoint>& addresses = found.value();
  std::stable_partition(addresses.begin(), addresses.end(),
                        [&](const Endpoint& at) { return socket_for(at) != nullptr; });
  addresses.resize(std::min(addresses.size(), kAddressesTried));
  for (const Endpoint& at : addresses) {
    SeedReport report;
    report.name = best.name;
    report.at = at;
    greet(report);
    report.loses_large_segments = report.stage >= SeedReport::Stage::no_tls && loses_large_segments(at, bound_);
    if (report.loses_large_segments && report.answer.kind == VisitAnswer::Kind::none) greet(report);
    if (report.answer.kind == VisitAnswer::Kind::ticket) echo(report);
    if (progress_of(report) > progress_of(best)) best = std::move(report);
    if (best.largest_echo == limits::kDatagram) break;
  }
  return best;
}

Fallible<std::vector<Endpoint>> SeedVisits::look_up(const HostPort& seed) {
  if (is_numeric(seed)) return resolve(seed);
  NameLookup lookup(loop_);
  std::optional<NameLookup::Answer> answer;
  lookup.ask(seed, [&](const NameLookup::Answer& given) { answer = given; });
  run_until([&] { return answer.has_value(); }, 2 * NameLookup::Options{}.patience);
  if (!answer) return fail("cannot resolve '" + seed.host + "': no answer in time");
  return std::move(*answer);
}

void SeedVisits::greet(SeedReport& report) {
  std::optional<Visitor> visitor;
  if (identity_) visitor.emplace(identity_->bundle, identity_->key, Clock::wall_now());
  std::optional<ByteArray<32>> exporter;
  bool is_closed = false;
  const auto deliver = [&](StreamId /*id*/, const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) {
      exporter = event.exporter;
      report.is_hybrid = event.is_hybrid;
    }
    if (event.kind == StreamEvent::Kind::data && visitor) visitor->on_data(event.data);
    if (event.kind == StreamEvent::Kind::closed) is_closed = true;
  };
  StreamsOptions options;
  options.times.handshake = patience_;
  options.bound = bound_;
  DriverCounters counters;
  const auto made = Streams::make(loop_, options, counters, deliver, [](const Endpoint& /*at*/) { return false; });
  report.stage = SeedReport::Stage::no_tls;
  if (!made) {
    report.error = made.error().message;
    return;
  }
  Streams& streams = *made.value();
  if (report.loses_large_segments) streams.on_stall(report.at, /*is_lasting=*/false);
  streams.carry_out({.action = StreamRequest::Action::dial, .id = kVisitStream, .to = report.at, .bytes = {}});
  run_until([&] { return exporter || is_closed; }, 2 * patience_);
  if (!exporter) {
    const DialFailure* const failure = streams.dial_failure(report.at);
    if (failure == nullptr || !failure->is_tls) report.stage = SeedReport::Stage::no_tcp;
    report.error = failure != nullptr ? failure->message : "no answer in time";
    report.needs_hybrid = failure != nullptr && failure->needs_hybrid;
    return;
  }
  report.stage = SeedReport::Stage::tls;
  if (!visitor) return;
  const ByteVector hello = visitor->on_connected(*exporter);
  streams.carry_out({.action = StreamRequest::Action::send, .id = kVisitStream, .to = {}, .bytes = hello});
  run_until([&] { return is_closed || visitor->answer().kind != VisitAnswer::Kind::none; }, patience_);
  report.stage = SeedReport::Stage::greeted;
  report.answer = visitor->answer();
}

void SeedVisits::echo(SeedReport& report) {
  if (UdpSocket* const socket = socket_for(report.at)) {
    report.socket = socket->local();
    echoing_ = &report;
    const auto is_complete = [&] { return report.largest_echo == limits::kDatagram; };
    for (int round = 0; round < kEchoRounds && !is_complete(); ++round) {
      for (const std::size_t size : kEchoSizes) {
        if (size <= report.largest_echo) break;
        ByteVector request(size);
        encode_echo({report.answer.ticket.token, std::nullopt}, request);
        socket->send(report.at, request);
      }
      run_until(is_complete, kEchoRound);
    }
    echoing_ = nullptr;
  }
  report.is_address_own = is_own_address(report.observed.value_or(report.answer.ticket.observed));
}

// The agent too accepts an answer only from the address that it asked.
void SeedVisits::on_datagram(const Endpoint& from, Bytes datagram) {
  if (echoing_ == nullptr || from != echoing_->at) return;
  const auto reply = decode_echo(datagram);
  if (!reply || !reply->observed || reply->token != echoing_->answer.ticket.token) return;
  echoing_->observed = reply->observed;
  echoing_->largest_echo = std::max(echoing_->largest_echo, datagram.size());
}

UdpSocket* SeedVisits::socket_for(const Endpoint& to) const {
  const auto source = preferred_source(to);
  UdpSocket* first = nullptr;
  for (const auto& socket : sockets_) {
    if (socket->local().family != to.family) continue;
    if (source && socket->local().address == source->address) return socket.get();
    if (first == nullptr) first = socket.get();
  }
  return first;
}

}  // namespace quorumor
