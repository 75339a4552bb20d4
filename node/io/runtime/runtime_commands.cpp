// What an operator or an embedding program asks of a runtime, and what they may see of it.
#include "node/io/runtime/runtime_impl.h"

#include "node/io/runtime/core_answers.h"
#include "node/io/runtime/event_name.h"
#include "node/io/runtime/own_queries.h"

#include <string>

namespace quorumor {

namespace {

constexpr std::chrono::minutes kClonedToldFor{5};

}  // namespace

void Runtime::Impl::join(const std::vector<std::string>& texts) {
  if (closed) return;
  std::vector<Endpoint> numeric;
  std::vector<HostPort> named;
  for (const std::string& text : texts) {  // one at a time: a bad one keeps no good one out
    if (const auto sorted = sort_seeds({text}, numeric, named); !sorted) note(sorted.error().message);
  }
  if (!numeric.empty()) call([&](Instant now) { return core->join(now, numeric); });
  for (const HostPort& name : named) resolver->add(name);
}

Fallible<void> Runtime::Impl::broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                                        EventPolicy policy) {
  if (closed) return explain(BroadcastError::ending, payload.size());
  if (const auto error = core->check_broadcast(name, payload.size(), ttl, policy)) {
    return explain(*error, payload.size());
  }
  if (in_core) {
    post([this, name = std::string(name), bytes = to_vector(payload), ttl, policy] {
      const auto sent = broadcast(name, bytes, ttl, policy);
      if (!sent) note("event " + name + " was not sent: " + sent.error().message);
    });
    return success();
  }
  std::optional<BroadcastError> error;
  call([&](Instant now) -> std::span<const Output> {
    const auto sent = core->broadcast(now, name, payload, ttl, policy);
    if (sent) return sent.value();
    error = sent.error();
    return {};
  });
  if (error) return explain(*error, payload.size());
  return success();
}

Fallible<void> Runtime::Impl::ask(Question question, QuerySink tell) {
  if (closed) return fail("this node has ended");
  question.ticket = next_ticket++;
  queries[question.ticket] = std::move(tell);
  std::optional<BroadcastError> error;
  call([&](Instant now) -> std::span<const Output> {
    const auto sent = core->ask(now, question);
    if (sent) return sent.value();
    error = sent.error();
    return {};
  });
  if (!error) return success();
  queries.erase(question.ticket);
  if (*error == BroadcastError::too_large) {
    return misuse("the payload, the names and the tags' values of a query have " +
                  std::to_string(limits::kEventPayload) + " bytes together at most");
  }
  return explain(*error, question.payload.size());
}

void Runtime::Impl::answer(const Event& query, AnswerStatus status, Bytes payload) {
  if (in_core) return post([this, query, status, bytes = to_vector(payload)] { answer(query, status, bytes); });
  call([&](Instant now) { return core->answer(now, query, status, payload); });
}

void Runtime::Impl::watch_for_floods() {
  floods.look(clock.now(), *core, [this](const std::string& line) { note(line); });
}

// The process that continues tells all members, by a signed event under a reserved name (event_name.h).
void Runtime::Impl::watch_for_clones() {
  const std::uint64_t outbid = core->stats().clones_outbid;
  if (std::exchange(clones_told, outbid) == outbid) return;
  if (const auto told = broadcast(kClonedName, {}, kClonedToldFor); !told) {
    note("an earlier process used this identity too, and the others were not told: " + told.error().message);
  }
}

namespace {

constexpr const char* kNoEpoch = "no epoch has begun";
constexpr const char* kNotRetired = "no epoch retires";
constexpr const char* kKept = "this node keeps its chain";
constexpr const char* kForgotten = "it is forgotten until this node restarts";
constexpr const char* kNotSynced = "no sync has begun";
constexpr const char* kInForce = "it is in force and is told to others, but a restart of this node would forget it";

}  // namespace

// A command that the core may refuse, with its outputs carried out if it does not. `without_disk`: what holds if the
// disk does not take what the command needs.
template <class Command>
Fallible<void> Runtime::Impl::command(const char* without_disk, Command&& make) {
  if (closed) return fail("this node has ended");
  std::optional<Failure> refused;
  call([&](Instant now) -> std::span<const Output> {
    const auto done = make(now);
    if (done) return done.value();
    refused = fail(to_string(done.error()));
    return {};
  });
  if (refused) return *refused;
  if (urgent.failure()) return fail(std::string(without_disk) + ": " + urgent.failure()->message);
  return success();
}

Fallible<void> Runtime::Impl::renew() {
  BOOST_OUTCOME_TRY(const auto bundle, directory.bundle());
  if (!bundle || bundle->cluster() != cluster) return not_our_bundle(directory.path());
  BOOST_OUTCOME_TRYV(command(kInForce, [&](Instant now) { return core->endorse(now, bundle->endorsements); }));
  const Introducers told = bundle->told();
  call([&](Instant now) { return core->tell_members(now, told.members, wall_from_seconds(told.told_at)); });
  BOOST_OUTCOME_TRYV(command(kInForce, [&](Instant now) { return core->renew(now, bundle->credential); }));
  std::vector<std::string> notes;
  const auto former = std::exchange(introducers, usable_introducers(told, notes));
  if (introducers == former) return success();
  for (const std::string& line : notes) note(line);
  join(introducers);
  return success();
}

void Runtime::Impl::tell_tags() {
  if (in_core) return post([this] { tell_tags(); });
  const ByteVector metadata = tags.metadata();
  call([&](Instant now) -> std::span<const Output> {
    QUORUMOR_ASSERT(core->set_metadata(now, metadata));  // OwnTags has checked its size
    return {};
  });
}

// --- the face ---

Runtime::Runtime(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Runtime::~Runtime() { impl_->close(); }

void Runtime::join(std::vector<std::string> endpoints) {
  if (!impl_->in_core) return impl_->join(endpoints);
  impl_->post([impl = impl_.get(), endpoints = std::move(endpoints)] { impl->join(endpoints); });
}

void Runtime::leave() {
  const auto begin = [impl = impl_.get()] { impl->call([impl](Instant now) { return impl->core->leave(now); }); };
  if (!impl_->in_core) return begin();
  impl_->post(begin);
}

Fallible<void> Runtime::broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                                  EventPolicy policy) {
  BOOST_OUTCOME_TRYV(check_application_name(name));
  BOOST_OUTCOME_TRYV(check_own_event(impl_->event_rules, name, policy));
  return impl_->broadcast(name, payload, ttl, policy);
}

Fallible<void> Runtime::ask(Question question, QuerySink tell) {
  if (question.name != kRoundTripQuery) {
    BOOST_OUTCOME_TRYV(check_application_name(question.name));
  }
  return impl_->ask(std::move(question), std::move(tell));
}

void Runtime::answer(const Event& query, AnswerStatus status, Bytes payload) { impl_->answer(query, status, payload); }

Fallible<void> Runtime::revoke(Bytes record) {
  return impl_->command(kInForce, [&](Instant now) { return impl_->core->revoke(now, record); });
}
Fallible<void> Runtime::force_leave(Bytes record) {
  return impl_->command(kInForce, [&](Instant now) { return impl_->core->force_leave(now, record); });
}
Fallible<void> Runtime::enable(Bytes record) {
  if (is_record_size(RumorKind::features, record.size())) {
    const auto order = decode_feature_order(content_of(record));
    BOOST_OUTCOME_TRYV(check_supported("the order", order ? order.value().features : 0));
  }
  return impl_->command(kInForce, [&](Instant now) { return impl_->core->enable(now, record); });
}
Fallible<void> Runtime::endorse(const std::vector<ByteVector>& records) {
  return impl_->command(kInForce, [&](Instant now) { return impl_->core->endorse(now, records); });
}
Fallible<void> Runtime::renew() { return impl_->renew(); }

Fallible<void> Runtime::Impl::write_again(const char* without_disk) {
  using Done = Result<std::span<const Output>, KeysError>;
  return command(without_disk, [this](Instant now) -> Done { return core->write_again(now); });
}

Fallible<Epoch> Runtime::rotate(const RotateOptions& options) {
  BOOST_OUTCOME_TRYV(impl_->write_again(kNoEpoch));
  BOOST_OUTCOME_TRYV(impl_->command(kNoEpoch, [&](Instant now) { return impl_->core->rotate(now, options); }));
  return impl_->core->stats().epoch;
}
Fallible<void> Runtime::retire(Epoch through) {
  BOOST_OUTCOME_TRYV(impl_->write_again(kNotRetired));
  return impl_->command(kNotRetired, [&](Instant now) { return impl_->core->retire(now, through); });
}

Fallible<void> Runtime::adopt_chain(std::uint64_t name) {
  return impl_->command(kKept, [&](Instant now) { return impl_->core->adopt_chain(now, name); });
}

Fallible<void> Runtime::forget(std::string_view member) {
  return impl_->command(kForgotten, [&](Instant now) { return impl_->core->forget(now, member); });
}

Fallible<StreamId> Runtime::sync(const NodeId& member) {
  StreamId stream = 0;
  BOOST_OUTCOME_TRYV(impl_->command(kNotSynced, [&](Instant now) { return impl_->core->sync(now, member, stream); }));
  return stream;
}

void Runtime::when_verdicts_stored(Completion done) {
  impl_->persister->when_written(Persist::What::verdicts, [done = std::move(done)](const Fallible<void>& written) {
    done(written ? written : fail(std::string(kInForce) + ": " + written.error().message));
  });
}

void Runtime::change_tags(const TagChanges& changes, Completion done) {
  impl_->tag_writer->change(changes, std::move(done));
}
Fallible<void> Runtime::configure_tags(Tags configured) { return impl_->tag_writer->configure(configured); }
Tags Runtime::tags() const { return impl_->tags.in_force(); }

void Runtime::write_before_members(std::function<Fallible<void>()> write) {
  impl_->persister->write_before(Persist::What::members, std::move(write));
}

void Runtime::close() { impl_->close(); }
const NodeCore& Runtime::core() const { return *impl_->core; }
const StateDirectory& Runtime::directory() const { return impl_->directory; }
DriverCounters Runtime::counters() const {
  DriverCounters out = impl_->counters;
  for (const auto& socket : impl_->sockets.all()) out.datagrams_lost += socket->lost();
  return out;
}
std::size_t Runtime::open_streams() const { return impl_->streams->open(); }
const DiskTrouble& Runtime::disk_trouble() const { return impl_->persister->trouble(); }
std::vector<SeedResolver::View> Runtime::named_seeds() const { return impl_->resolver->views(); }
Instant Runtime::now() const { return impl_->clock.now(); }
WallTime Runtime::wall_now() const { return Clock::wall_now(); }
Credential Runtime::credential() const { return impl_->core->credential(); }
const ClusterId& Runtime::cluster() const { return impl_->cluster; }
const std::string& Runtime::label() const { return impl_->label; }
const std::vector<std::string>& Runtime::introducers() const { return impl_->introducers; }
std::vector<Endpoint> Runtime::listening() const { return impl_->listening; }
std::vector<Endpoint> Runtime::advertised() const { return impl_->advertised; }

}  // namespace quorumor
