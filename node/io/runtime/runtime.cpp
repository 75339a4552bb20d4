#include "node/io/runtime/runtime.h"

#include "base/assert.h"
#include "membership/parts/limits/frame_streams.h"
#include "node/core/reported_files.h"
#include "node/io/runtime/boot.h"
#include "node/io/store/given_renewals.h"
#include "node/io/store/introducer_file.h"
#include "node/io/tls/hybrid.h"
#include "node/io/tls/openssl_secrets.h"
#include "node/io/tls/streams.h"
#include "node/io/udp/address_watch.h"
#include "node/io/udp/binding.h"
#include "pki/files/later_format.h"
#include "pki/files/system_rng.h"
#include "quorumor/version.h"
#include "services/crashes/crashes.h"
#include "services/events/outbox.h"
#include "services/joining/commands.h"
#include "services/renewal/commands.h"
#include "services/revocation/commands.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <string>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;
namespace {

constexpr Duration kWallInterval = 10s;
// A timer this late means that the process was paused, or the machine overloaded.
constexpr Duration kLate = 100ms;
// More than a kernel buffer holds; a flood that goes on meanwhile does not hold the timer for ever.
constexpr int kLateBatches = 16;

// The addresses that members advertise, without evicted members, members that left and this node; in no order.
std::vector<Endpoint> member_addresses(const NodeCore& core) {
  std::vector<Endpoint> out;
  core.for_each_member([&out](const MemberView& member) {
    if (member.self || member.endpoints == nullptr) return;
    if (member.state == MemberState::evicted || member.state == MemberState::left) return;
    out.insert(out.end(), member.endpoints->begin(), member.endpoints->end());
  });
  return out;
}

}  // namespace

Fallible<void> check_supported(std::string_view needed_by, Features features) {
  std::string names;
  for (const std::string& name : feature_names(features & ~kSupportedFeatures)) {
    names += (names.empty() ? "" : ", ") + name;
  }
  if (names.empty() && has_all(process_features(has_hybrid_tls()), features)) return success();
  if (names.empty())
    return fail(ErrorCode::unsupported,
                std::string(needed_by) + " needs the feature post-quantum, but " + missing_hybrid_text());
  return fail(ErrorCode::unsupported,
              std::string(needed_by) + " needs a feature that this release lacks (" + names + "); upgrade this node");
}

// --- starting ---

Runtime::Runtime(asio::io_context& loop, Clock clock, Boot& booted, EventSink on_event, NoteSink on_note,
                 ErrorSink on_error)
    : loop_(loop),
      clock_(clock),
      lock_(std::move(booted.lock)),
      directory_(booted.directory),
      label_(std::move(booted.label)),
      introducers_(std::move(booted.introducers)),
      cluster_(booted.core.cluster),
      tags_(std::move(booted.tags)),
      on_event_(std::move(on_event)),
      on_note_(std::move(on_note)),
      on_error_(std::move(on_error)) {}

Fallible<void> Runtime::open(const RuntimeOptions& options, Boot& booted) {
  BOOST_OUTCOME_TRYV(helper_.start());
  std::vector<std::string> missing;
  BOOST_OUTCOME_TRY(std::vector<Binding> bindings, bind_available(loop_, options.bind, missing));
  for (const std::string& text : missing) {
    interfaces_.try_emplace(text);
    booted.notes.push_back("not listening on " + text + " until this machine has that interface or address");
  }
  std::vector<Endpoint> bound(bindings.size());
  std::ranges::transform(bindings, bound.begin(), &Binding::at);
  watches_refusals_ = fails_early(*booted.config);
  front_end_ = options.front_end;
  has_fixed_advertise_ = options.advertise.has_value();
  numeric_seeds_ = booted.core.seeds;
  BOOST_OUTCOME_TRY(advertised_, choose_advertised(options.advertise, bound, numeric_seeds_));

  StreamsOptions with;
  with.streams_max = booted.config->streams_max;
  with.further_streams_max = further_streams_max(with.streams_max);
  with.loopback_cluster = advertised_.front().is_loopback();
  with.times.handshake = booted.config->stream_deadline;
  // The core has deadlines of its own for both parts; this one is for a core that forgot.
  with.times.lifetime = booted.config->stream_deadline + booted.config->sync_deadline + 5s;
  // A member that the order has cut off may have no seed, and other dials fail without an event.
  with.on_hybrid_refusal = [this](const std::string& reason) { note("a peer refuses this node: " + reason); };
  const auto deliver = [this](auto id, auto& e) {
    call([&](NodeCore& core, Instant now) { return core.on_stream(now, id, e); });
  };
  const auto list = [this] { return member_addresses(*core_); };
  const auto is_known = [this, list](const Endpoint& e) { return addresses_.contains(e, clock_.now(), list); };
  BOOST_OUTCOME_TRY(streams_, Streams::make(loop_, with, counters_, deliver, is_known));
  const auto say = [this](const std::string& line) { note(line); };
  const auto fail = [this](const std::string& line) {
    tell_error(line);
    if (directory_.has_members()) return;
    post([this] {
      call([&](NodeCore& core, Instant now) { return core.on_written(now, Persist::What::members, false); });
    });
  };
  persister_ = std::make_shared<Persister>(loop_, helper_, booted.directory, counters_, fail);
  tag_writer_ = std::make_shared<TagWriter>(loop_, helper_, tags_, [this] { tell_tags(); });
  resolver_ = std::make_shared<SeedResolver>(
      loop_,
      [this](const auto& news, const auto& all) {
        resolved_seeds_ = all;
        follow_addresses();
        call(SetNamedSeeds{all, news});
      },
      say, [this](const HostPort& name, auto then) { lookup_.ask(name, std::move(then)); }, SeedResolver::Times{});

  booted.core.software.release = options.release.empty() ? kVersionText : options.release;
  booted.core.software.has_hybrid_tls = has_hybrid_tls();
  booted.core.advertise = advertised_;
  booted.core.networks = options.networks;
  booted.core.event_rules = options.events;
  booted.core.allow_rules = options.allow;
  booted.core.system_of = options.system_of;
  // The seed determines the first session key. Each move of `booted` has left a copy of the earlier one in memory.
  const MutableBytes seed = booted.core.entropy;
  system_random(seed);
  core_ = std::make_unique<NodeCore>(std::move(booted.core), booted.config, clock_.now(), Clock::wall_now());
  wipe(seed);
  for (Binding& binding : bindings) listen(std::move(binding));
  watch_addresses();
  return success();
}

Fallible<void> Runtime::start_core(const RuntimeOptions& options, Boot& booted) {
  call([&](NodeCore& core, Instant now) { return core.start(now); });
  if (!core_->asks_for_term()) {
    BOOST_OUTCOME_TRYV(check_supported("this cluster", core_->verdicts().features()));
  }
  if (booted.bootstrap && !closed_) {
    call([&](NodeCore& core, Instant now) { return core.bootstrap(now, options.parameters); });
  }
  // The only key there is of a cluster that nobody is in yet: without it on disk there is no cluster.
  if (booted.bootstrap && write_failure_)
    return fail(ErrorCode::disk, "no cluster was started: " + write_failure_->message);
  if (const auto taken = take_renewals(); !taken) note(taken.error().message);
  for (const HostPort& name : booted.named_seeds) resolver_->add(name);
  for (const std::string& line : booted.notes) note(line);
  if (const std::string problem = tags_.problem(); !problem.empty()) tell_error(problem);
  features_told_ = core_->verdicts().features() & process_features(has_hybrid_tls());
  watch_for_features();
  if (core_->asks_for_term()) {
    note("this node cannot run under its authority; it asks its seeds and members for an order of the root, for 30 s");
  }
  started_ = true;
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
  // From here on, the destructor cleans up.
  std::unique_ptr<Runtime> out{
      new Runtime(loop, clock, booted, std::move(on_event), std::move(on_note), std::move(on_error))};
  BOOST_OUTCOME_TRYV(out->open(options, booted));
  BOOST_OUTCOME_TRYV(out->start_core(options, booted));
  return out;
}

// --- carrying out ---

void Runtime::perform(const Call& call) {
  QUORUMOR_ASSERT(!in_sink_);
  in_sink_ = true;
  if (started_) resume_if_copied();
  carry_out(call(*core_, clock_.now()));
  in_sink_ = false;
  arm();
}

// The core gets the result of each write with before_sending (membership/parts/results/output.h) before any other
// input.
void Runtime::carry_out(std::span<const Output> outputs) {
  Written written;
  write_failure_.reset();
  carry_out_call(outputs, written);
  for (std::size_t i = 0; i < written.size() && !closed_; ++i) {
    carry_out_call(core_->on_written(clock_.now(), written[i].first, written[i].second), written);
  }
}

// After a failed write with before_sending, nothing more of the same call is sent. A failed ring counts for the calls
// that report the results too: the core repeats it before each send, so a slow disk could keep this loop running.
void Runtime::carry_out_call(std::span<const Output> outputs, Written& written) {
  const bool has_ring_failed = std::ranges::count(written, std::pair{Persist::What::ring, false}) > 0;
  bool may_send = !has_ring_failed;
  for (const Output& output : outputs) {
    if (closed_) return;  // a sink closed this node
    const auto* const persist = std::get_if<Persist>(&output);
    // A verdict is true whatever the disk says, so no datagram depends on its write: only the operator waits.
    if (persist != nullptr && persist->before_sending && persist->what != Persist::What::verdicts) {
      if (has_ring_failed && persist->what == Persist::What::ring) {
        written.emplace_back(persist->what, false);
        continue;
      }
      const Fallible<void> result = persister_->write_now(persist->what, persist->bytes);
      written.emplace_back(persist->what, result.has_value());
      may_send = may_send && result;
      if (!result && !write_failure_) write_failure_ = result.error();
    } else if (may_send) {
      std::visit([this](const auto& one) { carry_out_one(one); }, output);
    } else {
      hold_back(output);
    }
  }
  if (started_ && !closed_) watch_for_features();
}

// The result is posted because the persister may give it while the core's outputs are carried out.
void Runtime::carry_out_one(const Persist& persist) {
  persister_->queue(persist.what, persist.bytes);
  if (!is_reported_file(persist.what)) return;
  persister_->when_written(persist.what, [this, what = persist.what](const Fallible<void>& result) {
    post([this, what, result] { on_queued_write(what, result); });
  });
}

void Runtime::on_queued_write(Persist::What what, const Fallible<void>& result) {
  if (!result) disk_error_ = result.error().message;
  call([&](NodeCore& core, Instant now) { return core.on_written(now, what, result.has_value()); });
}

void Runtime::watch_for_features() {
  if (core_->asks_for_term()) return;
  const Features held = core_->verdicts().features();
  streams_->require_hybrid(has_all(held, kPostQuantum));  // a new term may end the feature
  const Features of_term = core_->authorities().term().features & process_features(has_hybrid_tls());
  const Features added = held & ~std::exchange(features_told_, held) & ~of_term;
  if (added == 0) return;
  if (const auto supported = check_supported("this cluster", added); !supported) {
    // Not rate-limited: the agent stops on this error.
    return on_error_ ? on_error_(supported.error().message) : note(supported.error().message);
  }
  for (const std::string& name : feature_names(added)) {
    note("the authority has switched on the feature " + name + "; nodes that lack it are refused");
  }
}

// The disk has refused what had to be there before this is said: to the core it looks like a network that failed.
void Runtime::hold_back(const Output& output) {
  if (std::holds_alternative<Transmit>(output)) {
    ++counters_.datagrams_unsent;
    return;
  }
  const StreamRequest* const request = std::get_if<StreamRequest>(&output);
  if (request == nullptr || request->action == StreamRequest::Action::close) {
    return std::visit([this](const auto& one) { carry_out_one(one); }, output);
  }
  StreamRequest close;
  close.action = StreamRequest::Action::close;
  close.id = request->id;
  streams_->carry_out(close);
  post([this, id = request->id] {
    call([&](NodeCore& core, Instant now) { return core.on_stream(now, id, StreamEvent{}); });  // closed
  });
}

void Runtime::carry_out_one(const Transmit& transmit) {
  if (!sockets_.send(transmit.to, transmit.datagram)) ++counters_.datagrams_unsent;
}

void Runtime::carry_out_one(const StreamRequest& request) { streams_->carry_out(request); }

void Runtime::carry_out_one(const Report& report) {
  if (!started_) return post([this, report] { run_as_sink([&] { carry_out_one(report); }); });
  if (!on_event_ || closed_) return;
  if (report.is_delivery()) return on_event_(report, Clock::wall_now());
  const Event& event = report.notice();
  if (event.is_unconfirmed) return;
  // The core sees only that a stream closed.
  const auto* const dial = event.kind == Event::Kind::join_failed ? streams_->dial_failure(event.endpoint) : nullptr;
  if (dial == nullptr || !dial->is_tls) return on_event_(report, Clock::wall_now());
  Event explained = event;
  explained.reason = kTlsFailure + dial->message;
  on_event_(explained, Clock::wall_now());
}

void Runtime::note(const std::string& line) {
  if (on_note_ && limiter_.admit(line, clock_.now())) on_note_(line);
}

void Runtime::tell_error(const std::string& line) {
  if (!on_error_) return note(line);
  if (limiter_.admit(line, clock_.now())) on_error_(line);
}

// --- time ---

void Runtime::post(std::function<void()> then) {
  asio::post(loop_, [weak = std::weak_ptr<char>(alive_), then = std::move(then)] {
    if (weak.lock()) then();
  });
}

void Runtime::resume_if_copied() {
  const WallTime wall = Clock::wall_now();
  if (!resumes_.look(clock_.now(), wall)) return;
  ByteArray<32> entropy;
  system_random(entropy);
  reseed_openssl();
  note(
      "the clock has moved while this process stood still, or somebody has set it: this node goes on as a new process");
  carry_out(core_->resume(clock_.now(), wall, entropy));
  wipe(entropy);
}

void Runtime::arm() {
  if (closed_) return;
  Instant next = wall_due_;
  if (const auto deadline = core_->next_deadline()) next = std::min(next, *deadline);
  // A deadline that moved to later is met by a timer that fires too early and is armed again: one system call
  // instead of one for each datagram.
  if (armed_ && *armed_ <= next) return;
  armed_ = next;
  timer_.expires_at(clock_.to_steady(next));
  timer_.async_wait([this, weak = std::weak_ptr<char>(alive_)](const boost::system::error_code& error) {
    if (!error && weak.lock()) on_timer();
  });
}

void Runtime::on_timer() {
  if (closed_) return;
  armed_.reset();
  Instant now = clock_.now();
  if (now >= wall_due_) {
    wall_due_ = now + kWallInterval;
    core_->set_wall_clock(now, Clock::wall_now());
    if (recent_datagrams_.is_due(now)) {
      recent_datagrams_.begin_window(now, {core_->stats().counters.datagrams_in, counters().datagrams_lost});
    }
    floods_.look(now, *core_, [this](const std::string& line) { note(line); });
    if (closed_) return;
    if (const auto line = lags_.look(now, core_->services().get<Overload>())) note(*line);
    if (closed_) return;
    paths_.look(now, *core_, [this](const std::string& line) { note(line); });
    if (closed_) return;
  }
  const auto deadline = core_->next_deadline();
  if (!deadline || now < *deadline) return arm();
  // After a pause the answers to our probes wait in the sockets: they are heard before anybody is judged for silence.
  if (now - *deadline >= kLate) {
    for (const auto& socket : sockets_.all()) {
      for (int i = 0; i < kLateBatches && socket->drain() == UdpSocket::Drained::more; ++i) {
      }
    }
  }
  call([&](NodeCore& core, Instant at) { return core.on_timer(at); });
  if (closed_ || !core_->needs_entropy()) return;
  ByteArray<32> entropy;
  system_random(entropy);
  reseed_openssl();
  call([&](NodeCore& core, Instant at) { return core.renew_session_key(at, entropy); });
  wipe(entropy);
}

// --- commands ---

void Runtime::join(std::vector<std::string> endpoints) {
  if (closed_) return;
  if (in_sink_) return post([this, endpoints] { join(endpoints); });
  std::vector<Endpoint> numeric;
  std::vector<HostPort> named;
  for (const std::string& text : endpoints) {  // one at a time: a bad one keeps no good one out
    if (const auto sorted = sort_seeds({text}, numeric, named); !sorted) note(Wording(sorted.error()).in(front_end_));
  }
  for (const Endpoint& seed : numeric) {
    if (numeric_seeds_.size() < kSeedsMax && std::ranges::count(numeric_seeds_, seed) == 0)
      numeric_seeds_.push_back(seed);
  }
  follow_addresses();
  if (!numeric.empty()) call(AddSeeds{numeric});
  for (const HostPort& name : named) resolver_->add(name);
}

Fallible<void> Runtime::take_renewals() {
  BOOST_OUTCOME_TRY(const ByteVector file, read_given_renewals(directory_.path()));
  if (file.empty() || core_->asks_for_term()) return success();
  if (const auto later = later_format((directory_.path() / kGivenRenewalsFile).string(), file)) return *later;
  const auto list = decode_renewals(file);
  const Authorities& authorities = core_->authorities();
  if (list && list->cluster != authorities.term_id() && authorities.term().number > 1) return success();  // void now
  if (!list || list->cluster != authorities.term_id()) {
    return fail((directory_.path() / kGivenRenewalsFile).string() +
                " is damaged or of another cluster; run `quorumor apply FILE --dir " + shell_word(directory_.path()) +
                "` again, or remove it");
  }
  std::vector<ByteVector> endorsements;
  for (const Bytes record : list->endorsements) endorsements.push_back(to_vector(record));
  BOOST_OUTCOME_TRYV(command(kInForce, Endorse{endorsements}));
  call(TakeRenewals{list->credentials});
  return success();
}

Fallible<void> Runtime::renew() {
  if (const auto taken = take_renewals(); !taken) note(taken.error().message);
  BOOST_OUTCOME_TRY(const auto bundle, directory_.bundle());
  if (!bundle || bundle->cluster() != cluster_) {
    return fail("the credential in " + directory_.path().string() +
                " is gone or of another cluster; install the right one");
  }
  BOOST_OUTCOME_TRYV(command(kInForce, Endorse{bundle->endorsements}));
  const Introducers told = introducers_of(directory_.path(), *bundle);
  call([&](NodeCore& core, Instant now) {
    return core.tell_members(now, told.members, wall_from_seconds(told.told_at));
  });
  BOOST_OUTCOME_TRYV(command(kInForce, RenewCredential{bundle->credential}));
  std::vector<std::string> notes;
  const auto former = std::exchange(introducers_, usable_introducers(told, notes));
  if (introducers_ == former) return success();
  for (const std::string& line : notes) note(line);
  join(introducers_);
  return success();
}

void Runtime::change_tags(const TagChanges& changes, Completion done) {
  tag_writer_->change(changes, [this, then = std::move(done)](const Fallible<void>& result) {
    if (result || result.error().code == ErrorCode::disk) persister_->on_tags_written(result);
    then(result);
  });
}

void Runtime::tell_tags() {
  if (in_sink_) return post([this] { tell_tags(); });
  const ByteVector metadata = tags_.metadata();
  call([&](NodeCore& core, Instant now) -> std::span<const Output> {
    QUORUMOR_ASSERT(core.set_metadata(now, metadata));  // OwnTags has checked its size
    return {};
  });
}

DriverCounters Runtime::counters() const {
  DriverCounters out = counters_;
  out.events_refused = core_->services().get<Events>().gate.refused();
  for (const auto& socket : sockets_.all()) out.datagrams_lost += socket->lost();
  return out;
}

std::size_t Runtime::open_streams() const { return streams_->open(); }

// --- the end ---

void Runtime::close() {
  if (!closed_) confirm_last();
  if (closed_) return;
  const bool has_outbox = persister_ && core_ && started_;
  const auto senders = has_outbox ? core_->services().get<Outbox>().unanswered() : std::vector<OperationNews>();
  mark_closed(senders);
  timer_.cancel();
  if (address_watch_) address_watch_->close();
  for (const auto& socket : sockets_.all()) socket->close();
  if (streams_) streams_->close();
  if (resolver_) resolver_->close();
  if (tag_writer_) tag_writer_->close();
  if (persister_) {
    persister_->close();
    if (core_ && started_) {
      if (const auto outbox = core_->services().get<Outbox>().unwritten())
        static_cast<void>(persister_->write_now(slot_of(*Outbox::kDeclaration.file), *outbox));
      const ByteVector members = encode_members(cluster_, core_->snapshot());
      static_cast<void>(persister_->write_now(Persist::What::members, members));  // it tells by itself
    }
  }
  helper_.stop();
  lock_.reset();
  if (has_outbox && !persister_->trouble().failing) {
    for (const OperationNews& news : senders) tell_caller(news);
  }
  mark_closed();
}

}  // namespace quorumor
