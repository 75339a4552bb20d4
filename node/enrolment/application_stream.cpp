#include "node/enrolment/application_stream.h"

#include "node/io/tls/streams.h"
#include "pki/files/system_rng.h"

#include <utility>

namespace quorumor {
namespace {

constexpr StreamId kApplicationStream = 1;
constexpr Duration kApplicationStepTimeout = 6s;  // longer than a member waits for a keymaster

}  // namespace

ApplicationStream::ApplicationStream(boost::asio::io_context& loop, Applicant& applicant, const std::string& member,
                                     std::vector<Endpoint> bound, Done done)
    : loop_(loop),
      applicant_(applicant),
      bound_(std::move(bound)),
      done_(std::move(done)),
      timer_(loop),
      lookup_(loop) {
  const Fallible<HostPort> name = parse_seed(member, "the address");
  if (!name) {
    on_resolved(name.error());
  } else if (is_numeric(name.value())) {
    on_resolved(resolve(name.value()));
  } else {
    // This is the result if the timer fires before the lookup answers.
    failure_ = fail("cannot resolve '" + name.value().host + "': no answer in time");
    finish_within(kApplicationStepTimeout);
    lookup_.ask(name.value(), [this](const NameLookup::Answer& addresses) { on_resolved(addresses); });
  }
}

ApplicationStream::~ApplicationStream() {
  if (streams_) streams_->close();
}

void ApplicationStream::on_resolved(const NameLookup::Answer& addresses) {
  const auto dial = [&]() -> Fallible<void> {
    if (!addresses) return addresses.error();
    SystemRng rng;
    peer_ = addresses.value()[static_cast<std::size_t>(rng.below(addresses.value().size()))];
    const auto deliver = [this](StreamId /*id*/, const StreamEvent& event) { on_event(event); };
    StreamsOptions options;
    options.bound = bound_;
    // The last argument says whether an address is a member's, and an applicant knows no members.
    BOOST_OUTCOME_TRY(streams_,
                      Streams::make(loop_, options, counters_, deliver, [](const Endpoint&) { return false; }));
    streams_->carry_out({.action = StreamRequest::Action::dial, .id = kApplicationStream, .to = peer_, .bytes = {}});
    return success();
  };
  const Fallible<void> dialled = dial();
  failure_ = dialled ? std::nullopt : std::optional(dialled.error());
  finish_within(dialled ? kApplicationStepTimeout : Duration{});
}

void ApplicationStream::on_event(const StreamEvent& event) {
  if (event.kind == StreamEvent::Kind::connected) {
    is_connected_ = true;
    const ByteVector application = applicant_.on_connected(event.exporter);
    streams_->carry_out(
        {.action = StreamRequest::Action::send, .id = kApplicationStream, .to = {}, .bytes = application});
    return finish_within(kApplicationStepTimeout);
  }
  if (event.kind == StreamEvent::Kind::data) applicant_.on_data(event.data);
  if (event.kind == StreamEvent::Kind::closed || (is_connected_ && applicant_.is_answered())) finish_within(Duration{});
}

// Replaces the attempt's deadline. Even an immediate end goes through the timer, so that `done` never runs inside the
// stream or the lookup that it destroys.
void ApplicationStream::finish_within(Duration time) {
  timer_.expires_after(time);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (cancelled || alive.expired() || !done_) return;
    std::exchange(done_, nullptr)(result());
  });
}

Fallible<void> ApplicationStream::result() const {
  if (is_connected_) return success();
  if (failure_) return *failure_;
  const DialFailure* const failure = streams_->dial_failure(peer_);
  return fail(failure != nullptr ? failure->message : "no answer in time");
}

}  // namespace quorumor
