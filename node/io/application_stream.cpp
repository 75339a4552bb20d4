#include "node/io/application_stream.h"

#include "node/io/dns/name_lookup.h"
#include "node/io/tls/streams.h"

#include <boost/asio/executor_work_guard.hpp>

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

constexpr StreamId kApplicationStream = 1;
constexpr Duration kApplicationPatience = 6s;  // longer than a member waits for a keymaster

template <class Condition>
void run_loop_until(boost::asio::io_context& loop, const Condition& is_done) {
  const auto work = boost::asio::make_work_guard(loop);
  const auto end = std::chrono::steady_clock::now() + kApplicationPatience;
  loop.restart();
  while (!is_done() && std::chrono::steady_clock::now() < end) loop.run_one_until(end);
}

NameLookup::Answer addresses_of(boost::asio::io_context& loop, const std::string& introducer) {
  BOOST_OUTCOME_TRY(const HostPort name, parse_seed(introducer, "the introducer"));
  if (is_numeric(name)) return resolve(name);
  std::optional<NameLookup::Answer> answer;
  NameLookup lookup(loop);
  lookup.ask(name, [&answer](const NameLookup::Answer& given) { answer = given; });
  run_loop_until(loop, [&answer] { return answer.has_value(); });
  if (!answer) return fail("cannot resolve '" + name.host + "': no answer in time");
  return std::move(*answer);
}

}  // namespace

Fallible<void> send_application(Applicant& applicant, const std::string& introducer, Rng& rng) {
  DriverCounters counters;
  boost::asio::io_context loop;
  BOOST_OUTCOME_TRY(const std::vector<Endpoint> addresses, addresses_of(loop, introducer));
  const Endpoint at = addresses[rng.below(addresses.size())];
  std::optional<ByteArray<32>> exporter;
  bool is_closed = false;
  const auto deliver = [&](StreamId /*id*/, const StreamEvent& event) {
    if (event.kind == StreamEvent::Kind::connected) exporter = event.exporter;
    if (event.kind == StreamEvent::Kind::data) applicant.on_data(event.data);
    if (event.kind == StreamEvent::Kind::closed) is_closed = true;
  };
  BOOST_OUTCOME_TRY(const auto streams,
                    Streams::make(loop, {}, counters, deliver, [](const Endpoint&) { return false; }));
  streams->carry_out({.action = StreamRequest::Action::dial, .id = kApplicationStream, .to = at, .bytes = {}});
  run_loop_until(loop, [&] { return exporter || is_closed; });
  if (!exporter) {
    const DialFailure* const failure = streams->dial_failure(at);
    return fail(failure != nullptr ? failure->message : "no answer in time");
  }
  const ByteVector application = applicant.on_connected(*exporter);
  if (!is_closed) {
    streams->carry_out(
        {.action = StreamRequest::Action::send, .id = kApplicationStream, .to = {}, .bytes = application});
    run_loop_until(loop, [&] { return is_closed || applicant.is_answered(); });
  }
  streams->close();
  return success();
}

}  // namespace quorumor
