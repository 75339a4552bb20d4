#include "node/io/runtime/runtime_impl.h"

#include "node/io/runtime/core_answers.h"
#include "node/io/runtime/event_name.h"
#include "node/io/runtime/own_queries.h"
#include "pki/files/system_rng.h"
#include "quorumor/version.h"

#include <algorithm>

namespace quorumor {

namespace asio = boost::asio;
namespace {

constexpr Duration kWallInterval = 10s;
// A timer this late means that the process was paused, or the machine overloaded.
constexpr Duration kLate = 100ms;
// More than a kernel buffer holds; a flood that goes on meanwhile does not hold the timer for ever.
constexpr int kLateBatches = 16;

}  // namespace

// --- starting ---

Fallible<void> Runtime::Impl::open(const RuntimeOptions& options, Boot& booted) {
  BOOST_OUTCOME_TRY(std::vector<Binding> bindings, bind_all(loop, options.bind));
  for (const Binding& binding : bindings) listening.push_back(binding.at);
  BOOST_OUTCOME_TRY(advertised, choose_advertised(options.advertise, listening));

  StreamsOptions with;
  with.streams_max = config->streams_max;
  with.loopback_cluster = advertised.front().is_loopback();
  with.times.handshake = config->stream_deadline;
  // The core has deadlines of its own for both parts; this one is for a core that forgot.
  with.times.lifetime = config->stream_deadline + config->sync_deadline + 5s;
  const auto deliver = [this](auto id, auto& e) { call([&](Instant now) { return core->on_stream(now, id, e); }); };
  const auto list = [this] { return member_addresses(*core); };
  const auto is_known = [this, list](const Endpoint& e) { return addresses.contains(e, clock.now(), list); };
  BOOST_OUTCOME_TRY(streams, Streams::make(loop, with, counters, deliver, is_known));
  const auto say = [this](const std::string& line) { note(line); };
  const auto fail = [this, directory = booted.directory](const std::string& line) {
    tell_error(line);
    if (directory.has_members()) return;
    post([this] { call([this](Instant now) { return core->on_written(now, Persist::What::members, false); }); });
  };
  persister = std::make_shared<Persister>(loop, helper, booted.directory, counters, fail);
  tag_writer = std::make_shared<TagWriter>(loop, helper, tags, [this] { tell_tags(); });
  resolver = std::make_shared<SeedResolver>(
      loop,
      [this](const auto& news, const auto& all) {
        call([&](Instant now) { return core->join_by_names(now, all, news); });
      },
      say, [this](const HostPort& name, auto then) { lookup.ask(name, std::move(then)); }, SeedResolver::Times{});

  booted.core.software.release = options.release.empty() ? kVersionText : options.release;
  booted.core.advertise = advertised;
  booted.core.networks = options.networks;
  booted.core.system_of = options.system_of;
  core = std::make_unique<NodeCore>(std::move(booted.core), config, clock.now(), Clock::wall_now());
  for (Binding& binding : bindings) {
    const bool is_advertised = std::find(advertised.begin(), advertised.end(), binding.at) != advertised.end();
    sockets.add(binding.udp, is_advertised, [this](const Endpoint& from, Bytes datagram) {
      call([&](Instant now) { return core->on_datagram(now, from, datagram); });
    });
    streams->accept_from(std::move(binding.acceptor));
  }
  return success();
}

Fallible<void> check_supported(std::string_view needed_by, Features features) {
  std::string names;
  for (const std::string& name : feature_names(features & ~kSupportedFeatures)) {
    names += (names.empty() ? "" : ", ") + name;
  }
  if (names.empty()) return success();
  return fail(std::string(needed_by) + " needs a feature that this release lacks (" + names + "); upgrade this node");
}

Fallible<void> Runtime::Impl::begin(const RuntimeOptions& options, Boot& booted) {
  call([&](Instant now) { return core->start(now); });
  BOOST_OUTCOME_TRYV(check_supported("this cluster", core->verdicts().features()));
  if (booted.bootstrap && !closed) {
    call([&](Instant now) { return core->bootstrap(now, options.parameters); });
  }
  // The only key there is of a cluster that nobody is in yet: without it on disk there is no cluster.
  if (booted.bootstrap && urgent.failure()) return fail("no cluster was started: " + urgent.failure()->message);
  for (const HostPort& name : booted.named_seeds) resolver->add(name);
  for (const std::string& line : booted.notes) note(line);
  if (const std::string problem = tags.problem(); !problem.empty()) tell_error(problem);
  features_told = core->verdicts().features();
  started = true;
  return success();
}

Fallible<std::unique_ptr<Runtime>> Runtime::start(asio::io_context& loop, RuntimeOptions options, EventSink on_event,
                                                  NoteSink on_note, ErrorSink on_error) {
  const Clock clock;
  if (const auto problem = find_address_problem(options.bind, options.advertise, options.join)) {
    return problem->to_failure();
  }
  BOOST_OUTCOME_TRYV(check_event_rules(options.events));
  BOOST_OUTCOME_TRY(Boot booted, boot(options, Clock::wall_now()));
  auto impl = std::make_unique<Impl>(loop, clock, std::move(booted), std::move(on_event), std::move(on_note),
                                     std::move(on_error));
  std::unique_ptr<Runtime> out{new Runtime(std::move(impl))};  // from here on, its destructor cleans up
  out->impl_->event_rules = std::move(options.events);
  BOOST_OUTCOME_TRYV(out->impl_->open(options, booted));
  BOOST_OUTCOME_TRYV(out->impl_->begin(options, booted));
  return out;
}

// --- carrying out ---

void Runtime::Impl::carry_out(std::span<const Output> outputs) {
  urgent.begin_call();
  for (const Output& output : outputs) {
    if (closed) return;  // a sink closed this node
    if (!urgent.may_send())
      hold_back(output);
    else
      std::visit([this](const auto& one) { carry_out_one(one); }, output);
  }
  if (started && !closed) watch_for_features();
}

void Runtime::Impl::watch_for_features() {
  const Features held = core->verdicts().features();
  const Features added = held & ~std::exchange(features_told, held);
  if (added == 0) return;
  if (const auto supported = check_supported("this cluster", added); !supported) {
    // Not rate-limited: the agent stops on this error.
    return on_error ? on_error(supported.error().message) : note(supported.error().message);
  }
  for (const std::string& name : feature_names(added)) {
    note("the authority has switched on the feature " + name + "; nodes that lack it are refused");
  }
}

// The disk has refused what had to be there before this is said: to the core it looks like a network that failed.
void Runtime::Impl::hold_back(const Output& output) {
  if (std::holds_alternative<Transmit>(output)) {
    ++counters.datagrams_unsent;
    return;
  }
  const StreamRequest* const request = std::get_if<StreamRequest>(&output);
  if (request == nullptr || request->action == StreamRequest::Action::close) {
    return std::visit([this](const auto& one) { carry_out_one(one); }, output);
  }
  StreamRequest close;
  close.action = StreamRequest::Action::close;
  close.id = request->id;
  streams->carry_out(close);
  post([this, id = request->id] {
    call([&](Instant now) { return core->on_stream(now, id, StreamEvent{}); });  // closed
  });
}

void Runtime::Impl::carry_out_one(const Transmit& transmit) {
  if (!sockets.send(transmit.to, transmit.datagram)) ++counters.datagrams_unsent;
}

void Runtime::Impl::carry_out_one(const Event& event) {
  if (started) return tell(event);
  post([this, event] { tell(event); });
}

void Runtime::Impl::tell(const Event& event) {
  if (closed) return;
  if (event.kind == Event::Kind::query && is_own_name(event.topic)) {
    const OwnAnswer own = answer_own_query(*core, event);
    return answer(event, own.status, as_bytes(own.text));
  }
  if (!on_event) return;
  const auto told = as_told(event);
  if (!told) return;
  const bool is_query = told->kind == Event::Kind::query;
  if ((is_query || told->kind == Event::Kind::user_event) && !event_rules.admits(*told)) {
    ++counters.events_refused;
    if (is_query) answer(*told, AnswerStatus::received, {});
    return;
  }
  on_event(*told, Clock::wall_now());
}

void Runtime::Impl::carry_out_one(const QueryNews& news) {
  const auto found = queries.find(news.ticket);
  if (found == queries.end()) return;
  const QuerySink tell = found->second;  // it may close this node
  if (news.is_over) queries.erase(found);
  tell(news);
}

void Runtime::Impl::carry_out_one(const Persist& persist) {
  // A verdict is true whatever the disk says, so no datagram depends on its write: only the operator waits.
  const bool may_wait = !persist.before_sending || persist.what == Persist::What::verdicts;
  if (may_wait) return persister->queue(persist.what, persist.bytes);
  urgent.note(persist.what, persister->write_now(persist.what, persist.bytes));
}

void Runtime::Impl::note(const std::string& line) {
  if (on_note && limiter.admit(line, clock.now())) on_note(line);
}

void Runtime::Impl::tell_error(const std::string& line) {
  if (!on_error) return note(line);
  if (limiter.admit(line, clock.now())) on_error(line);
}

// --- time ---

void Runtime::Impl::resume_if_copied() {
  const WallTime wall = Clock::wall_now();
  if (!resumes.look(clock.now(), wall)) return;
  ByteArray<32> entropy;
  system_random(entropy);
  note(
      "the clock has moved while this process stood still, or somebody has set it: this node goes on as a new process");
  call_now([&](Instant now) { return core->resume(now, wall, entropy); });
}

void Runtime::Impl::arm() {
  if (closed) return;
  Instant next = wall_due;
  if (const auto deadline = core->next_deadline()) next = std::min(next, *deadline);
  // A deadline that moved to later is met by a timer that fires too early and is armed again: one system call
  // instead of one for each datagram.
  if (armed && *armed <= next) return;
  armed = next;
  timer.expires_at(clock.to_steady(next));
  timer.async_wait([this, weak = std::weak_ptr<char>(alive)](const boost::system::error_code& error) {
    if (!error && weak.lock()) on_timer();
  });
}

void Runtime::Impl::on_timer() {
  if (closed) return;
  armed.reset();
  Instant now = clock.now();
  if (now >= wall_due) {
    wall_due = now + kWallInterval;
    core->set_wall_clock(now, Clock::wall_now());
    watch_for_clones();
    watch_for_floods();
    if (closed) return;
  }
  const auto deadline = core->next_deadline();
  if (!deadline || now < *deadline) return arm();
  // After a pause the answers to our probes wait in the sockets: they are heard before anybody is judged for silence.
  if (now - *deadline >= kLate) {
    for (const auto& socket : sockets.all()) {
      for (int i = 0; i < kLateBatches && socket->drain() == UdpSocket::Drained::more; ++i) {
      }
    }
  }
  call([this](Instant at) { return core->on_timer(at); });
}

// --- the end ---

void Runtime::Impl::close() {
  if (closed) return;
  closed = true;
  queries.clear();
  timer.cancel();
  for (const auto& socket : sockets.all()) socket->close();
  if (streams) streams->close();
  if (resolver) resolver->close();
  if (tag_writer) tag_writer->close();
  if (persister) {
    persister->close();
    if (core && started) {
      const ByteVector members = encode_members(cluster, core->snapshot());
      static_cast<void>(persister->write_now(Persist::What::members, members));  // it tells by itself
    }
  }
  helper.stop();
  lock.reset();
}

}  // namespace quorumor
