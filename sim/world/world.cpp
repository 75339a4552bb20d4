#include "sim/world/world.h"

#include "node/core/impl.h"
#include "node/core/reported_files.h"
#include "services/crashes/crashes.h"
#include "services/events/commands.h"
#include "services/joining/commands.h"
#include "services/succession/terms.h"
#include "services/views/abstention.h"
#include "services/views/vote_file.h"
#include "sim/world/streams.h"
#include "sim/world/world_parts.h"

#include <boost/container/small_vector.hpp>

#include <algorithm>

namespace quorumor::sim {
namespace {

ByteArray<32> seed_bytes(std::uint64_t seed) {
  ByteArray<32> out{};
  store_le<std::uint64_t>(out.data(), seed);
  return out;
}

}  // namespace

World::World(std::uint64_t seed, std::uint32_t chain_links)
    : rng_(seed_bytes(seed), "world"),
      chain_links_(chain_links),
      founder_(SigningKey::generate(rng_)),
      foreign_(SigningKey::generate(rng_)),
      cluster_(make_cluster_id(founder_.public_key(), "sim")),
      now_(Instant{1000s}),
      streams_(std::make_unique<Streams>(*this)) {}

World::~World() = default;

WallTime World::wall(const Node& node) const {
  return wall_from_seconds(1'700'000'000) +
         std::chrono::duration_cast<std::chrono::milliseconds>(now_.time_since_epoch() + node.wall_offset);
}

WallTime World::wall_of(Index node) const { return wall(*nodes_[node]); }

void World::join(Index node, const std::vector<Endpoint>& endpoints) {
  correct_wall_clock(node);
  carry_out(node, nodes_[node]->core->call(now_of(node), AddSeeds{endpoints}));
}

void World::read_disk(const Node& node, CoreOptions& options) const {
  if (const ByteVector& bytes = node.disk.file(Persist::What::ring); !bytes.empty()) {
    // As the daemon's state directory does, a later term ignores the ring of another.
    auto ring = Keyring::deserialize(authorities_of(options).term_id(), bytes);
    QUORUMOR_ASSERT(ring.has_value() || (node.term > 1 && ring.error() == RingError::wrong_cluster));
    if (ring) options.ring = std::move(ring.value());
  }
  if (const ByteVector& bytes = node.disk.file(Persist::What::members); !bytes.empty()) {
    auto members = decode_members(node.cluster, bytes);
    QUORUMOR_ASSERT(members.has_value());
    options.snapshot = std::move(members.value().snapshot);
  }
  if (const ByteVector& bytes = node.disk.file(Persist::What::verdicts); !bytes.empty()) {
    auto verdicts = decode_verdicts(node.cluster, bytes);
    QUORUMOR_ASSERT(verdicts.has_value());
    options.verdicts = std::move(verdicts.value());
  }
  for (const ServiceDeclaration* service : declared_services()) {
    if (!service->file) continue;
    const Persist::What slot = slot_of(*service->file);
    options.files[slot] = node.disk.file(slot);
    if (service->file->name == kVoteFileName)
      options.service_options.emplace_back(CopiedVotes{node.disk.is_copy(slot)});
  }
}

void World::start(Index index, bool bootstrap) {
  Node& node = *nodes_[index];
  QUORUMOR_ASSERT(!node.core);
  CoreOptions options;
  options.cluster = node.cluster;
  options.authority = node.authority;
  options.identity = SigningKey::from_seed(node.identity_seed.bytes());
  options.draw_links = chain_links_;
  options.credential = node.credential;
  options.endorsements = node.endorsements;
  options.members_told = node.spec.members_told;
  options.members_told_at = node.spec.not_before;
  node.disk.remove_leftovers();
  const auto millis = static_cast<std::uint64_t>(unix_millis(wall(node)));
  options.generation = Generation{(std::max((node.disk.generation() >> 16) + 1, millis) << 16) | rng_.below(1 << 16)};
  ByteVector generation(8);
  store_le<std::uint64_t>(generation.data(), options.generation.value);
  const bool is_stored = node.disk.write(Persist::What::generation, generation, true);
  QUORUMOR_ASSERT(is_stored);
  read_disk(node, options);
  options.advertise = node.spec.advertise.empty() ? std::vector{node.endpoint} : node.spec.advertise;
  for (const Index seed : node.spec.seeds) options.seeds.push_back(endpoint_for(index, seed));
  options.event_rules = node.spec.event_rules;
  options.software = {"simulated", reserved_kinds_, node.spec.has_hybrid_tls};
  rng_.fill(options.entropy);
  node.pinned_root = node.root_setting;
  if (node.root_setting) options.service_options.emplace_back(PinnedRoot{node.root_setting});
  // The operator of a weaker cluster lowers the minimum of every node.
  const Protection protection = protection_of(parameters_);
  if (is_below(protection, Protection{})) options.minimum = Minimum::stating(weaker_of(protection, Protection{}));
  if (edit_options_) edit_options_(index, options);
  ++node.boot;
  Config settings = node.spec.config;
  if (!early_failure_) kCrashSettings[0].write(settings, 0);
  const auto config = ValidatedConfig::validate(settings);
  QUORUMOR_ASSERT(config.has_value());
  const bool fresh = !options.ring.has_value();
  node.clock = clock_drift_ppm_ ? ProcessClock::draw(now_, *clock_drift_ppm_, rng_) : ProcessClock{};
  node.core = std::make_unique<NodeCore>(std::move(options), config.value(), now_of(index), wall(node));
  CoreAccess::impl(*node.core).writes_snapshots = keep_snapshots_;
  node.sent = {};
  node.resumes = {};
  look_at_clock(index);
  views_.on_start(index);
  for (const Member* m : CoreAccess::impl(*node.core).state.table.all()) {  // those that its snapshot says are gone
    if (m->state != MemberState::unknown && m->id() != node.core->id()) views_.set(index, m->id(), m->state);
  }
  carry_out(index, node.core->start(now_of(index)));
  if (bootstrap && fresh) carry_out(index, node.core->bootstrap(now_of(index), parameters_));
}

Ending World::ending_of(Index index) const { return nodes_[index]->ending; }

void World::crash(Index index, Ending ending) { crash_keeping_core(index, ending); }

std::unique_ptr<NodeCore> World::crash_keeping_core(Index index, Ending ending) {
  Node& node = *nodes_[index];
  QUORUMOR_ASSERT(node.core);
  std::unique_ptr<NodeCore> ended = std::exchange(node.core, nullptr);
  node.ending = ending;
  views_.on_stop(index);
  free_.insert(free_.end(), node.held.begin(), node.held.end());
  node.held.clear();
  node.outbox.clear();
  node.held_datagrams = node.outbox_datagrams = 0;
  node.paused = node.blocked = node.fallen = node.owes_addresses = false;
  node.fall.reset();
  for (ByteVector& owed : node.owed) owed = ByteVector();
  node.disk.crash();
  node.due.reset();
  ++node.boot;
  streams_->reset(index);  // as the operating system does
  streams_->accept(index);
  return ended;
}

void World::restart(Index index) {
  if (is_running(index)) crash(index);
  start(index);
}

void World::wipe_disk(Index index) { nodes_[index]->disk.wipe(); }

std::optional<BroadcastError> World::broadcast(Index node, std::string_view name, std::string_view payload,
                                               std::chrono::milliseconds ttl, bool needs_quorum) {
  const EventPolicy policy = needs_quorum ? EventPolicy::corroborated : EventPolicy::origin_signed;
  const auto sent = core(node).call(now_of(node), BroadcastEvent{name, make_payload(as_bytes(payload)), ttl, policy});
  if (sent) carry_out(node, sent.value());
  return sent ? std::nullopt : std::optional{sent.error()};
}

void World::leave(Index index) {
  correct_wall_clock(index);
  carry_out(index, nodes_[index]->core->leave(now_of(index)));
}
bool World::is_running(Index index) const { return nodes_[index]->core != nullptr; }
bool World::is_paused(Index index) const { return nodes_[index]->paused; }
std::uint64_t World::boot(Index index) const { return nodes_[index]->boot; }
const NodeCore& World::peek(Index index) const { return *nodes_[index]->core; }
const NodeSpec& World::spec(Index index) const { return nodes_[index]->spec; }
const Endpoint& World::endpoint(Index index) const { return nodes_[index]->endpoint; }
const NodeId& World::id(Index index) const { return nodes_[index]->credential.credential.id; }

NodeCore& World::core(Index index) {
  Node& node = *nodes_[index];
  if (!node.touched) {
    node.touched = true;
    touched_.push_back(index);
  }
  correct_wall_clock(index);
  return *node.core;
}

void World::act(Index node, const std::function<std::span<const Output>(NodeCore&)>& what) {
  correct_wall_clock(node);
  carry_out(node, what(*nodes_[node]->core));
}

void World::set_pause(Index index, bool paused) {
  Node& node = *nodes_[index];
  if (node.paused == paused) return;
  node.paused = paused;
  if (paused) return;
  look_at_clock(index);
  tell_addresses(index);
  let_go(index);
  node.due.reset();
  if (node.core) note_deadline(index);
}

void World::mix(std::uint64_t value) noexcept { trace_ = (trace_ ^ value) * 0x100000001b3ULL; }

void World::carry_out(Index index, std::span<const Output> outputs) {
  Node& node = *nodes_[index];
  if (node.fallen) return;
  if (call_tap_) call_tap_(index);
  bool mute = false;
  if (node.censor) {
    const Sent& total = CoreAccess::impl(*node.core).state.counters.messages_out;
    Sent sent{};
    for (std::size_t i = 0; i < sent.size(); ++i) sent[i] = total[i] - node.sent[i];
    node.sent = total;
    mute = node.censor(sent);
  }
  for (auto& [id, meddler] : node.meddlers) outputs = meddler(*node.core, outputs);
  const auto falls = falls_after(node, outputs);
  boost::container::small_vector<std::pair<Persist::What, bool>, 2> written;
  bool may_send = true;
  for (const Output& output : falls ? outputs.first(*falls) : outputs) {
    if (const auto* p = std::get_if<Persist>(&output)) {
      const bool done = persist(index, *p);
      if (p->before_sending || is_reported_file(p->what)) written.emplace_back(p->what, done);
      may_send = may_send && (done || !p->before_sending);
    } else if (const auto* e = std::get_if<Report>(&output)) {
      mix(static_cast<std::uint64_t>((*e)->kind) + 17 * index);
      if (!e->is_delivery()) views_.on_event(index, e->notice());
      if (recording_) events_.emplace_back(now_, index, *e);
      if (listener_) listener_({now_, index, *e});
    } else if (const auto* news = std::get_if<OperationNews>(&output)) {
      if (operation_listener_) operation_listener_(index, *news);
    } else if (!may_send) {
      hold_back(index, output);
    } else if (!mute || !std::holds_alternative<Transmit>(output)) {
      send(index, output);
    }
  }
  if (falls) return fall(index);
  for (const auto& [what, done] : written) carry_out(index, node.core->on_written(now_of(index), what, done));
  if (!node.fallen) note_deadline(index);
}

World::Slot World::new_slot(Index node) {
  Slot slot = static_cast<Slot>(slots_.size());
  if (free_.empty()) {
    slots_.push_back(std::make_unique<Happening>());
  } else {
    slot = free_.back();
    free_.pop_back();
  }
  Happening& h = *slots_[slot];
  h.node = node;
  h.boot = node == kNobody ? 0 : nodes_[node]->boot;
  h.is_stream = h.is_refusal = h.is_by_router = false;
  h.sender = kNobody;
  h.to = {};
  h.call = nullptr;
  return slot;
}

void World::schedule(Slot slot, Instant at) { queue_.push({at, next_order_++, slot}); }

void World::call_at(Instant at, std::function<void()> what) {
  const Slot slot = new_slot(kNobody);
  slots_[slot]->call = std::move(what);
  schedule(slot, std::max(at, now_));
}

void World::happen(Slot slot) {
  Happening& h = *slots_[slot];
  if (h.call) {
    const auto call = std::exchange(h.call, nullptr);
    free_.push_back(slot);
    return call();
  }
  if (h.node == kNobody) return streams_->tell_outsider(slot);
  Node& node = *nodes_[h.node];
  if (node.refuses() && h.sender != kNobody && (!is_routed_ || enters_network(h))) refuse(h);
  if (!node.core || node.boot != h.boot) return free_.push_back(slot);
  if (is_routed_ && h.to != Endpoint{} && !enters_network(h)) return free_.push_back(slot);
  h.to = {};
  if (node.paused || node.blocked || must_await_turn(h.node)) {
    if (!h.is_stream && ++node.held_datagrams > kSocketBuffer) {
      ++socket_overflows_;
      node.overflowed_at = now_;
      return free_.push_back(slot);
    }
    return node.held.push_back(slot);
  }
  correct_wall_clock(h.node);
  // The slot is free again only after the call: what the call sends must not land in the bytes that it reads.
  if (h.is_stream) {
    StreamEvent event;
    event.kind = h.kind;
    event.peer = h.from;
    event.exporter = h.exporter;
    event.data = h.data;
    event.refused = h.is_refusal;
    event.is_hybrid = h.is_hybrid;
    if (stream_tap_) stream_tap_(h.node, event);
    carry_out(h.node, node.core->on_stream(now_of(h.node), h.stream, event));
  } else if (h.is_refusal) {
    carry_out(h.node, node.core->on_refused(now_of(h.node), h.from, h.data, h.is_by_router));
  } else {
    handed_from_ = h.from;
    if (delivery_) delivery_(h.sender, h.node, h.data);
    carry_out(h.node, node.core->on_datagram(now_of(h.node), h.from, h.data));
    if (delivered_) delivered_(h.sender, h.node, h.data);
  }
  free_.push_back(slot);
}

void World::note_deadline(Index index) {
  Node& node = *nodes_[index];
  if (node.paused) return;
  auto deadline = node.core->next_deadline();
  if (deadline) deadline = node.clock.world_time_of(*deadline);
  if (deadline == node.due) return;
  node.due = deadline;
  if (deadline) deadlines_.push({*deadline, index});
}

void World::refresh_touched() {
  for (const Index index : touched_) {
    Node& node = *nodes_[index];
    node.touched = false;
    if (!node.core) continue;
    note_deadline(index);
    for (const Member* m : CoreAccess::impl(*node.core).state.table.all()) views_.set(index, m->id(), m->state);
  }
  touched_.clear();
}

std::optional<Instant> World::next_time() {
  refresh_touched();
  while (!deadlines_.empty() && nodes_[deadlines_.top().node]->due != deadlines_.top().at) deadlines_.pop();
  std::optional<Instant> next;
  if (!queue_.empty()) next = queue_.top().at;
  if (!deadlines_.empty() && (!next || deadlines_.top().at < *next)) next = std::max(deadlines_.top().at, now_);
  return next;
}

void World::step_timers() {
  refresh_touched();
  due_.clear();
  while (!deadlines_.empty() && deadlines_.top().at <= now_) {
    const Deadline deadline = deadlines_.top();
    deadlines_.pop();
    Node& node = *nodes_[deadline.node];
    if (node.due != deadline.at) continue;
    node.due.reset();
    due_.push_back(deadline.node);
  }
  std::sort(due_.begin(), due_.end());
  for (const Index index : due_) {
    if (!must_await_turn(index)) fire_timer(index);
  }
}

void World::fire_timer(Index index) {
  Node& node = *nodes_[index];
  correct_wall_clock(index);
  if (node.core && !node.paused) carry_out(index, node.core->on_timer(now_of(index)));
  if (node.core && !node.paused && !node.fallen && node.core->needs_entropy()) {
    ByteArray<32> entropy;
    rng_.fill(entropy);
    carry_out(index, node.core->renew_session_key(now_of(index), entropy));
  }
  settle_falls();
}

bool World::run_until(const std::function<bool()>& done, Duration limit) {
  const Instant end = now_ + limit;
  settle_falls();
  while (!done()) {
    if (!step(end)) return done();
  }
  return true;
}

bool World::step(Instant end) {
  const auto next = next_time();
  if (!next || *next > end) {
    now_ = end;
    return false;
  }
  QUORUMOR_ASSERT(*next >= now_);
  now_ = *next;
  while (!queue_.empty() && queue_.top().at <= now_) {
    const Slot slot = queue_.top().slot;
    queue_.pop();
    happen(slot);
    settle_falls();
  }
  step_timers();
  return true;
}

void World::run_for(Duration duration) {
  run_until([] { return false; }, duration);
}

std::size_t World::count(Event::Kind kind) const {
  return static_cast<std::size_t>(
      std::count_if(events_.begin(), events_.end(), [&](const Recorded& r) { return r.event.kind == kind; }));
}

MemberState World::state_of(Index subject, Index reader) {
  refresh_touched();
  if (!views_.is_same(subject, reader)) return views_.state(subject, reader);
  MemberState own = MemberState::unknown;
  nodes_[reader]->core->for_each_member([&](const MemberView& m) { own = m.self ? m.state : own; });
  return own;
}

bool World::all_see(MemberState state, Index subject) {
  refresh_touched();
  return views_.all_see(state, subject);
}

bool World::all_alive() {
  refresh_touched();
  return views_.all_alive();
}

}  // namespace quorumor::sim
